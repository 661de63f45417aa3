//! Commands on the case or volume of evidence, and on whose it is.

topic! {
    $ filing

    AssignEvidence = "assign_evidence" {
        evidence: EvidenceId,
        case: String,
        stage: Stage,
        /// Required if the evidence is already assigned.
        reason: Option<String>,
    } => |it| {
        permission: Assign,
        protocol: 1,
        signature: Signature::CertificateOrBrowser,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::Assigned,
        subject: Subject::evidence(it.evidence).and(RecordKind::Case, Some(&it.case)),
    }

    /// Puts unassigned evidence into the volume of its unit, this kind and its period (rule R30).
    AssignVolume = "assign_volume" {
        evidence: EvidenceId,
        routine: CaseType,
    } => |it| {
        permission: Assign,
        protocol: 1,
        signature: Signature::ByPolicyOrBrowser,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::Assigned,
        subject: Subject::evidence(it.evidence),
    }

    /// Adds a rule for each line of a dispatch list that has none, and assigns the matching evidence.
    CreateDispatchRules = "create_dispatch_rules" {
        lines: Vec<crate::filing::DispatchLine>,
        /// Name of the file or system.
        source: Option<String>,
    } => |_| {
        permission: Dispatch,
        protocol: 2,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::DirectoryChanged,
        subject: Subject::NONE,
    }

    /// Ends a rule. The evidence that it has assigned stays in the case, and becomes a task.
    WithdrawDispatchRule = "withdraw_dispatch_rule" {
        rule: String,
        reason: String,
    } => |_| {
        permission: Dispatch,
        protocol: 2,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::DispatchRuleWithdrawn,
        subject: Subject::NONE,
    }

    /// Allows an integration to send dispatch lists, or stops it and its rules.
    AllowDispatch = "allow_dispatch" {
        integration: String,
        allowed: bool,
    } => |it| {
        permission: Register,
        protocol: 2,
        signature: Signature::Certificate,
        approval: if it.allowed { Approval::SecondAdministrator } else { Approval::None },
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::DirectoryChanged,
        subject: Subject::record(RecordKind::Person, &it.integration),
    }

    /// Ends the task for a doubtful match, and leaves the evidence where it is.
    DismissMatch = "dismiss_match" {
        evidence: EvidenceId,
        reason: String,
    } => |it| {
        permission: Triage,
        protocol: 2,
        signature: Signature::CertificateOrBrowser,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::MatchDismissed,
        subject: Subject::evidence(it.evidence),
    }

    /// Requests that evidence is attributed to a person, or approves the same request of another.
    AttributeEvidence = "attribute_evidence" {
        evidence: EvidenceId,
        /// ID or certificate number.
        person: String,
        reason: String,
    } => |it| {
        permission: Triage,
        protocol: 3,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::AttributionCorrected,
        subject: Subject::evidence(it.evidence),
    }

    /// Ends a request, and leaves the attribution as it is.
    RejectAttribution = "reject_attribution" {
        evidence: EvidenceId,
        reason: String,
    } => |it| {
        permission: Triage,
        protocol: 3,
        signature: Signature::CertificateOrBrowser,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::AttributionRejected,
        subject: Subject::evidence(it.evidence),
    }
}
