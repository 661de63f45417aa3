use crc_fast::crc32_iscsi as crc32c;
use custos_core::{
    Blake3Hash, ChunkIndex, ChunkSize, ErasureProfile, EvidenceId, Salt, ShardSlot,
    units::FRAME_BYTES,
};

use crate::{
    ChunkLayout, FormatError, ManifestEntry, field_reader::FieldReader, layout::FRAME_TAG_BYTES,
    sha256::Sha256Midstate,
};

/// Chaining value, SHA-256 state and tag.
pub const SEALED_PROGRESS_BYTES: usize = 32 + 32 + FRAME_TAG_BYTES;

const WHAT: &str = "shard header";
const MAGIC: [u8; 8] = *b"CUSTSHRD";
const VERSION: u8 = 1;
const SLOT_AT: usize = 11;
/// The first fields identify the shard. The progress record authenticates them, except the slot.
const IDENTITY_BYTES: usize = 64;
/// Length of a header without the hashes of the shards.
const FIXED_BYTES: usize = IDENTITY_BYTES + SEALED_PROGRESS_BYTES + 4;
/// With 192 bits, the hashes of 14 shards fit into the 512 bytes that stores have for a header.
const SHARD_HASH_BYTES: usize = 24;

/// BLAKE3 hash of the encrypted payload of a shard.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ShardHash([u8; SHARD_HASH_BYTES]);

impl ShardHash {
    #[must_use]
    pub fn of(payload: &[u8]) -> Self {
        Self::truncated(blake3::hash(payload))
    }

    pub(crate) fn truncated(hash: blake3::Hash) -> Self {
        Self(FieldReader::new(hash.as_bytes()).array())
    }
}

/// Header of a shard. All n shards of a write attempt have the same header except the slot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ShardHeader {
    pub profile: ErasureProfile,
    pub slot: ShardSlot,
    /// Plaintext bytes of a full chunk of this evidence.
    pub chunk_size: ChunkSize,
    pub evidence_id: EvidenceId,
    pub chunk: ChunkIndex,
    /// Plaintext bytes of this chunk, 1 to `chunk_size`.
    pub plain_len: usize,
    /// Identifies the write attempt.
    pub salt: Salt,
    /// Encrypted [`ChunkProgress`](crate::ChunkProgress).
    pub sealed_progress: [u8; SEALED_PROGRESS_BYTES],
    /// Hashes of all n shards of the attempt, in the order of their slots.
    pub shard_hashes: Vec<ShardHash>,
}

impl ShardHeader {
    /// Parses a header and checks everything that does not require the key.
    ///
    /// # Errors
    /// If the format or a field is invalid.
    pub fn decode(bytes: &[u8]) -> Result<Self, FormatError> {
        if bytes.len() < FIXED_BYTES {
            return Err(FormatError::Length {
                what: WHAT,
                expected: FIXED_BYTES,
                found: bytes.len(),
            });
        }
        let mut reader = FieldReader::new(bytes);
        if reader.array() != MAGIC {
            return Err(FormatError::Magic { what: WHAT });
        }
        // Checked first because the checksum can be at another offset in other versions.
        let version = reader.u8();
        if version != VERSION {
            return Err(FormatError::Version { what: WHAT, found: version, known: VERSION });
        }
        let (fields, crc) = bytes.split_at(bytes.len() - 4);
        let (stored, computed) = (FieldReader::new(crc).u32(), crc32c(fields));
        if stored != computed {
            return Err(FormatError::Checksum { what: WHAT, stored, computed });
        }
        Self::decode_fields(reader, bytes.len())
    }

