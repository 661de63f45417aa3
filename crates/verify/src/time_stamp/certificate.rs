//! Checks what an X.509 certificate (RFC 5280) allows. The library x509-parser reads it.
//!
//! The verifiers for TLS do not fit here: they reject the critical policies and the algorithms that
//! certificates of time-stamp authorities have.

use std::collections::BTreeMap;

use x509_parser::{
    asn1_rs::{self, BitString, FromBer, Oid},
    nom::Parser,
    prelude::{
        KeyIdentifier, SubjectPublicKeyInfo, X509Certificate, X509CertificateParser, X509Extension,
    },
};

use super::{
    Checked,
    der::{self, BOOLEAN, CONTEXT, Der, Element, SEQUENCE, dotted, malformed},
    signature::{self, Scheme},
    undecided,
};
use crate::{Result, ensure};

const KEY_ID: &str = "2.5.29.14";
const KEY_USAGE: &str = "2.5.29.15";
const OTHER_NAMES: &str = "2.5.29.17";
const BASIC_CONSTRAINTS: &str = "2.5.29.19";
const NAME_CONSTRAINTS: &str = "2.5.29.30";
const PURPOSES: &str = "2.5.29.37";
const CHECKED: [&str; 6] =
    [KEY_ID, KEY_USAGE, OTHER_NAMES, BASIC_CONSTRAINTS, NAME_CONSTRAINTS, PURPOSES];
/// Revocation lists, policies, their mappings and `inhibitAnyPolicy`. They restrict nothing for a
/// verifier that works offline and requires no policy.
const WITHOUT_EFFECT: [&str; 4] = ["2.5.29.31", "2.5.29.32", "2.5.29.33", "2.5.29.54"];
const TIME_STAMPING: &str = "1.3.6.1.5.5.7.3.8";
const ANY_PURPOSE: &str = "2.5.29.37.0";

/// The key usages `digitalSignature` and `nonRepudiation`.
const SIGNS_DATA: u8 = 0xc0;
const SIGNS_CERTIFICATES: u8 = 0x04;
const DIRECTORY_NAME: u8 = CONTEXT + 4;

pub(super) struct Certificate<'a> {
    pub(super) whole: &'a [u8],
    pub(super) issuer: &'a [u8],
    pub(super) subject: &'a [u8],
    extensions: BTreeMap<String, X509Extension<'a>>,
    parsed: X509Certificate<'a>,
}

impl<'a> Certificate<'a> {
    pub(super) fn parse(whole: &'a [u8]) -> Result<Self> {
        // The value of an extension is parsed only if a check needs it.
        let mut parser = X509CertificateParser::new().with_deep_parse_extensions(false);
        let (_, parsed) = parser.parse(whole).map_err(|_| malformed())?;
        let mut extensions = BTreeMap::new();
        for extension in parsed.extensions() {
            let earlier = extensions.insert(dotted(extension.oid.as_bytes())?, extension.clone());
            ensure(earlier.is_none(), malformed())?;
        }
        let issuer = Der(parsed.issuer.as_raw()).enter(SEQUENCE)?.0;
        let subject = Der(parsed.subject.as_raw()).enter(SEQUENCE)?.0;
        Ok(Self { whole, issuer, subject, extensions, parsed })
    }

