//! Limits the failed sign-ins of each address, because each costs a hash and a command, and because
//! the ledger's limit for each name does not stop somebody who tries many names.

use std::{collections::HashMap, sync::Arc};

use custos_core::Timestamp;
use parking_lot::Mutex;

use crate::{ClientAddress, failure::Failure};

const FAILURES_PER_MINUTE_MAX: u32 = 30;
const ADDRESSES_MAX: usize = 10_000;

/// The current minute, and the attempts in it that have not succeeded.
#[derive(Clone, Default)]
pub(super) struct Attempts(Arc<Mutex<(i64, HashMap<String, u32>)>>);

impl Attempts {
    pub(super) fn begin(&self, address: ClientAddress, now: Timestamp) -> Result<(), Failure> {
        let ((minute, counts), current) = (&mut *self.0.lock(), now.as_millis() / 60_000);
        if *minute != current || counts.len() >= ADDRESSES_MAX {
            *minute = current;
            counts.clear();
        }
        let count = counts.entry(address.network()).or_default();
        if *count >= FAILURES_PER_MINUTE_MAX {
            return Err(Failure::said("address", "sign-in-too-many-attempts"));
        }
        *count += 1;
        Ok(())
    }

    pub(super) fn succeed(&self, address: ClientAddress) {
        self.0.lock().1.entry(address.network()).and_modify(|it| *it = it.saturating_sub(1));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn i10_only_failures_count_for_their_address_and_their_minute() {
        let attempts = Attempts::default();
        let [one, other] = [1, 2].map(|it| ClientAddress([192, 0, 2, it].into()));
        let begins = |address, ms| attempts.begin(address, Timestamp::from_millis(ms)).is_ok();
        assert_eq!((0..100).filter(|_| begins(one, 0)).count(), 30);
        for _ in 0..100 {
            assert!(begins(other, 0));
            attempts.succeed(other);
        }
        assert!(!begins(one, 59_999));
        assert!(begins(one, 60_000));
    }
}
