//! Slows down a caller that floods a gateway, so that the others are served (ADR 34).
//!
//! Each caller has a token bucket, and a limited number of requests in progress. A request beyond
//! these limits waits behind the earlier ones of its caller, and is never rejected. The limits of
//! connections and message buffers bound how many can wait (invariant I10).

use std::{collections::HashMap, num::NonZeroU32, sync::Arc, time::Duration};

use parking_lot::Mutex;
use prometheus_client::metrics::counter::Counter;
use tokio::{
    sync::{OwnedSemaphorePermit, Semaphore},
    time::{Instant, sleep_until},
};

/// A caller that was idle can send the requests of this time at once.
const BURST: Duration = Duration::from_secs(2);
/// As many as a ledger member runs at a time, so another caller waits for one of them at most.
const SCANS_PER_CALLER_MAX: usize = 4;
const CALLS_PER_CALLER_MAX: usize = 128;
/// Remembered callers, unless more have requests in progress.
const CALLERS_MAX: usize = 16_384;
/// Shortest time between two warnings about one caller.
const WARNING_INTERVAL: Duration = Duration::from_secs(60);

/// What a request occupies while it is handled.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Work {
    /// Reads many records, as a search or a list does.
    Scan,
    /// Reads or changes a few records.
    Call,
    /// Goes at the speed of the client. Only its start is limited.
    Transfer,
}

/// The limits of all callers of one kind.
pub struct Throttle {
    interval: Duration,
    delayed: Counter,
    callers: Mutex<HashMap<String, Arc<Allowance>>>,
}

/// What one caller may still do.
pub struct Allowance {
    name: String,
    interval: Duration,
    delayed: Counter,
    /// The queue of this lock is the queue of the caller. A cancelled request just leaves it.
    bucket: tokio::sync::Mutex<Bucket>,
    scans: Arc<Semaphore>,
    calls: Arc<Semaphore>,
}

struct Bucket {
    full_at: Instant,
    warned_at: Option<Instant>,
}

/// Counts a request as in progress until it is dropped.
pub struct Turn {
    _permit: Option<OwnedSemaphorePermit>,
    _allowance: Arc<Allowance>,
}

impl Throttle {
    /// `delayed` counts the requests that exceed the rate.
    #[must_use]
    pub fn new(per_second: NonZeroU32, delayed: Counter) -> Self {
        let interval = Duration::from_secs(1) / per_second.get();
        Self { interval, delayed, callers: Mutex::default() }
    }

    /// Returns the allowance of a caller that is remembered.
    pub fn find(&self, key: &str) -> Option<Arc<Allowance>> {
        self.callers.lock().get(key).cloned()
    }

    /// Returns the allowance of a caller, and remembers it. `name` describes it in the log.
    pub fn allowance(&self, key: &str, name: impl FnOnce() -> String) -> Arc<Allowance> {
        let mut callers = self.callers.lock();
        if let Some(known) = callers.get(key) {
            return known.clone();
        }
        if callers.len() >= CALLERS_MAX {
            // A caller that floods has waiting requests, so it is not forgotten.
            callers.retain(|_, it| Arc::strong_count(it) > 1);
        }
        let allowance = Arc::new(Allowance {
            name: name(),
            interval: self.interval,
            delayed: self.delayed.clone(),
            bucket: Bucket { full_at: Instant::now(), warned_at: None }.into(),
            scans: Arc::new(Semaphore::new(SCANS_PER_CALLER_MAX)),
            calls: Arc::new(Semaphore::new(CALLS_PER_CALLER_MAX)),
        });
        callers.insert(key.to_owned(), allowance.clone());
        allowance
    }
}

impl Allowance {
    /// Waits until the caller may start a request.
    pub async fn turn(self: Arc<Self>, work: Work) -> Turn {
        self.take_token().await;
        let permit = match work {
            Work::Scan => self.scans.clone().acquire_owned().await.ok(),
            Work::Call => self.calls.clone().acquire_owned().await.ok(),
            Work::Transfer => None,
        };
        Turn { _permit: permit, _allowance: self }
    }

    async fn take_token(&self) {
        let arrived = Instant::now();
        let mut bucket = self.bucket.lock().await;
        let now = Instant::now();
        let full_at = bucket.full_at.max(now) + self.interval;
        if bucket.full_at + self.interval > arrived + BURST {
            self.delayed.inc();
        }
        if full_at > now + BURST {
            if bucket.warned_at.is_none_or(|at| now >= at + WARNING_INTERVAL) {
                bucket.warned_at = Some(now);
                tracing::warn!(caller = self.name, "slowing down a caller: see [rate_limits]");
            }
            sleep_until(full_at - BURST).await;
        }
        bucket.full_at = full_at;
    }
}

#[cfg(test)]
mod tests {
    use futures::{FutureExt, future::join_all};

    use super::*;

    fn throttle(per_second: u32) -> Throttle {
        Throttle::new(per_second.try_into().expect("not zero"), Counter::default())
    }

    fn turn(throttle: &Throttle, key: &str, work: Work) -> impl Future<Output = Turn> + use<> {
        tokio::task::unconstrained(throttle.allowance(key, String::new).turn(work))
    }

    #[tokio::test(start_paused = true)]
    async fn a_flood_gets_its_burst_and_then_its_rate() {
        // The higher rate has several requests for each tick of the timer.
        for rate in [1, 10, 4000] {
            let (throttle, start) = (throttle(rate), Instant::now());
            join_all((0..5 * rate).map(|_| turn(&throttle, "flood", Work::Transfer))).await;
            assert_eq!(start.elapsed().as_millis() / 10, 300, "{rate}");
            assert_eq!(throttle.delayed.get(), u64::from(3 * rate));
            assert!(turn(&throttle, "other", Work::Call).now_or_never().is_some());
        }
    }

    #[tokio::test(start_paused = true)]
    async fn cancelled_requests_leave_no_debt_and_idle_time_saves_one_burst() {
        let throttle = throttle(10);
        let served = || (0..500).filter_map(|_| turn(&throttle, "a", Work::Call).now_or_never());
        for (idle_seconds, expected) in [(0, 20), (1, 10), (3600, 20)] {
            tokio::time::advance(Duration::from_secs(idle_seconds)).await;
            assert_eq!(served().count(), expected);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn i10_each_caller_has_a_limited_number_of_requests_in_progress() {
        let throttle = throttle(10_000);
        let start = |(key, work)| -> Vec<_> {
            (0..200).filter_map(|_| turn(&throttle, key, work).now_or_never()).collect()
        };
        let all = [("a", Work::Scan), ("a", Work::Call), ("a", Work::Transfer), ("b", Work::Scan)];
        for _ in 0..2 {
            assert_eq!(all.map(start).each_ref().map(Vec::len), [4, 128, 200, 4]);
        }
    }

    #[tokio::test]
    async fn i10_only_idle_callers_are_forgotten() {
        let throttle = throttle(1);
        let _busy = turn(&throttle, "busy", Work::Call).await;
        for number in 0..2 * CALLERS_MAX {
            throttle.allowance(&number.to_string(), String::new);
        }
        assert!(throttle.callers.lock().len() <= CALLERS_MAX);
        assert!(throttle.find("busy").is_some() && throttle.find("0").is_none());
    }
}
