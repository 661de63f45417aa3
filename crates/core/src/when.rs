//! Parses times as people type them, for every option and form. `docs/reference/search.md` lists the spellings.

use jiff::{
    Span, ToSpan, Zoned,
    civil::{Date, DateTime, Time},
    tz::TimeZone,
};

use crate::{
    CalendarUnit, ParseError, Period, Timestamp,
    text::{narrow, quoted},
};

const WEEKDAYS: [(&str, &str); 7] = [
    ("monday", "一"),
    ("tuesday", "二"),
    ("wednesday", "三"),
    ("thursday", "四"),
    ("friday", "五"),
    ("saturday", "六"),
    ("sunday", "日天"),
];
const NEAR_DAYS: [(&str, i8); 8] = [
    ("前天", -2),
    ("yesterday", -1),
    ("昨天", -1),
    ("today", 0),
    ("今天", 0),
    ("tomorrow", 1),
    ("明天", 1),
    ("后天", 2),
];
const SPAN_UNITS: [(&str, &str); 10] = [
    ("年", "y"),
    ("个月", "mo"),
    ("个星期", "w"),
    ("星期", "w"),
    ("周", "w"),
    ("天", "d"),
    ("个小时", "h"),
    ("小时", "h"),
    ("分钟", "m"),
    ("秒", "s"),
];
/// Parts of the day, with the first and last hour that they can mean.
const DAY_PARTS: [(&str, i8, i8); 6] = [
    ("凌晨", 0, 6),
    ("早上", 4, 11),
    ("上午", 0, 11),
    ("中午", 11, 14),
    ("下午", 12, 23),
    ("晚上", 17, 23),
];
/// Up to this number, people who write `3m` can mean months.
const MONTHS_USUAL_MAX: u32 = 24;

/// Where a time lies that does not say so itself, such as `3d` or `friday`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Direction {
    Past,
    /// For deadlines and expiries.
    Future,
}

/// Returns the start and end of a day, month, quarter or year. For a moment, they are equal. A time
/// without an offset is in the zone of `now`.
///
/// # Errors
/// If the text is not a time.
pub fn parse(text: &str, now: &Zoned, direction: Direction) -> Result<Period, ParseError> {
    let expected = match direction {
        Direction::Past => {
            "a time such as yesterday, monday, 3d, \"2 hours ago\", 14:30, 2026-04-17, \"2026-04-17 08:30\" or 2026-04-17T08:30:00+08:00"
        }
        Direction::Future => {
            "a time such as tomorrow, friday, 15d, \"2 weeks\", 2031-04-17, \"2031-04-17 08:30\" or 2031-04-17T08:30:00+08:00"
        }
    };
    let plain = normalize(text);
    period(&plain, now, direction)
        .ok_or_else(|| ParseError::new(fault(&plain, now.date()).unwrap_or(expected), text))
}

/// Returns a warning for a time that [`parse`] accepts, but that often means something else.
#[must_use]
pub fn doubt(text: &str) -> Option<String> {
    let (plain, text) = (normalize(text), quoted(text));
    if let Some((count @ 1..=MONTHS_USUAL_MAX, "m" | "m ago")) =
        leading_number(plain.trim_start_matches("in "))
    {
        return Some(format!(
            "{text} means minutes; write {count}min for minutes, or {count}mo for months"
        ));
    }
    let rest = leading_date(&plain, Date::ZERO, Direction::Past).map_or(plain, |it| it.2);
    let (time, offset) = rest.split_once('-')?;
    // Programs write a `T`, or seconds in the time but not in the offset.
    let has_seconds = |it: &str| it.matches(':').count() > 1;
    (clock(time).is_some() && has_seconds(time) == has_seconds(offset)).then(|| {
        format!("{text} means one time in the zone UTC-{offset}, not a range; give the start and the end separately, or write UTC before the offset")
    })
}

/// Names what is wrong with a text that begins like a date, as the type that a [`ParseError`] expects.
fn fault(text: &str, today: Date) -> Option<&'static str> {
    if let Some((unit, _, rest)) = leading_date(text, today, Direction::Past) {
        let (time, zone) = rest.split_at(
            rest.find(['+', '-', '~', '–', '至', '到', 'u', 'g', 'c']).unwrap_or(rest.len()),
        );
        let has_time = clock(time.trim_start_matches('t')).is_some() && !zone.is_empty();
        return (unit == CalendarUnit::Day).then_some(match has_time {
            true => "one time, with at most a zone such as +08:00 or UTC+8 after it",
            false => "a date with a time of day from 00:00 to 24:00",
        });
    }
    match numeric_date(&with_digits(text)?)? {
        (CalendarUnit::Day, [..1000, ..], _) => {
            Some("a date that starts with the four digits of its year, such as 2026-04-17")
        }
        (_, [1000..3000, 0 | 13.., _], _) => Some("a date, because there is no such month"),
        (CalendarUnit::Day, [1000..3000, ..], _) => Some("a date, because there is no such day"),
        _ => None,
    }
}

