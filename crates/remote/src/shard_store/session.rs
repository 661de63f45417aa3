use std::sync::Arc;

use custos_core::{ClusterMap, DiskId, NodeId};
use custos_transport::Direct;
use custos_wire::{
    ProtoField,
    internal_v1::{Responder, shard_service_client::ShardServiceClient},
};
use tokio::time::Instant;
use tonic::Request;

use crate::{
    channels::{Channel, RpcError},
    convert::{ShardResponder, ShardTarget},
};

/// One attempt to call a storage node.
pub(super) struct Session {
    pub(super) client: ShardServiceClient<Direct<Channel>>,
    pub(super) target: ShardTarget,
    pub(super) map: Arc<ClusterMap>,
    pub(super) deadline: Instant,
    pub(super) has_shortcuts: bool,
}

impl Session {
    /// Creates a request with the remaining time, after which the node cancels it.
    pub(super) fn request<T>(&self, message: T) -> Request<T> {
        self.with_deadline(Request::new(message))
    }

    pub(super) fn with_deadline<T>(&self, mut request: Request<T>) -> Request<T> {
        request.set_timeout(self.deadline.saturating_duration_since(Instant::now()));
        request
    }

    /// Rejects the response of another disk than the requested one.
    pub(super) fn check_responder(&self, responder: Option<Responder>) -> Result<(), RpcError> {
        let found = ShardResponder::from_proto(responder.unwrap_or_default())?;
        let ShardTarget { node_id, disk_id, .. } = self.target;
        if found == (ShardResponder { node_id, disk_id }) {
            return Ok(());
        }
        let found = self.name(found.node_id, found.disk_id);
        let requested = self.name(node_id, disk_id);
        let reason = format!("{found} responds instead of {requested}");
        Err(RpcError::UnexpectedResponse(reason))
    }

    fn name(&self, node: NodeId, disk: DiskId) -> String {
        let node = self.map.node(node).map_or_else(|| node.to_string(), |node| node.name.clone());
        let disk = self.map.disk(disk).map_or_else(|| disk.to_string(), |disk| disk.name.clone());
        format!("{disk} of node {node}")
    }
}
