//! The storage role: serves the shards on the disks of a node.
//!
//! This crate owns the identity of the node, puts disks into and out of service, protects each disk
//! (authorized deletion, limits, health checks), scrubs disks and moves old shards to buckets. It
//! must not know encryption keys, plaintext, the layout of shards on disks, or the members of the
//! ledger.
//!
//! Start reading at [`StorageNode::start`]. `disk` contains the checks between callers and disks,
//! `service` the gRPC service.

// The futures of the gRPC service are nested deeply.
#![recursion_limit = "256"]

mod disk;
mod duplicate_node;
mod error;
mod handle;
mod ledger_watch;
pub mod limits;
mod node;
mod node_folder;
mod options;
mod registrar;
mod scrub;
mod service;
mod supervision;
mod tiered;

pub use disk::{HealthLimits, UsedDisk, used_disks};
pub use duplicate_node::NodePeers;
pub(crate) use error::DiskChangeError;
pub use error::{NodeFailure, SameIdentity, StartError};
pub use handle::{StorageNode, StorageNodeHandle};
pub use node::LocalStores;
pub use node_folder::continue_as;
pub use options::{DiskLocation, DiskSpec, MovingOptions, StorageDeps, StorageOptions, WhenAbsent};
pub use scrub::{ScrubProgress, ScrubSettings};
pub use service::{LocalNode, ShardHandler};
