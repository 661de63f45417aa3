//! The clips of Custos 0.1.0. Its grants have their hashes, so the output must not change.

use std::ops::{ControlFlow, Range};

use super::SAMPLES_MAX;
use super::boxes::{self, ClipTrack};
use crate::fields::be;
use crate::mp4::samples::{Movie, Packet, Sample, Track};
use crate::mp4::{child, value};
use crate::playback::{ClipFile, merged};
use crate::reader::Reader;

const MEDIA_RANGES_MAX: usize = 32;

/// The samples of one track in a clip.
struct Part<'a> {
    track: &'a Track,
    /// The ticks of the track that are shown at the start of the movie.
    origin: i64,
    samples: Vec<Sample>,
    /// The shown times, in the ticks of the track.
    shown: Range<i64>,
}

fn ticks(track: &Track, origin: i64, us: i64) -> Option<i64> {
    let ticks = i128::from(us) * i128::from(track.timescale) / 1_000_000;
    i64::try_from(ticks).ok()?.checked_add(origin)
}

impl<'a> Part<'a> {
    /// Selects the samples from the last key frame that is not shown after `us.start`.
    fn select(file: &mut Reader, movie: &'a Movie, number: usize, us: &Range<i64>) -> Option<Self> {
        let track = &movie.tracks[number];
        let edits = child(file, &track.trak, b"edts").and_then(|it| value(file, &it, b"elst"));
        let origin =
            edits.and_then(|it| origin(&it, track.timescale, movie.timescale)).unwrap_or(0);
        let (start, end) = (ticks(track, origin, us.start)?, ticks(track, origin, us.end)?);
        let (mut samples, mut needed, mut first) = (Vec::new(), 0, None);
        movie.samples(file, number, |mut sample| {
            sample.decoded_at -= *first.get_or_insert(sample.decoded_at);
            sample.description = 1;
            if sample.is_key && sample.shown_at() <= start {
                samples.clear();
                needed = 0;
            }
            if sample.is_key || !samples.is_empty() {
                samples.push(sample);
            }
            if sample.shown_at() < end {
                needed = samples.len();
            }
            let is_past = sample.decoded_at.min(sample.shown_at()) >= end;
            match is_past || samples.len() > SAMPLES_MAX {
                true => ControlFlow::Break(()),
                false => ControlFlow::Continue(()),
            }
        })?;
        (samples.len() <= SAMPLES_MAX).then_some(())?;
        samples.truncate(needed);
        let end_of = |it: &Sample| it.shown_at().saturating_add(it.ticks());
        let shown = samples.first()?.shown_at()..samples.iter().map(end_of).max()?;
        (shown.end > start).then_some(Self { track, origin, samples, shown })
    }

    fn shown_us(&self) -> Option<Range<i64>> {
        let [start, end] = [self.shown.start, self.shown.end].map(|ticks| {
            let ticks = i128::from(ticks) - i128::from(self.origin);
            (ticks * 1_000_000 / i128::from(self.track.timescale)).try_into().ok()
        });
        Some(start?..end?)
    }

    fn into_track(self) -> Option<ClipTrack<'a>> {
        let us = self.shown_us()?;
        let skipped = self.shown.start.checked_sub(self.samples.first()?.decoded_at)?.max(0);
        let edit = [(us.end / 1000 - us.start / 1000).try_into().ok()?, skipped.unsigned_abs()];
        Some(ClipTrack { track: self.track, samples: self.samples, edits: vec![edit] })
    }
}

pub(crate) fn clip(file: &mut Reader, ms: &Range<u64>) -> Option<ClipFile> {
    let mut movie = Movie::read(file)?;
    for track in &mut movie.tracks {
        track.packet = packet(file, track);
        track.uses_open_keys = false;
    }
    movie.tracks.first().filter(|it| it.is_video() || it.is_sound())?;
    let us = |ms: u64| i64::try_from(ms).ok()?.checked_mul(1000);
    let mut parts = vec![Part::select(file, &movie, 0, &(us(ms.start)?..us(ms.end)?))?];
    let covered = parts[0].shown_us()?;
    if let Some(audio @ 1..) = movie.tracks.iter().position(|it| &it.handler == b"soun")
        && let Some(mut part) = Part::select(file, &movie, audio, &covered)
    {
        part.shown = ticks(part.track, part.origin, covered.start)?
            ..ticks(part.track, part.origin, covered.end)?;
        parts.push(part);
    }

    let samples = parts.iter().flat_map(|it| &it.samples);
    let spans = samples.map(|it| it.offset..it.offset.saturating_add(it.bytes.into()));
    let media = merged(spans.collect(), MEDIA_RANGES_MAX);
    (file.is_readable() && media.last()?.end <= file.size).then_some(())?;
    let covered_ms =
        covered.start.max(0).unsigned_abs() / 1000..covered.end.unsigned_abs().div_ceil(1000);
    let length = u64::try_from(covered.end.checked_sub(covered.start)? / 1000).ok()?;
    let tracks: Vec<_> = parts.into_iter().map(Part::into_track).collect::<Option<_>>()?;
    let header = boxes::header(file, &movie, &tracks, &media, (length, 1000))?;
    Some(ClipFile { header, index: vec![movie.moov.clone()], media, covered_ms })
}

fn packet(file: &mut Reader, track: &Track) -> Option<Packet> {
    value(file, &track.stbl, b"stts").filter(|it| it.len() == 16 && track.is_sound())?;
    let entry = value(file, &track.stbl, b"stsd")?;
    let bytes = match track.common_size(file)? {
        0 => return None,
        1 => (be(&entry, 32, 2)? * be(&entry, 34, 2)? / 8).max(1) as u32,
        common => common,
    };
    Some(Packet { samples: 1, bytes })
}

/// Reads an edit list: an optional pause, and then the time at which the track starts.
fn origin(edits: &[u8], timescale: u32, movie_timescale: u32) -> Option<i64> {
    let width = if *edits.first()? == 1 { 8 } else { 4 };
    let mut pause = 0;
    for edit in edits.get(8..)?.chunks_exact(2 * width + 4) {
        if edit[width] < 0x80 {
            return (be(edit, width, width)? as i64).checked_sub(pause);
        }
        let ticks = be(edit, 0, width)?.checked_mul(timescale.into())?;
        pause = ticks.checked_div(movie_timescale.into())?.try_into().ok()?;
    }
    None
}
