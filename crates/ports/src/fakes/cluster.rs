use std::{collections::HashMap, sync::Arc};

use async_trait::async_trait;
use custos_core::{
    ClusterMap, DiskGeneration, DiskId, DiskRecord, DiskState, Epoch, ErasureProfile,
    FailureDomain, Labels, NodeId, NodeRecord, PlacementGroupId, PlacementGroupRecord, RunId,
    Timestamp,
};
use parking_lot::Mutex;

use super::{MemoryShardStore, node_key};
use crate::{Cluster, LedgerError, OfflineStore, ShardStore};

/// A cluster of [`MemoryShardStore`]s with one placement group on the first n disks.
pub struct MemoryCluster {
    map: Mutex<Arc<ClusterMap>>,
    stores: HashMap<DiskId, Arc<MemoryShardStore>>,
}

impl MemoryCluster {
    /// Creates a disk for each item of `hosts`; repeat a name for several disks on one host. Disk i
    /// has the ID `[i + 1; 16]`, and a node has the ID of its first disk.
    ///
    /// # Panics
    /// If there are fewer disks than the profile needs.
    #[must_use]
    pub fn new(profile: ErasureProfile, hosts: &[&str]) -> Self {
        assert!(hosts.len() >= profile.total(), "at least one disk for each slot");
        let id = |number: usize| [u8::try_from(number + 1).expect("few disks"); 16];
        let epoch = Epoch(1);
        let mut map = ClusterMap { epoch, ..ClusterMap::default() };
        let mut stores = HashMap::new();
        for (number, host) in hosts.iter().enumerate() {
            let first = hosts.iter().position(|other| other == host).expect("is among them");
            let node_id = NodeId(id(first));
            if first == number {
                map.nodes.push(NodeRecord {
                    node_id,
                    name: (*host).to_owned(),
                    endpoint: String::new(),
                    labels: Labels { host: (*host).to_owned(), ..Labels::default() },
                    run: RunId([0; 16]),
                    signing_key: Some(node_key(node_id).public()),
                    registered_at: Timestamp::from_millis(0),
                });
            }
            let (disk_id, name) = (DiskId(id(number)), format!("disk {number}"));
            stores.insert(disk_id, Arc::new(MemoryShardStore::new(&name)));
            map.disks.push(DiskRecord {
                disk_id,
                node_id,
                name,
                weight: 1,
                generation: DiskGeneration(1),
                opening: RunId([0; 16]),
                state: DiskState::InService,
            });
        }
        for disk in &map.disks {
            let peers = stores.values().map(Arc::downgrade).collect();
            stores[&disk.disk_id].put_into_service(disk.disk_id, disk.node_id, peers);
        }
        map.placement_groups.push(PlacementGroupRecord {
            placement_group_id: PlacementGroupId(0),
            profile,
            level: FailureDomain::Host,
            slots: (0..profile.total()).map(|number| DiskId(id(number))).collect(),
            epoch,
            moves: Vec::new(),
        });
        Self { map: Mutex::new(Arc::new(map)), stores }
    }

    /// Returns the store of a disk by its position.
    ///
    /// # Panics
    /// If there is no such disk.
    #[must_use]
    pub fn disk(&self, number: usize) -> Arc<MemoryShardStore> {
        let id = [u8::try_from(number + 1).expect("few disks"); 16];
        self.stores[&DiskId(id)].clone()
    }

    pub fn set_map(&self, map: ClusterMap) {
        *self.map.lock() = Arc::new(map);
    }
}

#[async_trait]
impl Cluster for MemoryCluster {
    fn map(&self) -> Arc<ClusterMap> {
        self.map.lock().clone()
    }

    async fn refresh(&self) -> Result<Arc<ClusterMap>, LedgerError> {
        Ok(self.map())
    }

    fn store(&self, disk: DiskId) -> Arc<dyn ShardStore> {
        match self.stores.get(&disk) {
            Some(store) => store.clone(),
            None => Arc::new(OfflineStore::new(format!("disk {disk}"), "not in the cluster map")),
        }
    }
}
