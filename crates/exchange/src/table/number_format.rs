//! Turns a number in a workbook into the text that its cell shows (ECMA-376, part 1, 18.8.30).

use jiff::{
    SignedDuration,
    civil::{Date, DateTime, date},
};

use super::Damage;

/// The day from which a workbook counts, and that of workbooks from older Macs.
pub(super) const DAY_ZERO: Date = date(1899, 12, 30);
pub(super) const DAY_ZERO_1904: Date = date(1904, 1, 1);
/// Spreadsheets keep 15 digits of a number.
const EXACT_BELOW: f64 = 1e15;
const DIGITS_MAX: usize = 64;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum NumberFormat {
    /// The number, with leading zeros up to this width.
    Digits(usize),
    Date,
    /// It adds text, such as `"LH-"0000`.
    Other,
}

impl NumberFormat {
    pub(super) const GENERAL: Self = Self::Digits(1);

    pub(super) fn built_in(id: usize) -> Self {
        match id {
            14..=22 | 27..=36 | 45..=47 | 50..=58 => Self::Date,
            9 | 10 | 12 | 13 => Self::Other,
            _ => Self::GENERAL,
        }
    }

    pub(super) fn custom(code: &str) -> Self {
        // The other sections are for negative numbers, and `_` only adds space.
        let code = code.split([';', '_']).next().unwrap_or_default().trim().to_ascii_lowercase();
        if code.len() <= DIGITS_MAX && code.bytes().all(|it| it == b'0') {
            Self::Digits(code.len())
        } else if ["general", "@", "#", "#,##0"].contains(&&*code) {
            Self::GENERAL
        } else if code.split('"').step_by(2).any(|it| it.contains(['y', 'm', 'd'])) {
            Self::Date
        } else {
            Self::Other
        }
    }

    /// Returns the text of a stored number, and why it may not be what was typed.
    pub(super) fn show(self, stored: &str) -> (String, Option<Damage>) {
        let Ok(number) = stored.trim().parse::<f64>() else { return (stored.to_owned(), None) };
        let damage = match self {
            _ if number.abs() >= EXACT_BELOW => {
                Damage::Altered("was rounded to 15 digits by the spreadsheet")
            }
            Self::Digits(width) => return (format!("{number:0width$}"), None),
            Self::Date => Damage::Date,
            Self::Other => Damage::Altered("is a number that the spreadsheet shows as other text"),
        };
        (stored.to_owned(), Some(damage))
    }
}

/// Returns the date, the time of day, or both, that a number of days means.
pub(super) fn date_of(stored: &str, day_zero: Date) -> Option<String> {
    // A cell of the type `d` has the text of ISO 8601.
    let Ok(days) = stored.trim().parse::<f64>() else { return Some(stored.to_owned()) };
    let millis = (days >= 0.0).then(|| (days * 86_400_000.0).round() as i64)?;
    let time = DateTime::from(day_zero).checked_add(SignedDuration::from_millis(millis)).ok()?;
    Some(match (days < 1.0, days.fract() == 0.0) {
        (true, _) => time.time().to_string(),
        (_, true) => time.date().to_string(),
        _ => format!("{} {}", time.date(), time.time()),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_of_days_is_a_date_or_a_time() {
        for (stored, day_zero, expected) in [
            ("43572.354166666664", DAY_ZERO, Some("2019-04-17 08:30:00")),
            ("42110", DAY_ZERO_1904, Some("2019-04-17")),
            ("0.75", DAY_ZERO, Some("18:00:00")),
            ("-1", DAY_ZERO, None),
            ("1e14", DAY_ZERO, None),
        ] {
            assert_eq!(date_of(stored, day_zero).as_deref(), expected, "{stored}");
        }
    }
}
