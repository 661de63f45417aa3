use serde::Serialize;

use crate::{
    Actor, Blake3Hash, ChunkSize, Descriptor, ErasureProfile, EvidenceId, LogIndex,
    PlacementGroupId, Salt, Sha256Hash, Timestamp,
    media::FileProperties,
    named::named_enum,
    records::{Record, Revision},
};

named_enum!(
    /// What the ledger found when it checked the signature of the recorder at sealing (rule R6).
    SignatureCheck {
        Valid = "valid",
        /// The registered key has not signed this content.
        Invalid = "invalid",
        /// The recorder has a registered key, but the upload has no signature.
        Missing = "missing",
        /// The upload has a signature, but the recorder has no registered key.
        NoKey = "no-key",
    }
);

/// An open upload. It has neither the data key nor the upload key, for which the ledger releases the
/// data key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UploadSession {
    pub evidence_id: EvidenceId,
    pub actor: Actor,
    pub descriptor: Descriptor,
    /// In cluster time, as all times of evidence that the descriptor does not claim.
    pub opened_at: Timestamp,
    pub profile: ErasureProfile,
    pub chunk_size: ChunkSize,
    pub placement_group: PlacementGroupId,
    /// Retention written into the shards; sealing can only extend it.
    pub retain_until: Timestamp,
}

/// Facts about the content that sealing fixes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SealedParts {
    /// Plaintext bytes.
    pub size: u64,
    pub blake3: Blake3Hash,
    pub sha256: Sha256Hash,
    /// Valid write attempt of the manifest, or of the only chunk; `None` for empty evidence.
    pub head_salt: Option<Salt>,
    /// Hash of the manifest, or of the shard header of the only chunk; zero for empty evidence.
    pub manifest_root: Blake3Hash,
    /// Shards of all chunks that were not yet written when their chunk was acknowledged.
    pub missing_shards: u32,
    /// `None` if the content has no known media format.
    pub media: Option<Box<FileProperties>>,
    /// Length of the recovery record at the end of the manifest; 0 without a recovery key.
    pub recovery_bytes: u32,
}

impl SealedParts {
    #[must_use]
    pub fn manifest(&self, chunk_size: ChunkSize) -> ManifestRoot {
        let Self { size, head_salt: salt, manifest_root: digest, recovery_bytes, .. } = *self;
        ManifestRoot { chunks: chunk_size.chunk_count(size), salt, digest, recovery_bytes }
    }
}

/// The part of a seal with which the manifest is found and verified.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ManifestRoot {
    pub chunks: u32,
    /// See [`SealedParts::head_salt`].
    pub salt: Option<Salt>,
    /// See [`SealedParts::manifest_root`].
    pub digest: Blake3Hash,
    /// See [`SealedParts::recovery_bytes`].
    pub recovery_bytes: u32,
}

impl ManifestRoot {
    /// Whether a manifest is stored. Otherwise the header of the only chunk serves as one.
    #[must_use]
    pub fn is_stored(&self) -> bool {
        self.chunks >= 2 || self.recovery_bytes > 0
    }
}

/// Sealed evidence as the ledger stores it, without its data key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EvidenceRecord {
    pub evidence_id: EvidenceId,
    pub actor: Actor,
    pub descriptor: Descriptor,
    pub opened_at: Timestamp,
    pub sealed_at: Timestamp,
    /// Custody log entry of the seal.
    pub seal_index: LogIndex,
    pub parts: SealedParts,
    pub profile: ErasureProfile,
    pub chunk_size: ChunkSize,
    pub placement_group: PlacementGroupId,
    /// The evidence cannot be destroyed before this time (rule R10).
    pub retain_until: Timestamp,
    /// `None` if there is neither a signature nor a key.
    pub recorder_signature: Option<SignatureCheck>,
}

/// A view, copy or handover that the custody log has recorded, with everything that a gateway needs
/// to stream the evidence.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ViewSession {
    /// Custody log entry of the view.
    pub log_index: LogIndex,
    pub record: EvidenceRecord,
    /// Data key, encrypted with a key of the key ring.
    pub wrapped_key: Vec<u8>,
    /// The grant is for a part of the evidence, so frames must not exceed the range.
    pub is_limited: bool,
}

