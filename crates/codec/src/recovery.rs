//! The offline recovery key, its shares, and the records that are encrypted to it (ADR 26).

use std::{fmt, str::FromStr};

use aws_lc_rs::{
    aead::{AES_256_GCM, Aad, LessSafeKey, Nonce, UnboundKey},
    agreement::{self, PrivateKey, UnparsedPublicKey, X25519},
};
use custos_verify::note::{KeyType, SigningKey, VerifierKey};
use data_encoding::HEXLOWER;
use zeroize::Zeroizing;

const PUBLIC_HEADER: &str = "custos recovery key v1";
const SHARE_HEADER: &str = "custos recovery share v1";
/// The name under which the key signs notes.
pub const KEY_NAME: &str = "custos-recovery";

type Secret = Zeroizing<[u8; 32]>;

/// Why a key, share or record cannot be used.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum RecoveryError {
    #[error("is not a public recovery key; `custos recovery init` writes one")]
    PublicKey,
    #[error("is not a share of a recovery key")]
    Share,
    #[error("the shares are the same, belong to different keys, or one is damaged")]
    Mismatch,
    #[error("the recovery record is damaged, or was encrypted to another recovery key")]
    Record,
}

/// The part of the recovery key that servers have.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RecoveryPublicKey {
    /// Vouches for the keys of a restored ledger.
    pub signing: VerifierKey,
    encryption: [u8; 32],
}

impl RecoveryPublicKey {
    /// Encrypts the recovery record that follows `manifest`. `random` must be secret and used once.
    #[must_use]
    pub fn encrypt(&self, manifest: &[u8], mut plaintext: Vec<u8>, random: [u8; 32]) -> Vec<u8> {
        let shared = agree(&random, &self.encryption).expect("the key was checked");
        let (cipher, nonce, aad) = cipher(&shared, manifest);
        cipher.seal_in_place_append_tag(nonce, aad, &mut plaintext).expect("a record is short");
        [&public_of(&random), plaintext.as_slice()].concat()
    }
}

/// Decrypts the recovery record that follows `manifest`, with the result of
/// [`RecoveryKey::shared_secret`].
///
/// # Errors
/// The secret is wrong, or record or manifest were changed.
pub fn decrypt(
    shared: &[u8; 32],
    manifest: &[u8],
    record: &[u8],
) -> Result<Vec<u8>, RecoveryError> {
    let mut text = record.get(32..).ok_or(RecoveryError::Record)?.to_vec();
    let (cipher, nonce, aad) = cipher(shared, manifest);
    Ok(cipher.open_in_place(nonce, aad, &mut text).map_err(|_| RecoveryError::Record)?.to_vec())
}

/// The nonce is constant, because a shared secret encrypts only one record.
fn cipher(shared: &[u8; 32], manifest: &[u8]) -> (LessSafeKey, Nonce, Aad<[u8; 32]>) {
    let key = Zeroizing::new(blake3::derive_key("custos.v1 recovery record", shared));
    let key = UnboundKey::new(&AES_256_GCM, key.as_slice()).expect("a key has 32 bytes");
    let aad = Aad::from(*blake3::hash(manifest).as_bytes());
    (LessSafeKey::new(key), Nonce::assume_unique_for_key([0; 12]), aad)
}

fn private_of(secret: &[u8; 32]) -> PrivateKey {
    PrivateKey::from_private_key(&X25519, secret).expect("any 32 bytes are a key")
}

pub(crate) fn public_of(secret: &[u8; 32]) -> [u8; 32] {
    let public = private_of(secret).compute_public_key().expect("any 32 bytes are a key");
    public.as_ref().try_into().expect("a public key has 32 bytes")
}

pub(crate) fn agree(secret: &[u8; 32], public: &[u8; 32]) -> Option<Secret> {
    let public = UnparsedPublicKey::new(&X25519, public);
    let copy = |shared: &[u8]| shared.try_into().map(Zeroizing::new).map_err(drop);
    agreement::agree(&private_of(secret), public, (), copy).ok()
}

fn hex(text: &str) -> Option<[u8; 32]> {
    HEXLOWER.decode(text.as_bytes()).ok()?.try_into().ok()
}

impl fmt::Display for RecoveryPublicKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{PUBLIC_HEADER}\n{}\n{}\n", self.signing, HEXLOWER.encode(&self.encryption))
    }
}

impl FromStr for RecoveryPublicKey {
    type Err = RecoveryError;

    fn from_str(text: &str) -> Result<Self, RecoveryError> {
        let parse = || {
            let [PUBLIC_HEADER, signing, encryption] = text.lines().collect::<Vec<_>>()[..] else {
                return None;
            };
            let key = Self { signing: signing.parse().ok()?, encryption: hex(encryption)? };
            let is_usable = agree(&[1; 32], &key.encryption).is_some();
            (is_usable && key.signing.key_type == KeyType::Note).then_some(key)
        };
        parse().ok_or(RecoveryError::PublicKey)
    }
}

