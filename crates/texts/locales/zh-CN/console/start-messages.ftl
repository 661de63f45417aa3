### The texts that the code writes for the screens in crates/console/templates/start.

## Each work list, and what its time means. The command line prints the English ones.

work-list-undescribed = 缺少时间、地点或执法人员的案件证据
work-list-undescribed-time = 封存时间
work-list-doubtful-matches = 派警记录匹配待确认
work-list-doubtful-matches-time = 封存时间
work-list-important = 重点标记：待决定是否保全
work-list-important-time = 封存时间
work-list-held-without-copy = 尚无完好副本的保全证据
work-list-held-without-copy-time = 封存时间
work-list-media-to-check = 待检测或更换的介质
work-list-media-to-check-time = 处理期限
work-list-evidence-to-declassify = 待批准降低密级的证据
work-list-evidence-to-declassify-time = 申请时间
work-list-cases-to-declassify = 待批准降低密级的案件
work-list-cases-to-declassify-time = 申请时间
work-list-redactions = 待制作、复核或交付的脱敏副本
work-list-redactions-time = 答复期限
work-list-redactions-to-check = 遮挡可能错位、须重新核对的脱敏事项
work-list-redactions-to-check-time = 放行时间
work-list-officer-conflicts = 文件所记人员与记录仪领用人不符
work-list-officer-conflicts-time = 封存时间
work-list-attributions-to-approve = 待第二人批准的归属认定
work-list-attributions-to-approve-time = 申请时间
work-list-findings-open = 待整改的问题
work-list-findings-open-time = 整改期限
work-list-grants-pending = 待审批的调阅申请
work-list-grants-pending-time = 答复期限
work-list-archive-due = 待归档的案件
work-list-archive-due-time = 归档期限
work-list-unassigned = 未归入案件的证据
work-list-unassigned-time = 封存时间
work-list-holds-to-review = 待复核的保全
work-list-holds-to-review-time = 复核期限
work-list-dispositions-pending = 待处理的销毁
work-list-dispositions-pending-time = 提议时间
work-list-recorders-silent = 长期未上传的记录仪
work-list-recorders-silent-time = 登记时间
work-list-retention-expired = 保存期满的证据
work-list-retention-expired-time = 期满时间

## Anchors of headings in the guides. A language without guides can keep the English ones.

help-anchor-home-and-tasks = 首页与待办
help-anchor-search = 检索
help-anchor-watch = 查阅
help-anchor-signing-in = 登录与账号
help-anchor-trust-certificate = 信任证书
help-anchor-invite-person = 邀请人员
help-anchor-passkey-or-password = 通行密钥与密码
help-anchor-upload = 上传
help-anchor-cases = 办理案件
help-anchor-holds = 保全
help-anchor-hand-case-to-court = 向法院移交案件
help-anchor-from-expiry-to-certificate = 到期与销毁
help-anchor-redacting = 脱敏指南
help-anchor-approvals = 其他审批
help-anchor-random-checks = 随机抽查
help-anchor-reviews = 审查录像
help-anchor-findings = 问题整改
help-anchor-statistics = 统计考核
help-anchor-search-custody-log = 查询保管记录
help-anchor-first-steps = 初始设置
help-anchor-people-and-units = 人员与部门
help-anchor-recorders-and-stations = 记录仪与采集站
help-anchor-import-table = 导入表格
help-anchor-change-policy = 修改管理规则
help-anchor-system-status = 系统状态
help-anchor-if-you-have-received-link-instead = 收到链接时

## home.rs

home-applications-to-decide = 待我审批的调阅申请
home-requests-to-approve = 待我批准的事项
home-my-evidence-without-case = 我的未归入案件的证据
home-evidence-without-case = 未归入案件的证据
home-findings-to-answer = 待我答复的问题
home-doubtful-matches = 待确认的派警匹配
home-files-name-another-officer = 人员与领用人不符的记录
home-attributions-to-approve = 待批准的归属认定
home-marked-as-important = 待决定是否保全的重点记录
home-recordings-to-review = 待审查的抽查录像
home-open-findings = 未办结的问题
home-cases-to-archive = 待归档的案件
home-holds-to-review = 30 天内须复核的保全
home-expiring = 已到期或 30 天内到期的证据
home-dispositions-under-way = 办理中的销毁申请
home-faults-of-system = 系统故障
home-stations-need-attention = 离线或异常的采集站
home-recorders-without-recent-uploads = 长期未上传的记录仪
home-media-to-check-or-replace = 待检测或更换的介质
home-my-recordings-of-today = 我今天的记录
home-my-open-cases = 我在办的案件
home-my-approved-applications = 我已获批准的调阅申请
home-my-suspended-or-void-grants = 我被暂停或已失效的调阅授权
home-waits-for-you = 等待办理
home-due = 期限提醒
home-equipment = 设备与系统
home-yours = 我的工作

## precautions.rs

precaution-backups-unknown = 本服务器无法得知备份的位置。
precaution-backups-same-drive = 否：备份与档案库在同一块硬盘上。该硬盘一旦损坏，全部证据都将无法读取。
precaution-backups-in-memory = 否：备份只存在于内存中，重启后即会丢失。
precaution-backups-elsewhere = 服务器检测到备份位于其他位置，但无法判断虚拟磁盘是否共用同一块硬盘。
precaution-keys-question = 密钥文件夹是否已转移到别处妥善保管？
precaution-keys-unknown = 服务器无法得知此事。如未另行保管，系统盘一旦损坏，全部证据都将无法读取。
precaution-backups-question = 备份是否与档案库存放在不同的硬盘上？
precaution-backup-failed = 否：最近一次备份未完成。
precaution-alarms-no-recipient = 否：本服务器未设置告警接收方。如无其他监控，磁盘故障只在“系统状态”中显示。
precaution-alarms-unreachable = 否：告警未能送达接收方。
precaution-alarms-set-up = 已设置告警，请向接收人核实是否收到测试告警。
precaution-do-alarms-arrive = 是否能收到告警？

## tasks.rs

tasks-cases-with-incomplete-file = 案卷材料不齐的案件
tasks-opened = 立案时间
