//! Shares the connection to the cluster: whose turn it is, and how fast bytes may flow.

use std::{
    sync::atomic::{AtomicBool, Ordering},
    time::{Duration, Instant},
};

use jiff::{
    civil::{DateTime, Time},
    tz::TimeZone,
};
use parking_lot::Mutex;
use serde::Deserialize;
use tokio::sync::{Semaphore, SemaphorePermit};

use crate::{Config, StationError, amounts};

/// With less, a gateway would close the uploads that wait for their share.
const RATE_MIN: u64 = 128 << 10;
/// Small files mostly wait for answers, so up to this many take the place of a large one.
pub(crate) const FILES_PER_SLOT: usize = 16;
/// A file of up to this size takes the smallest share of a slot.
const SHARE_BYTES: u64 = 1 << 20;
pub(crate) const BYTES_PER_SLOT: u64 = SHARE_BYTES * FILES_PER_SLOT as u64;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub(crate) enum Limit {
    Unlimited,
    BytesPerSecond(u64),
    Pause,
}

impl TryFrom<String> for Limit {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        match (text.as_str(), amounts::rate(&text)) {
            ("unlimited", _) => Ok(Self::Unlimited),
            ("pause", _) => Ok(Self::Pause),
            (_, Ok(rate @ RATE_MIN..)) => Ok(Self::BytesPerSecond(rate)),
            _ => Err("write pause, unlimited, or a rate of at least 128KiB/s, such as 2MiB/s"),
        }
    }
}

#[derive(Debug, Clone, Copy, Default, Deserialize)]
#[serde(try_from = "String")]
struct TimeOfDay(Time);

impl TryFrom<String> for TimeOfDay {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        let time = Time::strptime("%H:%M", if text == "24:00" { "00:00" } else { &text });
        time.map(Self).map_err(|_| "write a time of day such as 08:30")
    }
}

#[derive(Debug, Clone, Copy, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Day {
    Mon,
    Tue,
    Wed,
    Thu,
    Fri,
    Sat,
    Sun,
}

/// A line of the bandwidth schedule.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Window {
    /// The days on which it starts.
    days: Option<Vec<Day>>,
    #[serde(default)]
    from: TimeOfDay,
    #[serde(default)]
    until: TimeOfDay,
    limit: Limit,
}

impl Window {
    fn contains(&self, now: DateTime) -> bool {
        let (from, until) = (self.from.0, self.until.0);
        let started_on = match (now.time() >= from, now.time() < until, until <= from) {
            (true, true, _) | (true, _, true) => now.weekday(),
            (false, true, true) => now.weekday().previous(),
            _ => return false,
        };
        let is_that_day = |day: &Day| *day as i8 == started_on.to_monday_zero_offset();
        self.days.as_ref().is_none_or(|it| it.iter().any(is_that_day))
    }
}

/// Limits how much runs at once, and lets important work pass the rest.
#[derive(Debug)]
pub(crate) struct Slots {
    free: Semaphore,
    /// Keeps all ordinary work but one out of the queue for `free`.
    ordinary: tokio::sync::Mutex<()>,
}

impl Slots {
    pub(crate) fn new(count: usize) -> Self {
        Self { free: Semaphore::new(count * FILES_PER_SLOT), ordinary: tokio::sync::Mutex::new(()) }
    }

    /// Takes a slot, or the share of one that a small file needs.
    pub(crate) async fn take(&self, priority: Priority, bytes: u64) -> SemaphorePermit<'_> {
        let _turn = match priority {
            Priority::Important => None,
            Priority::Ordinary => Some(self.ordinary.lock().await),
        };
        let shares = bytes.div_ceil(SHARE_BYTES).clamp(1, FILES_PER_SLOT as u64);
        self.free.acquire_many(shares as u32).await.expect("it is never closed")
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Priority {
    Important,
    Ordinary,
}

impl Priority {
    pub(crate) fn of_mark(is_important: bool) -> Self {
        if is_important { Self::Important } else { Self::Ordinary }
    }
}

#[derive(Debug)]
pub(crate) struct Link {
    pub(crate) uploads: Slots,
    pub(crate) read_backs: Slots,
    schedule: Vec<Window>,
    zone: TimeZone,
    is_online: AtomicBool,
    has_met_quota: AtomicBool,
    /// When the bytes that were permitted so far will have passed.
    busy_until: Mutex<Instant>,
}

impl Link {
    pub(crate) fn new(config: &Config) -> Self {
        Self {
            uploads: Slots::new(config.jobs),
            read_backs: Slots::new(config.jobs),
            schedule: config.bandwidth.clone(),
            zone: config.zone.clone().map_or_else(TimeZone::system, |it| it.0),
            is_online: AtomicBool::new(true),
            has_met_quota: AtomicBool::new(false),
            busy_until: Mutex::new(Instant::now()),
        }
    }

