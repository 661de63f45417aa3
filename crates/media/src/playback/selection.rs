//! Chooses the frames of a clip in Matroska and MPEG-TS.
//!
//! These containers cannot hide a frame, so the covered time includes all that the clip contains.
//! Only the surroundings of both ends are listed. Everything between them belongs to the clip.

use std::collections::BTreeMap;
use std::ops::Range;

use super::{ClipError, REORDER_FRAMES_MAX, SECOND, Times, closed_length, millis};
use crate::reader::Span;

/// Farthest that sound may be stored from the picture of its time.
const LAG_MAX: i64 = 5 * SECOND;
/// How far the listing extends around each end.
const REACH: i64 = 8 * SECOND;
/// Most byte ranges in the listing of one end.
const SPANS_MAX: usize = 100_000;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Role {
    /// The first picture, or the first sound of a file without pictures.
    Main,
    Sound,
    Other,
}

/// The smallest part of a track that a clip can have: a frame, or a packet of sound frames.
pub(crate) struct Unit {
    pub(crate) spans: Vec<Span>,
    pub(crate) track: u64,
    pub(crate) role: Role,
    /// [`Listing`] determines the end.
    pub(crate) shown: Times,
    pub(crate) is_key: bool,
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

    fn is_main(&self) -> bool {
        self.role == Role::Main
    }

    fn is_grouped_with(&self, other: &Self) -> bool {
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
                    Some(&(step, _)) if unit.is_main() || step <= SECOND.max(4 * typical) => step,
                    _ if unit.is_main() => typical,
                    _ => (typical as f64 * share) as i64,
                };
                unit.shown.end = unit.shown.start + length.max(1);
            }
        }
    }

    fn check_lag(&self) -> Result<(), ClipError> {
        let (mut previous, mut latest_sound) = (None, None);
        for unit in &self.units {
            let lag = match unit.role {
                Role::Main => {
                    previous = Some(unit.shown.start);
                    latest_sound.take().map(|it| it - unit.shown.start)
                }
                Role::Sound => {
                    latest_sound = latest_sound.max(Some(unit.shown.start));
                    previous.map(|it| it - unit.shown.start)
                }
                Role::Other => None,
            };
            if lag > Some(LAG_MAX) {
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
    let (head, key) = loop {
        let head = list(marked.start - distance - REACH..marked.start + distance + REACH)?;
        let key = key_frame(&head, marked, &heard)?;
        let is_surrounded = |key: &usize| {
            let time = head.units[*key].shown.start;
            let earliest = if head.from <= 0 { i64::MIN } else { head.from + REACH };
            (earliest..=head.until - REACH).contains(&time)
        };
        match key.filter(is_surrounded) {
            Some(key) => break (head, key),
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
    let kept = choose(&units, key, marked, &heard).ok_or(ClipError::Interleaving)?;
    let has_middle = unlisted.is_none_or(|at| kept[at - 1] && kept[at]);
    let has_end = !is_file_longer || kept.last() == Some(&false);
    let units: Vec<_> = units.into_iter().zip(kept).collect();
    let covered = hull(units.iter().filter(|it| it.1).map(|it| &it.0));
    let covered = covered.filter(|_| has_middle && has_end).ok_or(ClipError::Interleaving)?;
    Ok(Selection { units, covered })
}

fn is_heard(unit: &Unit, heard: &Times) -> bool {
    unit.role == Role::Sound && unit.shown.start < heard.end && heard.start < unit.shown.end
}

/// Returns the number of the last key frame that is not shown after the marked start. If the file
/// has none, it is the first one in the marked time.
fn key_frame(head: &Listing, marked: &Times, heard: &Times) -> Result<Option<usize>, ClipError> {
    let units = &head.units;
    let frames = hull(units.iter().filter(|it| it.is_main())).ok_or(ClipError::NoFrames)?;
    if frames.end <= marked.start || marked.end <= frames.start {
        let end = units.iter().map(|it| it.shown.start).fold(frames.end, i64::max);
        let end = Some(end).filter(|it| *it <= marked.start);
        return Err(end.map_or(ClipError::NoFrames, |it| ClipError::AfterEnd(millis(it))));
    }
    let sound = units.iter().find(|it| is_heard(it, heard));
    let mut previous: Option<&Unit> = None;
    let mut found = None;
    for (number, unit) in units.iter().enumerate().filter(|it| it.1.is_main()) {
        // If the sound starts in an earlier group, a clip would have the preceding frame too.
        let follows_frames = previous.replace(unit).zip(sound).is_some_and(|(frame, sound)| {
            frame.group.is_some()
                && sound.offset() < frame.offset()
                && !sound.is_grouped_with(frame)
        });
        let is_first = found.is_none() && head.from <= 0 && unit.shown.start < marked.end;
        if unit.is_key && !follows_frames && (unit.shown.start <= marked.start || is_first) {
            found = Some(number);
        }
    }
    Ok(found)
}

/// Returns for each unit whether the clip has it.
fn choose(units: &[Unit], key: usize, marked: &Times, heard: &Times) -> Option<Vec<bool>> {
    /// Each round adds a group.
    const ROUNDS_MAX: usize = 64;
    let mut kept: Vec<_> = units.iter().map(|it| is_heard(it, heard)).collect();
    *kept.get_mut(key)? = true;
    let first = &units[kept.iter().position(|it| *it)?];
    let is_rigid = |unit: &Unit| unit.group.is_some() && !unit.is_grouped_with(first);
    let frames: Vec<_> = (key..units.len()).filter(|it| units[*it].is_main()).collect();
    let times: Vec<_> = frames.iter().map(|it| units[*it].shown.start).collect();

    // The picture continues as long as the sound, unless that takes a further group.
    let sound_end = hull(units.iter().filter(|it| is_heard(it, heard))).map(|it| it.end);
    for &number in &frames {
        let (unit, time) = (&units[number], units[number].shown.start);
        kept[number] |= time < marked.end || (Some(time) < sound_end && !is_rigid(unit));
    }
    (0..ROUNDS_MAX).find(|_| {
        let before = kept.clone();
        let needed = frames.iter().rposition(|it| kept[*it]).map_or(0, |it| it + 1);
        frames[..closed_length(&times, needed)].iter().for_each(|it| kept[*it] = true);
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
        *is_kept |= is_within && !unit.is_main() && !is_rigid(unit) && !precedes_first_group;
    }
    Some(kept)
}

fn hull<'a>(units: impl Iterator<Item = &'a Unit>) -> Option<Times> {
    units.map(|it| it.shown.clone()).reduce(|a, b| a.start.min(b.start)..a.end.max(b.end))
}

impl Selection {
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
