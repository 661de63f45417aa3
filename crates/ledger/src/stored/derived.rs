//! Derived files, and the queue of their jobs (ADR 54).
//!
//! - `0xc1 ‖ partition ‖ ID of the original` → `DerivedState`.
//! - `0xc2 ‖ partition ‖ ID of a derived file` → ID of the original. It is never deleted.
//! - `0xc3 ‖ lane (2 bytes) ‖ rank (u64) ‖ ID of the original ‖ kind of job (u8)` → the nonce of
//!   the assignment, if there is one.
//! - `0xc4` → `JobQueue`; `0xc5` → `JobCounts`.
//! - `0xc6 ‖ entry (u64)` → ID of an original whose transcript that entry has changed.

use custos_core::{
    EvidenceId, LogIndex, PlacementGroupId, Timestamp,
    derived::{
        DerivedFile, DerivedKind, Job, JobCounts, JobKind, JobState, MediaWorker, TranscriptChange,
    },
};
use custos_wire::{proto_message, v1};

use super::{decode_stored, load_message, partitioned_key, prefix, save_message, scan_from};
use crate::{Kv, KvRead, derived::AssignmentId, proto};

/// All that is derived from one item.
#[derive(Default, PartialEq)]
pub(crate) struct DerivedState {
    /// Oldest first.
    pub(crate) files: Vec<DerivedFile>,
    /// Those that are open or aborted, so that a destruction finds their shards.
    pub(crate) uploads: Vec<DerivedUpload>,
    pub(crate) jobs: Vec<StoredJob>,
}

#[derive(Clone, Copy, PartialEq)]
pub(crate) struct DerivedUpload {
    pub(crate) id: EvidenceId,
    pub(crate) placement_group: PlacementGroupId,
    pub(crate) kind: DerivedKind,
    pub(crate) assignment: Option<AssignmentId>,
}

#[derive(Clone, PartialEq)]
pub(crate) struct StoredJob {
    pub(crate) job: Job,
    /// `None` if nobody waits for it.
    pub(crate) requested_at: Option<Timestamp>,
    /// The end of its lease, or of the pause before its next attempt.
    pub(crate) until: Option<Timestamp>,
    pub(crate) lease: Option<Lease>,
}

#[derive(Clone, PartialEq)]
pub(crate) struct Lease {
    pub(crate) assignment: AssignmentId,
    pub(crate) holder: String,
    pub(crate) seconds: u32,
    /// The entry of the worker's view.
    pub(crate) log_index: LogIndex,
    pub(crate) siblings: Vec<EvidenceId>,
}

#[derive(Default)]
pub(crate) struct Queue {
    /// Entries of the custody log that were searched for new evidence.
    pub(crate) scanned: u64,
    /// The key from which the excluded jobs are examined again.
    pub(crate) sweep: Option<Vec<u8>>,
    /// They must be examined once more after that.
    pub(crate) is_sweep_due: bool,
    pub(crate) workers: Vec<MediaWorker>,
}

proto_message!(DerivedState => proto::DerivedState { files, uploads, jobs });
proto_message!(DerivedUpload => proto::DerivedUpload { id, placement_group, kind, assignment });
proto_message!(StoredJob => proto::StoredJob { lease } required { job }
    renamed { requested_at as requested_at_ms, until as until_ms });
proto_message!(Lease => proto::JobLease { assignment, holder, seconds, log_index, siblings });
proto_message!(Queue => proto::JobQueue { scanned, sweep, is_sweep_due, workers });

impl DerivedState {
    pub(crate) fn load(kv: &impl KvRead, original: EvidenceId) -> Self {
        load_message(kv, &partitioned_key(prefix::DERIVED, original.as_bytes())).unwrap_or_default()
    }

    /// Changes the state of an original, and with it the lanes and the counts of jobs.
    pub(crate) fn update(kv: &mut impl Kv, original: EvidenceId, change: impl FnOnce(&mut Self)) {
        let (mut state, mut counts) = (Self::load(kv, original), counts(kv));
        let before = state.jobs.clone();
        change(&mut state);
        for job in before.iter().filter(|it| !state.jobs.contains(it)) {
            *count_of(&mut counts, job) -= 1;
            job.lane_key(original).iter().for_each(|key| kv.delete(key));
        }
        for job in state.jobs.iter().filter(|it| !before.contains(it)) {
            *count_of(&mut counts, job) += 1;
            if let Some(key) = job.lane_key(original) {
                kv.put(&key, job.lease.iter().flat_map(|it| it.assignment.nonce).collect());
            }
        }
        save_message::<v1::JobCounts>(kv, &[prefix::JOB_COUNTS], &counts);
        let key = partitioned_key(prefix::DERIVED, original.as_bytes());
        if state == Self::default() { kv.delete(&key) } else { save_message(kv, &key, &state) }
    }

    /// Returns the newest file of a kind.
    pub(crate) fn file(&self, kind: DerivedKind) -> Option<&DerivedFile> {
        self.files.iter().rfind(|it| it.derivation.kind == kind)
    }

    pub(crate) fn job(&self, kind: JobKind) -> Option<&StoredJob> {
        self.jobs.iter().find(|it| it.job.kind == kind)
    }
}

/// Returns whether a later value of a [`DerivedState`] still has all files.
pub(super) fn keeps_files(value: &[u8], later: Option<&[u8]>) -> bool {
    let [before, after] = [value, later.unwrap_or_default()].map(decode_stored::<_, DerivedState>);
    before.files.iter().all(|it| after.files.contains(it))
}

