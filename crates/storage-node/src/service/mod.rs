//! The gRPC service `custos.internal.v1.ShardService`.

mod listing;
mod local;
mod reading;
mod writing;

pub use local::LocalNode;

use std::sync::Arc;

use custos_core::limits::GRPC_MESSAGE_BYTES_MAX;
use custos_core::{
    ChunkIndex, DeletionAuthorization, DiskId, Epoch, EvidenceId, LogIndex, PlacementGroupId,
    ShardKey,
};
use custos_ledger::holdings::HoldingRequest;
use custos_ports::{ShardError, ShardStore, possession_proof};
use custos_remote::access::{self, Authorized, RejectionLog};
use custos_remote::convert::ShardResponder;
use custos_remote::failure::shard_error_to_status;
use custos_remote::limits::SHARD_ITEMS_MAX;
use custos_transport::{MessageReader, Responses, respond};
use custos_wire::internal_v1 as v1;
use custos_wire::internal_v1::shard_service_server::{ShardService, ShardServiceServer};
use custos_wire::{ProtoField, WireError, parse_field};
use tonic::{Extensions, Request, Response, Status, Streaming};

use crate::node::{Node, ServingDisk};

/// Serves the disks of one node.
#[derive(Clone)]
pub struct ShardHandler {
    node: Arc<Node>,
    /// False only in tests of the transport.
    checks_writes: bool,
}

impl ShardHandler {
    pub(crate) fn new(node: Arc<Node>) -> Self {
        Self { node, checks_writes: true }
    }

    #[cfg(feature = "fakes")]
    pub(crate) fn unchecked(node: Arc<Node>) -> Self {
        Self { node, checks_writes: false }
    }

    pub(crate) fn into_server(self) -> Authorized<ShardServiceServer<Self>> {
        let deps = &self.node.deps;
        let cluster = self.node.cluster();
        let log = RejectionLog::new(deps.ledger.clone(), deps.entropy.clone());
        let server = ShardServiceServer::new(self);
        Authorized::new(server.max_decoding_message_size(GRPC_MESSAGE_BYTES_MAX), move || {
            cluster.map()
        })
        .recording(log)
    }

    /// Rejects a storage node that has no slot in the placement group.
    async fn check_reader(
        &self,
        caller: &Extensions,
        target: Option<&v1::Target>,
        placement_group: Option<u32>,
        evidence_id: &[u8],
    ) -> Result<(), WireError> {
        // The caller can have just begun to receive a slot.
        self.node.catch_up(Epoch(target.map_or(0, |it| it.epoch))).await;
        let map = self.node.cluster().map();
        let checked =
            access::check_shard_reader(caller, &map, placement_group.map(PlacementGroupId));
        if checked.is_err() {
            access::record_rejection(caller, EvidenceId::from_slice(evidence_id)).await;
        }
        checked
    }

    async fn resolve_target(
        &self,
        target: Option<&v1::Target>,
        placement_group: Option<PlacementGroupId>,
    ) -> Result<Arc<ServingDisk>, Status> {
        let target = parse_field("target", target.cloned())?;
        self.node.resolve_target(target, placement_group).await
    }

    async fn resolve_shard(
        &self,
        target: Option<&v1::Target>,
        key: Option<&v1::Key>,
    ) -> Result<(Arc<ServingDisk>, ShardKey), Status> {
        let key: ShardKey = parse_field("key", key.cloned())?;
        Ok((self.resolve_target(target, Some(key.placement_group)).await?, key))
    }

    fn local(&self) -> LocalNode {
        LocalNode::new(self.node.clone())
    }

    fn responder(&self, disk: &ServingDisk) -> Option<v1::Responder> {
        let node_id = self.node.own().node_id;
        Some(ShardResponder { node_id, disk_id: disk.store.disk_id() }.to_proto())
    }
}

fn failed(error: ShardError) -> Status {
    shard_error_to_status(&error)
}

/// Enters a write or deletion in the custody log if it was not authorized.
async fn recorded(
    caller: &Extensions,
    evidence_id: Option<EvidenceId>,
    result: Result<(), ShardError>,
) -> Result<(), Status> {
    if let Err(ShardError::NotAuthorized { .. }) = result {
        access::record_rejection(caller, evidence_id).await;
    }
    result.map_err(failed)
}

/// Page size: 1 to 1000; 0 requests the maximum.
fn page_items(asked: u32) -> usize {
    match asked as usize {
        0 => SHARD_ITEMS_MAX,
        some => some.min(SHARD_ITEMS_MAX),
    }
}

fn removal(
    request: &v1::RemoveRequest,
) -> Result<(Vec<ShardKey>, DeletionAuthorization), WireError> {
    if request.keys.len() > SHARD_ITEMS_MAX {
        let given = request.keys.len();
        let what = format_args!("{given} keys given; at most {SHARD_ITEMS_MAX} are allowed");
        return Err(WireError::invalid("keys", what));
    }
    let reason = parse_field("reason", Some(request.reason))?;
    let ledger_index = LogIndex(request.ledger_index);
    let keys = parse_field("keys", Some(request.keys.clone()))?;
    Ok((keys, DeletionAuthorization { reason, ledger_index }))
}

type Reply<T> = Result<Response<T>, Status>;

#[tonic::async_trait]
impl ShardService for ShardHandler {
    async fn write(
        &self,
        mut request: Request<Streaming<v1::WriteRequest>>,
    ) -> Reply<v1::WriteResponse> {
        let stream = MessageReader::of_request(&mut request);
        let (metadata, caller, _) = request.into_parts();
        self.receive(&caller, &metadata, stream).await
    }

