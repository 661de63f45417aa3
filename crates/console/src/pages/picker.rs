//! Answers `picker.js`: the records that fit a `text`, or the names of each `value`.
//!
//! `role` selects persons, `own` selects the viewer's unit and those below it, and `all` includes
//! inactive records and archived cases. With `org_unit`, custodians are those who can keep its cases.

use axum::response::Response;
use custos_core::{
    Role,
    records::{Person, Record, RecordKind, RecordName, Revision},
    reference::{ReferenceKind, is_alike},
};
use custos_ledger::finding::{FindRecords, FoundRecords};
use custos_texts::text;
use serde_json::{Value, json};

use super::Visit;
use crate::{failure::Failure, links::to_json, page::Page};

const CHOICES_MAX: usize = 20;

impl Visit {
    pub(crate) async fn find_records(&self, query: FindRecords) -> Result<FoundRecords, Failure> {
        Ok(self.console.gateway.find_records(&self.actor, query).await?)
    }

    /// Returns the custodians of a unit and of those above it who fit a text, the nearest first.
    pub(crate) async fn custodians_for(
        &self,
        unit: &str,
        text: &str,
    ) -> Result<Vec<Revision>, Failure> {
        let wanted = FindRecords {
            text: text.to_owned(),
            role: Some(Role::Custodian),
            active_only: true,
            limit: 1000,
            ..FindRecords::of(RecordKind::Person)
        };
        let mut all = self.find_records(wanted).await?.items;
        let (mut found, mut next) = (Vec::new(), Some(unit.to_owned()));
        while let Some(id) = next.take() {
            found.extend(all.extract_if(
                ..,
                |it| matches!(&it.record, Record::Person(it) if it.org_unit == id),
            ));
            let unit = self.read(RecordName { kind: RecordKind::OrgUnit, id }).await?;
            if let Some(Record::OrgUnit(unit)) = unit.map(|it| it.record) {
                next = unit.parent;
            }
        }
        Ok(found)
    }

    /// A developer, and an administrator during the setup, have no record.
    pub(crate) async fn own_record(&self) -> Result<Option<Person>, Failure> {
        let name = RecordName { kind: RecordKind::Person, id: self.actor.name.clone() };
        Ok(match self.read(name).await?.map(|it| it.record) {
            Some(Record::Person(person)) => Some(person),
            _ => None,
        })
    }
}

pub(crate) async fn suggest(visit: Visit) -> Result<Response, Failure> {
    let Visit { page, query, .. } = &visit;
    let kind = ReferenceKind::from_name(&query.text("kind")).ok_or_else(Failure::not_found)?;
    let mut wanted = FindRecords::of(kind.record_kind().unwrap_or(RecordKind::Person));
    wanted.ids = query.all("value").map(str::to_owned).collect();
    let found = match wanted.ids.is_empty() {
        true => matches(&visit, kind, wanted).await?,
        false => visit.find_records(wanted).await?,
    };
    let text = query.text("text");
    let choices = found.items.iter().filter_map(|it| choice(page, kind, &it.record, &text));
    let summary = match found.total {
        0 if query.has("org_unit") && text.is_empty() => "picker-no-custodian",
        0 => "picker-nothing-matches",
        total if total > found.items.len() as u64 => "picker-many-matches",
        _ => "picker-matches",
    };
    let summary = text!(page.language, summary, count = found.total);
    Ok(to_json(&json!({ "choices": Vec::from_iter(choices), "summary": summary })))
}

async fn matches(
    visit: &Visit,
    kind: ReferenceKind,
    all: FindRecords,
) -> Result<FoundRecords, Failure> {
    let (query, own_unit) = (&visit.query, visit.own_record().await?.map(|it| it.org_unit));
    let wanted = FindRecords {
        text: query.text("text"),
        org_unit: own_unit
            .clone()
            .filter(|_| query.has("own") && !visit.page.is_for_administrator()),
        role: query.parse("role")?.or((kind == ReferenceKind::Officer).then_some(Role::Officer)),
        active_only: !query.has("all"),
        limit: CHOICES_MAX,
        ..all
    };
    if let (Some(Role::Custodian), Some(unit)) = (wanted.role, query.optional("org_unit")) {
        let mut items = visit.custodians_for(&unit, &wanted.text).await?;
        let total = items.len() as u64;
        items.truncate(CHOICES_MAX);
        return Ok(FoundRecords { items, total });
    }
    if query.has("text") {
        return visit.find_records(wanted).await;
    }
    // Before the first key, the viewer's own cases and colleagues come first.
    let near = match kind {
        ReferenceKind::Case => FindRecords { mine: true, ..wanted.clone() },
        _ => FindRecords { org_unit: own_unit, ..wanted.clone() },
    };
    let (near, mut found) = tokio::try_join!(visit.find_records(near), visit.find_records(wanted))?;
    found.items.retain(|it| !near.items.contains(it));
    found.items = near.items.into_iter().chain(found.items).take(CHOICES_MAX).collect();
    Ok(found)
}

fn choice(page: &Page, kind: ReferenceKind, record: &Record, typed: &str) -> Option<Value> {
    let mut value = record.id();
    let (name, notes) = match record {
        Record::Case(it) => (
            it.title.as_ref().map(|title| format!("{} {title}", it.id)),
            [
                Some(super::cases::progress(page, it)),
                it.parties.first().map(|it| it.name.clone()),
                Some(page.unit(&it.org_unit)),
            ],
        ),
        Record::Person(it) => {
            if kind == ReferenceKind::Officer {
                value = it.certificate_no.as_ref()?;
            }
            let (role, unit) = (page.name(it.role), page.unit(&it.org_unit));
            let name = it.title.as_ref().unwrap_or(&it.id);
            (Some(name.clone()), [it.certificate_no.clone(), Some(role), Some(unit)])
        }
        Record::OrgUnit(it) => {
            let title = page.unit_title(&it.id, &it.title).to_owned();
            (Some(title), [it.parent.as_ref().map(|it| page.unit(it)), None, None])
        }
        Record::Recorder(it) => {
            let holder = it.issued_to.as_ref().map(|it| page.person(it));
            (None, [holder, it.model.clone(), Some(page.unit(&it.org_unit))])
        }
        Record::Station(it) => (None, [Some(page.unit(&it.org_unit)), None, None]),
        _ => return None,
    };
    let name = name.as_deref().unwrap_or(value);
    let note = Vec::from_iter(notes.into_iter().flatten()).join(" · ");
    let is_exact = is_alike(value, typed) || is_alike(name, typed);
    Some(json!({ "value": value, "name": name, "note": note, "is_exact": is_exact }))
}
