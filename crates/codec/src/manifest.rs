//! The manifest names the shards that belong to sealed evidence. The seal commits to its hash, so
//! anybody can check a shard without a key: seal → manifest → shard header → payload (ADR 15).

use custos_core::{
    Blake3Hash, ChunkIndex, ChunkSize, EvidenceId, ManifestRoot, Salt, ShardKey,
    limits::{EVIDENCE_CHUNKS_MAX, SHARD_PAYLOAD_BYTES_MAX},
};

use crate::{
    ChainingValue, DataKey, FRAME_TAG_BYTES, FormatError, OpenError, ShardHash, ShardHeader,
    chaining_value::CV_BYTES,
    chunk_cipher::{ChunkCipher, Piece},
    field_reader::FieldReader,
    tree::root_hash,
};

const WHAT: &str = "manifest";
const MAGIC: [u8; 8] = *b"CUSTMNFT";
const VERSION: u8 = 1;
const HEADER_BYTES: usize = 16;
const ENTRY_BYTES: usize = 16 + 32;

const _: () =
    assert!(EvidenceManifest::encoded_len(EVIDENCE_CHUNKS_MAX) <= SHARD_PAYLOAD_BYTES_MAX);

/// Names one attempt to write a chunk, and fixes every byte of its shards.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct ManifestEntry {
    pub salt: Salt,
    /// Hash of the shard header, which has the hash of each shard.
    pub digest: Blake3Hash,
}

impl ManifestEntry {
    /// Returns the entry of an encoded manifest itself.
    #[must_use]
    pub fn of_manifest(salt: Salt, manifest: &[u8]) -> Self {
        Self { salt, digest: Blake3Hash(blake3::hash(manifest).into()) }
    }
}

/// Checks that key, header and payload of a shard agree, and returns the entry that a manifest must
/// have for it.
///
/// # Errors
/// If the header is invalid or that of another shard, or the payload has another hash.
pub fn verify_shard(
    key: &ShardKey,
    header: &[u8],
    payload: &[u8],
) -> Result<ManifestEntry, FormatError> {
    if key.chunk == ChunkIndex::MANIFEST {
        return match header.len() {
            0 => Ok(ManifestEntry::of_manifest(key.salt, payload)),
            found => Err(FormatError::Length { what: "header of a manifest", expected: 0, found }),
        };
    }
    let header = ShardHeader::decode(header)?;
    header.expect_identity(key.evidence_id, key.chunk, key.slot, key.salt)?;
    let (expected, found) = (header.layout().shard_len(), payload.len());
    if found != expected {
        return Err(FormatError::Length { what: "shard", expected, found });
    }
    if ShardHash::of(payload) != header.shard_hashes[usize::from(key.slot.0)] {
        return Err(FormatError::Hash { what: "shard" });
    }
    Ok(header.entry())
}

/// The manifest of sealed evidence, verified against the seal.
///
/// Each slot stores a whole copy under [`ChunkIndex::MANIFEST`]. For evidence of one chunk
/// without a recovery record, the shard header serves as the manifest, and the seal has its entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EvidenceManifest {
    root: ManifestRoot,
    entries: Vec<ManifestEntry>,
    encrypted_cvs: Vec<u8>,
}

impl EvidenceManifest {
    /// Length of a manifest without its recovery record.
    #[must_use]
    pub const fn encoded_len(chunks: u32) -> usize {
        HEADER_BYTES + chunks as usize * (ENTRY_BYTES + CV_BYTES) + FRAME_TAG_BYTES
    }

    /// Length of a stored manifest.
    #[must_use]
    pub const fn stored_len(root: ManifestRoot) -> usize {
        Self::encoded_len(root.chunks) + root.recovery_bytes as usize
    }

    /// Splits a stored manifest, which is not verified, before its recovery record.
    #[must_use]
    pub fn split_recovery_record(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
        let count = u32::from_le_bytes(*bytes.first_chunk::<HEADER_BYTES>()?.last_chunk()?);
        bytes.split_at_checked(Self::encoded_len(count))
    }

    /// Encodes a manifest, to which a recovery record can be appended. `salt` must be unique for the evidence.
    ///
    /// # Panics
    /// If there are more chunks than evidence can have.
    #[must_use]
    pub fn encode(
        key: &DataKey,
        evidence_id: EvidenceId,
        salt: Salt,
        chunks: &[(ManifestEntry, ChainingValue)],
    ) -> Vec<u8> {
        let count = u32::try_from(chunks.len()).expect("chunk indexes are 32 bits");
        let mut bytes = Vec::with_capacity(Self::encoded_len(count));
        bytes.extend(MAGIC);
        bytes.extend([VERSION, 0, 0, 0]);
        bytes.extend(count.to_le_bytes());
        for (entry, _) in chunks {
            bytes.extend(entry.salt.0);
            bytes.extend(entry.digest.0);
        }
        let cvs_at = bytes.len();
        bytes.extend(chunks.iter().flat_map(|(_, cv)| cv.0));
        bytes.extend([0; FRAME_TAG_BYTES]);
        cipher(key, evidence_id, salt).seal(Piece::ChainingValues, &[], &mut bytes[cvs_at..]);
        bytes
    }

    /// Returns the entries that follow from the seal alone: that of the stored manifest, or that of
    /// the only chunk.
    #[must_use]
    pub fn of_root(root: ManifestRoot) -> Self {
        Self { root, entries: Vec::new(), encrypted_cvs: Vec::new() }
    }

