//! The index of shards and extents. It is a cache that can be rebuilt from the extents.

pub(crate) mod extent_usage;
pub(crate) mod index_entry;
pub(crate) mod index_marker;
pub(crate) mod index_store;
pub(crate) mod rocks_index;
pub(crate) mod usage;

use std::collections::{BTreeMap, HashMap, hash_map::Entry};

use bytes::Bytes;
use custos_core::{ChunkIndex, EvidenceId, PlacementGroupId};
use custos_ports::{ShardEntry, ShardKey, ShardPage};
use parking_lot::Mutex;

use self::{
    extent_usage::{Checkpoint, ExtentUsage},
    index_entry::{
        INDEX_VERSION, IndexEntry, decode_key, decode_pair, encode_key, encode_pair,
        evidence_prefix,
    },
    index_store::{IndexBatch, IndexError, IndexMedium, IndexPair, IndexStore},
    usage::{Counters, SpaceUsage},
};
use crate::{
    DiskId, engine::quarantine::UnknownBlocks, extents::fullness::Holdings, format::record::array,
};

const META_KEY: &[u8] = b"m";
const COUNTERS_KEY: &[u8] = b"c";

/// One change of the index. The order of changes does not matter: the highest sequence number wins.
#[derive(Debug, Clone)]
pub(crate) enum IndexChange {
    Put {
        key: ShardKey,
        entry: IndexEntry,
    },
    /// Removes all entries of this key with a lower sequence number, including ones that are added
    /// later.
    Remove {
        key: ShardKey,
        sequence: u64,
        /// The extent of the tombstone.
        extent: u64,
    },
}

/// The latest record of one key, at most one of the two.
struct Latest {
    shard: Option<IndexEntry>,
    tombstone: Option<Tombstone>,
}

/// A tombstone that is the latest record of its key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Tombstone {
    pub(crate) sequence: u64,
    pub(crate) extent: u64,
}

/// Maps keys to the locations of their shards. It is a cache of the extents.
///
/// Writes are not synced. A crash loses the latest writes, and recovery scans the extents from the
/// remaining checkpoints.
pub(crate) struct Index {
    store: Box<dyn IndexStore>,
    usage: Mutex<SpaceUsage>,
}

impl Index {
    /// Opens the index of disk `id`. Creates an empty one if it is missing or unusable.
    pub(crate) fn open(medium: &dyn IndexMedium, id: DiskId) -> Result<Self, IndexError> {
        match Self::open_existing(medium, id) {
            Ok(Some(index)) => return Ok(index),
            Ok(None) => tracing::info!(?medium, "no index; rebuilding it"),
            Err(error @ IndexError::Shortage(_)) => return Err(error),
            Err(reason) => {
                tracing::warn!(?medium, %reason, "index unusable; rebuilding it");
            }
        }
        Self::make(medium, id)
    }

    /// Replaces the index with an empty one for disk `id`.
    pub(crate) fn make(medium: &dyn IndexMedium, id: DiskId) -> Result<Self, IndexError> {
        let store = medium.make()?;
        store.write(vec![(META_KEY.to_vec(), Some(meta_value(id)))])?;
        Ok(Self { store, usage: Mutex::default() })
    }

    fn open_existing(medium: &dyn IndexMedium, id: DiskId) -> Result<Option<Self>, IndexError> {
        let Some(store) = medium.open()? else { return Ok(None) };
        match store.get(META_KEY)? {
            None => return Ok(None),
            Some(meta) if meta == meta_value(id) => {}
            Some(_) => return Err(IndexError::Damaged("it has another disk or version".into())),
        }
        let counters = match store.get(COUNTERS_KEY)? {
            None => Counters::default(),
            Some(bytes) => decoded(Counters::decode(&bytes), "the shard counter")?,
        };
        let mut usage = SpaceUsage { counters, ..SpaceUsage::default() };
        for pair in pairs(&*store, b"e", b"e") {
            let (key, value) = pair?;
            let extent_usage = ExtentUsage::decode(&value).filter(|_| key.len() == 9);
            let extent_usage = decoded(extent_usage, "an extent usage")?;
            usage.put(u64::from_be_bytes(array(&key, 1)), extent_usage);
        }
        Ok(Some(Self { store, usage: Mutex::new(usage) }))
    }

    pub(crate) fn counters(&self) -> Counters {
        self.usage.lock().counters
    }

    /// Space used by records and extents; preallocated and recycled space is not included.
    pub(crate) fn holdings(&self) -> Holdings {
        let usage = self.usage.lock();
        let files = usage.extents.len() as u64;
        Holdings { held_bytes: usage.held_bytes, files, ..Holdings::default() }
    }

    pub(crate) fn extent_usage(&self, extent: u64) -> Option<ExtentUsage> {
        self.usage.lock().extents.get(&extent).copied()
    }

    /// Calls `look` with the usage of all extents. Other calls wait meanwhile.
    pub(crate) fn with_usage<T>(&self, look: impl FnOnce(&BTreeMap<u64, ExtentUsage>) -> T) -> T {
        look(&self.usage.lock().extents)
    }