    fn decode_fields(mut reader: FieldReader<'_>, len: usize) -> Result<Self, FormatError> {
        let (data, parity) = (reader.u8(), reader.u8());
        let profile = ErasureProfile::new(data, parity)
            .ok_or_else(|| field("profile", format_args!("{data}+{parity}")))?;
        let slot = ShardSlot(reader.u8());
        if usize::from(slot.0) >= profile.total() {
            return Err(field("slot", slot));
        }
        let log2 = reader.u8();
        let chunk_size =
            ChunkSize::from_log2(log2).ok_or_else(|| field("chunk_size_log2", log2))?;
        if reader.array() != [0; 3] {
            return Err(field("reserved (13..16)", "not zero"));
        }
        let evidence_id = EvidenceId::from_bytes(reader.array());
        let chunk = ChunkIndex(reader.u32());
        let plain_len = reader.u32() as usize;
        if !(1..=chunk_size.bytes()).contains(&plain_len) {
            return Err(field("plain_len", plain_len));
        }
        let shard_len = reader.u32() as usize;
        if shard_len != ChunkLayout::new(profile, plain_len).shard_len() {
            return Err(field("shard_len", shard_len));
        }
        if reader.array() != [0; 4] {
            return Err(field("reserved (44..48)", "not zero"));
        }
        let salt = Salt(reader.array());
        let sealed_progress = reader.array();
        let expected = FIXED_BYTES + profile.total() * SHARD_HASH_BYTES;
        if len != expected {
            return Err(FormatError::Length { what: WHAT, expected, found: len });
        }
        let shard_hashes = (0..profile.total()).map(|_| ShardHash(reader.array())).collect();
        Ok(Self {
            profile,
            slot,
            chunk_size,
            evidence_id,
            chunk,
            plain_len,
            salt,
            sealed_progress,
            shard_hashes,
        })
    }

    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let mut bytes = self.common_fields();
        bytes[SLOT_AT] = self.slot.0;
        bytes.extend(crc32c(&bytes).to_le_bytes());
        bytes
    }

    /// Returns the entry by which a manifest names this write attempt.
    #[must_use]
    pub fn entry(&self) -> ManifestEntry {
        let digest = Blake3Hash(blake3::hash(&self.common_fields()).into());
        ManifestEntry { salt: self.salt, digest }
    }

    #[must_use]
    pub fn layout(&self) -> ChunkLayout {
        ChunkLayout::new(self.profile, self.plain_len)
    }

    /// Checks that the header belongs to the requested shard.
    ///
    /// # Errors
    /// [`FormatError::Identity`] for the first field that differs.
    pub fn expect_identity(
        &self,
        evidence_id: EvidenceId,
        chunk: ChunkIndex,
        slot: ShardSlot,
        salt: Salt,
    ) -> Result<(), FormatError> {
        same("evidence_id", evidence_id, self.evidence_id)?;
        same("chunk", chunk, self.chunk)?;
        same("slot", slot, self.slot)?;
        same("salt", salt, self.salt)
    }

    /// The fields that the progress record authenticates.
    pub(crate) fn associated_data(&self) -> Vec<u8> {
        self.identity().into_iter().chain(self.shard_hashes.iter().flat_map(|it| it.0)).collect()
    }

    /// The header with slot 0 and without checksum, which is the same for all n shards.
    fn common_fields(&self) -> Vec<u8> {
        let mut bytes = [&self.identity()[..], &self.sealed_progress].concat();
        bytes.extend(self.shard_hashes.iter().flat_map(|it| it.0));
        bytes
    }

    /// Encoded identity fields with slot 0.
    fn identity(&self) -> [u8; IDENTITY_BYTES] {
        let small = |count: usize| u8::try_from(count).expect("a profile has at most 14 shards");
        let word = |len: usize| u32::try_from(len).expect("a chunk has at most 64 MiB");
        let mut bytes = [0; IDENTITY_BYTES];
        bytes[..8].copy_from_slice(&MAGIC);
        bytes[8] = VERSION;
        bytes[9] = small(self.profile.data());
        bytes[10] = small(self.profile.parity());
        bytes[12] = self.chunk_size.log2();
        bytes[16..32].copy_from_slice(self.evidence_id.as_bytes());
        bytes[32..36].copy_from_slice(&self.chunk.0.to_le_bytes());
        bytes[36..40].copy_from_slice(&word(self.plain_len).to_le_bytes());
        bytes[40..44].copy_from_slice(&word(self.layout().shard_len()).to_le_bytes());
        bytes[48..64].copy_from_slice(self.salt.as_bytes());
        bytes
    }
}

/// Plaintext of the progress record, with space for the tag.
pub(crate) fn progress_bytes(
    cv: crate::ChainingValue,
    sha256_after: Sha256Midstate,
) -> [u8; SEALED_PROGRESS_BYTES] {
    let mut bytes = [0; SEALED_PROGRESS_BYTES];
    bytes[..32].copy_from_slice(&cv.0);
    bytes[32..64].copy_from_slice(&sha256_after.0);
    bytes
}

/// Offset of a chunk in the evidence, which the hashes of its frames depend on.
pub(crate) fn chunk_offset(chunk: ChunkIndex, chunk_size: ChunkSize) -> u64 {
    u64::from(chunk.0) * chunk_size.bytes() as u64
}

