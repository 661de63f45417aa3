//! Names of people and units in place of their IDs.
//!
//! A screen does not know in advance whom it names. So it writes placeholders, and [`fill_in`]
//! replaces them with what the viewer may read in the directory. Each request has its own random
//! mark, so that no stored text can pass for a placeholder.

use std::{
    collections::{HashMap, HashSet},
    fmt::Display,
};

use askama::filters::{Html, escape};
use axum::{
    body::{Body, to_bytes},
    http::header::{CONTENT_LENGTH, CONTENT_TYPE},
    response::Response,
};
use custos_core::{
    derived::WORKER_PREFIX,
    limits::{PAGE_ITEMS_DEFAULT, PAGE_ITEMS_MAX},
    records::{Record, RecordKind},
    text::printable,
};
use custos_ledger::{
    accounts::{FIRST_UNIT, ListAccounts},
    finding::FindRecords,
};
use custos_texts::Language;
use parking_lot::Mutex;

use crate::{Console, failure::Failure, page::Page};

/// What the ledger stores as the title of the first unit until an administrator names it.
pub(crate) const UNNAMED_AGENCY: &str = "Agency";

const WORKER: &str = "actor-media-worker";
const SETUP: &str = "actor-setup";
const OPERATOR: &str = "actor-operator";

/// Adds the user name to a full name that reads like a part of Custos.
fn distinct(title: String, id: &str) -> String {
    let letters = |text: &str| text.to_lowercase().replace(|it: char| !it.is_alphanumeric(), "");
    let labels =
        |language: Language| [WORKER, SETUP, OPERATOR, "name-system"].map(|id| language.t(id));
    let own = letters(&title);
    match Language::all().flat_map(labels).any(|label| letters(label) == own) {
        true => format!("{id} (“{title}”)"),
        false => title,
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Subject {
    Person,
    /// A person, by the number of the certificate.
    Officer,
    Unit,
}

impl Subject {
    fn kind(self) -> RecordKind {
        if self == Self::Unit { RecordKind::OrgUnit } else { RecordKind::Person }
    }
}

/// The placeholders of one request. Each is the mark, a number and a full stop.
pub(crate) struct Placeholders {
    mark: String,
    numbers: Mutex<HashMap<(Subject, String), usize>>,
}

impl Placeholders {
    pub(crate) fn new(mark: String) -> Self {
        Self { mark, numbers: Mutex::default() }
    }

    fn add(&self, subject: Subject, id: &str) -> String {
        if id.is_empty() {
            return String::new();
        }
        let mut numbers = self.numbers.lock();
        let next = numbers.len();
        format!("{}{}.", self.mark, numbers.entry((subject, id.to_owned())).or_insert(next))
    }

    fn ids(&self, kind: RecordKind) -> Vec<String> {
        self.numbers.lock().keys().filter(|it| it.0.kind() == kind).map(|it| it.1.clone()).collect()
    }

    /// What none of the records names keeps its ID.
    fn resolve(&self, records: Vec<Record>) -> Names {
        let mut titles = HashMap::new();
        for record in records {
            match record {
                Record::OrgUnit(it) => titles.extend([((Subject::Unit, it.id), it.title)]),
                Record::Person(it) => {
                    let title = distinct(it.title.unwrap_or_else(|| it.id.clone()), &it.id);
                    if let Some(number) = it.certificate_no {
                        let text = format!("{title} {number}");
                        titles.insert((Subject::Officer, number), text);
                    }
                    titles.insert((Subject::Person, it.id), title);
                }
                _ => {}
            }
        }
        let numbers = self.numbers.lock();
        let mut texts = vec![String::new(); numbers.len()];
        for (key, number) in numbers.iter() {
            texts[*number].push_str(&printable::line(titles.get(key).unwrap_or(&key.1)));
        }
        Names { mark: self.mark.clone(), texts }
    }
}

impl Page {
    /// Takes an ID, or an actor of the custody log such as `li.na (custodian)`.
    pub(crate) fn person(&self, id: impl Display) -> String {
        let id = id.to_string();
        let label = match id.rsplit_once(" (").unwrap_or((&id, "")) {
            (id, "system)" | "playback)") if id.starts_with(WORKER_PREFIX) => WORKER,
            (_, "system)") => return self.name("system"),
            // `custosd init` makes these two identities.
            ("setup", "administrator)") => SETUP,
            ("operator", "operator)") => OPERATOR,
            (id, _) => return self.placeholders.add(Subject::Person, id),
        };
        self.t(label).to_owned()
    }

    pub(crate) fn unit(&self, id: impl Display) -> String {
        self.placeholders.add(Subject::Unit, &id.to_string())
    }

    /// Translates the title that the ledger gives the first unit. All others are people's own words.
    pub(crate) fn unit_title<'a>(&self, id: &str, title: &'a str) -> &'a str {
        if (id, title) == (FIRST_UNIT, UNNAMED_AGENCY) {
            self.t("unit-unnamed-agency")
        } else {
            title
        }
    }

    /// Takes certificate numbers, and writes each after its name.
    pub(crate) fn officers(&self, numbers: &[String]) -> String {
        self.list(numbers.iter().map(|it| self.placeholders.add(Subject::Officer, it)))
    }
}

