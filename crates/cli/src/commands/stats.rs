//! Statistics and assessments.

use std::collections::BTreeMap;

use custos_core::{
    Calendar, Period, Timestamp,
    continuity::{Finding, Length},
    records::{AssessmentWeight, Record, Revision},
    reference::{Reference, ReferenceKind},
    statistics::{
        CountedRecord, Counts, Dimension, Figure, GetStatistics, Statistics, StatisticsFilter,
        StatisticsRow, percent,
    },
};
use serde::Serialize;

use super::{Session, export, session::page_size};
use crate::{
    args::{AssessmentArgs, FilterArgs, StatsArgs, StatsCommand},
    error::{CliError, Result},
    output::OutputFormat,
    records,
    table::{self, OrDash, Row, joined, left, right},
};

/// The columns of groups, unless others are requested.
const COLUMNS: [Figure; 12] = [
    Figure::Items,
    Figure::Hours,
    Figure::UploadRate,
    Figure::AssignmentRate,
    Figure::TimelinessRate,
    Figure::ReviewRate,
    Figure::Gaps,
    Figure::MissingNotices,
    Figure::IncompleteCases,
    Figure::LateArchives,
    Figure::SilentRecorders,
    Figure::Findings,
];

pub(super) async fn run(session: &Session<'_>, args: StatsArgs) -> Result<()> {
    match args.command {
        Some(StatsCommand::Ls { figure, limit, filter: args }) => {
            list(session, &filter(session, &args).await?.0, figure, limit).await
        }
        Some(StatsCommand::Export { output, purpose, filter: args }) => {
            export::run(session, filter(session, &args).await?, purpose, &output).await
        }
        None if args.compare && args.by.is_some_and(Dimension::is_time) => {
            let reason =
                "cannot be combined with groups of time; choose a longer period".to_owned();
            Err(CliError::Argument { argument: "--compare", reason })
        }
        None => {
            let report = Report::read(session, &args.filter, args.by, args.compare).await?;
            let lines = match args.by {
                None => report.totals(&args.figures),
                Some(by) => report.groups(by, &args.figures),
            };
            report.print(session, lines, false)
        }
    }
}

pub(super) async fn assessment(session: &Session<'_>, args: AssessmentArgs) -> Result<()> {
    let by = args.by.unwrap_or(Dimension::Officer);
    let report = Report::read(session, &args.filter, Some(by), true).await?;
    report.print(session, report.assessment(by), true)
}

/// Parses a period by the calendar of the policy. Returns that and cluster time too.
pub(super) async fn period(
    session: &Session<'_>,
    text: &str,
) -> Result<(Period, Calendar, Timestamp)> {
    let (policy, clock) = tokio::try_join!(session.client.policy(), session.client.clock())?;
    let Record::Policy(policy) = policy.record else { unreachable!("the response has a policy") };
    let now = clock.estimate(Timestamp::from_millis(jiff::Timestamp::now().as_millisecond()));
    let calendar = policy.supervision.calendar();
    match calendar.parse(text, now) {
        Ok(period) => Ok((period, calendar, now)),
        Err(error) => Err(CliError::Argument { argument: "--period", reason: error.to_string() }),
    }
}

async fn filter(session: &Session<'_>, args: &FilterArgs) -> Result<(StatisticsFilter, Calendar)> {
    let (period, calendar, _) = period(session, &args.period).await?;
    let selectors = args.selectors();
    let references = selectors.iter().filter_map(|selector| {
        let kind = match selector.dimension {
            Dimension::OrgUnit => ReferenceKind::OrgUnit,
            Dimension::Officer => ReferenceKind::Officer,
            Dimension::Recorder => ReferenceKind::Recorder,
            Dimension::Station => ReferenceKind::Station,
            _ => return None,
        };
        Some(Reference::some(kind, selector.values.iter().filter(|it| !it.is_empty())))
    });
    session.warn_of_unknown(references.flatten().collect()).await;
    Ok((StatisticsFilter { period, selectors }, calendar))
}

struct Report {
    filter: StatisticsFilter,
    group_by: Option<Dimension>,
    calendar: Calendar,
    current: Statistics,
    previous: Option<Statistics>,
}

#[derive(Serialize)]
struct RowObject<'a> {
    #[serde(skip_serializing_if = "Option::is_none")]
    key: Option<&'a str>,
    title: Option<&'a str>,
    #[serde(flatten)]
    period: Period,
    #[serde(flatten)]
    current: Values,
    #[serde(skip_serializing_if = "Option::is_none")]
    previous: Option<Values>,
    #[serde(skip_serializing_if = "Option::is_none")]
    weights: Option<&'a [AssessmentWeight]>,
    #[serde(skip_serializing_if = "Option::is_none")]
    policy_revision: Option<u32>,
}

#[derive(Serialize)]
struct Values {
    figures: BTreeMap<&'static str, serde_json::Value>,
    score: Option<f64>,
}

