//! Reads the part of DER that time-stamps and constraints need.

use x509_parser::prelude::FromDer;

use crate::{Invalid, Result};

const OID_BYTES_MAX: usize = 64;

pub(super) const BOOLEAN: u8 = 0x01;
pub(super) const INTEGER: u8 = 0x02;
pub(super) const OCTETS: u8 = 0x04;
pub(super) const OID: u8 = 0x06;
pub(super) const TIME: u8 = 0x18;
pub(super) const SEQUENCE: u8 = 0x30;
pub(super) const SET: u8 = 0x31;
/// The tag `[0]`. `[n]` is this plus n.
pub(super) const CONTEXT: u8 = 0xa0;

pub(super) fn malformed() -> Invalid {
    Invalid::new("is not a time-stamp of RFC 3161")
}

/// Lets x509-parser read the first element of `bytes`.
pub(super) fn parse<'a, T: FromDer<'a, E>, E>(bytes: &'a [u8]) -> Result<T> {
    T::from_der(bytes).map(|(_, value)| value).map_err(|_| malformed())
}

/// Consecutive elements in DER.
#[derive(Clone)]
pub(super) struct Der<'a>(pub(super) &'a [u8]);

pub(super) struct Element<'a> {
    pub(super) tag: u8,
    pub(super) content: Der<'a>,
    pub(super) whole: &'a [u8],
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
    pub(super) fn enter(&mut self, tag: u8) -> Result<Der<'a>> {
        let element = (self.0.first() == Some(&tag)).then(|| self.next()).flatten();
        element.map(|it| it.content).ok_or_else(malformed)
    }

    /// Returns the elements after the next one, which must have this tag.
    pub(super) fn after(&self, tag: u8) -> Result<Self> {
        let mut rest = self.clone();
        rest.enter(tag).map(|_| rest)
    }

    /// Finds the element that starts with an OID, and returns the rest of its content.
    pub(super) fn after_oid(&self, oid: &str) -> Option<Self> {
        self.clone()
            .find_map(|Element { mut content, .. }| (content.oid().ok()? == oid).then_some(content))
    }

    /// Removes an integer of up to two bytes.
    pub(super) fn small_number(&mut self) -> Result<u16> {
        match *self.enter(INTEGER)?.0 {
            [low] => Ok(low.into()),
            [high, low] => Ok(u16::from_be_bytes([high, low])),
            _ => Err(malformed()),
        }
    }

    /// Removes an object identifier, and returns it [`dotted`].
    pub(super) fn oid(&mut self) -> Result<String> {
        dotted(self.enter(OID)?.0)
    }
}

/// Returns an object identifier with dots, as the standards write it.
pub(super) fn dotted(bytes: &[u8]) -> Result<String> {
    let mut arcs = bytes.split_inclusive(|it| *it < 0x80).map(|arc| {
        arc.iter().fold(0_u128, |sum, it| sum.saturating_mul(128) | u128::from(it & 0x7f))
    });
    let both = arcs.next().filter(|_| bytes.len() <= OID_BYTES_MAX).ok_or_else(malformed)?;
    let first = (both / 40).min(2);
    Ok(arcs.fold(format!("{first}.{}", both - 40 * first), |text, it| format!("{text}.{it}")))
}

/// Returns the milliseconds since 1970 of a `GeneralizedTime`, without the fraction of the second.
pub(super) fn time_ms(time: &[u8]) -> Result<i64> {
    let time = time.get(..14).filter(|_| time.ends_with(b"Z")).unwrap_or_default();
    let time = jiff::Timestamp::strptime("%Y%m%d%H%M%S%z", [time, b"+0000"].concat());
    Ok(time.map_err(|_| Invalid::new("has an invalid time"))?.as_millisecond())
}
