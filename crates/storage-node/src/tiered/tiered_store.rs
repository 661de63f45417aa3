use std::{ops::Range, sync::Arc, time::Duration};

use async_trait::async_trait;
use custos_core::{
    ChunkIndex, DiskGeneration, DiskId, DiskKind, EvidenceId, PlacementGroupId, RunId,
    health::{Suspicion, SuspicionKind},
};
use custos_objectstore::S3Store;
use custos_ports::{
    Clock, DeletionAuthorization, DiskIdentity, DiskReport, Quarantined, RemovalReason, ShardEntry,
    ShardError, ShardKey, ShardPage, ShardRead, ShardStore, ShardWrite,
};
use custos_shardstore::Reopen;
use tokio::{
    sync::{Mutex, Notify},
    time::timeout,
};

use super::{age::ColdAge, merge};
use crate::disk::{Backend, OpeningError};

/// Longest wait for the bucket if a response without it is possible.
const COLD_LOOK_MAX: Duration = Duration::from_secs(2);

/// A directory and a bucket as one disk, with the identity of the directory.
///
/// Reads try the directory first: a shard that is being moved is in both for a while, but always in
/// at least one.
pub(crate) struct TieredStore {
    hot: Arc<dyn Backend>,
    cold: Arc<dyn Backend>,
    name: String,
    age: ColdAge,
    clock: Arc<dyn Clock>,
    /// The shards that the mover has copied, and whose originals it will remove. Locked while a
    /// shard is copied or removed, so that a removed shard is not copied.
    pub(super) moving: Mutex<Vec<ShardKey>>,
    /// Notifies the mover if shards become cold immediately.
    written_cold: Notify,
}

impl TieredStore {
    pub(crate) fn new(
        hot: Arc<dyn Backend>,
        cold: Arc<dyn Backend>,
        cold_after_days: u32,
        clock: Arc<dyn Clock>,
    ) -> Self {
        let name = format!("{} and {}", hot.name(), cold.name());
        let age = ColdAge { days: cold_after_days };
        Self { hot, cold, name, age, clock, moving: Mutex::default(), written_cold: Notify::new() }
    }

    pub(super) fn hot(&self) -> &Arc<dyn Backend> {
        &self.hot
    }

    pub(super) fn cold(&self) -> &Arc<dyn Backend> {
        &self.cold
    }

    /// Waits for the write of a shard that must move immediately.
    pub(super) async fn written_cold(&self) {
        self.written_cold.notified().await;
    }

    pub(super) fn moves_immediately(&self) -> bool {
        self.age.days == 0
    }

    pub(super) fn is_cold(&self, evidence_id: EvidenceId) -> bool {
        self.age.is_cold(evidence_id, self.clock.now())
    }

    /// Whether the bucket may have shards of this evidence. New shards must not depend on the
    /// bucket.
    fn may_be_cold(&self, evidence_id: EvidenceId) -> bool {
        self.age.may_be_cold(evidence_id, self.clock.now())
    }

    /// Waits for a response of the bucket. Returns `None` if the bucket fails and cannot have the
    /// shard.
    async fn cold_response<T>(
        &self,
        evidence_id: EvidenceId,
        response: impl Future<Output = Result<T, ShardError>> + Send,
    ) -> Option<Result<T, ShardError>> {
        if self.may_be_cold(evidence_id) {
            return Some(response.await);
        }
        timeout(COLD_LOOK_MAX, response).await.ok().filter(Result::is_ok)
    }

    /// Compares a shard with the one in the bucket. Returns `None` if there is none or the bucket
    /// fails. Writes then go to the directory, and the mover detects a conflict later.
    async fn in_cold(&self, shard: &ShardWrite) -> Option<Sameness> {
        if let Some(bucket) = self.bucket()
            && !timeout(COLD_LOOK_MAX, bucket.may_have(&shard.key)).await.ok()?.ok()?
        {
            return None;
        }
        match timeout(COLD_LOOK_MAX, self.cold.read(&shard.key, None)).await {
            Ok(Ok(read)) if read.payload == shard.payload && read.header == shard.header => {
                Some(Sameness::Same)
            }
            Ok(Ok(_)) => Some(Sameness::Other),
            // A damaged copy is replaced: reads find the new one in the directory first.
            Ok(Err(_)) | Err(_) => None,
        }
    }
}

