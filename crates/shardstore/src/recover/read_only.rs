//! Opens a disk that cannot be written. What recovery adds to its index stays in memory.

use std::{collections::BTreeMap, iter, ops::Bound, sync::Arc};

use parking_lot::RwLock;

use crate::{
    DiskId, Options, ScanReport,
    disk::Disk,
    engine::disk_state::DiskState,
    index::{
        Index, index_marker,
        index_store::{IndexBatch, IndexError, IndexMedium, IndexPair, IndexStore},
        rocks_index::RocksIndexDirectory,
    },
    limits::MEMORY_INDEX_BYTES_MAX,
    recover::{RecoverError, recover},
};

/// Scans the extents that the stored index does not cover, or all if that index is unusable.
pub(crate) fn open(
    options: &Options,
    id: DiskId,
    disk: Arc<dyn Disk>,
    stored: &RocksIndexDirectory,
) -> Result<(Arc<DiskState>, ScanReport), RecoverError> {
    let medium = ReadOnlyMedium(stored);
    let recover_with = |index| {
        let state = DiskState::new(options.clone(), id, disk.clone(), index);
        let report = recover(&state)?.report;
        Ok((Arc::new(state), report))
    };
    if index_marker::reason(&*disk)?.is_none() {
        match recover_with(Index::open(&medium, id)?) {
            Err(RecoverError::Index(IndexError::Damaged(_))) => {}
            opened => return opened,
        }
    }
    recover_with(Index::make(&medium, id)?)
}

#[derive(Debug)]
struct ReadOnlyMedium<'a>(&'a RocksIndexDirectory);

impl IndexMedium for ReadOnlyMedium<'_> {
    fn open(&self) -> Result<Option<Box<dyn IndexStore>>, IndexError> {
        Ok(Some(Box::new(Overlay { stored: self.0.open_read_only()?, ..Overlay::default() })))
    }

    fn make(&self) -> Result<Box<dyn IndexStore>, IndexError> {
        Ok(Box::new(Overlay::default()))
    }
}

/// Changes in memory over an index that is only read.
#[derive(Default)]
struct Overlay {
    stored: Option<Box<dyn IndexStore>>,
    changes: RwLock<Changes>,
}

#[derive(Default)]
struct Changes {
    /// `None` hides a stored key.
    values: BTreeMap<Vec<u8>, Option<Vec<u8>>>,
    bytes: usize,
}

impl Overlay {
    fn first_change(&self, from: Bound<&[u8]>) -> Option<IndexPair> {
        let changes = self.changes.read();
        let mut later = changes.values.range::<[u8], _>((from, Bound::Unbounded));
        later.find_map(|(key, value)| Some((key[..].into(), value.as_deref()?.into())))
    }
}

impl IndexStore for Overlay {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, IndexError> {
        match (self.changes.read().values.get(key), &self.stored) {
            (Some(value), _) => Ok(value.clone()),
            (None, Some(stored)) => stored.get(key),
            (None, None) => Ok(None),
        }
    }

    fn scan<'a>(
        &'a self,
        start: &[u8],
    ) -> Box<dyn Iterator<Item = Result<IndexPair, IndexError>> + 'a> {
        let is_changed =
            move |(key, _): &IndexPair| self.changes.read().values.contains_key(&key[..]);
        let stored = self.stored.as_ref().map(|it| it.scan(start)).into_iter().flatten();
        let mut stored = stored.filter(move |pair| !pair.as_ref().is_ok_and(is_changed)).peekable();
        let first = self.first_change(Bound::Included(start));
        let mut changed =
            iter::successors(first, |(key, _)| self.first_change(Bound::Excluded(key))).peekable();
        Box::new(iter::from_fn(move || match (stored.peek(), changed.peek()) {
            (Some(Ok(old)), Some(new)) if new.0 < old.0 => changed.next().map(Ok),
            (Some(_), _) => stored.next(),
            (None, _) => changed.next().map(Ok),
        }))
    }

    fn write(&self, batch: IndexBatch) -> Result<(), IndexError> {
        let mut changes = self.changes.write();
        let sizes = batch.iter().map(|(key, value)| key.len() + value.as_ref().map_or(0, Vec::len));
        changes.bytes += sizes.sum::<usize>();
        if changes.bytes > MEMORY_INDEX_BYTES_MAX {
            let reason = "it is too large to be rebuilt in memory; make the disk writable";
            return Err(IndexError::Failed(reason.to_owned()));
        }
        changes.values.extend(batch);
        Ok(())
    }

    fn flush(&self) -> Result<(), IndexError> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn changes_add_replace_and_hide_stored_pairs() {
        let batch = |pairs: &[(u8, Option<u8>)]| {
            pairs.iter().map(|(key, value)| (vec![*key], value.map(|it| vec![it]))).collect()
        };
        let dir = tempfile::tempdir().expect("tempdir");
        let stored = RocksIndexDirectory { dir: dir.path().join("index"), cache_bytes: 1 << 20 };
        let old = batch(&[(1, Some(0)), (3, Some(0)), (4, Some(0)), (6, Some(0))]);
        stored.make().expect("made").write(old).expect("written");
        let index = ReadOnlyMedium(&stored).open().expect("opened").expect("exists");
        index.write(batch(&[(2, Some(1)), (3, None), (4, Some(1)), (7, Some(1))])).expect("kept");
        let pairs = index.scan(&[2]).map(|it| it.expect("read")).map(|it| (it.0[0], it.1[0]));
        assert_eq!(pairs.collect::<Vec<_>>(), [(2, 1), (4, 1), (6, 0), (7, 1)]);
        let values = [1, 3, 4].map(|key| index.get(&[key]).expect("read"));
        assert_eq!(values, [Some(vec![0]), None, Some(vec![1])]);
    }
}
