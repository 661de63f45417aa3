//! Figures, the records behind them, and the assessment.

use askama::Template;
use axum::{
    http::StatusCode,
    response::{IntoResponse, Response},
};
use custos_core::{
    Calendar, CalendarUnit, Period, RejectionCode, Timestamp,
    records::{OrgUnit, Record, RecordKind},
    reference::{Reference, ReferenceKind, SimilarRecord, fold},
    statistics::{
        CountedRecord, Counts, Dimension, Figure, GetStatistics, ListCounted, Selector, Statistics,
        StatisticsFilter, StatisticsRow, percent,
    },
};
use custos_wire::WireError;

use crate::{
    failure::{Failure, Problem},
    form::Form,
    page::{Page, render},
    pages::{Visit, case_url, evidence::item::Item},
};

const PAGE_ITEMS: usize = 100;
/// Rows of a table of groups. Each has a dozen links.
const PAGE_GROUPS: usize = 300;
/// Longer periods are plotted by month.
const PLOTTED_DAYS_MAX: i64 = 93;
const BARS_MAX: usize = 120;
const PERIODS: [(&str, &str); 6] = [
    ("this-month", "statistics-this-month"),
    ("last-month", "reviews-last-month"),
    ("this-quarter", "statistics-this-quarter"),
    ("last-quarter", "reviews-last-quarter"),
    ("this-year", "statistics-this-year"),
    ("last-year", "statistics-last-year"),
];
const HEADLINE: [Figure; 5] = [
    Figure::Hours,
    Figure::UploadRate,
    Figure::AssignmentRate,
    Figure::TimelinessRate,
    Figure::ReviewRate,
];
const PLOTTED: [Figure; 3] = [Figure::Hours, Figure::LateUploads, Figure::Gaps];
const COLUMNS: [Figure; 11] = [
    Figure::Items,
    Figure::Hours,
    Figure::UploadRate,
    Figure::AssignmentRate,
    Figure::TimelinessRate,
    Figure::ReviewRate,
    Figure::Gaps,
    Figure::MissingNotices,
    Figure::IncompleteCases,
    Figure::SilentRecorders,
    Figure::Findings,
];

/// What the query of a page selects.
struct Selection {
    filter: StatisticsFilter,
    calendar: Calendar,
    units: Vec<OrgUnit>,
}

/// Most officers of a selection that can be given by name, because each name is a search.
const NAMES_MAX: usize = 16;

/// A number that opens the records behind it.
struct Number {
    text: String,
    url: String,
}

impl Number {
    fn new(query: &str, figure: Figure, counts: &Counts) -> Self {
        let url = format!("/statistics/records{query}&figure={figure}");
        Self { text: figure.format(counts.value(figure)), url }
    }
}

/// Returns the rows that a table shows, and the link to the following ones.
fn page_of<'a, T>(
    visit: &Visit,
    by: Dimension,
    rows: &'a [T],
) -> Result<(&'a [T], Option<String>), Failure> {
    let field = if by == Dimension::Officer { "from_officer" } else { "from" };
    // A link to another period keeps the position, which can be beyond its rows.
    let from = visit.query.parse::<usize>(field)?.filter(|it| *it < rows.len()).unwrap_or(0);
    let end = rows.len().min(from + PAGE_GROUPS);
    let next = format!("{}#by-{by}", visit.query.with(field, &end.to_string()));
    Ok((&rows[from..end], (end < rows.len()).then_some(next)))
}

impl Selection {
    async fn of(visit: &Visit) -> Result<Self, Failure> {
        let policy = visit.console.policy(&visit.actor).await?;
        let calendar = policy.supervision.calendar();
        let text = visit.query.optional("period").unwrap_or("this-month".to_owned());
        let period = calendar
            .parse(&text, visit.page.now)
            .map_err(|error| WireError::invalid("period", error))?;
        let mut selectors = Vec::new();
        for dimension in Dimension::ALL {
            // A field lists alternatives; several fields must all match.
            for field in visit.query.all(dimension.name()) {
                selectors.push(selector(*dimension, field));
            }
        }
        let mut filter = StatisticsFilter { period, selectors };
        filter.check().map_err(WireError::from)?;
        let of_officers =
            filter.selectors.iter_mut().filter(|it| it.dimension == Dimension::Officer);
        let values: Vec<_> = of_officers.flat_map(|it| &mut it.values).collect();
        for value in values.into_iter().take(NAMES_MAX) {
            match &officers_named(visit, value).await?[..] {
                [] => {}
                [only] => value.clone_from(&only.id),
                _ => {
                    return Err(Failure::said("officer", "statistics-several-officers"));
                }
            }
        }
        Ok(Self { filter, calendar, units: units(visit).await? })
    }

