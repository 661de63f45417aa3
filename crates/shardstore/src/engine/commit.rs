//! The plan of one group commit, which is complete before the first byte is written.

use std::collections::{BTreeMap, HashMap};

use bytes::Bytes;
use custos_ports::{ShardError, ShardKey};

use crate::{
    engine::operation::CheckedShard,
    format::record::Location,
    index::{IndexChange, index_entry::IndexEntry},
};

/// A record and its reserved location.
pub(crate) struct PlannedRecord {
    pub(crate) location: Location,
    pub(crate) sequence: u64,
    pub(crate) head: Vec<u8>,
    pub(crate) payload: Bytes,
    pub(crate) change: IndexChange,
}

/// The latest record of a key within this commit, by index into [`CommitPlan::records`].
#[derive(Debug, Clone, Copy)]
pub(crate) enum Latest {
    Written(usize),
    Ended(usize),
}

/// How the outcome of an operation is determined.
pub(crate) enum Fate {
    Decided(Result<(), ShardError>),
    /// The operation succeeds when these records are durable.
    WithRecords(Vec<usize>),
    /// The operation fails with `error` if this record becomes durable, otherwise with the error of
    /// the record.
    RejectedBy {
        record: usize,
        error: ShardError,
    },
}

/// The records of one group commit, and the operations that wait for them.
#[derive(Default)]
pub(crate) struct CommitPlan {
    pub(crate) records: Vec<PlannedRecord>,
    fates: Vec<Fate>,
    latest: HashMap<ShardKey, Latest>,
}

impl CommitPlan {
    pub(crate) fn latest(&self, key: &ShardKey) -> Option<Latest> {
        self.latest.get(key).copied()
    }

    /// The future index entry of a planned shard record.
    pub(crate) fn planned_entry(&self, record: usize) -> Option<&IndexEntry> {
        match &self.records[record].change {
            IndexChange::Put { entry, .. } => Some(entry),
            IndexChange::Remove { .. } => None,
        }
    }

    /// Whether a planned record has the same header and payload as `shard`.
    pub(crate) fn is_same(&self, record: usize, shard: &CheckedShard) -> bool {
        let header = self.planned_entry(record).map(|entry| &entry.header);
        header == Some(&shard.write.header) && self.records[record].payload == shard.write.payload
    }

    pub(crate) fn add_record(&mut self, record: PlannedRecord) -> usize {
        let index = self.records.len();
        match &record.change {
            IndexChange::Put { key, .. } => self.latest.insert(*key, Latest::Written(index)),
            IndexChange::Remove { key, .. } => self.latest.insert(*key, Latest::Ended(index)),
        };
        self.records.push(record);
        index
    }

    /// Adds the fate of the next operation, in the order of the operations.
    pub(crate) fn add_fate(&mut self, fate: Fate) {
        self.fates.push(fate);
    }

    /// Record indices by extent, in write order.
    pub(crate) fn by_extent(&self) -> BTreeMap<u64, Vec<usize>> {
        let mut extents: BTreeMap<u64, Vec<usize>> = BTreeMap::new();
        for (index, record) in self.records.iter().enumerate() {
            extents.entry(record.location.extent).or_default().push(index);
        }
        extents
    }

    /// The outcome of each operation. `failed` returns the error of an extent whose records were
    /// not written.
    pub(crate) fn outcomes(
        self,
        failed: impl Fn(u64) -> Option<ShardError>,
    ) -> Vec<Result<(), ShardError>> {
        let records = self.records;
        let outcome = |fate| match fate {
            Fate::Decided(outcome) => outcome,
            Fate::RejectedBy { record, error } => {
                Err(failed(records[record].location.extent).unwrap_or(error))
            }
            Fate::WithRecords(indices) => {
                let failures = indices.iter().map(|index: &usize| records[*index].location.extent);
                failures.filter_map(&failed).next().map_or(Ok(()), Err)
            }
        };
        self.fates.into_iter().map(outcome).collect()
    }
}
