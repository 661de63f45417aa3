//! An independent model of the records rules, written from `docs/reference/records.md` and the domain's
//! rules.
//!
//! The text leaves some cases open. The model reads it as follows:
//!
//! - The certificate defines the role of an actor, the register defines the unit.
//! - A unit can still change when its parent is inactive; only a new unit needs an active parent.
//! - Updating a recorder needs permission for its old and its new unit.
//! - Certificate numbers are unique among all persons, also inactive ones.
//! - Only for case types, a period of 0 days means that there is no period.
//! - A case has each officer once. A case is incomplete if any stage of its case type has no
//!   evidence, also archiving. Closing needs two officers at any stage.
//! - From a stage that a later policy removed, a case with two officers can move to any other.
//! - Reopening a case removes its archive date, but keeps the dates of closing and archiving.
//! - A higher classification cancels the request for a lower one.
//! - Sealing assigns evidence only if its descriptor has a case and a stage that the case type has
//!   at that time.
//! - Retention counts all classifications that evidence ever had, and those of its former cases.
//! - Evidence whose destruction is ordered cannot change (I3, `evidence`), but a grant can be
//!   applied for, and other evidence can be related to it.
//! - An update that changes nothing is rejected (R6, `descriptor`).
//! - Retention can only be extended beyond all periods; holds do not count. The exact limits of 100
//!   and 10 years are not tested.
//! - A hold covers evidence that was ever in its agency or in none. A hold without a unit covers
//!   all.
//! - Once a release is requested, another person must release the hold, even if the policy changes.
//!   A developer does not count as an auditor.
//! - Denying an application needs no clearance and has no limits of use.
//! - A grant needs the clearance of its holder and of the person who uses it.
//! - A holder is identified by name and role. A person with a new role holds none of the old
//!   grants.
//! - The store itself can upload and view, but gets neither copies nor originals.
//! - Excluded evidence has left its disposition. Evidence in a disposition can be reassigned, and
//!   is checked again when the disposition is executed.
//! - Every actor with the permission to update the policy can report an invalid one.

mod cases;
mod check;
mod dispositions;
mod evidence;
mod grants;
mod holds;
mod perform;
mod permissions;
mod policy;
mod registers;
mod retention_status;
mod uploads;
mod view;
mod withholding;

use std::collections::{BTreeMap, BTreeSet};

use custos_core::{
    Actor, Descriptor, EvidenceId, EvidenceRecord, LogIndex, Role, Rule, Stage, Timestamp,
    records::{
        Attribution, Case, Classification, Disposition, EvidenceMetadata, Grant, Hold, MediaCopy,
        Note, OrgUnit, Person, Record, Recorder, RecordsCommand, RecordsPolicy, Relation, Station,
    },
};

pub(crate) use self::{
    cases::Missing,
    check::{Check, Reasons},
    dispositions::can_be_cancelled,
    perform::Seen,
    permissions::Permission,
};
use crate::request::Request;

pub(crate) const DAY_MS: i64 = 86_400_000;
/// Maximum step of cluster time that needs no confirmation.
pub(crate) const STEP_MS_MAX: i64 = 3_600_000;
/// Maximum by which unconfirmed steps move cluster time.
const UNCONFIRMED_MS_MAX: i64 = 30 * DAY_MS;

/// State of the ledger.
#[derive(Debug, Clone)]
pub(crate) struct Model {
    /// Cluster time.
    pub(crate) now: Timestamp,
    /// Unconfirmed steps of cluster time.
    pub(crate) unconfirmed_ms: i64,
    /// The leader's clock, if cluster time does not follow it.
    pub(crate) proposed_time: Option<Timestamp>,
    /// The unconfirmed restore.
    pub(crate) restored: Option<Attribution>,
    /// First confirmation of these steps and the restore.
    pub(crate) confirmed_by: Option<Attribution>,
    pub(crate) units: BTreeMap<String, OrgUnit>,
    pub(crate) persons: BTreeMap<String, Person>,
    pub(crate) recorders: BTreeMap<String, Recorder>,
    pub(crate) stations: BTreeMap<String, Station>,
    /// All policies by revision.
    pub(crate) policies: Vec<RecordsPolicy>,
    pub(crate) cases: BTreeMap<String, Case>,
    /// All classifications that each case ever had.
    pub(crate) classes: BTreeMap<String, BTreeSet<Classification>>,
    pub(crate) evidence: BTreeMap<EvidenceId, Evidence>,
    pub(crate) notes: Vec<Note>,
    pub(crate) relations: Vec<Relation>,
    pub(crate) copies: Vec<MediaCopy>,
    /// Begins with `H1`.
    pub(crate) holds: Vec<Hold>,
    /// Begins with `G1`.
    pub(crate) grants: Vec<Grant>,
    /// Begins with `D1`.
    pub(crate) dispositions: Vec<Disposition>,
}

