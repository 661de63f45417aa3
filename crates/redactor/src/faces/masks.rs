//! Turns tracks into masks with few key frames.

use std::ops::RangeInclusive;

use custos_core::redaction::{KEY_FRAMES_MAX, KeyFrame, Mask, MaskKind, MaskReason, PictureSize};

use super::{
    area::Area,
    detection::{Detection, Subject},
    reel::{Cut, Findings},
    too_many,
    track::{Sighting, Track, expect},
};
use crate::Result;

/// A mask is at least this share of the face's size larger than the face, on each side.
const MARGIN: f32 = 0.17;
/// The models take a small face for even smaller, so the margin also has these pixels.
const MARGIN_PIXELS: f32 = 2.0;
/// A further share for a face that is faint, partly hidden or missing.
const UNSURE_MARGIN: f32 = 0.15;
/// A missing face can be wherever it was in so many sightings before and after.
const GAP_SIGHTINGS: usize = 4;
/// How far a face may stray from the line between two key frames. The margin grows by as much. The
/// later values are for footage that would have too many key frames.
const TOLERANCES: [f32; 4] = [0.13, 0.25, 0.5, 1.0];
/// Leaves room for the key frames that people set.
const MOMENTS_MAX: usize = KEY_FRAMES_MAX * 4 / 5;
/// Bounds the work for one key frame.
const POINTS_PER_LINE_MAX: usize = 1000;
/// A mask starts this much earlier than its face, and ends as much later.
const LEAD_MS: u64 = 250;
/// The same at an edge of the picture, where a part of a face can show for long.
const EDGE_LEAD_MS: u64 = 800;
/// A face that is missing or shown unchanged for longer gets a key frame for that.
const PAUSE_MS: u64 = 110;
const DOUBT_INTERVAL_MS: u64 = 3000;
const DOUBTS_PER_TRACK_MAX: usize = 50;

/// Where a face is at a time.
#[derive(Clone, Copy)]
struct Point {
    at_ms: u64,
    area: Area,
    /// That of the face. The area is larger if the face can be anywhere in it.
    size: f32,
}

/// Returns the masks of the faces, and then those of the persons if all of them fit too.
pub(super) fn of_findings(
    findings: &Findings,
    size: PictureSize,
    span: &RangeInclusive<u64>,
) -> Result<Vec<Mask>> {
    let mask = |Track { sightings, .. }: &Track, number: usize, tolerance: f32| {
        let path = path(sightings, size, &scene(sightings, &findings.cuts, span));
        let subject = sightings[0].found.subject;
        let (id, kind) = match subject {
            Subject::Face => (format!("face-{number}"), MaskKind::Face),
            Subject::Person => (format!("person-{number}"), MaskKind::Area),
        };
        let key = |it: Point| {
            key_frame(it.at_ms, it.area.padded((MARGIN + tolerance) * it.size + MARGIN_PIXELS))
        };
        Mask {
            start_ms: path[0].at_ms,
            end_ms: path.last().map(|it| it.at_ms).filter(|it| it < span.end()),
            picture: Some(size),
            key_frames: corners(&path, tolerance).into_iter().map(key).collect(),
            doubtful_ms: doubts(sightings),
            off: subject == Subject::Person,
            ..Mask::new(id, kind, MaskReason::Privacy)
        }
    };
    let moments = |masks: &[Mask]| -> usize {
        masks.iter().map(|it| it.key_frames.len() + it.doubtful_ms.len()).sum()
    };
    let fitting = |tracks: &[Track], room: usize| {
        let all = |tolerance| {
            Vec::from_iter(tracks.iter().zip(1..).map(|it| mask(it.0, it.1, tolerance)))
        };
        TOLERANCES.into_iter().map(all).find(|it| moments(it) <= room)
    };
    let mut masks = fitting(&findings.faces, MOMENTS_MAX).ok_or_else(too_many)?;
    masks.extend(fitting(&findings.persons, MOMENTS_MAX - moments(&masks)).unwrap_or_default());
    Ok(masks)
}

/// Returns the part of the span between the cuts around a track.
fn scene(sightings: &[Sighting], cuts: &[Cut], span: &RangeInclusive<u64>) -> RangeInclusive<u64> {
    let (earlier, later) = cuts.split_at(cuts.partition_point(|it| it[1] <= sightings[0].at_ms()));
    let start = earlier.last().map_or(*span.start(), |[before, _]| before + 1);
    start..=later.first().map_or(*span.end(), |[_, after]| after - 1)
}

