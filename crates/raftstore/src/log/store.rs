use std::{
    fmt::Debug,
    ops::{Bound, RangeBounds},
    path::Path,
    sync::Arc,
};

use custos_core::LedgerMemberId;
use custos_rocksdb::{DB, Direction, IteratorMode, ReadOptions, SyncMark, Synced, WriteBatch};
use openraft::{
    LogState, OptionalSend, RaftLogReader,
    storage::{LogFlushed, RaftLogStorage},
};
use tokio::task;

use super::{
    keys, sync_mark_path,
    tail::Found,
    worker::{LogDb, LogWriter},
};
use crate::{
    dir_lock::DirLock,
    error::{StoreError, storage_error},
    fault::Fault,
    raft_types::{Entry, LogId, StorageError, StorageIoError, TypeConfig, Vote},
    records, recovery,
    rocks::{RocksSetup, synced_write},
    state_floor::StateFloor,
};

/// Size limit of a limited read. Bounds the messages to a follower that lags far behind.
const READ_BYTES_MAX: usize = 2 << 20;

/// The Raft log, the vote and the marks. Clones read entries concurrently.
#[derive(Clone)]
pub(crate) struct LogStore {
    node: u64,
    log: Arc<LogDb>,
    floor: StateFloor,
    writer: LogWriter,
    fault: Fault,
}

impl LogStore {
    /// Opens the log database in `dir`. Its worker thread ends when the last clone is dropped.
    pub(crate) fn open(
        dir: &Path,
        node: LedgerMemberId,
        setup: &RocksSetup,
        lock: DirLock,
        floor: StateFloor,
        fault: Fault,
    ) -> Result<Self, StoreError> {
        let (db, path) = (setup.open_log(dir)?, sync_mark_path(dir));
        if db.latest_sequence_number() > 0 && Synced::read(&path).is_none() {
            tracing::warn!(
                file = %path.display(),
                "replacing a damaged or missing file, without which a log that was cut short can \
                 look complete; this is normal at the first start after release 0.1.0"
            );
        }
        // RocksDB has synced all that it has recovered.
        let synced = Synced { owner: node.0, sequence: db.latest_sequence_number() };
        let mark = SyncMark::create(path.clone(), synced).map_err(StoreError::io("write", path))?;
        let log = Arc::new(LogDb::new(db, mark, lock));
        let writer = LogWriter::start(Arc::clone(&log), fault.clone())?;
        Ok(Self { node: node.0, log, floor, writer, fault })
    }

    pub(crate) fn database(&self) -> Arc<LogDb> {
        Arc::clone(&self.log)
    }

    /// Returns the last entry and the last purged entry.
    pub(crate) fn state(&self) -> Result<LogState<TypeConfig>, StoreError> {
        let last_purged_log_id = self.log.log_id(keys::PURGED)?;
        let last_entry = read_last_entry(&self.log.db)?;
        // Entries that are still being written are only in the cache.
        let last_entry = self.log.tail.lock().last().or(last_entry);
        Ok(LogState { last_purged_log_id, last_log_id: last_entry.or(last_purged_log_id) })
    }

    fn fail(
        &self,
        build: fn(openraft::AnyError) -> StorageIoError,
    ) -> impl Fn(StoreError) -> StorageError {
        move |error| storage_error(build, &self.fault.raised_by(error))
    }

    /// Reads the entries `start..end`, but stops after `bytes_max` bytes.
    async fn read(
        &self,
        start: u64,
        end: Option<u64>,
        bytes_max: usize,
    ) -> Result<Vec<Entry>, StorageError> {
        let Found { stored_end, entries: newest } =
            self.log.tail.lock().read(start, end, bytes_max);
        if stored_end.is_some_and(|end| end <= start) {
            return Ok(newest);
        }
        let log = Arc::clone(&self.log);
        let read = move || read_entries(&log, start, stored_end, bytes_max);
        let entries = task::spawn_blocking(read).await.unwrap_or_else(|_| {
            Err(StoreError::Stopped { reason: "the runtime is shutting down".to_owned() })
        });
        let mut entries = entries.map_err(self.fail(StorageIoError::read_logs))?;
        // Both parts together could exceed the limit of a limited read.
        if entries.is_empty() || bytes_max == usize::MAX {
            entries.extend(newest);
        }
        Ok(entries)
    }
}

/// Reads the last entry of a log that is not purged.
pub(crate) fn read_last_entry(db: &DB) -> Result<Option<LogId>, StoreError> {
    let from = IteratorMode::From(&keys::entry(u64::MAX), Direction::Reverse);
    let last = db.iterator(from).next().transpose();
    let Some((key, value)) = last.map_err(StoreError::rocks("read the raft log"))? else {
        return Ok(None);
    };
    keys::entry_index(&key)
        .map(|index| Ok(records::decode_entry(index, &value)?.log_id))
        .transpose()
}

