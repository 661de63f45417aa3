use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use async_trait::async_trait;
use custos_core::limits::SHARD_PAYLOAD_BYTES_MAX;
use custos_core::{
    ChunkIndex, DiskGeneration, DiskId, DiskKind, EvidenceId, PlacementGroupId, Salt,
};
use custos_ledger::holdings::{Holding, HoldingRequest, NodeSignature};
use custos_ports::{
    DeletionAuthorization, DiskReport, Quarantined, RemovalReason, ShardEntry, ShardError,
    ShardKey, ShardPage, ShardRead, ShardStore, ShardWrite, has_shard, held_runs, remains_key,
};
use custos_repair::OwnStore;
use custos_shardstore::Reopen;
use parking_lot::{Mutex, RwLock};
use tokio::sync::{Semaphore, watch};
use tokio::task::JoinError;
use tokio::time::{Instant, timeout};

use super::byte_budget::{ByteBudget, Reservation};
use super::health::{Ended, Health, Ticket};
use super::just_written::JustWritten;
use super::{Authorizer, Backend, HealthLimits, Signer};
use crate::limits::DISK_READS_IN_FLIGHT_MAX;
use crate::scrub::ScrubbedStore;

/// Initial estimate of the size of a shard.
const PAYLOAD_BYTES_GUESS: usize = 4 << 20;

/// A disk in service, for callers in this process and over the network.
///
/// Checks each deletion against the ledger, limits the memory of requests, tracks the health of the
/// disk, and rejects all requests once the disk is out of service.
pub(crate) struct NodeStore {
    name: String,
    disk_id: DiskId,
    kind: DiskKind,
    /// `None` after the close, so that remaining references to this store do not keep the disk
    /// open.
    backend: RwLock<Option<Arc<dyn Backend>>>,
    generation: DiskGeneration,
    offline: RwLock<Option<String>>,
    health: Mutex<Health>,
    opened: Instant,
    budget: ByteBudget,
    authorizer: Authorizer,
    signer: Arc<Signer>,
    just_written: JustWritten,
    /// Held while the disk is queried, so that a hanging disk is queried only once.
    querying: Arc<tokio::sync::Mutex<()>>,
    last_status: Arc<Mutex<DiskReport>>,
    status_time_max: Duration,
    /// Limits concurrent reads over the network.
    reads: Arc<Semaphore>,
    /// Estimated size of a shard, based on recent reads.
    payload_guess: AtomicUsize,
    /// See [`Backend::was_damaged`].
    pub(crate) was_damaged: bool,
    pub(crate) is_read_only: bool,
    /// The last corrupt shard that another node has tried to read.
    pub(crate) last_corrupt: watch::Sender<Option<ShardKey>>,
}

impl NodeStore {
    /// `generation` is the one that the ledger has accepted.
    pub(crate) fn new(
        backend: Arc<dyn Backend>,
        generation: DiskGeneration,
        limits: HealthLimits,
        budget: ByteBudget,
        authorizer: Authorizer,
        signer: Arc<Signer>,
    ) -> Self {
        Self {
            name: backend.name().to_owned(),
            disk_id: backend.id(),
            kind: backend.kind(),
            was_damaged: backend.was_damaged(),
            is_read_only: backend.read_only_identity().is_some(),
            last_corrupt: watch::Sender::new(None),
            backend: RwLock::new(Some(backend)),
            generation,
            offline: RwLock::new(None),
            health: Mutex::new(Health::new(limits)),
            opened: Instant::now(),
            budget,
            authorizer,
            signer,
            just_written: JustWritten::default(),
            querying: Arc::default(),
            last_status: Arc::default(),
            status_time_max: limits.status_time_max,
            reads: Arc::new(Semaphore::new(DISK_READS_IN_FLIGHT_MAX)),
            payload_guess: AtomicUsize::new(PAYLOAD_BYTES_GUESS),
        }
    }

    pub(crate) fn disk_id(&self) -> DiskId {
        self.disk_id
    }

    pub(crate) fn generation(&self) -> DiskGeneration {
        self.generation
    }

    pub(crate) fn kind(&self) -> DiskKind {
        self.kind
    }

    /// See [`Backend::needs_reopening`].
    pub(crate) async fn needs_reopening(&self) -> Option<Reopen> {
        self.in_service().ok()?.needs_reopening().await
    }

    /// Takes the disk out of service permanently. The first reason is kept.
    pub(crate) fn take_offline(&self, reason: &str) {
        self.offline.write().get_or_insert_with(|| {
            tracing::error!(disk = self.name, reason, "disk out of service");
            reason.to_owned()
        });
    }

