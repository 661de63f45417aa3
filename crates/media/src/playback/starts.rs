//! Chooses the key frame at which each picture of a clip starts, in Matroska and MPEG-TS.

use std::collections::BTreeMap;

use super::selection::{Key, Listing, Unit, frames_by_track, hull, is_heard};
use super::{ClipError, LEAD_MAX, Times, millis};

/// Returns the number of the first unit of each track of frames, or `None` if the listing lacks one.
/// For a track that ends before the clip, it is the number after its last unit.
pub(super) fn find(
    head: &Listing,
    marked: &Times,
    heard: &Times,
) -> Result<Option<BTreeMap<u64, usize>>, ClipError> {
    /// Each round goes back by a key frame.
    const ROUNDS_MAX: usize = 64;
    let units = &head.units;
    let frames = hull(units.iter().filter(|it| it.is_main())).ok_or(ClipError::NoFrames)?;
    if frames.end <= marked.start || marked.end <= frames.start {
        let end = units.iter().map(|it| it.shown.start).fold(frames.end, i64::max);
        let end = Some(end).filter(|it| *it <= marked.start);
        return Err(end.map_or(ClipError::NoFrames, |it| ClipError::AfterEnd(millis(it))));
    }
    let tracks = frames_by_track(units);
    let mut first = units.iter().position(|it| is_heard(it, heard)).unwrap_or(units.len());
    for _ in 0..ROUNDS_MAX {
        let mut keys = BTreeMap::new();
        for (&track, frames) in &tracks {
            let is_over = |it: &usize| {
                units[*it].shown.end <= marked.start && !is_forced(&units[*it], units.get(first))
            };
            let key = match frames.last().filter(|_| frames.iter().all(is_over)) {
                Some(last) => Some(last + 1),
                None => key_frame(head, frames, marked, units.get(first))?,
            };
            let Some(key) = key else { return Ok(None) };
            keys.insert(track, key);
        }
        let used = keys.iter().filter(|it| tracks[it.0].last() >= Some(it.1)).map(|it| *it.1);
        let Some(earlier) = used.min().filter(|it| *it < first) else { return Ok(Some(keys)) };
        let time = units[earlier].shown.start;
        let is_nearer = |it: &Unit| {
            (it.track, it.key) == (units[earlier].track, Key::Yes) && it.shown.start <= marked.start
        };
        let is_far = marked.start - time > LEAD_MAX;
        if tracks.len() > 1 && is_far && units[earlier + 1..].iter().any(is_nearer) {
            break;
        }
        first = earlier;
    }
    Err(ClipError::SeveralPictures)
}

/// Whether a clip that starts with the unit `first` cannot leave out a frame.
fn is_forced(frame: &Unit, first: Option<&Unit>) -> bool {
    frame.group.is_some()
        && first.is_some_and(|it| it.offset() < frame.offset() && !it.is_grouped_with(frame))
}

/// Returns the last key frame among `frames` that is not shown after the marked start. If the track
/// has none, it is the first one after that.
fn key_frame(
    head: &Listing,
    frames: &[usize],
    marked: &Times,
    first: Option<&Unit>,
) -> Result<Option<usize>, ClipError> {
    let (mut previous, mut found, mut is_refreshed) = (None::<&Unit>, None, false);
    for &number in frames {
        let unit = &head.units[number];
        let can_be_late = match unit.is_main() {
            true => head.from <= 0 && unit.shown.start < marked.end,
            false => head.from <= 0 || previous.is_none(),
        };
        let follows_frames = previous.replace(unit).is_some_and(|it| is_forced(it, first));
        if unit.shown.start <= marked.start || (found.is_none() && can_be_late) {
            match unit.key {
                // Players show the frames between a refresh and a late key frame.
                Key::Yes if is_refreshed && unit.shown.start > marked.start => break,
                Key::Yes if !follows_frames => (found, is_refreshed) = (Some(number), false),
                Key::Refresh => is_refreshed = true,
                Key::Yes | Key::No => {}
            }
        }
    }
    let is_near = found.is_some_and(|it| marked.start - head.units[it].shown.start <= LEAD_MAX);
    if is_refreshed && !is_near { Err(ClipError::GradualRefresh) } else { Ok(found) }
}
