//! Parses sizes and time spans.

use std::time::Duration;

const SIZE_ERROR: &str =
    "write a size such as 50MiB: a whole number from 1 with B, KiB, MiB, GiB or TiB";
const TIME_ERROR: &str = "write a time span such as 90s, 5m, 2h or 1h30m";

/// Parses a whole number with a binary unit. Returns bytes.
pub fn size(text: &str) -> Result<u64, &'static str> {
    let (number, unit) = leading_number(text).ok_or(SIZE_ERROR)?;
    let unit: u64 = match unit {
        "B" => 1,
        "KiB" => 1 << 10,
        "MiB" => 1 << 20,
        "GiB" => 1 << 30,
        "TiB" => 1 << 40,
        _ => return Err(SIZE_ERROR),
    };
    number.checked_mul(unit).filter(|bytes| *bytes > 0).ok_or(SIZE_ERROR)
}

/// Parses a size for each second, with or without `/s`.
pub fn rate(text: &str) -> Result<u64, &'static str> {
    size(text.strip_suffix("/s").unwrap_or(text))
}

/// Parses the sum of whole numbers with the units `s`, `m`, `h` and `d`.
pub fn time_span(text: &str) -> Result<Duration, &'static str> {
    let text = custos_core::text::narrow(text);
    let (mut seconds, mut rest) = (0, text.trim());
    loop {
        let (number, unit) = leading_number(rest).ok_or(TIME_ERROR)?;
        let mut unit = unit.chars();
        let unit_seconds = match unit.next() {
            Some('s') => 1,
            Some('m') => 60,
            Some('h') => 3600,
            Some('d') => 86_400,
            _ => return Err(TIME_ERROR),
        };
        let added = number.checked_mul(unit_seconds).and_then(|it| it.checked_add(seconds));
        seconds = added.ok_or(TIME_ERROR)?;
        rest = unit.as_str();
        if rest.is_empty() {
            return Ok(Duration::from_secs(seconds));
        }
    }
}

fn leading_number(text: &str) -> Option<(u64, &str)> {
    let (number, rest) = text.split_at(text.find(|c: char| !c.is_ascii_digit())?);
    Some((number.parse().ok()?, rest))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_are_whole_numbers_with_binary_units() {
        for (text, bytes) in
            [("1B", 1), ("64KiB", 65_536), ("50MiB", 52_428_800), ("2TiB", 2_199_023_255_552)]
        {
            assert_eq!(size(text), Ok(bytes), "{text}");
        }
        for text in
            ["", "50", "MiB", "50MB", "50M", "50 MiB", "1.5GiB", "-1B", "0MiB", "99999999TiB", "5é"]
        {
            assert_eq!(size(text), Err(SIZE_ERROR), "{text:?}");
        }
    }

    #[test]
    fn time_spans_are_sums_of_numbers_with_units() {
        for (text, seconds) in
            [("0s", 0), ("90s", 90), ("5m", 300), ("５ｍ", 300), ("1h30m", 5400), ("2d", 172_800)]
        {
            assert_eq!(time_span(text), Ok(Duration::from_secs(seconds)), "{text}");
        }
        for text in
            ["", "5", "m", "5 m", "-5m", "5m3", "1.5h", "5ms", "99999999999999999999d", "5é"]
        {
            assert_eq!(time_span(text), Err(TIME_ERROR), "{text:?}");
        }
    }
}
