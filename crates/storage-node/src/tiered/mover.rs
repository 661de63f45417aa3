use std::sync::Arc;
use std::time::Duration;

use custos_core::{
    DeletionAuthorization, EvidenceId, LogIndex, Pace, RemovalReason, ShardEntry, ShardWrite,
    WritePurpose,
};
use custos_ledger::GetShardPolicy;
use custos_ports::{Ledger, LedgerExt, ShardError, ShardKey, ShardStore};
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::Instant;

use super::TieredStore;
use crate::disk::{Authorizer, Backend};

/// Shards per page.
const PAGE_ITEMS: usize = 256;
/// Shards that share the two checks of the bucket's identity.
const BATCH_SHARDS_MAX: usize = 64;
/// Age at which a batch ends, so that a bucket hardly leaves and returns between its checks.
const BATCH_AGE_MAX: Duration = Duration::from_secs(30);
/// Longest pause after a round that failed.
const RETRY_PAUSE_MAX: Duration = Duration::from_secs(60);
/// First pause before the mover looks at open uploads again. It doubles while none gets a shard.
const SEAL_PAUSE_MIN: Duration = Duration::from_millis(250);

/// Moves cold shards from the directory to the bucket, in rounds.
pub(crate) struct Mover {
    pub(crate) store: Arc<TieredStore>,
    pub(crate) ledger: Arc<dyn Ledger>,
    pub(crate) authorizer: Authorizer,
    /// Rate in bytes per second.
    pub(crate) bytes_per_second: u64,
    /// Pause between two rounds.
    pub(crate) pause: Duration,
}

/// Totals since the mover was started.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct MoverProgress {
    pub(crate) rounds: u64,
    pub(crate) moved: u64,
    /// Shards that could not be moved.
    pub(crate) failed: u64,
}

/// A running mover.
pub(crate) struct MoverHandle {
    // The task ends when the sender is dropped.
    stop: Mutex<Option<watch::Sender<()>>>,
    task: Mutex<Option<JoinHandle<()>>>,
    #[cfg_attr(not(test), expect(dead_code, reason = "only tests wait for it so far"))]
    pub(crate) progress: watch::Receiver<MoverProgress>,
}

impl MoverHandle {
    /// Stops after the current shard.
    pub(crate) async fn stop(&self) {
        self.stop.lock().take();
        let task = self.task.lock().take();
        if let Some(task) = task
            && task.await.is_err()
        {
            tracing::error!("a mover task panicked");
        }
    }
}

impl Mover {
    pub(crate) fn start(self) -> MoverHandle {
        let (stop, mut stopped) = watch::channel(());
        let (published, progress) = watch::channel(MoverProgress::default());
        let task = tokio::spawn(async move {
            let mut run = Run {
                mover: self,
                published,
                pace: Pace::default(),
                began: Instant::now(),
                stopped: stopped.clone(),
                last_item: None,
                awaits_seal: false,
                batch: None,
            };
            let mut seal_pause = SEAL_PAUSE_MIN;
            loop {
                let round = run.round().await;
                run.published.send_modify(|progress| progress.rounds += 1);
                let Mover { store, pause, .. } = &run.mover;
                // Writes do not trigger a new round while the bucket is unhealthy.
                let (pause, is_well) = match round {
                    Ok(()) if run.awaits_seal => (seal_pause.min(*pause), true),
                    Ok(()) => (*pause, true),
                    Err(error) => {
                        let disk = store.name();
                        tracing::warn!(disk, %error, "cannot move cold shards; retrying later");
                        (RETRY_PAUSE_MAX.min(*pause), false)
                    }
                };
                tokio::select! {
                    () = tokio::time::sleep(pause) => seal_pause = RETRY_PAUSE_MAX.min(2 * seal_pause),
                    () = store.written_cold(), if is_well => seal_pause = SEAL_PAUSE_MIN,
                    _ = stopped.changed() => return,
                }
                // A running upload must not cause a round for each shard.
                if run.awaits_seal {
                    tokio::time::sleep(SEAL_PAUSE_MIN).await;
                }
            }
        });
        MoverHandle { stop: Mutex::new(Some(stop)), task: Mutex::new(Some(task)), progress }
    }
}

struct Run {
    mover: Mover,
    published: watch::Sender<MoverProgress>,
    pace: Pace,
    began: Instant,
    stopped: watch::Receiver<()>,
    /// The evidence of the last shard of this round, and whether it is an open upload.
    last_item: Option<(EvidenceId, bool)>,
    /// Whether this round has left shards of an open upload.
    awaits_seal: bool,
    batch: Option<Batch>,
}

/// The copies since the last check of the bucket. Their keys are in [`TieredStore::moving`].
struct Batch {
    began: Instant,
    /// The custody log index for the removal of the originals.
    cited: LogIndex,
}

impl Run {
    /// Moves all cold shards in the directory.
    async fn round(&mut self) -> Result<(), ShardError> {
        let copied = self.copy_all().await;
        // Also after a failure, or each round would download these copies to compare them.
        let finished = self.finish_batch().await;
        copied.and(finished)
    }

