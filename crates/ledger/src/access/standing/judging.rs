//! Compares a grant and its evidence with what they were at the approval.

use custos_core::{
    CustodyEvent, EvidenceId, EvidenceRecord, LogIndex, Rejection, RejectionCode, Rule, Timestamp,
    records::{
        Classification, EvidenceMetadata, Grant, GrantScope, GrantState, Person, Record, RecordKind,
    },
};

use super::Obstacle;
use crate::{
    KvRead,
    access::keys,
    apply::{
        checks::reject,
        context::{
            agency_of, ancestors_of, effective_classification, find_case, find_person, is_within,
            metadata_of, original, unassigned,
        },
    },
    custody::{self, inventory::MEMBERS_MAX},
    maintenance::PROTOCOL_3,
    redaction,
    stored::{
        cluster,
        evidence::listing::{self, Listing},
        records::revisions,
    },
};

/// Returns whether the cluster has these rules. Older commands must replay without them.
pub(crate) fn applies(kv: &impl KvRead) -> bool {
    cluster::protocol(kv) >= PROTOCOL_3
}

/// Returns whether a grant is approved and has not expired.
pub(crate) fn is_current(grant: &Grant, now: Timestamp) -> bool {
    grant.state == GrantState::Approved && grant.valid_until.is_some_and(|it| now < it)
}

/// The newest approval of a grant.
struct Approval<'a> {
    grant: &'a Grant,
    index: LogIndex,
    /// As the directory had the approver then. A developer has no entry.
    approver: Option<Person>,
    /// That of the holder now.
    clearance: Classification,
    /// That of the grant's case then.
    case_classification: Classification,
    /// What hinders the grant for all of its evidence.
    obstacle: Option<Obstacle>,
}

impl<'a> Approval<'a> {
    fn of(kv: &impl KvRead, grant: &'a Grant) -> Option<Self> {
        let decided = grant.decided.as_ref()?;
        // A correction of the clock also makes a revision.
        let history = revisions::history(kv, RecordKind::Grant, &grant.id, 1, usize::MAX);
        let mut indexes = history.iter().rev().map(|it| it.log_index);
        let index =
            indexes.find(|it| custody::leaf_at(kv, *it).action == CustodyEvent::GrantApproved)?;
        let holder = find_person(kv, &grant.holder).filter(|_| grant.applied.role.is_person());
        let mut approval = Self {
            grant,
            index,
            approver: person_at(kv, &decided.actor, index).filter(|_| decided.role.is_person()),
            clearance: holder.as_ref().map_or(Classification::StateSecret, |it| it.clearance),
            case_classification: case_classification_at(kv, grant.case.as_deref(), index),
            obstacle: None,
        };
        approval.obstacle = first([
            redaction::given_up(kv, grant).map(|_| Obstacle::RedactionGivenUp),
            holder.and_then(|it| approval.of_holder(kv, &it)),
            approval
                .of_classification(case_classification(kv, grant), approval.case_classification),
            keys::is_withdrawn(kv, decided).then_some(Obstacle::ApprovalWithdrawn),
        ]);
        Some(approval)
    }

    fn of_holder(&self, kv: &impl KvRead, holder: &Person) -> Option<Obstacle> {
        let is_foreign = |unit: &str| agency_of(kv, unit) != agency_of(kv, &holder.org_unit);
        if !holder.active
            || holder.role != self.grant.applied.role
            || self.grant.org_unit.as_deref().is_some_and(is_foreign)
        {
            return Some(Obstacle::HolderLeft);
        }
        let then = person_at(kv, &holder.id, self.index)?;
        (then.org_unit != holder.org_unit).then_some(Obstacle::HolderMoved)
    }

    /// A clearance protects the holder's own views, but nothing that can leave the agency.
    fn of_classification(&self, now: Classification, seen: Classification) -> Option<Obstacle> {
        let can_leave = self.grant.external_party.is_some() || self.grant.scope != GrantScope::View;
        first([
            (now > self.clearance).then_some(Obstacle::HolderNotCleared),
            (can_leave && now > seen).then_some(Obstacle::ClassificationRaised),
        ])
    }

    fn of_item(
        &self,
        kv: &impl KvRead,
        record: &EvidenceRecord,
        metadata: &EvidenceMetadata,
    ) -> Option<Obstacle> {
        let now = effective_classification(kv, metadata);
        let seen = if now == Classification::Ordinary { now } else { self.seen(kv, record) };
        let units = metadata.org_unit.as_ref().zip(self.approver.as_ref());
        let has_left = units.is_some_and(|(unit, by)| !is_within(kv, unit, &by.org_unit));
        first([
            self.obstacle,
            self.of_classification(now, seen),
            has_left.then_some(Obstacle::EvidenceMoved),
        ])
    }

    /// Returns the classification that the approver has accepted for an item. That of the case stands
    /// for an item that has joined it later, or that was hidden from the approver.
    fn seen(&self, kv: &impl KvRead, record: &EvidenceRecord) -> Classification {
        let (case, then) = item_at(kv, record, self.index);
        let was_covered = self.grant.case.is_none() || self.grant.case == case;
        let was_visible = self.approver.as_ref().is_none_or(|it| then <= it.clearance);
        if was_covered && was_visible { then } else { self.case_classification }
    }
}

fn first<const N: usize>(obstacles: [Option<Obstacle>; N]) -> Option<Obstacle> {
    obstacles.into_iter().flatten().min()
}

