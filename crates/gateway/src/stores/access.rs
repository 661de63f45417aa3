use std::{future::Future, ops::Range, pin::pin, sync::Arc, time::Duration};

use custos_core::{ChunkIndex, DiskId, EvidenceId, ManifestRoot, PlacementGroupId};
use custos_ledger::holdings::{Holding, HoldingRequest};
use custos_ports::{
    DeletionAuthorization, Quarantined, ShardEntry, ShardError, ShardKey, ShardPage, ShardPieces,
    ShardRead, ShardStore, ShardWrite,
};
use parking_lot::Mutex;
use tokio::{
    sync::Semaphore,
    time::{Instant, timeout},
};
use tracing::{Instrument, Span, info, info_span, warn};

use super::{
    Shared,
    health::{Cause, Operation, Outcome, StoreHealth},
};
use crate::{
    buffers::with_guard,
    metrics::{DiskWrites, WriteMetrics, WriteTimer},
};

/// Concurrent writes to one store. A store that hangs keeps the buffers of its writes.
const WRITES_PER_STORE_MAX: usize = 4;

/// A write that takes this long is logged with its evidence and its disk.
const SLOW_WRITE: Duration = Duration::from_secs(1);

/// The state of one store.
pub(super) struct StoreState {
    disk: DiskId,
    /// `NODE/DISK` at its first use, so that new names cannot add metrics (invariant I10).
    name: String,
    writes: DiskWrites,
    write_slots: Arc<Semaphore>,
    health: Mutex<StoreHealth>,
}

impl StoreState {
    pub(super) fn new(disk: DiskId, name: String, metrics: &WriteMetrics) -> Self {
        let write_slots = Arc::new(Semaphore::new(WRITES_PER_STORE_MAX));
        Self { disk, writes: metrics.of(&name), name, write_slots, health: Mutex::default() }
    }

    pub(super) fn is_suspect(&self) -> bool {
        self.health.lock().suspicion().is_some()
    }

    pub(super) fn is_avoided(&self) -> bool {
        self.health.lock().is_avoided(Instant::now())
    }
}

/// A store with deadlines. Each call updates the health of the store.
#[derive(Clone)]
pub(crate) struct StoreAccess {
    store: Arc<dyn ShardStore>,
    state: Arc<StoreState>,
    shared: Arc<Shared>,
}

impl StoreAccess {
    pub(super) fn new(
        store: Arc<dyn ShardStore>,
        state: Arc<StoreState>,
        shared: Arc<Shared>,
    ) -> Self {
        Self { store, state, shared }
    }

    pub(crate) fn disk(&self) -> DiskId {
        self.state.disk
    }

    pub(crate) fn name(&self) -> &str {
        self.store.name()
    }

    /// See [`StoreHealth::is_healthy`].
    pub(crate) fn is_healthy(&self, operation: Operation) -> bool {
        self.state.health.lock().is_healthy(operation)
    }

    /// See [`StoreHealth::take_probe`].
    pub(crate) fn take_probe(&self) -> bool {
        self.state.health.lock().take_probe(Instant::now())
    }

    /// See [`StoreHealth::probe_now`].
    pub(crate) fn probe_now(&self) {
        self.state.health.lock().probe_now(Instant::now());
    }

    /// Returns why the store is suspect, if it is.
    pub(crate) fn suspicion(&self) -> Option<Cause> {
        self.state.health.lock().suspicion().map(|suspicion| suspicion.cause)
    }

    /// Waits for a write slot and writes a shard. With a `manifest`, it is the
    /// [last one](ShardStore::write_last).
    pub(crate) async fn write(
        &self,
        shard: ShardWrite,
        manifest: Option<ManifestRoot>,
    ) -> Result<Option<Holding>, ShardError> {
        let started = Instant::now();
        let deadlines = self.shared.deadlines;
        let is_unreachable = self.suspicion() == Some(Cause::Unreachable);
        let wait = if is_unreachable { Duration::ZERO } else { deadlines.in_time };
        let Ok(slot) = timeout(wait, self.state.write_slots.clone().acquire_owned()).await else {
            self.record(Operation::Write, started, &Outcome::Timeout);
            return Err(self.io_error("write", "earlier writes are not complete"));
        };
        let slot = slot.expect("the semaphore is never closed");
        let (evidence, disk) = (shard.key.evidence_id, &self.state.name);
        let span = info_span!("shard_write", %evidence, disk, slot = %shard.key.slot);
        let _timer = WriteTimer(&self.state.writes, Instant::now());
        let shard = ShardWrite { payload: with_guard(shard.payload, slot), ..shard };
        let write = async {
            match manifest {
                Some(manifest) => self.store.write_last(shard, manifest).await,
                None => self.store.write(shard).await.map(|()| None),
            }
        };
        let write = write.instrument(span);
        let mut write = pin!(self.call(Operation::Write, "write", deadlines.write, write));
        if let Ok(written) = timeout(SLOW_WRITE, &mut write).await {
            return written;
        }
        // The write may hang until its deadline.
        warn!(%evidence, disk, "slow shard write");
        write.await
    }

