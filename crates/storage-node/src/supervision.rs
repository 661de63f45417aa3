//! Compares the registrations of this process with the cluster map. Pure.

use custos_core::{ClusterMap, DiskGeneration, DiskId, DiskState, Epoch, NodeId, RunId};

use crate::NodeFailure;
use crate::error::address_of;

/// The registration of this process.
#[derive(Debug, Clone, Copy)]
pub(crate) struct OwnNode {
    pub(crate) node_id: NodeId,
    pub(crate) run: RunId,
    /// First map epoch that contains this process.
    pub(crate) registered: Epoch,
}

/// The registration of a disk.
#[derive(Debug, Clone, Copy)]
pub(crate) struct OwnDisk {
    pub(crate) disk_id: DiskId,
    pub(crate) generation: DiskGeneration,
    /// First map epoch that contains this registration.
    pub(crate) registered: Epoch,
}

/// Returns the error if another process has registered as this node.
pub(crate) fn replacement(map: &ClusterMap, own: OwnNode) -> Option<NodeFailure> {
    let node = map.node(own.node_id).filter(|_| map.epoch >= own.registered)?;
    (node.run != own.run).then(|| NodeFailure::SameIdentity {
        node_id: own.node_id,
        own_run: own.run,
        other_run: node.run,
        other_name: node.name.clone(),
        other_endpoint: address_of(&node.endpoint),
    })
}

/// Returns the reason if this process must not serve the disk any more.
pub(crate) fn lost(map: &ClusterMap, node: OwnNode, own: OwnDisk) -> Option<String> {
    let disk = map.disk(own.disk_id).filter(|_| map.epoch >= own.registered)?;
    let id = own.disk_id;
    if disk.state == DiskState::Removed {
        return Some(format!("disk {id} was decommissioned"));
    }
    if disk.node_id != node.node_id {
        let other = map.node(disk.node_id);
        let name = other.map_or_else(|| disk.node_id.to_string(), |node| node.name.clone());
        return Some(format!(
            "node {name} has put disk {id} into service as generation {} (here: {}): one of \
             the two disks is a copy; detach it here or there",
            disk.generation, own.generation
        ));
    }
    if disk.state == DiskState::Released {
        return Some(format!("disk {id} was released for use by any node: add it again"));
    }
    (disk.generation > own.generation).then(|| {
        format!(
            "disk {id} was put into service again as generation {} (here: {}): one of the two \
             disks is a copy; keep the newer one",
            disk.generation, own.generation
        )
    })
}

#[cfg(test)]
mod tests {
    use custos_core::{DiskRecord, Labels, NodeRecord, Timestamp};

    use super::*;

    const NODE: OwnNode =
        OwnNode { node_id: NodeId([1; 16]), run: RunId([7; 16]), registered: Epoch(5) };
    const DISK: OwnDisk =
        OwnDisk { disk_id: DiskId([3; 16]), generation: DiskGeneration(4), registered: Epoch(6) };

    fn map() -> ClusterMap {
        let node = |id, name: &str| NodeRecord {
            node_id: NodeId([id; 16]),
            name: name.to_owned(),
            endpoint: format!("https://{name}:7400"),
            labels: Labels::default(),
            run: NODE.run,
            signing_key: None,
            registered_at: Timestamp::from_millis(0),
        };
        let disk = DiskRecord {
            disk_id: DISK.disk_id,
            node_id: NODE.node_id,
            name: "disk 0".to_owned(),
            weight: 1,
            generation: DISK.generation,
            opening: RunId([0; 16]),
            state: DiskState::InService,
        };
        ClusterMap {
            epoch: Epoch(9),
            nodes: vec![node(1, "a"), node(2, "b")],
            disks: vec![disk],
            placement_groups: Vec::new(),
            ..ClusterMap::default()
        }
    }

    #[test]
    fn an_unchanged_registration_is_valid() {
        assert_eq!(replacement(&map(), NODE), None);
        assert_eq!(lost(&map(), NODE, DISK), None);
        assert_eq!(replacement(&ClusterMap::default(), NODE), None);
        assert_eq!(lost(&ClusterMap::default(), NODE, DISK), None);
    }

    #[test]
    fn another_process_with_the_same_identity_is_reported_with_its_endpoint() {
        let mut map = map();
        map.nodes[0].run = RunId([8; 16]);
        let failure = replacement(&map, NODE).expect("usurped").to_string();
        assert!(failure.contains("two nodes have one identity"), "{failure}");
        assert!(failure.contains("https://a:7400"), "{failure}");
        // This map is older than the registration.
        map.epoch = Epoch(4);
        assert_eq!(replacement(&map, NODE), None);
    }

    #[test]
    fn a_disk_that_was_taken_over_decommissioned_or_released_is_lost() {
        let changed = |change: &dyn Fn(&mut DiskRecord)| {
            let mut map = map();
            change(&mut map.disks[0]);
            lost(&map, NODE, DISK).expect("lost")
        };
        let moved = changed(&|disk| disk.node_id = NodeId([2; 16]));
        assert!(moved.contains("node b has put"), "{moved}");
        let again = changed(&|disk| disk.generation = DiskGeneration(5));
        assert!(again.contains("as generation 5 (here: 4)"), "{again}");
        let removed = changed(&|disk| disk.state = DiskState::Removed);
        assert!(removed.contains("was decommissioned"), "{removed}");
        let released = changed(&|disk| disk.state = DiskState::Released);
        assert!(released.contains("was released") && released.contains("add it"), "{released}");
        // This map is older than the registration.
        let mut before = map();
        (before.epoch, before.disks[0].state) = (Epoch(5), DiskState::Released);
        assert_eq!(lost(&before, NODE, DISK), None);
    }
}
