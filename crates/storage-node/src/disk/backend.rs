use std::sync::Arc;

use async_trait::async_trait;
use custos_core::{DiskGeneration, DiskId, DiskKind, RunId};
use custos_objectstore::S3Store;
use custos_ports::{DiskIdentity, ShardStore};
use custos_shardstore::{LocalDisk, OpenError, Reopen};

/// Writing the identity of a disk failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("cannot write the disk identity: {reason}")]
pub(crate) struct OpeningError {
    pub(crate) reason: String,
}

/// A disk of the node: a shard store with an identity and a generation.
///
/// Registration has two steps, so that it can be repeated after a crash: a claim to the next
/// generation is stored on the disk first, and becomes the generation after the ledger has accepted
/// it.
#[async_trait]
pub(crate) trait Backend: ShardStore {
    fn id(&self) -> DiskId;

    fn kind(&self) -> DiskKind;

    /// Whether extents were missing or damaged when the disk was opened.
    fn was_damaged(&self) -> bool {
        false
    }

    /// The part of a tiered disk that has new shards.
    fn directory(&self) -> Option<&dyn ShardStore> {
        None
    }

    /// The bucket of the disk, where requests and downloads cost money.
    fn bucket(&self) -> Option<&S3Store> {
        None
    }

    /// The identity of a disk that serves only reads, and can therefore store no claim.
    fn read_only_identity(&self) -> Option<DiskIdentity> {
        None
    }

    /// Checks whether the disk should be closed and opened again. A bucket recovers while it is open.
    async fn needs_reopening(&self) -> Option<Reopen> {
        None
    }

    /// Durably records `cluster` as the cluster of the disk, unless it has one. Returns its cluster.
    async fn join_cluster(self: Arc<Self>, cluster: String) -> Result<String, OpeningError>;

    /// Durably stores and returns a claim to the next generation under the ID `opening`. Returns an
    /// existing claim unchanged.
    async fn begin_opening(
        self: Arc<Self>,
        opening: RunId,
    ) -> Result<(DiskGeneration, RunId), OpeningError>;

    /// Durably makes the claimed generation the generation of the disk.
    async fn finish_opening(self: Arc<Self>) -> Result<(), OpeningError>;

    /// Finishes queued writes and closes the disk. Later calls return `Offline`.
    async fn close(&self);
}

#[async_trait]
impl Backend for LocalDisk {
    fn id(&self) -> DiskId {
        Self::id(self)
    }

    fn kind(&self) -> DiskKind {
        DiskKind::Local
    }

    fn was_damaged(&self) -> bool {
        self.scan_report().damaged_extents > 0
    }

    fn read_only_identity(&self) -> Option<DiskIdentity> {
        self.is_read_only().then(|| self.identity())
    }

    async fn needs_reopening(&self) -> Option<Reopen> {
        Self::needs_reopening(self).await
    }

    async fn join_cluster(self: Arc<Self>, cluster: String) -> Result<String, OpeningError> {
        blocking(move || Self::join_cluster(&self, &cluster)).await
    }

    async fn begin_opening(
        self: Arc<Self>,
        opening: RunId,
    ) -> Result<(DiskGeneration, RunId), OpeningError> {
        blocking(move || Self::begin_opening(&self, opening)).await
    }

    async fn finish_opening(self: Arc<Self>) -> Result<(), OpeningError> {
        blocking(move || Self::finish_opening(&self)).await.map(drop)
    }

    async fn close(&self) {
        Self::close(self).await;
    }
}

#[async_trait]
impl Backend for S3Store {
    fn id(&self) -> DiskId {
        Self::id(self)
    }

    fn kind(&self) -> DiskKind {
        DiskKind::S3
    }

    fn bucket(&self) -> Option<&S3Store> {
        Some(self)
    }

    async fn join_cluster(self: Arc<Self>, cluster: String) -> Result<String, OpeningError> {
        let joined = Self::join_cluster(&self, &cluster).await;
        joined.map_err(|error| OpeningError { reason: error.to_string() })
    }

    async fn begin_opening(
        self: Arc<Self>,
        opening: RunId,
    ) -> Result<(DiskGeneration, RunId), OpeningError> {
        let claim = Self::begin_opening(&self, opening).await;
        claim.map_err(|error| OpeningError { reason: error.to_string() })
    }

    async fn finish_opening(self: Arc<Self>) -> Result<(), OpeningError> {
        let finished = Self::finish_opening(&self).await;
        finished.map(drop).map_err(|error| OpeningError { reason: error.to_string() })
    }

    async fn close(&self) {
        Self::close(self).await;
    }
}

async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, OpenError> + Send + 'static,
) -> Result<T, OpeningError> {
    match tokio::task::spawn_blocking(work).await {
        Ok(done) => done.map_err(|error| OpeningError { reason: with_source(&error) }),
        Err(error) => Err(OpeningError { reason: error.to_string() }),
    }
}

/// The error with its source.
pub(super) fn with_source(error: &OpenError) -> String {
    match std::error::Error::source(error) {
        Some(source) => format!("{error}: {source}"),
        None => error.to_string(),
    }
}
