//! Redactions (ADR 58). A rank is the complement of the number in the ID, so the newest is first.
//!
//! - `0xc7 0` → the last number.
//! - `0xc7 1 ‖ rank (u64)` → `Redaction`; `0xc7 2 ‖ rank` → `RedactionDraft`.
//! - `0xc7 3 ‖ rank` → nothing, while it is open.
//! - `0xc7 4 ‖ ID of the original ‖ rank` → nothing.
//! - `0xc7 5` and `0xc7 6` → the numbers of [`Older`]; `0xc7 7 ‖ rank` → nothing, once it is checked.

use custos_core::{
    EvidenceId,
    redaction::{Draft, Redaction},
};
use custos_wire::v1;

use super::{load_message, load_number, prefix::REDACTION, save_message, save_number, scan_after};
use crate::{Kv, KvRead};

const LAST_NUMBER: [u8; 2] = [REDACTION, 0];
const RECORD: [u8; 2] = [REDACTION, 1];
const DRAFT: [u8; 2] = [REDACTION, 2];
const OPEN: [u8; 2] = [REDACTION, 3];
const OF_ORIGINAL: [u8; 2] = [REDACTION, 4];
const OLDER_COUNT: [u8; 2] = [REDACTION, 5];
const OLDER_QUEUED: [u8; 2] = [REDACTION, 6];
const CONFIRMED: [u8; 2] = [REDACTION, 7];

/// The redactions that were started before protocol 3. They have the first numbers.
pub(crate) struct Older {
    pub(crate) count: u64,
    /// The originals of so many are in the queue of the workers, or were.
    pub(crate) queued: u64,
}

impl Older {
    pub(crate) fn load(kv: &impl KvRead) -> Self {
        let count = if kv.get(&OLDER_COUNT).is_some() { OLDER_COUNT } else { LAST_NUMBER };
        Self { count: load_number(kv, &count), queued: load_number(kv, &OLDER_QUEUED) }
    }

    pub(crate) fn save(self, kv: &mut impl Kv) {
        save_number(kv, &OLDER_COUNT, self.count);
        save_number(kv, &OLDER_QUEUED, self.queued);
    }

    pub(crate) fn has(&self, id: &str) -> bool {
        number_of(id) <= self.count
    }
}

#[derive(Clone, Copy)]
pub(crate) enum List {
    All,
    Open,
    Of(EvidenceId),
}

impl List {
    fn prefix(self) -> Vec<u8> {
        match self {
            Self::All => RECORD.to_vec(),
            Self::Open => OPEN.to_vec(),
            Self::Of(original) => [&OF_ORIGINAL[..], original.as_bytes()].concat(),
        }
    }

    /// Returns the newest first.
    pub(crate) fn page(
        self,
        kv: &impl KvRead,
        after: Option<&str>,
        limit: usize,
    ) -> Vec<Redaction> {
        let prefix = self.prefix();
        let found = scan_after(kv, &prefix, after.map(|id| key(&prefix, id)), limit);
        found.iter().filter_map(|(key, _)| named_by(kv, key)).collect()
    }
}

/// Any other text than an ID gets the number 0, which no redaction has.
fn number_of(id: &str) -> u64 {
    id.strip_prefix("RD").and_then(|it| it.parse().ok()).unwrap_or(0)
}

pub(crate) fn id_of(number: u64) -> String {
    format!("RD{number}")
}

fn key(prefix: &[u8], id: &str) -> Vec<u8> {
    [prefix, &(!number_of(id)).to_be_bytes()].concat()
}

fn named_by(kv: &impl KvRead, key: &[u8]) -> Option<Redaction> {
    load_message::<v1::Redaction, _>(kv, &[&RECORD[..], key.last_chunk::<8>()?].concat())
}

pub(crate) fn next_id(kv: &mut impl Kv) -> String {
    let number = load_number(kv, &LAST_NUMBER) + 1;
    save_number(kv, &LAST_NUMBER, number);
    id_of(number)
}

pub(crate) fn load(kv: &impl KvRead, id: &str) -> Option<Redaction> {
    named_by(kv, &key(&RECORD, id))
}

/// Returns the newest first. Their number is limited.
pub(crate) fn of_original(kv: &impl KvRead, original: EvidenceId) -> Vec<Redaction> {
    List::Of(original).page(kv, None, usize::MAX)
}

pub(crate) fn exist_of(kv: &impl KvRead, original: EvidenceId) -> bool {
    !List::Of(original).page(kv, None, 1).is_empty()
}

pub(crate) fn confirm(kv: &mut impl Kv, id: &str) {
    kv.put(&key(&CONFIRMED, id), Vec::new());
}

pub(crate) fn is_confirmed(kv: &impl KvRead, id: &str) -> bool {
    kv.get(&key(&CONFIRMED, id)).is_some()
}

pub(crate) fn save(kv: &mut impl Kv, redaction: &Redaction) {
    let Redaction { id, original, state, .. } = redaction;
    save_message::<v1::Redaction>(kv, &key(&RECORD, id), redaction);
    kv.put(&key(&List::Of(*original).prefix(), id), Vec::new());
    if state.is_open() { kv.put(&key(&OPEN, id), Vec::new()) } else { kv.delete(&key(&OPEN, id)) }
}

pub(crate) fn draft(kv: &impl KvRead, id: &str) -> Draft {
    load_message::<v1::RedactionDraft, _>(kv, &key(&DRAFT, id)).unwrap_or_default()
}

pub(crate) fn save_draft(kv: &mut impl Kv, id: &str, draft: &Draft) {
    save_message::<v1::RedactionDraft>(kv, &key(&DRAFT, id), draft);
}

pub(crate) fn delete_all(kv: &mut impl Kv, original: EvidenceId) {
    for redaction in of_original(kv, original) {
        if is_confirmed(kv, &redaction.id) {
            kv.delete(&key(&CONFIRMED, &redaction.id));
        }
        for prefix in [&RECORD[..], &DRAFT, &OPEN, &List::Of(original).prefix()] {
            kv.delete(&key(prefix, &redaction.id));
        }
    }
}

/// Returns whether commands can have changed or deleted the value of a key. What was released stays.
pub(super) fn may_change<K: KvRead>(
    [own, later]: [&K; 2],
    key: &[u8],
    is_destroyed: impl Fn(EvidenceId) -> bool,
) -> bool {
    let Some(before) = named_by(own, key) else {
        return load_number(later, key) >= load_number(own, key);
    };
    let Some(after) = named_by(later, key) else { return is_destroyed(before.original) };
    match [key[0], key[1]] {
        OF_ORIGINAL | CONFIRMED => false,
        OPEN => !after.state.is_open(),
        _ if before.release_index.is_none() => true,
        DRAFT => false,
        _ => after.state > before.state && after == Redaction { state: after.state, ..before },
    }
}
