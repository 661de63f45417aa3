use async_trait::async_trait;
use custos_core::{NodeId, RunId};
use custos_remote::{ClusterPeers, PeerError};
use custos_storage_node::NodePeers;

/// Queries other storage nodes over the network.
pub(crate) struct RemoteNodes(pub(crate) ClusterPeers);

#[async_trait]
impl NodePeers for RemoteNodes {
    async fn run_of(&self, node: NodeId) -> Result<RunId, String> {
        let text = |error: PeerError| error.to_string();
        let status = self.0.node_client(node).map_err(text)?.status().await;
        Ok(status.map_err(text)?.run)
    }
}
