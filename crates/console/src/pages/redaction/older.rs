//! The warning on a redaction whose masks an earlier release can have misplaced, and its end.

use axum::{extract::Path, response::Response};
use custos_core::{limits::PAGE_ITEMS_MAX, redaction::Redaction, tasks::WorkList};
use custos_ledger::tasks::ListTasks;
use serde_json::json;

use super::url;
use crate::{
    failure::Failure,
    links::to_json,
    pages::{Visit, submission::Submission},
};

/// Names the properties of the original that call for a check. It is empty if none is needed.
pub(super) async fn causes(visit: &Visit, redaction: &Redaction) -> Result<String, Failure> {
    let (page, found) = (&visit.page, vec![redaction.original]);
    let all = ListTasks::new(WorkList::RedactionsToCheck, page.now);
    let query = ListTasks { found, limit: PAGE_ITEMS_MAX, ..all };
    let listed = visit.console.gateway.tasks(&visit.actor, query).await.map_err(Failure::from);
    let tasks = Failure::unless_rejected(listed)?.unwrap_or_default().tasks.into_iter();
    let causes = tasks.filter(|it| it.id == redaction.id).flat_map(|it| it.causes);
    Ok(Vec::from_iter(causes.map(|it| page.name(it))).join(" · "))
}

pub(super) async fn confirm(Path(id): Path<String>, sent: Submission) -> Result<Response, Failure> {
    let Submission { visit, form } = sent;
    let id = visit.redaction(&id).await?.redaction.id;
    visit.console.gateway.confirm_redaction(&visit.actor, &id, form.text("reason")).await?;
    let message = visit.page.t("redaction-check-recorded");
    Ok(to_json(&json!({ "message": message, "next": url(&id) })))
}
