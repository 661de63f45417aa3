//! What a person can do about a rejection. The ledger's own reason is English.

use custos_core::{Rejection, RejectionCode as Code, RejectionDetail as Detail, Rule};
use custos_texts::{Language, text};
use custos_wire::WireError;

/// The code, the field, and the text. `None` and an empty field match all. The first match counts.
const EXPLANATIONS: &[(Option<Code>, &str, &str)] = &[
    // The directory.
    (Some(Code::InvalidValue), "id", "rejection-id-invalid"),
    (Some(Code::AlreadyExists), "id", "rejection-id-taken"),
    (Some(Code::CertificationRequired), "certificate_no", "rejection-certificate-required"),
    (Some(Code::AlreadyExists), "certificate_no", "rejection-certificate-taken"),
    (Some(Code::InvalidValue), "certificate_no", "rejection-certificate-invalid"),
    (Some(Code::SelfApproval), "person", "rejection-own-record"),
    (Some(Code::RecordInactive), "org_unit", "rejection-unit-inactive"),
    (None, "parent", "rejection-parent-unit"),
    (Some(Code::RevisionMismatch), "", "rejection-changed-meanwhile"),
    // Uploads.
    (Some(Code::CaseArchived), "", "rejection-case-archived"),
    (Some(Code::StageNotAllowed), "stage", "rejection-stage"),
    (Some(Code::OutsideScope), "org_unit", "rejection-other-unit"),
    (Some(Code::InvalidValue), "document", "rejection-not-a-document"),
    (Some(Code::LimitExceeded), "quota", "rejection-quota-used-up"),
    (Some(Code::UploadTakenOver), "", "rejection-upload-taken-over"),
    (None, "file_name", "rejection-file-name"),
    // Accounts.
    (Some(Code::SignatureInvalid), "password", "rejection-password"),
    (Some(Code::SignatureInvalid), "passkey", "rejection-passkey"),
    (Some(Code::LimitExceeded), "attempts", "rejection-attempts-blocked"),
    (Some(Code::InvalidState), "approval", "rejection-enrolment-pending"),
    (Some(Code::InvalidValue), "new_code", "rejection-new-code"),
    (Some(Code::InvalidValue), "new_passkey", "rejection-new-passkey"),
    (Some(Code::TooManyItems), "passkeys", "rejection-too-many-passkeys"),
    (Some(Code::InvalidState), "remove", "rejection-last-credential"),
    (Some(Code::TokenInvalid), "challenge", "rejection-challenge-expired"),
    (Some(Code::TokenInvalid), "invitation", "rejection-invitation-ended"),
    (Some(Code::InvalidState), "console_approvals", "rejection-approval-keys-missing"),
    (Some(Code::InvalidState), "change", "rejection-change-decided"),
    (Some(Code::AlreadyExists), "key", "rejection-key-taken"),
    // Supervision, notes and grants.
    (Some(Code::InvalidValue), "purpose", "rejection-purpose"),
    (Some(Code::InvalidValue), "period", "rejection-period"),
    (Some(Code::InvalidState), "since", "rejection-period-empty"),
    (Some(Code::AlreadyExists), "since", "rejection-sample-exists"),
    (Some(Code::LimitExceeded), "since", "rejection-period-too-full"),
    (Some(Code::InvalidReference), "responsible", "rejection-responsible"),
    (Some(Code::InvalidState), "finding", "rejection-finding-closed"),
    (Some(Code::InvalidValue), "position", "rejection-position"),
    (Some(Code::OutOfRange), "position_ms", "rejection-position-after-end"),
    (Some(Code::OutOfRange), "requested_until", "rejection-time-in-past"),
    (Some(Code::PolicyNotAllowed), "link", "rejection-player-link"),
    // Cases.
    (Some(Code::AlreadyExists), "case", "rejection-case-taken"),
    (Some(Code::InvalidValue), "case", "rejection-case-invalid"),
    (Some(Code::CertificationRequired), "officers", "rejection-two-officers"),
    (Some(Code::InvalidReference), "custodian", "rejection-custodian"),
    (Some(Code::CaseIncomplete), "stage", "rejection-legal-review"),
    (Some(Code::CaseIncomplete), "case", "rejection-legal-review"),
    (Some(Code::FieldRequired), "reason", "rejection-reason-required"),
    // Attributions.
    (Some(Code::SelfApproval), "attribution", "rejection-own-attribution"),
    (Some(Code::InvalidState), "attribution", "rejection-attribution-requested"),
    (Some(Code::NoChange), "attribution", "rejection-attribution-unchanged"),
    (Some(Code::InvalidReference), "person", "rejection-person"),
    // Further rows.
    (Some(Code::FieldRequired), "", "rejection-field-required"),
];

