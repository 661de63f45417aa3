use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    time::Duration,
};

use custos_core::{
    ClusterMap, ClusterStatus, DiskId, DiskStatus, LedgerMemberStatus, NodeId, NodeRecord,
    NodeReport, NodeStatus, PlacementGroupSummary, UnregisteredDisk,
};
use custos_ledger::{
    GetCluster, GetRepairCounts,
    maintenance::{GetMaintenance, MaintenanceStatus},
};
use custos_repair::Observations;
use futures::{StreamExt, stream};
use tokio::time::timeout;

use super::CONCURRENT_NODES_MAX;
use crate::{Gateway, GatewayError};

/// A node or ledger that does not respond within this time is shown as unreachable.
const STATUS_DEADLINE: Duration = Duration::from_secs(3);

/// What each node reports of itself, or why it does not respond.
pub(super) type NodeReports = HashMap<NodeId, Result<NodeReport, String>>;

/// For each directory, a text that is equal for those on one file system.
type FileSystems = BTreeMap<(NodeId, DiskId), String>;

impl Gateway {
    /// Combines the cluster map with what each node reports of itself.
    ///
    /// # Errors
    /// If the ledger does not respond.
    pub async fn cluster_status(&self) -> Result<ClusterStatus, GatewayError> {
        Ok(self.cluster_status_with_shared_disks().await?.0)
    }

    /// Also returns the names of disks that count as independent but share a file system, with one
    /// list for each file system.
    ///
    /// # Errors
    /// If the ledger does not respond.
    pub async fn cluster_status_with_shared_disks(
        &self,
    ) -> Result<(ClusterStatus, Vec<Vec<String>>), GatewayError> {
        let Some(info) = self.read(GetCluster).await? else {
            return Err(GatewayError::internal("the cluster is not initialized"));
        };
        let map = self.inner.deps.cluster.refresh().await?;
        let counts = self.read(GetRepairCounts { with_usage: true }).await?;
        let MaintenanceStatus { keys, quotas, .. } = self.read(GetMaintenance).await?;
        let ids = map.nodes.iter().map(|node| node.node_id).collect();
        let ((reports, file_systems), members) =
            tokio::join!(self.ask_nodes(ids), self.members_now());
        let (ledger_members, ledger_unreachable) = match members {
            Ok(members) => (members, None),
            Err(reason) => (Vec::new(), Some(reason)),
        };
        let seen = Observations {
            spread_over_hosts: self.inner.options.spread_over_hosts,
            ..Observations::new(&map, reports.values().flatten())
        };
        let status = ClusterStatus {
            repair: seen.status(&map, &counts, self.inner.deps.clock.now()),
            origin: info.origin,
            protocol: info.protocol,
            epoch: map.epoch,
            clock: info.clock,
            nodes: node_statuses(&map, reports),
            placement_groups: summaries(&map),
            damaged_shards: counts.damaged_shards,
            ledger_members,
            ledger_unreachable,
            keys,
            quotas,
        };
        Ok((status, shared_disks(&map, &file_systems)))
    }

    pub(super) async fn members_now(&self) -> Result<Vec<LedgerMemberStatus>, String> {
        match timeout(STATUS_DEADLINE, self.ledger_members()).await {
            Ok(members) => members.map_err(|error| error.to_string()),
            Err(_) => Err(no_response()),
        }
    }

    pub(super) async fn node_reports(&self, nodes: Vec<NodeId>) -> NodeReports {
        self.ask_nodes(nodes).await.0
    }

    async fn ask_nodes(&self, nodes: Vec<NodeId>) -> (NodeReports, FileSystems) {
        let answers = nodes.into_iter().map(|id| async move { (id, self.ask_node(id).await) });
        let mut answers = stream::iter(answers).buffer_unordered(CONCURRENT_NODES_MAX);
        let (mut reports, mut file_systems) = (NodeReports::new(), FileSystems::new());
        while let Some((node, answer)) = answers.next().await {
            let report = answer.map(|(report, own)| {
                file_systems.extend(own.into_iter().map(|(disk, it)| ((node, disk), it)));
                report
            });
            reports.insert(node, report);
        }
        (reports, file_systems)
    }

