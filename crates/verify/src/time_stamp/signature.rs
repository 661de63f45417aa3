//! Verifies one signature of a time-stamp or certificate, with the algorithm that it names.

use std::ops::RangeInclusive;

use aws_lc_rs::{
    digest::{Algorithm, SHA256, SHA384, SHA512, digest},
    signature::{self as lc, UnparsedPublicKey, VerificationAlgorithm},
};
use num_bigint::BigUint;

use super::{
    Checked, brainpool,
    der::{Der, INTEGER, SEQUENCE},
    pss::Pss,
    undecided,
};
use crate::ensure;

const RSA_BITS: RangeInclusive<u64> = 2048..=8192;
const RSA_EXPONENT_BITS: RangeInclusive<u64> = 2..=33;

const RSA: &str = "1.2.840.113549.1.1.1";
const RSA_PSS: &str = "1.2.840.113549.1.1.10";
const EC: &str = "1.2.840.10045.2.1";

/// A value each for SHA-256, SHA-384 and SHA-512.
type ByHash<T> = [T; 3];
type Library = &'static dyn VerificationAlgorithm;

static HASHES: ByHash<&Algorithm> = [&SHA256, &SHA384, &SHA512];
const HASH_OIDS: ByHash<&str> =
    ["2.16.840.1.101.3.4.2.1", "2.16.840.1.101.3.4.2.2", "2.16.840.1.101.3.4.2.3"];
const RSA_OIDS: ByHash<&str> =
    ["1.2.840.113549.1.1.11", "1.2.840.113549.1.1.12", "1.2.840.113549.1.1.13"];
const ECDSA_OIDS: ByHash<&str> =
    ["1.2.840.10045.4.3.2", "1.2.840.10045.4.3.3", "1.2.840.10045.4.3.4"];
const PKCS1: ByHash<Library> = [
    &lc::RSA_PKCS1_2048_8192_SHA256,
    &lc::RSA_PKCS1_2048_8192_SHA384,
    &lc::RSA_PKCS1_2048_8192_SHA512,
];
const P256: ByHash<Library> =
    [&lc::ECDSA_P256_SHA256_ASN1, &lc::ECDSA_P256_SHA384_ASN1, &lc::ECDSA_P256_SHA512_ASN1];
const P384: ByHash<Library> =
    [&lc::ECDSA_P384_SHA256_ASN1, &lc::ECDSA_P384_SHA384_ASN1, &lc::ECDSA_P384_SHA512_ASN1];
const P521: ByHash<Library> =
    [&lc::ECDSA_P521_SHA256_ASN1, &lc::ECDSA_P521_SHA384_ASN1, &lc::ECDSA_P521_SHA512_ASN1];
/// Algorithms that hash the message themselves.
const PURE: [(&str, Library); 4] = [
    ("1.3.101.112", &lc::ED25519),
    ("2.16.840.1.101.3.4.3.17", &lc::ML_DSA_44),
    ("2.16.840.1.101.3.4.3.18", &lc::ML_DSA_65),
    ("2.16.840.1.101.3.4.3.19", &lc::ML_DSA_87),
];

fn unknown<T>(oid: &str) -> Checked<T> {
    undecided(format_args!("the algorithm {oid}"))
}

fn position(oids: ByHash<&str>, oid: &str) -> Checked<usize> {
    oids.iter().position(|it| *it == oid).map_or_else(|| unknown(oid), Ok)
}

pub(super) fn hash(oid: &str) -> Checked<&'static Algorithm> {
    Ok(HASHES[position(HASH_OIDS, oid)?])
}

/// `key` is the content of a `SubjectPublicKeyInfo`. In CMS, `algorithm` can name just the type of
/// the key, and `cms_hash` then applies.
pub(super) fn verify(
    key: &Der<'_>,
    mut algorithm: Der<'_>,
    cms_hash: Option<&str>,
    message: &[u8],
    signature: &[u8],
) -> Checked {
    let (mut parameters, key) = (key.clone().enter(SEQUENCE)?, key.after(SEQUENCE)?.bits()?);
    let (key_type, name) = (parameters.oid()?, algorithm.oid()?);
    let hash_in = |oids| match cms_hash.filter(|_| name == key_type) {
        Some(hash) => position(HASH_OIDS, hash),
        None => position(oids, &name),
    };
    let library = |it: Library| UnparsedPublicKey::new(it, key).verify(message, signature).is_ok();
    let is_valid = match key_type.as_str() {
        RSA | RSA_PSS if name == RSA_PSS => {
            let key = rsa_key(key)?;
            Pss::parse(algorithm.enter(SEQUENCE)?)?.verify(&key, message, signature).is_some()
        }
        RSA => library(PKCS1[rsa_key(key).and(hash_in(RSA_OIDS))?]),
        EC => {
            let hash = hash_in(ECDSA_OIDS)?;
            let on = |curve: brainpool::Curve| match key {
                [4, point @ ..] => {
                    let digest = digest(HASHES[hash], message);
                    Ok(curve.verify(point, digest.as_ref(), signature).is_some())
                }
                _ => undecided("a compressed Brainpool key"),
            };
            match parameters.oid().or_else(|_| undecided("a curve without a name"))?.as_str() {
                "1.2.840.10045.3.1.7" => library(P256[hash]),
                "1.3.132.0.34" => library(P384[hash]),
                "1.3.132.0.35" => library(P521[hash]),
                "1.3.36.3.3.2.8.1.1.7" => on(brainpool::P256)?,
                "1.3.36.3.3.2.8.1.1.11" => on(brainpool::P384)?,
                "1.3.36.3.3.2.8.1.1.13" => on(brainpool::P512)?,
                curve => return unknown(curve),
            }
        }
        _ => match PURE.iter().find(|(oid, _)| *oid == key_type && *oid == name) {
            Some((_, algorithm)) => library(*algorithm),
            None => return unknown(&name),
        },
    };
    Ok(ensure(is_valid, "has no valid signature")?)
}

/// Returns the modulus and the exponent.
fn rsa_key(key: &[u8]) -> Checked<[BigUint; 2]> {
    let mut fields = Der(key).enter(SEQUENCE)?;
    let key = [fields.enter(INTEGER)?.0, fields.enter(INTEGER)?.0].map(BigUint::from_bytes_be);
    let [bits, exponent] = key.each_ref().map(BigUint::bits);
    match RSA_BITS.contains(&bits) && RSA_EXPONENT_BITS.contains(&exponent) {
        true => Ok(key),
        false => {
            undecided(format!("an RSA key of {bits} bits with an exponent of {exponent} bits"))
        }
    }
}
