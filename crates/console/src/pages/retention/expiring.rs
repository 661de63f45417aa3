//! The evidence of the viewer's unit whose retention has ended or ends soon, and that nothing else keeps.

use askama::Template;
use axum::{Router, response::Response, routing::get};
use custos_core::{
    Role,
    records::{ExtendRetention, Record, RecordKind, RecordName, RetentionStatus},
    search::{Search, SearchPage},
    when::Direction,
};
use custos_ledger::{GetRetentionStatus, tokens::Permission};
use custos_wire::WireError;
use futures::future::try_join_all;

use super::dispositions::{self, check_upgraded, warn_of_open_cases};
use crate::{
    Console,
    failure::Failure,
    page::{Page, render},
    pages::{Visit, evidence::item::Item, grants, submission::Submission},
    table::{Button, Cell, Table},
};

const SOON_DAYS: u32 = 30;
const PAGE_ITEMS: usize = 25;

pub(crate) fn routes() -> Router<Console> {
    Router::new().route("/expiring", get(show).post(extend))
}

#[derive(Template)]
#[template(path = "retention/expiring.html")]
struct ExpiringScreen {
    page: Page,
    expired: Vec<Item>,
    expired_count: u64,
    open_cases: Option<String>,
    /// Finds all expired items on the screen of the search.
    search: String,
    more_expired: Option<String>,
    proposals: Option<Table>,
    coming: Table,
    coming_count: u64,
}

/// Returns the search for both lists together.
async fn search_for_all(visit: &Visit) -> Result<Search, Failure> {
    let person = RecordName { kind: RecordKind::Person, id: visit.actor.name.clone() };
    let mut all = Search::default();
    all.filter.org_unit = match visit.read(person).await?.map(|it| it.record) {
        // An auditor decides for the whole agency.
        Some(Record::Person(it)) if it.role != Role::Auditor => Some(it.org_unit),
        _ => None,
    };
    all.filter.held = Some(false);
    (all.oldest_first, all.limit) = (true, PAGE_ITEMS);
    all.filter.expires_before = Some(visit.page.now.plus_days(SOON_DAYS));
    Ok(all)
}

/// Counts the items of this screen, exactly up to `limit`. There are none during an upgrade.
pub(crate) async fn count(visit: &Visit, limit: usize) -> Result<u64, Failure> {
    if visit.console.gateway.settings().await?.is_none() {
        return Ok(0);
    }
    let mut all = search_for_all(visit).await?;
    all.limit = limit;
    Ok(find(visit, all).await?.total_size.unwrap_or_default())
}

/// The index also counts items that a step of the clock or an earlier policy keeps longer, and the
/// results leave them out. So a list that fits on one page is counted by its results.
async fn find(visit: &Visit, query: Search) -> Result<SearchPage, Failure> {
    let is_first = query.after.is_none();
    let mut found: SearchPage = visit.read(query).await?;
    if is_first && found.next.is_none() {
        found.total_size = u64::try_from(found.results.len()).ok();
    }
    Ok(found)
}

async fn show(visit: Visit) -> Result<Response, Failure> {
    check_upgraded(&visit).await?;
    let mut coming = search_for_all(&visit).await?;
    let mut search = form_urlencoded::Serializer::new(String::new())
        .extend_pairs(coming.filter.org_unit.iter().map(|it| ("unit", it)))
        .finish();
    search += "&expires=0&free=1";
    let mut expired = coming.clone();
    expired.filter.expires_before = Some(visit.page.now);
    expired.after = visit.query.parse("expired_after")?;
    coming.filter.expires_since = Some(visit.page.now);
    coming.after = visit.query.parse("after")?;
    let (expired, coming) = tokio::try_join!(find(&visit, expired), find(&visit, coming))?;
    let statuses = statuses(&visit, &expired).await?;
    let mut items = Item::of_results(expired.results, &visit.page);
    for (item, status) in items.iter_mut().zip(statuses) {
        item.expired_at = Some(status.retain_until);
    }
    let cases = items.iter().filter_map(|it| it.case().map(ToOwned::to_owned)).collect();
    Ok(render(&ExpiringScreen {
        open_cases: warn_of_open_cases(&visit, cases).await?,
        proposals: dispositions::own(&visit).await,
        coming_count: coming.total_size.unwrap_or_default(),
        coming: table(&visit, coming).await?,
        expired_count: expired.total_size.unwrap_or_default(),
        more_expired: expired.next.map(|it| visit.query.with("expired_after", &it.to_string())),
        expired: items,
        search,
        page: visit.page,
    }))
}

async fn statuses(visit: &Visit, found: &SearchPage) -> Result<Vec<RetentionStatus>, Failure> {
    let ids = Vec::from_iter(found.results.iter().map(|it| it.evidence.evidence_id));
    try_join_all(ids.into_iter().map(|id| visit.read(GetRetentionStatus(id)))).await
}

async fn table(visit: &Visit, found: SearchPage) -> Result<Table, Failure> {
    let page = &visit.page;
    let statuses = statuses(visit, &found).await?;
    let rows = found.results.iter().zip(statuses).map(|(result, status)| {
        let name = grants::name_of(page, &result.evidence);
        let cells = [
            Cell::text(&name)
                .link(format!("/evidence/{}", status.evidence))
                .note(grants::facts_of(page, &result.evidence)),
            Cell::at(status.retain_until),
        ];
        let extend = Button::opens("extend", page.t("expiring-keep-longer"))
            .with("evidence", status.evidence)
            .with("summary", name)
            .with("until", status.retain_until.plus_days(365));
        (cells, Vec::from_iter(page.may(Permission::Extend).then_some(extend)))
    });
    Ok(Table::new(page, [page.t("common-evidence"), page.t("expiring-expires")], rows)
        .if_empty(page.t("expiring-nothing-expires-within-30-days"))
        .more(found.next.map(|it| visit.query.with("after", &it.to_string()) + "#coming")))
}

async fn extend(sent: Submission) -> Result<Response, Failure> {
    let Submission { visit, form } = &sent;
    let calendar = visit.console.policy(&visit.actor).await?.supervision.calendar();
    let until = form.time("until", calendar, visit.page.now, Direction::Future)?;
    let until = until.ok_or_else(|| WireError::invalid("until", "is required"))?.until;
    let (evidence, reason) = (form.required("evidence")?, form.text("reason"));
    sent.save(ExtendRetention { evidence, until, reason }).await
}
