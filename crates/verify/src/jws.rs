//! JSON Web Signatures (RFC 7515) in compact form, for approvals and for the tokens of single sign-on.
//! The caller limits the length, chooses algorithm and key, and checks the header and the claims.

use aws_lc_rs::signature::{
    ECDSA_P256_SHA256_FIXED, ECDSA_P384_SHA384_FIXED, ED25519, RSA_PKCS1_2048_8192_SHA256,
    RsaPublicKeyComponents, UnparsedPublicKey, VerificationAlgorithm,
};
use data_encoding::BASE64URL_NOPAD;
use serde_json::Value;
use sha2::{Digest, Sha256};

use crate::merkle::Hash;

/// A value of the header `alg`.
#[derive(Debug, Clone, Copy)]
pub struct Algorithm(&'static dyn VerificationAlgorithm);

impl Algorithm {
    /// Returns `None` unless the name is `ES256`, `ES384`, `EdDSA` or `RS256`.
    #[must_use]
    pub fn named(name: &str) -> Option<Self> {
        Some(match name {
            "ES256" => Self(&ECDSA_P256_SHA256_FIXED),
            "ES384" => Self(&ECDSA_P384_SHA384_FIXED),
            "EdDSA" => Self(&ED25519),
            "RS256" => Self(&RSA_PKCS1_2048_8192_SHA256),
            _ => return None,
        })
    }
}

/// A key, with the algorithm for which it is used.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub enum PublicKey<'a> {
    /// A `SubjectPublicKeyInfo`, or the key in it.
    Encoded(Algorithm, &'a [u8]),
    /// The modulus and the exponent of a key for `RS256`.
    Rsa(&'a [u8], &'a [u8]),
}

/// A signature that is not verified yet.
#[derive(Debug)]
pub struct Jws<'a> {
    /// The protected header.
    pub header: Value,
    /// Header and payload as they were signed.
    input: &'a str,
    payload: &'a str,
    signature: Option<Vec<u8>>,
}

/// Decodes Base64url without padding.
#[must_use]
pub fn decode(text: &str) -> Option<Vec<u8>> {
    BASE64URL_NOPAD.decode(text.as_bytes()).ok()
}

fn json(part: &str) -> Option<Value> {
    serde_json::from_slice(&decode(part)?).ok()
}

impl<'a> Jws<'a> {
    /// Returns `None` if a part is missing, or if the header is not JSON.
    #[must_use]
    pub fn parse(text: &'a str) -> Option<Self> {
        let (input, signature) = text.rsplit_once('.')?;
        let (header, payload) = input.split_once('.')?;
        Some(Self { header: json(header)?, input, payload, signature: decode(signature) })
    }

    /// Returns `None` if the payload is not JSON.
    #[must_use]
    pub fn payload(&self) -> Option<Value> {
        json(self.payload)
    }

    /// Returns whether the last part is Base64url.
    #[must_use]
    pub fn signature_decodes(&self) -> bool {
        self.signature.is_some()
    }

    /// Verifies the signature.
    #[must_use]
    pub fn is_signed_by(&self, key: PublicKey<'_>) -> bool {
        let (input, Some(signature)) = (self.input.as_bytes(), &self.signature) else {
            return false;
        };
        let verified = match key {
            PublicKey::Encoded(algorithm, key) => {
                UnparsedPublicKey::new(algorithm.0, key).verify(input, signature)
            }
            PublicKey::Rsa(n, e) => RsaPublicKeyComponents { n, e }.verify(
                &RSA_PKCS1_2048_8192_SHA256,
                input,
                signature,
            ),
        };
        verified.is_ok()
    }

    /// SHA-256 of header and payload. Unlike the signature, nobody else can vary them.
    #[must_use]
    pub fn id(&self) -> Hash {
        Sha256::digest(self.input).into()
    }
}
