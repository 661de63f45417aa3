use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Weak};

use async_trait::async_trait;
use custos_core::{
    ChunkIndex, DiskGeneration, DiskId, DiskKind, EvidenceId, PlacementGroupId, RunId, Timestamp,
};
use custos_ports::fakes::{FixedClock, MemoryCluster, MemoryLedger, MemoryShardStore};
use custos_ports::{
    DeletionAuthorization, DiskReport, Quarantined, ShardEntry, ShardError, ShardKey, ShardPage,
    ShardRead, ShardStore, ShardWrite,
};
use parking_lot::Mutex;
use tokio::sync::watch;

use super::{Authorizer, Backend, ByteBudget, HealthLimits, NodeStore, OpeningError};

/// An in-memory disk with injected faults.
pub(crate) struct MemoryDisk {
    pub(crate) store: MemoryShardStore,
    kind: DiskKind,
    /// Calls hang while this is true.
    hangs: watch::Sender<bool>,
    hanging: AtomicUsize,
    /// Shards whose verification fails.
    unreadable: Mutex<BTreeSet<ShardKey>>,
}

impl MemoryDisk {
    pub(crate) fn new(kind: DiskKind) -> Arc<Self> {
        Arc::new(Self {
            store: MemoryShardStore::new("disk 0"),
            kind,
            hangs: watch::Sender::new(false),
            hanging: AtomicUsize::new(0),
            unreadable: Mutex::default(),
        })
    }

    /// The disk in service, with a memory limit of 64 MiB.
    pub(crate) fn in_service(self: &Arc<Self>, limits: HealthLimits) -> Arc<NodeStore> {
        let now = Timestamp::from_millis(0);
        let ledger = Arc::new(MemoryLedger::new(now));
        let authorizer =
            Authorizer::new(ledger, Weak::<MemoryCluster>::new(), Arc::new(FixedClock(now)));
        let budget = ByteBudget::new(64 << 20);
        let signer = Arc::new(super::Signer::new(&[1; 32]));
        Arc::new(NodeStore::new(
            self.clone(),
            DiskGeneration(1),
            limits,
            budget,
            authorizer,
            signer,
        ))
    }

    /// Makes calls of `status` and `close` hang.
    pub(crate) fn hang(&self) {
        self.hangs.send_replace(true);
    }

    pub(crate) fn resume(&self) {
        self.hangs.send_replace(false);
    }

    /// Number of calls that have hung.
    pub(crate) fn hung_calls(&self) -> usize {
        self.hanging.load(Ordering::Relaxed)
    }

    /// Makes the verification of this shard fail.
    pub(crate) fn make_unreadable(&self, key: ShardKey) {
        self.unreadable.lock().insert(key);
    }

    async fn wait_while_hanging(&self) {
        let mut hangs = self.hangs.subscribe();
        self.hanging.fetch_add(usize::from(*hangs.borrow()), Ordering::Relaxed);
        let _ = hangs.wait_for(|hangs| !hangs).await;
    }
}

#[async_trait]
impl ShardStore for MemoryDisk {
    fn name(&self) -> &str {
        self.store.name()
    }

    async fn write(&self, shard: ShardWrite) -> Result<(), ShardError> {
        self.store.write(shard).await
    }

    async fn read(
        &self,
        key: &ShardKey,
        range: Option<Range<u64>>,
    ) -> Result<ShardRead, ShardError> {
        self.store.read(key, range).await
    }

    async fn list(
        &self,
        placement_group: PlacementGroupId,
        evidence_id: EvidenceId,
        after: Option<ShardKey>,
        limit: usize,
    ) -> Result<ShardPage, ShardError> {
        self.store.list(placement_group, evidence_id, after, limit).await
    }

    async fn list_chunk(
        &self,
        placement_group: PlacementGroupId,
        evidence_id: EvidenceId,
        chunk: ChunkIndex,
    ) -> Result<Vec<ShardEntry>, ShardError> {
        self.store.list_chunk(placement_group, evidence_id, chunk).await
    }

    async fn list_all(
        &self,
        placement_group: Option<PlacementGroupId>,
        after: Option<ShardKey>,
        limit: usize,
    ) -> Result<ShardPage, ShardError> {
        self.store.list_all(placement_group, after, limit).await
    }

    async fn verify(&self, key: &ShardKey) -> Result<(), ShardError> {
        if self.unreadable.lock().contains(key) {
            let (store, reason) = (self.name().to_owned(), "status 500".to_owned());
            return Err(ShardError::Io { store, operation: "reading", reason });
        }
        self.store.verify(key).await
    }

    async fn quarantine(&self, limit: usize) -> Result<Vec<Quarantined>, ShardError> {
        self.store.quarantine(limit).await
    }

    async fn remove(
        &self,
        keys: &[ShardKey],
        authorization: DeletionAuthorization,
    ) -> Result<(), ShardError> {
        self.store.remove(keys, authorization).await
    }

    async fn status(&self) -> DiskReport {
        self.wait_while_hanging().await;
        self.store.status().await
    }
}

#[async_trait]
impl Backend for MemoryDisk {
    fn id(&self) -> DiskId {
        DiskId([7; 16])
    }

    fn kind(&self) -> DiskKind {
        self.kind
    }

    async fn join_cluster(self: Arc<Self>, cluster: String) -> Result<String, OpeningError> {
        Ok(cluster)
    }

    async fn begin_opening(
        self: Arc<Self>,
        opening: RunId,
    ) -> Result<(DiskGeneration, RunId), OpeningError> {
        Ok((DiskGeneration(1), opening))
    }

    async fn finish_opening(self: Arc<Self>) -> Result<(), OpeningError> {
        Ok(())
    }

    async fn close(&self) {
        self.wait_while_hanging().await;
    }
}