fn person_at(kv: &impl KvRead, name: &str, index: LogIndex) -> Option<Person> {
    match revisions::at(kv, RecordKind::Person, name, index.0)?.record {
        Record::Person(person) => Some(person),
        _ => None,
    }
}

fn case_classification(kv: &impl KvRead, grant: &Grant) -> Classification {
    let case = grant.case.as_deref().and_then(|id| find_case(kv, id));
    case.map_or(Classification::Ordinary, |it| it.classification)
}

fn case_classification_at(kv: &impl KvRead, case: Option<&str>, index: LogIndex) -> Classification {
    match case.and_then(|id| revisions::at(kv, RecordKind::Case, id, index.0)).map(|it| it.record) {
        Some(Record::Case(case)) => case.classification,
        _ => Classification::Ordinary,
    }
}

/// Returns the case and the effective classification that an item had before an entry.
pub(crate) fn item_at(
    kv: &impl KvRead,
    record: &EvidenceRecord,
    index: LogIndex,
) -> (Option<String>, Classification) {
    let found = revisions::at(kv, RecordKind::Evidence, &record.evidence_id.to_string(), index.0);
    let metadata = match found.map(|it| it.record) {
        Some(Record::Evidence(metadata)) => metadata,
        _ => unassigned(record),
    };
    let of_case = case_classification_at(kv, metadata.case.as_deref(), index);
    (metadata.case, metadata.classification.max(of_case))
}

/// Rejects the use of an approved grant for an item that its approval no longer covers.
pub(crate) fn check_use(
    kv: &impl KvRead,
    grant: &Grant,
    record: &EvidenceRecord,
    metadata: &EvidenceMetadata,
) -> Result<(), Rejection> {
    let obstacle = Approval::of(kv, grant).and_then(|it| it.of_item(kv, record, metadata));
    let Some(obstacle) = obstacle else { return Ok(()) };
    let (state, advice) = match obstacle.is_void() {
        true => ("void", "apply again"),
        false => ("suspended", "a unit head can approve it again"),
    };
    let reason = format!("{} is {state}, because {}; {advice}", grant.id, obstacle.description());
    reject(RejectionCode::GrantInactive, Rule::R18, "grant", reason)
}

/// What holds for the evidence of a grant taken together.
pub(crate) struct Judgement {
    /// One that an approval removes, if there is any such.
    pub(super) obstacle: Option<Obstacle>,
    /// How many items have an obstacle.
    pub(super) hindered: usize,
    pub(super) is_partial: bool,
    pub(super) classification: Classification,
}

impl Judgement {
    pub(crate) fn is_suspended(&self) -> bool {
        self.obstacle.is_some_and(|it| !it.is_void())
    }
}

/// Judges a grant for all its evidence, or `only` for one item. It ignores the items of a case that
/// somebody with this `clearance` must not know of.
pub(crate) fn judge(
    kv: &impl KvRead,
    grant: &Grant,
    now: Timestamp,
    clearance: Classification,
    only: Option<EvidenceId>,
) -> Judgement {
    let approval = Some(grant).filter(|it| is_current(it, now)).and_then(|it| Approval::of(kv, it));
    let is_pending = grant.state == GrantState::Pending;
    let ids = match (only, &grant.case) {
        _ if approval.is_none() && !is_pending => Vec::new(),
        (Some(id), _) => vec![id],
        (None, Some(case)) => listing::page(kv, Listing::Case(case), None, MEMBERS_MAX),
        (None, None) => grant.evidence.clone(),
    };
    let (mut obstacles, mut levels) = (Vec::new(), vec![case_classification(kv, grant)]);
    for record in ids.into_iter().filter_map(|id| original(kv, id).ok()) {
        let metadata = metadata_of(kv, &record);
        let level = effective_classification(kv, &metadata);
        if grant.case.is_none() || (grant.case == metadata.case && level <= clearance) {
            levels.push(level);
            obstacles.push(approval.as_ref().and_then(|it| it.of_item(kv, &record, &metadata)));
        }
    }
    if is_pending {
        obstacles = vec![redaction::given_up(kv, grant).map(|_| Obstacle::RedactionGivenUp)];
    } else if obstacles.is_empty() {
        obstacles.push(approval.and_then(|it| it.obstacle));
    }
    let hindered = obstacles.iter().flatten().count();
    let known = levels.into_iter().filter(|it| *it <= clearance);
    Judgement {
        hindered,
        is_partial: 0 < hindered && hindered < obstacles.len(),
        obstacle: obstacles.into_iter().flatten().min_by_key(|it| (it.is_void(), *it)),
        classification: known.max().unwrap_or(Classification::Ordinary),
    }
}

/// Returns the lowest unit that has all evidence of a grant now. A case never changes its unit.
pub(crate) fn deciding_unit(kv: &impl KvRead, grant: &Grant) -> Option<String> {
    if !applies(kv) {
        return grant.org_unit.clone();
    }
    let unit_of = |id: &EvidenceId| metadata_of(kv, &original(kv, *id).ok()?).org_unit;
    let mut units = Vec::from_iter(grant.evidence.iter().filter_map(unit_of));
    units.dedup();
    let mut above = units.first().map(|it| ancestors_of(kv, it)).into_iter().flatten();
    let common = above.find(|above| units.iter().all(|it| is_within(kv, it, above)));
    common.or_else(|| grant.org_unit.clone())
}
