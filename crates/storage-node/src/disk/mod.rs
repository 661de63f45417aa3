//! Disks of the node, and the checks between callers and disks.

mod authorizer;
mod backend;
mod byte_budget;
mod cold_location;
mod health;
#[cfg(test)]
mod memory_disk;
mod node_store;
mod opener;
mod signer;
#[cfg(test)]
mod tests;

pub(crate) use authorizer::Authorizer;
pub(crate) use backend::{Backend, OpeningError};
pub(crate) use byte_budget::{ByteBudget, Reservation};
pub use health::HealthLimits;
#[cfg(test)]
pub(crate) use memory_disk::MemoryDisk;
pub(crate) use node_store::NodeStore;
pub(crate) use opener::{
    Expected, OpenDisk, OpenFailure, Opener, Problem, bucket_location, mount_point,
};
pub(crate) use signer::Signer;
