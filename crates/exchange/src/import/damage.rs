//! Recognizes what spreadsheets and wrong encodings do to values.

use crate::table::Damage;

const ERRORS: [&str; 9] =
    ["#N/A", "#REF!", "#VALUE!", "#NAME?", "#DIV/0!", "#NUM!", "#NULL!", "#SPILL!", "#CALC!"];
const MONTHS: [&str; 12] =
    ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

fn is_number(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|it| it.is_ascii_digit())
}

/// Returns why no column can have this text.
pub(crate) fn of_text(text: &str) -> Option<Damage> {
    if ERRORS.contains(&text) || text.len() > 3 && text.bytes().all(|it| it == b'#') {
        Some(Damage::Altered("is an error value of a spreadsheet"))
    } else {
        None
    }
}

/// Returns why a text is probably not what was typed.
pub(crate) fn doubt_of_text(text: &str) -> Option<Damage> {
    // The first are replacement characters read as GBK, and the last is UTF-8 read as Latin-1.
    let pairs = text.chars().zip(text.chars().skip(1));
    let is_garbled = text.contains("锟斤拷")
        || text.contains('\u{fffd}')
        || text.contains("??")
        || pairs.into_iter().any(|it| matches!(it, ('Ã' | 'ä'..='é', '¡'..='º' | '¼'..='¿')));
    is_garbled.then_some(Damage::Garbled)
}

/// Returns a doubt if a column for other values has `TRUE` or `FALSE`.
pub(crate) fn doubt_of_truth(column: &str, text: &str) -> Option<Damage> {
    let is_truth = ["true", "false"].iter().any(|it| text.eq_ignore_ascii_case(it));
    (is_truth && column != "active").then_some(Damage::Altered("is a truth value of a spreadsheet"))
}

/// Returns why an ID or a certificate number cannot be what was typed.
pub(crate) fn of_id(id: &str) -> Option<Damage> {
    let (whole, decimals) = id.split_once(['.', ',']).unwrap_or_default();
    let (mantissa, exponent) = id.split_once("E+").or(id.split_once("e+")).unwrap_or_default();
    if mantissa.split(['.', ',']).all(is_number) && is_number(exponent) {
        Some(Damage::Altered("was rounded by a spreadsheet"))
    } else if whole.len() > 2 && is_number(whole) && matches!(decimals, "0" | "00") {
        Some(Damage::Altered("was turned into a decimal number by a spreadsheet"))
    } else {
        None
    }
}

/// Returns why an ID or a certificate number is probably not what was typed.
pub(crate) fn doubt_of_id(id: &str) -> Option<Damage> {
    let parts: Vec<_> = id.trim_end_matches(['月', '日']).split(['-', '/', '年', '月']).collect();
    let is_month = |part: &&str| MONTHS.contains(part);
    let is_date = parts.iter().all(|it| it.len() <= 4 && is_number(it) || is_month(it))
        && parts.len() > 1
        && (parts.iter().any(is_month) || id.contains('月') || id.matches('/').count() == 2);
    if is_date {
        Some(Damage::Altered("may have been turned into a date by a spreadsheet"))
    } else if id.len() > 16 && is_number(id) && id[15..].bytes().all(|it| it == b'0') {
        Some(Damage::Altered("may have been rounded to 15 digits by a spreadsheet"))
    } else {
        None
    }
}

/// Returns whether `new` is the number `old` without leading zeros.
pub(crate) fn has_lost_zeros(old: &str, new: &str) -> bool {
    old != new && is_number(new) && old.trim_start_matches('0') == new
}
