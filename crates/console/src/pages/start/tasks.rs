use askama::Template;
use axum::response::Response;
use custos_core::{
    EvidenceId, RejectionCode, Timestamp,
    continuity::FindingKind,
    records::{HistoryPage, ListPage, Record, RecordKind, RecordList, Revision},
    search::{Search, SearchFilter},
    statistics::{Figure, ListCounted, StatisticsFilter},
    tasks::WorkList,
};
use custos_ledger::{tasks::ListTasks, tokens::Permission};
use custos_texts::Language;
use futures::future::try_join_all;

use crate::{
    failure::Failure,
    page::{Page, render},
    pages::{
        Visit, case_url,
        evidence::item::Item,
        filing::attribution,
        list, redaction,
        retention::{dispositions, expiring},
    },
};

/// Rows of each list, and of a list that is shown alone.
const OVERVIEW_ITEMS: u32 = 8;
const PAGE_ITEMS: u32 = 100;

const LISTS: [RecordList; 8] = [
    RecordList::FindingsOpen,
    RecordList::GrantsPending,
    RecordList::ArchiveDue,
    RecordList::Unassigned,
    RecordList::HoldsToReview,
    RecordList::DispositionsPending,
    RecordList::RecordersSilent,
    RecordList::RetentionExpired,
];

#[derive(Template)]
#[template(path = "start/tasks.html")]
struct TasksScreen {
    page: Page,
    /// Limits a list that is shown alone.
    unit: Option<String>,
    lists: Vec<TaskList>,
    expiring: u64,
    /// Evidence with findings.
    items: Vec<Item>,
}

struct TaskList {
    title: &'static str,
    time_title: &'static str,
    tasks: Vec<Task>,
    more: Option<String>,
}

struct Task {
    title: String,
    url: Option<String>,
    detail: String,
    person: String,
    time: Option<Timestamp>,
    is_overdue: bool,
}

pub(crate) async fn show(visit: Visit) -> Result<Response, Failure> {
    let wanted = match visit.query.optional("list") {
        Some(name) => name,
        // An administrator can act on no other list.
        None if visit.page.is_for_administrator() => RecordList::RecordersSilent.to_string(),
        None => return overview(visit).await,
    };
    let list = match WorkList::from_name(&wanted) {
        Some(name) => work_list(&visit, name, true).await?,
        None => {
            let name: RecordList = crate::form::parse("list", &wanted)?;
            if !LISTS.contains(&name) {
                return Err(Failure::not_found());
            }
            Some(read(&visit, name, true).await?)
                .filter(|it| !it.tasks.is_empty() || it.more.is_some())
        }
    };
    let (unit, lists) = (visit.query.optional("unit"), Vec::from_iter(list));
    Ok(render(&TasksScreen { page: visit.page, unit, lists, expiring: 0, items: Vec::new() }))
}

async fn overview(visit: Visit) -> Result<Response, Failure> {
    // The ledger finds expired evidence only by reading all of it, so the index counts it instead.
    let shown = LISTS.iter().filter(|list| **list != RecordList::RetentionExpired);
    let (mut lists, cases, others, items) = tokio::try_join!(
        try_join_all(shown.map(|list| read(&visit, *list, false))),
        incomplete_cases(&visit),
        try_join_all(WorkList::ALL.iter().map(|it| work_list(&visit, *it, false))),
        with_findings(&visit),
    )?;
    lists.retain(|it| !it.tasks.is_empty());
    lists.extend(cases.into_iter().chain(others.into_iter().flatten()));
    let expiring = match visit.page.may(Permission::ReviewHold) {
        true => expiring::count(&visit, 100).await.unwrap_or(0),
        false => 0,
    };
    Ok(render(&TasksScreen { page: visit.page, unit: None, lists, expiring, items }))
}

async fn with_findings(visit: &Visit) -> Result<Vec<Item>, Failure> {
    let filter = SearchFilter { findings: FindingKind::all_general(), ..SearchFilter::default() };
    match visit.read(Search { filter, limit: OVERVIEW_ITEMS as usize, ..Search::default() }).await {
        // The other lists do not need the index.
        Err(failure) if failure.is(RejectionCode::IndexRebuilding) => Ok(Vec::new()),
        found => Ok(Item::of_results(found?.results, &visit.page)),
    }
}

