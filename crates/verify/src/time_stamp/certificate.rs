//! Reads an X.509 certificate (RFC 5280), and checks what it allows.
//!
//! The libraries for TLS do not fit here: they reject the critical policies and the algorithms that
//! certificates of time-stamp authorities have.

use std::{collections::BTreeMap, ops::RangeInclusive};

use super::{
    Checked,
    der::{BOOLEAN, CONTEXT, Der, Element, INTEGER, OCTETS, SEQUENCE, SHORT_TIME, TIME, malformed},
    signature, undecided,
};
use crate::{Invalid, Result, ensure};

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
    pub(super) key: Der<'a>,
    serial: &'a [u8],
    /// As `YYYYMMDDHHMMSSZ`, which sorts by time.
    validity: RangeInclusive<Vec<u8>>,
    extensions: BTreeMap<String, Extension<'a>>,
    signed: &'a [u8],
    algorithm: Der<'a>,
    signature: &'a [u8],
}

struct Extension<'a> {
    is_critical: bool,
    value: Der<'a>,
}

impl<'a> Certificate<'a> {
    pub(super) fn parse(whole: &'a [u8]) -> Result<Self> {
        let mut outer = Der(whole).enter(SEQUENCE)?;
        let signed = outer.clone().next().ok_or_else(malformed)?.whole;
        let (mut fields, signature) = (outer.enter(SEQUENCE)?, outer.after(SEQUENCE)?.bits()?);
        let _version = fields.enter(CONTEXT);
        let (serial, algorithm) = (fields.enter(INTEGER)?.0, fields.enter(SEQUENCE)?);
        let (issuer, mut times) = (fields.enter(SEQUENCE)?.0, fields.enter(SEQUENCE)?);
        let validity = time(&mut times)?..=time(&mut times)?;
        let (subject, key) = (fields.enter(SEQUENCE)?.0, fields.enter(SEQUENCE)?);
        let mut extensions = BTreeMap::new();
        if let Some(mut list) = fields.find(|it| it.tag == CONTEXT + 3) {
            let mut list = list.content.enter(SEQUENCE)?;
            while !list.0.is_empty() {
                let mut fields = list.enter(SEQUENCE)?;
                let oid = fields.oid()?;
                let is_critical = fields.enter(BOOLEAN).is_ok_and(|it| it.0 != [0]);
                let extension = Extension { is_critical, value: fields.enter(OCTETS)? };
                ensure(extensions.insert(oid, extension).is_none(), malformed())?;
            }
        }
        Ok(Self {
            whole,
            issuer,
            subject,
            key,
            serial,
            validity,
            extensions,
            signed,
            algorithm,
            signature,
        })
    }

    /// Returns whether a `SignerIdentifier` of CMS names this certificate.
    pub(super) fn has_id(&self, id: &Element<'_>) -> bool {
        if id.tag == SEQUENCE {
            return id.content.clone().map(|it| it.content.0).eq([self.issuer, self.serial]);
        }
        matches!(self.extension(KEY_ID, OCTETS), Ok(Some(own)) if own.0 == id.content.0)
    }

    pub(super) fn check_signed_by(&self, issuer: &Self) -> Checked {
        signature::verify(&issuer.key, self.algorithm.clone(), None, self.signed, self.signature)
    }

    pub(super) fn check_time(&self, time_ms: i64) -> Checked {
        let time = jiff::Timestamp::from_millisecond(time_ms).map_err(Invalid::new)?;
        let time = time.strftime("%Y%m%d%H%M%SZ").to_string().into_bytes();
        let fault = "its certificate had expired or was not valid yet at its time";
        Ok(ensure(self.validity.contains(&time), fault)?)
    }

    pub(super) fn check_critical_extensions(&self) -> Checked {
        let is_known = |oid: &str| CHECKED.contains(&oid) || WITHOUT_EFFECT.contains(&oid);
        let unknown = self.extensions.iter().find(|(oid, it)| it.is_critical && !is_known(oid));
        unknown.map_or(Ok(()), |(oid, _)| undecided(format_args!("the critical extension {oid}")))
    }

    /// Checks that it may sign time-stamps.
    pub(super) fn check_stamps_time(&self) -> Checked {
        let purposes = self.purposes()?;
        let may = purposes.iter().any(|it| it == TIME_STAMPING) && self.allows(SIGNS_DATA)?;
        ensure(may, "is signed with a certificate for another purpose")?;
        match purposes.len() == 1 && self.extensions[PURPOSES].is_critical {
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
        if let Some(mut fields) = self.extension(BASIC_CONSTRAINTS, SEQUENCE)? {
            ensure(fields.enter(BOOLEAN).is_ok_and(|it| it.0 != [0]), FAULT)?;
            let between = below.iter().skip(1).filter(|it| it.subject != it.issuer).count();
            ensure(fields.small_number().ok().is_none_or(|limit| between <= limit), FAULT)?;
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
        let Some(lists) = self.extension(NAME_CONSTRAINTS, SEQUENCE)? else { return Ok(()) };
        let names = issued.extension(OTHER_NAMES, SEQUENCE)?.into_iter().flatten();
        let kinds: Vec<_> = names.map(|it| it.tag).chain([DIRECTORY_NAME]).collect();
        let mut subtrees = lists.flat_map(|it| it.content);
        match subtrees.any(|it| it.content.0.first().is_some_and(|tag| kinds.contains(tag))) {
            true => undecided("the name constraints of a certificate"),
            false => Ok(()),
        }
    }

    fn extension(&self, oid: &str, tag: u8) -> Result<Option<Der<'a>>> {
        self.extensions.get(oid).map(|it| it.value.clone().enter(tag)).transpose()
    }

    fn purposes(&self) -> Result<Vec<String>> {
        let listed = self.extension(PURPOSES, SEQUENCE)?.into_iter().flatten();
        listed.map(|it| Der(it.whole).oid()).collect()
    }

    fn allows(&self, usage: u8) -> Result<bool> {
        let Some(extension) = self.extensions.get(KEY_USAGE) else { return Ok(true) };
        Ok(extension.value.clone().bits()?.first().is_some_and(|it| it & usage != 0))
    }
}

fn time(times: &mut Der<'_>) -> Result<Vec<u8>> {
    let time = match times.enter(SHORT_TIME) {
        Ok(Der(short @ [b'5'..=b'9', ..])) => [b"19", short].concat(),
        Ok(Der(short)) => [b"20", short].concat(),
        Err(_) => times.enter(TIME)?.0.to_vec(),
    };
    let digits = time.strip_suffix(b"Z").unwrap_or_default();
    ensure(digits.len() == 14 && digits.iter().all(u8::is_ascii_digit), malformed())?;
    Ok(time)
}
