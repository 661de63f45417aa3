//! `0xb8 ‖ ID of a record ‖ 0x00 ‖ ID of a change` → the ID of that change, while it is pending.

use crate::{
    Kv, KvRead,
    stored::{prefix, scan_after},
};

fn key(record: &str, change: &str) -> Vec<u8> {
    [&[prefix::PROPOSAL], record.as_bytes(), &[0], change.as_bytes()].concat()
}

pub(crate) fn add(kv: &mut impl Kv, record: &str, change: &str) {
    kv.put(&key(record, change), change.into());
}

pub(crate) fn delete(kv: &mut impl Kv, record: &str, change: &str) {
    kv.delete(&key(record, change));
}

/// Returns the pending changes of the records, of any kind, that have this ID.
pub(crate) fn of_record(kv: &impl KvRead, record: &str, limit: usize) -> Vec<String> {
    let found = scan_after(kv, &key(record, ""), None, limit);
    found.iter().map(|(_, id)| String::from_utf8_lossy(id).into_owned()).collect()
}
