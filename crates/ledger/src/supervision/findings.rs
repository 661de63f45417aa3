//! Findings of reviewers, from their opening to their end (rules R16, R23).

use custos_core::{
    CustodyEvent, ParameterKey, Parameters, Rejection, RejectionCode, Role, Rule,
    records::{
        Classification, CloseFinding, CreateFinding, Person, Record, RecordKind, ReplyToFinding,
        ReviewFinding, ReviewTag,
    },
};

use super::reviews;
use crate::{
    Kv, KvRead, Outcome,
    access::{
        permissions::{Permission, PermissionScope},
        principal::Principal,
        registers,
    },
    apply::{
        checks::{REASON_BYTES_MAX, check_reason, check_text, reject},
        context::{
            CommandContext, agency_of, effective_classification, find_case, find_finding,
            find_person, find_unit, known, known_case, metadata_of, sealed,
        },
        dispatch::{RecordsContext, handlers},
    },
    cases::recordings,
    catalogue::officers_of,
    evidence::metadata::check_position,
    stored::{
        evidence::{self, EvidenceLifecycle},
        records::{
            record_index::{self, SecondaryIndex},
            revisions,
        },
    },
};

handlers! {
    CreateFinding => create,
    ReplyToFinding => reply,
    CloseFinding => close,
}

/// Longest period for a correction.
pub(crate) const CORRECTION_DAYS_MAX: u32 = 366;
/// Most replies to a finding, and most of one person, so that nobody can use up those of others.
const REPLIES_MAX: usize = 32;
const OWN_REPLIES_MAX: usize = 8;
/// Findings that rise with one step of the clock.
const ESCALATIONS_MAX: usize = 256;

fn create(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    request: &CreateFinding,
) -> Result<Outcome, Rejection> {
    let finding = new(kv, context, request, Vec::new())?;
    Ok(open(kv, context, context.event, finding, 0))
}

/// Checks a request, and returns the finding without saving it.
pub(crate) fn new(
    kv: &impl KvRead,
    context: &RecordsContext<'_>,
    request: &CreateFinding,
    tags: Vec<ReviewTag>,
) -> Result<ReviewFinding, Rejection> {
    let invalid =
        |field, reason: &str| Rejection::new(RejectionCode::InvalidValue, Rule::R16, field, reason);
    let (org_unit, case, officers, record) = match (request.evidence, &request.case) {
        (Some(id), None) => {
            let record = sealed(kv, id)?;
            let metadata = metadata_of(kv, &record);
            let officers = officers_of(kv, &record, &metadata);
            let case = metadata.case.as_deref().and_then(|it| find_case(kv, it));
            (metadata.org_unit, case, officers, Some(record))
        }
        (None, Some(id)) => {
            let case = known_case(kv, id)?;
            (Some(case.org_unit.clone()), Some(case.clone()), case.officers, None)
        }
        _ => return Err(invalid("evidence", "name either evidence or a case")),
    };
    context.check_permission(kv, org_unit.as_deref())?;
    reviews::check_other_unit(kv, &context.principal, org_unit.as_ref())?;
    let mut finding = ReviewFinding {
        id: revisions::next_id(kv, RecordKind::Finding),
        evidence: request.evidence,
        position_ms: request.position_ms,
        case: case.as_ref().map(|it| it.id.clone()),
        org_unit: String::new(),
        officers,
        classification: Classification::Ordinary,
        rule: request.rule,
        tags,
        opened: context.attribution(&request.text),
        responsible: String::new(),
        due: request
            .due
            .unwrap_or(context.now.plus_days(context.policy.supervision.correction_days)),
        replies: Vec::new(),
        escalated_to: None,
        escalate_at: None,
        closed: None,
    };
    let classification = classification_of(kv, &finding);
    context.principal.check_cleared(classification)?;
    finding.classification = classification;
    check_text(Rule::R16, "text", &request.text, REASON_BYTES_MAX)?;
    match (&record, request.position_ms) {
        (Some(record), position) => check_position(kv, record, position)?,
        (None, Some(_)) => return Err(invalid("position_ms", "requires evidence")),
        (None, None) => {}
    }
    if !request.rule.name().starts_with('R') {
        return Err(invalid("rule", "must be a records rule, such as R5"));
    }
    let latest = context.now.plus_days(CORRECTION_DAYS_MAX);
    if finding.due <= context.now || finding.due > latest {
        let reason =
            format!("is {}; must be after {} and at most {latest}", finding.due, context.now);
        return reject(RejectionCode::OutOfRange, Rule::R16, "due", reason);
    }
    let can_answer = |it: &Person| {
        it.active
            && it.clearance >= classification
            && !matches!(it.role, Role::Auxiliary | Role::Integration | Role::Administrator)
            && org_unit
                .as_ref()
                .is_none_or(|unit| agency_of(kv, unit) == agency_of(kv, &it.org_unit))
    };
    let responsible = match &request.responsible {
        Some(name) => find_person(kv, name).filter(can_answer).ok_or_else(|| {
            let reason = format!(
                "{name:?} is not an active person of the agency who may sign and read the finding"
            );
            Rejection::new(RejectionCode::InvalidReference, Rule::R16, "responsible", reason)
        }),
        None => {
            let officers = finding.officers.iter().filter_map(|it| registers::holder_of(kv, it));
            let custodian = case.and_then(|it| find_person(kv, &it.custodian));
            officers.chain(custodian).find(can_answer).ok_or_else(|| {
                let reason = "is required, because no officer or custodian can answer for it";
                Rejection::new(RejectionCode::FieldRequired, Rule::R16, "responsible", reason)
            })
        }
    }?;
    finding.org_unit = org_unit.unwrap_or(responsible.org_unit);
    finding.responsible = responsible.id;
    finding.escalate_at = Some(finding.due);
    Ok(finding)
}