    /// Takes the disk out of service and closes it.
    pub(crate) async fn close(&self, reason: &str) {
        self.offline.write().get_or_insert_with(|| reason.to_owned());
        let backend = self.backend.write().take();
        if let Some(backend) = backend {
            backend.close().await;
        }
    }

    /// Whether this is a tiered disk whose directory has the shard.
    async fn is_in_directory(&self, key: &ShardKey) -> Result<bool, ShardError> {
        match self.in_service()?.directory() {
            Some(directory) => has_shard(directory, key).await,
            None => Ok(false),
        }
    }

    /// Reserves memory for a payload.
    pub(crate) fn reserve(&self, bytes: usize) -> Result<Reservation, ShardError> {
        self.budget.reserve(bytes).map_err(|reason| self.overloaded(reason))
    }

    pub(crate) fn overloaded(&self, reason: String) -> ShardError {
        ShardError::Overloaded { store: self.name.clone(), reason }
    }

    /// Checks a shard from another machine, and sets its retention.
    pub(crate) async fn authorize_write(&self, shard: &mut ShardWrite) -> Result<(), ShardError> {
        let checked = self.authorizer.check_write(self, self.disk_id, shard).await;
        shard.retain_until = checked.map_err(|failure| failure.of_store(self))?;
        Ok(())
    }

    /// Writes a shard with reserved memory. The memory is released when the disk drops the payload,
    /// even if the caller aborts earlier.
    pub(crate) async fn write_reserved(
        &self,
        shard: ShardWrite,
        reservation: Reservation,
    ) -> Result<(), ShardError> {
        let backend = self.in_service()?;
        let watch = WriteWatch::begin(self, shard.payload.len() as u64);
        let shard = ShardWrite { payload: reservation.hold(shard.payload), ..shard };
        let mut written = backend.write(shard.clone()).await;
        watch.end(&written);
        if written.is_ok() {
            self.just_written.add(shard.key, &shard.header);
        }
        if let Err(ShardError::Conflict { .. }) = written
            && let Ok(authorization) = self.authorizer.check_replacement(self, &shard).await
        {
            tracing::warn!(disk = self.name, key = %shard.key, "replacing a forged shard");
            self.just_written.clear();
            // In a task, so that the caller cannot stop it between the two steps.
            let replacing = tokio::spawn(async move {
                backend.remove(&[shard.key], authorization).await?;
                backend.write(shard).await
            });
            written =
                replacing.await.unwrap_or_else(|error| Err(self.task_failed("writing", &error)));
        }
        written?;
        // If another node has taken over the disk meanwhile, the shard may be lost.
        self.in_service().map(drop)
    }

    fn in_service(&self) -> Result<Arc<dyn Backend>, ShardError> {
        let backend = match &*self.offline.read() {
            Some(reason) => Err(reason.clone()),
            None => self.backend.read().clone().ok_or_else(|| "it is closed".to_owned()),
        };
        backend.map_err(|reason| ShardError::Offline { store: self.name.clone(), reason })
    }

    /// Reads a shard after memory was reserved, and returns the reservation. If the caller aborts,
    /// the memory stays reserved until the read ends.
    pub(crate) async fn read_reserved(
        self: &Arc<Self>,
        key: ShardKey,
        range: Option<Range<u64>>,
    ) -> Result<(ShardRead, Reservation), ShardError> {
        let turn = self.reads.clone().try_acquire_owned().map_err(|_| {
            self.overloaded(format!(
                "{DISK_READS_IN_FLIGHT_MAX} reads of this disk are in progress"
            ))
        })?;
        let store = self.clone();
        let reading = tokio::spawn(async move {
            let bytes = store.bytes_to_read(&key, range.as_ref()).await?;
            let mut reservation = store.reserve(bytes)?;
            let is_whole = range.is_none();
            let read = store.read(&key, range).await.inspect_err(|error| {
                if let ShardError::Corrupt { .. } = error {
                    store.last_corrupt.send_replace(Some(key));
                }
            })?;
            drop(turn);
            let len = read.payload.len();
            let fitted = store.budget.fit(&mut reservation, len);
            fitted.map_err(|reason| store.overloaded(reason))?;
            if is_whole {
                let guess = store.payload_guess.load(Ordering::Relaxed);
                store.payload_guess.store(len.max(guess - guess / 8), Ordering::Relaxed);
            }
            Ok((read, reservation))
        });
        reading.await.unwrap_or_else(|error| Err(self.task_failed("reading", &error)))
    }

