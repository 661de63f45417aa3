//! Disks of the node, and the checks between callers and disks.

mod authorizer;
mod backend;
mod byte_budget;
mod cold_location;
mod health;
mod inspection;
mod just_written;
#[cfg(test)]
mod memory_disk;
mod mount;
mod node_store;
mod opener;
mod signer;
#[cfg(test)]
mod tests;

pub(crate) use authorizer::Authorizer;
pub(crate) use backend::{Backend, OpeningError};
pub(crate) use byte_budget::{ByteBudget, Reservation};
pub use health::HealthLimits;
pub(crate) use inspection::{Found, inspect};
pub use inspection::{UsedDisk, used_disks};
#[cfg(test)]
pub(crate) use memory_disk::MemoryDisk;
pub(crate) use mount::{Mount, file_system_id};
pub(crate) use node_store::NodeStore;
pub(crate) use opener::{Expected, OpenDisk, OpenFailure, Opener, Problem, bucket_location};
pub(crate) use signer::Signer;
