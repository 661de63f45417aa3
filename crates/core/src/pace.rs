use std::time::Duration;

/// Limits work to a number of bytes per second. Pure: times are durations since a fixed moment.
///
/// Completed work adds a debt that decreases with time. The rate can change at any time, and idle
/// time does not allow a burst.
#[derive(Debug, Default)]
pub struct Pace {
    /// Debt in bytes times 1000.
    debt: u128,
    settled: Duration,
}

impl Pace {
    /// Reduces the debt by the time since the last call.
    pub fn settle(&mut self, now: Duration, bytes_per_second: u64) {
        let passed = now.saturating_sub(self.settled);
        self.settled = now;
        // The unit is bytes times 1000. Rounding down makes waits slightly longer.
        let paid = passed.as_micros().saturating_mul(u128::from(bytes_per_second)) / 1000;
        self.debt = self.debt.saturating_sub(paid);
    }

    /// Adds completed work.
    pub fn charge(&mut self, bytes: u64) {
        self.debt += u128::from(bytes) * 1000;
    }

    /// The time until the next work may start.
    #[must_use]
    pub fn wait(&self, bytes_per_second: u64) -> Duration {
        let millis = self.debt.div_ceil(u128::from(bytes_per_second.max(1)));
        Duration::from_millis(u64::try_from(millis).unwrap_or(u64::MAX))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn secs(secs: u64) -> Duration {
        Duration::from_secs(secs)
    }

    #[test]
    fn the_wait_depends_on_the_current_rate() {
        let mut pace = Pace::default();
        assert_eq!(pace.wait(10), Duration::ZERO);
        pace.charge(1000);
        assert_eq!(pace.wait(100), secs(10));
        pace.settle(secs(4), 100);
        assert_eq!(pace.wait(100), secs(6));
        // A higher rate shortens the remaining wait.
        assert_eq!(pace.wait(600), secs(1));
        pace.settle(secs(5), 600);
        assert_eq!(pace.wait(600), Duration::ZERO);
    }

    #[test]
    fn idle_time_allows_no_burst() {
        let mut pace = Pace::default();
        pace.settle(secs(1000), 100);
        pace.charge(200);
        assert_eq!(pace.wait(100), secs(2));
    }

    #[test]
    fn extreme_values_do_not_overflow() {
        let mut pace = Pace::default();
        (0..100).for_each(|_| pace.charge(u64::MAX));
        assert!(pace.wait(0) > secs(u64::MAX / 2000));
        pace.settle(secs(u64::MAX / 2), u64::MAX);
        assert_eq!(pace.wait(u64::MAX), Duration::ZERO);
    }
}
