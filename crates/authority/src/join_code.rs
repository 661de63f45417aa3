//! The one-time code with which a station and a cluster recognize each other (ADR 51).

use std::{fmt, str::FromStr};

use custos_core::{records::Key, station::join_statement};
use custos_verify::note::SigningKey;
use data_encoding::{BASE32_NOPAD, BASE64, HEXLOWER};
use sha2::{Digest, Sha256};
use x509_parser::prelude::Pem;

use crate::CodeProof;

/// Of the secret, and of the hash of the authorities.
const PART_BYTES: usize = 14;
/// Tells a typing mistake from a wrong server.
const CHECK_BYTES: usize = 2;
const GROUP_CHARACTERS: usize = 6;

/// A secret, and a hash of the authorities that sign the certificates of the servers.
#[derive(Clone, PartialEq, Eq)]
pub struct JoinCode {
    secret: [u8; PART_BYTES],
    authorities: [u8; PART_BYTES],
}

impl JoinCode {
    /// `seed` must be secret and random.
    #[must_use]
    pub fn new(seed: [u8; 32], authorities_pem: &str) -> Self {
        Self {
            secret: hash(&seed),
            authorities: hash(certificates_only(authorities_pem).as_bytes()),
        }
    }

    /// Returns the certificates of a PEM text if they are those that the code was made for.
    #[must_use]
    pub fn verified_authorities(&self, pem: &str) -> Option<String> {
        Some(certificates_only(pem)).filter(|it| hash(it.as_bytes()) == self.authorities)
    }

    /// Returns the public key by which the ledger knows the code, in hexadecimal digits.
    #[must_use]
    pub fn key(&self) -> String {
        HEXLOWER.encode(&self.signing_key().public())
    }

    /// Signs the SHA-256 of the key of a station. The proof is useless for any other key.
    #[must_use]
    pub fn prove(&self, fingerprint: [u8; 32]) -> CodeProof {
        let signature = self.signing_key().signature(&join_statement(&Key::id_of(fingerprint)));
        CodeProof { code_key: self.key(), signature: HEXLOWER.encode(&signature) }
    }

    /// Returns the command line with which a station joins through a console.
    #[must_use]
    pub fn command(&self, console_url: &str) -> String {
        format!("custos station join {console_url} {self}")
    }

    fn signing_key(&self) -> SigningKey {
        SigningKey::new(&hash(&[&b"custos join code\n"[..], &self.secret].concat()))
    }
}

fn hash<const N: usize>(bytes: &[u8]) -> [u8; N] {
    *Sha256::digest(bytes).first_chunk().expect("at most 32 bytes")
}

/// Returns the certificates of a PEM text in a form that does not depend on their order or layout.
pub(crate) fn certificates_only(pem: &str) -> String {
    let encode = |it: Pem| {
        let lines: String = it.contents.chunks(48).map(|it| BASE64.encode(it) + "\n").collect();
        format!("-----BEGIN CERTIFICATE-----\n{lines}-----END CERTIFICATE-----\n")
    };
    let blocks = Pem::iter_from_buffer(pem.as_bytes()).map_while(Result::ok);
    let mut all: Vec<_> = blocks.filter(|it| it.label == "CERTIFICATE").map(encode).collect();
    all.sort();
    all.concat()
}

impl fmt::Display for JoinCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut bytes = [self.secret, self.authorities].concat();
        bytes.extend(hash::<CHECK_BYTES>(&bytes));
        let text = BASE32_NOPAD.encode(&bytes);
        let groups = text.as_bytes().chunks(GROUP_CHARACTERS).map(String::from_utf8_lossy);
        f.write_str(&Vec::from_iter(groups).join("-"))
    }
}

impl fmt::Debug for JoinCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("JoinCode").finish_non_exhaustive()
    }
}

impl FromStr for JoinCode {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let mut text = text.to_uppercase().replace('0', "O").replace('1', "I").replace('8', "B");
        text.retain(|it| it != '-' && !it.is_whitespace());
        if text.len() != BASE32_NOPAD.encode_len(2 * PART_BYTES + CHECK_BYTES) {
            return Err("must be eight groups of six letters and digits");
        }
        let bytes = BASE32_NOPAD.decode(text.as_bytes()).unwrap_or_default();
        match bytes.as_chunks::<PART_BYTES>() {
            (parts @ &[secret, authorities], check)
                if check == hash::<CHECK_BYTES>(parts.as_flattened()) =>
            {
                Ok(Self { secret, authorities })
            }
            _ => Err("has a typing mistake; compare it with the original"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_code_can_be_typed_loosely_but_each_wrong_character_is_noticed() {
        let code = JoinCode::new([7; 32], "");
        let text = code.to_string();
        let loose = text.replace('O', "0").replace('-', " ").to_lowercase();
        assert_eq!(loose.parse(), Ok(code));
        for (at, right) in text.char_indices() {
            let mut wrong = text.clone();
            wrong.replace_range(at..=at, if right == 'X' { "Y" } else { "X" });
            assert!(wrong.parse::<JoinCode>().is_err(), "{wrong}");
        }
    }

    #[test]
    fn a_code_accepts_no_further_authority() {
        let [own, other] =
            [(); 2].map(|()| rcgen::generate_simple_self_signed([]).expect("made").cert.pem());
        let code = JoinCode::new([7; 32], &own);
        assert_eq!(code.verified_authorities(&format!("remark\n{own}")), Some(own.clone()));
        for wrong in [own + &other, other, String::new()] {
            assert_eq!(code.verified_authorities(&wrong), None);
        }
    }
}
