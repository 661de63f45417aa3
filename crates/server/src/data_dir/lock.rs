use std::{
    fs,
    path::{Path, PathBuf},
};

use custos_core::ErrorKind;
use custos_fsutil::DirectoryLock;

use super::{LEDGER_DIR, manifest::MANIFEST_FILE};
use crate::{ServerError, durable_file};

const LOCK_FILE: &str = "lock";
/// What an unused directory can have. A new ext4 file system has a lost+found.
const EMPTY_NAMES: [&str; 2] = [LOCK_FILE, "lost+found"];

/// Whether a new data directory can have files that `custosd` did not create.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ForeignFiles {
    Reject,
    Allow,
}

/// A data directory that is locked for this process.
#[derive(Debug)]
pub(crate) struct DataDir {
    path: PathBuf,
    _lock: DirectoryLock,
}

impl DataDir {
    /// Creates the directory if it does not exist, and locks it.
    pub(crate) fn lock(path: &Path, foreign_files: ForeignFiles) -> Result<Self, ServerError> {
        durable_file::create_dir(path).map_err(with_way_out)?;
        if foreign_files == ForeignFiles::Reject {
            check_foreign_files(path)?;
        }
        let path = fs::canonicalize(path).map_err(ServerError::file("resolve", path))?;
        let lock = DirectoryLock::try_acquire(&path).map_err(ServerError::file("lock", &path));
        // A process that has just failed to start can have deleted the file.
        match lock.map_err(with_way_out)?.filter(|it| !it.is_deleted().unwrap_or(false)) {
            Some(lock) => Ok(Self { path, _lock: lock }),
            None => {
                let message = format!("{} is in use by another custosd", path.display());
                Err(ServerError::new(ErrorKind::Unavailable, message))
            }
        }
    }

    /// Returns the absolute path.
    pub(crate) fn path(&self) -> &Path {
        &self.path
    }
}

impl Drop for DataDir {
    /// A rejected start leaves an empty directory empty.
    fn drop(&mut self) {
        let is_unused = fs::read_dir(&self.path).is_ok_and(|mut entries| {
            entries
                .all(|it| it.is_ok_and(|it| EMPTY_NAMES.iter().any(|name| it.file_name() == *name)))
        });
        if is_unused {
            // The file does no harm if it stays.
            let _ = fs::remove_file(self.path.join(LOCK_FILE));
        }
    }
}

fn with_way_out(error: ServerError) -> ServerError {
    match error.kind() {
        ErrorKind::PermissionDenied => error.with_advice(
            "mount the volume of the data directory for writing, and give it to the user of custosd",
        ),
        _ => error,
    }
}

fn check_foreign_files(dir: &Path) -> Result<(), ServerError> {
    let mut foreign = None;
    for entry in fs::read_dir(dir).map_err(ServerError::file("list", dir))? {
        let entry = entry.map_err(ServerError::file("list", dir))?;
        let name = entry.file_name().to_string_lossy().into_owned();
        // The directory is not new. `Identity` checks what is missing in it.
        if name.starts_with(MANIFEST_FILE) || name == LEDGER_DIR {
            return Ok(());
        }
        if !EMPTY_NAMES.contains(&name.as_str()) && !name.starts_with('.') {
            foreign = Some(name);
        }
    }
    match foreign {
        None => Ok(()),
        Some(found) => {
            let message = format!(
                "{} is not a data directory of custosd: it has {found:?} but no {MANIFEST_FILE}; \
                 choose an empty directory",
                dir.display()
            );
            Err(ServerError::new(ErrorKind::Invalid, message))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_one_process_can_lock_a_directory() {
        let dir = tempfile::tempdir().expect("tempdir");
        let path = dir.path().join("new/data");
        let first = DataDir::lock(&path, ForeignFiles::Reject).expect("free");
        let error = DataDir::lock(&path, ForeignFiles::Reject).expect_err("locked");
        assert_eq!(error.kind(), ErrorKind::Unavailable);
        drop(first);
        DataDir::lock(&path, ForeignFiles::Reject).expect("free again");
    }

    #[test]
    fn a_new_directory_with_foreign_files_is_rejected_unless_allowed() {
        let dir = tempfile::tempdir().expect("tempdir");
        fs::write(dir.path().join("holiday.jpg"), "x").expect("write");
        let error = DataDir::lock(dir.path(), ForeignFiles::Reject).expect_err("foreign file");
        assert!(error.to_string().contains("\"holiday.jpg\""), "{error}");
        assert_eq!(fs::read_dir(dir.path()).expect("list").count(), 1, "nothing was created");
        DataDir::lock(dir.path(), ForeignFiles::Allow).expect("allowed");
        fs::write(dir.path().join("custosd.json.draft"), "{").expect("write");
        DataDir::lock(dir.path(), ForeignFiles::Reject).expect("not a new directory");
    }
}
