//! What a person can do about a rejection, in both languages. The ledger's own reason is English.

use custos_core::RejectionCode as Code;
use custos_wire::WireError;

/// The code, the field, and the texts. `None` and an empty field match all. The first match counts.
#[rustfmt::skip]
const EXPLANATIONS: &[(Option<Code>, &str, &str, &str)] = &[
    // The directory.
    (Some(Code::InvalidValue), "id",
        "Use only letters, digits and - _ . in this name, without spaces.",
        "此名称只能包含汉字、字母、数字和 - _ .，不能有空格。"),
    (Some(Code::AlreadyExists), "id",
        "This name, or one that looks the same, is in use. Choose another.",
        "此名称或与其相似的名称已被使用，请换一个。"),
    (Some(Code::CertificationRequired), "certificate_no",
        "An officer needs the number of a law-enforcement certificate. Without one, choose the role Auxiliary.",
        "执法人员须填写执法证号。没有执法证的，请选择“辅助人员”。"),
    (Some(Code::AlreadyExists), "certificate_no",
        "Another person has this certificate number. Check it.",
        "此执法证号已属于他人，请核对。"),
    (Some(Code::InvalidValue), "certificate_no",
        "Type the certificate number without spaces. For an auxiliary, leave it empty.",
        "执法证号不能有空格；辅助人员请留空。"),
    (Some(Code::SelfApproval), "person",
        "Another administrator must change your own record.",
        "您本人的信息须由另一位管理员修改。"),
    (Some(Code::RecordInactive), "org_unit",
        "This unit is inactive. Choose another.",
        "该部门已停用，请选择其他部门。"),
    (None, "parent",
        "No unit can be added below this one. Choose a higher, active unit.",
        "该部门下不能再设部门，请选择更高一级且未停用的部门。"),
    (Some(Code::RevisionMismatch), "",
        "Somebody has changed this meanwhile. Reload the page and make the change again.",
        "该记录已被他人修改，请刷新页面后重新修改。"),
    // Uploads.
    (Some(Code::CaseArchived), "",
        "The case is archived. A unit head can reopen it.",
        "该案件已归档，须由部门负责人重新办理后才能更改。"),
    (Some(Code::StageNotAllowed), "stage",
        "The case cannot have this stage. Choose another.",
        "该案件不适用此环节，请另选。"),
    (Some(Code::OutsideScope), "org_unit",
        "This belongs to another unit. Ask somebody of that unit.",
        "该内容属于其他部门，请由该部门人员办理。"),
    (Some(Code::InvalidValue), "document",
        "Video and audio cannot be a written record. Choose None there.",
        "视频和音频不能作为文书，请将“文书”选为“无”。"),
    (Some(Code::LimitExceeded), "quota",
        "Your unit has used up today's quota for uploads. Continue tomorrow, or ask an administrator.",
        "本部门今日的上传额度已用完，请明天继续或联系管理员。"),
    (Some(Code::UploadTakenOver), "",
        "Another window is uploading this file. Let it finish there.",
        "另一个窗口正在上传此文件，请在该窗口完成。"),
    (None, "file_name",
        "The name of the file is too long or has a character that is not allowed. Rename the file.",
        "文件名过长或含有不允许的字符，请重命名后再上传。"),
    // Accounts.
    (Some(Code::SignatureInvalid), "password",
        "The user name, password or code is wrong. Each code works once, so wait for the next one.",
        "用户名、密码或动态口令不正确。每个动态口令只能使用一次，请等待下一个。"),
    (Some(Code::SignatureInvalid), "passkey",
        "This passkey is not accepted. Choose another, or ask an administrator for a new invitation.",
        "此通行密钥无效。请换一个，或向管理员索取新的邀请。"),
    (Some(Code::LimitExceeded), "attempts",
        "There were too many wrong attempts. Use a passkey, or try again after",
        "错误次数过多。请使用通行密钥，或在此时间之后重试："),
    (Some(Code::InvalidState), "approval",
        "A second administrator has not confirmed your account yet. Tell that administrator your check code:",
        "您的账号尚待另一位管理员确认。请把校验码告诉该管理员："),
    (Some(Code::InvalidValue), "new_code",
        "This code is wrong. Type the one that the app shows now, and check the clocks of phone and server.",
        "动态口令不正确。请输入应用当前显示的口令，并检查手机和服务器的时间。"),
    (Some(Code::InvalidValue), "new_passkey",
        "This passkey cannot be used. It must ask for a PIN, a fingerprint or your face.",
        "无法使用此通行密钥，它必须能验证解锁码、指纹或人脸。"),
    (Some(Code::TooManyItems), "passkeys",
        "You have 16 passkeys. Remove one first.",
        "您已有 16 个通行密钥，请先删除一个。"),
    (Some(Code::InvalidState), "remove",
        "This is your last way to sign in. Add another first.",
        "这是您仅有的登录方式，请先添加其他方式。"),
    (Some(Code::TokenInvalid), "challenge",
        "That took too long. Try again.",
        "操作超时，请重试。"),
    (Some(Code::TokenInvalid), "invitation",
        "This invitation has ended. Ask an administrator for a new one.",
        "此邀请已失效，请向管理员索取新的邀请。"),
    (
        Some(Code::InvalidState),
        "console_approvals",
        "Two administrators must have an approval key first. Otherwise nobody could approve changes any more.",
        "须先为两位管理员登记审批密钥，否则将无人能够批准变更。",
    ),
    (
        Some(Code::InvalidState),
        "change",
        "This change is already decided, or a key of its proposer was revoked. Reload the page; if it is still there, reject it.",
        "此变更已办结，或提出人的密钥已被吊销。请刷新页面；如仍在列表中，请予以驳回。",
    ),
    (
        Some(Code::AlreadyExists),
        "key",
        "This key is already registered, or was revoked. Each person needs a new key of their own.",
        "此密钥已登记或已被吊销。每人须使用各自新生成的密钥。",
    ),
    // Further rows.
    (Some(Code::FieldRequired), "",
        "A required field is empty. Fill it in.",
        "有必填项未填写，请补充。"),
];

/// Returns the English and the Chinese text.
pub(crate) fn of(error: &WireError) -> Option<(&'static str, &'static str)> {
    let found = EXPLANATIONS.iter().find(|(code, field, ..)| {
        (code.is_none() || *code == error.code)
            && (field.is_empty() || error.field.as_deref() == Some(field))
    });
    found.map(|&(_, _, english, chinese)| (english, chinese))
}
