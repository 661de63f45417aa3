//! File operations whose errors name the file.

use std::{fs, io, path::Path};

use custos_core::{ErrorKind, text};
pub(crate) use custos_fsutil::Readers;
use zeroize::Zeroizing;

use crate::ServerError;

/// Replaces `path` atomically. The new content is durable on return.
pub(crate) fn replace(path: &Path, bytes: &[u8], readers: Readers) -> Result<(), ServerError> {
    custos_fsutil::write_atomically(path, bytes, readers).map_err(ServerError::file("write", path))
}

/// Renames a durable file or directory within its directory. The new name is durable on return.
pub(crate) fn rename(from: &Path, to: &Path) -> Result<(), ServerError> {
    fs::rename(from, to).map_err(ServerError::file("rename", from))?;
    custos_fsutil::sync_parent(to).map_err(ServerError::file("sync", to))
}

/// Creates `dir` and its missing parents. All new names are durable on return.
pub(crate) fn create_dir(dir: &Path) -> Result<(), ServerError> {
    custos_fsutil::create_directory(dir).map_err(ServerError::file("create directory", dir))
}

/// Removes `path` if it exists. The removal is not synced.
pub(crate) fn remove(path: &Path) -> Result<(), ServerError> {
    ignore_missing(fs::remove_file(path)).map_err(ServerError::file("remove", path))
}

/// Removes the directory `dir` with its content if it exists. The removal is not synced.
pub(crate) fn remove_dir(dir: &Path) -> Result<(), ServerError> {
    ignore_missing(fs::remove_dir_all(dir)).map_err(ServerError::file("remove", dir))
}

fn ignore_missing(removed: io::Result<()>) -> io::Result<()> {
    removed.or_else(|error| match error.kind() {
        io::ErrorKind::NotFound => Ok(()),
        _ => Err(error),
    })
}

/// Reads a small text file. Returns `None` if it does not exist.
pub(crate) fn read_text(path: &Path) -> Result<Option<String>, ServerError> {
    let bytes = custos_fsutil::read_small(path).map_err(ServerError::file("read", path))?;
    bytes.map(|it| text::decode(&Zeroizing::new(it))).transpose().map_err(|error| {
        let message = format!("cannot read {}: {error}", path.display());
        ServerError::new(ErrorKind::Unavailable, message)
    })
}

/// Reads a key that a person may have copied with any editor. Returns `None` if it does not exist.
pub(crate) fn read_copied(path: &Path) -> Result<Option<Zeroizing<String>>, ServerError> {
    Ok(read_text(path)?.map(Zeroizing::new).map(|it| Zeroizing::new(text::tidy(&it))))
}
