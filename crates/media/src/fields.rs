//! Numbers, text and times as containers store them.

use custos_core::{
    Timestamp,
    media::{TimeSource, UtcOffset},
};
use jiff::{civil::DateTime, tz::Offset};

/// One year. A longer duration is a placeholder or damage.
const DURATION_MS_MAX: u128 = 365 * 86_400_000;

pub(crate) fn array<const N: usize>(bytes: &[u8], at: usize) -> Option<[u8; N]> {
    bytes.get(at..)?.first_chunk().copied()
}

/// Reads a big-endian number of up to 8 bytes.
pub(crate) fn be(bytes: &[u8], at: usize, length: usize) -> Option<u64> {
    Some(bytes.get(at..)?.get(..length)?.iter().fold(0, |sum, &byte| sum << 8 | u64::from(byte)))
}

/// Reads a little-endian number of up to 8 bytes.
pub(crate) fn le(bytes: &[u8], at: usize, length: usize) -> Option<u64> {
    Some(bytes.get(at..)?.get(..length)?.iter().rfold(0, |sum, &byte| sum << 8 | u64::from(byte)))
}

/// Reads a number of decimal digits.
pub(crate) fn decimal(bytes: &[u8], at: usize, length: usize) -> Option<u32> {
    let digits = bytes.get(at..)?.get(..length)?;
    digits
        .iter()
        .try_fold(0u32, |sum, &it| sum.checked_mul(10)?.checked_add(char::from(it).to_digit(10)?))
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

/// Reads year, month, day, hour, minute and second as UTC. A year below 100 counts from 2000.
pub(crate) fn civil([year, rest @ ..]: [Option<u32>; 6]) -> Option<Timestamp> {
    let year = i16::try_from(year?).ok().map(|it| if it < 100 { it + 2000 } else { it })?;
    let [month, day, hour, minute, second] = rest.map(|it| i8::try_from(it?).ok());
    let civil = DateTime::new(year, month?, day?, hour?, minute?, second?, 0).ok()?;
    time(Offset::UTC.to_timestamp(civil).ok()?.as_millisecond())
}

/// Parses a time that starts with the year and has any separators, or one such as
/// `Tue Mar 10 08:30:00 2026`, whose weekday can be wrong. A date without a time of day is ignored.
pub(crate) fn parse_time(text: &str) -> Option<(Timestamp, TimeSource)> {
    const MONTHS: [&str; 12] =
        ["JAN", "FEB", "MAR", "APR", "MAY", "JUN", "JUL", "AUG", "SEP", "OCT", "NOV", "DEC"];
    let text = text.to_ascii_uppercase();
    let mut rest = text.as_str();
    let mut number = |digits_max: usize| {
        rest = rest.trim_start_matches(|it: char| !it.is_ascii_digit());
        let length = rest.bytes().take(digits_max).take_while(u8::is_ascii_digit).count();
        let digits;
        (digits, rest) = rest.split_at(length);
        digits.parse::<u32>().ok().filter(|_| digits_max < 4 || length == 4)
    };
    let whole = match (1..).zip(MONTHS).find(|(_, name)| text.contains(name)) {
        Some((month, _)) => {
            let [day, hour, minute, second, year] = [2, 2, 2, 2, 4].map(&mut number);
            civil([year, Some(month), day, hour, minute, second])
        }
        None => {
            let mut parts = [4, 2, 2, 2, 2, 0].map(|it| if it > 0 { number(it) } else { Some(0) });
            // Seconds are optional, and an offset in their place must not be taken for them.
            let seconds = rest.strip_prefix([':', '.']).unwrap_or(rest);
            if let Some(second) = decimal(seconds.as_bytes(), 0, 2) {
                (parts[5], rest) = (Some(second), &seconds[2..]);
            }
            civil(parts)
        }
    }?;
    let mut ms = 0;
    if let Some(fraction) = rest.strip_prefix(['.', ',']) {
        rest = fraction.trim_start_matches(|it: char| it.is_ascii_digit());
        ms = format!("{:0<3.3}", &fraction[..fraction.len() - rest.len()]).parse().ok()?;
    }
    let (minutes, source) = match rest.trim() {
        "" | "/" => (0, TimeSource::Local),
        "Z" => (0, TimeSource::ZonedTag),
        // In `08-30-05`, the last number is no offset.
        _ if text.matches('-').count() > 3 => return None,
        offset => (offset.parse::<UtcOffset>().ok()?.0, TimeSource::ZonedTag),
    };
    Some((time(whole.as_millis() + ms - i64::from(minutes) * 60_000)?, source))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn local_and_zoned_times_are_kept_apart() {
        let local = [
            "Mon Mar 10 08:30:00 2026",
            "TUE MAR 10 08:30:00 2026",
            "2026:03:10 08:30:00",
            "2026/ 3/10 8:30",
            "2026-03-10T08:30:00.000",
            "20260310_083000",
        ];
        let zoned = [
            "2026-03-10T16:30:00+0800",
            "2026-03-10T03:30-05:00",
            "2026-03-10 08:30:00 UTC",
            "2026-03-10T08:30:00.000000Z",
        ];
        let time = "2026-03-10T08:30:00Z".parse().expect("a time");
        for (texts, source) in [(&local[..], TimeSource::Local), (&zoned, TimeSource::ZonedTag)] {
            texts.iter().for_each(|it| assert_eq!(parse_time(it), Some((time, source)), "{it}"));
        }
        for text in [
            "2026",
            "2026-03-10",
            "10/03/2026 08:30:00",
            "0000:00:00 00:00:00",
            "2026/03/10 08:30 PM",
            "2026-03-10 08-30-05",
        ] {
            assert_eq!(parse_time(text), None, "{text}");
        }
    }
}
