//! The steps of the editors. Repeating one changes nothing.

use custos_core::{
    CustodyEvent, EvidenceId, EvidenceRecord, ParameterKey, Parameters, Rejection, RejectionCode,
    Rule,
    derived::{DerivedKind, Job, JobKind, JobState},
    media::Format,
    records::{Grant, GrantScope, GrantState, Record, RecordKind},
    redaction::{Draft, Redaction, RedactionState as State, RedactionStep, TIME_MS_MAX},
};

use super::{allowed_reasons, check_editor, find, jobs, of_grant, parameters, plan_of, plan_tag};
use crate::{
    Kv, KvRead, Outcome,
    apply::{
        checks::{check_count, check_reason, reject},
        context::{CommandContext, find_grant, known, only},
    },
    derived::{AdvanceRedaction, DerivedOutcome, StartRedaction, files, jobs::applies},
    evidence::inspections,
    maintenance::PROTOCOL_3,
    standing::judging,
    stored::{cluster, derived::original_of, redactions},
};

/// Most redactions of one item.
const REDACTIONS_MAX: usize = 100;
const EDITORS_MAX: usize = 32;

pub(crate) fn start(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    &StartRedaction { original, start_ms, end_ms, ref grant }: &StartRedaction,
) -> Result<Outcome, Rejection> {
    let record = check_editor(kv, &context.principal, context.now, original)?;
    let has_picture = applies(kv, &record, JobKind::Pictures);
    if !has_picture && !record.is_audio_visual() {
        let reason = "is neither a recording nor a photo, so it cannot be redacted";
        return reject(RejectionCode::InvalidValue, Rule::R2, "evidence", reason);
    }
    let application = grant.as_deref().map(|id| pending(kv, original, id)).transpose()?;
    let (start_ms, end_ms) = match application.as_ref().and_then(|it| part_of(kv, it)) {
        Some(part) if (start_ms, end_ms) == (0, None) => part,
        _ => (start_ms, end_ms),
    };
    let end_ms = check_part(kv, &record, start_ms, end_ms)?;
    let (name, others) =
        (context.principal.name().to_owned(), redactions::of_original(kv, original));
    let mut own = others.iter().filter(|it| it.state.is_editable() && it.editors.contains(&name));
    if let Some(same) =
        own.find(|it| (it.start_ms, it.end_ms, &it.grant) == (start_ms, end_ms, grant))
    {
        return Ok(outcome(same));
    }
    application.iter().try_for_each(|it| check_unanswered(kv, it))?;
    check_count("redactions", others.len() + 1, REDACTIONS_MAX)?;
    super::older::close(kv);
    let redaction = Redaction {
        id: redactions::next_id(kv),
        original,
        start_ms,
        end_ms,
        state: State::Draft,
        revision: 0,
        grant: grant.clone(),
        editors: vec![name],
        detection: has_picture.then(|| Job::queued(JobKind::Detection)),
        proposals: None,
        rendering: None,
        copy: None,
        watched_by: Vec::new(),
        returned: None,
        released: None,
        release_index: None,
    };
    enter(kv, context, &redaction, CustodyEvent::RedactionStarted, parameters(&redaction));
    let outcome = outcome(&redaction);
    jobs::save(kv, context, redaction);
    Ok(outcome)
}

/// Returns the part that an application is for: that of its last redaction, or else of its clip.
fn part_of(kv: &impl KvRead, grant: &Grant) -> Option<(u64, Option<u64>)> {
    let earlier = of_grant(kv, grant).filter(|_| judging::applies(kv));
    let clip = grant.clip.as_ref().map(|it| (it.start_ms, Some(it.end_ms)));
    earlier.map(|it| (it.start_ms, it.end_ms)).or(clip)
}

/// Returns the end, or `None` if that is the end of the original.
fn check_part(
    kv: &impl KvRead,
    record: &EvidenceRecord,
    start_ms: u64,
    end_ms: Option<u64>,
) -> Result<Option<u64>, Rejection> {
    let file = inspections::current(kv, record).properties.filter(|it| !it.incomplete);
    // The duration of a stream leaves out a long gap in its picture, which the editor shows.
    let is_stream = |it| matches!(it, Format::MpegTs | Format::MpegPs | Format::Dav);
    let file = file.filter(|it| !is_stream(it.container) || cluster::protocol(kv) < PROTOCOL_3);
    let unknown = if record.is_audio_visual() { TIME_MS_MAX } else { 0 };
    let length = file.and_then(|it| it.duration_ms).unwrap_or(unknown).min(TIME_MS_MAX);
    if start_ms >= length.max(1) {
        let reason = format!("is {start_ms}, but the original ends at {length} ms");
        return reject(RejectionCode::OutOfRange, Rule::R19, "start_ms", reason);
    }
    if end_ms.is_some_and(|it| it <= start_ms) {
        return reject(RejectionCode::OutOfRange, Rule::R19, "end_ms", "must be after the start");
    }
    Ok(end_ms.filter(|it| *it <= length))
}

