//! The files of a package that people read (rule R22). They are made of verified data only,
//! except for the marks of doubtful times, and the gaps and findings of a case.

use std::{collections::BTreeMap, io};

use askama::Template;
use custos_core::{CustodyEvent, LogIndex, records::DoubtfulTimes, text::grouped};
use custos_texts::Bilingual;
use custos_verify::{
    bag::{self, Files},
    entry::{Entry, Private, action},
    names,
    report::{Caution, Item, Report, Verified},
    text::format_time,
};
use data_encoding::HEXLOWER;

use super::{
    case_sheet::{CaseSheet, CaseStatus},
    redacted_cover,
};
use crate::printable;

/// Most entries of one history on the cover sheet.
const ROWS_MAX: usize = 500;

/// Returns the name of a value in the local language, and in the words of the verifier.
pub(super) fn label(name: &str) -> String {
    let ids = [format!("sheet-name-{name}"), format!("name-{name}")];
    let [local, _] = Bilingual::languages();
    let translated = ids.iter().find(|id| local.has(id)).map_or("", |id| local.t(id));
    format!("{translated} {}", name.replace('-', " "))
}

/// Translates the value of a field that has a fixed list of them.
fn field_value(field: &str, value: &str) -> String {
    let [local, _] = Bilingual::languages();
    let is_listed = matches!(field, "kind" | "stage" | "classification" | "document");
    if is_listed && local.has(&format!("name-{value}")) {
        label(value)
    } else {
        printable::lines(value)
    }
}

/// Finds an event that is stored under a more general action.
fn event_of(action: u64, command: &str) -> Option<CustodyEvent> {
    let action = CustodyEvent::from_name(&names::action(action))?;
    CustodyEvent::ALL
        .iter()
        .copied()
        .find(|event| (event.action(), event.command()) == (action, Some(command)))
}

/// Marks the time of an entry if it is doubtful.
pub(super) fn marked_time(time: &str, index: u64, doubtful: &DoubtfulTimes) -> String {
    match doubtful.contains(LogIndex(index)) {
        true => format!("{time} ({})", Bilingual::text("sheet-doubtful")),
        false => time.to_owned(),
    }
}

/// Returns `README.txt`, given the text that describes the files.
pub(super) fn instructions(contents: &str) -> String {
    [contents, "readme-verifying"].map(|id| Bilingual::text(id).join("\n\n") + "\n").join("\n")
}

/// Returns the record and the parameters of an entry in one line.
pub fn details(entry @ Entry { leaf, private }: &Entry) -> String {
    let record = leaf.record.iter().chain(private.iter().flat_map(|it| &it.record)).cloned();
    let values = private.iter().flat_map(|it| &it.parameters);
    // The items of an inventory are shown once, with the case.
    let is_item = |name: &str| {
        leaf.action == action::RECORDS_EXPORTED && matches!(name, "evidence" | "missing")
    };
    let values = values.filter(|(name, _)| !is_item(name));
    // A correction shows its new descriptor. That of the upload is shown with the item.
    let is_correction = names::event(entry) == "evidence-updated";
    let values =
        values.chain(private.iter().filter(|_| is_correction).flat_map(|it| &it.descriptor));
    Vec::from_iter(record.chain(values.map(|(name, value)| format!("{name} {value}")))).join(", ")
}

struct Row {
    index: u64,
    time: String,
    action: String,
    actor: Option<String>,
    details: String,
    is_note: bool,
}

pub(super) struct Histories {
    /// The first entries of each history.
    rows: BTreeMap<String, Vec<Row>>,
    /// Index and time of the newest entry, which is the last copy.
    newest: (u64, String),
    doubtful: DoubtfulTimes,
    has_doubtful: bool,
}

impl Histories {
    pub(super) fn new(doubtful: DoubtfulTimes) -> Self {
        Self { rows: BTreeMap::new(), newest: (0, String::new()), doubtful, has_doubtful: false }
    }

    fn shown_time(&self, index: u64, time_ms: i64, private: Option<&Private>) -> String {
        let corrected = private.and_then(Private::corrected_time);
        let time = corrected.map_or_else(|| format_time(time_ms), str::to_owned);
        marked_time(&time, index, &self.doubtful)
    }

    pub(super) fn add(&mut self, id: &str, entry: &Entry) {
        let leaf = &entry.leaf;
        let time = self.shown_time(leaf.index, leaf.time_ms, entry.private.as_ref());
        self.has_doubtful |= self.doubtful.contains(LogIndex(leaf.index));
        if self.newest.0 < leaf.index {
            self.newest = (leaf.index, time.clone());
        }
        let rows = self.rows.entry(id.to_owned()).or_default();
        if rows.len() == ROWS_MAX {
            return;
        }
        let exact =
            entry.private.as_ref().and_then(|it| event_of(leaf.action, it.parameter("command")?));
        rows.push(Row {
            index: leaf.index,
            time,
            action: label(&exact.map_or_else(|| names::event(entry), |event| event.to_string())),
            actor: entry.private.as_ref().map(|it| it.actor.clone()),
            details: printable::lines(&details(entry)),
            is_note: leaf.action == action::NOTED,
        });
    }

