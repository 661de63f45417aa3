### The texts that the code writes for the screens in crates/console/templates/approvals.

## approval_keys.rs

approval-keys-upgrading = 所有服务器升级完成后，才能使用审批签名页。
approval-keys-incomplete-id = 请粘贴审批签名页给出的完整密钥编号（以 sha256: 开头），而不是核对码。
approval-keys-unknown-user = 没有此用户名，请在“人员”中查找。

## mod.rs

approvals-item-count = 共 { $count } 份证据
approvals-confirm-person = 确认由一位管理员单独邀请的人员
approvals-confirm-person-advice = 请核对角色和密级，并请本人尝试登录，当面或电话告知页面显示的校验码。如查无此人或本人得不到校验码，账号可能已被他人使用，请驳回并通知审计员。驳回后，该账号及其创建的链接、作出的批准均告失效。
approvals-wrong-check-code = 校验码不符，请再向本人核对。如仍不符，说明链接已被他人使用，请驳回。
