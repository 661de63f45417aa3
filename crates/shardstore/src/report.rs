/// Result of the scan when a disk was opened. It excludes what the index already covered.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct ScanReport {
    /// Extents that were scanned, at least in part.
    pub extents_scanned: u64,
    /// Shards found.
    pub shards: u64,
    /// Tombstones found.
    pub tombstones: u64,
    /// Incomplete records of interrupted writes. They were never acknowledged and are quarantined.
    pub torn_records: u64,
    /// Blocks (4 KiB) that are not empty and belong to no readable record. They are quarantined.
    pub damaged_blocks: u64,
    /// Extents that are missing, truncated, invalid or partly unreadable.
    pub damaged_extents: u64,
}

/// Result of a compaction.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Compacted {
    /// Extents removed.
    pub extents_removed: u64,
    /// Extents kept because they contain damage.
    pub extents_kept: u64,
    /// Bytes of the removed extents.
    pub bytes_freed: u64,
    /// Bytes of live records that were copied to other extents.
    pub bytes_moved: u64,
}

/// Why a disk should be closed and opened again.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Reopen {
    /// It is out of service after an error of its device. Has the reason.
    Failed(String),
    /// It is out of service because its files are gone or its index is damaged. Has the reason.
    Lost(String),
    /// It has become read-only, or can be written again.
    AccessChanged,
}