    async fn read(
        &self,
        visit: &Visit,
        filter: &StatisticsFilter,
        group_by: Option<Dimension>,
    ) -> Result<Statistics, Failure> {
        Ok(*visit.read(GetStatistics { filter: filter.clone(), group_by }).await?)
    }

    /// Returns the totals of the period before, and the groups of this one.
    async fn read_with_previous(
        &self,
        visit: &Visit,
        by: Dimension,
    ) -> Result<(Statistics, Statistics), Failure> {
        let now = self.read(visit, &self.filter, Some(by)).await?;
        Ok((self.read(visit, &self.previous(), None).await?, now))
    }

    fn previous(&self) -> StatisticsFilter {
        StatisticsFilter {
            period: self.calendar.previous(self.filter.period),
            ..self.filter.clone()
        }
    }

    fn period(&self) -> String {
        self.calendar.name(self.filter.period)
    }

    /// Returns the first and the last day, with the time zone.
    fn days(&self) -> String {
        let Period { since, until } = self.filter.period;
        let [first, last] = [since, Timestamp::from_millis(until.as_millis() - 1)]
            .map(|it| self.calendar.label(CalendarUnit::Day, it));
        format!("{first} – {last} (UTC{:+})", f64::from(self.calendar.utc_offset_minutes) / 60.0)
    }

    fn previous_period(&self) -> String {
        self.calendar.name(self.previous().period)
    }

    fn field(&self, dimension: Dimension) -> String {
        self.filter
            .selectors
            .iter()
            .find(|it| it.dimension == dimension)
            .map(field)
            .unwrap_or_default()
    }

    fn describe(&self, page: &Page) -> String {
        let selected = self.filter.selectors.iter().map(|it| describe(page, it));
        let agencies =
            self.units.iter().filter(|it| it.parent.is_none()).map(|it| it.title.clone());
        let agencies = agencies.filter(|_| self.field(Dimension::OrgUnit).is_empty());
        agencies.chain(selected).chain([self.period()]).collect::<Vec<_>>().join(" · ")
    }

    fn url(&self, path: &str, filter: &StatisticsFilter) -> String {
        let mut query = form_urlencoded::Serializer::new(String::new());
        query.append_pair("period", &self.calendar.name(filter.period));
        query.extend_pairs(filter.selectors.iter().map(|it| (it.dimension.name(), field(it))));
        format!("{path}?{}", query.finish())
    }

    fn number(&self, filter: &StatisticsFilter, figure: Figure, counts: &Counts) -> Number {
        Number::new(&self.url("", filter), figure, counts)
    }

    fn line(&self, figure: Figure, now: &Counts, before: &Counts) -> Line {
        let sources = figure.sources().into_iter().flatten();
        Line {
            figure,
            value: self.number(&self.filter, figure, now),
            before: self.number(&self.previous(), figure, before),
            sources: sources.map(|it| (it, self.number(&self.filter, it, now))).collect(),
        }
    }

    fn group(
        &self,
        page: &Page,
        by: Dimension,
        row: &StatisticsRow,
        all: &Statistics,
        columns: &[Figure],
    ) -> Group {
        let mut filter = self.filter.of_row(by, &row.key, self.calendar);
        filter.selectors.dedup();
        let (score, query) = (row.counts.score(&all.weights), self.url("", &filter));
        Group {
            name: row.title.clone().unwrap_or_else(|| key_name(page, by, &row.key)),
            key: row
                .title
                .as_ref()
                .filter(|it| **it != row.key && by != Dimension::OrgUnit)
                .map(|_| row.key.clone()),
            url: format!("/statistics{query}"),
            numbers: columns.iter().map(|it| Number::new(&query, *it, &row.counts)).collect(),
            score: Number { text: score_text(score), url: format!("/assessment{query}") },
        }
    }
}

/// Returns the officers whose name has the text, and none if it is a certificate number.
async fn officers_named(visit: &Visit, text: &str) -> Result<Vec<SimilarRecord>, Failure> {
    if !text.contains(char::is_alphabetic) {
        return Ok(Vec::new());
    }
    let references = vec![Reference { kind: ReferenceKind::Officer, text: text.to_owned() }];
    let unknown = visit.console.gateway.unknown_references(&visit.actor, references).await?;
    let similar = unknown.into_iter().flatten().flat_map(|it| it.similar);
    Ok(similar.filter(|it| !fold(text).starts_with(&fold(&it.id))).collect())
}

