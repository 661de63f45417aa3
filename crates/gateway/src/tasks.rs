//! Work lists. For a list of evidence, the search index can find the candidates, so that the ledger
//! does not read all evidence.

use custos_core::{
    Actor,
    limits::PAGE_ITEMS_MAX,
    records::{Record, RecordKind},
    search::{Search, SortKey},
    tasks::{Task, WorkList},
};
use custos_ledger::{
    finding::FindRecords,
    maintenance::{PROTOCOL_2, PROTOCOL_3},
    tasks::{ListTasks, TaskPage},
};
use custos_wire::{FieldError, ProtoField};

use crate::{Gateway, GatewayError};

/// Most pages without a task that are skipped for one request.
const EMPTY_PAGES_MAX: usize = 10;

/// Returns the search for the candidates of a list, if it has one.
fn search_for(query: &ListTasks) -> Option<Search> {
    let mut search = Search { oldest_first: true, limit: query.limit, ..Search::default() };
    search.filter.org_unit.clone_from(&query.org_unit);
    match query.list {
        WorkList::Undescribed => search.filter.undescribed = true,
        WorkList::EvidenceToDeclassify => search.filter.declassifying = true,
        // Most of the results have a copy, so a page needs more of them than it has tasks.
        WorkList::HeldWithoutCopy => {
            search.filter.held = Some(true);
            search.limit = match query.limit {
                0 => PAGE_ITEMS_MAX,
                limit => limit.saturating_mul(10).clamp(100, PAGE_ITEMS_MAX),
            };
        }
        _ => return None,
    }
    Some(search)
}

impl Gateway {
    /// Returns a page of a work list. The lists are empty until all servers are upgraded.
    ///
    /// # Errors
    /// The reader may read no records, the search index is being rebuilt, or the ledger does not
    /// respond.
    pub async fn tasks(
        &self,
        reader: &Actor,
        mut query: ListTasks,
    ) -> Result<TaskPage, GatewayError> {
        let needed = match query.list {
            WorkList::RedactionsToCheck
            | WorkList::OfficerConflicts
            | WorkList::AttributionsToApprove => PROTOCOL_3,
            _ => PROTOCOL_2,
        };
        if self.protocol().await? < needed {
            return Ok(TaskPage::default());
        }
        if query.list == WorkList::CasesToDeclassify {
            return self.cases_to_declassify(reader, query).await;
        }
        for _ in 0..EMPTY_PAGES_MAX {
            let page = match search_for(&query) {
                Some(search) => self.found_tasks(reader, search, query.clone()).await?,
                None => self.read_as(reader, query.clone()).await?,
            };
            if !page.tasks.is_empty() || page.next.is_none() {
                return Ok(page);
            }
            query.after = page.next;
        }
        Ok(TaskPage { tasks: Vec::new(), next: query.after })
    }

    async fn cases_to_declassify(
        &self,
        reader: &Actor,
        ListTasks { org_unit, after, limit, .. }: ListTasks,
    ) -> Result<TaskPage, GatewayError> {
        let offset = after.map_or(Ok(0), |it| it.parse::<usize>());
        let offset = offset.map_err(|it| FieldError::new(it).in_field("page_token"))?;
        let all = FindRecords::of(RecordKind::Case);
        let query = FindRecords { declassifying: true, org_unit, offset, limit, ..all };
        let found = self.read_as(reader, query).await?;
        let next = Some(offset + found.items.len()).filter(|it| (*it as u64) < found.total);
        let tasks = found.items.into_iter().filter_map(|it| {
            let Record::Case(case) = it.record else { return None };
            let request = case.classification_request?;
            let mut task = Task::new(RecordKind::Case.name(), &case.id);
            (task.case, task.org_unit) = (Some(case.id), Some(case.org_unit));
            (task.person, task.time) = (Some(request.actor), Some(request.at));
            task.causes.push(format!("to-{}", case.requested_classification?));
            task.detail = case.title.unwrap_or_default();
            Some(task)
        });
        Ok(TaskPage { tasks: tasks.collect(), next: next.map(|it| it.to_string()) })
    }

    async fn found_tasks(
        &self,
        reader: &Actor,
        mut search: Search,
        mut query: ListTasks,
    ) -> Result<TaskPage, GatewayError> {
        search.after =
            ProtoField::from_proto(query.after.take()).map_err(|it| it.in_field("page_token"))?;
        let found = self.read_as(reader, search).await?;
        let keys = found
            .results
            .iter()
            .map(|it| SortKey { captured_at: it.captured_at, evidence: it.evidence.evidence_id });
        let keys: Vec<_> = keys.collect();
        query.found = keys.iter().map(|it| it.evidence).collect();
        let TaskPage { tasks, next } = self.read_as(reader, query).await?;
        let last = next.and_then(|id| keys.into_iter().find(|it| it.evidence.to_string() == id));
        Ok(TaskPage { tasks, next: last.or(found.next).map(|it| it.to_string()) })
    }
}
