//! Keeps a proof that came too late for its request, for the next attempt.
//!
//! A controller hangs up after a minute without an answer. If each attempt needed a read-back of its
//! own, a large clip would never be confirmed on a slow link.

use std::{
    collections::HashMap,
    time::{Duration, Instant},
};

use custos_core::UploadKey;
use parking_lot::Mutex;

/// A proof that takes less time can be repeated within a request.
const SLOW_FROM: Duration = Duration::from_secs(45);
const FRESH_FOR: Duration = Duration::from_secs(15 * 60);

#[derive(Default)]
pub(super) struct LateProofs(Mutex<HashMap<[u8; 32], Instant>>);

impl LateProofs {
    pub(super) fn note(&self, key: UploadKey, began: Instant, now: Instant) {
        if now - began >= SLOW_FROM {
            let mut proofs = self.0.lock();
            proofs.retain(|_, it| now - *it < FRESH_FOR);
            proofs.insert(key.0, now);
        }
    }

    /// Whether this content has just been proven. Each proof serves once.
    pub(super) fn take(&self, key: UploadKey, now: Instant) -> bool {
        self.0.lock().remove(&key.0).is_some_and(|it| now - it < FRESH_FOR)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_slow_and_recent_proof_serves_another_attempt() {
        let (key, began) = (UploadKey([1; 32]), Instant::now());
        for (proven, asked, serves) in [(5, 6, false), (90, 200, true), (90, 1000, false)] {
            let [proven, asked] = [proven, asked].map(|it| began + Duration::from_secs(it));
            let proofs = LateProofs::default();
            proofs.note(key, began, proven);
            let answers = [UploadKey([2; 32]), key, key].map(|it| proofs.take(it, asked));
            assert_eq!(answers, [false, serves, false]);
        }
    }
}
