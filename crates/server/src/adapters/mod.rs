//! What the roles need from the process that runs them.
//!
//! Owns the real clock and random source, and the choice between a direct call to a role of this
//! process and a call over the network.
//!
//! Each file stands alone. Start reading at [`crate::startup::wiring`], which hands them out.

pub(crate) mod clock;
pub(crate) mod entropy;
pub(crate) mod local_disks;
pub(crate) mod local_raft_admin;
pub(crate) mod node_admin;
pub(crate) mod node_peers;
