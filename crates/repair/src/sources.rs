//! Copies and rebuilds shards without keys. Every shard is checked against its manifest entry.

use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

use custos_codec::{
    EvidenceManifest, ManifestEntry, ShardHeader, encode_shard, rebuild_data, verify_shard,
};
use custos_core::{
    ChunkIndex, ClusterMap, DiskId, EvidenceId, PlacementGroupRecord, ShardEntry, ShardKey,
    ShardRead, ShardSlot, repair::SlotSet,
};
use custos_ledger::GroupItem;
use custos_ports::{Cluster, ShardError, ShardStore};
use futures::{
    StreamExt,
    stream::{self, FuturesUnordered},
};
use parking_lot::Mutex;
use tokio::time::{Duration, Instant, timeout};

use crate::{RepairError, deps::is_lost};

/// If no read ends within this time, one more disk is read.
const HEDGE_AFTER: Duration = Duration::from_secs(2);
/// A disk that was slow or did not respond is read last for this long.
const AVOID_FOR: Duration = Duration::from_secs(30);
const CONCURRENT_LISTINGS_MAX: usize = 16;

/// A shard, and the manifest entry that fixes its bytes.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Wanted {
    pub(crate) key: ShardKey,
    pub(crate) entry: ManifestEntry,
}

impl Wanted {
    pub(crate) fn new(
        group: &PlacementGroupRecord,
        item: &GroupItem,
        chunk: ChunkIndex,
        slot: ShardSlot,
        entry: ManifestEntry,
    ) -> Self {
        let (placement_group, evidence_id) = (group.placement_group_id, item.evidence_id);
        Self {
            key: ShardKey { placement_group, evidence_id, chunk, slot, salt: entry.salt },
            entry,
        }
    }

    pub(crate) fn matches(&self, shard: &ShardRead) -> bool {
        verify_shard(&self.key, &shard.header, &shard.payload).is_ok_and(|it| it == self.entry)
    }

    /// Reads the shard. Other content counts as corrupt.
    pub(crate) async fn read(&self, store: &dyn ShardStore) -> Result<ShardRead, ShardError> {
        let shard = store.read(&self.key, None).await?;
        if self.matches(&shard) {
            return Ok(shard);
        }
        let (store, what) = (store.name().to_owned(), "does not match the manifest".to_owned());
        Err(ShardError::Corrupt { store, key: Box::new(self.key), what })
    }

    /// Computes the shard from verified shards of its chunk, if they are enough.
    fn derive(&self, shards: &BTreeMap<ShardSlot, ShardRead>) -> Option<ShardRead> {
        let (slot, any) = (self.key.slot, shards.values().next()?);
        if let Some(copy) =
            shards.get(&slot).or((self.key.chunk == ChunkIndex::MANIFEST).then_some(any))
        {
            return Some(copy.clone());
        }
        let header = ShardHeader { slot, ..ShardHeader::decode(&any.header).ok()? };
        // The uploader has chosen the profile in the header.
        header.shard_hashes.get(usize::from(slot.0))?;
        let payloads: Vec<_> = shards.iter().map(|(slot, it)| (*slot, &it.payload[..])).collect();
        let data = rebuild_data(header.profile, any.payload.len(), &payloads).ok()?;
        let payload = encode_shard(header.profile, any.payload.len(), &data, slot).into();
        Some(ShardRead { header: header.encode().into(), payload }).filter(|it| self.matches(it))
    }
}

/// The results of reading one chunk.
#[derive(Default)]
struct Gathered {
    shards: BTreeMap<ShardSlot, ShardRead>,
    /// Disks that did not say whether they have their shard.
    failures: BTreeMap<DiskId, ShardError>,
}

/// The disks of the cluster as sources of shards.
pub(crate) struct Sources {
    cluster: Arc<dyn Cluster>,
    /// End of the time in which a disk is read last.
    avoided: Mutex<BTreeMap<DiskId, Instant>>,
    pub(crate) read_bytes: AtomicU64,
}

impl Sources {
    pub(crate) fn new(cluster: Arc<dyn Cluster>) -> Self {
        Self { cluster, avoided: Mutex::default(), read_bytes: AtomicU64::new(0) }
    }

