use custos_client::{Client, Pages};
use custos_core::{
    EvidenceSummary,
    records::{RecordList, Revision},
};
use custos_wire::v1::{
    ArchiveFilter, ListCasesRequest, ListDispositionsRequest, ListEvidenceRequest,
    ListGrantsRequest, ListHoldsRequest, ListRecordersRequest,
};
use futures::{StreamExt, TryStreamExt};
use serde::Serialize;

use super::Session;
use crate::{
    args::TasksArgs, commands::session::page_size, error::Result, output::OutputFormat, records,
    table,
};

/// Records of each list that `tasks` shows if it shows all lists.
const TASK_ITEMS: u64 = 20;

/// A record and the list that has it.
#[derive(Serialize)]
struct ListedObject<'a> {
    list: RecordList,
    #[serde(flatten)]
    record: &'a Revision,
}

/// Shows the lists of pending tasks.
pub(super) async fn run(session: &Session<'_>, args: &TasksArgs) -> Result<()> {
    let limit = match (args.limit, args.list) {
        (Some(limit), _) => limit,
        (None, Some(_)) => u64::MAX,
        (None, None) => TASK_ITEMS,
    };
    let console = session.console;
    let mut shown = false;
    for list in args.lists() {
        // One more than is shown, to know whether there are more.
        let page_size = page_size(limit.checked_add(1));
        let mut pages = pages_of(&session.client, list, args.org_unit.clone(), page_size);
        let mut items = Vec::new();
        while (items.len() as u64) <= limit
            && let Some(page) = pages.try_next().await?
        {
            items.extend(page);
        }
        let more = items.len() as u64 > limit;
        items.truncate(usize::try_from(limit).unwrap_or(usize::MAX));
        if console.format() == OutputFormat::Json {
            items.iter().try_for_each(|record| console.object(&ListedObject { list, record }))?;
        } else if !items.is_empty() {
            let mut lines = vec![format!("{} ({list}):", heading(list))];
            lines.extend(table::lines(items.iter().map(|it| records::row(&it.record)).collect()));
            if more {
                lines.push(format!("there are more: `custos tasks --list {list}`"));
            }
            console.lines(shown.then(String::new).into_iter().chain(lines))?;
        }
        shown |= !items.is_empty();
    }
    if !shown && console.format() == OutputFormat::Human {
        console.progress().note("no tasks");
    }
    Ok(())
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
        RecordList::All => unreachable!("`--list` does not accept it"),
    }
}

fn heading(list: RecordList) -> &'static str {
    match list {
        RecordList::All => "All",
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
