use std::{ops::Range, sync::Arc, time::Duration};

use async_trait::async_trait;
use custos_core::{ChunkIndex, DiskId, EvidenceId, ManifestRoot, NodeReport, PlacementGroupId};
use custos_ledger::holdings::{Holding, HoldingRequest};
use custos_ports::{
    DeletionAuthorization, DiskReport, Quarantined, ShardEntry, ShardError, ShardKey, ShardPage,
    ShardPieces, ShardRead, ShardStore, ShardWrite,
};
use custos_transport::Direct;
use custos_wire::{
    ProtoField,
    internal_v1::{
        GetStatusRequest, ListAllRequest, ListQuarantinedItemsRequest, ListRequest, ProveRequest,
        RemoveRequest, SignHoldingRequest, VerifyRequest, shard_service_client::ShardServiceClient,
    },
};
use tokio::time::{Instant, timeout_at};

use super::{
    Deadlines,
    listing::check_page,
    session::Session,
    transfer::{self, Checksum},
};
use crate::{
    Channels,
    channels::{Call, CallError, Channel, Peer, RpcError},
    cluster::{ClusterMapCache, NoRoute, Route},
    failure::{is_map_outdated, shard_error_from_status},
    limits::{CALLS_PER_ENDPOINT_MAX, SHARD_ITEMS_MAX, SHORT_READ_BYTES_MAX},
    payload::PayloadAssembly,
};

/// A disk of another node.
///
/// Every request names the node, the disk, its generation and the epoch of the caller's cluster
/// map. If the node reports that the map is outdated, the map is refreshed and the request retried
/// once.
pub struct RemoteShardStore {
    disk: DiskId,
    name: String,
    cache: Arc<ClusterMapCache>,
    channels: Channels,
    deadlines: Deadlines,
}

impl RemoteShardStore {
    pub(crate) fn new(
        disk: DiskId,
        name: String,
        cache: Arc<ClusterMapCache>,
        channels: Channels,
        deadlines: Deadlines,
    ) -> Self {
        Self { disk, name, cache, channels, deadlines }
    }

    async fn call<T, F>(
        &self,
        operation: &'static str,
        lane: fn(Instant) -> Call,
        limit: Duration,
        rpc: impl Fn(Session) -> F + Send + Sync,
    ) -> Result<T, ShardError>
    where
        F: Future<Output = Result<T, RpcError>> + Send,
    {
        let call = lane(Instant::now() + limit);
        let mut map = self.cache.map();
        let mut is_map_fresh = false;
        loop {
            let route = Route::find(&map, self.disk).map_err(|none| self.offline(none))?;
            let peer = self.channels.peer(&route.endpoint).map_err(|error| {
                self.offline(NoRoute { name: route.name, reason: error.to_string() })
            })?;
            let session = |channel: Channel| {
                let has_shortcuts = channel.has_shortcuts();
                let (target, map) = (route.target, map.clone());
                let client = ShardServiceClient::new(Direct::client(channel));
                rpc(Session { client, target, map, deadline: call.deadline(), has_shortcuts })
            };
            let error = match peer.call(call, session).await {
                Ok(response) => return Ok(response),
                Err(error) => error,
            };
            let is_map_outdated =
                matches!(&error, CallError::Failed(status) if is_map_outdated(status));
            if !is_map_outdated || is_map_fresh {
                return Err(self.error(operation, &peer, error));
            }
            match timeout_at(call.deadline(), self.cache.refresh()).await {
                Ok(Ok(newer)) => map = newer,
                // The error of the node is more useful than that of the ledger.
                Ok(Err(_)) | Err(_) => return Err(self.error(operation, &peer, error)),
            }
            is_map_fresh = true;
        }
    }

    /// Lists the shards of an evidence item or of one of its chunks.
    async fn list_shards(
        &self,
        (placement_group, evidence_id, chunk): (PlacementGroupId, EvidenceId, Option<ChunkIndex>),
        after: Option<ShardKey>,
        limit: usize,
    ) -> Result<ShardPage, ShardError> {
        self.call("list", Call::Control, self.deadlines.list, |mut session| async move {
            let request = session.request(ListRequest {
                target: Some(session.target.to_proto()),
                placement_group: placement_group.0,
                evidence_id: evidence_id.as_bytes().to_vec(),
                chunk: chunk.map(|chunk| chunk.0),
                after: after.to_proto(),
                limit: wire_limit(limit),
            });
            let response = session.client.list(request).await?.into_inner();
            session.check_responder(response.responder)?;
            let items = Vec::from_proto(response.items)?;
            let is_requested = |key: &ShardKey| {
                key.placement_group == placement_group
                    && key.evidence_id == evidence_id
                    && chunk.is_none_or(|chunk| key.chunk == chunk)
            };
            check_page(&items, response.more, limit, after, is_requested)
                .map_err(RpcError::UnexpectedResponse)?;
            Ok(ShardPage { items, more: response.more })
        })
        .await
    }

