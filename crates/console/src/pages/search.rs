use askama::Template;
use axum::response::Response;
use custos_core::{
    EvidenceId, EvidenceKind, Stage,
    continuity::FindingKind,
    reference::{ReferenceKind, SimilarRecord},
    search::{RefinedSearch, Refinement, Search, SearchFilter, words},
    when::Direction,
};

use super::{
    Visit, grants,
    item::{Item, Officers},
};
use crate::{
    failure::Failure,
    form::Form,
    page::{Page, render},
};

const PAGE_ITEMS: usize = 50;

#[derive(Template)]
#[template(path = "search.html")]
struct SearchScreen {
    page: Page,
    query: Form,
    officers: Officers,
    items: Vec<Item>,
    total: Option<u64>,
    next: Option<String>,
    filter: SearchFilter,
    is_filtered: bool,
    hints: Vec<Hint>,
    /// Applications about which the viewer may decide.
    waiting: usize,
    /// What has happened, and its explanation.
    problem: Option<(&'static str, String)>,
}

/// A likely reason why nothing was found.
struct Hint {
    text: String,
    /// What could be meant, each with the URL of its search.
    choices: Vec<(SimilarRecord, String)>,
}

pub(crate) async fn show(visit: Visit) -> Result<Response, Failure> {
    let officers = Officers::read(&visit).await?;
    let (mut filter, mut hints) = (SearchFilter::default(), Vec::new());
    let result = async {
        let mut search = search_of(&visit).await?;
        filter = search.filter.clone();
        let named = officers.named(&visit, &visit.query.text("officer")).await?;
        if let [only] = &named[..] {
            search.filter.officer = Some(only.id.clone());
        }
        let refined =
            RefinedSearch { search: search.clone(), refinement: refinement_of(&visit.query)? };
        let is_filtered = filter != SearchFilter::default() || !refined.refinement.is_empty();
        let found = visit.console.gateway.search(&visit.actor, refined).await?;
        if found.results.is_empty() {
            hints = hints_for(&visit, &search.filter, &named).await?;
        }
        Ok::<_, Failure>((is_filtered, found))
    };
    let result = result.await;
    // This is the first screen after signing in.
    let is_start = matches!(result, Ok((false, _)));
    let waiting = if is_start { grants::to_decide(&visit).await?.len() } else { 0 };
    let Visit { page, query, .. } = visit;
    let (items, total, next, is_filtered, problem) = (Vec::new(), None, None, true, None);
    let mut screen = SearchScreen {
        page,
        query,
        officers,
        items,
        total,
        next,
        filter,
        is_filtered,
        hints,
        waiting,
        problem,
    };
    match result {
        Ok((is_filtered, found)) => {
            screen.items = Item::of_results(found.results, &screen.officers);
            screen.next = found.next.map(|it| screen.query.with("after", &it.to_string()));
            (screen.total, screen.is_filtered) = (found.total_size, is_filtered);
        }
        // The form stays, so that the search can be corrected.
        Err(ref failure @ Failure::Error(ref error)) => {
            screen.problem = Some((failure.message(screen.page.language), error.message.clone()));
        }
        Err(failure) => return Err(failure),
    }
    Ok(render(&screen))
}

/// `named` has the officers whose name was given.
async fn hints_for(
    visit: &Visit,
    filter: &SearchFilter,
    named: &[SimilarRecord],
) -> Result<Vec<Hint>, Failure> {
    let Visit { console, page, actor, query } = visit;
    let unknown = console.gateway.unknown_references(actor, filter.references()).await?;
    let unknown = unknown.into_iter().flatten().filter(|it| !it.is_spelling()).map(|it| {
        let field = it.reference.kind.name();
        let text = match it.reference.kind {
            ReferenceKind::Officer if named.len() > 1 => {
                page.t("“{}” fits several officers.", "有多名执法人员符合“{}”。")
            }
            ReferenceKind::Officer => page
                .t("No officer has the name or number “{}”.", "没有姓名或证号为“{}”的执法人员。"),
            ReferenceKind::Case => page.t("There is no case “{}”.", "没有编号为“{}”的案件。"),
            _ => page.t("“{}” is not registered.", "“{}”尚未登记。"),
        };
        let choices = it.similar.iter().map(|it| (it.clone(), query.with(field, &it.id))).collect();
        Hint { text: text.replace("{}", &it.reference.text), choices }
    });
    let incomplete = filter.incomplete_id().map(|id| {
        let text = page.t(
            "“{}” looks like an incomplete evidence ID. Enter all its 36 characters.",
            "“{}”像是不完整的证据编号，请输入全部 36 个字符。",
        );
        Hint { text: text.replace("{}", id), choices: Vec::new() }
    });
    Ok(unknown.chain(incomplete).collect())
}

async fn search_of(Visit { console, page, actor, query }: &Visit) -> Result<Search, Failure> {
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
        officer: query.optional("officer"),
        recorder: query.optional("recorder"),
        case: query.optional("case"),
        kind: query.parse("kind")?,
        hold: query.optional("hold"),
        held: query.has("held").then_some(true),
        findings: if query.has("findings") { FindingKind::ALL.to_vec() } else { Vec::new() },
        ..SearchFilter::default()
    };
    Ok(Search { filter, oldest_first: false, after: query.parse("after")?, limit: PAGE_ITEMS })
}

fn refinement_of(query: &Form) -> Result<Refinement, Failure> {
    let mut it = Refinement::default();
    (it.stage, it.consent) = (query.parse("stage")?, query.parse("consent")?);
    (it.volume, it.media_type) = (query.optional("volume"), query.optional("media_type"));
    (it.undescribed, it.important) = (query.has("undescribed"), query.has("important"));
    Ok(it)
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
