use std::collections::BTreeSet;

use askama::Template;
use axum::response::Response;
use custos_core::{
    EvidenceId, EvidenceKind, Stage,
    continuity::FindingKind,
    records::{Record, RecordKind},
    reference::{ReferenceKind, SIMILAR_MAX, SimilarRecord, fold_name},
    search::{Search, SearchFilter, SearchPage, words},
    when::Direction,
};
use custos_ledger::finding::FindRecords;
use custos_texts::text;

use super::{item::Item, spoken::Spoken};
use crate::{
    failure::{Failure, Problem},
    form::Form,
    page::{Page, render},
    pages::{Visit, cases},
    table::Table,
};

const PAGE_ITEMS: usize = 50;
/// Cases that are shown above the evidence.
const CASES_MAX: usize = 3;
/// The filters that are folded until one is used.
const RARE_FILTERS: [&str; 10] = [
    "kind",
    "stage",
    "unit",
    "volume",
    "media_type",
    "consent",
    "expires",
    "free",
    "undescribed",
    "important",
];

#[derive(Template)]
#[template(path = "evidence/search.html")]
struct SearchScreen {
    page: Page,
    query: Form,
    cases: Option<FoundCases>,
    spoken: Option<Spoken>,
    items: Vec<Item>,
    total: Option<u64>,
    next: Option<String>,
    filter: SearchFilter,
    is_filtered: bool,
    hints: Vec<Hint>,
    problem: Problem,
    has_failed: bool,
}

impl SearchScreen {
    fn has_spoken(&self) -> bool {
        self.spoken.as_ref().is_some_and(Spoken::has_results)
    }

    fn has_rare_filter(&self) -> bool {
        RARE_FILTERS.iter().any(|it| self.query.has(it))
    }

    fn expiries(&self) -> Vec<(String, String)> {
        let typed = self.query.parse("expires").ok().flatten();
        let option = |days: u16| match days {
            0 => ("0".to_owned(), self.page.t("search-has-ended").to_owned()),
            _ => (days.to_string(), text!(self.page.language, "search-ends-within", days)),
        };
        BTreeSet::from_iter([0, 30, 90].into_iter().chain(typed)).into_iter().map(option).collect()
    }
}

struct FoundCases {
    table: Table,
    total: u64,
    /// Lists all of them, if the table does not.
    url: Option<String>,
}

/// A likely reason why nothing was found.
struct Hint {
    text: String,
    /// What could be meant, each with the URL of its search.
    choices: Vec<(SimilarRecord, String)>,
}

pub(crate) async fn show(visit: Visit) -> Result<Response, Failure> {
    let (mut filter, mut spoken) = (SearchFilter::default(), None);
    let evidence = async {
        let search = search_of(&visit, &visit.query, PAGE_ITEMS).await?;
        filter = search.filter.clone();
        let is_filtered = filter != SearchFilter::default();
        let found = visit.console.gateway.search(&visit.actor, search.clone()).await?;
        spoken = Spoken::find(&visit, search).await?;
        Ok::<_, Failure>((is_filtered, found))
    };
    let (evidence, cases) = tokio::join!(evidence, found_cases(&visit));
    // The form stays, so that the search can be corrected.
    let ((evidence, problem), cases) = (visit.page.attempt(evidence)?, cases?);
    let has_failed = evidence.is_none();
    let (is_filtered, results, total, next) = match evidence {
        Some((is_filtered, it)) => (is_filtered, it.results, it.total_size, it.next),
        None => (true, Vec::new(), None, None),
    };
    let needs_hints = results.is_empty() && cases.is_none() && !has_failed;
    Ok(render(&SearchScreen {
        hints: if needs_hints { hints_for(&visit, &filter).await? } else { Vec::new() },
        items: Item::of_results(results, &visit.page),
        next: next.map(|it| visit.query.with("after", &it.to_string())),
        page: visit.page,
        query: visit.query,
        cases,
        spoken,
        total,
        filter,
        is_filtered,
        problem,
        has_failed,
    }))
}

/// Returns a page of the results for a query of this screen.
pub(crate) async fn find(visit: &Visit, query: &Form, limit: usize) -> Result<SearchPage, Failure> {
    let search = search_of(visit, query, limit).await?;
    Ok(visit.console.gateway.search(&visit.actor, search).await?)
}

/// Counts the results for a query of this screen, unless the index cannot answer now. A search for
/// findings counts up to 100.
pub(crate) async fn count(visit: &Visit, query: &str) -> Option<u64> {
    let query = Form::decode(query.as_bytes());
    let found = find(visit, &query, if query.has("findings") { 100 } else { 1 }).await.ok()?;
    Some(found.total_size.unwrap_or(found.results.len() as u64))
}

/// Returns the cases with the words, which need not have any evidence.
async fn found_cases(visit: &Visit) -> Result<Option<FoundCases>, Failure> {
    let Visit { page, query, .. } = visit;
    let text = query.optional("case").unwrap_or_else(|| query.text("text"));
    if query.has("after") || !text.contains(char::is_alphanumeric) {
        return Ok(None);
    }
    let url = format!("/cases{}", Form::decode(b"").with("text", &text));
    let wanted = FindRecords { text, limit: CASES_MAX, ..FindRecords::of(RecordKind::Case) };
    let found = Failure::unless_rejected(visit.find_records(wanted).await)?;
    Ok(found.filter(|it| it.total > 0).map(|it| FoundCases {
        url: (it.total > CASES_MAX as u64).then_some(url),
        total: it.total,
        table: cases::table(page, it.items),
    }))
}

