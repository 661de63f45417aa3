//! What each kind of error means, and what to do about it. `explanations.rs` is more exact where it
//! knows the field.

use custos_core::{ErrorKind as Kind, RejectionCode as Code};

/// Returns the English and the Chinese text. The first sentence says what has happened.
#[rustfmt::skip]
pub(crate) fn of_code(code: Code) -> (&'static str, &'static str) {
    match code {
        Code::InvalidValue | Code::NotFound | Code::PermissionDenied | Code::RevisionMismatch => of_kind(code.kind()),
        Code::FieldRequired => ("A required field is empty. Fill it in.", "有必填项未填写。请补充后再提交。"),
        Code::FieldTooLong => ("The text is too long. Shorten it.", "内容过长，请删减。一个汉字占 3 个字节。"),
        Code::TooManyItems => ("These are too many at once. Take fewer.", "一次提交的数量过多。请减少后重试。"),
        Code::OutOfRange => ("A number or time is outside its limits. Correct it.", "数值或时间超出允许的范围。请修改后重试。"),
        Code::RequestIdReused => ("The first attempt has arrived after all. Reload the page to see its result.", "上一次提交已经送达。请刷新页面查看结果。"),
        Code::OutsideScope => ("This belongs to another unit. Ask somebody of that unit.", "该内容属于其他部门。请由该部门人员办理。"),
        Code::ClearanceTooLow => ("This is classified above your clearance. Ask the head of your unit.", "该内容的密级高于您的权限。请联系部门负责人。"),
        Code::ActorNotRegistered | Code::ActorInactive => ("The account is not active. Ask an administrator.", "账号未登记或已停用。请联系管理员。"),
        Code::NotOwner => ("This belongs to another person. Ask that person to do it.", "此事项属于他人。请由本人办理。"),
        Code::LegalHoldActive => ("The evidence is on hold. A unit head must release the hold first.", "该证据处于保全中。请先由部门负责人解除保全。"),
        Code::RetentionActive => ("The retention period is not over. Wait until it ends.", "保存期未满。请在期满后办理。"),
        Code::GracePeriodActive => ("The destruction can still be cancelled. Wait until that period ends.", "销毁仍在可取消的期限内。请等待期限结束。"),
        Code::DestructionPending => ("The evidence is being destroyed. Leave it out.", "该证据正在销毁。请将其排除后重试。"),
        Code::EvidenceDestroyed => ("The evidence was destroyed. A custodian can print the certificate.", "该证据已销毁。如需销毁证明，请联系保管员。"),
        Code::CaseArchived => ("The case is archived. A unit head can reopen it.", "该案件已归档。请先由部门负责人重新办理。"),
        Code::CaseIncomplete => ("The case file is incomplete. Supply what the page of the case lists.", "案卷材料不齐。请按案件页面的提示补齐。"),
        Code::PolicyNotAllowed => ("The records rules do not allow this value. Choose another.", "此设置不符合规定。请修改后重试。"),
        Code::StageNotAllowed => ("The case cannot have this stage now. Choose another.", "该案件目前不适用此环节。请另选。"),
        Code::CertificationRequired => ("A certified officer or a certificate number is missing. Check who is named; a case needs two.", "缺少持证的执法人员或执法证号。请核对所填人员，案件须有两名。"),
        Code::InvalidState => ("The rules do not allow this now. Reload the page to see the current state.", "按规定，当前状态下不允许此操作。请刷新页面查看最新状态。"),
        Code::UploadTakenOver => ("Another window is uploading this file. Let it finish there.", "另一个窗口正在上传此文件。请在该窗口完成。"),
        Code::UploadAborted => ("The upload was cancelled. Choose the file again.", "上传已取消。请重新选择文件。"),
        Code::InvalidReference => ("What you have chosen cannot be used here. Choose another.", "所选内容不能用于此处。请另选。"),
        Code::RecordInactive => ("What you have chosen is inactive. Choose another.", "所选内容已停用。请另选。"),
        Code::AlreadyExists => ("This exists already. Use it, or choose another name.", "已有相同的记录。请使用已有记录，或换一个名称。"),
        Code::NoChange => ("Nothing would change. Change a value, or cancel.", "内容没有变化。请修改后再提交，或取消。"),
        Code::ImmutableField => ("This value cannot be changed any more. Keep it as it was.", "此项已不能更改。请保留原来的内容。"),
        Code::LimitExceeded => ("A limit is reached. Finish what is open, or ask an administrator.", "已达到数量上限。请先办结已有事项，或联系管理员。"),
        Code::SelfApproval => ("Another person must do this. Ask a colleague who has the permission.", "须由他人办理。请联系有相应权限的同事。"),
        Code::ApproverRoleNotDistinct => ("Somebody of this role has already approved. Ask a person with another role.", "已有同一角色的人员批准。请由另一角色的人员审批。"),
        Code::RestoreUnconfirmed => ("A restore is not confirmed. An administrator and an auditor must do that under Approvals.", "系统恢复后尚未确认。请管理员和审计员先在“审批”中确认。"),
        Code::GrantRequired => ("This needs a grant. Apply for one on the page of the evidence.", "须经调阅审批。请在证据页面申请调阅。"),
        Code::GrantInactive => ("The grant is suspended or no longer valid. Grants shows why.", "该调阅授权已失效或已暂停。请在“调阅”中查看原因。"),
        Code::GrantExpired | Code::GrantExhausted => ("The grant is no longer valid. Apply for a new one.", "该调阅授权已失效。请重新申请。"),
        Code::GrantScopeExceeded => ("The grant does not cover this. Apply for one that does.", "超出了调阅授权的范围。请另行申请。"),
        Code::CopyRequired => ("There is no verified copy. Ask a custodian to register one first.", "尚无经过校验的副本。请先由保管员登记副本。"),
        Code::HashMismatch => ("The file differs from the evidence. Check that it is the right one.", "文件与证据的内容不一致。请核对文件。"),
        Code::ResourceInUse => ("This is still in use. End that use first.", "该内容仍在使用中。请先停止使用。"),
        Code::DiskConflict | Code::InsufficientDisks | Code::QuorumRequired | Code::SameGateway => ("The servers or disks cannot do this now. Tell an administrator.", "服务器或磁盘目前无法完成此操作。请联系管理员。"),
        Code::IndexRebuilding => ("The search index is being rebuilt. Try again in a few minutes.", "检索索引正在重建。请几分钟后重试。"),
        Code::TokenInvalid => ("The link or session has ended. Open the page again.", "链接或会话已失效。请重新打开页面。"),
        Code::CodeRequired => ("The code is missing or wrong. Ask the sender for it.", "提取码缺失或不正确。请向发送人核对。"),
        Code::KeyNotRegistered | Code::KeyRevoked => ("The key is not registered, or was revoked. Ask an administrator.", "密钥未登记或已被吊销。请联系管理员。"),
        Code::SignatureRequired => ("This needs a signature. Sign it with your approval key.", "此操作须签名。请使用您的审批密钥签名。"),
        Code::SignatureInvalid => ("The signature is wrong or has expired. Start again.", "签名无效或已过期。请重新操作。"),
    }
}

