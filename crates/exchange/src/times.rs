//! Reads the times in the cells of a table.

use std::ops::Range;

use custos_core::{
    Calendar, Period, Timestamp,
    continuity::Length,
    text::quoted,
    when::{self, Direction},
};
use jiff::{
    civil::DateTime,
    fmt::strtime,
    tz::{AmbiguousOffset, Offset, TimeZone},
};

/// The longest day, at the end of summer time.
const DAY_MILLIS_MAX: i64 = 25 * 3_600_000;

/// A period that passes midnight is a mistake more often than it is longer than this.
const NIGHT_MILLIS_MAX: i64 = 12 * 3_600_000;

/// The numbers that spreadsheets have for the days from 1970 to 2099.
const SERIAL_DAYS: Range<f64> = 25_569.0..73_051.0;

/// How a table writes times.
#[derive(Debug, Clone)]
pub struct Times {
    /// The zone of times without an offset.
    pub zone: TimeZone,
    /// A pattern of `strptime`, for times that do not begin with the year.
    pub format: Option<String>,
}

impl From<Calendar> for Times {
    fn from(calendar: Calendar) -> Self {
        let offset = Offset::from_seconds(calendar.utc_offset_minutes.saturating_mul(60));
        Self { zone: TimeZone::fixed(offset.unwrap_or(Offset::UTC)), format: None }
    }
}

impl Times {
    /// Returns a moment, or the start and end of a day.
    ///
    /// # Errors
    /// The text is not a time, or depends on when it is read, as `14:30` does.
    pub fn parse(&self, text: &str) -> Result<Period, String> {
        let Some(format) = &self.format else {
            return self.with_year_first(text).map_err(|it| format!("{it}; {}", advice(text)));
        };
        self.with_format(format, text).or_else(|error| {
            let mismatch = |_| format!("{} does not have the form {format}: {error}", quoted(text));
            self.with_year_first(text).map_err(mismatch)
        })
    }

    /// Returns the first moment from `earliest` on that has a time of day, such as `09:15`.
    #[must_use]
    pub fn first_from(&self, earliest: Timestamp, time_of_day: &str) -> Option<Timestamp> {
        let days = self.local(earliest)?.date().series(jiff::Span::new().days(1));
        let on = |day| Some(self.parse(&format!("{day} {time_of_day}")).ok()?.since);
        days.take(2).filter_map(on).find(|it| *it >= earliest)
    }

    /// Warns of an end without a date that has moved to the next day, and makes its period long.
    #[must_use]
    pub fn doubt_of_end(&self, from: Timestamp, end: &str) -> Option<String> {
        let until = self.first_from(from, end).filter(|_| Self::is_time_of_day(end))?;
        let [first, last] = [from, until].map(|it| self.local(it).map(|it| it.date()));
        let millis = until.as_millis() - from.as_millis();
        (first != last && millis > NIGHT_MILLIS_MAX).then(|| {
            format!(
                "{} is read as a time on the next day, so the period lasts {}; correct it, or add \
                 its date",
                quoted(end),
                Length(millis)
            )
        })
    }

    /// Warns of a time without an offset that the zone has twice, or not at all.
    pub(crate) fn doubt_of_hour(&self, text: &str) -> Option<&'static str> {
        let at = |offset| Self { zone: TimeZone::fixed(offset), format: self.format.clone() };
        let utc = at(Offset::UTC);
        let time = utc.parse(text).ok().filter(|it| it.since == it.until)?;
        let doubt = match self.zone.to_ambiguous_timestamp(utc.local(time.since)?).offset() {
            AmbiguousOffset::Unambiguous { .. } => return None,
            AmbiguousOffset::Fold { .. } => {
                "occurs twice when summer time ends, and is read as the first; add its offset"
            }
            AmbiguousOffset::Gap { .. } => "is skipped when summer time starts; add its offset",
        };
        (at(Offset::constant(1)).parse(text).ok()? != time).then_some(doubt)
    }

    pub(crate) fn local(&self, time: Timestamp) -> Option<DateTime> {
        Some(self.zone.to_datetime(jiff::Timestamp::from_millisecond(time.as_millis()).ok()?))
    }

    /// Whether a text is only a time of day. A bare number can mean other things.
    #[must_use]
    pub fn is_time_of_day(text: &str) -> bool {
        when::minute_of_day(text).is_some() && !text.bytes().all(|it| it.is_ascii_digit())
    }

    fn with_format(&self, format: &str, text: &str) -> Result<Period, Box<dyn std::error::Error>> {
        let parts = strtime::parse(format, text)?;
        if let Ok(time) = parts.to_timestamp() {
            let time = Timestamp::from_millis(time.as_millisecond());
            return Ok(Period { since: time, until: time });
        }
        let local = match parts.hour() {
            Some(_) => parts.to_datetime()?.to_string(),
            None => parts.to_date()?.to_string(),
        };
        Ok(self.with_year_first(&local)?)
    }

    fn with_year_first(&self, text: &str) -> Result<Period, String> {
        let [one, other] = [1_000_000_000, 2_000_000_000].map(|second| {
            let now = jiff::Timestamp::constant(second, 0).to_zoned(self.zone.clone());
            when::parse(text, &now, Direction::Past).ok()
        });
        let is_exact = |it: &Period| it.until.as_millis() - it.since.as_millis() <= DAY_MILLIS_MAX;
        one.filter(|it| Some(it) == other.as_ref() && is_exact(it)).ok_or_else(|| {
            format!("{} is not a valid date and time such as 2026-04-17 08:30:00", quoted(text))
        })
    }
}

fn advice(text: &str) -> &'static str {
    match text.replace(',', ".").parse().is_ok_and(|it: f64| SERIAL_DAYS.contains(&it)) {
        true => "it looks like a spreadsheet's number for a day, so format the column as a date",
        false => "if the year is not first, name the order with --time-format",
    }
}
