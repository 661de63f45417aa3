//! Decides which problems count as alarms, and when a recipient gets a message.

use custos_core::{Timestamp, health::Alarm};
use serde::{Deserialize, Serialize};

use super::message::Event;
use crate::config::AlarmsConfig;

/// An alarm ends after this many checks without it, so that a loose cable causes one message.
const CHECKS_TO_RESOLVE: u32 = 3;

/// The problems of the last checks.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Tracker(Vec<Tracked>);

#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Tracked {
    alarm: Alarm,
    /// Whether a second check has found it.
    is_raised: bool,
    checks_without: u32,
}

impl Tracker {
    pub(super) fn observe(&mut self, found: Vec<Alarm>) {
        self.0.iter_mut().for_each(|it| it.checks_without += 1);
        for alarm in found {
            match self.0.iter_mut().find(|it| it.alarm.is_same(&alarm)) {
                Some(known) if known.checks_without == 0 => {}
                Some(known) => *known = Tracked { alarm, is_raised: true, checks_without: 0 },
                None => self.0.push(Tracked { alarm, is_raised: false, checks_without: 0 }),
            }
        }
        self.0.retain(|it| it.checks_without < CHECKS_TO_RESOLVE);
    }

    /// Returns errors before notices, and the newest of each first.
    pub(super) fn raised(&self) -> Vec<Alarm> {
        let raised = self.0.iter().rev().filter(|it| it.is_raised);
        let mut alarms: Vec<_> = raised.map(|it| it.alarm.clone()).collect();
        alarms.sort_by_key(|it| it.severity);
        alarms
    }
}

/// The last message that a recipient has got.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Delivered {
    alarms: Vec<Alarm>,
    at_ms: i64,
}

impl Delivered {
    pub(super) fn new(alarms: impl Into<Vec<Alarm>>, at: Timestamp) -> Self {
        Self { alarms: alarms.into(), at_ms: at.as_millis() }
    }

    pub(super) fn resolved(&self, current: &[Alarm]) -> Vec<Alarm> {
        self.alarms
            .iter()
            .filter(|old| !current.iter().any(|it| it.is_same(old)))
            .cloned()
            .collect()
    }

    pub(super) fn due(
        &self,
        current: &[Alarm],
        now: Timestamp,
        config: &AlarmsConfig,
    ) -> Option<Event> {
        let is_known = |new: &Alarm| {
            self.alarms.iter().any(|it| it.is_same(new) && it.severity <= new.severity)
        };
        // A clock that was set back must not silence the reminders.
        let hours = now.as_millis().abs_diff(self.at_ms) / 3_600_000;
        let is_after = |limit: u64| limit > 0 && hours >= limit;
        if !current.iter().all(is_known) {
            Some(Event::Alarm)
        } else if !self.resolved(current).is_empty() {
            Some(Event::Resolved)
        } else if current.is_empty() {
            is_after(24 * u64::from(config.report_days)).then_some(Event::Report)
        } else {
            is_after(config.repeat_hours.into()).then_some(Event::Reminder)
        }
    }
}

#[cfg(test)]
mod tests {
    use custos_core::health::{AlarmKind, Severity};

    use super::*;

    #[test]
    fn what_an_older_release_has_delivered_is_not_sent_again() {
        let stored = r#"{"at_ms": 0, "alarms": [{"kind": "disk-full", "subject": "a",
            "is_error": false, "message": "b", "message_zh": "c"}]}"#;
        let delivered: Delivered = serde_json::from_str(stored).expect("valid");
        let alarm = Alarm::new(AlarmKind::DiskFull, "b").of("a").with_severity(Severity::Notice);
        assert_eq!(
            delivered.due(&[alarm], Timestamp::from_millis(0), &AlarmsConfig::default()),
            None
        );
    }

    /// Each character is a check, 12 hours after the last: `e` finds an error, and `n` a notice.
    fn events(checks: &str) -> Vec<(usize, Event)> {
        let mut now = Timestamp::from_millis(0);
        let (mut tracker, mut delivered) = (Tracker::default(), Delivered::new([], now));
        let config = AlarmsConfig { repeat_hours: 72, ..AlarmsConfig::default() };
        let check = |(number, found): (usize, char)| {
            now = now.plus_seconds(12 * 3600);
            let alarm = Alarm::new(AlarmKind::DiskFull, number.to_string())
                .with_severity((found == 'e').into());
            tracker.observe(if found == '.' { Vec::new() } else { vec![alarm; 2] });
            let event = delivered.due(&tracker.raised(), now, &config)?;
            delivered = Delivered::new(tracker.raised(), now);
            Some((number, event))
        };
        checks.char_indices().filter_map(check).collect()
    }

    #[test]
    fn a_message_is_due_when_a_problem_begins_worsens_lasts_or_ends() {
        assert_eq!(events("e...e..."), []);
        assert_eq!(events("ee.e..."), [(1, Event::Alarm), (6, Event::Resolved)]);
        assert_eq!(events("nnene"), [(1, Event::Alarm), (2, Event::Alarm)]);
        assert_eq!(events("eeeeeeeee"), [(1, Event::Alarm), (7, Event::Reminder)]);
        assert_eq!(events(&".".repeat(20)), [(13, Event::Report)]);
    }
}
