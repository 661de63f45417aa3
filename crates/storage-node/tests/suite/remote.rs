//! Access to the disks of a node over the network.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use custos_codec::{ChunkEncoder, ChunkLayout, DataKey, Sha256Midstate};
use custos_core::{
    Blake3Hash, ChunkIndex, ChunkSize, ClusterMap, DeletionAuthorization, DiskId, DiskReport,
    Epoch, ErasureProfile, EvidenceId, FailureDomain, Labels, ManifestRoot, NodeRole,
    PlacementGroupId, PlacementGroupRecord, Quarantined, ShardEntry, ShardKey, ShardPage,
    ShardRead, ShardSlot, ShardWrite,
};
use custos_ledger::holdings::HoldingRequest;
use custos_ledger::{Command, Envelope, Outcome, Query, QueryResponse, ShardPolicy};
use custos_ports::fakes::conformance;
use custos_ports::{Cluster, Ledger, LedgerError, ShardError, ShardStore};
use custos_remote::fakes::{TestAuthority, TestServer};
use custos_remote::{Channels, ClusterOptions, ClusterPeers};
use custos_storage_node::{StorageDeps, StorageNode, StorageNodeHandle};

use crate::rig::{Rig, TestLedger, shard};

/// A node with a gRPC server, and the connections of another process.
pub(crate) struct Remote {
    pub(crate) node: StorageNodeHandle,
    pub(crate) server: TestServer,
    pub(crate) authority: TestAuthority,
    pub(crate) peers: ClusterPeers,
}

impl Remote {
    /// Starts node `a` with three disks. `tests/tests/security/attacks.rs` tests the checks of writes.
    pub(crate) async fn start(rig: &Rig, ledger: Arc<dyn Ledger>) -> Self {
        let options = rig.options("a", 3);
        let deps = StorageDeps {
            ledger: ledger.clone(),
            cluster: Arc::new(peers(rig, ledger.clone(), None)),
            ..rig.deps()
        };
        let node = StorageNode::start(options, deps).await.expect("started");
        let authority = TestAuthority::new();
        let service = node.unchecked_service();
        let server =
            TestServer::start(authority.server(), |mut server| server.add_service(service));
        rig.submit(Command::RegisterNode {
            node_id: node.node_id(),
            name: "a".to_owned(),
            endpoint: server.endpoint(),
            labels: Labels { host: "a".to_owned(), ..Labels::default() },
            run: node.run(),
            signing_key: None,
        })
        .await;
        let channels = Channels::new(authority.node("gateway", &[NodeRole::Gateway]));
        let peers = peers(rig, ledger, Some(channels));
        peers.refresh().await.expect("read");
        Self { node, server, authority, peers }
    }

    pub(crate) fn disk(&self, number: usize) -> DiskId {
        self.node.stores()[number].0
    }
}

fn peers(rig: &Rig, ledger: Arc<dyn Ledger>, channels: Option<Channels>) -> ClusterPeers {
    let options = ClusterOptions { poll_interval: Duration::from_millis(10), ..Default::default() };
    ClusterPeers::spawn(options, ledger, channels, rig.entropy.clone())
}

/// A ledger with the placement groups and the authorization that the conformance tests use.
struct PermissiveLedger {
    inner: Arc<TestLedger>,
}

impl PermissiveLedger {
    fn placement_groups(epoch: Epoch) -> Vec<PlacementGroupRecord> {
        let record = |placement_group| PlacementGroupRecord {
            moves: Vec::new(),
            placement_group_id: PlacementGroupId(placement_group),
            profile: ErasureProfile::P2_1,
            level: FailureDomain::Disk,
            slots: Vec::new(),
            epoch,
        };
        [0, 1, 3, 0x0a, 99, 0x0100_0000, u32::MAX].into_iter().map(record).collect()
    }
}

#[async_trait]
impl Ledger for PermissiveLedger {
    async fn submit(&self, envelope: Envelope) -> Result<Outcome, LedgerError> {
        self.inner.submit(envelope).await
    }

