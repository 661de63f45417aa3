//! Chooses the samples of a track for a clip.

use std::ops::{ControlFlow, Range};

use super::edits::Edit;
use super::{SAMPLES_MAX, keys};
use crate::mp4::samples::{Movie, Sample, Track};
use crate::playback::{ClipError, REORDER_FRAMES_MAX, Times, closed_length, millis};
use crate::reader::Reader;

/// What a clip has of one edit.
pub(super) struct Part {
    /// At least one. Each lasts until the next one is decoded.
    pub(super) samples: Vec<Sample>,
    /// The shown ticks of the track. A decoder needs the samples outside of them.
    pub(super) ticks: Range<i64>,
    pub(super) shown: Times,
}

/// Returns the parts that show the track with a number during `times`.
pub(super) fn select(
    file: &mut Reader,
    movie: &Movie,
    number: usize,
    edits: &[Edit],
    times: &Times,
) -> Result<Vec<Part>, ClipError> {
    let (track, mut parts, mut count) = (&movie.tracks[number], Vec::<Part>::new(), 0);
    // Marks are whole milliseconds, so a mark at a cut must not reach the other side of it.
    let is_marked = |it: &&Edit| {
        millis(it.shown.start) < millis(times.end) && millis(times.start) < millis(it.shown.end)
    };
    for edit in edits.iter().filter(is_marked) {
        if !edit.has_normal_rate {
            return Err(ClipError::Unsupported("an edit that changes the speed of that time"));
        }
        let wanted = edit.ticks(times);
        let mut samples = collect(file, movie, number, edit, &wanted)?;
        if samples.first().is_some_and(|it| !keys::is_complete(file, track, it))
            && samples.iter().any(|it| it.shown_until() > wanted.start)
        {
            let start = keys::complete_before(file, movie, number, wanted.start);
            let start = start.ok_or(ClipError::GradualRefresh)?;
            samples = collect(file, movie, number, edit, &(start..wanted.end))?;
        }
        let chosen = match track.is_video() {
            true => pictures(samples, &wanted, &edit.ticks(&edit.shown)),
            false => sound(samples, &wanted, track),
        };
        let Some((samples, ticks)) = chosen else { continue };
        count += samples.len();
        if count > SAMPLES_MAX {
            return Err(ClipError::TooLong(SAMPLES_MAX));
        }
        let part = Part { samples, shown: edit.times(&ticks), ticks };
        if let Some(last) = parts.last().filter(|_| track.is_video())
            && !(last.joins(&part) && keys::resets_decoder(file, track, &part.samples[0]))
        {
            return Err(ClipError::Edit(millis(last.shown.end)));
        }
        parts.push(part);
    }
    Ok(parts)
}

impl Part {
    /// Whether a player that follows only the first edit, as some do, shows the same frames.
    fn joins(&self, next: &Self) -> bool {
        millis(next.shown.start - self.shown.end) == 0
            && self.samples.iter().all(|it| it.shown_at() < self.ticks.end)
            && next.samples.iter().all(|it| it.shown_at() >= next.ticks.start)
    }
}

