//! The destructions that this gateway could not complete: why, and when to try again. A lock in a
//! bucket can last for years, and each attempt costs requests.

use std::{collections::HashMap, time::Duration};

use custos_core::EvidenceId;
use parking_lot::Mutex;
use tokio::time::Instant;

/// The pause before the next attempt is the delay so far, divided by this.
const PAUSE_DIVISOR: u32 = 10;
const PAUSE_MAX: Duration = Duration::from_hours(6);

/// Has at most one entry for each item of the executing dispositions.
#[derive(Default)]
pub(crate) struct DelayedDestructions(Mutex<HashMap<EvidenceId, Delay>>);

struct Delay {
    reason: String,
    since: Instant,
    next_attempt: Instant,
    /// Whether the current round of the controller has come across the evidence.
    is_pending: bool,
}

impl DelayedDestructions {
    /// Returns why the last attempt has failed.
    pub(crate) fn reason(&self, evidence: EvidenceId) -> Option<String> {
        self.0.lock().get(&evidence).map(|delay| delay.reason.clone())
    }

    /// Notes that the destruction is still pending, and returns whether to attempt it now.
    pub(crate) fn visit(&self, evidence: EvidenceId, now: Instant) -> bool {
        self.0.lock().get_mut(&evidence).is_none_or(|delay| {
            delay.is_pending = true;
            delay.next_attempt <= now
        })
    }

    pub(crate) fn failed(&self, evidence: EvidenceId, reason: String, now: Instant) {
        let mut delays = self.0.lock();
        let since = delays.get(&evidence).map_or(now, |delay| delay.since);
        let next_attempt = now + PAUSE_MAX.min((now - since) / PAUSE_DIVISOR);
        delays.insert(evidence, Delay { reason, since, next_attempt, is_pending: true });
    }

    /// Forgets the evidence that this round has not visited. Returns the number of the rest.
    pub(crate) fn end_round(&self) -> usize {
        let mut delays = self.0.lock();
        delays.retain(|_, delay| std::mem::take(&mut delay.is_pending));
        delays.len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn attempts_become_rarer_and_completed_destructions_are_forgotten() {
        let (delays, id) = (DelayedDestructions::default(), EvidenceId::from_bytes([7; 16]));
        let start = Instant::now();
        let hour = |hours| start + Duration::from_hours(hours);
        delays.failed(id, "locked".to_owned(), start);
        assert!(delays.visit(id, start));
        for (failed, due) in [(20, 22), (1000, 1006)] {
            delays.failed(id, "locked".to_owned(), hour(failed));
            assert!(!delays.visit(id, hour(due - 1)) && delays.visit(id, hour(due)));
        }
        assert_eq!((delays.end_round(), delays.reason(id).as_deref()), (1, Some("locked")));
        assert_eq!((delays.end_round(), delays.reason(id)), (0, None));
    }
}
