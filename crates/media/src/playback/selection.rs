//! Chooses the frames of a clip in Matroska and MPEG-TS.
//!
//! These containers cannot hide a frame, so the covered time includes all that the clip contains.
//! Only the surroundings of both ends are listed. Everything between them belongs to the clip.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;

use super::{
    ClipError, MEDIA_RANGES_MAX, REORDER_FRAMES_MAX, SECOND, Times, closed_length, starts,
};
use crate::reader::Span;

/// Farthest that sound may be stored from the picture of its time.
const LAG_MAX: i64 = 5 * SECOND;
/// How far the listing extends around each end.
const REACH: i64 = 8 * SECOND;
/// Most byte ranges in the listing of one end.
const SPANS_MAX: usize = 100_000;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Role {
    /// The picture that players show, or the sound of a file without pictures.
    Main,
    /// A further picture.
    Picture,
    Sound,
    Other,
}

/// Whether a decoder can start with a unit.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Key {
    Yes,
    No,
    /// The file says so, but the picture is complete only some frames later.
    Refresh,
}

impl From<bool> for Key {
    fn from(is_key: bool) -> Self {
        if is_key { Self::Yes } else { Self::No }
    }
}

/// The smallest part of a track that a clip can have: a frame, or a packet of sound frames.
pub(crate) struct Unit {
    pub(crate) spans: Vec<Span>,
    pub(crate) track: u64,
    pub(crate) role: Role,
    /// [`Listing`] determines the end.
    pub(crate) shown: Times,
    pub(crate) key: Key,
    /// The offset of an element that has the unit and states its own size. A clip has all or
    /// nothing of it, except for the first one, whose size is in the generated header.
    pub(crate) group: Option<u64>,
}

impl Unit {
    pub(crate) fn offset(&self) -> u64 {
        self.spans[0].start
    }

    fn bytes(&self) -> u64 {
        self.spans.iter().map(|it| it.end - it.start).sum()
    }

    fn is_frame(&self) -> bool {
        matches!(self.role, Role::Main | Role::Picture)
    }

    pub(super) fn is_main(&self) -> bool {
        self.role == Role::Main
    }

    pub(super) fn is_grouped_with(&self, other: &Self) -> bool {
        self.group.is_some() && self.group == other.group
    }
}

/// Consecutive units of a file.
#[derive(Default)]
pub(crate) struct Listing {
    pub(crate) units: Vec<Unit>,
    /// The listing must start no later than the frame at this time.
    pub(crate) from: i64,
    pub(crate) has_file_end: bool,
    until: i64,
    later_frames: usize,
    spans: usize,
}

impl Listing {
    pub(crate) fn push(&mut self, unit: Unit) -> Result<(), ClipError> {
        self.later_frames += usize::from(unit.is_main() && unit.shown.start > self.until);
        self.units.push(unit);
        self.count_span()
    }

    /// Adds bytes to the unit with a number.
    pub(crate) fn extend(&mut self, number: usize, span: Span) -> Result<(), ClipError> {
        let spans = &mut self.units[number].spans;
        if let Some(last) = spans.last_mut().filter(|it| it.end == span.start) {
            last.end = span.end;
            return Ok(());
        }
        spans.push(span);
        self.count_span()
    }

    /// Whether no more units are needed.
    pub(crate) fn is_complete(&self) -> bool {
        self.later_frames > REORDER_FRAMES_MAX
    }

    fn count_span(&mut self) -> Result<(), ClipError> {
        self.spans += 1;
        if self.spans > SPANS_MAX { Err(ClipError::Limit) } else { Ok(()) }
    }

    /// Lets each unit last until the next one of its track. The length of the last unit, and that
    /// of sound before a silence, is estimated from the typical unit.
    fn determine_ends(&mut self) {
        let mut tracks = BTreeMap::<u64, Vec<&mut Unit>>::new();
        for unit in self.units.iter_mut().filter(|it| it.role != Role::Other) {
            tracks.entry(unit.track).or_default().push(unit);
        }
        for mut units in tracks.into_values() {
            units.sort_by_key(|it| it.shown.start);
            let step = |it: &[&mut Unit]| (it[1].shown.start - it[0].shown.start, it[0].bytes());
            let steps: Vec<_> = units.windows(2).map(step).collect();
            let mut sorted = steps.clone();
            sorted.sort_unstable();
            let (typical, bytes) = sorted.get(sorted.len() / 2).copied().unwrap_or((0, 1));
            for (number, unit) in units.into_iter().enumerate() {
                let share = (unit.bytes() as f64 / bytes as f64).min(2.0);
                let length = match steps.get(number) {
                    Some(&(step, _)) if unit.is_frame() || step <= SECOND.max(4 * typical) => step,
                    _ if unit.is_frame() => typical,
                    _ => (typical as f64 * share) as i64,
                };
                unit.shown.end = unit.shown.start + length.max(1);
            }
        }
    }

