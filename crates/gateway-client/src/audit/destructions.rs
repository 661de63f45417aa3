//! Checks the approvals, the holds and the retention of each destruction (rules R10, R11,
//! invariant I8). It shares no code with the ledger, which enforces them.

use std::collections::BTreeSet;

use custos_core::{
    EvidenceId, EvidenceKind, Timestamp,
    records::{Classification, Record, RecordKind, RecordsPolicy},
};
use custos_verify::{entry::action, note::Checkpoint};

use super::{
    Audit,
    facts::Facts,
    records::Records,
    trail::{APPROVALS, Authorization, Trail},
};
use crate::{Client, ClientError};

/// Destructions whose entries are in memory at a time.
const BATCH_ITEMS: usize = 256;

/// The result of one check.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum Check {
    /// The rule was kept.
    Passed,
    /// The audit cannot tell, for this reason.
    Unchecked(String),
    /// The rule was broken in this way.
    Broken(String),
}

/// What the audit has found about the destruction of one item.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Destruction {
    /// The item.
    pub evidence: EvidenceId,
    /// The ID of its disposition.
    pub disposition: String,
    /// The entry that has authorized it.
    pub index: u64,
    /// Two people with different roles have signed the proposal of a third one, and the grace
    /// period had ended.
    pub approvals: Check,
    /// No active hold covered it.
    pub holds: Check,
    /// Neither an extension nor a policy still retained it.
    pub retention: Check,
}

impl Destruction {
    /// The names of the [checks](Self::checks).
    pub const NAMES: [&str; 3] = ["approvals", "holds", "retention"];

    /// Returns all checks.
    #[must_use]
    pub fn checks(&self) -> [&Check; 3] {
        [&self.approvals, &self.holds, &self.retention]
    }

    /// Returns whether all checks have passed.
    #[must_use]
    pub fn has_passed(&self) -> bool {
        self.checks() == [&Check::Passed; 3]
    }

    fn new(it: &Authorization<'_>, results: [Result<(), Check>; 3]) -> Self {
        let [approvals, holds, retention] = results.map(|it| it.err().unwrap_or(Check::Passed));
        let (evidence, index) = (EvidenceId::from_bytes(it.evidence), it.executed.index);
        let disposition = format!("D{}", it.executed.number);
        Self { evidence, disposition, index, approvals, holds, retention }
    }
}

impl Audit {
    /// Checks each authorized destruction as far as `auditor` may see it. Without a client, only
    /// the public log counts. A destruction that has passed all checks is not checked again.
    ///
    /// # Errors
    /// The store does not respond, or shows an entry that `checkpoint` does not have.
    pub async fn check_destructions(
        &mut self,
        checkpoint: &Checkpoint,
        auditor: Option<&Client>,
    ) -> Result<Vec<Destruction>, ClientError> {
        let all = self.trail.authorizations().into_iter();
        let (passed, open): (Vec<_>, Vec<_>) =
            all.partition(|it| self.passed.contains(&it.executed.index));
        let mut found =
            Vec::from_iter(passed.iter().map(|it| Destruction::new(it, [const { Ok(()) }; 3])));
        let mut records = Records::default();
        for batch in open.chunks(BATCH_ITEMS) {
            if let Some(client) = auditor {
                records.read(client, checkpoint, &self.trail, batch).await?;
            }
            found.extend(batch.iter().map(|it| judge(it, &self.trail, &records)));
        }
        self.passed.extend(found.iter().filter(|it| it.has_passed()).map(|it| it.index));
        found.sort_by_key(|it| it.index);
        Ok(found)
    }
}

pub(super) fn judge(it: &Authorization<'_>, trail: &Trail, records: &Records) -> Destruction {
    let facts = Facts::of(it, records);
    let facts = facts.as_ref();
    Destruction::new(
        it,
        [
            approvals(it, records),
            holds(trail.holds_at(it), facts, records),
            retention(it, facts, records),
        ],
    )
}

fn unseen(what: &str) -> Check {
    Check::Unchecked(format!("the audit cannot see {what}"))
}

fn require(is_kept: bool, fault: impl ToString) -> Result<(), Check> {
    if is_kept { Ok(()) } else { Err(Check::Broken(fault.to_string())) }
}

/// Checks that a period with this end was over at the destruction.
fn require_ended(it: &Authorization<'_>, period: &str, end: Option<&str>) -> Result<(), Check> {
    let parsed = end.and_then(|it| it.parse::<Timestamp>().ok());
    let end = parsed.ok_or_else(|| Check::Broken(format!("{period} has no end")))?;
    require(end.as_millis() <= it.executed.time_ms, format_args!("{period} lasted until {end}"))
}

