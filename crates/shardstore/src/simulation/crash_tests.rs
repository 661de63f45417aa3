use custos_testkit::short_or_long;

use super::enumeration::Enumeration;
use super::run::FaultMode;

/// The number of distinct crash states to check, and the first seed.
fn wanted() -> (usize, u64) {
    let number = |name: &str| std::env::var(name).ok().and_then(|text| text.parse().ok());
    let states = number("CUSTOS_SIM_STATES").unwrap_or(short_or_long(1000, 10_000));
    let seed = number("CUSTOS_SIM_SEED").unwrap_or(20_261_122);
    (usize::try_from(states).expect("a number of states"), seed)
}

#[test]
fn i1_durable_acknowledged_writes_survive_every_crash_state() {
    let (states, first_seed) = wanted();
    let mut covered = 0;
    let mut seed = first_seed;
    while covered < states {
        let mut enumeration = Enumeration::new(seed);
        for faults in [FaultMode::None, FaultMode::Space, FaultMode::Failures] {
            let outcome = enumeration.check_run(faults);
            outcome.unwrap_or_else(|what| panic!("seed {seed}, faults {faults:?}: {what}"));
        }
        covered += enumeration.distinct_states();
        println!("seed {seed}: {covered} of {states} distinct crash states passed");
        seed += 1;
    }
    println!("{covered} distinct crash states passed, seeds {first_seed} to {}", seed - 1);
}
