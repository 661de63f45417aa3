//! Time-stamps of an authority (RFC 3161), which are CMS signed data (RFC 5652).
//!
//! This file checks the token, `chain.rs` the certificates, and `signature.rs` each signature.

mod aws_lc;
mod certificate;
mod chain;
mod der;
mod signature;

use aws_lc_rs::digest::{SHA1_FOR_LEGACY_USE_ONLY, SHA256, digest};
use rustls_pki_types::{CertificateDer, pem::PemObject};

use self::{
    certificate::Certificate,
    der::{CONTEXT, Der, INTEGER, OCTETS, OID, SEQUENCE, SET, TIME, malformed},
    signature::Scheme,
};
use crate::{Invalid, Result, ensure, merkle::Hash};

/// Largest response of an authority: 32 KiB.
pub const TIME_STAMP_BYTES_MAX: usize = 32 << 10;
const CERTIFICATES_MAX: usize = 16;

const OID_SHA256: &[u8] = b"\x60\x86\x48\x01\x65\x03\x04\x02\x01";
const SIGNED_DATA: &str = "1.2.840.113549.1.7.2";
const CONTENT_TYPE: &str = "1.2.840.113549.1.9.3";
const MESSAGE_DIGEST: &str = "1.2.840.113549.1.9.4";
const TST_INFO: &str = "1.2.840.113549.1.9.16.1.4";
const SIGNING_CERTIFICATE: &str = "1.2.840.113549.1.9.16.2.12";
const SIGNING_CERTIFICATE_V2: &str = "1.2.840.113549.1.9.16.2.47";

/// Returns the request for a time-stamp over a SHA-256 hash, with the certificates.
#[must_use]
pub fn request(hash: &Hash) -> Vec<u8> {
    let before: &[u8] = b"\x30\x39\x02\x01\x01\x30\x31\x30\x0d\x06\x09";
    [before, OID_SHA256, b"\x05\x00\x04\x20", hash, b"\x01\x01\xff"].concat()
}

/// Why a time-stamp, or a package with one, is not accepted.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NotVerified {
    /// A check has failed.
    #[error(transparent)]
    Invalid(#[from] Invalid),
    /// No check has failed, but one is not possible, for example because of an unknown algorithm.
    /// The time-stamp can be genuine or false.
    #[error("{0}")]
    Undecided(String),
}

impl From<NotVerified> for Invalid {
    fn from(error: NotVerified) -> Self {
        Self::new(error)
    }
}

type Checked<T = ()> = std::result::Result<T, NotVerified>;

fn undecided<T>(what: impl std::fmt::Display) -> Checked<T> {
    Err(NotVerified::Undecided(format!("cannot check {what}")))
}

/// Combines checks that must all pass. One that is not possible never hides one that fails.
fn all(checks: impl IntoIterator<Item = Checked>) -> Checked {
    let errors = checks.into_iter().filter_map(Checked::err);
    errors.min_by_key(|it| matches!(it, NotVerified::Undecided(_))).map_or(Ok(()), Err)
}

/// The root certificates of the authorities that a user trusts.
pub struct Authorities(Vec<CertificateDer<'static>>);

impl Authorities {
    /// Reads certificates in PEM.
    ///
    /// # Errors
    /// There is none, or one is invalid.
    pub fn parse(pem: &[u8]) -> Result<Self> {
        let mut roots = Vec::new();
        for certificate in CertificateDer::pem_slice_iter(pem) {
            let certificate = certificate.map_err(Invalid::new)?;
            ensure(Certificate::parse(&certificate).is_ok(), "has a malformed certificate")?;
            roots.push(certificate);
        }
        ensure(!roots.is_empty(), "has no certificate in PEM")?;
        Ok(Self(roots))
    }
}

/// A time-stamp over the expected hash. Its signature is not verified yet.
pub struct TimeStamp<'a> {
    /// Milliseconds since 1970, without the fraction of the second.
    pub time_ms: i64,
    /// Whether the content types and the version are those of RFC 3161.
    is_token: bool,
    info: &'a [u8],
    certificates: Der<'a>,
    signer: Der<'a>,
}

