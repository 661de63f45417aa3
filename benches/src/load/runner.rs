use std::fs::{self, File};
use std::time::Duration;

use anyhow::{Context, Result, anyhow};
use tokio::time::{Instant, sleep};

use super::{
    html,
    report::{Kind, LoadReport, Measured, System},
    servers::{self, Server, UsageByRole},
    timeline::{self, READING_PAUSE, Reading},
};
use crate::{
    args::{LimitArgs, LoadArgs},
    drive::{Bounds, Worker, drive},
    figures::{self, Output},
    limit::{self, Baseline},
    process_probe::ProcessProbe,
};

/// For running operations to end after the last has started.
pub(super) const GRACE: Duration = Duration::from_secs(120);
/// The name of this process among the roles of a time series.
const OWN_ROLE: &str = "load tester";

/// Runs the loads of one command, and reports each.
pub(super) struct Runner<'a> {
    args: &'a LoadArgs,
    output: Output,
    baseline: Option<Baseline>,
    reports: Vec<LoadReport>,
}

impl<'a> Runner<'a> {
    pub(super) fn new(args: &'a LoadArgs, output: Output) -> Result<Self> {
        // A wrong path is reported before the load. An earlier report stays until there are figures.
        if let Some(path) = &args.report {
            let is_new = !path.exists();
            let opened = File::options().append(true).create(true).open(path);
            let checked = opened.and_then(|_| if is_new { fs::remove_file(path) } else { Ok(()) });
            checked.with_context(|| format!("--report {}", path.display()))?;
        }
        Ok(Self { args, output, baseline: None, reports: Vec::new() })
    }

    /// Measures the machine and prints its figures. Later reports have ratios to them.
    pub(super) async fn measure_machine(&mut self) -> Result<()> {
        let (each, dir) = (Duration::from_secs(2), self.args.dir.clone());
        let baseline = limit::measure(&LimitArgs { each, dir, parts: Vec::new() }).await?;
        figures::print(&baseline, self.output)?;
        self.baseline = Some(baseline);
        Ok(())
    }

    /// Runs one load and reports it.
    ///
    /// # Errors
    /// An operation failed or did not end.
    pub(super) async fn run(
        &mut self,
        (system, servers): (System, &[Server]),
        kind: Kind,
        operations: u64,
        workers: Vec<impl Worker>,
    ) -> Result<()> {
        let bounds = Bounds { operations, start_within: self.args.start_within, grace: GRACE };
        self.report(system, kind, measure(workers, bounds, servers).await?)
    }

    /// Reports a load.
    ///
    /// # Errors
    /// An operation failed or did not end.
    pub(super) fn report(&mut self, system: System, kind: Kind, measured: Measured) -> Result<()> {
        // The floors of the baseline include the codec, so they say nothing about S3.
        let baseline = self.baseline.as_ref().filter(|_| system == System::Custos);
        let mut report = LoadReport::new(system, kind, self.args.profile, &measured, baseline);
        report.compare_with_custos(&self.reports);
        figures::print(&report, self.output)?;
        let Measured { tally, .. } = measured;
        let (failed, unfinished) = (report.failed, report.unfinished);
        self.reports.push(report);
        self.write_html()?;
        match tally.errors.into_iter().next() {
            Some(error) => Err(error.context(format!("{failed} operations failed; the first"))),
            None if unfinished > 0 => Err(anyhow!(
                "{unfinished} operations still ran {GRACE:?} after the last could start"
            )),
            None => Ok(()),
        }
    }

    fn write_html(&self) -> Result<()> {
        self.args.report.as_ref().map_or(Ok(()), |path| html::write(path, &self.reports))
    }
}

/// Drives the workers, and reads the processor time of the servers meanwhile.
pub(super) async fn measure(
    workers: Vec<impl Worker>,
    bounds: Bounds,
    servers: &[Server],
) -> Result<Measured> {
    let clients = workers.len();
    let (own_before, before) = (ProcessProbe::own().cpu()?, servers::usage(servers)?);
    let start = Instant::now();
    let read = || {
        let usage = servers::usage(servers).unwrap_or_default();
        let cpu = usage.into_iter().map(|(role, usage)| (role, usage.cpu));
        let own = ProcessProbe::own().cpu().ok().map(|cpu| (OWN_ROLE.to_owned(), cpu));
        Reading { at: start.elapsed(), cpu: cpu.chain(own).collect() }
    };
    // An interval only has its end, so the first one must start at zero.
    let mut readings = vec![Reading { at: Duration::ZERO, ..read() }];
    let mut driving = std::pin::pin!(drive(workers, bounds));
    let tally = loop {
        tokio::select! {
            tally = &mut driving => break tally,
            () = sleep(READING_PAUSE) => readings.push(read()),
        }
    };
    readings.push(read());
    let own_cpu = ProcessProbe::own().cpu()?.saturating_sub(own_before);
    // If a server has ended, the sum of the others would be misleading.
    let usage = servers::usage_since(servers, &before).unwrap_or_else(|error| {
        eprintln!("note: there are no figures of the servers: {error:#}");
        UsageByRole::new()
    });
    let timed = tally.operations.iter().map(|(end, operation)| (*end - start, *operation));
    let intervals = timeline::intervals(&readings, &timed.collect::<Vec<_>>());
    Ok(Measured { clients, tally, own_cpu, usage, intervals })
}
