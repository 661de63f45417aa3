//! Finds the jobs, and assigns them. The claims of workers follow the custody log from its start, so
//! evidence of any age gets its jobs, and a cluster without workers stores none.

use custos_core::{
    Actor, CustodyEvent, EvidenceId, LogIndex, Rejection, RejectionCode, Role, Rule, Timestamp,
    derived::{JobKind, JobState, MediaStatus, MediaWorker, TEXT_BYTES_MAX, WORKER_PREFIX},
    records::Classification,
};

use super::{
    Assignment, AssignmentId, ClaimJob, LEASE_SECONDS_MAX, RequestJob,
    jobs::{self, Held},
    renewal,
};
use crate::{
    CustodyLeaf, Kv, KvRead, Outcome,
    apply::{
        checks::{ID_BYTES_MAX, check_count, check_line, reject},
        context::{CommandContext, sealed},
    },
    evidence::views,
    redaction::older,
    stored::{
        custody::custody_log,
        derived::{DerivedState, Lane, LaneItem, Queue, StoredJob, counts},
        redactions,
    },
};

/// Entries of the custody log that one claim reads.
const SCAN_ENTRIES: usize = 512;
/// Jobs of one lane that a claim examines.
const STEP_JOBS: usize = 128;
/// Most jobs that run or pause at a time.
const TIMED_JOBS_MAX: usize = 1024;
const WORKERS_MAX: usize = 128;
/// Most kinds, and most problems, in a claim.
const CLAIM_ITEMS_MAX: usize = 8;
/// A requested job is left for so long to the workers that ask for such jobs.
const HEAD_START_SECONDS: u64 = 2;
const REPORT_SECONDS: u64 = 60;
/// A worker counts as stopped if its last report is older.
const SILENT_SECONDS: u64 = 3 * REPORT_SECONDS;

pub(super) fn request(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    &RequestJob { original, kind, ref grant, retry }: &RequestJob,
) -> Result<Outcome, Rejection> {
    let record = sealed(kv, original)?;
    views::check_whole(kv, &context.principal, context.now, original, grant.as_deref())?;
    if kind.is_for_redaction() {
        let reason = format!("is {kind}, which only a redaction starts");
        return reject(RejectionCode::InvalidValue, Rule::R19, "kind", reason);
    }
    if !jobs::applies(kv, &record, kind) {
        let reason = format!("is {kind}, but {original} is of the kind {}", record.descriptor.kind);
        return reject(RejectionCode::InvalidValue, Rule::R2, "kind", reason);
    }
    let stored = DerivedState::load(kv, original).job(kind).cloned();
    let kept = stored.filter(|it| match it.job.state {
        JobState::Failed => !retry,
        JobState::Done if retry || redactions::exist_of(kv, original) => {
            !renewal::is_due(kv, original, kind)
        }
        _ => true,
    });
    let mut job = kept.unwrap_or_else(|| StoredJob::new(kind));
    if matches!(job.job.state, JobState::Queued | JobState::Excluded) {
        job.requested_at.get_or_insert(context.now);
        jobs::enqueue(kv, &record, job);
    }
    Ok(Outcome::Maintained)
}

pub(super) fn claim(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    claim: &ClaimJob,
) -> Result<Outcome, Rejection> {
    let (actor, now) = (&context.envelope.actor, context.now);
    check(actor, claim)?;
    let timed = Lane::Timed.page(kv, &[], TIMED_JOBS_MAX);
    if let Some(item) = timed.iter().find(|it| it.nonce == claim.nonce) {
        let id = AssignmentId { original: item.original, nonce: claim.nonce };
        return Ok(Some(Held::check(kv, actor, id, now)?.release(kv)).into());
    }
    for item in timed.iter().filter(|it| has_ended(it, now)) {
        jobs::expire(kv, context, item.original, item.kind);
    }
    let (mut queue, report) = (Queue::load(kv), report_of(actor, claim, now));
    queue.workers.retain(|it| it.name != report.name && is_recent(it, now, SILENT_SECONDS));
    queue.workers.truncate(WORKERS_MAX - 1);
    queue.workers.insert(0, report);
    scan(kv, &mut queue);
    sweep(kv, &mut queue);
    queue.save(kv);
    older::queue_some(kv);
    Ok((timed.len() < TIMED_JOBS_MAX).then(|| assign(kv, context, claim)).flatten().into())
}

fn check(actor: &Actor, claim: &ClaimJob) -> Result<(), Rejection> {
    if !(actor.name.starts_with(WORKER_PREFIX)
        && matches!(actor.role, Role::System | Role::Playback))
    {
        return reject(RejectionCode::PermissionDenied, Rule::R23, "role", "is no media worker");
    }
    if !(1..=LEASE_SECONDS_MAX).contains(&claim.lease_seconds) {
        let reason = format!("is {}; must be 1 to {LEASE_SECONDS_MAX}", claim.lease_seconds);
        return reject(RejectionCode::OutOfRange, Rule::I10, "lease_seconds", reason);
    }
    check_line("host", &claim.host, ID_BYTES_MAX)?;
    for kinds in [&claim.kinds, &claim.requested, &claim.background] {
        check_count("kinds", kinds.len(), CLAIM_ITEMS_MAX)?;
    }
    check_count("problems", claim.problems.len(), CLAIM_ITEMS_MAX)?;
    claim.problems.iter().try_for_each(|it| check_line("problems", it, TEXT_BYTES_MAX))
}

