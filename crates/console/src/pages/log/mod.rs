//! The custody log by person, item, action and period.

pub(super) mod csv;
pub(crate) mod entry;

use std::collections::{BTreeSet, HashMap};

use askama::Template;
use axum::response::Response;
use custos_core::{
    Calendar, CustodyEntry, CustodyEvent, EvidenceId, LogIndex, ParameterKey as Key,
    derived::DerivedKind,
    records::{Record, RecordKind, RecordName},
    search::{Search, SearchFilter, SearchResult},
};
use custos_ledger::{EntryPage, GetEvidenceSummary, audit::FindEntries, finding::FindRecords};
use custos_texts::text;
use futures::{StreamExt, TryStreamExt, stream};

use self::entry::EntryRow;
use super::{Visit, case_url, directory::link};
use crate::{
    failure::{Failure, Problem},
    form::Form,
    page::{Page, render},
    wording::Wording,
};

const PAGE_ITEMS: usize = 50;
/// Most items that are offered for a file name.
const CHOICES_MAX: usize = 10;
const LOOKUPS_AT_ONCE: usize = 16;
/// Short pages of the ledger that are joined, before the viewer is asked whether to go on.
const READS_MAX: usize = 5;

#[derive(Template)]
#[template(path = "log/log.html")]
struct LogScreen {
    page: Page,
    query: Form,
    problem: Problem,
    /// The item or record that a link has chosen.
    subject: Option<String>,
    /// The items that the typed words can mean, if there are several.
    choices: Vec<SearchResult>,
    /// `None` if the filter is not complete.
    rows: Option<Vec<Row>>,
    /// Entries of this page that are folded away, because a list has only shown its thumbnails.
    folded: usize,
    next: Option<String>,
}

struct Row {
    entry: CustodyEntry,
    words: EntryRow,
    /// What the entry is about, and its page.
    subject: String,
    url: Option<String>,
}

impl Row {
    fn new(page: &Page, entry: CustodyEntry, files: &HashMap<EvidenceId, String>) -> Self {
        let parameter = |key| entry.parameters.0.iter().find(|it| it.0 == key).map(|it| &it.1);
        let (subject, url) = match (entry.evidence_id, &entry.record) {
            (Some(id), _) => match files.get(&id) {
                Some(name) => (name.clone(), Some(format!("/evidence/{id}"))),
                None => (page.t("common-evidence").to_owned(), None),
            },
            (_, None) if listed(&entry).next().is_some() => {
                let first = listed(&entry).next().and_then(|it| files.get(&it));
                let count = text!(page.language, "log-item-count", count = listed(&entry).count());
                (first.map_or(count.clone(), |name| format!("{name} · {count}")), None)
            }
            (_, Some(path)) => (record_name(page, path), path.strip_prefix("case/").map(case_url)),
            _ => (parameter(Key::Person).map(|it| page.person(it)).unwrap_or_default(), None),
        };
        let mut words = EntryRow::new(page, &entry);
        if entry.action == CustodyEvent::DirectoryChanged && parameter(Key::Active).is_some() {
            words.detail = directory_values(page, &entry);
        }
        let is_unspecific = entry.action == CustodyEvent::Rejected
            || entry.record.as_ref().is_some_and(|it| it.starts_with("change/"))
            || entry.action == CustodyEvent::DirectoryChanged && words.detail.is_empty();
        let command = parameter(Key::Command).and_then(|it| Wording(page.language).known_title(it));
        if let Some(title) = command.filter(|_| is_unspecific) {
            let separator = if words.detail.is_empty() { "" } else { " · " };
            words.detail = format!("{title}{separator}{}", words.detail);
        }
        Self { entry, words, subject, url }
    }

    /// Returns the address of all entries about the same item or record.
    fn history(&self) -> Option<String> {
        let item = self.entry.evidence_id.map(|id| format!("/log?evidence={id}"));
        item.or_else(|| Some(link("/log", "record", self.entry.record.as_ref()?)))
    }
}

/// Returns the items of an entry that is about several.
fn listed(entry: &CustodyEntry) -> impl Iterator<Item = EvidenceId> {
    entry.parameters.0.iter().filter(|it| it.0 == Key::Evidence).filter_map(|it| it.1.parse().ok())
}

fn is_about_thumbnails(entry: &CustodyEntry) -> bool {
    let kinds = entry.parameters.0.iter().filter(|it| it.0 == Key::Kind);
    entry.event() == CustodyEvent::DerivedFilesShown
        && !kinds.filter_map(|it| DerivedKind::from_name(&it.1)).any(DerivedKind::is_text)
}

