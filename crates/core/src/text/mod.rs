//! Text for people and from people: formats sizes and numbers, decodes files, splits typed lists,
//! and escapes what could disturb a terminal or a page.

mod encoding;
mod mistaken_encoding;
pub mod printable;
mod typed;

use std::time::Duration;

pub use encoding::{NotText, decode, decode_gb18030, tidy};
pub use mistaken_encoding::TwoReadings;
pub use printable::quoted;
pub use typed::{NotAParty, doubt_of_party, narrow, split_list, split_parties};

const STEPS: [&str; 5] = ["KiB", "MiB", "GiB", "TiB", "PiB"];

/// Formats a size in the largest suitable unit, such as `7.8 MiB`.
#[must_use]
pub fn size(bytes: u64) -> String {
    if bytes < 1024 {
        return format!("{bytes} B");
    }
    let mut value = bytes as f64 / 1024.0;
    let mut step = 0;
    // 1023.95 would be rounded to 1024.0 of the smaller unit.
    while value >= 1023.95 && step + 1 < STEPS.len() {
        value /= 1024.0;
        step += 1;
    }
    format!("{value:.1} {}", STEPS[step])
}

/// Formats a number with thousands separators, such as `8,131,690`.
#[must_use]
pub fn grouped(number: u64) -> String {
    let digits = number.to_string();
    let mut text = String::new();
    for (at, digit) in digits.chars().enumerate() {
        if at > 0 && (digits.len() - at).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// Formats a size exactly and readably, such as `8,131,690 bytes (7.8 MiB)`.
#[must_use]
pub fn exact_size(bytes: u64) -> String {
    match bytes {
        0 => "0 bytes (empty)".to_owned(),
        1 => "1 byte".to_owned(),
        2..1024 => format!("{bytes} bytes"),
        _ => format!("{} bytes ({})", grouped(bytes), size(bytes)),
    }
}

/// Formats a number with its noun, such as `1 disk` or `1,200 disks`.
#[must_use]
pub fn count(number: u64, one: &str, many: &str) -> String {
    format!("{} {}", grouped(number), if number == 1 { one } else { many })
}

/// Formats a time span in tenths of a second.
#[must_use]
pub fn seconds(time: Duration) -> String {
    format!("{:.1} s", time.as_secs_f64())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_have_the_largest_suitable_unit() {
        for (bytes, text) in [
            (0, "0 B"),
            (1023, "1023 B"),
            (1024, "1.0 KiB"),
            ((1 << 20) - 1, "1.0 MiB"),
            (8_131_690, "7.8 MiB"),
            (1 << 40, "1.0 TiB"),
            (u64::MAX, "16384.0 PiB"),
        ] {
            assert_eq!(size(bytes), text);
        }
    }

    #[test]
    fn numbers_have_thousands_separators() {
        assert_eq!(grouped(999), "999");
        assert_eq!(grouped(1000), "1,000");
        assert_eq!(exact_size(8_131_690), "8,131,690 bytes (7.8 MiB)");
    }
}
