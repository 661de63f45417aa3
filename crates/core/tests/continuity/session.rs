//! Generates complete recordings.

use custos_core::{
    EvidenceId, Timestamp,
    continuity::{Finding, FindingKind, Limits, PAUSE_MS_MAX, Report, Segment},
};
use proptest::prelude::*;

pub(crate) const NEVER_LATE: Limits =
    Limits { late_after_hours: u32::MAX, clock_tolerance_seconds: 60 };
pub(crate) const USUAL: Limits = Limits { late_after_hours: 24, clock_tolerance_seconds: 60 };

/// Time between the openings of two uploads.
pub(crate) const UPLOAD_STEP_MS: i64 = 2_000;
/// Time between opening and sealing an upload.
pub(crate) const UPLOAD_MS: i64 = 5_000;

/// A segment, relative to the previous one.
#[derive(Debug, Clone)]
pub(crate) struct Step {
    pub(crate) pause_ms: i64,
    pub(crate) length_ms: i64,
    pub(crate) number_step: u64,
    pub(crate) device_ahead_ms: Option<i64>,
    /// Offset of the station's clock from the cluster's.
    pub(crate) station_ahead_ms: Option<i64>,
    pub(crate) id: [u8; 4],
}

#[derive(Debug, Clone)]
pub(crate) struct Session {
    pub(crate) start_ms: i64,
    pub(crate) number_before: u64,
    pub(crate) steps: Vec<Step>,
    pub(crate) notice_at: usize,
    pub(crate) upload_after_ms: i64,
}

fn step() -> impl Strategy<Value = Step> {
    let tolerance = -60_000..=60_000_i64;
    (
        0..=PAUSE_MS_MAX,
        2_000..600_000_i64,
        proptest::option::of(tolerance.clone()),
        proptest::option::of(tolerance),
        any::<[u8; 4]>(),
    )
        .prop_map(|(pause_ms, length_ms, device_ahead_ms, station_ahead_ms, id)| Step {
            pause_ms,
            length_ms,
            number_step: 1,
            device_ahead_ms,
            station_ahead_ms,
            id,
        })
}

prop_compose! {
    /// A session without faults.
    pub(crate) fn whole(segments: std::ops::Range<usize>)(
        start_ms in -4_000_000_000_000..4_000_000_000_000_i64,
        number_before in prop_oneof![Just(0), 0..u64::MAX / 2],
        steps in proptest::collection::vec(step(), segments),
        notice_at in any::<proptest::sample::Index>(),
        upload_after_ms in 0..3_600_000_i64,
    ) -> Session {
        let notice_at = notice_at.index(steps.len());
        Session { start_ms, number_before, steps, notice_at, upload_after_ms }
    }
}

impl Session {
    pub(crate) fn segments(&self) -> Vec<Segment> {
        let mut captures = Vec::new();
        let (mut now, mut number) = (self.start_ms, self.number_before);
        for step in &self.steps {
            let from = now + step.pause_ms;
            now = from + step.length_ms;
            number += step.number_step;
            captures.push((from, now, number));
        }
        let latest = captures.iter().map(|(_, until, _)| *until).max().unwrap_or(0);
        let mut opened = latest + self.upload_after_ms;
        let mut segments = Vec::new();
        for (position, ((from, until, number), step)) in
            captures.iter().zip(&self.steps).enumerate()
        {
            let mut id = [0; 16];
            id[..4].copy_from_slice(&step.id);
            id[8..].copy_from_slice(&(position as u64).to_be_bytes());
            segments.push(Segment {
                evidence: EvidenceId::from_bytes(id),
                sequence: Some(*number),
                captured_at: Some(Timestamp::from_millis(*from)),
                captured_until: Some(Timestamp::from_millis(*until)),
                opened_at: Timestamp::from_millis(opened),
                sealed_at: Timestamp::from_millis(opened + UPLOAD_MS),
                station_at: step.station_ahead_ms.map(|ms| Timestamp::from_millis(opened + ms)),
                device_ahead_ms: step.device_ahead_ms,
                notice_at_ms: (position == self.notice_at).then_some(3_000),
            });
            opened += UPLOAD_STEP_MS;
        }
        segments
    }
}

/// A finding without its text.
pub(crate) fn finding(kind: FindingKind, at: &Segment) -> Finding {
    Finding::new(kind, at.evidence, "")
}

pub(crate) fn compared(
    kind: FindingKind,
    at: &Segment,
    previous: &Segment,
    duration_ms: impl Into<Option<i64>>,
) -> Finding {
    let previous = Some(previous.evidence);
    Finding { previous, duration_ms: duration_ms.into(), ..finding(kind, at) }
}

/// Removes the texts and sorts the findings by their fields.
pub(crate) fn sorted(findings: impl IntoIterator<Item = Finding>) -> Vec<Finding> {
    let mut findings: Vec<Finding> =
        findings.into_iter().map(|finding| Finding { text: String::new(), ..finding }).collect();
    findings.sort();
    findings
}

/// Checks that findings are sorted by time, number and ID, and that each has a text of one line.
pub(crate) fn assert_in_order(report: &Report, segments: &[Segment]) {
    let position = |finding: &Finding| {
        let mut at = segments.iter().filter(|it| it.evidence == finding.evidence);
        let at = at.next().expect("findings refer to given segments");
        (at.captured_at.unwrap_or(at.opened_at), at.sequence, at.evidence)
    };
    assert!(report.findings.is_sorted_by_key(position), "{:#?}", report.findings);
    for finding in &report.findings {
        let text = &finding.text;
        assert!(!text.is_empty() && !text.contains(char::is_control), "{text:?}");
    }
}