fn record_name(page: &Page, path: &str) -> String {
    let (kind, id) = path.split_once('/').unwrap_or(("", path));
    match RecordKind::from_name(kind) {
        Some(RecordKind::Person) => page.person(id),
        Some(RecordKind::OrgUnit) => page.unit(id),
        Some(RecordKind::Policy) => page.t("common-policy").to_owned(),
        Some(RecordKind::Key) => page.t("log-key-or-account").to_owned(),
        _ => id.to_owned(),
    }
}

/// Says what a change of the directory has set.
fn directory_values(page: &Page, entry: &CustodyEntry) -> String {
    let parameters = &entry.parameters.0;
    let id = entry.record.as_deref().and_then(|it| it.split_once('/')).map_or("", |it| it.1);
    // The holder of a key need not be in the directory, and is then known only by name and role.
    let holder = |name: &str| match parameters.iter().find(|it| it.0 == Key::Role) {
        Some((_, role)) => page.person(format!("{name} ({role})")),
        None => page.person(name),
    };
    let values = parameters.iter().filter_map(|(key, value)| match key {
        Key::Title => Some(page.unit_title(id, value).to_owned()),
        Key::Role | Key::Clearance => Some(page.name(value)),
        Key::OrgUnit => Some(page.unit(value)),
        Key::Holder => Some(text!(page.language, "log-held-by", holder = holder(value))),
        Key::Active if value == "false" => Some(page.t("log-inactive").to_owned()),
        _ => None,
    });
    let is_in_store = entry.record.as_ref().is_some_and(|it| it.starts_with("recorder/"))
        && parameters.iter().all(|it| it.0 != Key::Holder);
    let store = is_in_store.then(|| page.t("log-in-store").to_owned());
    Vec::from_iter(values.chain(store)).join(" · ")
}

/// Returns the names of the items that exist and that the viewer may read.
async fn file_names(
    visit: &Visit,
    ids: BTreeSet<EvidenceId>,
) -> Result<HashMap<EvidenceId, String>, Failure> {
    let read =
        |id| async move { Failure::unless_rejected(visit.read(GetEvidenceSummary(id)).await) };
    let found: Vec<_> = stream::iter(ids).map(read).buffered(LOOKUPS_AT_ONCE).try_collect().await?;
    let named = found.into_iter().flatten().flatten().map(|it| {
        let kind = visit.page.name(it.descriptor.kind);
        (it.evidence_id, it.descriptor.file_name.unwrap_or(kind))
    });
    Ok(named.collect())
}

async fn rows(visit: &Visit, entries: Vec<CustodyEntry>) -> Result<Vec<Row>, Failure> {
    let ids =
        entries.iter().filter_map(|it| it.evidence_id.or_else(|| listed(it).next())).collect();
    let files = file_names(visit, ids).await?;
    let mut rows = Vec::from_iter(entries.into_iter().map(|it| Row::new(&visit.page, it, &files)));
    for row in rows.iter_mut().filter(|it| it.entry.evidence_id.is_none()) {
        if let Some(case) = case_of(visit, &row.entry).await? {
            (row.subject, row.url) = (format!("{} · {case}", row.subject), Some(case_url(&case)));
        }
    }
    Ok(rows)
}

/// Returns the case that the hold or grant of an entry covers, if the viewer may know it.
async fn case_of(visit: &Visit, entry: &CustodyEntry) -> Result<Option<String>, Failure> {
    let (kind, id) = match entry.record.as_deref().and_then(|it| it.split_once('/')) {
        Some(("hold", id)) => (RecordKind::Hold, id.to_owned()),
        Some(("grant", id)) => (RecordKind::Grant, id.to_owned()),
        _ => return Ok(None),
    };
    let found = Failure::unless_rejected(visit.read(RecordName { kind, id }).await)?;
    Ok(match found.flatten().map(|it| it.record) {
        Some(Record::Hold(it)) => it.target.case,
        Some(Record::Grant(it)) => it.case,
        _ => None,
    })
}

/// Accepts a name that was typed and not chosen. Stations and services are not in the picker.
async fn actor(visit: &Visit) -> Result<Option<String>, Failure> {
    let Some(typed) = visit.query.optional("person") else { return Ok(None) };
    for kind in [RecordKind::Person, RecordKind::Station] {
        let exact = FindRecords { ids: vec![typed.clone()], ..FindRecords::of(kind) };
        if visit.find_page(exact).await?.0.items.iter().any(|it| it.record.id() == typed) {
            return Ok(Some(typed));
        }
    }
    let similar = FindRecords { text: typed.clone(), ..FindRecords::of(RecordKind::Person) };
    match &visit.find_page(similar).await?.0.items[..] {
        [] => Ok(Some(typed)),
        [only] => Ok(Some(only.record.id().to_owned())),
        _ => Err(Failure::said("person", "log-several-people")),
    }
}

