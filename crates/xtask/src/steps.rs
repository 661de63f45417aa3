use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};

use crate::{console, skipped};

/// Runs named steps and measures their duration.
#[derive(Default)]
pub(crate) struct Steps {
    rows: Vec<String>,
}

impl Steps {
    /// Runs `work`. Whether it fails or not, then prints its steps and what was skipped.
    ///
    /// # Errors
    /// The error of `work`.
    pub(crate) fn summarized(work: impl FnOnce(&mut Self) -> Result<()>) -> Result<()> {
        let (mut steps, started) = (Self::default(), Instant::now());
        let outcome = work(&mut steps);
        console::heading("time");
        console::say(&steps.rows.join("\n"));
        console::say(&row("total", started.elapsed()));
        if outcome.is_err() {
            skipped::add("any steps that are not in the table: an earlier step has failed".into());
        }
        skipped::print();
        outcome
    }

    /// Runs a step.
    ///
    /// # Errors
    /// The error of the step, with its name.
    pub(crate) fn step<T>(&mut self, name: &str, work: impl FnOnce() -> Result<T>) -> Result<T> {
        console::heading(name);
        let started = Instant::now();
        let outcome = work();
        self.rows
            .push(row(name, started.elapsed()) + if outcome.is_ok() { "" } else { ": FAILED" });
        outcome.with_context(|| format!("step `{name}`"))
    }

    /// Runs two sequences of steps at the same time, each to its end.
    ///
    /// # Errors
    /// The error of `main`, or else that of `side`, which is also printed as soon as it occurs.
    pub(crate) fn together(
        &mut self,
        main: impl FnOnce(&mut Self) -> Result<()>,
        side: impl FnOnce(&mut Self) -> Result<()> + Send,
    ) -> Result<()> {
        let mut others = Self::default();
        let outcome = thread::scope(|scope| {
            let report = |error: &anyhow::Error| console::failure(&format!("{error:#}"));
            let others = &mut others;
            let side = scope.spawn(move || side(others).inspect_err(report));
            main(self).and(side.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
        });
        self.rows.extend(others.rows.into_iter().map(|row| row + " (meanwhile)"));
        outcome
    }
}

fn row(name: &str, took: Duration) -> String {
    format!("{:>7.1} s  {name}", took.as_secs_f64())
}

#[cfg(test)]
mod tests {
    use anyhow::ensure;

    use super::*;

    #[test]
    fn a_failure_in_either_of_two_sequences_fails_both_and_is_marked() {
        for failing in ["main", "side"] {
            let run = |steps: &mut Steps, name| {
                steps.step(name, || {
                    ensure!(name != failing);
                    Ok(())
                })
            };
            let mut steps = Steps::default();
            let error = steps.together(|it| run(it, "main"), |it| run(it, "side")).unwrap_err();
            assert_eq!(error.to_string(), format!("step `{failing}`"));
            let marked: Vec<_> = steps.rows.iter().map(|row| row.contains("FAILED")).collect();
            assert_eq!(marked, [failing == "main", failing == "side"]);
        }
    }
}
