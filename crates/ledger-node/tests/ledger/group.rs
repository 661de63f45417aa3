//! A Raft group of ledger members. Each has a store, a port for the other members and a port for
//! the cluster, all with TLS.

use std::{collections::BTreeMap, net::TcpListener, path::Path, sync::Arc, time::Duration};

use custos_core::{
    Actor, LedgerMember, LedgerMemberId, LedgerMemberStatus, NodeRole, Role, records::RecordsPolicy,
};
use custos_ledger::{Command, Envelope, Query, QueryResponse};
use custos_ledger_node::{Admission, LedgerHandler, RaftAdmin, RaftHandler, RaftPhase};
use custos_ports::{
    Ledger, RaftPeer,
    fakes::{CountingEntropy, FixedClock},
};
use custos_raftstore::{Beginning, Options, RaftOptions, RaftStore, RaftStoreHandle};
use custos_remote::{
    Channels, JoinReply, Joined, RaftTransport, RemoteLedger, RemoteLedgerOptions,
    fakes::{TestAuthority, TestServer},
};
use tempfile::TempDir;

use crate::world::{ORIGIN, command, now};

pub(crate) struct Group {
    authority: TestAuthority,
    folder: TempDir,
    entropy: Arc<CountingEntropy>,
    members: BTreeMap<u64, Member>,
}

struct Member {
    store: RaftStoreHandle,
    for_members: TestServer,
    for_cluster: TestServer,
}

impl Group {
    /// Starts three voters, named ledger-1 to ledger-3.
    pub(crate) async fn of_three() -> Self {
        let mut group = Self {
            authority: TestAuthority::new(),
            folder: TempDir::new().expect("a directory is created"),
            entropy: Arc::default(),
            members: BTreeMap::new(),
        };
        group.found().await;
        group.join(2).await;
        group.join(3).await;
        group
    }

    async fn found(&mut self) {
        let endpoint = free_endpoint();
        self.open(1, &endpoint, Beginning::Founding, Vec::new()).await;
        let policy = RecordsPolicy::standard();
        let begin = Command::InitCluster {
            origin: ORIGIN.to_owned(),
            policy,
            production: false,
            protocol: 0,
        };
        self.store(1).submit(command(200, begin)).await.expect("the cluster begins");
        let admit =
            Command::AdmitLedgerMember { token: [1; 16], name: "ledger-1".to_owned(), endpoint };
        let admitted = self.store(1).submit(command(201, admit)).await.expect("recorded");
        let admitted: LedgerMember = admitted.try_into().expect("a member");
        assert_eq!(admitted.id, LedgerMemberId(1));
    }

    async fn join(&mut self, id: u8) {
        let endpoint = free_endpoint();
        let founder = self.members[&1].for_members.endpoint();
        let name = format!("ledger-{id}");
        let joined = self.transport(id.into()).join(&founder, [id; 16], &name, &endpoint).await;
        let Ok(JoinReply::Joined(Joined { id: joined, members, .. })) = joined else {
            panic!("not admitted: {joined:?}")
        };
        assert_eq!(joined, LedgerMemberId(u64::from(id)));
        self.open(id.into(), &endpoint, Beginning::Joining, members).await;
        self.store(id.into()).promote(LedgerMemberId(id.into())).await.expect("a vote");
    }

    async fn open(
        &mut self,
        id: u64,
        endpoint: &str,
        beginning: Beginning,
        introduced: Vec<RaftPeer>,
    ) {
        let transport = Arc::new(self.transport(id));
        let group =
            RaftOptions::new(ORIGIN, format!("ledger-{id}"), endpoint, transport, beginning);
        let dir: &Path = &self.folder.path().join(id.to_string());
        let options = Options {
            node_id: LedgerMemberId(id),
            group: Some(RaftOptions { introduced, ..group }),
            ..Options::new(dir, Arc::new(FixedClock(now())))
        };
        let store = RaftStore::open(options).await.expect("it opens");
        let address = endpoint.trim_start_matches("https://").parse().expect("an address");
        let origin = || ORIGIN.to_owned();
        let service = RaftHandler::default();
        service.enter(RaftPhase::Admitting(Admission {
            store: store.clone(),
            origin: origin(),
            entropy: self.entropy.clone(),
            backup_keys: crate::world::backup_keys(),
        }));
        let for_members = TestServer::start_at(address, self.authority.server(), |mut server| {
            server.add_service(service.into_server())
        });
        let admin = RaftAdmin::new(store.clone(), crate::world::backup_keys());
        let service = LedgerHandler::new(Arc::new(store.clone()), admin, origin());
        let for_cluster = TestServer::start(self.authority.server(), |mut server| {
            server.add_service(service.into_server())
        });
        self.members.insert(id, Member { store, for_members, for_cluster });
    }