fn approvals(it: &Authorization<'_>, records: &Records) -> Result<(), Check> {
    let id = format!("D{}", it.executed.number);
    let (mut names, mut roles, mut keys) = (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
    let (mut grace_until, mut unsigned, mut is_listed) = (None, None, None);
    for step in it.steps {
        let private = records.private.get(&step.index).ok_or_else(|| unseen("who has approved"))?;
        let (name, role) = private.actor.rsplit_once(" (").unwrap_or_default();
        require(names.insert(name), format_args!("{name} has taken two steps of {id}"))?;
        let is_approval = step.action == action::DISPOSITION_APPROVED;
        if is_approval {
            roles.insert(role);
            grace_until = private.parameter("until");
        }
        let Some(signed) = &private.approval else {
            unsigned = unsigned.or(is_approval.then_some(name));
            continue;
        };
        require(keys.insert(signed.key), "one key has signed two steps")?;
        let request = &signed.request;
        if is_approval {
            let is_for_it =
                request["command"] == "approve_disposition" && request["disposition"] == *id;
            require(is_for_it, format_args!("{name} has signed another request"))?;
        } else if let Some(items) = request["evidence"].as_array() {
            let own = EvidenceId::from_bytes(it.evidence).to_string();
            is_listed = Some(items.iter().any(|it| *it == *own));
        }
    }
    require(roles.len() >= APPROVALS, "the approvers have the same role")?;
    require_ended(it, "the grace period", grace_until)?;
    let is_listed = match (is_listed, records.first(RecordKind::Disposition, &id)) {
        (Some(signed), _) => signed,
        (None, Some(Record::Disposition(found))) => {
            found.evidence.contains(&EvidenceId::from_bytes(it.evidence))
        }
        _ => return Err(unseen("what was proposed")),
    };
    require(is_listed, "the proposal does not name this evidence")?;
    unsigned.map_or(Ok(()), |name| Err(Check::Unchecked(format!("{name} has not signed"))))
}

fn holds(
    mut active: impl Iterator<Item = u64>,
    facts: Option<&Facts<'_>>,
    records: &Records,
) -> Result<(), Check> {
    let open = |number| Err(unseen(&format!("whether hold H{number} covered it")));
    let Some(facts) = facts else { return active.next().map_or(Ok(()), open) };
    let mut undecided = None;
    for number in active {
        let is_covered = match records.first(RecordKind::Hold, &format!("H{number}")) {
            Some(Record::Hold(hold)) => facts.is_covered_by(hold, records),
            _ => None,
        };
        require(is_covered != Some(true), format_args!("hold H{number} covered it"))?;
        undecided = undecided.or(is_covered.is_none().then_some(number));
    }
    undecided.map_or(Ok(()), open)
}

fn retention(
    it: &Authorization<'_>,
    facts: Option<&Facts<'_>>,
    records: &Records,
) -> Result<(), Check> {
    let facts = facts.ok_or_else(|| unseen("what has extended the retention"))?;
    for end in facts.parameters(action::RETENTION_EXTENDED, "until") {
        require_ended(it, "the extended retention", Some(end))?;
    }
    let earlier = |kind, id| {
        let all = records.history(kind, id)?;
        Some(&all[..all.partition_point(|one| one.log_index.0 < it.executed.index)])
    };
    let policies = earlier(RecordKind::Policy, RecordsPolicy::ID).filter(|it| !it.is_empty());
    let policies = policies.ok_or_else(|| unseen("the policy"))?;
    let at_seal = policies.iter().rposition(|it| it.log_index.0 < facts.seal_index).unwrap_or(0);
    // The longest period of all policies since the seal counts.
    let check = |subject: &str, days: &dyn Fn(&RecordsPolicy) -> u32| {
        let all = policies[at_seal..].iter().filter_map(|it| match &it.record {
            Record::Policy(policy) => Some(days(policy)),
            _ => None,
        });
        let end = facts.sealed_at.plus_days(all.max().unwrap_or(0));
        let fault = format_args!("the policy for {subject} retained it until {end}");
        require(end.as_millis() <= it.executed.time_ms, fault)
    };
    for kind in facts.values("kind").into_iter().filter_map(EvidenceKind::from_name) {
        check("its kind", &|it| it.days_of_kind(kind))?;
    }
    let levels = facts.values("classification").into_iter().filter_map(Classification::from_name);
    let ordinary = levels.clone().next().is_none().then_some(Classification::Ordinary);
    for level in levels.chain(ordinary) {
        check("its classification", &|it| it.days_of_classification(level))?;
    }
    let check_case = |id| {
        let revisions = earlier(RecordKind::Case, id).ok_or_else(|| unseen("its case"))?;
        revisions.iter().try_for_each(|it| match &it.record {
            Record::Case(case) => check("its case", &|it| {
                it.days_of_case_type(case.case_type)
                    .max(it.days_of_classification(case.classification))
            }),
            _ => Ok(()),
        })
    };
    let assigned =
        ["case", "previous-case"].map(|it| facts.parameters(action::ASSIGNED, it)).concat();
    if !assigned.is_empty() {
        return assigned.into_iter().try_for_each(check_case);
    }
    let unassigned = check("unassigned evidence", &RecordsPolicy::days_unassigned);
    let Some(&case) = facts.values("case").first() else { return unassigned };
    let revisions = records.history(RecordKind::Case, case).ok_or_else(|| unseen("its case"))?;
    let then = revisions.iter().rfind(|it| it.log_index.0 < facts.seal_index).map(|it| &it.record);
    match (then, &policies[at_seal].record) {
        (Some(Record::Case(found)), Record::Policy(policy)) if facts.fits(found, policy) => {
            check_case(case)
        }
        _ => unassigned,
    }
}
