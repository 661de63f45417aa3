//! Converts the cells of a line to the fields of a descriptor.

use std::{fmt::Display, ops::Range, str::FromStr};

use custos_core::{
    EvidenceKind, Stage, Timestamp,
    details::Position,
    records::{CaseType, Classification},
    text::{self, quoted},
    when,
};
use serde::Serialize;
use serde_json::{Value, json};

use super::{
    Entry,
    mapping::{Column, Mapping, Part},
};
use crate::{
    Times,
    import::{FaultKind, Plan, damage, sheet::Sheet, spellings},
    table::{Row, one_line},
};

/// The fields that a spreadsheet can mistake for numbers or dates.
const IDS: [&str; 4] = ["recorder", "officers", "case", "recording"];
/// The fields in which a date or a decimal number of a workbook is no damage.
const WITH_DATES: [&str; 5] =
    ["captured_at", "captured_until", "duration_seconds", "position", "note"];
/// What exports of databases, and people, write into a cell without a value.
const NO_VALUE: [&str; 8] = ["NULL", "null", "\\N", "N/A", "n/a", "-", "/", "无"];
/// Databases and spreadsheets write their first or last day for an unknown time, such as one in 1753,
/// 1899, 1904, 2099 or 9999.
const REAL_YEARS: Range<i16> = 1905..2099;
/// They also write the start of 1970, in any zone.
const NEAR_ZERO_MILLIS: i64 = 14 * 3_600_000;
/// A clock that has lost its time starts again on the first day of one of these years.
const RESET_YEARS: [i16; 4] = [1970, 1980, 2000, 2001];

pub(super) struct Reader<'a> {
    pub(super) sheet: &'a Sheet,
    pub(super) mapping: &'a Mapping,
    pub(super) times: &'a Times,
    pub(super) now: Timestamp,
}

