//! Checks references to cases, officers, recorders, units, stations and persons (ADR 41).

use custos_core::{
    Rejection, RejectionCode, Role, Rule,
    limits::DESCRIPTOR_NAME_BYTES_MAX,
    records::{Classification, Record, RecordKind},
    reference::{
        self, CheckReferences, REFERENCES_MAX, Reference, ReferenceKind, SIMILAR_MAX,
        SimilarRecord, UnknownReference, fold, fold_name, is_alike,
    },
    text::split_list,
};

use crate::{
    KvRead,
    access::{reading::Reader, registers},
    apply::checks::{check_count, check_len, reject},
    maintenance::PROTOCOL_2,
    stored::{
        cluster,
        records::{
            record_index::{self, SecondaryIndex},
            revisions,
        },
    },
};

/// Most records whose names are read for one kind of reference in a query.
const NAMES_READ_MAX: usize = 200_000;
const NAMES_PER_READ: usize = 1000;
/// Most leading zeros that a spreadsheet is assumed to have removed.
const ZEROS_MAX: usize = 8;

/// How the ledger compares references.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Comparison {
    /// Byte by byte, as protocol 1 does.
    Exact,
    /// Without regard to the differences that [`fold`] removes.
    Alike,
}

impl Comparison {
    /// Returns the comparison of the cluster's protocol.
    pub fn current(kv: &impl KvRead) -> Self {
        if cluster::protocol(kv) >= PROTOCOL_2 { Self::Alike } else { Self::Exact }
    }

    pub(crate) fn matches(self, one: &str, other: &str) -> bool {
        one == other || self == Self::Alike && is_alike(one, other)
    }

    /// Returns the spellings of `text` to look up. `alike` finds the stored ones.
    pub(crate) fn spellings(
        self,
        text: &str,
        alike: impl FnOnce(&str) -> Vec<String>,
    ) -> Vec<String> {
        if self == Self::Alike { alike(text) } else { vec![text.to_owned()] }
    }
}

/// Returns the registered IDs or certificate numbers that are alike `text`. There are several only if
/// they were registered under protocol 1.
pub fn registered(kv: &impl KvRead, kind: ReferenceKind, text: &str) -> Vec<String> {
    match kind.record_kind() {
        Some(kind) => revisions::spellings(kv, kind, text),
        None => record_index::spellings(kv, &SecondaryIndex::Certificate(""), text),
    }
}

fn load(kv: &impl KvRead, kind: ReferenceKind, id: &str) -> Option<Record> {
    match kind.record_kind() {
        Some(kind) => revisions::load(kv, kind, id).map(|it| it.record),
        None => registers::holder_of(kv, id).map(Record::Person),
    }
}

pub(crate) fn is_registered(kv: &impl KvRead, reference: &Reference) -> bool {
    load(kv, reference.kind, &reference.text).is_some()
}

/// Returns the registered spellings of a text that is not registered itself.
pub(crate) fn look_alikes(kv: &impl KvRead, kind: ReferenceKind, text: &str) -> Vec<String> {
    let is_checked = Comparison::current(kv) == Comparison::Alike && load(kv, kind, text).is_none();
    if is_checked { registered(kv, kind, text) } else { Vec::new() }
}

/// Returns the registered spelling of a misspelt reference, unless it has a twin or is classified.
pub(crate) fn only_look_alike(kv: &impl KvRead, kind: ReferenceKind, text: &str) -> Option<String> {
    let [id] = <[String; 1]>::try_from(look_alikes(kv, kind, text)).ok()?;
    (!is_classified(&load(kv, kind, &id)?)).then_some(id)
}

/// Rejects a new ID that only looks like an existing one.
pub(crate) fn check_new(
    kv: &impl KvRead,
    kind: ReferenceKind,
    field: &str,
    id: &str,
) -> Result<(), Rejection> {
    let Some(existing) = look_alikes(kv, kind, id).into_iter().next() else { return Ok(()) };
    let reason = format!(
        "{id} differs from the existing {kind} {existing} only in letter case, width, brackets or characters that look the same"
    );
    reject(RejectionCode::AlreadyExists, Rule::R26, field, reason)
}

/// Returns the end of a rejection that names the registered spelling of a reference, or nothing.
pub(crate) fn suggestion(kv: &impl KvRead, kind: ReferenceKind, text: &str) -> String {
    let mut similar = look_alikes(kv, kind, text);
    similar.retain(|it| load(kv, kind, it).is_some_and(|it| !is_classified(&it)));
    similar.truncate(SIMILAR_MAX);
    reference::suggestion(&similar)
}

/// Adds the [`suggestion`] to a rejection.
pub(crate) fn suggesting(
    kv: &impl KvRead,
    kind: ReferenceKind,
    text: &str,
) -> impl FnOnce(Rejection) -> Rejection {
    move |it| Rejection { reason: it.reason + &suggestion(kv, kind, text), ..it }
}

