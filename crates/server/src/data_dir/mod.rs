//! The data directory of a process: its lock ([`DataDir`]) and the identity of the process
//! ([`Identity`]).
//!
//! The first start of a new cluster writes, in this order: the draft of the manifest
//! (`custosd.json.draft`) with all IDs, the key, the ledger, and the manifest (`custosd.json`). An
//! interrupted first start continues from the draft. Once the manifest exists, a missing key or
//! ledger is an error and is never created again. A process that joins a cluster writes its
//! manifest after it has reached the ledger.
//!
//! Start reading at [`Identity::establish`].

mod identity;
mod lock;
mod manifest;

pub(crate) use identity::{Identity, Stage, create_key};
pub(crate) use lock::{DataDir, ForeignFiles};
pub(crate) use manifest::Manifest;

/// Directory of the ledger in the data directory.
pub(crate) const LEDGER_DIR: &str = "ledger";
/// The search index. It is rebuilt from the ledger if it is missing.
pub(crate) const SEARCH_DIR: &str = "search";
/// Directory of the storage node in the data directory.
pub(crate) const NODE_DIR: &str = "node";
