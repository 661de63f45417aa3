use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::Duration,
};

use custos_codec::ChunkLayout;
use custos_core::{
    Actor, ChunkSize, DiskId, ErasureProfile, Timestamp,
    records::{SigningContext, SigningQuery},
};
use custos_ledger::{
    Command, Envelope, GetCluster, LedgerQuery, Outcome, ReadAs, maintenance::PROTOCOL_NEWEST,
};
use custos_ports::{Clock, Cluster, Entropy, Ledger, LedgerExt};
use tracing::{Instrument, info_span};

use crate::{
    CertificateAuthority, GatewayError, GatewayMetrics, KeyRing, LedgerAdmin, NodeAdmin,
    buffers::BufferPool,
    cluster_time::ClusterTime,
    delayed_destructions::DelayedDestructions,
    parser::{PARSER_BYTES, PARSERS_PER_CLIENT_MAX},
    playback::{DamageReports, Hedging, ParsedFiles, Previews, SharedReads},
    stores::{HealthLimits, StoreAccess, StoreDeadlines, Stores},
    upload::{ActiveUploads, HashPool},
    watch::Watches,
};

/// Options of a gateway. The defaults suit most clusters.
#[derive(Debug, Clone)]
pub struct GatewayOptions {
    /// Name of the node.
    pub name: String,
    /// Erasure profile of uploads that do not select one.
    pub profile: ErasureProfile,
    /// Plaintext bytes of a chunk.
    pub chunk_size: ChunkSize,
    /// Transfer buffers of the uploads of one client; all clients together have twice as much. The
    /// minimum is three chunks of the configured size, and one of the largest allowed size.
    pub ingest_buffer_bytes_max: usize,
    /// Transfer buffers of the streams of one client; all clients together have twice as much. The
    /// minimum is one degraded read of a chunk of the largest allowed size.
    pub playback_buffer_bytes_max: usize,
    /// A request fails if no buffer is free within this time.
    pub buffer_wait_max: Duration,
    /// Concurrent chunk writes of one upload.
    pub chunks_in_flight_max: usize,
    /// After this time, a shard is also written to a fallback disk. Without one, the chunk is
    /// acknowledged as soon as invariant I1 allows.
    pub write_in_time: Duration,
    /// Deadline of a shard write.
    pub write_deadline: Duration,
    /// Deadline of a shard read.
    pub read_deadline: Duration,
    /// Minimum delay before a parity shard is read because a data shard is slow.
    pub hedge_after_min: Duration,
    /// A store is never slow if its calls take less than this.
    pub slow_store_min: Duration,
    /// Pause before a suspect store is used again. It doubles while the store stays suspect.
    pub probe_after_min: Duration,
    /// A connection closes if the client neither sends nor reads for this long.
    pub idle_max: Duration,
    /// Where browsers reach the console, without a slash at the end. Links need it.
    pub console_url: Option<String>,
    /// With it, each manifest has what the ledger knows about its evidence (ADR 26).
    pub recovery_key: Option<custos_codec::recovery::RecoveryPublicKey>,
    /// With it, stations join and renew their certificates through the console.
    pub station_issuer: Option<custos_authority::StationIssuer>,
    /// Whether repair moves slots until each placement group survives the loss of a host.
    pub spread_over_hosts: bool,
}

impl Default for GatewayOptions {
    fn default() -> Self {
        Self {
            name: "gateway".to_owned(),
            profile: ErasureProfile::P4_2,
            chunk_size: ChunkSize::DEFAULT,
            ingest_buffer_bytes_max: 192 << 20,
            playback_buffer_bytes_max: 96 << 20,
            buffer_wait_max: Duration::from_secs(30),
            chunks_in_flight_max: 3,
            write_in_time: Duration::from_secs(10),
            write_deadline: Duration::from_secs(60),
            read_deadline: Duration::from_secs(20),
            hedge_after_min: Duration::from_millis(50),
            slow_store_min: Duration::from_secs(1),
            probe_after_min: Duration::from_secs(1),
            idle_max: Duration::from_secs(120),
            console_url: None,
            recovery_key: None,
            station_issuer: None,
            spread_over_hosts: false,
        }
    }
}

/// Bytes that the links of one client have read but not sent; all clients have twice as many.
const LINK_BUFFER_BYTES_MAX: usize = 128 << 20;

/// Chunks of the configured size that the ingest buffers always hold.
const INGEST_CHUNKS_MIN: usize = 3;

/// Returns the largest result for a chunk of this size, over all erasure profiles.
fn chunk_needs(size: ChunkSize, bytes: impl Fn(ChunkLayout) -> usize) -> usize {
    let layouts = ErasureProfile::ALL.map(|it| ChunkLayout::new(it, size.bytes()));
    layouts.into_iter().map(bytes).max().expect("there are profiles")
}

