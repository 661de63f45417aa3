//! Clients of the simulated ledger. They send commands and reads to any node, retry with the same
//! request ID if the outcome is unknown, and record all responses.

use std::sync::Arc;

use custos_core::{
    Actor, ChunkSize, Descriptor, Epoch, ErasureProfile, EvidenceId, EvidenceKind, Labels, NodeId,
    PlacementGroupId, RunId, Timestamp, UploadKey, records::RecordsPolicy,
};
use custos_ledger::{Command, Envelope, Query, ViewRequest};
use custos_ports::LedgerError;
use tokio::time::{self, Duration};

use super::{
    ORIGIN,
    group::Group,
    history::{Call, Record, Reply},
    injected_bug::{InjectedBug, is_injected},
    random::Random,
};

/// Uploads that the clients open and abort.
const UPLOADS: u64 = 6;
/// Storage nodes that the clients register repeatedly.
const NODES: u64 = 4;
const ATTEMPTS_MAX: u64 = 6;
/// A client abandons an attempt after this time. The node may still work on it.
const PATIENCE: Duration = Duration::from_secs(4);

pub(crate) struct Client {
    pub(crate) number: u64,
    pub(crate) group: Arc<Group>,
    pub(crate) record: Record,
    pub(crate) random: Random,
    attempts: u64,
    requests: u64,
    /// Node that served the last request.
    favorite: Option<u64>,
}

impl Client {
    pub(crate) fn new(number: u64, group: Arc<Group>, record: Record, random: Random) -> Self {
        Self { number, group, record, random, attempts: 0, requests: 0, favorite: None }
    }

    /// Sends requests until the group becomes quiet.
    pub(crate) async fn run(mut self) {
        while !self.group.is_quiet() {
            if self.random.permille(600) {
                let command = some_command(&mut self.random);
                self.submit(command).await;
            } else {
                let query = some_query(&mut self.random);
                self.read(query).await;
            }
            time::sleep(Duration::from_millis(self.random.below(100))).await;
        }
    }

    /// Submits a command until its outcome is known. Returns whether it is.
    pub(crate) async fn submit(&mut self, command: Command) -> bool {
        self.requests += 1;
        let request_id = unique_id(self.number, self.requests);
        for _ in 0..ATTEMPTS_MAX {
            self.attempts += 1;
            // The salt distinguishes attempts of one request in the log.
            let entry_salt = unique_id(self.number, self.attempts);
            let envelope = Envelope {
                signature: None,
                request_id,
                actor: Actor::system(),
                entry_salt,
                command: command.clone(),
            };
            if self.submit_once(envelope).await {
                return true;
            }
            time::sleep(Duration::from_millis(self.random.below(400))).await;
        }
        false
    }

    async fn submit_once(&mut self, envelope: Envelope) -> bool {
        let Some((node, process)) = self.node() else { return false };
        let call = Call::Command(Box::new(envelope.clone()));
        let number = self.record.invoke(self.number, node, call);
        let reply = match time::timeout(PATIENCE, process.submit(envelope)).await {
            Ok(Ok(Ok(outcome))) => Reply::Done(Box::new(outcome)),
            Ok(Ok(Err(error))) => failure(error),
            // The node crashed, or the client stopped waiting.
            Ok(Err(_)) | Err(_) => Reply::Unknown,
        };
        self.conclude(node, number, reply)
    }

    pub(crate) async fn read(&mut self, query: Query) -> bool {
        for _ in 0..ATTEMPTS_MAX {
            let Some((node, process)) = self.node() else { return false };
            let number = self.record.invoke(self.number, node, Call::Read(query.clone()));
            let reply = match time::timeout(PATIENCE, process.query(query.clone())).await {
                Ok(Ok(Ok(response))) => Reply::Read(Box::new(response)),
                Ok(Ok(Err(_)) | Err(_)) | Err(_) => Reply::Failed,
            };
            if self.conclude(node, number, reply) {
                return true;
            }
            time::sleep(Duration::from_millis(self.random.below(400))).await;
        }
        false
    }

