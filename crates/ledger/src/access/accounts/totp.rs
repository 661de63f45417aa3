//! The codes of authenticator apps (RFC 6238), with the parameters that all apps support: HMAC-SHA-1,
//! six digits and 30 seconds.

use aws_lc_rs::{constant_time::verify_slices_are_equal, hmac};
use custos_core::Timestamp;

/// What an app and the ledger share.
pub type Secret = [u8; 20];

const STEP_MS: i64 = 30_000;

/// Returns the number of the period in which one code is shown.
#[must_use]
pub fn step(time: Timestamp) -> u64 {
    u64::try_from(time.as_millis() / STEP_MS).unwrap_or_default()
}

/// Returns the code of a step.
#[must_use]
pub fn code(secret: &Secret, step: u64) -> String {
    let key = hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, secret);
    let tag = hmac::sign(&key, &step.to_be_bytes());
    let selected = &tag.as_ref()[usize::from(tag.as_ref()[19] & 15)..];
    let number = u32::from_be_bytes(*selected.first_chunk().expect("a tag has 20 bytes"));
    format!("{:06}", (number & 0x7fff_ffff) % 1_000_000)
}

/// Returns the step of a code, if it is later than `used` and at most one step from `now`.
pub(crate) fn verify(secret: &Secret, typed: &str, now: Timestamp, used: u64) -> Option<u64> {
    let mut steps = step(now).saturating_sub(1).max(used + 1)..=step(now) + 1;
    steps
        .rfind(|it| verify_slices_are_equal(code(secret, *it).as_bytes(), typed.as_bytes()).is_ok())
}
