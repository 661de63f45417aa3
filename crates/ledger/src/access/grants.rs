//! Grants: permissions to view, copy or take out evidence (rules R18, R27). `evidence/views.rs` has their
//! use, and `standing/` decides whether an approval still covers it.

use custos_core::{
    ParameterKey, Parameters, Rejection, RejectionCode, Rule, Timestamp,
    limits::{ARRIVAL_DAYS_MAX, CLIP_RANGES_MAX},
    records::{
        ApproveGrant, ByteRange, CreateGrant, DenyGrant, Grant, GrantState, Record,
        RecordGrantArrival, RecordKind, RevokeGrant,
    },
    reference::ReferenceKind,
};

use super::{permissions::Permission, principal::Principal, reading::Reader, standing::judging};
use crate::{
    Kv, KvRead, Outcome,
    apply::{
        checks::{
            ID_BYTES_MAX, REASON_BYTES_MAX, TITLE_BYTES_MAX, check_count, check_optional,
            check_reason, check_text, reject, within,
        },
        context::{
            CommandContext, content, effective_classification, find_case, find_grant, known,
            known_case, metadata_of, original,
        },
        dispatch::{RecordsContext, handlers},
        no_such_evidence,
    },
    redaction::release,
    references,
    stored::{records::revisions, retention::clock::Clock},
};

handlers! {
    CreateGrant => create(clock),
    ApproveGrant => approve(clock),
    RecordGrantArrival => record_arrival,
    DenyGrant => deny,
    RevokeGrant => revoke,
}

/// Most evidence items of a grant.
const ITEMS_MAX: usize = 64;
/// Most uses of a grant.
const USES_MAX: u32 = 1000;

fn create(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    clock: &Clock,
    request: &CreateGrant,
) -> Result<Outcome, Rejection> {
    context.check_permission(kv, context.principal.org_unit.as_deref())?;
    check_text(Rule::R18, "purpose", &request.purpose, REASON_BYTES_MAX)?;
    super::reserved::check_purpose(kv, &request.purpose)?;
    if let Some(party) = &request.external_party {
        check_text(Rule::R26, "name", &party.name, TITLE_BYTES_MAX)
            .and_then(|()| check_text(Rule::R26, "relationship", &party.relationship, ID_BYTES_MAX))
            .and_then(|()| check_optional("contact", party.contact.as_deref(), TITLE_BYTES_MAX))
            .map_err(within("external_party"))?;
    }
    let org_unit = check_subject(kv, context, request)?;
    if let Some(until) = request.requested_until.filter(|it| clock.deadline(*it) <= context.now) {
        let reason = format!("is {until}; must be in the future");
        return reject(RejectionCode::OutOfRange, Rule::R18, "requested_until", reason);
    }
    let grant = Grant {
        id: revisions::next_id(kv, RecordKind::Grant),
        holder: context.principal.name().to_owned(),
        external_party: request.external_party.clone(),
        scope: request.scope,
        evidence: request.evidence.clone(),
        case: request.case.clone(),
        range: request.range,
        clip: request.clip.clone(),
        requested_until: request.requested_until,
        purpose: request.purpose.clone(),
        org_unit,
        applied: context.attribution(&request.purpose),
        response_due: context.now.plus_days(context.policy.response_days),
        state: GrantState::Pending,
        decided: None,
        revoked: None,
        valid_until: None,
        max_uses: 0,
        uses: 0,
    };
    let count = Some(request.evidence.len()).filter(|_| request.case.is_none());
    let parameters = Parameters::default()
        .with(ParameterKey::Scope, request.scope)
        .with_all(ParameterKey::Case, request.case.as_ref())
        .with_all(ParameterKey::Count, count)
        .with(ParameterKey::Purpose, &request.purpose);
    context.save(kv, parameters, Record::Grant(grant))
}

/// The deadline keeps its length, so it never becomes later than it was at first.
fn record_arrival(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    RecordGrantArrival { grant: id, arrived_at }: &RecordGrantArrival,
) -> Result<Outcome, Rejection> {
    let grant = known(find_grant(kv, id), Rule::R18, "grant", RecordKind::Grant, id)?;
    context.check_permission(kv, grant.org_unit.as_deref())?;
    if grant.holder != context.principal.name() {
        context.principal.check(kv, Permission::Revoke, grant.org_unit.as_deref())?;
        Reader::new(kv, context.principal.actor)?
            .check_record(kv, &Record::Grant(grant.clone()))?;
    }
    check_state(&grant, &[GrantState::Pending])?;
    let entered = grant.applied.at;
    if *arrived_at > entered || arrived_at.plus_days(ARRIVAL_DAYS_MAX) < entered {
        let reason = format!(
            "is {arrived_at}; must be within {ARRIVAL_DAYS_MAX} days before {entered}, when the \
             application was entered"
        );
        return reject(RejectionCode::OutOfRange, Rule::R27, "arrived_at", reason);
    }
    let first_due =
        match revisions::history(kv, RecordKind::Grant, id, 0, 1).pop().map(|it| it.record) {
            Some(Record::Grant(first)) => first.response_due,
            _ => unreachable!("a grant has a first revision"),
        };
    let waited_ms = entered.as_millis() - arrived_at.as_millis();
    let response_due = Timestamp::from_millis(first_due.as_millis() - waited_ms);
    let parameters = Parameters::default()
        .with(ParameterKey::Since, arrived_at)
        .with(ParameterKey::PreviousUntil, grant.response_due)
        .with(ParameterKey::Until, response_due);
    context.save(kv, parameters, Record::Grant(Grant { response_due, ..grant }))
}