/// Returns the item of a link, of a typed ID or address, or of words that fit only one. Otherwise
/// returns those that the words fit.
async fn item(visit: &Visit) -> Result<(Option<EvidenceId>, Vec<SearchResult>), Failure> {
    let typed = visit.query.text("item");
    let pasted = typed.split(['/', '?', '#']).find_map(|it| it.parse().ok());
    let id = visit.query.parse("evidence")?.or(pasted);
    if id.is_some() || typed.is_empty() {
        return Ok((id, Vec::new()));
    }
    let text = typed.split_whitespace().map(str::to_owned).collect();
    let filter = SearchFilter { text, ..SearchFilter::default() };
    let found = visit.read(Search { filter, limit: CHOICES_MAX, ..Search::default() }).await?;
    match &found.results[..] {
        [] => Err(Failure::said("item", "log-unknown-evidence")),
        [only] => Ok((Some(only.evidence.evidence_id), Vec::new())),
        _ => Ok((None, found.results)),
    }
}

async fn calendar(visit: &Visit) -> Result<Calendar, Failure> {
    let policy = visit.console.policy(&visit.actor).await?;
    Ok(Calendar { utc_offset_minutes: policy.supervision.utc_offset_minutes })
}

/// Reads the form. If there are choices, the filter lacks its item.
async fn filter(visit: &Visit) -> Result<(FindEntries, Vec<SearchResult>), Failure> {
    visit.console.gateway.check_has_filing().await?;
    let (calendar, actor, (evidence_id, choices)) =
        tokio::try_join!(calendar(visit), actor(visit), item(visit))?;
    let query = &visit.query;
    let day = |field| {
        let day = query.optional(field).map(|it| calendar.parse(&it, visit.page.now)).transpose();
        day.map_err(|_| Failure::said(field, "log-day-too-early"))
    };
    let (since, until) = (day("since")?.map(|it| it.since), day("until")?.map(|it| it.until));
    if until.is_some() && since >= until {
        return Err(Failure::said("until", "log-days-reversed"));
    }
    let record = query.optional("case").map(|it| format!("case/{it}")).or(query.optional("record"));
    if record.is_some() && (evidence_id.is_some() || !choices.is_empty()) {
        return Err(Failure::said("case", "log-item-or-case"));
    }
    let (action, before) = (query.parse("kind")?, query.parse("before")?.map(LogIndex));
    let limit = PAGE_ITEMS;
    Ok((FindEntries { actor, evidence_id, record, action, since, until, before, limit }, choices))
}

async fn entries(visit: &Visit, mut filter: FindEntries) -> Result<EntryPage, Failure> {
    let mut items = Vec::new();
    for _ in 0..READS_MAX {
        let found = visit.read(filter.clone()).await?;
        items.extend(found.items);
        (filter.before, filter.limit) = (found.next, PAGE_ITEMS.saturating_sub(items.len()));
        if filter.before.is_none() || filter.limit == 0 {
            break;
        }
    }
    Ok(EntryPage { items, next: filter.before })
}

pub(super) async fn show(visit: Visit) -> Result<Response, Failure> {
    let (mut choices, mut folded) = (Vec::new(), 0);
    let mut subject = visit.query.optional("record").map(|it| record_name(&visit.page, &it));
    let found = async {
        let wanted;
        (wanted, choices) = filter(&visit).await?;
        if let Some(id) = wanted.evidence_id.filter(|_| visit.query.has("evidence")) {
            let name = file_names(&visit, [id].into()).await?.remove(&id);
            subject = Some(name.unwrap_or_else(|| visit.page.t("common-evidence").to_owned()));
        }
        if !choices.is_empty() {
            return Ok((None, None));
        }
        let mut found = entries(&visit, wanted).await?;
        if !visit.query.has("thumbnails") {
            folded = found.items.extract_if(.., |it| is_about_thumbnails(it)).count();
        }
        let next = found.next.map(|it| visit.query.with("before", &it.0.to_string()));
        Ok((Some(rows(&visit, found.items).await?), next))
    };
    let (found, problem) = visit.page.attempt(found.await)?;
    let ((rows, next), Visit { page, query, .. }) = (found.unwrap_or_default(), visit);
    Ok(render(&LogScreen { page, query, problem, subject, choices, rows, folded, next }))
}