/// The private recovery key: the XOR of three random parts. Each share lacks another part, so any
/// two shares have the key, and one reveals nothing about it.
pub struct RecoveryKey([Secret; 3]);

/// One of three shares.
pub struct Share {
    /// The part that it lacks: 0 to 2.
    lacks: usize,
    parts: [Secret; 3],
    /// Detects a damaged share.
    public: [u8; 32],
}

impl RecoveryKey {
    /// Makes a key of secret random bytes.
    #[must_use]
    pub fn new(random: [[u8; 32]; 3]) -> Self {
        Self(random.map(Zeroizing::new))
    }

    /// Combines two shares.
    ///
    /// # Errors
    /// They are not two shares of one key.
    pub fn combine(one: &Share, other: &Share) -> Result<Self, RecoveryError> {
        let mut key = Self(one.parts.clone());
        key.0[one.lacks].clone_from(&other.parts[one.lacks]);
        let public = key.public().encryption;
        ([one.public, other.public] == [public; 2]).then_some(key).ok_or(RecoveryError::Mismatch)
    }

    /// Returns the texts of the three shares.
    #[must_use]
    pub fn shares(&self) -> [Zeroizing<String>; 3] {
        let public = HEXLOWER.encode(&self.public().encryption);
        [0, 1, 2].map(|lacks| {
            let [a, b] = [1, 2].map(|step| HEXLOWER.encode(&*self.0[(lacks + step) % 3]));
            Zeroizing::new(format!("{SHARE_HEADER}\n{}\n{public}\n{a}\n{b}\n", lacks + 1))
        })
    }

    fn derive(&self, context: &str) -> Secret {
        let seed: Secret =
            Zeroizing::new(std::array::from_fn(|at| self.0.iter().fold(0, |sum, it| sum ^ it[at])));
        Zeroizing::new(blake3::derive_key(context, seed.as_slice()))
    }

    /// Returns the key that signs the first key set of a restored ledger.
    #[must_use]
    pub fn signing_key(&self) -> SigningKey {
        SigningKey::new(&self.derive("custos.v1 recovery signing"))
    }

    fn encryption_key(&self) -> Secret {
        self.derive("custos.v1 recovery encryption")
    }

    #[must_use]
    pub fn public(&self) -> RecoveryPublicKey {
        RecoveryPublicKey {
            signing: self.signing_key().verifier_key(KEY_NAME, KeyType::Note),
            encryption: public_of(&self.encryption_key()),
        }
    }

    /// Returns the secret that opens the one record that starts with `public`.
    #[must_use]
    pub fn shared_secret(&self, public: &[u8; 32]) -> Option<Zeroizing<[u8; 32]>> {
        agree(&self.encryption_key(), public)
    }
}

impl FromStr for Share {
    type Err = RecoveryError;

    fn from_str(text: &str) -> Result<Self, RecoveryError> {
        let parse = || {
            let [SHARE_HEADER, number, public, a, b] = text.lines().collect::<Vec<_>>()[..] else {
                return None;
            };
            let lacks = ["1", "2", "3"].iter().position(|it| *it == number)?;
            let mut parts = [[0; 32], hex(a)?, hex(b)?].map(Zeroizing::new);
            parts.rotate_right(lacks);
            Some(Self { lacks, parts, public: hex(public)? })
        };
        parse().ok_or(RecoveryError::Share)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(byte: u8) -> RecoveryKey {
        RecoveryKey::new([[byte; 32], [2; 32], [4; 32]])
    }

    #[test]
    fn i8_any_two_shares_have_the_key_and_one_does_not() {
        let shares = |byte| key(byte).shares().map(|it| it.parse::<Share>().expect("a share"));
        let (own, foreign) = (shares(1), shares(9));
        for (a, b) in (0..9).map(|it| (it / 3, it % 3)) {
            let combined = RecoveryKey::combine(&own[a], &own[b]).map(|it| it.public());
            assert_eq!(combined.ok(), (a != b).then(|| key(1).public()), "{a} and {b}");
            assert!(RecoveryKey::combine(&own[a], &foreign[b]).is_err());
        }
    }

    #[test]
    fn a_record_opens_only_with_its_key_and_its_manifest() {
        let public: RecoveryPublicKey = key(1).public().to_string().parse().expect("a key");
        let record = public.encrypt(b"manifest", b"record".to_vec(), [7; 32]);
        let secret = |byte| key(byte).shared_secret(record.first_chunk().expect("a key"));
        let [own, foreign] = [1, 9].map(|byte| secret(byte).expect("a secret"));
        assert_eq!(decrypt(&own, b"manifest", &record), Ok(b"record".to_vec()));
        assert_eq!(decrypt(&own, b"another", &record), Err(RecoveryError::Record));
        assert_eq!(decrypt(&foreign, b"manifest", &record), Err(RecoveryError::Record));
    }
}