    async fn query(&self, query: Query) -> Result<QueryResponse, LedgerError> {
        match self.inner.query(query).await? {
            QueryResponse::ClusterMap(Some(map)) => {
                let map = ClusterMap { placement_groups: Self::placement_groups(Epoch(1)), ..*map };
                Ok(QueryResponse::ClusterMap(Some(Box::new(map))))
            }
            QueryResponse::ShardPolicy(policy) => {
                let deletion = Some(conformance::AUTHORIZATION);
                Ok(QueryResponse::ShardPolicy(ShardPolicy { deletion, ..policy }))
            }
            other => Ok(other),
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_disk_conforms_in_the_same_process_and_over_the_network() {
    let rig = Rig::new();
    let ledger = Arc::new(PermissiveLedger { inner: rig.ledger.clone() });
    let remote = Remote::start(&rig, ledger.clone()).await;
    let in_process = remote.node.stores()[0].1.clone();
    let over_network = remote.peers.store(remote.disk(1));
    for store in [in_process, over_network] {
        conformance::check(Arc::new(AuthorizedStore { store })).await;
    }
    remote.node.shutdown().await;
}

/// Splits removals by evidence item, because an authorization covers only one.
struct AuthorizedStore {
    store: Arc<dyn ShardStore>,
}

#[async_trait]
impl ShardStore for AuthorizedStore {
    fn name(&self) -> &str {
        self.store.name()
    }

    async fn write(&self, shard: ShardWrite) -> Result<(), ShardError> {
        self.store.write(shard).await
    }

    async fn read(
        &self,
        key: &ShardKey,
        range: Option<Range<u64>>,
    ) -> Result<ShardRead, ShardError> {
        self.store.read(key, range).await
    }

    async fn list(
        &self,
        placement_group: PlacementGroupId,
        evidence_id: EvidenceId,
        after: Option<ShardKey>,
        limit: usize,
    ) -> Result<ShardPage, ShardError> {
        self.store.list(placement_group, evidence_id, after, limit).await
    }

    async fn list_chunk(
        &self,
        placement_group: PlacementGroupId,
        evidence_id: EvidenceId,
        chunk: ChunkIndex,
    ) -> Result<Vec<ShardEntry>, ShardError> {
        self.store.list_chunk(placement_group, evidence_id, chunk).await
    }

    async fn list_all(
        &self,
        placement_group: Option<PlacementGroupId>,
        after: Option<ShardKey>,
        limit: usize,
    ) -> Result<ShardPage, ShardError> {
        self.store.list_all(placement_group, after, limit).await
    }

    async fn verify(&self, key: &ShardKey) -> Result<(), ShardError> {
        self.store.verify(key).await
    }

    async fn quarantine(&self, limit: usize) -> Result<Vec<Quarantined>, ShardError> {
        self.store.quarantine(limit).await
    }

    async fn remove(
        &self,
        keys: &[ShardKey],
        authorization: DeletionAuthorization,
    ) -> Result<(), ShardError> {
        let mut by_evidence: BTreeMap<EvidenceId, Vec<ShardKey>> = BTreeMap::new();
        for key in keys {
            by_evidence.entry(key.evidence_id).or_default().push(*key);
        }
        for keys in by_evidence.into_values() {
            self.store.remove(&keys, authorization).await?;
        }
        Ok(())
    }

    async fn status(&self) -> DiskReport {
        self.store.status().await
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_gateway_with_an_old_map_refreshes_it_and_repeats_the_write() {
    let rig = Rig::new();
    let remote = Remote::start(&rig, rig.ledger.clone()).await;
    let slots = (0..3).map(|number| remote.disk(number)).collect();
    rig.create_placement_group(slots).await;
    // The maps of the gateway and of the node do not contain the placement group yet.
    let store = remote.peers.store(remote.disk(0));
    let write = shard(1, 3 << 20);
    store.write(write.clone()).await.expect("written");
    conformance::assert_whole(&*store, &write).await;
    remote.node.shutdown().await;
}

#[tokio::test]
async fn i1_the_last_write_returns_the_same_holding_as_a_separate_call() {
    let rig = Rig::new();
    let remote = Remote::start(&rig, rig.ledger.clone()).await;
    rig.create_placement_group((0..3).map(|it| remote.disk(it)).collect()).await;
    remote.peers.refresh().await.expect("read");
    let store = remote.peers.store(remote.disk(0));

    let key = ShardKey { chunk: ChunkIndex(0), slot: ShardSlot(0), ..shard(1, 1).key };
    let ShardKey { placement_group, evidence_id, chunk, slot, salt } = key;
    let (size, profile) = (ChunkSize::MIN, ErasureProfile::P2_1);
    let mut buffer = vec![0; ChunkLayout::new(profile, size.bytes()).total_len()];
    let mut encoder =
        ChunkEncoder::new(&DataKey::new([1; 32]), evidence_id, chunk, size, profile, salt);
    encoder.push(b"a photo", &mut buffer);
    let mut sealed = encoder.finish(Sha256Midstate::ZERO, &mut buffer);
    buffer.truncate(sealed.layout.shard_len());
    let write = ShardWrite {
        key,
        header: sealed.headers.remove(0).into(),
        payload: buffer.into(),
        ..shard(1, 1)
    };

    for (digest, runs) in [(Blake3Hash([9; 32]), vec![]), (sealed.entry.digest, vec![0, 1])] {
        let manifest = ManifestRoot { chunks: 1, salt: Some(salt), digest, recovery_bytes: 0 };
        // The first responses do not offer the shortcut.
        let signed = tokio::time::timeout(Duration::from_secs(120), async {
            loop {
                if let Some(it) = store.write_last(write.clone(), manifest).await.expect("written")
                {
                    return it;
                }
            }
        });
        let holding = signed.await.expect("offered");
        assert_eq!(holding.runs, runs);
        let request = HoldingRequest { placement_group, evidence_id, slot, manifest };
        assert_eq!(store.sign_holding(&request).await.expect("signed"), holding);
    }
    let read = store.read_pieces(&key, 3..900).await.expect("read");
    assert_eq!(read.pieces.concat(), write.payload[3..900]);
}
