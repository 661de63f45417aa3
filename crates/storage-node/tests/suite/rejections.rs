//! Requests that the gRPC service rejects.

use bytes::Bytes;
use custos_core::{
    DiskGeneration, DiskId, DiskKind, Epoch, NodeId, NodeReport, NodeRole, PlacementGroupId, Role,
};
use custos_remote::PeerTls;
use custos_remote::convert::{ShardTarget, WriteHead};
use custos_remote::payload::pieces;
use custos_wire::ProtoField;
use custos_wire::internal_v1::{
    self, AddDiskRequest, DetachDiskRequest, GetStatusRequest, ListAllRequest, ReadRequest,
    RemoveRequest, UpdateScrubSettingsRequest, WriteRequest, WriteResponse,
    shard_service_client::ShardServiceClient, write_request::Message,
};
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::transport::{Certificate, Channel, ClientTlsConfig, Endpoint, Identity};
use tonic::{Code, Status};

use crate::remote::Remote;
use crate::rig::{Rig, shard};

struct Caller {
    remote: Remote,
    client: ShardServiceClient<Channel>,
    target: ShardTarget,
}

async fn client(remote: &Remote, tls: PeerTls) -> ShardServiceClient<Channel> {
    let config = ClientTlsConfig::new()
        .ca_certificate(Certificate::from_pem(tls.ca_pem))
        .identity(Identity::from_pem(tls.certificate_pem, tls.key_pem))
        .domain_name("127.0.0.1");
    let endpoint = Endpoint::from_shared(remote.server.endpoint()).expect("an endpoint");
    let channel = endpoint.tls_config(config).expect("tls").connect().await.expect("connected");
    ShardServiceClient::new(channel).max_encoding_message_size(64 << 20)
}

impl Caller {
    /// Starts a node with three disks in placement group 0, and a client with valid data.
    async fn new(rig: &Rig) -> Self {
        let remote = Remote::start(rig, rig.ledger.clone()).await;
        rig.create_placement_group((0..3).map(|number| remote.disk(number)).collect()).await;
        let gateway = remote.authority.node("gateway-1", &[NodeRole::Gateway]);
        let client = client(&remote, gateway).await;
        let target = ShardTarget {
            node_id: remote.node.node_id(),
            disk_id: remote.disk(0),
            generation: DiskGeneration(1),
            epoch: rig.ledger.records.map().epoch,
        };
        Self { remote, client, target }
    }

    async fn status(&mut self) -> NodeReport {
        let status = self.client.get_status(GetStatusRequest {}).await.expect("a response");
        NodeReport::from_proto(status.into_inner()).expect("valid")
    }

    async fn send(&mut self, messages: Vec<Message>) -> Result<WriteResponse, Status> {
        let messages = messages.into_iter().map(|message| WriteRequest { message: Some(message) });
        let stream = tokio_stream::iter(messages.collect::<Vec<_>>());
        self.client.write(stream).await.map(tonic::Response::into_inner)
    }

    async fn write(&mut self, target: ShardTarget) -> Result<WriteResponse, Status> {
        let write = shard(1, 1000);
        let head = WriteHead::of(target, &write).to_proto();
        self.send(vec![Message::Head(head), Message::Data(write.payload)]).await
    }
}