    pub(super) fn key(&self) -> &SubjectPublicKeyInfo<'_> {
        self.parsed.public_key()
    }

    /// Returns whether a `SignerIdentifier` of CMS names this certificate.
    pub(super) fn has_id(&self, id: &Element<'_>) -> bool {
        if id.tag == SEQUENCE {
            let own = [self.issuer, self.parsed.raw_serial()];
            return id.content.clone().map(|it| it.content.0).eq(own);
        }
        self.extensions
            .get(KEY_ID)
            .is_some_and(|it| der::parse(it.value) == Ok(KeyIdentifier(id.content.0)))
    }

    pub(super) fn check_signed_by(&self, issuer: &Self) -> Checked {
        let (signed, signature) = (&self.parsed.tbs_certificate, &self.parsed.signature_value);
        let scheme = Scheme {
            name: dotted(signed.signature.oid().as_bytes())?,
            parameters: signed.signature.parameters().map(|it| Der(it.data)),
        };
        signature::verify(issuer.key(), scheme, None, signed.as_ref(), signature.as_ref())
    }

    pub(super) fn check_time(&self, time_ms: i64) -> Checked {
        let validity = self.parsed.validity();
        let seconds = validity.not_before.timestamp()..=validity.not_after.timestamp();
        let fault = "its certificate had expired or was not valid yet at its time";
        Ok(ensure(seconds.contains(&time_ms.div_euclid(1000)), fault)?)
    }

    pub(super) fn check_critical_extensions(&self) -> Checked {
        let is_known = |oid: &str| CHECKED.contains(&oid) || WITHOUT_EFFECT.contains(&oid);
        let unknown = self.extensions.iter().find(|(oid, it)| it.critical && !is_known(oid));
        unknown.map_or(Ok(()), |(oid, _)| undecided(format_args!("the critical extension {oid}")))
    }

    /// Checks that it may sign time-stamps.
    pub(super) fn check_stamps_time(&self) -> Checked {
        let purposes = self.purposes()?;
        let may = purposes.iter().any(|it| it == TIME_STAMPING) && self.allows(SIGNS_DATA)?;
        ensure(may, "is signed with a certificate for another purpose")?;
        match purposes.len() == 1 && self.extensions[PURPOSES].critical {
            true => Ok(()),
            false => {
                undecided("a certificate that is not for time-stamps only, as RFC 3161 requires")
            }
        }
    }

    /// Checks that it may stand above `below`, which starts with the signer of the time-stamp.
    pub(super) fn check_issues(&self, below: &[&Self]) -> Checked {
        const FAULT: &str = "has a certificate whose issuer may not issue it";
        ensure(self.allows(SIGNS_CERTIFICATES)?, FAULT)?;
        if let Some(mut fields) = self.elements(BASIC_CONSTRAINTS)? {
            ensure(fields.enter(BOOLEAN).is_ok_and(|it| it.0 != [0]), FAULT)?;
            let between = below.iter().skip(1).filter(|it| it.subject != it.issuer).count();
            ensure(fields.small_number().ok().is_none_or(|limit| between <= limit.into()), FAULT)?;
        } else {
            // Old roots have no basic constraints. `check_is_intermediate` requires them of others.
            ensure(self.subject == self.issuer, FAULT)?;
        }
        below.iter().try_for_each(|it| self.check_name_constraints(it))
    }

    /// Checks what an issuer needs in addition if the user has not named it as trusted.
    pub(super) fn check_is_intermediate(&self) -> Checked {
        let purposes = self.purposes()?;
        let has_purpose = purposes.is_empty()
            || purposes.iter().any(|it| it == TIME_STAMPING || it == ANY_PURPOSE);
        let may = has_purpose && self.extensions.contains_key(BASIC_CONSTRAINTS);
        Ok(ensure(may, "has a certificate whose issuer may not issue it")?)
    }

    /// Passes if the constraints concern only kinds of names that `issued` does not have.
    fn check_name_constraints(&self, issued: &Self) -> Checked {
        let Some(lists) = self.elements(NAME_CONSTRAINTS)? else { return Ok(()) };
        let names = issued.elements(OTHER_NAMES)?.into_iter().flatten();
        let kinds: Vec<_> = names.map(|it| it.tag).chain([DIRECTORY_NAME]).collect();
        let mut subtrees = lists.flat_map(|it| it.content);
        match subtrees.any(|it| it.content.0.first().is_some_and(|tag| kinds.contains(tag))) {
            true => undecided("the name constraints of a certificate"),
            false => Ok(()),
        }
    }

    /// Returns the elements of an extension. The library's types for constraints leave out what they
    /// cannot read, which would lift the constraint.
    fn elements(&self, oid: &str) -> Result<Option<Der<'a>>> {
        self.extensions.get(oid).map(|it| Der(it.value).enter(SEQUENCE)).transpose()
    }

    fn purposes(&self) -> Result<Vec<String>> {
        let Some(extension) = self.extensions.get(PURPOSES) else { return Ok(Vec::new()) };
        let listed: Vec<Oid<'_>> = der::parse::<_, asn1_rs::Error>(extension.value)?;
        listed.iter().map(|it| dotted(it.as_bytes())).collect()
    }

    fn allows(&self, usage: u8) -> Result<bool> {
        let Some(extension) = self.extensions.get(KEY_USAGE) else { return Ok(true) };
        let (_, bits) = BitString::from_ber(extension.value).map_err(|_| malformed())?;
        Ok(bits.data.first().is_some_and(|it| it & usage != 0))
    }
}
