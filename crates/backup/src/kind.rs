use std::{fs, path::PathBuf};

use async_trait::async_trait;
use bytes::Bytes;
use custos_fsutil::DirectoryLock;

use crate::BackupError;

/// Kind of a stored object.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ObjectKind {
    /// A file of one or more backups, named by its hash.
    Files,
    /// The manifest of a backup, named by the backup.
    Manifests,
}

impl ObjectKind {
    /// Returns the directory or key prefix of these objects.
    pub(crate) fn folder(self) -> &'static str {
        match self {
            Self::Files => "files",
            Self::Manifests => "backups",
        }
    }
}

/// Stores objects in a directory or bucket. An object is either complete or absent.
#[async_trait]
pub(crate) trait BackupTarget: Send + Sync {
    /// Lists names and sizes. Returns nothing if the location does not exist.
    async fn list(&self, kind: ObjectKind) -> Result<Vec<(String, u64)>, BackupError>;

    /// Like [`list`](Self::list), and also lists removed objects of which versions are left.
    async fn list_with_hidden(&self, kind: ObjectKind) -> Result<Vec<(String, u64)>, BackupError> {
        self.list(kind).await
    }

    /// Reads `len` bytes at offset `at`, fewer only at the end. Returns `None` if the object does
    /// not exist.
    async fn read(
        &self,
        kind: ObjectKind,
        name: &str,
        at: u64,
        len: usize,
    ) -> Result<Option<Bytes>, BackupError>;

    /// Writes a small object. It is durable afterwards.
    async fn write(&self, kind: ObjectKind, name: &str, bytes: Bytes) -> Result<(), BackupError>;

    /// Begins to write a file of `len` bytes.
    async fn create(&self, name: &str, len: u64) -> Result<Box<dyn FileWriter>, BackupError>;

    /// Removes an object with all its versions. Succeeds if it does not exist.
    async fn remove(&self, kind: ObjectKind, name: &str) -> Result<(), BackupError>;

    /// Prepares the location for writing, and locks it if it is a directory.
    async fn open_to_write(&self) -> Result<Option<StagingDir>, BackupError>;
}

/// A file that is being written. It does not exist unless it is finished.
#[async_trait]
pub(crate) trait FileWriter: Send + Sync {
    async fn write(&mut self, bytes: &[u8]) -> Result<(), BackupError>;

    /// Stores the file. It is durable after the next [`BackupTarget::write`]. Returns false if the
    /// caller must verify the stored content.
    async fn finish(self: Box<Self>) -> Result<bool, BackupError>;
}

/// A local directory for incomplete files. It is removed when dropped.
pub(crate) struct StagingDir {
    path: PathBuf,
    /// Excludes other processes that write to the same location.
    _lock: DirectoryLock,
}

impl StagingDir {
    pub(crate) fn new(path: PathBuf, lock: DirectoryLock) -> Self {
        Self { path, _lock: lock }
    }
}

impl Drop for StagingDir {
    fn drop(&mut self) {
        // The next backup removes what remains.
        let _remains = fs::remove_dir_all(&self.path);
    }
}
