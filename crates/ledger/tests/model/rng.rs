//! Random numbers from a seed.

use custos_testkit::Random;

pub(crate) struct Rng(Random);

impl Rng {
    pub(crate) fn new(seed: u64) -> Self {
        Self(Random::new(seed))
    }

    pub(crate) fn any(&mut self) -> u64 {
        self.0.next()
    }

    /// Returns a number of `0..count`.
    pub(crate) fn below(&mut self, count: usize) -> usize {
        usize::try_from(self.any() % count as u64).expect("smaller than a usize")
    }

    /// Returns a number of `from..until`.
    pub(crate) fn within(&mut self, from: i64, until: i64) -> i64 {
        let count = u64::try_from(until - from).expect("not empty");
        from + i64::try_from(self.any() % count).expect("smaller than the span")
    }

    /// Returns `true` with a probability in percent.
    pub(crate) fn chance(&mut self, percent: usize) -> bool {
        self.below(100) < percent
    }

    /// Returns a random item, or `None` of an empty slice.
    pub(crate) fn pick<'a, T>(&mut self, items: &'a [T]) -> Option<&'a T> {
        if items.is_empty() { None } else { Some(&items[self.below(items.len())]) }
    }

    /// Returns a random item of a slice that is not empty.
    pub(crate) fn one<T: Clone>(&mut self, items: &[T]) -> T {
        items[self.below(items.len())].clone()
    }

    /// Returns a random index with the given weights.
    pub(crate) fn weighted(&mut self, weights: &[usize]) -> usize {
        let mut left = self.below(weights.iter().sum());
        for (position, weight) in weights.iter().enumerate() {
            if left < *weight {
                return position;
            }
            left -= weight;
        }
        unreachable!("the weights add up")
    }
}
