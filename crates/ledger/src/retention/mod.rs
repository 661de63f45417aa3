//! How long evidence is kept, and how it ends: the policy, holds, dispositions, and the clock by
//! which periods expire.
//!
//! Start at `retention_status.rs`, which decides what keeps evidence. `holds.rs` places and releases
//! holds, and `dispositions.rs` honours them when a destruction is proposed and executed.

pub(crate) mod clock;
pub(crate) mod clock_steps;
pub(crate) mod dispositions;
pub(crate) mod holds;
pub(crate) mod policy;
pub(crate) mod queries;
pub(crate) mod retention_status;
pub(crate) mod settings;
