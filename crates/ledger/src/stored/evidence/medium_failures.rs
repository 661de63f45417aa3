//! `0xa2 ‖ SHA-256 of the folded label ‖ entry (u64)` → `MediumFailure`: a failed check of a medium.

use custos_core::{LogIndex, records::Attribution, reference::fold};
use custos_wire::proto_message;
use sha2::{Digest, Sha256};

use crate::{
    Kv, KvRead, proto,
    stored::{decode_stored, prefix, save_message, scan_after},
};

pub(crate) struct MediumFailure {
    /// That of the person who recorded it. Other units can have media with the same label.
    pub(crate) org_unit: Option<String>,
    pub(crate) failed: Attribution,
}

proto_message!(MediumFailure => proto::MediumFailure { org_unit } required { failed });

pub(crate) fn add(kv: &mut impl Kv, medium: &str, entry: LogIndex, failure: &MediumFailure) {
    save_message(kv, &key(medium, entry), failure);
}

/// Returns the failures that were recorded after an entry of the custody log, oldest first.
pub(crate) fn after(kv: &impl KvRead, medium: &str, entry: LogIndex) -> Vec<MediumFailure> {
    let found = scan_after(kv, &start(medium), Some(key(medium, entry)), usize::MAX);
    found.iter().map(|(_, bytes)| decode_stored(bytes)).collect()
}

fn start(medium: &str) -> Vec<u8> {
    [&[prefix::MEDIUM_FAILURE][..], &Sha256::digest(fold(medium))].concat()
}

fn key(medium: &str, entry: LogIndex) -> Vec<u8> {
    [&start(medium)[..], &entry.0.to_be_bytes()].concat()
}
