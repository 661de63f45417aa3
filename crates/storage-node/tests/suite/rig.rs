//! A small cluster with one ledger and nodes with disks in directories.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use async_trait::async_trait;
use custos_core::{
    Actor, DiskId, ErasureProfile, EvidenceId, FailureDomain, Labels, NodeId, PlacementGroupId,
    RunId, ShardKey, ShardWrite, Timestamp,
};
use custos_ledger::{Command, Envelope, NewPlacementGroup, Outcome, Query, QueryResponse};
use custos_ports::fakes::conformance;
use custos_ports::fakes::{CountingEntropy, MemoryLedger, SetClock};
use custos_ports::{Ledger, LedgerError, ShardStore};
use custos_remote::{ClusterOptions, ClusterPeers};
use custos_storage_node::{
    DiskLocation, DiskSpec, NodePeers, StorageDeps, StorageNode, StorageNodeHandle, StorageOptions,
    WhenAbsent,
};
use parking_lot::Mutex;

pub(crate) fn now() -> Timestamp {
    Timestamp::from_millis(1_800_000_000_000)
}

/// The ledger state machine with injected failures.
pub(crate) struct TestLedger {
    pub(crate) records: MemoryLedger,
    /// Number of commands that fail.
    pub(crate) failures: Mutex<usize>,
}

#[async_trait]
impl Ledger for TestLedger {
    async fn submit(&self, envelope: Envelope) -> Result<Outcome, LedgerError> {
        {
            let mut failures = self.failures.lock();
            if *failures > 0 {
                *failures -= 1;
                return Err(LedgerError::Unavailable { reason: "no leader".to_owned() });
            }
        }
        self.records.submit(envelope).await
    }

    async fn query(&self, query: Query) -> Result<QueryResponse, LedgerError> {
        self.records.query(query).await
    }
}

/// What runs at the address of a node in the cluster map.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Elsewhere {
    Nothing,
    Process(RunId),
    /// A process that never responds.
    Silence,
}

/// Simulates other nodes and counts the queries.
pub(crate) struct TestPeers {
    pub(crate) elsewhere: Mutex<Elsewhere>,
    pub(crate) queries: Mutex<usize>,
}

#[async_trait]
impl NodePeers for TestPeers {
    async fn run_of(&self, _: NodeId) -> Result<RunId, String> {
        *self.queries.lock() += 1;
        let elsewhere = *self.elsewhere.lock();
        match elsewhere {
            Elsewhere::Nothing => Err("connection refused".to_owned()),
            Elsewhere::Process(run) => Ok(run),
            Elsewhere::Silence => std::future::pending().await,
        }
    }
}

pub(crate) struct Rig {
    pub(crate) dir: tempfile::TempDir,
    pub(crate) ledger: Arc<TestLedger>,
    pub(crate) entropy: Arc<CountingEntropy>,
    pub(crate) peers: Arc<TestPeers>,
    /// The clock of all nodes.
    pub(crate) clock: Arc<SetClock>,
}

impl Rig {
    pub(crate) fn new() -> Self {
        Self {
            dir: tempfile::tempdir().expect("tempdir"),
            ledger: Arc::new(TestLedger {
                records: MemoryLedger::new(now()),
                failures: Mutex::new(0),
            }),
            entropy: Arc::new(CountingEntropy::default()),
            peers: Arc::new(TestPeers {
                elsewhere: Mutex::new(Elsewhere::Nothing),
                queries: Mutex::new(0),
            }),
            clock: Arc::new(SetClock::new(now())),
        }
    }

    pub(crate) fn disk_dir(&self, node: &str, number: usize) -> PathBuf {
        self.dir.path().join(node).join(format!("disk{number}"))
    }

    pub(crate) fn disk_path(&self, node: &str, number: usize) -> String {
        self.disk_dir(node, number).display().to_string()
    }

    pub(crate) fn node_dir(&self, node: &str) -> PathBuf {
        self.dir.path().join(node).join("node")
    }

    pub(crate) fn disk(&self, node: &str, number: usize) -> DiskSpec {
        DiskSpec {
            name: format!("disk {number}"),
            location: DiskLocation::Folder(self.disk_dir(node, number)),
            weight: None,
            absent: WhenAbsent::Create,
        }
    }