/// Checks the requested evidence or case, and returns its unit. All evidence must belong to one
/// unit of the applicant's agency, so that one unit head decides.
fn check_subject(
    kv: &impl KvRead,
    context: &CommandContext<'_>,
    request: &CreateGrant,
) -> Result<Option<String>, Rejection> {
    let count = request.evidence.len();
    if request.evidence.is_empty() == request.case.is_none() {
        let reason = "or a case is required, but not both";
        return reject(RejectionCode::InvalidValue, Rule::R18, "evidence", reason);
    }
    if count > ITEMS_MAX {
        let reason = format!("has {count} items; must have at most {ITEMS_MAX}");
        return reject(RejectionCode::TooManyItems, Rule::R18, "evidence", reason);
    }
    if judging::applies(kv) {
        check_known_to_applicant(kv, &context.principal, request)?;
    }
    if let Some(range) = request.range {
        check_ranges(kv, request, "range", &[range])?;
    }
    if let Some(clip) = &request.clip {
        if request.range.is_some() || clip.ranges.is_empty() || clip.start_ms >= clip.end_ms {
            let reason = "must end after its start, have byte ranges, and excludes `range`";
            return reject(RejectionCode::InvalidValue, Rule::R18, "clip", reason);
        }
        check_count("clip", clip.ranges.len(), CLIP_RANGES_MAX)?;
        check_ranges(kv, request, "clip", &clip.ranges)?;
    }
    if let Some(case) = &request.case {
        let case = known_case(kv, case)?;
        context.principal.check_agency(kv, "case", Some(&case.org_unit))?;
        return Ok(Some(case.org_unit));
    }
    let mut units: Vec<Option<String>> = Vec::new();
    for id in &request.evidence {
        let org_unit = metadata_of(kv, &original(kv, *id)?).org_unit;
        context.principal.check_agency(kv, "evidence", org_unit.as_deref())?;
        units.push(org_unit);
    }
    units.dedup();
    match units.pop() {
        Some(org_unit) if units.is_empty() => Ok(org_unit),
        _ => {
            let reason = "belongs to several units; request a grant for each unit";
            reject(RejectionCode::InvalidReference, Rule::R23, "evidence", reason)
        }
    }
}

/// Rejects what is above the clearance of the applicant exactly as if it did not exist.
fn check_known_to_applicant(
    kv: &impl KvRead,
    applicant: &Principal<'_>,
    request: &CreateGrant,
) -> Result<(), Rejection> {
    if let Some(id) = &request.case {
        let case = find_case(kv, id).filter(|it| it.classification <= applicant.clearance());
        known(case, Rule::R1, "case", RecordKind::Case, id).map_err(references::suggesting(
            kv,
            ReferenceKind::Case,
            id,
        ))?;
    }
    request.evidence.iter().try_for_each(|id| {
        let classification = effective_classification(kv, &metadata_of(kv, &original(kv, *id)?));
        applicant.check_cleared(classification).map_err(|_| no_such_evidence(*id))
    })
}

fn check_ranges(
    kv: &impl KvRead,
    request: &CreateGrant,
    field: &str,
    ranges: &[ByteRange],
) -> Result<(), Rejection> {
    let [id] = request.evidence[..] else {
        let reason = "requires a single evidence item";
        return reject(RejectionCode::InvalidValue, Rule::R18, field, reason);
    };
    let size = content(kv, id)?.parts.size;
    match ranges.iter().find(|range| range.start >= range.end || range.end > size) {
        None => Ok(()),
        Some(range) => {
            let reason = format!("{}..{} is not within {size} bytes", range.start, range.end);
            reject(RejectionCode::OutOfRange, Rule::R18, field, reason)
        }
    }
}

