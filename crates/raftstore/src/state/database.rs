use std::{
    collections::{BTreeMap, BTreeSet},
    panic::{AssertUnwindSafe, catch_unwind, resume_unwind},
    path::{Path, PathBuf},
};

use custos_core::{ClusterMap, Epoch, LedgerMemberId, Rejection};
use custos_ledger::{GetClusterMap, KvRead, LedgerQuery, Query, QueryResponse};
use custos_rocksdb::{DB, IteratorMode, ReadOptions, WriteBatch, WriteOptions};
use openraft::EntryPayload;

use super::{keys, overlay::Overlay, read_cache::ReadCache, view::StateView};
use crate::{
    dir_lock::DirLock,
    durable::RetirableDir,
    error::StoreError,
    raft_types::{Entry, GroupNode, LogId, Membership, Replies, StoredMembership},
    records,
    rocks::{RocksSetup, synced_write},
};

/// How far a state has been applied.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Mark {
    pub(crate) last_applied: Option<LogId>,
    pub(super) membership: StoredMembership,
}

/// The database of one generation of the state. A retired one is deleted after its last reader.
pub(crate) struct StateDb {
    // The order matters: close the database, delete its directory, release the lock.
    db: DB,
    /// Used by `apply` only.
    cache: ReadCache,
    dir: RetirableDir,
    _lock: DirLock,
}

impl StateDb {
    pub(crate) fn open(
        path: PathBuf,
        setup: &RocksSetup,
        lock: DirLock,
    ) -> Result<Self, StoreError> {
        let db = setup.open_state(&path)?;
        Ok(Self { db, cache: ReadCache::default(), dir: RetirableDir::new(path), _lock: lock })
    }

    pub(crate) fn db(&self) -> &DB {
        &self.db
    }

    pub(super) fn path(&self) -> &Path {
        self.dir.path()
    }

    pub(super) fn retire(&self) {
        self.dir.retire();
    }

    /// Undoes [`retire`](Self::retire).
    pub(super) fn keep(&self) {
        self.dir.keep();
    }

    pub(super) fn mark(&self) -> Result<Mark, StoreError> {
        read_mark(&self.db)
    }

    /// Returns the last entry of the snapshot that this state was installed from.
    pub(super) fn installed(&self) -> Result<Option<LogId>, StoreError> {
        read_installed(&self.db)
    }

    /// Records the last entry of the snapshot that this state is installed from.
    pub(super) fn set_installed(&self, last_applied: Option<LogId>) -> Result<(), StoreError> {
        let written = match last_applied {
            Some(id) => self.db.put_opt(keys::INSTALLED, records::encode(&id), &synced_write()),
            None => self.db.delete_opt(keys::INSTALLED, &synced_write()),
        };
        written.map_err(StoreError::rocks("write the state"))
    }

    /// Makes `node` the only member. The state counts as installed from a snapshot, because no log
    /// reaches back to it.
    pub(crate) fn give_to(
        &self,
        node: LedgerMemberId,
        last_applied: LogId,
    ) -> Result<(), StoreError> {
        let nodes = BTreeMap::from([(node.0, GroupNode::default())]);
        let alone = Membership::new(vec![BTreeSet::from([node.0])], nodes);
        let membership = StoredMembership::new(*self.mark()?.membership.log_id(), alone);
        self.db
            .put_opt(keys::MEMBERSHIP, records::encode(&membership), &synced_write())
            .map_err(StoreError::rocks("write the state"))?;
        self.set_installed(Some(last_applied))?;
        self.db.flush().map_err(StoreError::rocks("flush the state"))
    }