/// Returns a pending application for the original alone, or for one of its derived files.
fn pending(kv: &impl KvRead, original: EvidenceId, id: &str) -> Result<Grant, Rejection> {
    let grant = known(find_grant(kv, id), Rule::R27, "grant", RecordKind::Grant, id)?;
    let reason = if only(&grant.evidence).map(|it| original_of(kv, it)) != Some(original) {
        format!("{id} is not for {original} alone; enter one application for each redacted copy")
    } else if grant.state != GrantState::Pending {
        format!("{id} is already {}; enter a new application", grant.state)
    } else {
        return Ok(grant);
    };
    reject(RejectionCode::InvalidReference, Rule::R27, "grant", reason)
}

fn check_unanswered(kv: &impl KvRead, grant: &Grant) -> Result<(), Rejection> {
    let Some(other) = of_grant(kv, grant).filter(|it| it.state.is_open()) else { return Ok(()) };
    let reason =
        format!("{} has the redaction {}; continue or cancel that one", grant.id, other.id);
    reject(RejectionCode::InvalidReference, Rule::R27, "grant", reason)
}

pub(crate) fn advance(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    AdvanceRedaction { redaction, step }: &AdvanceRedaction,
) -> Result<Outcome, Rejection> {
    let mut redaction = find(kv, redaction)?;
    check_editor(kv, &context.principal, context.now, redaction.original)?;
    let it = &mut redaction;
    match step {
        RedactionStep::Save { draft, revision } => save(kv, context, it, draft, *revision)?,
        RedactionStep::Detect => {
            check_editable(it)?;
            if let Some(job) = it.detection.as_mut().filter(|job| job.state == JobState::Failed) {
                *job = Job::queued(job.kind);
            }
        }
        RedactionStep::Render { revision } => render(kv, context, it, *revision)?,
        RedactionStep::Submit { grant, revision } => {
            submit(kv, context, it, grant.as_ref(), *revision)?;
        }
        RedactionStep::Return { reason } => send_back(kv, context, it, reason)?,
        RedactionStep::Cancel { reason } => cancel(kv, context, it, reason)?,
    }
    let outcome = outcome(&redaction);
    jobs::save(kv, context, redaction);
    Ok(outcome)
}

/// Drafts change every few seconds, so the custody log has only those that are rendered.
fn save(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    redaction: &mut Redaction,
    draft: &Draft,
    revision: Option<u64>,
) -> Result<(), Rejection> {
    check_editable(redaction)?;
    draft.check()?;
    let before = redactions::draft(kv, &redaction.id);
    if before == *draft {
        return Ok(());
    }
    check_revision(redaction, revision)?;
    add_editor(context, redaction)?;
    redaction.revision += 1;
    if before.plan(redaction) != draft.plan(redaction) {
        (redaction.state, redaction.rendering, redaction.copy) = (State::Draft, None, None);
        redaction.watched_by.clear();
    }
    redactions::save_draft(kv, &redaction.id, draft);
    Ok(())
}

fn render(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    redaction: &mut Redaction,
    revision: Option<u64>,
) -> Result<(), Rejection> {
    check_editable(redaction)?;
    check_revision(redaction, revision)?;
    if redaction.state != State::Draft {
        return Ok(());
    }
    let (plan, allowed) = (plan_of(kv, redaction), allowed_reasons(kv));
    if let Some(it) = plan.masks.iter().map(|it| it.reason).find(|it| !allowed.contains(it)) {
        let reason = format!("is {it} for a mask, but the policy has {} off", it.setting());
        return reject(RejectionCode::PolicyNotAllowed, Rule::R19, "reason", reason);
    }
    files::check_room(kv, redaction.original, DerivedKind::RedactedCopy)?;
    redaction.state = State::Rendering;
    redaction.rendering = Some(Job::queued(JobKind::Redaction));
    let parameters = parameters(redaction)
        .with(ParameterKey::Count, plan.masks.len())
        .with(ParameterKey::Tag, plan_tag(&plan));
    enter(kv, context, redaction, CustodyEvent::RedactedCopyRequested, parameters);
    Ok(())
}