    /// The size of a read. Buckets are not queried for it, so it is estimated for them.
    async fn bytes_to_read(
        &self,
        key: &ShardKey,
        range: Option<&Range<u64>>,
    ) -> Result<usize, ShardError> {
        let bytes = match range {
            Some(range) => range.end.saturating_sub(range.start),
            None if self.kind == DiskKind::Local => {
                let held = self.list_chunk(key.placement_group, key.evidence_id, key.chunk).await?;
                let entry = held.iter().find(|entry| entry.key == *key);
                entry.map_or(0, |entry| entry.payload_len)
            }
            None => self.payload_guess.load(Ordering::Relaxed) as u64,
        };
        Ok(usize::try_from(bytes).unwrap_or(usize::MAX).min(SHARD_PAYLOAD_BYTES_MAX))
    }

    fn task_failed(&self, operation: &'static str, error: &JoinError) -> ShardError {
        ShardError::Io { store: self.name.clone(), operation, reason: error.to_string() }
    }

    /// Queries the status of the disk. If it takes too long, returns the previous status.
    async fn query_status(&self, backend: Arc<dyn Backend>) -> DiskReport {
        let querying = async {
            let turn = self.querying.clone().lock_owned().await;
            let last = self.last_status.clone();
            let asked = tokio::spawn(async move {
                let status = backend.status().await;
                *last.lock() = status;
                drop(turn);
            });
            asked.await
        };
        let answered = timeout(self.status_time_max, querying).await;
        let mut status = self.last_status.lock().clone();
        if !matches!(answered, Ok(Ok(()))) {
            let seconds = self.status_time_max.as_secs_f32();
            let reason = format!("it did not return its status within {seconds} s");
            status.suspect.get_or_insert(reason.into());
        }
        status
    }

    /// Records the outcome for the health of the disk.
    fn record_outcome<T>(&self, outcome: Result<T, ShardError>) -> Result<T, ShardError> {
        self.health.lock().end_operation(self.ended(&outcome));
        outcome
    }

    /// Like `record_outcome`, but only records failures: a successful listing reads no shard data.
    fn record_listing<T>(&self, outcome: Result<T, ShardError>) -> Result<T, ShardError> {
        if outcome.is_err() { self.record_outcome(outcome) } else { outcome }
    }

    fn ended<T>(&self, outcome: &Result<T, ShardError>) -> Ended {
        match outcome {
            Ok(_) => Ended::Succeeded,
            Err(ShardError::Io { .. } | ShardError::Corrupt { .. }) => match self.kind {
                DiskKind::Local => Ended::Failed,
                // Buckets track their own failures and recovery. Counted here, the last failures
                // would make the bucket suspect until the next write.
                DiskKind::S3 | DiskKind::Tiered => Ended::Unknown,
            },
            Err(_) => Ended::Unknown,
        }
    }
}

/// Records the end of a write, even if its caller aborts it.
struct WriteWatch<'a> {
    store: &'a NodeStore,
    ticket: Ticket,
    bytes: u64,
    ended: Ended,
}

impl<'a> WriteWatch<'a> {
    fn begin(store: &'a NodeStore, bytes: u64) -> Self {
        let ticket = store.health.lock().start_write(store.opened.elapsed());
        Self { store, ticket, bytes, ended: Ended::Unknown }
    }

    fn end<T>(mut self, outcome: &Result<T, ShardError>) {
        self.ended = self.store.ended(outcome);
    }
}

impl Drop for WriteWatch<'_> {
    fn drop(&mut self) {
        let now = self.store.opened.elapsed();
        self.store.health.lock().end_write(self.ticket, now, self.bytes, self.ended);
    }
}

#[async_trait]
impl ScrubbedStore for NodeStore {
    async fn download_budget(&self, key: &ShardKey) -> Option<u64> {
        let budget = self.in_service().ok()?.bucket()?.scrub_budget();
        (!self.is_in_directory(key).await.ok()?).then_some(budget)
    }
}

#[async_trait]
impl OwnStore for NodeStore {
    async fn remove_moved(&self, keys: &[ShardKey]) -> Result<(), ShardError> {
        let ledger_index = self.authorizer.newest_entry(self).await?;
        let authorization = DeletionAuthorization { reason: RemovalReason::Moved, ledger_index };
        self.just_written.clear();
        self.record_outcome(self.in_service()?.remove(keys, authorization).await)
    }

    async fn has(&self, key: &ShardKey) -> Result<bool, ShardError> {
        let backend = self.in_service()?;
        match backend.bucket() {
            None => has_shard(self, key).await,
            Some(bucket) => Ok(self.is_in_directory(key).await? || bucket.is_listed(key).await?),
        }
    }

