//! Sorts the matches of a search, and reads one page of them from the ledger.

use std::collections::{BinaryHeap, HashMap};

use custos_core::{
    EvidenceId, Timestamp,
    continuity::Finding,
    search::{Search, SearchPage, SearchResult, SortKey},
};
use custos_ledger::{
    KvRead,
    catalogue::{Item, PAGE_BYTES_MAX, Reader, approximate_bytes, page_items},
    feed,
};
use fixedbitset::FixedBitSet;
use tantivy::Result;

use crate::{
    condition::Condition,
    conflicts::Conflict,
    document::Number,
    view::{Part, View, count},
};

/// Matches beyond a page that a search for findings examines. The reader may not see the findings
/// of some, which must not show as a short page.
const HIDDEN_MATCHES_MAX: usize = 2000;

/// Findings of one result, for each kind of conflict.
const CONFLICTS_MAX: usize = 8;

/// A sort key whose ascending order is the requested one.
type Rank = (i64, u128);

/// `kv` must be the state that the view reflects.
pub(crate) fn page(
    kv: &impl KvRead,
    reader: &Reader<'_>,
    search: &Search,
    view: &View,
    condition: &Condition,
) -> Result<SearchPage> {
    let matches = &view.items(condition)?;
    let mut readable = HashMap::new();
    let mut may_read =
        |id| *readable.entry(id).or_insert_with(|| reader.evidence(kv, id).is_some());
    let (limit, kinds) = (page_items(search.limit), &search.filter.findings);
    let wants_all = kinds.is_empty();
    let is_sought = |it: &Finding| kinds.contains(&it.kind) || kinds.contains(&it.kind.general());
    // The index does not know a retention that was extended by a policy that no longer applies.
    let expires = |id| {
        let end = || Item::load(kv, id).map(|it| it.retention(kv)[1]);
        search.filter.expires_before.is_none_or(|time| end().is_some_and(|it| it < time))
    };
    let wanted = limit
        + if wants_all && search.filter.expires_before.is_none() { 1 } else { HIDDEN_MATCHES_MAX };
    let first = first_matches(search, matches, wanted);
    let (mut results, mut bytes, mut last, mut has_more) =
        (Vec::new(), 0, None, first.len() == wanted);
    for (_, part, doc) in first {
        let part = matches[part].0;
        let captured_at = Timestamp::from_millis(part.number(Number::First, doc));
        let key = SortKey { captured_at, evidence: part.evidence_id(doc) };
        // The ledger checks again, so that a wrong index cannot disclose evidence.
        let evidence = reader.evidence(kv, key.evidence);
        let findings = findings(kv, view, (part, doc), &mut may_read)?;
        let is_wanted = wants_all || findings.iter().any(is_sought);
        if let Some(mut evidence) = evidence.filter(|it| is_wanted && expires(it.evidence_id)) {
            if results.len() == limit || bytes >= PAGE_BYTES_MAX {
                let key = |it: &SearchResult| SortKey {
                    captured_at: it.captured_at,
                    evidence: it.evidence.evidence_id,
                };
                (has_more, last) = (true, results.last().map(key));
                break;
            }
            if search.filter.undescribed
                && let Some(item) = Item::load(kv, key.evidence)
            {
                evidence.missing_fields =
                    item.missing_basics(kv).into_iter().map(Into::into).collect();
            }
            bytes += approximate_bytes(&evidence)
                + findings.iter().map(|it| it.text.len() + 100).sum::<usize>();
            results.push(SearchResult { evidence, captured_at, findings });
        }
        last = Some(key);
    }
    Ok(SearchPage {
        results,
        next: last.filter(|_| has_more),
        total_size: wants_all.then(|| count(matches)),
        log_size: feed::log_size(kv),
    })
}

/// Returns the findings of a document that involve only evidence that the reader may read.
fn findings(
    kv: &impl KvRead,
    view: &View,
    (part, doc): (&Part, usize),
    mut may_read: impl FnMut(EvidenceId) -> bool,
) -> Result<Vec<Finding>> {
    let mut found = part.findings(doc)?;
    found.retain(|it| it.previous.is_none_or(&mut may_read));
    found.extend(conflicts(kv, view, (part, doc), may_read)?);
    Ok(found)
}

/// Returns the conflicts of a document with evidence that the reader may read.
pub(crate) fn conflicts(
    kv: &impl KvRead,
    view: &View,
    (part, doc): (&Part, usize),
    mut may_read: impl FnMut(EvidenceId) -> bool,
) -> Result<Vec<Finding>> {
    let mut found = Vec::new();
    for conflict in Conflict::ALL {
        if conflict.is_in(part.number(Number::Conflicts, doc))
            && let Some(item) = Item::load(kv, part.evidence_id(doc))
        {
            let others = conflict.candidates(view, &item, |it| part.number(it, doc))?.into_iter();
            let others =
                others.filter(|(id, _)| may_read(*id)).filter_map(|(id, _)| Item::load(kv, id));
            found.extend(others.filter_map(|it| conflict.check(&item, &it)).take(CONFLICTS_MAX));
        }
    }
    Ok(found)
}

/// Returns rank, part and document of the first matches after the start of the page, in order.
fn first_matches(
    search: &Search,
    matches: &[(&Part, FixedBitSet)],
    wanted: usize,
) -> Vec<(Rank, usize, usize)> {
    // Inverting all bits reverses the order.
    let (time_mask, id_mask) = if search.oldest_first { (0, 0) } else { (!0, !0) };
    let rank_of = |id: EvidenceId| u128::from_be_bytes(id.0) ^ id_mask;
    let after =
        search.after.map(|it| (it.captured_at.as_millis() ^ time_mask, rank_of(it.evidence)));
    let mut best: BinaryHeap<(Rank, usize, usize)> = BinaryHeap::new();
    let (earliest, mut latest) = (after.map_or(i64::MIN, |it| it.0), i64::MAX);
    for (number, (part, docs)) in matches.iter().enumerate() {
        let consider = |doc| {
            let time = part.number(Number::First, doc) ^ time_mask;
            if time < earliest || time > latest {
                return;
            }
            let rank = (time, rank_of(part.evidence_id(doc)));
            if Some(rank) > after {
                best.push((rank, number, doc));
            }
            if best.len() > wanted
                && let Some(((time, _), ..)) = best.pop()
            {
                latest = time;
            }
        };
        // Documents are roughly in order of capture, so this rejects most of them early.
        match search.oldest_first {
            true => docs.ones().for_each(consider),
            false => docs.ones().rev().for_each(consider),
        }
    }
    best.into_sorted_vec()
}
