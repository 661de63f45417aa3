use custos_codec::{ChunkLayout, EvidenceManifest, ManifestEntry};
use custos_core::{
    ChunkIndex, ErasureProfile, EvidenceId, EvidenceRecord, PlacementGroupId, ShardSlot,
    UploadSession,
};
use custos_ports::ShardKey;

use crate::GatewayError;

/// A stored chunk. The entry identifies one of several attempts to write it.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ChunkSource {
    pub(crate) evidence_id: EvidenceId,
    pub(crate) placement_group: PlacementGroupId,
    pub(crate) profile: ErasureProfile,
    pub(crate) chunk: ChunkIndex,
    pub(crate) entry: ManifestEntry,
    pub(crate) plain_len: usize,
}

impl ChunkSource {
    /// Returns a full chunk of an open upload.
    pub(crate) fn of_upload(
        upload: &UploadSession,
        chunk: ChunkIndex,
        entry: ManifestEntry,
    ) -> Self {
        Self {
            evidence_id: upload.evidence_id,
            placement_group: upload.placement_group,
            profile: upload.profile,
            chunk,
            entry,
            plain_len: upload.chunk_size.bytes(),
        }
    }

    /// Returns a chunk of sealed evidence, or its manifest.
    pub(crate) fn of_evidence(
        record: &EvidenceRecord,
        chunk: ChunkIndex,
        entry: ManifestEntry,
    ) -> Self {
        let (size, chunk_size) = (record.parts.size, record.chunk_size);
        Self {
            evidence_id: record.evidence_id,
            placement_group: record.placement_group,
            profile: record.profile,
            chunk,
            entry,
            plain_len: match chunk {
                ChunkIndex::MANIFEST => EvidenceManifest::stored_len(record.manifest_root()),
                ChunkIndex(index) => chunk_size.chunk_len(index, size),
            },
        }
    }

    /// Returns the number of shards from which the others follow.
    pub(crate) fn shards_needed(&self) -> usize {
        if self.chunk == ChunkIndex::MANIFEST { 1 } else { self.profile.data() }
    }

    pub(crate) fn shard_len(&self) -> usize {
        if self.chunk == ChunkIndex::MANIFEST { self.plain_len } else { self.layout().shard_len() }
    }

    pub(crate) fn layout(&self) -> ChunkLayout {
        ChunkLayout::new(self.profile, self.plain_len)
    }

    pub(crate) fn damaged(&self, reason: impl std::fmt::Display) -> GatewayError {
        GatewayError::damaged(self.evidence_id, self.chunk, reason)
    }

    pub(crate) fn key(&self, slot: ShardSlot) -> ShardKey {
        ShardKey {
            placement_group: self.placement_group,
            evidence_id: self.evidence_id,
            chunk: self.chunk,
            slot,
            salt: self.entry.salt,
        }
    }
}
