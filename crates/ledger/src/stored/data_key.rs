//! `0x13 ‖ partition ‖ evidence ID` → the data key of the evidence, encrypted with the cluster's
//! key-encryption key.
//!
//! It is not part of the evidence record, because every gateway can decrypt it: only a recorded view
//! and the continuation of an upload release it (invariant I8).

use custos_core::EvidenceId;

use super::{partitioned_key, prefix};
use crate::{Kv, KvRead};

/// Returns the key of an open upload or of sealed evidence.
pub(crate) fn load(kv: &impl KvRead, id: EvidenceId) -> Vec<u8> {
    kv.get(&key(id)).expect("evidence has a key until it is aborted or destroyed")
}

pub(crate) fn save(kv: &mut impl Kv, id: EvidenceId, wrapped_key: Vec<u8>) {
    kv.put(&key(id), wrapped_key);
}

pub(crate) fn delete(kv: &mut impl Kv, id: EvidenceId) {
    kv.delete(&key(id));
}

pub(super) fn key(id: EvidenceId) -> Vec<u8> {
    partitioned_key(prefix::DATA_KEY, id.as_bytes())
}
