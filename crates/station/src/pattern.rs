//! Patterns for the end of a path, with wildcards and named fields: `{recorder}_{sequence:4}.*`.

use std::ops::RangeInclusive;

use jiff::civil::DateTime;
use serde::Deserialize;

/// Most steps of one comparison, which bounds the backtracking on a hostile name.
const STEPS_MAX: u32 = 100_000;
const TEXT_CHARS_MAX: usize = 48;
const NUMBER_DIGITS_MAX: usize = 9;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Field {
    Recorder,
    Officer,
    Recording,
    Channel,
    Sequence,
    Year,
    Month,
    Day,
    Hour,
    Minute,
    Second,
}

#[derive(Debug, Clone)]
enum Token {
    Literal(char),
    Wildcard(RangeInclusive<usize>),
    Field(Field, RangeInclusive<usize>),
}

#[derive(Debug, Clone, Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct Pattern {
    tokens: Vec<Token>,
    slashes: usize,
}

/// The fields that a path has.
#[derive(Debug, Default)]
pub(crate) struct Fields<'a> {
    /// The part of the path before the names that the pattern covers.
    pub(crate) folder: &'a str,
    values: [Option<&'a str>; Field::Second as usize + 1],
}

impl<'a> Fields<'a> {
    pub(crate) fn text(&self, field: Field) -> Option<&'a str> {
        self.values[field as usize]
    }

    pub(crate) fn number<T: std::str::FromStr>(&self, field: Field) -> Option<T> {
        self.text(field)?.parse().ok()
    }

    /// Returns `None` also for a day that does not exist.
    pub(crate) fn time(&self) -> Option<DateTime> {
        let century = if self.text(Field::Year)?.len() == 2 { 2000 } else { 0 };
        let year = century + self.number::<i16>(Field::Year)?;
        let [month, day, hour, minute, second] =
            [Field::Month, Field::Day, Field::Hour, Field::Minute, Field::Second]
                .map(|it| self.number(it));
        DateTime::new(year, month?, day?, hour?, minute?, second.unwrap_or(0), 0).ok()
    }
}

impl TryFrom<String> for Pattern {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        if text.is_empty() || text.starts_with('/') || text.ends_with('/') || text.contains('\\') {
            return Err("a pattern is a name, or names with / between them".to_owned());
        }
        let (mut tokens, mut rest) = (Vec::new(), text.as_str());
        while let Some((before, after)) = rest.split_once('{') {
            let (name, after) = after.split_once('}').ok_or("a { has no }")?;
            tokens.extend(Self::of_wildcards(before).tokens);
            tokens.push(parse_field(name)?);
            rest = after;
        }
        tokens.extend(Self::of_wildcards(rest).tokens);
        let has = |field| tokens.iter().any(|it| matches!(it, Token::Field(it, _) if *it == field));
        let time = [Field::Year, Field::Month, Field::Day, Field::Hour, Field::Minute].map(has);
        if time.contains(&true) && time.contains(&false) {
            return Err("a time needs all of {YYYY}, {MM}, {DD}, {hh} and {mm}".to_owned());
        }
        Ok(Self { tokens, slashes: text.matches('/').count() })
    }
}