#[track_caller]
fn assert_status<T: std::fmt::Debug>(response: Result<T, Status>, code: Code, message: &str) {
    let status = response.expect_err("rejected");
    assert_eq!(status.code(), code, "{status}");
    assert!(status.message().contains(message), "{:?}, not {message:?}", status.message());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_request_for_another_target_is_rejected() {
    let rig = Rig::new();
    let mut caller = Caller::new(&rig).await;
    let target = caller.target;
    caller.write(target).await.expect("written");
    let (node_id, disk_id) = (NodeId([9; 16]), DiskId([9; 16]));
    let (older, newer) = (DiskGeneration(0), DiskGeneration(2));
    let epoch = Epoch(target.epoch.0 - 1);
    for (target, message) in [
        (ShardTarget { node_id, ..target }, format!("the request is for node {node_id}")),
        (ShardTarget { disk_id, ..target }, format!("(a) has no disk {disk_id}")),
        (ShardTarget { generation: older, ..target }, "is for generation 0".to_owned()),
        (ShardTarget { generation: newer, ..target }, "is for generation 2".to_owned()),
        (ShardTarget { epoch, ..target }, "is out of date".to_owned()),
    ] {
        assert_status(caller.write(target).await, Code::Unavailable, &message);
    }
    // A newer epoch is harmless.
    caller.write(ShardTarget { epoch: Epoch(u64::MAX), ..target }).await.expect("written");

    let mut unknown = shard(1, 1000);
    unknown.key.placement_group = PlacementGroupId(77);
    let head = Message::Head(WriteHead::of(target, &unknown).to_proto());
    let response = caller.send(vec![head, Message::Data(unknown.payload)]).await;
    assert_status(response, Code::Unavailable, "no placement group 77 in the map of epoch");

    caller.remote.node.local().detach_disk(target.disk_id).await.expect("detached");
    let response = caller.write(target).await;
    assert_status(response, Code::Unavailable, "an administrator detached it");
    caller.remote.node.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invalid_write_is_rejected_and_not_stored() {
    let rig = Rig::new();
    let mut caller = Caller::new(&rig).await;
    let write = shard(1, 3 << 20);
    let head = WriteHead::of(caller.target, &write).to_proto();
    let valid = Message::Head(head.clone());
    let changed = |change: &dyn Fn(&mut internal_v1::WriteHead)| {
        let mut head = head.clone();
        change(&mut head);
        Message::Head(head)
    };
    let data: Vec<Message> = pieces(write.payload.clone()).map(Message::Data).collect();
    let too_long = [&data[..], &[Message::Data(Bytes::from_static(b"?"))]].concat();
    let huge = [Message::Data(Bytes::from(vec![0; (1 << 20) + 1]))];
    for (first, rest, message) in [
        (changed(&|head| head.payload_len = u32::MAX), &[][..], "payload_len"),
        (changed(&|head| head.payload_len = 0), &[], "payload_len"),
        (changed(&|head| head.header = vec![0; 513].into()), &[], "header"),
        (changed(&|head| head.key = None), &[], "key"),
        (data[0].clone(), &data[1..], "head: must be the first message"),
        (valid.clone(), std::slice::from_ref(&valid), "head: must be sent only once"),
        (valid.clone(), &data[..2], "3145728 bytes"),
        (valid.clone(), &too_long, "data"),
        (valid.clone(), &huge, "data"),
    ] {
        let response = caller.send([&[first][..], rest].concat()).await;
        assert_status(response, Code::InvalidArgument, message);
    }
    assert_status(caller.send(Vec::new()).await, Code::InvalidArgument, "head");
    let altered = changed(&|head| head.payload_crc32c ^= 1);
    let response = caller.send([&[altered][..], &data[..]].concat()).await;
    assert_status(response, Code::Unavailable, "CRC-32C");

    assert_eq!(caller.remote.node.stores()[0].1.status().await.shards, 0);
    caller.send([&[valid][..], &data[..]].concat()).await.expect("written");
    caller.remote.node.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn i8_people_and_storage_nodes_without_a_slot_cannot_read_shards() {
    let rig = Rig::new();
    let caller = Caller::new(&rig).await;
    let authority = &caller.remote.authority;
    let request = |placement_group| ListAllRequest {
        target: Some(caller.target.to_proto()),
        placement_group,
        ..Default::default()
    };
    // The node reads the map with the placement group.
    caller.client.clone().list_all(request(Some(0))).await.expect("a gateway may");
    for tls in [
        authority.node("s2", &[NodeRole::Storage, NodeRole::Ledger]),
        authority.client("li.na", Role::Developer),
        authority.client("station-1", Role::Station),
    ] {
        let mut client = client(&caller.remote, tls).await;
        let response = client.list_all(request(Some(0))).await;
        assert_status(response, Code::PermissionDenied, "client_certificate");
    }
    let mut holder = client(&caller.remote, authority.node("a", &[NodeRole::Storage])).await;
    holder.list_all(request(Some(0))).await.expect("it has a slot");
    for other in [Some(1), None] {
        assert_status(holder.list_all(request(other)).await, Code::PermissionDenied, "has no slot");
    }
    caller.remote.node.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn i10_the_memory_of_requests_is_limited() {
    let rig = Rig::new();
    let mut caller = Caller::new(&rig).await;
    let write = shard(1, 64 << 20);
    let head = WriteHead::of(caller.target, &write).to_proto();
    // Start writes of the largest size until their memory reaches the limit. Eight fit. Some may be
    // rejected because another write is in progress.
    let mut waiting = Vec::new();
    loop {
        assert!(waiting.len() < 100, "no write is rejected");
        let (sender, receiver) = mpsc::channel(1);
        let message = WriteRequest { message: Some(Message::Head(head.clone())) };
        sender.send(message).await.expect("open");
        let mut client = caller.client.clone();
        let call = tokio::spawn(async move { client.write(ReceiverStream::new(receiver)).await });
        waiting.push((sender, call));
        if let Err(status) = caller.write(caller.target).await {
            assert_status(Err::<(), _>(status), Code::ResourceExhausted, "the limit of 512 MiB");
            break;
        }
    }
    let mut held = 0;
    for (sender, call) in waiting {
        drop(sender);
        let ended = call.await.expect("no panic").expect_err("never sent");
        match ended.code() {
            Code::InvalidArgument => held += 1,
            code => assert_eq!(code, Code::ResourceExhausted, "{ended}"),
        }
    }
    assert_eq!(held, 8);
    caller.write(caller.target).await.expect("the memory was released");
    caller.remote.node.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn invalid_requests_are_rejected() {
    let rig = Rig::new();
    let mut caller = Caller::new(&rig).await;
    let target = Some(caller.target.to_proto());
    let key: internal_v1::Key = shard(1, 1).key.to_proto();
    let invalid = Code::InvalidArgument;
    let half =
        ReadRequest { target: target.clone(), key: Some(key.clone()), start: Some(1), end: None };
    assert_status(caller.client.read(half).await.map(drop), invalid, "given together");
    let many = RemoveRequest {
        target: target.clone(),
        keys: vec![key.clone(); 1001],
        reason: 1,
        ledger_index: 0,
    };
    assert_status(caller.client.remove(many).await, invalid, "keys: 1001 keys given");
    let none = RemoveRequest { target, keys: vec![key], reason: 0, ledger_index: 0 };
    assert_status(caller.client.remove(none).await, invalid, "reason");
    let zero = UpdateScrubSettingsRequest { bytes_per_second: Some(0), ..Default::default() };
    assert_status(caller.client.update_scrub_settings(zero).await, invalid, "bytes_per_second");
    let disk = Some(DiskId([9; 16]).to_string());
    let unknown = UpdateScrubSettingsRequest { disk, start: true, ..Default::default() };
    assert_status(
        caller.client.update_scrub_settings(unknown).await,
        Code::NotFound,
        "is not in service",
    );
    let relative = AddDiskRequest { path: "disks/1".to_owned(), create: true };
    assert_status(caller.client.add_disk(relative).await, invalid, "an absolute path");
    for (dir, name, message) in [
        (rig.disk_dir("a", 0), "disk.json.new", "is within"),
        (rig.node_dir("a"), "new/disk", "is within"),
        (rig.disk_dir("a", 7), "../disk0/new", "`..`"),
    ] {
        let inside = AddDiskRequest { path: dir.join(name).display().to_string(), create: true };
        assert_status(caller.client.add_disk(inside).await, invalid, message);
    }
    let unknown = DetachDiskRequest { disk_id: vec![9; 16] };
    assert_status(caller.client.detach_disk(unknown).await, Code::NotFound, "is not in service");
    caller.remote.node.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_can_be_administered_over_the_network() {
    let rig = Rig::new();
    let mut caller = Caller::new(&rig).await;
    let path = rig.disk_dir("a", 5).display().to_string();
    let added = caller.client.add_disk(AddDiskRequest { path, create: true }).await;
    let disk_id = added.expect("added").into_inner().disk_id;
    let id = DiskId::from_slice(&disk_id).expect("16 bytes");
    let pace = UpdateScrubSettingsRequest {
        disk: Some(id.to_string()),
        bytes_per_second: Some(77),
        paused: Some(true),
        ..Default::default()
    };
    caller.client.update_scrub_settings(pace).await.expect("set");
    let status = caller.status().await;
    assert_eq!((status.id, status.run), (caller.remote.node.node_id(), caller.remote.node.run()));
    assert_eq!((status.name.as_str(), status.disks.len()), ("a", 4));
    let disk = &status.disks[3];
    assert_eq!((disk.id, disk.generation), (Some(id), DiskGeneration(1)));
    assert_eq!(disk.report.kind, Some(DiskKind::Local));
    let scrub = disk.report.scrub.as_ref().expect("a scrub");
    assert_eq!((scrub.bytes_per_second, scrub.period_days, scrub.paused), (77, 30, true));
    caller.client.detach_disk(DetachDiskRequest { disk_id }).await.expect("detached");
    let offline = caller.status().await.disks[3].report.offline.clone();
    assert!(offline.is_some_and(|reason| reason.contains("detached")));
    caller.remote.node.shutdown().await;
}