    fn error(&self, operation: &'static str, peer: &Peer, error: CallError) -> ShardError {
        let store = self.name.clone();
        match error {
            CallError::Failed(status) => shard_error_from_status(&status, &store, operation),
            CallError::Busy => {
                let endpoint = peer.endpoint();
                let reason =
                    format!("{CALLS_PER_ENDPOINT_MAX} calls to {endpoint} are in progress");
                ShardError::Overloaded { store, reason }
            }
            error => ShardError::Io { store, operation, reason: peer.error(error).to_string() },
        }
    }

    fn offline(&self, NoRoute { reason, .. }: NoRoute) -> ShardError {
        ShardError::Offline { store: self.name.clone(), reason }
    }
}

#[async_trait]
impl ShardStore for RemoteShardStore {
    fn name(&self) -> &str {
        &self.name
    }

    async fn write(&self, shard: ShardWrite) -> Result<(), ShardError> {
        self.call("write", Call::Bulk, self.deadlines.write, |session| {
            transfer::write(session, shard.clone(), None)
        })
        .await
        .map(drop)
    }

    async fn write_last(
        &self,
        shard: ShardWrite,
        manifest: ManifestRoot,
    ) -> Result<Option<Holding>, ShardError> {
        self.call("write", Call::Bulk, self.deadlines.write, |session| {
            transfer::write(session, shard.clone(), Some(manifest))
        })
        .await
    }

    async fn read(
        &self,
        key: &ShardKey,
        range: Option<Range<u64>>,
    ) -> Result<ShardRead, ShardError> {
        let lane = if key.chunk == ChunkIndex::MANIFEST { Call::ShortRead } else { Call::Bulk };
        let read = self.call("read", lane, self.deadlines.read, |session| {
            transfer::read(session, *key, range.clone(), Checksum::Needed, PayloadAssembly::finish)
        });
        read.await.map(|(header, payload)| ShardRead { header, payload })
    }

    async fn read_pieces(
        &self,
        key: &ShardKey,
        range: Range<u64>,
    ) -> Result<ShardPieces, ShardError> {
        let is_short = range.end.saturating_sub(range.start) <= SHORT_READ_BYTES_MAX;
        let lane = if is_short { Call::ShortRead } else { Call::Bulk };
        let read = self.call("read", lane, self.deadlines.read, |session| {
            transfer::read(
                session,
                *key,
                Some(range.clone()),
                Checksum::Redundant,
                PayloadAssembly::into_pieces,
            )
        });
        read.await.map(|(header, pieces)| ShardPieces { header, pieces: pieces.into() })
    }

    async fn list(
        &self,
        placement_group: PlacementGroupId,
        evidence_id: EvidenceId,
        after: Option<ShardKey>,
        limit: usize,
    ) -> Result<ShardPage, ShardError> {
        let limit = limit.clamp(1, SHARD_ITEMS_MAX);
        self.list_shards((placement_group, evidence_id, None), after, limit).await
    }

    async fn list_chunk(
        &self,
        placement_group: PlacementGroupId,
        evidence_id: EvidenceId,
        chunk: ChunkIndex,
    ) -> Result<Vec<ShardEntry>, ShardError> {
        let shards = (placement_group, evidence_id, Some(chunk));
        Ok(self.list_shards(shards, None, SHARD_ITEMS_MAX).await?.items)
    }

    async fn list_all(
        &self,
        placement_group: Option<PlacementGroupId>,
        after: Option<ShardKey>,
        limit: usize,
    ) -> Result<ShardPage, ShardError> {
        let limit = limit.clamp(1, SHARD_ITEMS_MAX);
        self.call("list", Call::Control, self.deadlines.list, |mut session| async move {
            let request = session.request(ListAllRequest {
                target: Some(session.target.to_proto()),
                placement_group: placement_group.map(|group| group.0),
                after: after.to_proto(),
                limit: wire_limit(limit),
            });
            let response = session.client.list_all(request).await?.into_inner();
            session.check_responder(response.responder)?;
            let items = Vec::from_proto(response.items)?;
            let is_requested =
                |key: &ShardKey| placement_group.is_none_or(|group| key.placement_group == group);
            check_page(&items, response.more, limit, after, is_requested)
                .map_err(RpcError::UnexpectedResponse)?;
            Ok(ShardPage { items, more: response.more })
        })
        .await
    }

