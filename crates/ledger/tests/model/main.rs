//! Compares the ledger with an independent model: random sequences of commands by random actors
//! must have the same results in both.
//!
//! `reference.rs` models the records of a development cluster, and `approvals/` the keys and
//! approvals of a production cluster.
//!
//! `CUSTOS_MODEL_SEQUENCES` sets the number of sequences, `CUSTOS_MODEL_SEED` the first seed. To
//! repeat a failed sequence, set `CUSTOS_MODEL_SEQUENCES=1` and `CUSTOS_MODEL_SEED` to the printed
//! seed. Only `CUSTOS_TEST_LONG` runs enough sequences to check their coverage.

mod approvals;
mod coverage;
mod generator;
mod invariants;
mod reference;
mod request;
mod rng;
mod run;
mod sequence;
#[path = "../handlers/signing.rs"]
mod signing;
mod tally;
mod world;

use std::{collections::BTreeMap, env, fmt::Write as _, thread};

use custos_testkit::short_or_long;
use run::World;
use sequence::Failed;
use tally::Tally;

/// Minimum number of sequences that must cover all commands and rejections.
const SEQUENCES_FOR_COVERAGE: u64 = 5_000;
const THREADS: u64 = 2;
/// Maximum number of different failures that a thread reports.
const FAILED_MAX: usize = 12;
/// Maximum number of steps in a report, counted from the end.
const SHOWN_MAX: usize = 30;

fn setting(name: &str, default: u64) -> u64 {
    match env::var(name) {
        Ok(value) => value.parse().unwrap_or_else(|error| panic!("{name}={value}: {error}")),
        Err(_) => default,
    }
}

fn sequences() -> u64 {
    setting("CUSTOS_MODEL_SEQUENCES", short_or_long(400, 10_000))
}

fn run_some(base: &World, seeds: impl Iterator<Item = u64>) -> (Tally, BTreeMap<String, Failed>) {
    let mut tally = Tally::default();
    let mut failed: BTreeMap<String, Failed> = BTreeMap::new();
    for seed in seeds {
        match sequence::run(base, seed) {
            Ok(seen) => tally.add(seen),
            Err(found) => {
                let class = found.failure.class.clone();
                let is_shorter = |old: &Failed| found.steps.len() < old.steps.len();
                if failed.get(&class).is_none_or(is_shorter) {
                    failed.insert(class, *found);
                }
                if failed.len() >= FAILED_MAX {
                    break;
                }
            }
        }
    }
    (tally, failed)
}

fn report(failed: &Failed) -> String {
    let Failed { seed, failure, steps } = failed;
    let mut text = format!("seed {seed}: {}\n{}\n", failure.class, failure.what);
    let hidden = steps.len().saturating_sub(SHOWN_MAX);
    for (number, step) in steps.iter().enumerate().skip(hidden) {
        let actor = format!("{} ({})", step.actor.name, step.actor.role);
        let _ = writeln!(text, "  {number}. {} {actor}: {:?}", step.stamped, step.request);
    }
    text
}

#[test]
fn the_ledger_and_the_model_agree_on_random_sequences() {
    let sequences = sequences();
    let seed = setting("CUSTOS_MODEL_SEED", 1);
    let base = match World::begun() {
        Ok(base) => base,
        Err(failure) => panic!("{}\n{}", failure.class, failure.what),
    };
    let mut tally = Tally::default();
    let mut failed = BTreeMap::new();
    thread::scope(|scope| {
        let run_every = |first: u64| {
            let seeds = (first..sequences).step_by(THREADS as usize);
            let base = &base;
            scope.spawn(move || run_some(base, seeds.map(|number| seed.wrapping_add(number))))
        };
        let threads: Vec<_> = (0..THREADS).map(run_every).collect();
        for thread in threads {
            let (seen, found) = thread.join().expect("no panic");
            tally.add(seen);
            failed.extend(found);
        }
    });
    println!("{} steps, {} items destroyed", tally.steps, tally.destroyed);
    println!("accepted: {:?}", tally.done);
    println!("rejected: {:?}", tally.rejected);
    let reports: Vec<String> = failed.values().map(report).collect();
    assert!(reports.is_empty(), "{} differences\n{}", reports.len(), reports.join("\n"));
    let missing = coverage::missing(&tally);
    let is_enough = sequences >= SEQUENCES_FOR_COVERAGE;
    assert!(!is_enough || missing.is_empty(), "not covered:\n{}", missing.join("\n"));
}
