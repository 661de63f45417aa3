use std::collections::BTreeSet;

use custos_core::{
    EvidenceSummary, RejectionCode,
    continuity::FindingKind,
    records::{RecordList, Revision},
    search::SearchFilter,
    statistics::{Figure, StatisticsFilter},
    tasks::{Task, WorkList},
};
use custos_gateway_client::{Client, ClientError, Pages};
use custos_texts::Language;
use custos_wire::v1::{
    ArchiveFilter, ListCasesRequest, ListDispositionsRequest, ListEvidenceRequest,
    ListFindingsRequest, ListGrantsRequest, ListHoldsRequest, ListRecordersRequest,
};
use futures::{StreamExt, TryStreamExt};
use serde::Serialize;

use super::Session;
use crate::{
    args::{TaskList, TasksArgs},
    commands::{find, session::page_size, stats::CountedObject},
    error::{CliError, Result},
    output::{Console, OutputFormat},
    records,
    table::{self, OrDash, Row, left},
};

/// Records of each list that `tasks` shows if it shows all lists.
const TASK_ITEMS: u64 = 20;

/// A record and the list that has it.
#[derive(Serialize)]
struct ListedObject<'a, T> {
    list: &'a str,
    #[serde(flatten)]
    record: &'a T,
}

/// Shows the lists of pending tasks.
pub(super) async fn run(session: &Session<'_>, args: &TasksArgs) -> Result<()> {
    let limit = match (args.limit, args.list) {
        (Some(limit), _) => limit,
        (None, Some(_)) => u64::MAX,
        (None, None) => TASK_ITEMS,
    };
    let Session { client, console, .. } = session;
    // One more than is shown, to know whether there are more.
    let page_size = page_size(limit.checked_add(1));
    let mut printer = Printer {
        console,
        limit: usize::try_from(limit).unwrap_or(usize::MAX),
        has_printed: false,
    };
    let is_upgraded = client.policy_settings().await?.is_some();
    for list in args.lists() {
        let org_unit = args.org_unit.clone();
        match list {
            TaskList::Records(records) => {
                let items = printer.read(pages_of(client, records, org_unit, page_size)).await?;
                let now = match items.first() {
                    Some(it) => session.time_for(it.record.kind()).await?,
                    None => None,
                };
                printer
                    .print(list, heading(records), &items, |it| records::row_at(&it.record, now))?;
            }
            TaskList::Tasks(tasks) if is_upgraded => {
                let mut listed = BTreeSet::new();
                let pages = client.tasks(tasks, org_unit, page_size).map_ok(move |mut page| {
                    page.retain(|it| listed.insert(it.identity()));
                    page
                });
                let items = unless_skipped(console, args, list, printer.read(pages.boxed()).await)?;
                let title = Language::ENGLISH.t(&format!("work-list-{tasks}"));
                printer.print(list, title, &items, |it| task_row(tasks, it))?;
            }
            TaskList::Tasks(_) if args.list.is_none() => {}
            TaskList::Tasks(tasks) => {
                let reason = format!("{tasks} is available when all servers are upgraded");
                return Err(CliError::Argument { argument: "--list", reason });
            }
            TaskList::Findings => {
                let filter = SearchFilter {
                    org_unit,
                    findings: FindingKind::all_general(),
                    ..SearchFilter::default()
                };
                let items = printer.read(find::findings(client, &filter, page_size)).await;
                let items = unless_skipped(console, args, list, items)?;
                printer.print(list, "Faults of recordings", &items, find::finding_row)?;
            }
            TaskList::IncompleteCases => {
                let filter = StatisticsFilter::of_pending_cases(org_unit);
                let pages = client.counted(&filter, Figure::IncompleteCases, page_size);
                let items = unless_skipped(console, args, list, printer.read(pages).await)?;
                let items: Vec<_> = items.into_iter().map(CountedObject::from).collect();
                printer.print(
                    list,
                    "Cases with an incomplete file",
                    &items,
                    CountedObject::incomplete_row,
                )?;
            }
        }
    }
    if !printer.has_printed && console.format() == OutputFormat::Human {
        console.progress().note("no tasks");
    }
    Ok(())
}

fn task_row(list: WorkList, task: &Task) -> Row {
    let time_title = Language::ENGLISH.t(&format!("work-list-{list}-time"));
    let mut row = vec![
        left(task.kind.to_uppercase(), &task.id),
        left("UNIT", task.org_unit.as_ref().or_dash()),
    ];
    row.extend((task.kind != "case").then(|| left("CASE", task.case.as_ref().or_dash())));
    row.extend([
        left("PERSON", task.person.as_ref().or_dash()),
        left(time_title.to_uppercase(), task.time.or_dash()),
        left("CAUSE", table::joined(&task.causes, ", ")),
        left("DETAIL", &task.detail),
    ]);
    row
}

