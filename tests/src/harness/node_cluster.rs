use std::{
    collections::BTreeMap, fmt, fs, net::SocketAddr, ops::Range, path::PathBuf, sync::Arc, thread,
    time::Duration,
};

use serde_json::Value;

use super::{
    authority::{Authority, TlsFiles},
    cli::Cli,
    client_config::ClientConfig,
    cluster_status::ClusterStatus,
    daemon::Daemon,
    daemon_config::{DaemonConfig, Role, Running},
    deadline::wait_for,
    faults::copy_dir,
    node_bucket::{BucketUsage, NodeBucket},
    port,
    scratch::{Scratch, create_dir, unwrap_io},
    test_network::TestNetwork,
};

/// Storage nodes. Erasure profile 4+2 needs this number of hosts.
const NODES: usize = 6;
const DIRS_PER_NODE: usize = 2;
const GATEWAYS: usize = 2;

/// For the cluster status to show a change.
const STATUS_LIMIT: Duration = Duration::from_secs(60);

const REPAIR_POLL_INTERVAL: Duration = Duration::from_millis(400);

/// A process of a [`NodeCluster`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Member {
    Ledger,
    Storage(usize),
    Gateway(usize),
}

impl fmt::Display for Member {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Ledger => f.write_str("ledger"),
            Self::Storage(number) => write!(f, "s{number}"),
            Self::Gateway(number) => write!(f, "g{number}"),
        }
    }
}

impl Member {
    /// Returns the host of the process in a [`TestNetwork`].
    pub fn host(self) -> usize {
        match self {
            Self::Ledger => 0,
            Self::Gateway(number) => 1 + number,
            Self::Storage(number) => 1 + GATEWAYS + number,
        }
    }
}

/// A cluster with one ledger process, storage nodes and two gateways. Each is a `custosd run`
/// that regards itself as a separate host.
#[derive(Debug)]
pub struct NodeCluster {
    dir: PathBuf,
    pub authority: Authority,
    disks_per_node: usize,
    members: BTreeMap<Member, Running>,
    network: Option<Arc<TestNetwork>>,
}

impl NodeCluster {
    /// Starts a cluster of six storage nodes with two disks each, and waits until all disks work.
    pub fn start(scratch: &Scratch) -> Self {
        Self::start_with(scratch, NODES, DIRS_PER_NODE, None, None)
    }

    /// Starts a cluster with one directory and the bucket for each storage node.
    pub fn start_with_bucket(scratch: &Scratch, bucket: NodeBucket) -> Self {
        Self::start_with(scratch, NODES, 1, Some(bucket), None)
    }

    /// Starts a cluster with one disk for each storage node, in `cluster/NODE/d0`.
    pub fn start_nodes(scratch: &Scratch, nodes: usize, network: Option<Arc<TestNetwork>>) -> Self {
        Self::start_with(scratch, nodes, 1, None, network)
    }

    /// Starts further storage nodes with one disk each.
    pub fn add_nodes(&mut self, numbers: Range<usize>) {
        self.start_storage(numbers, 1, None);
    }

    fn start_storage(&mut self, numbers: Range<usize>, dirs: usize, bucket: Option<&NodeBucket>) {
        let (ledger, root) = (self.config(Member::Ledger).listen, self.dir.clone());
        self.start_members(numbers.map(Member::Storage).map(|member| {
            let disks = (0..dirs).map(|disk| root.join(format!("{member}/d{disk}"))).collect();
            (member, Role::Storage { ledger, disks, bucket: bucket.cloned() })
        }));
    }

    fn start_with(
        scratch: &Scratch,
        nodes: usize,
        dirs: usize,
        bucket: Option<NodeBucket>,
        network: Option<Arc<TestNetwork>>,
    ) -> Self {
        let is_disk = matches!(&bucket, Some(NodeBucket { usage: BucketUsage::Disk { .. }, .. }));
        let mut cluster = Self {
            dir: scratch.folder("cluster"),
            authority: Authority::new(&scratch.folder("cluster/tls")),
            disks_per_node: dirs + usize::from(is_disk),
            members: BTreeMap::new(),
            network,
        };
        let role = Role::Ledger { expect_nodes: nodes, raft: None };
        cluster.start_members([(Member::Ledger, role)]);
        let ledger = cluster.config(Member::Ledger).listen;
        cluster.start_storage(0..nodes, dirs, bucket.as_ref());
        let developer = cluster.authority.issue("developer", "developer");
        for number in 0..GATEWAYS {
            let member = Member::Gateway(number);
            if number > 0 {
                // All gateways need the same key encryption key.
                let first = cluster.config(Member::Gateway(0)).key_file();
                let dir = cluster.dir.join(member.to_string());
                create_dir(&dir);
                let name = first.file_name().expect("a file has a name");
                unwrap_io(&first, fs::copy(&first, dir.join(name)));
            }
            cluster.start_members([(member, Role::Gateway { ledger })]);
            let config = ClientConfig::new(cluster.config(member).listen, &developer);
            config.write(&cluster.client_toml(number));
        }
        cluster.wait_until_whole();
        cluster
    }

    /// Returns a client with the role `developer` that uses this gateway.
    pub fn cli(&self, gateway: usize) -> Cli {
        let cli = Cli::new(self.client_toml(gateway), &self.dir);
        match &self.config(Member::Gateway(gateway)).namespace {
            Some(namespace) => cli.in_namespace(namespace.clone()),
            None => cli,
        }
    }

    /// Returns the configuration of a client of this process, with a new certificate.
    pub fn client(&self, name: &str, role: &str, server: Member) -> ClientConfig {
        ClientConfig::new(self.config(server).listen, &self.authority.issue(name, role))
    }

