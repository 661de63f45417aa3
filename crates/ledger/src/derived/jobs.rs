//! One job: whether the policy allows it, what its worker may read, and how an attempt ends.

use custos_core::{
    Actor, CustodyEvent, EvidenceId, EvidenceKind, EvidenceRecord, LogIndex, ParameterKey,
    Parameters, Rejection, RejectionCode, Rule, Timestamp,
    derived::{DerivedKind, Job, JobKind, JobState, MediaWorker, ORIGINALS_MAX, TEXT_BYTES_MAX},
    media::Format,
    records::{Classification, Setting},
};

use super::{
    ATTEMPTS_MAX, AddSibling, Assignment, AssignmentId, ClaimJob, UpdateJob, files, renewal,
};
use crate::{
    Kv, KvRead, Outcome,
    apply::{
        checks::{ID_BYTES_MAX, check_count, check_line, reject},
        context::{CommandContext, effective_classification, metadata_of, sealed},
    },
    evidence::{inspections, views},
    maintenance::PROTOCOL_3,
    redaction,
    retention::settings,
    stored::{
        cluster,
        derived::{DerivedState, Lease, StoredJob},
    },
};

/// Most further items that one assignment may read.
const SIBLINGS_MAX: usize = 3;

/// A reason that the ledger gives itself. Only its code is stored, so its text can change.
#[derive(Clone, Copy)]
pub(crate) struct Reason {
    code: &'static str,
    text: &'static str,
}

const CLASSIFICATION: Reason = Reason {
    code: "classification",
    text: "the policy does not let media workers read evidence of this classification",
};
const TURNED_OFF: Reason = Reason { code: "turned-off", text: "the policy turns transcripts off" };
const DESTROYED: Reason = Reason { code: "destroyed", text: "the original is being destroyed" };
const WORKER_LOST: Reason =
    Reason { code: "worker-lost", text: "the worker has stopped, or has lost its connection" };
const NO_WORKER: Reason = Reason { code: "no-worker", text: "no media worker is running" };

/// Returns whether a job makes sense for an item, by its kind or by its content.
pub(crate) fn applies(kv: &impl KvRead, record: &EvidenceRecord, kind: JobKind) -> bool {
    match kind {
        JobKind::Pictures => {
            matches!(record.descriptor.kind, EvidenceKind::Video | EvidenceKind::Photo)
                || inspections::current(kv, record).properties.is_some_and(|it| it.width.is_some())
        }
        JobKind::ViewingCopy if cluster::protocol(kv) >= PROTOCOL_3 => {
            record.is_audio_visual() || applies(kv, record, JobKind::Pictures)
        }
        _ => record.is_audio_visual(),
    }
}

pub(super) fn is_automatic(kv: &impl KvRead, record: &EvidenceRecord, kind: JobKind) -> bool {
    matches!(kind, JobKind::Pictures | JobKind::Transcript) && applies(kv, record, kind)
}

pub(super) fn may_read(kv: &impl KvRead, classification: Classification) -> bool {
    settings::current(kv).is_on(Setting::media_reads(classification))
}

/// Returns why no worker may do a job now.
pub(crate) fn exclusion(
    kv: &impl KvRead,
    record: &EvidenceRecord,
    kind: JobKind,
) -> Option<Reason> {
    let metadata = metadata_of(kv, record);
    if metadata.disposition.is_some() {
        Some(DESTROYED)
    } else if !may_read(kv, effective_classification(kv, &metadata)) {
        Some(CLASSIFICATION)
    } else {
        let is_off = kind == JobKind::Transcript && !settings::is_on(kv, Setting::Transcribe);
        is_off.then_some(TURNED_OFF)
    }
}

/// Returns the jobs of an item as people see them, including what the next claim will find.
pub(crate) fn describe(
    kv: &impl KvRead,
    record: &EvidenceRecord,
    state: &DerivedState,
    workers: &[MediaWorker],
    now: Timestamp,
) -> Vec<Job> {
    let describe = |&kind| {
        let implied = || is_automatic(kv, record, kind).then(|| StoredJob::new(kind));
        let StoredJob { mut job, until, .. } = state.job(kind).cloned().or_else(implied)?;
        explain(&mut job);
        let mut reason = None;
        match (job.state, exclusion(kv, record, kind)) {
            (JobState::Done | JobState::Failed, _) => {}
            (_, Some(it)) => (job.state, reason) = (JobState::Excluded, Some(it)),
            (JobState::Running, None) if until > Some(now) => {}
            (JobState::Running, None) => {
                (job.state, reason) = (JobState::Queued, Some(WORKER_LOST))
            }
            (_, None) => job.state = JobState::Queued,
        }
        if job.state == JobState::Queued && !workers.iter().any(|it| it.kinds.contains(&kind)) {
            let lacks = workers.first().map(|it| it.problems.join("; "));
            (job.code, job.detail) =
                (NO_WORKER.code.into(), lacks.unwrap_or(NO_WORKER.text.into()));
        } else if let Some(Reason { code, text }) = reason {
            (job.code, job.detail) = (code.into(), text.into());
        }
        Some(job)
    };
    JobKind::ALL.iter().filter_map(describe).collect()
}

