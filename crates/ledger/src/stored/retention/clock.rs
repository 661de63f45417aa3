//! `0x02` → `Clock`: cluster time, what two persons must confirm, and the numbers of the remembered
//! requests. Almost every command changes this record.

use custos_core::{
    Timestamp,
    records::{Attribution, ClockState},
};
use custos_wire::proto_message;

use super::clock_tracking::Tracking;
use crate::{
    CLOCK_JUMP_MS_MAX, CLOCK_UNCONFIRMED_MS_MAX, Kv, KvRead, proto,
    stored::{load_message, prefix, save_message},
};

const KEY: [u8; 1] = [prefix::CLOCK];

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Clock {
    /// Cluster time. It goes back only when two persons confirm that.
    pub(crate) time: Timestamp,
    /// Sum of the unconfirmed steps of cluster time, which do not count for retention.
    pub(crate) unconfirmed_ms: i64,
    /// The clock of the ledger, if it is behind cluster time or too far ahead. Cluster time continues
    /// without this step until it is confirmed.
    pub(crate) proposed_time: Option<Timestamp>,
    /// The unconfirmed restore from a backup.
    pub(crate) restored: Option<Attribution>,
    /// The first of the two confirmations of all of the above.
    pub(crate) confirmed_by: Option<Attribution>,
    /// The remembered requests have the numbers `first_request..next_request`.
    pub(crate) first_request: u64,
    pub(crate) next_request: u64,
    pub(crate) tracking: Option<Tracking>,
}

proto_message!(Clock => proto::Clock {
    unconfirmed_ms, restored, confirmed_by, first_request, next_request, tracking,
} renamed { time as time_ms, proposed_time as proposed_time_ms });

impl Clock {
    /// The clock of a new cluster.
    pub(crate) fn starting_at(time: Timestamp) -> Self {
        Self {
            time,
            unconfirmed_ms: 0,
            proposed_time: None,
            restored: None,
            confirmed_by: None,
            first_request: 0,
            next_request: 0,
            tracking: None,
        }
    }

    /// The time by which retention and grace periods end.
    pub(crate) fn compliance_time(&self) -> Timestamp {
        let confirmed = plus_ms(self.time, -self.unconfirmed_ms);
        self.proposed_time.map_or(confirmed, |it| it.min(confirmed))
    }

    /// The time at which retention and grace periods start. It is not before cluster time after a
    /// confirmation, which therefore does not shorten them.
    pub(crate) fn latest_time(&self) -> Timestamp {
        self.proposed_time.map_or(self.time, |it| it.max(self.time))
    }

    /// The time of a seal. A proposed time counts only if it can be the end of a long outage, which
    /// casts no doubt on earlier entries. Otherwise its confirmation lengthens the retention.
    pub(crate) fn seal_time(&self) -> Timestamp {
        match self.tracking {
            Some(it) if it.wrong_index < it.proposal_index => self.time,
            _ => self.latest_time(),
        }
    }

    /// The time of the next entry of the custody log. It never goes back (invariant I4).
    pub(crate) fn log_time(&self) -> Timestamp {
        self.log_time_ahead().unwrap_or(self.time)
    }

    /// The time of the custody log, until cluster time has reached it again after a correction.
    pub(crate) fn log_time_ahead(&self) -> Option<Timestamp> {
        self.tracking?.log_time
    }

    /// The first entry after cluster time was last set back; 0 if it never was.
    pub(crate) fn correction_index(&self) -> u64 {
        self.tracking.map_or(0, |it| it.correction_index)
    }

    /// How far the proposed time is ahead of cluster time.
    pub(crate) fn offset_ms(&self) -> Option<i64> {
        self.proposed_time.map(|it| between_ms(self.time, it))
    }

    /// Returns whether the clock has only taken back steps that nobody has confirmed, including
    /// one that was too small to need it. It is then more probably right than cluster time.
    pub(crate) fn undoes_step(&self) -> bool {
        let least_ms = (-self.unconfirmed_ms).saturating_sub(CLOCK_JUMP_MS_MAX);
        self.offset_ms().is_some_and(|it| (least_ms..0).contains(&it))
    }

