//! Conditional requests and range requests (RFC 9110, sections 13 and 14).

use std::ops::Range;

use axum::http::{
    HeaderMap, Method,
    header::{IF_MATCH, IF_NONE_MATCH, IF_RANGE, RANGE},
};

/// The response that a request needs.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Selection {
    Whole,
    Part(Range<u64>),
    NotModified,
    PreconditionFailed,
    Unsatisfiable,
}

/// Evaluates the headers of a request for a file with a strong entity tag.
pub(crate) fn select(method: &Method, headers: &HeaderMap, etag: &str, size: u64) -> Selection {
    let text = |name| headers.get(name).map(|it| it.to_str().unwrap_or_default());
    let tags = |list| str::split(list, ',').map(str::trim);
    if text(IF_MATCH).is_some_and(|list| !tags(list).any(|it| it == "*" || it == etag)) {
        return Selection::PreconditionFailed;
    }
    let is_current = |tag: &str| tag == "*" || tag.trim_start_matches("W/") == etag;
    if text(IF_NONE_MATCH).is_some_and(|list| tags(list).any(is_current)) {
        return Selection::NotModified;
    }
    let is_wanted = method == Method::GET && text(IF_RANGE).is_none_or(|it| it == etag);
    // An invalid header is ignored.
    let Some(mut ranges) = text(RANGE).filter(|_| is_wanted).and_then(|it| parse(it, size)) else {
        return Selection::Whole;
    };
    ranges.retain(|it| !it.is_empty());
    // Several ranges are coalesced, which needs no multipart body.
    let span = ranges.into_iter().reduce(|a, b| a.start.min(b.start)..a.end.max(b.end));
    span.map_or(Selection::Unsatisfiable, Selection::Part)
}

fn parse(header: &str, size: u64) -> Option<Vec<Range<u64>>> {
    let (unit, list) = header.split_once('=')?;
    let number = |digits: &str| {
        let is_number = !digits.is_empty() && digits.bytes().all(|it| it.is_ascii_digit());
        is_number.then(|| digits.parse().unwrap_or(u64::MAX))
    };
    let range = |text: &str| match text.trim().split_once('-')? {
        ("", length) => Some(size.saturating_sub(number(length)?)..size),
        (first, "") => Some(number(first)?..size),
        (first, last) => {
            let (first, last) = (number(first)?, number(last)?);
            (first <= last).then(|| first..last.saturating_add(1).min(size))
        }
    };
    list.split(',').map(range).collect::<Option<_>>().filter(|_| unit.eq_ignore_ascii_case("bytes"))
}

#[cfg(test)]
mod tests {
    use super::{Selection::*, *};

    #[test]
    fn requests_are_evaluated_as_rfc_9110_says() {
        for (lines, expected) in [
            ("", Whole),
            ("range: bytes=0-0", Part(0..1)),
            ("range: bytes=90-", Part(90..100)),
            ("range: bytes=90-99999999999999999999999", Part(90..100)),
            ("range: bytes=-10", Part(90..100)),
            ("range: bytes=-200", Part(0..100)),
            ("range: Bytes=20-29, 200-, 0-9", Part(0..30)),
            ("range: bytes=100-", Unsatisfiable),
            ("range: bytes=99999999999999999999999-", Unsatisfiable),
            ("range: bytes=-0", Unsatisfiable),
            ("range: bytes=9-5", Whole),
            ("range: bytes=+1-5", Whole),
            ("range: bytes=-", Whole),
            ("range: frames=0-5", Whole),
            ("range: bytes=5-\nif-range: \"a\"", Part(5..100)),
            ("range: bytes=5-\nif-range: W/\"a\"", Whole),
            ("range: bytes=5-\nif-none-match: \"b\", W/\"a\"", NotModified),
            ("if-none-match: \"b\"", Whole),
            ("if-match: \"b\", \"a\"", Whole),
            ("if-match: W/\"a\"", PreconditionFailed),
        ] {
            let header = |line: &str| {
                let (name, value) = line.split_once(": ").expect("a header");
                (name.parse().expect("a name"), value.parse().expect("a value"))
            };
            let headers = lines.lines().map(header).collect();
            assert_eq!(select(&Method::GET, &headers, "\"a\"", 100), expected, "{lines}");
        }
    }
}