    async fn verify(&self, key: &ShardKey) -> Result<(), ShardError> {
        self.call("verify", Call::Control, self.deadlines.verify, |mut session| async move {
            let request = session.request(VerifyRequest {
                target: Some(session.target.to_proto()),
                key: Some(key.to_proto()),
            });
            let response = session.client.verify(request).await?.into_inner();
            session.check_responder(response.responder)
        })
        .await
    }

    async fn prove(&self, key: &ShardKey, challenge: [u8; 32]) -> Result<[u8; 32], ShardError> {
        self.call("prove", Call::Control, self.deadlines.read, |mut session| async move {
            let request = session.request(ProveRequest {
                target: Some(session.target.to_proto()),
                key: Some(key.to_proto()),
                challenge: challenge.to_vec(),
            });
            let response = session.client.prove(request).await?.into_inner();
            session.check_responder(response.responder)?;
            Ok(ProtoField::from_proto(response.proof)?)
        })
        .await
    }

    async fn sign_holding(&self, asked: &HoldingRequest) -> Result<Holding, ShardError> {
        // A bucket reads the header of each shard, so this has the time of a write.
        self.call("sign", Call::Control, self.deadlines.write, |mut session| async move {
            let target = Some(session.target.to_proto());
            let request = session.request(SignHoldingRequest { target, request: asked.encode() });
            let response = session.client.sign_holding(request).await?.into_inner();
            session.check_responder(response.responder)?;
            let holding = Holding::decode(&response.holding).ok();
            let holding = holding.filter(|it| (it.disk, it.slot) == (self.disk, asked.slot));
            holding.ok_or_else(|| RpcError::UnexpectedResponse("an invalid holding".to_owned()))
        })
        .await
    }

    async fn quarantine(&self, limit: usize) -> Result<Vec<Quarantined>, ShardError> {
        let limit = limit.clamp(1, SHARD_ITEMS_MAX);
        self.call("list", Call::Control, self.deadlines.list, |mut session| async move {
            let request = session.request(ListQuarantinedItemsRequest {
                target: Some(session.target.to_proto()),
                limit: wire_limit(limit),
            });
            let response = session.client.list_quarantined_items(request).await?.into_inner();
            let mut items = Vec::<Quarantined>::from_proto(response.items)?;
            items.truncate(limit);
            Ok(items)
        })
        .await
    }

    async fn remove(
        &self,
        keys: &[ShardKey],
        authorization: DeletionAuthorization,
    ) -> Result<(), ShardError> {
        for keys in keys.chunks(SHARD_ITEMS_MAX) {
            self.call("remove", Call::Control, self.deadlines.remove, |mut session| async move {
                let request = session.request(RemoveRequest {
                    target: Some(session.target.to_proto()),
                    keys: keys.iter().map(ShardKey::to_proto).collect(),
                    reason: authorization.reason.to_proto(),
                    ledger_index: authorization.ledger_index.0,
                });
                let response = session.client.remove(request).await?.into_inner();
                session.check_responder(response.responder)
            })
            .await?;
        }
        Ok(())
    }

    async fn status(&self) -> DiskReport {
        let disk = self.disk;
        let response =
            self.call("status", Call::Control, self.deadlines.status, |mut session| async move {
                let request = session.request(GetStatusRequest {});
                let response = session.client.get_status(request).await?.into_inner();
                let node = NodeReport::from_proto(response)?;
                if node.id != session.target.node_id {
                    let reason = format!("node {:?} responds", node.name);
                    return Err(RpcError::UnexpectedResponse(reason));
                }
                let found = node.disks.into_iter().find(|found| found.id == Some(disk));
                let reason = || "the node does not have the disk".to_owned();
                found.ok_or_else(|| RpcError::UnexpectedResponse(reason()))
            });
        match response.await {
            Ok(found) => found.report,
            Err(error) => DiskReport { offline: Some(error.to_string()), ..DiskReport::default() },
        }
    }
}

fn wire_limit(limit: usize) -> u32 {
    u32::try_from(limit).expect("at most 1000")
}
