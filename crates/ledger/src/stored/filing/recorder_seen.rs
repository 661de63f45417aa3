//! `0x74 ‖ serial` → cluster time (i64) at which evidence of a registered recorder was last sealed.

use custos_core::Timestamp;

use crate::{Kv, KvRead, stored::prefix};

/// Resolution of the time, so that a busy recorder does not cost a write for each item: 1 hour.
const STEP_MS: i64 = 3_600_000;

pub(crate) fn load(kv: &impl KvRead, serial: &str) -> Option<Timestamp> {
    let bytes = kv.get(&key(serial))?.try_into().expect("a time is stored as 8 bytes");
    Some(Timestamp::from_millis(i64::from_be_bytes(bytes)))
}

pub(crate) fn save(kv: &mut impl Kv, serial: &str, now: Timestamp) {
    let last = load(kv, serial).map_or(i64::MIN, Timestamp::as_millis);
    if now.as_millis().saturating_sub(last) >= STEP_MS {
        kv.put(&key(serial), now.as_millis().to_be_bytes().to_vec());
    }
}

fn key(serial: &str) -> Vec<u8> {
    [&[prefix::RECORDER_SEEN], serial.as_bytes()].concat()
}
