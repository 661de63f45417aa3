### The texts of crates/console/templates/approvals.

## Several screens

approval-keys-title = 审批密钥

## approval_keys.html

approval-keys-require-approval-page = 改用审批签名页
approval-keys-register-key = 登记密钥
approval-keys-single-server = 当前为单台服务器，可直接在控制台审批，无需密钥。扩展为多台服务器之前，至少两位（最好三位）管理员须登记密钥；扩展后，部门负责人、审计员和保管员也需要各自的密钥。
approval-keys-intro = 销毁证据、解除保全、变更人员和规则，须用本人的密钥在审批签名页上签名。该页面是一个本地文件，服务器无法伪造。
approval-keys-how-to-get-key = 如何取得密钥
approval-keys-get-page-step = 向安装 Custos 的人员索取 approve.html 文件，复制到本人的 U 盘。控制台绝不会提供此文件。
approval-keys-make-step = 打开该文件，选择“生成密钥”，把密钥文件保存在同一位置。
approval-keys-register-step = 把密钥编号发给管理员，由其在此登记；核对码须由本人告知两位管理员。
approval-keys-list = 已登记的密钥（含证书密钥）
approval-keys-empty = 暂无。
approval-keys-person = 人员
approval-keys-key-id = 密钥编号
approval-keys-registered = 登记时间
approval-keys-revoke = 吊销
approval-keys-register = 登记
approval-keys-holder = 持有人的用户名
approval-keys-revoke-key = 吊销密钥
approval-keys-revoke-warning = 吊销不可恢复。持有人将被退出登录，其批准的调阅和尚未办结的审批随之失效。如只有两位管理员持有密钥，请先登记新密钥，再吊销其中之一。
approval-keys-propose = 提交
approval-keys-require-hint = 此后仅登录控制台将不能完成审批。服务器扩展为多台服务器时，会自动改用审批签名页。

## approvals.html

approvals-approve-all-changes = 批准全部变更
approvals-applications = 待审批的查阅、复制申请
approvals-confirm-restore-from-backup = 确认已从备份恢复
approvals-restore-hint = 请先补录备份之后丢失的内容，尤其是保全和吊销。在管理员和审计员都确认之前，不能播放或销毁证据。
approvals-confirm-time-of-server = 确认服务器时间
approvals-clock-hint = 时钟发生跳变。如以下时间正确，须由管理员和审计员确认。
approvals-time-of-server = 服务器时间
approvals-confirmed-by = 已确认
approvals-empty = 没有待审批的事项。
approvals-proposed-by = 提出人 { $person }
approvals-until-now = 原为：{ $value }
approvals-show-expiry = 查看各份证据的到期时间
approvals-show-items = 查看清单
approvals-approved-by = 已批准
approvals-destroyed-after = 销毁时间不早于
approvals-grace-period = 宽限期
approvals-waits-for-administrator = 等待另一位管理员批准。
approvals-waits-for-releaser = 等待其他有权解除的人员批准。
approvals-needs-head-and-auditor = 须经部门负责人和审计员分别批准。
approvals-check-code = 校验码
approvals-reject = 驳回
approvals-numbers = 编号
approvals-approve-all-hint = 请只批准您已阅读并核对的变更。变更按此顺序生效；如某项失败，该项及其后各项继续等待审批。
approvals-reject-change = 驳回变更
approvals-withdraw-change = 撤回变更
approvals-withdraw-release = 撤回申请，继续保全
approvals-keep-hold = 继续保全
approvals-what-you-have-checked = 核对情况

## sign_outside.html

sign-outside-title = 在审批签名页上签名
sign-outside-copy-step = 1. 复制此请求
sign-outside-sign-step = 2. 打开与您的密钥文件存放在一起的 approve.html，粘贴请求，核对后签名。
sign-outside-paste-step = 3. 粘贴签名
sign-outside-never-asks = 控制台绝不会索要您的密钥文件或其口令。
sign-outside-no-key = 我还没有密钥
sign-outside-send-signature = 提交签名
