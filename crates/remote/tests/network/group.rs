//! Tests of the transport between the members of the ledger's Raft group.

use std::{
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use bytes::Bytes;
use custos_core::{LedgerMemberId, NodeRole};
use custos_ports::{PeerFault, PeerLane, PeerTransport, RaftPeer};
use custos_remote::{
    Channels, RaftTransport,
    fakes::{TestAuthority, TestServer},
};
use custos_wire::internal_v1::{
    CallRequest, CallResponse, CompareSignedRequest, CompareSignedResponse, ExchangeRequest,
    ExchangeResponse, GetBackupKeyIdRequest, GetBackupKeyIdResponse, JoinRequest, JoinResponse,
    SignRequest, SignResponse,
    raft_service_server::{RaftService, RaftServiceServer},
};
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Request, Response, Status, Streaming};

const LONG: Duration = Duration::from_secs(20);
const SHORT: Duration = Duration::from_millis(50);

/// Echoes messages. The response to `hold` follows the next one, `never` has none, `reject` is rejected
/// and `end` ends the call.
#[derive(Clone, Default)]
struct Member {
    calls: Arc<AtomicUsize>,
}

#[tonic::async_trait]
impl RaftService for Member {
    type ExchangeStream = ReceiverStream<Result<ExchangeResponse, Status>>;

    async fn call(&self, _request: Request<CallRequest>) -> Result<Response<CallResponse>, Status> {
        Err(Status::unimplemented("not tested"))
    }

    async fn get_backup_key_id(
        &self,
        _request: Request<GetBackupKeyIdRequest>,
    ) -> Result<Response<GetBackupKeyIdResponse>, Status> {
        Err(Status::unimplemented("not tested"))
    }

    async fn exchange(
        &self,
        request: Request<Streaming<ExchangeRequest>>,
    ) -> Result<Response<Self::ExchangeStream>, Status> {
        self.calls.fetch_add(1, Ordering::SeqCst);
        let mut requests = request.into_inner();
        let (responses, stream) = mpsc::channel(16);
        tokio::spawn(async move {
            let mut held = Vec::new();
            while let Ok(Some(ExchangeRequest { number, body })) = requests.message().await {
                let response = ExchangeResponse { number, body: body.clone(), rejected: None };
                match &body[..] {
                    b"hold" => held.push(response),
                    b"never" => {}
                    b"end" => return,
                    word => {
                        let rejected = (word == b"reject").then(|| "not here".to_owned());
                        let response = ExchangeResponse { rejected, ..response };
                        for response in [response].into_iter().chain(held.drain(..)) {
                            let _ = responses.send(Ok(response)).await;
                        }
                    }
                }
            }
        });
        Ok(Response::new(ReceiverStream::new(stream)))
    }

    async fn compare_signed(
        &self,
        _: Request<CompareSignedRequest>,
    ) -> Result<Response<CompareSignedResponse>, Status> {
        Err(Status::unimplemented("not tested"))
    }

    async fn sign(&self, _request: Request<SignRequest>) -> Result<Response<SignResponse>, Status> {
        Err(Status::unimplemented("not tested"))
    }

    async fn join(&self, _request: Request<JoinRequest>) -> Result<Response<JoinResponse>, Status> {
        Err(Status::unimplemented("not tested"))
    }
}

struct World {
    member: Member,
    server: TestServer,
    transport: RaftTransport,
}

impl World {
    fn new() -> Self {
        let authority = TestAuthority::new();
        let member = Member::default();
        let service = RaftServiceServer::new(member.clone());
        let server =
            TestServer::start(authority.server(), |mut server| server.add_service(service));
        let channels = Channels::new(authority.node("ledger", &[NodeRole::Ledger]));
        Self { member, server, transport: RaftTransport::new(channels) }
    }

    async fn ask(&self, lane: PeerLane, word: &'static str, limit: Duration) -> Reply {
        let to = RaftPeer {
            id: LedgerMemberId(2),
            name: "ledger-2".to_owned(),
            endpoint: self.server.endpoint(),
        };
        self.transport.exchange(&to, lane, Bytes::from_static(word.as_bytes()), limit).await
    }

    async fn control(&self, word: &'static str) -> Reply {
        self.ask(PeerLane::Control, word, LONG).await
    }

    fn calls(&self) -> usize {
        self.member.calls.load(Ordering::SeqCst)
    }
}

type Reply = Result<Bytes, PeerFault>;

fn is_unknown(response: &Reply) -> bool {
    matches!(response, Err(PeerFault::Unknown { .. }))
}

#[tokio::test]
async fn responses_can_arrive_in_any_order() {
    let world = World::new();
    let (held, first, second) =
        tokio::join!(world.control("hold"), world.control("one"), world.control("two"));
    let words = [held, first, second].map(|response| response.expect("a response"));
    assert_eq!(words.map(|word| word.to_vec()), [b"hold".to_vec(), b"one".into(), b"two".into()]);
    assert_eq!(world.calls(), 1);
}

#[tokio::test]
async fn a_rejected_message_does_not_affect_others() {
    let world = World::new();
    let rejected = world.control("reject").await;
    assert_eq!(rejected, Err(PeerFault::Rejected { reason: "not here".to_owned() }));
    assert_eq!(world.control("one").await.expect("a response"), "one");
    assert_eq!(world.calls(), 1);
}

#[tokio::test]
async fn pending_messages_of_an_ended_call_have_an_unknown_outcome() {
    let world = World::new();
    let (held, end) = tokio::join!(world.control("hold"), world.control("end"));
    assert!(is_unknown(&held) && is_unknown(&end), "{held:?} {end:?}");
    assert_eq!(world.control("one").await.expect("a response"), "one");
    assert_eq!(world.calls(), 2);
}

#[tokio::test]
async fn the_log_lane_is_reopened_after_a_timeout() {
    let world = World::new();
    for (lane, calls) in [(PeerLane::Log, 2), (PeerLane::Control, 3)] {
        // Otherwise the short time can be over before the call has reached the server.
        assert_eq!(world.ask(lane, "one", LONG).await.expect("a response"), "one");
        let late = world.ask(lane, "never", SHORT).await;
        assert!(is_unknown(&late), "{late:?}");
        assert_eq!(world.ask(lane, "one", LONG).await.expect("a response"), "one");
        assert_eq!(world.calls(), calls, "{lane:?}");
    }
}

#[tokio::test]
async fn an_undelivered_message_is_reported_as_unreachable() {
    let mut world = World::new();
    assert_eq!(world.control("one").await.expect("a response"), "one");
    let endpoint = world.server.endpoint();
    world.server.kill();
    // The outcome is unknown until the transport detects the end of the connection.
    for _ in 0..100 {
        match world.control("two").await {
            Err(PeerFault::Unreachable { reason }) => {
                assert!(reason.contains(&endpoint), "{reason}");
                return;
            }
            Err(PeerFault::Unknown { .. }) => {}
            other => panic!("{other:?}"),
        }
    }
    panic!("the end of the connection is not detected");
}
