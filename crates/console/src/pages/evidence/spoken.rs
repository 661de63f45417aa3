//! The part of the search screen that lists spoken words.

use askama::Template;
use custos_core::search::Search;
use custos_gateway::{SpokenPage, SpokenResult};
use custos_transcript::Moment;

use super::item::Item;
use crate::{failure::Failure, page::Page, pages::Visit};

const PAGE_ITEMS: usize = 10;
/// Further moments of an item are folded.
const SHOWN_MOMENTS: usize = 3;

#[derive(Template)]
#[template(path = "evidence/spoken.html")]
pub(crate) struct Spoken {
    page: Page,
    results: Vec<(Item, Vec<Moment>)>,
    next: Option<String>,
    is_incomplete: bool,
}

impl Spoken {
    /// Returns `None` if the search has no words, or is on a later page of the other results.
    pub(crate) async fn find(visit: &Visit, mut wanted: Search) -> Result<Option<Self>, Failure> {
        let Visit { console, page, actor, query } = visit;
        if wanted.filter.text.is_empty() || wanted.after.is_some() {
            return Ok(None);
        }
        (wanted.after, wanted.limit) = (query.parse("spoken_after")?, PAGE_ITEMS);
        // The other results are of use without these.
        let found = console.gateway.search_transcripts(actor, wanted).await;
        let found = found.unwrap_or(SpokenPage { is_incomplete: true, ..SpokenPage::default() });
        let item = |it: SpokenResult| (Item::new(it.result.evidence, page), it.moments);
        Ok(Some(Self {
            page: page.clone(),
            results: found.results.into_iter().map(item).collect(),
            next: found.next.map(|it| query.with("spoken_after", &it.to_string())),
            is_incomplete: found.is_incomplete,
        }))
    }

    pub(crate) fn has_results(&self) -> bool {
        !self.results.is_empty()
    }
}
