//! Finds cases, persons, units, recorders and stations by a part of their name.
//!
//! The directory is small enough to be read for each query. Cases are found by the search index.

use std::collections::{BTreeMap, BTreeSet};

use custos_core::{
    Rejection, RejectionCode, Role, Rule,
    limits::{DESCRIPTOR_NAME_BYTES_MAX, PAGE_ITEMS_MAX},
    records::{CaseState, CaseType, Record, RecordKind, Revision},
    reference::fold_name,
};

use super::{PAGE_BYTES_MAX, encoded_bytes, page_items};
use crate::{
    KvRead,
    access::{
        reading::{Reader, unit_of_record},
        registers,
    },
    apply::{
        checks::{check_count, check_len, reject},
        context::is_within,
    },
    stored::records::revisions,
};

/// Most records of the directory that are read for a query.
const READ_MAX: usize = 200_000;

/// Requests the records that match all fields, the best first. Needs protocol 2.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FindRecords {
    /// A case, person, unit, recorder or station.
    pub kind: RecordKind,
    /// Words of which each is in the name, ID or number.
    pub text: String,
    /// Only these records. A person is also named by the certificate number.
    pub ids: Vec<String>,
    /// Only records of this unit and the units below it.
    pub org_unit: Option<String>,
    /// For persons.
    pub role: Option<Role>,
    /// Only the recorders that this person has.
    pub issued_to: Option<String>,
    /// Leaves out inactive records and archived cases.
    pub active_only: bool,
    /// Only cases of which the reader is an officer or the custodian. Not together with `ids`.
    pub mine: bool,
    /// Only cases whose lower classification waits for approval.
    pub declassifying: bool,
    /// For cases.
    pub case_state: Option<CaseState>,
    /// For cases.
    pub case_type: Option<CaseType>,
    /// Matches before the page.
    pub offset: usize,
    /// Page size; 0 for all `ids`, or else the default.
    pub limit: usize,
}

/// A page of matches. It ends early if its records are large.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct FoundRecords {
    /// The records.
    pub items: Vec<Revision>,
    /// Matches of all pages.
    pub total: u64,
}

impl FindRecords {
    /// Requests the first page of all records of a kind.
    #[must_use]
    pub fn of(kind: RecordKind) -> Self {
        Self {
            kind,
            text: String::new(),
            ids: Vec::new(),
            org_unit: None,
            role: None,
            issued_to: None,
            active_only: false,
            mine: false,
            declassifying: false,
            case_state: None,
            case_type: None,
            offset: 0,
            limit: 0,
        }
    }

    /// Whether only the search index can answer it.
    #[must_use]
    pub fn needs_index(&self) -> bool {
        self.kind == RecordKind::Case && self.ids.is_empty()
    }

    /// Checks the kind, lengths and counts.
    ///
    /// # Errors
    /// A rejection of kind `Invalid` that names the field.
    pub fn check(&self) -> Result<(), Rejection> {
        use RecordKind::{Case, OrgUnit, Person, Recorder, Station};
        if ![Case, Person, OrgUnit, Recorder, Station].contains(&self.kind) {
            let reason = "must be a case, person, unit, recorder or station";
            return reject(RejectionCode::InvalidValue, Rule::R15, "kind", reason);
        }
        check_count("ids", self.ids.len(), PAGE_ITEMS_MAX)?;
        check_len("text", &self.text, DESCRIPTOR_NAME_BYTES_MAX)
    }

    /// Returns the page of those candidates that match. The caller applies `org_unit` and `mine`.
    pub fn select(&self, candidates: impl IntoIterator<Item = Revision>) -> FoundRecords {
        let ids: BTreeSet<_> = self.ids.iter().map(String::as_str).collect();
        let words: Vec<_> = self.text.split_whitespace().map(fold_name).collect();
        let ranked = candidates.into_iter().filter(|it| self.admits(&it.record)).filter_map(|it| {
            let names = names_of(&it.record);
            let is_listed = ids.is_empty() || names[..2].iter().any(|it| ids.contains(it));
            Some((rank(&words, names).filter(|_| is_listed)?, Box::new(it)))
        });
        let mut ranked: Vec<_> = ranked.collect();
        ranked.sort_by_key(|(rank, _)| *rank);
        self.page(ranked.len(), ranked.into_iter().skip(self.offset).map(|(_, it)| *it))
    }

    /// Fills a page with the matches from the offset on.
    pub fn page(&self, total: usize, matches: impl Iterator<Item = Revision>) -> FoundRecords {
        let limit = page_items(if self.limit == 0 { self.ids.len() * 2 } else { self.limit });
        let mut bytes = 0;
        let items = matches.take(limit).take_while(|it| {
            bytes += encoded_bytes(it);
            bytes <= PAGE_BYTES_MAX
        });
        FoundRecords { items: items.collect(), total: total as u64 }
    }

