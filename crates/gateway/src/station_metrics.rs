//! The last report of each active station, as gauges.

use std::{collections::BTreeSet, sync::Arc};

use custos_core::station::{StationState, StationStatus};
use parking_lot::Mutex;
use prometheus_client::{
    metrics::{family::Family, gauge::Gauge},
    registry::Registry,
};

use crate::metrics::label_value;

type Labels = Vec<(&'static str, String)>;
/// Name, help text and value.
type Metric = (&'static str, &'static str, fn(&StationStatus) -> Option<i64>);

const METRICS: [Metric; 10] = [
    ("info", "1, with the version of the agent", |_| Some(1)),
    ("silent", "1 if the station has missed five reports", |it| {
        Some((it.state == StationState::Silent).into())
    }),
    ("behind", "1 if a file has waited too long", |it| {
        Some((it.state == StationState::Behind).into())
    }),
    ("problems", "Current problems", |it| it.problem_count().try_into().ok()),
    ("reported_seconds", "Unix time of the last report", |it| {
        Some(it.reported_at?.as_millis() / 1000)
    }),
    ("waiting_files", "Files that are not sealed yet", |it| {
        it.report.as_ref()?.waiting_files.try_into().ok()
    }),
    ("waiting_bytes", "Bytes that are not sealed yet", |it| {
        it.report.as_ref()?.waiting_bytes.try_into().ok()
    }),
    ("oldest_waiting_seconds", "How long the oldest file has waited", |it| {
        it.oldest_waiting_seconds.unwrap_or(0).try_into().ok()
    }),
    ("free_bytes", "Free space for the spool or state", |it| {
        it.report.as_ref()?.free_bytes?.try_into().ok()
    }),
    ("clock_offset_seconds", "How far its clock is ahead of cluster time", |it| {
        Some(it.clock_ahead_ms? / 1000)
    }),
];

#[derive(Debug, Clone, Default)]
pub(crate) struct StationMetrics {
    /// In the order of [`METRICS`].
    gauges: [Family<Labels, Gauge>; METRICS.len()],
    series: Arc<Mutex<BTreeSet<(usize, Labels)>>>,
}

impl StationMetrics {
    pub(crate) fn register(&self, registry: &mut Registry) {
        let registry = registry.sub_registry_with_prefix("custos_station");
        for ((name, help, _), gauges) in METRICS.iter().zip(&self.gauges) {
            registry.register(*name, *help, gauges.clone());
        }
    }

    /// Removes only the series that have ended, because a gap would restart the timer of an alert.
    pub(crate) fn set(&self, stations: &[StationStatus]) {
        let mut current = BTreeSet::new();
        for station in stations.iter().filter(|it| it.state != StationState::Inactive) {
            let Some(report) = &station.report else { continue };
            for (index, (name, _, value)) in METRICS.iter().enumerate() {
                let Some(value) = value(station) else { continue };
                let mut labels = vec![("station", label_value(&station.id))];
                labels.extend((*name == "info").then(|| ("version", label_value(&report.version))));
                self.gauges[index].get_or_create(&labels).set(value);
                current.insert((index, labels));
            }
        }
        let mut series = self.series.lock();
        for (index, labels) in series.difference(&current) {
            self.gauges[*index].remove(labels);
        }
        *series = current;
    }
}
