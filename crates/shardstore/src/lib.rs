//! Stores shards on local disks.
//!
//! Each disk is a directory with append-only extents of self-describing records and a RocksDB
//! index. The index is a cache and can be rebuilt from the extents. Writes are acknowledged after a
//! group commit has synced them. The byte layouts are documented in `docs/formats/shardstore.md`.
//!
//! This crate must not know shard content, encryption keys, the ledger, the network or other disks.
//! It does not trust the disk: all data is verified when it is read, a disk is out of service after
//! a failed write until it is reopened, and unreadable data is never deleted.
//!
//! Start reading at [`LocalDisk::open`], which is the asynchronous interface. `engine/` contains the
//! whole store without threads: it appends the records of `format/` to the files of `extents/`.
//! `recover/` scans them when a disk is opened, also one that cannot be written, and `compaction/`
//! frees space. All use the traits in `disk/` and `index/`, which `simulation/` implements too.

/// Whether a test has injected this bug, or one of these. Always false outside of tests.
macro_rules! injected {
    ($($injected_bug:ident),+) => {{
        #[cfg(test)]
        let injected = $(crate::simulation::injected_bug::is_injected(
            crate::simulation::injected_bug::InjectedBug::$injected_bug,
        ))||+;
        #[cfg(not(test))]
        let injected = false;
        injected
    }};
}

mod compaction;
mod disk;
mod engine;
mod error;
mod extents;
mod format;
mod index;
pub mod limits;
mod local_disk;
mod options;
mod recover;
mod report;
#[cfg(test)]
mod simulation;

pub use custos_core::DiskId;
pub use disk::aligned::PooledBuffer;
pub use error::OpenError;
pub use local_disk::LocalDisk;
pub use options::{OpenMode, Options};
pub use report::{Compacted, Reopen, ScanReport};
