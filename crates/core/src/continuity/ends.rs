//! Compares the segments of a recording with its stated first and last number.

use std::fmt;

use serde::Serialize;

use super::{Finding, FindingKind, Segment, capture::missing_numbers};
use crate::details::DescriptorDetails;

/// Whether a missing segment at each end of a recording would be found.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct Ends {
    pub start_known: bool,
    pub end_known: bool,
}

impl Ends {
    #[must_use]
    pub fn are_known(self) -> bool {
        self.start_known && self.end_known
    }
}

impl fmt::Display for Ends {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match (self.start_known, self.end_known) {
            (true, true) => "the first and the last segment are stated",
            (true, false) => "the end is unknown, because no last segment is stated",
            (false, true) => "the start is unknown, because no first segment is stated",
            (false, false) => "the ends are unknown, because no first and last segment are stated",
        })
    }
}

/// Finds missing segments at the ends of a recording.
///
/// The widest statement counts, so that a later one hides nothing. A segment beyond it disproves it.
#[must_use]
pub fn check_ends<'a>(
    segments: &[Segment],
    stated: impl Iterator<Item = &'a DescriptorDetails> + Clone,
) -> (Ends, Vec<Finding>) {
    let numbered = segments.iter().filter_map(|it| Some((it.sequence?, it.evidence)));
    let Some(((lowest, opening), (highest, closing))) = numbered.clone().min().zip(numbered.max())
    else {
        return Default::default();
    };
    let first = stated.clone().filter_map(|it| it.first_sequence).min().filter(|it| *it <= lowest);
    let last = stated.filter_map(|it| it.last_sequence).max().filter(|it| *it >= highest);
    let missing = |kind, at, side, first, last| Finding {
        first_number: Some(first),
        last_number: Some(last),
        ..Finding::new(
            kind,
            at,
            format!("{} at the {side} of the recording", missing_numbers(first, last)),
        )
    };
    let findings = [
        first
            .filter(|it| *it < lowest)
            .map(|it| missing(FindingKind::MissingStart, opening, "start", it, lowest - 1)),
        last.filter(|it| *it > highest)
            .map(|it| missing(FindingKind::MissingEnd, closing, "end", highest + 1, it)),
    ];
    let ends = Ends { start_known: first.is_some(), end_known: last.is_some() };
    (ends, findings.into_iter().flatten().collect())
}
