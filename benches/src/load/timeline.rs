use std::{collections::BTreeMap, time::Duration};

use serde::Serialize;

use crate::{
    drive::Operation,
    latencies::{Latencies, Percentiles},
};

/// The time between two readings of processor time.
pub(super) const READING_PAUSE: Duration = Duration::from_millis(500);
/// Most intervals of a run. A longer run has longer intervals.
const INTERVALS_MAX: usize = 60;

/// The processor time that each role had used at some time after the start of a run.
#[derive(Debug)]
pub(super) struct Reading {
    pub(super) at: Duration,
    pub(super) cpu: BTreeMap<String, Duration>,
}

/// The figures of a part of a run.
#[derive(Debug, Clone, Serialize)]
pub(super) struct Interval {
    /// The end, in seconds after the start of the run.
    pub(super) end_s: f64,
    /// The bytes of an operation are spread evenly over its duration.
    pub(super) mib_per_s: f64,
    pub(super) done_per_s: f64,
    /// Of the operations that ended in the interval.
    pub(super) latency_ms: Option<Percentiles>,
    /// Processor seconds per second, by role.
    pub(super) cores: BTreeMap<String, f64>,
}

/// Divides a run into intervals. The first reading is from its start, the last from its end.
/// `operations` have the times of their ends.
pub(super) fn intervals(
    readings: &[Reading],
    operations: &[(Duration, Operation)],
) -> Vec<Interval> {
    let Some((last, earlier)) = readings.split_last() else { return Vec::new() };
    let step = earlier.len().div_ceil(INTERVALS_MAX).max(1);
    let mut edges: Vec<&Reading> = earlier.iter().step_by(step).collect();
    // Processor time has steps of 10 ms, so a very short last interval would show only noise.
    if edges.len() > 1 && last.at - edges[edges.len() - 1].at < READING_PAUSE / 2 {
        edges.pop();
    }
    edges.push(last);
    edges.windows(2).map(|pair| interval(pair[0], pair[1], operations)).collect()
}

fn interval(from: &Reading, to: &Reading, operations: &[(Duration, Operation)]) -> Interval {
    let seconds = (to.at - from.at).as_secs_f64();
    let (mut bytes, mut done, mut latencies) = (0.0, 0.0, Latencies::new());
    for (end, operation) in operations {
        let start = end.saturating_sub(operation.latency);
        let inside = to.at.min(*end).saturating_sub(from.at.max(start));
        if !inside.is_zero() {
            bytes += operation.bytes as f64 * inside.div_duration_f64(*end - start);
        }
        if from.at < *end && *end <= to.at {
            done += 1.0;
            latencies.record(operation.latency);
        }
    }
    let cores = to.cpu.iter().filter_map(|(role, cpu)| {
        Some((role.clone(), cpu.saturating_sub(*from.cpu.get(role)?).as_secs_f64() / seconds))
    });
    Interval {
        end_s: to.at.as_secs_f64(),
        mib_per_s: bytes / f64::from(1 << 20) / seconds,
        done_per_s: done / seconds,
        latency_ms: latencies.percentiles(),
        cores: cores.collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns readings of a gateway that uses half a core.
    fn readings(millis: impl IntoIterator<Item = u64>) -> Vec<Reading> {
        let reading = |at| Reading { at, cpu: [("gateway".to_owned(), at / 2)].into() };
        millis.into_iter().map(Duration::from_millis).map(reading).collect()
    }

    #[test]
    fn bytes_are_spread_over_an_operation_and_its_latency_counts_at_its_end() {
        let latency = Duration::from_secs(2);
        let operation = Operation { bytes: 8 << 20, latency, to_first_byte: None };
        let found = intervals(&readings([0, 1000, 2000, 3000]), &[(latency * 5 / 4, operation)]);
        assert_eq!(found.iter().map(|it| it.mib_per_s).collect::<Vec<_>>(), [2.0, 4.0, 2.0]);
        let ended: Vec<_> = found.iter().map(|it| it.latency_ms.is_some()).collect();
        assert_eq!(ended, [false, false, true]);
        assert!(found.iter().all(|it| it.cores["gateway"] == 0.5));
    }

    #[test]
    fn intervals_are_limited_in_number_and_cover_the_run() {
        for (millis, count, end_s) in [
            (vec![0, 20], 1, 0.02),
            (vec![0, 500, 1000, 1010], 2, 1.01),
            ((0..=7200).map(|step| step * 500).collect(), INTERVALS_MAX, 3600.0),
        ] {
            let found = intervals(&readings(millis), &[]);
            assert_eq!((found.len(), found[count - 1].end_s), (count, end_s));
        }
    }
}
