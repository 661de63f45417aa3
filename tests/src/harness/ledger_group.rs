use std::{
    net::{IpAddr, Ipv4Addr, SocketAddr},
    path::{Path, PathBuf},
    time::Duration,
};

use super::{
    authority::{Authority, TlsFiles},
    cli::Cli,
    client_config::ClientConfig,
    daemon::Daemon,
    daemon_config::{DaemonConfig, RaftMember, Role, Running},
    deadline::{wait_for, wait_until},
    metrics_page::gauge,
    port,
    scratch::Scratch,
    test_network::TestNetwork,
};

/// Disks of the only storage node. Erasure profile 2+1 needs this number.
const DISKS: usize = 3;
/// For the Raft group to elect a leader or to promote a member.
const GROUP_LIMIT: Duration = Duration::from_secs(60);

/// A cluster whose ledger runs on several members of a Raft group. One more process is the storage
/// node and the gateway.
#[derive(Debug)]
pub struct LedgerGroup {
    dir: PathBuf,
    pub authority: Authority,
    pub members: Vec<Running>,
    pub gateway: Daemon,
    pub cli: Cli,
}

/// Addresses of one process.
struct Location {
    namespace: Option<String>,
    ip: IpAddr,
    listen: SocketAddr,
    metrics: SocketAddr,
    raft: SocketAddr,
}

impl Location {
    fn on_this_host() -> Self {
        let [listen, metrics, raft] = std::array::from_fn(|_| port::free_address());
        Self { namespace: None, ip: Ipv4Addr::LOCALHOST.into(), listen, metrics, raft }
    }

    fn in_network(network: &TestNetwork, host: usize) -> Self {
        let ip = network.address(host);
        let [listen, metrics, raft] = [7400, 7401, 7402].map(|port| SocketAddr::new(ip, port));
        Self { namespace: Some(network.namespace(host)), ip, listen, metrics, raft }
    }
}

impl LedgerGroup {
    /// Starts a cluster, and waits until all members are voters and uploads are possible.
    pub fn start(scratch: &Scratch, members: usize) -> Self {
        Self::start_at(scratch, members, |_| Location::on_this_host())
    }

    /// Starts each member on one host of the network, and the gateway on the next.
    pub fn start_in(scratch: &Scratch, members: usize, network: &TestNetwork) -> Self {
        Self::start_at(scratch, members, |host| Location::in_network(network, host))
    }

    fn start_at(scratch: &Scratch, members: usize, locate: impl Fn(usize) -> Location) -> Self {
        let dir = scratch.folder("group");
        let authority = Authority::new(&scratch.folder("group/tls"));
        let mut running: Vec<Running> = Vec::new();
        for number in 0..members {
            // One at a time, so that the IDs are in the order of the members.
            let join = running.first().map(raft_address);
            running.push(member_config(&dir, &authority, number, locate(number), join).start());
        }
        let Location { namespace, ip, listen, metrics, .. } = locate(members);
        let gateway = DaemonConfig {
            name: "gateway".to_owned(),
            dir: dir.join("gateway"),
            listen,
            metrics,
            namespace: namespace.clone(),
            tls: authority.issue_node("gateway", &["storage", "gateway"], ip),
            role: Role::StorageAndGateway {
                ledger: running.iter().map(|member| member.config.listen).collect(),
                disks: (0..DISKS).map(|disk| dir.join(format!("gateway/d{disk}"))).collect(),
            },
        };
        let client_toml = dir.join("client.toml");
        ClientConfig::new(listen, &authority.issue("developer", "developer")).write(&client_toml);
        let mut cli = Cli::new(client_toml, &dir);
        if let Some(namespace) = namespace {
            cli = cli.in_namespace(namespace);
        }
        let gateway = gateway.start().daemon;
        let group = Self { dir, authority, members: running, gateway, cli };
        for number in 0..members {
            group.wait_for_vote(number);
        }
        // The ledger creates the placement groups when the storage node has registered.
        wait_until("placement groups", GROUP_LIMIT, || {
            let run = group.cli.run(["cluster", "status", "--json"]);
            run.exit_code == Some(0) && run.json()["placement_groups"][0].is_object()
        });
        group
    }

