//! Who may read records: permission, scope and clearance (rules R19, R23). `evidence/views.rs` decides about
//! the content of evidence.

use custos_core::{
    Actor, CustodyEntry, CustodyEvent, EvidenceId, EvidenceRecord, ParameterKey, Parameters,
    Rejection, RejectionCode, Role, Rule,
    records::{
        Classification, EvidenceMetadata, Person, Record, RecordKind, Revision, SampleReport,
    },
    statistics::{Dimension, Selector, StatisticsFilter},
};

use super::{
    grants::is_holder,
    keys,
    permissions::{Permission, PermissionScope},
    principal::Principal,
    withholding,
};
use crate::{
    KvRead,
    apply::{
        checks::reject,
        context::{
            agency_of, effective_classification, find_case, find_person, find_station, metadata_of,
            original,
        },
    },
    custody,
    evidence::views,
    filing::{attributed, named_officers},
    stored::{
        derived::original_of,
        evidence::{self, EvidenceLifecycle},
        records::revisions,
    },
    supervision::{findings, reviews, samples},
    tokens::GetPermissions,
};

/// What a reader may read, as plain data for the filters of a search.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReadScope {
    /// Records of this unit, of the units below it and without a unit; all records if `None`.
    pub org_unit: Option<String>,
    /// The highest classification.
    pub clearance: Classification,
    /// The reader may also read own evidence in other units.
    pub includes_own: bool,
    /// Evidence is own if it or its case names this officer, or if the reader uploaded it or had its
    /// recorder.
    pub certificate_no: Option<String>,
}

/// The actor of a query.
pub struct Reader<'a> {
    principal: Principal<'a>,
    /// The name that the custody log has for the actor.
    pub(crate) name: String,
}

impl<'a> Reader<'a> {
    /// Looks up the reader.
    ///
    /// # Errors
    /// The actor is not registered with this role, or is not active.
    pub fn new(kv: &impl KvRead, actor: &'a Actor) -> Result<Self, Rejection> {
        // A gateway reads for the holder of a grant without the holder's key.
        if actor.fingerprint != [0; 32] {
            keys::check(kv, actor)?;
        }
        Ok(Self { principal: Principal::new(kv, actor)?, name: custody::actor_name(actor) })
    }

    /// Returns what the reader may read.
    ///
    /// # Errors
    /// R23 without the permission to read records.
    pub fn scope(&self, kv: &impl KvRead) -> Result<ReadScope, Rejection> {
        self.check_reads(kv)?;
        let Self { principal, .. } = self;
        let org_unit = match Permission::Read.scope(principal.role()) {
            PermissionScope::Anywhere => None,
            PermissionScope::Agency => principal.org_unit.as_ref().map(|it| agency_of(kv, it)),
            PermissionScope::Unit | PermissionScope::Nothing => principal.org_unit.clone(),
        };
        Ok(ReadScope {
            org_unit,
            clearance: principal.clearance(),
            includes_own: has_own_evidence(principal.role()),
            certificate_no: principal.person.as_ref().and_then(|it| it.certificate_no.clone()),
        })
    }

    /// Returns the filter that applies for the reader: officers get only their own figures.
    ///
    /// # Errors
    /// The filter is invalid, or the reader may read no statistics.
    pub fn restrict(
        &self,
        kv: &impl KvRead,
        filter: &StatisticsFilter,
    ) -> Result<StatisticsFilter, Rejection> {
        let mut restricted = filter.clone();
        match self.principal.person.as_ref().filter(|it| it.role == Role::Officer) {
            Some(Person { certificate_no: Some(own), .. }) => {
                let officers =
                    filter.selectors.iter().filter(|it| it.dimension == Dimension::Officer);
                if officers.flat_map(|it| &it.values).any(|it| it != own) {
                    let reason = format!("{} may only read the own statistics", self.name);
                    return reject(
                        RejectionCode::OutsideScope,
                        Rule::R23,
                        "filter.selectors",
                        reason,
                    );
                }
                restricted.selectors.push(Selector::new(Dimension::Officer, own));
            }
            _ => self.principal.check(kv, Permission::Supervise, None)?,
        }
        self.principal.check_filter(kv, filter)?;
        Ok(restricted)
    }