    /// Leaves its last batch unfinished.
    async fn copy_all(&mut self) -> Result<(), ShardError> {
        let store = self.mover.store.clone();
        (self.last_item, self.awaits_seal) = (None, false);
        let mut after: Option<ShardKey> = None;
        // One custody log index for the whole round. It documents the state of the log at that
        // time.
        let mut cited: Option<LogIndex> = None;
        loop {
            let page = store.hot().list_all(None, after, PAGE_ITEMS).await?;
            for entry in page.items.iter().filter(|entry| store.is_cold(entry.key.evidence_id)) {
                if self.wait_for_pace().await.is_none() {
                    return Ok(());
                }
                if store.moves_immediately() && self.is_open(entry.key.evidence_id).await? {
                    self.awaits_seal = true;
                    continue;
                }
                let index = match cited {
                    Some(index) => index,
                    None => self.mover.authorizer.newest_entry(&**store.hot()).await?,
                };
                cited = Some(index);
                self.add_to_batch(entry, index).await?;
                self.pace.charge(entry.payload_len);
            }
            after = page.items.last().map(|entry| entry.key);
            if !page.more {
                return Ok(());
            }
        }
    }

    async fn add_to_batch(
        &mut self,
        entry: &ShardEntry,
        cited: LogIndex,
    ) -> Result<(), ShardError> {
        let store = self.mover.store.clone();
        if self.batch.is_none() {
            check_bucket(&store).await?;
        }
        let began = self.batch.get_or_insert_with(|| Batch { began: Instant::now(), cited }).began;
        self.record_outcome(entry, copy_one(&store, entry).await)?;
        let copied = store.moving.lock().await.len();
        if copied >= BATCH_SHARDS_MAX || began.elapsed() >= BATCH_AGE_MAX {
            self.finish_batch().await?;
        }
        Ok(())
    }

    /// Removes the originals of the batch, if the copies went to the bucket of this disk.
    async fn finish_batch(&mut self) -> Result<(), ShardError> {
        let Some(Batch { cited, .. }) = self.batch.take() else { return Ok(()) };
        let store = &self.mover.store;
        let mut copied = store.moving.lock().await;
        let keys = std::mem::take(&mut *copied);
        if keys.is_empty() {
            return Ok(());
        }
        check_bucket(store).await?;
        let authorization =
            DeletionAuthorization { reason: RemovalReason::Moved, ledger_index: cited };
        store.hot().remove(&keys, authorization).await?;
        self.published.send_modify(|progress| progress.moved += keys.len() as u64);
        Ok(())
    }

    /// Whether evidence is still being uploaded. Its seal reads the header of every shard, which
    /// would cost a request for each one in the bucket.
    async fn is_open(&mut self, evidence_id: EvidenceId) -> Result<bool, ShardError> {
        if let Some((_, is_open)) = self.last_item.filter(|(last, _)| *last == evidence_id) {
            return Ok(is_open);
        }
        let Mover { store, ledger, .. } = &self.mover;
        let policy = ledger.read(GetShardPolicy(evidence_id)).await.map_err(|error| {
            let (store, reason) = (store.name().to_owned(), error.to_string());
            ShardError::Io { store, operation: "asking the ledger", reason }
        })?;
        let is_open = policy.placement_group.is_some() && policy.manifest.is_none();
        self.last_item = Some((evidence_id, is_open));
        Ok(is_open)
    }

    /// Counts a shard that cannot be copied. Only a failure of a store ends the round.
    fn record_outcome(
        &self,
        entry: &ShardEntry,
        copied: Result<(), ShardError>,
    ) -> Result<(), ShardError> {
        match copied {
            Ok(()) | Err(ShardError::NotFound { .. }) => {}
            Err(error @ (ShardError::Corrupt { .. } | ShardError::Conflict { .. })) => {
                tracing::error!(key = %entry.key, %error, "shard is not moved");
                self.published.send_modify(|progress| progress.failed += 1);
            }
            Err(error) => return Err(error),
        }
        Ok(())
    }

    /// Returns `None` when the mover is stopped.
    async fn wait_for_pace(&mut self) -> Option<()> {
        let pace = self.mover.bytes_per_second;
        self.pace.settle(self.began.elapsed(), pace);
        tokio::select! {
            biased;
            _ = self.stopped.changed() => None,
            () = tokio::time::sleep(self.pace.wait(pace)) => Some(()),
        }
    }
}

async fn check_bucket(store: &TieredStore) -> Result<(), ShardError> {
    match store.bucket() {
        Some(bucket) => bucket.check_in_place().await,
        None => Ok(()),
    }
}

/// Copies a shard to the bucket, which verifies the copy.
async fn copy_one(store: &TieredStore, entry: &ShardEntry) -> Result<(), ShardError> {
    let mut copied = store.moving.lock().await;
    let key = entry.key;
    let read = store.hot().read(&key, None).await?;
    let copy = ShardWrite {
        key,
        retain_until: entry.retain_until,
        purpose: WritePurpose::Backfill,
        header: read.header,
        payload: read.payload,
    };
    match store.bucket() {
        Some(bucket) => bucket.write_in_batch(copy).await?,
        None => store.cold().write(copy).await?,
    }
    copied.push(key);
    Ok(())
}
