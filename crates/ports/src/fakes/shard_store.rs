use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Range,
    sync::{OnceLock, Weak},
};

use async_trait::async_trait;
use bytes::Bytes;
use custos_codec::EvidenceManifest;
use custos_core::limits::{SHARD_HEADER_BYTES_MAX, SHARD_PAYLOAD_BYTES_MAX};
use custos_core::{ChunkIndex, DiskId, DiskKind, EvidenceId, NodeId, PlacementGroupId};
use custos_ledger::holdings::{Holding, HoldingRequest, NodeKey};
use parking_lot::Mutex;

use crate::{
    DeletionAuthorization, DiskReport, Quarantined, ShardEntry, ShardError, ShardKey, ShardPage,
    ShardRead, ShardStore, ShardWrite, held_runs,
};

/// How a store fails.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    None,
    Offline,
    /// Reads report a wrong checksum.
    Corrupt,
    /// Writes fail.
    Full,
    /// Calls never return.
    Stuck,
    /// Reads return altered payloads.
    Lies,
    /// Reads return the header of another shard.
    Misdirects,
    /// Reads return a part of the requested bytes.
    CutsShort,
    /// The listing of an evidence item repeats its first shard forever.
    ListsForever,
    /// It signs with an unregistered key.
    SignsFalsely,
    /// It signs that it has no shards.
    SignsNothing,
}

/// A shard store in memory that fails on demand.
pub struct MemoryShardStore {
    name: String,
    fault: Mutex<Fault>,
    shards: Mutex<BTreeMap<ShardKey, ShardWrite>>,
    /// Shards that are corrupt until they are written again.
    damaged: Mutex<BTreeSet<ShardKey>>,
    /// Payloads of stuck writes, which the queue of a real disk would keep in memory.
    hung: Mutex<Vec<ShardWrite>>,
    /// Its disk, the key of its node, and the stores in which it looks for manifests.
    in_service: OnceLock<(DiskId, NodeKey, Vec<Weak<Self>>)>,
}

/// Returns the key of a node of a [`MemoryCluster`](super::MemoryCluster).
#[must_use]
pub fn node_key(node: NodeId) -> NodeKey {
    NodeKey::new(&[node.0[0]; 32])
}

impl MemoryShardStore {
    #[must_use]
    pub fn new(name: &str) -> Self {
        Self {
            name: name.to_owned(),
            fault: Mutex::new(Fault::None),
            shards: Mutex::new(BTreeMap::new()),
            damaged: Mutex::new(BTreeSet::new()),
            hung: Mutex::new(Vec::new()),
            in_service: OnceLock::new(),
        }
    }

    pub(super) fn put_into_service(&self, disk: DiskId, node: NodeId, peers: Vec<Weak<Self>>) {
        self.in_service.get_or_init(|| (disk, node_key(node), peers));
    }

    fn manifest(&self, request: &HoldingRequest) -> Option<EvidenceManifest> {
        let shards = self.shards.lock();
        let mut own = shards.values().filter(|it| it.key.evidence_id == request.evidence_id);
        own.find_map(|it| EvidenceManifest::decode(&it.payload, request.manifest).ok())
    }

    pub fn set_fault(&self, fault: Fault) {
        *self.fault.lock() = fault;
    }

    /// Makes a shard corrupt until it is written again.
    pub fn damage(&self, key: ShardKey) {
        self.damaged.lock().insert(key);
    }

    #[must_use]
    pub fn keys(&self) -> Vec<ShardKey> {
        self.shards.lock().keys().copied().collect()
    }

    async fn check(&self, operation: &'static str) -> Result<Fault, ShardError> {
        let fault = *self.fault.lock();
        match fault {
            Fault::Offline => Err(ShardError::Offline {
                store: self.name.clone(),
                reason: "injected fault".to_owned(),
            }),
            Fault::Stuck => std::future::pending().await,
            Fault::Full if operation == "write" => {
                Err(ShardError::Full { store: self.name.clone(), free_bytes: 0 })
            }
            other => Ok(other),
        }
    }

    fn page(
        &self,
        is_wanted: impl Fn(&ShardKey) -> bool,
        after: Option<ShardKey>,
        limit: usize,
    ) -> ShardPage {
        let shards = self.shards.lock();
        let mut items: Vec<_> = shards
            .values()
            .filter(|shard| is_wanted(&shard.key) && after.is_none_or(|after| shard.key > after))
            .take(limit.saturating_add(1))
            .map(Self::entry)
            .collect();
        let more = items.len() > limit;
        items.truncate(limit);
        ShardPage { items, more }
    }

    fn entry(shard: &ShardWrite) -> ShardEntry {
        ShardEntry {
            key: shard.key,
            retain_until: shard.retain_until,
            header: shard.header.clone(),
            payload_len: shard.payload.len() as u64,
        }
    }
}

#[async_trait]
impl ShardStore for MemoryShardStore {
    fn name(&self) -> &str {
        &self.name
    }

    async fn write(&self, shard: ShardWrite) -> Result<(), ShardError> {
        if *self.fault.lock() == Fault::Stuck {
            self.hung.lock().push(shard);
            return std::future::pending().await;
        }
        self.check("write").await?;
        let store = self.name.clone();
        let (payload_len, header_len) = (shard.payload.len(), shard.header.len());
        if payload_len == 0
            || payload_len > SHARD_PAYLOAD_BYTES_MAX
            || header_len > SHARD_HEADER_BYTES_MAX
        {
            let reason = format!("payload of {payload_len} bytes, header of {header_len}");
            return Err(ShardError::Io { store, operation: "checking the shard", reason });
        }
        let mut shards = self.shards.lock();
        if self.damaged.lock().remove(&shard.key) {
            shards.remove(&shard.key);
        }
        match shards.get(&shard.key) {
            Some(kept) if kept.header == shard.header && kept.payload == shard.payload => Ok(()),
            Some(_) => Err(ShardError::Conflict { store, key: Box::new(shard.key) }),
            None => {
                let payload = Bytes::copy_from_slice(&shard.payload);
                shards.insert(shard.key, ShardWrite { payload, ..shard });
                Ok(())
            }
        }
    }

