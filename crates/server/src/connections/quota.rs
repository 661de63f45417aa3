//! Shares a limited resource, so that one holder cannot use it up (invariants I8 and I10).

use std::{collections::HashMap, sync::Arc};

use parking_lot::Mutex;

/// A limit for all holders together, and a lower one for each.
pub(crate) struct Quota {
    total_max: usize,
    holder_max: usize,
    used: Mutex<Used>,
}

#[derive(Default)]
struct Used {
    total: usize,
    by_holder: HashMap<Arc<str>, usize>,
}

impl Quota {
    pub(crate) fn new(total_max: usize, holder_max: usize) -> Arc<Self> {
        Arc::new(Self { total_max, holder_max, used: Mutex::default() })
    }

    /// Returns a claim of nothing.
    pub(crate) fn claim(self: &Arc<Self>, holder: Arc<str>) -> Claim {
        Claim { quota: self.clone(), holder, amount: 0 }
    }
}

/// A part of a quota. It is released on drop.
pub(crate) struct Claim {
    quota: Arc<Quota>,
    holder: Arc<str>,
    amount: usize,
}

/// A claim would exceed a limit.
#[derive(Debug)]
pub(crate) struct Exceeded;

impl Claim {
    /// Raises the claim to at least `amount`.
    pub(crate) fn grow_to(&mut self, amount: usize) -> Result<(), Exceeded> {
        let more = amount.saturating_sub(self.amount);
        if more == 0 {
            return Ok(());
        }
        let mut used = self.quota.used.lock();
        let held = used.by_holder.get(&self.holder).unwrap_or(&0) + more;
        if held > self.quota.holder_max || used.total + more > self.quota.total_max {
            return Err(Exceeded);
        }
        used.total += more;
        used.by_holder.insert(self.holder.clone(), held);
        self.amount = amount;
        Ok(())
    }

    /// Lowers the claim to at most `amount`.
    pub(crate) fn shrink_to(&mut self, amount: usize) {
        let less = self.amount.saturating_sub(amount);
        if less == 0 {
            return;
        }
        let mut used = self.quota.used.lock();
        used.total -= less;
        let held = used.by_holder.get_mut(&self.holder).expect("it was counted");
        *held -= less;
        if *held == 0 {
            used.by_holder.remove(&self.holder);
        }
        self.amount = amount;
    }
}

impl Drop for Claim {
    fn drop(&mut self) {
        self.shrink_to(0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn i10_claims_are_limited_for_each_holder_and_in_total() {
        let quota = Quota::new(10, 6);
        let [mut first, mut second, mut other] = ["a", "a", "b"].map(|it| quota.claim(it.into()));
        first.grow_to(6).expect("fits");
        second.grow_to(1).expect_err("the limit of the holder");
        other.grow_to(5).expect_err("the total limit");
        other.grow_to(4).expect("fits");
        first.shrink_to(5);
        second.grow_to(1).expect("released");
        drop((first, second, other));
        let used = quota.used.lock();
        assert_eq!((used.total, used.by_holder.len()), (0, 0));
    }
}
