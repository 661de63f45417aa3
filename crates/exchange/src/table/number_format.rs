//! Turns a number in a workbook into the text that its cell shows (ECMA-376, part 1, 18.8.30).

/// Spreadsheets keep 15 digits of a number.
const EXACT_BELOW: f64 = 1e15;
const DIGITS_MAX: usize = 64;

pub(super) const DATE: &str = "was turned into a date by the spreadsheet";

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
    pub(super) fn show(self, stored: &str) -> (String, Option<&'static str>) {
        let Ok(number) = stored.trim().parse::<f64>() else { return (stored.to_owned(), None) };
        let damage = match self {
            _ if number.abs() >= EXACT_BELOW => "was rounded to 15 digits by the spreadsheet",
            Self::Digits(width) => return (format!("{number:0width$}"), None),
            Self::Date => DATE,
            Self::Other => "is a number that the spreadsheet shows as other text",
        };
        (stored.to_owned(), Some(damage))
    }
}
