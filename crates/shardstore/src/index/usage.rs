use std::collections::BTreeMap;

use crate::index::{
    extent_usage::ExtentUsage,
    index_entry::{decode_pair, encode_pair},
};

/// Totals of all shards in the index.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct Counters {
    pub(crate) shards: u64,
    pub(crate) payload_bytes: u64,
}

impl Counters {
    pub(crate) fn encode(self) -> Vec<u8> {
        encode_pair(self.shards, self.payload_bytes)
    }

    pub(crate) fn decode(bytes: &[u8]) -> Option<Self> {
        decode_pair(bytes).map(|(shards, payload_bytes)| Self { shards, payload_bytes })
    }
}

/// Usage of a whole disk.
#[derive(Default)]
pub(crate) struct SpaceUsage {
    pub(crate) counters: Counters,
    pub(crate) extents: BTreeMap<u64, ExtentUsage>,
    /// Bytes of the headers and records of all extents.
    pub(crate) held_bytes: u64,
}

impl SpaceUsage {
    pub(crate) fn put(&mut self, extent: u64, extent_usage: ExtentUsage) {
        self.held_bytes += extent_usage.held_bytes();
        let before = self.extents.insert(extent, extent_usage);
        self.held_bytes -= before.map_or(0, |before| before.held_bytes());
    }

    pub(crate) fn remove(&mut self, extent: u64) {
        if let Some(extent_usage) = self.extents.remove(&extent) {
            self.held_bytes -= extent_usage.held_bytes();
        }
    }
}
