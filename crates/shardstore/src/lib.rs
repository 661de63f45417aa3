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
//! Start reading at [`LocalDisk::open`]. `engine` contains the whole store without threads: it
//! appends records, and `recover` scans the extents when a disk is opened. Both use the traits in
//! `disk` and `index_store`, which the simulation implements too. `local_disk` and `writer` add the
//! asynchronous interface. `read_only` opens a disk that cannot be written.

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

mod aligned;
mod block_writer;
mod commit;
mod compaction;
mod compaction_choice;
mod compactor;
mod completed_watermark;
mod directory_disk;
mod disk;
mod disk_state;
mod engine;
mod error;
mod extent_header;
mod extent_usage;
mod extents;
mod fullness;
mod identity;
mod index;
mod index_entry;
mod index_marker;
mod index_store;
pub mod limits;
mod local_disk;
mod open_extents;
mod operation;
mod options;
mod quarantine;
mod read_files;
mod read_only;
mod reader;
mod record;
mod record_payload;
mod recover;
mod recycled_extents;
mod report;
mod rocks_index;
mod scan;
#[cfg(test)]
mod simulation;
mod usage;
mod writer;

pub use aligned::PooledBuffer;
pub use custos_core::DiskId;
pub use error::OpenError;
pub use local_disk::LocalDisk;
pub use options::{OpenMode, Options};
pub use report::{Compacted, Reopen, ScanReport};
