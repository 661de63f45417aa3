use std::sync::atomic::AtomicU64;

use prometheus_client::{
    metrics::{counter::Counter, family::Family, gauge::Gauge},
    registry::Registry,
};
use tokio::time::Instant;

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
    /// Evidence whose destruction a disk or a lock in a bucket delays.
    pub delayed_destructions: Gauge,
    /// Reads of parity shards because a data shard was slow.
    pub hedged_reads: Counter,
    /// Backups that this process has stored and verified by itself.
    pub own_backups: Counter,
    pub(crate) alarms: Family<[(&'static str, &'static str); 1], Gauge>,
    pub(crate) repair: RepairMetrics,
    pub(crate) stations: crate::station_metrics::StationMetrics,
    pub(crate) writes: WriteMetrics,
}

/// Number and total duration of the shard writes to each disk.
#[derive(Debug, Clone, Default)]
pub(crate) struct WriteMetrics {
    count: Family<DiskLabel, Counter>,
    seconds: Family<DiskLabel, Counter<f64, AtomicU64>>,
}

type DiskLabel = [(&'static str, String); 1];

impl WriteMetrics {
    pub(crate) fn of(&self, disk: &str) -> DiskWrites {
        let label = [("disk", label_value(disk))];
        let count = self.count.get_or_create(&label).clone();
        DiskWrites { count, seconds: self.seconds.get_or_create(&label).clone() }
    }
}

pub(crate) struct DiskWrites {
    count: Counter,
    seconds: Counter<f64, AtomicU64>,
}

/// Counts a write that began at this time, when it ends or is cancelled.
pub(crate) struct WriteTimer<'a>(pub(crate) &'a DiskWrites, pub(crate) Instant);

impl Drop for WriteTimer<'_> {
    fn drop(&mut self) {
        self.0.count.inc();
        self.0.seconds.inc_by(self.1.elapsed().as_secs_f64());
    }
}

/// Nodes choose the names of their disks, and the encoder does not escape labels.
pub(crate) fn label_value(name: &str) -> String {
    name.replace(['"', '\\'], "_")
}

impl GatewayMetrics {
    /// Returns the recent rate at which repair writes in the whole cluster.
    #[must_use]
    pub fn repair_bytes_per_second(&self) -> u64 {
        self.repair.bytes_per_second()
    }

    /// Adds all metrics to `registry`.
    pub fn register(&self, registry: &mut Registry) {
        registry.register("custos_alarms", "Current alarms of each kind", self.alarms.clone());
        self.repair.register(registry);
        self.stations.register(registry);
        let registry = registry.sub_registry_with_prefix("custos_gateway");
        registry.register("shard_writes", "Writes to each disk", self.writes.count.clone());
        let help = "Total duration of the writes to each disk";
        registry.register("shard_write_seconds", help, self.writes.seconds.clone());
        for (name, help, gauge) in [
            ("uploads_running", "Uploads in progress", &self.uploads_running),
            ("streams_running", "Streams in progress", &self.streams_running),
            ("delayed_destructions", "Items that a disk or lock keeps", &self.delayed_destructions),
            ("suspect_stores", "Slow, full or unreachable stores", &self.suspect_stores),
        ] {
            registry.register(name, help, gauge.clone());
        }
        for (name, help, counter) in [
            ("upload_bytes", "Acknowledged plaintext bytes", &self.upload_bytes),
            ("upload_chunks", "Acknowledged chunks", &self.upload_chunks),
            ("own_backups", "Backups that this process has stored", &self.own_backups),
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
