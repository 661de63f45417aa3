//! The responses of WebAuthn, which `apply` parses.

use custos_core::Timestamp;
use custos_ledger::accounts::{NewPasskey, passkey::Passkey};

use crate::{authenticator::Authenticator, select, selecting};

const CHALLENGE: &[u8; 32] = &[7; 32];

/// The input replaces the attestation object, the whole registration, or the whole assertion.
pub(crate) fn passkey(input: &[u8]) -> bool {
    let (key, now) = (Authenticator::new(1), Timestamp::from_millis(0));
    let (part, bytes) = select(&[0, 1, 2], input);
    let (valid, text) =
        (key.create(CHALLENGE, &key.attestation()), String::from_utf8_lossy(bytes).into_owned());
    let (new, assertion) = match part {
        0 => (key.create(CHALLENGE, bytes), key.get(CHALLENGE)),
        1 => (NewPasskey { response: text, ..valid }, key.get(CHALLENGE)),
        _ => (valid, text),
    };
    let Some(mut passkey) = Passkey::register(&new, CHALLENGE, now) else { return false };
    assert!(passkey.verify(&assertion, &[8; 32], now).is_none(), "it is for another challenge");
    passkey.verify(&assertion, CHALLENGE, now).is_some()
}

pub(crate) fn passkey_seeds() -> Vec<Vec<u8>> {
    let key = Authenticator::new(1);
    let registration = key.create(CHALLENGE, &key.attestation()).response;
    let parts = [key.attestation(), registration.into(), key.get(CHALLENGE).into()];
    parts.iter().enumerate().map(|(part, bytes)| selecting(part, bytes)).collect()
}
