//! What all commands on records share: their context, and lookups of the records that they name.

use std::sync::Arc;

use custos_core::{
    CustodyEvent, EvidenceId, EvidenceRecord, LogIndex, Parameters, Rejection, RejectionCode, Rule,
    Stage, Timestamp,
    records::{
        Attribution, Case, CaseState, CaseType, Change, Classification, Disposition,
        EvidenceMetadata, Grant, Hold, Key, OrgUnit, Person, Record, RecordKind, RecordName,
        Recorder, RecordsPolicy, ReviewFinding, Revision, Sample, Station,
    },
    reference::ReferenceKind,
};
use sha2::{Digest, Sha256};

use super::checks::reject;
use crate::{
    Command, Envelope, Kv, KvRead, Outcome, Subject,
    access::principal::Principal,
    custody::{self, NewEntry},
    references,
    retention::policy,
    stored::{
        cluster,
        evidence::{self, EvidenceLifecycle},
        records::revisions,
        retention::clock::{Clock, plus_ms},
    },
};

/// Most levels of units.
pub(crate) const UNIT_LEVELS_MAX: usize = 8;

/// Who executes a command, when, and under which policy.
pub(crate) struct CommandContext<'a> {
    pub(crate) principal: Principal<'a>,
    pub(crate) envelope: &'a Envelope,
    /// Cluster time.
    pub(crate) now: Timestamp,
    /// The time by which retention and grace periods end.
    pub(crate) compliance_time: Timestamp,
    /// The time at which retention and grace periods start.
    pub(crate) latest_time: Timestamp,
    /// The time with which the tokens of an identity provider are compared.
    pub(crate) outside_time: Timestamp,
    /// The time of the actor's approvals. Those up to the last revocation of one of the actor's keys
    /// are withdrawn, so it stays after that when cluster time is set back.
    approval_time: Timestamp,
    pub(crate) policy: Arc<RecordsPolicy>,
    /// The revision that the changed record must have.
    pub(crate) expected_revision: Option<u32>,
    /// Another person has proposed the command.
    pub(crate) is_approved: bool,
}

impl<'a> CommandContext<'a> {
    /// Looks up the actor and the current policy.
    ///
    /// # Errors
    /// See [`Principal::new`].
    pub(crate) fn new(
        kv: &impl KvRead,
        envelope: &'a Envelope,
        clock: &Clock,
    ) -> Result<Self, Rejection> {
        let expected_revision = match &envelope.command {
            Command::Records { expected_revision, .. } => *expected_revision,
            _ => None,
        };
        let revoked =
            clock.log_time_ahead().and_then(|_| cluster::last_revocation(kv, &envelope.actor.name));
        Ok(Self {
            principal: Principal::new(kv, &envelope.actor)?,
            envelope,
            now: clock.time,
            compliance_time: clock.compliance_time(),
            latest_time: clock.latest_time(),
            outside_time: clock.outside_time(),
            approval_time: revoked.map_or(clock.time, |it| clock.time.max(plus_ms(it, 1))),
            policy: policy::current(kv),
            expected_revision,
            is_approved: false,
        })
    }

    pub(crate) fn attribution(&self, reason: &str) -> Attribution {
        let (actor, role) = (self.principal.name().to_owned(), self.principal.role());
        Attribution { actor, role, at: self.approval_time, reason: reason.to_owned() }
    }

    /// Rejects a command that expects another revision of the record than the current one.
    pub(crate) fn check_revision(
        &self,
        kv: &impl KvRead,
        name: &RecordName,
    ) -> Result<(), Rejection> {
        let Some(expected) = self.expected_revision else { return Ok(()) };
        let current = revisions::load(kv, name.kind, &name.id).map_or(0, |it| it.version);
        if current == expected {
            return Ok(());
        }
        let reason = format!("the current revision is {current}, not {expected}");
        reject(RejectionCode::RevisionMismatch, Rule::I6, "etag", reason)
    }

    pub(crate) fn check_stage(&self, case_type: CaseType, stage: Stage) -> Result<(), Rejection> {
        if self.policy.stages_of(case_type).contains(&stage) {
            return Ok(());
        }
        let reason = format!("a {case_type} has no stage {stage}");
        reject(RejectionCode::StageNotAllowed, Rule::R1, "stage", reason)
    }

