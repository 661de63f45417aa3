//! Who sees a redaction, its masks and its proposals, and the work list of the open ones.

use custos_core::{
    CustodyEvent, ParameterKey, Rejection, RejectionCode, Rule, Timestamp,
    derived::{DerivedKind, JobState},
    limits::PAGE_ITEMS_DEFAULT,
    records::RecordKind,
    redaction::{Draft, Redaction, RedactionDetails, RedactionPage, RedactionState},
    tasks::Task,
};

use super::{allowed_reasons, check_editor, find, jobs, parameters};
use crate::{
    Kv, KvRead, Outcome,
    access::{grants::is_holder, permissions::Permission, principal::Principal, reading::Reader},
    apply::{
        checks::reject,
        context::{CommandContext, find_grant, metadata_of, sealed},
    },
    custody,
    derived::{self, DerivedOutcome, ListRedactions, ReadProposals, ReleasedFile, files},
    evidence::views,
    query::{
        records::{Candidate, READ_MAX},
        tasks::of_evidence,
    },
    standing::judging::deciding_unit,
    stored::{
        custody::custody_log,
        derived::DerivedState,
        records::revisions,
        redactions::{self, List},
    },
};

pub(crate) fn details(
    kv: &impl KvRead,
    reader: &Reader<'_>,
    now: Timestamp,
    id: &str,
) -> Result<RedactionDetails, Rejection> {
    let (mut redaction, principal) = (find(kv, id)?, Principal::new(kv, reader.actor())?);
    let (original, record) = (redaction.original, sealed(kv, redaction.original)?);
    reader.check_evidence(kv, &record)?;
    let mut draft = redactions::draft(kv, &redaction.id);
    if views::check_whole(kv, &principal, now, original, None).is_err() {
        let plan = redaction.release_index.map(|_| draft.plan(&redaction)).unwrap_or_default();
        draft = Draft { label: plan.label, masks: plan.masks };
    }
    let (state, workers) =
        (DerivedState::load(kv, original), derived::queue::status(kv, now).workers);
    let queue = derived::jobs::describe(kv, &record, &state, &workers, now);
    for queued in queue.into_iter().filter(|it| it.kind.is_for_redaction()) {
        let Some(own) = jobs::job_of(&mut redaction, queued.kind) else { continue };
        match (own.state, queued.state) {
            // The worker serves another redaction of the original.
            (JobState::Queued, JobState::Running) | (JobState::Done | JobState::Failed, _) => {}
            _ => *own = queued,
        }
    }
    redaction.detection.iter_mut().chain(&mut redaction.rendering).for_each(derived::jobs::explain);
    let application = redaction.grant.as_deref().and_then(|id| find_grant(kv, id));
    let unit =
        application.as_ref().map_or(metadata_of(kv, &record).org_unit, |it| deciding_unit(kv, it));
    let revision = |id| Some(revisions::load(kv, RecordKind::Grant, id)?.version);
    Ok(RedactionDetails {
        application_revision: redaction.grant.as_deref().and_then(revision),
        reasons: allowed_reasons(kv),
        may_edit: check_editor(kv, &principal, now, original).is_ok(),
        may_release: principal.check(kv, Permission::Decide, unit.as_deref()).is_ok()
            && !redaction.editors.iter().any(|it| it == principal.name())
            && !application.as_ref().is_some_and(|it| is_holder(&principal, it)),
        application,
        redaction,
        draft,
    })
}

pub(crate) fn list(
    kv: &impl KvRead,
    reader: &Reader<'_>,
    ListRedactions { original, after }: &ListRedactions,
) -> Result<RedactionPage, Rejection> {
    reader.check_reads(kv)?;
    let list = original.map_or(List::All, List::Of);
    let mut redactions = list.page(kv, after.as_deref(), PAGE_ITEMS_DEFAULT);
    let next = redactions.get(PAGE_ITEMS_DEFAULT - 1).map(|it| it.id.clone());
    redactions.retain(|it| reader.check_evidence_id(kv, it.original).is_ok());
    Ok(RedactionPage { redactions, next })
}

/// Returns why the redaction of an application was cancelled. Only the custody log has that.
pub(crate) fn reason_of_cancellation(kv: &impl KvRead, redaction: &Redaction) -> Option<String> {
    let applied = revisions::version(kv, RecordKind::Grant, redaction.grant.as_ref()?, 1)?;
    let indexes = custody_log::indexes_of(kv, redaction.original, applied.log_index, READ_MAX);
    let mut entries = indexes.into_iter().filter_map(|it| custody::entry_at(kv, it));
    let title = (ParameterKey::Title, redaction.id.clone());
    let found = entries
        .find(|it| {
            it.event() == CustodyEvent::RedactionCancelled && it.parameters.0.contains(&title)
        })?
        .parameters
        .0;
    found.into_iter().find(|it| it.0 == ParameterKey::Reason).map(|it| it.1)
}

/// The proposals have pictures of faces, so reading them is a view.
pub(crate) fn proposals(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    ReadProposals { redaction }: &ReadProposals,
) -> Result<Outcome, Rejection> {
    let redaction = find(kv, redaction)?;
    check_editor(kv, &context.principal, context.now, redaction.original)?;
    let Some(file) = redaction.proposals.and_then(|id| files::listed(kv, id)) else {
        let reason = format!("{} has proposals only when its detection is done", redaction.id);
        return reject(RejectionCode::InvalidState, Rule::R19, "redaction", reason);
    };
    let parameters = parameters(&redaction).with(ParameterKey::Kind, DerivedKind::Proposals);
    let index =
        context.enter(kv, CustodyEvent::ProposalsShown, Some(file.original), None, parameters, 0);
    let files = vec![ReleasedFile { view: derived::reading::session(kv, &file, index), file }];
    Ok(Outcome::Derived(Box::new(DerivedOutcome { files, ..DerivedOutcome::default() })))
}

/// Returns the next step of each open redaction, with the deadline of its application (rule R27).
pub(crate) fn tasks(
    kv: &impl KvRead,
    now: Timestamp,
    after: Option<&str>,
    wanted: usize,
) -> Vec<Candidate<Task>> {
    let task = |it: Redaction| {
        let mut task = of_evidence(kv, &sealed(kv, it.original).ok()?);
        let grant = it.grant.as_deref().and_then(|id| find_grant(kv, id));
        task.time = grant.as_ref().map(|it| it.response_due);
        task.overdue = task.time.is_some_and(|due| due < now);
        let (cause, person) = match it.state {
            RedactionState::Submitted => ("to-release", None),
            RedactionState::Released => ("to-deliver", grant.map(|it| it.holder)),
            _ => ("to-redact", it.editors.first().cloned()),
        };
        (task.kind, task.id) = ("redaction".to_owned(), it.id);
        (task.causes, task.person) = (vec![cause.to_owned()], person);
        Some(task)
    };
    let open = List::Open.page(kv, after, wanted).into_iter();
    open.map(|it| Candidate { position: it.id.clone(), record: task(it) }).collect()
}