impl StoredJob {
    pub(crate) fn new(kind: JobKind) -> Self {
        Self { job: Job::queued(kind), requested_at: None, until: None, lease: None }
    }

    pub(crate) fn save(self, kv: &mut impl Kv, original: EvidenceId) {
        DerivedState::update(kv, original, |state| {
            state.jobs.retain(|it| it.job.kind != self.job.kind);
            state.jobs.push(self);
        });
    }

    fn lane_key(&self, original: EvidenceId) -> Option<Vec<u8>> {
        let (kind, id) = (self.job.kind, original.as_bytes());
        let (lane, rank) = match (self.job.state, self.until, self.requested_at) {
            (JobState::Done | JobState::Failed, ..) => return None,
            (JobState::Excluded, ..) => (Lane::Excluded, [0; 8]),
            (_, Some(until), _) => (Lane::Timed, until.as_millis().to_be_bytes()),
            (_, _, Some(at)) => (Lane::Requested(kind), at.as_millis().to_be_bytes()),
            // An ID starts with the time of its upload.
            _ => (Lane::Background(kind), std::array::from_fn(|at| !id[at])),
        };
        Some([&lane.prefix()[..], &rank, id, &[kind as u8]].concat())
    }
}

/// An ordered part of the jobs that have not ended.
#[derive(Clone, Copy)]
pub(crate) enum Lane {
    /// The oldest request is first.
    Requested(JobKind),
    /// The newest evidence is first.
    Background(JobKind),
    /// Jobs with a lease or a pause. The earliest end is first.
    Timed,
    Excluded,
}

pub(crate) struct LaneItem {
    pub(crate) key: Vec<u8>,
    pub(crate) original: EvidenceId,
    pub(crate) kind: JobKind,
    /// The time of the request, or the end of the lease or pause.
    pub(crate) time: Timestamp,
    pub(crate) nonce: Vec<u8>,
}

impl Lane {
    fn prefix(self) -> [u8; 3] {
        match self {
            Self::Requested(kind) => [prefix::JOB_LANE, 0, kind as u8],
            Self::Background(kind) => [prefix::JOB_LANE, 1, kind as u8],
            Self::Timed => [prefix::JOB_LANE, 2, 0],
            Self::Excluded => [prefix::JOB_LANE, 3, 0],
        }
    }

    pub(crate) fn page(self, kv: &impl KvRead, from: &[u8], limit: usize) -> Vec<LaneItem> {
        let item = |(key, nonce): (Vec<u8>, _)| LaneItem {
            time: Timestamp::from_millis(i64::from_be_bytes(std::array::from_fn(|at| key[3 + at]))),
            original: id_of(&key[11..27]),
            kind: JobKind::ALL[usize::from(key[27])],
            key,
            nonce,
        };
        scan_from(kv, &self.prefix(), from, limit).into_iter().map(item).collect()
    }
}

impl Queue {
    pub(crate) fn load(kv: &impl KvRead) -> Self {
        load_message(kv, &[prefix::JOB_QUEUE]).unwrap_or_default()
    }

    pub(crate) fn save(&self, kv: &mut impl Kv) {
        save_message(kv, &[prefix::JOB_QUEUE], self);
    }
}

pub(crate) fn counts(kv: &impl KvRead) -> JobCounts {
    load_message::<v1::JobCounts, _>(kv, &[prefix::JOB_COUNTS]).unwrap_or_default()
}

fn count_of<'a>(counts: &'a mut JobCounts, job: &StoredJob) -> &'a mut u64 {
    match job.job.state {
        JobState::Queued => &mut counts.queued,
        JobState::Running => &mut counts.running,
        JobState::Done => &mut counts.done,
        JobState::Failed => &mut counts.failed,
        JobState::Excluded => &mut counts.excluded,
    }
}

/// Returns the original of a derived file in any state. Any other ID stands for itself.
pub(crate) fn original_of(kv: &impl KvRead, id: EvidenceId) -> EvidenceId {
    kv.get(&partitioned_key(prefix::ORIGINAL, id.as_bytes())).map_or(id, |it| id_of(&it))
}

pub(crate) fn save_original(kv: &mut impl Kv, id: EvidenceId, original: EvidenceId) {
    kv.put(&partitioned_key(prefix::ORIGINAL, id.as_bytes()), original.as_bytes().to_vec());
}

pub(crate) fn add_transcript_change(kv: &mut impl Kv, index: LogIndex, original: EvidenceId) {
    kv.put(&change_key(index), original.as_bytes().to_vec());
}

pub(crate) fn transcript_changes(
    kv: &impl KvRead,
    from: LogIndex,
    limit: usize,
) -> Vec<TranscriptChange> {
    let change = |(key, id): (Vec<u8>, Vec<u8>)| TranscriptChange {
        log_index: LogIndex(u64::from_be_bytes(*key.last_chunk().expect("ends with an entry"))),
        original: id_of(&id),
    };
    let found = scan_from(kv, &[prefix::TRANSCRIPT_CHANGE], &change_key(from), limit);
    found.into_iter().map(change).collect()
}

fn change_key(index: LogIndex) -> Vec<u8> {
    [&[prefix::TRANSCRIPT_CHANGE][..], &index.0.to_be_bytes()].concat()
}

fn id_of(bytes: &[u8]) -> EvidenceId {
    EvidenceId::from_slice(bytes).expect("an ID is stored")
}
