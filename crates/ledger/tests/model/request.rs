//! Requests of a sequence, without values that the records rules ignore.

use custos_core::{
    Actor, Descriptor, EvidenceId, Timestamp,
    records::{GrantScope, RecordKind, RecordName, RecordsCommand, RecordsPolicy},
};

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Request {
    Put(Box<Put>),
    Seal(EvidenceId),
    Abort(EvidenceId),
    View(View),
    Records(Box<RecordsCommand>),
    /// Continues from a backup of the current state on a new node with this number.
    Restore(u64),
}

/// Name of the backup that a restore continues from.
pub(crate) const BACKUP: &str = "backup 2026-03-01";

/// Opens an upload under a new key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Put {
    pub(crate) key: u64,
    pub(crate) evidence: EvidenceId,
    pub(crate) descriptor: Descriptor,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct View {
    pub(crate) evidence: EvidenceId,
    pub(crate) start: u64,
    pub(crate) end: u64,
    pub(crate) purpose: Option<String>,
    pub(crate) scope: GrantScope,
    pub(crate) grant: Option<String>,
}

#[derive(Debug, Clone)]
pub(crate) struct Step {
    /// Clock of the leader.
    pub(crate) stamped: Timestamp,
    pub(crate) actor: Actor,
    pub(crate) request: Request,
    /// Whether the request is sent twice.
    pub(crate) repeated: bool,
    pub(crate) expected: Expected,
}

/// The revision that a command expects.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Expected {
    Any,
    Current,
    Later,
}

impl<T: Into<RecordsCommand>> From<T> for Request {
    fn from(command: T) -> Self {
        Self::Records(Box::new(command.into()))
    }
}

impl Request {
    /// Name of the command in the custody log.
    pub(crate) fn name(&self) -> &'static str {
        match self {
            Self::Put(_) => "put",
            Self::Seal(_) => "seal",
            Self::Abort(_) => "abort_upload",
            Self::View(_) => "view",
            Self::Records(command) => records_name(command),
            Self::Restore(_) => "restore",
        }
    }

    /// The changed record, if the command can expect a revision of it.
    pub(crate) fn changes(&self) -> Option<RecordName> {
        let Self::Records(command) = self else { return None };
        let (kind, id) = match &**command {
            RecordsCommand::UpdateOrgUnit(it) => (RecordKind::OrgUnit, &it.org_unit.id),
            RecordsCommand::UpdatePerson(it) => (RecordKind::Person, &it.person.id),
            RecordsCommand::UpdateRecorder(it) => (RecordKind::Recorder, &it.recorder.id),
            RecordsCommand::UpdateStation(it) => (RecordKind::Station, &it.station.id),
            RecordsCommand::UpdatePolicy(_) => (RecordKind::Policy, &RecordsPolicy::ID.to_owned()),
            RecordsCommand::UpdateCase(it) => (RecordKind::Case, &it.case),
            RecordsCommand::ChangeCaseStage(it) => (RecordKind::Case, &it.case),
            RecordsCommand::CloseCase(it) => (RecordKind::Case, &it.case),
            RecordsCommand::ArchiveCase(it) => (RecordKind::Case, &it.case),
            RecordsCommand::ReopenCase(it) => (RecordKind::Case, &it.case),
            RecordsCommand::ClassifyCase(it) => (RecordKind::Case, &it.case),
            RecordsCommand::AssignEvidence(it) => (RecordKind::Evidence, &it.evidence.to_string()),
            RecordsCommand::UpdateEvidence(it) => (RecordKind::Evidence, &it.evidence.to_string()),
            RecordsCommand::ClassifyEvidence(it) => {
                (RecordKind::Evidence, &it.evidence.to_string())
            }
            RecordsCommand::ExtendRetention(it) => (RecordKind::Evidence, &it.evidence.to_string()),
            RecordsCommand::ReleaseHold(it) => (RecordKind::Hold, &it.hold),
            RecordsCommand::ApproveGrant(it) => (RecordKind::Grant, &it.grant),
            RecordsCommand::DenyGrant(it) => (RecordKind::Grant, &it.grant),
            RecordsCommand::RevokeGrant(it) => (RecordKind::Grant, &it.grant),
            RecordsCommand::ApproveDisposition(it) => (RecordKind::Disposition, &it.disposition),
            RecordsCommand::CancelDisposition(it) => (RecordKind::Disposition, &it.disposition),
            RecordsCommand::ExecuteDisposition(it) => (RecordKind::Disposition, &it.disposition),
            _ => return None,
        };
        Some(RecordName { kind, id: id.clone() })
    }
}

/// The model has no commands of supervision. `handlers/rejections/supervision.rs` and `case_files.rs`
/// test them. `approvals/` models the commands on keys and changes.
pub(crate) fn not_modelled() -> ! {
    unreachable!("the generator does not make this command")
}

macro_rules! names {
    ($($variant:ident = $name:literal),+ $(,)?) => {
        /// Names of all records commands.
        pub(crate) const RECORDS_NAMES: &[&str] = &[$($name),+];

        fn records_name(command: &RecordsCommand) -> &'static str {
            match command { $(RecordsCommand::$variant(_) => $name,)+ _ => not_modelled() }
        }
    };
}

names!(
    UpdateOrgUnit = "update_org_unit",
    UpdatePerson = "update_person",
    UpdateRecorder = "update_recorder",
    UpdateStation = "update_station",
    UpdatePolicy = "update_policy",
    ConfirmClock = "confirm_clock",
    CreateCase = "create_case",
    UpdateCase = "update_case",
    ChangeCaseStage = "change_case_stage",
    CloseCase = "close_case",
    ArchiveCase = "archive_case",
    ReopenCase = "reopen_case",
    ClassifyCase = "classify_case",
    AssignEvidence = "assign_evidence",
    CreateNote = "create_note",
    UpdateEvidence = "update_evidence",
    CreateRelation = "create_relation",
    ClassifyEvidence = "classify_evidence",
    ExtendRetention = "extend_retention",
    CreateMediaCopy = "create_media_copy",
    CreateHold = "create_hold",
    ReleaseHold = "release_hold",
    CreateGrant = "create_grant",
    ApproveGrant = "approve_grant",
    DenyGrant = "deny_grant",
    RevokeGrant = "revoke_grant",
    CreateDisposition = "create_disposition",
    ApproveDisposition = "approve_disposition",
    CancelDisposition = "cancel_disposition",
    ExecuteDisposition = "execute_disposition",
    CompleteDestruction = "complete_destruction",
    ReportInvalidPolicy = "report_invalid_policy",
);
