//! Searches for evidence and their results (rule R15).

use std::{fmt, str::FromStr};

use crate::{
    EvidenceId, EvidenceKind, EvidenceSummary, ParseError, Rejection, RejectionCode, Rule, Stage,
    Timestamp,
    continuity::{Finding, FindingKind},
    descriptor::check_text,
    limits::{DESCRIPTOR_NAME_BYTES_MAX, DESCRIPTOR_NOTE_BYTES_MAX},
    records::{CaseType, Classification},
    reference::{Reference, ReferenceKind},
    text::narrow,
};

/// Most phrases of a search.
pub const PHRASES_MAX: usize = 16;
/// Most items of [`SearchFilter::among`].
pub const AMONG_MAX: usize = 10_000;
const DAY_MINUTES: u32 = 24 * 60;

/// Selects evidence that matches all given fields. `evidence_service.proto` describes them.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct SearchFilter {
    pub text: Vec<String>,
    pub since: Option<Timestamp>,
    pub until: Option<Timestamp>,
    pub time_of_day: Option<TimeOfDay>,
    pub officer: Option<String>,
    pub recorder: Option<String>,
    pub station: Option<String>,
    pub location: Option<String>,
    pub org_unit: Option<String>,
    pub case: Option<String>,
    pub case_type: Option<CaseType>,
    pub recording: Option<String>,
    pub kind: Option<EvidenceKind>,
    pub classification: Option<Classification>,
    pub held: Option<bool>,
    pub hold: Option<String>,
    pub findings: Vec<FindingKind>,
    pub evidence: Option<EvidenceId>,
    pub among: Vec<EvidenceId>,
    pub stage: Option<Stage>,
    pub volume: Option<String>,
    pub media_type: Option<String>,
    pub consent: Option<bool>,
    pub undescribed: bool,
    pub important: bool,
    pub mine: bool,
    pub unassigned: bool,
    pub expires_before: Option<Timestamp>,
    pub expires_since: Option<Timestamp>,
    pub declassifying: bool,
    pub lenient: bool,
}

/// Separates words at the punctuation that Chinese has in place of spaces.
pub fn words(text: &str) -> impl Iterator<Item = &str> {
    let mut previous = ' ';
    // `1,200` and `Ring road, km 12` stay together.
    text.split(move |c| {
        let follows_ascii = std::mem::replace(&mut previous, c).is_ascii();
        "，、；。".contains(c) || ",;".contains(c) && !follows_ascii
    })
}

impl SearchFilter {
    /// Returns the IDs and certificate numbers that it names.
    #[must_use]
    pub fn references(&self) -> Vec<Reference> {
        [
            Reference::some(ReferenceKind::Case, &self.case),
            Reference::some(ReferenceKind::Officer, &self.officer),
            Reference::some(ReferenceKind::Recorder, &self.recorder),
            Reference::some(ReferenceKind::Station, &self.station),
            Reference::some(ReferenceKind::OrgUnit, &self.org_unit),
        ]
        .concat()
    }

    /// Returns a word that looks like the start of an evidence ID.
    #[must_use]
    pub fn incomplete_id(&self) -> Option<&str> {
        self.text.iter().map(String::as_str).find(|word| {
            let word = narrow(word.trim_end_matches(['.', '…']));
            let fits = |(at, c): (usize, char)| match at {
                8 | 13 | 18 | 23 => c == '-',
                _ => c.is_ascii_hexdigit(),
            };
            // An ID starts with the time of its upload. These digits last until the year 2074.
            (word.starts_with("01") || word.starts_with("02"))
                && (4..36).contains(&word.len())
                && word.char_indices().all(fits)
        })
    }

