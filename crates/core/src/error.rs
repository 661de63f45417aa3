mod rejection;

use std::error::Error;

pub use self::rejection::{Rejection, RejectionDetail};
use crate::named::named_enum;

named_enum!(
    /// Class of an error. Retry policy, gRPC status and exit code depend on it alone.
    ErrorKind {
        /// The request is malformed. Not retryable.
        Invalid = "invalid",
        /// The actor lacks the role, scope or clearance. Not retryable.
        PermissionDenied = "permission-denied",
        /// A rule, a hold or the state of a record forbids the request. Not retryable.
        FailedPrecondition = "failed-precondition",
        /// The request names an outdated revision. Read the record again and send a new request.
        Aborted = "aborted",
        /// The resource does not exist or is not visible to the actor.
        NotFound = "not-found",
        /// Data failed verification and was not returned.
        Integrity = "integrity",
        /// A required part of the cluster does not respond. Retryable.
        Unavailable = "unavailable",
        /// A limit (space, queue, budget) is reached. Retryable after a pause.
        Exhausted = "exhausted",
        /// The command may have taken effect. Retry with the same request ID.
        Unknown = "unknown-outcome",
        /// A bug in Custos.
        Internal = "internal",
    }
);

impl ErrorKind {
    /// Exit code of the CLI, as documented in `README.md`.
    #[must_use]
    pub fn exit_code(self) -> u8 {
        match self {
            Self::Internal => 1,
            Self::Invalid => 2,
            Self::PermissionDenied | Self::FailedPrecondition | Self::Aborted => 3,
            Self::NotFound => 4,
            Self::Integrity => 5,
            Self::Unavailable | Self::Exhausted | Self::Unknown => 6,
        }
    }

    /// Whether the same request can succeed later.
    #[must_use]
    pub fn is_retryable(self) -> bool {
        matches!(self, Self::Unavailable | Self::Exhausted | Self::Unknown)
    }

    /// Whether a valid request was rejected by a rule, a permission or the state of a record.
    #[must_use]
    pub fn is_rejection(self) -> bool {
        matches!(self, Self::PermissionDenied | Self::FailedPrecondition | Self::Aborted)
    }
}

/// Formats an error with its causes, without repeating a message that contains the next one.
#[must_use]
pub fn with_causes(error: &dyn Error) -> String {
    let mut text = error.to_string();
    let mut cause = error.source();
    while let Some(inner) = cause {
        let inner_text = inner.to_string();
        if !text.contains(&inner_text) {
            text = format!("{text}: {inner_text}");
        }
        cause = inner.source();
    }
    text
}

named_enum!(
    /// A rule of the domain (R1 …) or an invariant of the store (I1 …) that rejects requests.
    Rule {
        /// Every stage of a case is recorded.
        R1 = "R1",
        /// Each kind of evidence has its required fields.
        R2 = "R2",
        /// Records are made in real time. Claimed times are kept beside cluster time.
        R3 = "R3",
        /// A record names time, place, case, parties and officers.
        R4 = "R4",
        /// A recording has no interruption.
        R5 = "R5",
        /// Evidence is objective, complete and unmodified.
        R6 = "R6",
        /// At least two certified officers are required. Auxiliaries do not sign.
        R7 = "R7",
        /// The party is notified when recording starts.
        R8 = "R8",
        /// Some stages require continuous audio or video.
        R9 = "R9",
        /// Originals are encrypted and retained.
        R10 = "R10",
        /// Evidence under a legal hold is retained.
        R11 = "R11",
        /// Important records are copied to separate media.
        R12 = "R12",
        /// Closed cases are archived in time.
        R13 = "R13",
        /// Storage is safe and maintained.
        R14 = "R14",
        /// Recordings can be searched.
        R15 = "R15",
        /// Recordings are checked at random, and faults are corrected.
        R16 = "R16",
        /// Units and officers are assessed.
        R17 = "R17",
        /// Copies require the approval of the unit head.
        R18 = "R18",
        /// Secrets and private data have additional access rules.
        R19 = "R19",
        /// An original is returned only after a copy was made.
        R20 = "R20",
        /// Every action requires a permission.
        R23 = "R23",
        /// Records are shared with connected systems.
        R24 = "R24",
        /// Metadata is exported for analysis.
        R25 = "R25",
        /// A named person is responsible for every action.
        R26 = "R26",
        /// A party can apply to view records and gets a response in time.
        R27 = "R27",
        /// A major decision needs a legal review.
        R28 = "R28",
        /// Every case has its written records.
        R29 = "R29",
        /// Routine records without a case are kept in volumes.
        R30 = "R30",
        /// Electronic notices keep recipient, consent, time, content and a screenshot.
        R31 = "R31",
        /// Copied and conflicting records are detected.
        R32 = "R32",
        /// The scene shows its landmark, the party signs, and service has a receipt.
        R33 = "R33",
        /// Acknowledged data is durable on enough distinct disks.
        I1 = "I1",
        /// Sealed evidence never changes and is destroyed only by a disposition.
        I3 = "I3",
        /// Commands and strong reads are linearizable.
        I6 = "I6",
        /// Nobody can destroy, alter or secretly read evidence alone.
        I8 = "I8",
        /// Every request is within the limits.
        I10 = "I10",
    }
);

