//! Types of the shard stores.

use std::fmt;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use crate::{
    ChunkIndex, EvidenceId, LogIndex, PlacementGroupId, Salt, ShardSlot, Timestamp,
    named::named_enum,
};

/// Identifies a shard of one attempt to write a chunk.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ShardKey {
    pub placement_group: PlacementGroupId,
    pub evidence_id: EvidenceId,
    pub chunk: ChunkIndex,
    pub slot: ShardSlot,
    /// Identifies the write attempt.
    pub salt: Salt,
}

impl ShardKey {
    /// Returns the largest key of a placement group.
    #[must_use]
    pub fn last_of(placement_group: PlacementGroupId) -> Self {
        Self {
            placement_group,
            evidence_id: EvidenceId::from_bytes([u8::MAX; 16]),
            chunk: ChunkIndex(u32::MAX),
            slot: ShardSlot(u8::MAX),
            salt: Salt([u8::MAX; 16]),
        }
    }

    /// Returns the smallest key.
    #[must_use]
    pub fn first() -> Self {
        Self {
            placement_group: PlacementGroupId(0),
            evidence_id: EvidenceId::from_bytes([0; 16]),
            chunk: ChunkIndex(0),
            slot: ShardSlot(0),
            salt: Salt([0; 16]),
        }
    }
}

impl fmt::Display for ShardKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { placement_group, evidence_id, chunk, slot, salt } = self;
        write!(
            f,
            "placement group {placement_group} evidence {evidence_id} chunk {chunk} slot {slot} salt {salt}"
        )
    }
}

/// Determines how full a store can be for the write to succeed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub enum WritePurpose {
    /// New evidence, rejected from [`Fullness::Full`] on.
    #[default]
    Ingest,
    /// Repair, move or rebalance, rejected from [`Fullness::BackfillFull`] on.
    Backfill,
}

/// A shard to write.
#[derive(Debug, Clone)]
pub struct ShardWrite {
    pub key: ShardKey,
    /// The store rejects a deletion before this time.
    pub retain_until: Timestamp,
    /// Not stored.
    pub purpose: WritePurpose,
    /// The codec's shard header, at most 512 bytes, opaque to the store.
    pub header: Bytes,
    /// 1 byte to 64 MiB.
    pub payload: Bytes,
}

/// What a store knows about a shard without reading its payload.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ShardEntry {
    pub key: ShardKey,
    pub retain_until: Timestamp,
    pub header: Bytes,
    pub payload_len: u64,
}

/// A page of a listing, sorted by key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ShardPage {
    pub items: Vec<ShardEntry>,
    /// Whether further items follow.
    pub more: bool,
}

/// The requested bytes of a shard, verified against the store's checksums.
#[derive(Debug, Clone)]
pub struct ShardRead {
    pub header: Bytes,
    pub payload: Bytes,
}

named_enum!(
    /// Why a shard is deleted. The order matches the stored numbers, which begin with 1.
    RemovalReason {
        /// The upload was aborted.
        AbortedUpload = "aborted-upload",
        /// The sealed evidence uses another attempt to write the chunk.
        SupersededAttempt = "superseded-attempt",
        /// Another disk has a verified copy of the shard.
        Moved = "moved",
        /// The evidence was destroyed.
        Disposition = "disposition",
    }
);

/// Authorizes a store to delete shards.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DeletionAuthorization {
    pub reason: RemovalReason,
    /// The committed custody log entry that justifies the deletion.
    pub ledger_index: LogIndex,
}

named_enum!(
    /// How full a store is. Thresholds apply to bytes and, if the file system has them, inodes.
    #[derive(Default)]
    Fullness {
        #[default]
        Normal = "normal",
        /// New evidence goes to other placement groups if possible.
        NearFull = "near-full",
        /// Repairs and moves to this store are rejected.
        BackfillFull = "backfill-full",
        /// All writes are rejected. Reads and deletions work.
        Full = "full",
    }
);

/// Data in a store that it does not recognize and therefore keeps.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Quarantined {
    /// A file, or an extent and an offset in bytes.
    pub location: String,
    /// Size in bytes.
    pub len: u64,
    pub reason: String,
    /// A bucket lists no shards, but may still have this version of one. Such a disk must not be
    /// decommissioned (ADR 33).
    #[serde(skip)]
    pub is_version_left: bool,
}

impl Quarantined {
    /// Begins the reason of a version that is left. Released nodes send and read no other sign of it.
    pub const VERSION_LEFT: &str = "the bucket is not empty";

    #[must_use]
    pub fn new(location: String, len: u64, reason: String) -> Self {
        Self { location, len, reason, is_version_left: false }
    }
}

/// A shard that failed verification.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ShardDamage {
    pub key: ShardKey,
    /// Describes the damage in one line.
    pub what: String,
}