    /// Adds an unreadable extent until the disk is closed.
    pub(crate) fn note_unread(&self, extent: u64) {
        self.usage.lock().extents.entry(extent).or_default();
    }

    pub(crate) fn get(&self, key: &ShardKey) -> Result<Option<IndexEntry>, IndexError> {
        let value = self.store.get(&encode_key(key))?;
        value.map(|value| decoded(IndexEntry::decode(&value), "a shard entry")).transpose()
    }

    /// Lists at most `limit` shards of an evidence item after `after`.
    pub(crate) fn list(
        &self,
        placement_group: PlacementGroupId,
        evidence_id: EvidenceId,
        after: Option<ShardKey>,
        limit: usize,
    ) -> Result<ShardPage, IndexError> {
        self.page(&evidence_prefix(placement_group, evidence_id), after, limit)
    }

    /// Lists all shards of a chunk.
    pub(crate) fn list_chunk(
        &self,
        placement_group: PlacementGroupId,
        evidence_id: EvidenceId,
        chunk: ChunkIndex,
    ) -> Result<Vec<ShardEntry>, IndexError> {
        let mut prefix = evidence_prefix(placement_group, evidence_id);
        prefix.extend_from_slice(&chunk.0.to_be_bytes());
        self.page(&prefix, None, usize::MAX).map(|page| page.items)
    }

    /// Lists at most `limit` shards of one placement group, or of all, after `after`, without
    /// headers.
    pub(crate) fn list_all(
        &self,
        placement_group: Option<PlacementGroupId>,
        after: Option<ShardKey>,
        limit: usize,
    ) -> Result<ShardPage, IndexError> {
        let mut prefix = vec![b's'];
        prefix.extend(placement_group.iter().flat_map(|group| group.0.to_be_bytes()));
        let mut page = self.page(&prefix, after, limit)?;
        page.items.iter_mut().for_each(|item| item.header = Bytes::new());
        Ok(page)
    }

    /// Lists at most `limit` shards whose index keys start with `prefix`, after `after`.
    fn page(
        &self,
        prefix: &[u8],
        after: Option<ShardKey>,
        limit: usize,
    ) -> Result<ShardPage, IndexError> {
        let mut start = prefix.to_vec();
        if let Some(after) = after {
            // The smallest key that is greater.
            start = start.max([encode_key(&after), vec![0]].concat());
        }
        let mut items = Vec::new();
        for pair in pairs(&*self.store, &start, prefix) {
            if items.len() == limit {
                return Ok(ShardPage { items, more: true });
            }
            let (key, value) = pair?;
            let shard = decode_key(&key)
                .and_then(|key| Some(IndexEntry::decode(&value)?.to_shard_entry(key)));
            items.push(decoded(shard, "a shard entry")?);
        }
        Ok(ShardPage { items, more: false })
    }

    /// The checkpoint of every extent that was scanned.
    pub(crate) fn checkpoints(&self) -> HashMap<u64, Checkpoint> {
        let usage = self.usage.lock();
        let known = |(extent, extent_usage): (&u64, &ExtentUsage)| {
            Some((*extent, extent_usage.checkpoint?))
        };
        usage.extents.iter().filter_map(known).collect()
    }

    /// Applies changes and checkpoints atomically. Must be called by one thread at a time.
    pub(crate) fn apply(
        &self,
        changes: impl IntoIterator<Item = IndexChange>,
        checkpoints: &[(u64, Checkpoint)],
    ) -> Result<(), IndexError> {
        let mut batch = IndexBatch::new();
        let mut counters = self.counters();
        let mut changed = BTreeMap::new();
        let mut known: HashMap<ShardKey, Latest> = HashMap::new();
        for change in changes {
            let (key, sequence) = match &change {
                IndexChange::Put { key, entry } => (*key, entry.sequence),
                IndexChange::Remove { key, sequence, .. } => (*key, *sequence),
            };
            let latest = match known.entry(key) {
                Entry::Occupied(known) => known.into_mut(),
                Entry::Vacant(unknown) => unknown
                    .insert(Latest { shard: self.get(&key)?, tombstone: self.tombstone(&key)? }),
            };
            let shard_sequence = latest.shard.as_ref().map(|shard| shard.sequence);
            let latest_sequence = shard_sequence.max(latest.tombstone.map(|it| it.sequence));
            if Some(sequence) <= latest_sequence && !injected!(ForgetSequence) {
                continue;
            }
            if let Some(shard) = latest.shard.take() {
                counters.shards = counters.shards.saturating_sub(1);
                let len = u64::from(shard.payload_len);
                counters.payload_bytes = counters.payload_bytes.saturating_sub(len);
                let extent_usage = self.usage_in(&mut changed, shard.location.extent);
                extent_usage.drop_shard(shard.total_blocks());
            }
            let old_tombstone = latest.tombstone.take();
            if let Some(tombstone) = old_tombstone {
                let extent_usage = self.usage_in(&mut changed, tombstone.extent);
                extent_usage.tombstones = extent_usage.tombstones.saturating_sub(1);
            }
            match change {
                IndexChange::Put { entry, .. } => {
                    counters.shards += 1;
                    counters.payload_bytes += u64::from(entry.payload_len);
                    let extent_usage = self.usage_in(&mut changed, entry.location.extent);
                    extent_usage.add_shard(entry.total_blocks());
                    batch.push((encode_key(&key), Some(entry.encode())));
                    if old_tombstone.is_some() {
                        batch.push((tombstone_key(&key), None));
                    }
                    latest.shard = Some(entry);
                }
                IndexChange::Remove { extent, .. } => {
                    self.usage_in(&mut changed, extent).tombstones += 1;
                    batch.push((encode_key(&key), None));
                    let value = encode_pair(sequence, extent);
                    batch.push((tombstone_key(&key), Some(value)));
                    latest.tombstone = Some(Tombstone { sequence, extent });
                }
            }
        }
        for (number, checkpoint) in checkpoints {
            self.usage_in(&mut changed, *number).checkpoint = Some(*checkpoint);
        }
        let usage_pair = |(extent, extent_usage): (&u64, &ExtentUsage)| {
            (usage_key(*extent), Some(extent_usage.encode().to_vec()))
        };
        batch.extend(changed.iter().map(usage_pair));
        batch.push((COUNTERS_KEY.to_vec(), Some(counters.encode())));
        self.store.write(batch)?;
        let mut usage = self.usage.lock();
        usage.counters = counters;
        changed.into_iter().for_each(|(extent, extent_usage)| usage.put(extent, extent_usage));
        Ok(())
    }

