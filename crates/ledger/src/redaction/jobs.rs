//! The queue has at most one job of each kind for an original. That job serves the redactions of the
//! original in turn, and exists while one of them waits. Each redaction keeps its own attempts and result.

use custos_core::{
    EvidenceId, EvidenceRecord,
    derived::{DerivedFile, Job, JobKind, JobState},
    redaction::{Draft, Plan, Redaction, RedactionState},
};

use crate::{
    Kv, KvRead,
    apply::context::{CommandContext, sealed},
    derived::{
        ATTEMPTS_MAX,
        jobs::{enqueue, exclusion},
    },
    stored::{
        derived::{DerivedState, StoredJob},
        redactions,
    },
};

const KINDS: [JobKind; 2] = [JobKind::Detection, JobKind::Redaction];

pub(super) fn job_of(redaction: &mut Redaction, kind: JobKind) -> &mut Option<Job> {
    if kind == JobKind::Detection { &mut redaction.detection } else { &mut redaction.rendering }
}

/// Returns the oldest redaction whose job has this state.
fn oldest(
    kv: &impl KvRead,
    original: EvidenceId,
    kind: JobKind,
    state: JobState,
) -> Option<(Redaction, Job)> {
    redactions::of_original(kv, original).into_iter().rev().find_map(|mut it| {
        let job =
            job_of(&mut it, kind).clone().filter(|it| (it.kind, it.state) == (kind, state))?;
        Some((it, job))
    })
}

/// Saves a redaction, and brings the queue in line with it.
pub(super) fn save(kv: &mut impl Kv, context: &CommandContext<'_>, mut redaction: Redaction) {
    let record = sealed(kv, redaction.original).expect("a redaction ends with its original");
    if redaction.state >= RedactionState::Released {
        for kind in KINDS {
            job_of(&mut redaction, kind).take_if(|it| it.state < JobState::Done);
        }
    }
    redactions::save(kv, &redaction);
    for kind in KINDS {
        let queued = DerivedState::load(kv, redaction.original).job(kind).cloned();
        let new = StoredJob { requested_at: Some(context.now), ..StoredJob::new(kind) };
        if queued.as_ref().is_none_or(|it| it.lease.is_none()) {
            schedule(kv, &record, queued.unwrap_or(new));
        }
    }
}

fn schedule(kv: &mut impl Kv, record: &EvidenceRecord, stored: StoredJob) {
    let (original, kind) = (record.evidence_id, stored.job.kind);
    match oldest(kv, original, kind, JobState::Queued) {
        Some((_, job)) => enqueue(kv, record, StoredJob { job, ..stored }),
        None => DerivedState::update(kv, original, |it| it.jobs.retain(|it| it.job.kind != kind)),
    }
}

/// Gives a job that a worker has claimed to the oldest redaction that waits.
pub(crate) fn begin(kv: &mut impl Kv, original: EvidenceId, job: &Job) {
    if let Some((mut redaction, _)) = oldest(kv, original, job.kind, JobState::Queued) {
        *job_of(&mut redaction, job.kind) = Some(job.clone());
        redactions::save(kv, &redaction);
    }
}

/// Returns whether the redaction of a running job has changed or ended since the claim.
pub(crate) fn is_outdated(kv: &impl KvRead, original: EvidenceId, kind: JobKind) -> bool {
    kind.is_for_redaction() && oldest(kv, original, kind, JobState::Running).is_none()
}

/// Returns what the worker of a running job must do. A viewing copy has an empty plan if it is to
/// suit the editor.
pub(crate) fn plan(kv: &impl KvRead, original: EvidenceId, kind: JobKind) -> Option<Plan> {
    if kind == JobKind::ViewingCopy {
        return redactions::exist_of(kv, original).then(Plan::default);
    }
    let (redaction, _) = oldest(kv, original, kind, JobState::Running)?;
    Some(match kind {
        JobKind::Detection => Draft::default().plan(&redaction),
        _ => super::plan_of(kv, &redaction),
    })
}

/// Gives a sealed file to the redaction for which it was made, if there is one.
pub(crate) fn deliver(kv: &mut impl Kv, file: &DerivedFile) {
    let running = |kind| oldest(kv, file.original, kind, JobState::Running);
    let Some((mut redaction, job)) = file.derivation.kind.job().and_then(running) else { return };
    let kind = job.kind;
    *job_of(&mut redaction, kind) = Some(Job { state: JobState::Done, percent: 100, ..job });
    match kind {
        JobKind::Detection => redaction.proposals = Some(file.id),
        _ => (redaction.state, redaction.copy) = (RedactionState::Rendered, Some(file.clone())),
    }
    redactions::save(kv, &redaction);
}

/// Ends an attempt. One that has delivered no file has failed, whatever its worker reports.
pub(crate) fn end_attempt(
    kv: &mut impl Kv,
    record: &EvidenceRecord,
    stored: StoredJob,
    reported: JobState,
) {
    let kind = stored.job.kind;
    if let Some((mut redaction, _)) = oldest(kv, record.evidence_id, kind, JobState::Running) {
        let mut job = Job { state: JobState::Queued, percent: 0, ..stored.job.clone() };
        if exclusion(kv, record, kind).is_some() {
            job = Job::queued(kind);
        } else if reported != JobState::Queued || job.attempts >= ATTEMPTS_MAX {
            job.state = JobState::Failed;
            if kind == JobKind::Redaction {
                redaction.state = RedactionState::Draft;
            }
        }
        *job_of(&mut redaction, kind) = Some(job);
        redactions::save(kv, &redaction);
    }
    schedule(kv, record, stored);
}