    /// Shows the text of each note that the verified package has.
    pub(super) fn read_notes(&mut self, files: &dyn Files) {
        for (id, rows) in &mut self.rows {
            for row in rows.iter_mut().filter(|row| row.is_note) {
                let file = files.open(&format!("data/{id}/notes/{}.txt", row.index));
                if let Ok(text) = file.and_then(io::read_to_string) {
                    row.details = printable::lines(&text);
                }
            }
        }
    }
}

struct Sheet<'a> {
    id: &'a str,
    size: String,
    sha256: String,
    blake3: String,
    sealed_at: String,
    seal_index: u64,
    time_stamp: Option<String>,
    uploaded_by: &'a str,
    described: Vec<(String, String)>,
    cautions: Vec<(&'static str, String)>,
    entries: u64,
    has_withheld: bool,
    rows: &'a [Row],
}

impl<'a> Sheet<'a> {
    fn new(item: &'a Item, histories: &'a Histories) -> Self {
        let private = item.private.as_ref().expect("a package has the private part of the seal");
        let is_signature = |(name, _): &&(String, String)| name == "recorder-signature";
        let described = private.descriptor.iter().filter(|it| !is_signature(it));
        let described = described.chain(private.parameters.iter().filter(is_signature));
        Self {
            id: &item.evidence_id,
            size: grouped(item.size),
            sha256: HEXLOWER.encode(&item.content.sha256),
            blake3: HEXLOWER.encode(&item.content.blake3),
            sealed_at: histories.shown_time(item.seal_index, item.sealed_at_ms, Some(private)),
            seal_index: item.seal_index,
            time_stamp: item.time_stamp.map(|it| format_time(it.time_ms)),
            uploaded_by: &private.actor,
            described: described
                .map(|(name, value)| (label(name), field_value(name, value)))
                .collect(),
            cautions: cautions(item),
            entries: item.history.map_or(0, |it| it.entries),
            has_withheld: item.history.is_some_and(|it| it.withheld > 0),
            rows: &histories.rows[&item.evidence_id],
        }
    }
}

/// Returns the cautions of an item in the local language, and in the words of the verifier.
fn cautions(item: &Item) -> Vec<(&'static str, String)> {
    let [local, _] = Bilingual::languages();
    let summary = |caution| match caution {
        Caution::RecorderSignature(_) => "sheet-caution-signature",
        Caution::Changed(_) => "sheet-caution-changed",
        Caution::Recovered => "sheet-caution-recovered",
        Caution::ReadBackFailed => "sheet-caution-read-back",
        Caution::Clip(_) => "sheet-caution-clip",
    };
    item.cautions().into_iter().map(|it| (local.t(summary(it)), it.to_string())).collect()
}

struct Summary<'a> {
    report: &'a Report,
    exported_at: &'a str,
    has_doubtful: bool,
    exported_by: &'a str,
    keys_sha256: String,
    root: String,
    case: Option<CaseSheet<'a>>,
    sheets: Vec<Sheet<'a>>,
}

#[derive(Template)]
#[template(path = "cover.html")]
struct Cover<'a> {
    package: &'a Summary<'a>,
}

#[derive(Template)]
#[template(path = "certification.html")]
struct Certification<'a> {
    package: &'a Summary<'a>,
}

/// Returns names and contents of the files. `payload` is the bytes and the number of the others.
pub(super) fn files(
    Verified { report, case, redacted_copy, .. }: &Verified,
    histories: &Histories,
    status: &CaseStatus,
    (bytes, count): (u64, u64),
) -> [(&'static str, String); 4] {
    if let Some(copy) = redacted_copy {
        return redacted_cover::files(report, copy, &histories.doubtful, (bytes, count));
    }
    let (last_index, exported_at) = &histories.newest;
    let copy = histories.rows.values().flatten().find(|row| row.index == *last_index);
    let ids = Vec::from_iter(report.items.iter().map(|it| it.evidence_id.as_str()));
    let package = &Summary {
        case: case.as_ref().map(|it| CaseSheet::new(it, status, &ids)),
        report,
        exported_at,
        has_doubtful: histories.has_doubtful,
        exported_by: copy.and_then(|row| row.actor.as_deref()).unwrap_or_default(),
        keys_sha256: HEXLOWER.encode(&report.trust.keys.hash()),
        root: HEXLOWER.encode(&report.checkpoint.root),
        sheets: report.items.iter().map(|item| Sheet::new(item, histories)).collect(),
    };
    let info = format!(
        "Bag-Software-Agent: custos {}\nBagging-Date: {:.10}\nExternal-Description: Evidence of \
         the custody log {}\nPayload-Oxum: {bytes}.{count}\n",
        env!("CARGO_PKG_VERSION"),
        package.exported_at,
        report.checkpoint.origin
    );
    let [readme, bag_info, certification, cover] = bag::FOR_PEOPLE;
    [
        (readme, instructions("readme-package")),
        (bag_info, info),
        (certification, Certification { package }.render().expect("a string grows")),
        (cover, Cover { package }.render().expect("a string grows")),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn r22_the_sheet_names_events_and_values_as_the_console_does() {
        assert_eq!(
            event_of(action::RELATED, "release_redaction"),
            Some(CustodyEvent::RedactedCopyReleased)
        );
        assert_eq!(event_of(action::NOTED, "release_redaction"), None);
        assert_eq!(field_value("stage", "investigation"), "调查取证 investigation");
        assert_eq!(field_value("location", "investigation"), "investigation");
    }
}
