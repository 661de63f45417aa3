use async_trait::async_trait;
use custos_core::{DiskId, NodeId, NodeReport, ScrubChange};
use custos_gateway::NodeAdmin;
use custos_remote::{ClusterPeers, PeerError};
use custos_storage_node::LocalNode;
use custos_wire::WireError;

/// Calls the storage node of this process directly, and others over the network.
pub(crate) struct ClusterAdmin {
    peers: ClusterPeers,
    own: Option<LocalNode>,
}

impl ClusterAdmin {
    pub(crate) fn new(peers: ClusterPeers, own: Option<LocalNode>) -> Self {
        Self { peers, own }
    }

    fn own(&self, node: NodeId) -> Option<&LocalNode> {
        self.own.as_ref().filter(|own| own.node_id() == node)
    }
}

#[async_trait]
impl NodeAdmin for ClusterAdmin {
    async fn node_status(&self, node: NodeId) -> Result<NodeReport, WireError> {
        Ok(self.node_status_with_file_systems(node).await?.0)
    }

    async fn node_status_with_file_systems(
        &self,
        node: NodeId,
    ) -> Result<(NodeReport, Vec<(DiskId, String)>), WireError> {
        if let Some(own) = self.own(node) {
            return Ok((own.status().await, own.file_systems()));
        }
        let client = self.peers.node_client(node).map_err(failed)?;
        client.status_with_file_systems().await.map_err(failed)
    }

    async fn update_scrub(
        &self,
        node: NodeId,
        disk: Option<DiskId>,
        change: ScrubChange,
    ) -> Result<(), WireError> {
        if let Some(own) = self.own(node) {
            return own.update_scrub(disk, change);
        }
        let client = self.peers.node_client(node).map_err(failed)?;
        client.update_scrub(disk, change).await.map_err(failed)
    }

    async fn add_disk(
        &self,
        node: NodeId,
        path: String,
        create: bool,
    ) -> Result<DiskId, WireError> {
        if let Some(own) = self.own(node) {
            return own.add_disk(&path, create).await;
        }
        let client = self.peers.node_client(node).map_err(failed)?;
        client.add_disk(path, create).await.map_err(failed)
    }

    async fn detach_disk(&self, node: NodeId, disk: DiskId) -> Result<(), WireError> {
        if let Some(own) = self.own(node) {
            return own.detach_disk(disk).await;
        }
        let client = self.peers.node_client(node).map_err(failed)?;
        client.detach_disk(disk).await.map_err(failed)
    }
}

fn failed(error: PeerError) -> WireError {
    match error {
        PeerError::Failed { error, .. } => error,
        other => WireError::new(other.kind(), other.to_string()),
    }
}
