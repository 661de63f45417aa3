//! `0x02 ‖ 0x02 ‖ end_index (u64)` → `ConfirmedStep`: time that two persons have confirmed, and that
//! can have been an outage or the correction of a clock that was behind (ADR 38).
//!
//! The ranges do not overlap. Unlike errors of the clock they are never merged, because an office
//! that stops its server each night would then keep its oldest evidence longer every day.

use custos_core::{LogIndex, Timestamp};
use custos_wire::proto_message;

use crate::{
    Kv, KvRead, proto,
    stored::{decode_stored, prefix, save_message, scan_after},
};

const PREFIX: [u8; 2] = [prefix::CLOCK, 2];

pub(crate) struct ConfirmedStep {
    pub(crate) start_index: u64,
    /// The times of the entries can be too early by this much.
    pub(crate) step_ms: i64,
    /// All of them were made before this time.
    pub(crate) confirmed_at: Timestamp,
}

proto_message!(ConfirmedStep => proto::ConfirmedStep { start_index, step_ms }
    renamed { confirmed_at as confirmed_at_ms });

fn key(end_index: u64) -> Vec<u8> {
    [&PREFIX[..], &end_index.to_be_bytes()].concat()
}

pub(in crate::stored) fn is_key(key: &[u8]) -> bool {
    key.starts_with(&PREFIX)
}

/// `end_index` is exclusive.
pub(crate) fn add(kv: &mut impl Kv, end_index: u64, step: &ConfirmedStep) {
    save_message::<proto::ConfirmedStep>(kv, &key(end_index), step);
}

/// Returns the step whose range has this entry.
pub(crate) fn of_entry(kv: &impl KvRead, LogIndex(index): LogIndex) -> Option<ConfirmedStep> {
    let (_, bytes) = scan_after(kv, &PREFIX, Some(key(index)), 1).pop()?;
    let step: ConfirmedStep = decode_stored::<proto::ConfirmedStep, _>(&bytes);
    (step.start_index <= index).then_some(step)
}
