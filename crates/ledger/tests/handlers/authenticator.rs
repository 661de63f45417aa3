//! A passkey in software. The fuzz target uses it too.

use custos_ledger::accounts::NewPasskey;
use custos_verify::note::SigningKey;
use data_encoding::BASE64URL_NOPAD as BASE64;
use serde_json::json;
use sha2::{Digest, Sha256};

#[derive(Clone, Copy)]
pub(crate) struct Authenticator {
    pub(crate) id: u8,
    pub(crate) seed: u8,
    pub(crate) origin: &'static str,
    pub(crate) verifies_user: bool,
    pub(crate) counter: u32,
}

impl Authenticator {
    pub(crate) fn new(id: u8) -> Self {
        Self { id, seed: id, origin: "https://custos.test", verifies_user: true, counter: 0 }
    }

    fn data(self, flags: u8) -> Vec<u8> {
        let flags = flags | 1 | u8::from(self.verifies_user) << 2;
        [&Sha256::digest("custos.test")[..], &[flags], &self.counter.to_be_bytes()].concat()
    }

    fn client_data(self, kind: &str, challenge: &[u8; 32]) -> Vec<u8> {
        json!({ "type": kind, "challenge": BASE64.encode(challenge), "origin": self.origin })
            .to_string()
            .into()
    }

    /// Returns an attestation object with an Ed25519 key, in CBOR.
    pub(crate) fn attestation(self) -> Vec<u8> {
        let (cose, public) = (
            b"\xa4\x01\x01\x03\x27\x20\x06\x21\x58\x20",
            SigningKey::new(&[self.seed; 32]).public(),
        );
        let data =
            [&self.data(0x40)[..], &[0; 16], &[0, 16], &[self.id; 16], cose, &public].concat();
        [&b"\xa3\x63fmt\x64none\x67attStmt\xa0\x68authData\x58"[..], &[data.len() as u8], &data]
            .concat()
    }

    pub(crate) fn create(self, challenge: &[u8; 32], attestation: &[u8]) -> NewPasskey {
        let response = json!({ "rawId": BASE64.encode(&[self.id; 16]), "response": {
            "clientDataJSON": BASE64.encode(&self.client_data("webauthn.create", challenge)),
            "attestationObject": BASE64.encode(attestation),
        }});
        NewPasskey { origin: self.origin.to_owned(), response: response.to_string() }
    }

    pub(crate) fn get(self, challenge: &[u8; 32]) -> String {
        let (data, client_data) = (self.data(0), self.client_data("webauthn.get", challenge));
        let signed = [&data[..], &Sha256::digest(&client_data)].concat();
        json!({ "rawId": BASE64.encode(&[self.id; 16]), "response": {
            "clientDataJSON": BASE64.encode(&client_data),
            "authenticatorData": BASE64.encode(&data),
            "signature": BASE64.encode(&SigningKey::new(&[self.seed; 32]).signature(&signed)),
        }})
        .to_string()
    }
}
