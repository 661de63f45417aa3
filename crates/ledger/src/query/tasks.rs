//! Pages of the lists in [`WorkList`]. The folder of each topic finds its tasks, and this file
//! decides who sees them.

use std::collections::BTreeSet;

use custos_core::{
    EvidenceId, EvidenceRecord, Rejection, RejectionCode, Rule, Timestamp,
    limits::PAGE_ITEMS_MAX,
    records::RecordKind,
    tasks::{Task, WorkList},
};
use custos_wire::{ProtoField, v1};
use prost::Message;

use super::{
    PAGE_BYTES_MAX,
    catalogue::Item,
    page_items,
    records::{Candidate, READ_MAX},
};
use crate::{
    KvRead,
    access::reading::Reader,
    apply::{
        checks::{check_count, reject},
        context::{find_case, is_within, metadata_of, sealed},
    },
    evidence::copies,
    filing,
    stored::records::revisions,
};

/// Candidates that are examined at a time.
const BATCH_ITEMS: usize = 100;

/// Requests a page of tasks. Needs protocol 2.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListTasks {
    /// The list.
    pub list: WorkList,
    /// The gateway's estimate of cluster time.
    pub now: Timestamp,
    /// Only tasks of this unit and the units below it.
    pub org_unit: Option<String>,
    /// For a list that starts with a search: the results. Its positions are their IDs.
    pub found: Vec<EvidenceId>,
    /// `next` of the previous page.
    pub after: Option<String>,
    /// Page size; 0 for the default.
    pub limit: usize,
}

impl ListTasks {
    /// Requests the first page of all units.
    #[must_use]
    pub fn new(list: WorkList, now: Timestamp) -> Self {
        Self { list, now, org_unit: None, found: Vec::new(), after: None, limit: 0 }
    }
}

/// A page of a work list. It can be empty and still have a next page.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TaskPage {
    /// The tasks.
    pub tasks: Vec<Task>,
    /// Start of the next page, if there can be one.
    pub next: Option<String>,
}

/// Returns up to `wanted` candidates after the position `after`.
fn candidates<K: KvRead>(
    kv: &K,
    query: &ListTasks,
    after: Option<&str>,
    wanted: usize,
) -> Result<Vec<Candidate<Task>>, Rejection> {
    let of_found = |task: fn(&K, &EvidenceRecord) -> Option<Task>| {
        let done = query.found.iter().rposition(|id| after == Some(&id.to_string()));
        let ids = query.found.iter().skip(done.map_or(0, |it| it + 1)).take(wanted);
        let task = |id| task(kv, &sealed(kv, id).ok()?);
        Ok(ids.map(|id| Candidate { position: id.to_string(), record: task(*id) }).collect())
    };
    match query.list {
        WorkList::Undescribed => of_found(undescribed),
        WorkList::DoubtfulMatches => filing::tasks::doubtful_matches(kv, query.now, after, wanted),
        WorkList::Important => filing::tasks::undecided_holds(kv, query.now, after, wanted),
        WorkList::OfficerConflicts => filing::tasks::officer_conflicts(kv, after, wanted),
        WorkList::AttributionsToApprove => filing::tasks::requested_attributions(kv, after, wanted),
        WorkList::HeldWithoutCopy => of_found(copies::missing_copy),
        WorkList::EvidenceToDeclassify => of_found(to_declassify),
        WorkList::MediaToCheck => Ok(copies::media_to_check(kv, query.now, after, wanted)),
        WorkList::Redactions => Ok(crate::redaction::reading::tasks(kv, query.now, after, wanted)),
        WorkList::RedactionsToCheck => Ok(crate::redaction::older::tasks(kv, query, after, wanted)),
        _ => reject(RejectionCode::InvalidValue, Rule::I10, "list", "is unknown"),
    }
}

pub(crate) fn list(
    kv: &impl KvRead,
    reader: &Reader<'_>,
    query: &ListTasks,
) -> Result<TaskPage, Rejection> {
    reader.check_reads(kv)?;
    check_count("found", query.found.len(), PAGE_ITEMS_MAX)?;
    let is_of_unit = |task: &Task| {
        let has = |above| task.org_unit.as_ref().is_some_and(|it| is_within(kv, it, above));
        query.org_unit.as_deref().is_none_or(has)
    };
    let mut page = TaskPage { tasks: Vec::new(), next: query.after.clone() };
    let (mut listed, mut bytes) = (BTreeSet::new(), 0);
    for _ in 0..READ_MAX / BATCH_ITEMS {
        let batch = candidates(kv, query, page.next.as_deref(), BATCH_ITEMS)?;
        let is_last = batch.len() < BATCH_ITEMS;
        for Candidate { position, record } in batch {
            let shown = record.filter(|it| is_of_unit(it) && may_read(kv, reader, it));
            if let Some(task) = shown.filter(|it| listed.insert(it.identity())) {
                if page.tasks.len() == page_items(query.limit) || bytes >= PAGE_BYTES_MAX {
                    return Ok(page);
                }
                bytes += ProtoField::<v1::Task>::to_proto(&task).encoded_len();
                page.tasks.push(task);
            }
            page.next = Some(position);
        }
        if is_last {
            return Ok(TaskPage { next: None, ..page });
        }
    }
    Ok(page)
}

fn may_read(kv: &impl KvRead, reader: &Reader<'_>, task: &Task) -> bool {
    match task {
        Task { evidence: Some(id), .. } => reader.check_evidence_id(kv, *id).is_ok(),
        Task { case: Some(id), .. } => reader.check_case(kv, id).is_ok(),
        Task { org_unit: Some(id), .. } => revisions::load(kv, RecordKind::OrgUnit, id)
            .is_some_and(|it| reader.check_record(kv, &it.record).is_ok()),
        _ => true,
    }
}

/// Returns a task without causes, for the custodian of the case or else the uploader.
pub(crate) fn of_evidence(kv: &impl KvRead, record: &EvidenceRecord) -> Task {
    let metadata = metadata_of(kv, record);
    let descriptor = metadata.descriptor.as_ref().unwrap_or(&record.descriptor);
    let case = metadata.case.as_deref().and_then(|id| find_case(kv, id));
    let mut task = Task::new(RecordKind::Evidence.name(), metadata.id);
    task.detail = descriptor.file_name.clone().unwrap_or_default();
    task.person = Some(case.map_or_else(|| record.actor.name.clone(), |it| it.custodian));
    (task.evidence, task.time) = (Some(record.evidence_id), Some(record.sealed_at));
    (task.case, task.org_unit) = (metadata.case, metadata.org_unit);
    task
}

fn undescribed(kv: &impl KvRead, record: &EvidenceRecord) -> Option<Task> {
    let cause = |field: &str| format!("no-{}", field.replace("captured_at", "capture-time"));
    let mut task = of_evidence(kv, record);
    task.causes =
        Item::load(kv, record.evidence_id)?.missing_basics(kv).into_iter().map(cause).collect();
    Some(task)
}

fn to_declassify(kv: &impl KvRead, record: &EvidenceRecord) -> Option<Task> {
    let metadata = metadata_of(kv, record);
    let (request, mut task) = (metadata.classification_request?, of_evidence(kv, record));
    task.causes.push(format!("to-{}", metadata.requested_classification?));
    (task.person, task.time) = (Some(request.actor), Some(request.at));
    Some(task)
}