    async fn sign(&self, statement: Vec<u8>) -> NodeSignature {
        self.signer.sign(statement).await
    }
}

#[async_trait]
impl ShardStore for NodeStore {
    fn name(&self) -> &str {
        &self.name
    }

    async fn write(&self, shard: ShardWrite) -> Result<(), ShardError> {
        let reservation = self.reserve(shard.payload.len())?;
        self.write_reserved(shard, reservation).await
    }

    async fn read(
        &self,
        key: &ShardKey,
        range: Option<Range<u64>>,
    ) -> Result<ShardRead, ShardError> {
        let backend = self.in_service()?;
        self.record_outcome(backend.read(key, range).await)
    }

    async fn list(
        &self,
        placement_group: PlacementGroupId,
        evidence_id: EvidenceId,
        after: Option<ShardKey>,
        limit: usize,
    ) -> Result<ShardPage, ShardError> {
        let backend = self.in_service()?;
        self.record_listing(backend.list(placement_group, evidence_id, after, limit).await)
    }

    async fn list_chunk(
        &self,
        placement_group: PlacementGroupId,
        evidence_id: EvidenceId,
        chunk: ChunkIndex,
    ) -> Result<Vec<ShardEntry>, ShardError> {
        let backend = self.in_service()?;
        self.record_listing(backend.list_chunk(placement_group, evidence_id, chunk).await)
    }

    async fn list_all(
        &self,
        placement_group: Option<PlacementGroupId>,
        after: Option<ShardKey>,
        limit: usize,
    ) -> Result<ShardPage, ShardError> {
        let backend = self.in_service()?;
        self.record_listing(backend.list_all(placement_group, after, limit).await)
    }

    async fn verify(&self, key: &ShardKey) -> Result<(), ShardError> {
        let backend = self.in_service()?;
        self.record_outcome(backend.verify(key).await)
    }

    async fn sign_holding(&self, request: &HoldingRequest) -> Result<Holding, ShardError> {
        let HoldingRequest { placement_group, evidence_id, slot, manifest: root } = *request;
        let (chunk, salt) = (ChunkIndex::MANIFEST, Salt([0; 16]));
        let key = ShardKey { placement_group, evidence_id, chunk, slot, salt };
        let manifest = self.authorizer.manifest(self, &key, root).await;
        let manifest = manifest.map_err(|it| it.of_store(self))?;
        let runs = match self.in_service()?.directory() {
            _ if self.just_written.take(request) => request.runs([ChunkIndex(0)]),
            None => held_runs(self, request, &manifest).await?,
            // Uploads must not depend on the bucket behind a directory.
            Some(directory) => match held_runs(directory, request, &manifest).await? {
                runs if runs == [0, root.chunks.saturating_add(root.is_stored().into())] => runs,
                runs => held_runs(self, request, &manifest).await.unwrap_or(runs),
            },
        };
        // Another node may have taken over the disk meanwhile.
        self.in_service()?;
        let signature = self.signer.sign(request.statement(self.disk_id, &runs)).await;
        Ok(Holding { disk: self.disk_id, slot, runs, signature })
    }

    async fn quarantine(&self, limit: usize) -> Result<Vec<Quarantined>, ShardError> {
        let backend = self.in_service()?;
        self.record_listing(backend.quarantine(limit).await)
    }

    async fn remove(
        &self,
        keys: &[ShardKey],
        authorization: DeletionAuthorization,
    ) -> Result<(), ShardError> {
        self.in_service()?;
        // Each destruction asks every disk. A directory has no remains, so it need not ask the ledger.
        if let (DiskKind::Local, [key]) = (self.kind, keys)
            && *key == remains_key(key.placement_group, key.evidence_id)
            && !has_shard(self, key).await?
        {
            return Ok(());
        }
        let checked = self.authorizer.check_deletion(self, keys, authorization).await;
        checked.map_err(|failure| failure.of_store(self))?;
        // Another node may have taken over the disk meanwhile.
        let backend = self.in_service()?;
        self.just_written.clear();
        self.record_outcome(backend.remove(keys, authorization).await)
    }

    async fn status(&self) -> DiskReport {
        let backend = self.backend.read().clone();
        let mut status = match backend {
            Some(backend) => self.query_status(backend).await,
            None => DiskReport::default(),
        };
        status.kind = Some(self.kind);
        let health = self.health.lock();
        status.io_errors = status.io_errors.max(health.failures());
        status.suspect =
            status.suspect.or_else(|| health.suspicion(self.opened.elapsed()).map(Into::into));
        status.offline = self.offline.read().clone().or(status.offline);
        status
    }
}