    /// Writes the configuration of another gateway into the directory `name`. Returns its address.
    pub fn prepare_gateway(&self, name: &str) -> SocketAddr {
        let Location { ip, listen, metrics, .. } = Location::on_this_host();
        let config = DaemonConfig {
            name: name.to_owned(),
            dir: self.dir.join(name),
            listen,
            metrics,
            namespace: None,
            tls: self.authority.issue_node(name, &["gateway"], ip),
            role: Role::Gateway { ledger: self.members[0].config.listen },
        };
        config.prepare();
        std::fs::copy(self.dir.join("gateway/kek"), config.key_file()).expect("copied");
        listen
    }

    /// Returns a client with a new certificate.
    pub fn cli_of(&self, name: &str, role: &str) -> Cli {
        let developer = ClientConfig::read(&self.dir.join("client.toml"));
        let TlsFiles { certificate, key, .. } = self.authority.issue(name, role);
        let config = self.dir.join(format!("{name}.toml"));
        ClientConfig { certificate, key, ..developer }.write(&config);
        Cli::new(config, &self.dir)
    }

    /// Returns a member.
    pub fn member(&mut self, number: usize) -> &mut Daemon {
        &mut self.members[number].daemon
    }

    /// Returns the address at which a member serves the other members.
    pub fn raft_address(&self, number: usize) -> SocketAddr {
        raft_address(&self.members[number])
    }

    /// Adds a member that joins through the member `by`, and returns its number.
    pub fn add(&mut self, by: usize) -> usize {
        let (number, join) = (self.members.len(), Some(self.raft_address(by)));
        let location = Location::on_this_host();
        let config = member_config(&self.dir, &self.authority, number, location, join);
        self.members.push(config.start());
        number
    }

    /// Returns the leader. Waits for an election if there is none.
    #[track_caller]
    pub fn leader(&self) -> usize {
        let is_leader =
            |member: &Running| gauge(member.config.metrics, "custos_ledger_leader") == Some(1);
        wait_for(GROUP_LIMIT, || self.members.iter().position(is_leader)).expect("a leader")
    }

    /// Returns the Raft term of a running member.
    #[track_caller]
    pub fn term(&self, number: usize) -> i64 {
        let term = || gauge(self.members[number].config.metrics, "custos_ledger_term");
        wait_for(GROUP_LIMIT, term).expect("the member responds")
    }

    /// Waits until a member is a voter.
    #[track_caller]
    pub fn wait_for_vote(&self, number: usize) {
        let log = || self.members[number].daemon.log();
        wait_until("the vote", GROUP_LIMIT, || log().contains("has a vote"));
    }

    /// Waits until a member has applied all entries that the leader has applied now.
    #[track_caller]
    pub fn wait_until_current(&self, number: usize) {
        let applied = |number: usize| {
            gauge(self.members[number].config.metrics, "custos_ledger_applied_index")
        };
        let goal = applied(self.leader()).expect("the leader responds");
        wait_until("the member to catch up", GROUP_LIMIT, || applied(number) >= Some(goal));
    }
}

fn member_config(
    dir: &Path,
    authority: &Authority,
    number: usize,
    location: Location,
    join: Option<SocketAddr>,
) -> DaemonConfig {
    let name = format!("ledger-{number}");
    let Location { namespace, ip, listen, metrics, raft } = location;
    DaemonConfig {
        dir: dir.join(&name),
        listen,
        metrics,
        namespace,
        tls: authority.issue_node(&name, &["ledger"], ip),
        role: Role::Ledger {
            expect_nodes: 1,
            raft: Some(RaftMember {
                listen: raft,
                members: join.into_iter().collect(),
                compare_with_all: false,
            }),
        },
        name,
    }
}

fn raft_address(member: &Running) -> SocketAddr {
    match &member.config.role {
        Role::Ledger { raft: Some(raft), .. } => raft.listen,
        other => panic!("not a member of a Raft group: {other:?}"),
    }
}