    pub(crate) fn is_online(&self) -> bool {
        self.is_online.load(Ordering::Relaxed)
    }

    pub(crate) fn set_online(&self, is_online: bool) {
        self.is_online.store(is_online, Ordering::Relaxed);
    }

    pub(crate) fn limit(&self) -> Limit {
        let now = self.zone.to_datetime(jiff::Timestamp::now());
        self.schedule.iter().find(|it| it.contains(now)).map_or(Limit::Unlimited, |it| it.limit)
    }

    /// Many open uploads reserve quota, which can be enough for fewer.
    pub(crate) fn note_quota(&self) {
        self.has_met_quota.store(true, Ordering::Relaxed);
    }

    /// Returns the size that a file counts as in [`Slots`]. Under a limit, each counts as large.
    pub(crate) fn weight(&self, bytes: u64) -> u64 {
        let is_free =
            self.limit() == Limit::Unlimited && !self.has_met_quota.load(Ordering::Relaxed);
        if is_free { bytes } else { u64::MAX }
    }

    pub(crate) fn check_open(&self) -> Result<(), StationError> {
        match self.limit() {
            Limit::Pause => Err(StationError::Paused),
            _ => self.check_online(),
        }
    }

    pub(crate) fn check_online(&self) -> Result<(), StationError> {
        if self.is_online() { Ok(()) } else { Err(StationError::Offline) }
    }

    /// Returns how long these bytes must wait.
    pub(crate) fn reserve(&self, bytes: usize) -> Result<Duration, StationError> {
        match self.limit() {
            Limit::Unlimited => Ok(Duration::ZERO),
            Limit::Pause => Err(StationError::Paused),
            Limit::BytesPerSecond(rate) => {
                let (mut busy_until, now) = (self.busy_until.lock(), Instant::now());
                let start = now.max(*busy_until);
                *busy_until = start + Duration::from_secs_f64(bytes as f64 / rate as f64);
                Ok(start - now)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::pin::pin;

    use futures::poll;

    use super::*;

    #[test]
    fn a_window_can_pass_midnight_and_belongs_to_the_day_of_its_start() {
        let night = "days = ['fri']\nfrom = '22:00'\nuntil = '06:00'";
        let day = "from = '8:00'\nuntil = '18:00'";
        // 6 March 2026 is a Friday.
        for (window, time, contains) in [
            (night, "06T05:00", false),
            (night, "06T22:00", true),
            (night, "07T05:59", true),
            (night, "07T06:00", false),
            (day, "06T07:59", false),
            (day, "06T12:00", true),
            (day, "06T18:00", false),
            ("", "06T00:00", true),
        ] {
            let parsed: Window =
                toml::from_str(&format!("limit = 'pause'\n{window}")).expect("valid");
            let now = format!("2026-03-{time}").parse().expect("valid");
            assert_eq!(parsed.contains(now), contains, "{window} {time}");
        }
    }

    #[test]
    fn bytes_wait_for_those_before_them() {
        let link = Link::new(&toml::from_str("[[bandwidth]]\nlimit = '1MiB/s'").expect("valid"));
        assert_eq!(link.reserve(3600 << 20).expect("open"), Duration::ZERO);
        assert!((3000..=3600).contains(&link.reserve(1).expect("open").as_secs()));
    }

    #[tokio::test]
    async fn important_work_passes_the_queue() {
        let slots = Slots::new(1);
        let running = slots.take(Priority::Ordinary, u64::MAX).await;
        let mut next = pin!(slots.take(Priority::Ordinary, u64::MAX));
        let mut queued = pin!(slots.take(Priority::Ordinary, u64::MAX));
        let mut important = pin!(slots.take(Priority::Important, u64::MAX));
        for waiting in [&mut next, &mut queued, &mut important] {
            assert!(poll!(waiting).is_pending());
        }
        drop(running);
        drop(next.await);
        assert!(poll!(queued).is_pending() && poll!(important).is_ready());
    }
}
