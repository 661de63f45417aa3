//! The `rocksdb` crate, with its C++ library compiled by this crate's build script.
//!
//! Use this crate instead of `rocksdb`: it makes sure that the library is there to link with.
//! [`Inspection`] and [`SyncMark`] add what RocksDB lacks: they tell damage from a crash.

mod inspection;
mod sync_mark;
mod wal;

pub use inspection::{InspectError, Inspection, Tail, is_damage};
pub use rocksdb::*;
pub use sync_mark::{SyncMark, Synced};

// The build script reads where these packages keep their sources.
use {librocksdb_sys as _, lz4_sys as _};
