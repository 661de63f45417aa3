//! A storage node with a store in memory, which fails on demand.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, AtomicUsize, Ordering},
    },
    time::Duration,
};

use bytes::Bytes;
use custos_core::{
    Actor, ChunkIndex, ConfiguredDisk, DeletionAuthorization, DiskGeneration, DiskId, Epoch,
    EvidenceId, Labels, LogIndex, NodeId, NodeReport, NodeRole, PlacementGroupId, RunId, Salt,
    ShardKey, ShardSlot, ShardWrite, Timestamp, WritePurpose,
};
use custos_ledger::{Command, DiskClaim, Envelope, Outcome};
use custos_ports::{
    Cluster, Ledger, ShardError, ShardStore,
    fakes::{CountingEntropy, MemoryLedger, MemoryShardStore},
};
use custos_remote::{
    Channels, ClusterOptions, ClusterPeers, Deadlines,
    convert::{ShardResponder, ShardTarget, WriteHead},
    failure::{shard_error_to_status, wrong_target},
    fakes::{TestAuthority, TestServer},
    node_of,
    payload::{self, PayloadAssembly},
};
use custos_wire::{
    ProtoField, WireError,
    internal_v1::{
        self, AddDiskRequest, AddDiskResponse, DetachDiskRequest, DetachDiskResponse,
        GetStatusRequest, GetStatusResponse, ListAllRequest, ListAllResponse,
        ListQuarantinedItemsRequest, ListQuarantinedItemsResponse, ListRequest, ListResponse,
        ProveRequest, ProveResponse, ReadHead, ReadRequest, ReadResponse, RemoveRequest,
        RemoveResponse, UpdateScrubSettingsRequest, UpdateScrubSettingsResponse, VerifyRequest,
        VerifyResponse, WriteRequest, WriteResponse,
        read_response::Message as Read,
        shard_service_server::{ShardService, ShardServiceServer},
        write_request::Message as Write,
    },
    parse_field,
};
use futures::{StreamExt, stream::BoxStream};
use parking_lot::Mutex;
use tonic::{Request, Response, Status, Streaming};

pub(crate) const NODE: NodeId = NodeId([1; 16]);
pub(crate) const DISK: DiskId = DiskId([2; 16]);
pub(crate) const OTHER: ShardResponder =
    ShardResponder { node_id: NodeId([8; 16]), disk_id: DiskId([9; 16]) };

/// How the node fails.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fault {
    None,
    /// Responds as another node and disk.
    WrongResponder,
    /// Rejects callers with an older cluster map.
    Epoch(Epoch),
    /// Rejects callers that request another generation of the disk.
    Generation(DiskGeneration),
    /// Rejects writes before the payload.
    Full,
    /// Never responds.
    Hangs,
    /// Sends one piece of a payload and does not end the stream.
    StallsMidway,
    /// Alters a byte after computing the checksum.
    Alters,
    /// Sends less than announced.
    CutsShort,
    /// Sends more than announced.
    Pads,
    /// Sends another shard than requested.
    Misdirects,
}

#[derive(Clone)]
pub(crate) struct StorageNode {
    pub(crate) store: Arc<MemoryShardStore>,
    fault: Arc<Mutex<Fault>>,
    pub(crate) requests: Arc<AtomicUsize>,
}

impl StorageNode {
    pub(crate) fn new() -> Self {
        Self {
            store: Arc::new(MemoryShardStore::new("disk 0 (/far/away)")),
            fault: Arc::new(Mutex::new(Fault::None)),
            requests: Arc::default(),
        }
    }

    pub(crate) fn set(&self, fault: Fault) {
        *self.fault.lock() = fault;
    }

    pub(crate) fn serve(&self, authority: &TestAuthority) -> TestServer {
        let service = ShardServiceServer::new(self.clone());
        TestServer::start(authority.server(), |mut server| server.add_service(service))
    }

    async fn admit<T>(
        &self,
        request: &Request<T>,
        target: Option<ShardTarget>,
    ) -> Result<ShardResponder, Status> {
        node_of(request.extensions(), &[NodeRole::Gateway])?;
        self.requests.fetch_add(1, Ordering::SeqCst);
        let fault = *self.fault.lock();
        match (fault, target) {
            (Fault::Hangs, _) => std::future::pending().await,
            (Fault::WrongResponder, _) => Ok(OTHER),
            (Fault::Epoch(current), Some(target)) if target.epoch < current => {
                let store = self.store.name().to_owned();
                let stale = ShardError::Stale { store, given: target.epoch, current };
                Err(shard_error_to_status(&stale))
            }
            (Fault::Generation(current), Some(target)) if target.generation != current => {
                let given = target.generation;
                Err(wrong_target(&format!("generation is {current}, not {given}")))
            }
            _ => Ok(ShardResponder { node_id: NODE, disk_id: DISK }),
        }
    }
}

