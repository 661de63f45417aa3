//! Checks the continuity of a recording: segment numbers, capture times, upload times and clocks
//! (rules R3, R5, R8).
//!
//! [`check`] takes the segments of one recording in any order and reports each fault with the
//! affected segment. It compares the recorded times of the device, the station and the cluster, and
//! corrects none by another. [`check_ends`] finds missing segments at the start or the end, if an
//! uploader has stated their numbers.
//!
//! # Findings
//!
//! Segments are compared in order of number. Segments with the same number count as one interval,
//! from their first start to their last end. The *hole* between two neighbours is the time from the
//! end of the first to the start of the second; it is unknown if either time is missing. Holes and
//! overlaps of up to [`PAUSE_MS_MAX`] are ignored because devices need time to start a new file.
//!
//! - [gap](FindingKind::Gap): there is a hole between consecutive numbers.
//! - [overlap](FindingKind::Overlap): a segment starts before the previous one ended.
//! - [clock-jump](FindingKind::ClockJump): the device's clock was set back or ahead. It was set
//!   back if a segment starts before the previous one started. It was set ahead if there is a hole,
//!   and the capture ends after the segment was sealed, which is not so for the previous one.
//!   Smaller steps ahead look like a gap and are reported as one.
//! - [missing-number](FindingKind::MissingNumber): numbers between two neighbours are missing. A
//!   consecutive range is one finding.
//! - [repeated-number](FindingKind::RepeatedNumber): an earlier segment has the same number. Each
//!   further segment is one finding.
//! - [out-of-order](FindingKind::OutOfOrder): the uploads were not opened in order of number. The
//!   smallest set of segments that explains the order is reported. Uploads opened within
//!   [`PAUSE_MS_MAX`] of each other count as simultaneous.
//! - [late-upload](FindingKind::LateUpload): the time between the end of the capture (its start, if
//!   the end is missing) and the upload exceeds the policy's limit.
//! - [clock-offset](FindingKind::ClockOffset): two clocks differ by more than the policy's
//!   tolerance: the device's and the station's, or the station's and the cluster's when the upload
//!   was opened. If the offset of the device is unknown, a capture that ends after sealing shows
//!   it.
//! - [no-capture-time](FindingKind::NoCaptureTime): the start or end of the capture is missing, or
//!   the end is before the start.
//! - [no-number](FindingKind::NoNumber): the segment has no number. It is compared with all others
//!   for overlaps by capture time. If no segment has a number, gaps are detected by capture time
//!   too.
//! - [no-notice](FindingKind::NoNotice): no segment says when the party was notified of the
//!   recording, or the mark lies beyond the length of all segments. Reported once, at the first
//!   segment.

mod arrival;
mod capture;
mod ends;
mod finding;

use serde::Serialize;

use crate::{EvidenceId, EvidenceSummary, Timestamp, records::RecordsPolicy};

pub use ends::{Ends, check_ends};
pub use finding::{Claim, Finding, FindingKind, Length};

/// Holes and overlaps between consecutive segments up to this length are ignored.
pub const PAUSE_MS_MAX: i64 = 1_000;

/// Segments that are checked: a month of continuous recording in segments of five minutes.
pub const SEGMENTS_MAX: usize = 10_000;

/// One segment of a recording.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Segment {
    /// Number that the device assigned.
    pub sequence: Option<u64>,
    /// Start of the capture by the device's clock.
    pub captured_at: Option<Timestamp>,
    pub evidence: EvidenceId,
    /// End of the capture by the device's clock.
    pub captured_until: Option<Timestamp>,
    /// Cluster time when the upload was opened.
    pub opened_at: Timestamp,
    /// Cluster time when the evidence was sealed.
    pub sealed_at: Timestamp,
    /// The station's clock when it opened the upload.
    pub station_at: Option<Timestamp>,
    /// Offset of the device's clock from the station's; positive if the device was ahead.
    pub device_ahead_ms: Option<i64>,
    /// When the party was notified, relative to the start of the capture.
    pub notice_at_ms: Option<u64>,
}

/// Uses the sealed descriptor, so that a correction cannot hide a fault. Missing times are those of
/// the file. Only the notice can be marked later, because few cameras can mark it.
impl From<EvidenceSummary> for Segment {
    fn from(evidence: EvidenceSummary) -> Self {
        let marked_later = evidence.current_descriptor().notice_at_ms;
        let (descriptor, media) = (evidence.descriptor, evidence.media.as_ref());
        let captured_at = descriptor.captured_at.or_else(|| media?.captured_at);
        let end_ms = || Some(captured_at?.as_millis().saturating_add_unsigned(media?.duration_ms?));
        Self {
            sequence: descriptor.sequence,
            captured_at,
            evidence: evidence.evidence_id,
            captured_until: descriptor
                .captured_until
                .or_else(|| end_ms().map(Timestamp::from_millis)),
            opened_at: evidence.opened_at,
            sealed_at: evidence.sealed_at,
            station_at: descriptor.station_at,
            device_ahead_ms: descriptor.device_ahead_ms,
            notice_at_ms: descriptor.notice_at_ms.or(marked_later),
        }
    }
}

impl Segment {
    /// End of the capture, if start and end are known and in order.
    fn end(&self) -> Option<Timestamp> {
        let from = self.captured_at?;
        self.captured_until.filter(|until| *until >= from)
    }