pub(crate) fn frame_offset(chunk_offset: u64, frame: usize) -> u64 {
    chunk_offset + (frame * FRAME_BYTES) as u64
}

fn field(field: &'static str, found: impl ToString) -> FormatError {
    FormatError::Field { what: WHAT, field, found: found.to_string() }
}

fn same<T: PartialEq + ToString>(
    field: &'static str,
    expected: T,
    found: T,
) -> Result<(), FormatError> {
    if expected == found {
        return Ok(());
    }
    let (expected, found) = (expected.to_string(), found.to_string());
    Err(FormatError::Identity { what: WHAT, field, expected, found })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn header() -> ShardHeader {
        ShardHeader {
            profile: ErasureProfile::P4_2,
            slot: ShardSlot(5),
            chunk_size: ChunkSize::DEFAULT,
            evidence_id: EvidenceId::from_bytes([7; 16]),
            chunk: ChunkIndex(3),
            plain_len: 100_000,
            salt: Salt([9; 16]),
            sealed_progress: [0xab; SEALED_PROGRESS_BYTES],
            shard_hashes: (0..6).map(|slot| ShardHash::of(&[slot])).collect(),
        }
    }

    /// Corrects the checksum, as if the header was invalid before it was computed.
    fn with_crc(mut bytes: Vec<u8>) -> Vec<u8> {
        bytes.truncate(bytes.len() - 4);
        bytes.extend(crc32c(&bytes).to_le_bytes());
        bytes
    }

    #[test]
    fn a_header_has_exactly_one_hash_for_each_shard() {
        for count in [0, 5, 7] {
            let header = ShardHeader { shard_hashes: vec![ShardHash::of(b""); count], ..header() };
            let decoded = ShardHeader::decode(&header.encode());
            assert!(matches!(decoded, Err(FormatError::Length { .. })), "{count}: {decoded:?}");
        }
        let limit = custos_core::limits::SHARD_HEADER_BYTES_MAX;
        for profile in ErasureProfile::ALL {
            assert!(FIXED_BYTES + profile.total() * SHARD_HASH_BYTES <= limit);
        }
    }

    #[test]
    fn every_flipped_bit_is_detected() {
        let good = header().encode();
        assert_eq!(ShardHeader::decode(&good), Ok(header()));
        for bit in 0..good.len() * 8 {
            let mut bytes = good.clone();
            bytes[bit / 8] ^= 1 << (bit % 8);
            assert!(ShardHeader::decode(&bytes).is_err(), "bit {bit}");
        }
    }

    #[test]
    fn invalid_fields_are_rejected_despite_a_valid_checksum() {
        for (at, value, name) in [
            (9, 3, "profile"),
            (SLOT_AT, 6, "slot"),
            (12, 19, "chunk_size_log2"),
            (12, 255, "chunk_size_log2"),
            (13, 1, "reserved (13..16)"),
            (39, 1, "plain_len"),
            (40, 1, "shard_len"),
            (47, 1, "reserved (44..48)"),
        ] {
            let mut bytes = header().encode();
            bytes[at] = value;
            match ShardHeader::decode(&with_crc(bytes)) {
                Err(FormatError::Field { field, .. }) => assert_eq!(field, name),
                other => panic!("byte {at}: {other:?}"),
            }
        }
        let mut bytes = header().encode();
        bytes[8] = 2;
        let newer = FormatError::Version { what: WHAT, found: 2, known: 1 };
        assert_eq!(ShardHeader::decode(&with_crc(bytes)), Err(newer));
    }

    #[test]
    fn a_header_of_another_shard_is_rejected_with_the_field_that_differs() {
        let header = header();
        let (id, chunk, slot, salt) = (header.evidence_id, header.chunk, header.slot, header.salt);
        assert_eq!(header.expect_identity(id, chunk, slot, salt), Ok(()));
        let other_id = EvidenceId::from_bytes([8; 16]);
        for (result, expected) in [
            (header.expect_identity(other_id, chunk, slot, salt), "evidence_id"),
            (header.expect_identity(id, ChunkIndex::MANIFEST, slot, salt), "chunk"),
            (header.expect_identity(id, chunk, ShardSlot(0), salt), "slot"),
            (header.expect_identity(id, chunk, slot, Salt([0; 16])), "salt"),
        ] {
            match result {
                Err(FormatError::Identity { field, .. }) => assert_eq!(field, expected),
                other => panic!("{expected}: {other:?}"),
            }
        }
    }
}