    fn conclude(&mut self, node: u64, number: usize, reply: Reply) -> bool {
        let is_known = matches!(reply, Reply::Done(_) | Reply::Rejected(_) | Reply::Read(_));
        self.favorite = is_known.then_some(node);
        self.record.reply(number, reply);
        is_known
    }

    /// Picks the favorite in most cases, else the leader or any running node.
    fn node(&mut self) -> Option<(u64, super::node::Process)> {
        let favorite = self.favorite.filter(|_| self.random.permille(900));
        if let Some(node) = favorite
            && let Some(process) = self.group.process(node)
        {
            return Some((node, process));
        }
        let leader = self.group.leader().map(|(_, metrics)| metrics.id);
        let node = match leader.filter(|_| self.random.permille(700)) {
            Some(leader) => leader,
            None => *self.random.pick(&self.group.running())?,
        };
        Some((node, self.group.process(node)?))
    }
}

fn failure(error: LedgerError) -> Reply {
    match error {
        LedgerError::Rejected(rejection) => Reply::Rejected(rejection),
        LedgerError::QueueFull { .. } | LedgerError::Unavailable { .. } => Reply::Failed,
        LedgerError::Unknown { .. } if is_injected(InjectedBug::CallUnknownFailed) => Reply::Failed,
        LedgerError::Unknown { .. } | LedgerError::Fault { .. } => Reply::Unknown,
    }
}

/// Returns 16 bytes that are unique to the client and the number.
fn unique_id(client: u64, number: u64) -> [u8; 16] {
    let mut id = [0; 16];
    id[..4].copy_from_slice(&u32::try_from(client << 20 | number).expect("few").to_be_bytes());
    id
}

pub(crate) fn init_cluster() -> Command {
    let policy = RecordsPolicy::standard();
    Command::InitCluster { origin: ORIGIN.to_owned(), policy, production: false, protocol: 0 }
}

fn some_command(random: &mut Random) -> Command {
    let upload = random.below(UPLOADS);
    match random.below(8) {
        0 => Command::AdoptKey { key_id: random.next().to_be_bytes() },
        1 | 2 => Command::OpenUpload {
            upload_key: UploadKey([u8::try_from(upload).expect("few"); 32]),
            evidence_id: evidence(upload),
            descriptor: Descriptor::of_kind(EvidenceKind::Video),
            profile: ErasureProfile::P2_1,
            chunk_size: ChunkSize::DEFAULT,
            placement_group: PlacementGroupId(0),
            wrapped_key: vec![9; 32],
            gateway: String::new(),
            recognition: None,
        },
        3 => Command::AbortUpload { evidence_id: evidence(upload), reason: "aborted".to_owned() },
        // Always rejected, because the evidence does not exist.
        4 => Command::RecordView(ViewRequest {
            evidence_id: evidence(UPLOADS),
            start: 0,
            end: None,
            purpose: None,
            scope: custos_core::records::GrantScope::View,
            grant: None,
        }),
        _ => {
            let node = u8::try_from(random.below(NODES)).expect("few");
            Command::RegisterNode {
                node_id: NodeId::from_bytes([node; 16]),
                name: format!("node-{node}"),
                endpoint: String::new(),
                labels: Labels {
                    zone: format!("zone-{}", random.below(3)),
                    rack: String::new(),
                    host: format!("host-{node}"),
                },
                run: RunId::from_bytes(u128::from(random.next()).to_be_bytes()),
                signing_key: None,
            }
        }
    }
}

fn some_query(random: &mut Random) -> Query {
    match random.below(4) {
        0 => Query::Upload(evidence(random.below(UPLOADS))),
        1 => Query::ClusterMap { newer_than: Epoch(0) },
        2 => Query::Cluster,
        _ => Query::Checkpoint,
    }
}

fn evidence(number: u64) -> EvidenceId {
    let mut random = [0; 10];
    random[2..].copy_from_slice(&number.to_be_bytes());
    EvidenceId::from_parts(Timestamp::from_millis(1_700_000_000_000), random)
}