    /// Verifies and parses a stored manifest.
    ///
    /// # Errors
    /// If it is not the manifest that was sealed, or has an invalid format.
    pub fn decode(bytes: &[u8], root: ManifestRoot) -> Result<Self, FormatError> {
        let expected = Self::stored_len(root);
        if bytes.len() != expected {
            return Err(FormatError::Length { what: WHAT, expected, found: bytes.len() });
        }
        if blake3::hash(bytes) != root.digest.0 {
            return Err(FormatError::Hash { what: WHAT });
        }
        let mut reader = FieldReader::new(bytes);
        if reader.array() != MAGIC {
            return Err(FormatError::Magic { what: WHAT });
        }
        let version = reader.u8();
        if version != VERSION {
            return Err(FormatError::Version { what: WHAT, found: version, known: VERSION });
        }
        if reader.array() != [0; 3] {
            let found = "not zero".to_owned();
            return Err(FormatError::Field { what: WHAT, field: "reserved (9..12)", found });
        }
        let count = reader.u32();
        if count != root.chunks {
            return Err(FormatError::Field {
                what: WHAT,
                field: "count",
                found: count.to_string(),
            });
        }
        let entries: Vec<_> = (0..count)
            .map(|_| ManifestEntry {
                salt: Salt(reader.array()),
                digest: Blake3Hash(reader.array()),
            })
            .collect();
        let encrypted_cvs =
            bytes[HEADER_BYTES + entries.len() * ENTRY_BYTES..Self::encoded_len(count)].to_vec();
        Ok(Self { root, entries, encrypted_cvs })
    }

    #[must_use]
    pub fn root(&self) -> ManifestRoot {
        self.root
    }

    /// Returns the attempt that counts, or `None` if the evidence has no such chunk.
    #[must_use]
    pub fn entry(&self, chunk: ChunkIndex) -> Option<ManifestEntry> {
        match (chunk, self.root.is_stored()) {
            (ChunkIndex(0), false) | (ChunkIndex::MANIFEST, true) => {
                Some(ManifestEntry { salt: self.root.salt?, digest: self.root.digest })
            }
            (ChunkIndex(index), _) => self.entries.get(index as usize).copied(),
        }
    }

    /// Decrypts the chaining values of the chunks in a stored manifest.
    ///
    /// # Errors
    /// [`OpenError::Manifest`].
    pub fn chaining_values(
        &self,
        key: &DataKey,
        evidence_id: EvidenceId,
    ) -> Result<Vec<ChainingValue>, OpenError> {
        let salt = self.root.salt.ok_or(OpenError::Manifest { evidence_id })?;
        let mut bytes = self.encrypted_cvs.clone();
        let plain = cipher(key, evidence_id, salt).open(Piece::ChainingValues, &[], &mut bytes);
        let plain = plain.map_err(|_| OpenError::Manifest { evidence_id })?;
        Ok(plain.as_chunks().0.iter().copied().map(ChainingValue).collect())
    }
}

/// Returns the BLAKE3 hash of evidence from the chaining values of its chunks.
///
/// # Panics
/// If there are fewer than two.
#[must_use]
pub fn evidence_hash(chunks: &[ChainingValue]) -> Blake3Hash {
    root_hash(chunks)
}

fn cipher(key: &DataKey, evidence_id: EvidenceId, salt: Salt) -> ChunkCipher {
    ChunkCipher::new(key, evidence_id, ChunkIndex::MANIFEST, ChunkSize::MIN, salt)
}

#[cfg(test)]
mod tests {
    use super::*;

    const SALT: Salt = Salt([9; 16]);

    fn chunk(i: u8) -> (ManifestEntry, ChainingValue) {
        (
            ManifestEntry { salt: Salt([i; 16]), digest: Blake3Hash([i; 32]) },
            ChainingValue([!i; 32]),
        )
    }

    fn id() -> EvidenceId {
        EvidenceId::from_bytes([7; 16])
    }

    fn encoded() -> Vec<u8> {
        EvidenceManifest::encode(&DataKey::new([1; 32]), id(), SALT, &[chunk(1), chunk(2)])
    }

    fn root_of(bytes: &[u8]) -> ManifestRoot {
        let digest = ManifestEntry::of_manifest(SALT, bytes).digest;
        ManifestRoot { chunks: 2, salt: Some(SALT), digest, recovery_bytes: 0 }
    }

    #[test]
    fn i8_entries_are_readable_without_the_key_and_hashes_of_plaintext_are_not() {
        let bytes = encoded();
        let manifest = EvidenceManifest::decode(&bytes, root_of(&bytes)).expect("valid");
        let entries = [0, 1, 2].map(|index| manifest.entry(ChunkIndex(index)));
        assert_eq!(entries, [Some(chunk(1).0), Some(chunk(2).0), None]);
        assert!(!bytes.windows(32).any(|window| window == chunk(1).1.0));
        assert!(manifest.chaining_values(&DataKey::new([2; 32]), id()).is_err());
        let cvs = manifest.chaining_values(&DataKey::new([1; 32]), id());
        assert_eq!(cvs, Ok(vec![chunk(1).1, chunk(2).1]));
    }

    #[test]
    fn i2_every_altered_byte_is_detected() {
        let good = encoded();
        for at in 0..good.len() {
            let mut bytes = good.clone();
            bytes[at] ^= 1;
            assert!(EvidenceManifest::decode(&bytes, root_of(&good)).is_err(), "byte {at}");
            let sealed_like_this = EvidenceManifest::decode(&bytes, root_of(&bytes));
            assert_eq!(sealed_like_this.is_err(), at < HEADER_BYTES, "byte {at}");
            assert!(EvidenceManifest::decode(&good[..at], root_of(&good[..at])).is_err());
        }
    }
}