    /// Checks lengths, counts and ranges.
    ///
    /// # Errors
    /// A rejection of kind `Invalid` that names the field.
    pub fn check(&self) -> Result<(), Rejection> {
        let reject = |code, field: &str, reason: String| {
            Err(Rejection::new(code, Rule::R15, format!("filter.{field}"), reason))
        };
        for (field, count, max) in [
            ("filter.text", self.text.len(), PHRASES_MAX),
            ("filter.findings", self.findings.len(), FindingKind::ALL.len()),
            ("refinement.among", self.among.len(), AMONG_MAX),
        ] {
            if count > max {
                let reason = format!("has {count} items; must have at most {max}");
                return Err(Rejection::new(RejectionCode::TooManyItems, Rule::R15, field, reason));
            }
        }
        for (field, text) in
            [("refinement.volume", &self.volume), ("refinement.media_type", &self.media_type)]
        {
            let checked =
                text.iter().try_for_each(|it| check_text(field, it, DESCRIPTOR_NAME_BYTES_MAX));
            checked.map_err(|it| Rejection { rule: Rule::R15, ..it })?;
        }
        let names = [
            ("officer", &self.officer),
            ("recorder", &self.recorder),
            ("station", &self.station),
            ("location", &self.location),
            ("org_unit", &self.org_unit),
            ("case", &self.case),
            ("recording", &self.recording),
            ("hold", &self.hold),
        ];
        let names = names
            .map(|(field, it)| (field, it.as_ref().map(String::len), DESCRIPTOR_NAME_BYTES_MAX));
        let text = self.text.iter().map(String::len).reduce(|sum, len| sum + len);
        for (field, len, max) in
            names.into_iter().chain([("text", text, DESCRIPTOR_NOTE_BYTES_MAX)])
        {
            match len {
                Some(0) => return reject(RejectionCode::FieldRequired, field, "is empty".into()),
                Some(len) if len > max => {
                    let reason = format!("is {len} bytes; must be at most {max}");
                    return reject(RejectionCode::FieldTooLong, field, reason);
                }
                _ => {}
            }
        }
        if let (Some(since), Some(until)) = (self.since, self.until)
            && until <= since
        {
            return reject(
                RejectionCode::OutOfRange,
                "until",
                format!("is {until}; must be after {since}"),
            );
        }
        if self.time_of_day.is_some_and(|it| !it.is_valid()) {
            let reason = format!("needs two different minutes and an offset below {DAY_MINUTES}");
            return reject(RejectionCode::OutOfRange, "time_of_day", reason);
        }
        Ok(())
    }
}

/// A period of every day, in minutes after midnight. It can include midnight.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TimeOfDay {
    pub from_minute: u32,
    /// Exclusive.
    pub until_minute: u32,
    pub utc_offset_minutes: i32,
}

impl TimeOfDay {
    fn is_valid(self) -> bool {
        self.from_minute != self.until_minute
            && self.from_minute.max(self.until_minute).max(self.utc_offset_minutes.unsigned_abs())
                < DAY_MINUTES
    }

    /// Whether a moment of `first_ms..=last_ms` is in the period.
    #[must_use]
    pub fn overlaps(self, first_ms: i64, last_ms: i64) -> bool {
        const DAY_MS: i64 = 86_400_000;
        let utc_ms = |minute| (i64::from(minute) - i64::from(self.utc_offset_minutes)) * 60_000;
        let after_start = |ms: i64| ms.saturating_sub(utc_ms(self.from_minute)).rem_euclid(DAY_MS);
        after_start(first_ms) < after_start(utc_ms(self.until_minute))
            || last_ms.saturating_sub(first_ms) >= DAY_MS - after_start(first_ms)
    }
}

/// Position of evidence in the order of results.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct SortKey {
    pub captured_at: Timestamp,
    pub evidence: EvidenceId,
}

impl fmt::Display for SortKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}_{}", self.evidence, self.captured_at.as_millis())
    }
}

impl FromStr for SortKey {
    type Err = ParseError;

    fn from_str(text: &str) -> Result<Self, ParseError> {
        let parts = text.split_once('_').and_then(|(id, ms)| Some((id, ms.parse().ok()?)));
        let (id, ms) = parts.ok_or_else(|| ParseError::new("the position of a result", text))?;
        Ok(Self { captured_at: Timestamp::from_millis(ms), evidence: id.parse()? })
    }
}

/// Requests a page of results.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Search {
    pub filter: SearchFilter,
    pub oldest_first: bool,
    /// `next` of the previous page.
    pub after: Option<SortKey>,
    /// Page size; 0 for the default.
    pub limit: usize,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SearchResult {
    pub evidence: EvidenceSummary,
    /// The time by which results are sorted.
    pub captured_at: Timestamp,
    /// Without those that involve evidence that the reader may not read.
    pub findings: Vec<Finding>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SearchPage {
    pub results: Vec<SearchResult>,
    /// Start of the next page, if there can be one.
    pub next: Option<SortKey>,
    /// Results of all pages. `None` in a search for findings.
    pub total_size: Option<u64>,
    /// The page reflects exactly this many entries of the custody log.
    pub log_size: u64,
}
