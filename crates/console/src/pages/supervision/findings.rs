use askama::Template;
use axum::{extract::Path, response::Response};
use custos_core::{
    CustodyEntry, LogIndex,
    records::{Record, RecordKind, RecordPage, ReviewFinding},
};
use custos_ledger::{ListEntries, tokens::Permission};

use crate::{
    failure::Failure,
    page::{Page, render},
    pages::{Visit, case_url},
};

const ENTRIES_MAX: usize = 200;

#[derive(Template)]
#[template(path = "supervision/finding.html")]
struct FindingScreen {
    page: Page,
    finding: ReviewFinding,
    case_url: String,
    may_reply: bool,
    may_close: bool,
    entries: Vec<CustodyEntry>,
}

pub(crate) async fn show(Path(id): Path<String>, visit: Visit) -> Result<Response, Failure> {
    let found = visit.console.gateway.record(&visit.actor, RecordKind::Finding, &id).await?;
    let Record::Finding(finding) = found.record else { return Err(Failure::not_found()) };
    let record = Some(format!("finding/{id}"));
    let (here, above, log) = tokio::try_join!(
        visit.permissions_in(Some(finding.org_unit.clone())),
        visit.permissions_in(finding.escalated_to.clone().or(Some(finding.org_unit.clone()))),
        visit.read(ListEntries {
            from: LogIndex(0),
            limit: ENTRIES_MAX,
            evidence_id: None,
            record
        }),
    )?;
    // Without the permission to supervise, only the people whom it concerns can read it.
    let is_concerned = finding.responsible == visit.actor.name || !here.has(Permission::Supervise);
    let is_open = finding.closed.is_none();
    Ok(render(&FindingScreen {
        page: visit.page,
        case_url: case_url(finding.case.as_deref().unwrap_or_default()),
        may_reply: is_open && (is_concerned || here.has(Permission::Review)),
        may_close: is_open && !is_concerned && above.has(Permission::Review),
        finding,
        entries: log.items,
    }))
}

pub(crate) fn in_page(page: RecordPage) -> Vec<ReviewFinding> {
    let findings = page.items.into_iter().filter_map(|it| match it.record {
        Record::Finding(finding) => Some(finding),
        _ => None,
    });
    findings.collect()
}

pub(crate) fn state(page: &Page, finding: &ReviewFinding) -> &'static str {
    match (&finding.closed, finding.is_overdue(page.now)) {
        (Some(_), false) => page.t("findings-closed"),
        (Some(_), true) => page.t("findings-closed-late"),
        (None, true) => page.t("common-overdue"),
        (None, false) if finding.replies.is_empty() => page.t("findings-awaits-correction"),
        (None, false) => page.t("findings-answered"),
    }
}