impl<'a> TimeStamp<'a> {
    /// Parses the response of an authority.
    ///
    /// # Errors
    /// It is malformed, a rejection, or for another hash.
    pub fn parse(response: &'a [u8], hash: &Hash) -> Result<Self> {
        // The ledger calls this when it replays its log, so the results must never change.
        ensure(response.len() <= TIME_STAMP_BYTES_MAX, "is larger than 32 KiB")?;
        let mut response = Der(response).enter(SEQUENCE)?;
        let status = response.enter(SEQUENCE)?.enter(INTEGER)?.0;
        ensure(matches!(status, [0 | 1]), "the authority has rejected the request")?;
        let mut token = response.enter(SEQUENCE)?;
        let mut data = token.after(OID)?.enter(CONTEXT)?.enter(SEQUENCE)?;
        data = data.after(INTEGER)?.after(SET)?;
        let mut content = data.enter(SEQUENCE)?;
        let info = content.after(OID)?.enter(CONTEXT)?.enter(OCTETS)?.0;
        let certificates = data.enter(CONTEXT).unwrap_or(Der(&[]));
        let _revocation_lists = data.enter(CONTEXT + 1);
        let signer = data.enter(SET)?.enter(SEQUENCE)?;

        let mut fields = Der(info).enter(SEQUENCE)?.after(INTEGER)?.after(OID)?;
        let mut imprint = fields.enter(SEQUENCE)?;
        let algorithm = imprint.enter(SEQUENCE)?.enter(OID)?.0;
        let is_expected = algorithm == OID_SHA256 && imprint.enter(OCTETS)?.0 == hash;
        ensure(is_expected, "is the time-stamp of something else")?;
        let time_ms = der::time_ms(fields.after(INTEGER)?.enter(TIME)?.0)?;
        let is_token = token.oid().is_ok_and(|it| it == SIGNED_DATA)
            && content.oid().is_ok_and(|it| it == TST_INFO)
            && Der(info).enter(SEQUENCE)?.enter(INTEGER)?.0 == [1];
        Ok(Self { time_ms, is_token, info, certificates, signer })
    }

    /// Verifies that a trusted authority has signed it with a certificate that was valid then.
    ///
    /// # Errors
    /// It is invalid or cannot be checked. [`examine`](Self::examine) tells these apart.
    pub fn verify(&self, authorities: &Authorities) -> Result<()> {
        Ok(self.examine(Some(authorities))?)
    }

    /// Verifies the signature and the certificate of the signer. Without `authorities`, this detects
    /// damage but not forgery, because anybody can have made that certificate.
    ///
    /// # Errors
    /// It is invalid or cannot be checked.
    pub fn examine(&self, authorities: Option<&Authorities>) -> Checked {
        ensure(self.is_token, malformed())?;
        let mut signer = self.signer.after(INTEGER)?;
        let signer_id = signer.next().ok_or_else(malformed)?;
        let hash = signer.enter(SEQUENCE)?.oid()?;
        // The attributes are signed with the tag of a set.
        let signed = [&[SET], &signer.clone().next().ok_or_else(malformed)?.whole[1..]].concat();
        let attributes = signer.enter(CONTEXT)?;
        let (mut algorithm, signature) = (signer.enter(SEQUENCE)?, signer.enter(OCTETS)?.0);
        let scheme = Scheme { name: algorithm.oid()?, parameters: algorithm.enter(SEQUENCE).ok() };
        let content = self.check_content(&attributes, &hash);

        let enclosed = self.certificates.clone().take(CERTIFICATES_MAX);
        let enclosed: Vec<_> = enclosed.flat_map(|it| Certificate::parse(it.whole)).collect();
        let roots = authorities.into_iter().flat_map(|it| &it.0);
        let roots: Vec<_> = roots.flat_map(|it| Certificate::parse(it)).collect();
        let Some(own) = enclosed.iter().chain(&roots).find(|it| it.has_id(&signer_id)) else {
            return all([content, undecided("a time-stamp without the certificate of its signer")]);
        };
        all([
            content,
            signature::verify(own.key(), scheme, Some(&hash), &signed, signature),
            check_names_certificate(&attributes, own),
            own.check_time(self.time_ms),
            own.check_stamps_time(),
            authorities.map_or(Ok(()), |_| chain::verify(own, &enclosed, &roots, self.time_ms)),
        ])
    }

    fn check_content(&self, attributes: &Der<'_>, hash: &str) -> Checked {
        const CHANGED: &str = "was changed after it was signed";
        let value = |oid| attributes.after_oid(oid).ok_or_else(malformed)?.enter(SET);
        ensure(value(CONTENT_TYPE)?.oid()? == TST_INFO, CHANGED)?;
        let signed = value(MESSAGE_DIGEST)?.enter(OCTETS)?.0;
        Ok(ensure(signed == digest(signature::hash(hash)?, self.info).as_ref(), CHANGED)?)
    }
}

/// Checks that the signed attributes have the hash of the signer's certificate (RFC 5816).
fn check_names_certificate(attributes: &Der<'_>, own: &Certificate<'_>) -> Checked {
    let find = |oid, hash| Some((attributes.after_oid(oid)?, hash));
    let found = find(SIGNING_CERTIFICATE_V2, &SHA256)
        .or_else(|| find(SIGNING_CERTIFICATE, &SHA1_FOR_LEGACY_USE_ONLY));
    let Some((mut value, mut hash)) = found else {
        return undecided("a time-stamp that does not name its certificate as RFC 3161 requires");
    };
    let mut first = value.enter(SET)?.enter(SEQUENCE)?.enter(SEQUENCE)?.enter(SEQUENCE)?;
    if let Ok(mut named) = first.enter(SEQUENCE) {
        hash = signature::hash(&named.oid()?)?;
    }
    let is_named = first.enter(OCTETS)?.0 == digest(hash, own.whole).as_ref();
    Ok(ensure(is_named, "was signed with another certificate")?)
}
