//! Dispositions: their list, the way of one from its proposal to the destruction, and its certificate.

use askama::Template;
use axum::{Router, extract::Path, response::Response, routing::get};
use custos_core::{
    Timestamp,
    records::{
        CaseState, DestructionRecord, Disposition, DispositionState, ListPage, Record, RecordKind,
        RecordList, Revision,
    },
};
use custos_ledger::{
    finding::FindRecords,
    proofs::{DisposedItem, DisposedItems, GetDisposedItems},
    tokens::Permission,
};
use custos_texts::text;

use crate::{
    Console,
    failure::Failure,
    page::{Page, render},
    pages::{Visit, list},
    table::{Button, Cell, Table, Tone},
    wording::WITHHELD,
};

/// The ledger checks the clearance for each of up to 256 items of a disposition.
const PAGE_ITEMS: u32 = 15;
const OWN_MAX: u32 = 3;
const OWN_DAYS: u32 = 30;

pub(crate) fn routes() -> Router<Console> {
    Router::new()
        .route("/dispositions", get(show_list))
        .route("/dispositions/{id}", get(show))
        .route("/dispositions/{id}/certificate", get(certificate))
}

#[derive(Template)]
#[template(path = "retention/dispositions.html")]
struct ListScreen {
    page: Page,
    table: Table,
}

#[derive(Template)]
#[template(path = "retention/disposition.html")]
struct DispositionScreen {
    page: Page,
    it: Disposition,
    disposed: DisposedItems,
    open_cases: Option<String>,
    repetition: Option<String>,
    may_approve: bool,
    may_cancel: bool,
    grace_days: u32,
}

#[derive(Template)]
#[template(path = "retention/certificate.html")]
struct Certificate<'a> {
    page: Page,
    it: &'a Disposition,
    agency: String,
    cases: Vec<&'a str>,
    items: Vec<(&'a DisposedItem, &'a DestructionRecord)>,
    withheld: u64,
    bytes: u64,
    destroyed_at: Timestamp,
    backups_until: Timestamp,
}

fn state_of(page: &Page, it: &Disposition) -> &'static str {
    match it.state {
        DispositionState::Proposed => page.t("disposition-waits-for-approval"),
        DispositionState::Approved => page.t("disposition-in-its-grace-period"),
        DispositionState::Executing => page.t("disposition-being-destroyed"),
        DispositionState::Done if it.destroyed.is_empty() => {
            page.t("disposition-nothing-destroyed")
        }
        DispositionState::Done => page.t("disposition-done"),
        DispositionState::Cancelled => page.t("disposition-cancelled"),
    }
}

fn has_certificate(it: &Disposition) -> bool {
    it.state == DispositionState::Done && !it.destroyed.is_empty()
}

/// The ledger replaces the reasons in a record that is classified above its reader.
pub(crate) fn reason<'a>(page: &Page, text: &'a str) -> &'a str {
    if text == WITHHELD { page.t("reason-withheld") } else { text }
}

impl Page {
    /// Says what follows the approvals.
    pub(crate) fn grace_period(&self, days: &u32) -> String {
        text!(self.language, "disposition-grace-explained", days)
    }
}

/// A retention can end while its case goes on. All who decide on the destruction must know that.
pub(crate) async fn warn_of_open_cases(
    visit: &Visit,
    mut ids: Vec<String>,
) -> Result<Option<String>, Failure> {
    ids.sort_unstable();
    ids.dedup();
    if ids.is_empty() {
        return Ok(None);
    }
    let found =
        visit.find_records(FindRecords { ids, ..FindRecords::of(RecordKind::Case) }).await?;
    let open = Vec::from_iter(found.items.into_iter().filter_map(|it| match it.record {
        Record::Case(case) if case.state == CaseState::Open => Some(case.id),
        _ => None,
    }));
    let cases = visit.page.list(open);
    Ok((!cases.is_empty()).then(|| text!(visit.page.language, "disposition-open-cases", cases)))
}

