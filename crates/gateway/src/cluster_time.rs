//! Cluster time between two commands, by which links, sessions and grants expire (rule R18).
//!
//! The ledger knows only the time of its last command. A gateway adds monotonic time to that, so
//! its own wall clock neither ends nor extends an access. If that clock disagrees with the ledger's,
//! one of them was set, and the gateway sends commands so that the ledger notices what happens next.

use std::time::Duration;

use custos_core::{
    Actor, Timestamp,
    records::{ClockQuery, ClockState, DoubtfulTimes},
};
use custos_ledger::{Command, GetCluster};
use parking_lot::Mutex;
use tokio::time::Instant;

use crate::{Gateway, GatewayError};

/// Retention ignores clock steps of more than an hour, so the ledger needs the time more often.
const ADVANCE_INTERVAL: Duration = Duration::from_secs(ClockState::ADVANCE_SECONDS);
/// Largest difference between two clocks that agree.
const AGREEMENT_MS_MAX: u64 = 2000;
/// Cluster time is set back by more than this, or not at all.
const CORRECTION_SECONDS_MIN: u64 = 30;
/// The estimate is used for this long without a look at the ledger.
const UNCHECKED_MAX: Duration = Duration::from_secs(1);

/// Empty until the gateway has advanced the clock for the first time.
#[derive(Default)]
pub(crate) struct ClusterTime(Mutex<Option<Estimate>>);

#[derive(Clone, Copy)]
struct Estimate {
    /// Cluster time was at least `time` at `at`.
    time: Timestamp,
    at: Instant,
    /// What the ledger has answered last, and when.
    seen: Timestamp,
    seen_at: Instant,
    advance_at: Instant,
}

impl Estimate {
    fn now(&self) -> Timestamp {
        let elapsed_ms = i64::try_from(self.at.elapsed().as_millis()).unwrap_or(i64::MAX);
        Timestamp::from_millis(self.time.as_millis().saturating_add(elapsed_ms))
    }

    fn observe(&mut self, time: Timestamp) {
        let (now, estimated) = (Instant::now(), self.now());
        if estimated < time || time.plus_seconds(CORRECTION_SECONDS_MIN) < self.seen {
            (self.time, self.at) = (time, now);
            if estimated.as_millis().abs_diff(time.as_millis()) > AGREEMENT_MS_MAX {
                self.advance_at = now;
            }
        }
        (self.seen, self.seen_at) = (time, now);
    }
}

impl Gateway {
    /// Estimates the current cluster time.
    #[must_use]
    pub fn cluster_time(&self) -> Timestamp {
        self.inner.cluster_time.0.lock().map_or_else(|| self.now(), |it| it.now())
    }

    /// Returns the entries of the custody log whose times are doubtful.
    ///
    /// # Errors
    /// The ledger does not respond.
    pub async fn doubtful_times(&self) -> Result<DoubtfulTimes, GatewayError> {
        let entries = self.read(GetCluster).await?.map(|it| it.doubtful_entries);
        Ok(DoubtfulTimes(entries.unwrap_or_default()))
    }

    /// Reads the clock of the ledger, and adjusts the estimate if it has made a step.
    pub(crate) async fn read_clock(&self) -> Result<ClockState, GatewayError> {
        let clock = self.read(ClockQuery { limit: 0 }).await?;
        if let Some(estimate) = &mut *self.inner.cluster_time.0.lock() {
            estimate.observe(clock.time);
        }
        Ok(clock)
    }

    /// Returns an estimate that was recently compared with the ledger.
    pub(crate) async fn checked_cluster_time(&self) -> Result<Timestamp, GatewayError> {
        let estimate = *self.inner.cluster_time.0.lock();
        if estimate.is_some_and(|it| it.seen_at.elapsed() > UNCHECKED_MAX) {
            self.read_clock().await?;
        }
        Ok(self.cluster_time())
    }

    /// Advances cluster time if that is due, or if the clocks disagree.
    pub(crate) async fn keep_time(&self) -> Result<(), GatewayError> {
        let clock = self.read_clock().await?;
        let estimate = *self.inner.cluster_time.0.lock();
        let is_current = estimate.is_some_and(|it| {
            let difference_ms = it.now().as_millis().abs_diff(self.now().as_millis());
            Instant::now() < it.advance_at && difference_ms <= AGREEMENT_MS_MAX
        });
        if is_current && clock.proposed_time.is_none() {
            return Ok(());
        }
        self.submit(&Actor::system(), Command::AdvanceClock).await?;
        let (time, at) = (self.read(ClockQuery { limit: 0 }).await?.time, Instant::now());
        let advance_at = at + ADVANCE_INTERVAL;
        *self.inner.cluster_time.0.lock() =
            Some(Estimate { time, at, seen: time, seen_at: at, advance_at });
        Ok(())
    }
}
