//! The active legal holds, in the order of their next review.

use askama::Template;
use axum::{Router, response::Response, routing::get};
use custos_core::{
    Role,
    records::{
        Attribution, EvidenceFilter, HistoryPage, Hold, ListPage, Record, RecordKind, RecordList,
        RecordsPolicy, ReleaseHold,
    },
};
use custos_ledger::tokens::Permission;
use custos_texts::text;
use futures::future::try_join_all;
use serde_json::json;

use crate::{
    Console,
    failure::Failure,
    page::{Page, render},
    pages::{Visit, case_url, grants, list, submission::Submission},
};

const PAGE_ITEMS: u32 = 50;
/// Room for the signatures of a page of releases.
const FORM_BYTES_MAX: usize = PAGE_ITEMS as usize * (4 << 10);

pub(crate) fn routes() -> Router<Console> {
    let signatures = axum::extract::DefaultBodyLimit::max(FORM_BYTES_MAX);
    Router::new().route("/holds", get(show).post(release).layer(signatures))
}

#[derive(Template)]
#[template(path = "retention/holds.html")]
struct HoldsScreen {
    page: Page,
    rows: Vec<HoldRow>,
    next: Option<String>,
    may_release_any: bool,
}

struct HoldRow {
    hold: Hold,
    /// The name and the URL of what it covers. `None` if that is classified above the viewer.
    subject: Option<(String, String)>,
    first_request: Option<Attribution>,
    may_review: bool,
    may_release: bool,
}

impl Page {
    /// Only an auditor may change the hold of an auditor.
    pub(crate) fn may_change(&self, hold: &Hold) -> bool {
        hold.placed.role != Role::Auditor || self.role() == Some(Role::Auditor)
    }
}

async fn show(visit: Visit) -> Result<Response, Failure> {
    let query = ListPage {
        after: visit.query.optional("after"),
        ..list(RecordList::HoldsToReview, PAGE_ITEMS)
    };
    let (found, policy) = tokio::try_join!(visit.read(query), visit.console.policy(&visit.actor))?;
    let rows = found.items.into_iter().filter_map(|it| match it.record {
        Record::Hold(hold) => Some(row(&visit, &policy, hold)),
        _ => None,
    });
    let rows = try_join_all(rows).await?;
    let next = found.next.map(|it| visit.query.with("after", &it));
    let may_release_any = rows.iter().any(|it| it.may_release);
    Ok(render(&HoldsScreen { page: visit.page, rows, next, may_release_any }))
}

async fn row(visit: &Visit, policy: &RecordsPolicy, hold: Hold) -> Result<HoldRow, Failure> {
    let (page, permissions) = (&visit.page, visit.permissions_in(hold.org_unit.clone()).await?);
    let subject = match (grants::readable(visit, hold.target.evidence).await?, &hold.target) {
        (Some(it), _) => {
            Some((grants::name_of(page, &it), format!("/evidence/{}", it.evidence_id)))
        }
        (_, EvidenceFilter { case: Some(case), .. }) => Some((case.clone(), case_url(case))),
        (_, target) if target.is_empty() => None,
        _ => {
            let name = page.t("holds-all-matching");
            Some((name.to_owned(), format!("/search?hold={}", hold.id)))
        }
    };
    let may_change = page.may_change(&hold);
    let needs_another = policy.dual_approval_reasons.contains(&hold.reason)
        && hold.release_requested.as_ref().is_some_and(|it| it.actor == visit.actor.name);
    Ok(HoldRow {
        subject,
        first_request: first_request(visit, &hold).await?,
        may_review: may_change && permissions.has(Permission::ReviewHold),
        may_release: may_change && permissions.has(Permission::Release) && !needs_another,
        hold,
    })
}

/// Returns the request of a custodian whose place in the hold the first of two approvals has taken.
pub(crate) async fn first_request(
    visit: &Visit,
    hold: &Hold,
) -> Result<Option<Attribution>, Failure> {
    if hold.release_requested.as_ref().is_none_or(|it| it.role == Role::Custodian) {
        return Ok(None);
    }
    let (kind, id) = (RecordKind::Hold, hold.id.clone());
    let after =
        visit.console.gateway.record(&visit.actor, kind, &id).await?.version.saturating_sub(2);
    let previous = visit.read(HistoryPage { kind, id, after, limit: 1 }).await?.items.pop();
    Ok(match previous.map(|it| it.record) {
        Some(Record::Hold(it)) => it.release_requested.filter(|it| it.role == Role::Custodian),
        _ => None,
    })
}

/// Releases the selected holds, or requests that.
async fn release(sent: Submission) -> Result<Response, Failure> {
    let (ids, page) = (sent.form.required::<String>("holds")?, &sent.visit.page);
    let command = |id: &str| ReleaseHold { hold: id.to_owned(), reason: sent.form.text("reason") };
    let ids = ids.split_whitespace().take(PAGE_ITEMS as usize);
    let commands = ids.map(|id| (command(id).into(), None)).collect();
    sent.send(commands, |records| {
        let is_released = |it: &&Record| matches!(it, Record::Hold(it) if it.released.is_some());
        let released = records.iter().filter(is_released).count();
        let parts = [
            ("holds-released-count", released),
            ("holds-releases-waiting", records.len() - released),
        ];
        let parts = parts.into_iter().filter(|(_, count)| *count > 0);
        let parts = parts.map(|(id, count)| text!(page.language, id, count));
        json!({ "message": page.sentences(parts) })
    })
    .await
}
