//! Determines the cluster's time, with which the leader stamps every batch.
//!
//! No single clock decides, because a clock that is years ahead must not end a retention period,
//! and one that is set back must not stop time. Every second, the leader asks the voters for the
//! time and takes the lower median of a majority's responses. Between two rounds it adds monotonic
//! time.
//!
//! A stamp has both, so the state machine can tell a clock that was set from time that has passed,
//! and decides what cluster time does (ADR 38). It also has the time for protocol 1, which during
//! a term never goes back and advances at most twice as fast as monotonic time.

use std::{
    sync::{Arc, Weak},
    time::Duration,
};

use custos_core::Timestamp;
use custos_ledger::{ClockReading, Stamp};
use custos_ports::Clock;
use tokio::{
    sync::watch,
    time::{Instant, sleep, timeout},
};

use crate::{
    leadership::Leader, members::Members, raft_types::Raft, status::RaftStoreStatus, tasks,
};

/// Pause between two rounds.
const ROUND_PAUSE: Duration = Duration::from_secs(1);
/// Pause after a round without a majority, and while this member does not lead.
const LOOK_PAUSE: Duration = Duration::from_millis(20);
/// Longest wait of a new leader for its first round. Without a majority it cannot commit anyway.
const FIRST_WAIT: Duration = Duration::from_secs(2);

/// A time that a majority agreed on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Agreed {
    term: u64,
    at: Instant,
    clock_ms: i64,
    /// `clock_ms`, limited as protocol 1 needs it.
    time_ms: i64,
    /// `at` and `clock_ms` of the first round of the term.
    first: (Instant, i64),
}

impl Agreed {
    fn stamp(&self) -> Stamp {
        let now = Instant::now();
        let continued = |ms: i64| Timestamp::from_millis(ms + millis(now - self.at));
        let reading = ClockReading {
            clock: continued(self.clock_ms),
            since: Timestamp::from_millis(self.first.1),
            elapsed_ms: millis(now - self.first.0),
        };
        Stamp { time: continued(self.time_ms), reading: Some(reading) }
    }
}

/// Timestamps for batches.
#[derive(Clone)]
pub(crate) struct ClusterTime {
    agreed: watch::Receiver<Option<Agreed>>,
}

impl ClusterTime {
    /// Returns the current time. A new leader waits for its first round. Without a majority this
    /// returns 0, which the ledger replaces with its last time.
    pub(crate) async fn stamp(&self, raft: &Raft) -> Stamp {
        let term = raft.metrics().borrow().current_term;
        let of_this_lead = |agreed: &Option<Agreed>| agreed.is_some_and(|it| it.term == term);
        let found = timeout(FIRST_WAIT, tasks::wait_for(self.agreed.clone(), of_this_lead)).await;
        match found {
            Ok(Ok(Some(agreed))) => agreed.stamp(),
            _ => Timestamp::from_millis(0).into(),
        }
    }
}

/// Determines the time while this member leads, until it is dropped.
pub(crate) struct TimeKeeper {
    raft: Raft,
    members: Members,
    clock: Arc<dyn Clock>,
    agreed: watch::Sender<Option<Agreed>>,
}

impl TimeKeeper {
    /// Returns the source of timestamps, and the sender for [`start`](Self::start).
    pub(crate) fn channel() -> (watch::Sender<Option<Agreed>>, ClusterTime) {
        let (sender, agreed) = watch::channel(None);
        (sender, ClusterTime { agreed })
    }

    pub(crate) fn start(
        raft: Raft,
        members: Members,
        clock: Arc<dyn Clock>,
        agreed: watch::Sender<Option<Agreed>>,
    ) -> Arc<Self> {
        let keeper = Arc::new(Self { raft, members, clock, agreed });
        tasks::spawn(keep(Arc::downgrade(&keeper)));
        keeper
    }

    /// Asks the voters for the time once. Returns the pause until the next round.
    async fn round(&self) -> Duration {
        let metrics = self.raft.metrics().borrow().clone();
        if Leader::of(&metrics) != Leader::Me {
            return LOOK_PAUSE;
        }
        let (term, before) = (metrics.current_term, *self.agreed.borrow());
        let own = RaftStoreStatus::of(&self.raft, self.clock.now()).report;
        let members = self.members.statuses(own).await;
        let voters: Vec<_> = members.into_iter().filter(|member| member.is_voter).collect();
        let reports = voters.iter().filter_map(|member| member.result.as_ref().ok());
        let mut readings: Vec<i64> = reports.map(|report| report.clock.as_millis()).collect();
        if readings.len() < voters.len() / 2 + 1 {
            return LOOK_PAUSE;
        }
        let at = Instant::now();
        let before = before.filter(|before| before.term == term);
        let clock_ms = agree(&mut readings, None);
        let first = before.map_or((at, clock_ms), |before| before.first);
        let before = before.map(|before| (before.time_ms, millis(at - before.at)));
        let time_ms = agree(&mut readings, before);
        self.agreed.send_replace(Some(Agreed { term, at, clock_ms, time_ms, first }));
        ROUND_PAUSE
    }
}

async fn keep(keeper: Weak<TimeKeeper>) {
    loop {
        let Some(kept) = keeper.upgrade() else { return };
        if kept.raft.metrics().borrow().running_state.is_err() {
            return;
        }
        let pause = kept.round().await;
        drop(kept);
        sleep(pause).await;
    }
}

/// Returns the lower median of the readings. Limits it to the range from the time of the last round
/// to that time plus twice the milliseconds since; `before` has both.
fn agree(readings: &mut [i64], before: Option<(i64, i64)>) -> i64 {
    readings.sort_unstable();
    let median = readings[(readings.len() - 1) / 2];
    match before {
        None => median,
        Some((time, passed)) => median.clamp(time, time + 2 * passed),
    }
}

fn millis(duration: Duration) -> i64 {
    i64::try_from(duration.as_millis()).unwrap_or(i64::MAX)
}

#[cfg(test)]
mod tests {
    use proptest::{collection::vec, prelude::*};

    use super::*;

    const YEAR_MS: i64 = 365 * 24 * 3600 * 1000;

    #[test]
    fn a_single_wrong_clock_has_no_effect() {
        for wrong in [10 * YEAR_MS, -10 * YEAR_MS] {
            let time = agree(&mut [1000, 1001, 1000 + wrong], None);
            assert!((1000..=1001).contains(&time), "{time}");
        }
        // With two responses, the earlier clock counts.
        assert_eq!(agree(&mut [1000 + YEAR_MS, 1000], None), 1000);
    }

    #[test]
    fn time_advances_at_most_twice_as_fast_as_the_monotonic_clock() {
        let mut time = agree(&mut [5_000], None);
        for _second in 0..60 {
            time = agree(&mut [5_000 + YEAR_MS], Some((time, 1000)));
        }
        assert!(time <= 5_000 + 60 * 2000, "{time}");
        // If the clock is set back, time stops until the clock has caught up.
        assert_eq!(agree(&mut [4_000], Some((time, 1000))), time);
    }

    proptest! {
        /// Any minority of the clocks may be wrong.
        #[test]
        fn the_time_is_between_correct_clocks(
            correct in vec(1_000_000_i64..1_001_000, 3),
            wrong in vec(any::<i32>(), 0..=2),
        ) {
            let (least, most) = (correct.iter().min().copied(), correct.iter().max().copied());
            let mut readings = correct.clone();
            readings.extend(wrong.iter().map(|reading| i64::from(*reading) * 1000));
            let time = agree(&mut readings, None);
            prop_assert!(Some(time) >= least && Some(time) <= most, "{time} of {readings:?}");
        }
    }
}
