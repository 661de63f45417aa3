//! AES-GCM from the library that is faster on this processor.
//!
//! Aws-lc uses VAES only together with AVX-512. Ring uses it with AVX2, but works only in place.

use std::{fmt, mem::MaybeUninit, ops::Deref};

use aws_lc_rs::aead as aws;
use ring::aead as ring;
use zeroize::Zeroize;

use crate::Features;

const TAG_BYTES: usize = 16;
const SHORT: &str = "a text is shorter than the limit of the cipher";

/// A tag does not match.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the encrypted bytes are not authentic")]
pub struct NotAuthentic;

/// A key of AES-GCM. The caller must never seal twice with the same nonce.
pub struct AesGcm(Key);

enum Key {
    Aws(aws::LessSafeKey),
    Ring(RingKey),
}

/// Erases the key when it is dropped, as aws-lc does by itself.
struct RingKey(Box<MaybeUninit<ring::LessSafeKey>>);

impl Deref for RingKey {
    type Target = ring::LessSafeKey;

    fn deref(&self) -> &Self::Target {
        // SAFETY: it is initialized from its creation until it is dropped.
        unsafe { self.0.assume_init_ref() }
    }
}

impl Drop for RingKey {
    fn drop(&mut self) {
        const { assert!(!std::mem::needs_drop::<ring::LessSafeKey>()) };
        self.0.zeroize();
    }
}

impl AesGcm {
    /// # Panics
    /// If the key has neither 16 nor 32 bytes.
    #[must_use]
    pub fn new(key: &[u8]) -> Self {
        let features = Features::in_use();
        if features.vaes && !features.avx512 { Self::of_ring(key) } else { Self::of_aws(key) }
    }

    fn of_aws(key: &[u8]) -> Self {
        let algorithm = if key.len() == 16 { &aws::AES_128_GCM } else { &aws::AES_256_GCM };
        let key = aws::UnboundKey::new(algorithm, key).expect("a key has 16 or 32 bytes");
        Self(Key::Aws(aws::LessSafeKey::new(key)))
    }

    fn of_ring(key: &[u8]) -> Self {
        let algorithm = if key.len() == 16 { &ring::AES_128_GCM } else { &ring::AES_256_GCM };
        let key = ring::UnboundKey::new(algorithm, key).expect("a key has 16 or 32 bytes");
        Self(Key::Ring(RingKey(Box::new(MaybeUninit::new(ring::LessSafeKey::new(key))))))
    }

    /// Encrypts in place, and returns the tag.
    #[must_use]
    pub fn seal(&self, nonce: [u8; 12], aad: &[u8], text: &mut [u8]) -> [u8; TAG_BYTES] {
        let mut tag = [0; TAG_BYTES];
        match &self.0 {
            Key::Aws(key) => {
                let nonce = aws::Nonce::assume_unique_for_key(nonce);
                let sealed = key.seal_in_place_separate_tag(nonce, aws::Aad::from(aad), text);
                tag.copy_from_slice(sealed.expect(SHORT).as_ref());
            }
            Key::Ring(key) => {
                let nonce = ring::Nonce::assume_unique_for_key(nonce);
                let sealed = key.seal_in_place_separate_tag(nonce, ring::Aad::from(aad), text);
                tag.copy_from_slice(sealed.expect(SHORT).as_ref());
            }
        }
        tag
    }

    /// Encrypts `plain` into `text`, and returns the tag.
    ///
    /// # Panics
    /// If their lengths differ.
    #[must_use]
    pub fn seal_into(
        &self,
        nonce: [u8; 12],
        aad: &[u8],
        plain: &[u8],
        text: &mut [u8],
    ) -> [u8; TAG_BYTES] {
        let Key::Aws(key) = &self.0 else {
            text.copy_from_slice(plain);
            return self.seal(nonce, aad, text);
        };
        let (nonce, mut tag) = (aws::Nonce::assume_unique_for_key(nonce), [0; TAG_BYTES]);
        key.seal_out_of_place_scatter(nonce, aws::Aad::from(aad), plain, text, &[], &mut tag)
            .expect("both texts have the same length");
        tag
    }

