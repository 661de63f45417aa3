use std::{
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

use custos_rocksdb::{DB, checkpoint::Checkpoint};
use parking_lot::Mutex;

use super::{
    database::{StateDb, read_mark},
    manifest::Manifest,
};
use crate::{
    dir_lock::DirLock,
    durable::{self, RetirableDir},
    error::StoreError,
    raft_types::{LogId, Snapshot, SnapshotMeta},
    rocks::RocksSetup,
};

const PREFIX: &str = "snap-";

/// A directory with a RocksDB checkpoint of the state and its manifest. A retired directory is
/// deleted when the last clone is dropped.
#[derive(Debug, Clone)]
pub(crate) struct SnapshotDir(Arc<Held>);

#[derive(Debug)]
struct Held {
    dir: RetirableDir,
    _lock: DirLock,
}

impl SnapshotDir {
    fn new(path: PathBuf, lock: DirLock) -> Self {
        Self(Arc::new(Held { dir: RetirableDir::new(path), _lock: lock }))
    }

    pub(crate) fn path(&self) -> &Path {
        self.0.dir.path()
    }

    fn retire(&self) {
        self.0.dir.retire();
    }

    /// A directory whose files the simulation writes.
    #[cfg(test)]
    pub(crate) fn simulated(path: PathBuf, lock: DirLock) -> Self {
        Self::new(path, lock)
    }

    #[cfg(test)]
    pub(crate) fn finish_simulated(&self, meta: &SnapshotMeta) -> Result<(), StoreError> {
        Manifest::describe(meta.clone(), self.path())?.write(self.path())
    }
}

/// The snapshots of this member: the current one, and older ones that are still being read.
///
/// A checkpoint hard-links the table files of the state, so a snapshot of any size costs little
/// more than a flush.
pub(super) struct Snapshots {
    dir: PathBuf,
    setup: Arc<RocksSetup>,
    lock: DirLock,
    current: Mutex<Option<Stored>>,
    drafts: AtomicU64,
}

#[derive(Clone)]
struct Stored {
    meta: SnapshotMeta,
    dir: SnapshotDir,
}

impl Stored {
    fn to_snapshot(&self) -> Snapshot {
        Snapshot { meta: self.meta.clone(), snapshot: Box::new(self.dir.clone()) }
    }
}

impl Snapshots {
    /// Opens the newest complete snapshot in `dir` and deletes the others.
    pub(super) fn open(
        dir: PathBuf,
        setup: Arc<RocksSetup>,
        lock: DirLock,
    ) -> Result<Self, StoreError> {
        durable::create_dir(&dir)?;
        let mut current: Option<Stored> = None;
        for name in durable::file_names(&dir)? {
            let path = dir.join(&name);
            if !name.starts_with(PREFIX) {
                durable::remove_dir(&path)?;
                continue;
            }
            match Manifest::read(&path) {
                Ok(Manifest { meta, .. }) => {
                    let found = Stored { meta, dir: SnapshotDir::new(path, lock.clone()) };
                    let is_older = current
                        .as_ref()
                        .is_some_and(|kept| kept.meta.last_log_id >= found.meta.last_log_id);
                    let other = if is_older { Some(found) } else { current.replace(found) };
                    if let Some(other) = other {
                        other.dir.retire();
                    }
                }
                // The next snapshot is taken from the state, so a damaged one is not needed.
                Err(error) => {
                    tracing::warn!(%error, snapshot = name, "deleting a damaged snapshot");
                    durable::remove_dir(&path)?;
                }
            }
        }
        Ok(Self { dir, setup, lock, current: Mutex::new(current), drafts: AtomicU64::new(0) })
    }

    pub(super) fn current(&self) -> Option<Snapshot> {
        self.current.lock().as_ref().map(Stored::to_snapshot)
    }

    /// Last entry in the current snapshot.
    pub(super) fn last_log_id(&self) -> Option<LogId> {
        self.current.lock().as_ref().and_then(|stored| stored.meta.last_log_id)
    }

    /// Deletes the current snapshot.
    pub(super) fn discard(&self) {
        if let Some(stored) = self.current.lock().take() {
            stored.dir.retire();
        }
    }

    /// Takes a snapshot of the current `state`, and makes it the current snapshot.
    pub(super) fn build(&self, state: &StateDb) -> Result<Snapshot, StoreError> {
        let draft = self.checkpoint(state)?;
        // The checkpoint flushes the state, but also includes a few marks that were written after
        // the flush, from the write-ahead log. A second flush makes the state durable up to them.
        state.db().flush().map_err(StoreError::rocks("flush the state"))?;
        // The state may have changed since, so the marks are read from the checkpoint.
        let mark = read_mark(&self.open_checkpoint(&draft)?)?;
        let meta = SnapshotMeta {
            snapshot_id: name(mark.last_applied),
            last_log_id: mark.last_applied,
            last_membership: mark.membership,
        };
        self.finish(meta, &draft)
    }

    /// Takes a checkpoint of the current `state`. It is deleted when it is dropped.
    pub(super) fn checkpoint(&self, state: &StateDb) -> Result<SnapshotDir, StoreError> {
        let draft = self.draft()?;
        Checkpoint::new(state.db())
            .and_then(|checkpoint| checkpoint.create_checkpoint(draft.path()))
            .map_err(StoreError::rocks("take a checkpoint"))?;
        Ok(draft)
    }

    pub(super) fn open_checkpoint(&self, checkpoint: &SnapshotDir) -> Result<DB, StoreError> {
        self.setup.open_read_only(checkpoint.path())
    }

    /// Creates an empty directory for a snapshot from another member.
    pub(super) fn begin_receiving(&self) -> Result<SnapshotDir, StoreError> {
        let draft = self.draft()?;
        durable::create_dir(draft.path())?;
        Ok(draft)
    }

    /// Makes a copy of the snapshot in `files` the current one.
    pub(super) fn adopt(&self, manifest: &Manifest, files: &SnapshotDir) -> Result<(), StoreError> {
        let draft = self.draft()?;
        durable::link_or_copy_files(files.path(), manifest.file_names(), draft.path())?;
        self.finish(manifest.meta.clone(), &draft).map(drop)
    }

    /// Writes the manifest of a draft and makes it the current snapshot, unless that is newer.
    fn finish(&self, meta: SnapshotMeta, draft: &SnapshotDir) -> Result<Snapshot, StoreError> {
        let mut current = self.current.lock();
        let newest = current.as_ref().filter(|stored| stored.meta.last_log_id >= meta.last_log_id);
        if let Some(newest) = newest {
            return Ok(newest.to_snapshot());
        }
        let manifest = Manifest::describe(meta, draft.path())?;
        for file in manifest.file_names() {
            durable::sync_file(&draft.path().join(file))?;
        }
        manifest.write(draft.path())?;
        let path = self.dir.join(&manifest.meta.snapshot_id);
        durable::remove_dir(&path)?;
        durable::rename(draft.path(), &path)?;
        let dir = SnapshotDir::new(path, self.lock.clone());
        let stored = Stored { meta: manifest.meta, dir };
        if let Some(before) = current.replace(stored.clone()) {
            before.dir.retire();
        }
        Ok(stored.to_snapshot())
    }

    /// Reserves the path of a directory that is deleted when it is dropped.
    pub(super) fn draft(&self) -> Result<SnapshotDir, StoreError> {
        let number = self.drafts.fetch_add(1, Ordering::Relaxed);
        let path = self.dir.join(format!("draft-{number}"));
        durable::remove_dir(&path)?;
        let draft = SnapshotDir::new(path, self.lock.clone());
        draft.retire();
        Ok(draft)
    }
}

/// Returns the directories of the snapshots in `dir`, without the drafts.
pub(crate) fn finished(dir: &Path) -> Result<Vec<PathBuf>, StoreError> {
    let names = if dir.exists() { durable::file_names(dir)? } else { Vec::new() };
    Ok(names.iter().filter(|name| name.starts_with(PREFIX)).map(|name| dir.join(name)).collect())
}

pub(super) fn name(last_applied: Option<LogId>) -> String {
    match last_applied {
        Some(id) => {
            format!("{PREFIX}{:020}-{}-{}", id.index, id.leader_id.term, id.leader_id.node_id)
        }
        None => format!("{PREFIX}empty"),
    }
}
