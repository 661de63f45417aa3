//! Data keys, and the keys that encrypt them (ADR 29).
//!
//! - `0x0f` → `KekState`: the public key-encryption keys, and the progress of a rotation.
//! - `0x13 ‖ partition ‖ evidence ID` → the wrapped data key of the evidence.
//!
//! A data key is not part of the evidence record, because every gateway can decrypt it: only a
//! recorded view and the continuation of an upload release it (invariant I8).

use custos_codec::kek::{add_layer, is_successor};
use custos_core::{EvidenceId, keys::Kek};
use custos_wire::proto_message;

use crate::{
    Kv, KvRead, proto,
    stored::{load_message, partitioned_key, prefix, save_message},
};

/// Data keys that one command encrypts. Other commands wait for it.
const REWRAP_ITEMS: usize = 64;
const PARTITIONS: u32 = 1024;

#[derive(Default)]
pub(crate) struct KekState {
    /// The current one is the last.
    pub(crate) keks: Vec<Kek>,
    /// Where the rotation continues.
    next: Option<Vec<u8>>,
    pub(crate) rewrapped_keys: u64,
}

proto_message!(KekState => proto::KekState { keks, next, rewrapped_keys });

impl KekState {
    pub(crate) fn load(kv: &impl KvRead) -> Self {
        load_message(kv, &[prefix::KEKS]).unwrap_or_default()
    }

    /// Makes a key the current one. Unless it is the first, this starts a rotation.
    pub(crate) fn push(mut self, kv: &mut impl Kv, kek: Kek) {
        let next = (!self.keks.is_empty()).then(|| vec![prefix::DATA_KEY]);
        self.keks.push(kek);
        save_message(kv, &[prefix::KEKS], &Self { next, rewrapped_keys: 0, ..self });
    }

    /// Returns `None` if no rotation is running. The partitions have equal shares of the data keys.
    pub(crate) fn percent(&self) -> Option<u32> {
        let partition = self.next.as_ref()?.get(1..).and_then(<[u8]>::first_chunk);
        Some(partition.map_or(0, |it| u32::from(u16::from_be_bytes(*it))) * 100 / PARTITIONS)
    }

    /// Continues a rotation. Returns whether this has completed it.
    pub(crate) fn rewrap(&mut self, kv: &mut impl Kv) -> bool {
        let Some(next) = &self.next else { return false };
        let mut page = kv.scan(next, &[prefix::DATA_KEY + 1], REWRAP_ITEMS + 1);
        self.next = page.drain(REWRAP_ITEMS.min(page.len())..).next().map(|(key, _)| key);
        for (key, wrapped) in page.into_iter().filter(|(key, _)| key[0] == prefix::DATA_KEY) {
            if let Some(wrapped) = self.with_current_layer(&wrapped) {
                kv.put(&key, wrapped);
                self.rewrapped_keys += 1;
            }
        }
        save_message(kv, &[prefix::KEKS], self);
        self.next.is_none()
    }

    /// Nothing is encrypted to the first key, because no other key has signed it.
    fn with_current_layer(&self, wrapped: &[u8]) -> Option<Vec<u8>> {
        add_layer(&self.keks.get(1..)?.last()?.key, wrapped)
    }

    /// Returns whether rotations can have led from this state to `later`.
    pub(in crate::stored) fn is_continued_by(&self, later: &Self) -> bool {
        let mut pairs = later.keks.windows(2).skip(self.keks.len().saturating_sub(1));
        later.keks.starts_with(&self.keks) && pairs.all(|it| is_successor(&it[0].key, &it[1].key))
    }

    /// Returns whether the rotations up to `later` can have changed `wrapped` to `other`.
    pub(in crate::stored) fn rewraps(
        &self,
        later: &Self,
        mut wrapped: Vec<u8>,
        other: &[u8],
    ) -> bool {
        let mut keks = later.keks.iter().skip(self.keks.len().saturating_sub(1).max(1));
        wrapped == other
            || keks.any(|kek| {
                if let Some(layered) = add_layer(&kek.key, &wrapped) {
                    wrapped = layered;
                }
                wrapped == other
            })
    }
}

/// Returns the key of an open upload or of sealed evidence.
pub(crate) fn load(kv: &impl KvRead, id: EvidenceId) -> Vec<u8> {
    kv.get(&key(id)).expect("evidence has a key until it is aborted or destroyed")
}

/// Saves the key of new evidence. A gateway may not know the current key-encryption key yet.
pub(crate) fn save(kv: &mut impl Kv, id: EvidenceId, wrapped_key: &[u8]) {
    let layered = KekState::load(kv).with_current_layer(wrapped_key);
    kv.put(&key(id), layered.unwrap_or_else(|| wrapped_key.to_vec()));
}

pub(crate) fn delete(kv: &mut impl Kv, id: EvidenceId) {
    kv.delete(&key(id));
}

pub(in crate::stored) fn key(id: EvidenceId) -> Vec<u8> {
    partitioned_key(prefix::DATA_KEY, id.as_bytes())
}