fn is_classified(record: &Record) -> bool {
    matches!(record, Record::Case(it) if it.classification > Classification::Ordinary)
}

/// Returns the references that name no record, each with the records that it could mean.
pub(crate) fn unknown(
    kv: &impl KvRead,
    reader: &Reader<'_>,
    CheckReferences { references }: &CheckReferences,
) -> Result<Vec<UnknownReference>, Rejection> {
    let is_station = reader.actor().role == Role::Station;
    if !is_station {
        reader.check_reads(kv)?;
    }
    check_count("references", references.len(), REFERENCES_MAX)?;
    let mut unknown = Vec::new();
    for reference in references {
        check_len("references", &reference.text, DESCRIPTOR_NAME_BYTES_MAX)?;
        if !is_registered(kv, reference) {
            let similar = similar_ids(kv, reader, reference);
            unknown.push(UnknownReference { reference: reference.clone(), similar });
        }
    }
    if !is_station {
        for kind in [ReferenceKind::Officer, ReferenceKind::Person, ReferenceKind::OrgUnit] {
            add_by_name(kv, reader, kind, &mut unknown);
        }
    }
    Ok(unknown)
}

/// Tries other spellings, and then the parts of a list with other numbers of leading zeros.
fn similar_ids(
    kv: &impl KvRead,
    reader: &Reader<'_>,
    Reference { kind, text }: &Reference,
) -> Vec<SimilarRecord> {
    let mut ids = registered(kv, *kind, text);
    if ids.is_empty() {
        for part in split_list(&fold(text)).take(SIMILAR_MAX) {
            let digits = part.strip_suffix(".0").unwrap_or(part).trim_start_matches('0');
            ids.extend(registered(kv, *kind, part));
            ids.extend((0..=ZEROS_MAX).map(|zeros| "0".repeat(zeros) + digits));
        }
        ids.sort_unstable();
        ids.dedup();
    }
    let similar = ids.into_iter().filter_map(|id| {
        let record = load(kv, *kind, &id)?;
        let is_readable = reader.may_read(kv, &record);
        let name = match &record {
            Record::Person(it) if is_readable => it.title.clone(),
            _ => None,
        };
        (is_readable || !is_classified(&record)).then_some(SimilarRecord { id, name })
    });
    similar.take(SIMILAR_MAX).collect()
}

/// Adds the persons or units that have an unknown reference as their name. For an officer, a part of
/// the name is enough if no whole name matches.
fn add_by_name(
    kv: &impl KvRead,
    reader: &Reader<'_>,
    kind: ReferenceKind,
    unknown: &mut [UnknownReference],
) {
    let mut searches: Vec<_> = unknown
        .iter_mut()
        .filter(|it| it.reference.kind == kind && it.similar.is_empty())
        .filter(|it| it.reference.text.contains(char::is_alphabetic))
        .map(|it| (fold_name(&it.reference.text), &mut it.similar, Vec::new()))
        .filter(|it| !it.0.is_empty())
        .collect();
    if searches.is_empty() {
        return;
    }
    let record_kind = kind.record_kind().unwrap_or(RecordKind::Person);
    let page = |after: Option<&str>| revisions::page(kv, record_kind, "", after, NAMES_PER_READ);
    let pages =
        std::iter::successors(Some(page(None)), |it| Some(page(Some(it.last()?.record.id()))));
    for revision in pages.flatten().take(NAMES_READ_MAX) {
        let Some((id, name)) = id_and_name(kind, &revision.record) else { continue };
        let names = [fold_name(name), fold_name(revision.record.id())];
        for (wanted, whole, partial) in &mut searches {
            let found = if names.contains(wanted) { &mut **whole } else { partial };
            if found.len() < SIMILAR_MAX
                && names.iter().any(|it| {
                    it == wanted || kind == ReferenceKind::Officer && it.contains(wanted.as_str())
                })
                && reader.may_read(kv, &revision.record)
            {
                found.push(SimilarRecord { id: id.clone(), name: Some(name.clone()) });
            }
        }
    }
    for (_, whole, partial) in searches.into_iter().filter(|it| it.1.is_empty()) {
        *whole = partial;
    }
}

fn id_and_name(kind: ReferenceKind, record: &Record) -> Option<(&String, &String)> {
    match record {
        Record::OrgUnit(it) => Some((&it.id, &it.title)),
        Record::Person(it) => {
            let id =
                if kind == ReferenceKind::Officer { it.certificate_no.as_ref()? } else { &it.id };
            Some((id, it.title.as_ref().unwrap_or(&it.id)))
        }
        _ => None,
    }
}