/// Returns the ID of a text.
pub(crate) fn of(error: &WireError) -> Option<&'static str> {
    let found = EXPLANATIONS.iter().find(|(code, field, _)| {
        (code.is_none() || *code == error.code)
            && (field.is_empty() || error.field.as_deref() == Some(field))
    });
    of_redaction(error).or(found.map(|row| row.2))
}

/// Explains the rejections that only redactions cause.
fn of_redaction(error: &WireError) -> Option<&'static str> {
    // Other commands reject some of these fields with the same code.
    let is_own = matches!(error.rule, Some(Rule::R19 | Rule::R27));
    Some(match (error.code?, error.field.as_deref()?) {
        (Code::InvalidState, "redaction") => "rejection-redaction-step",
        (Code::TooManyItems, "masks" | "key_frames") => "rejection-too-many-masks",
        (Code::InvalidValue, "evidence") if is_own || error.rule == Some(Rule::R2) => {
            "rejection-not-redactable"
        }
        _ if !is_own => return None,
        (Code::InvalidState, "copy") => "rejection-copy-unwatched",
        (Code::InvalidState, "grant") => "rejection-copy-not-submitted",
        (Code::InvalidReference, "grant") => "rejection-application-unfit",
        (Code::PolicyNotAllowed, field) if field.ends_with("reason") => "rejection-mask-reason",
        (Code::OutOfRange, "start_ms" | "end_ms") => "rejection-wrong-part",
        (Code::InvalidValue, "label") => "rejection-picture-label",
        (Code::InvalidValue, field) if field.starts_with("masks") => "rejection-mask-invalid",
        _ => return None,
    })
}

/// Says which value of the policy is wrong, and what it may be.
pub(crate) fn of_setting(language: Language, label: &str, rejection: &Rejection) -> String {
    let (id, min, max) = match rejection.detail.as_deref() {
        Some(&Detail::PolicyMinimum { min }) => ("wrong-setting-minimum", min.into(), 0),
        Some(&Detail::PolicyMaximum { max }) => ("wrong-setting-maximum", 0, max as usize),
        Some(&Detail::TooManyBytes { max }) => ("wrong-setting-maximum", 0, max),
        Some(&Detail::PolicyRange { min, max }) => ("wrong-setting-range", min, max as usize),
        Some(Detail::NotWholeNumber) => ("wrong-setting-number", 0, 0),
        Some(Detail::PolicyRepeatsEntry) => ("wrong-setting-repeated", 0, 0),
        Some(Detail::PolicyLacksStage) => ("wrong-setting-stage", 0, 0),
        _ if rejection.field == "sign_on.issuer" => ("wrong-setting-address", 0, 0),
        _ => ("wrong-setting-other", 0, 0),
    };
    text!(language, id, label, reason = rejection.reason, min, max)
}

#[cfg(test)]
mod tests {
    use custos_core::records::RecordsPolicy;
    use custos_ledger::preview::check_policy;

    use super::*;

    #[test]
    fn a_wrong_setting_is_explained_with_its_bounds() {
        let policy = RecordsPolicy { archive_days: 31, ..RecordsPolicy::standard() };
        let rejection = check_policy(&policy, &policy).unwrap_err();
        let texts = ["en", "zh"].map(|tag| of_setting(tag.parse().unwrap(), "A", &rejection));
        assert_eq!(texts, ["A: is 31; must be 1 to 30.", "A：须在 1 至 30 之间。"]);
    }
}
