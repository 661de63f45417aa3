//! Checks of a copy that use neither the decoded original nor the code that applies masks. They read
//! the plan on their own, so that they notice a mistake which the rendering has made.

use std::{ops::Range, time::Duration};

use custos_core::redaction::{KeyFrame, Mask, MaskKind, PictureSize, Plan, Rectangle};
use custos_decoder::{Irregularity, Recording, STILL_MAX};

use crate::{Result, Work, footage::Shot};

/// A part can end within a frame, and an original with damaged packets.
const LENGTH_TOLERANCE: Duration = Duration::from_secs(1);
/// By how many of 255 levels a mask may be off from black on average.
const LEVELS_MAX: usize = 12;

/// Whether the copy is a file that all players read alike, and lasts as long as the packets of the
/// original say.
pub(super) fn keeps_timeline(work: Work, copy: &Recording) -> Result<bool> {
    use Irregularity::{ClockJump, LateStart, SizeChange, UnevenSound};
    let (ours, theirs) = (work.original.examine(work.control)?, copy.examine(work.control)?);
    let unsteady = [ClockJump, LateStart, SizeChange, UnevenSound];
    if unsteady.iter().any(|it| theirs.irregularities.contains(it)) {
        return Ok(false);
    }
    let Some((whole, found)) = ours.duration.zip(theirs.duration) else { return Ok(true) };
    let (span, probe) = (work.span(), work.original.probe());
    let expected = whole.min(span.end).saturating_sub(span.start);
    // The last frame of a copy has the average length, whatever its own is. Where the original has
    // nothing but one standing frame, the copy can therefore end early.
    let interval = probe.video.as_ref().map_or(Duration::ZERO, |it| it.interval());
    let is_dense = ours.irregularities.is_empty() && !probe.sounds.is_empty();
    Ok(found <= expected + interval + LENGTH_TOLERANCE
        && (!is_dense || expected <= found + interval.max(STILL_MAX)))
}

/// Whether the plan mutes all of a span of the copy.
pub(super) fn is_muted(plan: &Plan, span: Range<Duration>) -> bool {
    let [from, to] = [span.start, span.end].map(|it| plan.start_ms + it.as_millis() as u64);
    active(plan, from, to).any(|it| it.kind == MaskKind::Mute)
}

/// Returns the masks that are not black in a frame of the copy. `size` is that of the original.
pub(super) fn uncovered(plan: &Plan, frame: &Shot, size: PictureSize) -> Vec<Rectangle> {
    // The time of a frame is rounded, so a mask counts if it is on just before and just after it.
    let at = plan.start_ms + frame.time.as_millis() as u64;
    let masks = active(plan, at.saturating_sub(1).max(plan.start_ms), at + 2);
    let common = |mask| {
        let (a, b) = (place(mask, at.saturating_sub(1), size)?, place(mask, at + 2, size)?);
        let (left, top) = (a.left.max(b.left), a.top.max(b.top));
        let (right, bottom) = (a.right.min(b.right).max(left), a.bottom.min(b.bottom));
        Some(Rectangle { left, top, right, bottom })
    };
    let is_visible = |area: &Rectangle| {
        frame.picture.planes().into_iter().any(|plane| {
            let samples = |from: u32, to: u32| from as usize / plane.step..to as usize / plane.step;
            let (rows, columns) = (samples(area.top, area.bottom), samples(area.left, area.right));
            // The error of the encoder is bounded only for a whole block.
            let count = (rows.len() * columns.len()).max(64);
            let all = rows.flat_map(|y| &frame.picture.row(plane, y)[columns.clone()]);
            all.map(|it| usize::from(it.abs_diff(plane.black))).sum::<usize>() > LEVELS_MAX * count
        })
    };
    masks.filter_map(common).filter(is_visible).collect()
}

fn active(plan: &Plan, from_ms: u64, to_ms: u64) -> impl Iterator<Item = &Mask> {
    let lasts =
        move |it: &&Mask| it.start_ms <= from_ms && it.end_ms.is_none_or(|end| to_ms <= end);
    plan.masks.iter().filter(|it| !it.off).filter(lasts)
}

fn place(mask: &Mask, at_ms: u64, size: PictureSize) -> Option<Rectangle> {
    if mask.kind == MaskKind::Picture {
        return Some(Rectangle { left: 0, top: 0, right: size.width, bottom: size.height });
    }
    let keys = &mask.key_frames;
    let before = keys.iter().rfind(|it| it.at_ms <= at_ms).or(keys.first())?;
    let after = keys.iter().find(|it| it.at_ms > at_ms).unwrap_or(before);
    let share = (at_ms as f64 - before.at_ms as f64) / (after.at_ms - before.at_ms).max(1) as f64;
    let drawn = mask.picture.unwrap_or(size);
    let edge = |of: fn(&KeyFrame) -> i32, drawn: u32, real: u32| {
        let edge = f64::from(of(before)) + share * f64::from(of(after) - of(before));
        ((edge / f64::from(drawn) * f64::from(real)).round() as u32).min(real)
    };
    Some(Rectangle {
        left: edge(|it| it.x, drawn.width, size.width),
        top: edge(|it| it.y, drawn.height, size.height),
        right: edge(|it| it.x + it.width.cast_signed(), drawn.width, size.width),
        bottom: edge(|it| it.y + it.height.cast_signed(), drawn.height, size.height),
    })
}