/// Parses a time of day, such as `22`, `8:30`, `9pm` or `晚上8点半`. Returns the minutes after midnight.
#[must_use]
pub fn minute_of_day(text: &str) -> Option<u32> {
    let text = with_digits(&normalize(text))?;
    if matches!(text.as_str(), "24" | "24:00") {
        return Some(0);
    }
    let time = clock(&text).or_else(|| clock(&format!("{text}:00")))?;
    u32::try_from(i32::from(time.hour()) * 60 + i32::from(time.minute())).ok()
}

pub(crate) fn normalize(text: &str) -> String {
    // Windows puts marks of direction into the dates that people copy from it.
    let text = narrow(text).to_lowercase().replace(['\u{200e}', '\u{200f}'], "").replace('。', ".");
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

fn period(text: &str, now: &Zoned, direction: Direction) -> Option<Period> {
    let exact = |it: Zoned| Timestamp::from_millis(it.timestamp().as_millisecond());
    let at = |it: DateTime, zone: &TimeZone| it.to_zoned(zone.clone()).ok().map(exact);
    let moment = |time| Some(Period { since: time, until: time });
    if let Ok(time) = text.parse() {
        return moment(time);
    }
    let separated = with_separators(text);
    let text = separated.as_deref().unwrap_or(text);
    let date = leading_date(text, now.date(), direction);
    if let Some((unit, first, rest)) = &date
        && rest.is_empty()
    {
        let ends = [*first, first.checked_add(unit.length()).ok()?];
        let [since, until] = ends.map(|it| at(it.into(), now.time_zone()));
        return Some(Period { since: since?, until: until? });
    }
    if let Some(span) = span(text, direction) {
        return moment(exact(now.checked_add(span).ok()?));
    }
    let (day, rest) = match date {
        Some((CalendarUnit::Day, day, rest)) => (day, rest),
        Some(_) => return None,
        None => (now.date(), with_digits(text)?),
    };
    let rest = rest.strip_prefix('t').unwrap_or(&rest);
    let (time, offset) = rest.split_at(rest.find(['+', '-', 'z', 'u', 'g']).unwrap_or(rest.len()));
    let local = match is_end_of_day(time) {
        true => day.tomorrow().ok()?.into(),
        false => day.to_datetime(clock(time)?),
    };
    moment(match offset {
        "" => at(local, now.time_zone())?,
        "utc" | "gmt" => at(local, &TimeZone::UTC)?,
        _ => format!("{local}{}", full_offset(offset)).parse().ok()?,
    })
}

/// Rewrites a time as cameras put it into file names: `20260417083000` or `20260417_083000`.
fn with_separators(text: &str) -> Option<String> {
    let (day, time) = text.split_at_checked(8)?;
    let time = time.strip_prefix([' ', '_', '-', 't']).unwrap_or(time);
    let is_compact = matches!(time.len(), 4 | 6)
        && day.bytes().chain(time.bytes()).all(|it| it.is_ascii_digit());
    // Other numbers of this length count milliseconds, or have a year of two digits.
    (is_compact && (time.len() == 6 || day.starts_with("20")))
        .then(|| format!("{day} {}:{}:{:0>2}", &time[..2], &time[2..4], &time[4..]))
}

fn is_end_of_day(time: &str) -> bool {
    let rest = ["24", "晚上12"].iter().find_map(|hour| time.trim().strip_prefix(hour));
    let rest = rest.filter(|it| !it.starts_with('0'));
    rest.is_some_and(|it| clock(&format!("0{it}")) == Some(Time::midnight()))
}

/// Turns `utc+8` into `+08`. A bare `-9:00` stays invalid, because it is rather the end of a range.
fn full_offset(text: &str) -> String {
    let offset = text.trim_start_matches("utc").trim_start_matches("gmt").trim_start();
    match offset.as_bytes() {
        [b'+' | b'-', _] | [b'+' | b'-', _, b':', ..] if !text.starts_with('-') => {
            format!("{}0{}", &offset[..1], &offset[1..])
        }
        _ => offset.to_owned(),
    }
}

/// Parses the day, month, quarter or year at the start of a normalized text. Returns its first day, and
/// the rest of the text.
pub(crate) fn leading_date(
    text: &str,
    today: Date,
    direction: Direction,
) -> Option<(CalendarUnit, Date, String)> {
    if let Some((days, rest)) = named_day(text, today, direction) {
        return Some((CalendarUnit::Day, today.checked_add(days.days()).ok()?, with_digits(rest)?));
    }
    if let Some((unit, count)) = named_period(text) {
        return Some((
            unit,
            unit.start(today).checked_add(unit.length() * count).ok()?,
            String::new(),
        ));
    }
    let text = with_digits(text)?;
    let (unit, [year, month, day], rest) = numeric_date(&text)?;
    let date = Date::new(year.try_into().ok()?, month.try_into().ok()?, day.try_into().ok()?);
    Some((unit, date.ok().filter(|it| it.year() >= 1000)?, rest.to_owned()))
}

/// Returns the days from today, and the rest of the text.
fn named_day(text: &str, today: Date, direction: Direction) -> Option<(i8, &str)> {
    let near = NEAR_DAYS.iter().find_map(|(name, days)| Some((*days, text.strip_prefix(name)?)));
    let numbered = text.strip_prefix("星期").or_else(|| text.strip_prefix('周'));
    near.or_else(|| {
        WEEKDAYS.into_iter().zip(0..).find_map(|((english, chinese), number)| {
            let rest = text
                .strip_prefix(english)
                .or_else(|| numbered?.strip_prefix(|c| chinese.contains(c)))?;
            let ahead: i8 = number - today.weekday().to_monday_zero_offset();
            Some(match direction {
                Direction::Past => (-(-ahead).rem_euclid(7), rest),
                Direction::Future => (ahead.rem_euclid(7), rest),
            })
        })
    })
}

/// Returns the unit, and how many of it lie between the current period and the named one.
fn named_period(text: &str) -> Option<(CalendarUnit, i64)> {
    Some(match (text, text.split_once('-')) {
        ("本月", _) => (CalendarUnit::Month, 0),
        ("上月" | "上个月", _) => (CalendarUnit::Month, -1),
        ("本季度", _) => (CalendarUnit::Quarter, 0),
        ("上季度", _) => (CalendarUnit::Quarter, -1),
        ("今年", _) => (CalendarUnit::Year, 0),
        ("去年", _) => (CalendarUnit::Year, -1),
        (_, Some(("this", unit))) => (unit.parse().ok()?, 0),
        (_, Some(("last", unit))) => (unit.parse().ok()?, -1),
        _ => return None,
    })
}

/// The year must come first, because `4/5/2026` is another day in each half of the world.
fn numeric_date(text: &str) -> Option<(CalendarUnit, [u32; 3], &str)> {
    let (year, rest) = leading_number(text)?;
    if year >= 10_000_000 {
        return Some((CalendarUnit::Day, [year / 10_000, year / 100 % 100, year % 100], rest));
    }
    if matches!(rest, "" | "年") {
        return Some((CalendarUnit::Year, [year, 1, 1], ""));
    }
    let rest = rest.strip_prefix(['-', '/', '.', '年'])?;
    if let Some(quarter) = rest.strip_prefix('q').or_else(|| rest.strip_suffix("季度")) {
        let quarter: u32 =
            quarter.trim_start_matches('第').parse().ok().filter(|it| (1..=4).contains(it))?;
        return Some((CalendarUnit::Quarter, [year, quarter * 3 - 2, 1], ""));
    }
    let (month, rest) = leading_number(rest)?;
    if matches!(rest, "" | "月" | "月份") {
        return Some((CalendarUnit::Month, [year, month, 1], ""));
    }
    let (day, rest) = leading_number(rest.strip_prefix(['-', '/', '.', '月'])?)?;
    Some((CalendarUnit::Day, [year, month, day], rest.strip_prefix(['日', '号']).unwrap_or(rest)))
}

fn leading_number(text: &str) -> Option<(u32, &str)> {
    let text = text.trim_start();
    let (digits, rest) =
        text.split_at(text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len()));
    Some((digits.parse().ok()?, rest.trim_start()))
}

