//! The Raft log on disk: entries, vote and marks in one RocksDB database. One worker thread writes
//! them in order. The newest entries are also cached in memory.

mod keys;
mod store;
mod tail;
mod worker;

use std::path::{Path, PathBuf};

pub(crate) use store::{LogStore, read_last_entry, write_first_vote};
pub(crate) use worker::{LogDb, read_purged};

pub(crate) const LOG_DIR: &str = "log";

/// The file that says how far the log in `dir` is synced. It lies beside that directory, so that it
/// also reveals the loss of all of it.
pub(crate) fn sync_mark_path(dir: &Path) -> PathBuf {
    dir.with_file_name("log-synced")
}