fn selector(dimension: Dimension, field: &str) -> Selector {
    let value = |text: &str| match text.trim() {
        "-" => String::new(),
        text => text.to_owned(),
    };
    Selector { dimension, values: field.split('|').map(value).collect() }
}

fn describe(page: &Page, Selector { dimension, values }: &Selector) -> String {
    let names = Vec::from_iter(values.iter().map(|it| key_name(page, *dimension, it)));
    format!("{} {}", page.name(dimension), names.join(" / "))
}

fn field(selector: &Selector) -> String {
    let values = selector.values.iter().map(|it| if it.is_empty() { "-" } else { it });
    values.collect::<Vec<_>>().join("|")
}

fn key_name(page: &Page, dimension: Dimension, key: &str) -> String {
    match dimension {
        _ if key.is_empty() => page.t("statistics-none").to_owned(),
        Dimension::CaseType | Dimension::CaseState | Dimension::Stage => page.name(key),
        Dimension::Officer => page.officers(&[key.to_owned()]),
        Dimension::OrgUnit => page.unit(key),
        Dimension::Volume => page.volume(key),
        _ => key.to_owned(),
    }
}

fn score_text(score: Option<f64>) -> String {
    score.map_or("–".to_owned(), percent)
}

/// A figure with its value in the period before, and the counts of a rate.
struct Line {
    figure: Figure,
    value: Number,
    before: Number,
    sources: Vec<(Figure, Number)>,
}

struct Group {
    name: String,
    key: Option<String>,
    url: String,
    numbers: Vec<Number>,
    score: Number,
}

struct Plot {
    figure: Figure,
    highest: Number,
    bars: Vec<Bar>,
}

struct Bar {
    label: String,
    number: Number,
    /// From 0 to 100.
    height: f64,
}

/// It shows what was typed, also if that selects nothing.
#[derive(Template)]
#[template(path = "supervision/statistics_form.html")]
struct SelectionForm<'a> {
    page: Page,
    query: &'a Form,
    period: String,
    by: Dimension,
    problem: Problem,
}

impl<'a> SelectionForm<'a> {
    fn new(Visit { page, query, .. }: &'a Visit, problem: Problem) -> Self {
        let usual = if query.has("unit") { Dimension::Officer } else { Dimension::OrgUnit };
        let by = Dimension::from_name(&query.text("by")).unwrap_or(usual);
        Self { page: page.clone(), query, period: query.text("period"), by, problem }
    }

    /// Returns the selectors that have no field, with their values and labels.
    fn others(&self) -> Vec<(Dimension, &str, String)> {
        let of = |&dimension: &Dimension| {
            let has_field = matches!(dimension, Dimension::OrgUnit | Dimension::Officer);
            let values = self.query.all(dimension.name()).skip(usize::from(has_field));
            values.map(move |it| (dimension, it, describe(&self.page, &selector(dimension, it))))
        };
        Dimension::ALL.iter().flat_map(of).collect()
    }

    fn periods(&self) -> Vec<(&'static str, String)> {
        let link = |(name, id)| (self.page.t(id), self.query.with("period", name));
        PERIODS.map(link).into()
    }
}

#[derive(Template)]
#[template(path = "supervision/statistics_rejected.html")]
struct RejectedScreen<'a> {
    page: Page,
    form: SelectionForm<'a>,
}

#[derive(Template)]
#[template(path = "supervision/statistics.html")]
struct StatisticsScreen<'a> {
    page: Page,
    form: SelectionForm<'a>,
    selection: Selection,
    by: Dimension,
    headline: Vec<Line>,
    plots: Vec<Plot>,
    columns: Vec<Figure>,
    groups: Vec<Group>,
    more_groups: Option<String>,
    rates: Vec<Line>,
    counts: Vec<Line>,
}

pub(crate) async fn show(visit: Visit) -> Result<Response, Failure> {
    let (screen, problem) = visit.page.attempt(figures(&visit).await)?;
    Ok(screen.unwrap_or_else(|| {
        let form = SelectionForm::new(&visit, problem);
        (StatusCode::BAD_REQUEST, render(&RejectedScreen { page: visit.page.clone(), form }))
            .into_response()
    }))
}

