//! The worker of a disk: receives slots, restores missing and damaged shards, and deletes shards
//! that belong elsewhere.
//!
//! It runs one short step of one task at a time, always of the least redundant placement group. It
//! therefore never deletes shards of a slot while it receives the slot. It stores no state: after a
//! crash, a task starts again and keeps the shards that verify.

mod cleanup;
mod restore;
mod schedule;

use std::{
    collections::VecDeque,
    sync::{Arc, atomic::Ordering},
};

use async_trait::async_trait;
use custos_core::{
    DiskId, Pace, ShardKey,
    repair::{DiskRepairReport, RepairCounts},
};
use custos_ledger::GetRepairCounts;
use custos_ports::{LedgerError, LedgerExt, ShardError, ShardStore};
use parking_lot::Mutex;
use tokio::{
    sync::Semaphore,
    time::{Duration, Instant, sleep},
};
use tracing::{debug, warn};

use self::schedule::{Cursor, Progress, Schedule, Task};
use crate::{RepairDeps, RepairError, sources::Sources};

/// Interval at which a waiting worker looks at the cluster map.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// Interval at which a node asks the ledger for incomplete and damaged evidence.
const COUNTS_INTERVAL: Duration = Duration::from_secs(2);
/// Memory for the chunks that the workers of a node rebuild, in MiB.
const MEMORY_MIB_MAX: u32 = 256;
/// The configured rate is multiplied by this at the last failure, and divided by it while no shard
/// is missing.
const RATE_FACTOR: u64 = 4;
/// While no shard is missing, a worker rests this many times as long as its last shard took. A busy
/// cluster does not reach the rate, so the rate alone would leave its clients no share.
const REST_FACTOR: u32 = 3;
const REST_MAX: Duration = Duration::from_secs(1);
/// The reported rate is the average of this many seconds.
const RATE_SECONDS: u64 = 20;

/// A disk of this node.
#[async_trait]
pub trait OwnStore: ShardStore {
    /// Deletes shards that the worker has found on their assigned disks. No other process can
    /// request this.
    ///
    /// # Errors
    /// `Offline`, `Io`.
    async fn remove_moved(&self, keys: &[ShardKey]) -> Result<(), ShardError>;

    /// Returns whether the disk has a shard, which may be damaged.
    ///
    /// # Errors
    /// `Offline`, `Io`.
    async fn has(&self, key: &ShardKey) -> Result<bool, ShardError> {
        custos_ports::has_shard(self, key).await
    }

    /// Signs a statement with the key of the node.
    async fn sign(&self, statement: Vec<u8>) -> custos_ledger::holdings::NodeSignature;
}

/// What the workers of one node share.
pub struct Workers {
    deps: RepairDeps,
    memory: Semaphore,
    /// With the time of the next query.
    counts: tokio::sync::Mutex<(Instant, Arc<RepairCounts>)>,
}

impl Workers {
    /// Creates the shared state.
    #[must_use]
    pub fn new(deps: RepairDeps) -> Arc<Self> {
        let counts = tokio::sync::Mutex::new((Instant::now(), Arc::default()));
        Arc::new(Self { deps, memory: Semaphore::new(MEMORY_MIB_MAX as usize), counts })
    }

    /// Also refreshes the cluster map if there is work, so that an earlier pause applies to it.
    async fn read_counts(&self) -> Result<RepairCounts, LedgerError> {
        let counts = self.deps.ledger.read(GetRepairCounts { with_usage: false }).await?;
        if counts != RepairCounts::default() {
            self.deps.cluster.refresh().await?;
        }
        Ok(counts)
    }

    async fn counts(&self) -> Arc<RepairCounts> {
        let mut cached = self.counts.lock().await;
        if cached.0 <= Instant::now() {
            match self.read_counts().await {
                Ok(counts) => cached.1 = Arc::new(counts),
                Err(error) => debug!(%error, "cannot read the counts of repair"),
            }
            cached.0 = Instant::now() + COUNTS_INTERVAL;
        }
        cached.1.clone()
    }
}

/// The worker of one disk.
pub struct DiskWorker {
    shared: Arc<Workers>,
    disk: DiskId,
    store: Arc<dyn OwnStore>,
    sources: Sources,
    started: Instant,
    schedule: Mutex<Schedule>,
    meter: Mutex<Meter>,
}

#[derive(Default)]
struct Meter {
    pace: Pace,
    /// Further failures that the placement group of the running task survives.
    margin: usize,
    /// Start of the work on the last shard of this step.
    resumed: Option<Instant>,
    written_bytes: u64,
    /// Written bytes by second since the start, for the last seconds with writes.
    recent: VecDeque<(u64, u64)>,
}

