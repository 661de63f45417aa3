use async_trait::async_trait;
use custos_core::{DiskId, NodeId, NodeReport, ScrubChange};
use custos_wire::WireError;

/// Administers storage nodes, over the network or in this process. If a node does not respond,
/// calls fail with `Unavailable`.
#[async_trait]
pub trait NodeAdmin: Send + Sync {
    /// Returns the status of a node.
    ///
    /// # Errors
    /// `Unavailable`, or `NotFound` for an unknown node.
    async fn node_status(&self, node: NodeId) -> Result<NodeReport, WireError>;

    /// Also returns a text for each directory, which is equal for those on one file system.
    ///
    /// # Errors
    /// As [`node_status`](Self::node_status).
    async fn node_status_with_file_systems(
        &self,
        node: NodeId,
    ) -> Result<(NodeReport, Vec<(DiskId, String)>), WireError> {
        Ok((self.node_status(node).await?, Vec::new()))
    }

    /// Changes the scrub settings of one disk of a node, or of all its disks in service.
    ///
    /// # Errors
    /// `Unavailable`, `NotFound`, or `Invalid` for a setting of 0.
    async fn update_scrub(
        &self,
        node: NodeId,
        disk: Option<DiskId>,
        change: ScrubChange,
    ) -> Result<(), WireError>;

    /// Takes the disk in a directory into service. `create` initializes the disk if the directory
    /// is empty or missing.
    ///
    /// # Errors
    /// `Unavailable`, `NotFound`, or a rejection by the node or the ledger.
    async fn add_disk(&self, node: NodeId, path: String, create: bool)
    -> Result<DiskId, WireError>;

    /// Takes a disk out of service. It stays in the cluster map.
    ///
    /// # Errors
    /// `Unavailable`, `NotFound`.
    async fn detach_disk(&self, node: NodeId, disk: DiskId) -> Result<(), WireError>;
}