    /// Enters the command in the custody log and saves the changed record.
    pub(crate) fn save_as(
        &self,
        kv: &mut impl Kv,
        event: CustodyEvent,
        parameters: Parameters,
        record: Record,
    ) -> Result<Outcome, Rejection> {
        self.check_revision(kv, &name_of(&record))?;
        Ok(self.save_part(kv, event, parameters, record, 0))
    }

    /// Enters and saves one of the records that a command changes. `part` numbers the entries of the
    /// command, from 0 on.
    pub(crate) fn save_part(
        &self,
        kv: &mut impl Kv,
        event: CustodyEvent,
        parameters: Parameters,
        record: Record,
        part: u32,
    ) -> Outcome {
        let (evidence_id, name) = (evidence_of(&record), name_of(&record));
        let (descriptor, note) = match (&record, event.action()) {
            (Record::Evidence(it), CustodyEvent::EvidenceUpdated) => (it.descriptor.as_ref(), None),
            (Record::Note(it), _) => (None, Some(it.text.as_str())),
            _ => (None, None),
        };
        let envelope = self.envelope_of(part);
        let entry = NewEntry::new(&envelope, self.now, event, parameters);
        let entry = NewEntry { evidence_id, record: Some(name), descriptor, note, ..entry };
        let log_index = custody::enter(kv, &entry);
        self.save_entered(kv, record, log_index)
    }

    /// Saves a record whose change is entered in the custody log already.
    pub(crate) fn save_entered(
        &self,
        kv: &mut impl Kv,
        record: Record,
        log_index: LogIndex,
    ) -> Outcome {
        let by = custody::actor_name(&self.envelope.actor);
        let saved = revisions::save(kv, record, self.now, by, log_index);
        Outcome::RecordsChanged { log_index, record: Some(Box::new(saved)) }
    }

    /// Appends an entry to the custody log. `part` numbers the entries of one command, from 0 on.
    pub(crate) fn enter(
        &self,
        kv: &mut impl Kv,
        event: CustodyEvent,
        evidence_id: Option<EvidenceId>,
        record: Option<RecordName>,
        parameters: Parameters,
        part: u32,
    ) -> LogIndex {
        let envelope = self.envelope_of(part);
        let entry = NewEntry::new(&envelope, self.now, event, parameters);
        custody::enter(kv, &NewEntry { evidence_id, record, ..entry })
    }

    /// Appends an entry with further public content.
    pub(crate) fn publish(
        &self,
        kv: &mut impl Kv,
        event: CustodyEvent,
        record: RecordName,
        parameters: Parameters,
        subject: Subject,
        part: u32,
    ) -> LogIndex {
        let envelope = self.envelope_of(part);
        let entry = NewEntry::new(&envelope, self.now, event, parameters);
        custody::append(kv, &NewEntry { record: Some(record), ..entry }, |_| subject)
    }

    fn envelope_of(&self, part: u32) -> Envelope {
        let mut envelope = self.envelope.clone();
        if part > 0 {
            envelope.entry_salt = salt_of(self.envelope, part);
        }
        envelope
    }
}

/// SHA-256(0x06 ‖ salt ‖ part), truncated: disclosing one entry reveals nothing about the others.
fn salt_of(envelope: &Envelope, part: u32) -> [u8; 16] {
    let hash = Sha256::new().chain_update([6]).chain_update(envelope.entry_salt);
    let digest = hash.chain_update(part.to_be_bytes()).finalize();
    *digest.first_chunk().expect("a digest has 32 bytes")
}

fn name_of(record: &Record) -> RecordName {
    RecordName { kind: record.kind(), id: record.id().to_owned() }
}