    /// Returns whether the reader has a permission in a unit.
    pub fn may_in(&self, kv: &impl KvRead, permission: Permission, org_unit: &str) -> bool {
        self.principal.check(kv, permission, Some(org_unit)).is_ok()
    }

    /// Returns the ID and the certificate numbers by which a finding can concern the reader.
    pub fn names_in_findings(&self, kv: &impl KvRead) -> (Option<&str>, Vec<String>) {
        let id = self.principal.person.as_ref().map(|it| it.id.as_str());
        (id, findings::numbers_of(kv, &self.principal))
    }

    pub(crate) fn sample_report(&self, kv: &impl KvRead, sample: Revision) -> SampleReport {
        samples::report(kv, &self.principal, sample)
    }

    pub(crate) fn actor(&self) -> &Actor {
        self.principal.actor
    }

    /// Returns the permissions of the reader. For evidence, `View` means that it needs no grant.
    pub(crate) fn permissions(
        &self,
        kv: &impl KvRead,
        query: &GetPermissions,
    ) -> Result<Vec<Permission>, Rejection> {
        let mut org_unit = query.org_unit.clone();
        let (mut may_view, mut may_review) = (None, true);
        if let Some(id) = query.evidence_id {
            let record = original(kv, id)?;
            self.check_evidence(kv, &record)?;
            let metadata = metadata_of(kv, &record);
            may_view = Some(views::check_viewer(kv, &self.principal, &record, &metadata).is_ok());
            may_review = reviews::check_reviewer(kv, &self.principal, &record, &metadata).is_ok();
            org_unit = metadata.org_unit;
        }
        let has = |permission: &Permission| match (permission, may_view) {
            (Permission::View, Some(may_view)) => may_view,
            (Permission::Review, _) if !may_review => false,
            _ => self.principal.check(kv, *permission, org_unit.as_deref()).is_ok(),
        };
        Ok(Permission::ALL.iter().copied().filter(has).collect())
    }

    pub(crate) fn check_watches(&self, kv: &impl KvRead) -> Result<(), Rejection> {
        self.principal.check(kv, Permission::Watch, None)
    }

    /// Whether the reader has had the same permissions since the log had `log_size` entries.
    pub(crate) fn is_unchanged_since(&self, kv: &impl KvRead, log_size: u64) -> bool {
        let Some(person) = &self.principal.person else { return true };
        let Some(then) = revisions::at(kv, RecordKind::Person, &person.id, log_size) else {
            return false;
        };
        let access = |it: &Person| (it.role, it.clearance, it.active, agency_of(kv, &it.org_unit));
        let since =
            revisions::history(kv, RecordKind::Person, &person.id, then.version - 1, usize::MAX);
        since
            .iter()
            .all(|it| matches!(&it.record, Record::Person(it) if access(it) == access(person)))
    }

    /// Checks that the reader may read the catalogue entry of sealed evidence.
    ///
    /// # Errors
    /// R19 without the clearance, R23 without the permission.
    pub(crate) fn check_evidence(
        &self,
        kv: &impl KvRead,
        record: &EvidenceRecord,
    ) -> Result<(), Rejection> {
        let metadata = metadata_of(kv, record);
        if !is_own(kv, &self.principal, record, &metadata) {
            self.principal.check(kv, Permission::Read, metadata.org_unit.as_deref())?;
        }
        self.principal.check_cleared(effective_classification(kv, &metadata))
    }

