use std::{
    ops::Range,
    path::Path,
    sync::{Arc, atomic::Ordering},
    thread::JoinHandle,
};

use async_trait::async_trait;
use custos_core::{
    ChunkIndex, DiskGeneration, DiskKind, EvidenceId, Fullness, PlacementGroupId, RunId,
    health::{Suspicion, SuspicionKind},
    limits::{DISK_QUEUE_ITEMS_MAX, PAGE_ITEMS_MAX},
};
use custos_ports::{
    DeletionAuthorization, DiskIdentity, DiskOpening, DiskReport, Quarantined, ShardEntry,
    ShardError, ShardKey, ShardPage, ShardRead, ShardStore, ShardWrite,
};
use parking_lot::Mutex;
use tokio::sync::{Semaphore, mpsc, oneshot};

use crate::{
    Compacted, DiskId, OpenMode, Options, Reopen, ScanReport,
    compaction::{CompactionStep, compactor::Compactor},
    disk::{Disk, directory_disk::DirectoryDisk},
    engine::{
        Engine,
        disk_state::DiskState,
        operation::{CheckedShard, Operation},
        reader,
        writer::{WriteJob, Writer},
    },
    error::OpenError,
    extents::EXTENTS_DIR,
    format::identity,
    index::{index_store::IndexError, rocks_index::RocksIndexDirectory},
    limits::{COMMIT_JOBS_MAX, READS_IN_FLIGHT_MAX},
    recover::{RecoverError, read_only},
};

/// Most keys per removal job; longer removals are split.
const REMOVAL_KEYS_MAX: usize = COMMIT_JOBS_MAX * 16;

/// A disk in a directory.
///
/// All calls need a tokio runtime. Dropping the disk finishes queued writes and blocks the thread
/// meanwhile; [`close`](Self::close) does not block.
pub struct LocalDisk {
    state: Arc<DiskState>,
    directory: Arc<DirectoryDisk>,
    identity: Mutex<DiskIdentity>,
    report: ScanReport,
    queue: Mutex<Option<mpsc::Sender<WriteJob>>>,
    writer: Mutex<Option<JoinHandle<()>>>,
    compactor: Mutex<Option<Compactor>>,
    reads: Arc<Semaphore>,
}

impl LocalDisk {
    /// Opens a disk and scans the extents that its index does not cover. Blocks the thread: for
    /// milliseconds after a clean stop, or until all record heads are read if the index is missing.
    /// A directory that cannot be written is opened for reading only.
    ///
    /// # Errors
    /// If the directory is missing, contains no disk or another one, is in use, or has a newer
    /// format, nothing is changed. Also fails if the file system or the index fails.
    pub fn open(options: Options) -> Result<Self, OpenError> {
        let dir = options.dir.as_path();
        let disk = Arc::new(DirectoryDisk::at(dir));
        match options.mode {
            OpenMode::Create { .. } => {
                let made = disk.create_dir(EXTENTS_DIR);
                made.map_err(OpenError::io("create", disk.locate(EXTENTS_DIR)))?;
            }
            OpenMode::Existing if !dir.is_dir() => {
                return Err(OpenError::Missing { dir: dir.to_owned() });
            }
            OpenMode::Existing => {}
        }
        identity::check(&*disk, options.mode, options.expected_id)?;
        disk.take()?;
        // Another process may have created the disk before the lock was acquired.
        let identity = identity::establish(&*disk, options.mode, options.expected_id)?;
        let id = identity.id;
        let index =
            RocksIndexDirectory { dir: dir.join("index"), cache_bytes: options.index_cache_bytes };
        let opened = match disk.is_read_only() {
            true => read_only::open(&options, id, disk.clone(), &index)
                .map(|(state, report)| (state, None, report)),
            false => Engine::open(&options, id, disk.clone(), &index)
                .map(|(engine, report)| (engine.state.clone(), Some(engine), report)),
        };
        let (state, engine, report) = opened.map_err(|error| match error {
            RecoverError::Index(error) => {
                OpenError::Index { dir: dir.to_owned(), reason: error.to_string() }
            }
            RecoverError::Io(error) => OpenError::io("scan", disk.locate(EXTENTS_DIR))(error),
        })?;
        tracing::info!(
            disk = %state.name, %id, generation = %identity.generation,
            shards = state.index.counters().shards, "disk open"
        );
        let opened = Self {
            state,
            directory: disk,
            identity: Mutex::new(identity),
            report,
            queue: Mutex::default(),
            writer: Mutex::default(),
            compactor: Mutex::default(),
            reads: Arc::new(Semaphore::new(READS_IN_FLIGHT_MAX)),
        };
        if let Some(engine) = engine {
            opened.start_threads(engine)?;
        }
        Ok(opened)
    }

