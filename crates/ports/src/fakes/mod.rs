//! Fakes for tests and simulations: the real state machine of the ledger in memory, and shard
//! stores that fail on demand. [`conformance`] tests implementations of
//! [`ShardStore`](crate::ShardStore).

mod cluster;
pub mod conformance;
mod file_damage;
mod ledger;
mod machine;
mod shard_store;

pub use cluster::MemoryCluster;
pub use custos_testkit::Random;
pub use file_damage::{FileDamage, copy_files, files_below};
pub use ledger::MemoryLedger;
pub use machine::{CountingEntropy, FixedClock, SetClock};
pub use shard_store::{Fault, MemoryShardStore, node_key};
