use custos_core::{
    Timestamp,
    repair::{RepairAlarmKind, RepairStatus},
};
use prometheus_client::{
    metrics::{family::Family, gauge::Gauge},
    registry::Registry,
};

use crate::metrics::label_value;

type Gauges = Family<Vec<(&'static str, String)>, Gauge>;

/// Name, help text and value.
type Metric = (&'static str, &'static str, fn(&RepairStatus) -> u64);

const METRICS: [Metric; 9] = [
    ("fully_redundant", "1 if all shards are on their disks", |it| it.fully_redundant.into()),
    ("paused", "1 if repair is paused", |it| it.settings.paused.into()),
    ("misplaced_chunks", "Chunks with shards on other disks", |it| it.misplaced_chunks),
    ("damaged_shards", "Damaged shards that are not repaired", |it| it.damaged_shards),
    ("absent_disks", "Absent disks that have slots", |it| it.absent_disks.len() as u64),
    ("remaining_moves", "Slot moves in progress and planned", |it| it.remaining_moves),
    ("remaining_bytes", "Bytes that these moves have yet to write", |it| it.remaining_bytes),
    ("bytes_per_second", "Recent rate of writes", |it| it.bytes_per_second),
    ("estimated_end_seconds", "End of the moves as Unix time, or 0", |it| {
        it.estimated_end.map_or(0, |end| end.as_millis().unsigned_abs() / 1000)
    }),
];

/// The last status of the repair controller.
#[derive(Debug, Clone, Default)]
pub(crate) struct RepairMetrics {
    /// In the order of [`METRICS`].
    gauges: [Gauge; METRICS.len()],
    degraded: Gauges,
    moves: Gauges,
    alarms: Gauges,
    updated: Gauge,
}

impl RepairMetrics {
    pub(crate) fn register(&self, registry: &mut Registry) {
        let registry = registry.sub_registry_with_prefix("custos_repair");
        for ((name, help, _), gauge) in METRICS.iter().zip(&self.gauges) {
            registry.register(*name, *help, gauge.clone());
        }
        registry.register("degraded_chunks", "Chunks that lack shards", self.degraded.clone());
        registry.register("moves", "The 100 most urgent moves in progress", self.moves.clone());
        registry.register("alarm", "1 if the alarm is raised", self.alarms.clone());
        registry.register("updated_seconds", "Unix time of these values", self.updated.clone());
    }

    pub(crate) fn bytes_per_second(&self) -> u64 {
        let [.., bytes_per_second, _] = &self.gauges;
        bytes_per_second.get().unsigned_abs()
    }

    /// Without the ledger, redundancy is unknown.
    pub(crate) fn set_unknown(&self) {
        let [fully_redundant, ..] = &self.gauges;
        fully_redundant.set(0);
    }

    pub(crate) fn set(&self, status: &RepairStatus, now: Timestamp) {
        self.updated.set(now.as_millis() / 1000);
        let signed = |value: u64| i64::try_from(value).unwrap_or(i64::MAX);
        for ((.., value), gauge) in METRICS.iter().zip(&self.gauges) {
            gauge.set(signed(value(status)));
        }
        self.degraded.clear();
        for it in &status.degraded {
            let labels = vec![
                ("missing_shards", it.missing_shards.to_string()),
                ("parity_shards", it.parity_shards.to_string()),
            ];
            self.degraded.get_or_create(&labels).set(signed(it.chunks));
        }
        self.moves.clear();
        for it in &status.moves {
            let destination = label_value(&it.destination);
            let labels = vec![("destination", destination), ("reason", it.reason.to_string())];
            self.moves.get_or_create(&labels).inc();
        }
        for kind in RepairAlarmKind::ALL {
            let is_raised = status.alarms.iter().any(|alarm| alarm.kind == *kind);
            self.alarms.get_or_create(&vec![("kind", kind.to_string())]).set(is_raised.into());
        }
    }
}
