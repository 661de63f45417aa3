### The texts of crates/console/templates/evidence.

## Several screens

side-by-side-title = 同屏对比
evidence-recorder = 记录仪
evidence-landmark = 现场标志
evidence-written-record = 文书
evidence-none = 无
evidence-signed-by = 签名人
evidence-automatic-findings = 异常
evidence-kind = 类型

## bulk.html

bulk-select-whole-result = 选择全部结果
bulk-compare-hint = 选择 2 至 4 段视频
bulk-hold-hint = 每份证据单独设置保全。如需保全整个案件，请在案件页面设置。
bulk-export-hint = 将提交复制申请。部门负责人批准后，可下载文件或证据包。
bulk-destroy-hint = 须经另外两人批准后才会销毁。保全中或未到期的证据不会列入。
bulk-selected = 已选 {"{}"} 份
bulk-counts = 共 {"{all}"} 份，已完成 {"{done}"} 份，失败 {"{failed}"} 份。
bulk-too-many = 一次最多选择 {"{}"} 份，请缩小检索范围。
bulk-keep-this-page-open = 正在办理，请勿关闭本页。
bulk-stop = 停止
bulk-continue = 继续

## correction.html

correction-assign-to-case = 归入案件
correction-assign = 归入
correction-classify-evidence = 证据定密
correction-correct-details = 更正信息
correction-hint = 文件本身不变，原有信息仍会留存。
correction-party-was-notified-at = 告知当事人的时刻
correction-position-hint = 分和秒，例如 0:11
correction-evidence-id-of-screenshot = 截图的证据编号
correction-reason-for-correction = 更正理由

## evidence.html

evidence-assign-to-case = 归入案件
evidence-keep-as-routine-record = 归入日常监管卷
evidence-change-case-or-stage = 调整案件或环节
evidence-correct = 更正
evidence-place-another-hold = 追加保全
evidence-mark-in = 标记起点
evidence-mark-out = 标记终点
evidence-share-clip = 分享片段
evidence-share = 分享
evidence-redact-for-disclosure = 脱敏后提供
evidence-redacted-copies = 脱敏副本
evidence-grants-and-shares = 调阅与分享
evidence-about-this-evidence = 证据信息
evidence-other-cameras = 同一时段的其他录像
evidence-gps-track = GPS 轨迹
evidence-track-legend = ○ 起点，● 终点。上方为北。
evidence-position = 经纬度
evidence-others-present = 其他在场人员
evidence-notice = 告知
evidence-marked-later = 事后标记
evidence-segment = 片段
evidence-first-segment = 首段 { $number }
evidence-last-segment = 末段 { $number }
evidence-attributed-to = 归属人员
evidence-filed-by = 归案依据
evidence-dispatch-rule = 派警归案规则 { $rule }
evidence-recorder-signature = 记录仪签名
evidence-signature-valid = 有效
evidence-signature-invalid = 无效：登记的密钥未签署此内容
evidence-signature-missing = 缺失：记录仪已登记密钥
evidence-signature-no-key = 未核验：记录仪未登记密钥
evidence-file = 文件
evidence-format = 格式
evidence-time-in-file = 文件内时间
evidence-uploaded-by = 上传者
evidence-kept-until = 保存至
evidence-change-attribution = 变更归属人员
evidence-attribute-title = 认定证据归属
evidence-keep-attribution = 保持现有归属
evidence-decide-against-hold = 决定不予保全
evidence-dismiss-match = 保持证据现状
evidence-routine-title = 归入日常监管卷
evidence-routine-submit = 归入
evidence-routine-hint = 日常监管记录无须立案，按部门、类别和期间归卷。
evidence-routine-kind = 类别
evidence-share-with-external-party = 向外部人员分享
evidence-request-approval = 提交审批
evidence-share-hint = 部门负责人批准后，您可在本页或“调阅”页为接收人生成链接和提取码。
evidence-clip-hint = 片段从前一个关键帧开始。两项都留空则分享全部内容。

## items.html

items-select = 选择
items-findings-hint = Custos 自动发现的问题
items-select-item = 选择 { $title }
items-time-of-upload = 上传时间
items-retention-ended = 保存期届满于 { $time }

