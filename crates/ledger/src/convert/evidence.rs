//! Uploads and sealed evidence.

use custos_core::{
    Actor, ChunkSize, ErasureProfile, EvidenceRecord, PlacementGroupId, SealedParts, UploadSession,
};
use custos_wire::{FieldError, ProtoField, proto_message};
use prost::Message;
use sha2::{Digest, Sha256};

use super::{
    cluster::{profile_of, shard_counts},
    decode, field, required,
};
use crate::{DecodeError, RecoverEvidence, proto};

proto_message!(Actor => proto::Actor { name, role, fingerprint });
proto_message!(SealedParts => proto::SealedParts {
    size, blake3, sha256, head_salt, manifest_root, missing_shards, media, recovery_bytes,
});
proto_message!(RecoverEvidence => proto::RecoverEvidence {
    upload_key, wrapped_key, signature, origin,
} required { session, parts });

impl RecoverEvidence {
    /// Encodes the plaintext of a recovery record.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        self.to_proto().encode_to_vec()
    }

    /// Returns the SHA-256 of everything but the signature.
    #[must_use]
    pub fn digest(&self) -> [u8; 32] {
        Sha256::digest(Self { signature: Vec::new(), ..self.clone() }.encode()).into()
    }

    /// Decodes the result of [`encode`](Self::encode).
    ///
    /// # Errors
    /// The bytes are something else.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        decode::<proto::RecoverEvidence, _>("RecoverEvidence", bytes)
    }
}

/// How the bytes of an evidence item are split, encoded and placed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Layout {
    pub(super) profile: ErasureProfile,
    pub(super) chunk_size: ChunkSize,
    pub(super) placement_group: PlacementGroupId,
}

impl ProtoField<proto::Layout> for Layout {
    fn to_proto(&self) -> proto::Layout {
        let (data_shards, parity_shards) = shard_counts(self.profile);
        proto::Layout {
            data_shards,
            parity_shards,
            chunk_log2: u32::from(self.chunk_size.log2()),
            placement_group: self.placement_group.0,
        }
    }

    fn from_proto(stored: proto::Layout) -> Result<Self, FieldError> {
        let chunk_size = u8::try_from(stored.chunk_log2).ok().and_then(ChunkSize::from_log2);
        Ok(Self {
            profile: profile_of(stored.data_shards, stored.parity_shards)?,
            chunk_size: chunk_size.ok_or_else(|| {
                FieldError::new("is not a valid chunk size").in_field("chunk_log2")
            })?,
            placement_group: PlacementGroupId(stored.placement_group),
        })
    }
}

impl ProtoField<proto::UploadSession> for UploadSession {
    fn to_proto(&self) -> proto::UploadSession {
        let Self { profile, chunk_size, placement_group, .. } = *self;
        proto::UploadSession {
            evidence_id: self.evidence_id.to_proto(),
            actor: Some(self.actor.to_proto()),
            descriptor: Some(self.descriptor.to_proto()),
            opened_at_ms: self.opened_at.to_proto(),
            layout: Some(Layout { profile, chunk_size, placement_group }.to_proto()),
            retain_until_ms: self.retain_until.to_proto(),
        }
    }

    fn from_proto(stored: proto::UploadSession) -> Result<Self, FieldError> {
        let Layout { profile, chunk_size, placement_group } = required("layout", stored.layout)?;
        Ok(Self {
            evidence_id: field("evidence_id", stored.evidence_id)?,
            actor: required("actor", stored.actor)?,
            descriptor: required("descriptor", stored.descriptor)?,
            opened_at: field("opened_at_ms", stored.opened_at_ms)?,
            profile,
            chunk_size,
            placement_group,
            retain_until: field("retain_until_ms", stored.retain_until_ms)?,
        })
    }
}

impl ProtoField<proto::EvidenceRecord> for EvidenceRecord {
    fn to_proto(&self) -> proto::EvidenceRecord {
        let Self { profile, chunk_size, placement_group, .. } = *self;
        proto::EvidenceRecord {
            evidence_id: self.evidence_id.to_proto(),
            actor: Some(self.actor.to_proto()),
            descriptor: Some(self.descriptor.to_proto()),
            opened_at_ms: self.opened_at.to_proto(),
            sealed_at_ms: self.sealed_at.to_proto(),
            seal_index: self.seal_index.0,
            recorder_signature: self.recorder_signature.to_proto(),
            parts: Some(self.parts.to_proto()),
            layout: Some(Layout { profile, chunk_size, placement_group }.to_proto()),
            retain_until_ms: self.retain_until.to_proto(),
        }
    }

    fn from_proto(stored: proto::EvidenceRecord) -> Result<Self, FieldError> {
        let Layout { profile, chunk_size, placement_group } = required("layout", stored.layout)?;
        Ok(Self {
            evidence_id: field("evidence_id", stored.evidence_id)?,
            actor: required("actor", stored.actor)?,
            descriptor: required("descriptor", stored.descriptor)?,
            opened_at: field("opened_at_ms", stored.opened_at_ms)?,
            sealed_at: field("sealed_at_ms", stored.sealed_at_ms)?,
            seal_index: field("seal_index", stored.seal_index)?,
            parts: required("parts", stored.parts)?,
            recorder_signature: field("recorder_signature", stored.recorder_signature)?,
            profile,
            chunk_size,
            placement_group,
            retain_until: field("retain_until_ms", stored.retain_until_ms)?,
        })
    }
}