    /// A reordered frame can be stored long before its time if the picture pauses. So the place of
    /// a picture in the file is known only to lie among the times of its latest frames.
    fn check_lag(&self) -> Result<(), ClipError> {
        let mut recent = BTreeMap::<u64, VecDeque<i64>>::new();
        let (mut main, mut other) = (None, None);
        for unit in self.units.iter().filter(|it| it.role != Role::Other) {
            let count = if unit.is_frame() { REORDER_FRAMES_MAX + 1 } else { 1 };
            let times = recent.entry(unit.track).or_default();
            times.push_front(unit.shown.start);
            times.truncate(count);
            let earliest = times.iter().copied().min().filter(|_| times.len() == count);
            let reached = if unit.is_main() {
                main = earliest;
                other.take()
            } else {
                other = other.max(earliest);
                main
            };
            if reached.is_some_and(|reached| times.iter().all(|it| reached - it > LAG_MAX)) {
                return Err(ClipError::Interleaving);
            }
        }
        Ok(())
    }
}

/// The listed units in the order of the file, each with whether the clip has it.
pub(crate) struct Selection {
    pub(crate) units: Vec<(Unit, bool)>,
    pub(crate) covered: Times,
}

/// Chooses the units for the `marked` time. The clip may lack `slack` of sound at each end of it.
/// `fill` adds units to a listing until it is complete or the file ends.
pub(crate) fn select(
    marked: &Times,
    slack: i64,
    mut fill: impl FnMut(&mut Listing) -> Result<(), ClipError>,
) -> Result<Selection, ClipError> {
    let mut list = |Range { start: from, end: until }| {
        let mut listing = Listing { from, until, ..Listing::default() };
        fill(&mut listing)?;
        listing.check_lag()?;
        listing.determine_ends();
        Ok(listing)
    };
    let heard = marked.start + slack..marked.end - slack;
    let mut distance = REACH / 2;
    let (head, keys) = loop {
        let head = list(marked.start - distance - REACH..marked.start + distance + REACH)?;
        let keys = starts::find(&head, marked, &heard)?;
        let is_surrounded = |(track, key): (&u64, &usize)| {
            let earliest = if head.from <= 0 { i64::MIN } else { head.from + REACH };
            head.units.get(*key).filter(|it| it.track == *track).is_none_or(|it| {
                let latest = if it.is_main() { head.until - REACH } else { i64::MAX };
                (earliest..=latest).contains(&it.shown.start)
            })
        };
        match keys.filter(|it| it.iter().all(is_surrounded)) {
            Some(keys) => break (head, keys),
            None if head.from <= 0 && marked.start + distance >= marked.end => {
                return Err(ClipError::NoKeyFrame);
            }
            None => distance *= 4,
        }
    };
    let (mut is_file_longer, mut units, mut unlisted) = (!head.has_file_end, head.units, None);
    if is_file_longer && head.until < marked.end + REACH {
        let tail = list(marked.end - REACH..marked.end + REACH)?;
        let start = tail.units.first().ok_or(ClipError::Damaged)?.offset().max(units[0].offset());
        let earlier = units.partition_point(|it| it.offset() < start);
        unlisted = (earlier == units.len()).then_some(earlier);
        is_file_longer = !tail.has_file_end;
        units.truncate(earlier);
        units.extend(tail.units.into_iter().filter(|it| it.offset() >= start));
    }
    let kept = choose(&units, &keys, marked, &heard).ok_or(ClipError::Interleaving)?;
    let has_middle = unlisted.is_none_or(|at| kept[at - 1] && kept[at]);
    let has_end = !is_file_longer || kept.last() == Some(&false);
    let units: Vec<_> = units.into_iter().zip(kept).collect();
    let covered = hull(units.iter().filter(|it| it.1).map(|it| &it.0));
    let covered = covered.filter(|_| has_middle && has_end).ok_or(ClipError::Interleaving)?;
    let selection = Selection { units, covered };
    // Until the last picture starts, its frames divide the bytes of the others.
    let all_started = selection.key_frames().iter().map(|it| it.offset()).max();
    let early = selection.media(Vec::new()).partition_point(|it| Some(it.start) < all_started);
    match keys.len() > 1 && early > MEDIA_RANGES_MAX {
        true => Err(ClipError::SeveralPictures),
        false => Ok(selection),
    }
}

