//! Encoding of index keys and values. It may change at any time: increase `INDEX_VERSION`, and
//! every index is rebuilt.

use bytes::Bytes;
use crc_fast::crc32_iscsi as crc32c;
use custos_core::{ChunkIndex, EvidenceId, PlacementGroupId, Salt, ShardSlot, Timestamp};
use custos_ports::{ShardEntry, ShardKey};

use crate::format::record::{
    Location, RecordBody, RecordHead, array, payload_blocks, u32_at, u64_at,
};

/// Version of all keys and values.
pub(crate) const INDEX_VERSION: u8 = 2;
const KEY_BYTES: usize = 42;
const VALUE_FIXED_BYTES: usize = 37;

/// The index value of a shard.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct IndexEntry {
    pub(crate) location: Location,
    pub(crate) head_blocks: u8,
    pub(crate) sequence: u64,
    pub(crate) retain_until: Timestamp,
    pub(crate) payload_len: u32,
    /// Checksum of the header and the payload checksums. Different values prove different content;
    /// equal values prove nothing.
    pub(crate) fingerprint: u32,
    pub(crate) header: Bytes,
}

pub(crate) fn fingerprint(header: &[u8], payload_len: u32, checksums: &[u32]) -> u32 {
    let mut bytes = Vec::with_capacity(4 + header.len() + checksums.len() * 4);
    bytes.extend_from_slice(&payload_len.to_le_bytes());
    bytes.extend_from_slice(header);
    checksums.iter().for_each(|checksum| bytes.extend_from_slice(&checksum.to_le_bytes()));
    crc32c(&bytes)
}

impl IndexEntry {
    /// Returns `None` for a tombstone.
    pub(crate) fn of(head: &RecordHead) -> Option<Self> {
        let RecordBody::Shard { header, payload_len, checksums } = &head.body else {
            return None;
        };
        Some(Self {
            location: head.location,
            head_blocks: u8::try_from(head.head_blocks()).expect("at most 2"),
            sequence: head.stamp.sequence,
            retain_until: head.retain_until,
            payload_len: *payload_len,
            fingerprint: fingerprint(header, *payload_len, checksums),
            header: header.clone(),
        })
    }

    /// Blocks of the head and the payload.
    pub(crate) fn total_blocks(&self) -> u32 {
        u32::from(self.head_blocks) + payload_blocks(self.payload_len)
    }

    pub(crate) fn to_shard_entry(&self, key: ShardKey) -> ShardEntry {
        ShardEntry {
            key,
            retain_until: self.retain_until,
            header: self.header.clone(),
            payload_len: u64::from(self.payload_len),
        }
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut out = Vec::with_capacity(VALUE_FIXED_BYTES + self.header.len());
        out.extend_from_slice(&self.location.extent.to_le_bytes());
        out.extend_from_slice(&self.location.first_block.to_le_bytes());
        out.push(self.head_blocks);
        out.extend_from_slice(&self.sequence.to_le_bytes());
        out.extend_from_slice(&self.retain_until.as_millis().to_le_bytes());
        out.extend_from_slice(&self.payload_len.to_le_bytes());
        out.extend_from_slice(&self.fingerprint.to_le_bytes());
        assert_eq!(out.len(), VALUE_FIXED_BYTES);
        out.extend_from_slice(&self.header);
        out
    }

    pub(crate) fn decode(bytes: &[u8]) -> Option<Self> {
        let (fixed, header) = bytes.split_at_checked(VALUE_FIXED_BYTES)?;
        Some(Self {
            location: Location { extent: u64_at(fixed, 0), first_block: u32_at(fixed, 8) },
            head_blocks: fixed[12],
            sequence: u64_at(fixed, 13),
            retain_until: Timestamp::from_millis(i64::from_le_bytes(array(fixed, 21))),
            payload_len: u32_at(fixed, 29),
            fingerprint: u32_at(fixed, 33),
            header: Bytes::copy_from_slice(header),
        })
    }
}

/// Index key of a shard. Index keys sort like shard keys.
pub(crate) fn encode_key(key: &ShardKey) -> Vec<u8> {
    let mut out = evidence_prefix(key.placement_group, key.evidence_id);
    out.extend_from_slice(&key.chunk.0.to_be_bytes());
    out.push(key.slot.0);
    out.extend_from_slice(key.salt.as_bytes());
    out
}

pub(crate) fn decode_key(bytes: &[u8]) -> Option<ShardKey> {
    if bytes.len() != KEY_BYTES || bytes[0] != b's' {
        return None;
    }
    Some(ShardKey {
        placement_group: PlacementGroupId(u32::from_be_bytes(array(bytes, 1))),
        evidence_id: EvidenceId::from_bytes(array(bytes, 5)),
        chunk: ChunkIndex(u32::from_be_bytes(array(bytes, 21))),
        slot: ShardSlot(bytes[25]),
        salt: Salt(array(bytes, 26)),
    })
}

/// Encodes two numbers as an index value.
pub(crate) fn encode_pair(first: u64, second: u64) -> Vec<u8> {
    [first.to_le_bytes(), second.to_le_bytes()].concat()
}

pub(crate) fn decode_pair(bytes: &[u8]) -> Option<(u64, u64)> {
    let number = |at| u64_at(bytes, at);
    (bytes.len() == 16).then(|| (number(0), number(8)))
}

/// Common prefix of the index keys of an evidence item.
pub(crate) fn evidence_prefix(
    placement_group: PlacementGroupId,
    evidence_id: EvidenceId,
) -> Vec<u8> {
    [&b"s"[..], &placement_group.0.to_be_bytes(), evidence_id.as_bytes()].concat()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn any_key() -> impl Strategy<Value = ShardKey> {
        // Few values, so that the first fields are often equal.
        (0u32..3, 0u8..3, any::<u32>(), any::<u8>(), any::<[u8; 16]>()).prop_map(
            |(placement_group, evidence, chunk, slot, salt)| ShardKey {
                placement_group: PlacementGroupId(placement_group << 24 | placement_group),
                evidence_id: EvidenceId::from_bytes([evidence; 16]),
                chunk: ChunkIndex(chunk),
                slot: ShardSlot(slot),
                salt: Salt(salt),
            },
        )
    }

    proptest! {
        #[test]
        fn keys_round_trip_and_sort_like_shard_keys(a in any_key(), b in any_key()) {
            prop_assert_eq!(decode_key(&encode_key(&a)), Some(a));
            prop_assert_eq!(encode_key(&a).cmp(&encode_key(&b)), a.cmp(&b));
        }

        #[test]
        fn entries_round_trip(
            numbers in any::<(u64, u32, u8, u64, i64, u32, u32)>(),
            header in proptest::collection::vec(any::<u8>(), 0..512),
        ) {
            let entry = IndexEntry {
                location: Location { extent: numbers.0, first_block: numbers.1 },
                head_blocks: numbers.2,
                sequence: numbers.3,
                retain_until: Timestamp::from_millis(numbers.4),
                payload_len: numbers.5,
                fingerprint: numbers.6,
                header: header.into(),
            };
            prop_assert_eq!(IndexEntry::decode(&entry.encode()), Some(entry));
        }

        #[test]
        fn arbitrary_bytes_never_panic(bytes in proptest::collection::vec(any::<u8>(), 0..60)) {
            let _ = IndexEntry::decode(&bytes);
            let _ = decode_key(&bytes);
        }
    }
}
