//! What can be told about a file on this machine. `custos put` uses the same rules.

pub mod kind;
pub mod leftovers;
pub mod names;
#[cfg(unix)]
pub mod writers;
