//! One grant with its evidence and its downloads. A large selection is split into several grants,
//! which this screen shows together.

use askama::Template;
use axum::{Router, extract::Path, response::Response, routing::get};
use custos_core::{
    EvidenceId, EvidenceSummary,
    records::{Grant, GrantScope, GrantState, Record, RecordKind},
};
use custos_ledger::ListEvidence;
use custos_verify::package::ITEMS_MAX;
use data_encoding::HEXLOWER;
use futures::future::try_join_all;

use super::{
    GrantRow, copies,
    package_contents::{self, Contents},
};
use crate::{
    Console,
    failure::Failure,
    page::{Page, render},
    pages::{Visit, grants},
};

/// Most grants of one package.
const GRANTS_MAX: usize = 100;
const PAGE_ITEMS: usize = 100;
/// Applications with one purpose belong to one selection if they were made within this time.
const TOGETHER_MS_MAX: u64 = 60_000;

pub(crate) fn routes() -> Router<Console> {
    Router::new()
        .route("/grants/{ids}", get(show))
        .merge(copies::routes())
        .merge(package_contents::routes())
}

#[derive(Template)]
#[template(path = "grants/grant.html")]
struct GrantScreen {
    page: Page,
    /// As in the path: `G1+G2`.
    ids: String,
    rows: Vec<GrantRow>,
    /// The same for all approved grants of the selection, if it has more.
    together: Option<String>,
    items: Vec<EvidenceSummary>,
    contents: Contents,
    next: Option<String>,
    /// Count and bytes, if this page has all items.
    total: Option<(usize, u64)>,
    /// Of the key file. Present if the viewer can download.
    fingerprint: Option<String>,
}

impl GrantScreen {
    fn waits_for_copy(&self) -> bool {
        let GrantRow { grant, may_decide, .. } = &self.rows[0];
        grant.state == GrantState::Pending && grant.scope != GrantScope::View && !may_decide
    }
}

/// Reads the grants of a list such as `G1+G2`. There is at least one.
pub(crate) async fn named(visit: &Visit, ids: &str) -> Result<Vec<Grant>, Failure> {
    let mut grants: Vec<Grant> = Vec::new();
    for id in ids.split('+') {
        let found = visit.console.gateway.record(&visit.actor, RecordKind::Grant, id).await?;
        let Record::Grant(grant) = found.record else { return Err(Failure::not_found()) };
        if grants.len() == GRANTS_MAX || !grants.iter().all(|it| can_share_package(it, &grant)) {
            return Err(Failure::said("grants", "grant-separate-packages"));
        }
        grants.push(grant);
    }
    Ok(grants)
}

fn can_share_package(one: &Grant, other: &Grant) -> bool {
    let is_of_items = |it: &Grant| it.case.is_none() && it.clip.is_none() && it.range.is_none();
    is_of_items(one) && is_of_items(other) && one.id != other.id && one.purpose == other.purpose
}

/// Lists the viewer's grants that were applied for together with `first`, as far as a package has room.
async fn together_with(visit: &Visit, first: &Grant) -> Result<Vec<String>, Failure> {
    let (mut ids, mut count) = (vec![first.id.clone()], first.evidence.len());
    for it in grants::usable(visit).await?.into_iter().rev() {
        if can_share_package(first, &it)
            && it.applied.at.as_millis().abs_diff(first.applied.at.as_millis()) <= TOGETHER_MS_MAX
            && it.scope >= GrantScope::Copy
            && count + it.evidence.len() <= ITEMS_MAX
        {
            count += it.evidence.len();
            ids.push(it.id);
        }
    }
    Ok(ids)
}

async fn show(Path(ids): Path<String>, visit: Visit) -> Result<Response, Failure> {
    let (named, after) = (named(&visit, &ids).await?, visit.query.parse("after")?);
    let (items, next) = items_of(&visit, &named, after).await?;
    let is_whole = after.or(next).is_none() && named[0].clip.is_none();
    let contents = Contents::read(&visit, &named).await?;
    let packed = Vec::from_iter(items.iter().filter(|it| contents.has(&it.evidence_id)));
    let total = is_whole.then(|| (packed.len(), packed.iter().map(|it| it.size).sum()));
    let rows = grants::rows(&visit, named).await?;
    let (mut fingerprint, mut together) = (None, None);
    if rows.iter().all(|it| it.may_copy) {
        fingerprint = Some(HEXLOWER.encode(&copies::current_keys(&visit).await?.hash()));
        let all = together_with(&visit, &rows[0].grant).await?;
        together = (all.len() > rows.len()).then(|| all.join("+"));
    }
    let (page, next) = (visit.page, next.map(|id| format!("?after={id}")));
    Ok(render(&GrantScreen {
        page,
        ids,
        rows,
        together,
        items,
        contents,
        next,
        total,
        fingerprint,
    }))
}

/// Returns a page of the evidence that the viewer may read, and where the next one starts.
async fn items_of(
    visit: &Visit,
    grants: &[Grant],
    after: Option<EvidenceId>,
) -> Result<(Vec<EvidenceSummary>, Option<EvidenceId>), Failure> {
    if let case @ Some(_) = grants[0].case.clone() {
        let page =
            visit.read(ListEvidence { after, limit: PAGE_ITEMS, case, recording: None }).await;
        let page = Failure::unless_rejected(page)?;
        return Ok(page.map(|it| (it.items, it.resume_after)).unwrap_or_default());
    }
    let mut ids: Vec<_> = grants.iter().flat_map(|it| it.evidence.clone()).collect();
    ids.retain(|id| Some(*id) > after);
    ids.sort_unstable();
    ids.dedup();
    let next = (ids.len() > PAGE_ITEMS).then(|| ids[PAGE_ITEMS - 1]);
    let found = ids.into_iter().take(PAGE_ITEMS).map(|id| grants::shown(visit, Some(id)));
    Ok((try_join_all(found).await?.into_iter().flatten().collect(), next))
}