pub(super) fn is_heard(unit: &Unit, heard: &Times) -> bool {
    unit.role == Role::Sound && unit.shown.start < heard.end && heard.start < unit.shown.end
}

/// Returns the numbers of the units of the main track and of each further picture.
pub(super) fn frames_by_track(units: &[Unit]) -> BTreeMap<u64, Vec<usize>> {
    let mut tracks = BTreeMap::<_, Vec<_>>::new();
    for (number, unit) in units.iter().enumerate().filter(|it| it.1.is_frame()) {
        tracks.entry(unit.track).or_default().push(number);
    }
    tracks
}

/// Returns for each unit whether the clip has it.
fn choose(
    units: &[Unit],
    keys: &BTreeMap<u64, usize>,
    marked: &Times,
    heard: &Times,
) -> Option<Vec<bool>> {
    /// Each round adds a group.
    const ROUNDS_MAX: usize = 64;
    let mut kept: Vec<_> = units.iter().map(|it| is_heard(it, heard)).collect();
    let mut tracks = frames_by_track(units);
    for (track, frames) in &mut tracks {
        frames.retain(|it| Some(it) >= keys.get(track));
        frames.iter().for_each(|it| kept[*it] = units[*it].shown.start < marked.end);
    }
    let first = &units[kept.iter().position(|it| *it)?];
    let is_rigid = |unit: &Unit| unit.group.is_some() && !unit.is_grouped_with(first);

    // The picture continues as long as the sound, unless that takes a further group.
    let sound_end = hull(units.iter().filter(|it| is_heard(it, heard))).map(|it| it.end);
    for &number in tracks.values().flatten() {
        let (unit, time) = (&units[number], units[number].shown.start);
        kept[number] |= Some(time) < sound_end && !is_rigid(unit);
    }
    (0..ROUNDS_MAX).find(|_| {
        let before = kept.clone();
        for frames in tracks.values() {
            let times: Vec<_> = frames.iter().map(|it| units[*it].shown.start).collect();
            let needed = frames.iter().rposition(|it| kept[*it]).map_or(0, |it| it + 1);
            for (at, &number) in frames[..closed_length(&times, needed)].iter().enumerate() {
                // Groups rarely end where no picture lacks a frame, so only the main one adds any.
                kept[number] |= at < needed || units[number].is_main() || !is_rigid(&units[number]);
            }
        }
        let mut start = 0;
        for group in units.chunk_by(Unit::is_grouped_with) {
            let kept = &mut kept[start..start + group.len()];
            if is_rigid(&group[0]) && kept.contains(&true) {
                kept.fill(true);
            }
            start += group.len();
        }
        kept == before
    })?;

    let covered = hull(units.iter().zip(&kept).filter(|it| *it.1).map(|it| it.0))?;
    for (unit, is_kept) in units.iter().zip(&mut kept) {
        let is_within = covered.contains(&unit.shown.start) && unit.shown.end <= covered.end;
        let precedes_first_group = unit.group.is_none() && first.group > Some(unit.offset());
        *is_kept |= is_within && !unit.is_frame() && !is_rigid(unit) && !precedes_first_group;
    }
    Some(kept)
}

pub(super) fn hull<'a>(units: impl Iterator<Item = &'a Unit>) -> Option<Times> {
    units.map(|it| it.shown.clone()).reduce(|a, b| a.start.min(b.start)..a.end.max(b.end))
}

impl Selection {
    /// Returns the first frame of each picture.
    pub(crate) fn key_frames(&self) -> Vec<&Unit> {
        let frames = self.units.iter().rev().filter(|it| it.1 && it.0.is_frame());
        let mut first = BTreeMap::new();
        first.extend(frames.map(|it| (it.0.track, &it.0)));
        first.into_values().collect()
    }

    /// Returns the bytes of the clip. `framing` has further bytes, each with whether the clip has
    /// them. Unlisted bytes belong to the clip if both of their neighbours do.
    pub(crate) fn media(&self, mut framing: Vec<(Span, bool)>) -> Vec<Span> {
        for (unit, is_kept) in &self.units {
            framing.extend(unit.spans.iter().map(|it| (it.clone(), *is_kept)));
        }
        framing.sort_unstable_by_key(|it| it.0.start);
        let join =
            |run: &[(Span, bool)]| Some(run.first()?.0.start..run.iter().map(|it| it.0.end).max()?);
        framing.split(|it| !it.1).filter_map(join).collect()
    }
}