## player.html

player-tell-administrator = 请报告管理员。
player-tell-sender = 请告知链接的发送人。
player-clip-of-copy = 片段将从播放副本中截取，以便接收人用浏览器播放。
player-clip-waits = 播放副本生成完毕后即可提交片段申请：
player-video-label = 证据 { $label }
player-converting-for-this-browser = 正在转换格式…
player-converting-this-part = 正在转换此段…
player-no-recording = 此时段没有录像
player-not-for-administrators = 管理员不能查阅证据。
player-administrators-hint = 管理员负责分配权限，因此自己不能查阅。请由保管员、部门负责人、审查员或审计员查阅。
player-needs-grant = 查阅此证据须先申请调阅。
player-mismatch = 已停止：收到的数据与封存的证据不一致。
player-mismatch-hint = 数据在传输中损坏或被改动，未予显示。不一致的位置（字节）： { $offset }
player-unreadable = 已停止：存储的数据未通过校验。
player-access-ended = 已停止：您的查阅权限已终止。
player-access-ended-hint = 会话、调阅授权或涉密权限已过期或被撤销。
player-unsupported = 此浏览器无法显示该格式。
player-damaged = 此浏览器无法解码该位置的录像。
player-withheld = 按规定只能查阅播放副本，但目前没有可用的副本。
player-unprepared = 脱敏须在播放副本上进行，但目前没有可用的副本。
player-vlc-hint = 请在 VLC 中以网络串流方式打开此链接的地址，用户名任意，密码为提取码。
player-download-file = 下载文件
player-selected-hint = 声音、逐帧和备注
player-reconnecting = 正在重新连接…
player-no-sound = 此浏览器无法播放声音
player-preview-not-verified = 预览，未校验
player-recovered = 已修复，时间为推算值
player-preview-hint = 播放副本仍在生成，封存后将自动切换。
player-copy-hint = 原件未作改动，画面可能更清晰。副本的生成方式见保管记录。
player-recovered-hint = 录制意外中断，文件缺少索引。帧率取自同一记录仪的其他录像。
player-verified-hint = 时间轴着色部分的每个字节都已由浏览器对照封存时的哈希值校验。
player-verified = 已校验
player-no-worker = 未校验：此浏览器不支持后台校验
player-untrusted = 未校验：此浏览器不信任本服务器的证书。
player-how-to-trust-it = 如何信任证书
player-offset-hint = 校正此摄像机的时钟，仅在本页面生效
player-offset = 时钟偏移（秒）
player-hold-or-share = 保全或分享
player-purpose-of-viewing = 查阅用途
player-watch = 查阅
player-purpose-case = 案件办理
player-purpose-complaint = 投诉核查
player-purpose-proceedings = 复议诉讼
player-purpose-hint = 保管记录将记录您的姓名和此用途。
player-title = 播放器
player-timeline = 时间轴
player-play-hint = 播放或暂停（空格）
player-back = 后退 5 秒（←）
player-forward = 前进 5 秒（→）
player-previous-frame = 上一帧（,）
player-next-frame = 下一帧（.）
player-position = 位置
player-position-hint = 输入位置（G）
player-clock-hint = 拍摄时间（本地时区）
player-speed = 速度
player-speed-hint = 速度（[ 和 ]）
player-mute = 静音
player-mute-hint = 静音（M）
player-still-hint = 保存截图（S）
player-save-frame = 截图
player-full-screen = 全屏（F）

## search.html

search-words = 关键词
search-words-hint = 地点、姓名、案号、记录仪等
search-captured-from = 拍摄时间从
search-until = 至
search-today = 今天
search-last-7-days = 最近 7 天
search-mine = 我的
search-without-case = 未归入案件
search-with-findings = 有异常
search-covered-by-hold = 属于保全 { $hold }
search-clear-all = 清除条件
search-more-filters = 更多条件
search-media-type = 媒体格式
search-electronic-notice = 电子告知
search-with-consent = 有事先同意
search-without-consent = 无事先同意
search-retention = 保存期
search-not-on-hold = 未保全
search-lacks-details = 要素不全
search-found-cases = 案件： { $count }
search-show-all = 查看全部
search-did-you-mean = 您要找的是否为：
search-none-unassigned = 此范围内没有待归入案件的证据。
search-show-cases = 查看案件
search-no-match = 您有权查看的证据中没有符合全部条件的。请减少关键词或放宽时间范围。
search-empty = 暂无证据。证据由采集站、执法人员或保管员上传。
search-add-first-files = 添加第一批文件
search-newest-first = 按时间倒序
search-older-evidence = 更早的证据

