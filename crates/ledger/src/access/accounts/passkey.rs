//! Verifies the responses of WebAuthn. A passkey must verify its user, with a PIN or a fingerprint,
//! because it is the only factor.

use custos_core::{Timestamp, accounts::PasskeyStatus};
use data_encoding::BASE64URL_NOPAD;
use passki::{AuthenticationCredential, Passki, StoredPasskey};
use serde_json::{from_str, from_value, json};

use super::NewPasskey;

const RESPONSE_BYTES_MAX: usize = 8 << 10;
const ORIGIN_BYTES_MAX: usize = 300;
/// The lengths of a credential ID in WebAuthn.
const ID_BYTES: std::ops::RangeInclusive<usize> = 16..=1023;
/// ES256, EdDSA and RS256, as COSE numbers them.
const ALGORITHMS: [i32; 3] = [-7, -8, -257];

/// An enrolled passkey.
#[derive(Clone)]
pub struct Passkey {
    pub(crate) status: PasskeyStatus,
    pub(crate) public_key: Vec<u8>,
    pub(crate) algorithm: i32,
    pub(crate) counter: u32,
}

impl Passkey {
    /// Returns the passkey, if it was created for this challenge.
    #[must_use]
    pub fn register(new: &NewPasskey, challenge: &[u8; 32], now: Timestamp) -> Option<Self> {
        let user = json!({ "id": "", "name": "", "displayName": "" });
        let state =
            json!({ "challenge": challenge, "user": user, "user_verification": "required" });
        let (response, state) = (from_str(bounded(&new.response)?).ok()?, from_value(state).ok()?);
        let StoredPasskey { credential_id, public_key, algorithm, counter, .. } =
            relying_party(&new.origin)?.finish_passkey_registration(&response, &state).ok()?;
        let (id, origin) = (BASE64URL_NOPAD.encode(&credential_id), new.origin.clone());
        let status = PasskeyStatus { id, origin, added_at: now, used_at: now };
        (ID_BYTES.contains(&credential_id.len()) && ALGORITHMS.contains(&algorithm))
            .then_some(Self { status, public_key, algorithm, counter })
    }

    /// Records a use, if the response is this passkey's for the challenge.
    pub fn verify(&mut self, response: &str, challenge: &[u8; 32], now: Timestamp) -> Option<()> {
        let response = assertion(response).filter(|it| it.raw_id == self.status.id)?;
        let state = json!({
            "challenge": challenge, "allowed_credentials": [], "user_verification": "required",
        });
        let mut stored = StoredPasskey::default();
        stored.public_key.clone_from(&self.public_key);
        (stored.algorithm, stored.counter) = (self.algorithm, self.counter);
        let (party, state) = (relying_party(&self.status.origin)?, from_value(state).ok()?);
        self.counter =
            party.finish_passkey_authentication(&response, &state, &stored).ok()?.counter;
        self.status.used_at = now;
        Some(())
    }
}

/// Returns the ID of the passkey that a response claims to be from.
pub(crate) fn claimed_id(response: &str) -> Option<String> {
    Some(assertion(response)?.raw_id)
}

fn assertion(response: &str) -> Option<AuthenticationCredential> {
    from_str(bounded(response)?).ok()
}

fn bounded(response: &str) -> Option<&str> {
    (response.len() <= RESPONSE_BYTES_MAX).then_some(response)
}

fn relying_party(origin: &str) -> Option<Passki> {
    let host = origin.split_once("://")?.1.split(':').next()?;
    (origin.len() <= ORIGIN_BYTES_MAX && origin.bytes().all(|it| it.is_ascii_graphic()))
        .then(|| Passki::new(host, &[origin], "Custos"))
}
