//! What is left for a custodian: doubtful matches and attributions, and the hold on evidence that a
//! camera has marked as important.

use custos_core::{
    EvidenceId, EvidenceRecord, ParameterKey, Parameters, Rejection, RejectionCode, Rule,
    Timestamp,
    filing::Filing,
    records::{Classification, DeclineHold, DismissMatch, EvidenceMetadata, Hold, Record},
    tasks::Task,
};

use super::corrections;
use crate::{
    Kv, KvRead, Outcome,
    access::registers::holder_of,
    apply::{
        checks::{check_reason, reject},
        context::{agency_of, find_case, metadata_history_of},
        dispatch::{RecordsContext, handlers},
    },
    evidence::{metadata::permitted, queries::sealed},
    query::{
        records::{Candidate, invalid_position},
        tasks::of_evidence,
    },
    references::Comparison,
    retention::retention_status,
    stored::filing::{self, Waiting},
};

handlers! {
    DismissMatch => dismiss_match,
    DeclineHold => decline_hold,
}

/// Most undecided items that a new hold is compared with. The list hides the others while they are held.
const COMPARED_MAX: usize = 1000;

/// Notes that a person has assigned evidence, which no rule overrides.
pub(crate) fn after_assignment(kv: &mut impl Kv, id: EvidenceId) {
    filing::update(kv, id, |it| {
        (it.filing.rule, it.filing.doubt, it.filing.candidates) = (None, None, Vec::new());
        it.is_settled = true;
    });
}

/// Ends the task of the evidence that a new hold covers.
pub(crate) fn after_hold(kv: &mut impl Kv, hold: &Hold) {
    let undecided = || filing::waiting(kv, Waiting::Hold, None, COMPARED_MAX);
    for id in hold.target.evidence.map_or_else(undecided, |id| vec![id]) {
        let Some(record) = sealed(kv, id) else { continue };
        let history = metadata_history_of(kv, &record);
        if retention_status::covers(kv, Comparison::Alike, hold, &record, &history) {
            filing::update(kv, id, |it| it.filing.hold_undecided = false);
        }
    }
}

/// Returns the filing of evidence. While an earlier hold covers it, there is nothing to decide.
pub(super) fn current(kv: &impl KvRead, record: &EvidenceRecord) -> Filing {
    let mut filing = filing::load(kv, record.evidence_id).unwrap_or_default().filing;
    filing.hold_undecided = filing.hold_undecided && retention_status::holds(kv, record).is_empty();
    filing
}

fn dismiss_match(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    DismissMatch { evidence, reason }: &DismissMatch,
) -> Result<Outcome, Rejection> {
    let (record, metadata) = permitted(kv, context, *evidence)?;
    if current(kv, &record).doubt.is_none() {
        return reject(RejectionCode::InvalidState, Rule::R26, "evidence", "has no doubtful match");
    }
    let outcome = enter(kv, context, metadata, reason)?;
    filing::update(kv, *evidence, |it| {
        (it.filing.doubt, it.filing.candidates, it.is_settled) = (None, Vec::new(), true);
    });
    Ok(outcome)
}

fn decline_hold(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    DeclineHold { evidence, reason }: &DeclineHold,
) -> Result<Outcome, Rejection> {
    let (record, metadata) = permitted(kv, context, *evidence)?;
    if !current(kv, &record).hold_undecided {
        let reason =
            "waits for no decision: it is not marked as important, is held, or was decided before";
        return reject(RejectionCode::InvalidState, Rule::R11, "evidence", reason);
    }
    let outcome = enter(kv, context, metadata, reason)?;
    filing::update(kv, *evidence, |it| it.filing.hold_undecided = false);
    Ok(outcome)
}

fn enter(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,

    mut metadata: EvidenceMetadata,
    reason: &str,
) -> Result<Outcome, Rejection> {
    check_reason(reason)?;
    metadata.reason = Some(reason.to_owned());
    let parameters = Parameters::default().with(ParameterKey::Reason, reason);
    context.save(kv, parameters, Record::Evidence(metadata))
}

pub(crate) fn doubtful_matches(
    kv: &impl KvRead,
    _now: Timestamp,
    after: Option<&str>,
    wanted: usize,
) -> Result<Vec<Candidate<Task>>, Rejection> {
    // Every reader of the evidence sees the task, so it names no classified case.
    let describe = |id: &String| {
        let case = filing::rule(kv, id).and_then(|it| find_case(kv, &it.line.case));
        let case = case.filter(|it| it.classification == Classification::Ordinary);
        case.map_or_else(|| id.clone(), |it| format!("{} ({id})", it.id))
    };
    list(kv, Waiting::Match, after, wanted, |mut task, record| {
        let filing = current(kv, record);
        task.causes = vec![filing.doubt?.to_string()];
        task.detail = filing.candidates.iter().map(describe).collect::<Vec<_>>().join(", ");
        Some(task)
    })
}

pub(crate) fn undecided_holds(
    kv: &impl KvRead,
    _now: Timestamp,
    after: Option<&str>,
    wanted: usize,
) -> Result<Vec<Candidate<Task>>, Rejection> {
    list(kv, Waiting::Hold, after, wanted, |task, record| {
        current(kv, record).hold_undecided.then_some(task)
    })
}

/// While a request waits for its second person, the evidence is on the other list.
pub(crate) fn officer_conflicts(
    kv: &impl KvRead,
    after: Option<&str>,
    wanted: usize,
) -> Result<Vec<Candidate<Task>>, Rejection> {
    list(kv, Waiting::Conflict, after, wanted, |mut task, record| {
        let found = corrections::report(kv, record);
        let agency = task.org_unit.as_ref().map(|it| agency_of(kv, it));
        let name = |number: &String| match holder_of(kv, number) {
            Some(it) if agency == Some(agency_of(kv, &it.org_unit)) => {
                format!("{} {number}", it.id)
            }
            _ => number.clone(),
        };
        task.detail = format!(
            "{} was issued to {}, but names {}",
            record.descriptor.recorder.as_ref()?,
            Vec::from_iter(found.person.iter().chain(&found.officer).cloned()).join(" "),
            Vec::from_iter(found.conflicting.iter().map(name)).join(", "),
        );
        task.person = found.person;
        found.pending.is_none().then_some(task)
    })
}

pub(crate) fn requested_attributions(
    kv: &impl KvRead,
    after: Option<&str>,
    wanted: usize,
) -> Result<Vec<Candidate<Task>>, Rejection> {
    list(kv, Waiting::Attribution, after, wanted, |mut task, record| {
        let found = corrections::report(kv, record);
        let pending = found.pending?;
        task.detail = match found.person {
            Some(it) if it == pending.person => format!("confirm {it}"),
            Some(it) => format!("from {it} to {}", pending.person),
            None => format!("to {}", pending.person),
        };
        (task.person, task.time) = (Some(pending.requested.actor), Some(pending.requested.at));
        Some(task)
    })
}

fn list(
    kv: &impl KvRead,
    list: Waiting,
    after: Option<&str>,
    wanted: usize,
    complete: impl Fn(Task, &EvidenceRecord) -> Option<Task>,
) -> Result<Vec<Candidate<Task>>, Rejection> {
    let after = after.map(|it| it.parse().or_else(|_| invalid_position())).transpose()?;
    let candidate = |id: EvidenceId| Candidate {
        position: id.to_string(),
        record: sealed(kv, id).and_then(|it| complete(of_evidence(kv, &it), &it)),
    };
    Ok(filing::waiting(kv, list, after, wanted).into_iter().map(candidate).collect())
}