impl Values {
    fn new(statistics: &Statistics, row: Option<&StatisticsRow>, by: Option<Dimension>) -> Self {
        let counts = row.map_or(statistics.total, |it| statistics.row(&it.key));
        let value = |figure: Figure| match counts.value_by(figure, row.and(by)) {
            Some(_) if figure != Figure::Hours && figure.sources().is_none() => {
                counts[figure].into()
            }
            other => other.into(),
        };
        let figures = Figure::ALL.iter().map(|it| (it.name(), value(*it))).collect();
        Self { figures, score: counts.score(&statistics.weights) }
    }
}

impl Report {
    async fn read(
        session: &Session<'_>,
        args: &FilterArgs,
        group_by: Option<Dimension>,
        compares: bool,
    ) -> Result<Self> {
        let (filter, calendar) = filter(session, args).await?;
        let read = async |period| {
            let filter = StatisticsFilter { period, ..filter.clone() };
            session.client.statistics(&GetStatistics { filter, group_by }).await
        };
        let current = read(filter.period).await?;
        let previous = match compares {
            true => Some(read(calendar.previous(filter.period)).await?),
            false => None,
        };
        Ok(Self { filter, group_by, calendar, current, previous })
    }

    fn print(&self, session: &Session<'_>, lines: Vec<String>, has_weights: bool) -> Result<()> {
        let Self { filter, current, .. } = self;
        let selected = filter
            .selectors
            .iter()
            .map(|it| format!("{} {}", it.dimension, it.values.join(" or ")));
        if session.console.format() == OutputFormat::Human {
            let heading =
                joined([self.calendar.name(filter.period)].into_iter().chain(selected), ", ");
            session.console.lines([crate::printable::line(&heading), String::new()])?;
            session.console.lines(lines)?;
            session.note(match current.total == Counts::default() {
                true => "no records that you may read match this period and selection",
                false => "`custos stats ls FIGURE` with the same selection lists the records behind a figure",
            });
            return Ok(());
        }
        [None].into_iter().chain(current.rows.iter().map(Some)).try_for_each(|row| {
            let is_first = has_weights && row.is_none();
            session.console.object(&RowObject {
                weights: is_first.then_some(&current.weights),
                policy_revision: is_first.then_some(current.policy_revision),
                previous: self.previous.as_ref().map(|it| Values::new(it, row, self.group_by)),
                ..object(filter, self.group_by, current, row)
            })
        })
    }

    fn totals(&self, requested: &[Figure]) -> Vec<String> {
        let applies = |it: &&Figure| self.filter.applies_to(it.population());
        let figures = if requested.is_empty() { Figure::ALL } else { requested };
        let row = |figure: &Figure| {
            let mut row =
                vec![left("FIGURE", figure), right("VALUE", shown(*figure, &self.current.total))];
            row.extend(self.previous.iter().map(|it| right("BEFORE", shown(*figure, &it.total))));
            row.push(left("FROM", sources(*figure, &self.current.total)));
            row
        };
        table::lines(figures.iter().filter(applies).map(row).collect())
    }

    fn groups(&self, by: Dimension, requested: &[Figure]) -> Vec<String> {
        let applies = |it: &&Figure| {
            by.applies_to(it.population()) && self.filter.applies_to(it.population())
        };
        let figures = match requested {
            [] => COLUMNS.iter().filter(applies).copied().collect(),
            _ => requested.to_vec(),
        };
        let row = |name: String, group_by, counts: &Counts, before: Option<Counts>| {
            let cells = figures.iter().map(|figure| {
                let shown = |counts: &Counts| figure.format(counts.value_by(*figure, group_by));
                let before = before.map(|it| format!(" ({})", shown(&it)));
                right(heading(figure), shown(counts) + &before.unwrap_or_default())
            });
            [left(heading(by), name)].into_iter().chain(cells).collect()
        };
        let previous = self.previous.as_ref();
        let rows = self.current.rows.iter();
        let rows = rows
            .map(|it| row(name(it), Some(by), &it.counts, previous.map(|all| all.row(&it.key))));
        let total = row("total".to_owned(), None, &self.current.total, previous.map(|it| it.total));
        table::lines(rows.chain([total]).collect())
    }

