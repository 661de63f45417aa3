use std::{collections::BTreeMap, fmt, fs, path::PathBuf, time::Duration};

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
};

/// Storage nodes. Erasure profile 4+2 needs this number of hosts.
const NODES: usize = 6;
const DIRS_PER_NODE: usize = 2;
const GATEWAYS: usize = 2;

/// For the cluster status to show a change.
const STATUS_LIMIT: Duration = Duration::from_secs(60);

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

/// A cluster with one ledger process, six storage nodes and two gateways. Each is a `custosd run`
/// that regards itself as a separate host.
#[derive(Debug)]
pub struct NodeCluster {
    dir: PathBuf,
    pub authority: Authority,
    disks_per_node: usize,
    members: BTreeMap<Member, Running>,
}

impl NodeCluster {
    /// Starts a cluster with two disks for each storage node, and waits until all disks work.
    pub fn start(scratch: &Scratch) -> Self {
        Self::start_with(scratch, DIRS_PER_NODE, None)
    }

    /// Starts a cluster with one directory and the bucket for each storage node.
    pub fn start_with_bucket(scratch: &Scratch, bucket: NodeBucket) -> Self {
        Self::start_with(scratch, 1, Some(bucket))
    }

    fn start_with(scratch: &Scratch, dirs: usize, bucket: Option<NodeBucket>) -> Self {
        let is_disk = matches!(&bucket, Some(NodeBucket { usage: BucketUsage::Disk { .. }, .. }));
        let mut cluster = Self {
            dir: scratch.folder("cluster"),
            authority: Authority::new(&scratch.folder("cluster/tls")),
            disks_per_node: dirs + usize::from(is_disk),
            members: BTreeMap::new(),
        };
        let role = Role::Ledger { expect_nodes: NODES, raft: None };
        cluster.start_members([(Member::Ledger, role)]);
        let ledger = cluster.config(Member::Ledger).listen;
        let storage = cluster.storage_nodes().map(|member| {
            let dir = cluster.dir.join(member.to_string());
            let disks = (0..dirs).map(|disk| dir.join(format!("d{disk}"))).collect();
            (member, Role::Storage { ledger, disks, bucket: bucket.clone() })
        });
        cluster.start_members(storage);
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
        Cli::new(self.client_toml(gateway), &self.dir)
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
        let is_whole = |status: &ClusterStatus| {
            status.nodes.len() == NODES
                && status.disks().count() >= NODES * self.disks_per_node
                && status.is_whole()
        };
        self.wait_for_status(0, "all nodes and disks", is_whole);
        self.wait_for_status(1, "all nodes and disks", is_whole)
    }

    /// Starts several processes at the same time.
    fn start_members(&mut self, members: impl IntoIterator<Item = (Member, Role)>) {
        let configs = members.into_iter().map(|(member, role)| {
            let name = member.to_string();
            let [listen, metrics] = [port::free_address(), port::free_address()];
            let dir = self.dir.join(&name);
            let tls = self.authority.issue_node(&name, role.names(), listen.ip());
            (member, DaemonConfig { name, dir, listen, metrics, namespace: None, tls, role })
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
