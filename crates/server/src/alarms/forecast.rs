//! Estimates when each disk will be full, early enough to buy another one.

use std::collections::BTreeMap;

use custos_core::{
    ClusterStatus, Timestamp,
    health::{Alarm, AlarmKind},
};
use serde::{Deserialize, Serialize};

use super::message::worded;

const DAY_MS: i64 = 86_400_000;
const WINDOW_DAYS: i64 = 14;
/// The uploads of a shorter time say little about the next weeks.
const HISTORY_DAYS_MIN: u64 = 3;
const WARNING_DAYS: u64 = 30;

/// For each disk, its free bytes at the first check of each day. So an estimate changes once a day.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Forecast(BTreeMap<String, BTreeMap<i64, u64>>);

impl Forecast {
    pub(super) fn alarms(&mut self, status: &ClusterStatus, now: Timestamp) -> Vec<Alarm> {
        let alarms = status.disks().filter_map(|(node, disk)| {
            let report =
                disk.report.as_ref().filter(|it| it.offline.is_none() && it.total_bytes > 0)?;
            let subject = disk.id.to_string();
            let days = self.days_left(&subject, now.as_millis() / DAY_MS, report.free_bytes)?;
            let mut alarm = Alarm::new(AlarmKind::DiskFilling, "").of_disk(node, disk);
            alarm.parameters.free_bytes = Some(report.free_bytes);
            alarm.parameters.days_left = Some(days);
            (days <= WARNING_DAYS).then(|| worded(alarm))
        });
        alarms.collect()
    }

    fn days_left(&mut self, disk: &str, today: i64, free_bytes: u64) -> Option<u64> {
        let history = self.0.entry(disk.to_owned()).or_default();
        history.retain(|day, _| (today - WINDOW_DAYS..=today).contains(day));
        let free = *history.entry(today).or_insert(free_bytes);
        let (first_day, free_then) = history.first_key_value()?;
        let days = Some(today.abs_diff(*first_day)).filter(|it| *it >= HISTORY_DAYS_MIN)?;
        free.saturating_mul(days).checked_div(free_then.checked_sub(free)?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_estimate_follows_the_last_two_weeks() {
        let mut forecast = Forecast::default();
        for (what, day, free, expected) in [
            ("no history", 0, 1000, None),
            ("too little history", 2, 800, None),
            ("100 a day", 4, 600, Some(6)),
            ("the same day", 4, 500, Some(6)),
            ("only the last two weeks count", 18, 586, Some(586)),
            ("no growth", 30, 586, None),
            ("space was freed", 31, 900, None),
            ("the clock was set back", 5, 10, None),
        ] {
            assert_eq!(forecast.days_left("disk", day, free), expected, "{what}");
        }
    }
}
