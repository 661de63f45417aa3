//! Commands on grants and their packages.

topic! {
    $ grants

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
        protocol: 1,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::GrantRequested,
        subject: Subject::if_single(&it.evidence).and(RecordKind::Case, it.case.as_deref()),
    }

    /// Records when an application has arrived. Its deadline runs from then (rule R27).
    RecordGrantArrival = "record_grant_arrival" {
        grant: String,
        arrived_at: Timestamp,
    } => |it| {
        permission: Apply,
        protocol: 2,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::ArrivalRecorded,
        subject: Subject::record(RecordKind::Grant, &it.grant),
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
        protocol: 1,
        signature: Signature::CertificateOrBrowser,
        approval: Approval::None,
        after_restore: AfterRestore::Suspended,
        event: CustodyEvent::GrantApproved,
        subject: Subject::record(RecordKind::Grant, &it.grant),
    }

    DenyGrant = "deny_grant" {
        grant: String,
        reason: String,
    } => |it| {
        permission: Decide,
        protocol: 1,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::GrantDenied,
        subject: Subject::record(RecordKind::Grant, &it.grant),
    }

    /// Revokes a grant or withdraws an application. Active streams under the grant end.
    RevokeGrant = "revoke_grant" {
        grant: String,
        reason: String,
    } => |it| {
        permission: Revoke, // The holder needs none.
        protocol: 1,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::GrantRevoked,
        subject: Subject::record(RecordKind::Grant, &it.grant),
    }

    /// Chooses the notes that later packages under a grant have, in place of an earlier choice.
    IncludeNotes = "include_notes" {
        grant: String,
        /// The entries that have added the notes.
        notes: Vec<crate::LogIndex>,
    } => |it| {
        permission: Decide,
        protocol: 3,
        signature: Signature::CertificateOrBrowser,
        approval: Approval::None,
        after_restore: AfterRestore::Suspended,
        event: CustodyEvent::NotesChosen,
        subject: Subject::record(RecordKind::Grant, &it.grant),
    }

    /// Checks all copies of a package before the first one, and enters the inventory of its case.
    CreateExport = "create_export" {
        case: Option<String>,
        evidence: Vec<EvidenceId>,
        grant: Option<String>,
        purpose: Option<String>,
    } => |it| {
        permission: Read,
        protocol: 2,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Suspended,
        event: CustodyEvent::RecordsExported,
        subject: Subject::NONE.and(RecordKind::Case, it.case.as_deref()),
    }
}