/// Returns the evidence item that a record is about, if there is exactly one.
fn evidence_of(record: &Record) -> Option<EvidenceId> {
    match record {
        Record::Evidence(it) => it.id.parse().ok(),
        Record::Note(it) => Some(it.evidence),
        Record::Relation(it) => Some(it.evidence),
        Record::MediaCopy(it) => Some(it.evidence),
        Record::Review(it) => Some(it.evidence),
        Record::Hold(it) => it.target.evidence,
        Record::Grant(it) => only(&it.evidence),
        Record::Disposition(it) => only(&it.evidence),
        _ => None,
    }
}

pub(crate) fn only(evidence: &[EvidenceId]) -> Option<EvidenceId> {
    match evidence {
        [id] => Some(*id),
        _ => None,
    }
}

/// Returns whether a unit is `above` or below it.
pub(crate) fn is_within(kv: &impl KvRead, org_unit: &str, above: &str) -> bool {
    ancestors_of(kv, org_unit).iter().any(|one| one == above)
}

/// Returns the agency of a unit: the top of its tree.
pub fn agency_of(kv: &impl KvRead, org_unit: &str) -> String {
    ancestors_of(kv, org_unit).pop().expect("the list starts with the unit")
}

/// Returns a unit and the units above it, the top of the tree last.
pub fn ancestors_of(kv: &impl KvRead, org_unit: &str) -> Vec<String> {
    let mut units = vec![org_unit.to_owned()];
    while units.len() <= UNIT_LEVELS_MAX {
        let last = units.last().expect("not empty");
        let Some(parent) = find_unit(kv, last).and_then(|unit| unit.parent) else { break };
        units.push(parent);
    }
    units
}

macro_rules! finders {
    ($($find:ident: $kind:ident => $record:ty),+ $(,)?) => {$(
        pub(crate) fn $find(kv: &impl KvRead, id: &str) -> Option<$record> {
            match revisions::load(kv, RecordKind::$kind, id)?.record {
                Record::$kind(record) => Some(record),
                _ => None,
            }
        }
    )+};
}

finders!(
    find_unit: OrgUnit => OrgUnit,
    find_person: Person => Person,
    find_station: Station => Station,
    find_recorder: Recorder => Recorder,
    find_case: Case => Case,
    find_hold: Hold => Hold,
    find_grant: Grant => Grant,
    find_disposition: Disposition => Disposition,
    find_sample: Sample => Sample,
    find_finding: Finding => ReviewFinding,
    find_key: Key => Key,
    find_change: Change => Change,
);

/// Rejects a command that names a nonexistent record.
pub(crate) fn known<T>(
    found: Option<T>,
    rule: Rule,
    field: &str,
    kind: RecordKind,
    id: &str,
) -> Result<T, Rejection> {
    found.ok_or_else(|| match id {
        "" => Rejection::new(RejectionCode::FieldRequired, rule, field, "is required"),
        _ => {
            let reason = format!("there is no {kind} {id:?}");
            Rejection::new(RejectionCode::NotFound, rule, field, reason)
        }
    })
}

/// Rejects a unit that does not exist or is inactive.
pub(crate) fn check_active_unit(kv: &impl KvRead, field: &str, id: &str) -> Result<(), Rejection> {
    if known_unit(kv, field, id)?.active {
        return Ok(());
    }
    reject(RejectionCode::RecordInactive, Rule::R26, field, format!("unit {id} is inactive"))
}

pub(crate) fn known_unit(kv: &impl KvRead, field: &str, id: &str) -> Result<OrgUnit, Rejection> {
    known(find_unit(kv, id), Rule::R26, field, RecordKind::OrgUnit, id)
        .map_err(references::suggesting(kv, ReferenceKind::OrgUnit, id))
}

pub(crate) fn known_case(kv: &impl KvRead, id: &str) -> Result<Case, Rejection> {
    known(find_case(kv, id), Rule::R1, "case", RecordKind::Case, id)
        .map_err(references::suggesting(kv, ReferenceKind::Case, id))
}

