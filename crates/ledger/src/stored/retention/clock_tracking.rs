//! How cluster time follows the readings of the leader, from protocol 2 on (ADR 38).
//!
//! Cluster time advances by the monotonic time between two readings. What then remains between it
//! and the clock is a step, which is followed or only proposed. `retention/clock.rs` records the
//! consequences.

use custos_core::Timestamp;
use custos_wire::proto_message;

use super::clock::{Clock, between_ms, plus_ms};
use crate::{CLOCK_JUMP_MS_MAX, CLOCK_UNCONFIRMED_MS_MAX, ClockReading, proto};

/// A smaller difference from the clock is no error: 1 minute.
pub(crate) const TOLERANCE_MS: i64 = 60_000;
/// Cluster time loses one in so many milliseconds while it is slightly ahead.
const SLEW: i64 = 20;
/// Small steps are forgotten by one in so many milliseconds.
const SMALL_STEPS_DECAY: i64 = 10;
/// Longest step of a running clock that is followed before its confirmation: 3 days. That covers a
/// wrong time zone, and a machine that was suspended over a weekend.
const RUNNING_STEP_MS_MAX: i64 = 3 * 24 * 3_600_000;

/// The part of [`Clock`] that exists from the first reading on. Indexes are those of the custody log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Tracking {
    pub(crate) reading: ClockReading,
    /// The first entry and the first cluster time of the leadership of `reading`.
    pub(crate) lead_index: u64,
    pub(crate) lead_time: Timestamp,
    /// Sum of the recent steps that were too small to need a confirmation.
    pub(crate) small_steps_ms: i64,
    /// The first entry since the clock has been unconfirmed.
    pub(crate) doubt_index: Option<u64>,
    /// The entry of the last unconfirmed step that was followed.
    pub(crate) step_index: u64,
    /// The first entry under the proposed time.
    pub(crate) proposal_index: u64,
    /// The first entry whose time is wrong if the proposed time is right.
    pub(crate) wrong_index: u64,
    /// The first entry after cluster time was last set back; 0 if it never was.
    pub(crate) correction_index: u64,
    /// The time of the custody log, while that is ahead of cluster time.
    pub(crate) log_time: Option<Timestamp>,
    /// The first entry whose clock can have been behind without anybody noticing.
    pub(crate) unchecked_index: Option<u64>,
    /// The first entry since which the clock has kept pace with monotonic time.
    pub(crate) measured_index: u64,
}

proto_message!(Tracking => proto::ClockTracking {
    lead_index, small_steps_ms, doubt_index, step_index, proposal_index, wrong_index,
    correction_index, unchecked_index, measured_index,
} required { reading } renamed { lead_time as lead_time_ms, log_time as log_time_ms });

/// What a reading has done.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Step {
    /// Cluster time without the step.
    pub(crate) from: Timestamp,
    /// Monotonic time shows that the clock was set. Otherwise the ledger may have been stopped.
    pub(crate) is_measured: bool,
    pub(crate) verdict: Verdict,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Verdict {
    /// There is nothing new to confirm.
    Accepted,
    /// Cluster time has made a step that does not count for retention yet.
    Unconfirmed,
    /// Cluster time continues without the step.
    Proposed,
}

