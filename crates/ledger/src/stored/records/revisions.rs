//! Revisions of records.
//!
//! - `0x70 ‖ kind (u8) ‖ ID ‖ 0x00` → `custos.v1.Revision`: the current revision. Numbered IDs (of
//!   holds, grants, dispositions, copies, samples and findings) follow their length (u8), so that
//!   `H10` sorts after `H9`.
//! - `0x71 ‖ kind (u8) ‖ ID ‖ 0x00 ‖ revision (u32)` → `custos.v1.Revision`: an earlier revision.
//! - `0x73 ‖ kind (u8)` → the last number that was assigned (u64).

use std::collections::BTreeMap;

use custos_core::{
    LogIndex, Timestamp,
    records::{Record, RecordKind, Revision},
};
use custos_wire::v1;

use super::record_index;
use crate::{
    Kv, KvRead,
    stored::{
        custody::reach, decode_stored, load_message, load_number, prefix, save_message,
        save_number, scan_after, scan_from,
    },
};

/// Longest numbered ID: a letter and 20 digits.
const NUMBERED_BYTES_MAX: u8 = 21;

/// Returns the current revision.
pub(crate) fn load(kv: &impl KvRead, kind: RecordKind, id: &str) -> Option<Revision> {
    encoded(kv, kind, id).map(|bytes| decode(&bytes))
}

/// Returns the IDs that are alike `id`. Not for numbered kinds.
pub(crate) fn spellings(kv: &impl KvRead, kind: RecordKind, id: &str) -> Vec<String> {
    super::spellings::find(kv, &[prefix::REVISION, number(kind)], id)
}

/// Returns the current revision as it is stored.
pub(crate) fn encoded(kv: &impl KvRead, kind: RecordKind, id: &str) -> Option<Vec<u8>> {
    kv.get(&key(kind, id))
}

/// Returns a revision before the current one as it is stored.
pub(crate) fn encoded_earlier(
    kv: &impl KvRead,
    kind: RecordKind,
    id: &str,
    version: u32,
) -> Option<Vec<u8>> {
    kv.get(&earlier_key(kind, id, version))
}

pub(crate) fn decode(bytes: &[u8]) -> Revision {
    decode_stored::<v1::Revision, _>(bytes)
}

/// Decodes a value of the state, if its key is that of a current revision.
pub(crate) fn current_in(key: &[u8], value: &[u8]) -> Option<Revision> {
    key.starts_with(&[prefix::REVISION]).then(|| decode(value))
}

/// Returns the revision with this number, from 1 on.
pub(crate) fn version(
    kv: &impl KvRead,
    kind: RecordKind,
    id: &str,
    version: u32,
) -> Option<Revision> {
    let earlier = load_message::<v1::Revision, _>(kv, &earlier_key(kind, id, version));
    earlier.or_else(|| load(kv, kind, id).filter(|now| now.version == version))
}

/// Returns a record as it was when the custody log had `log_size` entries.
pub(crate) fn at(kv: &impl KvRead, kind: RecordKind, id: &str, log_size: u64) -> Option<Revision> {
    let current = load(kv, kind, id)?;
    if current.log_index.0 < log_size {
        return Some(current);
    }
    // Binary search: revision `low` is early enough or 0, and revision `high` is too late.
    let (mut found, mut low, mut high) = (None, 0u32, current.version);
    while high - low > 1 {
        let middle = version(kv, kind, id, low.midpoint(high))?;
        match middle.log_index.0 < log_size {
            true => (low, found) = (middle.version, Some(middle)),
            false => high = middle.version,
        }
    }
    found
}

/// Returns up to `limit` revisions after the number `after`, the oldest first.
pub(crate) fn history(
    kv: &impl KvRead,
    kind: RecordKind,
    id: &str,
    after: u32,
    limit: usize,
) -> Vec<Revision> {
    // Most records never change, and a scan costs more than a lookup.
    let Some(now) = load(kv, kind, id).filter(|now| now.version > after) else { return Vec::new() };
    let mut found: Vec<Revision> = Vec::new();
    if now.version - after > 1 {
        let prefix = keyed(prefix::EARLIER_REVISION, kind, id);
        let earlier = scan_after(kv, &prefix, Some(earlier_key(kind, id, after)), limit);
        found.extend(earlier.iter().map(|(_, bytes)| decode(bytes)));
    }
    if found.len() < limit {
        found.push(now);
    }
    found
}

/// Saves the next revision of a record and returns it.
pub(crate) fn save(
    kv: &mut impl Kv,
    record: Record,
    time: Timestamp,
    by: String,
    log_index: LogIndex,
) -> Revision {
    let (kind, id) = (record.kind(), record.id());
    let before = load(kv, kind, id);
    if let Some(before) = &before {
        save_message::<v1::Revision>(kv, &earlier_key(kind, id, before.version), before);
    }
    record_index::replace(kv, before.as_ref().map(|it| &it.record), Some(&record));
    if before.is_none() {
        reach::add_record(kv, &record, log_index);
    }
    if before.is_none() && letter(kind).is_some() {
        save_number(kv, &number_key(kind), load_number(kv, &number_key(kind)) + 1);
    }
    let version = before.map_or(1, |before| before.version + 1);
    let now = Revision { version, changed_at: time, changed_by: by, log_index, record };
    save_in_place(kv, &now);
    now
}

/// Replaces the current revision, for changes that do not make a new one, such as a counted use.
pub(crate) fn save_in_place(kv: &mut impl Kv, changed: &Revision) {
    save_message::<v1::Revision>(kv, &key(changed.record.kind(), changed.record.id()), changed);
}

