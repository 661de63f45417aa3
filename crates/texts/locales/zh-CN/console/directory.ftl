### The texts of crates/console/templates/directory.

## Several screens

directory-add = 添加
directory-role = 角色

## directory.html

directory-changes-wait = 以下变更正在等待另一位管理员批准，批准后才会生效：{ $changes }
directory-active = 启用
directory-inactive = 停用
directory-name-of-agency = 单位名称
directory-time-zone = 时区
directory-time-zone-hint = 日、月的起止和记录仪的时钟均按此时区计算，不含夏令时。
directory-name = 名称
directory-parent-unit = 上级（以后不能更改）
directory-edit-unit = 编辑部门
directory-inactive-unit-hint = 停用后保留已有记录，但不能再新增。
directory-unit-hint = 请选择此人实际所在的部门。该部门或其上级须有保管员，才能立案。
directory-certificate-number = 执法证号（执法人员必填）
directory-clearance = 可查阅的最高密级
directory-user-name-hint = 用于登录，不含空格，以后不能更改。
directory-edit-person = 编辑人员
directory-edit-person-hint = 更改角色或状态后，须重新邀请才能登录。
directory-create-new-link = 生成邀请链接
directory-new-link-hint = 新链接将取代之前的链接。丢失密码、手机或通行密钥时，也可用它重新设置。
directory-withdraw-invitation = 撤回邀请
directory-uninvite-hint = 链接将立即失效。
directory-block-sign-in = 禁止登录
directory-block = 禁止登录
directory-block-hint = 密码、通行密钥和所有会话将立即失效。恢复登录须重新邀请，并由两位管理员办理。
directory-block-warning = 如果禁止了仅有的另一位管理员，将无人能批准变更，只能通过恢复密钥补救。
directory-invitation-is-ready = 邀请已生成
directory-invitation-hint = 链接七天内有效，只能使用一次，且只显示这一次。
directory-station-name-hint = 不含空格，例如 dock-1
directory-edit-station = 编辑采集站
directory-inactive-station-hint = 停用后其密钥即失效，再次启用须重新接入。
directory-create-new-code = 重新生成接入码
directory-create-code = 生成接入码
directory-new-code-hint = 适用于接入码丢失、过期或更换了计算机的情况。
directory-connect-station = 接入采集站
directory-command = 命令
directory-join-hint = 命令七天内有效，只能使用一次，且只显示这一次。采集站会自行生成密钥。

## people.html

people-title = 人员
people-found = { $count } 人
people-search = 姓名、用户名或证号

## recorders.html

recorders-title = 记录仪
recorders-found = { $count } 台
recorders-add-recorder = 添加记录仪
recorders-search = 编号或型号
recorders-issued-to = 领用人
recorders-serial-number = 设备编号
recorders-serial-hint = 须与录像文件名中的编号一致，不要省略零。以后不能更改。
recorders-model = 型号
recorders-issued-to-optional = 领用人（选填）
recorders-hand-over-recorder = 交接记录仪
recorders-hand-over = 交接
recorders-new-holder = 交给
recorders-hand-over-hint = 此后拍摄的记录归此人名下，之前拍摄的仍归当时的领用人。
recorders-take-back-recorder = 收回记录仪
recorders-take-back = 收回
recorders-take-back-hint = 再次交接之前，其新拍摄的记录不归任何人名下。
recorders-edit-recorder = 编辑记录仪
recorders-inactive-hint = 丢失或报废的记录仪请停用，已有记录仍会保留。

## units.html

units-title = 部门
units-agency = 本单位
