//! Commands on holds, grants and dispositions.

topic! {
    $ retention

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
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::HoldPlaced,
        subject: Subject::if_single(it.target.evidence.as_slice())
            .and(RecordKind::Case, it.target.case.as_deref()),
    }

    /// Releases a hold, or requests the release if a second person must approve it.
    ReleaseHold = "release_hold" {
        hold: String,
        reason: String,
    } => |it| {
        permission: Release,
        signature: Signature::CertificateOrBrowser,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::HoldReleased,
        subject: Subject::record(RecordKind::Hold, &it.hold),
    }

    /// Applies for access to evidence, for the actor or an external party.
    CreateGrant = "create_grant" {
        external_party: Option<ExternalParty>,
        scope: GrantScope,
        evidence: Vec<EvidenceId>,
        /// Covers all evidence of a case, if `evidence` is empty.
        case: Option<String>,
        /// Limits the grant to a part of a single evidence item.
        range: Option<ByteRange>,
        /// Limits the grant to a time range of a single evidence item.
        clip: Option<Clip>,
        /// The end of the validity that the applicant asks for.
        requested_until: Option<Timestamp>,
        /// 1 to 512 bytes.
        purpose: String,
    } => |it| {
        permission: Apply,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::GrantRequested,
        subject: Subject::if_single(&it.evidence).and(RecordKind::Case, it.case.as_deref()),
    }

    ApproveGrant = "approve_grant" {
        grant: String,
        reason: String,
        /// Defaults to the requested end, limited by the policy's maximum.
        valid_until: Option<Timestamp>,
        /// 0 sets the default of 1000.
        max_uses: u32,
    } => |it| {
        permission: Decide,
        signature: Signature::CertificateOrBrowser,
        approval: Approval::None,
        after_restore: AfterRestore::Suspended,
        action: CustodyAction::GrantApproved,
        subject: Subject::record(RecordKind::Grant, &it.grant),
    }

    DenyGrant = "deny_grant" {
        grant: String,
        reason: String,
    } => |it| {
        permission: Decide,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::GrantDenied,
        subject: Subject::record(RecordKind::Grant, &it.grant),
    }

    /// Revokes a grant or withdraws an application. Active streams under the grant end.
    RevokeGrant = "revoke_grant" {
        grant: String,
        reason: String,
    } => |it| {
        permission: Revoke, // The holder needs none.
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::GrantRevoked,
        subject: Subject::record(RecordKind::Grant, &it.grant),
    }

    /// Proposes to destroy evidence.
    CreateDisposition = "create_disposition" {
        /// 1 to 256 items of the same unit.
        evidence: Vec<EvidenceId>,
        reason: String,
    } => |it| {
        permission: Propose,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::DispositionProposed,
        subject: Subject::if_single(&it.evidence),
    }

    ApproveDisposition = "approve_disposition" {
        disposition: String,
        reason: String,
    } => |it| {
        permission: Approve,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Suspended,
        action: CustodyAction::DispositionApproved,
        subject: Subject::record(RecordKind::Disposition, &it.disposition),
    }

    /// Cancels a disposition that is not executed yet.
    CancelDisposition = "cancel_disposition" {
        disposition: String,
        reason: String,
    } => |it| {
        permission: CancelDisposition,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::DispositionCancelled,
        subject: Subject::record(RecordKind::Disposition, &it.disposition),
    }

    /// Authorizes the destruction after the grace period. Held or retained evidence is excluded.
    ExecuteDisposition = "execute_disposition" {
        disposition: String,
    } => |it| {
        permission: ExecuteDisposition,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Suspended,
        action: CustodyAction::DispositionExecuted,
        subject: Subject::record(RecordKind::Disposition, &it.disposition),
    }

    /// Records that the shards of evidence are deleted, and destroys its key.
    CompleteDestruction = "complete_destruction" {
        disposition: String,
        evidence: EvidenceId,
    } => |it| {
        permission: CompleteDestruction,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Suspended,
        action: CustodyAction::Destroyed,
        subject: Subject::evidence(it.evidence).and(RecordKind::Disposition, Some(&it.disposition)),
    }
}
