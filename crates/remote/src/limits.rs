//! Limits (invariant I10) and deadlines of calls to other nodes.

use std::time::Duration;

use backon::ExponentialBuilder;

/// Connections to one endpoint for payloads of shards.
pub const BULK_CONNECTIONS: usize = 2;
/// Most concurrent calls to one endpoint, separately for payloads and other calls. It includes
/// calls that wait for the peer. Further calls fail.
pub const CALLS_PER_ENDPOINT_MAX: usize = 2048;
/// A read of at most this size, such as the first of a stream, has its own connection.
pub const SHORT_READ_BYTES_MAX: u64 = 192 << 10;
/// Largest part of a shard in one message.
pub const PIECE_BYTES_MAX: usize = 1 << 20;
/// Most shards in one listing or deletion.
pub const SHARD_ITEMS_MAX: usize = 1000;
/// Largest message between members of the ledger's Raft group.
pub const GROUP_MESSAGE_BYTES_MAX: usize = 4 << 20;
/// Most concurrent messages to a member on one lane. Further messages fail.
pub const GROUP_CALLS_MAX: usize = 2048;
/// Longest text of an error that is sent to another node.
pub const REASON_BYTES_MAX: usize = 1 << 10;

pub const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
pub const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(10);
pub const KEEPALIVE_TIMEOUT: Duration = Duration::from_secs(5);
/// Pauses between connection attempts. Calls fail immediately during a pause.
pub const RECONNECT_PAUSES: ExponentialBuilder = ExponentialBuilder::new()
    .with_min_delay(Duration::from_millis(100))
    .with_max_delay(Duration::from_secs(2))
    .without_max_times();

pub const WRITE_DEADLINE: Duration = Duration::from_secs(60);
pub const READ_DEADLINE: Duration = Duration::from_secs(20);
pub const LIST_DEADLINE: Duration = Duration::from_secs(10);
pub const VERIFY_DEADLINE: Duration = Duration::from_secs(60);
pub const REMOVE_DEADLINE: Duration = Duration::from_secs(30);
pub const STATUS_DEADLINE: Duration = Duration::from_secs(3);
/// For administrative requests, such as adding a disk.
pub const ADMIN_DEADLINE: Duration = Duration::from_secs(60);

/// For a command or query with all its attempts.
pub const LEDGER_DEADLINE: Duration = Duration::from_secs(10);
pub const LEDGER_ATTEMPT_DEADLINE: Duration = Duration::from_secs(5);
/// For a change of the Raft group with all its attempts.
pub const GROUP_CHANGE_DEADLINE: Duration = Duration::from_secs(30);
/// Includes the time for a transfer of the leadership.
pub const GROUP_CHANGE_ATTEMPT_DEADLINE: Duration = Duration::from_secs(14);
/// For the start of a backup with all its attempts.
pub const BACKUP_DEADLINE: Duration = Duration::from_secs(60);
/// Includes the time for flushing the ledger.
pub const BACKUP_ATTEMPT_DEADLINE: Duration = Duration::from_secs(30);
/// Pauses after all ledger nodes have failed.
pub const LEDGER_PAUSES: ExponentialBuilder = ExponentialBuilder::new()
    .with_min_delay(Duration::from_millis(50))
    .with_max_delay(Duration::from_secs(1))
    .without_max_times();

/// Average interval between refreshes of the cluster map.
pub const MAP_POLL_INTERVAL: Duration = Duration::from_secs(2);
