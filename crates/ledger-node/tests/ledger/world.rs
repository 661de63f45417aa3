use std::{
    collections::VecDeque,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use async_trait::async_trait;
use custos_core::{Actor, Labels, NodeId, NodeIdentity, NodeRole, RunId, Timestamp};
use custos_ledger::{Command, Envelope, Outcome, Query, QueryResponse};
use custos_ledger_node::{BackupKey, BackupKeys, LedgerHandler, RaftAdmin};
use custos_ports::{
    Ledger, LedgerError,
    fakes::{CountingEntropy, FixedClock, MemoryLedger},
};
use custos_raftstore::{Options, RaftStore, RaftStoreHandle};
use custos_remote::{
    Channels, RemoteLedger, RemoteLedgerOptions,
    fakes::{TestAuthority, TestServer},
};
use parking_lot::Mutex;
use tempfile::TempDir;

/// Origin of the cluster of the fake ledger.
pub(crate) const ORIGIN: &str = "custos.test/00000000";

/// What happens to the next response.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fate {
    Delivered,
    /// The command is executed, but the response is lost.
    Lost,
    /// The command is executed, but the call never ends.
    Never,
    /// The command is not executed, because there is no leader.
    NoLeader,
    /// The command is not executed, because the queue is full.
    QueueFull,
}

/// The ledger state machine in memory, with injected faults.
pub(crate) struct LossyLedger {
    inner: MemoryLedger,
    pub(crate) fates: Mutex<VecDeque<Fate>>,
    pub(crate) requests: Mutex<Vec<[u8; 16]>>,
    pub(crate) calls: AtomicUsize,
}

impl LossyLedger {
    pub(crate) fn new() -> Arc<Self> {
        Arc::new(Self {
            inner: MemoryLedger::new(now()),
            fates: Mutex::default(),
            requests: Mutex::default(),
            calls: AtomicUsize::new(0),
        })
    }

    async fn respond<T>(&self, result: Result<T, LedgerError>) -> Result<T, LedgerError> {
        self.calls.fetch_add(1, Ordering::SeqCst);
        let fate = self.fates.lock().pop_front();
        match fate {
            None | Some(Fate::Delivered | Fate::NoLeader | Fate::QueueFull) => result,
            Some(Fate::Lost) => Err(LedgerError::Unknown { reason: "lost".to_owned() }),
            Some(Fate::Never) => std::future::pending().await,
        }
    }
}

#[async_trait]
impl Ledger for LossyLedger {
    async fn submit(&self, envelope: Envelope) -> Result<Outcome, LedgerError> {
        self.requests.lock().push(envelope.request_id);
        let fate = self.fates.lock().front().copied();
        let result = match fate {
            Some(Fate::NoLeader) => {
                Err(LedgerError::Unavailable { reason: "no leader is known".to_owned() })
            }
            Some(Fate::QueueFull) => Err(LedgerError::QueueFull { limit: 1 }),
            _ => self.inner.submit(envelope).await,
        };
        self.respond(result).await
    }

    async fn query(&self, query: Query) -> Result<QueryResponse, LedgerError> {
        let result = self.inner.query(query).await;
        self.respond(result).await
    }
}

pub(crate) struct World {
    pub(crate) authority: TestAuthority,
    pub(crate) ledger: Arc<LossyLedger>,
    pub(crate) server: TestServer,
    store: RaftStoreHandle,
    _folder: TempDir,
}

impl World {
    pub(crate) async fn new() -> Self {
        let authority = TestAuthority::new();
        let ledger = LossyLedger::new();
        let folder = TempDir::new().expect("a directory is created");
        let clock = Arc::new(FixedClock(now()));
        let store = RaftStore::open(Options::new(folder.path(), clock)).await.expect("it opens");
        let group = RaftAdmin::new(store.clone(), backup_keys());
        let service = LedgerHandler::new(ledger.clone(), group, ORIGIN.to_owned()).into_server();
        let server =
            TestServer::start(authority.server(), |mut server| server.add_service(service));
        Self { authority, ledger, server, store, _folder: folder }
    }

    /// The Raft group of the served member, which has no others.
    pub(crate) fn group(&self) -> RaftAdmin {
        RaftAdmin::new(self.store.clone(), backup_keys())
    }

    pub(crate) fn channels(&self) -> Channels {
        Channels::new(self.authority.node("gateway-1", &[NodeRole::Gateway]))
    }

    pub(crate) fn remote(&self) -> RemoteLedger {
        self.remote_by(RemoteLedgerOptions::new(vec![self.server.endpoint()], None))
    }

    pub(crate) fn remote_by(&self, options: RemoteLedgerOptions) -> RemoteLedger {
        RemoteLedger::new(options, &self.channels(), Arc::new(CountingEntropy::default()))
            .expect("endpoints")
    }
}

pub(crate) fn now() -> Timestamp {
    "2026-03-01T08:00:00Z".parse().expect("a time")
}

/// Options with short deadlines, for calls without a response.
pub(crate) fn hasty(endpoints: Vec<String>) -> RemoteLedgerOptions {
    RemoteLedgerOptions {
        deadline: Duration::from_millis(600),
        attempt_deadline: Duration::from_millis(200),
        ..RemoteLedgerOptions::new(endpoints, None)
    }
}

/// A command that registers node `number`.
pub(crate) fn register(request: u8, number: u8) -> Envelope {
    let name = format!("storage-{number}");
    command(
        request,
        Command::RegisterNode {
            node_id: NodeId([number; 16]),
            endpoint: format!("https://{name}:7400"),
            labels: Labels { host: name.clone(), ..Labels::default() },
            name,
            run: RunId([1; 16]),
            signing_key: None,
        },
    )
}

/// A command of a gateway that revokes gateway `number`.
pub(crate) fn revoke(request: u8, number: u8) -> Envelope {
    let identity = NodeIdentity { role: NodeRole::Gateway, name: format!("gateway-{number}") };
    command(request, Command::RevokeNode { identity, reason: "stolen".to_owned() })
}

pub(crate) fn command(request: u8, command: Command) -> Envelope {
    Envelope {
        signature: None,
        request_id: [request; 16],
        actor: Actor::system(),
        entry_salt: [request; 16],
        command,
    }
}

pub(crate) fn backup_keys() -> BackupKeys {
    BackupKeys::new(|| Ok(vec![BackupKey { id: [1; 8], secret: [2; 32].into() }]), None)
}
