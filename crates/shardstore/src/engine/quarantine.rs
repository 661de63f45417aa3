use custos_ports::Quarantined;

use crate::format::record::{array, bytes_of, u32_at};

const KEY_PREFIX: u8 = b'q';
const KEY_BYTES: usize = 13;
/// Longest stored reason.
const REASON_BYTES_MAX: usize = 200;

/// Blocks of an extent that belong to no known record. They are kept and never changed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct UnknownBlocks {
    pub(crate) extent: u64,
    pub(crate) first_block: u32,
    pub(crate) blocks: u32,
    /// Why the blocks are unknown.
    pub(crate) reason: String,
}

impl UnknownBlocks {
    /// Common prefix of the index keys.
    pub(crate) const PREFIX: [u8; 1] = [KEY_PREFIX];

    /// Encodes an index key and value.
    pub(crate) fn encode(&self) -> (Vec<u8>, Vec<u8>) {
        let mut key = vec![KEY_PREFIX];
        key.extend_from_slice(&self.extent.to_be_bytes());
        key.extend_from_slice(&self.first_block.to_be_bytes());
        let mut value = self.blocks.to_le_bytes().to_vec();
        value.extend(self.reason.bytes().take(REASON_BYTES_MAX));
        (key, value)
    }

    pub(crate) fn decode(key: &[u8], value: &[u8]) -> Option<Self> {
        let (blocks, reason) = value.split_at_checked(4)?;
        if key.len() != KEY_BYTES || key[0] != KEY_PREFIX {
            return None;
        }
        Some(Self {
            extent: u64::from_be_bytes(array(key, 1)),
            first_block: u32::from_be_bytes(array(key, 9)),
            blocks: u32_at(blocks, 0),
            reason: String::from_utf8_lossy(reason).into_owned(),
        })
    }
}

impl From<UnknownBlocks> for Quarantined {
    fn from(unknown: UnknownBlocks) -> Self {
        let UnknownBlocks { extent, first_block, blocks, reason } = unknown;
        let offset = bytes_of(first_block);
        Self::new(format!("extent {extent} at offset {offset}"), bytes_of(blocks), reason)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unknown_blocks_round_trip_and_truncated_bytes_are_rejected() {
        let unknown = UnknownBlocks {
            extent: 3,
            first_block: 17,
            blocks: 2,
            reason: "record version is 9; must be 1".to_owned(),
        };
        let (key, value) = unknown.encode();
        assert_eq!(UnknownBlocks::decode(&key, &value), Some(unknown));
        for cut in 0..key.len() {
            assert_eq!(UnknownBlocks::decode(&key[..cut], &value), None);
        }
        assert_eq!(UnknownBlocks::decode(&key, &value[..3]), None);
    }
}