    type ReadStream = Responses<v1::ReadResponse>;

    async fn read(
        &self,
        request: Request<v1::ReadRequest>,
    ) -> Result<Response<Self::ReadStream>, Status> {
        let (metadata, caller, request) = request.into_parts();
        let key = request.key.clone().unwrap_or_default();
        if key.chunk != ChunkIndex::MANIFEST.0
            || !access::is_manifest_reader(&caller, &self.node.cluster().map())
        {
            self.check_reader(
                &caller,
                request.target.as_ref(),
                Some(key.placement_group),
                &key.evidence_id,
            )
            .await?;
        }
        self.send(&metadata, request).await.map(respond)
    }

    async fn list(&self, request: Request<v1::ListRequest>) -> Reply<v1::ListResponse> {
        let (_, caller, request) = request.into_parts();
        self.check_reader(
            &caller,
            request.target.as_ref(),
            Some(request.placement_group),
            &request.evidence_id,
        )
        .await?;
        self.list_evidence(request).await.map(Response::new)
    }

    async fn list_all(&self, request: Request<v1::ListAllRequest>) -> Reply<v1::ListAllResponse> {
        let (_, caller, request) = request.into_parts();
        self.check_reader(&caller, request.target.as_ref(), request.placement_group, &[]).await?;
        self.list_disk(request).await.map(Response::new)
    }

    async fn verify(&self, request: Request<v1::VerifyRequest>) -> Reply<v1::VerifyResponse> {
        let v1::VerifyRequest { target, key } = request.into_inner();
        let (disk, key) = self.resolve_shard(target.as_ref(), key.as_ref()).await?;
        disk.store.verify(&key).await.map_err(failed)?;
        Ok(Response::new(v1::VerifyResponse { responder: self.responder(&disk) }))
    }

    async fn prove(&self, request: Request<v1::ProveRequest>) -> Reply<v1::ProveResponse> {
        let v1::ProveRequest { target, key, challenge } = request.into_inner();
        let challenge = parse_field("challenge", Some(challenge))?;
        let (disk, key) = self.resolve_shard(target.as_ref(), key.as_ref()).await?;
        let (shard, _memory) = disk.store.read_reserved(key, None).await.map_err(failed)?;
        let proof = possession_proof(&shard, challenge).to_vec();
        Ok(Response::new(v1::ProveResponse { responder: self.responder(&disk), proof }))
    }

    async fn sign_holding(
        &self,
        request: Request<v1::SignHoldingRequest>,
    ) -> Reply<v1::SignHoldingResponse> {
        let v1::SignHoldingRequest { target, request } = request.into_inner();
        let request =
            HoldingRequest::decode(&request).map_err(|it| WireError::invalid("request", it))?;
        let disk = self.resolve_target(target.as_ref(), Some(request.placement_group)).await?;
        let holding = disk.store.sign_holding(&request).await.map_err(failed)?.encode();
        Ok(Response::new(v1::SignHoldingResponse { responder: self.responder(&disk), holding }))
    }

    async fn remove(&self, request: Request<v1::RemoveRequest>) -> Reply<v1::RemoveResponse> {
        let (_, caller, request) = request.into_parts();
        let (keys, authorization) = removal(&request)?;
        let placement_group = keys.first().map(|key| key.placement_group);
        let disk = self.resolve_target(request.target.as_ref(), placement_group).await?;
        let removed = disk.store.remove(&keys, authorization).await;
        recorded(&caller, keys.first().map(|key| key.evidence_id), removed).await?;
        Ok(Response::new(v1::RemoveResponse { responder: self.responder(&disk) }))
    }

    async fn list_quarantined_items(
        &self,
        request: Request<v1::ListQuarantinedItemsRequest>,
    ) -> Reply<v1::ListQuarantinedItemsResponse> {
        self.quarantined(request.into_inner()).await.map(Response::new)
    }

    async fn get_status(&self, _: Request<v1::GetStatusRequest>) -> Reply<v1::GetStatusResponse> {
        let entry = |(disk, file_system): (DiskId, _)| v1::DiskFileSystem {
            disk: disk.to_string(),
            file_system,
        };
        let file_systems = self.node.file_systems().into_iter().map(entry).collect();
        Ok(Response::new(v1::GetStatusResponse {
            file_systems,
            ..self.node.status().await.to_proto()
        }))
    }

    async fn update_scrub_settings(
        &self,
        request: Request<v1::UpdateScrubSettingsRequest>,
    ) -> Reply<v1::UpdateScrubSettingsResponse> {
        let mut request = request.into_inner();
        let disk = Option::<DiskId>::from_proto(request.disk.take());
        let disk = disk.map_err(|error| WireError::from(error.in_field("disk")))?;
        let change = ProtoField::from_proto(request).map_err(WireError::from)?;
        self.local().update_scrub(disk, change)?;
        Ok(Response::new(v1::UpdateScrubSettingsResponse {}))
    }

    async fn add_disk(&self, request: Request<v1::AddDiskRequest>) -> Reply<v1::AddDiskResponse> {
        let v1::AddDiskRequest { path, create } = request.into_inner();
        let disk_id = self.local().add_disk(&path, create).await?;
        Ok(Response::new(v1::AddDiskResponse { disk_id: disk_id.0.to_vec() }))
    }

    async fn detach_disk(
        &self,
        request: Request<v1::DetachDiskRequest>,
    ) -> Reply<v1::DetachDiskResponse> {
        let disk_id = parse_field("disk_id", Some(request.into_inner().disk_id))?;
        self.local().detach_disk(disk_id).await?;
        Ok(Response::new(v1::DetachDiskResponse {}))
    }
}
