//! Redactions from before protocol 3, whose editor played the original. If a browser reads that file
//! differently than the worker, their masks can be misplaced (ADR 60). A worker examines each of
//! these originals when it makes its viewing copy, and a custodian checks the doubtful redactions.

use custos_core::{
    CustodyEvent, ParameterKey, Rejection, RejectionCode, Rule,
    derived::{DerivedKind, JobKind, JobState},
    redaction::{Redaction, RedactionState},
    tasks::Task,
};

use super::{check_editor, find, parameters};
use crate::{
    Kv, KvRead, Outcome,
    apply::{
        checks::{check_reason, reject},
        context::{CommandContext, sealed},
    },
    derived::{ConfirmRedaction, jobs::enqueue, renewal},
    maintenance::PROTOCOL_3,
    query::{
        records::Candidate,
        tasks::{ListTasks, of_evidence},
    },
    stored::{
        cluster,
        derived::{DerivedState, StoredJob},
        redactions::{self, List, Older},
    },
};

/// Redactions whose originals one claim of a worker puts into the queue.
const STEP_REDACTIONS: u64 = 64;

/// Keeps the redactions that start from now on apart from the older ones.
pub(super) fn close(kv: &mut impl Kv) {
    if cluster::protocol(kv) >= PROTOCOL_3 {
        Older::load(kv).save(kv);
    }
}

pub(crate) fn has_unqueued(kv: &impl KvRead) -> bool {
    let older = Older::load(kv);
    older.queued < older.count && cluster::protocol(kv) >= PROTOCOL_3
}

/// Lets workers examine some further originals in the background.
pub(crate) fn queue_some(kv: &mut impl Kv) {
    if !has_unqueued(kv) {
        return;
    }
    let (older, kind) = (Older::load(kv), JobKind::ViewingCopy);
    let queued = older.count.min(older.queued + STEP_REDACTIONS);
    for number in older.queued + 1..=queued {
        let redaction = redactions::load(kv, &redactions::id_of(number));
        let Some(Redaction { original, .. }) = redaction.filter(|it| !doubts(kv, it).is_empty())
        else {
            continue;
        };
        let is_wanted = match DerivedState::load(kv, original).job(kind).map(|it| it.job.state) {
            None | Some(JobState::Failed) => true,
            Some(state) => state == JobState::Done && renewal::is_due(kv, original, kind),
        };
        if is_wanted && let Ok(record) = sealed(kv, original) {
            enqueue(kv, &record, StoredJob::new(kind));
        }
    }
    Older { queued, ..older }.save(kv);
}

/// Returns why somebody must check a redaction.
fn doubts(kv: &impl KvRead, redaction: &Redaction) -> Vec<String> {
    let Redaction { id, original, state, released, .. } = redaction;
    let is_unused = *state == RedactionState::Cancelled && released.is_none();
    let is_recording = || sealed(kv, *original).is_ok_and(|it| it.is_audio_visual());
    if !Older::load(kv).has(id) || is_unused || redactions::is_confirmed(kv, id) || !is_recording()
    {
        return Vec::new();
    }
    let state = DerivedState::load(kv, *original);
    let found = state.file(DerivedKind::ViewingCopy).and_then(|it| it.derivation.irregularities());
    found.unwrap_or(vec!["not-examined"]).into_iter().map(str::to_owned).collect()
}

/// If the query has `found` an item, only its redactions are listed.
pub(crate) fn tasks(
    kv: &impl KvRead,
    query: &ListTasks,
    after: Option<&str>,
    wanted: usize,
) -> Vec<Candidate<Task>> {
    let task = |it: Redaction| {
        let causes = Some(doubts(kv, &it)).filter(|it| !it.is_empty())?;
        let mut task = of_evidence(kv, &sealed(kv, it.original).ok()?);
        (task.person, task.time) = (it.editors.first().cloned(), it.released.map(|it| it.at));
        (task.kind, task.id, task.causes) = ("redaction".to_owned(), it.id, causes);
        Some(task)
    };
    let first_newer = redactions::id_of(Older::load(kv).count + 1);
    let list = query.found.first().copied().map_or(List::All, List::Of);
    let page = list.page(kv, after.or(Some(&first_newer)), wanted).into_iter();
    page.map(|it| Candidate { position: it.id.clone(), record: task(it) }).collect()
}

/// Repeating the command changes nothing.
pub(crate) fn confirm(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    ConfirmRedaction { redaction, reason }: &ConfirmRedaction,
) -> Result<Outcome, Rejection> {
    if cluster::protocol(kv) < PROTOCOL_3 {
        let reason = "records this check only when all its servers are upgraded";
        return reject(RejectionCode::InvalidState, Rule::I6, "cluster", reason);
    }
    let redaction = find(kv, redaction)?;
    check_editor(kv, &context.principal, context.now, redaction.original)?;
    check_reason(reason)?;
    if !doubts(kv, &redaction).is_empty() {
        redactions::confirm(kv, &redaction.id);
        let parameters = parameters(&redaction).with(ParameterKey::Reason, reason);
        context.enter(
            kv,
            CustodyEvent::RedactionConfirmed,
            Some(redaction.original),
            None,
            parameters,
            0,
        );
    }
    Ok(Outcome::Maintained)
}
