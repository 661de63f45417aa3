use std::sync::atomic::{AtomicU64, Ordering};

use async_trait::async_trait;
use custos_core::{Actor, ClusterMap, Epoch, Timestamp, records::RecordsPolicy};
use custos_ledger::{
    Command, DISKS_PER_COMMAND_MAX, DiskClaim, Envelope, GetClusterMap, LedgerQuery, MemoryKv,
    NewPlacementGroup, Outcome, PLACEMENT_GROUPS_PER_COMMAND_MAX, Query, QueryResponse,
};
use parking_lot::Mutex;

use crate::{Ledger, LedgerError};

/// The state machine of the ledger in memory, without replication.
pub struct MemoryLedger {
    state: Mutex<MemoryKv>,
    now: Mutex<Timestamp>,
    /// Number of internal commands, from which their request IDs are derived.
    own_commands: AtomicU64,
}

impl MemoryLedger {
    /// An initialized cluster without nodes, disks and placement groups. Its clock remains at
    /// `now`.
    #[must_use]
    pub fn new(now: Timestamp) -> Self {
        let state = Mutex::new(MemoryKv::new());
        let ledger = Self { state, now: Mutex::new(now), own_commands: AtomicU64::new(0) };
        ledger.apply(Command::InitCluster {
            origin: "custos.test/00000000".to_owned(),
            policy: RecordsPolicy::standard(),
            production: false,
            protocol: custos_ledger::maintenance::PROTOCOL_NEWEST,
        });
        ledger
    }

    /// An initialized cluster with the nodes, disks in service and placement groups of `map`.
    /// Epochs can differ.
    ///
    /// # Panics
    /// If the ledger rejects the map, or placement groups are not numbered from 0 on.
    #[must_use]
    pub fn with_map(now: Timestamp, map: &ClusterMap) -> Self {
        let ledger = Self::new(now);
        for node in &map.nodes {
            ledger.apply(Command::RegisterNode {
                node_id: node.node_id,
                name: node.name.clone(),
                endpoint: node.endpoint.clone(),
                labels: node.labels.clone(),
                run: node.run,
                signing_key: node.signing_key,
            });
            let claims: Vec<DiskClaim> = map
                .disks_in_service()
                .filter(|disk| disk.node_id == node.node_id)
                .map(|disk| DiskClaim {
                    disk_id: disk.disk_id,
                    name: disk.name.clone(),
                    weight: disk.weight,
                    generation: disk.generation,
                    opening: disk.opening,
                })
                .collect();
            for disks in claims.chunks(DISKS_PER_COMMAND_MAX) {
                let (node_id, disks) = (node.node_id, disks.to_vec());
                ledger.apply(Command::RegisterDisks { node_id, disks });
            }
        }
        let mut numbered = map.placement_groups.iter().zip(0..);
        assert!(numbered.all(|(group, number)| group.placement_group_id.0 == number));
        for groups in map.placement_groups.chunks(PLACEMENT_GROUPS_PER_COMMAND_MAX) {
            let placement_groups = groups
                .iter()
                .map(|group| NewPlacementGroup {
                    profile: group.profile,
                    level: group.level,
                    slots: group.slots.clone(),
                })
                .collect();
            let planned_at = ledger.map().epoch;
            ledger.apply(Command::CreatePlacementGroups { placement_groups, planned_at });
        }
        ledger
    }

    #[must_use]
    pub fn map(&self) -> ClusterMap {
        let query = GetClusterMap { newer_than: Epoch(0) };
        let response = custos_ledger::query(&*self.state.lock(), &query.into_query());
        let map = response.ok().and_then(GetClusterMap::from_response).expect("the query succeeds");
        map.map(|map| *map).unwrap_or_default()
    }

    pub fn set_time(&self, now: Timestamp) {
        *self.now.lock() = now;
    }

    fn apply(&self, command: Command) {
        let mut request_id = *b"fakes-0123456789";
        let number = self.own_commands.fetch_add(1, Ordering::Relaxed);
        request_id[8..].copy_from_slice(&number.to_be_bytes());
        let envelope = Envelope {
            signature: None,
            request_id,
            actor: Actor::system(),
            entry_salt: [0; 16],
            command,
        };
        custos_ledger::apply(&mut *self.state.lock(), &envelope, *self.now.lock())
            .unwrap_or_else(|rejection| panic!("{rejection}"));
    }
}

#[async_trait]
impl Ledger for MemoryLedger {
    async fn submit(&self, envelope: Envelope) -> Result<Outcome, LedgerError> {
        Ok(custos_ledger::apply(&mut *self.state.lock(), &envelope, *self.now.lock())?)
    }

    async fn query(&self, query: Query) -> Result<QueryResponse, LedgerError> {
        Ok(custos_ledger::query(&*self.state.lock(), &query)?)
    }
}
