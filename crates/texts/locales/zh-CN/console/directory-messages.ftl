### The texts that the code writes for the screens in crates/console/templates/directory.

## mod.rs

directory-name-in-use = 此名称已被使用，请换一个。
directory-deactivated = 已停用

## people.rs

people-waits-for-approval = 待审批
people-invited = 已邀请
people-until = 有效期至
people-can-sign-in = 可登录
people-no-password-or-passkey = 未设置登录方式
people-edit = 编辑
people-invite = 邀请
people-new-link = 重新邀请
people-activity = 操作记录
people-withdraw = 撤回邀请
people-name = 姓名
people-clearance = 可查阅密级
people-nobody-matches = 没有符合条件的人员。
people-give-link-and-confirm = 请将此链接只交给 { $person } 本人。对方完成设置后会得到校验码，须由另一位管理员向本人核对，并在“审批”中批准。
people-give-link = 请将此链接只交给 { $person } 本人。

## recorders.rs

recorders-issued = 已领用
recorders-in-store = 在库
recorders-edit = 编辑
recorders-history = 领用记录
recorders-recorder = 记录仪
recorders-no-recorder-found = 没有找到记录仪。
recorders-registered-already = 此记录仪已登记，请在列表中查找。

## roles.rs

role-officer-purpose = 上传并查阅本人的记录，办理案件。
role-auxiliary-purpose = 协助执法并上传记录，不能签署。
role-custodian-purpose = 上传、查阅、整理并归档本部门的证据。
role-unit-head-purpose = 查阅本部门的证据，审批调阅和销毁。
role-reviewer-purpose = 抽查音像记录，进行法制审核。
role-auditor-purpose = 查阅并监督全单位的证据，审批销毁。
role-administrator-purpose = 管理人员、部门和采集站，不能查阅证据。
role-integration-purpose = 其他系统，可读取记录，不能读取证据内容。
role-administrator-lacking = 没有第二位管理员，初始设置就无法结束，也无人复核您的变更。
role-custodian-lacking = 无法立案和归档，也无人能提议销毁到期证据。
role-unit-head-lacking = 无人能审批复制、分享和向法院移送证据，也无法销毁证据。
role-officer-lacking = 办案须有两名执法人员，音像记录也须注明执法人员。
role-auditor-lacking = 无法销毁证据，也无人能与您共同确认数据恢复或时钟校正。
role-reviewer-lacking = 重大决定所需的法制审核只能由审计员进行。
role-nobody = 空缺
role-only-one = 仅一人
role-not-in-every-unit = 部分部门空缺
role-invited = 已邀请
role-invite = 邀请
role-lacking-heading = 角色及其空缺的影响
role-every-role-filled = 各角色均已配齐。

## units.rs

units-zone-beijing = { $zone }（北京时间）
units-edit = 编辑
units-with-id = 编号 { $id }
units-part-of = 上级
units-people = 在职人数