    fn assessment(&self, by: Dimension) -> Vec<String> {
        let Statistics { total, weights, policy_revision, rows, .. } = &self.current;
        let previous = self.previous.as_ref().expect("an assessment compares");
        let row = |AssessmentWeight { figure, weight }: &AssessmentWeight| {
            vec![
                left("FIGURE", figure),
                right("WEIGHT", weight),
                right("VALUE", shown(*figure, total)),
                right("BEFORE", shown(*figure, &previous.total)),
                left("FROM", sources(*figure, total)),
            ]
        };
        let mut lines = table::lines(weights.iter().map(row).collect());
        let score = |counts: &Counts, weights| counts.score(weights).map(percent).or_dash();
        lines.push(format!(
            "score: {} of 100 (before: {}), by policy version {policy_revision}",
            score(total, weights),
            score(&previous.total, &previous.weights)
        ));
        let mut ranked: Vec<_> =
            rows.iter().filter_map(|it| Some((it.counts.score(weights)?, it))).collect();
        ranked.sort_by(|a, b| b.0.total_cmp(&a.0));
        let row = |(value, it): (f64, &StatisticsRow)| {
            vec![
                left(heading(by), name(it)),
                right("SCORE", percent(value)),
                right("BEFORE", score(&previous.row(&it.key), &previous.weights)),
                right("ITEMS", it.counts[Figure::Items]),
                right("HOURS", shown(Figure::Hours, &it.counts)),
                right("FINDINGS", it.counts[Figure::Findings]),
            ]
        };
        lines.push(String::new());
        lines.extend(table::lines(ranked.into_iter().map(row).collect()));
        lines
    }
}

fn object<'a>(
    filter: &StatisticsFilter,
    by: Option<Dimension>,
    all: &Statistics,
    row: Option<&'a StatisticsRow>,
) -> RowObject<'a> {
    RowObject {
        key: row.map(|it| it.key.as_str()),
        title: row.and_then(|it| it.title.as_deref()),
        period: filter.period,
        current: Values::new(all, row, by),
        previous: None,
        weights: None,
        policy_revision: None,
    }
}

fn shown(figure: Figure, counts: &Counts) -> String {
    figure.format(counts.value(figure))
}

fn sources(figure: Figure, counts: &Counts) -> String {
    let parts = figure.sources().into_iter().flatten().map(|it| format!("{} {it}", counts[it]));
    parts.collect::<Vec<_>>().join(", ")
}

fn heading(name: impl ToString) -> String {
    name.to_string().to_uppercase()
}

fn name(row: &StatisticsRow) -> String {
    match (row.key.as_str(), &row.title) {
        ("", _) => "(none)".to_owned(),
        (key, Some(title)) if title != key => format!("{key} {title}"),
        (key, _) => key.to_owned(),
    }
}

pub(super) async fn volumes(session: &Session<'_>, filter: StatisticsFilter) -> Result<()> {
    let query = GetStatistics { filter, group_by: Some(Dimension::Volume) };
    let all = session.client.statistics(&query).await?;
    let rows = all.rows.iter().filter(|it| !it.key.is_empty()).collect();
    let row = |it: &&StatisticsRow| {
        let hours = right("HOURS", shown(Figure::Hours, &it.counts));
        vec![left("VOLUME", &it.key), right("ITEMS", it.counts[Figure::Items]), hours]
    };
    let pages = futures::stream::iter([Ok(rows)]);
    session
        .list(pages, None, "no volumes", row, |it| {
            object(&query.filter, query.group_by, &all, Some(it))
        })
        .await?;
    Ok(())
}

#[derive(Serialize)]
pub(super) struct CountedObject {
    time: Timestamp,
    amount: u64,
    #[serde(flatten)]
    record: Revision,
    findings: Vec<Finding>,
    missing: Vec<String>,
}

impl From<CountedRecord> for CountedObject {
    fn from(CountedRecord { time, amount, record, findings, missing, .. }: CountedRecord) -> Self {
        Self { time, amount, record, findings, missing }
    }
}

/// Lists the records behind a figure.
pub(super) async fn list(
    session: &Session<'_>,
    filter: &StatisticsFilter,
    figure: Figure,
    limit: Option<u64>,
) -> Result<()> {
    let row = |it: &CountedRecord| match &it.record.record {
        Record::Evidence(metadata) => {
            let mut row = vec![
                left("SEALED AT", it.time),
                left("EVIDENCE", &metadata.id),
                left("CASE", metadata.case.as_ref().or(metadata.volume.as_ref()).or_dash()),
                left("OFFICERS", joined(it.values(Dimension::Officer), ", ")),
            ];
            match figure.listed() {
                Figure::Hours => row.push(right("LENGTH", Length(it.amount as i64))),
                Figure::MissingSegments => row.push(right("MISSING", it.amount)),
                _ => {}
            }
            row.push(left(
                "FINDINGS",
                joined(it.findings.iter().map(|finding| finding.kind), ", "),
            ));
            row
        }
        Record::Case(_) if figure.listed() == Figure::IncompleteCases => {
            incomplete_row(&it.record, &it.missing)
        }
        other => records::row(other),
    };
    let pages = session.client.counted(filter, figure, page_size(limit));
    let if_empty = format!("no {} in this period", figure.listed());
    session.list(pages, limit, &if_empty, row, CountedObject::from).await?;
    Ok(())
}

fn incomplete_row(case: &Revision, missing: &[String]) -> Row {
    let state = left("STATE", records::state(&case.record));
    vec![left("CASE", case.record.id()), state, left("MISSING", missing.join("; "))]
}

impl CountedObject {
    pub(super) fn incomplete_row(&self) -> Row {
        incomplete_row(&self.record, &self.missing)
    }
}