    fn start_threads(&self, engine: Engine) -> Result<(), OpenError> {
        let Options { dir, compaction_bytes_per_second: rate, .. } = &self.state.options;
        let (queue, jobs) = mpsc::channel(DISK_QUEUE_ITEMS_MAX);
        let thread = std::thread::Builder::new().name("shard-writer".into());
        let thread = thread.spawn(move || Writer { engine }.run(jobs));
        *self.writer.lock() =
            Some(thread.map_err(OpenError::io("start the writer thread of", dir))?);
        if *rate > 0 {
            let started = Compactor::start(queue.clone(), *rate);
            *self.compactor.lock() =
                Some(started.map_err(OpenError::io("start the compactor thread of", dir))?);
        }
        *self.queue.lock() = Some(queue);
        Ok(())
    }

    /// Reads the identity in a directory, if there is one. Changes nothing; blocks the thread.
    ///
    /// # Errors
    /// If the identity cannot be read, is damaged or has a newer format.
    pub fn read_identity(dir: &Path) -> Result<Option<DiskIdentity>, OpenError> {
        identity::load(&DirectoryDisk::at(dir))
    }

    /// The stored identity.
    #[must_use]
    pub fn identity(&self) -> DiskIdentity {
        self.identity.lock().clone()
    }

    /// Whether the disk serves only reads.
    #[must_use]
    pub fn is_read_only(&self) -> bool {
        self.directory.is_read_only()
    }

    /// Records `cluster` as the cluster of the disk, unless it has one or is read-only. Returns its
    /// cluster. Blocks the thread for one small write.
    ///
    /// # Errors
    /// `Io`: the cluster may or may not be stored; call it again.
    pub fn join_cluster(&self, cluster: &str) -> Result<String, OpenError> {
        let mut identity = self.identity.lock();
        if identity.cluster.is_none() && !self.is_read_only() {
            let joined = DiskIdentity { cluster: Some(cluster.to_owned()), ..identity.clone() };
            identity::store(&*self.state.disk, &joined)?;
            *identity = joined;
        }
        Ok(identity.cluster.as_deref().unwrap_or(cluster).to_owned())
    }

    /// Checks whether the disk would serve better after it was closed and opened again.
    pub async fn needs_reopening(&self) -> Option<Reopen> {
        let directory = self.directory.clone();
        let checked = self.blocking(move |state| {
            if let Err(ShardError::Offline { reason, .. }) = state.check_in_service() {
                let has_failed = state.io_errors.load(Ordering::Relaxed) > 0
                    && directory.check_in_place().is_ok();
                return Ok(Some(if has_failed {
                    Reopen::Failed(reason)
                } else {
                    Reopen::Lost(reason)
                }));
            }
            let is_stalled =
                state.is_index_stalled.load(Ordering::Relaxed) && state.fullness() < Fullness::Full;
            let has_changed = match directory.is_read_only() || is_stalled {
                true => directory.try_write().is_ok(),
                false => directory.forbids_writes(),
            };
            Ok(has_changed.then_some(Reopen::AccessChanged))
        });
        checked.await.ok().flatten()
    }

    fn read_only_reason(&self) -> Option<Suspicion> {
        let (error, dir) = (self.directory.write_error()?, self.state.options.dir.display());
        let rest = format!(": cannot write {dir}: {error}; make it writable, or replace the disk");
        Some(Suspicion::new(SuspicionKind::ReadOnly, rest))
    }

    /// The disk ID.
    #[must_use]
    pub fn id(&self) -> DiskId {
        self.state.id
    }

    /// How often the disk was put into service, as stored on the disk; 0 before the first time.
    #[must_use]
    pub fn generation(&self) -> DiskGeneration {
        self.identity.lock().generation
    }