enum Sameness {
    Same,
    Other,
}

#[async_trait]
impl ShardStore for TieredStore {
    fn name(&self) -> &str {
        &self.name
    }

    async fn write(&self, shard: ShardWrite) -> Result<(), ShardError> {
        if self.may_be_cold(shard.key.evidence_id) {
            match self.in_cold(&shard).await {
                Some(Sameness::Same) => return Ok(()),
                Some(Sameness::Other) => {
                    let (store, key) = (self.name.clone(), Box::new(shard.key));
                    return Err(ShardError::Conflict { store, key });
                }
                None => {}
            }
        }
        self.hot.write(shard).await?;
        // With other ages, cold shards are rarely written and can wait for the next round.
        if self.moves_immediately() {
            self.written_cold.notify_one();
        }
        Ok(())
    }

    async fn read(
        &self,
        key: &ShardKey,
        range: Option<Range<u64>>,
    ) -> Result<ShardRead, ShardError> {
        match self.hot.read(key, range.clone()).await {
            Err(missing @ ShardError::NotFound { .. }) => {
                let cold = self.cold_response(key.evidence_id, self.cold.read(key, range)).await;
                cold.unwrap_or(Err(missing))
            }
            Err(damaged @ ShardError::Corrupt { .. }) => {
                // A verified copy may already be in the bucket.
                self.cold.read(key, range).await.map_err(|_| damaged)
            }
            other => other,
        }
    }

    async fn list(
        &self,
        placement_group: PlacementGroupId,
        evidence_id: EvidenceId,
        after: Option<ShardKey>,
        limit: usize,
    ) -> Result<ShardPage, ShardError> {
        // The order matters, because shards move from the directory to the bucket.
        let hot = self.hot.list(placement_group, evidence_id, after, limit).await?;
        let cold = self.cold.list(placement_group, evidence_id, after, limit);
        match self.cold_response(evidence_id, cold).await {
            Some(cold) => Ok(merge::merge(hot, cold?, limit)),
            None => Ok(hot),
        }
    }

    async fn list_chunk(
        &self,
        placement_group: PlacementGroupId,
        evidence_id: EvidenceId,
        chunk: ChunkIndex,
    ) -> Result<Vec<ShardEntry>, ShardError> {
        let hot = self.hot.list_chunk(placement_group, evidence_id, chunk).await?;
        let cold = self.cold.list_chunk(placement_group, evidence_id, chunk);
        match self.cold_response(evidence_id, cold).await {
            Some(cold) => Ok(merge::entries(hot, cold?)),
            None => Ok(hot),
        }
    }

    async fn list_all(
        &self,
        placement_group: Option<PlacementGroupId>,
        after: Option<ShardKey>,
        limit: usize,
    ) -> Result<ShardPage, ShardError> {
        let hot = self.hot.list_all(placement_group, after, limit).await?;
        let cold = self.cold.list_all(placement_group, after, limit).await?;
        Ok(merge::merge(hot, cold, limit))
    }

    async fn verify(&self, key: &ShardKey) -> Result<(), ShardError> {
        match self.hot.verify(key).await {
            Err(missing @ ShardError::NotFound { .. }) => {
                let cold = self.cold_response(key.evidence_id, self.cold.verify(key)).await;
                cold.unwrap_or(Err(missing))
            }
            other => other,
        }
    }

