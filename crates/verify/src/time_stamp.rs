//! Time-stamps of an authority (RFC 3161), which are CMS signed data (RFC 5652).

use std::time::Duration;

use aws_lc_rs::digest::{self, SHA256, SHA384, SHA512};
use rustls_pki_types::{CertificateDer, TrustAnchor, UnixTime, pem::PemObject};
use webpki::{ALL_VERIFICATION_ALGS, EndEntityCert, KeyUsage};

use crate::{Invalid, Result, ensure, merkle::Hash};

/// Largest response of an authority: 32 KiB.
pub const TIME_STAMP_BYTES_MAX: usize = 32 << 10;
const CERTIFICATES_MAX: usize = 8;

const INTEGER: u8 = 0x02;
const OCTETS: u8 = 0x04;
const OID: u8 = 0x06;
const TIME: u8 = 0x18;
const SEQUENCE: u8 = 0x30;
const SET: u8 = 0x31;
/// The tag `[0]`. `[n]` is this plus n.
const CONTEXT: u8 = 0xa0;

const OID_SHA256: &[u8] = b"\x60\x86\x48\x01\x65\x03\x04\x02\x01";
const OID_SHA384: &[u8] = b"\x60\x86\x48\x01\x65\x03\x04\x02\x02";
const OID_SHA512: &[u8] = b"\x60\x86\x48\x01\x65\x03\x04\x02\x03";
const OID_CONTENT_TYPE: &[u8] = b"\x2a\x86\x48\x86\xf7\x0d\x01\x09\x03";
const OID_MESSAGE_DIGEST: &[u8] = b"\x2a\x86\x48\x86\xf7\x0d\x01\x09\x04";
const OID_TST_INFO: &[u8] = b"\x2a\x86\x48\x86\xf7\x0d\x01\x09\x10\x01\x04";
const OID_EXTENDED_KEY_USAGE: &[u8] = b"\x55\x1d\x25";
const OID_TIME_STAMPING: &[u8] = b"\x2b\x06\x01\x05\x05\x07\x03\x08";

/// Returns the request for a time-stamp over a SHA-256 hash, with the certificates.
#[must_use]
pub fn request(hash: &Hash) -> Vec<u8> {
    let before: &[u8] = b"\x30\x39\x02\x01\x01\x30\x31\x30\x0d\x06\x09";
    [before, OID_SHA256, b"\x05\x00\x04\x20", hash, b"\x01\x01\xff"].concat()
}

