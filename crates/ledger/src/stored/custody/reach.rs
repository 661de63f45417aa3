//! The records whose entries belong to the history of evidence that they do not name (ADR 25).
//!
//! - `0x35 ‖ scope ‖ 0x00 ‖ index of the record's first entry (u64)` → `kind/ID` of the record.

use custos_core::{
    EvidenceId, LogIndex,
    records::{Record, RecordName},
};

use crate::{
    Kv, KvRead,
    custody::record_path,
    stored::{prefix, scan_after},
};

/// The evidence that a record can apply to.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Scope<'a> {
    Evidence(EvidenceId),
    Case(&'a str),
    Recording(&'a str),
    /// Any evidence that matches a filter.
    Filter,
}

/// Adds a new record under each of its scopes.
pub(in crate::stored) fn add_record(kv: &mut impl Kv, record: &Record, index: LogIndex) {
    let (evidence, case) = match record {
        Record::Hold(it) => (it.target.evidence.as_slice(), &it.target.case),
        Record::Grant(it) => (it.evidence.as_slice(), &it.case),
        Record::Finding(it) => (it.evidence.as_slice(), &it.case),
        Record::Disposition(it) => (it.evidence.as_slice(), &None),
        Record::Relation(it) => (std::slice::from_ref(&it.related_evidence), &None),
        _ => return,
    };
    let name = RecordName { kind: record.kind(), id: record.id().to_owned() };
    for id in evidence {
        add(kv, Scope::Evidence(crate::stored::derived::original_of(kv, *id)), index, &name);
    }
    let wider = match (case, record) {
        _ if !evidence.is_empty() => return,
        (Some(case), _) => Scope::Case(case),
        (None, Record::Hold(it)) => {
            it.target.recording.as_deref().map_or(Scope::Filter, Scope::Recording)
        }
        (None, _) => return,
    };
    add(kv, wider, index, &name);
}

pub(crate) fn add(kv: &mut impl Kv, scope: Scope<'_>, index: LogIndex, record: &RecordName) {
    let key = [&key_prefix(scope)[..], &index.0.to_be_bytes()].concat();
    kv.put(&key, record_path(record).into_bytes());
}

/// Returns the paths of up to `limit` records of a scope.
pub(crate) fn records(kv: &impl KvRead, scope: Scope<'_>, limit: usize) -> Vec<String> {
    let found = scan_after(kv, &key_prefix(scope), None, limit);
    found.into_iter().map(|(_, path)| String::from_utf8(path).expect("a path is text")).collect()
}

/// Returns the cases or recordings that have records and are alike `text`. The text in `scope` is ignored.
pub(crate) fn spellings(kv: &impl KvRead, scope: Scope<'_>, text: &str) -> Vec<String> {
    crate::stored::records::spellings::find(kv, &key_prefix(scope)[..2], text)
}

fn key_prefix(scope: Scope<'_>) -> Vec<u8> {
    let (kind, id) = match &scope {
        Scope::Evidence(id) => (1, &id.as_bytes()[..]),
        Scope::Case(id) => (2, id.as_bytes()),
        Scope::Recording(id) => (3, id.as_bytes()),
        Scope::Filter => (4, &[][..]),
    };
    [&[prefix::REACH, kind], id, &[0]].concat()
}
