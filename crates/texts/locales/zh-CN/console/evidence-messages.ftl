### The texts that the code writes for the screens in crates/console/templates/evidence.

## bulk.rs

bulk-hold-selected = 保全所选
bulk-classify-selected = 定密所选
bulk-attribute-selected = 认定所选归属
bulk-export-selected = 导出所选
bulk-propose-destruction = 申请销毁
bulk-wrong-count = 请求中没有证据或数量过多，请刷新页面后重新选择。
bulk-proposed-already = 已列入销毁申请。
bulk-on-hold = 正在保全中，须先解除保全。
bulk-retained = 保存期未满，请到期后再申请。
bulk-application = 调阅申请
bulk-export-waits = 部门负责人批准后，可在此下载：
bulk-destruction = 销毁申请
bulk-destruction-waits = 已提交，等待另外两人批准：

## corrections.rs

correction-choose-case = 请从列表中选择案件。尚未立案的，请先在“案件”页立案。
correction-assigned = 已归入 { $place }。
correction-lowering-waits = 已申请降低密级，等待部门负责人在“待办”中批准。

## mod.rs

evidence-camera-clock = 设备时钟，时区 { $zone }
evidence-gps-time = 卫星定位时间
evidence-tag-with-zone = 带时区的标签
evidence-end-minus-duration = 结束时间减去时长
evidence-taken-as-utc = 按 UTC 计
unattributed-recorder-unregistered = 无：记录仪当时未登记
unattributed-not-issued = 无：拍摄时记录仪未配发
unattributed-no-time = 无：缺少拍摄时间
unattributed-clock-implausible = 无：记录仪时钟不可信
unattributed-other-uploader = 无：上传者并非记录仪持有人
evidence-unattributed = 无

## search.rs

search-has-ended = 已到期
search-ends-within = { $days } 天内到期
search-several-officers = 有多名执法人员符合“{ $typed }”。
search-unknown-officer = 没有姓名或证号为“{ $typed }”的执法人员。
search-unknown-case = 没有编号为“{ $typed }”的案件。
search-unregistered = “{ $typed }”尚未登记。
search-incomplete-id = “{ $typed }”像是不完整的证据编号，请输入全部 36 个字符。

## transcript.rs

transcript-absent = 此记录尚未转写。
transcript-running = 正在转写：{ $percent } %
transcript-no-worker = 语音识别未安装或未运行，请联系管理员。
transcript-queued = 正在排队等待转写。
transcript-no-sound = 此记录没有声音。
transcript-too-long = 此记录过长，无法转写。
transcript-too-large = 画面尺寸过大，无法打开此文件。
transcript-classification = 管理规则不允许转写此密级的记录。
transcript-turned-off = 管理规则已关闭语音转写。
transcript-damaged = 文件已损坏或格式未知，无法转写。
transcript-failed = 转写失败。
transcript-corrections-saved = 校对已保存。
transcript-is-next = 将优先转写此记录。
transcript-notice-reason = 确认语音转写提示的告知时间
transcript-notice-marked = 已标记告知时间。

## upload.rs

upload-field-required = 录像、录音必填。
upload-field-optional = 可以先不填，事后补填。

## uploads.rs

upload-wrong-size = 文件为空或超过 1 TiB，请另选文件。
upload-cancelled-too-often = 此上传取消次数过多，请修改说明后再试。
upload-unknown-case = 您有权查看的案件中没有此案号。请更正，或先留空、以后再归入案件。
upload-unknown-officer = 有执法人员未登记或存在重名，请填写完整姓名或执法证号。

## viewing.rs

viewing-no-worker = 目前没有可用的转码服务，请联系管理员安装并启动。
viewing-tool-fault = 服务器上的处理软件缺少该文件所需的组件，或发生故障。请联系管理员更换后重试。
viewing-classification = 管理规则不允许为该密级的证据生成播放副本，须由两名管理员修改规则。
viewing-unavailable = 本次授权不含播放副本，请重新申请片段或完整记录。
viewing-no-index = 录制意外中断，文件缺少索引。请上传同一记录仪以相同设置拍摄的完整录像，然后重试。
viewing-unrecognized = 服务器也无法识别该格式，可能需要厂商的专用播放器。
viewing-damaged = 文件在封存前已损坏，无法解码。
viewing-unmappable = 文件的时间戳错乱、由不同录像拼接而成、某条轨道开始得过晚，或音轨超过八条，无法对齐画面和声音。请从录制设备重新导出。
viewing-upgrading = 所有服务器升级完成后，才能生成供脱敏使用的播放副本。
viewing-no-picture = 文件中没有画面和声音。
viewing-too-large = 画面尺寸过大，无法转码。
viewing-too-long = 记录时长过长，无法转码。
viewing-crashed = 解码程序处理该文件时崩溃。
viewing-stalled = 解码程序处理该文件时停止响应。
viewing-out-of-memory = 解码该文件所需内存超出限制。
viewing-worker-lost = 转码服务在处理该文件时多次中断。
viewing-destroyed = 该证据已销毁。
viewing-failed = 服务器未能读取原件或保存副本。如再次出现，请报告管理员。
