//! Periods of the calendar, in the time zone of the policy.

use jiff::{
    Span, ToSpan,
    civil::{Date, Time},
    tz::Offset,
};
use serde::Serialize;

use crate::{
    ParseError, Timestamp,
    named::named_enum,
    when::{self, Direction},
};

named_enum!(
    /// Length of a period of the calendar.
    CalendarUnit {
        Day = "day",
        Month = "month",
        Quarter = "quarter",
        Year = "year",
    }
);

impl CalendarUnit {
    pub(crate) fn length(self) -> Span {
        match self {
            Self::Day => 1.day(),
            Self::Month => 1.month(),
            Self::Quarter => 3.months(),
            Self::Year => 1.year(),
        }
    }

    pub(crate) fn start(self, date: Date) -> Date {
        match self {
            Self::Day => date,
            Self::Month => date.first_of_month(),
            Self::Quarter => jiff::civil::date(date.year(), (date.month() - 1) / 3 * 3 + 1, 1),
            Self::Year => date.first_of_year(),
        }
    }

    fn label(self, date: Date) -> String {
        match self {
            Self::Day => date.to_string(),
            Self::Month => date.strftime("%Y-%m").to_string(),
            Self::Quarter => format!("{}-Q{}", date.year(), (date.month() + 2) / 3),
            Self::Year => date.year().to_string(),
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct Period {
    pub since: Timestamp,
    /// Exclusive.
    pub until: Timestamp,
}

impl Period {
    #[must_use]
    pub fn contains(self, time: Timestamp) -> bool {
        (self.since..self.until).contains(&time)
    }
}

/// The calendar of a time zone without daylight saving time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Calendar {
    pub utc_offset_minutes: i32,
}

impl Calendar {
    /// Returns the name of the day, month, quarter or year of a time.
    #[must_use]
    pub fn label(self, unit: CalendarUnit, time: Timestamp) -> String {
        unit.label(self.date(time))
    }

    /// Returns the day, month, quarter or year of a time.
    #[must_use]
    pub fn around(self, unit: CalendarUnit, time: Timestamp) -> Period {
        let first = unit.start(self.date(time));
        Period { since: self.time(first), until: self.time(first.saturating_add(unit.length())) }
    }

    /// Parses `2026`, `2026-Q1`, `2026-03`, `2026-03-17`, `today`, `yesterday`, `this-month`,
    /// `last-quarter` and so on, or the first and last of several: `2026-03..2026-05`. Each has
    /// the spellings of [`when::parse`].
    ///
    /// # Errors
    /// If the text is none of these.
    pub fn parse(self, text: &str, now: Timestamp) -> Result<Period, ParseError> {
        let plain = when::normalize(text).replace(['~', '至', '到'], "..");
        let (first, last) = plain.split_once("..").unwrap_or((&plain, &plain));
        let ends = self.single(first, now).zip(self.single(last, now));
        let period = ends.map(|(first, last)| Period { since: first.since, until: last.until });
        period.filter(|it| it.since < it.until).ok_or_else(|| {
            let expected =
                "a period such as 2026, 2026-Q1, 2026-03, 2026-03-01..2026-03-15 or last-month";
            ParseError::new(expected, text)
        })
    }

    fn single(self, text: &str, now: Timestamp) -> Option<Period> {
        let (unit, first, rest) = when::leading_date(text.trim(), self.date(now), Direction::Past)?;
        let is_valid = rest.is_empty() && (1970..9000).contains(&first.year());
        is_valid.then(|| self.around(unit, self.time(first)))
    }

    /// Parses a time in this zone, as [`when::parse`] does.
    ///
    /// # Errors
    /// If the text is not a time.
    pub fn parse_time(
        self,
        text: &str,
        now: Timestamp,
        direction: Direction,
    ) -> Result<Period, ParseError> {
        let offset =
            Offset::from_seconds(self.utc_offset_minutes.saturating_mul(60)).unwrap_or(Offset::UTC);
        let now = jiff::Timestamp::from_millisecond(now.as_millis()).unwrap_or_default();
        when::parse(text, &now.to_zoned(offset.to_time_zone()), direction)
    }

    /// Returns the text that [`parse`](Self::parse) reads as the days of a period.
    #[must_use]
    pub fn name(self, period: Period) -> String {
        let is_whole = |unit: &&CalendarUnit| self.around(**unit, period.since) == period;
        if let Some(unit) = CalendarUnit::ALL.iter().find(is_whole) {
            return self.label(*unit, period.since);
        }
        let last = Timestamp::from_millis(period.until.as_millis().saturating_sub(1));
        format!("{}..{}", self.date(period.since), self.date(last))
    }

    /// Returns the period before: as many months if it has whole months, else as much time.
    #[must_use]
    pub fn previous(self, Period { since, until }: Period) -> Period {
        let month = |time| {
            let date = self.date(time);
            (self.time(date.first_of_month()) == time)
                .then(|| i32::from(date.year()) * 12 + i32::from(date.month()))
        };
        let start = match month(since).zip(month(until)) {
            Some((first, end)) => {
                self.time(self.date(since).saturating_sub((end - first).months()))
            }
            None => {
                let length = until.as_millis().saturating_sub(since.as_millis());
                Timestamp::from_millis(since.as_millis().saturating_sub(length))
            }
        };
        Period { since: start, until: since }
    }

    fn offset_ms(self) -> i64 {
        i64::from(self.utc_offset_minutes) * 60_000
    }

    /// Times outside the years 1970 to 9000 count as the nearest one in them.
    fn date(self, time: Timestamp) -> Date {
        let local = time.as_millis().saturating_add(self.offset_ms()).clamp(0, 221_845_392_000_000);
        Offset::UTC.to_datetime(jiff::Timestamp::from_millisecond(local).expect("in range")).date()
    }

    fn time(self, date: Date) -> Timestamp {
        let utc = Offset::UTC.to_timestamp(date.to_datetime(Time::midnight())).expect("in range");
        Timestamp::from_millis(utc.as_millisecond() - self.offset_ms())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const CHINA: Calendar = Calendar { utc_offset_minutes: 480 };

    #[test]
    fn periods_are_parsed_named_and_compared() {
        let now = "2026-03-31T16:00:00Z".parse().expect("the start of April in China");
        for (text, name, previous) in [
            ("this-month", "2026-04", "2026-03"),
            ("last-month", "2026-03", "2026-02"),
            ("last-quarter", "2026-Q1", "2025-Q4"),
            ("yesterday", "2026-03-31", "2026-03-30"),
            ("2026年4月", "2026-04", "2026-03"),
            ("２０２６／４", "2026-04", "2026-03"),
            ("2026.4.1至2026.6.30", "2026-Q2", "2026-Q1"),
            ("2026-q3", "2026-Q3", "2026-Q2"),
            ("2026-01..2026-12", "2026", "2025"),
            ("2026-02..2026-03", "2026-02-01..2026-03-31", "2025-12-01..2026-01-31"),
            ("2024-03-01..2024-03-02", "2024-03-01..2024-03-02", "2024-02-28..2024-02-29"),
        ] {
            let period = CHINA.parse(text, now).expect(text);
            assert_eq!([period, CHINA.previous(period)].map(|it| CHINA.name(it)), [name, previous]);
            assert_eq!(CHINA.parse(name, now), Ok(period));
        }
        assert_eq!(CHINA.parse("2026-04", now).map(|it| it.since), Ok(now));
        for text in
            ["", "26", "2026-13", "2026-Q5", "2026-02-30", "2026..2025", "last-week", "9999"]
        {
            CHINA.parse(text, now).expect_err(text);
        }
        let [since, until] = [i64::MIN, i64::MAX].map(Timestamp::from_millis);
        let _ = CHINA.name(CHINA.previous(Period { since, until }));
    }
}
