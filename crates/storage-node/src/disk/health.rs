use std::collections::BTreeMap;
use std::time::Duration;

/// Limits above which a disk is suspect.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct HealthLimits {
    /// Longest time of a write, apart from its size.
    pub write_time_max: Duration,
    /// Slowest write rate, in bytes per second. It extends the time of large writes.
    pub write_bytes_per_second_min: u64,
    /// A single write that takes this long makes the disk suspect immediately.
    pub stuck_after: Duration,
    /// Longest time to return the status. Above it the disk is suspect, and its previous status is
    /// reported.
    pub status_time_max: Duration,
    /// Failed writes or reads in a row that make the disk suspect.
    pub failures_in_row_max: u32,
}

impl Default for HealthLimits {
    fn default() -> Self {
        Self {
            write_time_max: Duration::from_secs(2),
            write_bytes_per_second_min: 5 << 20,
            stuck_after: Duration::from_secs(15),
            status_time_max: Duration::from_secs(2),
            failures_in_row_max: 3,
        }
    }
}

/// The outcome of an operation, for the health of the disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Ended {
    Succeeded,
    Failed,
    /// The operation was rejected or aborted. Only its duration counts.
    Unknown,
}

/// Identifies a write in progress.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Ticket(u64);

/// Tracks the speed and the failures of a disk. Pure: times are durations since a fixed moment.
///
/// The speed is a moving average of the time of each write, relative to its limit. The average
/// changes by an eighth with each write. A single slow write therefore has little effect, and a
/// disk recovers after about a dozen fast writes, or after [`SLOWNESS_VALID_FOR`] without any.
#[derive(Debug)]
pub(crate) struct Health {
    limits: HealthLimits,
    under_way: BTreeMap<Ticket, Duration>,
    next_ticket: u64,
    /// Average of time taken to time allowed, in permille.
    slowness: u64,
    slow: bool,
    /// End of the last write that counts for `slowness`.
    measured_at: Duration,
    /// Writes and other operations count separately, because successful reads prove nothing about
    /// writes.
    write_failures_in_row: u32,
    other_failures_in_row: u32,
    failures: u64,
}

/// Largest value of a single write, in permille.
const SLOWNESS_SAMPLE_MAX: u64 = 4000;
/// A disk above this average becomes suspect.
const SLOW_ABOVE: u64 = 1000;
/// A suspect disk recovers below this average.
const QUICK_BELOW: u64 = 500;
/// A suspect disk may get no writes with which it could recover.
const SLOWNESS_VALID_FOR: Duration = Duration::from_secs(20);

impl Health {
    pub(crate) fn new(limits: HealthLimits) -> Self {
        Self {
            limits,
            under_way: BTreeMap::new(),
            next_ticket: 0,
            slowness: 0,
            slow: false,
            measured_at: Duration::ZERO,
            write_failures_in_row: 0,
            other_failures_in_row: 0,
            failures: 0,
        }
    }

    pub(crate) fn start_write(&mut self, now: Duration) -> Ticket {
        if self.slow && self.is_outdated(now) {
            (self.slowness, self.slow) = (0, false);
        }
        let ticket = Ticket(self.next_ticket);
        self.next_ticket += 1;
        self.under_way.insert(ticket, now);
        ticket
    }

    /// Completes a write, or records that its caller has aborted it.
    pub(crate) fn end_write(&mut self, ticket: Ticket, now: Duration, bytes: u64, ended: Ended) {
        let Some(began) = self.under_way.remove(&ticket) else { return };
        let taken = now.saturating_sub(began);
        let allowed = self.limits.write_time_max
            + Duration::from_millis(bytes * 1000 / self.limits.write_bytes_per_second_min.max(1));
        let sample = taken.as_millis() * 1000 / allowed.as_millis().max(1);
        let sample = u64::try_from(sample).unwrap_or(u64::MAX).min(SLOWNESS_SAMPLE_MAX);
        // A rejection says nothing about speed, and an aborted write took at least this long.
        if ended == Ended::Succeeded || sample > SLOW_ABOVE {
            self.slowness = (self.slowness * 7 + sample) / 8;
            self.measured_at = now;
        }
        self.slow = match self.slow {
            false => self.slowness > SLOW_ABOVE,
            true => self.slowness >= QUICK_BELOW,
        };
        self.write_failures_in_row = in_row(self.write_failures_in_row, ended);
        self.failures += u64::from(ended == Ended::Failed);
    }

    /// Completes any other operation.
    pub(crate) fn end_operation(&mut self, ended: Ended) {
        self.other_failures_in_row = in_row(self.other_failures_in_row, ended);
        self.failures += u64::from(ended == Ended::Failed);
    }

    /// Number of failures since the disk was opened.
    pub(crate) fn failures(&self) -> u64 {
        self.failures
    }

    /// The reason why the disk should get no new shards, if any.
    pub(crate) fn suspicion(&self, now: Duration) -> Option<String> {
        if let Some(oldest) = self.under_way.values().min() {
            let waited = now.saturating_sub(*oldest);
            if waited >= self.limits.stuck_after {
                return Some(format!("a write has been running for {} s", waited.as_secs()));
            }
        }
        for (failures, what) in
            [(self.write_failures_in_row, "writes"), (self.other_failures_in_row, "reads")]
        {
            if failures >= self.limits.failures_in_row_max {
                return Some(format!("the last {failures} {what} failed"));
            }
        }
        (self.slow && !self.is_outdated(now)).then(|| {
            let percent = self.slowness / 10;
            format!("writes take {percent} % of their time limit")
        })
    }

