use std::sync::Arc;

use custos_core::{DiskId, NodeId, NodeReport, ScrubChange};
use custos_wire::{
    ProtoField,
    internal_v1::{
        AddDiskRequest, DetachDiskRequest, GetStatusRequest, UpdateScrubSettingsRequest,
        shard_service_client::ShardServiceClient,
    },
};
use tokio::time::Instant;
use tonic::Request;

use crate::{
    PeerError,
    channels::{Call, CallError, Channel, Peer, RpcError},
    limits::{ADMIN_DEADLINE, STATUS_DEADLINE},
};

/// Administers one storage node.
#[derive(Clone)]
pub struct NodeClient {
    node_id: NodeId,
    peer: Arc<Peer>,
}

impl NodeClient {
    pub(super) fn new(node_id: NodeId, peer: Arc<Peer>) -> Self {
        Self { node_id, peer }
    }

    /// # Errors
    /// If the node does not respond within [`STATUS_DEADLINE`], or another node responds.
    pub async fn status(&self) -> Result<NodeReport, PeerError> {
        Ok(self.status_with_file_systems().await?.0)
    }

    /// Also returns a text for each directory, which is equal for those on one file system.
    ///
    /// # Errors
    /// As [`status`](Self::status).
    pub async fn status_with_file_systems(
        &self,
    ) -> Result<(NodeReport, Vec<(DiskId, String)>), PeerError> {
        let request = timed(GetStatusRequest {}, STATUS_DEADLINE);
        let call = Call::Control(Instant::now() + STATUS_DEADLINE);
        let expected = self.node_id;
        let response = self.peer.call(call, |channel| async move {
            let response = ShardServiceClient::new(channel).get_status(request).await?.into_inner();
            let listed = response.file_systems.iter();
            let file_systems = listed
                .filter_map(|it| Some((it.disk.parse().ok()?, it.file_system.clone())))
                .collect();
            let node = NodeReport::from_proto(response)?;
            if node.id != expected {
                let reason = format!("node {} responds instead of node {expected}", node.id);
                return Err(RpcError::UnexpectedResponse(reason));
            }
            Ok((node, file_systems))
        });
        response.await.map_err(|error| self.peer.error(error))
    }

    /// Changes the scrub settings of one disk or of all disks.
    ///
    /// # Errors
    /// If the node does not respond or rejects the request.
    pub async fn update_scrub(
        &self,
        disk: Option<DiskId>,
        change: ScrubChange,
    ) -> Result<(), PeerError> {
        self.verify_node().await?;
        let request = UpdateScrubSettingsRequest { disk: disk.to_proto(), ..change.to_proto() };
        let request = timed(request, ADMIN_DEADLINE);
        let response = self.admin(|channel| async move {
            ShardServiceClient::new(channel).update_scrub_settings(request).await?;
            Ok(())
        });
        response.await.map_err(|error| self.peer.error(error))
    }

    /// Takes a directory into service as a disk. `create` initializes the disk if the directory is
    /// empty or missing.
    ///
    /// # Errors
    /// If the node does not respond or rejects the request.
    pub async fn add_disk(&self, path: String, create: bool) -> Result<DiskId, PeerError> {
        self.verify_node().await?;
        let request = timed(AddDiskRequest { path, create }, ADMIN_DEADLINE);
        let response = self.admin(|channel| async move {
            let response = ShardServiceClient::new(channel).add_disk(request).await?.into_inner();
            Ok(DiskId::from_proto(response.disk_id)?)
        });
        response.await.map_err(|error| self.peer.error(error))
    }

    /// Takes a disk out of service until it is added again or the node restarts.
    ///
    /// # Errors
    /// If the node does not respond or rejects the request.
    pub async fn detach_disk(&self, disk_id: DiskId) -> Result<(), PeerError> {
        self.verify_node().await?;
        let request = timed(DetachDiskRequest { disk_id: disk_id.0.to_vec() }, ADMIN_DEADLINE);
        let response = self.admin(|channel| async move {
            ShardServiceClient::new(channel).detach_disk(request).await?;
            Ok(())
        });
        response.await.map_err(|error| self.peer.error(error))
    }

    /// Administrative requests do not name the node, so it is verified first.
    async fn verify_node(&self) -> Result<(), PeerError> {
        self.status().await.map(drop)
    }

    async fn admin<T, F>(&self, rpc: impl FnOnce(Channel) -> F + Send) -> Result<T, CallError>
    where
        F: Future<Output = Result<T, RpcError>> + Send,
    {
        self.peer.call(Call::Control(Instant::now() + ADMIN_DEADLINE), rpc).await
    }
}

fn timed<T>(message: T, deadline: std::time::Duration) -> Request<T> {
    let mut request = Request::new(message);
    request.set_timeout(deadline);
    request
}