/// Parses a distance from now. It is negative in the past.
fn span(text: &str, direction: Direction) -> Option<Span> {
    if matches!(text, "now" | "现在") {
        return Some(Span::new());
    }
    let stated = [
        (text.strip_prefix("last ").map(|it| format!("1 {it}")), Direction::Past),
        (text.strip_prefix("next ").map(|it| format!("1 {it}")), Direction::Future),
        (text.strip_prefix("in ").map(str::to_owned), Direction::Future),
        (text.strip_suffix('前').map(str::to_owned), Direction::Past),
        (text.strip_suffix('后').map(str::to_owned), Direction::Future),
    ];
    let stated = stated.into_iter().find_map(|(text, direction)| Some((text?, direction)));
    let (text, direction) = stated.unwrap_or_else(|| (text.to_owned(), direction));
    // `2026年前` means "before 2026", not 2026 years ago.
    let is_date = |it: &str| {
        numeric_date(it).is_some_and(|(_, [year, ..], rest)| year >= 1000 && rest.is_empty())
    };
    let text = with_digits(&text).filter(|it| !it.contains(':') && !is_date(it))?;
    let span: Span =
        SPAN_UNITS.iter().fold(text, |text, (from, to)| text.replace(from, to)).parse().ok()?;
    Some(if direction == Direction::Past { -span.abs() } else { span })
}