#[rustfmt::skip]
pub(crate) fn of_kind(kind: Kind) -> (&'static str, &'static str) {
    match kind {
        Kind::Invalid => ("A value is not valid. Correct it.", "输入的内容无效。请修改后重试。"),
        Kind::PermissionDenied => ("You do not have the permission. If you need it, ask an administrator.", "您没有相应权限。如工作需要，请联系管理员。"),
        Kind::FailedPrecondition => of_code(Code::InvalidState),
        Kind::Aborted => ("Somebody has changed this meanwhile. Reload the page.", "该记录已被他人修改。请刷新页面。"),
        Kind::NotFound => ("This does not exist. Check the number, name or address.", "未找到该内容。请核对编号、名称或网址。"),
        Kind::Integrity => ("The stored data cannot be verified. Tell an administrator at once.", "存储的数据未通过校验。请立即联系管理员。"),
        Kind::Unavailable | Kind::Exhausted | Kind::Unknown => ("Custos is not available now. Try again.", "Custos 暂时不可用。请稍后重试。"),
        Kind::Internal => ("Custos has an internal error. Give an administrator the technical details.", "Custos 发生内部错误。请将技术详情告知管理员。"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_error_says_in_chinese_what_to_do() {
        let of_codes = Code::ALL.iter().copied().map(of_code);
        for (english, chinese) in of_codes.chain(Kind::ALL.iter().copied().map(of_kind)) {
            assert!(english.contains(". ") && chinese.contains('请'), "{english}");
            assert!(!chinese.replace("Custos", "").contains(|it: char| it.is_ascii_alphabetic()));
        }
    }
}