/// Adds the text that is not stored for a job whose worker was lost.
pub(crate) fn explain(job: &mut Job) {
    if job.code == WORKER_LOST.code {
        job.detail = WORKER_LOST.text.into();
    }
}

/// Saves a job that has no worker, as queued or as excluded.
pub(crate) fn enqueue(kv: &mut impl Kv, record: &EvidenceRecord, mut job: StoredJob) {
    (job.job.state, job.job.percent) = (JobState::Queued, 0);
    if exclusion(kv, record, job.job.kind).is_some() {
        job.job = Job { state: JobState::Excluded, ..Job::queued(job.job.kind) };
        job.until = None;
    }
    job.save(kv, record.evidence_id);
}

/// Returns a job that is in a lane, with its original.
pub(super) fn listed(
    kv: &impl KvRead,
    id: EvidenceId,
    kind: JobKind,
) -> (EvidenceRecord, StoredJob) {
    let job = DerivedState::load(kv, id).job(kind).cloned();
    sealed(kv, id).ok().zip(job).expect("a job leaves its lane when its original is destroyed")
}

/// Ends the lease or the pause of a job.
pub(super) fn expire(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    id: EvidenceId,
    kind: JobKind,
) {
    let (record, mut job) = listed(kv, id, kind);
    job.until = None;
    if job.lease.is_some() {
        (job.job.code, job.job.detail) = (WORKER_LOST.code.into(), String::new());
    }
    end_attempt(kv, context, &record, job, JobState::Queued);
}

fn end_attempt(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    record: &EvidenceRecord,
    mut job: StoredJob,
    state: JobState,
) {
    if let Some(lease) = job.lease.take() {
        let is_its = |it| it == Some(lease.assignment);
        files::discard_uploads(kv, context, record.evidence_id, is_its);
    }
    if job.job.kind.is_for_redaction() {
        return redaction::jobs::end_attempt(kv, record, job, state);
    }
    job.job.state = match state {
        JobState::Done => state,
        _ if exclusion(kv, record, job.job.kind).is_some() => return enqueue(kv, record, job),
        JobState::Queued if job.job.attempts < ATTEMPTS_MAX => return enqueue(kv, record, job),
        _ => JobState::Failed,
    };
    job.job.percent = if state == JobState::Done { 100 } else { 0 };
    StoredJob { until: None, ..job }.save(kv, record.evidence_id);
}

/// A job and its lease.
pub(super) struct Held {
    record: EvidenceRecord,
    pub(super) job: StoredJob,
    lease: Lease,
}

impl Held {
    pub(super) fn start(
        kv: &mut impl Kv,
        context: &CommandContext<'_>,
        claim: &ClaimJob,
        record: EvidenceRecord,
        mut job: StoredJob,
    ) -> Self {
        let Job { kind, attempts, worker, .. } = job.job;
        job.job =
            Job { state: JobState::Running, attempts: attempts + 1, worker, ..Job::queued(kind) };
        let lease = Lease {
            assignment: AssignmentId { original: record.evidence_id, nonce: claim.nonce },
            holder: context.envelope.actor.name.clone(),
            seconds: claim.lease_seconds,
            log_index: enter_view(kv, context, &record, CustodyEvent::ReadToDerive, &job.job),
            siblings: Vec::new(),
        };
        redaction::jobs::begin(kv, record.evidence_id, &job.job);
        let held = Self { record, job, lease };
        held.renew(kv, context.now);
        held
    }

    /// Finds an assignment of the actor that no claim has ended yet.
    fn find(kv: &impl KvRead, actor: &Actor, id: AssignmentId) -> Result<Self, Rejection> {
        let record = sealed(kv, id.original)?;
        let is_its = |it: &Lease| it.assignment == id && it.holder == actor.name;
        let mut jobs = DerivedState::load(kv, id.original).jobs.into_iter();
        match jobs.find_map(|job| Some((job.lease.clone().filter(is_its)?, job))) {
            Some((lease, job)) => Ok(Self { record, job, lease }),
            None => ended("it is not the current attempt of this worker"),
        }
    }

    /// Checks that the actor may still read and store under an assignment.
    pub(super) fn check(
        kv: &impl KvRead,
        actor: &Actor,
        id: AssignmentId,
        now: Timestamp,
    ) -> Result<Self, Rejection> {
        let held = Self::find(kv, actor, id)?;
        held.check_wanted(kv)?;
        if held.job.until <= Some(now) {
            ended("its lease was not renewed in time")
        } else {
            Ok(held)
        }
    }

