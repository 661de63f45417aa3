//! The health of one store, as its calls show it. Pure: callers pass the time.

use std::time::Duration;

use custos_ports::ShardError;
use tokio::time::Instant;

/// Consecutive failures after which a store is suspect.
const CONSECUTIVE_ERRORS_MAX: u32 = 3;
/// A store is slow if its calls take this many times as long as is typical.
const SLOW_FACTOR: u32 = 8;
/// Calls that must be known before a store counts as slow.
const KNOWN_CALLS_MIN: u32 = 8;
/// Longest pause between two probes, in multiples of the first.
const PROBE_PAUSE_SPAN: u32 = 32;

#[derive(Debug, Clone, Copy)]
pub(crate) struct HealthLimits {
    /// A store whose calls take less than this is never slow.
    pub(crate) slow_min: Duration,
    /// Pause before the first probe of a suspect store.
    pub(crate) probe_after_min: Duration,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Operation {
    Write,
    Read,
}

/// The outcome of a call.
#[derive(Debug)]
pub(crate) enum Outcome<'a> {
    /// `typical` is the typical duration of such calls over all stores.
    Done {
        took: Duration,
        typical: Duration,
    },
    Failed(&'a ShardError),
    Timeout,
}

/// Why a store is suspect.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Cause {
    /// The store is offline, fails, or does not respond.
    Unreachable,
    /// The operation takes much longer than on other stores.
    Slow(Operation),
    /// The store serves reads only.
    Full,
}

#[derive(Debug, Clone)]
pub(crate) struct Suspicion {
    pub(crate) since: Instant,
    pub(crate) cause: Cause,
    pub(crate) reason: String,
    probe_at: Instant,
    pause: Duration,
}

#[derive(Debug, Default)]
pub(crate) struct StoreHealth {
    consecutive_errors: u32,
    last_success: Option<Instant>,
    writes: CallDuration,
    reads: CallDuration,
    suspicion: Option<Suspicion>,
}

/// Moving average of the duration of calls.
#[derive(Debug, Default)]
struct CallDuration {
    average: Duration,
    known: u32,
}

impl CallDuration {
    /// The newest call has a weight of one eighth.
    fn record(&mut self, took: Duration) {
        self.average =
            if self.known == 0 { took } else { (self.average * 7).saturating_add(took) / 8 };
        self.known = self.known.saturating_add(1);
    }
}

impl StoreHealth {
    /// Records a call that began at `started`.
    pub(crate) fn record(
        &mut self,
        limits: &HealthLimits,
        operation: Operation,
        (started, now): (Instant, Instant),
        outcome: &Outcome<'_>,
    ) {
        match outcome {
            Outcome::Done { took, typical } => self.done(limits, operation, now, *took, *typical),
            Outcome::Failed(error) => self.failed(limits, now, error),
            // A later call has succeeded already.
            Outcome::Timeout if self.last_success.is_some_and(|success| success > started) => {}
            Outcome::Timeout => {
                self.suspect(limits, now, Cause::Unreachable, "no response in time".to_owned());
            }
        }
    }

    fn done(
        &mut self,
        limits: &HealthLimits,
        operation: Operation,
        now: Instant,
        took: Duration,
        typical: Duration,
    ) {
        self.consecutive_errors = 0;
        self.last_success = Some(now);
        let limit = limits.slow_min.max(typical * SLOW_FACTOR);
        let calls = match operation {
            Operation::Write => &mut self.writes,
            Operation::Read => &mut self.reads,
        };
        calls.record(took);
        let (average, known) = (calls.average, calls.known);
        if took <= limit && self.is_cleared_by(operation) {
            self.suspicion = None;
            // Without this reset, the old average would make the store suspect again.
            if average > limit {
                (self.writes, self.reads) = Default::default();
            }
        } else if known >= KNOWN_CALLS_MIN && average > limit {
            let (average, typical) = (average.as_millis(), typical.as_millis());
            let reason = format!("slow: {average} ms on average, {typical} ms are typical");
            self.suspect(limits, now, Cause::Slow(operation), reason);
        }
    }

