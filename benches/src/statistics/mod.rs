//! Generates a year of an agency, and measures its statistics, a sample and the export through the
//! public API of a `custosd dev`.

mod year;

use std::{
    fs,
    time::{Instant, SystemTime},
};

use anyhow::{Result, ensure};
use custos_core::{
    CalendarUnit, Period, Timestamp,
    records::{CreateSample, RecordsPolicy, SampleGroup},
    statistics::{Dimension, Figure, GetStatistics, StatisticsFilter},
};
use fastrand::Rng;
use futures::TryStreamExt;
use serde::Serialize;

use crate::{
    args::StatisticsArgs,
    custosd,
    figures::{self, Figures, Output, maybe},
    search::{connect, custos, custos_as, wait_for_index},
    temp_dir,
};

/// Each query is repeated, and the median reported.
const ROUNDS: usize = 3;

#[derive(Serialize)]
struct Report {
    command: &'static str,
    build: &'static str,
    officers: u64,
    items: u64,
    cases: u64,
    milliseconds: Vec<(String, f64)>,
}

/// The command `statistics`.
pub(crate) async fn run(args: &StatisticsArgs, output: Output) -> Result<()> {
    let temp_dir = temp_dir(&args.dir)?;
    let (dir, random) = (temp_dir.path(), Rng::new());
    eprintln!("seed {}", random.get_seed());
    let data = std::path::absolute(args.generate.clone().unwrap_or(dir.join("data")))?;
    ensure!(!data.exists(), "{} exists; name a new directory", data.display());
    let log = dir.join("custosd.log");
    let start = |days_ahead: &'static str| {
        let data = &data;
        custosd::start(&log, move |command| {
            command
                .args(["dev", "--listen=127.0.0.1:0", "--days-ahead", days_ahead, "--data"])
                .arg(data);
        })
    };
    let server = start("0").await?;
    // The generated records have no shards.
    custos_as(dir, &data.join("client.toml").to_string_lossy(), &["repair", "pause"]).await?;
    server.stop().await?;
    let first_day =
        Timestamp::from_millis(SystemTime::UNIX_EPOCH.elapsed()?.as_millis().try_into()?);
    let expected = year::fill(&data.join("ledger"), first_day, args, random).await?;
    if args.generate.is_some() {
        eprintln!("generated {} items that are not secret", expected[Figure::Items]);
        return Ok(());
    }

    let server = start("365").await?;
    custos(
        dir,
        &[
            "person",
            "add",
            "audit",
            "--role=auditor",
            "--unit",
            year::AGENCY,
            "--clearance=privacy",
            "--out=audit.toml",
        ],
    )
    .await?;
    let auditor = connect(&dir.join("audit.toml"))?;
    wait_for_index(&auditor).await?;
    let calendar = RecordsPolicy::standard().supervision.calendar();
    let [first, last] =
        [first_day, first_day.plus_days(365)].map(|it| calendar.around(CalendarUnit::Day, it));
    let year = Period { since: first.since, until: last.until };
    let month = Period { since: first_day.plus_days(150), until: first_day.plus_days(181) };
    let filter = |period| StatisticsFilter { period, selectors: Vec::new() };
    let total =
        auditor.statistics(&GetStatistics { filter: filter(year), group_by: None }).await?.total;
    for figure in Figure::COUNTS.iter().take_while(|it| **it != Figure::Reviewed) {
        let (counted, generated) = (total[*figure], expected[*figure]);
        ensure!(counted == generated, "{figure}: counted {counted}, generated {generated}");
    }

    let mut milliseconds = Vec::new();
    for (name, period) in [("month", month), ("year", year)] {
        for by in [Dimension::OrgUnit, Dimension::Officer, Dimension::Day] {
            let query = GetStatistics { filter: filter(period), group_by: Some(by) };
            let time = median(ROUNDS, async || Ok(auditor.statistics(&query).await?)).await?;
            milliseconds.push((format!("{name} by {by}"), time));
        }
    }
    let page = async || Ok(auditor.counted(&filter(year), Figure::Gaps, 100).try_next().await?);
    milliseconds.push(("first page of the gaps of a year".to_owned(), median(ROUNDS, page).await?));
    let sample = CreateSample {
        org_unit: year::AGENCY.to_owned(),
        since: month.since,
        until: Some(month.until),
        per: SampleGroup::Officer,
        percent: None,
        count: Some(1),
    };
    let draw = async || Ok(auditor.execute(sample.clone()).await?);
    milliseconds.push(("sample of a month".to_owned(), median(1, draw).await?));
    let export = std::path::absolute(args.export.clone().unwrap_or(dir.join("export")))?;
    let (period, path) = (calendar.name(year), export.display().to_string());
    let arguments = ["stats", "export", "--purpose=benchmark", "--period", &period, "-o", &path];
    let run = async || custos_as(dir, "audit.toml", &arguments).await;
    milliseconds.push(("export of a year".to_owned(), median(1, run).await?));
    if args.export.is_some() {
        fs::write(
            export.join("log.jsonl"),
            custos_as(dir, "audit.toml", &["log", "show", "--json"]).await?,
        )?;
    }
    server.stop().await?;
    let report = Report {
        command: "statistics",
        build: figures::build_name(),
        officers: args.officers,
        items: total[Figure::Items],
        cases: total[Figure::Cases],
        milliseconds,
    };
    Ok(figures::print(&report, output)?)
}

/// Returns the median time of some runs in milliseconds.
async fn median<T>(rounds: usize, work: impl AsyncFn() -> Result<T>) -> Result<f64> {
    let mut times = Vec::new();
    for _ in 0..rounds {
        let started = Instant::now();
        work().await?;
        times.push(started.elapsed());
    }
    times.sort_unstable();
    Ok(times[rounds / 2].as_secs_f64() * 1000.0)
}

impl Figures for Report {
    fn heads(&self) -> Vec<&'static str> {
        vec!["what", "count", "ms"]
    }

    fn rows(&self) -> Vec<Vec<String>> {
        let counts = [("officers", self.officers), ("items", self.items), ("cases", self.cases)];
        let counts = counts.map(|(name, it)| vec![name.to_owned(), it.to_string(), maybe(None)]);
        let times = self
            .milliseconds
            .iter()
            .map(|(name, it)| vec![name.clone(), maybe(None), maybe(Some(*it))]);
        counts.into_iter().chain(times).collect()
    }
}
