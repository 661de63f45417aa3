//! The data directory of a process: its lock ([`DataDir`]) and the identity of the process
//! ([`Identity`]).
//!
//! The first start of a new cluster writes, in this order: the draft of the manifest
//! (`custosd.json.draft`) with all IDs, the key, the ledger, and the manifest (`custosd.json`). An
//! interrupted first start continues from the draft. Once the manifest exists, a missing key or
//! ledger is an error and is never created again. A process that joins a cluster writes its
//! manifest after it has reached the ledger. [`Traces`] tells a new data directory from one that is
//! not mounted.
//!
//! Start reading at [`Identity::establish`].

mod identity;
mod lock;
mod manifest;
mod traces;

pub(crate) use identity::{Identity, Stage, create_key};
pub(crate) use lock::{DataDir, ForeignFiles};
pub(crate) use manifest::Manifest;
pub(crate) use traces::{Traces, write_cluster_files};

/// Directory of the ledger in the data directory.
pub(crate) const LEDGER_DIR: &str = "ledger";
/// The search index. It is rebuilt from the ledger if it is missing.
pub(crate) const SEARCH_DIR: &str = "search";
/// Directory of the storage node in the data directory.
pub(crate) const NODE_DIR: &str = "node";
