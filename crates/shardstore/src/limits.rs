//! Named limits of one disk (invariant I10). The number of queued writes is limited by
//! [`DISK_QUEUE_ITEMS_MAX`](custos_core::limits::DISK_QUEUE_ITEMS_MAX).

/// Largest shard payload: 64 MiB.
pub const SHARD_PAYLOAD_BYTES_MAX: usize = 64 << 20;
/// Largest shard header: 512 bytes.
pub const SHARD_HEADER_BYTES_MAX: usize = 512;
/// Most writes and removals in one group commit.
pub const COMMIT_JOBS_MAX: usize = 64;
/// A group commit accepts no further write above this payload size: 16 MiB.
pub const COMMIT_BYTES_MAX: usize = 16 << 20;
/// Most open extents between two group commits.
pub const WRITE_EXTENTS_OPEN_MAX: usize = 4;
/// Most recycled extents.
pub const RECYCLED_EXTENTS_MAX: usize = 4;
/// Most extents that are open for reading.
pub const READ_EXTENTS_OPEN_MAX: usize = 64;
/// Most concurrent reads of one disk; further reads wait.
pub const READS_IN_FLIGHT_MAX: usize = 32;
/// Size of the buffers that all disks of a process keep for reuse: 96 MiB.
pub const BUFFERS_KEPT_BYTES_MAX: usize = 96 << 20;
/// Most such buffers.
pub const BUFFERS_KEPT_MAX: usize = 256;
/// Most bytes of index entries that a read-only disk keeps in memory. It needs many only if its
/// stored index is unusable.
pub const MEMORY_INDEX_BYTES_MAX: usize = 512 << 20;
