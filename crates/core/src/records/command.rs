//! The declaration of each command on records: its fields, and the [`Rules`] that protect it.
//!
//! `permission` names a row of the ledger's table of permissions. No rule has a default, so a
//! command does not compile until each is decided.

use super::{
    ByteRange, CaseType, Classification, Clip, EvidenceFilter, ExternalParty, GrantScope,
    HoldReason, LegalOpinion, OrgUnit, Party, Person, RecordKind, Recorder, RecordsPolicy,
    RelationKind, ReviewTag, SampleGroup, Station,
    rules::{AfterRestore, Approval, Rules, Signature, Subject, commands},
};
use crate::{
    Blake3Hash, CustodyAction, Descriptor, EvidenceId, Role, Rule, Stage, Timestamp,
    statistics::StatisticsFilter,
};

// A field `reason` has 1 to 512 bytes. `docs/records.md` describes the rules of each command.
commands! {
    /// Registers a unit or updates it. Its parent cannot change.
    UpdateOrgUnit = "update_org_unit" {
        org_unit: OrgUnit,
    } => |it| {
        permission: Register,
        signature: Signature::Certificate,
        approval: Approval::SecondAdministrator,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::DirectoryChanged,
        subject: Subject::record(RecordKind::OrgUnit, &it.org_unit.id),
    }

    UpdatePerson = "update_person" {
        person: Person,
    } => |it| {
        permission: Register,
        signature: Signature::Certificate,
        approval: Approval::SecondAdministrator,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::DirectoryChanged,
        subject: Subject::record(RecordKind::Person, &it.person.id),
    }

    /// Registers a recorder, updates it or issues it to a person.
    UpdateRecorder = "update_recorder" {
        recorder: Recorder,
    } => |it| {
        permission: Issue,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::DirectoryChanged,
        subject: Subject::record(RecordKind::Recorder, &it.recorder.id),
    }

    UpdateStation = "update_station" {
        station: Station,
    } => |it| {
        permission: Register,
        signature: Signature::Certificate,
        approval: Approval::SecondAdministrator,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::DirectoryChanged,
        subject: Subject::record(RecordKind::Station, &it.station.id),
    }

    /// Registers the key of a client certificate.
    AddKey = "add_key" {
        key: String,
        holder: String,
        role: Role,
    } => |it| {
        permission: Register,
        signature: Signature::Certificate,
        approval: Approval::SecondAdministrator,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::DirectoryChanged,
        subject: Subject::record(RecordKind::Key, &it.key),
    }

    /// Revokes a key for ever, and ends the sessions and links of its holder.
    RevokeKey = "revoke_key" {
        key: String,
        /// If present, the key must be registered for this name.
        holder: Option<String>,
        reason: String,
    } => |it| {
        permission: Register, // The holder needs none.
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::DirectoryChanged,
        subject: Subject::record(RecordKind::Key, &it.key),
    }

    /// Registers the key of the actor, who is an administrator, after a delay.
    RecoverKey = "recover_key" {
        /// Of the recovery key.
        signature: Vec<u8>,
        reason: String,
    } => |_| {
        permission: Register,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::DirectoryChanged,
        subject: Subject::NONE,
    }

    /// Makes the next key-encryption key the current one.
    RotateKek = "rotate_kek" {
        /// Its fingerprint.
        key: String,
        reason: String,
    } => |_| {
        permission: Register,
        signature: Signature::Certificate,
        approval: Approval::SecondAdministrator,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::ClusterChanged,
        subject: Subject::NONE,
    }

    /// Executes a change that another administrator has proposed.
    ApproveChange = "approve_change" {
        change: String,
        /// That of the change, so that the signature covers it.
        request: String,
    } => |it| {
        permission: Register,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::ChangeApproved,
        subject: Subject::record(RecordKind::Change, &it.change),
    }

    /// Rejects or withdraws a change.
    RejectChange = "reject_change" {
        change: String,
        reason: String,
    } => |it| {
        permission: Register,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::ChangeRejected,
        subject: Subject::record(RecordKind::Change, &it.change),
    }

    /// Replaces the policy. The retention of sealed evidence never becomes shorter.
    UpdatePolicy = "update_policy" {
        policy: RecordsPolicy,
    } => |_| {
        permission: Register,
        signature: Signature::Certificate,
        approval: Approval::SecondAdministrator,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::PolicySet,
        subject: Subject::record(RecordKind::Policy, RecordsPolicy::ID),
    }

    /// Confirms that cluster time is correct after a large step (rule R3), and that everything lost
    /// by a restore of the ledger was repeated (invariant I8). Two persons with different roles
    /// must confirm it.
    ConfirmClock = "confirm_clock" {
        reason: String,
    } => |_| {
        permission: ConfirmClock,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::ClockConfirmed,
        subject: Subject::NONE,
    }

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
        signature: Signature::None,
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
        signature: Signature::None,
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
        signature: Signature::None,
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
        signature: Signature::None,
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
        signature: Signature::None,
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
        signature: Signature::None,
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
        package: Option<crate::Sha256Hash>,
        reason: String,
    } => |it| {
        permission: Copy,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::CopyRegistered,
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
        signature: Signature::None,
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
        signature: Signature::None,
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
        signature: Signature::None,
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
        signature: Signature::None,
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

    /// Replaces the parties of a case, to correct or remove some.
    SetCaseParties = "set_case_parties" {
        case: String,
        parties: Vec<Party>,
        reason: String,
    } => |it| {
        permission: RunCase,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::CaseChanged,
        subject: Subject::record(RecordKind::Case, &it.case),
    }

    /// Sets the zone of the local times in the files of a recorder or station.
    SetZone = "set_zone" {
        /// Recorder or station.
        kind: RecordKind,
        id: String,
        /// If absent, the device no longer has a zone of its own.
        utc_offset_minutes: Option<i32>,
    } => |it| {
        permission: Issue,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::DirectoryChanged,
        subject: Subject::record(it.kind, &it.id),
    }

    /// Records the properties that a gateway has read from sealed evidence, unless they are current.
    RecordInspection = "reinspect" {
        evidence: EvidenceId,
        /// The view with which it has read them. The actor has signed that view.
        view: crate::LogIndex,
        properties: Option<crate::media::FileProperties>,
        reason: Option<String>,
    } => |it| {
        permission: View,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::EvidenceUpdated,
        subject: Subject::evidence(it.evidence),
    }
}