    /// Issues the certificate of a person or service.
    pub fn issue(&self, name: &str, role: &str) -> TlsFiles {
        self.authority.issue(name, role)
    }

    /// Returns the configuration of a client of `server` with the certificate of `member`.
    pub fn client_of(&self, member: Member, server: Member) -> ClientConfig {
        ClientConfig::new(self.config(server).listen, &self.config(member).tls)
    }

    /// Returns all processes in an order in which they can be started.
    pub fn members(&self) -> Vec<Member> {
        self.members.keys().copied().collect()
    }

    /// Returns the first six storage nodes.
    pub fn storage_nodes(&self) -> [Member; NODES] {
        std::array::from_fn(Member::Storage)
    }

    pub fn daemon(&mut self, member: Member) -> &mut Daemon {
        &mut self.members.get_mut(&member).expect("a member").daemon
    }

    pub fn config(&self, member: Member) -> &DaemonConfig {
        &self.members[&member].config
    }

    /// Restarts a storage node with other disks or another bucket.
    pub fn restart_with(
        &mut self,
        member: Member,
        change: impl FnOnce(&mut Vec<PathBuf>, &mut Option<NodeBucket>),
    ) {
        let Running { config, daemon } = self.members.get_mut(&member).expect("a member");
        let Role::Storage { disks, bucket, .. } = &mut config.role else {
            panic!("{member} is not a storage node");
        };
        change(disks, bucket);
        daemon.terminate();
        daemon.options = config.prepare();
        daemon.restart();
    }

    /// Copies all files of a storage node that does not run. Returns the configuration of a process
    /// that uses the copy at other addresses.
    pub fn copy_of(&self, member: Member, name: &str) -> DaemonConfig {
        let original = self.config(member);
        let [listen, metrics] = [port::free_address(), port::free_address()];
        let dir = self.dir.join(name);
        copy_dir(&original.dir, &dir);
        let mut copy = DaemonConfig { dir, listen, metrics, ..original.clone() };
        // Tests search the log for messages of the copy.
        unwrap_io(&copy.log(), fs::remove_file(copy.log()));
        if let Role::Storage { disks, .. } = &mut copy.role {
            for disk in disks {
                *disk = copy.dir.join(disk.strip_prefix(&original.dir).expect("a disk inside"));
            }
        }
        copy
    }

    /// Returns the cluster status from this gateway, or `None` if the command fails.
    pub fn status(&self, gateway: usize) -> Option<ClusterStatus> {
        let run = self.cli(gateway).run(["cluster", "status", "--json"]);
        let status = (run.exit_code == Some(0)).then(|| serde_json::from_value(run.json()))?;
        Some(status.unwrap_or_else(|e| panic!("invalid cluster status ({e}): {:?}", run.stdout)))
    }

    /// Waits for a cluster status that fulfils `condition`; `what` describes it.
    #[track_caller]
    pub fn wait_for_status(
        &self,
        gateway: usize,
        what: &str,
        condition: impl Fn(&ClusterStatus) -> bool,
    ) -> ClusterStatus {
        let found = wait_for(STATUS_LIMIT, || self.status(gateway).filter(&condition));
        found.unwrap_or_else(|| panic!("waited for {what}; status: {:#?}", self.status(gateway)))
    }

    /// Waits until both gateways reach every node and every disk works.
    #[track_caller]
    pub fn wait_until_whole(&self) -> ClusterStatus {
        let nodes = self.members.len() - 1 - GATEWAYS;
        let is_whole = |status: &ClusterStatus| {
            status.nodes.len() == nodes
                && status.disks().count() >= nodes * self.disks_per_node
                && status.is_whole()
        };
        self.wait_for_status(0, "all nodes and disks", is_whole);
        self.wait_for_status(1, "all nodes and disks", is_whole)
    }

    /// Waits for a repair status that fulfils `condition`; `what` describes it.
    #[track_caller]
    pub fn wait_for_repair(
        &self,
        what: &str,
        limit: Duration,
        mut condition: impl FnMut(&Value) -> bool,
    ) -> Value {
        let cli = self.cli(0);
        let found = wait_for(limit, || {
            // A status calls all nodes, which must not slow down their repair.
            thread::sleep(REPAIR_POLL_INTERVAL);
            let run = cli.run(["repair", "status", "--json"]);
            (run.exit_code == Some(0)).then(|| run.json()).filter(&mut condition)
        });
        found.unwrap_or_else(|| {
            let show =
                |topic| String::from_utf8_lossy(&cli.run([topic, "status"]).stdout).into_owned();
            panic!("waited {limit:?} for {what}:\n{}\n{}", show("repair"), show("cluster"))
        })
    }

    /// Starts several processes at the same time.
    fn start_members(&mut self, members: impl IntoIterator<Item = (Member, Role)>) {
        let configs = members.into_iter().map(|(member, role)| {
            let name = member.to_string();
            let namespace = self.network.as_ref().map(|it| it.namespace(member.host()));
            let [listen, metrics] = match &self.network {
                Some(it) => {
                    [7400, 7490].map(|port| SocketAddr::new(it.address(member.host()), port))
                }
                None => [port::free_address(), port::free_address()],
            };
            let dir = self.dir.join(&name);
            let tls = self.authority.issue_node(&name, role.names(), listen.ip());
            (member, DaemonConfig { name, dir, listen, metrics, namespace, tls, role })
        });
        let starting: Vec<_> =
            configs.map(|(member, config)| (member, config.prepare().spawn(), config)).collect();
        for (member, daemon, config) in starting {
            self.members.insert(member, Running { config, daemon: daemon.expect_ready() });
        }
    }

    fn client_toml(&self, gateway: usize) -> PathBuf {
        self.dir.join(format!("client-{gateway}.toml"))
    }
}