/// Saves a new finding as entry `part` of the command.
pub(crate) fn open(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    action: CustodyEvent,
    finding: ReviewFinding,
    part: u32,
) -> Outcome {
    let parameters = Parameters::default()
        .with(ParameterKey::Rule, finding.rule)
        .with(ParameterKey::Person, &finding.responsible)
        .with(ParameterKey::Until, finding.due)
        .with(ParameterKey::Reason, &finding.opened.reason);
    context.save_part(kv, action, parameters, Record::Finding(finding), part)
}

fn reply(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    ReplyToFinding { finding: id, text }: &ReplyToFinding,
) -> Result<Outcome, Rejection> {
    let mut finding = open_finding(kv, &context.principal, id)?;
    if concerns(kv, &context.principal, &finding) {
        context.waive_permission();
    } else {
        context.check_permission(kv, Some(&finding.org_unit))?;
    }
    check_text(Rule::R16, "text", text, REASON_BYTES_MAX)?;
    let own = finding.replies.iter().filter(|it| it.actor == context.principal.name());
    if finding.replies.len() >= REPLIES_MAX || own.count() >= OWN_REPLIES_MAX {
        let reason = format!(
            "a finding has at most {REPLIES_MAX} replies, and {OWN_REPLIES_MAX} of one person"
        );
        return reject(RejectionCode::LimitExceeded, Rule::I10, "text", reason);
    }
    finding.replies.push(context.attribution(text));
    let parameters = Parameters::default().with(ParameterKey::Reason, text);
    context.save(kv, parameters, Record::Finding(finding))
}

fn close(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    CloseFinding { finding: id, reason }: &CloseFinding,
) -> Result<Outcome, Rejection> {
    let mut finding = open_finding(kv, &context.principal, id)?;
    if concerns(kv, &context.principal, &finding) {
        let reason =
            format!("{id} concerns {}; another person must close it", context.principal.name());
        return reject(RejectionCode::SelfApproval, Rule::R16, "actor", reason);
    }
    context.check_permission(kv, Some(&finding.org_unit))?;
    let Principal { org_unit: own, .. } = &context.principal;
    let is_assessed =
        context.principal.role() == Role::UnitHead && own.as_ref() == Some(&finding.org_unit);
    if is_assessed && finding.opened.role != Role::UnitHead {
        let reason = format!(
            "{id} comes from a check of the own unit; a reviewer or the unit above must close it"
        );
        return reject(RejectionCode::SelfApproval, Rule::R16, "actor", reason);
    }
    if let Some(unit) = &finding.escalated_to
        && context.check_permission(kv, Some(unit)).is_err()
    {
        let reason = format!("{id} is overdue and has risen to unit {unit}, which must close it");
        return reject(RejectionCode::OutsideScope, Rule::R16, "finding", reason);
    }
    check_reason(reason)?;
    let parameters = Parameters::default()
        .with_all(
            ParameterKey::OverdueSince,
            finding.is_overdue(context.now).then_some(finding.due),
        )
        .with(ParameterKey::Reason, reason);
    (finding.closed, finding.escalate_at) = (Some(context.attribution(reason)), None);
    let explained = recordings::explained_by(&finding);
    let outcome = context.save(kv, parameters, Record::Finding(finding))?;
    if let Some(segment) = explained {
        recordings::explain(kv, segment);
    }
    Ok(outcome)
}