    /// Decrypts a text that is followed by its tag in place, and returns the plaintext.
    ///
    /// # Errors
    /// If the tag does not match.
    pub fn open<'a>(
        &self,
        nonce: [u8; 12],
        aad: &[u8],
        sealed: &'a mut [u8],
    ) -> Result<&'a mut [u8], NotAuthentic> {
        match &self.0 {
            Key::Aws(key) => {
                let nonce = aws::Nonce::assume_unique_for_key(nonce);
                key.open_in_place(nonce, aws::Aad::from(aad), sealed).or(Err(NotAuthentic))
            }
            Key::Ring(key) => {
                let nonce = ring::Nonce::assume_unique_for_key(nonce);
                key.open_in_place(nonce, ring::Aad::from(aad), sealed).or(Err(NotAuthentic))
            }
        }
    }

    /// Decrypts a text that is followed by its tag into `plain`.
    ///
    /// # Errors
    /// If the tag does not match, or `plain` has another length than the text.
    pub fn open_into(
        &self,
        nonce: [u8; 12],
        aad: &[u8],
        sealed: &[u8],
        plain: &mut [u8],
    ) -> Result<(), NotAuthentic> {
        let parts = sealed.split_last_chunk::<TAG_BYTES>();
        let (text, tag) = parts.filter(|it| it.0.len() == plain.len()).ok_or(NotAuthentic)?;
        let is_authentic = match &self.0 {
            Key::Aws(key) => {
                let nonce = aws::Nonce::assume_unique_for_key(nonce);
                key.open_separate_gather(nonce, aws::Aad::from(aad), text, tag, plain).is_ok()
            }
            Key::Ring(key) => {
                plain.copy_from_slice(text);
                let (nonce, aad) =
                    (ring::Nonce::assume_unique_for_key(nonce), ring::Aad::from(aad));
                key.open_in_place_separate_tag(nonce, aad, (*tag).into(), plain, 0..).is_ok()
            }
        };
        is_authentic.then_some(()).ok_or(NotAuthentic)
    }
}

impl fmt::Debug for AesGcm {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("AesGcm").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_libraries_agree_and_reject_each_change() {
        for seed in 0..300 {
            let mut rng = fastrand::Rng::with_seed(seed);
            let (mut key, mut nonce) = (vec![0; 16 << rng.u8(..2)], [0; 12]);
            let len_max = 1 << rng.u8(..18);
            let (offset, len) = (rng.usize(..64), rng.usize(..len_max));
            let mut bytes = vec![0; offset + len];
            [&mut key[..], &mut nonce, &mut bytes].into_iter().for_each(|it| rng.fill(it));
            let (aad, plain) = bytes.split_at(offset);
            let mut sealed = plain.to_vec();
            let tag = AesGcm::of_aws(&key).seal(nonce, aad, &mut sealed);
            sealed.extend(tag);
            let mut changed = sealed.clone();
            changed[rng.usize(..sealed.len())] ^= 1 << rng.u8(..8);

            for cipher in [AesGcm::of_aws(&key), AesGcm::of_ring(&key)] {
                let out = &mut vec![0; 64 + len][rng.usize(..64)..][..len];
                assert_eq!(cipher.seal_into(nonce, aad, plain, out), tag, "seed {seed}");
                assert!(*out == sealed[..len], "seed {seed}");
                assert_eq!(cipher.open_into(nonce, aad, &sealed, out), Ok(()), "seed {seed}");
                assert!(out == plain, "seed {seed}");
                assert!(cipher.open(nonce, aad, &mut sealed.clone()).unwrap() == plain);
                assert_eq!(cipher.open_into(nonce, aad, &changed, out), Err(NotAuthentic));
                assert_eq!(cipher.open_into(nonce, aad, &sealed[1..], out), Err(NotAuthentic));
                assert_eq!(cipher.open(nonce, aad, &mut changed.clone()), Err(NotAuthentic));
            }
        }
    }
}
