use custos_core::{ClusterMap, DiskId, DiskState};

use crate::convert::ShardTarget;

/// How to reach a disk according to the cluster map.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Route {
    /// Name of the disk for logs and errors.
    pub(crate) name: String,
    pub(crate) endpoint: String,
    pub(crate) target: ShardTarget,
}

/// Why a disk is unreachable.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct NoRoute {
    /// Name of the disk for logs and errors.
    pub(crate) name: String,
    pub(crate) reason: String,
}

impl Route {
    pub(crate) fn find(map: &ClusterMap, disk_id: DiskId) -> Result<Self, NoRoute> {
        let Some(disk) = map.disk(disk_id) else {
            let reason = format!("not in the cluster map of epoch {}", map.epoch);
            return Err(NoRoute { name: format!("disk {disk_id}"), reason });
        };
        let Some(node) = map.node(disk.node_id) else {
            let reason = format!("node {} is not in the cluster map", disk.node_id);
            return Err(NoRoute { name: disk.name.clone(), reason });
        };
        let name = format!("{} of node {}", disk.name, node.name);
        if disk.state == DiskState::Removed {
            let reason = "removed from the cluster".to_owned();
            return Err(NoRoute { name, reason });
        }
        if node.endpoint.is_empty() {
            let reason = format!(
                "node {} has no endpoint: it is revoked, or reachable only within its process",
                node.name
            );
            return Err(NoRoute { name, reason });
        }
        let target = ShardTarget {
            node_id: node.node_id,
            disk_id,
            generation: disk.generation,
            epoch: map.epoch,
        };
        Ok(Self { name, endpoint: node.endpoint.clone(), target })
    }
}