async fn figures(visit: &Visit) -> Result<Response, Failure> {
    let selection = Selection::of(visit).await?;
    let Selection { filter, calendar, .. } = &selection;
    let form = SelectionForm {
        period: selection.period(),
        ..SelectionForm::new(visit, Problem::default())
    };
    let by = visit.query.parse("by")?.unwrap_or(form.by);
    let days = (filter.period.until.as_millis() - filter.period.since.as_millis()) / 86_400_000;
    let (step, unit) = match days <= PLOTTED_DAYS_MAX {
        true => (Dimension::Day, CalendarUnit::Day),
        false => (Dimension::Month, CalendarUnit::Month),
    };
    // Only two at once, because a ledger member runs only a few at a time.
    let (now, before_and_over_time) = tokio::join!(
        selection.read(visit, filter, Some(by)),
        selection.read_with_previous(visit, step)
    );
    let (now, (before, over_time)) = (now?, before_and_over_time?);
    let steps =
        std::iter::successors(Some(calendar.around(unit, filter.period.since)), |last: &Period| {
            (last.until < filter.period.until).then(|| calendar.around(unit, last.until))
        });
    let labels: Vec<_> = steps.take(BARS_MAX).map(|it| calendar.label(unit, it.since)).collect();
    let plot = |figure: &Figure| {
        let number = |label: &String| {
            selection.number(&filter.of_row(step, label, *calendar), *figure, &over_time.row(label))
        };
        let amount = |label: &String| over_time.row(label)[*figure];
        let highest = labels.iter().max_by_key(|it| amount(it)).expect("a period has a day");
        let bar = |label: &String| Bar {
            label: label.clone(),
            number: number(label),
            height: 100.0 * amount(label) as f64 / amount(highest).max(1) as f64,
        };
        Plot { figure: *figure, highest: number(highest), bars: labels.iter().map(bar).collect() }
    };
    let applies = |it: &&Figure| filter.applies_to(it.population());
    let lines = |all: &[Figure]| {
        all.iter()
            .filter(|it| filter.applies_to(it.population()))
            .map(|it| selection.line(*it, &now.total, &before.total))
            .collect()
    };
    let columns: Vec<_> = COLUMNS
        .iter()
        .filter(applies)
        .filter(|it| by.applies_to(it.population()))
        .copied()
        .collect();
    let (rows, more_groups) = page_of(visit, by, &now.rows)?;
    Ok(render(&StatisticsScreen {
        more_groups,
        by,
        headline: lines(&HEADLINE),
        plots: PLOTTED.iter().filter(|_| labels.len() > 1).map(plot).collect(),
        groups: rows
            .iter()
            .map(|it| selection.group(&visit.page, by, it, &now, &columns))
            .collect(),
        columns,
        rates: lines(Figure::RATES),
        counts: lines(Figure::COUNTS),
        page: visit.page.clone(),
        form,
        selection,
    }))
}

pub(crate) async fn units(visit: &Visit) -> Result<Vec<OrgUnit>, Failure> {
    let units = visit.all(RecordKind::OrgUnit, None).await?.items.into_iter();
    let units = units.filter_map(|it| match it.record {
        Record::OrgUnit(unit) => Some(unit),
        _ => None,
    });
    Ok(units.collect())
}

#[derive(Template)]
#[template(path = "supervision/assessment.html")]
struct AssessmentScreen {
    page: Page,
    selection: Selection,
    score: String,
    before: Number,
    lines: Vec<(Line, u32)>,
    counts: Vec<Line>,
    columns: Vec<Figure>,
    rankings: Vec<(Dimension, Vec<Group>, Option<String>)>,
    has_too_many_officers: bool,
    policy_revision: u32,
    time: Timestamp,
    log_size: u64,
}