/// Returns a grant with the actor's decision. It must be pending, unless it `is_open_again`.
fn decide(
    kv: &impl KvRead,
    context: &RecordsContext<'_>,
    id: &str,
    reason: &str,
    is_open_again: impl FnOnce(&Grant) -> bool,
) -> Result<Grant, Rejection> {
    let mut grant = known(find_grant(kv, id), Rule::R18, "grant", RecordKind::Grant, id)?;
    grant.org_unit = judging::deciding_unit(kv, &grant);
    context.check_permission(kv, grant.org_unit.as_deref())?;
    check_reason(reason)?;
    if !is_open_again(&grant) {
        check_state(&grant, &[GrantState::Pending])?;
    }
    if grant.applied.actor == context.principal.name() {
        let reason = "another person must decide about the application";
        return reject(RejectionCode::SelfApproval, Rule::I8, "actor", reason);
    }
    grant.decided = Some(context.attribution(reason));
    Ok(grant)
}

fn check_state(grant: &Grant, allowed: &[GrantState]) -> Result<(), Rejection> {
    if allowed.contains(&grant.state) {
        return Ok(());
    }
    let reason = format!("{} is already {}", grant.id, grant.state);
    reject(RejectionCode::InvalidState, Rule::R18, "grant", reason)
}

fn deny(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    DenyGrant { grant: id, reason }: &DenyGrant,
) -> Result<Outcome, Rejection> {
    let grant = Grant { state: GrantState::Denied, ..decide(kv, context, id, reason, |_| false)? };
    end(kv, context, &grant, reason)
}

fn is_suspended(kv: &impl KvRead, context: &CommandContext<'_>, grant: &Grant) -> bool {
    let judge = || judging::judge(kv, grant, context.now, context.principal.clearance(), None);
    judging::applies(kv) && grant.state == GrantState::Approved && judge().is_suspended()
}

/// A grant that is approved again keeps its end and its uses, unless the request has others.
fn approve(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    clock: &Clock,
    request: &ApproveGrant,
) -> Result<Outcome, Rejection> {
    let mut grant =
        decide(kv, context, &request.grant, &request.reason, |it| is_suspended(kv, context, it))?;
    let case = grant.case.as_deref().and_then(|case| find_case(kv, case));
    let mut classification = case.map(|case| case.classification);
    for id in &grant.evidence {
        let metadata = metadata_of(kv, &original(kv, *id)?);
        classification = classification.max(Some(effective_classification(kv, &metadata)));
    }
    classification.map_or(Ok(()), |highest| context.principal.check_cleared(highest))?;
    let redaction = release::check_approval(kv, context, &grant)?;
    let latest = context.now.plus_days(context.policy.max_grant_days);
    let requested = grant.requested_until.map(|it| clock.deadline(it));
    let requested = grant.valid_until.or(requested).map(|it| it.min(latest));
    let until = request.valid_until.map(|it| clock.deadline(it)).or(requested).unwrap_or(latest);
    if until <= context.now || until > latest {
        let reason = format!("is {until}; must be between now and {latest}");
        return reject(RejectionCode::OutOfRange, Rule::R18, "valid_until", reason);
    }
    if request.max_uses > USES_MAX {
        let reason = format!("is {}; must be at most {USES_MAX}", request.max_uses);
        return reject(RejectionCode::OutOfRange, Rule::I10, "max_uses", reason);
    }
    grant.max_uses =
        [request.max_uses, grant.max_uses].into_iter().find(|it| *it > 0).unwrap_or(USES_MAX);
    grant.valid_until = Some(until);
    grant.state = GrantState::Approved;
    let parameters = Parameters::default()
        .with(ParameterKey::Until, until)
        .with(ParameterKey::Reason, &request.reason);
    let outcome = context.save(kv, parameters, Record::Grant(grant.clone()))?;
    if let Some(redaction) = redaction {
        release::enter(kv, context, redaction, grant);
    }
    Ok(outcome)
}

fn revoke(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    RevokeGrant { grant: id, reason }: &RevokeGrant,
) -> Result<Outcome, Rejection> {
    let mut grant = known(find_grant(kv, id), Rule::R18, "grant", RecordKind::Grant, id)?;
    if is_holder(&context.principal, &grant) {
        context.waive_permission();
    } else if context.check_permission(kv, grant.org_unit.as_deref()).is_err() {
        context.check_permission(kv, judging::deciding_unit(kv, &grant).as_deref())?;
    }
    check_reason(reason)?;
    check_state(&grant, &[GrantState::Pending, GrantState::Approved])?;
    grant.state = GrantState::Revoked;
    grant.revoked = Some(context.attribution(reason));
    end(kv, context, &grant, reason)
}

/// Saves a denied or revoked grant.
fn end(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    grant: &Grant,
    reason: &str,
) -> Result<Outcome, Rejection> {
    let parameters = Parameters::default().with(ParameterKey::Reason, reason);
    let outcome = context.save(kv, parameters, Record::Grant(grant.clone()))?;
    release::withdraw(kv, context, grant);
    Ok(outcome)
}

pub(crate) fn is_holder(principal: &Principal<'_>, grant: &Grant) -> bool {
    grant.holder == principal.name() && grant.applied.role == principal.role()
}
