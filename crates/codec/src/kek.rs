//! Key-encryption keys and their rotation (ADR 29).
//!
//! A gateway wraps a data key with [`wrap_key`]. At each later rotation, the ledger encrypts the
//! result to the public key of the new key, so that nobody has to decrypt it:
//!
//! ```text
//! 2 ‖ key ID (8) ‖ ephemeral X25519 key (32) ‖ AES-256-GCM of the previous wrapped key
//! ```

use aws_lc_rs::{
    aead::{AES_256_GCM, Aad, LessSafeKey, Nonce, UnboundKey},
    digest::{SHA256, digest},
};
use custos_core::{EvidenceId, Sha256Hash, keys::KekPublicKey};
use custos_verify::note::{KeyType, SigningKey, is_signature};
use zeroize::Zeroizing;

use crate::{
    DataKey, OpenError,
    recovery::{agree, public_of},
    unwrap_key, wrap_key,
};

/// First byte of a layer. It stands for the algorithms.
const LAYER_VERSION: u8 = 2;
const LAYER_HEAD_BYTES: usize = 1 + 8 + 32;

/// A key-encryption key.
#[derive(Clone, PartialEq, Eq)]
pub struct SecretKek {
    pub id: [u8; 8],
    pub key: Zeroizing<[u8; 32]>,
}

impl SecretKek {
    /// Returns the public key, with the signature of the key before it.
    #[must_use]
    pub fn public(&self, previous: Option<&Self>) -> KekPublicKey {
        let mut public = KekPublicKey {
            id: self.id,
            x25519: public_of(&self.encryption_key()),
            ed25519: self.signing_key().verifier_key("kek", KeyType::Note).public,
            endorsement: Vec::new(),
        };
        if let Some(previous) = previous {
            public.endorsement = previous.signing_key().signature(fingerprint(&public).as_bytes());
        }
        public
    }

    /// Wraps a new data key. `nonce` must be random.
    #[must_use]
    pub fn wrap(&self, nonce: [u8; 12], key: &DataKey, evidence_id: EvidenceId) -> Vec<u8> {
        wrap_key(&self.key, self.id, nonce, key, evidence_id)
    }

    fn encryption_key(&self) -> Zeroizing<[u8; 32]> {
        blake3::derive_key("custos.v1 kek encryption", &*self.key).into()
    }

    fn signing_key(&self) -> SigningKey {
        SigningKey::new(&Zeroizing::new(blake3::derive_key("custos.v1 kek signing", &*self.key)))
    }

    fn remove_layer(&self, wrapped: &[u8]) -> Option<Vec<u8>> {
        let (head, sealed) = wrapped.split_first_chunk::<LAYER_HEAD_BYTES>()?;
        let shared = agree(&self.encryption_key(), head.last_chunk()?)?;
        let (mut text, (cipher, nonce)) = (sealed.to_vec(), cipher(&shared));
        Some(cipher.open_in_place(nonce, Aad::from(head), &mut text).ok()?.to_vec())
    }
}

impl std::fmt::Debug for SecretKek {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("SecretKek").field("id", &self.id).finish_non_exhaustive()
    }
}

/// Returns the text with which administrators name a key.
#[must_use]
pub fn fingerprint(key: &KekPublicKey) -> String {
    let hash = digest(&SHA256, &[&key.id[..], &key.x25519, &key.ed25519].concat());
    format!("sha256:{}", Sha256Hash(hash.as_ref().try_into().expect("SHA-256 gives 32 bytes")))
}

/// Returns whether the holder of `previous` has made `key`, and data keys can be encrypted to it.
#[must_use]
pub fn is_successor(previous: &KekPublicKey, key: &KekPublicKey) -> bool {
    is_signature(&previous.ed25519, fingerprint(key).as_bytes(), &key.endorsement)
        && agree(&[1; 32], &key.x25519).is_some()
}

/// Encrypts a wrapped key to `kek`. Returns `None` if it names that key already.
///
/// All ledger members must get the same bytes, so the ephemeral key is derived from the wrapped key,
/// which nobody can guess.
///
/// # Panics
/// If [`is_successor`] does not accept `kek`.
#[must_use]
pub fn add_layer(kek: &KekPublicKey, wrapped: &[u8]) -> Option<Vec<u8>> {
    if wrapped.get(1..9) == Some(&kek.id) {
        return None;
    }
    let seed = blake3::derive_key("custos.v1 kek layer seed", &[&kek.x25519, wrapped].concat());
    let head = [&[LAYER_VERSION][..], &kek.id, &public_of(&seed)].concat();
    let (cipher, nonce) = cipher(&agree(&seed, &kek.x25519).expect("the key was checked"));
    let mut text = wrapped.to_vec();
    cipher.seal_in_place_append_tag(nonce, Aad::from(&head), &mut text).expect("a key is short");
    Some([head, text].concat())
}