    async fn read(
        &self,
        key: &ShardKey,
        range: Option<Range<u64>>,
    ) -> Result<ShardRead, ShardError> {
        let fault = self.check("read").await?;
        let store = self.name.clone();
        let not_found = ShardError::NotFound { store: store.clone(), key: Box::new(*key) };
        let shard = self.shards.lock().get(key).cloned().ok_or(not_found)?;
        let range = range.unwrap_or(0..shard.payload.len() as u64);
        if range.start > range.end || range.end > shard.payload.len() as u64 {
            let len = shard.payload.len() as u64;
            return Err(ShardError::Range { store, start: range.start, end: range.end, len });
        }
        let fault = if self.damaged.lock().contains(key) { Fault::Corrupt } else { fault };
        let slice = |at: u64| usize::try_from(at).expect("in memory");
        let mut payload = shard.payload.slice(slice(range.start)..slice(range.end));
        let mut header = shard.header;
        match fault {
            Fault::Corrupt => {
                let what = "checksum of block 0".to_owned();
                return Err(ShardError::Corrupt { store, key: Box::new(*key), what });
            }
            Fault::Lies => {
                let mut altered = payload.to_vec();
                altered.iter_mut().step_by(1000).for_each(|byte| *byte ^= 1);
                payload = altered.into();
            }
            Fault::CutsShort => payload.truncate(payload.len() / 2),
            Fault::Misdirects => {
                let other = self.shards.lock().values().find(|other| other.key != *key).cloned();
                header = other.map_or_else(Bytes::new, |other| other.header);
            }
            _ => {}
        }
        Ok(ShardRead { header, payload })
    }

    async fn list(
        &self,
        placement_group: PlacementGroupId,
        evidence_id: EvidenceId,
        after: Option<ShardKey>,
        limit: usize,
    ) -> Result<ShardPage, ShardError> {
        self.check("list").await?;
        let is_wanted = |key: &ShardKey| {
            key.placement_group == placement_group && key.evidence_id == evidence_id
        };
        if *self.fault.lock() == Fault::ListsForever {
            return Ok(ShardPage { more: true, ..self.page(is_wanted, None, 1) });
        }
        Ok(self.page(is_wanted, after, limit))
    }

    async fn list_chunk(
        &self,
        placement_group: PlacementGroupId,
        evidence_id: EvidenceId,
        chunk: ChunkIndex,
    ) -> Result<Vec<ShardEntry>, ShardError> {
        self.check("list").await?;
        let is_wanted = |key: &ShardKey| {
            (key.placement_group, key.evidence_id, key.chunk)
                == (placement_group, evidence_id, chunk)
        };
        Ok(self.page(is_wanted, None, usize::MAX).items)
    }

    async fn list_all(
        &self,
        placement_group: Option<PlacementGroupId>,
        after: Option<ShardKey>,
        limit: usize,
    ) -> Result<ShardPage, ShardError> {
        self.check("list").await?;
        let is_wanted =
            |key: &ShardKey| placement_group.is_none_or(|group| key.placement_group == group);
        let mut page = self.page(is_wanted, after, limit);
        page.items.iter_mut().for_each(|item| item.header = Bytes::new());
        Ok(page)
    }

    async fn verify(&self, key: &ShardKey) -> Result<(), ShardError> {
        self.read(key, None).await.map(drop)
    }

    async fn sign_holding(&self, request: &HoldingRequest) -> Result<Holding, ShardError> {
        let (disk, key, peers) = self.in_service.get().expect("the store is in a cluster");
        let stored = peers.iter().find_map(|it| it.upgrade()?.manifest(request));
        let manifest = stored.unwrap_or_else(|| EvidenceManifest::of_root(request.manifest));
        let (mut runs, fault) = (held_runs(self, request, &manifest).await?, *self.fault.lock());
        runs.retain(|_| fault != Fault::SignsNothing);
        let key = if fault == Fault::SignsFalsely { &NodeKey::new(&[0; 32]) } else { key };
        let signature = key.sign(request.statement(*disk, &runs));
        Ok(Holding { disk: *disk, slot: request.slot, runs, signature })
    }

    async fn quarantine(&self, _limit: usize) -> Result<Vec<Quarantined>, ShardError> {
        self.check("list").await?;
        Ok(Vec::new())
    }

    async fn remove(
        &self,
        keys: &[ShardKey],
        _order: DeletionAuthorization,
    ) -> Result<(), ShardError> {
        self.check("remove").await?;
        self.shards.lock().retain(|key, _| !keys.contains(key));
        Ok(())
    }

    async fn status(&self) -> DiskReport {
        let shards = self.shards.lock();
        let fault = *self.fault.lock();
        DiskReport {
            kind: Some(DiskKind::Local),
            offline: (fault == Fault::Offline).then(|| "injected fault".to_owned()),
            shards: shards.len() as u64,
            payload_bytes: shards.values().map(|shard| shard.payload.len() as u64).sum(),
            free_bytes: u64::MAX,
            ..DiskReport::default()
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::fakes::conformance;

    #[tokio::test(flavor = "multi_thread")]
    async fn the_memory_store_conforms() {
        conformance::check(Arc::new(MemoryShardStore::new("memory"))).await;
    }
}
