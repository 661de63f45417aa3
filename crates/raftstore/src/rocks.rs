//! RocksDB options: little memory, LZ4, and verification of all checksums.

use std::path::Path;

use custos_rocksdb::{
    BlockBasedIndexType, BlockBasedOptions, Cache, DB, DBCompressionType, DBRecoveryMode, LogLevel,
    LruCacheOptions, Options as RocksOptions, WriteOptions,
};

use crate::error::StoreError;

/// Block cache that the log and the state share.
const BLOCK_CACHE_BYTES: usize = 32 << 20;
/// Divides the cache into 4 shards, each with its own lock. By default there would be 64 shards of
/// 0.5 MiB. A block larger than a shard is not cached, and would be read again for every key.
const BLOCK_CACHE_SHARD_BITS: i32 = 2;
/// Write buffer of the log.
const LOG_BUFFER_BYTES: usize = 8 << 20;
/// Write buffer of the state. A few of its keys change with every command, and the others are
/// random, so larger tables mean less writing and merging.
const STATE_BUFFER_BYTES: usize = 16 << 20;
/// Write buffers per database: one is filled while the other is written.
const BUFFERS_MAX: i32 = 2;
/// Share of a write buffer that its Bloom filter uses. Most keys that the ledger looks up do not
/// exist.
const BUFFER_FILTER_PART: f64 = 0.02;
/// Many kinds of keys ascend, such as those of the custody log. The first two bytes name the kind,
/// and the write buffer searches for the place of a key from the last one of its kind.
const INSERT_HINTS: &str = "memtable_insert_with_hint_prefix_extractor=capped:2";
/// Tables are synced in portions of this size, so that an fsync of the log does not wait for a
/// whole table.
const BYTES_PER_SYNC: u64 = 1 << 20;
/// Open table files per database.
const OPEN_FILES_MAX: i32 = 256;

/// Options and block cache that both databases of a raftstore share.
pub(crate) struct RocksSetup {
    cache: Cache,
}

impl RocksSetup {
    pub(crate) fn new() -> Self {
        let mut options = LruCacheOptions::default();
        options.set_capacity(BLOCK_CACHE_BYTES);
        options.set_num_shard_bits(BLOCK_CACHE_SHARD_BITS);
        Self { cache: Cache::new_lru_cache_opts(&options) }
    }

    /// Opens the log, or creates it.
    pub(crate) fn open_log(&self, path: &Path) -> Result<DB, StoreError> {
        let mut options = self.options();
        options.create_if_missing(true);
        options.set_write_buffer_size(LOG_BUFFER_BYTES);
        // Entries are purged soon.
        options.set_compression_type(DBCompressionType::None);
        DB::open(&options, path).map_err(StoreError::rocks("open database"))
    }

    /// Opens a state, or creates it.
    pub(crate) fn open_state(&self, path: &Path) -> Result<DB, StoreError> {
        let mut options = self.options();
        options = options
            .get_options_from_string(INSERT_HINTS)
            .map_err(StoreError::rocks("open database"))?;
        options.create_if_missing(true);
        options.set_write_buffer_size(STATE_BUFFER_BYTES);
        options.set_memtable_prefix_bloom_ratio(BUFFER_FILTER_PART);
        options.set_memtable_whole_key_filtering(true);
        // Tables of the first level are merged soon.
        options.set_compression_per_level(&[DBCompressionType::None, DBCompressionType::Lz4]);
        DB::open(&options, path).map_err(StoreError::rocks("open database"))
    }

    /// Opens a snapshot.
    pub(crate) fn open_read_only(&self, path: &Path) -> Result<DB, StoreError> {
        DB::open_for_read_only(&self.options(), path, false)
            .map_err(StoreError::rocks("open snapshot"))
    }

    pub(crate) fn options(&self) -> RocksOptions {
        let mut tables = BlockBasedOptions::default();
        tables.set_block_cache(&self.cache);
        tables.set_bloom_filter(10.0, false);
        // The filter of one table has nearly 1 MiB. Partitions keep the parts in use cached,
        // however large the ledger is.
        tables.set_partition_filters(true);
        tables.set_index_type(BlockBasedIndexType::TwoLevelIndexSearch);
        tables.set_pin_top_level_index_and_filter(true);
        tables.set_cache_index_and_filter_blocks(true);
        tables.set_pin_l0_filter_and_index_blocks_in_cache(true);

        let mut options = RocksOptions::default();
        options.set_block_based_table_factory(&tables);
        options.set_compression_type(DBCompressionType::Lz4);
        options.set_max_write_buffer_number(BUFFERS_MAX);
        options.set_bytes_per_sync(BYTES_PER_SYNC);
        options.set_max_open_files(OPEN_FILES_MAX);
        // RocksDB aborts the process if it cannot start a further thread.
        options.set_max_file_opening_threads(1);
        options.set_max_background_jobs(2);
        options.set_paranoid_checks(true);
        // A crash can cut off the last record, which was then not synced. This mode also drops
        // everything after a damaged record, so `damage` checks the files first.
        options.set_wal_recovery_mode(DBRecoveryMode::PointInTime);
        options.set_keep_log_file_num(4);
        options.set_max_log_file_size(1 << 20);
        options.set_log_level(LogLevel::Warn);
        options
    }
}

/// Options of a write that is synced before it returns.
pub(crate) fn synced_write() -> WriteOptions {
    let mut options = WriteOptions::default();
    options.set_sync(true);
    options
}