pub(crate) async fn assessment(visit: Visit) -> Result<Response, Failure> {
    let selection = Selection::of(&visit).await?;
    let (by_unit, by_officer) = tokio::join!(
        selection.read_with_previous(&visit, Dimension::OrgUnit),
        selection.read(&visit, &selection.filter, Some(Dimension::Officer))
    );
    let (before, now) = by_unit?;
    let by_officer = match by_officer {
        Err(failure) if failure.is(RejectionCode::LimitExceeded) => None,
        found => Some(found?),
    };
    let line = |figure: Figure| selection.line(figure, &now.total, &before.total);
    let columns: Vec<_> = now.weights.iter().map(|it| it.figure).collect();
    let is_of_officer = !selection.field(Dimension::Officer).is_empty();
    let mut rankings = Vec::new();
    for (by, all) in [(Dimension::OrgUnit, Some(&now)), (Dimension::Officer, by_officer.as_ref())] {
        let Some(all) = all.filter(|it| it.rows.len() > 1 && !is_of_officer) else { continue };
        let mut ranked: Vec<_> =
            all.rows.iter().map(|it| (it.counts.score(&all.weights).unwrap_or(-1.0), it)).collect();
        ranked.sort_by(|a, b| b.0.total_cmp(&a.0));
        let (rows, more) = page_of(&visit, by, &ranked)?;
        let groups = rows.iter().map(|it| selection.group(&visit.page, by, it.1, all, &columns));
        rankings.push((by, Vec::from_iter(groups), more));
    }
    let others = [
        Figure::Hours,
        Figure::ReviewRate,
        Figure::MissingNotices,
        Figure::RecorderUse,
        Figure::MissingNotes,
    ];
    Ok(render(&AssessmentScreen {
        score: score_text(now.total.score(&now.weights)),
        before: Number {
            text: score_text(before.total.score(&before.weights)),
            url: selection.url("/assessment", &selection.previous()),
        },
        lines: now.weights.iter().map(|it| (line(it.figure), it.weight)).collect(),
        counts: others.into_iter().filter(|it| !columns.contains(it)).map(line).collect(),
        rankings,
        has_too_many_officers: by_officer.is_none(),
        columns,
        policy_revision: now.policy_revision,
        time: now.time,
        log_size: now.log_size,
        page: visit.page,
        selection,
    }))
}

#[derive(Template)]
#[template(path = "supervision/counted.html")]
struct RecordsScreen {
    page: Page,
    selection: Selection,
    figure: Figure,
    line: Line,
    items: Vec<Item>,
    rows: Vec<RecordRow>,
    next: Option<String>,
}

/// A case, recorder or finding.
struct RecordRow {
    id: String,
    url: Option<String>,
    title: String,
    officers: String,
    state: Vec<String>,
}

pub(crate) async fn records(visit: Visit) -> Result<Response, Failure> {
    let (selection, figure) = (Selection::of(&visit).await?, visit.query.required("figure")?);
    let (filter, after) = (selection.filter.clone(), visit.query.optional("after"));
    let total = selection.read(&visit, &filter, None).await?.total;
    let found = visit.read(ListCounted { filter, figure, after, limit: PAGE_ITEMS }).await?;
    let (mut items, mut rows, page) = (Vec::new(), Vec::new(), &visit.page);
    for counted in found.records {
        let officers = page.officers(counted.values(Dimension::Officer));
        let CountedRecord { record, evidence, findings, missing_items, .. } = counted;
        if let Some(mut evidence) = evidence {
            evidence.metadata = Some(record);
            items.push(Item { findings, officers, ..Item::new(evidence, &visit.page) });
            continue;
        }
        let id = record.record.id().to_owned();
        let (url, title, state) = match record.record {
            Record::Case(it) => {
                let missing = Vec::from_iter(
                    missing_items
                        .iter()
                        .map(|item| format!("{} · {}", page.name(item.stage), page.missing(item))),
                );
                (Some(case_url(&id)), it.title, [vec![page.name(it.state)], missing].concat())
            }
            Record::Finding(it) => {
                let state = super::findings::state(page, &it).to_owned();
                (Some(format!("/findings/{id}")), Some(it.opened.reason), vec![state])
            }
            Record::Recorder(it) => {
                (None, it.model, Vec::from_iter(it.issued_to.map(|it| page.person(it))))
            }
            _ => (None, None, Vec::new()),
        };
        rows.push(RecordRow { id, url, title: title.unwrap_or_default(), officers, state });
    }
    Ok(render(&RecordsScreen {
        next: found.next.map(|it| visit.query.with("after", &it)),
        line: selection.line(figure, &total, &total),
        page: visit.page,
        selection,
        figure,
        items,
        rows,
    }))
}

/// Says in one line what a figure counts. `docs/reference/statistics.md` is exact.
fn meaning(page: &Page, figure: &Figure) -> &'static str {
    page.t(&format!("figure-meaning-{figure}"))
}

#[cfg(test)]
mod tests {
    use custos_texts::Language;

    use super::*;

    #[test]
    fn each_figure_has_its_meaning() {
        for figure in Figure::ALL {
            let id = format!("figure-meaning-{figure}");
            assert!(Language::all().all(|language| language.has(&id)), "{id}");
        }
    }
}
