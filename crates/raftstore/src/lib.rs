//! The replicated ledger: the state machine of `custos_ledger` on a Raft log, both stored in
//! RocksDB.
//!
//! This crate makes the ledger durable (invariant I1) and linearizable (I6). It does not know what
//! commands mean. It uses no sockets and no wall clock: messages and time come through ports. No
//! type of openraft or RocksDB is public. `docs/formats/raftstore.md` specifies the files.
//!
//! Start reading at [`RaftStore::open`]. It returns a [`RaftStoreHandle`], which implements
//! `custos_ports::Ledger`, and `custos_ports::PeerInbox` for messages from other members.
//!
//! - A command passes through `router` (finds the leader), `commands` (batches), `log` (makes it
//!   durable) and `state` (applies it).
//! - A query passes through `router`, `reads` (waits until the state is current) and `state`.
//! - `network` exchanges messages with other members, `members` changes the group's membership, and
//!   `elections` decides when to become a candidate.
//! - `damage` verifies the files, before the store opens and while it runs.
//! - `shortage` opens the store again after a lack of space, descriptors or threads.
//! - [`RaftStoreHandle::export`] takes a backup, and [`RestoreDraft`] restores one.

mod cluster_time;
mod commands;
#[cfg(test)]
mod conformance;
mod damage;
mod dir_lock;
mod durable;
mod elections;
mod error;
mod export;
mod fault;
mod handle;
mod heartbeats;
mod identity;
mod leadership;
mod lifecycle;
mod log;
mod members;
mod network;
mod options;
mod proto;
mod raft_types;
mod raftstore;
mod reads;
mod records;
mod recovery;
mod restore;
mod rocks;
mod router;
mod services;
mod shortage;
#[cfg(test)]
mod simulation;
mod state;
mod state_floor;
mod status;
mod tasks;

pub use error::OpenError;
pub use export::{ExportedFile, LedgerExport, LogPosition};
pub use handle::RaftStoreHandle;
pub use options::{Beginning, Options, RaftOptions};
pub use raftstore::RaftStore;
pub use restore::{RestoreDraft, RestoredState};
pub use status::RaftStoreStatus;
