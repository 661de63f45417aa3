//! A gateway with the real ledger state machine and fault-injecting stores in memory.

mod following;
mod nodes;
mod raft_group;
pub(crate) mod simulation;

use std::{sync::Arc, time::Duration};

use custos_codec::{DataKey, RangeVerifier};
use custos_core::{
    Actor, Blake3Hash, ChunkSize, Descriptor, ErasureProfile, EvidenceId, EvidenceKind, Receipt,
    Role, Timestamp, UploadKey, records::GrantScope,
};
use custos_gateway::{
    Gateway, GatewayDeps, GatewayError, GatewayMetrics, GatewayOptions, KeyRing, KeyRingError,
    upload::{OpenUpload, Opened, Upload},
};
use custos_ledger::ViewRequest;
use custos_ports::{
    Cluster, Ledger,
    fakes::{CountingEntropy, Fault, FixedClock, MemoryCluster, MemoryLedger, MemoryShardStore},
};

pub(crate) use self::nodes::Nodes;
use self::{following::FollowingCluster, raft_group::RaftGroup};

/// Size of a chunk in most tests.
pub(crate) const CHUNK: usize = 1 << 20;

pub(crate) struct Rig {
    pub(crate) gateway: Gateway,
    /// Another gateway of the same cluster.
    pub(crate) second: Gateway,
    pub(crate) stores: Vec<Arc<MemoryShardStore>>,
    pub(crate) cluster: Arc<FollowingCluster>,
    pub(crate) nodes: Arc<Nodes>,
    pub(crate) group: Arc<RaftGroup>,
    pub(crate) ledger: Arc<MemoryLedger>,
    pub(crate) metrics: GatewayMetrics,
}

impl Rig {
    /// One disk on each of n hosts, so that there are no fallback disks.
    pub(crate) fn new(profile: ErasureProfile) -> Self {
        Self::with_hosts(profile, profile.total(), profile.total())
    }

    /// `disks` disks in turn on `hosts` hosts. The first n belong to placement group 0.
    pub(crate) fn with_hosts(profile: ErasureProfile, disks: usize, hosts: usize) -> Self {
        Self::with_options(disks, hosts, options(profile))
    }

    pub(crate) fn with_options(disks: usize, hosts: usize, options: GatewayOptions) -> Self {
        Self::with_ledger(disks, hosts, options, |ledger| ledger)
    }

    /// The gateways call the ledger through what `wrap` returns.
    pub(crate) fn with_ledger(
        disks: usize,
        hosts: usize,
        options: GatewayOptions,
        wrap: fn(Arc<MemoryLedger>) -> Arc<dyn Ledger>,
    ) -> Self {
        let now: Timestamp = "2026-03-01T08:00:00Z".parse().expect("a time");
        let hosts: Vec<_> = (0..disks).map(|disk| format!("host {}", disk % hosts)).collect();
        let hosts: Vec<&str> = hosts.iter().map(String::as_str).collect();
        let memory = MemoryCluster::new(options.profile, &hosts);
        let ledger = Arc::new(MemoryLedger::with_map(now, &memory.map()));
        let stores = (0..disks).map(|number| memory.disk(number)).collect();
        let cluster = Arc::new(FollowingCluster::new(memory, ledger.clone()));
        let nodes = Arc::new(Nodes::new(cluster.clone()));
        let (is_silent, leaders) = Default::default();
        let group = Arc::new(RaftGroup { ledger: ledger.clone(), is_silent, leaders });
        let metrics = GatewayMetrics::default();
        let entropy = Arc::new(CountingEntropy::default());
        let deps = || GatewayDeps {
            ledger: wrap(ledger.clone()),
            cluster: cluster.clone(),
            node_admin: nodes.clone(),
            ledger_admin: group.clone(),
            key_ring: Arc::new(PlainKeyRing),
            entropy: entropy.clone(),
            clock: Arc::new(FixedClock(now)),
            authority: None,
            metrics: metrics.clone(),
        };
        let second = GatewayOptions { name: "second".to_owned(), ..options.clone() };
        let (gateway, second) = (Gateway::new(options, deps()), Gateway::new(second, deps()));
        Self { gateway, second, stores, cluster, nodes, group, ledger, metrics }
    }

    pub(crate) fn fail(&self, disks: &[usize], fault: Fault) {
        for disk in disks {
            self.stores[*disk].set_fault(fault);
        }
    }

    pub(crate) async fn open(&self, key: u8) -> Result<Opened, GatewayError> {
        let descriptor = Descriptor::of_kind(EvidenceKind::Video);
        let open = OpenUpload { upload_key: UploadKey([key; 32]), descriptor, profile: None };
        self.gateway.open_upload(&officer(), open).await
    }

    /// Opens or resumes an upload that is not sealed.
    pub(crate) async fn open_new(&self, key: u8) -> Upload {
        match self.open(key).await.expect("opened") {
            Opened::Upload(upload) => *upload,
            Opened::Sealed(_) => panic!("sealed already"),
        }
    }

