use std::{
    env, process,
    time::{SystemTime, UNIX_EPOCH},
};

use custos_testkit::Random;

/// Random numbers that select test cases.
#[derive(Debug, Clone)]
pub struct SeededRandom(Random);

impl SeededRandom {
    pub fn new(seed: u64) -> Self {
        Self(Random::new(seed))
    }

    /// Takes the seed from `$CUSTOS_TEST_SEED`, or selects one. Prints it, so that a failure can be
    /// reproduced.
    pub fn draw() -> Self {
        let seed = match env::var("CUSTOS_TEST_SEED") {
            Ok(text) => text.parse().expect("CUSTOS_TEST_SEED is a decimal number"),
            Err(_) => fresh(),
        };
        println!("seed: CUSTOS_TEST_SEED={seed}");
        Self::new(seed)
    }

    pub fn next_u64(&mut self) -> u64 {
        self.0.next()
    }

    /// Returns a number in `0..end`.
    pub fn below(&mut self, end: u64) -> u64 {
        self.next_u64() % end
    }

    pub fn pick<'a, T>(&mut self, items: &'a [T]) -> &'a T {
        &items[usize::try_from(self.below(items.len() as u64)).expect("below the length")]
    }

    /// Returns a number in `0.0..=1.0`.
    pub fn fraction(&mut self) -> f64 {
        self.next_u64() as f64 / u64::MAX as f64
    }

    /// Returns `count` different numbers in `0..end`.
    pub fn distinct(&mut self, count: usize, end: usize) -> Vec<usize> {
        let mut left: Vec<usize> = (0..end).collect();
        let mut draw = || {
            let index = self.below(left.len() as u64);
            left.swap_remove(usize::try_from(index).expect("below the length"))
        };
        (0..count).map(|_| draw()).collect()
    }
}

/// Returns a number that differs between tests and runs.
#[expect(clippy::disallowed_methods, reason = "varies seeds only")]
pub(crate) fn fresh() -> u64 {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("the clock is past 1970");
    let nanos = now.as_secs() ^ u64::from(now.subsec_nanos()).rotate_left(32);
    nanos ^ u64::from(process::id()).rotate_left(48)
}