fn submit(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    redaction: &mut Redaction,
    named: Option<&String>,
    revision: Option<u64>,
) -> Result<(), Rejection> {
    check_revision(redaction, revision)?;
    let Some(id) = redaction.grant.as_ref().or(named).cloned() else {
        let reason = "is required, because the redaction was started without an application";
        return reject(RejectionCode::FieldRequired, Rule::R27, "grant", reason);
    };
    if named.is_some_and(|it| *it != id) {
        let reason = format!("must be {id}, which {} answers", redaction.id);
        return reject(RejectionCode::InvalidReference, Rule::R27, "grant", reason);
    }
    let copy = match (redaction.state, &redaction.copy) {
        (State::Submitted, _) => return Ok(()),
        (State::Rendered, Some(copy)) => copy.id,
        _ => return wrong_state(redaction, "only a rendered copy can be submitted"),
    };
    let grant = pending(kv, redaction.original, &id)?;
    if redaction.grant.is_none() {
        check_unanswered(kv, &grant)?;
    }
    add_editor(context, redaction)?;
    (redaction.state, redaction.grant) = (State::Submitted, Some(id));
    let scope = grant.scope.min(GrantScope::Copy);
    let narrowed = Grant { evidence: vec![copy], range: None, clip: None, scope, ..grant };
    let parameters =
        parameters(redaction).with(ParameterKey::Scope, scope).with(ParameterKey::Evidence, copy);
    context.save_part(
        kv,
        CustodyEvent::RedactedCopySubmitted,
        parameters,
        Record::Grant(narrowed),
        0,
    );
    Ok(())
}

fn send_back(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    redaction: &mut Redaction,
    reason: &str,
) -> Result<(), Rejection> {
    check_reason(reason)?;
    let is_repeated = redaction.returned.as_ref().is_some_and(|it| it.reason == reason);
    match redaction.state {
        State::Submitted => {}
        State::Rendered if is_repeated => return Ok(()),
        _ => return wrong_state(redaction, "only a submitted copy can be sent back"),
    }
    (redaction.state, redaction.returned) = (State::Rendered, Some(context.attribution(reason)));
    let parameters = parameters(redaction).with(ParameterKey::Reason, reason);
    enter(kv, context, redaction, CustodyEvent::RedactedCopyReturned, parameters);
    Ok(())
}

fn cancel(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    redaction: &mut Redaction,
    reason: &str,
) -> Result<(), Rejection> {
    check_reason(reason)?;
    match redaction.state {
        State::Cancelled => return Ok(()),
        State::Released | State::Answered => return wrong_state(redaction, "revoke its grant"),
        _ => redaction.state = State::Cancelled,
    }
    let parameters = parameters(redaction).with(ParameterKey::Reason, reason);
    enter(kv, context, redaction, CustodyEvent::RedactionCancelled, parameters);
    Ok(())
}

fn add_editor(context: &CommandContext<'_>, redaction: &mut Redaction) -> Result<(), Rejection> {
    let name = context.principal.name().to_owned();
    if !redaction.editors.contains(&name) {
        redaction.editors.push(name);
    }
    check_count("editors", redaction.editors.len(), EDITORS_MAX)
}

fn check_editable(redaction: &Redaction) -> Result<(), Rejection> {
    match redaction.state {
        state if state.is_editable() => Ok(()),
        State::Submitted => wrong_state(redaction, "send it back before you change it"),
        _ => wrong_state(redaction, "start a new one"),
    }
}

fn check_revision(redaction: &Redaction, expected: Option<u64>) -> Result<(), Rejection> {
    let Some(expected) = expected.filter(|it| *it != redaction.revision) else { return Ok(()) };
    let reason =
        format!("is {expected}, but the masks are at {}; read them again", redaction.revision);
    reject(RejectionCode::RevisionMismatch, Rule::I6, "revision", reason)
}

fn wrong_state(Redaction { id, state, .. }: &Redaction, advice: &str) -> Result<(), Rejection> {
    let reason = format!("{id} has the state {state}; {advice}");
    reject(RejectionCode::InvalidState, Rule::R19, "redaction", reason)
}

fn enter(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    it: &Redaction,
    event: CustodyEvent,
    parameters: Parameters,
) {
    context.enter(kv, event, Some(it.original), None, parameters, 0);
}

fn outcome(redaction: &Redaction) -> Outcome {
    let redaction = Some(redaction.clone());
    Outcome::Derived(Box::new(DerivedOutcome { redaction, ..DerivedOutcome::default() }))
}
