//! Limits of one bucket (invariant I10). Sizes are in bytes.

/// Larger objects are uploaded in parts: 16 MiB.
pub const SINGLE_PUT_BYTES_MAX: usize = 16 << 20;
/// Size of an upload part: 8 MiB. S3 requires at least 5 MiB for all parts but the last.
pub const PART_BYTES: usize = 8 << 20;
/// Parts of one shard that are uploaded concurrently.
pub const PARTS_IN_FLIGHT_MAX: usize = 4;
/// Concurrent head reads or deletions of one call.
pub const HEADS_IN_FLIGHT_MAX: usize = 16;
/// A read that starts at or below this payload offset fetches the head and the payload in one
/// request. Beyond it, the head is fetched separately: 256 KiB.
pub const READ_THROUGH_BYTES_MAX: u64 = 256 << 10;
/// Consecutive listing pages without a name before the listing fails.
pub const EMPTY_PAGES_MAX: usize = 1000;
/// Names of unknown objects that are kept for `quarantine`.
pub const UNKNOWN_NAMES_MAX: usize = 1000;
/// Length of a prefix.
pub const PREFIX_BYTES_MAX: usize = 256;
/// Size of the identity object: 64 KiB.
pub const IDENTITY_BYTES_MAX: usize = 64 << 10;
/// Consecutive failures after which the bucket is reported as suspect.
pub const CONSECUTIVE_FAILURES_MAX: u32 = 3;
/// Largest configurable number of concurrent operations.
pub const OPERATIONS_IN_FLIGHT_MAX: usize = 4096;
/// Archived shards that are remembered, to notice when they have been restored.
pub const ARCHIVED_SHARDS_MAX: usize = 64;
/// Evidence items without a running write whose listing is remembered.
pub const KNOWN_ITEMS_MAX: usize = 64;
/// Without a configured budget, the scrub needs this many passes to download every shard.
pub const SCRUB_PASSES_DEFAULT: u64 = 12;
/// Without a configured budget, a scrub pass may download at least this: 1 GiB.
pub const SCRUB_BYTES_MIN: u64 = 1 << 30;