impl DiskWorker {
    /// Creates the worker. It looks for shards of other disks once per `search_interval`.
    #[must_use]
    pub fn new(
        shared: Arc<Workers>,
        disk: DiskId,
        store: Arc<dyn OwnStore>,
        search_interval: Duration,
    ) -> Self {
        let sources = Sources::new(shared.deps.cluster.clone());
        let schedule = Mutex::new(Schedule::new(disk, search_interval));
        Self {
            shared,
            disk,
            store,
            sources,
            started: Instant::now(),
            schedule,
            meter: Mutex::default(),
        }
    }

    /// Works until the future is dropped, which is safe at any time.
    pub async fn run(&self) {
        loop {
            let counts = self.shared.counts().await;
            let next = self.schedule.lock().next(&self.deps().cluster.map(), &counts);
            let Some((task, margin, cursor)) = next else {
                sleep(POLL_INTERVAL).await;
                continue;
            };
            self.meter.lock().margin = margin;
            let started = Instant::now();
            let result = tokio::select! {
                biased;
                result = self.step(task, cursor) => result,
                () = self.interrupted(task, &counts) => continue,
            };
            if let Err(error) = &result {
                warn!(disk = self.store.name(), %task, %error, "repair will try again");
            }
            self.meter.lock().resumed = None;
            self.schedule.lock().record(task, result, started.elapsed());
        }
    }

    /// Requests a comparison of the disk with the ledger. It finds shards that are missing
    /// unnoticed, and those that should have been deleted.
    pub fn request_audit(&self) {
        self.schedule.lock().request(Task::Audit);
    }

    /// Returns the progress.
    #[must_use]
    pub fn report(&self) -> DiskRepairReport {
        let tasks = self.schedule.lock().report();
        let (meter, now) = (self.meter.lock(), self.started.elapsed().as_secs());
        let recent = meter.recent.iter().filter(|(second, _)| second + RATE_SECONDS > now);
        let seconds = recent.clone().next().map_or(1, |(first, _)| now - first + 1);
        DiskRepairReport {
            read_bytes: self.sources.read_bytes.load(Ordering::Relaxed),
            written_bytes: meter.written_bytes,
            bytes_per_second: recent.map(|(_, bytes)| bytes).sum::<u64>().div_ceil(seconds),
            ..tasks
        }
    }

    fn deps(&self) -> &RepairDeps {
        &self.shared.deps
    }

    async fn step(&self, task: Task, cursor: Cursor) -> Result<Progress, RepairError> {
        match task {
            Task::Damage => self.restore_damaged(cursor).await,
            Task::Receive(id) => self.restore_slot(task, id.placement_group, cursor).await,
            Task::Complete(id) | Task::Check(id) | Task::Uploads(id) => {
                self.restore_slot(task, id, cursor).await
            }
            Task::Clean { group, own_slot } => self.clean(group, own_slot, cursor).await,
            Task::Search => self.search().await,
            Task::Audit => self.audit().await,
        }
    }

    /// Waits until repair is paused or the task is obsolete. More urgent tasks wait for the end of the
    /// step, which would otherwise have to start again.
    async fn interrupted(&self, task: Task, counts: &RepairCounts) {
        loop {
            sleep(POLL_INTERVAL).await;
            let (map, mut schedule) = (self.deps().cluster.map(), self.schedule.lock());
            if schedule.next(&map, counts).is_none() || !schedule.has(task) {
                return;
            }
            // The rate follows failures during the step.
            if let Some(margin) = schedule.recorded_tasks(&map, counts).get(&task) {
                self.meter.lock().margin = *margin;
            }
        }
    }

    /// Waits until the rate allows more work, and counts `bytes` for it.
    async fn throttle(&self, bytes: u64) {
        let resumed = self.meter.lock().resumed.take();
        if let Some(resumed) = resumed {
            sleep(REST_MAX.min(REST_FACTOR * resumed.elapsed())).await;
        }
        loop {
            let configured = self.deps().cluster.map().repair.settings.bytes_per_second;
            let wait = {
                let mut meter = self.meter.lock();
                let rate = match meter.margin {
                    0 => configured.saturating_mul(RATE_FACTOR),
                    usize::MAX => configured / RATE_FACTOR,
                    _ => configured,
                };
                meter.pace.settle(self.started.elapsed(), rate);
                let wait = meter.pace.wait(rate);
                if wait.is_zero() {
                    meter.resumed = (meter.margin == usize::MAX).then(Instant::now);
                    return meter.pace.charge(bytes);
                }
                wait
            };
            sleep(wait.min(POLL_INTERVAL)).await;
        }
    }

    fn count_written(&self, bytes: u64) {
        let (mut meter, now) = (self.meter.lock(), self.started.elapsed().as_secs());
        meter.written_bytes += bytes;
        meter.recent.retain(|(second, _)| second + RATE_SECONDS > now);
        match meter.recent.back_mut() {
            Some((second, sum)) if *second == now => *sum += bytes,
            _ => meter.recent.push_back((now, bytes)),
        }
    }
}
