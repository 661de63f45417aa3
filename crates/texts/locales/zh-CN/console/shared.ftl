### The texts of crates/console/templates/shared.

## base.html

frame-poster = 缩略图（由原件生成）
frame-skip-to-content = 跳到正文
frame-menu = 菜单
frame-screens = 导航
frame-search-evidence = 检索证据
frame-search = 检索证据
frame-help = 帮助
frame-shortcuts = 快捷键
frame-no-scripts = 浏览器已禁用脚本。登录和校验播放内容都需要脚本。
frame-old-browser = 浏览器版本过旧。请使用 Chrome 86、Firefox 102、Safari 16 或更新的版本。
frame-insecure = 当前连接不安全，浏览器不提供密钥和校验功能。请通过 https 访问。
frame-no-storage = 浏览器阻止了 Cookie 或网站数据，而登录需要它们。
frame-setup-open = 初始设置尚未完成：第二位管理员加入之前，一人即可向任何人授权。请暂勿上传真实证据。
frame-doubtful-time = 服务器时钟发生跳变。在时钟得到校正或经两人确认之前，近期记录的时间存疑。
frame-offline = Custos 没有响应，请重试。
frame-sign-in-again = 请先复制已填写的内容，再重新登录。
frame-browser-failed = 浏览器未能完成此操作。请重试，或换一个浏览器。
frame-copied = 已复制。
frame-still-saved = 截图已保存到下载目录。
frame-verified-in-browser = 已在浏览器中校验。
frame-not-verified = 未校验。
frame-custody-log-entry = 保管记录序号
frame-keys-screen = 切换页面
frame-keys-table = 在表格中移动
frame-space-key = 空格
frame-keys-seek = 后退或前进 5 秒
frame-keys-frame = 上一帧或下一帧
frame-keys-speed = 减速或加速
frame-keys-position = 跳转到指定位置
frame-keys-mute = 静音、全屏
frame-keys-note = 为当前时刻添加备注
frame-keys-still = 保存截图
frame-keys-marks = 标记起点、终点
frame-keys-hold = 设置保全
frame-keys-pass = 审查时：无问题
frame-keys-utc = 显示或隐藏 UTC 时间
frame-keys-leave = 退出输入框或对话框
frame-certificate-of-this-server = 本服务器的证书
frame-session-hint = 会话在闲置 30 分钟后结束，最长持续 12 小时。退出所有设备时，您的链接也将撤销（发给外部人员的除外）。
frame-sign-out-everywhere = 退出所有设备
frame-sign-out = 退出登录

## failure.html

failure-page-ask-sender = 请向发送人索取新的链接。
failure-page-back = 返回上一页
failure-page-go-to-home-page = 返回首页

## parts.html

parts-optional = { $label } （选填）
parts-sign-in-command = 请在存有您证书的计算机上运行以下命令，并打开它给出的链接：
parts-logged-time = 原记录的时间： { $time }
parts-corrected-time = 校正后的时间
parts-notes = 备注
parts-note = 备注
parts-note-hint = 为当前时刻添加备注（N），按回车保存
parts-note-readers = 凡能查看本证据信息的人都能看到备注，包括管理员和其他部门的人员。备注不能删除；经审批人勾选后才会随证据包对外提供。
parts-save-note = 保存备注
parts-superseded = 已被取代
parts-no-notes-yet = 暂无备注。
parts-reviews = 审查结论
parts-player-link-hint = 链接一小时内有效，任何持有者均可使用。保管记录将其记为您的一次查阅。
parts-link-for-another-program = 供其他程序使用的链接
parts-vlc-hint = 在 VLC 中选择“媒体 › 打开网络串流”并粘贴链接。ffplay、mpv 和 curl 也可以打开它。

## picker.html

picker-one-hint = 输入或选择
picker-many-hint = 输入或选择以添加
picker-remove = 移除
picker-suggestions = 候选项