    fn channels(&self) -> Channels {
        Channels::new(self.authority.node("gateway-1", &[NodeRole::Gateway]))
    }

    /// Returns the transport of a member.
    fn transport(&self, id: u64) -> RaftTransport {
        let tls = self.authority.node(&format!("ledger-{id}"), &[NodeRole::Ledger]);
        RaftTransport::new(Channels::new(tls))
    }

    pub(crate) fn store(&self, id: u64) -> &RaftStoreHandle {
        &self.members[&id].store
    }

    /// Stops a member without notice, like a killed process.
    pub(crate) async fn kill(&mut self, id: u64) {
        let Member { store, mut for_members, mut for_cluster } =
            self.members.remove(&id).expect("it runs");
        for_members.kill();
        for_cluster.kill();
        store.shutdown().await;
    }

    /// Returns a client that only knows this member.
    pub(crate) fn client_of(&self, id: u64) -> RemoteLedger {
        let endpoints = vec![self.members[&id].for_cluster.endpoint()];
        let options = RemoteLedgerOptions::new(endpoints, Some(ORIGIN.to_owned()));
        RemoteLedger::new(options, &self.channels(), self.entropy.clone()).expect("an endpoint")
    }

    /// Returns the members that this member lists.
    pub(crate) async fn listed_by(&self, id: u64) -> Vec<LedgerMemberStatus> {
        self.client_of(id).members().await.expect("it responds")
    }

    /// Returns the members that the ledger has recorded.
    pub(crate) async fn recorded(&self, id: u64) -> Vec<LedgerMember> {
        match self.store(id).query(Query::LedgerMembers).await.expect("a response") {
            QueryResponse::LedgerMembers(members) => members,
            other => panic!("{other:?}"),
        }
    }

    /// Returns the number of entries in the custody log.
    pub(crate) async fn entries(&self, id: u64) -> u64 {
        match self.store(id).query(Query::Checkpoint).await.expect("a response") {
            QueryResponse::Checkpoint(checkpoint) => checkpoint.size,
            other => panic!("{other:?}"),
        }
    }

    pub(crate) async fn shutdown(mut self) {
        for id in self.members.keys().copied().collect::<Vec<_>>() {
            self.kill(id).await;
        }
    }
}

/// A command of an administrator with this request ID.
pub(crate) fn retire(request: u8, id: u64, reason: &str) -> Envelope {
    let order = Command::RetireLedgerMember { id: LedgerMemberId(id), reason: reason.to_owned() };
    let actor =
        Actor { name: "administrator".to_owned(), role: Role::Developer, fingerprint: [3; 32] };
    Envelope { actor, ..command(request, order) }
}

/// Waits until the listed members meet a condition.
pub(crate) async fn until(
    group: &Group,
    id: u64,
    condition: impl Fn(&[LedgerMemberStatus]) -> bool,
) -> Vec<LedgerMemberStatus> {
    let limit = tokio::time::Instant::now() + Duration::from_secs(20);
    loop {
        let members = group.listed_by(id).await;
        if condition(&members) {
            return members;
        }
        assert!(tokio::time::Instant::now() < limit, "{members:?}");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

/// Returns the address of a free port.
fn free_endpoint() -> String {
    let socket = TcpListener::bind("127.0.0.1:0").expect("a port");
    format!("https://{}", socket.local_addr().expect("an address"))
}
