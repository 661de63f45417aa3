//! What was signed about the custody log. Notes are stored as text (`docs/formats/proof.md`).
//!
//! - `0x09` → origin of the log, a space, and the `restored` line; absent before the first restore.
//! - `0x0a` → the newest checkpoint that the current key set has signed.
//! - `0x0b` → number of the current key set (u64).
//! - `0x0c` → the newest checkpoint with cosignatures.
//! - `0x0d` → size of the newest checkpoint with a time-stamp (u64).
//! - `0x36 ‖ number (u64)` → a key set.
//! - `0x37 ‖ size (u64)` → `Endorsement` with a time-stamp.

use custos_verify::{
    key_set::{KeySet, Restored},
    note::{Checkpoint, Note},
};

use crate::{
    Kv, KvRead,
    proofs::Endorsement,
    proto,
    stored::{cluster, decode_stored, load_number, prefix, save_message, save_number, scan_after},
};

/// A checkpoint of which only the newest is kept.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Newest {
    Signed,
    Cosigned,
}

impl Newest {
    fn key(self) -> [u8; 1] {
        match self {
            Self::Signed => [prefix::SIGNED_CHECKPOINT],
            Self::Cosigned => [prefix::COSIGNED_CHECKPOINT],
        }
    }

    /// Returns its size and its note.
    pub(crate) fn load(self, kv: &impl KvRead) -> Option<(u64, String)> {
        let note = text(kv.get(&self.key())?);
        Some((size_of(&note), note))
    }

    pub(crate) fn size(self, kv: &impl KvRead) -> u64 {
        self.load(kv).map_or(0, |(size, _)| size)
    }

    pub(crate) fn save(self, kv: &mut impl Kv, note: &str) {
        kv.put(&self.key(), note.into());
    }

    pub(crate) fn delete(self, kv: &mut impl Kv) {
        kv.delete(&self.key());
    }
}

fn text(stored: Vec<u8>) -> String {
    String::from_utf8(stored).expect("notes are text")
}

/// Returns the size in a stored checkpoint.
pub(crate) fn size_of(note: &str) -> u64 {
    Note::parse(note).and_then(|it| Checkpoint::of(&it)).expect("a stored checkpoint").size
}

fn numbered(prefix: u8, number: u64) -> Vec<u8> {
    [&[prefix][..], &number.to_be_bytes()].concat()
}

/// Returns the origin of the log, and the restore with which it has started.
pub(crate) fn origin(kv: &impl KvRead) -> (String, Option<Restored>) {
    let Some(stored) = kv.get(&[prefix::RESTORED_LOG]).map(text) else {
        return (cluster::origin(kv).unwrap_or_default(), None);
    };
    let (origin, restored) = stored.split_once(' ').expect("two values are stored");
    (origin.to_owned(), Some(restored.parse().expect("a stored restore")))
}

pub(crate) fn save_origin(kv: &mut impl Kv, origin: &str, restored: &Restored) {
    kv.put(&[prefix::RESTORED_LOG], format!("{origin} {restored}").into_bytes());
}

/// Returns the current key set.
pub(crate) fn key_set(kv: &impl KvRead) -> Option<KeySet> {
    let note = text(kv.get(&numbered(prefix::KEY_SET, load_number(kv, &[prefix::LAST_KEY_SET])))?);
    Some(Note::parse(&note).and_then(|it| KeySet::parse(it.text)).expect("a stored key set"))
}

/// Returns the list of all key sets.
pub(crate) fn key_sets(kv: &impl KvRead) -> String {
    let all = scan_after(kv, &[prefix::KEY_SET], None, usize::MAX);
    all.into_iter().map(|(_, note)| text(note)).collect()
}

pub(crate) fn add_key_set(kv: &mut impl Kv, number: u64, note: &str) {
    kv.put(&numbered(prefix::KEY_SET, number), note.into());
    save_number(kv, &[prefix::LAST_KEY_SET], number);
}

/// Returns the size of the newest checkpoint with a time-stamp, or 0.
pub(crate) fn stamped_size(kv: &impl KvRead) -> u64 {
    load_number(kv, &[prefix::LAST_TIME_STAMP])
}

pub(crate) fn add_time_stamp(kv: &mut impl Kv, size: u64, endorsement: &Endorsement) {
    save_message::<proto::Endorsement>(kv, &numbered(prefix::TIME_STAMP, size), endorsement);
    save_number(kv, &[prefix::LAST_TIME_STAMP], size);
}

/// Returns the first checkpoint with a time-stamp that has more than `size` entries.
pub(crate) fn time_stamp_after(kv: &impl KvRead, size: u64) -> Option<Endorsement> {
    let after = numbered(prefix::TIME_STAMP, size);
    let (_, stored) = scan_after(kv, &[prefix::TIME_STAMP], Some(after), 1).pop()?;
    Some(decode_stored::<proto::Endorsement, _>(&stored))
}
