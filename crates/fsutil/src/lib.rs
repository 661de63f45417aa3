//! Directory locks, and durable atomic writes of small files.
//!
//! Must not know file formats or other crates. All functions block the thread. Start with
//! [`DirectoryLock`] and [`write_atomically`].

#![allow(missing_docs, reason = "fields and variants whose names are sufficient have no comment")]

mod directory_lock;
pub mod portable;
mod small_file;

use std::{fs, io, path::Path};

pub use directory_lock::DirectoryLock;
pub use small_file::{Readers, read_small, write_atomically};

/// Creates a directory and its missing parents durably.
///
/// # Errors
/// If a directory cannot be created.
pub fn create_directory(directory: &Path) -> io::Result<()> {
    if directory.is_dir() {
        return Ok(());
    }
    if let Some(parent) = directory.parent()
        && !parent.as_os_str().is_empty()
    {
        create_directory(parent)?;
    }
    match fs::create_dir(directory) {
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists && directory.is_dir() => {}
        other => other?,
    }
    sync_parent(directory)
}

/// Makes changes of the names in a directory durable.
///
/// # Errors
/// If the directory cannot be synchronized.
pub fn sync_directory(directory: &Path) -> io::Result<()> {
    portable::sync_directory(directory)
}

/// Makes the name of a file or directory durable.
///
/// # Errors
/// If the parent directory cannot be synchronized.
pub fn sync_parent(path: &Path) -> io::Result<()> {
    match path.parent() {
        Some(parent) if !parent.as_os_str().is_empty() => sync_directory(parent),
        _ => sync_directory(Path::new(".")),
    }
}