fn target(message: Option<internal_v1::Target>) -> Result<Option<ShardTarget>, WireError> {
    parse_field("target", message).map(Some)
}

fn failed(error: ShardError) -> Status {
    shard_error_to_status(&error)
}

#[tonic::async_trait]
impl ShardService for StorageNode {
    type ReadStream = BoxStream<'static, Result<ReadResponse, Status>>;

    async fn write(
        &self,
        mut request: Request<Streaming<WriteRequest>>,
    ) -> Result<Response<WriteResponse>, Status> {
        node_of(request.extensions(), &[NodeRole::Gateway])?;
        let first = request.get_mut().message().await?.and_then(|first| first.message);
        let Some(Write::Head(head)) = first else {
            return Err(WireError::invalid("message", "must be a head").into());
        };
        let head = WriteHead::from_wire(head)?;
        let responder = self.admit(&request, Some(head.target)).await?.to_proto();
        if *self.fault.lock() == Fault::Full {
            let store = self.store.name().to_owned();
            return Err(failed(ShardError::Full { store, free_bytes: 0 }));
        }
        let mut assembly = PayloadAssembly::new(head.payload_len as usize, head.payload_crc32c);
        while let Some(next) = request.get_mut().message().await? {
            let Some(Write::Data(piece)) = next.message else {
                return Err(WireError::invalid("message", "must be data").into());
            };
            assembly.push(piece).map_err(|error| WireError::invalid("data", error))?;
        }
        let payload = assembly.finish().map_err(|error| WireError::invalid("data", error))?;
        self.store.write(head.into_shard(payload)).await.map_err(failed)?;
        Ok(Response::new(WriteResponse { responder: Some(responder) }))
    }

    async fn read(
        &self,
        request: Request<ReadRequest>,
    ) -> Result<Response<Self::ReadStream>, Status> {
        // Read before the request is counted, because tests change the fault after that.
        let fault = *self.fault.lock();
        let responder = self.admit(&request, target(request.get_ref().target.clone())?).await?;
        let request = request.into_inner();
        let mut key: ShardKey = parse_field("key", request.key)?;
        let range = request.start.zip(request.end).map(|(start, end)| start..end);
        let shard = self.store.read(&key, range).await.map_err(failed)?;
        if fault == Fault::Misdirects {
            key.slot = ShardSlot(key.slot.0 + 1);
        }
        let crc32c = payload::crc32c(&shard.payload);
        let payload = match fault {
            Fault::Alters => altered(&shard.payload),
            Fault::CutsShort => shard.payload.slice(1..),
            Fault::Pads => [&shard.payload[..], b"!"].concat().into(),
            _ => shard.payload.clone(),
        };
        let head = Read::Head(ReadHead {
            responder: Some(responder.to_proto()),
            key: Some(key.to_proto()),
            header: shard.header,
            len: u32::try_from(shard.payload.len()).expect("small"),
            crc32c,
        });
        let messages: Vec<_> = std::iter::once(head)
            .chain(payload::pieces(payload).map(Read::Data))
            .map(|message| Ok(ReadResponse { message: Some(message) }))
            .collect();
        let stream = futures::stream::iter(messages);
        Ok(Response::new(if fault == Fault::StallsMidway {
            stream.take(2).chain(futures::stream::pending()).boxed()
        } else {
            stream.boxed()
        }))
    }

    async fn list(&self, request: Request<ListRequest>) -> Result<Response<ListResponse>, Status> {
        let responder = self.admit(&request, target(request.get_ref().target.clone())?).await?;
        let request = request.into_inner();
        let placement_group = PlacementGroupId(request.placement_group);
        let evidence_id = EvidenceId::from_slice(&request.evidence_id).expect("16 bytes");
        let (items, more) = match request.chunk {
            Some(chunk) => {
                let chunk = ChunkIndex(chunk);
                let items = self.store.list_chunk(placement_group, evidence_id, chunk).await;
                (items.map_err(failed)?, false)
            }
            None => {
                let after = parse_field("after", Some(request.after))?;
                let page = self
                    .store
                    .list(placement_group, evidence_id, after, request.limit as usize)
                    .await;
                let page = page.map_err(failed)?;
                (page.items, page.more)
            }
        };
        let (responder, items) = (Some(responder.to_proto()), items.to_proto());
        Ok(Response::new(ListResponse { responder, items, more }))
    }

