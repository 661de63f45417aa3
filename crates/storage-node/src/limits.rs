//! Named limits of a storage node (invariant I10). Sizes are in bytes.

use std::time::Duration;

use backon::ExponentialBuilder;

/// Default limit of payload bytes in memory for writes and reads: 512 MiB. Requests above the limit
/// are rejected.
pub const IN_FLIGHT_BYTES_DEFAULT: usize = 512 << 20;
/// Most concurrent reads of a node. Further reads are rejected.
pub const READS_IN_FLIGHT_MAX: usize = 1024;
/// Default weight of a disk without a known size, such as a bucket: that of 1 TiB.
pub const WEIGHT_WITHOUT_SIZE: u32 = 1024;
/// Most disks of one node.
pub const DISKS_MAX: usize = 128;
/// Longest wait for the next message of a write.
pub const WRITE_MESSAGE_TIMEOUT: Duration = Duration::from_secs(10);
/// Longest wait for the ledger before a write. It allows for one member that hangs, and ends before
/// the gateway considers the write late.
pub const WRITE_POLICY_TIMEOUT: Duration = Duration::from_secs(7);
/// Longest wait for a caller to accept the next message of a read.
pub const READ_MESSAGE_TIMEOUT: Duration = Duration::from_secs(30);
/// Longest time to refresh the cluster map for a caller with a newer one, and shortest time between
/// two such refreshes.
pub const REFRESH_TIMEOUT: Duration = Duration::from_secs(2);
/// Most concurrent reads of one disk over the network, so that a hanging disk does not block
/// others.
pub const DISK_READS_IN_FLIGHT_MAX: usize = 256;
/// Longest wait for the scrubber and the mover of a disk before the disk is closed.
pub const TASKS_STOP_TIMEOUT: Duration = Duration::from_secs(5);
/// Longest wait for a disk to close.
pub const DISK_STOP_TIMEOUT: Duration = Duration::from_secs(15);
/// Longest wait for the ledger when a disk is added at runtime.
pub const ADD_DISK_TIMEOUT: Duration = Duration::from_secs(20);
/// Longest wait at the start for another process with the identity of this node.
pub const DUPLICATE_TIMEOUT: Duration = Duration::from_secs(2);
/// Delays between attempts to register in the ledger.
pub const REGISTER_PAUSES: ExponentialBuilder = ExponentialBuilder::new()
    .with_min_delay(Duration::from_millis(100))
    .with_max_delay(Duration::from_secs(2))
    .without_max_times();
/// Delays between attempts to report damage to the ledger.
pub const REPORT_PAUSES: ExponentialBuilder = ExponentialBuilder::new()
    .with_min_delay(Duration::from_millis(200))
    .with_max_delay(Duration::from_secs(30))
    .without_max_times();
/// The pause between two attempts to open a disk doubles at most this many times.
pub const REOPEN_DOUBLINGS_MAX: u32 = 4;
/// A disk whose device has failed this many times still returns, but is suspect.
pub const DEVICE_FAILURES_MAX: u32 = 3;
/// The failures of a device are forgotten after this time without one.
pub const DEVICE_FAILURES_VALID_FOR: Duration = Duration::from_hours(24);
/// Longest wait for the other disks of a placement group before an empty directory is judged.
pub const SURVEY_TIMEOUT: Duration = Duration::from_secs(3);
/// Most disks that are asked concurrently for that.
pub const SURVEY_CALLS_MAX: usize = 64;
