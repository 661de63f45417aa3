//! The medians of all rounds.

use std::{collections::BTreeMap, time::Duration};

use serde::Serialize;

use super::Load;
use crate::{
    drive::Tally,
    figures::{Figures, maybe, median},
    load::servers::UsageByRole,
    work::{MIB, cpu_s_per_gib},
};

/// The kernel counts processor time in steps of 10 ms, so less than this is off by over 10 %.
const CPU_SECONDS_MIN: f64 = 0.1;

/// One load on one side in one round.
#[derive(Debug, Clone, Default, Serialize)]
pub(crate) struct Sample {
    bytes: u64,
    server_cpu_s_per_gib: f64,
    mib_per_s: f64,
    server_memory_peak_mib: f64,
    client_cpu_s_per_gib: f64,
    cpu_s_per_gib_by_role: BTreeMap<String, f64>,
}

impl Sample {
    pub(super) fn new(tally: &Tally, own_cpu: Duration, usage: &UsageByRole) -> Self {
        let per_gib = |cpu| cpu_s_per_gib(cpu, tally.bytes);
        let roles = usage.iter().map(|(role, usage)| (role.clone(), per_gib(usage.cpu)));
        let memory: u64 = usage.values().map(|it| it.memory_peak_bytes).sum();
        Self {
            bytes: tally.bytes,
            server_cpu_s_per_gib: per_gib(usage.values().map(|it| it.cpu).sum()),
            mib_per_s: tally.bytes as f64 / MIB / tally.elapsed.as_secs_f64(),
            server_memory_peak_mib: memory as f64 / MIB,
            client_cpu_s_per_gib: per_gib(own_cpu),
            cpu_s_per_gib_by_role: roles.collect(),
        }
    }

    pub(super) fn is_too_short(&self) -> bool {
        self.server_cpu_s_per_gib * self.bytes as f64 / (1024.0 * MIB) < CPU_SECONDS_MIN
    }
}

/// A figure is `None` if no round has it, as for a ratio to no measurable time.
#[derive(Debug, Serialize)]
struct Medians {
    server_cpu_s_per_gib: Option<f64>,
    mib_per_s: Option<f64>,
    server_memory_peak_mib: Option<f64>,
    client_cpu_s_per_gib: Option<f64>,
    /// The lowest and the highest round.
    server_cpu_range: [Option<f64>; 2],
}

impl Medians {
    /// `rounds` returns the values of one figure.
    fn of(rounds: impl Fn(fn(&Sample) -> f64) -> Vec<f64>) -> Self {
        let cpu = rounds(|it| it.server_cpu_s_per_gib);
        Self {
            server_cpu_range: [f64::min, f64::max].map(|pick| cpu.iter().copied().reduce(pick)),
            server_cpu_s_per_gib: median(cpu),
            mib_per_s: median(rounds(|it| it.mib_per_s)),
            server_memory_peak_mib: median(rounds(|it| it.server_memory_peak_mib)),
            client_cpu_s_per_gib: median(rounds(|it| it.client_cpu_s_per_gib)),
        }
    }

    fn row(&self, name: String) -> Vec<String> {
        let figures = [self.mib_per_s, self.server_memory_peak_mib, self.client_cpu_s_per_gib];
        let range = self.server_cpu_range.map(maybe).join(" to ");
        [[name, maybe(self.server_cpu_s_per_gib), range], figures.map(maybe)].concat()
    }
}

#[derive(Debug, Serialize)]
struct Outcome {
    load: Load,
    side: String,
    medians: Medians,
    /// The medians of each round's ratios to the reference; `None` for the reference itself.
    ratios: Option<Medians>,
    rounds: Vec<Sample>,
}

#[derive(Debug, Serialize)]
pub(crate) struct Comparison {
    reference: String,
    results: Vec<Outcome>,
}

impl Comparison {
    /// `samples` has the rounds of each load and side. Side 0 is the reference.
    pub(super) fn new(names: &[&str], samples: &BTreeMap<(Load, usize), Vec<Sample>>) -> Self {
        let results = samples.iter().map(|(&(load, side), rounds)| {
            let pairs = || rounds.iter().zip(&samples[&(load, 0)]);
            let ratios = Medians::of(|figure| {
                let ratios = pairs().map(|(own, reference)| figure(own) / figure(reference));
                ratios.filter(|it| it.is_finite()).collect()
            });
            Outcome {
                load,
                side: names[side].to_owned(),
                medians: Medians::of(|figure| rounds.iter().map(figure).collect()),
                ratios: (side > 0).then_some(ratios),
                rounds: rounds.clone(),
            }
        });
        Self { reference: names[0].to_owned(), results: results.collect() }
    }
}

impl Figures for Comparison {
    fn heads(&self) -> Vec<&'static str> {
        vec!["median", "server CPU-s/GiB", "its range", "MiB/s", "memory MiB", "client CPU-s/GiB"]
    }

    fn rows(&self) -> Vec<Vec<String>> {
        let mut rows = Vec::new();
        for Outcome { load, side, medians, ratios, rounds } in &self.results {
            let name = format!("{}: {side}", format!("{load:?}").to_lowercase());
            rows.push(medians.row(name.clone()));
            let roles = &rounds[0].cpu_s_per_gib_by_role;
            for role in roles.keys().filter(|_| roles.len() > 1) {
                let cpu = median(rounds.iter().map(|it| it.cpu_s_per_gib_by_role[role]).collect());
                let mut row = vec![format!("  {role}"), maybe(cpu)];
                row.resize(self.heads().len(), String::new());
                rows.push(row);
            }
            rows.extend(ratios.iter().map(|it| it.row(format!("{name} over {}", self.reference))));
        }
        rows
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_few_steps_of_the_clock_are_no_measurement() {
        let sample = |bytes| Sample { bytes, server_cpu_s_per_gib: 2.0, ..Sample::default() };
        assert!(sample(4 << 20).is_too_short() && !sample(64 << 20).is_too_short());
    }

    #[test]
    fn only_figures_of_the_same_round_are_divided() {
        let sample = |server_cpu_s_per_gib| Sample { server_cpu_s_per_gib, ..Sample::default() };
        let samples = BTreeMap::from([
            ((Load::Small, 0), [1.0, 2.0, 8.0, 0.0].map(sample).to_vec()),
            ((Load::Small, 1), [3.0, 1.0, 6.0, 4.0].map(sample).to_vec()),
        ]);
        let rows = Comparison::new(&["a", "b"], &samples).rows();
        assert_eq!(rows[1][..3], ["small: b", "3.50", "1.00 to 6.00"]);
        assert_eq!(rows[2][..4], ["small: b over a", "0.75", "0.50 to 3.00", "–"]);
    }
}
