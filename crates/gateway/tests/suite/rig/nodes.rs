use std::{
    collections::{HashMap, HashSet},
    sync::Arc,
};

use async_trait::async_trait;
use custos_core::{
    ConfiguredDisk, DiskId, DiskReport, Epoch, ErrorKind, NodeId, NodeReport, RunId, ScrubChange,
};
use custos_gateway::NodeAdmin;
use custos_ports::Cluster;
use custos_wire::WireError;
use parking_lot::Mutex;

use super::following::FollowingCluster;

/// Storage nodes that report the disks of the cluster map.
pub(crate) struct Nodes {
    cluster: Arc<FollowingCluster>,
    silent: Mutex<HashSet<NodeId>>,
    reports: Mutex<HashMap<DiskId, DiskReport>>,
    changes: Mutex<Vec<String>>,
}

impl Nodes {
    pub(crate) fn new(cluster: Arc<FollowingCluster>) -> Self {
        let (silent, reports, changes) = Default::default();
        Self { cluster, silent, reports, changes }
    }

    /// Makes a node unreachable.
    pub(crate) fn silence(&self, node: NodeId) {
        self.silent.lock().insert(node);
    }

    /// Sets what a node reports of a disk.
    pub(crate) fn set_report(&self, disk: DiskId, report: DiskReport) {
        self.reports.lock().insert(disk, report);
    }

    /// Returns the changes that nodes have received.
    pub(crate) fn changes(&self) -> Vec<String> {
        self.changes.lock().clone()
    }

    fn check_reachable(&self, node: NodeId) -> Result<(), WireError> {
        match self.silent.lock().contains(&node) {
            true => Err(WireError::new(ErrorKind::Unavailable, "connection refused")),
            false => Ok(()),
        }
    }

    fn change(&self, node: NodeId, what: &str) -> Result<(), WireError> {
        self.check_reachable(node)?;
        self.changes.lock().push(format!("{node}: {what}"));
        Ok(())
    }
}

#[async_trait]
impl NodeAdmin for Nodes {
    async fn node_status(&self, node: NodeId) -> Result<NodeReport, WireError> {
        self.check_reachable(node)?;
        let map = self.cluster.map();
        let reports = self.reports.lock().clone();
        let disks = map.disks.iter().filter(|disk| disk.node_id == node);
        let disks = disks.map(|disk| ConfiguredDisk {
            id: Some(disk.disk_id),
            generation: disk.generation,
            name: disk.name.clone(),
            report: reports.get(&disk.disk_id).cloned().unwrap_or_default(),
        });
        // A disk that is not in the cluster map.
        let copy = ConfiguredDisk {
            name: "copy".to_owned(),
            report: DiskReport { offline: Some("is a copy".to_owned()), ..DiskReport::default() },
            ..ConfiguredDisk::default()
        };
        Ok(NodeReport {
            id: node,
            run: RunId([0; 16]),
            name: String::new(),
            version: "test".to_owned(),
            epoch: Epoch(0),
            disks: disks.chain([copy]).collect(),
        })
    }

    async fn update_scrub(
        &self,
        node: NodeId,
        _disk: Option<DiskId>,
        _change: ScrubChange,
    ) -> Result<(), WireError> {
        self.change(node, "update scrub")
    }

    async fn add_disk(
        &self,
        node: NodeId,
        path: String,
        _create: bool,
    ) -> Result<DiskId, WireError> {
        self.change(node, &format!("add {path}"))?;
        Ok(DiskId([0xdd; 16]))
    }

    async fn detach_disk(&self, node: NodeId, disk: DiskId) -> Result<(), WireError> {
        self.change(node, &format!("detach {disk}"))
    }
}
