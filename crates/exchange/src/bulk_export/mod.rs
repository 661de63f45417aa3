//! The bulk export of metadata, findings and statistics as Parquet (rule R25).

mod parquet_file;
mod schema;

use std::{
    collections::{BTreeMap, HashSet},
    io::{self, Write},
};

use async_trait::async_trait;
use custos_core::{
    Calendar, LogIndex, Timestamp,
    records::{AssessmentWeight, ExportRecords, Record},
    statistics::{
        CountedRecord, Counts, Dimension, Figure, GetStatistics, Statistics, StatisticsFilter,
    },
};
use futures::{TryStreamExt, stream::BoxStream};
use parquet::errors::ParquetError;
use serde::Serialize;

use self::{
    parquet_file::ParquetFile,
    schema::{Evidence, VERSION, Value},
};

/// Pages of records, each with the entry of the custody log that records the export.
pub type Pages<'a, E> = BoxStream<'a, Result<(LogIndex, Vec<CountedRecord>), E>>;

/// The statistics of a cluster, as the person who exports may read them.
#[async_trait]
pub trait Source: Sync {
    /// Why a call failed.
    type Error: Send;

    /// Returns figures in total and for each group.
    async fn statistics(&self, query: GetStatistics) -> Result<Statistics, Self::Error>;

    /// Records the export in the custody log, and streams all records that the figures count.
    async fn export<'a>(
        &'a self,
        export: &'a ExportRecords,
    ) -> Result<Pages<'a, Self::Error>, Self::Error>;
}

/// The content of `export.json`.
#[derive(Debug, Serialize)]
pub struct Manifest {
    /// Rises when a column is removed or changes its meaning.
    pub schema_version: u32,
    /// What was selected.
    #[serde(flatten)]
    pub filter: StatisticsFilter,
    /// The time zone in which days start.
    pub utc_offset_minutes: i32,
    /// The entry that records the export.
    pub log_index: LogIndex,
    /// Size of the log when the last figures were read.
    pub log_size: u64,
    /// Time of the cluster at that moment.
    pub as_of: Timestamp,
    /// The weights of the score.
    pub weights: Vec<AssessmentWeight>,
    /// Number of rows, by table.
    pub rows: BTreeMap<&'static str, i64>,
}

impl Manifest {
    /// Returns whether the log grew during the export, so that rows and statistics can differ.
    pub fn was_in_use(&self) -> bool {
        self.log_size > self.log_index.0 + 1
    }
}

/// Why an export is incomplete.
#[derive(Debug, thiserror::Error)]
pub enum ExportError<E> {
    /// A call to the cluster failed.
    #[error(transparent)]
    Source(E),
    /// A table cannot be written.
    #[error(transparent)]
    Parquet(#[from] ParquetError),
    /// The manifest cannot be written.
    #[error(transparent)]
    Io(#[from] io::Error),
}

/// Writes the tables side by side, and then `export.json`. `create` opens a file by its name.
/// `progress` is called for each record, with the expected number of all records.
pub async fn write<S: Source, W: Write + Send>(
    source: &S,
    export: &ExportRecords,
    calendar: Calendar,
    mut create: impl FnMut(&str) -> io::Result<W>,
    mut progress: impl FnMut(usize),
) -> Result<Manifest, ExportError<S::Error>> {
    let read = |group_by| async move {
        let query = GetStatistics { filter: export.filter.clone(), group_by };
        source.statistics(query).await.map_err(ExportError::Source)
    };
    let mut file = |name| create(&format!("{name}.parquet")).map_err(ParquetError::from);
    let mut evidence = ParquetFile::create(file("evidence")?, schema::EVIDENCE, VERSION)?;
    let mut automatic =
        ParquetFile::create(file("automatic_findings")?, schema::AUTOMATIC_FINDINGS, VERSION)?;
    let mut reviews = ParquetFile::create(file("reviews")?, schema::REVIEWS, VERSION)?;
    let mut cases = ParquetFile::create(file("cases")?, schema::CASES, VERSION)?;
    let mut recorders = ParquetFile::create(file("recorders")?, schema::RECORDERS, VERSION)?;
    let mut findings = ParquetFile::create(file("findings")?, schema::FINDINGS, VERSION)?;
    let mut statistics = ParquetFile::create(file("statistics")?, schema::STATISTICS, VERSION)?;

    let mut pages = source.export(export).await.map_err(ExportError::Source)?;
    let expected = read(None).await?.total;
    let lists =
        [Figure::Items, Figure::Cases, Figure::ArchivesDue, Figure::Recorders, Figure::Findings];
    let expected = lists.iter().map(|it| expected[*it] as usize).sum();
    let (mut log_index, mut known_cases) = (LogIndex(0), HashSet::new());
    while let Some((entry, records)) = pages.try_next().await.map_err(ExportError::Source)? {
        log_index = entry;
        for mut row in records {
            progress(expected);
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
    let manifest = Manifest {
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
    };
    let json = serde_json::to_string_pretty(&manifest).expect("it has only plain data") + "\n";
    let mut file = create("export.json")?;
    file.write_all(json.as_bytes()).and_then(|()| file.flush())?;
    Ok(manifest)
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
