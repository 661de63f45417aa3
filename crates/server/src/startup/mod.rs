//! Opens the roles of a process, from a valid configuration to a server that can run.
//!
//! Owns the order of a start: founding or joining a cluster, opening the ledger and the disks, and
//! what a process does if its ledger is damaged.
//!
//! Start reading at [`wiring::build`].

pub(crate) mod first_placement_group;
pub(crate) mod joining;
pub(crate) mod ledger_repair;
pub(crate) mod ledger_start;
pub(crate) mod media_start;
pub(crate) mod raft_start;
pub(crate) mod storage_start;
pub(crate) mod waiting;
pub(crate) mod wiring;
