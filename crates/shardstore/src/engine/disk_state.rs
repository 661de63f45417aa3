use std::sync::{
    Arc,
    atomic::{AtomicBool, AtomicU64, Ordering},
};

use custos_core::Fullness;
use custos_ports::{Quarantined, ShardError, ShardKey};
use parking_lot::{Mutex, RwLock};

use crate::{
    DiskId, Options,
    disk::{Disk, DiskSpace, read_files::ReadFiles},
    extents::{extent_name, fullness::Holdings},
    index::{Index, Tombstone, index_entry::IndexEntry, index_marker, index_store::IndexError},
};

/// State shared by the engine and the readers of one disk.
pub(crate) struct DiskState {
    pub(crate) name: String,
    pub(crate) id: DiskId,
    pub(crate) disk: Arc<dyn Disk>,
    pub(crate) index: Index,
    pub(crate) read_files: ReadFiles,
    pub(crate) options: Options,
    /// Bytes that are preallocated in open extents and not written yet.
    pub(crate) ahead_bytes: AtomicU64,
    /// Bytes of recycled extents.
    pub(crate) recycled_bytes: AtomicU64,
    /// The reason why the disk is out of service. It stays so until it is reopened.
    pub(crate) offline: RwLock<Option<String>>,
    /// A lack of space or resources has failed a write to the index. RocksDB can then reject all
    /// writes until it is reopened.
    pub(crate) is_index_stalled: AtomicBool,
    /// Failed reads, writes and syncs since the disk was opened.
    pub(crate) io_errors: AtomicU64,
    /// Quarantined files, found when the disk was opened. Quarantined blocks are in the index.
    pub(crate) unknown_files: Mutex<Vec<Quarantined>>,
    /// Number of quarantined files and runs of blocks.
    pub(crate) quarantined: AtomicU64,
}

impl DiskState {
    pub(crate) fn new(options: Options, id: DiskId, disk: Arc<dyn Disk>, index: Index) -> Self {
        Self {
            name: format!("{} ({})", options.name, options.dir.display()),
            id,
            disk,
            index,
            read_files: ReadFiles::default(),
            options,
            ahead_bytes: AtomicU64::new(0),
            recycled_bytes: AtomicU64::new(0),
            offline: RwLock::new(None),
            is_index_stalled: AtomicBool::new(false),
            io_errors: AtomicU64::new(0),
            unknown_files: Mutex::default(),
            quarantined: AtomicU64::new(0),
        }
    }

    /// Returns an error if the disk is out of service, and takes it out of service if its directory
    /// was removed or replaced: writes to its open files succeed, but are lost.
    pub(crate) fn check_in_service(&self) -> Result<(), ShardError> {
        self.check_not_offline()?;
        self.disk.check_in_place().map_err(|reason| self.go_offline(reason))
    }

    /// Returns an error if the disk is known to be out of service. Makes no system call.
    pub(crate) fn check_not_offline(&self) -> Result<(), ShardError> {
        self.offline.read().clone().map_or(Ok(()), |reason| Err(self.offline_error(reason)))
    }

    /// Takes the disk out of service, unless it already is. The first reason is kept.
    pub(crate) fn go_offline(&self, reason: String) -> ShardError {
        let mut offline = self.offline.write();
        if offline.is_none() {
            tracing::error!(disk = %self.name, id = %self.id, %reason, "disk out of service");
        }
        let reason = offline.get_or_insert(reason).clone();
        drop(offline);
        self.offline_error(reason)
    }

    fn offline_error(&self, reason: String) -> ShardError {
        ShardError::Offline { store: self.name.clone(), reason }
    }

    pub(crate) fn count_io_error(&self) {
        self.io_errors.fetch_add(1, Ordering::Relaxed);
    }

    pub(crate) fn io_error(
        &self,
        operation: &'static str,
        reason: impl std::fmt::Display,
    ) -> ShardError {
        ShardError::Io { store: self.name.clone(), operation, reason: reason.to_string() }
    }

    /// The error of a request for which the process lacks a resource. It does not count against the
    /// disk.
    pub(crate) fn shortage(&self, error: impl std::fmt::Display) -> ShardError {
        let reason = format!("the server lacks a resource: {error}");
        ShardError::Overloaded { store: self.name.clone(), reason }
    }

    /// Converts an index error. A damaged index takes the disk out of service and is rebuilt when
    /// the disk is reopened.
    pub(crate) fn index_error(&self, error: &IndexError) -> ShardError {
        match error {
            IndexError::Damaged(_) => {}
            IndexError::Shortage(_) => return self.shortage(error),
            IndexError::NoSpace(_) | IndexError::Failed(_) => {
                return self.io_error("index access", error);
            }
        }
        if self.offline.read().is_none()
            && let Err(error) = index_marker::set(&*self.disk, &error.to_string())
        {
            tracing::error!(disk = %self.name, %error, "cannot mark the index as damaged");
        }
        let location = self.disk.locate("index");
        self.go_offline(format!(
            "its index {} is damaged ({error}); reopen the disk to rebuild it",
            location.display()
        ))
    }

    pub(crate) fn entry(&self, key: &ShardKey) -> Result<Option<IndexEntry>, ShardError> {
        self.index.get(key).map_err(|error| self.index_error(&error))
    }

    pub(crate) fn tombstone(&self, key: &ShardKey) -> Result<Option<Tombstone>, ShardError> {
        self.index.tombstone(key).map_err(|error| self.index_error(&error))
    }

    /// Lists at most `limit` quarantined files and blocks.
    pub(crate) fn quarantine(&self, limit: usize) -> Result<Vec<Quarantined>, IndexError> {
        let files = self.unknown_files.lock().clone();
        let blocks = self.index.unknown().map(|unknown| unknown.map(Quarantined::from));
        files.into_iter().map(Ok).chain(blocks).take(limit).collect()
    }

    /// Space on the file system; 0 if it cannot be read.
    pub(crate) fn space(&self) -> DiskSpace {
        self.disk.space().unwrap_or_default()
    }

    /// Space that this disk uses.
    pub(crate) fn holdings(&self) -> Holdings {
        let ahead_bytes = self.ahead_bytes.load(Ordering::Relaxed);
        let recycled_bytes = self.recycled_bytes.load(Ordering::Relaxed);
        Holdings { ahead_bytes, recycled_bytes, ..self.index.holdings() }
    }

    /// How full the disk is. If free space cannot be read, the disk counts as full, because writes
    /// would fail too.
    pub(crate) fn fullness(&self) -> Fullness {
        self.options.fullness(&self.space(), &self.holdings())
    }

    /// Takes the disk out of service because another process removed one of its extents.
    pub(crate) fn lost_extent(&self, number: u64) -> ShardError {
        let path = self.disk.locate(&extent_name(number));
        self.go_offline(format!("its extent {} was removed", path.display()))
    }
}