fn clock(text: &str) -> Option<Time> {
    let text = text.trim();
    let part = DAY_PARTS.iter().find(|it| text.starts_with(it.0));
    let text = text[part.map_or(0, |it| it.0.len())..].trim_start();
    let text = match text.strip_suffix(['点', '时']) {
        Some(hour) => format!("{hour}:00"),
        None => {
            text.trim_end_matches(['分', '秒']).replace("点半", ":30").replace(['点', '时'], ":")
        }
    };
    // `8分30秒` is not half past eight.
    let text = if text.contains(':') { text.replace('分', ":") } else { text };
    let formats = ["%H:%M", "%H:%M:%S%.f", "%I %P", "%I:%M %P", "%I:%M:%S %P"];
    let time = formats.iter().find_map(|it| Time::strptime(it, &text).ok())?;
    let Some(&(_, first, last)) = part else { return Some(time) };
    let hour =
        [time.hour(), time.hour() + 12].into_iter().find(|it| (first..=last).contains(it))?;
    time.with().hour(hour).build().ok()
}

/// Replaces Chinese numerals, as in `二〇二六年四月十七日`. Returns `None` if one is malformed.
fn with_digits(text: &str) -> Option<String> {
    let value = |c: char| match c {
        '零' | '○' => Some(0),
        '两' => Some(2),
        _ => "〇一二三四五六七八九十".chars().position(|it| it == c),
    };
    let (chars, mut replaced) = (Vec::from_iter(text.chars()), String::new());
    for run in chars.chunk_by(|a, b| value(*a).is_some() == value(*b).is_some()) {
        let digits = match run.iter().filter_map(|it| value(*it)).collect::<Vec<_>>()[..] {
            [] => {
                replaced.extend(run);
                continue;
            }
            [10] => vec![1, 0],
            [10, ones @ 1..10] => vec![1, ones],
            [tens @ 1..10, 10] => vec![tens, 0],
            [tens @ 1..10, 10, ones @ 1..10] => vec![tens, ones],
            ref digits if !digits.contains(&10) => digits.to_vec(),
            _ => return None,
        };
        replaced.extend(digits.iter().map(ToString::to_string));
    }
    Some(replaced)
}

#[cfg(test)]
mod tests {
    use super::{
        Direction::{Future, Past},
        *,
    };

    /// On a Friday.
    fn parsed(text: &str, direction: Direction) -> Option<[Timestamp; 2]> {
        let now = "2026-04-17T10:00+08:00[+08:00]".parse().expect("a time");
        parse(text, &now, direction).ok().map(|it| [it.since, it.until])
    }

    /// Checks spellings that are separated by `|`, each also in full width.
    fn check(direction: Direction, spellings: &str, ends: [&str; 2]) {
        let ends = ends.map(|it| format!("2026-{it}+08:00").parse().expect("a time"));
        let widen = |c| crate::reference::variants(c).pop().expect("at least itself");
        for text in spellings.split('|') {
            for text in [text.to_owned(), text.chars().map(widen).collect()] {
                assert_eq!(parsed(&text, direction), Some(ends), "{text}");
            }
        }
    }