/// Confirms that evidence is sealed. The recorder can then be erased.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Receipt {
    pub evidence_id: EvidenceId,
    pub size: u64,
    pub blake3: Blake3Hash,
    pub sha256: Sha256Hash,
    pub sealed_at: Timestamp,
    /// Custody log entry of the seal.
    pub log_index: LogIndex,
    /// Absent fields that rule R4 requires.
    pub missing_fields: Vec<String>,
    /// The evidence was sealed by an earlier request.
    pub already_sealed: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub recorder_signature: Option<SignatureCheck>,
}

impl EvidenceRecord {
    /// Whether it is video or audio by its kind or by its content, so that another kind hides nothing.
    #[must_use]
    pub fn is_audio_visual(&self) -> bool {
        let has_tracks = |it: &FileProperties| it.video_codec.is_some() || it.audio_codec.is_some();
        self.descriptor.kind.is_audio_visual()
            || self.parts.media.as_deref().is_some_and(has_tracks)
    }

    #[must_use]
    pub fn manifest_root(&self) -> ManifestRoot {
        self.parts.manifest(self.chunk_size)
    }

    #[must_use]
    pub fn receipt(&self, already_sealed: bool) -> Receipt {
        let missing_fields = self.descriptor.missing_fields();
        Receipt {
            evidence_id: self.evidence_id,
            size: self.parts.size,
            blake3: self.parts.blake3,
            sha256: self.parts.sha256,
            sealed_at: self.sealed_at,
            log_index: self.seal_index,
            missing_fields: missing_fields.into_iter().map(str::to_owned).collect(),
            already_sealed,
            recorder_signature: self.recorder_signature,
        }
    }
}

/// Sealed evidence as clients see it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct EvidenceSummary {
    pub evidence_id: EvidenceId,
    pub uploaded_by: String,
    pub descriptor: Descriptor,
    pub opened_at: Timestamp,
    pub sealed_at: Timestamp,
    /// Custody log entry of the seal.
    pub log_index: LogIndex,
    pub size: u64,
    pub blake3: Blake3Hash,
    pub sha256: Sha256Hash,
    pub profile: ErasureProfile,
    pub chunk_size: ChunkSize,
    /// Retention at the time of sealing.
    pub retain_until: Timestamp,
    /// Absent fields that rule R4 requires.
    pub missing_fields: Vec<String>,
    /// Shards that were not yet written when their chunk was acknowledged.
    pub missing_shards: u32,
    /// `None` if the content has no known media format.
    pub media: Option<Box<FileProperties>>,
    pub recorder_signature: Option<SignatureCheck>,
    /// Current revision of the mutable metadata.
    pub metadata: Option<Revision>,
}

impl EvidenceSummary {
    /// Returns the descriptor with all corrections that the reader may know.
    #[must_use]
    pub fn current_descriptor(&self) -> &Descriptor {
        match self.metadata.as_ref().map(|it| &it.record) {
            Some(Record::Evidence(it)) => it.descriptor.as_ref().unwrap_or(&self.descriptor),
            _ => &self.descriptor,
        }
    }

    /// Whether a correction has marked the notice, or moved its mark (rule R8).
    #[must_use]
    pub fn is_notice_marked_later(&self) -> bool {
        let current = self.current_descriptor().notice_at_ms;
        current.is_some() && current != self.descriptor.notice_at_ms
    }

    /// Whether the evidence belongs to no case. `None` if the reader may not know.
    #[must_use]
    pub fn unassigned(&self) -> Option<bool> {
        match &self.metadata.as_ref()?.record {
            Record::Evidence(metadata) => {
                Some(metadata.case.is_none() && metadata.volume.is_none())
            }
            _ => None,
        }
    }
}

impl From<EvidenceRecord> for EvidenceSummary {
    fn from(record: EvidenceRecord) -> Self {
        let missing_fields = record.receipt(false).missing_fields;
        Self {
            evidence_id: record.evidence_id,
            uploaded_by: record.actor.name,
            descriptor: record.descriptor,
            opened_at: record.opened_at,
            sealed_at: record.sealed_at,
            log_index: record.seal_index,
            size: record.parts.size,
            blake3: record.parts.blake3,
            sha256: record.parts.sha256,
            profile: record.profile,
            chunk_size: record.chunk_size,
            retain_until: record.retain_until,
            missing_fields,
            missing_shards: record.parts.missing_shards,
            media: record.parts.media,
            recorder_signature: record.recorder_signature,
            metadata: None,
        }
    }
}