/// Raises overdue findings by one unit. In an agency, which has no unit above it, they stay.
pub(crate) fn escalate(kv: &mut impl Kv, context: &CommandContext<'_>) {
    let next = record_index::page(kv, &SecondaryIndex::FindingsToEscalate, None, ESCALATIONS_MAX);
    // Part 0 can be the entry about a step of the clock.
    for (part, (position, id)) in (1..).zip(next) {
        let is_due = record_index::time_of(&position).is_some_and(|it| it < context.now);
        let Some(mut finding) = is_due.then(|| find_finding(kv, &id)).flatten() else { return };
        let parent = |unit: &str| find_unit(kv, unit).and_then(|it| it.parent);
        let current = finding.escalated_to.take().unwrap_or(finding.org_unit.clone());
        let above = parent(&current).unwrap_or(current);
        let again = context.now.plus_days(context.policy.supervision.correction_days);
        finding.escalate_at = parent(&above).map(|_| again);
        let parameters = Parameters::default()
            .with(ParameterKey::OrgUnit, &above)
            .with(ParameterKey::OverdueSince, finding.due);
        finding.escalated_to = Some(above);
        let action = CustodyEvent::FindingEscalated;
        context.save_part(kv, action, parameters, Record::Finding(finding), part);
    }
}

fn open_finding(
    kv: &impl KvRead,
    principal: &Principal<'_>,
    id: &str,
) -> Result<ReviewFinding, Rejection> {
    let finding = known(find_finding(kv, id), Rule::R16, "finding", RecordKind::Finding, id)?;
    check_reader(kv, principal, &finding)?;
    match finding.closed {
        Some(_) => {
            reject(RejectionCode::InvalidState, Rule::R16, "finding", format!("{id} is closed"))
        }
        None => Ok(finding),
    }
}

/// A finding is read by supervisors and by the people whom it concerns, with the clearance.
pub(crate) fn check_reader(
    kv: &impl KvRead,
    principal: &Principal<'_>,
    finding: &ReviewFinding,
) -> Result<(), Rejection> {
    let supervises = principal.check(kv, Permission::Supervise, Some(&finding.org_unit));
    if supervises.is_err() && !concerns(kv, principal, finding) {
        return supervises;
    }
    principal.check_cleared(clearance_for(kv, finding))
}

/// Returns the clearance that the reader of a finding needs.
pub fn clearance_for(kv: &impl KvRead, finding: &ReviewFinding) -> Classification {
    // Otherwise a custodian could hide a finding by classifying its evidence.
    match classification_of(kv, finding) {
        Classification::StateSecret => Classification::StateSecret,
        current => current.min(finding.classification),
    }
}

fn classification_of(kv: &impl KvRead, finding: &ReviewFinding) -> Classification {
    let of_evidence = finding.evidence.and_then(|id| match evidence::load(kv, id)? {
        EvidenceLifecycle::Sealed(it) => Some(effective_classification(kv, &metadata_of(kv, &it))),
        EvidenceLifecycle::Destroyed(it) => Some(it.classification),
        _ => None,
    });
    let case = finding.case.as_deref().and_then(|it| find_case(kv, it));
    of_evidence.max(case.map(|it| it.classification)).unwrap_or(Classification::Ordinary)
}

fn concerns(kv: &impl KvRead, principal: &Principal<'_>, finding: &ReviewFinding) -> bool {
    principal.person.as_ref().is_some_and(|it| it.id == finding.responsible)
        || is_among(kv, principal, &finding.officers)
}

/// Whether the actor has one of the certificate numbers.
pub(crate) fn is_among(kv: &impl KvRead, principal: &Principal<'_>, officers: &[String]) -> bool {
    numbers_of(kv, principal).iter().any(|it| officers.contains(it))
}

/// Supervisors can have been officers before, so their earlier numbers count too.
pub(crate) fn numbers_of(kv: &impl KvRead, principal: &Principal<'_>) -> Vec<String> {
    let Some(person) = &principal.person else { return Vec::new() };
    let mut numbers = Vec::from_iter(person.certificate_no.clone());
    if Permission::Review.scope(person.role) != PermissionScope::Nothing {
        for earlier in revisions::history(kv, RecordKind::Person, &person.id, 0, usize::MAX) {
            if let Record::Person(it) = earlier.record {
                numbers.extend(it.certificate_no);
            }
        }
    }
    numbers
}
