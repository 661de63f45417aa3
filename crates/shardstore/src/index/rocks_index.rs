use std::{io, path::PathBuf};

use custos_ports::Fault;
use custos_rocksdb::{
    BlockBasedOptions, Cache, DB, DBCompressionType, Direction, ErrorKind, InspectError,
    Inspection, IteratorMode, LogLevel, ReadOptions, SyncMark, Synced, WriteBatch,
};

use crate::index::index_store::{IndexBatch, IndexError, IndexMedium, IndexPair, IndexStore};

/// Says how far the index was flushed. An index that ends before that is damaged: it can name
/// extents that no longer exist.
const SYNC_MARK_FILE: &str = "SYNCED";

/// A RocksDB index in a directory.
#[derive(Debug)]
pub(crate) struct RocksIndexDirectory {
    pub(crate) dir: PathBuf,
    pub(crate) cache_bytes: usize,
}

impl RocksIndexDirectory {
    fn open_db(&self) -> Result<Box<dyn IndexStore>, IndexError> {
        let db = DB::open(&options(self.cache_bytes), &self.dir)?;
        let synced = Synced { owner: 0, sequence: db.latest_sequence_number() };
        let mark = SyncMark::create(self.dir.join(SYNC_MARK_FILE), synced).map_err(mark_error)?;
        Ok(Box::new(RocksIndex { db, mark: Some(mark) }))
    }

    /// Opens the index, if it exists, without changing a file. Writes to it fail.
    pub(crate) fn open_read_only(&self) -> Result<Option<Box<dyn IndexStore>>, IndexError> {
        if !self.dir.exists() {
            return Ok(None);
        }
        self.check_log()?;
        let mut options = options(self.cache_bytes);
        options.create_if_missing(false);
        let db = DB::open_for_read_only(&options, &self.dir, false)?;
        Ok(Some(Box::new(RocksIndex { db, mark: None })))
    }

    fn check_log(&self) -> Result<(), IndexError> {
        let synced = Synced::read(&self.dir.join(SYNC_MARK_FILE)).map_or(0, |it| it.sequence);
        match Inspection::check_log(&self.dir, options(self.cache_bytes), synced) {
            Ok(None) => {}
            Ok(Some(tail)) => tracing::warn!(
                file = %tail.file.display(), offset = tail.offset, bytes = tail.bytes,
                "the log of the index {}; reading the rest from the extents",
                if tail.later_records == 0 { "has an incomplete last record" } else { "is damaged" }
            ),
            Err(InspectError::Failed(reason)) => return Err(failure(reason)),
            Err(damage) => return Err(IndexError::Damaged(damage.to_string())),
        }
        Ok(())
    }
}

fn mark_error(error: io::Error) -> IndexError {
    failure(format!("cannot write {SYNC_MARK_FILE}: {error}"))
}

/// RocksDB has the cause of an error only in its message.
fn failure(reason: String) -> IndexError {
    match Fault::of_message(&reason) {
        Fault::Space => IndexError::NoSpace(reason),
        Fault::Process => IndexError::Shortage(reason),
        Fault::ReadOnly | Fault::Device => IndexError::Failed(reason),
    }
}

impl IndexMedium for RocksIndexDirectory {
    fn open(&self) -> Result<Option<Box<dyn IndexStore>>, IndexError> {
        if !self.dir.exists() {
            return Ok(None);
        }
        self.check_log()?;
        self.open_db().map(Some)
    }

    fn make(&self) -> Result<Box<dyn IndexStore>, IndexError> {
        if let Err(error) = std::fs::remove_dir_all(&self.dir)
            && error.kind() != std::io::ErrorKind::NotFound
        {
            return Err(IndexError::Failed(format!("cannot remove the old index: {error}")));
        }
        self.open_db()
    }
}

/// Its write-ahead log is not synced, so a crash can lose the latest batches.
struct RocksIndex {
    db: DB,
    /// `None` if the index is open for reading only.
    mark: Option<SyncMark>,
}

impl From<custos_rocksdb::Error> for IndexError {
    fn from(error: custos_rocksdb::Error) -> Self {
        let kind = error.kind();
        match failure(error.into_string()) {
            Self::Failed(reason) if kind == ErrorKind::Corruption => Self::Damaged(reason),
            other => other,
        }
    }
}

impl IndexStore for RocksIndex {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, IndexError> {
        Ok(self.db.get(key)?)
    }

    fn scan<'a>(
        &'a self,
        start: &[u8],
    ) -> Box<dyn Iterator<Item = Result<IndexPair, IndexError>> + 'a> {
        let mode = IteratorMode::From(start, Direction::Forward);
        let pairs = self.db.iterator_opt(mode, ReadOptions::default());
        Box::new(pairs.map(|pair| pair.map_err(IndexError::from)))
    }

    fn write(&self, batch: IndexBatch) -> Result<(), IndexError> {
        let mut changes = WriteBatch::default();
        for (key, value) in batch {
            match value {
                Some(value) => changes.put(key, value),
                None => changes.delete(key),
            }
        }
        Ok(self.db.write(changes)?)
    }

    fn flush(&self) -> Result<(), IndexError> {
        let sequence = self.db.latest_sequence_number();
        self.db.flush()?;
        self.mark.iter().try_for_each(|mark| mark.advance(sequence)).map_err(mark_error)
    }
}

/// Uses small buffers, because a node has one index per disk.
fn options(cache_bytes: usize) -> custos_rocksdb::Options {
    let mut table = BlockBasedOptions::default();
    table.set_block_cache(&Cache::new_lru_cache(cache_bytes));
    table.set_bloom_filter(10.0, false);
    let mut options = custos_rocksdb::Options::default();
    options.create_if_missing(true);
    options.set_block_based_table_factory(&table);
    options.set_compression_type(DBCompressionType::Lz4);
    options.set_write_buffer_size(4 << 20);
    // Each write looks for its key three times, and almost never finds it.
    options.set_memtable_whole_key_filtering(true);
    options.set_memtable_prefix_bloom_ratio(0.02);
    options.set_max_write_buffer_number(2);
    options.set_max_total_wal_size(16 << 20);
    options.set_max_open_files(64);
    options.set_keep_log_file_num(2);
    options.set_max_log_file_size(1 << 20);
    options.set_log_level(LogLevel::Warn);
    options
}
