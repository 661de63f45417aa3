//! Traits through which the upper layers use time, randomness, shards and the ledger, so that tests
//! and simulations can replace the implementations.
//!
//! Owns no implementation except the identity file that all disks have, and the causes of I/O
//! errors. Must not know RocksDB, openraft, tonic or file systems.
//! Start with [`ShardStore`] and [`Ledger`].

#![allow(missing_docs, reason = "fields and variants whose names are sufficient have no comment")]

mod clock;
mod cluster;
mod disk_identity;
mod entropy;
#[cfg(feature = "fakes")]
pub mod fakes;
mod fault;
mod ledger;
mod offline;
mod peer_transport;
mod shard_store;

pub use clock::Clock;
pub use cluster::Cluster;
pub use disk_identity::{DiskIdentity, DiskIdentityError, DiskOpening};
pub use entropy::Entropy;
pub use fault::{Fault, names_shortage};
pub use ledger::{Ledger, LedgerError, LedgerExt, LedgerState};
pub use offline::OfflineStore;
pub use peer_transport::{PeerFault, PeerInbox, PeerLane, PeerTransport, RaftPeer};
pub use shard_store::{
    ShardError, ShardPieces, ShardStore, has_shard, held_runs, possession_proof, read_manifest,
    remains_key,
};

pub use custos_core::{
    DeletionAuthorization, DiskReport, Quarantined, RemovalReason, ShardEntry, ShardKey, ShardPage,
    ShardRead, ShardWrite, WritePurpose,
};