/// The root certificates of the authorities that a user trusts.
pub struct Authorities(Vec<TrustAnchor<'static>>);

impl Authorities {
    /// Reads certificates in PEM.
    ///
    /// # Errors
    /// There is none, or one is invalid.
    pub fn parse(pem: &[u8]) -> Result<Self> {
        let mut anchors = Vec::new();
        for certificate in CertificateDer::pem_slice_iter(pem) {
            let certificate = certificate.map_err(Invalid::new)?;
            let anchor = webpki::anchor_from_trusted_cert(&certificate).map_err(Invalid::new)?;
            anchors.push(anchor.to_owned());
        }
        ensure(!anchors.is_empty(), "has no certificate in PEM")?;
        Ok(Self(anchors))
    }
}

/// A time-stamp over the expected hash. Its signature is not verified yet.
pub struct TimeStamp<'a> {
    /// Milliseconds since 1970, without the fraction of the second.
    pub time_ms: i64,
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
        ensure(response.len() <= TIME_STAMP_BYTES_MAX, "is larger than 32 KiB")?;
        let mut response = Der(response).enter(SEQUENCE)?;
        let status = response.enter(SEQUENCE)?.enter(INTEGER)?.0;
        ensure(matches!(status, [0 | 1]), "the authority has rejected the request")?;
        let mut data = response.enter(SEQUENCE)?.after(OID)?.enter(CONTEXT)?.enter(SEQUENCE)?;
        data = data.after(INTEGER)?.after(SET)?;
        let info = data.enter(SEQUENCE)?.after(OID)?.enter(CONTEXT)?.enter(OCTETS)?.0;
        let certificates = data.enter(CONTEXT).unwrap_or(Der(&[]));
        let _revocation_lists = data.enter(CONTEXT + 1);
        let signer = data.enter(SET)?.enter(SEQUENCE)?;

        let mut fields = Der(info).enter(SEQUENCE)?.after(INTEGER)?.after(OID)?;
        let mut imprint = fields.enter(SEQUENCE)?;
        let algorithm = imprint.enter(SEQUENCE)?.enter(OID)?.0;
        let is_expected = algorithm == OID_SHA256 && imprint.enter(OCTETS)?.0 == hash;
        ensure(is_expected, "is the time-stamp of something else")?;
        let time = fields.after(INTEGER)?.enter(TIME)?.0;
        let time = time.get(..14).filter(|_| time.ends_with(b"Z")).unwrap_or_default();
        let time = jiff::Timestamp::strptime("%Y%m%d%H%M%S%z", [time, b"+0000"].concat());
        let time_ms = time.map_err(|_| Invalid::new("has an invalid time"))?.as_millisecond();
        Ok(Self { time_ms, info, certificates, signer })
    }

    /// Verifies that a trusted authority has signed it with a certificate that was valid then.
    ///
    /// # Errors
    /// The signature or the certificates are invalid.
    pub fn verify(&self, authorities: &Authorities) -> Result<()> {
        let mut signer = self.signer.after(INTEGER)?;
        let _signer_id = signer.next();
        let algorithm = match signer.enter(SEQUENCE)?.enter(OID)?.0 {
            OID_SHA256 => &SHA256,
            OID_SHA384 => &SHA384,
            OID_SHA512 => &SHA512,
            _ => return Err(Invalid::new("is signed with a hash other than SHA-2")),
        };
        // The attributes are signed with the tag of a set.
        let signed = [&[SET], &signer.clone().next().ok_or_else(malformed)?.whole[1..]].concat();
        let attributes = signer.enter(CONTEXT)?;
        let signature = signer.after(SEQUENCE)?.enter(OCTETS)?.0;
        let value = |oid| attributes.after_oid(oid).ok_or_else(malformed)?.enter(SET);
        let digest = digest::digest(algorithm, self.info);
        let is_signed = value(OID_CONTENT_TYPE)?.enter(OID)?.0 == OID_TST_INFO
            && value(OID_MESSAGE_DIGEST)?.enter(OCTETS)?.0 == digest.as_ref();
        ensure(is_signed, "was changed after it was signed")?;

        let chain = self.certificates.clone().take(CERTIFICATES_MAX);
        let chain: Vec<_> = chain.map(|it| CertificateDer::from(it.whole)).collect();
        let has_signed = |certificate: &EndEntityCert<'_>| {
            let verifies = |it: &&_| certificate.verify_signature(*it, &signed, signature).is_ok();
            ALL_VERIFICATION_ALGS.iter().any(verifies)
        };
        let mut candidates = chain.iter().filter_map(|it| EndEntityCert::try_from(it).ok());
        let own = candidates.find(has_signed).ok_or(Invalid::new("has no valid signature"))?;
        ensure(has_key_usage(&own.der()), "is signed with a certificate for another purpose")?;
        let time = u64::try_from(self.time_ms).unwrap_or_default();
        let time = UnixTime::since_unix_epoch(Duration::from_millis(time));
        let usage = KeyUsage::required_if_present(OID_TIME_STAMPING);
        let Authorities(anchors) = authorities;
        match own.verify_for_usage(ALL_VERIFICATION_ALGS, anchors, &chain, time, usage, None, None)
        {
            Ok(_) => Ok(()),
            Err(
                webpki::Error::CertExpired { .. }
                | webpki::Error::CertNotValidYet { .. }
                | webpki::Error::InvalidCertValidity,
            ) => Err(Invalid::new("its certificate had expired or was not valid yet at its time")),
            Err(error) => Err(Invalid(format!("is not from a trusted authority: {error}"))),
        }
    }
}

/// Returns whether a certificate restricts its use, as RFC 3161 requires.
fn has_key_usage(certificate: &[u8]) -> bool {
    let extension = || {
        let mut fields = Der(certificate).enter(SEQUENCE).ok()?.enter(SEQUENCE).ok()?;
        let mut extensions = fields.find(|it| it.tag == CONTEXT + 3)?.content;
        extensions.enter(SEQUENCE).ok()?.after_oid(OID_EXTENDED_KEY_USAGE)
    };
    extension().is_some()
}

fn malformed() -> Invalid {
    Invalid::new("is not a time-stamp of RFC 3161")
}

/// Consecutive elements in DER.
#[derive(Clone)]
struct Der<'a>(&'a [u8]);

struct Element<'a> {
    tag: u8,
    content: Der<'a>,
    whole: &'a [u8],
}

impl<'a> Iterator for Der<'a> {
    type Item = Element<'a>;

    fn next(&mut self) -> Option<Element<'a>> {
        let (header, len) = match *self.0 {
            [_, len @ ..=0x7f, ..] => (2, usize::from(len)),
            [_, 0x81, len, ..] => (3, usize::from(len)),
            [_, 0x82, high, low, ..] => (4, usize::from(u16::from_be_bytes([high, low]))),
            _ => return None,
        };
        let whole = self.0.split_off(..header + len)?;
        Some(Element { tag: whole[0], content: Der(&whole[header..]), whole })
    }
}

impl<'a> Der<'a> {
    /// Removes the next element if it has this tag, and returns its content.
    fn enter(&mut self, tag: u8) -> Result<Der<'a>> {
        let element = (self.0.first() == Some(&tag)).then(|| self.next()).flatten();
        element.map(|it| it.content).ok_or_else(malformed)
    }

    /// Returns the elements after the next one, which must have this tag.
    fn after(&self, tag: u8) -> Result<Self> {
        let mut rest = self.clone();
        rest.enter(tag).map(|_| rest)
    }

    /// Finds the element that starts with an OID, and returns the rest of its content.
    fn after_oid(&self, oid: &[u8]) -> Option<Self> {
        self.clone().find_map(|Element { mut content, .. }| {
            (content.enter(OID).ok()?.0 == oid).then_some(content)
        })
    }
}