    /// Starts to put the disk into service: durably stores a claim to the next generation under the
    /// random ID `opening`. Returns the claim to register in the ledger. An unfinished earlier
    /// claim is returned instead of a new one, so that a registration with an unknown outcome is
    /// repeated under the same ID. Blocks the thread for one small write.
    ///
    /// # Errors
    /// `Io`: the claim may or may not be stored; call it again.
    pub fn begin_opening(&self, opening: RunId) -> Result<(DiskGeneration, RunId), OpenError> {
        let mut identity = self.identity.lock();
        let (claimed, DiskOpening { generation, run }) = identity.begin_opening(opening);
        if claimed != *identity {
            identity::store(&*self.state.disk, &claimed)?;
            *identity = claimed;
        }
        Ok((generation, run))
    }

    /// Completes the start after the ledger has accepted the claim: the claimed generation becomes
    /// the generation of the disk. Does nothing without a claim. Blocks the thread for one small
    /// write.
    ///
    /// # Errors
    /// `Io`: the change may or may not be stored; call it again.
    pub fn finish_opening(&self) -> Result<DiskGeneration, OpenError> {
        let mut identity = self.identity.lock();
        let opened = identity.finish_opening();
        if opened != *identity {
            identity::store(&*self.state.disk, &opened)?;
            *identity = opened;
        }
        Ok(identity.generation)
    }

    /// Name for logs and errors: the configured name and the directory.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.state.name
    }

    /// Result of the scan when the disk was opened.
    #[must_use]
    pub fn scan_report(&self) -> ScanReport {
        self.report
    }

    /// Finishes queued writes and closes the disk. Later calls return `Offline`. The directory can
    /// be opened again after this disk is dropped.
    pub async fn close(&self) {
        let _ = tokio::task::spawn_blocking(self.stop()).await;
        self.state.offline.write().get_or_insert_with(|| "closed".to_owned());
    }

    /// Compacts all extents that are more than half garbage, without a rate limit. The disk also
    /// does this in the background.
    ///
    /// # Errors
    /// `Full` if there is no space to copy live records to, `Offline` or `Io`. Completed steps
    /// remain in effect, and nothing is lost.
    pub async fn compact(&self) -> Result<Compacted, ShardError> {
        let mut compacted = Compacted::default();
        loop {
            match self.submit(|reply| WriteJob::Compact { reply }).await? {
                CompactionStep::Idle => return Ok(compacted),
                CompactionStep::Moved { bytes } => compacted.bytes_moved += bytes,
                CompactionStep::Kept => compacted.extents_kept += 1,
                CompactionStep::Removed { bytes_freed } => {
                    compacted.extents_removed += 1;
                    compacted.bytes_freed += bytes_freed;
                }
            }
        }
    }

    /// Stops both threads. The returned function blocks until they have ended.
    fn stop(&self) -> impl FnOnce() + Send + use<> {
        self.queue.lock().take();
        let (compactor, writer) = (self.compactor.lock().take(), self.writer.lock().take());
        let state = self.state.clone();
        move || {
            if let Some(compactor) = compactor {
                compactor.stop();
            }
            if writer.is_some_and(|writer| writer.join().is_err()) {
                tracing::error!(disk = %state.name, "the writer thread panicked");
            }
        }
    }

    async fn commit(&self, operation: Operation) -> Result<(), ShardError> {
        self.submit(|reply| WriteJob::Commit { operation, reply }).await
    }

    async fn submit<T>(
        &self,
        job: impl FnOnce(oneshot::Sender<Result<T, ShardError>>) -> WriteJob,
    ) -> Result<T, ShardError> {
        if let Some(reason) = self.read_only_reason().map(|why| why.to_string()) {
            return Err(self.offline(&reason));
        }
        let stopped = || self.offline("the writer thread has stopped");
        let queue = self.queue.lock().clone().ok_or_else(stopped)?;
        let (reply, outcome) = oneshot::channel();
        queue.send(job(reply)).await.map_err(|_| stopped())?;
        // A pending call must not delay the close of the disk.
        drop(queue);
        outcome.await.map_err(|_| stopped())?
    }

    fn offline(&self, reason: &str) -> ShardError {
        ShardError::Offline { store: self.state.name.clone(), reason: reason.to_owned() }
    }

    async fn read_index<T: Send + 'static>(
        &self,
        read: impl FnOnce(&DiskState) -> Result<T, IndexError> + Send + 'static,
    ) -> Result<T, ShardError> {
        self.blocking(move |state| {
            state.check_in_service()?;
            read(state).map_err(|error| state.index_error(&error))
        })
        .await
    }

    /// Runs `work` on a blocking thread, within the limit of concurrent reads.
    async fn blocking<T: Send + 'static>(
        &self,
        work: impl FnOnce(&DiskState) -> Result<T, ShardError> + Send + 'static,
    ) -> Result<T, ShardError> {
        let turn = self.reads.clone().acquire_owned().await;
        let turn = turn.map_err(|_| self.offline("closed"))?;
        let state = self.state.clone();
        let done = tokio::task::spawn_blocking(move || {
            // Hold the permit until the read ends, even if the caller is gone. Otherwise a hanging
            // disk would block more and more threads.
            let _turn = turn;
            work(&state)
        })
        .await;
        done.unwrap_or_else(|error| Err(self.state.io_error("read", error)))
    }
}

