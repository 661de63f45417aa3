//! Finds evidence by spoken words. The index names candidates, the ledger filters and sorts them, and
//! the transcripts of one page are read as the searcher. The ledger never learns the words.

use std::collections::{BTreeMap, VecDeque};

use custos_core::{
    Actor, EvidenceId, Role,
    limits::PAGE_ITEMS_MAX,
    records::{Grant, GrantState, ListPage, Record, RecordList},
    search::{AMONG_MAX, Search, SearchResult, SortKey},
};
use custos_ledger::tokens::Permission;
use custos_transcript::{Moment, Phrases};

use super::{TRANSCRIPTS_MAX, blocking, indexer::Candidates};
use crate::{Gateway, GatewayError};

/// Pages of the ledger that one request examines if the candidates are too many to name them.
const SCANNED_PAGES_MAX: usize = 10;
/// Transcripts that one request reads. A candidate can have all words, but in another order.
const READS_MAX: usize = 4 * TRANSCRIPTS_MAX;
/// Items in one question for the permission to watch.
const CHECKED_ITEMS_MAX: usize = 200;
/// The newest grants of the reader that count.
const GRANTS_MAX: u32 = 100;

/// Evidence in which all phrases of a search are spoken.
#[derive(Debug)]
pub struct SpokenResult {
    /// The evidence.
    pub result: SearchResult,
    /// At least one.
    pub moments: Vec<Moment>,
}

/// A page of a search for spoken words.
#[derive(Debug, Default)]
pub struct SpokenPage {
    /// In the order of the search.
    pub results: Vec<SpokenResult>,
    /// Start of the next page, if there can be one.
    pub next: Option<SortKey>,
    /// Some transcripts are not indexed yet, or cannot be read now.
    pub is_incomplete: bool,
}

/// A candidate, and the grant with which the reader may watch it, if one is needed.
type Watchable = (SearchResult, Option<String>);

impl Gateway {
    /// Returns the evidence that the reader may watch, and in which each phrase of the text is spoken.
    ///
    /// # Errors
    /// The search is invalid or not permitted, or the ledger does not respond.
    pub async fn search_transcripts(
        &self,
        reader: &Actor,
        mut query: Search,
    ) -> Result<SpokenPage, GatewayError> {
        query.filter.check()?;
        let phrases = Phrases::new(&std::mem::take(&mut query.filter.text))?;
        let limit = std::mem::replace(&mut query.limit, PAGE_ITEMS_MAX).clamp(1, TRANSCRIPTS_MAX);
        // This also rejects a caller who may read nothing, whether or not the words are spoken.
        let grants = self.watching_grants(reader).await?;
        let watches_own = matches!(reader.role, Role::Officer | Role::Auxiliary);
        if grants.is_empty() && !watches_own && !Permission::View.is_held_by(reader.role) {
            return Ok(SpokenPage::default());
        }
        let Candidates { mut items, is_incomplete } = self.candidates(phrases.clone()).await?;
        let mut page = SpokenPage { is_incomplete, ..SpokenPage::default() };
        let among = &mut query.filter.among;
        among.sort_unstable();
        items.retain(|it| among.is_empty() || among.binary_search(it).is_ok());
        let is_scan = items.len() > AMONG_MAX;
        if !is_scan {
            // Without candidates the ledger is still asked, so that its errors betray no match.
            *among = if items.is_empty() { vec![EvidenceId([0; 16])] } else { items.clone() };
        }
        let mut reads = 0;
        for pages in 1.. {
            let mut found = self.search(reader, query.clone()).await?;
            found.results.retain(|it| items.binary_search(&it.evidence.evidence_id).is_ok());
            for listed in found.results.chunks(CHECKED_ITEMS_MAX) {
                let mut waiting = self.watchable(reader, listed, &grants).await?;
                while !waiting.is_empty() {
                    let count = waiting.len().min(limit - page.results.len());
                    let SearchResult { evidence, captured_at, .. } = &waiting[count - 1].0;
                    let last =
                        SortKey { captured_at: *captured_at, evidence: evidence.evidence_id };
                    self.add_results(reader, waiting.drain(..count).collect(), &phrases, &mut page)
                        .await?;
                    reads += count;
                    if page.results.len() == limit || reads >= READS_MAX {
                        return Ok(SpokenPage { next: Some(last), ..page });
                    }
                }
            }
            query.after = found.next;
            // A position among named candidates would betray a match that the reader may not watch.
            if found.next.is_none() || (is_scan && pages == SCANNED_PAGES_MAX) {
                break;
            }
        }
        Ok(SpokenPage { next: query.after, ..page })
    }

    /// Returns the valid grants with which the reader may watch whole items.
    async fn watching_grants(&self, reader: &Actor) -> Result<Vec<Grant>, GatewayError> {
        let (list, prefix) = (RecordList::GrantsNewest, Some(reader.name.clone()));
        let own =
            ListPage { list, prefix, kind: None, org_unit: None, after: None, limit: GRANTS_MAX };
        let records = self.read_as(reader, own).await?.items.into_iter();
        let grants = records.filter_map(|it| match it.record {
            Record::Grant(grant) => Some(grant),
            _ => None,
        });
        let allows = |it: &Grant| {
            it.state == GrantState::Approved
                && it.valid_until.is_none_or(|end| self.now() < end)
                && it.uses < it.max_uses
                && it.range.is_none()
                && it.clip.is_none()
        };
        let allowing = grants.filter(allows).collect();
        self.without_stopped(reader, allowing).await
    }

    async fn watchable(
        &self,
        reader: &Actor,
        listed: &[SearchResult],
        grants: &[Grant],
    ) -> Result<VecDeque<Watchable>, GatewayError> {
        let ids: Vec<_> = listed.iter().map(|it| it.evidence.evidence_id).collect();
        let derivatives = self.derivatives(reader, &ids, None).await?;
        let watchable = listed.iter().zip(ids).filter_map(|(result, id)| {
            if derivatives.iter().any(|it| it.original == id && it.may_watch) {
                return Some((result.clone(), None));
            }
            let case = match result.evidence.metadata.as_ref().map(|it| &it.record) {
                Some(Record::Evidence(it)) => it.case.as_ref(),
                _ => None,
            };
            let covers = |it: &&Grant| match &it.evidence[..] {
                [] => case.is_some() && it.case.as_ref() == case,
                items => items.contains(&id),
            };
            grants.iter().find(covers).map(|it| (result.clone(), Some(it.id.clone())))
        });
        Ok(watchable.collect())
    }

    async fn add_results(
        &self,
        reader: &Actor,
        batch: Vec<Watchable>,
        phrases: &Phrases,
        page: &mut SpokenPage,
    ) -> Result<(), GatewayError> {
        let (mut by_grant, mut read) = (BTreeMap::<_, Vec<_>>::new(), BTreeMap::new());
        for (result, grant) in &batch {
            by_grant.entry(grant.clone()).or_default().push(result.evidence.evidence_id);
        }
        for (grant, items) in by_grant {
            read.extend(self.readable_transcripts(reader, &items, grant.as_deref()).await);
        }
        page.is_incomplete |= read.values().any(Option::is_none);
        let phrases = phrases.clone();
        let results = batch.into_iter().filter_map(move |(result, _)| {
            let moments = phrases.moments(&read.remove(&result.evidence.evidence_id)??);
            (!moments.is_empty()).then_some(SpokenResult { result, moments })
        });
        page.results.extend(blocking(|| Vec::from_iter(results)).await?);
        Ok(())
    }
}