    /// End of the capture, or its start if the end is unknown.
    fn last_claimed(&self) -> Option<Timestamp> {
        self.end().or(self.captured_at)
    }

    /// Time from the last claimed moment of the capture to the upload.
    fn upload_delay_ms(&self) -> Option<i64> {
        self.last_claimed().map(|end| between_ms(end, self.opened_at))
    }

    /// Time from the sealing to the last claimed moment of the capture. Positive only if a clock is
    /// wrong.
    fn past_seal_ms(&self) -> i64 {
        self.last_claimed().map_or(0, |end| between_ms(self.sealed_at, end))
    }
}

/// Limits from the policy (rule R3).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limits {
    /// Longest time between capture and upload.
    pub late_after_hours: u32,
    /// Largest difference between two clocks.
    pub clock_tolerance_seconds: u32,
}

impl From<&RecordsPolicy> for Limits {
    fn from(policy: &RecordsPolicy) -> Self {
        let RecordsPolicy { late_after_hours, clock_tolerance_seconds, .. } = *policy;
        Self { late_after_hours, clock_tolerance_seconds }
    }
}

impl Limits {
    fn late_after_ms(self) -> i64 {
        i64::from(self.late_after_hours) * 3_600_000
    }

    fn clock_tolerance_ms(self) -> i64 {
        i64::from(self.clock_tolerance_seconds) * 1_000
    }
}

/// Result of a continuity check.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Report {
    /// Number of checked segments.
    pub segments: u32,
    /// Earliest start of capture.
    pub captured_from: Option<Timestamp>,
    /// Latest end of capture.
    pub captured_until: Option<Timestamp>,
    /// Sorted by capture time of the segment (time of upload if it is unknown), number and ID.
    /// Empty if the recording is continuous.
    pub findings: Vec<Finding>,
}

/// Checks the segments of one recording, which can be in any order, in O(n log n) time.
#[must_use]
pub fn check(segments: &[Segment], limits: Limits) -> Report {
    let mut ordered: Vec<&Segment> = segments.iter().collect();
    ordered.sort_unstable();
    let (unnumbered, numbered) =
        ordered.split_at(ordered.partition_point(|it| it.sequence.is_none()));

    let mut found = Vec::new();
    capture::numbers(numbered, limits, &mut found);
    capture::times(&ordered, numbered.is_empty(), &mut found);
    arrival::order(numbered, &mut found);
    for segment in &ordered {
        arrival::delay(segment, limits, &mut found);
        arrival::clocks(segment, limits, &mut found);
        capture::claimed(segment, &mut found);
    }
    found.extend(unnumbered.iter().map(|it| {
        let text = "has no number among the segments of its recording";
        Found::new(FindingKind::NoNumber, it, text)
    }));
    found.extend(no_notice(&ordered));

    found.sort_unstable_by(|a, b| (sort_key(a.at), &a.finding).cmp(&(sort_key(b.at), &b.finding)));
    Report {
        segments: u32::try_from(segments.len()).unwrap_or(u32::MAX),
        captured_from: segments.iter().filter_map(|it| it.captured_at).min(),
        captured_until: segments.iter().filter_map(Segment::last_claimed).max(),
        findings: found.into_iter().map(|it| it.finding).collect(),
    }
}

fn no_notice<'a>(ordered: &[&'a Segment]) -> Option<Found<'a>> {
    let length_ms = ordered.iter().try_fold(PAUSE_MS_MAX, |sum, it| {
        Some(sum.saturating_add(between_ms(it.captured_at?, it.end()?)))
    });
    let text = match ordered.iter().filter_map(|it| it.notice_at_ms).min() {
        None => "the recording does not say when the party was notified",
        Some(at_ms) if length_ms.is_some_and(|it| at_ms > it.unsigned_abs()) => {
            "the notice to the party is marked after the end of the recording"
        }
        Some(_) => return None,
    };
    let first = ordered.iter().min_by_key(|it| sort_key(it))?;
    Some(Found::new(FindingKind::NoNotice, first, text))
}

/// Order of findings by their segment.
fn sort_key(segment: &Segment) -> (Timestamp, Option<u64>, EvidenceId) {
    (segment.captured_at.unwrap_or(segment.opened_at), segment.sequence, segment.evidence)
}

/// A finding with its segment, by which findings are sorted.
struct Found<'a> {
    at: &'a Segment,
    finding: Finding,
}

impl<'a> Found<'a> {
    fn new(kind: FindingKind, at: &'a Segment, text: impl Into<String>) -> Self {
        Self { at, finding: Finding::new(kind, at.evidence, text) }
    }

    fn after(mut self, previous: &Segment) -> Self {
        self.finding.previous = Some(previous.evidence);
        self
    }

    fn lasting(mut self, duration_ms: Option<i64>) -> Self {
        self.finding.duration_ms = duration_ms;
        self
    }

    fn of_numbers(mut self, first: u64, last: u64) -> Self {
        self.finding.first_number = Some(first);
        self.finding.last_number = Some(last);
        self
    }
}

fn between_ms(earlier: Timestamp, later: Timestamp) -> i64 {
    later.as_millis().saturating_sub(earlier.as_millis())
}