/// The other lists need neither the index nor the permission to read statistics.
fn unless_skipped<T>(
    console: &Console,
    args: &TasksArgs,
    list: TaskList,
    items: Result<Vec<T>, ClientError>,
) -> Result<Vec<T>> {
    match items {
        Err(ClientError::Server(error)) if args.list.is_none() => match error.code {
            Some(RejectionCode::IndexRebuilding) => {
                console.warn(&format!("{} are not listed: {error}", list.name()));
                Ok(Vec::new())
            }
            Some(
                RejectionCode::PermissionDenied
                | RejectionCode::OutsideScope
                | RejectionCode::NotFound,
            ) => Ok(Vec::new()),
            _ => Err(ClientError::Server(error).into()),
        },
        items => Ok(items?),
    }
}

struct Printer<'a> {
    console: &'a Console,
    limit: usize,
    has_printed: bool,
}

impl Printer<'_> {
    /// Reads pages until they have more items than are shown.
    async fn read<T>(&self, mut pages: Pages<'_, T>) -> Result<Vec<T>, ClientError> {
        let mut items = Vec::new();
        while items.len() <= self.limit
            && let Some(page) = pages.try_next().await?
        {
            items.extend(page);
        }
        Ok(items)
    }

    fn print<T: Serialize>(
        &mut self,
        list: TaskList,
        heading: &str,
        items: &[T],
        row: impl Fn(&T) -> Row,
    ) -> Result<()> {
        let (list, mut shown) = (list.name(), items.iter().take(self.limit));
        if self.console.format() == OutputFormat::Json || items.is_empty() {
            return shown
                .try_for_each(|record| self.console.object(&ListedObject { list, record }));
        }
        let mut lines = Vec::from_iter(self.has_printed.then(String::new));
        lines.push(format!("{heading} ({list}):"));
        lines.extend(table::lines(shown.map(row).collect()));
        if items.len() > self.limit {
            lines.push(format!("there are more: `custos tasks --list {list}` shows all"));
        }
        self.has_printed = true;
        self.console.lines(lines)
    }
}

/// Requests a list.
fn pages_of(
    client: &Client,
    list: RecordList,
    org_unit: Option<String>,
    page_size: u32,
) -> Pages<'_, Revision> {
    let page_token = String::new();
    let cases = |archive: ArchiveFilter, org_unit| {
        let archive = archive.into();
        client.list(ListCasesRequest { org_unit, archive, page_size, ..Default::default() })
    };
    let evidence = |unassigned, org_unit| {
        let pages = client.list_evidence(ListEvidenceRequest {
            org_unit,
            unassigned,
            retention_expired: !unassigned,
            page_size,
            ..Default::default()
        });
        let metadata = |page: Vec<EvidenceSummary>| -> Vec<Revision> {
            page.into_iter().filter_map(|it| it.metadata).collect()
        };
        pages.map_ok(metadata).boxed()
    };
    match list {
        RecordList::ArchiveDue => cases(ArchiveFilter::Due, org_unit),
        RecordList::ArchiveOverdue => cases(ArchiveFilter::Overdue, org_unit),
        RecordList::HoldsToReview => {
            client.list(ListHoldsRequest { org_unit, active: true, page_size, page_token })
        }
        RecordList::GrantsPending => {
            client.list(ListGrantsRequest { org_unit, pending: true, page_size, page_token })
        }
        RecordList::DispositionsPending => {
            client.list(ListDispositionsRequest { org_unit, pending: true, page_size, page_token })
        }
        RecordList::RecordersSilent => client.list(ListRecordersRequest {
            org_unit,
            silent: true,
            page_size,
            ..Default::default()
        }),
        RecordList::Unassigned => evidence(true, org_unit),
        RecordList::RetentionExpired => evidence(false, org_unit),
        RecordList::FindingsOpen => {
            client.list(ListFindingsRequest { org_unit, open: true, page_size, page_token })
        }
        RecordList::All
        | RecordList::ChangesPending
        | RecordList::KeysRecovered
        | RecordList::GrantsNewest
        | RecordList::FindingsNewest
        | RecordList::SamplesNewest => unreachable!("`--list` does not accept it"),
    }
}

fn heading(list: RecordList) -> &'static str {
    match list {
        RecordList::All
        | RecordList::ChangesPending
        | RecordList::KeysRecovered
        | RecordList::GrantsNewest
        | RecordList::FindingsNewest
        | RecordList::SamplesNewest => "All",
        RecordList::FindingsOpen => "Findings of reviewers that await correction",
        RecordList::Unassigned => "Unassigned evidence",
        RecordList::ArchiveDue => "Closed cases to be archived",
        RecordList::ArchiveOverdue => "Closed cases whose archiving is overdue",
        RecordList::HoldsToReview => "Holds to be reviewed",
        RecordList::GrantsPending => "Pending grant requests",
        RecordList::DispositionsPending => "Pending dispositions",
        RecordList::RecordersSilent => "Recorders without recent uploads",
        RecordList::RetentionExpired => "Evidence whose retention has expired",
    }
}
