use std::{
    fs::{File, TryLockError},
    io,
    path::Path,
};

use crate::portable;

/// An exclusive lock of a directory. The operating system releases it when the process ends.
#[derive(Debug)]
pub struct DirectoryLock {
    #[cfg_attr(windows, expect(dead_code, reason = "it only has to stay open"))]
    file: File,
}

impl DirectoryLock {
    /// Locks the file `lock` in a directory. Returns `None` if another process has the lock.
    ///
    /// # Errors
    /// If the file cannot be opened or locked.
    pub fn try_acquire(directory: &Path) -> io::Result<Option<Self>> {
        let path = directory.join("lock");
        Self::lock(portable::lock_file().create(true).truncate(false).write(true).open(path)?)
    }

    /// Like [`try_acquire`](Self::try_acquire), for a directory that cannot be written.
    ///
    /// # Errors
    /// If the file cannot be opened or locked.
    pub fn try_acquire_read_only(directory: &Path) -> io::Result<Option<Self>> {
        match File::open(directory.join("lock")) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                Self::lock(File::open(directory)?)
            }
            file => Self::lock(file?),
        }
    }

    fn lock(file: File) -> io::Result<Option<Self>> {
        match file.try_lock() {
            Ok(()) => Ok(Some(Self { file })),
            Err(TryLockError::WouldBlock) => Ok(None),
            Err(TryLockError::Error(error)) => Err(error),
        }
    }

    /// Returns whether the lock file was deleted. Another process can then create and lock a new one.
    ///
    /// # Errors
    /// If the metadata of the file cannot be read.
    #[cfg(unix)]
    pub fn is_deleted(&self) -> io::Result<bool> {
        Ok(portable::MetadataExt::nlink(&self.file.metadata()?) == 0)
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_directory_has_one_lock_at_a_time() {
        let directory = tempfile::tempdir().expect("tempdir");
        let lock = || DirectoryLock::try_acquire(directory.path()).expect("locks");
        let first = lock().expect("free");
        assert!(lock().is_none());
        drop(first);
        assert!(lock().is_some());
    }

    #[test]
    fn a_deleted_lock_file_is_detected() {
        let directory = tempfile::tempdir().expect("tempdir");
        let lock = DirectoryLock::try_acquire(directory.path()).expect("locks").expect("free");
        assert!(!lock.is_deleted().expect("reads"));
        fs::remove_file(directory.path().join("lock")).expect("deletes");
        assert!(lock.is_deleted().expect("reads"));
    }
}
