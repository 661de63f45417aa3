//! The `rocksdb` crate, with its C++ library compiled by this crate's build script.
//!
//! Use this crate instead of `rocksdb`: it makes sure that the library is there to link with.
//! [`Inspection`] and [`SyncMark`] add what RocksDB lacks: they tell damage from a crash.

mod inspection;
mod sync_mark;
mod wal;

use std::ffi::{c_char, c_int};

pub use inspection::{InspectError, Inspection, Tail, is_damage};
pub use rocksdb::*;
pub use sync_mark::{SyncMark, Synced};

// The build script reads where these packages keep their sources.
use {librocksdb_sys as _, lz4_sys as _};

type Compress = unsafe extern "C" fn(*const c_char, *mut c_char, c_int, c_int, c_int) -> c_int;

/// Keeps the two object files of LZ4 that RocksDB calls. GNU ld, which Rust uses everywhere but on
/// x86-64, reads LZ4 before RocksDB, and would leave them out.
#[used]
static LZ4: [Compress; 2] = [lz4_sys::LZ4_compress_fast, lz4_sys::LZ4_compress_HC];
