//! Cluster administration: status, placement groups, disks, repair, scrub, ledger members, backups
//! and recovery.

mod backup;
mod disks;
mod members;
mod placement_groups;
mod plannable;
mod recovery;
mod repair;
mod scrub;
mod status;

use std::{future::Future, time::Duration};

use custos_core::{
    ClusterMap, DiskId, ErrorKind, NodeId, NodeRecord, Rejection, RejectionCode, Rule,
};
use custos_wire::WireError;
use tokio::time::timeout;

pub use self::placement_groups::CreatedPlacementGroups;
pub(crate) use self::recovery::Location;
use crate::GatewayError;

/// Deadline of a change on a node. To open a disk, a node may have to scan it.
const CHANGE_DEADLINE: Duration = Duration::from_secs(60);
/// Nodes that are called concurrently.
const CONCURRENT_NODES_MAX: usize = 256;

/// Adds the name of the node to errors.
async fn within_deadline<T>(
    node: &str,
    call: impl Future<Output = Result<T, WireError>>,
) -> Result<T, GatewayError> {
    let result = timeout(CHANGE_DEADLINE, call).await.unwrap_or_else(|_| {
        let message = format!("no response within {} s", CHANGE_DEADLINE.as_secs());
        Err(WireError::new(ErrorKind::Unknown, message))
    });
    result.map_err(|error| {
        let message = format!("node {node}: {}", error.message);
        WireError { message, ..error }.into()
    })
}

/// Finds a node by name or ID.
fn find_node<'a>(map: &'a ClusterMap, text: &str) -> Result<&'a NodeRecord, GatewayError> {
    let id = text.parse::<NodeId>().ok();
    let is_match = |node: &&NodeRecord| node.name == text || Some(node.node_id) == id;
    map.nodes.iter().find(is_match).ok_or_else(|| {
        let known: Vec<_> = map.nodes.iter().take(20).map(|node| node.name.as_str()).collect();
        let shown: String = text.chars().take(80).collect();
        let reason = format!("there is no node {shown:?}; known nodes: {}", known.join(", "));
        Rejection::new(RejectionCode::NotFound, Rule::R14, "node", reason).into()
    })
}

fn node_of(map: &ClusterMap, disk: DiskId) -> Result<&NodeRecord, GatewayError> {
    let node = map.disk(disk).and_then(|disk| map.node(disk.node_id));
    node.ok_or_else(|| {
        let reason = format!("there is no disk {disk} in the cluster");
        Rejection::new(RejectionCode::NotFound, Rule::R14, "disk", reason).into()
    })
}
