//! Pairs the frames of a copy with those of its original, and compares each pair.

use std::time::Duration;

use custos_core::redaction::Rectangle;
use custos_decoder::{Recording, STILL_MAX};

use super::{
    Comparison, DifferenceKind,
    blocks::{changed, distance, shows_through},
    declared,
};
use crate::{
    Result, Work,
    footage::{Footage, Shot},
    label::Layout,
    picture::{Colours, Picture},
};

const TIME_TOLERANCE: Duration = Duration::from_millis(3);
const ASPECT_TOLERANCE: f64 = 0.01;
/// Two frames are swapped if the other order leaves less than this share of their distances.
const SWAPPED_SHARE: f64 = 0.9;
/// An encoder repeats what has hardly changed, so a repeated frame needs a clearer sign.
const REPEATED_SHARE: f64 = 0.5;
/// Distances that say nothing about a swap, and about a repetition.
const SWAPPED_DISTANCE_MIN: f64 = 0.1;
const REPEATED_DISTANCE_MIN: f64 = 6.0;
/// Text leaves at least a quarter of its strip this close to black.
const DARK_LEVELS: u8 = 16;

/// A masked frame of the original, and the frame of the copy at its time.
struct Pair {
    time: Duration,
    expected: Picture,
    found: Picture,
    distance: f64,
}

/// Returns the time of the last frame that the copy should have.
pub(super) fn compare(work: Work, copy: &Recording, result: &mut Comparison) -> Result<Duration> {
    let mut original = Footage::open(work.original, work.span(), work.control)?;
    let mut copy = Footage::open(copy, Duration::ZERO..Duration::MAX, work.control)?;
    if !has_shape(&original, &copy, work.plan.label.as_deref()) {
        result.note(DifferenceKind::Size, Duration::ZERO, None);
        return Ok(Duration::MAX);
    }
    let (mut next, mut time, mut before, mut label) = (copy.read()?, Duration::ZERO, None, None);
    while let Some(mut shot) = original.read()? {
        time = shot.time;
        while let Some(added) = next.take_if(|it| it.time + TIME_TOLERANCE < time) {
            check_repetition(&added, before.as_ref(), result);
            next = copy.read()?;
        }
        let Some(found) = next.take_if(|it| it.time <= time + TIME_TOLERANCE) else {
            result.note(DifferenceKind::MissingFrames, time, None);
            continue;
        };
        for area in declared::uncovered(work.plan, &found, original.shape.size()) {
            result.note(DifferenceKind::MissingMask, time, Some(area));
        }
        let masks = shot.hide(&work.plan.masks);
        let (expected, found) = (shot.picture.extended(None), found.picture);
        let pair = Pair { time, distance: distance(&expected, &found), expected, found };
        pair.check_blocks(&masks, result);
        if work.plan.label.is_some() {
            pair.check_strip(label.get_or_insert_with(|| without_colour(&pair.found)), result);
        }
        if let Some(before) = &before {
            pair.check_order(before, result);
        }
        (next, before) = (copy.read()?, Some(pair));
        result.frames += 1;
        work.advance(time);
    }
    while let Some(added) = next {
        check_repetition(&added, before.as_ref(), result);
        next = copy.read()?;
    }
    Ok(time)
}

/// A copy repeats a frame that stands for long, and has no other frame of its own.
fn check_repetition(added: &Shot, before: Option<&Pair>, result: &mut Comparison) {
    let is_repeated = before.is_some_and(|Pair { time, expected, found, .. }| {
        added.time + TIME_TOLERANCE >= *time + STILL_MAX
            && changed(expected, &added.picture, 0..expected.height).is_empty()
            && changed(found, &added.picture, expected.height..found.height).is_empty()
    });
    if !is_repeated {
        result.note(DifferenceKind::AddedFrames, added.time, None);
    }
}

fn has_shape(original: &Footage, copy: &Footage, label: Option<&str>) -> bool {
    let [width, height] = original.shape.padded_size();
    let strip = label.map_or(0, |it| Layout::new(it, &original.shape).height);
    let [ours, theirs] = [original, copy].map(|it| it.format().map_or(1.0, |it| it.pixel_aspect));
    [copy.shape.width, copy.shape.height] == [width, height + strip]
        && copy.shape.colours == original.shape.colours
        && (ours / theirs - 1.0).abs() < ASPECT_TOLERANCE
}

fn without_colour(picture: &Picture) -> Picture {
    let (mut grey, pixels) = (picture.clone(), picture.width * picture.height);
    match picture.colours {
        Colours::Yuv => grey.bytes[pixels..].fill(picture.planes()[1].black),
        Colours::Rgb => (1..3).for_each(|it| grey.bytes.copy_within(..pixels, it * pixels)),
    }
    grey
}

impl Pair {
    fn check_blocks(&self, masks: &[Rectangle], result: &mut Comparison) {
        for block in changed(&self.expected, &self.found, 0..self.expected.height) {
            let kind = match masks.iter().any(|it| shows_through(&self.found, block, *it)) {
                true => DifferenceKind::MissingMask,
                false => DifferenceKind::Picture,
            };
            result.note(kind, self.time, Some(block));
        }
    }

    /// Without the font, the words cannot be checked. A person can read them.
    fn check_strip(&self, first: &Picture, result: &mut Comparison) {
        let (rows, plane) = (self.expected.height..self.found.height, self.found.planes()[0]);
        let samples = rows.clone().flat_map(|y| self.found.row(plane, y));
        let dark = samples.filter(|it| **it < plane.black + DARK_LEVELS).count();
        if 4 * dark < rows.len() * plane.width || !changed(first, &self.found, rows).is_empty() {
            result.note(DifferenceKind::Label, self.time, None);
        }
    }

    /// Neighbours can be so alike that no block differs. Each must still be closest to its own original.
    fn check_order(&self, before: &Self, result: &mut Comparison) {
        let early = distance(&self.expected, &before.found);
        let late = distance(&before.expected, &self.found);
        let are_swapped =
            early + late < SWAPPED_SHARE * (self.distance + before.distance) - SWAPPED_DISTANCE_MIN;
        for (pair, other) in [(before, early), (self, late)] {
            if are_swapped || other < REPEATED_SHARE * (pair.distance - REPEATED_DISTANCE_MIN) {
                result.note(DifferenceKind::FrameOrder, pair.time, None);
            }
        }
    }
}
