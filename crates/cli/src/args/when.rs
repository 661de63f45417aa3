//! Parses times as people type them, in the time zone of this machine.

use custos_core::{Timestamp, search::TimeOfDay};
use jiff::{
    Span, ToSpan, Zoned,
    civil::{Date, DateTime, Time},
};

const WEEKDAYS: [&str; 7] =
    ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"];
const ERROR: &str = "write a time such as yesterday, monday, 3d, \"2 hours ago\", 14:30, 2026-04-17, \"2026-04-17 08:30\" or 2026-04-17T08:30:00+08:00";

/// Parses a time. A day, month or year means its start.
pub(super) fn since(text: &str) -> Result<Timestamp, &'static str> {
    period(text, &Zoned::now()).map(|[start, _]| start).ok_or(ERROR)
}

/// Parses a time. A day, month or year means its end.
pub(super) fn until(text: &str) -> Result<Timestamp, &'static str> {
    period(text, &Zoned::now()).map(|[_, end]| end).ok_or(ERROR)
}

/// Parses two times of day.
pub(super) fn time_of_day(text: &str) -> Result<TimeOfDay, &'static str> {
    let minute = |text: &str| match text.trim() {
        "24" | "24:00" => Some(0),
        text => clock(text)
            .or_else(|| clock(&format!("{text}:00")))
            .and_then(|it| u32::try_from(i32::from(it.hour()) * 60 + i32::from(it.minute())).ok()),
    };
    let minutes = text.split_once('-').and_then(|(from, until)| minute(from).zip(minute(until)));
    let (from_minute, until_minute) = minutes
        .filter(|(from, until)| from != until)
        .ok_or("write a part of the day such as 22:00-02:30")?;
    Ok(TimeOfDay {
        from_minute,
        until_minute,
        utc_offset_minutes: Zoned::now().offset().seconds() / 60,
    })
}

fn period(text: &str, now: &Zoned) -> Option<[Timestamp; 2]> {
    let text = text.trim().to_lowercase();
    let exact = |it: Zoned| Timestamp::from_millis(it.timestamp().as_millisecond());
    let local = |it: DateTime| it.to_zoned(now.time_zone().clone()).ok().map(exact);
    let units = [("", 1.day()), ("-01", 1.month()), ("-01-01", 1.year())];
    let whole = units
        .into_iter()
        .find_map(|(start, length)| Some((day(&format!("{text}{start}"), now.date())?, length)));
    if let Some((first, length)) = whole {
        return Some([local(first.into())?, local(first.checked_add(length).ok()?.into())?]);
    }
    let moment = if text == "now" {
        exact(now.clone())
    } else if let Ok(time) = text.parse() {
        time
    } else if let Ok(span) = text.replace("last ", "1 ").parse::<Span>()
        && !text.contains(':')
    {
        exact(now.checked_sub(span.abs()).ok()?)
    } else {
        let (date, time) = text.rsplit_once([' ', 't']).unwrap_or(("today", &text));
        local(day(date, now.date())?.to_datetime(clock(time)?))?
    };
    Some([moment; 2])
}

fn day(text: &str, today: Date) -> Option<Date> {
    let weekday = WEEKDAYS.into_iter().zip(0..).find(|(name, _)| *name == text);
    let days_ago = match (text, weekday) {
        ("today" | "今天", _) => 0,
        ("yesterday" | "昨天", _) => 1,
        ("前天", _) => 2,
        (_, Some((_, number))) => (today.weekday().to_monday_zero_offset() + 7 - number) % 7,
        _ => {
            let date = ["%Y-%m-%d", "%Y/%m/%d", "%Y年%m月%d日"]
                .iter()
                .find_map(|it| Date::strptime(it, text).ok());
            return date.filter(|it| it.year() >= 1000);
        }
    };
    today.checked_sub(days_ago.days()).ok()
}

fn clock(text: &str) -> Option<Time> {
    ["%H:%M", "%H:%M:%S", "%I%P", "%I:%M%P"].iter().find_map(|it| Time::strptime(it, text).ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_parsed_as_people_type_them() {
        let friday: Zoned = "2026-04-17T10:00+08:00[+08:00]".parse().expect("a time");
        let at = |text| format!("2026-{text}+08:00").parse().expect("a time");
        for (text, start, end) in [
            ("Yesterday", "04-16T00:00", "04-17T00:00"),
            ("今天", "04-17T00:00", "04-18T00:00"),
            ("saturday", "04-11T00:00", "04-12T00:00"),
            ("2026/3/1", "03-01T00:00", "03-02T00:00"),
            ("2026年3月1日", "03-01T00:00", "03-02T00:00"),
            ("2026-02", "02-01T00:00", "03-01T00:00"),
        ] {
            assert_eq!(period(text, &friday), Some([start, end].map(at)), "{text}");
        }
        for (text, moment) in [
            ("now", "04-17T10:00"),
            ("last week", "04-10T10:00"),
            ("9pm", "04-17T21:00"),
            ("3d", "04-14T10:00"),
            ("2 hours ago", "04-17T08:00"),
            ("8:30", "04-17T08:30"),
            ("08:30:00", "04-17T08:30"),
            ("yesterday 22:15", "04-16T22:15"),
            ("2026-03-01T08:00", "03-01T08:00"),
            ("2026-03-01T00:00:00Z", "03-01T08:00"),
        ] {
            assert_eq!(period(text, &friday), Some([at(moment); 2]), "{text}");
        }
        for text in ["", "soon", "2026-02-30", "25:00", "04-11", "99999999d"] {
            assert_eq!(period(text, &friday), None, "{text}");
        }
    }
}