    async fn list_all(
        &self,
        request: Request<ListAllRequest>,
    ) -> Result<Response<ListAllResponse>, Status> {
        let responder = self.admit(&request, target(request.get_ref().target.clone())?).await?;
        let request = request.into_inner();
        let after = parse_field("after", Some(request.after))?;
        let page = self
            .store
            .list_all(request.placement_group.map(PlacementGroupId), after, request.limit as usize)
            .await;
        let page = page.map_err(failed)?;
        let (responder, items) = (Some(responder.to_proto()), page.items.to_proto());
        Ok(Response::new(ListAllResponse { responder, items, more: page.more }))
    }

    async fn sign_holding(
        &self,
        _: Request<custos_wire::internal_v1::SignHoldingRequest>,
    ) -> Result<Response<custos_wire::internal_v1::SignHoldingResponse>, Status> {
        Err(Status::unimplemented("this node has no key"))
    }

    async fn prove(
        &self,
        request: Request<ProveRequest>,
    ) -> Result<Response<ProveResponse>, Status> {
        let responder = self.admit(&request, target(request.get_ref().target.clone())?).await?;
        let ProveRequest { key, challenge, .. } = request.into_inner();
        let (key, challenge) =
            (parse_field("key", key)?, parse_field("challenge", Some(challenge))?);
        let proof = self.store.prove(&key, challenge).await.map_err(failed)?.to_vec();
        Ok(Response::new(ProveResponse { responder: Some(responder.to_proto()), proof }))
    }

    async fn verify(
        &self,
        request: Request<VerifyRequest>,
    ) -> Result<Response<VerifyResponse>, Status> {
        let responder = self.admit(&request, target(request.get_ref().target.clone())?).await?;
        let key = parse_field("key", request.into_inner().key)?;
        self.store.verify(&key).await.map_err(failed)?;
        Ok(Response::new(VerifyResponse { responder: Some(responder.to_proto()) }))
    }

    async fn remove(
        &self,
        request: Request<RemoveRequest>,
    ) -> Result<Response<RemoveResponse>, Status> {
        let responder = self.admit(&request, target(request.get_ref().target.clone())?).await?;
        let request = request.into_inner();
        let reason = parse_field("reason", Some(request.reason))?;
        let authorization =
            DeletionAuthorization { reason, ledger_index: LogIndex(request.ledger_index) };
        let keys: Vec<ShardKey> = parse_field("keys", Some(request.keys))?;
        self.store.remove(&keys, authorization).await.map_err(failed)?;
        Ok(Response::new(RemoveResponse { responder: Some(responder.to_proto()) }))
    }

    async fn list_quarantined_items(
        &self,
        request: Request<ListQuarantinedItemsRequest>,
    ) -> Result<Response<ListQuarantinedItemsResponse>, Status> {
        self.admit(&request, None).await?;
        let items =
            self.store.quarantine(request.get_ref().limit as usize).await.map_err(failed)?;
        Ok(Response::new(ListQuarantinedItemsResponse { items: items.to_proto() }))
    }

    async fn get_status(
        &self,
        request: Request<GetStatusRequest>,
    ) -> Result<Response<GetStatusResponse>, Status> {
        let ShardResponder { node_id, disk_id } = self.admit(&request, None).await?;
        let disk = ConfiguredDisk {
            id: Some(disk_id),
            generation: DiskGeneration(1),
            name: self.store.name().to_owned(),
            report: self.store.status().await,
        };
        let report = NodeReport {
            id: node_id,
            run: RunId([0; 16]),
            name: "far".to_owned(),
            version: "test".to_owned(),
            epoch: Epoch(1),
            disks: vec![disk],
        };
        Ok(Response::new(report.to_proto()))
    }

    async fn update_scrub_settings(
        &self,
        request: Request<UpdateScrubSettingsRequest>,
    ) -> Result<Response<UpdateScrubSettingsResponse>, Status> {
        self.admit(&request, None).await?;
        Ok(Response::new(UpdateScrubSettingsResponse {}))
    }

    async fn add_disk(
        &self,
        request: Request<AddDiskRequest>,
    ) -> Result<Response<AddDiskResponse>, Status> {
        self.admit(&request, None).await?;
        let rejection =
            WireError::invalid("path", format_args!("{} is not a disk", request.get_ref().path));
        Err(rejection.into())
    }

    async fn detach_disk(
        &self,
        request: Request<DetachDiskRequest>,
    ) -> Result<Response<DetachDiskResponse>, Status> {
        self.admit(&request, None).await?;
        Ok(Response::new(DetachDiskResponse {}))
    }
}

