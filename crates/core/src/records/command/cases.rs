//! Commands on cases.

topic! {
    $ cases

    /// Creates a case at the first stage of its type.
    CreateCase = "create_case" {
        /// Case ID, as the agency writes it, 1 to 128 bytes.
        case: String,
        case_type: CaseType,
        org_unit: String,
        title: Option<String>,
        location: Option<String>,
        /// Certificate numbers. Later stages require two certified officers (rule R7).
        officers: Vec<String>,
        parties: Vec<Party>,
        /// The person who is responsible for archiving the case.
        custodian: String,
        classification: Classification,
    } => |it| {
        permission: RunCase,
        protocol: 1,
        signature: if it.officers.is_empty() { Signature::None } else { Signature::ByPolicy },
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::CaseOpened,
        subject: Subject::record(RecordKind::Case, &it.case),
    }

    /// Updates a case that is not archived. Absent fields do not change.
    UpdateCase = "update_case" {
        case: String,
        title: Option<String>,
        location: Option<String>,
        custodian: Option<String>,
        add_officers: Vec<String>,
        remove_officers: Vec<String>,
        add_parties: Vec<Party>,
        reason: String,
    } => |it| {
        permission: RunCase,
        protocol: 1,
        signature: if it.add_officers.is_empty() { Signature::None } else { Signature::Certificate },
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::CaseChanged,
        subject: Subject::record(RecordKind::Case, &it.case),
    }

    /// Replaces the parties of a case, to correct or remove some.
    SetCaseParties = "set_case_parties" {
        case: String,
        parties: Vec<Party>,
        reason: String,
    } => |it| {
        permission: RunCase,
        protocol: 2,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::CaseChanged,
        subject: Subject::record(RecordKind::Case, &it.case),
    }

    /// Moves a case to the next stage of its type or back to an earlier one.
    ChangeCaseStage = "change_case_stage" {
        case: String,
        stage: Stage,
        /// Required to move back.
        reason: Option<String>,
    } => |it| {
        permission: RunCase,
        protocol: 1,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::CaseChanged,
        subject: Subject::record(RecordKind::Case, &it.case),
    }

    /// Marks the decision of a case as major. It then needs a legal review (rule R28).
    MarkCaseMajor = "mark_case_major" {
        case: String,
        reason: String,
    } => |it| {
        permission: RunCase, // Legal reviewers use their own.
        protocol: 1,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::CaseChanged,
        subject: Subject::record(RecordKind::Case, &it.case),
    }

    CreateLegalReview = "create_legal_review" {
        case: String,
        opinion: LegalOpinion,
        reason: String,
    } => |it| {
        permission: LegalReview,
        protocol: 1,
        signature: Signature::ByPolicyOrBrowser,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::LegalReviewRecorded,
        subject: Subject::record(RecordKind::Case, &it.case),
    }

    /// Closes a case. It must then be archived within the policy's period (rule R13).
    CloseCase = "close_case" {
        case: String,
        reason: String,
    } => |it| {
        permission: RunCase,
        protocol: 1,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::CaseClosed,
        subject: Subject::record(RecordKind::Case, &it.case),
    }

    /// Archives a closed case. It accepts no more evidence until it is reopened.
    ArchiveCase = "archive_case" {
        case: String,
        /// Required if the case lacks evidence (rules R1, R9).
        override_reason: Option<String>,
    } => |it| {
        permission: Archive,
        protocol: 1,
        signature: if it.override_reason.is_none() { Signature::None } else { Signature::ByPolicy },
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::CaseArchived,
        subject: Subject::record(RecordKind::Case, &it.case),
    }

    ReopenCase = "reopen_case" {
        case: String,
        stage: Stage,
        reason: String,
    } => |it| {
        permission: Reopen,
        protocol: 1,
        signature: Signature::ByPolicy,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::CaseReopened,
        subject: Subject::record(RecordKind::Case, &it.case),
    }

    /// Classifies a case. A lower classification requires the approval of a second person.
    ClassifyCase = "classify_case" {
        case: String,
        classification: Classification,
        reason: String,
    } => |it| {
        permission: Classify,
        protocol: 1,
        signature: Signature::ByPolicy,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::Classified,
        subject: Subject::record(RecordKind::Case, &it.case),
    }
}
