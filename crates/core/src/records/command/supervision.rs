//! Commands on samples, reviews, findings and exports of metadata.

topic! {
    $ supervision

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
        protocol: 1,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::SampleDrawn,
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
        protocol: 1,
        signature: Signature::ByPolicyOrBrowser,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::Reviewed,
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
        protocol: 1,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::FindingOpened,
        subject: Subject::if_single(it.evidence.as_slice())
            .and(RecordKind::Case, it.case.as_deref()),
    }

    ReplyToFinding = "reply_to_finding" {
        finding: String,
        /// 1 to 512 bytes.
        text: String,
    } => |it| {
        permission: Review, // Those whom it concerns need none.
        protocol: 1,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::FindingAnswered,
        subject: Subject::record(RecordKind::Finding, &it.finding),
    }

    CloseFinding = "close_finding" {
        finding: String,
        reason: String,
    } => |it| {
        permission: Review,
        protocol: 1,
        signature: Signature::ByPolicyOrBrowser,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::FindingClosed,
        subject: Subject::record(RecordKind::Finding, &it.finding),
    }

    /// Records a bulk export of metadata (rule R25).
    ExportRecords = "export_records" {
        filter: StatisticsFilter,
        /// 1 to 512 bytes.
        purpose: String,
    } => |_| {
        permission: Export,
        protocol: 1,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::RecordsExported,
        subject: Subject::NONE,
    }
}