    fn admits(&self, record: &Record) -> bool {
        let (is_active, matches) = match record {
            Record::Case(it) => (
                it.state != CaseState::Archived,
                self.case_state.is_none_or(|state| state == it.state)
                    && self.case_type.is_none_or(|case_type| case_type == it.case_type)
                    && (!self.declassifying || it.requested_classification.is_some()),
            ),
            Record::Person(it) => (it.active, self.role.is_none_or(|role| role == it.role)),
            Record::OrgUnit(it) => (it.active, true),
            Record::Recorder(it) => {
                (it.active, self.issued_to.is_none() || self.issued_to == it.issued_to)
            }
            Record::Station(it) => (it.active, true),
            _ => (false, false),
        };
        matches && (is_active || !self.active_only)
    }
}

/// Returns the ID, the number and the title. The ID replaces what a record does not have.
fn names_of(record: &Record) -> [&str; 3] {
    let (number, title) = match record {
        Record::Case(it) => (None, it.title.as_deref()),
        Record::Person(it) => (it.certificate_no.as_deref(), it.title.as_deref()),
        Record::OrgUnit(it) => (None, Some(it.title.as_str())),
        Record::Recorder(it) => (None, it.model.as_deref()),
        _ => (None, None),
    };
    [None, number, title].map(|it| it.unwrap_or(record.id()))
}

/// Whole names and numbers come first, then their beginnings, then other parts.
fn rank(words: &[String], names: [&str; 3]) -> Option<u8> {
    if words.is_empty() {
        return Some(0);
    }
    let folded = names.map(fold_name);
    if !words.iter().all(|word| folded.iter().any(|it| it.contains(word.as_str()))) {
        return None;
    }
    let whole = words.concat();
    let is_whole = folded.contains(&whole) || numbers_in(names[0]).any(|it| it == whole);
    Some(if is_whole { 0 } else { 2 - u8::from(folded.iter().any(|it| it.starts_with(&whole))) })
}

/// Returns the numbers in an ID as people say them: `42` for `BWC-00042`.
pub fn numbers_in(id: &str) -> impl Iterator<Item = &str> {
    let runs = id.split(|c: char| !c.is_ascii_digit());
    runs.map(|it| it.trim_start_matches('0')).filter(|it| !it.is_empty())
}

impl Reader<'_> {
    /// Returns the persons, units, recorders or stations that the reader may read, in order of ID.
    pub fn directory(&self, kv: &impl KvRead, kind: RecordKind) -> impl Iterator<Item = Revision> {
        let page = move |after: Option<&str>| revisions::page(kv, kind, "", after, PAGE_ITEMS_MAX);
        let pages = std::iter::successors(Some(page(None)), move |it| {
            Some(page(Some(it.get(PAGE_ITEMS_MAX - 1)?.record.id())))
        });
        pages.flatten().take(READ_MAX).filter(by_unit(move |it, _| self.may_read(kv, it)))
    }
}

/// Returns a filter that asks only about the first record of each unit.
fn by_unit(decide: impl Fn(&Record, &str) -> bool) -> impl FnMut(&Revision) -> bool {
    let mut known = BTreeMap::new();
    move |Revision { record, .. }| {
        let unit = unit_of_record(record).unwrap_or_default();
        *known.entry(unit.to_owned()).or_insert_with(|| decide(record, unit))
    }
}

pub(crate) fn respond(
    kv: &impl KvRead,
    reader: &Reader<'_>,
    query: &FindRecords,
) -> Result<FoundRecords, Rejection> {
    reader.check_reads(kv)?;
    query.check()?;
    if query.needs_index() {
        return reject(RejectionCode::InvalidState, Rule::R15, "query", "needs a search index");
    }
    let is_of_unit =
        by_unit(|_, unit| query.org_unit.as_deref().is_none_or(|above| is_within(kv, unit, above)));
    if query.ids.is_empty() {
        return Ok(query.select(reader.directory(kv, query.kind).filter(is_of_unit)));
    }
    let numbers = query.ids.iter().filter(|_| query.kind == RecordKind::Person);
    let holders = numbers.filter_map(|it| Some(registers::holder_of(kv, it)?.id));
    let ids: BTreeSet<_> = holders.chain(query.ids.iter().cloned()).collect();
    let found = ids.iter().filter_map(|id| revisions::load(kv, query.kind, id));
    Ok(query.select(found.filter(|it| reader.may_read(kv, &it.record)).filter(is_of_unit)))
}
