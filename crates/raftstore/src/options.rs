use std::{path::PathBuf, sync::Arc, time::Duration};

use custos_core::{LedgerMemberId, limits::COMMAND_QUEUE_ITEMS_MAX};
use custos_ports::{Clock, PeerTransport, RaftPeer};

use crate::raft_types::GroupNode;

/// Options of a raftstore.
#[derive(Clone)]
pub struct Options {
    /// Directory of this node. It is created if it does not exist.
    pub dir: PathBuf,
    /// ID of this node. The directory can only be opened with the same ID again.
    pub node_id: LedgerMemberId,
    /// Wall clock of this node.
    pub clock: Arc<dyn Clock>,
    /// Longest wait of a command or query, including the queue. 10 s by default.
    pub request_timeout: Duration,
    /// Longest wait of `open` until this node leads. 30 s by default.
    pub start_timeout: Duration,
    /// Raft entries between two snapshots. 50,000 by default.
    pub snapshot_entries: u64,
    /// Raft entries that remain after a snapshot, for followers that lag. 10,000 by default.
    pub snapshot_tail_entries: u64,
    /// Shortest pause before each verification of all files. 10 s by default.
    pub scrub_pause_min: Duration,
    /// Limit on waiting commands, and separately on waiting queries.
    /// [`COMMAND_QUEUE_ITEMS_MAX`](custos_core::limits) by default.
    pub queue_items_max: usize,
    /// Raft group of the node. `None` for a single node that no other can join.
    pub group: Option<RaftOptions>,
}

/// A node's membership in a Raft group.
#[derive(Clone)]
pub struct RaftOptions {
    /// Origin line of the cluster. Messages from other clusters are rejected.
    pub origin: String,
    /// Name in the certificate of this node. Like the endpoint, it cannot change once the group has
    /// other members.
    pub name: String,
    /// URL at which other members reach this one, such as `https://10.0.0.7:7401`.
    pub endpoint: String,
    /// Sends messages to other members.
    pub transport: Arc<dyn PeerTransport>,
    /// What a node with a new directory does.
    pub beginning: Beginning,
    /// The members of the group that a new node joins. It accepts messages only from them.
    pub introduced: Vec<RaftPeer>,
    /// Rate limit for snapshots to other members; 0 for none. 64 MiB/s by default.
    pub snapshot_bytes_per_second: u64,
}

/// What a node with a new directory does.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Beginning {
    /// Founds a group, as its only member.
    Founding,
    /// Waits until the leader of a group contacts it.
    Joining,
}

impl RaftOptions {
    /// Options with the default rate limit.
    pub fn new(
        origin: impl Into<String>,
        name: impl Into<String>,
        endpoint: impl Into<String>,
        transport: Arc<dyn PeerTransport>,
        beginning: Beginning,
    ) -> Self {
        Self {
            origin: origin.into(),
            name: name.into(),
            endpoint: endpoint.into(),
            transport,
            beginning,
            introduced: Vec::new(),
            snapshot_bytes_per_second: 64 << 20,
        }
    }

    pub(crate) fn node(&self) -> GroupNode {
        GroupNode { name: self.name.clone(), endpoint: self.endpoint.clone() }
    }
}

impl Options {
    /// Default options for node 1.
    pub fn new(dir: impl Into<PathBuf>, clock: Arc<dyn Clock>) -> Self {
        Self {
            dir: dir.into(),
            node_id: LedgerMemberId(1),
            clock,
            request_timeout: Duration::from_secs(10),
            start_timeout: Duration::from_secs(30),
            snapshot_entries: 50_000,
            snapshot_tail_entries: 10_000,
            scrub_pause_min: Duration::from_secs(10),
            queue_items_max: COMMAND_QUEUE_ITEMS_MAX,
            group: None,
        }
    }
}
