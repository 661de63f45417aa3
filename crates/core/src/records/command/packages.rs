//! Commands about what packages disclose. They need version 3 of the protocols (ADR 31).

topic! {
    $ packages

    /// Chooses the notes that later packages under a grant have, in place of an earlier choice.
    IncludeNotes = "include_notes" {
        grant: String,
        /// The entries that have added the notes.
        notes: Vec<crate::LogIndex>,
    } => |it| {
        permission: Decide,
        signature: Signature::CertificateOrBrowser,
        approval: Approval::None,
        after_restore: AfterRestore::Suspended,
        action: CustodyAction::GrantApproved,
        subject: Subject::record(RecordKind::Grant, &it.grant),
    }
}
