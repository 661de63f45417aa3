//! The only valid spelling of numbers, hashes and lines.

use data_encoding::{BASE64, HEXLOWER};

use crate::{Invalid, Result, ensure, merkle::Hash};

/// Returns the lines of a text that ends with a line feed and has no other control character.
///
/// # Errors
/// It is not such a text.
pub fn lines(text: &str) -> Result<std::str::Split<'_, char>> {
    ensure(text.bytes().all(|it| it >= b' ' || it == b'\n'), "has a control character")?;
    let text = text.strip_suffix('\n').ok_or(Invalid::new("does not end with a line feed"))?;
    Ok(text.split('\n'))
}

/// Splits a line into exactly `N` fields.
pub(crate) fn fields<const N: usize>(line: &str) -> Result<[&str; N]> {
    let fields: Vec<_> = line.splitn(N + 1, ' ').collect();
    fields.try_into().map_err(|_| Invalid(format!("a line does not have {N} fields")))
}

pub(crate) fn utf8(bytes: &[u8]) -> Result<&str> {
    std::str::from_utf8(bytes).map_err(|_| Invalid::new("is not UTF-8"))
}

/// Parses a decimal number below 2^63.
///
/// # Errors
/// It has a sign, leading zeros or other characters.
pub fn number(text: &str) -> Result<u64> {
    let parsed = text.parse::<u64>().ok().filter(|it| it >> 63 == 0 && it.to_string() == text);
    parsed.ok_or(Invalid::new("has an invalid number"))
}

pub(crate) fn base64(text: &str) -> Result<Vec<u8>> {
    // The decoder alone accepts padding between blocks.
    let bytes = BASE64.decode(text.as_bytes()).ok().filter(|it| BASE64.encode(it) == text);
    bytes.ok_or(Invalid::new("has invalid base64"))
}

/// Parses a hash in base64.
///
/// # Errors
/// It is not one.
pub fn base64_hash(text: &str) -> Result<Hash> {
    hash(&base64(text)?)
}

pub(crate) fn hex_hash(text: &str) -> Result<Hash> {
    hash(&HEXLOWER.decode(text.as_bytes()).map_err(|_| Invalid::new("has an invalid hash"))?)
}

pub(crate) fn hash(bytes: &[u8]) -> Result<Hash> {
    bytes.try_into().map_err(|_| Invalid::new("has a hash that is not 32 bytes"))
}

/// Parses the hashes of a proof.
pub(crate) fn path(text: &str) -> Result<Vec<Hash>> {
    if text == "-" {
        return Ok(Vec::new());
    }
    let bytes = base64(text)?;
    let (hashes, rest) = bytes.as_chunks();
    ensure(rest.is_empty() && !hashes.is_empty(), "has a proof that does not consist of hashes")?;
    Ok(hashes.to_vec())
}

/// Formats the hashes of a proof.
#[must_use]
pub fn format_path(path: &[Hash]) -> String {
    if path.is_empty() { "-".to_owned() } else { BASE64.encode(path.as_flattened()) }
}

/// Formats milliseconds since 1970 as RFC 3339 text in UTC.
#[must_use]
pub fn format_time(millis: i64) -> String {
    let time = jiff::Timestamp::from_millisecond(millis);
    time.map_or_else(|_| format!("{millis} ms after 1970"), |time| format!("{time:.3}"))
}

/// Formats an evidence ID.
#[must_use]
pub fn format_id(id: &[u8; 16]) -> String {
    [0..4, 4..6, 6..8, 8..10, 10..16].map(|part| HEXLOWER.encode(&id[part])).join("-")
}
