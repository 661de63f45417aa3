//! The two kinds of signatures that aws-lc verifies, but its safe interface aws-lc-rs does not offer:
//! ECDSA on the Brainpool curves (RFC 5639), and RSA-PSS with any salt and mask (RFC 8017).
//!
//! Aws-lc parses and checks each key and signature. This file only passes the bytes on.

#![allow(unsafe_code, reason = "calls of a C library")]

use std::{ffi::c_long, ptr};

use aws_lc_rs::digest::{Algorithm, SHA256, SHA384, SHA512, digest};
use aws_lc_sys as sys;

/// The parameters of a signature with RSA-PSS.
pub(super) struct Pss {
    pub(super) hash: &'static Algorithm,
    pub(super) mask_hash: &'static Algorithm,
    /// Unsigned, because aws-lc takes a negative length as a request to find the length itself.
    pub(super) salt_bytes: u16,
}

/// `key` is a `SubjectPublicKeyInfo`, which names the curve.
pub(super) fn is_valid_ecdsa(
    key: &[u8],
    hash: &'static Algorithm,
    message: &[u8],
    signature: &[u8],
) -> bool {
    let Ok(key_len) = c_long::try_from(key.len()) else { return false };
    let digest = digest(hash, message);
    let digest = digest.as_ref();
    sys::init();
    // SAFETY: each slice is passed with its own length, and is only read during the call. The parsed
    // key is used only if it is not null, and is freed once. Freeing null does nothing.
    unsafe {
        let key = sys::d2i_EC_PUBKEY(ptr::null_mut(), &mut key.as_ptr(), key_len);
        let is_valid = !key.is_null()
            && sys::ECDSA_verify(
                0,
                digest.as_ptr(),
                digest.len(),
                signature.as_ptr(),
                signature.len(),
                key,
            ) == 1;
        sys::EC_KEY_free(key);
        sys::ERR_clear_error();
        is_valid
    }
}

/// `key` is an `RSAPublicKey`.
pub(super) fn is_valid_pss(key: &[u8], pss: &Pss, message: &[u8], signature: &[u8]) -> bool {
    let digest = digest(pss.hash, message);
    let digest = digest.as_ref();
    sys::init();
    let (Some(hash), Some(mask_hash)) = (method(pss.hash), method(pss.mask_hash)) else {
        return false;
    };
    // SAFETY: as in `is_valid_ecdsa`. Both hashes point to static objects of aws-lc.
    unsafe {
        let key = sys::RSA_public_key_from_bytes(key.as_ptr(), key.len());
        let is_valid = !key.is_null()
            && sys::RSA_verify_pss_mgf1(
                key,
                digest.as_ptr(),
                digest.len(),
                hash,
                mask_hash,
                pss.salt_bytes.into(),
                signature.as_ptr(),
                signature.len(),
            ) == 1;
        sys::RSA_free(key);
        sys::ERR_clear_error();
        is_valid
    }
}

fn method(hash: &Algorithm) -> Option<*const sys::EVP_MD> {
    // SAFETY: these functions have no preconditions.
    let methods = unsafe {
        [(&SHA256, sys::EVP_sha256()), (&SHA384, sys::EVP_sha384()), (&SHA512, sys::EVP_sha512())]
    };
    methods.into_iter().find_map(|(known, method)| (known == hash).then_some(method))
}
