use std::{io, sync::Arc, thread};

use custos_rocksdb::{DB, SyncMark, WriteBatch};
use openraft::storage::LogFlushed;
use parking_lot::Mutex;
use tokio::sync::{mpsc, oneshot};

use super::{keys, tail::Tail};
use crate::{
    dir_lock::DirLock,
    error::StoreError,
    fault::Fault,
    raft_types::{Entry, LogId, TypeConfig},
    records,
};

/// Queued writes. Raft has only a few in flight.
const QUEUE_ITEMS_MAX: usize = 64;

/// The log's database. The lock on the directory is released after the database is closed.
pub(crate) struct LogDb {
    pub(crate) db: DB,
    pub(crate) mark: SyncMark,
    pub(super) tail: Mutex<Tail>,
    /// Commit mark that is not written yet.
    unwritten_mark: Mutex<Option<Option<LogId>>>,
    _lock: DirLock,
}

impl LogDb {
    pub(super) fn new(db: DB, mark: SyncMark, lock: DirLock) -> Self {
        Self { db, mark, tail: Mutex::default(), unwritten_mark: Mutex::default(), _lock: lock }
    }

    /// Reads a mark that holds a log ID.
    pub(super) fn log_id(&self, key: &[u8]) -> Result<Option<LogId>, StoreError> {
        read_log_id(&self.db, key)
    }

    /// Writes the mark together with the next write. Losing it in a crash is harmless: Raft finds
    /// out again which entries are committed.
    pub(super) fn mark_committed(&self, committed: Option<LogId>) {
        *self.unwritten_mark.lock() = Some(committed);
    }

    pub(super) fn unwritten_mark(&self) -> Option<Option<LogId>> {
        *self.unwritten_mark.lock()
    }

    /// Caches the entries, and returns the batch that writes them.
    pub(super) fn cache(&self, entries: impl IntoIterator<Item = Entry>) -> WriteBatch {
        let mut tail = self.tail.lock();
        let mut batch = WriteBatch::default();
        for entry in entries {
            batch.put(keys::entry(entry.log_id.index), records::encode(&entry));
            tail.push(entry);
        }
        batch
    }
}

fn read_log_id(db: &DB, key: &[u8]) -> Result<Option<LogId>, StoreError> {
    let bytes = db.get(key).map_err(StoreError::rocks("read the raft log"))?;
    bytes.map(|bytes| records::decode("log ID", &bytes)).transpose()
}

/// Reads the last purged entry of a log.
pub(crate) fn read_purged(db: &DB) -> Result<Option<LogId>, StoreError> {
    read_log_id(db, keys::PURGED)
}

struct Write {
    batch: WriteBatch,
    done: Done,
}

/// Whom to notify when a write and all earlier ones are synced.
enum Done {
    /// Notifies Raft, and marks the cached entries before this index as written.
    Entries(u64, LogFlushed<TypeConfig>),
    Other(oneshot::Sender<Result<(), StoreError>>),
}

/// Sends writes to the worker thread. Dropping the last clone waits for the thread, because a
/// process that exits while a thread closes RocksDB aborts.
#[derive(Clone)]
pub(super) struct LogWriter {
    running: Arc<Running>,
    fault: Fault,
}

struct Running {
    queue: Option<mpsc::Sender<Write>>,
    worker: Option<thread::JoinHandle<()>>,
}

impl Drop for Running {
    fn drop(&mut self) {
        drop(self.queue.take());
        if let Some(worker) = self.worker.take()
            && worker.thread().id() != thread::current().id()
        {
            // A panic has already raised the fault.
            let _ended = worker.join();
        }
    }
}

impl LogWriter {
    pub(super) fn start(log: Arc<LogDb>, fault: Fault) -> Result<Self, StoreError> {
        let (queue, writes) = mpsc::channel(QUEUE_ITEMS_MAX);
        let worker = Worker { log, writes, fault: fault.clone() };
        let thread = thread::Builder::new()
            .name("raft-log".to_owned())
            .spawn(move || worker.run())
            .map_err(StoreError::io("start thread", "raft-log"))?;
        let running = Running { queue: Some(queue), worker: Some(thread) };
        Ok(Self { running: Arc::new(running), fault })
    }

    /// Writes `batch` after all earlier writes, and waits until it is synced.
    pub(super) async fn write(&self, batch: WriteBatch) -> Result<(), StoreError> {
        let (done, result) = oneshot::channel();
        self.send(Write { batch, done: Done::Other(done) }).await?;
        result.await.map_err(|_| self.stopped())?
    }

    /// Writes the cached entries before `end`, and notifies `flushed` when they are synced.
    pub(super) async fn append(
        &self,
        batch: WriteBatch,
        end: u64,
        flushed: LogFlushed<TypeConfig>,
    ) -> Result<(), StoreError> {
        self.send(Write { batch, done: Done::Entries(end, flushed) }).await
    }

    async fn send(&self, write: Write) -> Result<(), StoreError> {
        let queue = self.running.queue.as_ref().expect("taken only when dropped");
        queue.send(write).await.map_err(|_| self.stopped())
    }

    fn stopped(&self) -> StoreError {
        // The worker ends before its writers only if it panics.
        self.fault.raise("the log worker has ended");
        StoreError::Stopped { reason: "the log worker has ended".to_owned() }
    }
}

struct Worker {
    log: Arc<LogDb>,
    writes: mpsc::Receiver<Write>,
    fault: Fault,
}

impl Worker {
    /// Raft waits for each write before the next one, and an entry is a batch of commands already.
    fn run(mut self) {
        while let Some(Write { batch, done }) = self.writes.blocking_recv() {
            let result = self.commit(batch).map_err(|error| self.fault.raised_by(error));
            self.notify(done, result.err().map(|error| error.to_string()));
        }
        let mark = &self.log.mark;
        let sync_mark = |()| mark.sync().map_err(StoreError::io("sync", mark.path()));
        if let Err(error) = self.commit(WriteBatch::default()).and_then(sync_mark) {
            tracing::warn!(%error, "cannot write the last marks; Raft will find them again");
        }
    }

    /// Each sync covers exactly one record of the write-ahead log. So a power failure can tear only
    /// the last record, and an invalid one before it is damage.
    fn commit(&self, mut batch: WriteBatch) -> Result<(), StoreError> {
        self.fault.check_store()?;
        let LogDb { db, mark, unwritten_mark, .. } = &*self.log;
        match unwritten_mark.lock().take() {
            Some(Some(id)) => batch.put(keys::COMMITTED, records::encode(&id)),
            Some(None) => batch.delete(keys::COMMITTED),
            None if batch.is_empty() => return Ok(()),
            None => {}
        }
        db.write(batch).map_err(StoreError::rocks("write the raft log"))?;
        db.flush_wal(true).map_err(StoreError::rocks("sync the raft log"))?;
        mark.advance(db.latest_sequence_number()).map_err(StoreError::io("write", mark.path()))
    }

    fn notify(&self, done: Done, failure: Option<String>) {
        match done {
            Done::Entries(end, flushed) => {
                if failure.is_none() {
                    self.log.tail.lock().written(end);
                }
                flushed.log_io_completed(failure.map_or(Ok(()), |it| Err(io::Error::other(it))));
            }
            // Raft does not wait if it is shutting down.
            Done::Other(done) => {
                let result = failure.map(|reason| StoreError::Stopped { reason });
                let _ = done.send(result.map_or(Ok(()), Err));
            }
        }
    }
}