#[derive(Debug, Clone)]
pub(crate) struct Evidence {
    pub(crate) id: EvidenceId,
    pub(crate) uploaded_by: Actor,
    pub(crate) opened_at: Timestamp,
    pub(crate) put: Descriptor,
    pub(crate) lifecycle: EvidenceLifecycle,
}

#[derive(Debug, Clone)]
pub(crate) enum EvidenceLifecycle {
    Open,
    Aborted,
    Sealed(Box<Sealed>),
    Destroyed(Box<Destroyed>),
}

#[derive(Debug, Clone)]
pub(crate) struct Destroyed {
    pub(crate) classification: Classification,
    pub(crate) record: EvidenceRecord,
    pub(crate) disposition: String,
    /// Entry that ordered the destruction.
    pub(crate) authorized_at: Option<LogIndex>,
    /// End of retention.
    pub(crate) kept_until: Timestamp,
}

#[derive(Debug, Clone)]
pub(crate) struct Sealed {
    pub(crate) record: EvidenceRecord,
    pub(crate) metadata: EvidenceMetadata,
    /// Index of the policy at the time of sealing in [`Model::policies`].
    pub(crate) since_policy: usize,
    /// All assignments and descriptors since sealing; the last one is current.
    pub(crate) past: Vec<Facts>,
    /// All classifications of its own that the evidence ever had.
    pub(crate) classes: BTreeSet<Classification>,
    /// Date of the last extension.
    pub(crate) extended: Option<Timestamp>,
    /// End of retention at the time when the destruction was ordered.
    pub(crate) ordered_over: Option<Timestamp>,
}

/// Fields that the filter of a hold selects.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Facts {
    pub(crate) case: Option<String>,
    pub(crate) stage: Option<Stage>,
    pub(crate) org_unit: Option<String>,
    pub(crate) descriptor: Descriptor,
}

impl Evidence {
    pub(crate) fn is_open(&self) -> bool {
        matches!(self.lifecycle, EvidenceLifecycle::Open)
    }
}

impl Sealed {
    pub(crate) fn descriptor(&self) -> &Descriptor {
        self.metadata.descriptor.as_ref().unwrap_or(&self.record.descriptor)
    }

    /// Adds the current assignment and descriptor to the past ones.
    pub(crate) fn remember(&mut self) {
        self.past.push(Facts {
            case: self.metadata.case.clone(),
            stage: self.metadata.stage,
            org_unit: self.metadata.org_unit.clone(),
            descriptor: self.descriptor().clone(),
        });
    }
}

impl Check<'_> {
    fn check_records(&self, command: &RecordsCommand) {
        match command {
            RecordsCommand::UpdateOrgUnit(it) => self.check_update_org_unit(&it.org_unit),
            RecordsCommand::UpdatePerson(it) => self.check_update_person(&it.person),
            RecordsCommand::UpdateRecorder(it) => self.check_update_recorder(&it.recorder),
            RecordsCommand::UpdateStation(it) => self.check_update_station(&it.station),
            RecordsCommand::UpdatePolicy(it) => self.check_update_policy(&it.policy),
            RecordsCommand::ConfirmClock(it) => self.check_confirm_clock(it),
            RecordsCommand::CreateCase(it) => self.check_create_case(it),
            RecordsCommand::UpdateCase(it) => self.check_update_case(it),
            RecordsCommand::ChangeCaseStage(it) => self.check_change_case_stage(it),
            RecordsCommand::CloseCase(it) => self.check_close_case(it),
            RecordsCommand::ArchiveCase(it) => self.check_archive_case(it),
            RecordsCommand::ReopenCase(it) => self.check_reopen_case(it),
            RecordsCommand::ClassifyCase(it) => self.check_classify_case(it),
            RecordsCommand::AssignEvidence(it) => self.check_assign_evidence(it),
            RecordsCommand::CreateNote(it) => self.check_create_note(it),
            RecordsCommand::UpdateEvidence(it) => self.check_update_evidence(it),
            RecordsCommand::CreateRelation(it) => self.check_create_relation(it),
            RecordsCommand::ClassifyEvidence(it) => self.check_classify_evidence(it),
            RecordsCommand::ExtendRetention(it) => self.check_extend_retention(it),
            RecordsCommand::CreateMediaCopy(it) => self.check_create_media_copy(it),
            RecordsCommand::CreateHold(it) => self.check_create_hold(it),
            RecordsCommand::ReleaseHold(it) => self.check_release_hold(it),
            RecordsCommand::CreateGrant(it) => self.check_create_grant(it),
            RecordsCommand::ApproveGrant(it) => self.check_approve_grant(it),
            RecordsCommand::DenyGrant(it) => {
                self.check_pending(&it.grant, &it.reason);
            }
            RecordsCommand::RevokeGrant(it) => self.check_revoke_grant(it),
            RecordsCommand::CreateDisposition(it) => self.check_create_disposition(it),
            RecordsCommand::ApproveDisposition(it) => self.check_approve_disposition(it),
            RecordsCommand::CancelDisposition(it) => self.check_cancel_disposition(it),
            RecordsCommand::ExecuteDisposition(it) => self.check_execute_disposition(it),
            RecordsCommand::CompleteDestruction(it) => self.check_complete_destruction(it),
            RecordsCommand::ReportInvalidPolicy(it) => {
                self.check_role(Permission::Register);
                self.text("error", &it.error, 512);
            }
            _ => crate::request::not_modelled(),
        }
    }
}