/// Tells the approvers if one of the proposer's last dispositions had some of these items, and was cancelled.
pub(crate) async fn warn_of_repetition(
    visit: &Visit,
    it: &Disposition,
) -> Result<Option<String>, Failure> {
    if it.state != DispositionState::Proposed {
        return Ok(None);
    }
    let (kind, prefix) = (Some(RecordKind::Disposition), Some(it.proposed.actor.clone()));
    let (page, after) = (&visit.page, it.id.strip_prefix('D').map(str::to_owned));
    let query = ListPage { kind, prefix, after, ..list(RecordList::GrantsNewest, OWN_MAX) };
    Ok(visit.read(query).await?.items.into_iter().find_map(|found| {
        let Record::Disposition(earlier) = found.record else { return None };
        let by = earlier
            .cancelled
            .filter(|_| earlier.evidence.iter().any(|id| it.evidence.contains(id)))?;
        let (person, reason) = (page.person(&by.actor), reason(page, &by.reason));
        let earlier = format!("{} · {person} · {reason}", earlier.id);
        Some(text!(page.language, "disposition-cancelled-earlier", earlier))
    }))
}

async fn show_list(visit: Visit) -> Result<Response, Failure> {
    check_upgraded(&visit).await?;
    let (kind, after) = (Some(RecordKind::Disposition), visit.query.optional("after"));
    let found =
        visit.read(ListPage { kind, after, ..list(RecordList::GrantsNewest, PAGE_ITEMS) }).await?;
    let table = table(&visit.page, &found.items)
        .if_empty(visit.page.t("disposition-none-proposed"))
        .more(found.next.map(|it| visit.query.with("after", &it)));
    Ok(render(&ListScreen { page: visit.page, table }))
}

/// Returns the viewer's last proposals that have changed lately, so that the viewer learns how they end.
pub(crate) async fn own(visit: &Visit) -> Option<Table> {
    visit.require(Permission::Propose).ok()?;
    check_upgraded(visit).await.ok()?;
    let (kind, prefix) = (Some(RecordKind::Disposition), Some(visit.actor.name.clone()));
    let query = ListPage { kind, prefix, ..list(RecordList::GrantsNewest, OWN_MAX) };
    let mut found = visit.read(query).await.ok()?.items;
    found.retain(|it| it.changed_at.plus_days(OWN_DAYS) > visit.page.now);
    (!found.is_empty()).then(|| table(&visit.page, &found))
}

fn table(page: &Page, dispositions: &[Revision]) -> Table {
    let rows = dispositions.iter().filter_map(|revision| {
        let Record::Disposition(it) = &revision.record else { return None };
        let url = format!("/dispositions/{}", it.id);
        let tone = if has_certificate(it) { Tone::Good } else { Tone::Plain };
        let kept = (!it.excluded.is_empty())
            .then(|| text!(page.language, "disposition-kept-count", count = it.excluded.len()));
        let cancelled = it
            .cancelled
            .as_ref()
            .map(|by| format!("{} · {}", page.person(&by.actor), reason(page, &by.reason)));
        let cells = [
            Cell::text(format!("{} · {}", it.id, reason(page, &it.proposed.reason))).link(&url),
            Cell::text(it.evidence.len()).note(kept.unwrap_or_default()),
            Cell::text(page.person(&it.proposed.actor))
                .note(it.org_unit.as_ref().map(|it| page.unit(it)).unwrap_or_default()),
            Cell::at(it.proposed.at),
            Cell::tag(tone, state_of(page, it)).note(cancelled.unwrap_or_default()),
        ];
        let button = Button::link(format!("{url}/certificate"), page.t("disposition-certificate"));
        Some((cells, Vec::from_iter(has_certificate(it).then_some(button))))
    });
    let headings = [
        page.t("disposition-disposition"),
        page.t("disposition-items"),
        page.t("disposition-proposed-by"),
        page.t("disposition-proposed"),
        page.t("common-state"),
    ];
    Table::new(page, headings, rows)
}

