//! Checks the order and time of uploads, and the clocks.

use super::{FindingKind, Found, Limits, PAUSE_MS_MAX, Segment, between_ms, finding::Length};

/// Reports the smallest set of segments without which the uploads are in order of number.
pub(super) fn order<'a>(numbered: &[&'a Segment], found: &mut Vec<Found<'a>>) {
    let mut uploads = numbered.to_vec();
    // Segments with the same number can be uploaded in any order.
    uploads.sort_unstable_by_key(|it| (it.sequence, it.opened_at, it.evidence, *it));
    let in_order = longest_in_order(&uploads);
    let mut later = in_order.iter().copied().peekable();
    let mut lower: Option<usize> = None;
    for (index, segment) in uploads.iter().copied().enumerate() {
        if later.next_if_eq(&index).is_some() {
            lower = Some(index);
            continue;
        }
        let higher = later.peek().copied();
        let too_early = lower
            .map(|it| (uploads[it], between_ms(segment.opened_at, uploads[it].opened_at)))
            .filter(|(_, ms)| *ms > PAUSE_MS_MAX);
        let too_late = higher
            .map(|it| (uploads[it], between_ms(uploads[it].opened_at, segment.opened_at)))
            .filter(|(_, ms)| *ms > PAUSE_MS_MAX);
        let (other, ms, side) = match (too_early, too_late) {
            (Some((other, ms)), _) => (other, ms, "before"),
            (None, Some((other, ms))) => (other, ms, "after"),
            (None, None) => continue,
        };
        let number = other.sequence.unwrap_or_default();
        let text = format!("was uploaded {} {side} number {number}", Length(ms));
        let finding = Found::new(FindingKind::OutOfOrder, segment, text);
        found.push(finding.after(other).lasting(Some(ms)));
    }
}

/// Returns the indexes of the longest subsequence of uploads in order of opening. Of several, it
/// returns the one without the late uploads.
fn longest_in_order(uploads: &[&Segment]) -> Vec<usize> {
    // `ends[n]` is the last index of the subsequence of length n + 1 that ends earliest.
    let mut ends: Vec<usize> = Vec::new();
    let mut before: Vec<Option<usize>> = Vec::with_capacity(uploads.len());
    for (index, segment) in uploads.iter().enumerate() {
        let length = ends.partition_point(|end| uploads[*end].opened_at <= segment.opened_at);
        before.push(length.checked_sub(1).map(|it| ends[it]));
        match ends.get_mut(length) {
            Some(end) => *end = index,
            None => ends.push(index),
        }
    }
    let last = ends.last().copied();
    let mut run: Vec<usize> = std::iter::successors(last, |index| before[*index]).collect();
    run.reverse();
    run
}

pub(super) fn delay<'a>(segment: &'a Segment, limits: Limits, found: &mut Vec<Found<'a>>) {
    let Some(delay_ms) = segment.upload_delay_ms() else { return };
    if delay_ms > limits.late_after_ms() {
        let hours = limits.late_after_hours;
        let text =
            format!("was uploaded {} after its capture; the limit is {hours} h", Length(delay_ms));
        let finding = Found::new(FindingKind::LateUpload, segment, text);
        found.push(finding.lasting(Some(delay_ms)));
    }
}

pub(super) fn clocks<'a>(segment: &'a Segment, limits: Limits, found: &mut Vec<Found<'a>>) {
    let tolerance_ms = limits.clock_tolerance_ms();
    let mut mark = |ahead_ms: i64, text: String| {
        let finding = Found::new(FindingKind::ClockOffset, segment, text);
        found.push(finding.lasting(Some(ahead_ms)));
    };
    let differs = |ahead_ms: i64| {
        let tolerance = tolerance_ms.unsigned_abs();
        (ahead_ms.unsigned_abs() > tolerance).then(|| {
            let side = if ahead_ms > 0 { "ahead of" } else { "behind" };
            (ahead_ms, format!("{} {side}", Length(ahead_ms)))
        })
    };
    let past_seal_ms = segment.past_seal_ms();
    if let Some((ahead_ms, length)) = segment.device_ahead_ms.and_then(differs) {
        mark(ahead_ms, format!("the device's clock was {length} the station's"));
    } else if past_seal_ms > tolerance_ms {
        let length = Length(past_seal_ms);
        mark(past_seal_ms, format!("capture ends {length} after the file was sealed"));
    }
    let station_ahead_ms = segment.station_at.map(|at| between_ms(segment.opened_at, at));
    if let Some((ahead_ms, length)) = station_ahead_ms.and_then(differs) {
        mark(ahead_ms, format!("the station's clock was {length} the cluster's"));
    }
}
