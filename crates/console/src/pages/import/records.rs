//! Previews a table of units, people, recorders, stations or cases.

use std::collections::{HashMap, HashSet};

use async_trait::async_trait;
use bytes::Bytes;
use custos_core::{
    ErrorKind, LogIndex,
    records::{Record, RecordKind, RecordList, RecordsCommand, Revision},
};
use custos_exchange::import::{
    self, Difference, ImportKind, Importer, Mode, Outcome, Planned, Records, Step,
};
use custos_ledger::{
    Query,
    preview::{self, PreviewImport},
};
use custos_texts::text;
use custos_wire::WireError;
use parking_lot::Mutex;
use serde_json::{Value, json};

use super::{BATCH_COMMANDS, Preview, Verdict, Visit};
use crate::{
    failure::Failure,
    pages::{directory::subject_of, list},
    wording::Wording,
};

/// Remembers the records that it has read, because the commands must build on the same revisions.
struct Reading<'a> {
    visit: &'a Visit,
    seen: Mutex<HashMap<String, Revision>>,
}

#[async_trait]
impl Records for Reading<'_> {
    type Error = Failure;

    fn kind(failure: &Failure) -> ErrorKind {
        if let Failure::Error(it) = failure { it.kind } else { ErrorKind::Internal }
    }

    async fn get(&self, kind: RecordKind, id: &str) -> Result<Revision, Failure> {
        let found = self.visit.console.gateway.record(&self.visit.actor, kind, id).await?;
        self.seen.lock().insert(found.record.id().to_owned(), found.clone());
        Ok(found)
    }

    async fn execute(
        &self,
        _: RecordsCommand,
        _: Option<&Revision>,
    ) -> Result<(LogIndex, Option<Revision>), Failure> {
        Err(WireError::new(ErrorKind::Internal, "a preview executes nothing").into())
    }

    async fn preview(&self, query: PreviewImport) -> Result<preview::Preview, Failure> {
        self.visit.read(query).await
    }
}

/// Returns the field with which a command names a unit or a person.
fn reference(command: &mut RecordsCommand, kind: RecordKind) -> Option<&mut String> {
    let (unit, person) = match command {
        RecordsCommand::UpdateOrgUnit(it) => (it.org_unit.parent.as_mut(), None),
        RecordsCommand::UpdatePerson(it) => (Some(&mut it.person.org_unit), None),
        RecordsCommand::UpdateStation(it) => (Some(&mut it.station.org_unit), None),
        RecordsCommand::UpdateRecorder(it) => {
            (Some(&mut it.recorder.org_unit), it.recorder.issued_to.as_mut())
        }
        RecordsCommand::CreateCase(it) => (Some(&mut it.org_unit), Some(&mut it.custodian)),
        _ => (None, None),
    };
    if kind == RecordKind::OrgUnit { unit } else { person }
}

/// The console shows names and not IDs, so a table may have a name that only one record has.
async fn resolve_names(
    visit: &Visit,
    kind: RecordKind,
    lines: &mut [Planned],
) -> Result<(), Failure> {
    if lines.iter_mut().all(|it| reference(&mut it.command, kind).is_none()) {
        return Ok(());
    }
    let units = lines.iter().filter(|it| matches!(it.command, RecordsCommand::UpdateOrgUnit(_)));
    let mut ids: HashSet<_> = units.map(|it| it.id.clone()).collect();
    let mut named: HashMap<String, Vec<String>> = HashMap::new();
    for found in visit.every(kind).await? {
        let (id, title) = match found.record {
            Record::OrgUnit(it) => (it.id, it.title),
            Record::Person(it) => (it.id, it.title.unwrap_or_default()),
            _ => continue,
        };
        ids.insert(id.clone());
        named.entry(title).or_default().push(id);
    }
    for name in lines.iter_mut().filter_map(|it| reference(&mut it.command, kind)) {
        if let Some([only]) = named.get(name).filter(|_| !ids.contains(name)).map(Vec::as_slice) {
            name.clone_from(only);
        }
    }
    Ok(())
}

/// Returns the IDs of the records of a kind that have a pending change.
async fn proposed(visit: &Visit, kind: RecordKind) -> Result<HashSet<String>, Failure> {
    let changes = visit.whole_list(list(RecordList::ChangesPending, 1000)).await?;
    let subjects = changes.iter().filter_map(|it| subject_of(&it.record));
    Ok(subjects.filter(|it| it.0.kind == kind).map(|it| it.0.id).collect())
}