async fn incomplete_cases(visit: &Visit) -> Result<Option<TaskList>, Failure> {
    let (filter, figure) = (StatisticsFilter::of_pending_cases(None), Figure::IncompleteCases);
    let found = match visit
        .read(ListCounted { filter, figure, after: None, limit: OVERVIEW_ITEMS as usize })
        .await
    {
        Err(failure) if failure.is(RejectionCode::IndexRebuilding) => None,
        found => Failure::unless_rejected(found)?,
    };
    let Some(found) = found.filter(|it| !it.records.is_empty()) else { return Ok(None) };
    let tasks = found.records.into_iter().filter_map(|it| match it.record.record {
        Record::Case(case) => Some(Task {
            url: Some(case_url(&case.id)),
            title: case.id,
            detail: case.title.unwrap_or_default(),
            person: case.custodian,
            time: Some(case.opened_at),
            is_overdue: false,
        }),
        _ => None,
    });
    let all =
        "/statistics/records?figure=incomplete-cases&period=1970..this-year&case-state=open|closed";
    Ok(Some(TaskList {
        title: visit.page.t("tasks-cases-with-incomplete-file"),
        time_title: visit.page.t("tasks-opened"),
        tasks: tasks.collect(),
        more: found.next.map(|_| all.to_owned()),
    }))
}

/// Returns the size, the start and the unit of a page.
fn window(visit: &Visit, is_alone: bool) -> (u32, Option<String>, Option<String>) {
    match is_alone {
        true => (PAGE_ITEMS, visit.query.optional("after"), visit.query.optional("unit")),
        false => (OVERVIEW_ITEMS, None, None),
    }
}

fn more_url(visit: &Visit, name: &str, next: &str, is_alone: bool) -> String {
    match is_alone {
        true => visit.query.with("after", next),
        false if name == RecordList::Unassigned.name() => "/search?unassigned=1".to_owned(),
        false => format!("?list={name}"),
    }
}

async fn work_list(
    visit: &Visit,
    name: WorkList,
    is_alone: bool,
) -> Result<Option<TaskList>, Failure> {
    let (page, (limit, after, org_unit)) = (&visit.page, window(visit, is_alone));
    let query =
        ListTasks { after, org_unit, limit: limit as usize, ..ListTasks::new(name, page.now) };
    let found = match visit.console.gateway.tasks(&visit.actor, query).await.map_err(Failure::from)
    {
        Err(failure) if !is_alone && failure.is(RejectionCode::IndexRebuilding) => return Ok(None),
        found => found?,
    };
    let ids = Vec::from_iter(found.tasks.iter().filter_map(|it| it.evidence));
    let tasks = found.tasks.into_iter().map(|it| {
        let of_redaction = (it.kind == "redaction").then(|| redaction::url(&it.id));
        let mut details: Vec<_> = it.causes.iter().map(|cause| page.name(cause)).collect();
        let (title, detail) = match it.kind == "evidence" && !it.detail.is_empty() {
            true => (it.detail, None),
            false => (it.id, Some(it.detail).filter(|it| !it.is_empty())),
        };
        details.extend(detail.into_iter().chain(it.case.clone()));
        let of_evidence = it.evidence.map(|id| format!("/evidence/{id}"));
        Task {
            title,
            url: of_redaction.or(of_evidence).or(it.case.as_deref().map(case_url)),
            detail: details.join(" · "),
            person: it.person.unwrap_or_default(),
            time: it.time,
            is_overdue: it.overdue,
        }
    });
    let [title, time_title] = titles(page.language, name.name());
    let more = found.next.map(|next| more_url(visit, name.name(), &next, is_alone));
    let mut list = TaskList { title, time_title, tasks: tasks.collect(), more };
    if matches!(name, WorkList::OfficerConflicts | WorkList::AttributionsToApprove) {
        let texts = try_join_all(ids.into_iter().map(|id| of_attribution(visit, id))).await?;
        for (task, texts) in list.tasks.iter_mut().zip(texts) {
            (task.title, task.detail) = texts;
        }
    }
    Ok(Some(list).filter(|it| !it.tasks.is_empty() || it.more.is_some()))
}

