//! Verifies one signature of a time-stamp or certificate, with the algorithm that it names.

use std::ops::RangeInclusive;

use aws_lc_rs::{
    digest::{Algorithm, SHA256, SHA384, SHA512},
    signature::{self as lc, UnparsedPublicKey, VerificationAlgorithm},
};
use x509_parser::{asn1_rs::Tag, public_key::RSAPublicKey, x509::SubjectPublicKeyInfo};

use super::{
    Checked,
    aws_lc::{self, Pss},
    der::{self, CONTEXT, Der, SEQUENCE, dotted, malformed},
    undecided,
};
use crate::ensure;

const RSA_BITS: RangeInclusive<usize> = 2048..=8192;
const RSA_EXPONENT_BITS: RangeInclusive<usize> = 2..=33;
const SALT_BYTES_DEFAULT: u16 = 20;

const RSA: &str = "1.2.840.113549.1.1.1";
const RSA_PSS: &str = "1.2.840.113549.1.1.10";
const MGF1: &str = "1.2.840.113549.1.1.8";
const EC: &str = "1.2.840.10045.2.1";
/// The curves of 256, 384 and 512 bits.
const BRAINPOOL: [&str; 3] =
    ["1.3.36.3.3.2.8.1.1.7", "1.3.36.3.3.2.8.1.1.11", "1.3.36.3.3.2.8.1.1.13"];
/// The first byte of a point with both coordinates.
const UNCOMPRESSED: u8 = 4;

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

/// The algorithm that a signature names.
pub(super) struct Scheme<'a> {
    pub(super) name: String,
    pub(super) parameters: Option<Der<'a>>,
}

fn unknown<T>(oid: &str) -> Checked<T> {
    undecided(format_args!("the algorithm {oid}"))
}

fn position(oids: ByHash<&str>, oid: &str) -> Checked<usize> {
    oids.iter().position(|it| *it == oid).map_or_else(|| unknown(oid), Ok)
}

pub(super) fn hash(oid: &str) -> Checked<&'static Algorithm> {
    Ok(HASHES[position(HASH_OIDS, oid)?])
}

/// In CMS, the scheme can name just the type of the key, and `cms_hash` then applies.
pub(super) fn verify(
    signer: &SubjectPublicKeyInfo<'_>,
    Scheme { name, parameters }: Scheme<'_>,
    cms_hash: Option<&str>,
    message: &[u8],
    signature: &[u8],
) -> Checked {
    let key = signer.subject_public_key.as_ref();
    let key_type = dotted(signer.algorithm.oid().as_bytes())?;
    let hash_in = |oids| match cms_hash.filter(|_| name == key_type) {
        Some(hash) => position(HASH_OIDS, hash),
        None => position(oids, &name),
    };
    let library = |it: Library| UnparsedPublicKey::new(it, key).verify(message, signature).is_ok();
    let is_valid = match key_type.as_str() {
        RSA | RSA_PSS if name == RSA_PSS => {
            check_rsa_key(key)?;
            let pss = pss(parameters.ok_or_else(malformed)?)?;
            aws_lc::is_valid_pss(key, &pss, message, signature)
        }
        RSA => library(PKCS1[check_rsa_key(key).and(hash_in(RSA_OIDS))?]),
        EC => {
            let hash = hash_in(ECDSA_OIDS)?;
            let Some(curve) = signer.algorithm.parameters().filter(|it| it.tag() == Tag::Oid)
            else {
                return undecided("a curve without a name");
            };
            match dotted(curve.as_bytes())?.as_str() {
                "1.2.840.10045.3.1.7" => library(P256[hash]),
                "1.3.132.0.34" => library(P384[hash]),
                "1.3.132.0.35" => library(P521[hash]),
                curve if !BRAINPOOL.contains(&curve) => return unknown(curve),
                _ if !key.starts_with(&[UNCOMPRESSED]) => {
                    return undecided("a compressed Brainpool key");
                }
                _ => aws_lc::is_valid_ecdsa(signer.raw, HASHES[hash], message, signature),
            }
        }
        _ => match PURE.iter().find(|(oid, _)| *oid == key_type && *oid == name) {
            Some((_, algorithm)) => library(*algorithm),
            None => return unknown(&name),
        },
    };
    Ok(ensure(is_valid, "has no valid signature")?)
}

fn pss(mut fields: Der<'_>) -> Checked<Pss> {
    let (Ok(mut named), Ok(mut mask)) = (fields.enter(CONTEXT), fields.enter(CONTEXT + 1)) else {
        return undecided("the algorithm RSA-PSS with SHA-1");
    };
    let mut mask = mask.enter(SEQUENCE)?;
    if mask.oid()? != MGF1 {
        return undecided("the algorithm RSA-PSS without MGF1");
    }
    let salt = fields.enter(CONTEXT + 2);
    Ok(Pss {
        hash: hash(&named.enter(SEQUENCE)?.oid()?)?,
        mask_hash: hash(&mask.enter(SEQUENCE)?.oid()?)?,
        salt_bytes: salt.map_or(Ok(SALT_BYTES_DEFAULT), |mut it| it.small_number())?,
    })
}

fn check_rsa_key(key: &[u8]) -> Checked {
    let RSAPublicKey { modulus, exponent } = der::parse(key)?;
    let [bits, exponent] = [modulus, exponent].map(|number| {
        let first = number.iter().position(|byte| *byte != 0);
        first.map_or(0, |at| 8 * (number.len() - at) - number[at].leading_zeros() as usize)
    });
    match RSA_BITS.contains(&bits) && RSA_EXPONENT_BITS.contains(&exponent) {
        true => Ok(()),
        false => {
            undecided(format!("an RSA key of {bits} bits with an exponent of {exponent} bits"))
        }
    }
}