/// Returns sealed evidence, or a rejection that states its state.
pub(crate) fn sealed(kv: &impl KvRead, id: EvidenceId) -> Result<EvidenceRecord, Rejection> {
    let (code, rule, reason) = match evidence::load(kv, id) {
        Some(EvidenceLifecycle::Sealed(record)) => return Ok(*record),
        Some(EvidenceLifecycle::Derived(_)) => {
            return Err(crate::derived::files::not_evidence(kv, id));
        }
        Some(EvidenceLifecycle::Destroyed(_)) => {
            (RejectionCode::EvidenceDestroyed, Rule::I3, format!("evidence {id} was destroyed"))
        }
        Some(EvidenceLifecycle::Open(_)) => {
            (RejectionCode::InvalidState, Rule::R6, format!("evidence {id} is not sealed yet"))
        }
        Some(EvidenceLifecycle::Aborted(_)) | None => {
            (RejectionCode::NotFound, Rule::R6, format!("there is no evidence {id}"))
        }
    };
    reject(code, rule, "evidence", reason)
}

/// Returns the evidence whose rules apply to an ID: the item itself, or the original of a derived file.
pub(crate) fn original(kv: &impl KvRead, id: EvidenceId) -> Result<EvidenceRecord, Rejection> {
    sealed(kv, crate::stored::derived::original_of(kv, id))
}

/// Returns sealed evidence or a sealed derived file.
pub(crate) fn content(kv: &impl KvRead, id: EvidenceId) -> Result<EvidenceRecord, Rejection> {
    sealed(kv, id).or_else(|it| crate::derived::files::record(kv, id).map(|it| *it).ok_or(it))
}

/// Returns the current metadata of evidence.
pub(crate) fn metadata_of(kv: &impl KvRead, record: &EvidenceRecord) -> EvidenceMetadata {
    let id = record.evidence_id.to_string();
    match revisions::load(kv, RecordKind::Evidence, &id).map(|it| it.record) {
        Some(Record::Evidence(metadata)) => metadata,
        _ => unassigned(record),
    }
}

/// Returns the metadata of evidence that was not changed since it was sealed and has no unit.
pub(crate) fn unassigned(record: &EvidenceRecord) -> EvidenceMetadata {
    EvidenceMetadata {
        id: record.evidence_id.to_string(),
        org_unit: None,
        case: None,
        stage: None,
        volume: None,
        classification: record.descriptor.classification.unwrap_or(Classification::Ordinary),
        requested_classification: None,
        classification_request: None,
        retain_until: record.retain_until,
        descriptor: None,
        disposition: None,
        authorized_at: None,
        reason: None,
    }
}

/// Returns the higher classification of the evidence and its case.
pub(crate) fn effective_classification(
    kv: &impl KvRead,
    metadata: &EvidenceMetadata,
) -> Classification {
    let case = metadata.case.as_deref().and_then(|case| find_case(kv, case));
    case.map_or(metadata.classification, |case| case.classification.max(metadata.classification))
}

/// Returns all revisions of the metadata of evidence, the current one last. There is at least one.
pub(crate) fn metadata_history_of(
    kv: &impl KvRead,
    record: &EvidenceRecord,
) -> Vec<EvidenceMetadata> {
    metadata_history_before(kv, record, LogIndex(u64::MAX))
}

/// Returns the revisions of the metadata of evidence that were saved before an entry.
pub(crate) fn metadata_history_before(
    kv: &impl KvRead,
    record: &EvidenceRecord,
    end: LogIndex,
) -> Vec<EvidenceMetadata> {
    let id = record.evidence_id.to_string();
    let mut found = revisions::history(kv, RecordKind::Evidence, &id, 0, usize::MAX);
    found.retain(|it| it.log_index < end);
    // Evidence that had neither a unit nor a case when it was sealed has no revision of that time.
    let is_complete = found.first().is_some_and(|first| first.log_index == record.seal_index);
    let initial = (!is_complete).then(|| unassigned(record));
    let changed = found.into_iter().filter_map(|Revision { record, .. }| match record {
        Record::Evidence(metadata) => Some(metadata),
        _ => None,
    });
    initial.into_iter().chain(changed).collect()
}

pub(crate) fn check_not_archived(case: &Case, field: &str) -> Result<(), Rejection> {
    if case.state != CaseState::Archived {
        return Ok(());
    }
    let reason = format!("case {} is archived; reopen it first", case.id);
    reject(RejectionCode::CaseArchived, Rule::R13, field, reason)
}