fn altered(payload: &Bytes) -> Bytes {
    let mut bytes = payload.to_vec();
    bytes[0] ^= 1;
    bytes.into()
}

/// A cluster of one storage node, and a client that gets the cluster map from a ledger.
pub(crate) struct World {
    pub(crate) authority: TestAuthority,
    pub(crate) ledger: Arc<MemoryLedger>,
    pub(crate) node: StorageNode,
    pub(crate) server: TestServer,
    pub(crate) peers: ClusterPeers,
}

impl World {
    pub(crate) async fn new() -> Self {
        Self::with_deadline(Duration::from_secs(60)).await
    }

    pub(crate) async fn with_deadline(deadline: Duration) -> Self {
        let authority = TestAuthority::new();
        let node = StorageNode::new();
        let server = node.serve(&authority);
        let ledger = Arc::new(MemoryLedger::new("2026-03-01T08:00:00Z".parse().expect("a time")));
        register_node(&*ledger, NODE, "far", &server.endpoint(), 1).await;
        register_disk(&*ledger, NODE, DISK, 1).await;
        let channels = Channels::new(authority.node("gateway-1", &[NodeRole::Gateway]));
        let peers = spawn(ledger.clone(), Some(channels), deadline);
        peers.refresh().await.expect("the map");
        Self { authority, ledger, node, server, peers }
    }

    pub(crate) fn store(&self) -> Arc<dyn ShardStore> {
        self.peers.store(DISK)
    }
}

/// Starts peers that read the map only once by themselves.
pub(crate) fn spawn(
    ledger: Arc<dyn Ledger>,
    channels: Option<Channels>,
    deadline: Duration,
) -> ClusterPeers {
    let deadlines = Deadlines {
        write: deadline,
        read: deadline,
        list: deadline,
        verify: deadline,
        remove: deadline,
        status: deadline,
    };
    let options = ClusterOptions { poll_interval: Duration::from_hours(24), deadlines };
    ClusterPeers::spawn(options, ledger, channels, Arc::new(CountingEntropy::default()))
}

pub(crate) async fn register_node(
    ledger: &dyn Ledger,
    node_id: NodeId,
    name: &str,
    endpoint: &str,
    run: u8,
) -> Epoch {
    let labels = Labels { host: name.to_owned(), ..Labels::default() };
    let run = RunId([run; 16]);
    let (name, endpoint) = (name.to_owned(), endpoint.to_owned());
    submit(
        ledger,
        Command::RegisterNode { node_id, name, endpoint, labels, run, signing_key: None },
    )
    .await
}

pub(crate) async fn register_disk(
    ledger: &dyn Ledger,
    node_id: NodeId,
    disk_id: DiskId,
    generation: u64,
) -> Epoch {
    let disk = DiskClaim {
        disk_id,
        name: "disk 0".to_owned(),
        weight: 1,
        generation: DiskGeneration(generation),
        opening: RunId([u8::try_from(generation).expect("small"); 16]),
    };
    submit(ledger, Command::RegisterDisks { node_id, disks: vec![disk] }).await
}

pub(crate) async fn submit(ledger: &dyn Ledger, command: Command) -> Epoch {
    static COMMANDS: AtomicU64 = AtomicU64::new(0);
    let number = COMMANDS.fetch_add(1, Ordering::Relaxed);
    let request_id = u128::from(number).to_be_bytes();
    let envelope = Envelope {
        signature: None,
        request_id,
        actor: Actor::system(),
        entry_salt: [7; 16],
        command,
    };
    match ledger.submit(envelope).await {
        Ok(Outcome::MapChanged(epoch)) => epoch,
        other => panic!("unexpected outcome: {other:?}"),
    }
}

pub(crate) fn key(evidence: u8, slot: u8) -> ShardKey {
    ShardKey {
        placement_group: PlacementGroupId(0),
        evidence_id: EvidenceId::from_bytes([evidence; 16]),
        chunk: ChunkIndex(3),
        slot: ShardSlot(slot),
        salt: Salt([5; 16]),
    }
}

pub(crate) fn shard(evidence: u8, slot: u8, len: usize) -> ShardWrite {
    ShardWrite {
        key: key(evidence, slot),
        retain_until: Timestamp::from_millis(4_000_000_000_000),
        purpose: WritePurpose::Ingest,
        header: Bytes::from(format!("header of {evidence}/{slot}")),
        payload: (0..len).map(|at| u8::try_from(at % 253).expect("small")).collect(),
    }
}
