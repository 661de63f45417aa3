//! Clips and playlists of MP4. A clip is a new `moov` with only its samples, in front of their
//! original bytes. It has the enabled tracks of picture and sound, and no other metadata. Its edit
//! list hides the samples that only a decoder needs.

mod boxes;
mod edits;
mod keys;
mod parts;
pub(crate) mod v1;

use std::cmp::Reverse;
use std::ops::ControlFlow;

use self::boxes::{ClipTrack, PAUSE};
use self::edits::Edit;
use self::parts::Part;
use super::samples::{Movie, Sample, Track};
use super::{child, is_enabled, value};
use crate::playback::{
    ClipError, ClipFile, MEDIA_RANGES_MAX, Playlist, Times, covering_millis, merged, millis, ticks,
};
use crate::reader::{Reader, Span};

/// Most samples of picture, and of sound, in a clip: an hour at 50 frames a second.
const SAMPLES_MAX: usize = 180_000;
/// A clip has more byte ranges only to leave out picture and sound of other times.
const MEDIA_RANGES: usize = 32;
/// Fine enough for edits to name single samples of sound.
const TIMESCALE: u32 = 1_000_000;

pub(crate) fn clip(file: &mut Reader, marked: &Times) -> Result<ClipFile, ClipError> {
    child(file, &(0..file.size), b"moov").ok_or(ClipError::NoIndex)?;
    let movie = Movie::read(file).ok_or(ClipError::Damaged)?;
    let edits = edits::read(file, &movie).filter(|it| !it.is_empty()).ok_or(ClipError::Damaged)?;
    let played = [Track::is_video, Track::is_sound].map(|it| played(file, &movie, it));

    let (mut chosen, mut covered) = (Vec::new(), None::<Times>);
    let hull = |a: Times, b: Times| a.start.min(b.start)..a.end.max(b.end);
    'kinds: for numbers in played {
        let (times, mut count) = (covered.iter().cloned().fold(marked.clone(), hull), 0);
        for number in numbers {
            check_support(file, &movie.tracks[number])?;
            let parts = parts::select(file, &movie, number, &edits[number], &times)?;
            count += parts.iter().map(|it| it.samples.len()).sum::<usize>();
            if count > SAMPLES_MAX {
                return Err(ClipError::TooLong(SAMPLES_MAX));
            }
            covered = parts.iter().map(|it| it.shown.clone()).chain(covered).reduce(hull);
            if !parts.is_empty() {
                chosen.push((&movie.tracks[number], parts));
            } else if chosen.is_empty() {
                break 'kinds;
            }
        }
    }
    let Some(covered) = covered else {
        let end = end(file, &movie, &edits).filter(|it| millis(*it) <= millis(marked.start));
        return Err(end.map_or(ClipError::NoFrames, |it| ClipError::AfterEnd(millis(it))));
    };
    let tracks = chosen.into_iter().map(|(track, parts)| join(track, parts, covered.start));
    let tracks: Vec<_> = tracks.collect::<Option<_>>().ok_or(ClipError::Damaged)?;
    let media = media(file, &movie, &edits, &tracks, &covered)?;
    let length = (ticks(covered.end - covered.start, TIMESCALE).unsigned_abs(), TIMESCALE);
    let header = boxes::header(file, &movie, &tracks, &media, length).ok_or(ClipError::Damaged)?;
    let (index, covered_ms) = (vec![movie.moov.clone()], covering_millis(&covered));
    Ok(ClipFile { header, index, media, covered_ms })
}

/// Returns the numbers of the tracks of a kind among which a player chooses: the enabled ones, or
/// all if none is enabled.
fn played(file: &mut Reader, movie: &Movie, is_of_kind: fn(&Track) -> bool) -> Vec<usize> {
    let numbers = (0..movie.tracks.len()).filter(|it| is_of_kind(&movie.tracks[*it]));
    let (enabled, disabled): (Vec<_>, _) =
        numbers.partition(|it| is_enabled(file, &movie.tracks[*it].trak));
    if enabled.is_empty() { disabled } else { enabled }
}

fn check_support(file: &mut Reader, track: &Track) -> Result<(), ClipError> {
    let descriptions = value(file, &track.stbl, b"stsd").ok_or(ClipError::Damaged)?;
    if matches!(descriptions.get(12..16), Some(b"encv" | b"enca")) {
        Err(ClipError::Unsupported("encrypted frames"))
    } else if child(file, &track.stbl, b"stz2").is_some() {
        Err(ClipError::Unsupported("a compact table of sample sizes"))
    } else if track.has_oversized_tables() {
        Err(ClipError::Limit)
    } else {
        Ok(())
    }
}

/// Returns the end of the recording.
fn end(file: &mut Reader, movie: &Movie, edits: &[Vec<Edit>]) -> Option<i64> {
    let mut end = None;
    for (number, edits) in edits.iter().enumerate() {
        let mut last = 0;
        movie.samples(file, number, |sample| {
            last = sample.shown_until().max(last);
            ControlFlow::Continue(())
        })?;
        end = end.max(edits.last().map(|it| it.times(&(0..last)).end));
    }
    end
}

