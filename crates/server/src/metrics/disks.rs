use std::sync::atomic::AtomicU64;

use custos_core::{ConfiguredDisk, DiskReport, Fullness};
use prometheus_client::{
    metrics::{family::Family, gauge::Gauge},
    registry::Registry,
};

type Labels = Vec<(&'static str, String)>;

/// Name, help text and value.
type Metric = (&'static str, &'static str, fn(&DiskReport) -> Option<u64>);

/// An offline disk has only `online`.
const METRICS: [Metric; 15] = [
    ("online", "1 if the disk is in service", |disk| Some(disk.offline.is_none().into())),
    ("suspect", "1 if the disk is slow or failing and gets no new shards", |disk| {
        Some(disk.suspect.is_some().into())
    }),
    ("shards", "Shards on the disk", |disk| Some(disk.shards)),
    ("payload_bytes", "Bytes of shard payloads", |disk| Some(disk.payload_bytes)),
    ("stored_bytes", "Bytes of extents", |disk| Some(disk.stored_bytes)),
    ("total_bytes", "Size of the file system in bytes", |disk| Some(disk.total_bytes)),
    ("free_bytes", "Free bytes of the file system", |disk| Some(disk.free_bytes)),
    ("fullness", "0 normal, 1 near-full, 2 backfill-full, 3 full", |disk| {
        Some(Fullness::ALL.iter().position(|mark| *mark == disk.fullness)? as u64)
    }),
    ("io_errors", "Failed reads, writes and syncs since the start", |disk| Some(disk.io_errors)),
    ("quarantined", "Quarantined records and files", |disk| Some(disk.quarantined)),
    ("repair_read_bytes", "Bytes that repair has read from other disks", |disk| {
        Some(disk.repair.as_ref()?.read_bytes)
    }),
    ("repair_written_bytes", "Bytes that repair has written", |disk| {
        Some(disk.repair.as_ref()?.written_bytes)
    }),
    ("scrub_checked_bytes", "Bytes that the current scrub pass has checked", |disk| {
        Some(disk.scrub.as_ref()?.bytes_checked)
    }),
    ("scrub_damaged", "Damaged shards that all scrub passes have found", |disk| {
        Some(disk.scrub.as_ref()?.damaged_total)
    }),
    ("scrub_pass_ended_seconds", "End of the last full scrub pass as Unix time, or 0", |disk| {
        let ended = disk.scrub.as_ref()?.pass_ended.map_or(0, |ended| ended.as_millis() / 1000);
        u64::try_from(ended).ok()
    }),
];

/// Metrics of each disk of this process.
#[derive(Default)]
pub(super) struct DiskMetrics {
    /// In the order of [`METRICS`].
    families: [Family<Labels, Gauge>; METRICS.len()],
    scrub_progress: Family<Labels, Gauge<f64, AtomicU64>>,
}

impl DiskMetrics {
    pub(super) fn register(&self, registry: &mut Registry) {
        let registry = registry.sub_registry_with_prefix("custos_disk");
        for ((name, help, _), family) in METRICS.iter().zip(&self.families) {
            registry.register(*name, *help, family.clone());
        }
        let help = "Share of shards that the current scrub pass has checked, 0 to 1";
        registry.register("scrub_progress", help, self.scrub_progress.clone());
    }

    pub(super) fn set(&self, disks: &[ConfiguredDisk]) {
        // Removes the metrics of detached disks.
        self.families.iter().for_each(Family::clear);
        self.scrub_progress.clear();
        for ConfiguredDisk { name, report, .. } in disks {
            let name = name.split(" (").next().unwrap_or_default();
            let labels = vec![("disk", name.replace(['"', '\\'], "_"))];
            let shown = if report.offline.is_some() { 1 } else { METRICS.len() };
            for ((.., value), family) in METRICS.iter().zip(&self.families).take(shown) {
                if let Some(value) = value(report) {
                    let value = i64::try_from(value).unwrap_or(i64::MAX);
                    family.get_or_create(&labels).set(value);
                }
            }
            if let (None, Some(scrub)) = (&report.offline, &report.scrub) {
                let share = f64::from(scrub.progress_permille) / 1000.0;
                self.scrub_progress.get_or_create(&labels).set(share);
            }
        }
    }
}
