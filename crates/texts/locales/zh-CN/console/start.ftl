### The texts of crates/console/templates/start.

## Several screens

home-title = 首页

## first_steps.html

first-steps-done = 已完成
first-steps-title = 初始设置
first-steps-intro = 请按顺序办理，也可以稍后继续。
first-steps-name-agency = 填写单位信息
first-steps-done-in-this-browser = 本浏览器已完成
first-steps-untrusted = 此浏览器尚未信任本服务器。
first-steps-trust-hint = 每台计算机和手机都须设置一次，否则浏览器会发出警告，且不能使用通行密钥、不能校验视频。
first-steps-certificate-and-instructions = 证书及安装说明
first-steps-invite-second-administrator = 邀请第二位管理员
first-steps-administrator-urgent = 请在上传任何证据之前完成此步。此前由您一人邀请加入的人员，在第二位管理员加入后将暂停使用，须由其在“审批”中逐一确认。
first-steps-administrator-hint = 有了两位管理员后，新增人员、部门和采集站均须一人提出、另一人批准。建议再邀请第三位，因为管理员丢失密码时，须由另外两位为其重设。
first-steps-invite-administrator = 邀请管理员
first-steps-add-units-and-people = 添加部门和人员
first-steps-staff-hint = 请先邀请一位保管员，由其上传并播放第一段视频。管理员负责分配权限，因此不能查阅证据。人数少的单位可以不设部门。
first-steps-all-people = 全部人员
first-steps-station-hint = 采集站是连接记录仪的计算机，会自动上传录像。没有采集站时，也可以在浏览器中上传。
first-steps-fill-missing-roles = 配齐角色
first-steps-roles-hint = 每人只能担任一个角色，对外分享、导出证据包和销毁都须经另一人批准。
first-steps-roles-caution = 但有权查阅的人员无须审批，即可保存所看的记录，或转发“用其他程序打开”的链接，保管记录会记下链接的创建人。此类链接可在“管理规则”中关闭；新安装的服务器对涉密证据和仅获准查阅的申请默认关闭。
first-steps-check-on-server = 在服务器上核对
first-steps-precautions-hint = 请向安装服务器的人员核实，办好一项勾选一项。勾选结果只保存在本浏览器中。
first-steps-speech-installed = 语音识别已安装。
first-steps-speech-missing = 语音识别（可选）尚未启用。记录可以正常播放，但语音转写会一直等待。

## help.html

help-guides = 帮助目录

## home.html

home-manage-people = 管理人员
home-manage-recorders = 管理记录仪
home-find-evidence = 查找证据
home-waiting-copies = 待我办理的脱敏事项
home-cannot-be-counted-now = 暂时无法统计

## tasks.html

tasks-title = 待办
tasks-expiring = 有证据保存期已满，或将在 30 天内期满。
tasks-person = 相关人
tasks-recordings-with-findings = 有异常的录像
tasks-show-all = 显示全部
tasks-empty = 没有待办事项。