    /// What the clocks of other machines probably show.
    pub(crate) fn outside_time(&self) -> Timestamp {
        self.proposed_time.filter(|_| self.undoes_step()).unwrap_or(self.time)
    }

    /// Converts the end of an access, as a person names it, to cluster time.
    pub(crate) fn deadline(&self, until: Timestamp) -> Timestamp {
        match self.offset_ms() {
            Some(ms @ ..0) if self.undoes_step() || until <= self.time => plus_ms(until, -ms),
            _ => until,
        }
    }

    /// Returns whether a signature that expires in this second had expired before cluster time was
    /// set back. A new one expires within two hours.
    pub(crate) fn is_from_before_correction(&self, expires: i64) -> bool {
        let expires = Timestamp::from_millis(expires.saturating_mul(1000));
        self.latest_time().plus_seconds(2 * 3600) < expires && expires < self.log_time()
    }

    /// Follows the leader's clock in protocol 1. Returns whether it made a step that needs a
    /// confirmation.
    pub(crate) fn follow(&mut self, stamped: Timestamp) -> bool {
        let ahead_ms = between_ms(self.time, stamped);
        if ahead_ms <= CLOCK_JUMP_MS_MAX {
            self.time = self.time.max(stamped);
            if self.proposed_time.take().is_some() {
                // The leader's clock was corrected, so the first person confirmed a wrong time.
                self.confirmed_by = None;
            }
            return false;
        }
        if let Some(proposed) = self.proposed_time {
            let passed_ms = between_ms(proposed, stamped);
            if (-CLOCK_JUMP_MS_MAX..=CLOCK_JUMP_MS_MAX).contains(&passed_ms) {
                self.time = Timestamp::from_millis(self.time.as_millis() + passed_ms.max(0));
                self.proposed_time = Some(stamped);
                return false;
            }
        }
        self.confirmed_by = None;
        let unconfirmed_ms = self.unconfirmed_ms.saturating_add(ahead_ms);
        if unconfirmed_ms <= CLOCK_UNCONFIRMED_MS_MAX {
            (self.time, self.unconfirmed_ms, self.proposed_time) = (stamped, unconfirmed_ms, None);
        } else {
            self.proposed_time = Some(stamped);
        }
        true
    }

    /// Returns whether two persons must confirm something.
    pub(crate) fn is_unconfirmed(&self) -> bool {
        self.unconfirmed_ms > 0 || self.proposed_time.is_some() || self.restored.is_some()
    }

    /// Applies the second confirmation.
    pub(crate) fn confirm(&mut self) {
        self.time = self.proposed_time.unwrap_or(self.time);
        self.unconfirmed_ms = 0;
        self.proposed_time = None;
        self.restored = None;
        self.confirmed_by = None;
    }
}

impl From<Clock> for ClockState {
    fn from(clock: Clock) -> Self {
        Self {
            time: clock.time,
            compliance_time: clock.compliance_time(),
            unconfirmed_ms: clock.unconfirmed_ms,
            proposed_time: clock.proposed_time,
            restored: clock.restored,
            confirmed_by: clock.confirmed_by,
        }
    }
}

pub(crate) fn plus_ms(time: Timestamp, ms: i64) -> Timestamp {
    Timestamp::from_millis(time.as_millis().saturating_add(ms))
}

pub(crate) fn between_ms(from: Timestamp, to: Timestamp) -> i64 {
    to.as_millis().saturating_sub(from.as_millis())
}

/// Returns `None` before the cluster is initialized.
pub(crate) fn load(kv: &impl KvRead) -> Option<Clock> {
    load_message::<proto::Clock, _>(kv, &KEY)
}

pub(crate) fn save(kv: &mut impl Kv, clock: &Clock) {
    save_message::<proto::Clock>(kv, &KEY, clock);
}
