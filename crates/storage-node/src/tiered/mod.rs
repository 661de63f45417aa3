//! A tiered disk: a directory for new (hot) shards and a bucket for old (cold) ones.
//!
//! Shards move only from the directory to the bucket: a shard is copied, and the original is
//! removed after the bucket has confirmed the checksum of the copy.

mod age;
mod merge;
mod mover;
#[cfg(test)]
mod tests;
mod tiered_store;

pub(crate) use mover::{Mover, MoverHandle};
pub(crate) use tiered_store::TieredStore;