## side_by_side.html

side-by-side-intro = 按各摄像机的时钟对齐。声音和备注对应选中的画面。
side-by-side-no-common-time = 这些视频没有共同的时段。

## spoken.html

spoken-said-in-recordings = 录音录像中的语音
spoken-caution = 来自语音转写，可能有误
spoken-incomplete = 部分语音转写暂时无法检索，结果可能不全，请稍后再试。
spoken-more-moments = 更多位置
spoken-search-older-recordings = 检索更早的记录

## transcript.html

transcript-title = 语音转写
transcript-derived-by-machine = 机器生成的派生文件

## transcript_lines.html

transcript-notice-found = 此处可能是录音录像的告知，请听一下是否为执法人员所说。
transcript-listen-at = 试听 { $position }
transcript-confirm-notice = 确认告知
transcript-no-speech-was-detected = 未检测到语音。
transcript-line-label = 语音内容
transcript-corrected-by = 已校对： { $person }
transcript-machine-heard = 机器转写： { $words }
transcript-caution = 转写可能有误，以原件为准。
transcript-correct-text = 校对
transcript-save-corrections = 保存校对
transcript-discard = 放弃修改

## upload.html

upload-missing-document = 补交文书：{ $document }。如有签名，请在下方填写签名人。
upload-drop = 将文件或文件夹拖到此处
upload-choose-files = 选择文件
upload-drop-hint = 可上传视频、音频、照片和文书。封存后不能修改或撤回。
upload-case-optional = 案件（选填）
upload-description-optional = 说明（选填）
upload-more-details = 更多信息
upload-signed-by = 签名人（当事人或见证人）
upload-captured-hint = 留空则采用文件中记录的时间
upload-kind-by-name = 按文件名判断
upload-source-of-electronic-record = 电子记录的来源
upload-start-upload = 开始上传
upload-total = 共 {"{all}"} 个文件，已封存 {"{done}"} 个
upload-back-to-case = 返回案件
upload-continue = 继续上传
upload-open = 查看
upload-chosen = 已就绪，请点击“开始上传”。
upload-queued = 排队中。
upload-hashing = 正在计算哈希值…
upload-sending = 正在上传，请勿关闭本页。
upload-sealing = 正在封存…
upload-waiting = 连接已中断，恢复后将自动继续上传。
upload-interrupted = 尚未传完。再次选择同一文件，即可从中断处继续。
upload-signed-out = 会话已结束。重新登录并再次选择该文件，即可继续。
upload-stalled = 服务器未接收数据，可能是磁盘已满或代理服务器限制了文件大小。请联系管理员。
upload-unreadable = 无法读取文件：文件已被改动或存储设备已拔出。请重新选择。
upload-mismatch = 服务器端的哈希值与您的文件不一致。请保留原文件并重试。
upload-sealed = 已封存。回执中的哈希值与本浏览器计算的一致。
upload-known = 此前已上传。回执中的哈希值与本浏览器计算的一致。
upload-time-left = 剩余 {"{}"}
upload-receipt = 回执
upload-evidence-id = 证据编号
upload-log-entry = 保管记录序号

## viewer.html

viewer-view = 查看工具
viewer-evidence = 证据内容
viewer-zoom-out = 缩小
viewer-zoom-in = 放大
viewer-fit = 适合窗口
viewer-actual-size = 原始大小
viewer-rotate-left = 向左旋转
viewer-rotate-right = 向右旋转
viewer-pdf-elsewhere = 此浏览器需要用其他应用查看 PDF 文件。
viewer-open-pdf = 打开 PDF
viewer-full-screen = 全屏
