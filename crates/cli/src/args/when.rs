//! Options with times, which are in the time zone of this machine unless they have an offset.

use std::cell::RefCell;

use custos_core::{
    ParseError, Period, Timestamp,
    search::TimeOfDay,
    text::narrow,
    when::{self, Direction, minute_of_day},
};
use jiff::Zoned;

thread_local! {
    /// A parser of clap can return only a value or an error, and runs before there is a console.
    static WARNINGS: RefCell<Vec<String>> = const { RefCell::new(Vec::new()) };
}

/// Returns the warnings about the times that this thread has parsed.
pub(crate) fn take_time_warnings() -> Vec<String> {
    WARNINGS.take()
}

fn parse(text: &str, direction: Direction) -> Result<Period, ParseError> {
    WARNINGS.with_borrow_mut(|it| it.extend(when::doubt(text)));
    when::parse(text, &Zoned::now(), direction)
}

/// Parses a time. A day, month or year means its start.
pub(super) fn since(text: &str) -> Result<Timestamp, ParseError> {
    Ok(parse(text, Direction::Past)?.since)
}

/// Parses a time. A day, month or year means its end.
pub(super) fn until(text: &str) -> Result<Timestamp, ParseError> {
    Ok(parse(text, Direction::Past)?.until)
}

/// Like [`until`], but `15d` and `friday` are in the future.
pub(super) fn deadline(text: &str) -> Result<Timestamp, ParseError> {
    Ok(parse(text, Direction::Future)?.until)
}

/// Parses two times of day.
pub(super) fn time_of_day(text: &str) -> Result<TimeOfDay, &'static str> {
    let (from_minute, until_minute) = narrow(text)
        .split_once(['-', '~', '至', '到'])
        .and_then(|(from, until)| minute_of_day(from).zip(minute_of_day(until)))
        .filter(|(from, until)| from != until)
        .ok_or("write a part of the day such as 22:00-02:30")?;
    Ok(TimeOfDay {
        from_minute,
        until_minute,
        utc_offset_minutes: Zoned::now().offset().seconds() / 60,
    })
}