impl Clock {
    /// Follows a reading. `index` is that of the next entry.
    pub(crate) fn track(&mut self, reading: ClockReading, index: u64) -> Step {
        let (time, offset_ms) = (self.time, self.offset_ms());
        let last = self.tracking.map(|it| it.reading);
        let last =
            last.filter(|it| it.since == reading.since && it.elapsed_ms <= reading.elapsed_ms);
        let is_measured = last.is_some();
        // Dividing the difference instead would round every short interval down to nothing.
        let passed_ms = |per: i64| {
            last.map_or(0, |it| (reading.elapsed_ms / per).saturating_sub(it.elapsed_ms / per))
        };
        let mut tracking = self.tracking.unwrap_or(Tracking {
            reading,
            lead_index: index,
            lead_time: time,
            small_steps_ms: 0,
            doubt_index: None,
            step_index: index,
            proposal_index: index,
            wrong_index: index,
            correction_index: 0,
            log_time: None,
            unchecked_index: None,
            measured_index: index,
        });
        tracking.reading = reading;
        tracking.small_steps_ms = (tracking.small_steps_ms - passed_ms(SMALL_STEPS_DECAY)).max(0);

        // Gateways send the time far more often, so a longer silence is judged like a step.
        let from = plus_ms(time, passed_ms(1).min(CLOCK_JUMP_MS_MAX));
        let is_measured_step = is_measured && passed_ms(1) <= CLOCK_JUMP_MS_MAX;
        let gap_ms = between_ms(from, reading.clock);
        self.time = from;
        self.proposed_time = Some(reading.clock);
        let continued =
            offset_ms.and_then(|it| self.continue_proposal(it, gap_ms, is_measured_step));
        let verdict = if let Some(verdict) = continued {
            verdict
        } else if gap_ms < -TOLERANCE_MS {
            Verdict::Proposed
        } else if gap_ms <= 0 {
            (self.time, self.proposed_time) = (plus_ms(from, gap_ms.max(-passed_ms(SLEW))), None);
            Verdict::Accepted
        } else if gap_ms <= CLOCK_JUMP_MS_MAX {
            (self.time, self.proposed_time) = (reading.clock, None);
            tracking.small_steps_ms += if is_measured { gap_ms } else { 0 };
            self.count_small_steps(&mut tracking.small_steps_ms)
        } else {
            let was_behind = offset_ms.is_some_and(i64::is_negative);
            let is_plausible = !is_measured_step || was_behind || gap_ms <= RUNNING_STEP_MS_MAX;
            let verdict = is_plausible.then(|| self.step_unconfirmed(gap_ms)).flatten();
            self.proposed_time.take_if(|_| verdict.is_some());
            verdict.unwrap_or(Verdict::Proposed)
        };

        if verdict != Verdict::Accepted || offset_ms.is_some() != self.proposed_time.is_some() {
            // The first person has confirmed another time.
            self.confirmed_by = None;
        }
        if !is_measured {
            (tracking.lead_index, tracking.lead_time) = (index, self.time);
        }
        if !is_measured_step || verdict != Verdict::Accepted {
            tracking.measured_index = index;
        }
        let is_doubtful = self.unconfirmed_ms > 0 || self.proposed_time.is_some();
        tracking.doubt_index = is_doubtful.then(|| tracking.doubt_index.unwrap_or(index));
        // A millisecond each second keeps the times of entries and of restores apart.
        let seconds = self.time.as_millis() / 1000 - time.as_millis() / 1000;
        let log_time = tracking.log_time.map(|it| plus_ms(it, seconds));
        tracking.log_time = log_time.filter(|it| self.time < *it);
        self.tracking = Some(tracking);
        Step { from, is_measured: is_measured_step, verdict }
    }

    /// Keeps the proposed time, if the clock has merely run on since it was `offset_ms` ahead.
    fn continue_proposal(
        &mut self,
        offset_ms: i64,
        gap_ms: i64,
        is_measured: bool,
    ) -> Option<Verdict> {
        let moved_ms = gap_ms.saturating_sub(offset_ms);
        let differs =
            if offset_ms < 0 { gap_ms < -TOLERANCE_MS } else { gap_ms > CLOCK_JUMP_MS_MAX };
        if !differs || moved_ms < -TOLERANCE_MS {
            None
        } else if is_measured {
            (moved_ms <= TOLERANCE_MS).then_some(Verdict::Accepted)
        } else if moved_ms <= CLOCK_JUMP_MS_MAX {
            self.time = plus_ms(self.time, moved_ms.max(0));
            Some(Verdict::Accepted)
        } else if offset_ms < 0 {
            // The ledger was stopped for this long, which must not prolong any access.
            self.step_unconfirmed(moved_ms)
        } else {
            None
        }
    }

    /// Makes a step, unless the unconfirmed steps would exceed their limit.
    fn step_unconfirmed(&mut self, step_ms: i64) -> Option<Verdict> {
        let unconfirmed_ms = self.unconfirmed_ms.saturating_add(step_ms);
        (unconfirmed_ms <= CLOCK_UNCONFIRMED_MS_MAX).then(|| {
            (self.time, self.unconfirmed_ms) = (plus_ms(self.time, step_ms), unconfirmed_ms);
            Verdict::Unconfirmed
        })
    }

    /// Many small steps must not achieve what a large one cannot.
    fn count_small_steps(&mut self, sum_ms: &mut i64) -> Verdict {
        if *sum_ms <= CLOCK_JUMP_MS_MAX {
            return Verdict::Accepted;
        }
        self.unconfirmed_ms = self.unconfirmed_ms.saturating_add(std::mem::take(sum_ms));
        Verdict::Unconfirmed
    }
}
