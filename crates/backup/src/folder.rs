use std::{
    fs::{self, File},
    io::{self, Read, Seek, SeekFrom, Write},
    path::{Path, PathBuf},
};

use async_trait::async_trait;
use bytes::Bytes;
use custos_fsutil::DirectoryLock;
use tokio::io::AsyncWriteExt;

use crate::{
    BackupError,
    kind::{BackupTarget, FileWriter, ObjectKind, StagingDir},
};

const STAGING: &str = "staging";

/// Backups in a directory.
pub(crate) struct FolderTarget {
    root: PathBuf,
}

impl FolderTarget {
    pub(crate) fn new(root: PathBuf) -> Self {
        Self { root }
    }

    fn folder(&self, kind: ObjectKind) -> PathBuf {
        self.root.join(kind.folder())
    }
}

#[async_trait]
impl BackupTarget for FolderTarget {
    async fn list(&self, kind: ObjectKind) -> Result<Vec<(String, u64)>, BackupError> {
        let folder = self.folder(kind);
        blocking(move || match list(&folder) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
            listed => listed.map_err(BackupError::file("list", folder)),
        })
        .await
    }

    async fn read(
        &self,
        kind: ObjectKind,
        name: &str,
        at: u64,
        len: usize,
    ) -> Result<Option<Bytes>, BackupError> {
        let path = self.folder(kind).join(name);
        blocking(move || match read(&path, at, len) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            read => read.map(Some).map_err(BackupError::file("read", path)),
        })
        .await
    }

    async fn write(&self, kind: ObjectKind, name: &str, bytes: Bytes) -> Result<(), BackupError> {
        let (root, folder) = (self.root.clone(), self.folder(kind));
        let (staged, path) = (root.join(STAGING).join(name), folder.join(name));
        blocking(move || {
            let mut file = File::create(&staged).map_err(BackupError::file("create", &staged))?;
            file.write_all(&bytes).map_err(BackupError::file("write", &staged))?;
            file.sync_all().map_err(BackupError::file("sync", &staged))?;
            // The files must be durable before the manifest that lists them.
            sync(&root.join(ObjectKind::Files.folder()))?;
            fs::rename(&staged, &path).map_err(BackupError::file("rename", &staged))?;
            sync(&folder)
        })
        .await
    }

    async fn create(&self, name: &str, _len: u64) -> Result<Box<dyn FileWriter>, BackupError> {
        let staged = self.root.join(STAGING).join(name);
        let out = tokio::fs::File::create(&staged).await;
        let out = out.map_err(BackupError::file("create", &staged))?;
        Ok(Box::new(StagedFile { out, staged, path: self.folder(ObjectKind::Files).join(name) }))
    }

    async fn remove(&self, kind: ObjectKind, name: &str) -> Result<(), BackupError> {
        let folder = self.folder(kind);
        let path = folder.join(name);
        blocking(move || {
            absent_is_ok(fs::remove_file(&path)).map_err(BackupError::file("remove", path))?;
            sync(&folder)
        })
        .await
    }

    async fn open_to_write(&self) -> Result<Option<StagingDir>, BackupError> {
        let root = self.root.clone();
        blocking(move || open_to_write(&root)).await.map(Some)
    }
}

struct StagedFile {
    out: tokio::fs::File,
    staged: PathBuf,
    path: PathBuf,
}

#[async_trait]
impl FileWriter for StagedFile {
    async fn write(&mut self, bytes: &[u8]) -> Result<(), BackupError> {
        let failed = || BackupError::file("write", &self.staged);
        self.out.write_all(bytes).await.map_err(failed())?;
        // Waits for the write. `sync_all` does not report its error.
        self.out.flush().await.map_err(failed())
    }

    async fn finish(self: Box<Self>) -> Result<bool, BackupError> {
        let Self { out, staged, path } = *self;
        out.sync_all().await.map_err(BackupError::file("sync", &staged))?;
        tokio::fs::rename(&staged, path).await.map_err(BackupError::file("rename", &staged))?;
        Ok(true)
    }
}

fn open_to_write(root: &Path) -> Result<StagingDir, BackupError> {
    create(root)?;
    let lock = DirectoryLock::try_acquire(root).map_err(BackupError::file("lock", root))?;
    let lock = lock.ok_or_else(|| BackupError::InUse(root.display().to_string()))?;
    let staging = root.join(STAGING);
    absent_is_ok(fs::remove_dir_all(&staging)).map_err(BackupError::file("remove", &staging))?;
    for name in [ObjectKind::Files.folder(), ObjectKind::Manifests.folder(), STAGING] {
        create(&root.join(name))?;
    }
    sync(root)?;
    Ok(StagingDir::new(staging, lock))
}

fn create(folder: &Path) -> Result<(), BackupError> {
    fs::create_dir_all(folder).map_err(BackupError::file("create folder", folder))
}

fn sync(folder: &Path) -> Result<(), BackupError> {
    custos_fsutil::sync_directory(folder).map_err(BackupError::file("sync", folder))
}

fn absent_is_ok(removed: io::Result<()>) -> io::Result<()> {
    removed.or_else(|error| match error.kind() {
        io::ErrorKind::NotFound => Ok(()),
        _ => Err(error),
    })
}

fn list(folder: &Path) -> io::Result<Vec<(String, u64)>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let Ok(name) = entry.file_name().into_string() else { continue };
        match entry.metadata() {
            Ok(metadata) if metadata.is_file() => files.push((name, metadata.len())),
            Ok(_) => {}
            // Removed since it was listed.
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(error) => return Err(error),
        }
    }
    Ok(files)
}

fn read(path: &Path, at: u64, len: usize) -> io::Result<Bytes> {
    let mut file = File::open(path)?;
    file.seek(SeekFrom::Start(at))?;
    let mut bytes = Vec::with_capacity(len);
    file.take(len as u64).read_to_end(&mut bytes)?;
    Ok(bytes.into())
}

/// Runs `work` on a thread for blocking calls.
async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, BackupError> + Send + 'static,
) -> Result<T, BackupError> {
    tokio::task::spawn_blocking(work)
        .await
        .unwrap_or_else(|error| Err(BackupError::Interrupted(error.to_string())))
}