    /// Returns whether a fast call of this operation shows that the store is healthy again.
    fn is_cleared_by(&self, operation: Operation) -> bool {
        match self.suspicion.as_ref().map(|suspicion| suspicion.cause) {
            None => false,
            Some(Cause::Unreachable) => true,
            Some(Cause::Slow(slow)) => slow == operation,
            Some(Cause::Full) => operation == Operation::Write,
        }
    }

    fn failed(&mut self, limits: &HealthLimits, now: Instant, error: &ShardError) {
        match error {
            ShardError::Offline { reason, .. } => {
                self.suspect(limits, now, Cause::Unreachable, reason.clone());
            }
            ShardError::Io { reason, .. } => {
                self.consecutive_errors += 1;
                let errors = self.consecutive_errors;
                // A failed probe is enough for a store that is suspect already.
                if errors >= CONSECUTIVE_ERRORS_MAX || self.suspicion.is_some() {
                    let reason = format!("{errors} consecutive calls failed: {reason}");
                    self.suspect(limits, now, Cause::Unreachable, reason);
                }
            }
            ShardError::Full { free_bytes, .. } => {
                let reason = format!("full: {free_bytes} bytes free");
                self.suspect(limits, now, Cause::Full, reason);
            }
            // The store responds. These errors concern a single shard or request.
            ShardError::NotFound { .. }
            | ShardError::Corrupt { .. }
            | ShardError::Conflict { .. }
            | ShardError::Range { .. }
            | ShardError::Stale { .. }
            | ShardError::NotAuthorized { .. }
            | ShardError::Overloaded { .. } => self.consecutive_errors = 0,
        }
    }

    fn suspect(&mut self, limits: &HealthLimits, now: Instant, cause: Cause, reason: String) {
        let first = limits.probe_after_min;
        let (since, pause) = match &self.suspicion {
            Some(before) => {
                (before.since, (before.pause * 2).clamp(first, first * PROBE_PAUSE_SPAN))
            }
            None => (now, first),
        };
        self.suspicion = Some(Suspicion { since, cause, reason, probe_at: now + pause, pause });
    }

    pub(crate) fn suspicion(&self) -> Option<&Suspicion> {
        self.suspicion.as_ref()
    }

    /// Returns whether the store can be used for this operation without a probe.
    pub(crate) fn is_healthy(&self, operation: Operation) -> bool {
        self.suspicion
            .as_ref()
            .is_none_or(|suspicion| suspicion.cause == Cause::Full && operation == Operation::Read)
    }

    /// Returns whether the store is suspect and no probe is due.
    pub(crate) fn is_avoided(&self, now: Instant) -> bool {
        self.suspicion.as_ref().is_some_and(|suspicion| now < suspicion.probe_at)
    }

    /// Ends the pause before the next probe, because the node of the store has returned.
    pub(crate) fn probe_now(&mut self, now: Instant) {
        if let Some(suspicion) = &mut self.suspicion {
            (suspicion.probe_at, suspicion.pause) = (now, Duration::ZERO);
        }
    }