/// Returns the certificate numbers of the officers with a name, or else with a part of it.
async fn officers_named(visit: &Visit, text: &str) -> Result<Vec<String>, Failure> {
    if !text.contains(char::is_alphabetic) {
        return Ok(Vec::new());
    }
    let all = FindRecords::of(RecordKind::Person);
    let found =
        visit.find_records(FindRecords { text: text.to_owned(), limit: SIMILAR_MAX, ..all });
    let (mut whole, mut partial) = (Vec::new(), Vec::new());
    for revision in found.await?.items {
        let Record::Person(it) = revision.record else { continue };
        let mut names = it.title.iter().chain(&it.certificate_no).chain([&it.id]);
        let is_whole = names.any(|name| fold_name(name) == fold_name(text));
        let numbers = if is_whole { &mut whole } else { &mut partial };
        numbers.extend(it.certificate_no.clone());
    }
    Ok(if whole.is_empty() { partial } else { whole })
}

async fn hints_for(visit: &Visit, filter: &SearchFilter) -> Result<Vec<Hint>, Failure> {
    let named = officers_named(visit, filter.officer.as_deref().unwrap_or_default()).await?;
    let Visit { console, page, actor, query } = visit;
    let unknown = console.gateway.unknown_references(actor, filter.references()).await?;
    let unknown = unknown.into_iter().flatten().filter(|it| !it.is_spelling()).map(|it| {
        let field = it.reference.kind.name();
        let text = match it.reference.kind {
            ReferenceKind::Officer if named.len() > 1 => "search-several-officers",
            ReferenceKind::Officer => "search-unknown-officer",
            ReferenceKind::Case => "search-unknown-case",
            _ => "search-unregistered",
        };
        let choices = it.similar.iter().map(|it| (it.clone(), query.with(field, &it.id))).collect();
        Hint { text: text!(page.language, text, typed = it.reference.text), choices }
    });
    let incomplete = filter.incomplete_id().map(|id| Hint {
        text: text!(page.language, "search-incomplete-id", typed = id),
        choices: Vec::new(),
    });
    Ok(unknown.chain(incomplete).collect())
}

async fn search_of(visit: &Visit, query: &Form, limit: usize) -> Result<Search, Failure> {
    let Visit { console, page, actor, .. } = visit;
    let named = <[String; 1]>::try_from(officers_named(visit, &query.text("officer")).await?);
    let calendar = console.policy(actor).await?.supervision.calendar();
    let time = |name| query.time(name, calendar, page.now, Direction::Past);
    let mut text = phrases(&query.text("text"));
    let evidence: Option<EvidenceId> = text.iter().find_map(|it| it.parse().ok());
    text.retain(|it| it.parse::<EvidenceId>().is_err());
    let filter = SearchFilter {
        text,
        evidence,
        since: time("since")?.map(|it| it.since),
        until: time("until")?.map(|it| it.until),
        officer: named.ok().map(|[only]| only).or(query.optional("officer")),
        org_unit: query.optional("unit"),
        recorder: query.optional("recorder"),
        case: query.optional("case"),
        kind: query.parse("kind")?,
        hold: query.optional("hold"),
        held: query.has("held").then_some(true).or(query.has("free").then_some(false)),
        findings: if query.has("findings") { FindingKind::all_general() } else { Vec::new() },
        stage: query.parse("stage")?,
        consent: query.parse("consent")?,
        volume: query.optional("volume"),
        media_type: query.optional("media_type"),
        undescribed: query.has("undescribed"),
        important: query.has("important"),
        mine: query.has("mine"),
        unassigned: query.has("unassigned"),
        expires_before: query.parse::<u16>("expires")?.map(|it| page.now.plus_days(it.into())),
        lenient: ["text", "officer", "case", "recorder"].iter().any(|it| query.has(it)),
        ..SearchFilter::default()
    };
    Ok(Search { filter, oldest_first: false, after: query.parse("after")?, limit })
}

/// Splits a text into words, and keeps those in quotes together.
fn phrases(text: &str) -> Vec<String> {
    let parts = text.split(['"', '“', '”']).enumerate();
    let phrases = parts.flat_map(|(at, part)| match at % 2 {
        0 => part.split_whitespace().flat_map(words).collect(),
        _ => vec![part.trim()],
    });
    phrases.filter(|it| it.contains(char::is_alphanumeric)).map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_in_quotes_are_one_phrase() {
        assert_eq!(
            phrases("南门，市场、东,西 1,200 “南，北”"),
            ["南门", "市场", "东", "西", "1,200", "南，北"]
        );
        assert_eq!(
            phrases("stall - \"South Gate\"\u{3000}南门 “摊 贩"),
            ["stall", "South Gate", "南门", "摊 贩"]
        );
    }
}