#[async_trait]
impl ShardStore for LocalDisk {
    fn name(&self) -> &str {
        &self.state.name
    }

    async fn write(&self, shard: ShardWrite) -> Result<(), ShardError> {
        let shard = CheckedShard::new(shard)
            .map_err(|reason| self.state.io_error("checking the shard", reason))?;
        self.commit(Operation::Write(shard)).await
    }

    async fn read(
        &self,
        key: &ShardKey,
        range: Option<Range<u64>>,
    ) -> Result<ShardRead, ShardError> {
        let key = *key;
        self.blocking(move |state| reader::read(state, &key, range)).await
    }

    async fn list(
        &self,
        placement_group: PlacementGroupId,
        evidence_id: EvidenceId,
        after: Option<ShardKey>,
        limit: usize,
    ) -> Result<ShardPage, ShardError> {
        let limit = limit.min(PAGE_ITEMS_MAX);
        self.read_index(move |state| state.index.list(placement_group, evidence_id, after, limit))
            .await
    }

    async fn list_chunk(
        &self,
        placement_group: PlacementGroupId,
        evidence_id: EvidenceId,
        chunk: ChunkIndex,
    ) -> Result<Vec<ShardEntry>, ShardError> {
        self.read_index(move |state| state.index.list_chunk(placement_group, evidence_id, chunk))
            .await
    }

    async fn list_all(
        &self,
        placement_group: Option<PlacementGroupId>,
        after: Option<ShardKey>,
        limit: usize,
    ) -> Result<ShardPage, ShardError> {
        let limit = limit.min(PAGE_ITEMS_MAX);
        self.read_index(move |state| state.index.list_all(placement_group, after, limit)).await
    }

    async fn verify(&self, key: &ShardKey) -> Result<(), ShardError> {
        let key = *key;
        self.blocking(move |state| reader::read(state, &key, None).map(drop)).await
    }

    async fn quarantine(&self, limit: usize) -> Result<Vec<Quarantined>, ShardError> {
        let limit = limit.min(PAGE_ITEMS_MAX);
        self.read_index(move |state| state.quarantine(limit)).await
    }

    async fn remove(
        &self,
        keys: &[ShardKey],
        authorization: DeletionAuthorization,
    ) -> Result<(), ShardError> {
        for keys in keys.chunks(REMOVAL_KEYS_MAX) {
            let keys = keys.to_vec();
            self.commit(Operation::Remove { keys, authorization }).await?;
        }
        Ok(())
    }

    async fn status(&self) -> DiskReport {
        let status = self.blocking(|state| {
            // Detects a removed directory.
            let _ = state.check_in_service();
            Ok((state.space(), state.fullness()))
        });
        let (space, fullness) = status.await.unwrap_or_default();
        let holdings = self.state.holdings();
        let counters = self.state.index.counters();
        DiskReport {
            kind: Some(DiskKind::Local),
            offline: self.state.offline.read().clone(),
            suspect: self
                .read_only_reason()
                .or_else(|| self.state.options.lack_of_inodes(&space, &holdings).map(Into::into)),
            shards: counters.shards,
            payload_bytes: counters.payload_bytes,
            stored_bytes: holdings.held_bytes + holdings.ahead_bytes,
            fullness,
            total_bytes: space.total_bytes,
            free_bytes: space.free_bytes,
            quarantined: self.state.quarantined.load(Ordering::Relaxed),
            io_errors: self.state.io_errors.load(Ordering::Relaxed),
            ..DiskReport::default()
        }
    }
}

impl Drop for LocalDisk {
    fn drop(&mut self) {
        self.stop()();
    }
}

impl std::fmt::Debug for LocalDisk {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("LocalDisk").field("name", &self.state.name).finish_non_exhaustive()
    }
}
