//! The metadata of containers and objects, which Swift carries in headers.

use std::collections::BTreeMap;

use custos_core::{Timestamp, details::Position};
use data_encoding::HEXLOWER_PERMISSIVE;
use hyper::{HeaderMap, header::HeaderName};
use serde::{Deserialize, Serialize};

use super::refusal::Refusal;

pub(super) const OF_CONTAINER: &str = "x-container-meta-";
pub(super) const OF_OBJECT: &str = "x-object-meta-";
/// Keys and values of one container or object. A controller sends less than 2 KiB.
const BYTES_MAX: usize = 8 << 10;
/// The year 5138.
const EPOCH_SECONDS_MAX: f64 = 1e11;

/// Keys are in lower case, and values are decoded.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Metadata(pub(super) BTreeMap<String, String>);

impl Metadata {
    /// Adds the headers with this prefix. An empty value removes its key.
    pub(super) fn merged(mut self, headers: &HeaderMap, prefix: &str) -> Result<Self, Refusal> {
        self.0.extend(headers.iter().filter_map(|(name, value)| {
            Some((name.as_str().strip_prefix(prefix)?.to_owned(), decode(value.as_bytes())))
        }));
        self.0.retain(|_, value| !value.is_empty());
        match self.0.iter().map(|(key, value)| key.len() + value.len()).sum() {
            0..=BYTES_MAX => Ok(self),
            _ => Err(Refusal::Invalid("the metadata has more than 8 KiB")),
        }
    }

    pub(super) fn headers(&self, prefix: &str) -> HeaderMap {
        let header = |(key, value): (&String, &String)| {
            Some((
                HeaderName::try_from(format!("{prefix}{key}")).ok()?,
                encode(value).try_into().ok()?,
            ))
        };
        self.0.iter().filter_map(header).collect()
    }

    pub(super) fn get(&self, key: &str) -> Option<&str> {
        self.0.get(&key.to_ascii_lowercase()).map(String::as_str)
    }

    /// Reads RFC 3339 or seconds since 1970, from the key or from its twin with the suffix `ISO`.
    pub(super) fn time(&self, key: &str) -> Option<Timestamp> {
        let epoch = |text: &str| {
            let seconds = text.parse().ok().filter(|it| (0.0..EPOCH_SECONDS_MAX).contains(it))?;
            Some(Timestamp::from_millis(f64::round(seconds * 1000.0) as i64))
        };
        let values = [self.get(&format!("{key}ISO")), self.get(key)];
        values.into_iter().flatten().find_map(|it| epoch(it).or_else(|| it.parse().ok()))
    }

    /// Reads latitude and longitude, whose separator is not specified. Two zeros mean no fix.
    pub(super) fn position(&self, key: &str) -> Option<Position> {
        let numbers = self.get(key)?.split([' ', ',', ';', ':', '|', '/', '_']);
        let mut numbers = numbers.filter(|it| !it.is_empty()).map(|it| it.parse().ok());
        let position = Position::from_degrees(numbers.next()??, numbers.next()??);
        position.filter(|it| (it.latitude_e7, it.longitude_e7) != (0, 0))
    }
}

/// Resolves percent escapes. A `+` stays, and so does a `%` without two digits.
pub(super) fn decode(mut rest: &[u8]) -> String {
    let mut bytes = Vec::new();
    while let [first, tail @ ..] = rest {
        let digits = tail.get(..2).filter(|_| *first == b'%');
        let escaped = digits.and_then(|it| HEXLOWER_PERMISSIVE.decode(it).ok()?.pop());
        bytes.push(escaped.unwrap_or(*first));
        rest = if escaped.is_some() { &tail[2..] } else { tail };
    }
    String::from_utf8_lossy(&bytes).into_owned()
}

fn encode(text: &str) -> String {
    let escape = |byte: u8| match byte.is_ascii_graphic() && byte != b'%' {
        true => char::from(byte).to_string(),
        false => format!("%{byte:02X}"),
    };
    text.bytes().map(escape).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_percent_encoded_with_a_literal_plus() {
        assert_eq!(decode(b"%E8%b5%B5+a%20100%"), "赵+a 100%");
        assert_eq!(decode(encode("赵+a\n%41").as_bytes()), "赵+a\n%41");
    }
}
