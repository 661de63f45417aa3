//! The bulk export of metadata, findings and statistics as Parquet (rule R25).

mod parquet_file;
mod schema;

use std::{
    collections::{BTreeMap, HashSet},
    fs, io,
    path::{Path, PathBuf},
    pin::pin,
};

use custos_core::{
    Calendar, LogIndex, Timestamp,
    records::{AssessmentWeight, ExportRecords, Record},
    statistics::{Counts, Dimension, Figure, GetStatistics, Statistics, StatisticsFilter},
};
use futures::TryStreamExt;
use parquet::errors::ParquetError;
use serde::Serialize;

use self::{
    parquet_file::ParquetFile,
    schema::{Evidence, VERSION, Value},
};
use super::Session;
use crate::{
    error::{CliError, Result},
    output_file::OutputError,
    printable,
};

/// The content of `export.json`.
#[derive(Serialize)]
struct Manifest {
    schema_version: u32,
    #[serde(flatten)]
    filter: StatisticsFilter,
    utc_offset_minutes: i32,
    /// The entry that records the export.
    log_index: LogIndex,
    /// Size of the log when the last figures were read.
    log_size: u64,
    as_of: Timestamp,
    weights: Vec<AssessmentWeight>,
    rows: BTreeMap<&'static str, i64>,
}

/// A directory that is removed unless it has been renamed.
struct Staging(PathBuf);

impl Drop for Staging {
    fn drop(&mut self) {
        let _renamed = fs::remove_dir_all(&self.0);
    }
}

pub(super) async fn run(
    session: &Session<'_>,
    (filter, calendar): (StatisticsFilter, Calendar),
    purpose: String,
    output: &Path,
) -> Result<()> {
    let failed = |source| CliError::from(OutputError::Io { path: output.to_owned(), source });
    let Some(name) = output.file_name().filter(|_| !output.exists()) else {
        let reason = format!("{} already exists; name a new directory", output.display());
        return Err(CliError::Argument { argument: "--output", reason });
    };
    let staging = output.with_file_name(format!(".{}.{}", name.display(), std::process::id()));
    fs::create_dir(&staging).map_err(failed)?;
    let staging = Staging(staging);
    let export = ExportRecords { filter, purpose };
    let manifest = match write(session, export, calendar, &staging.0).await {
        Ok(manifest) => manifest,
        Err(Failure::Other(error)) => return Err(error),
        Err(Failure::File(error)) => return Err(failed(io::Error::other(error))),
    };
    let json = serde_json::to_string_pretty(&manifest).expect("it has only plain data");
    fs::write(staging.0.join("export.json"), json + "\n").map_err(failed)?;
    fs::rename(&staging.0, output).map_err(failed)?;
    if manifest.log_size > manifest.log_index.0 + 1 {
        session.note(
            "the store was in use meanwhile; rows and statistics can differ by what has changed",
        );
    }
    let done = format!("{}: exported; custody entry {}", output.display(), manifest.log_index);
    let files = manifest.rows.iter().map(|(name, rows)| format!("  {name}.parquet: {rows} rows"));
    session.console.print(&manifest, [printable::line(&done)].into_iter().chain(files))
}

#[derive(Debug, thiserror::Error)]
enum Failure {
    #[error(transparent)]
    File(#[from] ParquetError),
    #[error(transparent)]
    Other(#[from] CliError),
}

async fn write(
    session: &Session<'_>,
    export: ExportRecords,
    calendar: Calendar,
    dir: &Path,
) -> Result<Manifest, Failure> {
    let read = async |group_by| {
        let query = GetStatistics { filter: export.filter.clone(), group_by };
        session.client.statistics(&query).await.map_err(CliError::from)
    };
    let path = |name| dir.join(format!("{name}.parquet"));
    let mut evidence = ParquetFile::create(&path("evidence"), schema::EVIDENCE, VERSION)?;
    let mut automatic =
        ParquetFile::create(&path("automatic_findings"), schema::AUTOMATIC_FINDINGS, VERSION)?;
    let mut reviews = ParquetFile::create(&path("reviews"), schema::REVIEWS, VERSION)?;
    let mut cases = ParquetFile::create(&path("cases"), schema::CASES, VERSION)?;
    let mut recorders = ParquetFile::create(&path("recorders"), schema::RECORDERS, VERSION)?;
    let mut findings = ParquetFile::create(&path("findings"), schema::FINDINGS, VERSION)?;
    let mut statistics = ParquetFile::create(&path("statistics"), schema::STATISTICS, VERSION)?;

    let mut pages = pin!(session.client.export(&export).await.map_err(CliError::from)?);
    let expected = read(None).await?.total;
    let lists =
        [Figure::Items, Figure::Cases, Figure::ArchivesDue, Figure::Recorders, Figure::Findings];
    let bar = session
        .console
        .progress()
        .count("records", lists.iter().map(|it| expected[*it] as usize).sum());
    let (mut log_index, mut known_cases) = (LogIndex(0), HashSet::new());
    while let Some((entry, records)) = pages.try_next().await.map_err(CliError::from)? {
        log_index = entry;
        for mut row in records {
            bar.advance();
            automatic.extend(std::mem::take(&mut row.findings))?;
            reviews.extend(row.reviews.drain(..).filter_map(|it| match it.record {
                Record::Review(review) => Some((review, it.changed_at)),
                _ => None,
            }))?;
            match (row.record.record.clone(), row.evidence.take()) {
                (Record::Evidence(metadata), Some(sealed)) => {
                    evidence.extend([(Evidence { sealed, metadata }, row)])?
                }
                (Record::Case(it), _) if known_cases.insert(it.id.clone()) => {
                    cases.extend([(it, row)])?
                }
                (Record::Recorder(it), _) => recorders.extend([(it, row)])?,
                (Record::Finding(it), _) => findings.extend([(it, row)])?,
                _ => {}
            }
        }
    }
    for dimension in Dimension::ALL {
        let all = read(Some(*dimension)).await?;
        for row in &all.rows {
            statistics.extend(values(&all, Some(*dimension), &row.key, &row.counts))?;
        }
    }
    let all = read(None).await?;
    statistics.extend(values(&all, None, "", &all.total))?;
    Ok(Manifest {
        schema_version: VERSION,
        filter: export.filter.clone(),
        utc_offset_minutes: calendar.utc_offset_minutes,
        log_index,
        log_size: all.log_size,
        as_of: all.time,
        weights: all.weights,
        rows: BTreeMap::from([
            ("evidence", evidence.close()?),
            ("automatic_findings", automatic.close()?),
            ("reviews", reviews.close()?),
            ("cases", cases.close()?),
            ("recorders", recorders.close()?),
            ("findings", findings.close()?),
            ("statistics", statistics.close()?),
        ]),
    })
}

fn values(
    all: &Statistics,
    dimension: Option<Dimension>,
    key: &str,
    counts: &Counts,
) -> Vec<Value> {
    let figures = Figure::ALL.iter().map(|it| (it.name(), counts.value_by(*it, dimension)));
    let figures = figures.chain([("score", counts.score(&all.weights))]);
    figures.map(|(figure, value)| Value { dimension, key: key.to_owned(), figure, value }).collect()
}
