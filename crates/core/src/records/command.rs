use super::{
    ByteRange, CaseType, Classification, Clip, EvidenceFilter, ExternalParty, GrantScope,
    HoldReason, LegalOpinion, OrgUnit, Party, Person, Recorder, RecordsPolicy, RelationKind,
    ReviewTag, SampleGroup, Station,
};
use crate::{
    Blake3Hash, Descriptor, EvidenceId, Role, Rule, Stage, Timestamp, statistics::StatisticsFilter,
};

macro_rules! commands {
    ($($(#[$doc:meta])* $name:ident { $($(#[$field_doc:meta])* $field:ident: $kind:ty,)+ })+) => {
        /// A change of cases, evidence, holds, grants, dispositions, the directory or the policy.
        #[derive(Debug, Clone, PartialEq, Eq)]
        #[allow(clippy::large_enum_variant, reason = "the ledger's `Command` has it in a box")]
        pub enum RecordsCommand { $($name($name)),+ }

        $(
            $(#[$doc])*
            #[derive(Debug, Clone, PartialEq, Eq)]
            pub struct $name { $($(#[$field_doc])* pub $field: $kind),+ }

            impl From<$name> for RecordsCommand {
                fn from(command: $name) -> Self {
                    Self::$name(command)
                }
            }
        )+
    };
}

// A field `reason` has 1 to 512 bytes. `docs/records.md` describes the rules of each command.
commands! {
    /// Registers a unit or updates it. Its parent cannot change.
    UpdateOrgUnit {
        org_unit: OrgUnit,
    }

    UpdatePerson {
        person: Person,
    }

    /// Registers a recorder, updates it or issues it to a person.
    UpdateRecorder {
        recorder: Recorder,
    }

    UpdateStation {
        station: Station,
    }

    /// Registers the key of a client certificate.
    AddKey {
        key: String,
        holder: String,
        role: Role,
    }

    /// Revokes a key for ever, and ends the sessions and links of its holder.
    RevokeKey {
        key: String,
        /// If present, the key must be registered for this name.
        holder: Option<String>,
        reason: String,
    }

    /// Registers the key of the actor, who is an administrator, after a delay.
    RecoverKey {
        /// Of the recovery key.
        signature: Vec<u8>,
        reason: String,
    }

    /// Makes the next key-encryption key the current one.
    RotateKek {
        /// Its fingerprint.
        key: String,
        reason: String,
    }

    /// Executes a change that another administrator has proposed.
    ApproveChange {
        change: String,
        /// That of the change, so that the signature covers it.
        request: String,
    }

    /// Rejects or withdraws a change.
    RejectChange {
        change: String,
        reason: String,
    }

    /// Replaces the policy. The retention of sealed evidence never becomes shorter.
    UpdatePolicy {
        policy: RecordsPolicy,
    }

    /// Confirms that cluster time is correct after a large step (rule R3), and that everything lost
    /// by a restore of the ledger was repeated (invariant I8). Two persons with different roles
    /// must confirm it.
    ConfirmClock {
        reason: String,
    }

    /// Creates a case at the first stage of its type.
    CreateCase {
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
    }

    /// Updates a case that is not archived. Absent fields do not change.
    UpdateCase {
        case: String,
        title: Option<String>,
        location: Option<String>,
        custodian: Option<String>,
        add_officers: Vec<String>,
        remove_officers: Vec<String>,
        add_parties: Vec<Party>,
        reason: String,
    }

    /// Moves a case to the next stage of its type or back to an earlier one.
    ChangeCaseStage {
        case: String,
        stage: Stage,
        /// Required to move back.
        reason: Option<String>,
    }

    /// Closes a case. It must then be archived within the policy's period (rule R13).
    CloseCase {
        case: String,
        reason: String,
    }

    /// Archives a closed case. It accepts no more evidence until it is reopened.
    ArchiveCase {
        case: String,
        /// Required if the case lacks evidence (rules R1, R9).
        override_reason: Option<String>,
    }

    ReopenCase {
        case: String,
        stage: Stage,
        reason: String,
    }

    /// Classifies a case. A lower classification requires the approval of a second person.
    ClassifyCase {
        case: String,
        classification: Classification,
        reason: String,
    }

    AssignEvidence {
        evidence: EvidenceId,
        case: String,
        stage: Stage,
        /// Required if the evidence is already assigned.
        reason: Option<String>,
    }

    CreateNote {
        evidence: EvidenceId,
        /// 1 to 4096 bytes, can have several lines.
        text: String,
        /// Number of the note that this one replaces.
        supersedes: Option<u32>,
        /// The moment that the note is about, from the start of the recording.
        position_ms: Option<u64>,
    }

    /// Replaces the descriptor of evidence. Earlier descriptors remain visible.
    UpdateEvidence {
        evidence: EvidenceId,
        /// Kind, case, stage, recording and sequence cannot change.
        descriptor: Descriptor,
        reason: String,
    }

    CreateRelation {
        evidence: EvidenceId,
        kind: RelationKind,
        related_evidence: EvidenceId,
    }

    /// Classifies evidence. A lower classification requires the approval of a second person.
    ClassifyEvidence {
        evidence: EvidenceId,
        classification: Classification,
        reason: String,
    }

    ExtendRetention {
        evidence: EvidenceId,
        until: Timestamp,
        reason: String,
    }

    /// Registers a copy of evidence on other media after the copy was read back and verified.
    CreateMediaCopy {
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
    }

    CreateHold {
        reason: HoldReason,
        text: Option<String>,
        /// Number of the matter in another system.
        reference: Option<String>,
        target: EvidenceFilter,
        /// Defaults to the policy's period.
        review_at: Option<Timestamp>,
    }

    /// Releases a hold, or requests the release if a second person must approve it.
    ReleaseHold {
        hold: String,
        reason: String,
    }

    /// Applies for access to evidence, for the actor or an external party.
    CreateGrant {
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
    }

    ApproveGrant {
        grant: String,
        reason: String,
        /// Defaults to the requested end, limited by the policy's maximum.
        valid_until: Option<Timestamp>,
        /// 0 sets the default of 1000.
        max_uses: u32,
    }

    DenyGrant {
        grant: String,
        reason: String,
    }

    /// Revokes a grant or withdraws an application. Active streams under the grant end.
    RevokeGrant {
        grant: String,
        reason: String,
    }

    /// Proposes to destroy evidence.
    CreateDisposition {
        /// 1 to 256 items of the same unit.
        evidence: Vec<EvidenceId>,
        reason: String,
    }

    ApproveDisposition {
        disposition: String,
        reason: String,
    }

    /// Cancels a disposition that is not executed yet.
    CancelDisposition {
        disposition: String,
        reason: String,
    }

    /// Authorizes the destruction after the grace period. Held or retained evidence is excluded.
    ExecuteDisposition {
        disposition: String,
    }

    /// Records that the shards of evidence are deleted, and destroys its key.
    CompleteDestruction {
        disposition: String,
        evidence: EvidenceId,
    }

    /// Marks the decision of a case as major. It then needs a legal review (rule R28).
    MarkCaseMajor {
        case: String,
        reason: String,
    }

    CreateLegalReview {
        case: String,
        opinion: LegalOpinion,
        reason: String,
    }

    /// Puts unassigned evidence into the volume of its unit, this kind and its period (rule R30).
    AssignVolume {
        evidence: EvidenceId,
        routine: CaseType,
    }

    /// Draws a random sample of the video and audio that was sealed in a period (rule R16).
    CreateSample {
        org_unit: String,
        since: Timestamp,
        /// Must have passed. Defaults to now.
        until: Option<Timestamp>,
        per: SampleGroup,
        /// Excludes `count`. Defaults to the policy's share.
        percent: Option<u32>,
        count: Option<u32>,
    }

    /// Records a verdict. Tags also open a finding, which the other fields describe.
    CreateReview {
        evidence: EvidenceId,
        tags: Vec<ReviewTag>,
        /// 1 to 512 bytes; required with tags.
        text: Option<String>,
        position_ms: Option<u64>,
        responsible: Option<String>,
        due: Option<Timestamp>,
    }

    /// Opens a finding on either evidence or a case.
    CreateFinding {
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
    }

    ReplyToFinding {
        finding: String,
        /// 1 to 512 bytes.
        text: String,
    }

    CloseFinding {
        finding: String,
        reason: String,
    }

    /// Records a bulk export of metadata (rule R25).
    ExportRecords {
        filter: StatisticsFilter,
        /// 1 to 512 bytes.
        purpose: String,
    }

    /// Records an attempt to set a policy that could not be parsed.
    ReportInvalidPolicy {
        /// 1 to 512 bytes.
        error: String,
    }
}