    /// Takes the probe of a suspect store if it is due. The caller must then use the store, because
    /// no other caller probes it before the next pause has passed.
    pub(crate) fn take_probe(&mut self, now: Instant) -> bool {
        match &mut self.suspicion {
            Some(suspicion) if suspicion.probe_at <= now => {
                suspicion.probe_at = now + suspicion.pause;
                true
            }
            _ => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIMITS: HealthLimits = HealthLimits {
        slow_min: Duration::from_millis(100),
        probe_after_min: Duration::from_secs(1),
    };
    const TYPICAL: Duration = Duration::from_millis(20);

    struct Store {
        health: StoreHealth,
        now: Instant,
    }

    impl Store {
        fn new() -> Self {
            Self { health: StoreHealth::default(), now: Instant::now() }
        }

        fn record(&mut self, operation: Operation, outcome: &Outcome<'_>) {
            self.health.record(&LIMITS, operation, (self.now, self.now), outcome);
        }

        fn write(&mut self, calls: usize, millis: u64) {
            let took = Duration::from_millis(millis);
            for _ in 0..calls {
                self.record(Operation::Write, &Outcome::Done { took, typical: TYPICAL });
            }
        }

        fn fail(&mut self, calls: usize, error: &ShardError) {
            for _ in 0..calls {
                self.record(Operation::Write, &Outcome::Failed(error));
            }
        }

        fn cause(&self) -> Option<Cause> {
            self.health.suspicion().map(|suspicion| suspicion.cause)
        }

        fn take_probe_after(&mut self, millis: u64) -> bool {
            self.now += Duration::from_millis(millis);
            self.health.take_probe(self.now)
        }
    }

    fn io() -> ShardError {
        ShardError::Io { store: "s".to_owned(), operation: "write", reason: "reset".to_owned() }
    }

    #[test]
    fn three_consecutive_failures_make_a_store_suspect() {
        let mut store = Store::new();
        store.fail(2, &io());
        store.write(1, 10);
        store.fail(2, &io());
        assert_eq!(store.cause(), None);
        store.fail(1, &io());
        assert_eq!(store.cause(), Some(Cause::Unreachable));
        assert!(store.health.suspicion().expect("suspect").reason.contains("reset"));
    }

    #[test]
    fn probes_of_a_suspect_store_become_rarer_until_one_succeeds() {
        let mut store = Store::new();
        store.record(Operation::Write, &Outcome::Timeout);
        let since = store.health.suspicion().expect("suspect").since;
        assert!(store.take_probe_after(1000));
        assert!(!store.take_probe_after(0), "only one caller probes");
        store.fail(1, &io());
        assert!(!store.take_probe_after(1000), "the pause has doubled");
        assert!(store.take_probe_after(1000));
        for _ in 0..40 {
            store.record(Operation::Read, &Outcome::Timeout);
        }
        assert!(store.take_probe_after(32_000), "the pause has a limit");
        assert_eq!(store.health.suspicion().expect("suspect").since, since);
        store.write(1, 10);
        assert_eq!(store.cause(), None);
    }

    #[test]
    fn a_store_that_is_much_slower_than_typical_is_suspect_until_it_is_fast_again() {
        let mut store = Store::new();
        store.write(20, 90);
        assert_eq!(store.cause(), None, "less than slow_min");
        store.write(20, 900);
        assert_eq!(store.cause(), Some(Cause::Slow(Operation::Write)));
        let took = Duration::from_millis(1);
        store.record(Operation::Read, &Outcome::Done { took, typical: TYPICAL });
        assert_eq!(store.cause(), Some(Cause::Slow(Operation::Write)), "reads prove nothing");
        store.write(2, 20);
        assert_eq!(store.cause(), None);
    }

    #[test]
    fn a_store_is_not_suspect_if_all_stores_are_slow() {
        let mut store = Store::new();
        let slow = Duration::from_secs(2);
        for _ in 0..50 {
            store.record(Operation::Write, &Outcome::Done { took: slow, typical: slow });
        }
        assert_eq!(store.cause(), None);
    }

    #[test]
    fn a_full_store_serves_reads_only() {
        let mut store = Store::new();
        store.fail(1, &ShardError::Full { store: "s".to_owned(), free_bytes: 7 });
        assert!(!store.health.is_healthy(Operation::Write));
        assert!(store.health.is_healthy(Operation::Read));
    }

    #[test]
    fn a_timeout_counts_only_if_no_later_call_has_succeeded() {
        let mut store = Store::new();
        let started = store.now;
        store.now += Duration::from_millis(10);
        store.write(1, 5);
        let span = (started, store.now);
        store.health.record(&LIMITS, Operation::Write, span, &Outcome::Timeout);
        assert_eq!(store.cause(), None);
    }

    #[test]
    fn an_error_of_a_single_request_does_not_affect_the_store() {
        let mut store = Store::new();
        let (name, reason) = ("s".to_owned(), "queue".to_owned());
        store.fail(10, &ShardError::Overloaded { store: name, reason });
        assert_eq!(store.cause(), None);
    }
}
