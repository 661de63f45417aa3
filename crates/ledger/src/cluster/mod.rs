//! The machines: nodes, disks, placement groups, damage and its repair, members of the ledger, and
//! the reports of processes with their key-encryption keys.
//!
//! Start at `operation.rs`, which all these commands share, then read `disks.rs` and `moves.rs`.

pub mod alarms;
pub(crate) mod damage;
pub(crate) mod disks;
pub(crate) mod founding;
pub(crate) mod ledger_members;
pub mod maintenance;
pub(crate) mod maintenance_handlers;
pub(crate) mod moves;
pub(crate) mod operation;
pub(crate) mod placement_groups;
pub(crate) mod queries;
mod readmission;
pub(crate) mod register_node;
pub mod repair;
pub(crate) mod repair_handlers;
pub(crate) mod revoke_node;
pub(crate) mod versions;
