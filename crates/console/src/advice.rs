//! What each kind of error means, and what to do about it. `explanations.rs` is more exact where it
//! knows the field.

use custos_core::{ErrorKind as Kind, RejectionCode as Code};

/// Returns the ID of a text. Its first sentence says what has happened.
pub(crate) fn of_code(code: Code) -> &'static str {
    match code {
        Code::InvalidValue | Code::NotFound | Code::PermissionDenied | Code::RevisionMismatch => {
            of_kind(code.kind())
        }
        Code::FieldRequired => "advice-field-required",
        Code::FieldTooLong => "advice-field-too-long",
        Code::TooManyItems => "advice-too-many-items",
        Code::OutOfRange => "advice-out-of-range",
        Code::RequestIdReused => "advice-request-id-reused",
        Code::OutsideScope => "advice-outside-scope",
        Code::ClearanceTooLow => "advice-clearance-too-low",
        Code::ActorNotRegistered | Code::ActorInactive => "advice-actor-not-registered",
        Code::NotOwner => "advice-not-owner",
        Code::LegalHoldActive => "advice-legal-hold-active",
        Code::RetentionActive => "advice-retention-active",
        Code::GracePeriodActive => "advice-grace-period-active",
        Code::DestructionPending => "advice-destruction-pending",
        Code::EvidenceDestroyed => "advice-evidence-destroyed",
        Code::CaseArchived => "advice-case-archived",
        Code::CaseIncomplete => "advice-case-incomplete",
        Code::PolicyNotAllowed => "advice-policy-not-allowed",
        Code::StageNotAllowed => "advice-stage-not-allowed",
        Code::CertificationRequired => "advice-certification-required",
        Code::InvalidState => "advice-invalid-state",
        Code::UploadTakenOver => "advice-upload-taken-over",
        Code::UploadAborted => "advice-upload-aborted",
        Code::InvalidReference => "advice-invalid-reference",
        Code::RecordInactive => "advice-record-inactive",
        Code::AlreadyExists => "advice-already-exists",
        Code::NoChange => "advice-no-change",
        Code::ImmutableField => "advice-immutable-field",
        Code::LimitExceeded => "advice-limit-exceeded",
        Code::SelfApproval => "advice-self-approval",
        Code::ApproverRoleNotDistinct => "advice-approver-role-not-distinct",
        Code::RestoreUnconfirmed => "advice-restore-unconfirmed",
        Code::GrantRequired => "advice-grant-required",
        Code::GrantInactive => "advice-grant-inactive",
        Code::GrantExpired | Code::GrantExhausted => "advice-grant-expired",
        Code::GrantScopeExceeded => "advice-grant-scope-exceeded",
        Code::CopyRequired => "advice-copy-required",
        Code::HashMismatch => "advice-hash-mismatch",
        Code::ResourceInUse => "advice-resource-in-use",
        Code::DiskConflict | Code::InsufficientDisks | Code::QuorumRequired | Code::SameGateway => {
            "advice-disk-conflict"
        }
        Code::IndexRebuilding => "advice-index-rebuilding",
        Code::TokenInvalid => "advice-token-invalid",
        Code::CodeRequired => "advice-code-required",
        Code::KeyNotRegistered | Code::KeyRevoked => "advice-key-not-registered",
        Code::SignatureRequired => "advice-signature-required",
        Code::SignatureInvalid => "advice-signature-invalid",
    }
}

pub(crate) fn of_kind(kind: Kind) -> &'static str {
    match kind {
        Kind::Invalid => "advice-invalid",
        Kind::PermissionDenied => "advice-permission-denied",
        Kind::FailedPrecondition => of_code(Code::InvalidState),
        Kind::Aborted => "advice-aborted",
        Kind::NotFound => "advice-not-found",
        Kind::Integrity => "advice-integrity",
        Kind::Unavailable | Kind::Exhausted | Kind::Unknown => "advice-unavailable",
        Kind::Internal => "advice-internal",
    }
}

#[cfg(test)]
mod tests {
    use custos_texts::Language;

    use super::*;

    #[test]
    fn every_error_says_in_chinese_what_to_do() {
        let of_codes = Code::ALL.iter().copied().map(of_code);
        for id in of_codes.chain(Kind::ALL.iter().copied().map(of_kind)) {
            let [english, chinese] = ["en", "zh"].map(|tag| Language::of_tag(tag).unwrap().t(id));
            assert!(english.contains(". ") && chinese.contains('请'), "{english}");
            assert!(!chinese.replace("Custos", "").contains(|it: char| it.is_ascii_alphabetic()));
        }
    }
}