    fn is_outdated(&self, now: Duration) -> bool {
        self.under_way.is_empty() && now >= self.measured_at + SLOWNESS_VALID_FOR
    }
}

fn in_row(failures: u32, ended: Ended) -> u32 {
    match ended {
        Ended::Succeeded => 0,
        Ended::Failed => failures.saturating_add(1),
        Ended::Unknown => failures,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: u64 = 1 << 20;

    struct Disk {
        health: Health,
        now: Duration,
    }

    impl Disk {
        fn new() -> Self {
            Self { health: Health::new(HealthLimits::default()), now: Duration::ZERO }
        }

        fn write(&mut self, millis: u64, ended: Ended) {
            let ticket = self.health.start_write(self.now);
            self.now += Duration::from_millis(millis);
            self.health.end_write(ticket, self.now, 2 * MIB, ended);
        }

        fn suspicion(&self) -> Option<String> {
            self.health.suspicion(self.now)
        }
    }

    #[test]
    fn a_single_slow_write_does_not_make_a_disk_suspect() {
        let mut disk = Disk::new();
        (0..100).for_each(|_| disk.write(30, Ended::Succeeded));
        disk.write(14_000, Ended::Succeeded);
        assert_eq!(disk.suspicion(), None);
    }

    #[test]
    fn a_slow_disk_is_suspect_until_it_is_fast_again() {
        let mut disk = Disk::new();
        (0..20).for_each(|_| disk.write(5_000, Ended::Succeeded));
        assert!(disk.suspicion().expect("suspect").contains("of their time limit"));
        disk.write(30, Ended::Succeeded);
        assert!(disk.suspicion().is_some(), "one fast write is not enough");
        (0..20).for_each(|_| disk.write(30, Ended::Succeeded));
        assert_eq!(disk.suspicion(), None);
    }

    #[test]
    fn a_disk_that_has_stalled_once_is_tried_again_although_it_gets_no_writes() {
        let mut disk = Disk::new();
        let tickets = [(); 4].map(|()| disk.health.start_write(disk.now));
        disk.now += Duration::from_secs(20);
        for ticket in tickets {
            disk.health.end_write(ticket, disk.now, MIB, Ended::Succeeded);
        }
        disk.now += Duration::from_secs(19);
        assert!(disk.suspicion().is_some());
        disk.now += Duration::from_secs(1);
        assert_eq!(disk.suspicion(), None);
        disk.write(30, Ended::Succeeded);
        assert_eq!(disk.suspicion(), None);
        (0..3).for_each(|_| disk.write(10_000, Ended::Succeeded));
        assert!(disk.suspicion().is_some(), "it is still slow");
    }

    #[test]
    fn aborted_writes_count_as_slow_and_rejections_do_not_count() {
        let mut disk = Disk::new();
        (0..5).for_each(|_| disk.write(10_000, Ended::Unknown));
        assert!(disk.suspicion().is_some());
        (0..100).for_each(|_| disk.write(1, Ended::Unknown));
        assert!(disk.suspicion().is_some(), "rejections do not count");
    }

    #[test]
    fn failures_in_a_row_make_a_disk_suspect_until_a_success() {
        let mut disk = Disk::new();
        disk.write(1, Ended::Failed);
        disk.write(1, Ended::Failed);
        disk.write(1, Ended::Succeeded);
        disk.write(1, Ended::Failed);
        disk.write(1, Ended::Failed);
        assert_eq!(disk.suspicion(), None);
        disk.health.end_operation(Ended::Succeeded);
        disk.write(1, Ended::Unknown);
        disk.write(1, Ended::Failed);
        assert_eq!(disk.suspicion().expect("suspect"), "the last 3 writes failed");
        assert_eq!(disk.health.failures(), 5);
        disk.write(1, Ended::Succeeded);
        assert_eq!(disk.suspicion(), None);
        (0..3).for_each(|_| disk.health.end_operation(Ended::Failed));
        assert_eq!(disk.suspicion().expect("suspect"), "the last 3 reads failed");
        disk.health.end_operation(Ended::Succeeded);
        assert_eq!(disk.suspicion(), None);
    }

    #[test]
    fn a_hanging_write_makes_a_disk_suspect() {
        let mut disk = Disk::new();
        let ticket = disk.health.start_write(disk.now);
        disk.now += Duration::from_secs(14);
        assert_eq!(disk.suspicion(), None);
        disk.now += Duration::from_secs(2);
        assert_eq!(disk.suspicion().expect("suspect"), "a write has been running for 16 s");
        disk.health.end_write(ticket, disk.now, MIB, Ended::Succeeded);
        assert_eq!(disk.suspicion(), None);
    }

    #[test]
    fn large_writes_have_more_time() {
        let mut disk = Disk::new();
        for _ in 0..20 {
            let ticket = disk.health.start_write(disk.now);
            disk.now += Duration::from_secs(5);
            disk.health.end_write(ticket, disk.now, 64 * MIB, Ended::Succeeded);
        }
        assert_eq!(disk.suspicion(), None);
    }
}
