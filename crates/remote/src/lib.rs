//! Clients of the internal services of other nodes, and the transfer of errors between nodes.
//!
//! Owns the connections and four implementations of ports: [`RemoteShardStore`], [`RemoteLedger`],
//! [`ClusterPeers`] and [`RaftTransport`]. Must not know disks, the ledger or the servers. Start
//! with [`ClusterPeers`] for shards and [`RemoteLedger`] for the ledger. Servers use [`convert`],
//! [`failure`], [`access`] and [`actor_of`].

#![allow(missing_docs, reason = "fields and variants whose names are sufficient have no comment")]

pub mod access;
mod authorized;
mod channels;
mod cluster;
pub mod convert;
mod error;
pub mod failure;
#[cfg(feature = "fakes")]
pub mod fakes;
mod group;
mod identity;
mod jitter;
mod key_check;
mod ledger;
pub mod limits;
pub mod payload;
mod raft_stream;
mod shard_store;
pub mod shortcuts;

pub use channels::{Channels, PeerTls, code_name};
pub use cluster::{ClusterOptions, ClusterPeers, NodeClient};
pub use error::PeerError;
pub use group::{JoinReply, Joined, RaftTransport};
pub use identity::{Caller, actor_of, check_not_revoked, node_of, nodes_in, worker_in, worker_of};
pub use ledger::{BackupParts, RemoteLedger, RemoteLedgerOptions};
pub use shard_store::{Deadlines, RemoteShardStore};