    /// The usage of an extent after the changes of a batch that is not applied yet.
    fn usage_in<'a>(
        &self,
        changed: &'a mut BTreeMap<u64, ExtentUsage>,
        extent: u64,
    ) -> &'a mut ExtentUsage {
        changed.entry(extent).or_insert_with(|| self.extent_usage(extent).unwrap_or_default())
    }

    /// Removes an extent and its unneeded tombstones from the index, durably, so that the next open
    /// does not report the extent as missing. Must be called by one thread at a time.
    pub(crate) fn forget_extent(
        &self,
        extent: u64,
        tombstones: &[ShardKey],
    ) -> Result<(), IndexError> {
        let mut batch: IndexBatch =
            tombstones.iter().map(|key| (tombstone_key(key), None)).collect();
        batch.push((usage_key(extent), None));
        self.store.write(batch)?;
        self.store.flush()?;
        self.usage.lock().remove(extent);
        Ok(())
    }

    /// The tombstone of a key, if it is the latest record of the key.
    pub(crate) fn tombstone(&self, key: &ShardKey) -> Result<Option<Tombstone>, IndexError> {
        let value = self.store.get(&tombstone_key(key))?;
        let tombstone =
            value.map(|value| decoded(decode_pair(&value), "a tombstone")).transpose()?;
        Ok(tombstone.map(|(sequence, extent)| Tombstone { sequence, extent }))
    }

    /// Adds blocks that belong to no record. Must be called before the checkpoint that covers them.
    /// Adding them twice is harmless.
    pub(crate) fn add_unknown(&self, unknown: &[UnknownBlocks]) -> Result<(), IndexError> {
        if unknown.is_empty() {
            return Ok(());
        }
        let pairs = unknown.iter().map(UnknownBlocks::encode);
        self.store.write(pairs.map(|(key, value)| (key, Some(value))).collect())
    }

    /// Lists all blocks that belong to no record.
    pub(crate) fn unknown(&self) -> impl Iterator<Item = Result<UnknownBlocks, IndexError>> {
        pairs(&*self.store, &UnknownBlocks::PREFIX, &UnknownBlocks::PREFIX).map(|pair| {
            let (key, value) = pair?;
            decoded(UnknownBlocks::decode(&key, &value), "a quarantine entry")
        })
    }

    /// Makes all changes durable.
    pub(crate) fn flush(&self) -> Result<(), IndexError> {
        self.store.flush()
    }
}

/// All pairs from `start` on whose keys start with `prefix`.
fn pairs<'a>(
    store: &'a dyn IndexStore,
    start: &[u8],
    prefix: &[u8],
) -> impl Iterator<Item = Result<IndexPair, IndexError>> + use<'a> {
    let prefix = prefix.to_vec();
    let has_prefix = move |pair: &Result<IndexPair, IndexError>| match pair {
        Ok((key, _)) => key.starts_with(&prefix),
        Err(_) => true,
    };
    store.scan(start).take_while(has_prefix)
}

fn decoded<T>(value: Option<T>, what: &str) -> Result<T, IndexError> {
    value.ok_or_else(|| IndexError::Damaged(format!("{what} is damaged")))
}

fn usage_key(extent: u64) -> Vec<u8> {
    [&b"e"[..], &extent.to_be_bytes()].concat()
}

fn tombstone_key(key: &ShardKey) -> Vec<u8> {
    let mut out = encode_key(key);
    out[0] = b't';
    out
}

fn meta_value(id: DiskId) -> Vec<u8> {
    [&[INDEX_VERSION][..], id.as_bytes()].concat()
}