    /// Checks that the reader may read the records about evidence, which can be in any state.
    ///
    /// # Errors
    /// See [`check_evidence`](Self::check_evidence).
    pub(crate) fn check_evidence_id(
        &self,
        kv: &impl KvRead,
        id: EvidenceId,
    ) -> Result<(), Rejection> {
        if !self.reads_changes() {
            return self.principal.check(kv, Permission::Read, None);
        }
        let lifecycle = evidence::load(kv, original_of(kv, id));
        let (classification, org_unit) = match &lifecycle {
            Some(EvidenceLifecycle::Sealed(record)) => return self.check_evidence(kv, record),
            Some(EvidenceLifecycle::Open(session)) => {
                let case = session.descriptor.case.as_deref().and_then(|case| find_case(kv, case));
                let of_case = case.map(|case| case.classification);
                (session.descriptor.classification.max(of_case), unit_of(kv, &session.actor))
            }
            Some(EvidenceLifecycle::Destroyed(destroyed)) => {
                (Some(destroyed.classification), destroyed.org_unit.clone())
            }
            Some(EvidenceLifecycle::Aborted(aborted)) => (None, unit_of(kv, &aborted.actor)),
            Some(EvidenceLifecycle::Derived(_)) | None => (None, None),
        };
        if !lifecycle.is_some_and(|it| self.is(it.actor())) {
            self.principal.check(kv, Permission::Read, org_unit.as_deref())?;
        }
        classification.map_or(Ok(()), |it| self.principal.check_cleared(it))
    }

    /// Checks that the reader may read a record.
    ///
    /// # Errors
    /// See [`check_evidence`](Self::check_evidence).
    pub(crate) fn check_record(&self, kv: &impl KvRead, record: &Record) -> Result<(), Rejection> {
        match record {
            // The policy binds everybody.
            Record::Policy(_) => Ok(()),
            Record::Evidence(it) => match it.id.parse() {
                Ok(id) => self.check_evidence_id(kv, id),
                Err(_) => self.principal.check(kv, Permission::Read, None),
            },
            Record::Note(it) => self.check_evidence_id(kv, it.evidence),
            Record::Relation(it) => self.check_evidence_id(kv, it.evidence),
            Record::MediaCopy(it) => self.check_evidence_id(kv, it.evidence),
            Record::Sample(it) => {
                self.principal.check(kv, Permission::Supervise, Some(&it.design.org_unit))
            }
            Record::Review(it) => {
                self.principal.check(kv, Permission::Supervise, None)?;
                self.check_evidence_id(kv, it.evidence)
            }
            Record::Key(it) if keys::is_own(self.principal.actor, it) => Ok(()),
            Record::Key(_) | Record::Change(_) => match self.principal.role() {
                Role::Auditor | Role::System => Ok(()),
                _ => self.principal.check(kv, Permission::Register, None),
            },
            Record::Finding(it) => findings::check_reader(kv, &self.principal, it),
            Record::Case(it) => {
                self.principal.check(kv, Permission::Read, Some(&it.org_unit))?;
                self.principal.check_cleared(it.classification)
            }
            // Its purpose and recipient describe what it covers.
            Record::Grant(it) if !is_holder(&self.principal, it) => {
                self.principal.check(kv, Permission::Read, it.org_unit.as_deref())?;
                let case = it.case.as_deref().and_then(|id| find_case(kv, id));
                case.map_or(Ok(()), |it| self.principal.check_cleared(it.classification))?;
                it.evidence.iter().try_for_each(|id| self.check_evidence_id(kv, *id))
            }
            Record::OrgUnit(_)
            | Record::Person(_)
            | Record::Recorder(_)
            | Record::Station(_)
            | Record::Hold(_)
            | Record::Grant(_)
            | Record::Disposition(_) => {
                self.principal.check(kv, Permission::Read, unit_of_record(record))
            }
        }
    }

    /// Removes what the reader is not cleared for from holds and dispositions.
    pub(crate) fn withhold(&self, kv: &impl KvRead, revisions: &mut [Revision]) {
        for revision in revisions {
            withholding::withhold(kv, self.principal.clearance(), &mut revision.record);
        }
    }

    pub(crate) fn check_cleared(&self, classification: Classification) -> Result<(), Rejection> {
        self.principal.check_cleared(classification)
    }