    async fn ask_node(&self, node: NodeId) -> Result<(NodeReport, Vec<(DiskId, String)>), String> {
        let status = self.inner.deps.node_admin.node_status_with_file_systems(node);
        match timeout(STATUS_DEADLINE, status).await {
            Ok(Ok(answer)) if answer.0.id == node => Ok(answer),
            Ok(Ok((other, _))) => Err(format!("node {} responds in its place", other.id)),
            Ok(Err(error)) => Err(error.message),
            Err(_) => Err(no_response()),
        }
    }
}

fn no_response() -> String {
    format!("no response within {} s", STATUS_DEADLINE.as_secs())
}

/// Two disks count as independent if they have slots of the same placement group.
fn shared_disks(map: &ClusterMap, file_systems: &FileSystems) -> Vec<Vec<String>> {
    let of_disk = |disk: &DiskId| file_systems.get(&(map.disk(*disk)?.node_id, *disk));
    let mut shared: BTreeMap<&String, BTreeSet<DiskId>> = BTreeMap::new();
    for group in &map.placement_groups {
        let known: Vec<_> = group.slots.iter().filter_map(|it| Some((*it, of_disk(it)?))).collect();
        for (disk, own) in &known {
            if known.iter().any(|(other, its)| other != disk && its == own) {
                shared.entry(own).or_default().insert(*disk);
            }
        }
    }
    let names = |disks: BTreeSet<DiskId>| {
        let mut names: Vec<_> = disks.into_iter().map(|it| map.disk_name(it)).collect();
        names.sort();
        names
    };
    shared.into_values().map(names).collect()
}

fn node_statuses(map: &ClusterMap, mut reports: NodeReports) -> Vec<NodeStatus> {
    let mut slots: HashMap<DiskId, u32> = HashMap::new();
    for disk in map.placement_groups.iter().flat_map(|group| &group.slots) {
        *slots.entry(*disk).or_default() += 1;
    }
    let status = |node: &NodeRecord| {
        let report = reports.remove(&node.node_id).expect("every node has a result");
        node_status(map, node, report, &slots)
    };
    map.nodes.iter().map(status).collect()
}

fn node_status(
    map: &ClusterMap,
    node: &NodeRecord,
    report: Result<NodeReport, String>,
    slots: &HashMap<DiskId, u32>,
) -> NodeStatus {
    let (version, configured, unreachable) = match report {
        Ok(report) => (Some(report.version), report.disks, None),
        Err(reason) => (None, Vec::new(), Some(reason)),
    };
    let mut reports = HashMap::new();
    let mut unregistered_disks = Vec::new();
    for disk in configured {
        let is_registered =
            |id: &DiskId| map.disk(*id).is_some_and(|it| it.node_id == node.node_id);
        match (disk.id.filter(is_registered), disk.report.offline.clone()) {
            (Some(id), _) => {
                reports.insert(id, disk.report);
            }
            (None, Some(reason)) => {
                unregistered_disks.push(UnregisteredDisk { name: disk.name, reason });
            }
            // Just registered: the next map contains it.
            (None, None) => {}
        }
    }
    let disks = map.disks.iter().filter(|disk| disk.node_id == node.node_id);
    let disks = disks.map(|disk| DiskStatus {
        id: disk.disk_id,
        name: disk.name.clone(),
        state: disk.state,
        weight: disk.weight,
        generation: disk.generation,
        slots: slots.get(&disk.disk_id).copied().unwrap_or_default(),
        report: reports.remove(&disk.disk_id),
    });
    NodeStatus {
        id: node.node_id,
        name: node.name.clone(),
        endpoint: node.endpoint.clone(),
        zone: node.labels.zone.clone(),
        rack: node.labels.rack.clone(),
        host: node.labels.host.clone(),
        unreachable,
        version,
        disks: disks.collect(),
        unregistered_disks,
    }
}

fn summaries(map: &ClusterMap) -> Vec<PlacementGroupSummary> {
    let mut counts: BTreeMap<_, u32> = BTreeMap::new();
    for group in &map.placement_groups {
        *counts.entry((group.profile, group.level)).or_default() += 1;
    }
    let summary = |((erasure_profile, failure_domain), count)| PlacementGroupSummary {
        erasure_profile,
        failure_domain,
        count,
    };
    counts.into_iter().map(summary).collect()
}
