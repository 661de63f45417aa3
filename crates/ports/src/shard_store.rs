use std::ops::Range;

use async_trait::async_trait;
use bytes::Bytes;
use custos_codec::{EvidenceManifest, ShardHeader};
use custos_core::{
    ChunkIndex, DeletionAuthorization, DiskReport, Epoch, ErrorKind, EvidenceId, ManifestRoot,
    PlacementGroupId, Quarantined, Salt, ShardEntry, ShardKey, ShardPage, ShardRead, ShardSlot,
    ShardWrite, limits::PAGE_ITEMS_MAX,
};
use custos_ledger::holdings::{Holding, HoldingRequest};
use serde::{Deserialize, Serialize};

/// A store for shards: a disk or a bucket, local or on another machine.
#[async_trait]
pub trait ShardStore: Send + Sync {
    /// Name for logs and errors, such as `disk 3 (/data/disks/3)`.
    fn name(&self) -> &str;

    /// Writes a shard durably. Writing the same content again succeeds, and replaces a damaged
    /// shard. Other content under the same key is rejected.
    ///
    /// # Errors
    /// `Full`, `Offline`, `Io`, `Conflict`, `Stale`, `Overloaded`, `NotAuthorized`.
    async fn write(&self, shard: ShardWrite) -> Result<(), ShardError>;

    /// Like [`write`](Self::write), for the last shard of an upload. A store on another machine can
    /// also return the result of [`sign_holding`](Self::sign_holding), which saves a call.
    ///
    /// # Errors
    /// Those of [`write`](Self::write).
    async fn write_last(
        &self,
        shard: ShardWrite,
        _manifest: ManifestRoot,
    ) -> Result<Option<Holding>, ShardError> {
        self.write(shard).await.map(|()| None)
    }

    /// Reads a range of the payload (all of it if `None`) and the header, and verifies their
    /// checksums.
    ///
    /// # Errors
    /// `NotFound`, `Corrupt`, `Offline`, `Io`, `Range`.
    async fn read(
        &self,
        key: &ShardKey,
        range: Option<Range<u64>>,
    ) -> Result<ShardRead, ShardError>;

    /// Like [`read`](Self::read), for a caller that does not need the payload in one buffer, and
    /// that authenticates it. So a transfer from another machine needs no checksum.
    ///
    /// # Errors
    /// Those of [`read`](Self::read).
    async fn read_pieces(
        &self,
        key: &ShardKey,
        range: Range<u64>,
    ) -> Result<ShardPieces, ShardError> {
        let ShardRead { header, payload } = self.read(key, Some(range)).await?;
        Ok(ShardPieces { header, pieces: vec![payload] })
    }

    /// Lists the shards of an evidence item after `after`, sorted by key.
    ///
    /// # Errors
    /// `Offline`, `Io`.
    async fn list(
        &self,
        placement_group: PlacementGroupId,
        evidence_id: EvidenceId,
        after: Option<ShardKey>,
        limit: usize,
    ) -> Result<ShardPage, ShardError>;

    /// Lists the shards of a chunk from all write attempts.
    ///
    /// # Errors
    /// `Offline`, `Io`.
    async fn list_chunk(
        &self,
        placement_group: PlacementGroupId,
        evidence_id: EvidenceId,
        chunk: ChunkIndex,
    ) -> Result<Vec<ShardEntry>, ShardError>;

    /// Lists the shards of one or all placement groups after `after`, sorted by key. Headers are
    /// empty. `retain_until` can be the maximum if the real value would require a read of each
    /// shard.
    ///
    /// # Errors
    /// `Offline`, `Io`.
    async fn list_all(
        &self,
        placement_group: Option<PlacementGroupId>,
        after: Option<ShardKey>,
        limit: usize,
    ) -> Result<ShardPage, ShardError>;

    /// Verifies the checksums of a whole shard.
    ///
    /// # Errors
    /// Those of [`read`](Self::read).
    async fn verify(&self, key: &ShardKey) -> Result<(), ShardError>;

    /// Returns the [`possession_proof`] of a shard.
    ///
    /// # Errors
    /// Those of [`read`](Self::read).
    async fn prove(&self, key: &ShardKey, challenge: [u8; 32]) -> Result<[u8; 32], ShardError> {
        Ok(possession_proof(&self.read(key, None).await?, challenge))
    }

    /// Lets the node of the disk sign the result of [`held_runs`].
    ///
    /// # Errors
    /// `Offline`, `Io`; `NotAuthorized` if the store is not a disk of a node.
    async fn sign_holding(&self, _request: &HoldingRequest) -> Result<Holding, ShardError> {
        let (store, reason) = (self.name().to_owned(), "it has no signing key".to_owned());
        Err(ShardError::NotAuthorized { store, reason })
    }

    /// Lists data that the store does not recognize and therefore keeps. A bucket also lists what
    /// it could not delete: see [`Quarantined::is_version_left`].
    ///
    /// # Errors
    /// `Offline`, `Io`.
    async fn quarantine(&self, limit: usize) -> Result<Vec<Quarantined>, ShardError>;

    /// Deletes shards durably. Missing shards are ignored. See also [`remains_key`].
    ///
    /// # Errors
    /// `NotAuthorized`, `Offline`, `Io`.
    async fn remove(
        &self,
        keys: &[ShardKey],
        authorization: DeletionAuthorization,
    ) -> Result<(), ShardError>;

    async fn status(&self) -> DiskReport;
}

/// Returns the key that stands for everything of an evidence item that a store does not list, such
/// as the hidden versions and damaged objects in a bucket. A destruction removes it last (ADR 33).
#[must_use]
pub fn remains_key(placement_group: PlacementGroupId, evidence_id: EvidenceId) -> ShardKey {
    let (chunk, slot, salt) = (ChunkIndex::MANIFEST, ShardSlot(0), Salt([0xff; 16]));
    ShardKey { placement_group, evidence_id, chunk, slot, salt }
}