    /// Records that a write is late, although it can still succeed.
    pub(crate) fn mark_late(&self, started: Instant) {
        self.record(Operation::Write, started, &Outcome::Timeout);
    }

    pub(crate) async fn read(&self, key: &ShardKey) -> Result<ShardRead, ShardError> {
        self.call_read("read", self.store.read(key, None).instrument(self.read_span(key))).await
    }

    pub(crate) async fn read_range(
        &self,
        key: &ShardKey,
        range: Range<u64>,
    ) -> Result<ShardPieces, ShardError> {
        let read = self.store.read_pieces(key, range);
        self.call_read("read", read.instrument(self.read_span(key))).await
    }

    fn read_span(&self, key: &ShardKey) -> Span {
        info_span!("shard_read", disk = self.state.name, slot = %key.slot)
    }

    /// Lets the store check a shard. The store reads all of it, so the deadline is that of a write.
    pub(crate) async fn verify(&self, key: &ShardKey) -> Result<(), ShardError> {
        let verify = self.store.verify(key);
        self.call(Operation::Read, "verify", self.shared.deadlines.write, verify).await
    }

    pub(crate) async fn list(
        &self,
        placement_group: PlacementGroupId,
        evidence_id: EvidenceId,
        after: Option<ShardKey>,
        limit: usize,
    ) -> Result<ShardPage, ShardError> {
        self.call_read("list", self.store.list(placement_group, evidence_id, after, limit)).await
    }

    pub(crate) async fn list_all(
        &self,
        after: Option<ShardKey>,
        limit: usize,
    ) -> Result<ShardPage, ShardError> {
        self.call_read("list", self.store.list_all(None, after, limit)).await
    }

    pub(crate) async fn list_chunk(
        &self,
        placement_group: PlacementGroupId,
        evidence_id: EvidenceId,
        chunk: ChunkIndex,
    ) -> Result<Vec<ShardEntry>, ShardError> {
        self.call_read("list", self.store.list_chunk(placement_group, evidence_id, chunk)).await
    }

    /// Its duration depends on the size of the evidence, so it does not count for the health.
    pub(crate) async fn sign_holding(
        &self,
        request: &HoldingRequest,
    ) -> Result<Holding, ShardError> {
        let signed = timeout(self.shared.deadlines.write, self.store.sign_holding(request)).await;
        signed.unwrap_or_else(|_| Err(self.io_error("sign", "no response within the deadline")))
    }

    pub(crate) async fn quarantine(&self, limit: usize) -> Result<Vec<Quarantined>, ShardError> {
        self.call_read("list", self.store.quarantine(limit)).await
    }

    pub(crate) async fn remove(
        &self,
        keys: &[ShardKey],
        authorization: DeletionAuthorization,
    ) -> Result<(), ShardError> {
        let removal = self.store.remove(keys, authorization);
        self.call(Operation::Write, "remove", self.shared.deadlines.write, removal).await
    }

    async fn call_read<T>(
        &self,
        name: &'static str,
        call: impl Future<Output = Result<T, ShardError>>,
    ) -> Result<T, ShardError> {
        self.call(Operation::Read, name, self.shared.deadlines.read, call).await
    }

    async fn call<T>(
        &self,
        operation: Operation,
        name: &'static str,
        deadline: Duration,
        call: impl Future<Output = Result<T, ShardError>>,
    ) -> Result<T, ShardError> {
        let started = Instant::now();
        let Ok(result) = timeout(deadline, call).await else {
            self.record(operation, started, &Outcome::Timeout);
            return Err(self.io_error(name, "no response within the deadline"));
        };
        match &result {
            Ok(_) => {
                let took = started.elapsed();
                let recent = match operation {
                    Operation::Write => &self.shared.writes,
                    Operation::Read => &self.shared.reads,
                };
                recent.record(took);
                // The median, so that one slow store does not change it.
                let typical = recent.percentile(50, 1).unwrap_or(took);
                self.record(operation, started, &Outcome::Done { took, typical });
            }
            Err(error) => self.record(operation, started, &Outcome::Failed(error)),
        }
        result
    }

    pub(crate) fn io_error(&self, operation: &'static str, reason: &str) -> ShardError {
        ShardError::Io { store: self.name().to_owned(), operation, reason: reason.to_owned() }
    }

    fn record(&self, operation: Operation, started: Instant, outcome: &Outcome<'_>) {
        let (store, disk) = (self.name(), self.state.disk);
        let mut health = self.state.health.lock();
        let suspect_since = health.suspicion().map(|suspicion| suspicion.since);
        health.record(&self.shared.limits, operation, (started, Instant::now()), outcome);
        match (suspect_since, health.suspicion()) {
            (None, Some(suspicion)) => {
                self.shared.suspects.inc();
                warn!(store, %disk, reason = suspicion.reason, "avoiding a suspect store");
            }
            (Some(since), None) => {
                self.shared.suspects.dec();
                let seconds = since.elapsed().as_secs();
                info!(store, %disk, seconds, "store is healthy again");
            }
            _ => {}
        }
    }
}