/// Returns the places of a face, also before, between and after its sightings.
fn path(sightings: &[Sighting], size: PictureSize, span: &RangeInclusive<u64>) -> Vec<Point> {
    let (first, last) = (&sightings[0], &sightings[sightings.len() - 1]);
    let lead = |it: &Sighting| {
        let [left, top, right, bottom] = it.found.area.grown(MARGIN).edges();
        let is_inside =
            left.min(top) > 0.0 && right < size.width as f32 && bottom < size.height as f32;
        if is_inside { LEAD_MS } else { EDGE_LEAD_MS }
    };
    let start = first.at_ms().saturating_sub(lead(first)).max(*span.start());
    let end = (last.shown_ms[1] + lead(last)).min(*span.end());
    let mut path = Vec::<Point>::new();
    let mut add = |at_ms, area, found: &Detection| {
        if path.last().is_none_or(|it| it.at_ms < at_ms) {
            path.push(Point { at_ms, area, size: found.unit() });
        }
    };
    // An unseen face can have stood still, or have moved on.
    if start < first.at_ms() {
        add(start, first.found.area.union(expect(sightings.iter(), start)), &first.found);
    }
    let widened = |it: &Detection| it.area.padded(UNSURE_MARGIN * it.unit());
    for (number, sighting) in sightings.iter().enumerate() {
        let Sighting { shown_ms: [from, to], found, is_contested, .. } = sighting;
        let area = if *is_contested || sighting.is_faint() { widened(found) } else { found.area };
        add(*from, area, found);
        if to - from > PAUSE_MS {
            add(*to, area, found);
        }
        if let Some(next) = sightings.get(number + 1).filter(|it| it.at_ms() > to + PAUSE_MS) {
            let after = sightings[number + 1..].iter().take(GAP_SIGHTINGS);
            let around = sightings[..=number].iter().rev().take(GAP_SIGHTINGS).chain(after);
            let anywhere = around.map(|it| widened(&it.found)).fold(area, Area::union);
            add(to + PAUSE_MS / 4, anywhere, found);
            add(next.at_ms() - PAUSE_MS / 4, anywhere, &next.found);
        }
    }
    add(end, last.found.area.union(expect(sightings.iter().rev(), end)), &last.found);
    path
}

/// Returns few points between which straight lines stay near the path (Douglas and Peucker).
fn corners(path: &[Point], tolerance: f32) -> Vec<Point> {
    let (mut kept, mut from) = (vec![path[0]], 0);
    let mut ends = Vec::from_iter((1..path.len()).rev().step_by(POINTS_PER_LINE_MAX));
    while let Some(&to) = ends.last() {
        let errors = (from + 1..to).map(|at| (deviation(path[from], path[at], path[to]), at));
        match errors.max_by(|a, b| a.0.total_cmp(&b.0)) {
            Some((error, worst)) if error > tolerance => ends.push(worst),
            _ => {
                kept.push(path[to]);
                from = to;
                ends.pop();
            }
        }
    }
    kept
}

/// Returns how far an edge of `point` is from the line, as a share of its size.
fn deviation(from: Point, point: Point, to: Point) -> f32 {
    let share = (point.at_ms - from.at_ms) as f32 / (to.at_ms - from.at_ms) as f32;
    let [from, edges, to] = [from, point, to].map(|it| it.area.edges());
    let errors = (0..4).map(|it| (from[it] + (to[it] - from[it]) * share - edges[it]).abs());
    errors.fold(0.0, f32::max) / point.size
}

fn key_frame(at_ms: u64, area: Area) -> KeyFrame {
    let [x, y, right, bottom] = area.edges().map(|it| it.round().clamp(-32e3, 32e3) as i32);
    KeyFrame { at_ms, x, y, width: right.abs_diff(x), height: bottom.abs_diff(y) }
}

/// Returns where the face is lost, becomes faint, or meets another one.
fn doubts(sightings: &[Sighting]) -> Vec<u64> {
    let mut moments = Vec::from_iter(sightings.array_windows().filter_map(|[before, next]| {
        let is_doubtful = next.at_ms() > before.shown_ms[1] + PAUSE_MS
            || next.is_faint() && !before.is_faint()
            || next.is_contested != before.is_contested;
        is_doubtful.then_some(before.shown_ms[1] + 1)
    }));
    moments.dedup_by(|next, kept| *next < *kept + DOUBT_INTERVAL_MS);
    let step = moments.len().div_ceil(DOUBTS_PER_TRACK_MAX).max(1);
    moments.into_iter().step_by(step).collect()
}