/// The header of a shard, and a range of its payload in consecutive pieces.
#[derive(Debug, Clone)]
pub struct ShardPieces {
    pub header: Bytes,
    pub pieces: Vec<Bytes>,
}

/// Returns a hash that cannot be computed without the whole shard and the random challenge.
#[must_use]
pub fn possession_proof(shard: &ShardRead, challenge: [u8; 32]) -> [u8; 32] {
    let mut hasher = blake3::Hasher::new_keyed(&challenge);
    hasher.update(&(shard.header.len() as u64).to_be_bytes()).update(&shard.header);
    hasher.update(&shard.payload).finalize().into()
}

/// Returns [`Holding::runs`] for the shards in `store` that match a manifest. The store has checked
/// each payload against its header when it was written.
///
/// # Errors
/// `Offline`, `Io`.
pub async fn held_runs(
    store: &dyn ShardStore,
    request: &HoldingRequest,
    manifest: &EvidenceManifest,
) -> Result<Vec<u32>, ShardError> {
    let (mut chunks, mut after) = (Vec::new(), None);
    loop {
        let HoldingRequest { placement_group, evidence_id, slot, .. } = *request;
        let page = store.list(placement_group, evidence_id, after, PAGE_ITEMS_MAX).await?;
        for ShardEntry { key, header, .. } in page.items.iter().filter(|it| it.key.slot == slot) {
            let Some(entry) = manifest.entry(key.chunk).filter(|it| it.salt == key.salt) else {
                continue;
            };
            let matches = match key.chunk {
                ChunkIndex::MANIFEST => read_manifest(store, *key, manifest.root()).await.is_some(),
                _ => ShardHeader::decode(header).is_ok_and(|it| it.entry() == entry),
            };
            chunks.extend(matches.then_some(key.chunk));
        }
        match page.items.last() {
            Some(last) if page.more && Some(last.key) > after => after = Some(last.key),
            _ => return Ok(request.runs(chunks)),
        }
    }
}

/// Returns whether a store lists a shard.
///
/// # Errors
/// `Offline`, `Io`.
pub async fn has_shard(
    store: &(impl ShardStore + ?Sized),
    key: &ShardKey,
) -> Result<bool, ShardError> {
    let listed = store.list_chunk(key.placement_group, key.evidence_id, key.chunk).await?;
    Ok(listed.iter().any(|entry| entry.key == *key))
}

/// Returns a stored manifest if it matches `root`.
pub async fn read_manifest(
    store: &dyn ShardStore,
    key: ShardKey,
    root: ManifestRoot,
) -> Option<EvidenceManifest> {
    let len = EvidenceManifest::stored_len(root) as u64;
    let stored = store.read(&key, Some(0..len)).await.ok()?;
    EvidenceManifest::decode(&stored.payload, root).ok()
}

/// Error of the shard store with the name `store`.
#[derive(Debug, Clone, thiserror::Error, Serialize, Deserialize)]
pub enum ShardError {
    #[error("{store}: no such shard ({key})")]
    NotFound { store: String, key: Box<ShardKey> },
    #[error("{store}: shard is corrupt: {what} ({key})")]
    Corrupt { store: String, key: Box<ShardKey>, what: String },
    #[error("{store}: another shard is already stored under this key ({key})")]
    Conflict { store: String, key: Box<ShardKey> },
    #[error("{store}: range {start}..{end} is not within a shard of {len} bytes")]
    Range { store: String, start: u64, end: u64, len: u64 },
    #[error("{store}: no space left, or no inodes ({free_bytes} bytes free)")]
    Full { store: String, free_bytes: u64 },
    #[error("{store}: cluster map of epoch {given} is out of date; the current epoch is {current}")]
    Stale { store: String, given: Epoch, current: Epoch },
    /// The ledger does not authorize the write or the deletion.
    #[error("{store}: not authorized: {reason}")]
    NotAuthorized { store: String, reason: String },
    #[error("{store}: overloaded: {reason}")]
    Overloaded { store: String, reason: String },
    #[error("{store}: out of service: {reason}")]
    Offline { store: String, reason: String },
    #[error("{store}: {operation} failed: {reason}")]
    Io {
        store: String,
        #[serde(skip)]
        operation: &'static str,
        reason: String,
    },
}

impl ShardError {
    /// Replaces the names of the store and the operation, after the error of another node was
    /// received.
    #[must_use]
    pub fn renamed(mut self, name: String, new_operation: &'static str) -> Self {
        if let Self::Io { operation, .. } = &mut self {
            *operation = new_operation;
        }
        let (Self::NotFound { store, .. }
        | Self::Corrupt { store, .. }
        | Self::Conflict { store, .. }
        | Self::Range { store, .. }
        | Self::Full { store, .. }
        | Self::Stale { store, .. }
        | Self::NotAuthorized { store, .. }
        | Self::Overloaded { store, .. }
        | Self::Offline { store, .. }
        | Self::Io { store, .. }) = &mut self;
        *store = name;
        self
    }

    #[must_use]
    pub fn kind(&self) -> ErrorKind {
        match self {
            Self::NotFound { .. } => ErrorKind::NotFound,
            Self::Corrupt { .. } | Self::Conflict { .. } => ErrorKind::Integrity,
            Self::Range { .. } => ErrorKind::Internal,
            Self::Full { .. } | Self::Overloaded { .. } => ErrorKind::Exhausted,
            Self::NotAuthorized { .. } => ErrorKind::FailedPrecondition,
            Self::Offline { .. } | Self::Io { .. } | Self::Stale { .. } => ErrorKind::Unavailable,
        }
    }
}