/// The texts of placeholders.
pub(crate) struct Names {
    mark: String,
    texts: Vec<String>,
}

impl Names {
    /// Replaces the placeholders of a plain text.
    pub(crate) fn fill(&self, text: &str) -> String {
        let mut parts = text.split(&self.mark);
        let mut filled = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            let (number, rest) = part.split_once('.').unwrap_or(("", part));
            let name = number.parse().ok().and_then(|it: usize| self.texts.get(it));
            filled.extend([name.map_or("", String::as_str), rest]);
        }
        filled
    }

    fn escaped(self, escape: fn(&str) -> String) -> Self {
        Self { texts: self.texts.iter().map(|it| escape(it)).collect(), ..self }
    }
}

fn in_html(text: &str) -> String {
    let Ok(escaped) = escape(text, Html);
    escaped.to_string()
}

fn in_json(text: &str) -> String {
    let quoted = serde_json::Value::from(text).to_string();
    quoted[1..quoted.len() - 1].to_owned()
}

impl Console {
    /// Looks up the placeholders that a page has made so far.
    pub(crate) async fn names(&self, page: &Page) -> Result<Names, Failure> {
        let mut records = Vec::new();
        let Some(viewer) = &page.viewer else { return Ok(page.placeholders.resolve(records)) };
        for kind in [RecordKind::Person, RecordKind::OrgUnit] {
            // An ID can also be the certificate number of another person.
            for ids in page.placeholders.ids(kind).chunks(PAGE_ITEMS_MAX / 2) {
                let query = FindRecords {
                    ids: ids.to_vec(),
                    limit: PAGE_ITEMS_MAX,
                    ..FindRecords::of(kind)
                };
                let found = self.gateway.find_records(&viewer.actor, query).await;
                let found = Failure::unless_rejected(found.map_err(Failure::from))?;
                records.extend(found.into_iter().flat_map(|it| it.items).map(|it| it.record));
            }
        }
        // Somebody who is only invited has a name, but is not in the directory yet.
        let known: HashSet<_> = records.iter().map(Record::id).collect();
        let mut names = page.placeholders.ids(RecordKind::Person);
        names.retain(|id| !known.contains(id.as_str()));
        names.truncate(PAGE_ITEMS_DEFAULT);
        if page.is_for_administrator() && !names.is_empty() {
            let query = ListAccounts { limit: names.len(), names, ..ListAccounts::default() };
            let found = self.gateway.account_page(&viewer.actor, query).await;
            let found = Failure::unless_rejected(found.map_err(Failure::from))?;
            records.extend(
                found.into_iter().flat_map(|it| it.accounts).map(|it| Record::Person(it.person)),
            );
        }
        for record in &mut records {
            if let Record::OrgUnit(unit) = record {
                unit.title = page.unit_title(&unit.id, &unit.title).to_owned();
            }
        }
        Ok(page.placeholders.resolve(records))
    }
}

/// Replaces the placeholders of a page or of JSON. If the ledger does not respond, they become IDs.
pub(crate) async fn fill_in(console: &Console, page: &Page, response: Response) -> Response {
    let media_type = response.headers().get(CONTENT_TYPE).and_then(|it| it.to_str().ok());
    let escape = match media_type.and_then(|it| it.split(';').next()) {
        _ if page.placeholders.numbers.lock().is_empty() => return response,
        Some("text/html") => in_html,
        Some("application/json") => in_json,
        _ => return response,
    };
    let names = match response.status().is_server_error() {
        true => None,
        false => console.names(page).await.ok(),
    };
    let names = names.unwrap_or_else(|| page.placeholders.resolve(Vec::new())).escaped(escape);
    let (mut parts, body) = response.into_parts();
    parts.headers.remove(CONTENT_LENGTH);
    // The handler has rendered the body in memory.
    let bytes = to_bytes(body, usize::MAX).await.unwrap_or_default();
    let text = String::from_utf8_lossy(&bytes);
    Response::from_parts(parts, Body::from(names.fill(&text)))
}

#[cfg(test)]
mod tests {
    use custos_core::records::OrgUnit;

    use super::*;

    #[test]
    fn names_are_escaped_and_unknown_ids_stay() {
        let placeholders = Placeholders::new("mark".to_owned());
        let [unit, person] = [Subject::Unit, Subject::Person].map(|it| placeholders.add(it, "a<"));
        let text = format!("{unit}1. {person}");
        let (id, title) = ("a<".to_owned(), "\"一<".to_owned());
        let record = Record::OrgUnit(OrgUnit { id, title, parent: None, active: true });
        let names = || placeholders.resolve(vec![record.clone()]);
        assert_eq!(names().fill(&text), "\"一<1. a<");
        assert_eq!(names().escaped(in_html).fill(&text), "&#34;一&#60;1. a&#60;");
        assert_eq!(names().escaped(in_json).fill(&text), "\\\"一<1. a<");
    }
}