    #[test]
    fn days_months_and_quarters_have_a_start_and_an_end() {
        for (direction, spellings, start, end) in [
            (Past, "Yesterday|昨天|周四", "04-16", "04-17"),
            (
                Past,
                "今天|friday|2026.4.17|20260417|二〇二六年四月十七日|2026 年 4 月 17 号",
                "04-17",
                "04-18",
            ),
            (Past, "saturday|星期六", "04-11", "04-12"),
            (Future, "saturday|星期六|tomorrow|明天", "04-18", "04-19"),
            (Future, "friday", "04-17", "04-18"),
            (Future, "thursday", "04-23", "04-24"),
            (Past, "2026/3/1|2026年3月1日|\u{200e}2026-03-01\r", "03-01", "03-02"),
            (Past, "2026-03|2026/3|2026年3月|2026.3|last-month|上月", "03-01", "04-01"),
            (Past, "2026-Q2|2026年第二季度|this-quarter", "04-01", "07-01"),
        ] {
            check(direction, spellings, [&format!("{start}T00:00"), &format!("{end}T00:00")]);
        }
    }

    #[test]
    fn moments_are_parsed_as_people_type_them() {
        for (direction, spellings, moment) in [
            (Past, "now|周五十点", "04-17T10:00"),
            (Past, "last week|一周前", "04-10T10:00"),
            (Past, "9pm|9:00 PM|晚上9点|21时", "04-17T21:00"),
            (Past, "3d|3天前|259200000ms", "04-14T10:00"),
            (Future, "3d|3天|三天后", "04-20T10:00"),
            (Future, "10368000s", "08-15T10:00"),
            (Past, "in 3 days", "04-20T10:00"),
            (Future, "2 weeks|两周", "05-01T10:00"),
            (Past, "2 hours ago", "04-17T08:00"),
            (Future, "2 hours ago", "04-17T08:00"),
            (Past, "8:30|08：30|08:30:00|上午八点半|8时30分00秒", "04-17T08:30"),
            (
                Past,
                "2026-04-17 08:30|2026/4/17 8:30|2026年4月17日8:30|2026年4月17日 8时30分",
                "04-17T08:30",
            ),
            (Past, "20260417083000|20260417_083000|20260417T0830|202604170830", "04-17T08:30"),
            (Past, "2026-04-17 08:30 UTC+8|6:00 GMT+5:30|8:30+8|昨天19:30 UTC-5", "04-17T08:30"),
            (Past, "2026-04-17 24:00|24:00:00|今天24时|2026年4月17日晚上12点", "04-18T00:00"),
            (Past, "yesterday 22:15|昨天下午10:15", "04-16T22:15"),
            (
                Past,
                "2026-03-01T08:00|2026-03-01T00:00:00Z|2026/3/1 1:00 +01:00|2026-03-01 00:00:00 UTC",
                "03-01T08:00",
            ),
        ] {
            check(direction, spellings, [moment; 2]);
        }
    }

    #[test]
    fn impossible_and_ambiguous_times_are_rejected() {
        let texts = "|soon|2026-02-30|25:00|04-11|99999999d|4/5/2026|26-04-17|46129|2026-04 8:30|2026-04-178:30|\
                     上午12点|24:01|240:00|260417083000|8分30秒|十十天|2026年前|2026-04-17 8:30 cst|2026-Q5";
        for text in texts.split('|') {
            assert_eq!([Past, Future].map(|it| parsed(text, it)), [None; 2], "{text}");
        }
    }

    #[test]
    fn a_rejection_names_its_cause() {
        let now = "2026-04-17T10:00+08:00[+08:00]".parse().expect("a time");
        for (texts, cause) in [
            ("2026/2/30|2026年4月31日8:30|20260229", "no such day"),
            ("2026-13|2026-17-04", "no such month"),
            ("4/5/2026|26-04-17", "its year"),
            ("2026-04-17 25:00|昨天8:61", "time of day"),
            ("2026-04-17 8:30-9:00|2026-04-17 8:30 CST|今天8点至9点", "one time"),
            ("soon", "such as yesterday"),
        ] {
            for text in texts.split('|') {
                let message = parse(text, &now, Past).expect_err(text).to_string();
                assert!(message.contains(cause), "{message}");
            }
        }
    }

    #[test]
    fn a_possible_range_or_number_of_months_is_accepted_with_a_warning() {
        let doubtful = "2026-04-17 08:30-09:00|22:00-02:00|昨天8:30:00-09:00:00|3m|in 6 M";
        let clear = "2026-04-17T08:30-09:00|2026-04-17 08:30:00-09:00|8:30 UTC-09:00|8:30+09:00|2026-04-17|last-month|3min|3mo|30m|1h3m";
        for (texts, is_doubtful) in [(doubtful, true), (clear, false)] {
            for text in texts.split('|') {
                assert!(parsed(text, Future).is_some(), "{text}");
                assert_eq!(doubt(text).is_some(), is_doubtful, "{text}");
            }
        }
    }
}