    /// Uploads bytes without sealing them. Returns when all full chunks are durable.
    pub(crate) async fn start_put(&self, key: u8, bytes: &[u8]) -> Result<Upload, GatewayError> {
        let mut upload = self.open_new(key).await;
        push_from(&mut upload, bytes, 0).await?;
        while upload.is_writing() {
            upload.next_durable().await?;
        }
        Ok(upload)
    }

    /// Resumes an upload at its durable offset and seals it.
    pub(crate) async fn put(&self, key: u8, bytes: &[u8]) -> Result<Receipt, GatewayError> {
        let mut upload = self.open_new(key).await;
        let from = usize::try_from(upload.durable_offset()).expect("small");
        push_from(&mut upload, bytes, from).await?;
        upload.finish(bytes.len() as u64, hash(bytes)).await
    }

    /// Reads a range and verifies each frame against `root`, as clients do.
    pub(crate) async fn get(
        &self,
        id: EvidenceId,
        root: Blake3Hash,
        start: u64,
        end: Option<u64>,
    ) -> Result<Vec<u8>, GatewayError> {
        let (scope, grant) = (GrantScope::View, None);
        let request = ViewRequest { evidence_id: id, start, end, purpose: None, scope, grant };
        let mut view = self.gateway.open_view(&officer(), request).await?;
        let mut verifier = RangeVerifier::new(root, view.record().parts.size, view.range());
        let mut bytes = Vec::new();
        while let Some(frames) = view.next_frames().await? {
            for frame in frames {
                let proven = verifier.push(&frame.parents, frame.data).expect("a valid proof");
                bytes.extend_from_slice(&proven);
            }
        }
        verifier.finish().expect("the whole range");
        Ok(bytes)
    }

    pub(crate) async fn get_all(&self, receipt: &Receipt) -> Result<Vec<u8>, GatewayError> {
        self.get(receipt.evidence_id, receipt.blake3, 0, None).await
    }

    /// Checks that evidence reads back as `bytes`.
    pub(crate) async fn check(&self, receipt: &Receipt, bytes: &[u8]) {
        let read = self.get_all(receipt).await.unwrap_or_else(|error| panic!("{error}"));
        assert!(read == bytes, "{} bytes were altered", bytes.len());
    }

    /// Returns the recorded number of missing shards of sealed evidence.
    pub(crate) async fn missing_shards(&self, receipt: &Receipt) -> u32 {
        let record = self.gateway.evidence(&officer(), receipt.evidence_id).await;
        record.expect("sealed").missing_shards
    }
}

/// Short deadlines, and immediate probes of suspect stores.
pub(crate) fn options(profile: ErasureProfile) -> GatewayOptions {
    GatewayOptions {
        profile,
        chunk_size: ChunkSize::MIN,
        ingest_buffer_bytes_max: 32 << 20,
        playback_buffer_bytes_max: 32 << 20,
        write_in_time: Duration::from_millis(200),
        write_deadline: Duration::from_millis(400),
        read_deadline: Duration::from_millis(100),
        hedge_after_min: Duration::from_millis(10),
        probe_after_min: Duration::ZERO,
        ..GatewayOptions::default()
    }
}

pub(crate) async fn push_from(
    upload: &mut Upload,
    bytes: &[u8],
    from: usize,
) -> Result<(), GatewayError> {
    let mut offset = from as u64;
    for piece in bytes[from..].chunks(100_000) {
        while !upload.has_room() {
            upload.next_durable().await?;
        }
        upload.push(offset, piece).await?;
        offset += piece.len() as u64;
    }
    Ok(())
}

/// Waits for work in the background.
pub(crate) async fn wait_until(condition: impl Fn() -> bool) {
    while !condition() {
        tokio::task::yield_now().await;
    }
}

pub(crate) fn officer() -> Actor {
    Actor { name: "officer".to_owned(), role: Role::Developer, fingerprint: [7; 32] }
}

pub(crate) fn hash(bytes: &[u8]) -> Blake3Hash {
    Blake3Hash(*blake3::hash(bytes).as_bytes())
}

/// Returns pseudorandom bytes.
pub(crate) fn footage(len: usize) -> Vec<u8> {
    let mut bytes = vec![0; len];
    blake3::Hasher::new().update(&len.to_le_bytes()).finalize_xof().fill(&mut bytes);
    bytes
}

/// Does not encrypt keys. Prefixes them with the evidence ID.
struct PlainKeyRing;

impl KeyRing for PlainKeyRing {
    fn wrap(&self, key: &DataKey, evidence_id: EvidenceId) -> Vec<u8> {
        [evidence_id.as_bytes().as_slice(), key.expose()].concat()
    }

    fn unwrap(&self, wrapped: &[u8], evidence_id: EvidenceId) -> Result<DataKey, KeyRingError> {
        let key = wrapped.strip_prefix(evidence_id.as_bytes());
        let key = key.and_then(|key| <[u8; 32]>::try_from(key).ok());
        let reason = "not wrapped by this key ring".to_owned();
        key.map(DataKey::new).ok_or(KeyRingError { evidence_id, reason })
    }
}
