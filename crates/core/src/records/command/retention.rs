//! Commands on retention, holds and dispositions.

topic! {
    $ retention

    ExtendRetention = "extend_retention" {
        evidence: EvidenceId,
        until: Timestamp,
        reason: String,
    } => |it| {
        permission: Extend,
        protocol: 1,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::RetentionExtended,
        subject: Subject::evidence(it.evidence),
    }

    CreateHold = "create_hold" {
        reason: HoldReason,
        text: Option<String>,
        /// Number of the matter in another system.
        reference: Option<String>,
        target: EvidenceFilter,
        /// Defaults to the policy's period.
        review_at: Option<Timestamp>,
    } => |it| {
        permission: Hold,
        protocol: 1,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::HoldPlaced,
        subject: Subject::if_single(it.target.evidence.as_slice())
            .and(RecordKind::Case, it.target.case.as_deref()),
    }

    /// Decides that evidence which a camera has marked as important needs no legal hold.
    DeclineHold = "decline_hold" {
        evidence: EvidenceId,
        reason: String,
    } => |it| {
        permission: Triage,
        protocol: 2,
        signature: Signature::CertificateOrBrowser,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::HoldDeclined,
        subject: Subject::evidence(it.evidence),
    }

    /// Records that a hold is still needed, and schedules its next review.
    ReviewHold = "review_hold" {
        hold: String,
        /// Defaults to the policy's period.
        review_at: Option<Timestamp>,
        reason: String,
    } => |it| {
        permission: ReviewHold,
        protocol: 2,
        signature: Signature::CertificateOrBrowser,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::HoldReviewed,
        subject: Subject::record(RecordKind::Hold, &it.hold),
    }

    /// Asks those who may release a hold to do so. The hold stays until they have.
    RequestHoldRelease = "request_hold_release" {
        hold: String,
        reason: String,
    } => |it| {
        permission: ReviewHold,
        protocol: 2,
        signature: Signature::CertificateOrBrowser,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::HoldReleaseRequested,
        subject: Subject::record(RecordKind::Hold, &it.hold),
    }

    /// Releases a hold, or requests the release if a second person must approve it.
    ReleaseHold = "release_hold" {
        hold: String,
        reason: String,
    } => |it| {
        permission: Release,
        protocol: 1,
        signature: Signature::CertificateOrBrowser,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::HoldReleased,
        subject: Subject::record(RecordKind::Hold, &it.hold),
    }

    /// Proposes to destroy evidence.
    CreateDisposition = "create_disposition" {
        /// 1 to 256 items of the same unit.
        evidence: Vec<EvidenceId>,
        reason: String,
    } => |it| {
        permission: Propose,
        protocol: 1,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::DispositionProposed,
        subject: Subject::if_single(&it.evidence),
    }

    ApproveDisposition = "approve_disposition" {
        disposition: String,
        reason: String,
    } => |it| {
        permission: Approve,
        protocol: 1,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Suspended,
        event: CustodyEvent::DispositionApproved,
        subject: Subject::record(RecordKind::Disposition, &it.disposition),
    }

    /// Cancels a disposition that is not executed yet.
    CancelDisposition = "cancel_disposition" {
        disposition: String,
        reason: String,
    } => |it| {
        permission: CancelDisposition,
        protocol: 1,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::DispositionCancelled,
        subject: Subject::record(RecordKind::Disposition, &it.disposition),
    }

    /// Authorizes the destruction after the grace period. Held or retained evidence is excluded.
    ExecuteDisposition = "execute_disposition" {
        disposition: String,
    } => |it| {
        permission: ExecuteDisposition,
        protocol: 1,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Suspended,
        event: CustodyEvent::DispositionExecuted,
        subject: Subject::record(RecordKind::Disposition, &it.disposition),
    }

    /// Records that the shards of evidence are deleted, and destroys its key.
    CompleteDestruction = "complete_destruction" {
        disposition: String,
        evidence: EvidenceId,
    } => |it| {
        permission: CompleteDestruction,
        protocol: 1,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Suspended,
        event: CustodyEvent::Destroyed,
        subject: Subject::evidence(it.evidence).and(RecordKind::Disposition, Some(&it.disposition)),
    }
}
