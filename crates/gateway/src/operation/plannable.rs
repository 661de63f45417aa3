use custos_core::{ClusterMap, DiskReport, DiskState, Fullness, NodeId};

use super::status::NodeReports;
use crate::Gateway;

/// Longest list of reasons; further ones are counted.
const REASONS_MAX: usize = 64;

/// The cluster map for the planner.
pub(super) struct Plannable {
    /// Disks that cannot take new shards are not in service in this map.
    pub(super) map: ClusterMap,
    /// Nodes and disks that cannot take new shards, with the reason.
    pub(super) left_out: Vec<String>,
}

impl Gateway {
    /// Leaves out disks that cannot take new shards now: a placement group on them would start with
    /// missing shards.
    pub(super) async fn plannable(&self, map: &ClusterMap) -> Plannable {
        let has_disk = |id: NodeId| map.disks_in_service().any(|disk| disk.node_id == id);
        let nodes = map.nodes.iter().map(|node| node.node_id).filter(|id| has_disk(*id));
        leave_out(map, &self.node_reports(nodes.collect()).await)
    }
}

fn leave_out(map: &ClusterMap, reports: &NodeReports) -> Plannable {
    let mut left_out = Vec::new();
    let mut plannable = map.clone();
    for node in &map.nodes {
        if let Some(Err(reason)) = reports.get(&node.node_id) {
            left_out.push(format!("node {} does not respond: {reason}", node.name));
        }
    }
    for disk in plannable.disks.iter_mut().filter(|disk| disk.state == DiskState::InService) {
        if let Some(Ok(node)) = reports.get(&disk.node_id) {
            let found = node.disks.iter().find(|found| found.id == Some(disk.disk_id));
            let draining = map.repair.is_draining(disk.disk_id).then(|| "is draining".to_owned());
            let Some(reason) = draining.or_else(|| unusable(found.map(|found| &found.report)))
            else {
                continue;
            };
            let node = map.node(disk.node_id).map_or("?", |node| node.name.as_str());
            left_out.push(format!("disk {node}/{} ({}) {reason}", disk.name, disk.disk_id));
        }
        disk.state = DiskState::Released;
    }
    if left_out.len() > REASONS_MAX {
        let more = left_out.len() - REASONS_MAX;
        left_out.truncate(REASONS_MAX);
        left_out.push(format!("{more} more, see `custos cluster status`"));
    }
    Plannable { map: plannable, left_out }
}

/// Returns why a disk cannot take new shards.
fn unusable(report: Option<&DiskReport>) -> Option<String> {
    match report {
        None => Some("is not attached to its node".to_owned()),
        Some(DiskReport { offline: Some(reason), .. }) => Some(format!("is offline: {reason}")),
        Some(DiskReport { fullness: Fullness::Full, .. }) => Some("is full".to_owned()),
        Some(_) => None,
    }
}
