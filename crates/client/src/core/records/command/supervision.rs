//! Commands on case files, samples, reviews and exports.

topic! {
    $ supervision

    /// Marks the decision of a case as major. It then needs a legal review (rule R28).
    MarkCaseMajor = "mark_case_major" {
        case: String,
        reason: String,
    } => |it| {
        permission: RunCase, // Legal reviewers use their own.
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::CaseChanged,
        subject: Subject::record(RecordKind::Case, &it.case),
    }

    CreateLegalReview = "create_legal_review" {
        case: String,
        opinion: LegalOpinion,
        reason: String,
    } => |it| {
        permission: LegalReview,
        signature: Signature::ByPolicyOrBrowser,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::LegalReviewRecorded,
        subject: Subject::record(RecordKind::Case, &it.case),
    }

    /// Puts unassigned evidence into the volume of its unit, this kind and its period (rule R30).
    AssignVolume = "assign_volume" {
        evidence: EvidenceId,
        routine: CaseType,
    } => |it| {
        permission: Assign,
        signature: Signature::ByPolicyOrBrowser,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::Assigned,
        subject: Subject::evidence(it.evidence),
    }

    /// Draws a random sample of the video and audio that was sealed in a period (rule R16).
    CreateSample = "create_sample" {
        org_unit: String,
        since: Timestamp,
        /// Must have passed. Defaults to now.
        until: Option<Timestamp>,
        per: SampleGroup,
        /// Excludes `count`. Defaults to the policy's share.
        percent: Option<u32>,
        count: Option<u32>,
    } => |_| {
        permission: Review,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::SampleDrawn,
        subject: Subject::NONE,
    }

    /// Records a verdict. Tags also open a finding, which the other fields describe.
    CreateReview = "create_review" {
        evidence: EvidenceId,
        tags: Vec<ReviewTag>,
        /// 1 to 512 bytes; required with tags.
        text: Option<String>,
        position_ms: Option<u64>,
        responsible: Option<String>,
        due: Option<Timestamp>,
    } => |it| {
        permission: Review,
        signature: Signature::ByPolicyOrBrowser,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::Reviewed,
        subject: Subject::evidence(it.evidence),
    }

    /// Opens a finding on either evidence or a case.
    CreateFinding = "create_finding" {
        evidence: Option<EvidenceId>,
        case: Option<String>,
        rule: Rule,
        /// 1 to 512 bytes.
        text: String,
        position_ms: Option<u64>,
        /// Defaults to the first active officer concerned, else to the custodian of the case.
        responsible: Option<String>,
        /// Defaults to the policy's period.
        due: Option<Timestamp>,
    } => |it| {
        permission: Review,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::FindingOpened,
        subject: Subject::if_single(it.evidence.as_slice())
            .and(RecordKind::Case, it.case.as_deref()),
    }

    ReplyToFinding = "reply_to_finding" {
        finding: String,
        /// 1 to 512 bytes.
        text: String,
    } => |it| {
        permission: Review, // Those whom it concerns need none.
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::FindingAnswered,
        subject: Subject::record(RecordKind::Finding, &it.finding),
    }

    CloseFinding = "close_finding" {
        finding: String,
        reason: String,
    } => |it| {
        permission: Review,
        signature: Signature::ByPolicyOrBrowser,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::FindingClosed,
        subject: Subject::record(RecordKind::Finding, &it.finding),
    }

    /// Records a bulk export of metadata (rule R25).
    ExportRecords = "export_records" {
        filter: StatisticsFilter,
        /// 1 to 512 bytes.
        purpose: String,
    } => |_| {
        permission: Export,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::RecordsExported,
        subject: Subject::NONE,
    }

    /// Records an attempt to set a policy that could not be parsed.
    ReportInvalidPolicy = "report_invalid_policy" {
        /// 1 to 512 bytes.
        error: String,
    } => |_| {
        permission: Register,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::Rejected,
        subject: Subject::NONE,
    }
}
