use custos_core::{Actor, DiskId, NodeRecord, Quarantined};
use custos_ledger::Command;
use tracing::{info, warn};

use super::{find_node, node_of, within_deadline};
use crate::{Gateway, GatewayError};

impl Gateway {
    /// Takes a directory's disk into service on a running node; `node` is a name or an ID. `create`
    /// initializes a disk there if the directory is empty or missing.
    ///
    /// # Errors
    /// `NotFound`, a node that does not respond, or a rejection by the node or the ledger.
    pub async fn add_disk(
        &self,
        actor: &Actor,
        node: &str,
        path: String,
        create: bool,
    ) -> Result<DiskId, GatewayError> {
        let map = self.inner.deps.cluster.refresh().await?;
        let found = find_node(&map, node)?;
        let add = self.inner.deps.node_admin.add_disk(found.node_id, path.clone(), create);
        let disk_id = within_deadline(&found.name, add).await?;
        info!(actor = %actor.name, node = %found.name, path, disk = %disk_id, "disk added");
        self.inner.deps.cluster.refresh().await?;
        Ok(disk_id)
    }

    /// Takes a disk out of service until its node restarts.
    ///
    /// # Errors
    /// `NotFound`, or a node that does not respond.
    pub async fn detach_disk(&self, actor: &Actor, disk_id: DiskId) -> Result<(), GatewayError> {
        let map = self.inner.deps.cluster.refresh().await?;
        let node = node_of(&map, disk_id)?;
        self.detach_from(node, disk_id).await?;
        info!(actor = %actor.name, node = %node.name, disk = %disk_id, "disk detached");
        Ok(())
    }

    /// Removes a disk from the cluster permanently.
    ///
    /// # Errors
    /// `NotFound`, or a rejection by the ledger, such as for a disk that placement groups use.
    pub async fn decommission_disk(
        &self,
        actor: &Actor,
        disk_id: DiskId,
        reason: String,
    ) -> Result<(), GatewayError> {
        self.check_empty("disk", &[disk_id]).await?;
        self.withdraw_disk(actor, disk_id, Command::RemoveDisk { disk_id, reason }).await
    }

    /// Releases a disk from its node so that any node can take it into service.
    ///
    /// # Errors
    /// `NotFound`, or a rejection by the ledger.
    pub async fn release_disk(
        &self,
        actor: &Actor,
        disk_id: DiskId,
        reason: String,
    ) -> Result<(), GatewayError> {
        self.withdraw_disk(actor, disk_id, Command::ReleaseDisk { disk_id, reason }).await
    }

    async fn withdraw_disk(
        &self,
        actor: &Actor,
        disk_id: DiskId,
        command: Command,
    ) -> Result<(), GatewayError> {
        let map = self.inner.deps.cluster.refresh().await?;
        let node = node_of(&map, disk_id)?;
        // If the ledger rejects the command, the disk must stay in service.
        self.submit(actor, command).await?;
        // A node that does not respond reads the change in the map later, and stops serving the
        // disk.
        if let Err(error) = self.detach_from(node, disk_id).await {
            warn!(node = %node.name, disk = %disk_id, %error, "disk not detached yet");
        }
        info!(actor = %actor.name, node = %node.name, disk = %disk_id, "disk withdrawn");
        self.inner.deps.cluster.refresh().await?;
        Ok(())
    }

    async fn detach_from(&self, node: &NodeRecord, disk_id: DiskId) -> Result<(), GatewayError> {
        let detach = self.inner.deps.node_admin.detach_disk(node.node_id, disk_id);
        within_deadline(&node.name, detach).await
    }

    /// Lists data on a disk that the store does not recognize, at most `limit` items.
    ///
    /// # Errors
    /// `NotFound`, or a disk that does not respond.
    pub async fn quarantine(
        &self,
        disk: DiskId,
        limit: usize,
    ) -> Result<Vec<Quarantined>, GatewayError> {
        let map = self.inner.deps.cluster.refresh().await?;
        node_of(&map, disk)?;
        Ok(self.store(disk).quarantine(limit).await?)
    }
}