    /// Applies a committed entry. Its effects and the new mark are one atomic write.
    ///
    /// The write bypasses the write-ahead log. After a crash, the entry is applied again from the
    /// Raft log, which is kept until a snapshot has flushed the state.
    pub(super) fn apply(&self, entry: Entry) -> Result<Replies, StoreError> {
        let mut batch = WriteBatch::default();
        batch.put(keys::LAST_APPLIED, records::encode(&entry.log_id));
        let replies = match entry.payload {
            EntryPayload::Blank => Vec::new(),
            EntryPayload::Membership(membership) => {
                let stored = StoredMembership::new(Some(entry.log_id), membership);
                batch.put(keys::MEMBERSHIP, records::encode(&stored));
                Vec::new()
            }
            EntryPayload::Normal(encoded) => {
                let commands = encoded
                    .decode()
                    .map_err(|error| StoreError::damaged("command batch", error.to_string()))?;
                let mut overlay = Overlay::new(&self.db, &self.cache);
                // A failed read looks like a missing value, on which the ledger can panic. The
                // error of the read tells whether the fault passes.
                let replies = catch_unwind(AssertUnwindSafe(|| {
                    commands
                        .envelopes
                        .iter()
                        .map(|envelope| {
                            custos_ledger::apply(&mut overlay, envelope, commands.stamped)
                        })
                        .collect()
                }));
                overlay.finish(&mut batch)?;
                replies.unwrap_or_else(|panic| resume_unwind(panic))
            }
        };
        let mut options = WriteOptions::default();
        options.disable_wal(true);
        self.db.write_opt(batch, &options).map_err(StoreError::rocks("write the state"))?;
        Ok(Replies(replies))
    }

    pub(crate) fn query(
        &self,
        query: &Query,
    ) -> Result<Result<QueryResponse, Rejection>, StoreError> {
        self.with_snapshot(|kv| custos_ledger::query(&kv, query))
    }

    pub(super) fn with_snapshot<T>(
        &self,
        read: impl FnOnce(&dyn KvRead) -> T,
    ) -> Result<T, StoreError> {
        let view = StateView::new(&self.db);
        let result = catch_unwind(AssertUnwindSafe(|| read(&view)));
        view.finish()?;
        Ok(result.unwrap_or_else(|panic| resume_unwind(panic)))
    }

    pub(super) fn cluster_map(&self) -> Result<ClusterMap, StoreError> {
        let response = self.query(&GetClusterMap { newer_than: Epoch(0) }.into_query())?;
        Ok(match response {
            Ok(QueryResponse::ClusterMap(Some(map))) => *map,
            _ => ClusterMap::default(),
        })
    }

    /// Checks that `later` keeps the evidence, the records and the custody log of this state.
    pub(super) fn check_successor(&self, later: &Self) -> Result<(), StoreError> {
        let (own, later) = (StateView::new(&self.db), StateView::new(&later.db));
        let checked = custos_ledger::check_successor(&own, &later);
        own.finish()?;
        later.finish()?;
        checked.map_err(|error| {
            let reason = format!("it does not continue the state of this member: {error}");
            StoreError::damaged("snapshot", reason)
        })
    }

    /// Reads all pairs, so that RocksDB verifies the checksum of every block.
    pub(crate) fn read_through(&self) -> Result<(), StoreError> {
        let mut options = ReadOptions::default();
        options.fill_cache(false);
        for pair in self.db.iterator_opt(IteratorMode::Start, options) {
            pair.map_err(StoreError::rocks("verify a snapshot"))?;
        }
        Ok(())
    }
}

/// Reads the last entry of the snapshot that a state was installed from.
pub(crate) fn read_installed(db: &DB) -> Result<Option<LogId>, StoreError> {
    let bytes = db.get(keys::INSTALLED).map_err(StoreError::rocks("read the state"))?;
    bytes.map(|bytes| records::decode("log ID", &bytes)).transpose()
}

/// Reads the mark of a state database or a snapshot.
pub(crate) fn read_mark(db: &DB) -> Result<Mark, StoreError> {
    // A RocksDB snapshot, so that position and membership are consistent.
    let snapshot = db.snapshot();
    let get = |key: &[u8]| snapshot.get(key).map_err(StoreError::rocks("read the state"));
    let last_applied =
        get(keys::LAST_APPLIED)?.map(|bytes| records::decode("log ID", &bytes)).transpose()?;
    let membership = get(keys::MEMBERSHIP)?
        .map(|bytes| records::decode("membership", &bytes))
        .transpose()?
        .unwrap_or_default();
    Ok(Mark { last_applied, membership })
}
