//! Clips and playlists of MP4. A clip is a new `moov` with only its samples, in front of their
//! original bytes. It has the first video and the first audio track, and no other metadata.

use std::ops::{ControlFlow, Range};

use super::child;
use super::samples::{Movie, Sample, Track};
use crate::playback::{ClipFile, Playlist, merged};
use crate::reader::{READ_BYTES_MAX, Reader, Span};

/// Most samples of one track of a clip: an hour at 50 frames a second.
const SAMPLES_MAX: usize = 180_000;
const MEDIA_RANGES_MAX: usize = 32;

/// The samples of one track in a clip.
struct Part<'a> {
    track: &'a Track,
    samples: Vec<Sample>,
    /// The shown times, in the ticks of the track.
    shown: Range<i64>,
}

fn ticks(track: &Track, us: i64) -> Option<i64> {
    let ticks = i128::from(us) * i128::from(track.timescale) / 1_000_000;
    i64::try_from(ticks).ok()?.checked_add(track.origin)
}

fn micros(track: &Track, ticks: i64) -> Option<i64> {
    let ticks = i128::from(ticks) - i128::from(track.origin);
    (ticks * 1_000_000 / i128::from(track.timescale)).try_into().ok()
}

impl<'a> Part<'a> {
    /// Selects the samples from the last key frame that is not shown after `us.start`.
    fn select(file: &mut Reader, movie: &'a Movie, number: usize, us: &Range<i64>) -> Option<Self> {
        let track = &movie.tracks[number];
        let (start, end) = (ticks(track, us.start)?, ticks(track, us.end)?);
        let (mut samples, mut needed) = (Vec::new(), 0);
        movie.samples(file, number, |sample| {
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
        (shown.end > start).then_some(Self { track, samples, shown })
    }

    /// Writes the `trak` box. `position` maps an offset in the evidence to one in the clip.
    fn write(
        &self,
        file: &mut Reader,
        movie: &Movie,
        position: impl Fn(u64) -> u64,
    ) -> Option<Vec<u8>> {
        let Self { track, samples, shown } = self;
        let common_size = Some(track.common_size(file)?).filter(|_| !movie.is_fragmented);
        let common_size = common_size.unwrap_or(0);
        let mut copy = |parent: &Span, kind| {
            child(file, parent, kind).and_then(|body| file.read_all(&body, READ_BYTES_MAX))
        };
        let length =
            u32::try_from(micros(track, shown.end)? / 1000 - micros(track, shown.start)? / 1000)
                .ok()?;
        let first = samples.first()?.decoded_at;
        let total = samples.iter().map(Sample::ticks).fold(0, i64::saturating_add);
        // Layer, volume, rotation and size are the last 52 bytes in both versions.
        let header = copy(&track.trak, b"tkhd")?;
        let header = [&words([3, 0, 0, track.id, 0, length, 0, 0])[..], header.last_chunk::<52>()?];
        let skipped = u32::try_from(shown.start.checked_sub(first)?.max(0)).ok()?;

        let numbered = || (1u32..).zip(samples);
        let mut chunk_runs: Vec<_> = numbered().map(|(chunk, it)| [chunk, it.count, 1]).collect();
        chunk_runs.dedup_by_key(|run| run[1]);
        let count = samples.iter().try_fold(0u32, |sum, it| sum.checked_add(it.count))?;
        let sizes = samples.iter().filter(|_| common_size == 0).map(|it| it.bytes);
        let offset = |it: &Sample| position(it.offset);
        let offsets = samples.iter().map(offset).map(|it| [(it >> 32) as u32, it as u32]);
        let mut tables = vec![
            boxed(b"stsd", &[&copy(&track.stbl, b"stsd")?]),
            table(b"stts", 0, runs(samples, |it| it.duration)),
            table(b"stsc", 0, chunk_runs),
            boxed(b"stsz", &[&words([0, common_size, count]), &words(sizes)]),
            table(b"co64", 0, offsets.collect()),
        ];
        if samples.iter().any(|it| it.delay != 0) {
            let version = samples.iter().any(|it| it.delay < 0).into();
            tables.push(table(b"ctts", version, runs(samples, |it| it.delay.cast_unsigned())));
        }
        if samples.iter().any(|it| !it.is_key) {
            let keys = numbered().filter(|(_, it)| it.is_key).map(|(number, _)| [number]);
            tables.push(table(b"stss", 0, keys.collect()));
        }
        let kind_header = match &track.handler {
            b"vide" => boxed(b"vmhd", &[&words([1, 0, 0])]),
            _ => boxed(b"smhd", &[&words([0, 0])]),
        };
        let same_file = boxed(b"dref", &[&words([0, 1]), &boxed(b"url ", &[&words([1])])]);
        let information = [
            &kind_header[..],
            &boxed(b"dinf", &[&same_file]),
            &boxed(b"stbl", &[&tables.concat()]),
        ];
        const UNDETERMINED_LANGUAGE: u32 = 0x55c4_0000;
        let times = [0, 0, 0, track.timescale, total.try_into().ok()?, UNDETERMINED_LANGUAGE];
        let media = [
            &boxed(b"mdhd", &[&words(times)])[..],
            &boxed(b"hdlr", &[&copy(&track.mdia, b"hdlr")?]),
            &boxed(b"minf", &information),
        ];
        let edits = table(b"elst", 0, vec![[length, skipped, 1 << 16]]);
        Some(boxed(
            b"trak",
            &[&boxed(b"tkhd", &header), &boxed(b"edts", &[&edits]), &boxed(b"mdia", &media)],
        ))
    }
}

pub(crate) fn clip(file: &mut Reader, ms: &Range<u64>) -> Option<ClipFile> {
    let movie = Movie::read(file)?;
    let main = movie.tracks.first().filter(|it| matches!(&it.handler, b"vide" | b"soun"))?;
    let us = |ms: u64| i64::try_from(ms).ok()?.checked_mul(1000);
    let mut parts = vec![Part::select(file, &movie, 0, &(us(ms.start)?..us(ms.end)?))?];
    let covered = micros(main, parts[0].shown.start)?..micros(main, parts[0].shown.end)?;
    if let Some(audio @ 1..) = movie.tracks.iter().position(|it| &it.handler == b"soun")
        && let Some(mut part) = Part::select(file, &movie, audio, &covered)
    {
        part.shown = ticks(part.track, covered.start)?..ticks(part.track, covered.end)?;
        parts.push(part);
    }

    let samples = parts.iter().flat_map(|it| &it.samples);
    let spans = samples.map(|it| it.offset..it.offset.saturating_add(it.bytes.into()));
    let media = merged(spans.collect(), MEDIA_RANGES_MAX);
    (file.is_readable() && media.last()?.end <= file.size).then_some(())?;
    let bytes_before = |offset: u64| -> u64 {
        media.iter().map(|it| offset.clamp(it.start, it.end) - it.start).sum()
    };
    let brands = child(file, &(0..movie.moov.start), b"ftyp").and_then(|it| file.read(&it, 4));
    // The sample descriptions of QuickTime have another layout.
    let brands: &[u8] = match brands.as_deref() {
        None | Some(b"qt  ") => b"qt  \0\0\0\0qt  ",
        Some(_) => b"isom\0\0\0\0isommp42",
    };
    let covered_ms =
        covered.start.max(0).unsigned_abs() / 1000..covered.end.unsigned_abs().div_ceil(1000);
    let length = u32::try_from((covered.end - covered.start) / 1000).ok()?;
    let mut write = |header_bytes: u64| {
        let mut moov = boxed(b"mvhd", &[&movie_header(length)]);
        for part in &parts {
            moov.extend(part.write(file, &movie, |it| header_bytes + bytes_before(it))?);
        }
        let mdat =
            [&words([1])[..], b"mdat", &(16 + bytes_before(u64::MAX)).to_be_bytes()].concat();
        Some([boxed(b"ftyp", &[brands]), boxed(b"moov", &[&moov]), mdat].concat())
    };
    // The length does not depend on the offsets.
    let header_bytes = write(0)?.len() as u64;
    let header = write(header_bytes)?;
    Some(ClipFile { header, index: vec![movie.moov.clone()], media, covered_ms })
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

fn words(values: impl IntoIterator<Item = u32>) -> Vec<u8> {
    values.into_iter().flat_map(u32::to_be_bytes).collect()
}

fn boxed(kind: &[u8; 4], parts: &[&[u8]]) -> Vec<u8> {
    let body = parts.concat();
    [&words([8 + body.len() as u32])[..], kind, &body].concat()
}

fn table<const N: usize>(kind: &[u8; 4], version: u32, entries: Vec<[u32; N]>) -> Vec<u8> {
    let header = words([version << 24, entries.len() as u32]);
    boxed(kind, &[&header, &words(entries.into_iter().flatten())])
}

/// Returns count and value of consecutive samples with the same value.
fn runs(samples: &[Sample], value: impl Fn(&Sample) -> u32) -> Vec<[u32; 2]> {
    let count = |run: &[Sample]| run.iter().map(|it| it.count).sum();
    samples.chunk_by(|a, b| value(a) == value(b)).map(|run| [count(run), value(&run[0])]).collect()
}

/// A movie of `length` milliseconds, with the neutral rate, volume and matrix.
fn movie_header(length: u32) -> Vec<u8> {
    const ONE: u32 = 1 << 16;
    let matrix = [ONE, 0, 0, 0, ONE, 0, 0, 0, 1 << 30];
    let start = [0, 0, 0, 1000, length, ONE, 1 << 24, 0, 0];
    words(start.into_iter().chain(matrix).chain([0; 6]).chain([u32::MAX]))
}