/// Decrypts a data key with all its layers.
///
/// # Errors
/// If it needs another key, was altered, or belongs to other evidence.
///
/// # Panics
/// If `keks` is empty.
pub fn unwrap(
    keks: &[SecretKek],
    wrapped: &[u8],
    evidence_id: EvidenceId,
) -> Result<DataKey, OpenError> {
    let (mut wrapped, newest) = (wrapped.to_vec(), keks.last().expect("there is a key"));
    loop {
        let kek = keks.iter().find(|it| wrapped.get(1..9) == Some(&it.id));
        wrapped = match (wrapped.first_chunk::<9>(), kek) {
            (Some([LAYER_VERSION, ..]), Some(kek)) => {
                kek.remove_layer(&wrapped).ok_or(OpenError::WrappedKey { evidence_id })?
            }
            (Some([LAYER_VERSION, found @ ..]), None) => {
                return Err(OpenError::WrongKek { expected: newest.id, found: *found });
            }
            _ => {
                let SecretKek { id, key } = kek.unwrap_or(newest);
                return unwrap_key(key, *id, &wrapped, evidence_id);
            }
        };
    }
}

/// The nonce is constant, because a shared secret encrypts only one wrapped key.
fn cipher(shared: &[u8; 32]) -> (LessSafeKey, Nonce) {
    let key = Zeroizing::new(blake3::derive_key("custos.v1 kek layer", shared));
    let key = UnboundKey::new(&AES_256_GCM, key.as_slice()).expect("a key has 32 bytes");
    (LessSafeKey::new(key), Nonce::assume_unique_for_key([0; 12]))
}

#[cfg(test)]
mod tests {
    use super::*;

    const ID: EvidenceId = EvidenceId::from_bytes([3; 16]);

    fn keks() -> [SecretKek; 3] {
        [1, 2, 3].map(|it| SecretKek { id: [it; 8], key: [it; 32].into() })
    }

    fn rotated_twice() -> Vec<u8> {
        let [first, later @ ..] = keks();
        let wrapped = first.wrap([4; 12], &DataKey::new([5; 32]), ID);
        later.iter().fold(wrapped, |it, kek| add_layer(&kek.public(None), &it).expect("a new key"))
    }

    #[test]
    fn i8_after_a_rotation_the_earlier_keys_do_not_suffice() {
        let (keks, wrapped) = (keks(), rotated_twice());
        assert_eq!(unwrap(&keks, &wrapped, ID).expect("has all").expose(), &[5; 32]);
        let error = unwrap(&keks[..2], &wrapped, ID).expect_err("lacks the newest");
        assert_eq!(error, OpenError::WrongKek { expected: [2; 8], found: [3; 8] });
        let renamed = SecretKek { id: [3; 8], ..keks[1].clone() };
        assert!(unwrap(&[&keks[..2], &[renamed]].concat(), &wrapped, ID).is_err());
        assert!(unwrap(&keks, &wrapped, EvidenceId::from_bytes([9; 16])).is_err());
        assert_eq!(add_layer(&keks[2].public(None), &wrapped), None);
    }

    #[test]
    fn every_changed_byte_and_every_truncation_is_detected() {
        let (keks, wrapped) = (keks(), rotated_twice());
        for at in 0..wrapped.len() {
            let mut changed = wrapped.clone();
            changed[at] ^= 0x80;
            assert!(unwrap(&keks, &changed, ID).is_err(), "byte {at}");
            assert!(unwrap(&keks, &wrapped[..at], ID).is_err(), "{at} bytes");
        }
    }

    #[test]
    fn i8_only_the_holder_of_a_key_can_make_its_successor() {
        let [first, second, third] = keks();
        let (current, next) = (first.public(None), second.public(Some(&first)));
        assert!(is_successor(&current, &next));
        assert!(!is_successor(&current, &third.public(Some(&second))));
        assert!(!is_successor(&current, &KekPublicKey { x25519: [9; 32], ..next }));
    }
}