impl Reader<'_> {
    /// Reads a line, and adds its warnings to `plan`.
    pub(super) fn entry(&self, row: &Row, plan: &mut Plan) -> Entry {
        let mut entry = Entry { line: row.number, ..Entry::default() };
        for column in &self.mapping.0 {
            let field = column.field;
            let mut doubts = Vec::new();
            let read = self.text(row, column, &mut doubts).and_then(|text| match text {
                Some(text) => self.set(&mut entry, field, &text),
                None if field == "file" => Err("must not be empty".to_owned()),
                None => Ok(()),
            });
            match read {
                Ok(()) => {
                    let warning = |it| FaultKind::Other.because(it).at(row.number, Some(field));
                    plan.warnings.extend(doubts.into_iter().map(warning));
                }
                Err(reason) => entry.faults.push(format!("{field}: {reason}")),
            }
        }
        entry
    }

    /// Joins the parts of a field. Returns `None` if all its cells are empty.
    fn text(
        &self,
        row: &Row,
        column: &Column,
        doubts: &mut Vec<String>,
    ) -> Result<Option<String>, String> {
        let (is_id, has_dates) = (IDS.contains(&column.field), WITH_DATES.contains(&column.field));
        let (mut joined, mut has_value) = (String::new(), false);
        for part in &column.parts {
            let cell = match part {
                Part::Cell(name) => self.sheet.cell(row, name),
                Part::Text(text) => {
                    joined.push_str(text);
                    None
                }
            };
            let Some(cell) = cell.filter(|it| !NO_VALUE.contains(&&*it.text)) else { continue };
            has_value = true;
            if let Some(date) = cell.date.as_ref().filter(|_| has_dates) {
                joined.push_str(date);
                continue;
            }
            let text = &cell.text;
            let of_id = damage::of_id(text).filter(|_| is_id);
            if let Some(damage) = cell.damage.or(damage::of_text(text)).or(of_id) {
                return Err(damage.fault(text).reason);
            }
            let of_id = damage::doubt_of_id(text).filter(|_| is_id);
            let doubt = cell.doubt.filter(|_| !has_dates).or(damage::doubt_of_text(text)).or(of_id);
            doubts.extend(doubt.map(|it| format!("{} {it}", quoted(text))));
            if column.field == "duration_seconds"
                && cell.doubt.is_none()
                && may_have_thousands(text, '.')
            {
                doubts.push(format!(
                    "{} is read with a decimal point, not as thousands",
                    quoted(text)
                ));
            }
            joined.push_str(text);
        }
        if has_value && column.field.starts_with("captured_") {
            doubts.extend(when::doubt(&joined));
            let text = joined.trim();
            if let Ok(period) = self.times.parse(text) {
                has_value = !self.is_placeholder(period.since);
                let doubt = match has_value {
                    true => {
                        self.doubt_of_time(period.since).or_else(|| self.times.doubt_of_hour(text))
                    }
                    false => Some("stands for an unknown time, and is left out"),
                };
                doubts.extend(doubt.map(|it| format!("{} {it}", quoted(text))));
            }
        }
        Ok(has_value.then(|| joined.trim().to_owned()))
    }

    fn is_placeholder(&self, time: Timestamp) -> bool {
        time.as_millis().abs() <= NEAR_ZERO_MILLIS
            || self.times.local(time).is_none_or(|it| !REAL_YEARS.contains(&it.year()))
    }

    fn doubt_of_time(&self, time: Timestamp) -> Option<&'static str> {
        let local = self.times.local(time)?;
        if time > self.now.plus_days(1) {
            Some("is in the future")
        } else if time.as_millis() < 0 {
            Some("is before 1970")
        } else {
            (RESET_YEARS.contains(&local.year()) && local.day_of_year() == 1)
                .then_some("is on a day at which clocks start when they have lost their time")
        }
    }

    fn set(&self, entry: &mut Entry, field: &str, text: &str) -> Result<(), String> {
        match field {
            "file" => text.clone_into(&mut entry.file),
            "sha256" => entry.checksums.sha256 = Some(hash(text, 64)?),
            "md5" => entry.checksums.md5 = Some(hash(text, 32)?),
            "duration_seconds" => {
                let millis = duration_millis(text).ok_or_else(|| {
                    format!("{} is not a duration such as 312 or 0:05:12", quoted(text))
                })?;
                if let Some(start) = start_of(entry) {
                    let end = Timestamp::from_millis(start.as_millis() + millis);
                    entry.fields.entry("captured_until").or_insert(json!(end));
                }
            }
            _ => {
                let value = self.value(entry, field, text)?;
                entry.fields.insert(field.to_owned(), value);
            }
        }
        Ok(())
    }

    fn value(&self, entry: &Entry, field: &str, text: &str) -> Result<Value, String> {
        let period = || self.times.parse(text);
        Ok(match field {
            "captured_at" => json!(period()?.since),
            "captured_until" => {
                // Spreadsheets write midnight as a bare date.
                let day = period()?;
                json!(if start_of(entry).is_some_and(|it| it < day.since) {
                    day.since
                } else {
                    day.until
                })
            }
            "kind" => named::<EvidenceKind>(text)?,
            "stage" => named::<Stage>(text)?,
            "routine" => named::<CaseType>(text)?,
            "classification" => named::<Classification>(text)?,
            "position" => named::<Position>(text)?,
            "officers" | "others_present" => text::split_list(text).collect(),
            "sequence" | "first_sequence" | "last_sequence" => {
                let number = text::narrow(text).parse::<u64>();
                json!(number.map_err(|_| format!("{} is not a whole number", quoted(text)))?)
            }
            "important" => match spellings::value(text) {
                answer @ ("yes" | "no") => json!(answer == "yes"),
                _ => return Err(format!("{} is not yes or no", quoted(text))),
            },
            "note" => json!(text.replace('\r', "")),
            _ => json!(one_line(text)),
        })
    }
}

fn start_of(entry: &Entry) -> Option<Timestamp> {
    entry.fields.get("captured_at")?.as_str()?.parse().ok()
}

fn named<T: FromStr<Err: Display> + Serialize>(text: &str) -> Result<Value, String> {
    spellings::value(text).parse::<T>().map(|it| json!(it)).map_err(|error| error.to_string())
}

fn hash(text: &str, digits: usize) -> Result<String, String> {
    match text.len() == digits && text.bytes().all(|it| it.is_ascii_hexdigit()) {
        true => Ok(text.to_ascii_lowercase()),
        false => Err(format!("{} is not {digits} hexadecimal digits", quoted(text))),
    }
}

fn may_have_thousands(text: &str, separator: char) -> bool {
    text.split_once(separator).is_some_and(|(whole, rest)| whole.len() <= 2 && rest.len() == 3)
}

/// `5:12` and `1,200` are not accepted, because each has two meanings.
fn duration_millis(text: &str) -> Option<i64> {
    let text =
        Some(text::narrow(text)).filter(|it| !may_have_thousands(it, ','))?.replace(',', ".");
    let number = |it: &str| it.parse::<f64>().ok().filter(|it| (0.0..1e7).contains(it));
    let seconds = match text.split(':').map(number).collect::<Option<Vec<_>>>()?[..] {
        [seconds] => seconds,
        [hours, minutes, seconds] => (hours * 60.0 + minutes) * 60.0 + seconds,
        _ => return None,
    };
    Some((seconds * 1000.0).round() as i64)
}
