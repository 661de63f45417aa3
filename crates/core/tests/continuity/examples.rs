//! Examples of single faults with their texts, and the limits from which on they are reported.

use custos_core::{
    EvidenceId, Timestamp,
    continuity::{Segment, check},
};

use crate::session::USUAL;

/// Each segment is uploaded 10 s after the previous number.
fn segment(number: u64, from_s: i64, until_s: i64) -> Segment {
    let opened_at = Timestamp::from_millis(3_600_000 + i64::try_from(number).unwrap() * 10_000);
    Segment {
        evidence: EvidenceId::from_bytes([u8::try_from(number).unwrap(); 16]),
        sequence: Some(number),
        captured_at: Some(Timestamp::from_millis(from_s * 1_000)),
        captured_until: Some(Timestamp::from_millis(until_s * 1_000)),
        opened_at,
        sealed_at: opened_at,
        station_at: Some(opened_at),
        device_ahead_ms: Some(0),
        notice_at_ms: Some(0),
    }
}

#[track_caller]
fn check_texts(segments: &[Segment], expected: &[&str]) {
    let report = check(segments, USUAL);
    let lines: Vec<String> =
        report.findings.iter().map(|it| format!("{}: {}", it.kind, it.text)).collect();
    assert_eq!(lines, expected);
}

#[test]
fn r5_a_hole_of_more_than_a_second_is_a_gap() {
    let mut next = segment(2, 11, 20);
    check_texts(&[segment(1, 0, 10), next.clone()], &[]);
    next.captured_at = Some(Timestamp::from_millis(11_001));
    check_texts(
        &[segment(1, 0, 10), next],
        &["gap: nothing was recorded for 1.001 s between number 1 and 2"],
    );
}

#[test]
fn r5_an_overlap_of_up_to_a_second_is_ignored() {
    check_texts(&[segment(1, 0, 10), segment(2, 9, 20)], &[]);
    check_texts(
        &[segment(1, 0, 10), segment(2, 8, 20)],
        &["overlap: starts 2.000 s before number 1 ended"],
    );
}

#[test]
fn r5_a_clock_that_was_set_back_is_a_clock_jump() {
    check_texts(
        &[segment(1, 100, 110), segment(2, 40, 50), segment(3, 50, 60)],
        &["clock-jump: starts 1 min 10.000 s before number 1 ended, and before it started: the \
           clock was set back"],
    );
}

#[test]
fn r5_consecutive_missing_numbers_are_one_finding() {
    check_texts(
        &[segment(1, 0, 10), segment(5, 40, 50), segment(7, 50, 60)],
        &[
            "missing-number: numbers 2 to 4 are missing, with a gap of 30.000 s",
            "missing-number: number 6 is missing",
        ],
    );
}

#[test]
fn r5_segments_with_the_same_number_count_as_one_interval() {
    let mut again = segment(2, 20, 30);
    again.evidence = EvidenceId::from_bytes([99; 16]);
    check_texts(
        &[segment(1, 0, 10), segment(2, 10, 20), again, segment(3, 30, 40)],
        &["repeated-number: has the same number 2 as the previous segment"],
    );
}

#[test]
fn r5_an_unnumbered_segment_can_overlap_a_numbered_one() {
    let mut inserted = segment(9, 12, 18);
    inserted.sequence = None;
    check_texts(
        &[segment(1, 0, 10), segment(2, 10, 20), inserted],
        &[
            "overlap: starts 8.000 s before an earlier segment ended",
            "no-number: has no number among the segments of its recording",
        ],
    );
}

#[test]
fn r5_a_segment_without_an_end_is_compared_by_its_start() {
    let mut open = segment(1, 100, 110);
    open.captured_until = None;
    check_texts(
        &[open, segment(2, 40, 50)],
        &[
            "clock-jump: starts 1 min 00.000 s before number 1 started, and before it started: \
             the clock was set back",
            "no-capture-time: the end of the capture is missing",
        ],
    );
}

#[test]
fn r5_uploads_within_a_second_are_in_order() {
    let (mut first, second, third) = (segment(1, 0, 10), segment(2, 10, 20), segment(3, 20, 30));
    first.opened_at = Timestamp::from_millis(second.opened_at.as_millis() + 1_000);
    first.station_at = None;
    check_texts(&[first.clone(), second.clone(), third.clone()], &[]);
    first.opened_at = Timestamp::from_millis(second.opened_at.as_millis() + 1_001);
    check_texts(&[first, second, third], &["out-of-order: was uploaded 1.001 s after number 2"]);
}

#[test]
fn r5_only_the_segment_that_was_uploaded_too_early_is_out_of_order() {
    let mut last = segment(4, 30, 40);
    last.opened_at = Timestamp::from_millis(3_600_000);
    last.station_at = None;
    check_texts(
        &[segment(1, 0, 10), segment(2, 10, 20), segment(3, 20, 30), last],
        &["out-of-order: was uploaded 30.000 s before number 3"],
    );
}

#[test]
fn r3_an_upload_is_late_after_the_hours_of_the_policy() {
    let mut late = segment(1, 0, 10);
    late.station_at = None;
    late.opened_at = Timestamp::from_millis(10_000 + 86_400_000);
    late.sealed_at = late.opened_at;
    check_texts(&[late.clone()], &[]);
    late.opened_at = Timestamp::from_millis(10_001 + 86_400_000);
    check_texts(
        &[late],
        &["late-upload: was uploaded 24 h 00 min 00.001 s after its capture; the limit is 24 h"],
    );
}

#[test]
fn r3_a_clock_offset_names_both_clocks() {
    let mut ahead = segment(1, 0, 10);
    ahead.device_ahead_ms = Some(60_001);
    ahead.station_at = Some(Timestamp::from_millis(ahead.opened_at.as_millis() - 120_000));
    let mut after = segment(2, 10, 4_000);
    after.device_ahead_ms = None;
    check_texts(
        &[ahead, after],
        &[
            "clock-offset: the station's clock was 2 min 00.000 s behind the cluster's",
            "clock-offset: the device's clock was 1 min 00.001 s ahead of the station's",
            "clock-offset: capture ends 6 min 20.000 s after the file was sealed",
        ],
    );
}