/// Deletes a record with all its revisions.
pub(crate) fn delete(kv: &mut impl Kv, kind: RecordKind, id: &str) {
    let Some(now) = load(kv, kind, id) else { return };
    record_index::replace(kv, Some(&now.record), None);
    for version in 1..now.version {
        kv.delete(&earlier_key(kind, id, version));
    }
    kv.delete(&key(kind, id));
}

/// Returns up to `limit` records of one kind after the ID `after`, in order of ID, whose IDs start
/// with `id_prefix`.
pub(crate) fn page(
    kv: &impl KvRead,
    kind: RecordKind,
    id_prefix: &str,
    after: Option<&str>,
    limit: usize,
) -> Vec<Revision> {
    let next = after.map_or_else(Vec::new, |id| [&key(kind, id)[..], &[0]].concat());
    let mut found = Vec::new();
    for prefix in key_prefixes(kind, id_prefix) {
        found.extend(scan_from(kv, &prefix, &next, limit - found.len()));
    }
    found.iter().map(|(_, bytes)| decode_stored::<v1::Revision, _>(bytes)).collect()
}

/// Returns the key prefixes of the records whose IDs start with `id_prefix`: one for each length of
/// numbered IDs.
fn key_prefixes(kind: RecordKind, id_prefix: &str) -> Vec<Vec<u8>> {
    let of_kind = [prefix::REVISION, number(kind)];
    if id_prefix.is_empty() || letter(kind).is_none() {
        return vec![[&of_kind, id_prefix.as_bytes()].concat()];
    }
    (0..=NUMBERED_BYTES_MAX)
        .filter(|len| usize::from(*len) >= id_prefix.len())
        .map(|len| [&of_kind, &[len][..], id_prefix.as_bytes()].concat())
        .collect()
}

/// Returns the ID for the next record of a numbered kind: `H1`, `H2` … It is assigned when the
/// record is saved.
pub(crate) fn next_id(kv: &impl KvRead, kind: RecordKind) -> String {
    let letter = letter(kind).expect("the kind is numbered");
    format!("{letter}{}", load_number(kv, &number_key(kind)) + 1)
}

/// Returns the numbers below `end` and the IDs of a numbered kind, newest first.
pub(crate) fn ids_before(
    kv: &impl KvRead,
    kind: RecordKind,
    end: u64,
) -> impl Iterator<Item = (u64, String)> {
    let letter = letter(kind).expect("the kind is numbered");
    let end = end.min(load_number(kv, &number_key(kind)) + 1);
    (1..end).rev().map(move |number| (number, format!("{letter}{number}")))
}

/// Returns the current revisions of IDs that [`ids_before`] has listed, in the same order.
/// Their keys are adjacent, so one scan replaces a lookup of each.
pub(crate) fn load_adjacent(
    kv: &impl KvRead,
    kind: RecordKind,
    ids: &[String],
) -> Vec<Option<Revision>> {
    let Some(oldest) = ids.last() else { return Vec::new() };
    let found = scan_from(kv, &[prefix::REVISION, number(kind)], &key(kind, oldest), ids.len());
    let found = BTreeMap::from_iter(found);
    ids.iter().map(|id| found.get(&key(kind, id)).map(|bytes| decode(bytes))).collect()
}

fn number_key(kind: RecordKind) -> [u8; 2] {
    [prefix::RECORD_NUMBER, number(kind)]
}

fn letter(kind: RecordKind) -> Option<char> {
    match kind {
        RecordKind::Hold => Some('H'),
        RecordKind::Grant => Some('G'),
        RecordKind::Disposition => Some('D'),
        RecordKind::MediaCopy => Some('X'),
        RecordKind::Sample => Some('S'),
        RecordKind::Finding => Some('F'),
        RecordKind::Change => Some('P'),
        _ => None,
    }
}

/// Returns the stored number of a kind. A number is never reused.
fn number(kind: RecordKind) -> u8 {
    match kind {
        RecordKind::OrgUnit => 1,
        RecordKind::Person => 2,
        RecordKind::Recorder => 3,
        RecordKind::Station => 4,
        RecordKind::Case => 5,
        RecordKind::Evidence => 6,
        RecordKind::Note => 7,
        RecordKind::Relation => 8,
        RecordKind::MediaCopy => 9,
        RecordKind::Hold => 10,
        RecordKind::Grant => 11,
        RecordKind::Disposition => 12,
        RecordKind::Policy => 13,
        RecordKind::Sample => 14,
        RecordKind::Review => 15,
        RecordKind::Finding => 16,
        RecordKind::Key => 17,
        RecordKind::Change => 18,
    }
}

/// Returns whether a key is that of a current revision of this kind.
pub(crate) fn is_key(kind: RecordKind, key: &[u8]) -> bool {
    key.starts_with(&[prefix::REVISION, number(kind)])
}

fn key(kind: RecordKind, id: &str) -> Vec<u8> {
    keyed(prefix::REVISION, kind, id)
}

fn earlier_key(kind: RecordKind, id: &str, version: u32) -> Vec<u8> {
    [&keyed(prefix::EARLIER_REVISION, kind, id)[..], &version.to_be_bytes()].concat()
}

fn keyed(first: u8, kind: RecordKind, id: &str) -> Vec<u8> {
    let mut key = vec![first, number(kind)];
    if letter(kind).is_some() {
        key.push(u8::try_from(id.len()).unwrap_or(u8::MAX));
    }
    key.extend(id.as_bytes());
    key.push(0);
    key
}