    /// Checks that the reader is cleared for all that a hold or disposition names.
    pub(crate) fn check_nothing_withheld(
        &self,
        kv: &impl KvRead,
        kind: RecordKind,
        id: &str,
    ) -> Result<(), Rejection> {
        if self.principal.clearance() == Classification::StateSecret {
            return Ok(());
        }
        let found = revisions::load(kv, kind, id);
        found.map_or(Ok(()), |it| self.check_cleared(withholding::classification(kv, &it.record)))
    }

    /// Removes actor, parameters and case from an entry of the custody log, unless the reader is the
    /// actor or may read the subject of the entry. The public part remains, so that the entry can
    /// be verified.
    pub(crate) fn redact(&self, kv: &impl KvRead, entry: &mut CustodyEntry) {
        let is_own = entry.actor.as_ref() == Some(&self.name);
        if !is_own && self.check_subject(kv, entry).is_err() {
            // Without its correction, the public time would mislead.
            let time = entry.corrected_time().map(|it| format!("{}{it}", CustodyEntry::CORRECTED));
            (entry.actor, entry.parameters) =
                (None, Parameters::default().with_all(ParameterKey::Time, time));
            entry.record.take_if(|path| path.starts_with("case/"));
        }
    }

    fn check_subject(&self, kv: &impl KvRead, entry: &CustodyEntry) -> Result<(), Rejection> {
        custody::inventory::check_reader(kv, self, entry)?;
        if entry.action == CustodyEvent::Reviewed {
            self.principal.check(kv, Permission::Supervise, None)?;
        }
        let named = entry.record.as_deref().and_then(|path| path.split_once('/'));
        match named {
            Some(("hold", id)) => self.check_nothing_withheld(kv, RecordKind::Hold, id)?,
            // The entry about one item says nothing about the others.
            Some(("disposition", id)) if entry.evidence_id.is_none() => {
                self.check_nothing_withheld(kv, RecordKind::Disposition, id)?;
            }
            _ => {}
        }
        if let Some(id) = entry.evidence_id.filter(|id| evidence::load(kv, *id).is_some()) {
            return self.check_evidence_id(kv, id);
        }
        let found =
            named.and_then(|(kind, id)| revisions::load(kv, RecordKind::from_name(kind)?, id));
        match (found, entry.action) {
            (Some(found), _) => self.check_record(kv, &found.record),
            // The entry is about a person, whom leaves do not name, or about a nonexistent record.
            // It belongs to the unit of its actor.
            (
                None,
                CustodyEvent::DirectoryChanged
                | CustodyEvent::Rejected
                | CustodyEvent::RecordsExported
                | CustodyEvent::SignedIn
                | CustodyEvent::SignedOut,
            ) => {
                let org_unit = entry.actor.as_deref().and_then(|name| unit_of_named(kv, name));
                match org_unit {
                    Some(org_unit) => self.principal.check(kv, Permission::Read, Some(&org_unit)),
                    None => self.check_reads_everywhere(),
                }
            }
            (None, _) => self.principal.check(kv, Permission::Read, None),
        }
    }

    fn check_reads_everywhere(&self) -> Result<(), Rejection> {
        if Permission::Read.scope(self.principal.role()) == PermissionScope::Anywhere {
            return Ok(());
        }
        let reason = format!("{} may only read records of the own agency", self.name);
        reject(RejectionCode::OutsideScope, Rule::R23, "org_unit", reason)
    }

    /// Checks that the reader may read the record of a person. Only roles that read everywhere may
    /// learn that a person is not registered.
    ///
    /// # Errors
    /// See [`check_evidence`](Self::check_evidence).
    pub(crate) fn check_person(&self, kv: &impl KvRead, name: &str) -> Result<(), Rejection> {
        match revisions::load(kv, RecordKind::Person, name) {
            Some(found) => self.check_record(kv, &found.record),
            None => self.check_reads_everywhere(),
        }
    }

    /// Checks that the reader may read a case. Everybody may use the ID of a nonexistent case.
    ///
    /// # Errors
    /// See [`check_evidence`](Self::check_evidence).
    pub(crate) fn check_case(&self, kv: &impl KvRead, id: &str) -> Result<(), Rejection> {
        let found = revisions::load(kv, RecordKind::Case, id);
        found.map_or(Ok(()), |found| self.check_record(kv, &found.record))
    }

