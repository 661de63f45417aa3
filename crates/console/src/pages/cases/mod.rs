//! The list of cases, and the routes of all forms that file evidence in them.

pub(crate) mod case;
pub(crate) mod case_forms;

use askama::Template;
use axum::{
    Router,
    response::Response,
    routing::{get, post},
};
use custos_core::{
    Role,
    records::{Case, CaseState, CaseType, Classification, Record, RecordKind, Revision},
};
use custos_ledger::{finding::FindRecords, tokens::Permission};

use super::{
    Visit, case_url,
    evidence::{bulk, corrections},
    filing::attribution,
    picker,
};
use crate::{
    Console,
    failure::{Failure, Problem},
    form::Form,
    page::{Page, render},
    table::{Cell, Table, Tone},
};

const PAGE_ITEMS: usize = 50;

pub(crate) fn routes() -> Router<Console> {
    Router::new()
        .route("/cases", get(show))
        .route("/cases/{action}", post(case_forms::perform))
        .route("/actions/assign", post(corrections::assign))
        .route("/actions/attribute", post(attribution::attribute))
        .route("/actions/reject-attribution", post(attribution::reject))
        .route("/actions/classify", post(corrections::classify))
        .route("/actions/correct", post(corrections::correct))
        .route("/pick", get(picker::suggest))
        .merge(bulk::routes())
}

#[derive(Template)]
#[template(path = "cases/cases.html")]
struct CasesScreen {
    page: Page,
    query: Form,
    problem: Problem,
    total: u64,
    table: Table,
    /// With what the form for a new case starts.
    org_unit: String,
    officers: Vec<String>,
    custodian: String,
}

async fn show(visit: Visit) -> Result<Response, Failure> {
    let Visit { page, query, .. } = &visit;
    let find = async {
        let offset = query.parse("offset")?.unwrap_or(0);
        let wanted = FindRecords {
            text: query.text("text"),
            org_unit: query.optional("unit"),
            mine: query.has("mine"),
            case_state: query.parse("state")?,
            case_type: query.parse("case_type")?,
            offset,
            limit: PAGE_ITEMS,
            ..FindRecords::of(RecordKind::Case)
        };
        Ok::<_, Failure>((offset, visit.find_records(wanted).await?))
    };
    let (found, problem) = page.attempt(find.await)?;
    let (offset, found) = found.unwrap_or_default();
    let next = Some(offset + found.items.len()).filter(|it| (*it as u64) < found.total);
    let table = table(page, found.items)
        .if_empty(page.t("cases-no-match"))
        .more(next.map(|it| query.with("offset", &it.to_string())));
    let (org_unit, officers, custodian) = match visit.own_record().await? {
        Some(own) if own.role == Role::Custodian => (own.org_unit, Vec::new(), own.id),
        Some(own) if page.may(Permission::RunCase) => {
            let nearest = visit.custodians_for(&own.org_unit, "").await?.into_iter().next();
            let custodian = nearest.map(|it| it.record.id().to_owned()).unwrap_or_default();
            let number = own.certificate_no.filter(|_| own.role == Role::Officer);
            (own.org_unit, Vec::from_iter(number), custodian)
        }
        _ => Default::default(),
    };
    let (Visit { page, query, .. }, total) = (visit, found.total);
    Ok(render(&CasesScreen { page, query, problem, total, table, org_unit, officers, custodian }))
}

/// Returns the stage of an open case, and the state of another.
pub(crate) fn progress(page: &Page, case: &Case) -> String {
    if case.state == CaseState::Open { page.name(case.stage) } else { page.name(case.state) }
}

pub(crate) fn table(page: &Page, cases: Vec<Revision>) -> Table {
    let rows = cases.into_iter().filter_map(|it| {
        let Record::Case(case) = it.record else { return None };
        let parties = Vec::from_iter(case.parties.iter().take(3).map(|it| it.name.as_str()));
        let state = match (case.state, case.archive_due) {
            (CaseState::Open, _) => Cell::tag(Tone::Good, progress(page, &case)),
            (CaseState::Closed, Some(due)) => {
                let tone = if due < page.now { Tone::Alert } else { Tone::Plain };
                Cell::tag(tone, progress(page, &case)).note(page.t("case-archive-by")).time(due)
            }
            _ => Cell::tag(Tone::Plain, progress(page, &case)),
        };
        let cells = [
            Cell::text(&case.id).link(case_url(&case.id)).note(case.title.unwrap_or_default()),
            state,
            Cell::text(page.name(case.case_type)),
            Cell::text(page.list(parties)),
            Cell::text(page.officers(&case.officers)).note(page.unit(&case.org_unit)),
            Cell::at(case.opened_at),
        ];
        Some((cells, Vec::new()))
    });
    let headings = [
        page.t("common-case"),
        page.t("cases-progress"),
        page.t("case-type"),
        page.t("case-parties"),
        page.t("common-officers"),
        page.t("case-opened"),
    ];
    Table::new(page, headings, rows)
}
