use crate::format::{
    extent_header::RetentionMonth,
    record::{array, bytes_of, u32_at, u64_at},
};

/// Encoded size in the index.
const USAGE_BYTES: usize = 41;

/// How much of an extent the index covers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct Checkpoint {
    /// The index covers the blocks before this one.
    pub(crate) end_block: u32,
    /// Lowest possible sequence number in the extent; 0 if its header does not state it.
    pub(crate) sequence_min: u64,
    /// Highest sequence number in these blocks.
    pub(crate) sequence_max: u64,
    /// Retention month of the extent, unless its header is damaged.
    pub(crate) month: Option<RetentionMonth>,
    /// Blocks that are not empty and belong to no readable record. An extent with such blocks is
    /// never removed.
    pub(crate) unknown_blocks: u32,
}

/// Usage counters of one extent. They are stored in the index, so that compaction needs no scan.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct ExtentUsage {
    /// `None` until the extent was scanned completely.
    pub(crate) checkpoint: Option<Checkpoint>,
    /// Live shards.
    pub(crate) live_shards: u32,
    /// Blocks of the live shards.
    pub(crate) live_blocks: u32,
    /// Tombstones that are the latest record of their key, one block each.
    pub(crate) tombstones: u32,
}

impl ExtentUsage {
    /// Bytes of the header and all records.
    pub(crate) fn held_bytes(&self) -> u64 {
        self.checkpoint.map_or(0, |known| bytes_of(known.end_block))
    }

    /// Blocks of all records.
    pub(crate) fn used_blocks(&self) -> u32 {
        self.checkpoint.map_or(0, |known| known.end_block.saturating_sub(1))
    }

    pub(crate) fn add_shard(&mut self, blocks: u32) {
        self.live_shards = self.live_shards.saturating_add(1);
        self.live_blocks = self.live_blocks.saturating_add(blocks);
    }

    pub(crate) fn drop_shard(&mut self, blocks: u32) {
        self.live_shards = self.live_shards.saturating_sub(1);
        self.live_blocks = self.live_blocks.saturating_sub(blocks);
    }

    pub(crate) fn encode(&self) -> [u8; USAGE_BYTES] {
        let mut out = [0; USAGE_BYTES];
        out[..4].copy_from_slice(&self.live_shards.to_le_bytes());
        out[4..8].copy_from_slice(&self.live_blocks.to_le_bytes());
        out[8..12].copy_from_slice(&self.tombstones.to_le_bytes());
        if let Some(known) = &self.checkpoint {
            out[12] = if known.month.is_some() { 2 } else { 1 };
            let month = known.month.map_or(0, |month| month.0);
            out[13..17].copy_from_slice(&known.end_block.to_le_bytes());
            out[17..25].copy_from_slice(&known.sequence_min.to_le_bytes());
            out[25..33].copy_from_slice(&known.sequence_max.to_le_bytes());
            out[33..37].copy_from_slice(&month.to_le_bytes());
            out[37..41].copy_from_slice(&known.unknown_blocks.to_le_bytes());
        }
        out
    }

    pub(crate) fn decode(bytes: &[u8]) -> Option<Self> {
        if bytes.len() != USAGE_BYTES || bytes[12] > 2 {
            return None;
        }
        let checkpoint = (bytes[12] > 0).then(|| Checkpoint {
            end_block: u32_at(bytes, 13),
            sequence_min: u64_at(bytes, 17),
            sequence_max: u64_at(bytes, 25),
            month: (bytes[12] == 2).then(|| RetentionMonth(i32::from_le_bytes(array(bytes, 33)))),
            unknown_blocks: u32_at(bytes, 37),
        });
        Some(Self {
            checkpoint,
            live_shards: u32_at(bytes, 0),
            live_blocks: u32_at(bytes, 4),
            tombstones: u32_at(bytes, 8),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn books_round_trip() {
        let known = Checkpoint {
            end_block: 7,
            sequence_min: 1 << 40,
            sequence_max: 1 << 41,
            month: Some(RetentionMonth(-5)),
            unknown_blocks: 3,
        };
        let unread = ExtentUsage { live_shards: 1, live_blocks: 2, ..ExtentUsage::default() };
        let extent_usage = ExtentUsage { checkpoint: Some(known), tombstones: 9, ..unread };
        let monthless = Checkpoint { month: None, ..known };
        let monthless = ExtentUsage { checkpoint: Some(monthless), ..unread };
        for extent_usage in [unread, extent_usage, monthless] {
            assert_eq!(ExtentUsage::decode(&extent_usage.encode()), Some(extent_usage));
        }
        assert_eq!(ExtentUsage::decode(&[0; 40]), None);
        assert_eq!(ExtentUsage::decode(&[9; 41]), None);
    }
}