    /// Checks that the reader may read any records at all.
    ///
    /// # Errors
    /// R23 without the permission.
    pub(crate) fn check_reads(&self, kv: &impl KvRead) -> Result<(), Rejection> {
        self.principal.check(kv, Permission::Read, None)
    }

    /// Whether the reader may read what happened to evidence after it was sealed. A station may only
    /// read the catalogue entries of its uploads.
    pub(crate) fn reads_changes(&self) -> bool {
        self.principal.role() != Role::Station
    }

    fn is(&self, actor: &Actor) -> bool {
        actor.name == self.principal.name() && actor.role == self.principal.role()
    }
}

/// Returns the unit that a record belongs to.
pub(crate) fn unit_of_record(record: &Record) -> Option<&str> {
    match record {
        Record::OrgUnit(it) => Some(&it.id),
        Record::Person(it) => Some(&it.org_unit),
        Record::Recorder(it) => Some(&it.org_unit),
        Record::Station(it) => Some(&it.org_unit),
        Record::Case(it) => Some(&it.org_unit),
        Record::Evidence(it) => it.org_unit.as_deref(),
        Record::Hold(it) => it.org_unit.as_deref(),
        Record::Grant(it) => it.org_unit.as_deref(),
        Record::Disposition(it) => it.org_unit.as_deref(),
        Record::Sample(it) => Some(&it.design.org_unit),
        Record::Finding(it) => Some(&it.org_unit),
        Record::Note(_)
        | Record::Review(_)
        | Record::Relation(_)
        | Record::MediaCopy(_)
        | Record::Key(_)
        | Record::Change(_)
        | Record::Policy(_) => None,
    }
}

/// Returns the unit of a registered actor.
pub(crate) fn unit_of(kv: &impl KvRead, actor: &Actor) -> Option<String> {
    match actor.role {
        Role::Station => find_station(kv, &actor.name).map(|it| it.org_unit),
        role if role.is_person() => find_person(kv, &actor.name).map(|it| it.org_unit),
        _ => None,
    }
}

/// Returns the unit of an actor by the name in the custody log: `li.na (custodian)`.
fn unit_of_named(kv: &impl KvRead, name: &str) -> Option<String> {
    let (name, role) = name.strip_suffix(')')?.rsplit_once(" (")?;
    let actor = Actor { name: name.to_owned(), role: Role::from_name(role)?, fingerprint: [0; 32] };
    unit_of(kv, &actor)
}

fn has_own_evidence(role: Role) -> bool {
    matches!(role, Role::Officer | Role::Auxiliary | Role::Station)
}

/// Returns whether the actor has recorded the evidence, or is an officer of its case.
pub(crate) fn is_own(
    kv: &impl KvRead,
    principal: &Principal<'_>,
    record: &EvidenceRecord,
    metadata: &EvidenceMetadata,
) -> bool {
    let case = || metadata.case.as_deref().and_then(|case| find_case(kv, case));
    let number = principal.person.as_ref().and_then(|person| person.certificate_no.as_ref());
    has_recorded(kv, principal, record)
        || has_own_evidence(principal.role())
            && number.is_some_and(|number| case().is_some_and(|it| it.officers.contains(number)))
}

/// Returns whether the actor uploaded the evidence, is shown in it as an officer, or had its recorder.
pub(crate) fn has_recorded(
    kv: &impl KvRead,
    principal: &Principal<'_>,
    record: &EvidenceRecord,
) -> bool {
    let uploader = &record.actor;
    if !has_own_evidence(principal.role()) {
        return false;
    }
    if uploader.name == principal.name() && uploader.role == principal.role() {
        return true;
    }
    let number = principal.person.as_ref().and_then(|person| person.certificate_no.as_ref());
    number.is_some_and(|number| named_officers(kv, record).contains(number))
        || principal.person.as_ref().is_some_and(|person| {
            attributed(kv, record.evidence_id).is_some_and(|(id, _)| id == person.id)
        })
}