impl Model {
    pub(crate) fn beginning(now: Timestamp, policy: RecordsPolicy) -> Self {
        Self {
            now,
            unconfirmed_ms: 0,
            proposed_time: None,
            restored: None,
            confirmed_by: None,
            units: BTreeMap::new(),
            persons: BTreeMap::new(),
            recorders: BTreeMap::new(),
            stations: BTreeMap::new(),
            policies: vec![policy],
            cases: BTreeMap::new(),
            classes: BTreeMap::new(),
            evidence: BTreeMap::new(),
            notes: Vec::new(),
            relations: Vec::new(),
            copies: Vec::new(),
            holds: Vec::new(),
            grants: Vec::new(),
            dispositions: Vec::new(),
        }
    }

    /// Moves cluster time. Returns whether the step needs a confirmation.
    pub(crate) fn advance(&mut self, stamped: Timestamp) -> bool {
        let ahead_ms = stamped.as_millis() - self.now.as_millis();
        let passed_ms = stamped.as_millis() - self.latest_time().as_millis();
        if ahead_ms <= STEP_MS_MAX {
            self.now = self.now.max(stamped);
            if self.proposed_time.take().is_some() {
                self.confirmed_by = None;
            }
            return false;
        }
        if self.proposed_time.is_some() && passed_ms.abs() <= STEP_MS_MAX {
            self.now = Timestamp::from_millis(self.now.as_millis() + passed_ms.max(0));
            self.proposed_time = Some(stamped);
            return false;
        }
        self.confirmed_by = None;
        if self.unconfirmed_ms + ahead_ms > UNCONFIRMED_MS_MAX {
            self.proposed_time = Some(stamped);
        } else {
            self.unconfirmed_ms += ahead_ms;
            self.proposed_time = None;
            self.now = stamped;
        }
        true
    }

    /// Time from which retention and grace count.
    pub(crate) fn latest_time(&self) -> Timestamp {
        self.proposed_time.unwrap_or(self.now)
    }

    /// Whether two persons must confirm something.
    pub(crate) fn is_unconfirmed(&self) -> bool {
        self.unconfirmed_ms > 0 || self.proposed_time.is_some() || self.restored.is_some()
    }

    /// Whether the request must wait for the confirmation of a restore.
    fn is_suspended(&self, request: &Request) -> bool {
        let Some(restored) = &self.restored else { return false };
        match request {
            Request::View(_) => true,
            Request::Abort(id) => {
                let found = self.evidence.get(id);
                found.is_some_and(|it| it.is_open() && it.opened_at <= restored.at)
            }
            Request::Records(_) => [
                "approve_grant",
                "approve_disposition",
                "execute_disposition",
                "complete_destruction",
            ]
            .contains(&request.name()),
            Request::Put(_) | Request::Seal(_) | Request::Restore(_) => false,
        }
    }

    /// Time that counts for retention and grace.
    pub(crate) fn compliance_time(&self) -> Timestamp {
        Timestamp::from_millis(self.now.as_millis() - self.unconfirmed_ms)
    }

    pub(crate) fn policy(&self) -> &RecordsPolicy {
        self.policies.last().expect("never empty")
    }

    /// Finds all reasons to reject a request.
    pub(crate) fn check<'a>(&'a self, actor: &'a Actor, request: &Request) -> Check<'a> {
        let check = Check::new(self, actor);
        // An open upload is finished by its opener, registered or not.
        if !matches!(request, Request::Seal(_) | Request::Abort(_)) {
            check.check_actor();
        }
        check.when(self.is_suspended(request), Rule::I8, "ledger");
        match request {
            Request::Put(put) => check.check_put(put),
            Request::Seal(id) => check.check_seal(*id),
            Request::Abort(id) => check.check_abort(*id),
            Request::View(view) => check.check_view(view),
            Request::Records(command) => check.check_records(command),
            Request::Restore(_) => {
                let is_operator =
                    matches!(actor.role, Role::System | Role::Developer | Role::Administrator);
                check.when(!is_operator, Rule::R23, "actor");
            }
        }
        check
    }