impl Preview<'_> {
    fn value(&self, column: &str, value: &Value) -> String {
        match (column, value) {
            ("unit" | "parent", Value::String(id)) => self.page.unit(id),
            ("issued_to" | "custodian", Value::String(id)) => self.page.person(id),
            _ => Wording(self.page.language).text(column, value),
        }
    }

    fn describe_new(&self, kind: ImportKind, command: &RecordsCommand) -> String {
        let mut values = match command {
            RecordsCommand::UpdateOrgUnit(it) => json!(it.org_unit),
            RecordsCommand::UpdatePerson(it) => json!(it.person),
            RecordsCommand::UpdateStation(it) => json!(it.station),
            RecordsCommand::UpdateRecorder(it) => json!(it.recorder),
            RecordsCommand::CreateCase(it) => json!({
                "case_type": it.case_type, "org_unit": it.org_unit, "title": it.title,
                "location": it.location, "officers": it.officers, "custodian": it.custodian,
                "classification": it.classification,
            }),
            _ => json!({}),
        };
        values["unit"] = values["org_unit"].take();
        let texts = kind.columns()[1..].iter().filter_map(|column| match &values[*column] {
            Value::Null | Value::Bool(true) => None,
            Value::Bool(false) => Some(self.page.t("import-inactive").to_owned()),
            value => Some(self.value(column, value)),
        });
        Vec::from_iter(texts).join(" · ")
    }

    fn describe_change(&self, it: &Difference) -> String {
        let (page, [old, new]) =
            (self.page, [&it.old, &it.new].map(|one| self.value(it.column, one)));
        let id = if it.has_lost_zeros() { "import-change-lost-zeros" } else { "import-change" };
        text!(page.language, id, column = self.kind.column(page, it.column), old, new)
    }

    fn reject(&mut self, line: &Planned, failure: Failure) {
        let Failure::Error(error) = &failure else { return };
        let is_unknown = error.kind == ErrorKind::NotFound
            || failure.is(custos_core::RejectionCode::InvalidReference);
        let text = match error.field.as_deref().filter(|_| is_unknown) {
            Some("org_unit" | "parent") => self.page.t("import-unknown-unit"),
            Some("issued_to" | "custodian") => self.page.t("import-unknown-person"),
            _ => failure.message(self.page.language),
        };
        let row = self.add(Verdict::Rejected, line.line, &line.id, text.to_owned());
        row.detail.clone_from(&error.message);
    }
}

pub(super) async fn judge(
    visit: &Visit,
    kind: ImportKind,
    file: Bytes,
    sheet: Option<String>,
    preview: &mut Preview<'_>,
) -> Result<(), Failure> {
    let plan = preview.parse(move || import::plan(kind, &file, sheet.as_deref())).await;
    let Some(import::Plan { commands: mut lines, faults, warnings }) = plan else { return Ok(()) };
    if !preview.accepts(lines.len(), faults, warnings)? {
        return Ok(());
    }
    for named in [RecordKind::OrgUnit, RecordKind::Person] {
        resolve_names(visit, named, &mut lines).await?;
    }
    let waiting = proposed(visit, kind.record_kind()).await?;
    let reason = visit.page.t("import-imported-from-table");
    let (reading, mut commands) = (Reading { visit, seen: Mutex::default() }, Vec::new());
    let mut importer = Importer::new(&reading, kind, &lines, reason, Mode::Preview);
    while let Some((line, outcome)) = importer.next_line().await {
        let existing = reading.seen.lock().remove(&line.id);
        match outcome? {
            Outcome::Same => _ = preview.add(Verdict::Same, line.line, &line.id, String::new()),
            _ if waiting.contains(&line.id) => {
                let text = visit.page.t("import-earlier-change-waits");
                preview.add(Verdict::Waiting, line.line, &line.id, text.to_owned());
            }
            Outcome::Cannot(fault) => preview.report(Verdict::Rejected, &line.id, fault),
            Outcome::Rejected(failure) => preview.reject(line, failure),
            Outcome::WouldBeRejected(it) | Outcome::Proposed { obstacle: Some(it), .. } => {
                preview.reject(line, WireError::from(it).into());
            }
            accepted => {
                preview.needs_approval |= matches!(accepted, Outcome::Proposed { .. });
                let step = import::step(line, existing.as_ref().map(|it| &it.record), reason);
                let (verdict, text) = match &step {
                    Step::Change { differences, .. } => {
                        let texts = differences.iter().map(|it| preview.describe_change(it));
                        (Verdict::Changed, Vec::from_iter(texts).join(" · "))
                    }
                    _ => (Verdict::Added, preview.describe_new(kind, &line.command)),
                };
                preview.add(verdict, line.line, &line.id, text);
                let revisions = existing.map_or(0, |it| it.version)..;
                commands.extend(step.commands().iter().cloned().zip(revisions.map(Some)));
            }
        }
    }
    for batch in commands.chunks(BATCH_COMMANDS) {
        let (commands, revisions) = batch.iter().cloned().unzip();
        preview.add_batch(&Query::Preview(PreviewImport { commands }), revisions);
    }
    Ok(())
}