    /// Returns the manifest of sealed evidence, preferably from the disk `near`.
    pub(crate) async fn manifest(
        &self,
        group: &PlacementGroupRecord,
        item: &GroupItem,
        near: DiskId,
    ) -> Result<EvidenceManifest, RepairError> {
        let (evidence_id, chunk) = (item.evidence_id, ChunkIndex::MANIFEST);
        let unreadable = || RepairError::Unreadable { evidence_id, chunk };
        let root = item.policy.manifest.ok_or_else(unreadable)?;
        let sealed = EvidenceManifest::of_root(root);
        let Some(entry) = sealed.entry(chunk) else { return Ok(sealed) };
        let wanted =
            Wanted::new(group, item, chunk, group.slot_on(near).unwrap_or(ShardSlot(0)), entry);
        let copy = match wanted.read(&*self.cluster.store(near)).await {
            Ok(copy) => copy,
            Err(_) => self.fetch(group, wanted, near).await?.0,
        };
        EvidenceManifest::decode(&copy.payload, root).map_err(|_| unreadable())
    }

    /// Returns a shard for the disk `own`, and the number of shards that were read: a copy from
    /// its assigned disk, or else rebuilt from any k others. Searches all disks last.
    pub(crate) async fn fetch(
        &self,
        group: &PlacementGroupRecord,
        wanted: Wanted,
        own: DiskId,
    ) -> Result<(ShardRead, usize), RepairError> {
        let ShardKey { evidence_id, chunk, slot, salt, .. } = wanted.key;
        let mut assigned: Vec<_> = group.assignments().filter(|(_, disk)| *disk != own).collect();
        // The salt is random, so that all disks help.
        let turn = usize::from(salt.0[0]) % assigned.len().max(1);
        assigned.rotate_left(turn);
        assigned.sort_by_cached_key(|(other, disk)| (self.is_avoided(*disk), *other != slot));
        let mut gathered = Gathered::default();
        let mut found = self.gather(group, wanted, assigned.into(), &mut gathered).await;
        // Only a disk with a slot may list the shards of the placement group.
        if found.is_none() && group.slot_on(own).is_some() {
            let listed = self
                .list(group, evidence_id, chunk, self.all_disks(), &mut gathered.failures)
                .await;
            let misplaced = listed.iter().filter(|(disk, it)| {
                it.key.salt == salt && group.disk(it.key.slot).is_some_and(|it| it != *disk)
            });
            let misplaced = misplaced.map(|(disk, it)| (it.key.slot, *disk)).collect();
            found = self.gather(group, wanted, misplaced, &mut gathered).await;
        }
        if let Some(shard) = found {
            return Ok((shard, gathered.shards.len()));
        }
        // A lost chunk must not block its placement group, but an outage must not count as a loss.
        self.check_failures(group, gathered.failures)?;
        Err(RepairError::Unreadable { evidence_id, chunk })
    }

    /// Fails unless the disks that did not respond are known as absent, and at most m are assigned
    /// or none is expected to return.
    fn check_failures(
        &self,
        group: &PlacementGroupRecord,
        failures: BTreeMap<DiskId, ShardError>,
    ) -> Result<(), ShardError> {
        let map = self.cluster.map();
        let assigned = group.slots.iter().filter(|disk| failures.contains_key(disk)).count();
        let counts = |disk: DiskId| {
            (assigned > group.profile.parity() && !map.repair.is_abandoned(disk))
                || !map.repair.is_absent(disk)
        };
        failures.into_iter().find(|(disk, _)| counts(*disk)).map_or(Ok(()), |(_, it)| Err(it))
    }

    /// Reads as few of the `locations` as needed, in their order.
    async fn gather(
        &self,
        group: &PlacementGroupRecord,
        wanted: Wanted,
        mut locations: VecDeque<(ShardSlot, DiskId)>,
        gathered: &mut Gathered,
    ) -> Option<ShardRead> {
        let needed =
            if wanted.key.chunk == ChunkIndex::MANIFEST { 1 } else { group.profile.data() };
        let mut reads = FuturesUnordered::new();
        // Reads that are expected to succeed.
        let mut expected: BTreeSet<(ShardSlot, DiskId)> = BTreeSet::new();
        loop {
            while gathered.shards.len() + expected.len() < needed
                && expected.iter().all(|(slot, _)| *slot != wanted.key.slot)
                && let Some((slot, disk)) = locations.pop_front()
            {
                let other = Wanted { key: ShardKey { slot, ..wanted.key }, ..wanted };
                expected.insert((slot, disk));
                reads.push(
                    async move { (slot, disk, other.read(&*self.cluster.store(disk)).await) },
                );
            }
            let Ok(next) = timeout(HEDGE_AFTER, reads.next()).await else {
                expected.pop_first().inspect(|(_, disk)| self.avoid(*disk));
                continue;
            };
            let (slot, disk, read) = next?;
            expected.remove(&(slot, disk));
            match read {
                Ok(shard) => {
                    self.read_bytes.fetch_add(shard.payload.len() as u64, Ordering::Relaxed);
                    gathered.shards.insert(slot, shard);
                    if slot == wanted.key.slot || gathered.shards.len() >= needed {
                        return wanted.derive(&gathered.shards);
                    }
                }
                Err(error) if is_lost(&error) => {}
                Err(error) => {
                    self.avoid(disk);
                    gathered.failures.insert(disk, error);
                }
            }
        }
    }

