//! What the inventories of cases need besides the listings (ADR 44).
//!
//! - `0x25` → number of the dispositions whose destroyed evidence is listed by case (u64).
//! - `0x26 ‖ index of an inventory (u64)` → SHA-256 of the IDs that its case had.

use custos_core::LogIndex;

use crate::{
    Kv, KvRead,
    stored::{load_number, prefix, save_number},
};

pub(crate) fn listed_dispositions(kv: &impl KvRead) -> u64 {
    load_number(kv, &[prefix::LISTED_DISPOSITIONS])
}

pub(crate) fn save_listed_dispositions(kv: &mut impl Kv, count: u64) {
    save_number(kv, &[prefix::LISTED_DISPOSITIONS], count);
}

/// Returns `None` if the entry is not an inventory.
pub(crate) fn digest(kv: &impl KvRead, inventory: LogIndex) -> Option<Vec<u8>> {
    kv.get(&key(inventory))
}

pub(crate) fn save_digest(kv: &mut impl Kv, inventory: LogIndex, digest: Vec<u8>) {
    kv.put(&key(inventory), digest);
}

fn key(inventory: LogIndex) -> Vec<u8> {
    [&[prefix::INVENTORY][..], &inventory.0.to_be_bytes()].concat()
}