/// Puts parts one after the other, in a clip that starts at the time `start` of the recording.
fn join(track: &Track, parts: Vec<Part>, start: i64) -> Option<ClipTrack<'_>> {
    let in_clip = |time: i64| ticks(time - start, TIMESCALE).unsigned_abs();
    // Players disagree about frames that are shown before they are decoded.
    let shift = parts.iter().flat_map(|it| &it.samples).map(|it| it.delay).min()?.min(0);
    let (mut samples, mut edits, mut decoded, mut end) = (Vec::new(), Vec::new(), 0i64, 0);
    for mut part in parts {
        let shown = in_clip(part.shown.start)..in_clip(part.shown.end);
        if shown.start > end {
            edits.push([shown.start - end, PAUSE]);
        }
        let skipped = part.ticks.start - part.samples.first()?.decoded_at;
        let first = decoded.checked_add(skipped)?.checked_sub(shift.into())?;
        edits.push([shown.end.checked_sub(shown.start)?, first.try_into().ok()?]);
        for sample in &mut part.samples {
            sample.delay = sample.delay.checked_sub(shift)?;
            decoded = decoded.checked_add(sample.ticks())?;
        }
        samples.append(&mut part.samples);
        end = shown.end;
    }
    Some(ClipTrack { track, samples, edits })
}

/// Returns the bytes of the samples. To limit the number of ranges, they include the smaller gaps,
/// but none with picture or sound that is shown outside of `covered` or not at all.
fn media(
    file: &mut Reader,
    movie: &Movie,
    edits: &[Vec<Edit>],
    tracks: &[ClipTrack],
    covered: &Times,
) -> Result<Vec<Span>, ClipError> {
    let spans = tracks.iter().flat_map(|it| &it.samples).map(Sample::span);
    let spans = merged(spans.collect(), usize::MAX);
    let end = spans.last().ok_or(ClipError::NoFrames)?.end;
    if end > file.size {
        return Err(ClipError::CutOff);
    }
    // For the gap in front of each span, and the rest of the file.
    let mut is_open = vec![false; spans.len() + 1];
    for (number, edits) in edits.iter().enumerate() {
        let shown = edits.iter().map(|it| it.ticks(covered)).filter(|it| !it.is_empty());
        let mut shown: Vec<_> = shown.collect();
        shown.sort_unstable_by_key(|it| it.start);
        // If a table is damaged, no player can find the samples after the damage.
        movie.samples(file, number, |sample| {
            let earlier = &shown[..shown.partition_point(|it| it.start <= sample.shown_at())];
            if sample.bytes > 0 && earlier.last().is_none_or(|it| it.end < sample.shown_until()) {
                let span = sample.span();
                let first = spans.partition_point(|it| it.start <= span.start);
                let last = spans.partition_point(|it| it.end < span.end);
                is_open.get_mut(first..=last).unwrap_or_default().fill(true);
            }
            match movie.is_fragmented && sample.offset >= end {
                true => ControlFlow::Break(()),
                false => ControlFlow::Continue(()),
            }
        });
    }
    let mut gaps: Vec<_> = (1..spans.len()).collect();
    gaps.sort_by_key(|&it| Reverse((is_open[it], spans[it].start - spans[it - 1].end)));
    gaps.iter().take(MEDIA_RANGES - 1).for_each(|it| is_open[*it] = true);
    let mut media = Vec::<Span>::new();
    for (span, is_open) in spans.into_iter().zip(is_open) {
        match media.last_mut().filter(|_| !is_open) {
            Some(last) => last.end = span.end,
            None => media.push(span),
        }
    }
    if media.len() > MEDIA_RANGES_MAX { Err(ClipError::Interleaving) } else { Ok(media) }
}

/// Returns a playlist if all samples are in fragments that play on their own.
pub(crate) fn playlist(file: &mut Reader) -> Option<Playlist> {
    let movie = Movie::read(file).filter(|it| it.is_fragmented)?;
    let main = movie.tracks.first()?;
    child(file, &(0..movie.moov.start), b"mdat").is_none().then_some(())?;
    let (mut rest, mut times) = (movie.moov.end..file.size, vec![0; movie.tracks.len()]);
    let mut playlist = Playlist::new(Some(0..movie.moov.end));
    let ms = |ticks: i64| u64::try_from(i128::from(ticks) * 1000 / i128::from(main.timescale)).ok();
    let mut end = 0;
    while let Some(fragment) = movie.next_fragment(file, &mut rest, &mut times) {
        let is_first = end == 0;
        let follows_samples = is_first && child(file, &(0..fragment.start), b"mdat").is_some();
        (fragment.is_independent && !follows_samples).then_some(())?;
        if let Some((_, first)) = fragment.samples.iter().find(|it| it.0 == 0)
            && (first.is_key || is_first)
        {
            playlist.add_key_frame(fragment.start, ms(first.decoded_at)?);
        }
        end = child(file, &rest, b"mdat")?.end;
    }
    file.is_readable().then(|| playlist.finish(end, ms(times[0])?))?
}