named_enum!(
    /// Machine-readable reason of a rejection. The names are stored and sent, so they never change.
    /// Released clients know no others, so a new cause is a [`RejectionDetail`].
    RejectionCode {
        /// The field is missing or empty.
        FieldRequired = "FIELD_REQUIRED",
        /// The text or the bytes are longer than the limit.
        FieldTooLong = "FIELD_TOO_LONG",
        /// The list is longer than the limit.
        TooManyItems = "TOO_MANY_ITEMS",
        /// The value is invalid in every state of the store.
        InvalidValue = "INVALID_VALUE",
        /// The number, time or byte range is outside its bounds.
        OutOfRange = "OUT_OF_RANGE",
        /// Another request was sent with the same request ID.
        RequestIdReused = "REQUEST_ID_REUSED",
        /// The named record does not exist.
        NotFound = "NOT_FOUND",
        /// The actor's role lacks the permission.
        PermissionDenied = "PERMISSION_DENIED",
        /// The record is outside the unit or agency that the actor's permission covers.
        OutsideScope = "OUTSIDE_SCOPE",
        /// The record is classified above the actor's clearance.
        ClearanceTooLow = "CLEARANCE_TOO_LOW",
        /// No person with this name and role is registered.
        ActorNotRegistered = "ACTOR_NOT_REGISTERED",
        /// The registered person or station is not active.
        ActorInactive = "ACTOR_INACTIVE",
        /// The upload or grant belongs to another actor.
        NotOwner = "NOT_OWNER",
        /// The record has another revision than the request expects.
        RevisionMismatch = "REVISION_MISMATCH",
        /// A legal hold covers the evidence.
        LegalHoldActive = "LEGAL_HOLD_ACTIVE",
        /// The retention period of the evidence is not over.
        RetentionActive = "RETENTION_ACTIVE",
        /// The grace period, in which the disposition can be cancelled, is not over.
        GracePeriodActive = "GRACE_PERIOD_ACTIVE",
        /// A disposition that contains the evidence is being executed.
        DestructionPending = "DESTRUCTION_PENDING",
        EvidenceDestroyed = "EVIDENCE_DESTROYED",
        CaseArchived = "CASE_ARCHIVED",
        /// The case lacks evidence of a stage.
        CaseIncomplete = "CASE_INCOMPLETE",
        /// The rules do not allow this policy.
        PolicyNotAllowed = "POLICY_NOT_ALLOWED",
        /// The case type lacks this stage, or the case cannot change to it.
        StageNotAllowed = "STAGE_NOT_ALLOWED",
        /// A certified officer or a certificate number is required.
        CertificationRequired = "CERTIFICATION_REQUIRED",
        /// The state of the record does not allow the request.
        InvalidState = "INVALID_STATE",
        /// A newer connection continues the upload. The client of the older one must not retry.
        UploadTakenOver = "UPLOAD_TAKEN_OVER",
        /// The upload was aborted. The file must be sent again with a new upload key.
        UploadAborted = "UPLOAD_ABORTED",
        /// The referenced record exists but cannot be used here.
        InvalidReference = "INVALID_REFERENCE",
        /// The referenced record is not active.
        RecordInactive = "RECORD_INACTIVE",
        AlreadyExists = "ALREADY_EXISTS",
        /// The request changes nothing.
        NoChange = "NO_CHANGE",
        /// The field can no longer change.
        ImmutableField = "IMMUTABLE_FIELD",
        /// The maximum number of such records is reached. For open uploads, this ends when some are
        /// sealed or aborted.
        LimitExceeded = "LIMIT_EXCEEDED",
        /// A second person must approve.
        SelfApproval = "SELF_APPROVAL",
        /// A second person with another role must approve.
        ApproverRoleNotDistinct = "APPROVER_ROLE_NOT_DISTINCT",
        /// Two persons must first confirm what happened since the restored backup.
        RestoreUnconfirmed = "RESTORE_UNCONFIRMED",
        GrantRequired = "GRANT_REQUIRED",
        /// The grant is not approved, or its holder is not active.
        GrantInactive = "GRANT_INACTIVE",
        GrantExpired = "GRANT_EXPIRED",
        GrantExhausted = "GRANT_EXHAUSTED",
        /// The grant does not cover the evidence, range or kind of access.
        GrantScopeExceeded = "GRANT_SCOPE_EXCEEDED",
        /// A verified copy must exist first.
        CopyRequired = "COPY_REQUIRED",
        /// The hash differs from the hash of the evidence.
        HashMismatch = "HASH_MISMATCH",
        /// The disk is a copy or an old state of a registered disk, or is in service on another
        /// node.
        DiskConflict = "DISK_CONFLICT",
        /// The resource is in use.
        ResourceInUse = "RESOURCE_IN_USE",
        /// The cluster has too few disks or failure domains.
        InsufficientDisks = "INSUFFICIENT_DISKS",
        /// The Raft group would lose its quorum.
        QuorumRequired = "QUORUM_REQUIRED",
        /// The search index is being rebuilt. Retryable.
        IndexRebuilding = "INDEX_REBUILDING",
        /// The link or session is unknown, has expired or was revoked.
        TokenInvalid = "TOKEN_INVALID",
        /// The link needs its code.
        CodeRequired = "CODE_REQUIRED",
        /// Another gateway than the one that has received the evidence must read it back.
        SameGateway = "SAME_GATEWAY",
        /// The key of the certificate is not registered for its name and role.
        KeyNotRegistered = "KEY_NOT_REGISTERED",
        /// The key of the certificate was revoked.
        KeyRevoked = "KEY_REVOKED",
        /// The request needs a signature with the key of a certificate.
        SignatureRequired = "SIGNATURE_REQUIRED",
        /// The signature is wrong, is for another request, has expired or was used before.
        SignatureInvalid = "SIGNATURE_INVALID",
    }
);

impl RejectionCode {
    #[must_use]
    pub fn kind(self) -> ErrorKind {
        match self {
            Self::FieldRequired
            | Self::FieldTooLong
            | Self::TooManyItems
            | Self::InvalidValue
            | Self::OutOfRange
            | Self::RequestIdReused => ErrorKind::Invalid,
            Self::NotFound => ErrorKind::NotFound,
            Self::PermissionDenied
            | Self::OutsideScope
            | Self::ClearanceTooLow
            | Self::ActorNotRegistered
            | Self::ActorInactive
            | Self::KeyNotRegistered
            | Self::KeyRevoked
            | Self::SignatureRequired
            | Self::SignatureInvalid
            | Self::TokenInvalid
            | Self::CodeRequired
            | Self::NotOwner => ErrorKind::PermissionDenied,
            Self::RevisionMismatch => ErrorKind::Aborted,
            Self::IndexRebuilding => ErrorKind::Unavailable,
            _ => ErrorKind::FailedPrecondition,
        }
    }
}