    pub(crate) fn options(&self, node: &str, disks: usize) -> StorageOptions {
        let labels = Labels { host: node.to_owned(), ..Labels::default() };
        let mut options = StorageOptions::new(self.node_dir(node), node, labels);
        options.disks = (0..disks).map(|number| self.disk(node, number)).collect();
        options.supervision_period = Duration::from_millis(10);
        options.reopen_period = Duration::from_millis(20);
        options.local.extent_bytes_max = 4 << 20;
        options.local.preallocate_bytes = 64 << 10;
        options
    }

    pub(crate) fn cluster(&self) -> ClusterPeers {
        let options =
            ClusterOptions { poll_interval: Duration::from_millis(10), ..Default::default() };
        ClusterPeers::spawn(options, self.ledger.clone(), None, self.entropy.clone())
    }

    pub(crate) fn deps(&self) -> StorageDeps {
        StorageDeps {
            ledger: self.ledger.clone(),
            cluster: Arc::new(self.cluster()),
            peers: self.peers.clone(),
            clock: self.clock.clone(),
            entropy: self.entropy.clone(),
        }
    }

    pub(crate) async fn start(&self, node: &str, disks: usize) -> StorageNodeHandle {
        self.start_with(self.options(node, disks)).await
    }

    pub(crate) async fn start_with(&self, options: StorageOptions) -> StorageNodeHandle {
        StorageNode::start(options, self.deps()).await.expect("started")
    }

    pub(crate) async fn submit(&self, command: Command) -> Outcome {
        submit(&self.ledger.records, &Actor::system(), command).await
    }

    /// Adds a placement group `2+1` over three disks.
    pub(crate) async fn create_placement_group(&self, slots: Vec<DiskId>) -> PlacementGroupId {
        let map = self.ledger.records.map();
        let placement_group =
            NewPlacementGroup { profile: ErasureProfile::P2_1, level: FailureDomain::Disk, slots };
        let command = Command::CreatePlacementGroups {
            placement_groups: vec![placement_group],
            planned_at: map.epoch,
        };
        self.submit(command).await;
        PlacementGroupId(u32::try_from(map.placement_groups.len()).expect("few placement groups"))
    }
}

/// Submits a command with a new request ID.
pub(crate) async fn submit(ledger: &MemoryLedger, actor: &Actor, command: Command) -> Outcome {
    static REQUESTS: AtomicU64 = AtomicU64::new(0);
    let mut request_id = [0xee; 16];
    request_id[..8].copy_from_slice(&REQUESTS.fetch_add(1, Ordering::Relaxed).to_le_bytes());
    let envelope = Envelope {
        signature: None,
        request_id,
        actor: actor.clone(),
        entry_salt: [0; 16],
        command,
    };
    ledger.submit(envelope).await.expect("accepted")
}

/// Shard `number` of placement group 0.
pub(crate) fn shard(number: u64, len: usize) -> ShardWrite {
    let write = conformance::shard(number, len);
    ShardWrite { key: ShardKey { placement_group: PlacementGroupId(0), ..write.key }, ..write }
}

pub(crate) fn shard_of(evidence_id: EvidenceId, number: u64, len: usize) -> ShardWrite {
    let write = shard(number, len);
    ShardWrite { key: ShardKey { evidence_id, ..write.key }, ..write }
}

/// A disk of a node and its store, in the order of the configuration.
pub(crate) fn store(node: &StorageNodeHandle, number: usize) -> (DiskId, Arc<dyn ShardStore>) {
    node.stores()[number].clone()
}

/// Why a disk is out of service.
pub(crate) async fn offline(node: &StorageNodeHandle, number: usize) -> Option<String> {
    node.local().status().await.disks[number].report.offline.clone()
}

/// Waits for a cluster map.
pub(crate) async fn until_map(
    cluster: &ClusterPeers,
    wanted: impl FnMut(&Arc<custos_core::ClusterMap>) -> bool,
) {
    cluster.changes().wait_for(wanted).await.expect("the cluster runs");
}

pub(crate) fn copy_dir(from: &Path, to: &Path) {
    fs::create_dir_all(to).expect("made");
    for entry in fs::read_dir(from).expect("listed") {
        let entry = entry.expect("entry");
        let target = to.join(entry.file_name());
        if entry.path().is_dir() {
            copy_dir(&entry.path(), &target);
        } else {
            fs::copy(entry.path(), target).expect("copied");
        }
    }
}