fn read_entries(
    log: &LogDb,
    start: u64,
    end: Option<u64>,
    bytes_max: usize,
) -> Result<Vec<Entry>, StoreError> {
    if end.is_some_and(|end| end <= start) {
        return Ok(Vec::new());
    }
    let mut options = ReadOptions::default();
    let upper = end.map_or_else(|| keys::ENTRIES_END.to_vec(), |end| keys::entry(end).to_vec());
    options.set_iterate_upper_bound(upper);
    let first = keys::entry(start);
    let from = IteratorMode::From(&first, Direction::Forward);
    let mut entries: Vec<Entry> = Vec::new();
    let mut bytes = 0;
    for pair in log.db.iterator_opt(from, options) {
        let (key, value) = pair.map_err(StoreError::rocks("read the raft log"))?;
        let index = keys::entry_index(&key)
            .ok_or_else(|| StoreError::damaged("log entry", "its key is of an unknown kind"))?;
        let due = entries.last().map_or(start, |last| last.log_id.index + 1);
        if index != due {
            // Only a purge removes entries, and only from the start of the log.
            let purged = log.log_id(keys::PURGED)?;
            if !entries.is_empty() || purged.is_none_or(|id| id.index + 1 < index) {
                return Err(StoreError::damaged("raft log", format!("entry {due} is missing")));
            }
        }
        entries.push(records::decode_entry(index, &value)?);
        bytes += value.len();
        if bytes >= bytes_max {
            break;
        }
    }
    Ok(entries)
}

fn half_open<RB: RangeBounds<u64>>(range: &RB) -> (u64, Option<u64>) {
    let start = match range.start_bound() {
        Bound::Included(start) => *start,
        Bound::Excluded(start) => start.saturating_add(1),
        Bound::Unbounded => 0,
    };
    let end = match range.end_bound() {
        Bound::Included(end) => end.checked_add(1),
        Bound::Excluded(end) => Some(*end),
        Bound::Unbounded => None,
    };
    (start, end)
}

impl RaftLogReader<TypeConfig> for LogStore {
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> Result<Vec<Entry>, StorageError> {
        let (start, end) = half_open(&range);
        self.read(start, end, usize::MAX).await
    }

    async fn limited_get_log_entries(
        &mut self,
        start: u64,
        end: u64,
    ) -> Result<Vec<Entry>, StorageError> {
        self.read(start, Some(end), READ_BYTES_MAX).await
    }
}

impl RaftLogStorage<TypeConfig> for LogStore {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Result<LogState<TypeConfig>, StorageError> {
        self.state().map_err(self.fail(StorageIoError::read_logs))
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> Result<(), StorageError> {
        let mut batch = WriteBatch::default();
        batch.put(keys::VOTE, records::encode(vote));
        let written = self.writer.write(batch).await;
        written.map_err(self.fail(StorageIoError::write_vote))
    }

    async fn read_vote(&mut self) -> Result<Option<Vote>, StorageError> {
        let bytes = self.log.db.get(keys::VOTE).map_err(StoreError::rocks("read the vote"));
        let vote = bytes
            .and_then(|bytes| bytes.map(|bytes| records::decode("vote", &bytes)).transpose())
            .map_err(self.fail(StorageIoError::read_vote))?;
        // openraft reads the vote only once, when it starts.
        Ok(vote.map(|vote| recovery::vote_after_restart(vote, self.node)))
    }

    async fn save_committed(&mut self, committed: Option<LogId>) -> Result<(), StorageError> {
        self.log.mark_committed(committed);
        Ok(())
    }

    async fn read_committed(&mut self) -> Result<Option<LogId>, StorageError> {
        if let Some(committed) = self.log.unwritten_mark() {
            return Ok(committed);
        }
        self.log.log_id(keys::COMMITTED).map_err(self.fail(StorageIoError::read_logs))
    }

    async fn append<I>(
        &mut self,
        entries: I,
        callback: LogFlushed<TypeConfig>,
    ) -> Result<(), StorageError>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let batch = self.log.cache(entries);
        let end = self.log.tail.lock().last().map_or(0, |last| last.index + 1);
        let written = self.writer.append(batch, end, callback).await;
        written.map_err(self.fail(StorageIoError::write_logs))
    }

    async fn truncate(&mut self, log_id: LogId) -> Result<(), StorageError> {
        self.log.tail.lock().truncate(log_id.index);
        let mut batch = WriteBatch::default();
        batch.delete_range(&keys::entry(log_id.index)[..], keys::ENTRIES_END);
        let written = self.writer.write(batch).await;
        written.map_err(self.fail(StorageIoError::write_logs))
    }

    async fn purge(&mut self, log_id: LogId) -> Result<(), StorageError> {
        // openraft purges only entries that a snapshot includes. Wait until that snapshot is
        // durable, so that the entries are never needed again.
        tokio::select! {
            () = self.floor.reaches(log_id) => {}
            reason = self.fault.wait() => {
                let stopped = StoreError::Stopped { reason: reason.to_string() };
                return Err(self.fail(StorageIoError::write_logs)(stopped));
            }
        }
        self.log.tail.lock().purge(log_id.index);
        let mut batch = WriteBatch::default();
        batch.put(keys::PURGED, records::encode(&log_id));
        batch.delete_range(keys::entry(0), keys::entry(log_id.index + 1));
        let written = self.writer.write(batch).await;
        written.map_err(self.fail(StorageIoError::write_logs))
    }
}

/// Creates the log of a member that was restored from a backup: no entries, and a vote.
///
/// The vote has the term of the last applied entry. The next election has a later term, so new log
/// IDs are greater than those in the state.
pub(crate) fn write_first_vote(
    dir: &Path,
    setup: &RocksSetup,
    vote: &Vote,
) -> Result<(), StoreError> {
    setup
        .open_log(dir)?
        .put_opt(keys::VOTE, records::encode(vote), &synced_write())
        .map_err(StoreError::rocks("write the vote"))
}
