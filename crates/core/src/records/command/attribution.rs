//! Commands about whose evidence an item is. They need version 3 of the protocols (ADR 31).

topic! {
    $ attribution

    /// Requests that evidence is attributed to a person, or approves the same request of another.
    AttributeEvidence = "attribute_evidence" {
        evidence: EvidenceId,
        /// ID or certificate number.
        person: String,
        reason: String,
    } => |it| {
        permission: Triage,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::EvidenceUpdated,
        subject: Subject::evidence(it.evidence),
    }

    /// Ends a request, and leaves the attribution as it is.
    RejectAttribution = "reject_attribution" {
        evidence: EvidenceId,
        reason: String,
    } => |it| {
        permission: Triage,
        signature: Signature::CertificateOrBrowser,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::EvidenceUpdated,
        subject: Subject::evidence(it.evidence),
    }
}
