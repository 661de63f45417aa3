//! Commands on cases and their evidence.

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
        signature: if it.officers.is_empty() { Signature::None } else { Signature::ByPolicy },
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::CaseOpened,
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
        signature: if it.add_officers.is_empty() { Signature::None } else { Signature::Certificate },
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::CaseChanged,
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
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::CaseChanged,
        subject: Subject::record(RecordKind::Case, &it.case),
    }

    /// Closes a case. It must then be archived within the policy's period (rule R13).
    CloseCase = "close_case" {
        case: String,
        reason: String,
    } => |it| {
        permission: RunCase,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::CaseClosed,
        subject: Subject::record(RecordKind::Case, &it.case),
    }

    /// Archives a closed case. It accepts no more evidence until it is reopened.
    ArchiveCase = "archive_case" {
        case: String,
        /// Required if the case lacks evidence (rules R1, R9).
        override_reason: Option<String>,
    } => |it| {
        permission: Archive,
        signature: if it.override_reason.is_none() { Signature::None } else { Signature::ByPolicy },
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::CaseArchived,
        subject: Subject::record(RecordKind::Case, &it.case),
    }

    ReopenCase = "reopen_case" {
        case: String,
        stage: Stage,
        reason: String,
    } => |it| {
        permission: Reopen,
        signature: Signature::ByPolicy,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::CaseReopened,
        subject: Subject::record(RecordKind::Case, &it.case),
    }

    /// Classifies a case. A lower classification requires the approval of a second person.
    ClassifyCase = "classify_case" {
        case: String,
        classification: Classification,
        reason: String,
    } => |it| {
        permission: Classify,
        signature: Signature::ByPolicy,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::Classified,
        subject: Subject::record(RecordKind::Case, &it.case),
    }

    AssignEvidence = "assign_evidence" {
        evidence: EvidenceId,
        case: String,
        stage: Stage,
        /// Required if the evidence is already assigned.
        reason: Option<String>,
    } => |it| {
        permission: Assign,
        signature: Signature::CertificateOrBrowser,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::Assigned,
        subject: Subject::evidence(it.evidence).and(RecordKind::Case, Some(&it.case)),
    }

    CreateNote = "create_note" {
        evidence: EvidenceId,
        /// 1 to 4096 bytes, can have several lines.
        text: String,
        /// Number of the note that this one replaces.
        supersedes: Option<u32>,
        /// The moment that the note is about, from the start of the recording.
        position_ms: Option<u64>,
    } => |it| {
        permission: Note,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::Noted,
        subject: Subject::evidence(it.evidence),
    }

    /// Replaces the descriptor of evidence. Earlier descriptors remain visible.
    UpdateEvidence = "update_evidence" {
        evidence: EvidenceId,
        /// Kind, case, stage, recording and sequence cannot change.
        descriptor: Descriptor,
        reason: String,
    } => |it| {
        permission: Assign,
        signature: Signature::ByPolicy,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::EvidenceUpdated,
        subject: Subject::evidence(it.evidence),
    }

    CreateRelation = "create_relation" {
        evidence: EvidenceId,
        kind: RelationKind,
        related_evidence: EvidenceId,
    } => |it| {
        permission: Assign,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::Related,
        subject: Subject::evidence(it.evidence),
    }

    /// Classifies evidence. A lower classification requires the approval of a second person.
    ClassifyEvidence = "classify_evidence" {
        evidence: EvidenceId,
        classification: Classification,
        reason: String,
    } => |it| {
        permission: Classify,
        signature: Signature::ByPolicy,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::Classified,
        subject: Subject::evidence(it.evidence),
    }

    ExtendRetention = "extend_retention" {
        evidence: EvidenceId,
        until: Timestamp,
        reason: String,
    } => |it| {
        permission: Extend,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::RetentionExtended,
        subject: Subject::evidence(it.evidence),
    }

    /// Registers a copy of evidence on other media after the copy was read back and verified.
    CreateMediaCopy = "create_media_copy" {
        evidence: EvidenceId,
        /// Hash of the copy.
        blake3: Blake3Hash,
        /// Label of the medium, 1 to 256 bytes.
        medium: String,
        /// Where the medium is stored, 1 to 256 bytes.
        location: String,
        /// If the copy is in a package: the hash of its manifest.
        package: Option<crate::core::Sha256Hash>,
        reason: String,
    } => |it| {
        permission: Copy,
        signature: Signature::ByPolicy,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::CopyRegistered,
        subject: Subject::evidence(it.evidence),
    }
}