    fn check_wanted(&self, kv: &impl KvRead) -> Result<(), Rejection> {
        if redaction::jobs::is_outdated(kv, self.record.evidence_id, self.job.job.kind) {
            return ended("its redaction has changed");
        }
        exclusion(kv, &self.record, self.job.job.kind).map_or(Ok(()), |it| ended(it.text))
    }

    fn renew(&self, kv: &mut impl Kv, now: Timestamp) {
        let (until, lease) = (now.plus_seconds(self.lease.seconds.into()), self.lease.clone());
        let job = StoredJob { until: Some(until), lease: Some(lease), ..self.job.clone() };
        job.save(kv, self.record.evidence_id);
    }

    /// Releases the data keys to the gateway.
    pub(super) fn release(self, kv: &impl KvRead) -> Assignment {
        let Self { record, job, lease } = self;
        let (state, kind) = (DerivedState::load(kv, record.evidence_id), job.job.kind);
        let session = |record| views::session(kv, record, lease.log_index);
        let siblings = lease.siblings.iter().filter_map(|id| sealed(kv, *id).ok());
        Assignment {
            id: lease.assignment,
            kind,
            is_requested: job.requested_at.is_some(),
            stored: DerivedKind::ALL
                .iter()
                .copied()
                .filter(|it| {
                    state.file(*it).is_some() && !renewal::is_outdated(kv, record.evidence_id, *it)
                })
                .collect(),
            siblings: siblings
                .filter(|it| exclusion(kv, it, kind).is_none())
                .map(session)
                .collect(),
            original: session(record),
        }
    }
}

fn ended<T>(why: &str) -> Result<T, Rejection> {
    reject(RejectionCode::InvalidState, Rule::R19, "assignment", format!("has ended: {why}"))
}

fn enter_view(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    record: &EvidenceRecord,
    event: CustodyEvent,
    job: &Job,
) -> LogIndex {
    let parameters = Parameters::default()
        .with(ParameterKey::Kind, job.kind)
        .with(ParameterKey::Node, &job.worker)
        .with(ParameterKey::Bytes, record.parts.size);
    context.enter(kv, event, Some(record.evidence_id), None, parameters, 0)
}

pub(super) fn update(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    request: &UpdateJob,
) -> Result<Outcome, Rejection> {
    check_line("code", &request.code, ID_BYTES_MAX)?;
    check_line("detail", &request.detail, TEXT_BYTES_MAX)?;
    let mut held = Held::find(kv, &context.envelope.actor, request.assignment)?;
    if request.state == JobState::Running {
        held.check_wanted(kv)?;
        held.job.job.percent = request.percent.min(99);
        held.renew(kv, context.now);
    } else {
        let Held { record, mut job, lease } = held;
        (job.job.code, job.job.detail) = (request.code.clone(), request.detail.clone());
        // The cause can need time to pass, but people do not wait long.
        let pause = if job.requested_at.is_some() { job.job.attempts } else { lease.seconds };
        job.until = Some(context.now.plus_seconds(pause.into()));
        end_attempt(kv, context, &record, job, request.state);
    }
    Ok(Outcome::Maintained)
}

pub(super) fn add_sibling(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    AddSibling { assignment, candidates }: &AddSibling,
) -> Result<Outcome, Rejection> {
    check_count("candidates", candidates.len(), ORIGINALS_MAX)?;
    let mut held = Held::check(kv, &context.envelope.actor, *assignment, context.now)?;
    let Held { record: original, job, lease } = &held;
    let is_healthy = |record: &EvidenceRecord| {
        let file = inspections::current(kv, record).properties;
        file.filter(|it| it.container == Format::Mp4).map(|it| !it.incomplete && it.width.is_some())
    };
    let recorder = |record: &EvidenceRecord| {
        let corrected = metadata_of(kv, record).descriptor.and_then(|it| it.recorder);
        corrected.or(record.descriptor.recorder.clone()).ok_or(record.actor.name.clone())
    };
    if is_healthy(original) != Some(false) || lease.siblings.len() >= SIBLINGS_MAX {
        return Ok(None.into());
    }
    let untried = candidates.iter().filter(|it| !lease.siblings.contains(it));
    let sibling = untried.filter_map(|id| sealed(kv, *id).ok()).find(|it| {
        recorder(it) == recorder(original)
            && is_healthy(it) == Some(true)
            && exclusion(kv, it, job.job.kind).is_none()
    });
    let Some(sibling) = sibling else { return Ok(None.into()) };
    enter_view(kv, context, &sibling, CustodyEvent::ReadToRecover, &job.job);
    held.lease.siblings.push(sibling.evidence_id);
    held.renew(kv, context.now);
    Ok(Some(held.release(kv)).into())
}
