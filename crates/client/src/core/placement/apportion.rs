//! Apportionment of items by weight: the Webster/Sainte-Laguë method with a cap and with existing
//! items.

use std::{cmp::Ordering, collections::BinaryHeap};

/// The heap returns the claimant with the fewest items relative to its weight.
#[derive(Debug, PartialEq, Eq)]
struct Claimant {
    weight: u64,
    items: u64,
    index: usize,
}

impl Ord for Claimant {
    fn cmp(&self, other: &Self) -> Ordering {
        compare_claims((self.weight, self.items), (other.weight, other.items))
            .then_with(|| other.index.cmp(&self.index))
    }
}

impl PartialOrd for Claimant {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

/// Compares two claimants, each a weight and a number of items. The greater one gets the next item.
pub(super) fn compare_claims(one: (u64, u64), other: (u64, u64)) -> Ordering {
    // weight / (2 * items + 1), compared without a division
    let claim =
        |weight: u64, other_items: u64| u128::from(weight) * (2 * u128::from(other_items) + 1);
    claim(one.0, other.1).cmp(&claim(other.0, one.1))
}

/// Distributes `total` items by weight, at most `cap` to each claimant. `claimants` are weights, at
/// least 1, and numbers of existing items, which count as received.
///
/// # Panics
/// If the caps do not allow `total` items.
pub(super) fn apportion(claimants: &[(u64, u64)], cap: u64, total: u64) -> Vec<u64> {
    let mut shares = vec![0; claimants.len()];
    let mut heap: BinaryHeap<Claimant> = claimants
        .iter()
        .enumerate()
        .map(|(index, &(weight, items))| Claimant { weight, items, index })
        .collect();
    for _ in 0..total {
        let next = heap.pop().expect("the caps allow all items");
        shares[next.index] += 1;
        if shares[next.index] < cap {
            heap.push(Claimant { items: next.items + 1, ..next });
        }
    }
    shares
}