/// Returns title and detail with the names of people. The ledger's detail has their IDs, in English.
async fn of_attribution(visit: &Visit, id: EvidenceId) -> Result<(String, String), Failure> {
    let report = attribution::report(visit, id).await?;
    let evidence = visit.console.gateway.evidence(&visit.actor, id).await?;
    Ok((Item::new(evidence, &visit.page).title(), visit.page.attribution_question(&report)))
}

async fn read(visit: &Visit, name: RecordList, is_alone: bool) -> Result<TaskList, Failure> {
    let (limit, after, org_unit) = window(visit, is_alone);
    let page = visit.read(ListPage { after, org_unit, ..list(name, limit) }).await?;
    let more = page.next.map(|next| more_url(visit, name.name(), &next, is_alone));
    let tasks = try_join_all(page.items.into_iter().map(|it| task(visit, name, it))).await?;
    let [title, time_title] = titles(visit.page.language, name.name());
    Ok(TaskList { title, time_title, tasks, more })
}

async fn task(visit: &Visit, list: RecordList, revision: Revision) -> Result<Task, Failure> {
    let (page, title) = (&visit.page, revision.record.id().to_owned());
    let due = |url, detail, person, time: Option<Timestamp>| {
        let is_overdue = time.is_some_and(|it| it < page.now);
        Task { title: title.clone(), url, detail, person, time, is_overdue }
    };
    let plain = |detail, person, time| Task { time: Some(time), ..due(None, detail, person, None) };
    Ok(match revision.record {
        Record::Grant(it) => {
            due(Some("/grants".to_owned()), it.purpose, it.holder, Some(it.response_due))
        }
        Record::Case(it) => {
            due(Some(case_url(&it.id)), it.title.unwrap_or_default(), it.custodian, it.archive_due)
        }
        Record::Hold(it) => {
            let of_evidence = it.target.evidence.map(|id| format!("/evidence/{id}"));
            let url = of_evidence.or(it.target.case.as_deref().map(case_url));
            let text = it.text.iter().map(|it| dispositions::reason(page, it));
            let detail = text.fold(page.name(it.reason), |a, b| format!("{a}: {b}"));
            due(url, detail, it.placed.actor, Some(it.review_at))
        }
        Record::Finding(it) => due(
            Some(format!("/findings/{}", it.id)),
            it.opened.reason,
            it.responsible,
            Some(it.due),
        ),
        Record::Disposition(it) => {
            let reason = dispositions::reason(page, &it.proposed.reason);
            let detail = format!("{}: {reason}", page.name(it.state));
            let url = Some(format!("/dispositions/{}", it.id))
                .filter(|_| page.may(Permission::CancelDisposition));
            Task { url, ..plain(detail, it.proposed.actor, it.proposed.at) }
        }
        Record::Recorder(it) => {
            let first = HistoryPage { kind: RecordKind::Recorder, id: it.id, after: 0, limit: 1 };
            let registered = visit
                .read(first)
                .await?
                .items
                .first()
                .map_or(revision.changed_at, |it| it.changed_at);
            plain(it.model.unwrap_or_default(), it.issued_to.unwrap_or_default(), registered)
        }
        Record::Evidence(it) => {
            let id = crate::form::parse("evidence", &it.id)?;
            let evidence = visit.console.gateway.evidence(&visit.actor, id).await?;
            let time =
                if list == RecordList::Unassigned { evidence.sealed_at } else { it.retain_until };
            let item = Item::new(evidence, &visit.page);
            let detail = item.officers.clone();
            let task = plain(detail, item.evidence.uploaded_by.clone(), time);
            Task { title: item.title(), url: Some(format!("/evidence/{id}")), ..task }
        }
        _ => plain(String::new(), revision.changed_by, revision.changed_at),
    })
}

/// Returns the title of a list, and what its time means.
fn titles(language: Language, list: &str) -> [&'static str; 2] {
    [language.t(&format!("work-list-{list}")), language.t(&format!("work-list-{list}-time"))]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_list_has_its_titles() {
        for list in WorkList::ALL.iter().map(|list| list.name()).chain(LISTS.map(RecordList::name))
        {
            for id in [format!("work-list-{list}"), format!("work-list-{list}-time")] {
                assert!(Language::all().all(|language| language.has(&id)), "{id}");
            }
        }
    }
}