fn parse_field(text: &str) -> Result<Token, String> {
    let (name, width) = text.split_once(':').map_or((text, None), |(name, it)| (name, Some(it)));
    let (field, widths) = match name {
        "recorder" => (Field::Recorder, 1..=TEXT_CHARS_MAX),
        "officer" => (Field::Officer, 1..=TEXT_CHARS_MAX),
        "recording" => (Field::Recording, 1..=TEXT_CHARS_MAX),
        "channel" => (Field::Channel, 1..=TEXT_CHARS_MAX),
        "sequence" => (Field::Sequence, 1..=NUMBER_DIGITS_MAX),
        "YYYY" => (Field::Year, 4..=4),
        "YY" => (Field::Year, 2..=2),
        "MM" => (Field::Month, 2..=2),
        "DD" => (Field::Day, 2..=2),
        "hh" => (Field::Hour, 2..=2),
        "mm" => (Field::Minute, 2..=2),
        "ss" => (Field::Second, 2..=2),
        _ => {
            return Err(format!(
                "{{{name}}} is not a field; use recorder, officer, recording, channel, sequence, \
                 YYYY, YY, MM, DD, hh, mm or ss"
            ));
        }
    };
    match width.map(str::parse) {
        None => Ok(Token::Field(field, widths)),
        Some(Ok(width)) if widths.contains(&width) => Ok(Token::Field(field, width..=width)),
        _ => Err(format!("the width of {{{name}}} must be {} to {}", widths.start(), widths.end())),
    }
}

impl Pattern {
    /// Makes a pattern in which only `*` and `?` have a meaning.
    pub(crate) fn of_wildcards(text: &str) -> Self {
        let token = |it| match it {
            '*' => Token::Wildcard(0..=usize::MAX),
            '?' => Token::Wildcard(1..=1),
            _ => Token::Literal(it),
        };
        Self { tokens: text.chars().map(token).collect(), slashes: text.matches('/').count() }
    }

    pub(crate) fn matches(&self, path: &str) -> bool {
        self.fields(path).is_some()
    }

    /// Compares the last names of a path, without regard to case.
    pub(crate) fn fields<'a>(&self, path: &'a str) -> Option<Fields<'a>> {
        let start = path.rmatch_indices('/').nth(self.slashes).map_or(0, |(at, _)| at + 1);
        let mut fields = Fields { folder: &path[..start], ..Fields::default() };
        compare(&self.tokens, &path[start..], &mut fields, &mut 0).then_some(fields)
    }
}

fn compare<'a>(tokens: &[Token], text: &'a str, fields: &mut Fields<'a>, steps: &mut u32) -> bool {
    *steps += 1;
    let Some((token, rest)) = tokens.split_first() else { return text.is_empty() };
    let (field, widths) = match token {
        Token::Literal(wanted) => {
            let after = text.strip_prefix(|it: char| it.eq_ignore_ascii_case(wanted));
            return after.is_some_and(|it| compare(rest, it, fields, steps));
        }
        Token::Wildcard(widths) => (None, widths),
        Token::Field(field, widths) => (Some(*field), widths),
    };
    let accepts = |it: &char| match field {
        None => *it != '/',
        Some(Field::Recorder | Field::Officer | Field::Recording | Field::Channel) => {
            it.is_alphanumeric() || *it == '-'
        }
        Some(_) => it.is_ascii_digit(),
    };
    let longest = text.chars().take(*widths.end()).take_while(accepts);
    let (width, mut end) =
        longest.fold((0, 0), |(width, end), it| (width + 1, end + it.len_utf8()));
    for _ in *widths.start()..=width {
        if *steps < STEPS_MAX && compare(rest, &text[end..], fields, steps) {
            if let Some(field) = field {
                fields.values[field as usize] = Some(&text[..end]);
            }
            return true;
        }
        end = text.floor_char_boundary(end.saturating_sub(1));
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pattern_matches_whole_names_at_the_end_of_a_path() {
        for (pattern, path, matches) in [
            ("*.mp4", "/dock/执法/视频.MP4", true),
            ("*.mp4", "a.mp4.part", false),
            ("LOG/*", "/dock/log/a", true),
            ("LOG/*", "/dock/catalog/a", false),
            ("LOG/*", "/dock/log/a/b", false),
            ("{officer}?{sequence:2}", "赵敏号07", true),
            ("{sequence:2}", "007", false),
            ("*a*a*a*a*a*a*a*b", &"a".repeat(255), false),
        ] {
            let parsed = Pattern::try_from(pattern.to_owned()).expect("valid");
            assert_eq!(parsed.matches(path), matches, "{pattern} {path}");
        }
    }
}