/// Older members of the ledger do not know the queries of these screens.
pub(crate) async fn check_upgraded(visit: &Visit) -> Result<(), Failure> {
    let refusal = Failure::said("", "disposition-upgrading");
    visit.console.gateway.settings().await?.map(drop).ok_or(refusal)
}

async fn read(visit: &Visit, id: String) -> Result<(Disposition, DisposedItems), Failure> {
    check_upgraded(visit).await?;
    let found = visit.console.gateway.record(&visit.actor, RecordKind::Disposition, &id).await?;
    let Record::Disposition(it) = found.record else { return Err(Failure::not_found()) };
    Ok((it, visit.read(GetDisposedItems { disposition: id }).await?))
}

async fn show(Path(id): Path<String>, visit: Visit) -> Result<Response, Failure> {
    let (it, disposed) = read(&visit, id).await?;
    let permissions = visit.permissions_in(it.org_unit.clone()).await?;
    let may_approve = permissions.has(Permission::Approve)
        && it.state == DispositionState::Proposed
        && it.proposed.actor != visit.actor.name
        && it.approvals.iter().all(|it| it.role != visit.actor.role)
        && disposed.withheld == 0;
    let may_cancel = permissions.has(Permission::CancelDisposition)
        && matches!(it.state, DispositionState::Proposed | DispositionState::Approved);
    let items =
        disposed.items.iter().filter(|_| it.authorized_at.is_none() && it.cancelled.is_none());
    let cases = items.filter_map(|it| it.case.clone()).collect();
    let open_cases = warn_of_open_cases(&visit, cases).await?;
    Ok(render(&DispositionScreen {
        repetition: warn_of_repetition(&visit, &it).await?,
        grace_days: visit.console.policy(&visit.actor).await?.grace_days,
        page: visit.page,
        it,
        disposed,
        open_cases,
        may_approve,
        may_cancel,
    }))
}

impl DispositionScreen {
    fn outcome(&self, item: &DisposedItem) -> &'static str {
        let Self { page, it, .. } = self;
        match it.excluded.iter().find(|it| it.evidence == item.evidence) {
            Some(kept) if kept.holds.is_empty() => page.t("disposition-kept-retained"),
            Some(_) => page.t("disposition-kept-held"),
            None if it.destroyed.contains(&item.evidence) => page.t("disposition-destroyed"),
            None if it.cancelled.is_some() => page.t("disposition-kept"),
            None => page.t("disposition-to-be-destroyed"),
        }
    }
}

async fn certificate(Path(id): Path<String>, visit: Visit) -> Result<Response, Failure> {
    let (it, disposed) = &read(&visit, id).await?;
    let records = disposed.items.iter().filter_map(|item| Some((item, item.destruction.as_ref()?)));
    let items: Vec<_> = records.filter(|(_, record)| record.disposition == it.id).collect();
    let last = items.iter().map(|it| it.1).max_by_key(|it| it.destruction_index);
    let Some(last) = last.filter(|_| has_certificate(it)) else {
        return Err(Failure::said("", "disposition-no-certificate"));
    };
    let mut cases: Vec<_> = items.iter().filter_map(|it| it.0.case.as_deref()).collect();
    cases.sort_unstable();
    cases.dedup();
    let agency = visit.console.agency_name(it.org_unit.as_deref(), &it.proposed.actor).await?;
    Ok(render(&Certificate {
        page: visit.page,
        it,
        agency,
        cases,
        withheld: disposed.withheld,
        bytes: items.iter().map(|it| it.0.size).sum(),
        destroyed_at: last.destroyed_at,
        backups_until: items.iter().fold(last.backups_until, |a, b| a.max(b.1.backups_until)),
        items,
    }))
}