/// A resumed upload can have chunks of any allowed size, whatever the configuration says now.
fn ingest_bytes(options: &GatewayOptions) -> usize {
    let needs = |count, size| chunk_needs(size, |it| BufferPool::limit_for(count, it.total_len()));
    let min = needs(INGEST_CHUNKS_MIN, options.chunk_size).max(needs(1, ChunkSize::MAX));
    options.ingest_buffer_bytes_max.max(min)
}

/// A degraded read or a resumed upload needs k shards, the chunk that is rebuilt from them, and up to n
/// shards that are encoded again. Stored chunks can have any allowed size.
fn playback_bytes_min() -> usize {
    chunk_needs(ChunkSize::MAX, |chunk| {
        let data_bytes = chunk.shard_len() * chunk.profile().data();
        BufferPool::limit_for(1, 2 * data_bytes + chunk.total_len())
    })
}

/// The services and adapters that a gateway uses.
pub struct GatewayDeps {
    /// The ledger.
    pub ledger: Arc<dyn Ledger>,
    /// The cluster map and the stores of its disks.
    pub cluster: Arc<dyn Cluster>,
    /// Administers storage nodes.
    pub node_admin: Arc<dyn NodeAdmin>,
    /// Administers the ledger's Raft group.
    pub ledger_admin: Arc<dyn LedgerAdmin>,
    /// Encrypts data keys.
    pub key_ring: Arc<dyn KeyRing>,
    /// Source of salts, IDs and keys.
    pub entropy: Arc<dyn Entropy>,
    /// The clock of this machine.
    pub clock: Arc<dyn Clock>,
    /// The cluster's certificate authority, if it has one.
    pub authority: Option<Arc<dyn CertificateAuthority>>,
    /// Metrics to update.
    pub metrics: GatewayMetrics,
}

/// A gateway. Clones share their state.
#[derive(Clone)]
pub struct Gateway {
    pub(crate) inner: Arc<Inner>,
    pub(crate) ingest_buffers: BufferPool,
    pub(crate) playback_buffers: BufferPool,
    /// For reading media files back. Viewers must not be able to delay a seal.
    pub(crate) media_buffers: BufferPool,
    pub(crate) parser_memory: BufferPool,
    /// For the parsers of clips and playlists.
    pub(crate) index_memory: BufferPool,
    pub(crate) link_buffers: BufferPool,
    /// That of the request which this clone serves.
    pub(crate) signature: Option<Arc<str>>,
}

pub(crate) struct Inner {
    pub(crate) options: GatewayOptions,
    pub(crate) deps: GatewayDeps,
    pub(crate) stores: Stores,
    /// Number of new uploads, for the round robin over placement groups.
    pub(crate) placement_group_turn: AtomicU64,
    /// The version of the protocols never falls, so the ledger is not asked again.
    has_newest_protocol: AtomicBool,
    pub(crate) hedging: Hedging,
    pub(crate) shared_reads: SharedReads,
    pub(crate) damage_reports: DamageReports,
    pub(crate) active_uploads: ActiveUploads,
    pub(crate) hash_pool: Arc<HashPool>,
    pub(crate) delayed_destructions: DelayedDestructions,
    pub(crate) cluster_time: ClusterTime,
    pub(crate) watches: Watches,
    pub(crate) spoken_words: crate::transcripts::SpokenWords,
    pub(crate) own_alarms: parking_lot::Mutex<Vec<custos_core::health::Alarm>>,
    /// When somebody has last asked this gateway for a job.
    pub(crate) job_requested_at: parking_lot::Mutex<Option<tokio::time::Instant>>,
    pub(crate) parsed_files: ParsedFiles,
    pub(crate) previews: Arc<Previews>,
}

impl Gateway {
    /// Creates a gateway.
    #[must_use]
    pub fn new(options: GatewayOptions, deps: GatewayDeps) -> Self {
        let pool = |limit_bytes| BufferPool::new(limit_bytes, options.buffer_wait_max);
        let deadlines = StoreDeadlines {
            in_time: options.write_in_time,
            write: options.write_deadline,
            read: options.read_deadline,
        };
        let limits = HealthLimits {
            slow_min: options.slow_store_min,
            probe_after_min: options.probe_after_min,
        };
        let ingest_buffers = pool(ingest_bytes(&options));
        let playback_buffers = pool(options.playback_buffer_bytes_max.max(playback_bytes_min()));
        let (media_buffers, parser_memory) =
            (pool(playback_bytes_min()), pool(PARSERS_PER_CLIENT_MAX * PARSER_BYTES));
        let (index_memory, link_buffers) =
            (pool(PARSERS_PER_CLIENT_MAX * PARSER_BYTES), pool(LINK_BUFFER_BYTES_MAX));
        let inner = Inner {
            stores: Stores::new(deadlines, limits, &deps.metrics),
            placement_group_turn: AtomicU64::new(0),
            has_newest_protocol: AtomicBool::new(false),
            hedging: Hedging::new(options.hedge_after_min),
            shared_reads: SharedReads::default(),
            damage_reports: DamageReports::default(),
            active_uploads: ActiveUploads::default(),
            hash_pool: Arc::default(),
            delayed_destructions: DelayedDestructions::default(),
            cluster_time: ClusterTime::default(),
            watches: Watches::default(),
            spoken_words: Default::default(),
            own_alarms: Default::default(),
            job_requested_at: Default::default(),
            parsed_files: ParsedFiles::default(),
            previews: Arc::default(),
            options,
            deps,
        };
        Self {
            inner: Arc::new(inner),
            ingest_buffers,
            playback_buffers,
            media_buffers,
            parser_memory,
            index_memory,
            link_buffers,
            signature: None,
        }
    }