    /// Returns the attempts to write a chunk of an open upload on which k shard headers agree.
    pub(crate) async fn agreed_attempts(
        &self,
        group: &PlacementGroupRecord,
        evidence_id: EvidenceId,
        chunk: ChunkIndex,
    ) -> Result<Vec<ManifestEntry>, ShardError> {
        let map = self.cluster.map();
        let mut failures = BTreeMap::new();
        let present = group.slots.iter().copied().filter(|disk| !map.repair.is_absent(*disk));
        let mut listed =
            self.list(group, evidence_id, chunk, present.collect(), &mut failures).await;
        if !listed.is_empty() && agreed(&map, group, &listed, 0).is_empty() {
            listed = self.list(group, evidence_id, chunk, self.all_disks(), &mut failures).await;
        }
        let attempts = agreed(&map, group, &listed, 0);
        let silent: BTreeSet<_> =
            failures.keys().map(|it| map.domain_of(*it, group.level)).collect();
        let could_agree = silent.len() >= group.profile.data()
            || !agreed(&map, group, &listed, silent.len()).is_empty();
        if attempts.is_empty() && could_agree {
            self.check_failures(group, failures)?;
        }
        Ok(attempts)
    }

    async fn list(
        &self,
        group: &PlacementGroupRecord,
        evidence_id: EvidenceId,
        chunk: ChunkIndex,
        disks: Vec<DiskId>,
        failures: &mut BTreeMap<DiskId, ShardError>,
    ) -> Vec<(DiskId, ShardEntry)> {
        let id = group.placement_group_id;
        let list = |disk| async move {
            (disk, self.cluster.store(disk).list_chunk(id, evidence_id, chunk).await)
        };
        let mut listings = stream::iter(disks).map(list).buffered(CONCURRENT_LISTINGS_MAX);
        let mut found = Vec::new();
        while let Some((disk, listing)) = listings.next().await {
            match listing {
                Ok(entries) => found.extend(entries.into_iter().map(|entry| (disk, entry))),
                Err(error) if is_lost(&error) => {}
                Err(error) => drop(failures.insert(disk, error)),
            }
        }
        found
    }

    fn all_disks(&self) -> Vec<DiskId> {
        let map = self.cluster.map();
        map.disks_in_service()
            .map(|it| it.disk_id)
            .filter(|it| !map.repair.is_absent(*it))
            .collect()
    }

    fn avoid(&self, disk: DiskId) {
        self.avoided.lock().insert(disk, Instant::now() + AVOID_FOR);
    }

    fn is_avoided(&self, disk: DiskId) -> bool {
        self.cluster.map().repair.is_absent(disk)
            || self.avoided.lock().get(&disk).is_some_and(|until| *until > Instant::now())
    }
}

/// Returns the entries of headers that k failure domains have for k different slots, if `assumed`
/// further ones agree. Disks are not counted, because one node can invent any number of them.
fn agreed(
    map: &ClusterMap,
    group: &PlacementGroupRecord,
    listed: &[(DiskId, ShardEntry)],
    assumed: usize,
) -> Vec<ManifestEntry> {
    let mut votes: BTreeMap<_, (SlotSet, BTreeSet<_>)> = BTreeMap::new();
    for (disk, shard) in listed {
        let Ok(header) = ShardHeader::decode(&shard.header) else { continue };
        let ManifestEntry { salt, digest } = header.entry();
        let (slots, domains) = votes.entry((salt, digest)).or_default();
        *slots = slots.with(shard.key.slot);
        domains.insert(map.domain_of(*disk, group.level));
    }
    votes.retain(|_, (slots, domains)| {
        slots.len().min(domains.len()) + assumed >= group.profile.data()
    });
    votes.into_keys().map(|(salt, digest)| ManifestEntry { salt, digest }).collect()
}
