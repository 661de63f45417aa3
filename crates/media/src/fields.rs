//! Numbers, text and times as containers store them.

use custos_core::Timestamp;
use jiff::{civil::DateTime, fmt::strtime, tz::Offset};

/// One year. A longer duration is a placeholder or damage.
const DURATION_MS_MAX: u128 = 365 * 86_400_000;

pub(crate) fn array<const N: usize>(bytes: &[u8], at: usize) -> Option<[u8; N]> {
    bytes.get(at..)?.first_chunk().copied()
}

/// Reads a big-endian number of up to 8 bytes.
pub(crate) fn be(bytes: &[u8], at: usize, length: usize) -> Option<u64> {
    Some(bytes.get(at..)?.get(..length)?.iter().fold(0, |sum, &byte| sum << 8 | u64::from(byte)))
}

pub(crate) fn le32(bytes: &[u8], at: usize) -> Option<u32> {
    array(bytes, at).map(u32::from_le_bytes)
}

/// Returns the text before the first zero byte, or nothing if it is not UTF-8.
pub(crate) fn text(bytes: &[u8]) -> &str {
    let end = memchr::memchr(0, bytes).unwrap_or(bytes.len());
    str::from_utf8(&bytes[..end]).unwrap_or_default().trim()
}

pub(crate) fn duration_ms(ticks: u64, ticks_per_second: u32) -> Option<u64> {
    let rate = u128::from(ticks_per_second);
    let millis = (u128::from(ticks) * 1000 + rate / 2).checked_div(rate)?;
    (1..=DURATION_MS_MAX).contains(&millis).then_some(millis as u64)
}

/// Accepts times after the Unix epoch that RFC 3339 can express.
pub(crate) fn time(unix_ms: i64) -> Option<Timestamp> {
    let range = 1..=jiff::Timestamp::MAX.as_second() * 1000;
    range.contains(&unix_ms).then(|| Timestamp::from_millis(unix_ms))
}

/// Parses ISO 8601 and the formats of AVI cameras. A date without a time of day is ignored.
pub(crate) fn parse_time(text: &str) -> Option<Timestamp> {
    const FORMATS: [&str; 3] = ["%a %b %d %H:%M:%S %Y", "%Y:%m:%d %H:%M:%S", "%Y/%m/%d %H:%M:%S"];
    let instant = text.parse::<jiff::Timestamp>().ok().or_else(|| {
        let iso = text.parse::<DateTime>().ok().filter(|_| text.contains(':'));
        let parse = |format| strtime::parse(format, text).ok()?.to_datetime().ok();
        Offset::UTC.to_timestamp(iso.or_else(|| FORMATS.iter().find_map(parse))?).ok()
    })?;
    time(instant.as_millisecond())
}