    /// Returns a clone whose transfer buffers count for the share of `client`.
    pub(crate) fn for_client(&self, client: &Actor) -> Self {
        Self {
            inner: self.inner.clone(),
            ingest_buffers: self.ingest_buffers.share_of(&client.name),
            playback_buffers: self.playback_buffers.share_of(&client.name),
            media_buffers: self.media_buffers.share_of(&client.name),
            parser_memory: self.parser_memory.share_of(&client.name),
            index_memory: self.index_memory.share_of(&client.name),
            link_buffers: self.link_buffers.share_of(&client.name),
            signature: self.signature.clone(),
        }
    }

    /// Returns a clone that adds the signature of a request to the command that needs one.
    #[must_use]
    pub fn with_signature(&self, signature: Option<&str>) -> Self {
        Self { signature: signature.map(Arc::from), ..self.clone() }
    }

    /// Returns what a signature must name.
    ///
    /// # Errors
    /// The ledger does not respond.
    pub async fn signing_context(&self) -> Result<SigningContext, GatewayError> {
        self.read(SigningQuery { caller: None, now: self.now() }).await
    }

    /// Returns the time by the clock of this machine.
    #[must_use]
    pub fn now(&self) -> Timestamp {
        self.inner.deps.clock.now()
    }

    /// Returns the metrics.
    #[must_use]
    pub fn metrics(&self) -> &GatewayMetrics {
        &self.inner.deps.metrics
    }

    /// Returns the version of the protocols that the cluster uses (ADR 31).
    pub(crate) async fn protocol(&self) -> Result<u32, GatewayError> {
        if self.inner.has_newest_protocol.load(Ordering::Relaxed) {
            return Ok(PROTOCOL_NEWEST);
        }
        let protocol = self.read(GetCluster).await?.map_or(1, |it| it.protocol);
        self.inner.has_newest_protocol.store(protocol >= PROTOCOL_NEWEST, Ordering::Relaxed);
        Ok(protocol)
    }

    pub(crate) fn store(&self, disk: DiskId) -> StoreAccess {
        self.inner.stores.access(&*self.inner.deps.cluster, disk)
    }

    pub(crate) async fn submit(
        &self,
        actor: &Actor,
        command: Command,
    ) -> Result<Outcome, GatewayError> {
        self.submit_envelope(self.envelope(actor, command)).await
    }

    pub(crate) async fn submit_envelope(
        &self,
        mut envelope: Envelope,
    ) -> Result<Outcome, GatewayError> {
        // Protocol 1 rejects these signatures.
        if envelope.command.is_signed_by_policy()
            && self.protocol().await? < custos_ledger::maintenance::PROTOCOL_2
        {
            envelope.signature = None;
        }
        // A member of the ledger stops at a command that it does not know (ADR 31).
        let needed = envelope.command.protocol();
        if needed > 1 && self.protocol().await? < needed {
            let message = "this command is available when all servers of the cluster are upgraded";
            return Err(GatewayError::new(custos_core::ErrorKind::Invalid, message));
        }
        let span = info_span!("ledger_submit");
        Ok(self.inner.deps.ledger.submit(envelope).instrument(span).await?)
    }

    pub(crate) fn envelope(&self, actor: &Actor, command: Command) -> Envelope {
        let entropy = &*self.inner.deps.entropy;
        let signature = self.signature.as_deref().filter(|_| command.statement().is_some());
        Envelope {
            signature: signature.map(str::to_owned),
            request_id: entropy.array(),
            actor: actor.clone(),
            entry_salt: entropy.array(),
            command,
        }
    }

    pub(crate) async fn read<Q: LedgerQuery>(&self, query: Q) -> Result<Q::Response, GatewayError> {
        Ok(self.inner.deps.ledger.read(query).await?)
    }

    /// Reads with the permissions of `reader`.
    ///
    /// # Errors
    /// If the reader may not read the data, or the ledger does not respond.
    pub async fn read_as<Q: LedgerQuery>(
        &self,
        reader: &Actor,
        query: Q,
    ) -> Result<Q::Response, GatewayError> {
        self.read(ReadAs { reader: reader.clone(), query }).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn i10_only_large_chunks_raise_the_default_limit_of_upload_buffers() {
        let default = GatewayOptions::default();
        assert_eq!(ingest_bytes(&default), default.ingest_buffer_bytes_max);
        let large = GatewayOptions { chunk_size: ChunkSize::MAX, ..default };
        assert!(ingest_bytes(&large) > 288 << 20);
    }
}
