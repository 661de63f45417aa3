use askama::Template;
use axum::response::Response;
use custos_core::{
    EvidenceId, EvidenceKind,
    continuity::FindingKind,
    search::{Search, SearchFilter},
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
    is_filtered: bool,
    /// Applications about which the viewer may decide.
    waiting: usize,
    /// What has happened, and its explanation.
    problem: Option<(&'static str, String)>,
}

pub(crate) async fn show(visit: Visit) -> Result<Response, Failure> {
    let officers = Officers::read(&visit).await?;
    let result = async {
        let search = search_of(&visit.query, &officers)?;
        Ok::<_, Failure>((search.filter != SearchFilter::default(), visit.read(search).await?))
    };
    let result = result.await;
    // This is the first screen after signing in.
    let is_start = matches!(result, Ok((false, _)));
    let waiting = if is_start { grants::to_decide(&visit).await?.len() } else { 0 };
    let Visit { page, query, .. } = visit;
    let (items, total, next, is_filtered, problem) = (Vec::new(), None, None, true, None);
    let mut screen =
        SearchScreen { page, query, officers, items, total, next, is_filtered, waiting, problem };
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

fn search_of(query: &Form, officers: &Officers) -> Result<Search, Failure> {
    let mut text = phrases(&query.text("text"));
    let evidence: Option<EvidenceId> = text.iter().find_map(|it| it.parse().ok());
    text.retain(|it| it.parse::<EvidenceId>().is_err());
    let filter = SearchFilter {
        text,
        evidence,
        since: query.parse("since")?,
        until: query.parse("until")?,
        officer: query.optional("officer").map(|it| officers.number(it)),
        recorder: query.optional("recorder"),
        case: query.optional("case"),
        kind: query.parse("kind")?,
        held: query.has("held").then_some(true),
        findings: if query.has("findings") { FindingKind::ALL.to_vec() } else { Vec::new() },
        ..SearchFilter::default()
    };
    Ok(Search { filter, oldest_first: false, after: query.parse("after")?, limit: PAGE_ITEMS })
}

/// Splits a text into words, and keeps those in quotes together.
fn phrases(text: &str) -> Vec<String> {
    let parts = text.split(['"', '“', '”']).enumerate();
    let phrases = parts.flat_map(|(at, part)| match at % 2 {
        0 => part.split_whitespace().collect(),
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
            phrases("stall - \"South Gate\"\u{3000}南门 “摊 贩"),
            ["stall", "South Gate", "南门", "摊 贩"]
        );
    }
}
