use prometheus_client::{
    metrics::{counter::Counter, gauge::Gauge},
    registry::Registry,
};

use crate::repair_metrics::RepairMetrics;

/// Metrics of a gateway.
#[derive(Debug, Clone, Default)]
pub struct GatewayMetrics {
    /// Acknowledged plaintext bytes.
    pub upload_bytes: Counter,
    /// Acknowledged chunks.
    pub upload_chunks: Counter,
    /// Sealed evidence.
    pub sealed: Counter,
    /// Uploads in progress.
    pub uploads_running: Gauge,
    /// Shards that were missing when their chunk was acknowledged.
    pub missing_shards: Counter,
    /// Plaintext bytes that were streamed.
    pub playback_bytes: Counter,
    /// Streams in progress.
    pub streams_running: Gauge,
    /// Chunks that were rebuilt because a data shard was missing, slow or corrupt.
    pub degraded_reads: Counter,
    /// Corrupt shards that reads found.
    pub corrupt_shards: Counter,
    /// Shards that were written to a fallback disk.
    pub fallback_shards: Counter,
    /// Stores that are avoided because they are slow, full or unreachable.
    pub suspect_stores: Gauge,
    /// Reads of parity shards because a data shard was slow.
    pub hedged_reads: Counter,
    pub(crate) repair: RepairMetrics,
}

impl GatewayMetrics {
    /// Adds all metrics to `registry`.
    pub fn register(&self, registry: &mut Registry) {
        self.repair.register(registry);
        let registry = registry.sub_registry_with_prefix("custos_gateway");
        for (name, help, gauge) in [
            ("uploads_running", "Uploads in progress", &self.uploads_running),
            ("streams_running", "Streams in progress", &self.streams_running),
            ("suspect_stores", "Slow, full or unreachable stores", &self.suspect_stores),
        ] {
            registry.register(name, help, gauge.clone());
        }
        for (name, help, counter) in [
            ("upload_bytes", "Acknowledged plaintext bytes", &self.upload_bytes),
            ("upload_chunks", "Acknowledged chunks", &self.upload_chunks),
            ("sealed", "Sealed evidence", &self.sealed),
            ("missing_shards", "Shards missing at acknowledgement", &self.missing_shards),
            ("playback_bytes", "Plaintext bytes that were streamed", &self.playback_bytes),
            ("degraded_reads", "Chunks rebuilt from other shards", &self.degraded_reads),
            ("corrupt_shards", "Corrupt shards that reads found", &self.corrupt_shards),
            ("fallback_shards", "Shards written to a fallback disk", &self.fallback_shards),
            ("hedged_reads", "Extra reads because a shard was slow", &self.hedged_reads),
        ] {
            registry.register(name, help, counter.clone());
        }
    }
}

/// Counts one operation in progress.
pub(crate) struct RunningGuard(Gauge);

impl RunningGuard {
    pub(crate) fn new(gauge: &Gauge) -> Self {
        gauge.inc();
        Self(gauge.clone())
    }
}

impl Drop for RunningGuard {
    fn drop(&mut self) {
        self.0.dec();
    }
}