/// Returns the samples from where a decoder must start for `wanted`, until well after its end.
fn collect(
    file: &mut Reader,
    movie: &Movie,
    number: usize,
    edit: &Edit,
    wanted: &Range<i64>,
) -> Result<Vec<Sample>, ClipError> {
    let is_sound = movie.tracks[number].is_sound();
    let (mut samples, mut later, mut error) = (Vec::<Sample>::new(), 0, None);
    let mut has_undecodable = false;
    let listed = movie.samples(file, number, |sample| {
        if let Some(last) = samples.last_mut().filter(|it| it.count == 1) {
            // Fragments can leave gaps.
            let Ok(duration) = u32::try_from(sample.decoded_at - last.decoded_at) else {
                let end = last.shown_until();
                let at = millis(edit.times(&(end..end)).end);
                error = (later == 0 && end < wanted.end).then_some(ClipError::ClockJump(at));
                return ControlFlow::Break(());
            };
            last.duration = duration;
        }
        let is_key = sample.is_key || is_sound;
        if is_key && sample.shown_at() <= wanted.start {
            // A frame of compressed sound overlaps the preceding one.
            samples.drain(..samples.len().saturating_sub(is_sound.into()));
        }
        match is_key || !samples.is_empty() {
            true => samples.push(Sample { is_key, ..sample }),
            false => has_undecodable |= wanted.contains(&sample.shown_at()),
        }
        later = if sample.shown_at() < wanted.end { 0 } else { later + 1 };
        if samples.len() > SAMPLES_MAX + later {
            error = Some(ClipError::TooLong(SAMPLES_MAX));
        }
        match error.is_some() || later > 2 * REORDER_FRAMES_MAX {
            true => ControlFlow::Break(()),
            false => ControlFlow::Continue(()),
        }
    });
    match error {
        Some(error) => Err(error),
        None if listed.is_none() && later == 0 => Err(ClipError::Damaged),
        None if has_undecodable && samples.first().is_none_or(|it| it.shown_at() >= wanted.end) => {
            Err(ClipError::NoKeyFrame)
        }
        None => Ok(samples),
    }
}

/// Keeps the frames from the key frame on, up to a place where none is missing in between.
fn pictures(
    mut samples: Vec<Sample>,
    wanted: &Range<i64>,
    edit: &Range<i64>,
) -> Option<(Vec<Sample>, Range<i64>)> {
    // In an open group of pictures, frames of the preceding time follow the key frame.
    let key = *samples.first()?;
    let leading = samples[1..].iter().take_while(|it| it.shown_at() < key.shown_at()).count();
    let Sample { decoded_at, duration, .. } = samples[leading];
    let delay = key.shown_at().checked_sub(decoded_at)?.try_into().ok()?;
    samples.splice(..=leading, [Sample { decoded_at, duration, delay, ..key }]);

    let times: Vec<_> = samples.iter().map(|it| it.shown_at().min(edit.end)).collect();
    let length = closed_length(&times, times.iter().rposition(|it| *it < wanted.end)? + 1);
    samples.truncate(length);
    let last_end = samples.iter().map(Sample::shown_until).max()?.min(edit.end);
    let end = times[length..].iter().copied().min().unwrap_or(last_end);
    let ticks = key.shown_at().max(edit.start)..end;
    (wanted.start < end && !ticks.is_empty()).then_some((samples, ticks))
}

fn sound(
    mut samples: Vec<Sample>,
    wanted: &Range<i64>,
    track: &Track,
) -> Option<(Vec<Sample>, Range<i64>)> {
    let start = if track.packet.is_none() {
        skip_silence(&mut samples, wanted.start)
    } else {
        wanted.start
    };
    let wanted = &(start..wanted.end.max(start));
    samples.retain_mut(|sample| {
        let Some(packet) = track.packet else { return sample.shown_at() < wanted.end };
        // Only samples of one tick, which are PCM and ADPCM, decode without the preceding one.
        let overlap = if sample.duration == 1 { 0 } else { sample.duration.into() };
        *sample = sample.during(&(wanted.start - overlap..wanted.end), packet);
        sample.count > 0
    });
    let (start, end) = (samples.first()?.shown_at(), samples.last()?.shown_until());
    let ticks = start.max(wanted.start)..end.min(wanted.end);
    (!ticks.is_empty()).then_some((samples, ticks))
}

/// Writers store a silence as a long duration of the preceding frame. Players would skip sound for
/// it if an edit hid it, so such a frame moves to its end. Returns the start of the sound.
fn skip_silence(samples: &mut Vec<Sample>, start: i64) -> i64 {
    let Some(usual) = samples.iter().skip(2).take(8).map(|it| it.duration).max() else {
        return start;
    };
    let is_over = |it: &Sample| {
        it.duration.saturating_sub(usual) > usual / 8
            && it.shown_at().saturating_add(usual.into()) <= start
    };
    let Some(number) = samples[..2].iter().rposition(is_over) else { return start };
    samples.drain(..number);
    samples[0].decoded_at += i64::from(samples[0].duration - usual);
    samples[0].duration = usual;
    start.max(samples[0].shown_until())
}
