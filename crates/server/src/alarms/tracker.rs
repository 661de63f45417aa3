//! Decides which problems count as alarms, and when a recipient gets a message.

use custos_core::{Timestamp, health::ClusterAlarm};
use serde::{Deserialize, Serialize};

use super::{failure::UNDELIVERED, message::Event};
use crate::config::AlarmsConfig;

/// An alarm ends after this many checks without it, so that a loose cable causes one message.
const CHECKS_TO_RESOLVE: u32 = 3;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Alarm {
    pub(super) kind: String,
    /// The disk, node, station or witness; empty for the whole cluster.
    pub(super) subject: String,
    pub(super) is_error: bool,
    pub(super) message: String,
    /// What a Chinese text has in place of the message: the name of the subject, and any figures.
    #[serde(default)]
    pub(super) message_zh: String,
}

impl Alarm {
    pub(super) fn error(kind: &str, message: String) -> Self {
        let (subject, message_zh) = Default::default();
        Self { kind: kind.to_owned(), subject, is_error: true, message, message_zh }
    }

    /// The message has figures that change while the problem stays the same.
    fn is_same(&self, other: &Self) -> bool {
        (&self.kind, &self.subject) == (&other.kind, &other.subject)
    }
}

impl From<ClusterAlarm> for Alarm {
    fn from(ClusterAlarm { kind, is_error, subject, message }: ClusterAlarm) -> Self {
        let recipient = message.split_once(UNDELIVERED).and_then(|it| it.1.split(": ").next());
        let message_zh = recipient.unwrap_or(&subject).to_owned();
        Self { kind, subject, is_error, message, message_zh }
    }
}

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
        alarms.sort_by_key(|it| !it.is_error);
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
            self.alarms.iter().any(|it| it.is_same(new) && it.is_error >= new.is_error)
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
    use super::*;

    /// Each character is a check, 12 hours after the last: `e` finds an error, and `n` a notice.
    fn events(checks: &str) -> Vec<(usize, Event)> {
        let mut now = Timestamp::from_millis(0);
        let (mut tracker, mut delivered) = (Tracker::default(), Delivered::new([], now));
        let config = AlarmsConfig { repeat_hours: 72, ..AlarmsConfig::default() };
        let check = |(number, found): (usize, char)| {
            now = now.plus_seconds(12 * 3600);
            let alarm =
                Alarm { is_error: found == 'e', ..Alarm::error("disk-full", number.to_string()) };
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