    /// Returns sealed evidence that is not destroyed.
    pub(crate) fn sealed(&self, id: EvidenceId) -> Option<&Sealed> {
        match &self.evidence.get(&id)?.lifecycle {
            EvidenceLifecycle::Sealed(sealed) => Some(sealed),
            EvidenceLifecycle::Open
            | EvidenceLifecycle::Aborted
            | EvidenceLifecycle::Destroyed(_) => None,
        }
    }

    fn sealed_mut(&mut self, id: EvidenceId) -> &mut Sealed {
        match &mut self.evidence.get_mut(&id).expect("checked before").lifecycle {
            EvidenceLifecycle::Sealed(sealed) => sealed,
            lifecycle => unreachable!("checked before: {lifecycle:?}"),
        }
    }

    /// Returns the active registered person with the name and role of the actor.
    pub(crate) fn person(&self, actor: &Actor) -> Option<&Person> {
        let person = self.persons.get(&actor.name)?;
        (person.role == actor.role && person.active).then_some(person)
    }

    pub(crate) fn clearance(&self, actor: &Actor) -> Classification {
        let named = self.persons.get(&actor.name);
        match actor.role {
            Role::Developer => Classification::StateSecret,
            _ => named.map_or(Classification::Ordinary, |person| person.clearance),
        }
    }

    pub(crate) fn unit_of(&self, actor: &Actor) -> Option<&str> {
        match actor.role {
            Role::Station => self.stations.get(&actor.name).map(|it| it.org_unit.as_str()),
            _ => {
                let named = self.persons.get(&actor.name);
                named.filter(|it| it.role == actor.role).map(|it| it.org_unit.as_str())
            }
        }
    }

    /// Returns the topmost unit above `org_unit`.
    pub(crate) fn agency_of<'a>(&'a self, org_unit: &'a str) -> &'a str {
        self.line_of(org_unit).last().expect("contains the unit")
    }

    /// Returns whether `org_unit` is `top` or below it.
    pub(crate) fn is_within(&self, org_unit: &str, top: &str) -> bool {
        self.line_of(org_unit).any(|above| above == top)
    }

    /// `org_unit` and all units above it.
    pub(crate) fn line_of<'a>(&'a self, org_unit: &'a str) -> impl Iterator<Item = &'a str> {
        let parent = |org_unit: &&'a str| self.units.get(*org_unit)?.parent.as_deref();
        std::iter::successors(Some(org_unit), parent)
    }

    fn attribution(&self, actor: &Actor, reason: &str) -> Attribution {
        Attribution {
            actor: actor.name.clone(),
            role: actor.role,
            at: self.now,
            reason: reason.to_owned(),
        }
    }

    /// All expected records, ordered by kind and ID.
    pub(crate) fn records(&self) -> Vec<Record> {
        let mut all: Vec<Record> = Vec::new();
        all.extend(self.units.values().cloned().map(Record::OrgUnit));
        all.extend(self.persons.values().cloned().map(Record::Person));
        all.extend(self.recorders.values().cloned().map(Record::Recorder));
        all.extend(self.stations.values().cloned().map(Record::Station));
        all.extend(self.cases.values().cloned().map(Record::Case));
        let sealed = self.evidence.keys().filter_map(|id| self.sealed(*id));
        all.extend(sealed.map(|it| Record::Evidence(it.metadata.clone())));
        let notes = self.notes.iter().filter(|note| self.sealed(note.evidence).is_some());
        all.extend(notes.cloned().map(Record::Note));
        let relations = self.relations.iter().filter(|it| self.sealed(it.evidence).is_some());
        all.extend(relations.cloned().map(Record::Relation));
        all.extend(self.copies.iter().cloned().map(Record::MediaCopy));
        all.extend(self.holds.iter().cloned().map(Record::Hold));
        all.extend(self.grants.iter().cloned().map(Record::Grant));
        all.extend(self.dispositions.iter().cloned().map(Record::Disposition));
        all.push(Record::Policy(self.policy().clone()));
        all.sort_by(|one, other| (one.kind(), one.id()).cmp(&(other.kind(), other.id())));
        all
    }

    /// Index of `H1`, `G1` or `D1` in its list.
    fn numbered(prefix: char, id: &str) -> Option<usize> {
        id.strip_prefix(prefix)?.parse::<usize>().ok()?.checked_sub(1)
    }

    pub(crate) fn hold(&self, id: &str) -> Option<&Hold> {
        self.holds.get(Self::numbered('H', id)?)
    }

    pub(crate) fn grant(&self, id: &str) -> Option<&Grant> {
        self.grants.get(Self::numbered('G', id)?)
    }

    pub(crate) fn disposition(&self, id: &str) -> Option<&Disposition> {
        self.dispositions.get(Self::numbered('D', id)?)
    }
}