/// Returns whether [`claim`] has anything to do.
pub(super) fn is_due(kv: &impl KvRead, actor: &Actor, claim: &ClaimJob, now: Timestamp) -> bool {
    let queue = Queue::load(kv);
    let is_current = |it: &MediaWorker| {
        *it == report_of(actor, claim, it.reported_at) && is_recent(it, now, REPORT_SECONDS)
    };
    !queue.workers.iter().any(is_current)
        || queue.scanned < custody_log::size(kv)
        || queue.sweep.is_some()
        || queue.is_sweep_due
        || older::has_unqueued(kv)
        || Lane::Timed.page(kv, &[], TIMED_JOBS_MAX).iter().any(|it| has_ended(it, now))
        || lanes(claim).any(|it| !offered(kv, claim, it, now, 1).is_empty())
}

pub(crate) fn status(kv: &impl KvRead, now: Timestamp) -> MediaStatus {
    let mut workers = Queue::load(kv).workers;
    workers.retain(|it| is_recent(it, now, SILENT_SECONDS));
    workers.sort_by(|one, other| one.name.cmp(&other.name));
    let all = Classification::ALL.iter().copied();
    let classifications = all.filter(|it| jobs::may_read(kv, *it)).collect();
    MediaStatus { workers, classifications, jobs: counts(kv) }
}

fn report_of(actor: &Actor, claim: &ClaimJob, reported_at: Timestamp) -> MediaWorker {
    let ClaimJob { host, kinds, problems, .. } = claim.clone();
    MediaWorker { name: format!("{}@{host}", actor.name), kinds, problems, reported_at }
}

fn is_recent(worker: &MediaWorker, now: Timestamp, seconds: u64) -> bool {
    now.as_millis().abs_diff(worker.reported_at.as_millis()) < seconds * 1000
}

/// An end beyond the longest lease is from before cluster time was set back.
fn has_ended(item: &LaneItem, now: Timestamp) -> bool {
    item.time <= now || item.time > now.plus_seconds(LEASE_SECONDS_MAX.into())
}

/// Returns the lanes in the order of their priority.
fn lanes(claim: &ClaimJob) -> impl Iterator<Item = Lane> {
    let requested = claim.requested.iter().chain(&claim.background).copied().map(Lane::Requested);
    requested.chain(claim.background.iter().copied().map(Lane::Background))
}

fn offered(
    kv: &impl KvRead,
    claim: &ClaimJob,
    lane: Lane,
    now: Timestamp,
    limit: usize,
) -> Vec<LaneItem> {
    let mut items = lane.page(kv, &[], limit);
    if matches!(lane, Lane::Requested(kind) if !claim.requested.contains(&kind)) {
        items.retain(|it| it.time.plus_seconds(HEAD_START_SECONDS) <= now);
    }
    items
}

fn scan(kv: &mut impl Kv, queue: &mut Queue) {
    use CustodyEvent::{Assigned, Classified, PolicySet, Sealed};
    for bytes in custody_log::leaves(kv, LogIndex(queue.scanned), SCAN_ENTRIES) {
        let leaf = CustodyLeaf::decode(&bytes).expect("a stored entry decodes");
        match (leaf.action, leaf.evidence_id) {
            (Sealed | Classified | Assigned, Some(id)) => offer(kv, id),
            (Classified | PolicySet, None) => queue.is_sweep_due = true,
            _ => {}
        }
        queue.scanned += 1;
    }
}

/// Examines some excluded jobs, after the policy or the classification of a case has changed.
fn sweep(kv: &mut impl Kv, queue: &mut Queue) {
    let start = || std::mem::take(&mut queue.is_sweep_due).then(Vec::new);
    let Some(from) = queue.sweep.take().or_else(start) else { return };
    let page = Lane::Excluded.page(kv, &from, STEP_JOBS + 1);
    queue.sweep = page.get(STEP_JOBS).map(|it| it.key.clone());
    page.iter().for_each(|it| offer(kv, it.original));
}

/// Adds the automatic jobs of an item, and queues those that are no longer excluded.
fn offer(kv: &mut impl Kv, original: EvidenceId) {
    let Ok(record) = sealed(kv, original) else { return };
    let state = DerivedState::load(kv, original);
    for &kind in JobKind::ALL {
        let job = match state.job(kind) {
            None => jobs::is_automatic(kv, &record, kind).then(|| StoredJob::new(kind)),
            Some(it) if it.job.state == JobState::Excluded => {
                jobs::exclusion(kv, &record, kind).is_none().then(|| it.clone())
            }
            Some(_) => None,
        };
        if let Some(job) = job {
            jobs::enqueue(kv, &record, job);
        }
    }
}

fn assign(kv: &mut impl Kv, context: &CommandContext<'_>, claim: &ClaimJob) -> Option<Assignment> {
    for lane in lanes(claim) {
        for LaneItem { original, kind, .. } in offered(kv, claim, lane, context.now, STEP_JOBS) {
            let (record, mut job) = jobs::listed(kv, original, kind);
            if jobs::exclusion(kv, &record, kind).is_none() {
                job.job.worker = report_of(&context.envelope.actor, claim, context.now).name;
                return Some(Held::start(kv, context, claim, record, job).release(kv));
            }
            jobs::enqueue(kv, &record, job);
        }
    }
    None
}
