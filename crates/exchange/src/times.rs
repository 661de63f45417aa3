//! Reads the times in the cells of a table.

use custos_core::{
    Period, Timestamp,
    text::quoted,
    when::{self, Direction},
};
use jiff::{fmt::strtime, tz::TimeZone};

/// The longest day, at the end of summer time.
const DAY_MILLIS_MAX: i64 = 25 * 3_600_000;

/// How a table writes times.
#[derive(Debug, Clone)]
pub struct Times {
    /// The zone of times without an offset.
    pub zone: TimeZone,
    /// A pattern of `strptime`, for times that do not begin with the year.
    pub format: Option<String>,
}

impl Times {
    /// Returns a moment, or the start and end of a day.
    ///
    /// # Errors
    /// The text is not a time, or depends on when it is read, as `14:30` does.
    pub fn parse(&self, text: &str) -> Result<Period, String> {
        let Some(format) = &self.format else { return self.with_year_first(text) };
        self.with_format(format, text).or_else(|error| {
            let mismatch = |_| format!("{} does not have the form {format}: {error}", quoted(text));
            self.with_year_first(text).map_err(mismatch)
        })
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
