use std::{
    sync::atomic::{AtomicU64, AtomicUsize, Ordering},
    thread,
};

use custos_testkit::short_or_long;

use super::{
    trace::TraceDetail,
    world::{self, Run},
};

/// One of this many seeds runs twice, to check that runs are reproducible.
const REPEAT_EACH: u64 = 20;

/// Returns the number of seeds, and the first one.
fn wanted() -> (u64, u64) {
    let number = |name: &str| std::env::var(name).ok().and_then(|text| text.parse().ok());
    (
        number("CUSTOS_SIM_SEEDS").unwrap_or(short_or_long(20, 1000)),
        number("CUSTOS_SIM_SEED").unwrap_or(1),
    )
}

#[test]
fn i6_the_ledger_keeps_its_invariants_under_faults() {
    let (count, first) = wanted();
    let (next, entries) = (AtomicU64::new(first), AtomicUsize::new(0));
    let work = || {
        loop {
            let seed = next.fetch_add(1, Ordering::Relaxed);
            if seed >= first + count {
                return;
            }
            let run = world::run(seed, TraceDetail::Hash);
            entries.fetch_add(run.entries, Ordering::Relaxed);
            if seed % REPEAT_EACH == 0 {
                let again = world::run(seed, TraceDetail::Hash);
                assert_eq!(again.hash, run.hash, "seed {seed} is not reproducible");
            }
            if run.verdict.is_err() {
                // Stops the other threads.
                next.store(u64::MAX / 2, Ordering::Relaxed);
                fail(seed);
            }
        }
    };
    thread::scope(|scope| {
        let threads = thread::available_parallelism().map_or(1, usize::from);
        let workers: Vec<_> = (0..threads).map(|_| scope.spawn(work)).collect();
        for worker in workers {
            worker.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
        }
    });
    let entries = entries.into_inner();
    println!("seeds {first} to {}: no violation in {entries} entries", first + count - 1);
}

/// Prints the trace of a seed that violates an invariant.
fn fail(seed: u64) -> ! {
    let Run { verdict, lines, .. } = world::run(seed, TraceDetail::Lines);
    for line in &lines {
        println!("{line}");
    }
    let violation = verdict.expect_err("runs are reproducible");
    panic!("seed {seed} (CUSTOS_SIM_SEED={seed} CUSTOS_SIM_SEEDS=1): {violation}");
}