    async fn quarantine(&self, limit: usize) -> Result<Vec<Quarantined>, ShardError> {
        // The bucket comes first, because its first item decides about decommissioning.
        let mut items = self.cold.quarantine(limit).await?;
        if items.len() < limit {
            items.extend(self.hot.quarantine(limit - items.len()).await?);
        }
        Ok(items)
    }

    async fn remove(
        &self,
        keys: &[ShardKey],
        authorization: DeletionAuthorization,
    ) -> Result<(), ShardError> {
        // A disposition must remove all copies. Other removals may leave copies in an offline
        // bucket.
        let is_certain = authorization.reason == RemovalReason::Disposition;
        let (old, young): (Vec<_>, Vec<_>) =
            keys.iter().copied().partition(|key| is_certain || self.may_be_cold(key.evidence_id));
        if !old.is_empty() {
            let mut copied = self.moving.lock().await;
            // If such a shard is written again, the directory has its only copy.
            copied.retain(|key| !old.contains(key));
            // Remove from the bucket first: if this fails, the shard is still listed and the
            // removal is repeated.
            self.cold.remove(&old, authorization).await?;
            self.hot.remove(&old, authorization).await?;
        }
        if let Some(first) = young.first() {
            self.cold_response(first.evidence_id, self.cold.remove(&young, authorization)).await;
            self.hot.remove(&young, authorization).await?;
        }
        Ok(())
    }

    async fn status(&self) -> DiskReport {
        let hot = self.hot.status().await;
        let cold = self.cold.status().await;
        // New shards can be written and read without the bucket.
        let of_bucket = cold.offline.map(|reason| format!(" is out of service: {reason}"));
        let of_bucket = of_bucket.or(cold.suspect.map(|reason| format!(": {reason}")));
        DiskReport {
            kind: Some(DiskKind::Tiered),
            offline: hot.offline,
            suspect: hot
                .suspect
                .or(of_bucket.map(|rest| Suspicion::new(SuspicionKind::Bucket, rest))),
            shards: hot.shards + cold.shards,
            payload_bytes: hot.payload_bytes + cold.payload_bytes,
            stored_bytes: hot.stored_bytes + cold.stored_bytes,
            total_bytes: hot.total_bytes,
            free_bytes: hot.free_bytes,
            fullness: hot.fullness,
            io_errors: hot.io_errors + cold.io_errors,
            quarantined: hot.quarantined + cold.quarantined,
            scrub: None,
            repair: None,
        }
    }
}

#[async_trait]
impl Backend for TieredStore {
    fn id(&self) -> DiskId {
        self.hot.id()
    }

    fn kind(&self) -> DiskKind {
        DiskKind::Tiered
    }

    fn directory(&self) -> Option<&dyn ShardStore> {
        Some(&*self.hot)
    }

    fn bucket(&self) -> Option<&S3Store> {
        self.cold.bucket()
    }

    fn read_only_identity(&self) -> Option<DiskIdentity> {
        self.hot.read_only_identity()
    }

    async fn needs_reopening(&self) -> Option<Reopen> {
        self.hot.needs_reopening().await
    }

    async fn join_cluster(self: Arc<Self>, cluster: String) -> Result<String, OpeningError> {
        let cluster = self.hot.clone().join_cluster(cluster).await?;
        // The shards of a full bucket must stay readable.
        if let Err(error) = self.cold.clone().join_cluster(cluster.clone()).await {
            tracing::warn!(disk = self.name, %error, "cannot record the cluster in the bucket");
        }
        Ok(cluster)
    }

    async fn begin_opening(
        self: Arc<Self>,
        opening: RunId,
    ) -> Result<(DiskGeneration, RunId), OpeningError> {
        self.hot.clone().begin_opening(opening).await
    }

    async fn finish_opening(self: Arc<Self>) -> Result<(), OpeningError> {
        self.hot.clone().finish_opening().await
    }

    /// Does not wait for a move in progress, which may hang. The shard then stays in both places.
    async fn close(&self) {
        self.hot.close().await;
        self.cold.close().await;
    }
}
