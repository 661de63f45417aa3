//! Redactions on other screens: those of an item, of grants, and those that wait for the viewer.

use custos_core::{
    EvidenceId,
    records::{Grant, GrantState, Record, RecordKind, RecordName},
    redaction::{Redaction, RedactionState},
    tasks::{Task, WorkList},
};
use custos_ledger::{tasks::ListTasks, tokens::Permission};
use custos_texts::text;
use futures::future::try_join_all;

use super::url;
use crate::{
    failure::Failure,
    pages::Visit,
    table::{Button, Cell, Table, Tone},
};

/// Rows on the home page. The work list has the others.
const WAITING_MAX: usize = 8;
const TASKS_READ_MAX: usize = 100;

/// Returns the table of the redactions of an item, if it has any.
pub(crate) async fn of_item(visit: &Visit, id: EvidenceId) -> Result<Option<Table>, Failure> {
    let (page, after) = (&visit.page, visit.query.optional("redaction"));
    let found = visit.console.gateway.redactions(&visit.actor, Some(id), after).await;
    let found = Failure::unless_rejected(found.map_err(Failure::from))?.unwrap_or_default();
    let mut rows = Vec::new();
    for it in found.redactions {
        let (mut recipient, mut state) =
            (Cell::default(), Cell::tag(Tone::Plain, page.redaction_state(&it)));
        if let Some(grant) = application(visit, it.grant.clone()).await? {
            let name = grant.external_party.map_or_else(|| page.person(grant.holder), |it| it.name);
            recipient = Cell::text(name).note(grant.purpose);
            if it.state.is_open() {
                state = state.note(page.t("redaction-answer-by")).time(grant.response_due);
            }
        }
        let name = text!(page.language, "editor-title", id = it.id);
        let name = Cell::text(name).link(url(&it.id)).note(page.redacted_part(&it));
        rows.push(([name, recipient, state], Vec::new()));
    }
    let headings =
        [page.t("common-number"), page.t("common-for-recipient"), page.t("common-state")];
    let more = found.next.map(|it| visit.query.with("redaction", &it) + "#redactions");
    Ok((!rows.is_empty()).then(|| Table::new(page, headings, rows).more(more)))
}

async fn application(visit: &Visit, id: Option<String>) -> Result<Option<Grant>, Failure> {
    let Some(id) = id else { return Ok(None) };
    let found = visit.read(RecordName { kind: RecordKind::Grant, id }).await;
    Ok(match Failure::unless_rejected(found)?.flatten().map(|it| it.record) {
        Some(Record::Grant(grant)) => Some(grant),
        _ => None,
    })
}

/// Returns for each grant the redaction that it waits for, or whose copy it covers.
pub(crate) async fn of_grants(
    visit: &Visit,
    grants: &[Grant],
) -> Result<Vec<Option<Redaction>>, Failure> {
    let reads = Vec::from_iter(grants.iter().map(|it| of_grant(visit, it)));
    try_join_all(reads).await
}

async fn of_grant(visit: &Visit, grant: &Grant) -> Result<Option<Redaction>, Failure> {
    let [item] = grant.evidence[..] else { return Ok(None) };
    let found = Failure::unless_rejected(visit.redaction(&grant.id).await)?.map(|it| it.redaction);
    let is_covered = |it: &Redaction| it.copy.as_ref().is_some_and(|copy| copy.id == item);
    // A pending application can get another redaction.
    let is_decided = grant.state != GrantState::Pending;
    Ok(found.filter(|it| it.state != RedactionState::Cancelled || (is_decided && is_covered(it))))
}

/// Returns the table of the redactions whose next step is the viewer's, if there are any.
pub(crate) async fn waiting(visit: &Visit, org_unit: Option<String>) -> Option<Table> {
    let (page, mut rows, mut more) = (&visit.page, Vec::new(), None);
    for list in [WorkList::Redactions, WorkList::RedactionsToCheck] {
        let (org_unit, limit) = (org_unit.clone(), TASKS_READ_MAX);
        let query = ListTasks { org_unit, limit, ..ListTasks::new(list, page.now) };
        let found = visit.console.gateway.tasks(&visit.actor, query).await.ok()?;
        rows.extend(found.tasks.iter().filter_map(|it| row(visit, list, it)));
        let has_more = rows.len() > WAITING_MAX || found.next.is_some();
        more = more.or(has_more.then(|| format!("/tasks?list={list}")));
    }
    let headings =
        [page.t("redaction-task-heading"), page.t("common-state"), page.t("redaction-answer-by")];
    let rows = Some(rows).filter(|it| !it.is_empty())?.into_iter().take(WAITING_MAX);
    Some(Table::new(page, headings, rows).more(more))
}

fn row(visit: &Visit, list: WorkList, task: &Task) -> Option<([Cell; 3], Vec<Button>)> {
    let (page, cause) = (&visit.page, task.causes.first()?);
    let decides = page.may(Permission::Decide);
    let is_own = task.person.as_ref() == Some(&visit.actor.name);
    let action = match cause.as_str() {
        "to-redact" if page.may(Permission::Redact) && (is_own || !decides) => {
            page.t("redaction-redact")
        }
        "to-release" if decides => page.t("redaction-check-and-release"),
        "to-deliver" if is_own => page.t("redaction-deliver"),
        _ if list == WorkList::RedactionsToCheck && page.may(Permission::Redact) => {
            page.t("redaction-check-again")
        }
        _ => return None,
    };
    let state = match task.overdue {
        true => Cell::tag(Tone::Alert, page.t("common-overdue")).note(page.name(cause)),
        false => Cell::tag(Tone::Plain, page.name(cause)),
    };
    let name = text!(page.language, "editor-title", id = task.id);
    let name = Cell::text(name).link(url(&task.id)).note(&task.detail);
    let due = task.time.filter(|_| list == WorkList::Redactions).map(Cell::at).unwrap_or_default();
    Some(([name, state, due], vec![Button::link(url(&task.id), action)]))
}
