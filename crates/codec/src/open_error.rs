use custos_core::{ChunkIndex, ErrorKind, EvidenceId, ShardSlot};

use crate::FormatError;

/// Why sealed data cannot be opened. Unverified plaintext is never returned.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum OpenError {
    /// The sealed part or another field of the shard header was altered, or the key is wrong.
    #[error("evidence {evidence_id} chunk {chunk}: shard header cannot be decrypted")]
    Progress { evidence_id: EvidenceId, chunk: ChunkIndex },
    #[error("evidence {evidence_id} chunk {chunk}: outboard cannot be decrypted")]
    Outboard { evidence_id: EvidenceId, chunk: ChunkIndex },
    #[error("evidence {evidence_id} chunk {chunk}: outboard does not match the hash of the chunk")]
    OutboardMismatch { evidence_id: EvidenceId, chunk: ChunkIndex },
    #[error("evidence {evidence_id} chunk {chunk}: chunk does not match the hash of the evidence")]
    WrongChunk { evidence_id: EvidenceId, chunk: ChunkIndex },
    #[error("evidence {evidence_id} chunk {chunk} frame {frame}: frame cannot be decrypted")]
    Frame { evidence_id: EvidenceId, chunk: ChunkIndex, frame: usize },
    #[error("evidence {evidence_id} chunk {chunk} frame {frame}: frame does not match its hash")]
    FrameMismatch { evidence_id: EvidenceId, chunk: ChunkIndex, frame: usize },
    #[error("evidence {evidence_id} chunk {chunk}: {what} has {found} bytes; must have {expected}")]
    Length {
        evidence_id: EvidenceId,
        chunk: ChunkIndex,
        what: &'static str,
        expected: usize,
        found: usize,
    },
    #[error("evidence {evidence_id}: hashes in the manifest cannot be decrypted")]
    Manifest { evidence_id: EvidenceId },
    #[error("{have} distinct shards; need at least {need} to reconstruct the chunk")]
    TooFewShards { have: usize, need: usize },
    #[error("shard {slot} has {found} bytes; must have {expected}")]
    ShardLength { slot: ShardSlot, expected: usize, found: usize },
    #[error("invalid shard slot {slot}; the profile has {total} shards")]
    UnknownSlot { slot: ShardSlot, total: usize },
    /// `found` is the ID of the key encryption key that the data key is wrapped with.
    #[error("data key is wrapped with key {}, not {}", hex(found), hex(expected))]
    WrongKek { expected: [u8; 8], found: [u8; 8] },
    /// The wrapped data key was altered or belongs to other evidence.
    #[error("wrapped data key of evidence {evidence_id} cannot be decrypted")]
    WrappedKey { evidence_id: EvidenceId },
    #[error(transparent)]
    Format(#[from] FormatError),
}

impl OpenError {
    #[must_use]
    pub fn kind(&self) -> ErrorKind {
        ErrorKind::Integrity
    }
}

fn hex(id: &[u8; 8]) -> String {
    format!("{:016x}", u64::from_be_bytes(*id))
}
