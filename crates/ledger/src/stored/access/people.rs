//! What the ledger knows of people beside their records, from protocol 3 on.
//!
//! - `0xb3 ‖ person` → ID of the change that asks for the confirmation of a person who was admitted
//!   during the setup. It stays if that change is rejected.
//! - `0xb4 ‖ person` → nothing: somebody who is or was an administrator.

use crate::{
    Kv, KvRead,
    stored::{prefix, scan_after},
};

fn key(prefix: u8, person: &str) -> Vec<u8> {
    [&[prefix], person.as_bytes()].concat()
}

fn text(stored: &[u8]) -> String {
    String::from_utf8_lossy(stored).into_owned()
}

/// Returns the ID of the change, while a person is not confirmed.
pub(crate) fn unconfirmed(kv: &impl KvRead, person: &str) -> Option<String> {
    kv.get(&key(prefix::UNCONFIRMED, person)).map(|it| text(&it))
}

pub(crate) fn save_unconfirmed(kv: &mut impl Kv, person: &str, change: &str) {
    kv.put(&key(prefix::UNCONFIRMED, person), change.into());
}

pub(crate) fn clear_unconfirmed(kv: &mut impl Kv, person: &str) {
    kv.delete(&key(prefix::UNCONFIRMED, person));
}

pub(crate) fn administrators(kv: &impl KvRead) -> Vec<String> {
    let found = scan_after(kv, &[prefix::ADMINISTRATOR], None, usize::MAX);
    found.iter().map(|(key, _)| text(&key[1..])).collect()
}

pub(crate) fn add_administrator(kv: &mut impl Kv, person: &str) {
    kv.put(&key(prefix::ADMINISTRATOR, person), Vec::new());
}
