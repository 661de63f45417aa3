//! Writes the header of a clip. The hash in a grant fixes these bytes, also for [`v1`](super::v1).

use super::edits::NORMAL_RATE;
use crate::mp4::child;
use crate::mp4::samples::{Movie, Sample, Track};
use crate::playback::bytes_before;
use crate::reader::{READ_BYTES_MAX, Reader, Span};

/// One track of a clip.
pub(super) struct ClipTrack<'a> {
    pub(super) track: &'a Track,
    pub(super) samples: Vec<Sample>,
    /// Lengths in the ticks of the movie, each with its start in the track or [`PAUSE`].
    pub(super) edits: Vec<[u64; 2]>,
}

pub(super) const PAUSE: u64 = u64::MAX;

/// Returns the bytes in front of `media`, for a movie of `length` ticks.
pub(super) fn header(
    file: &mut Reader,
    movie: &Movie,
    tracks: &[ClipTrack],
    media: &[Span],
    (length, timescale): (u64, u32),
) -> Option<Vec<u8>> {
    let brands = child(file, &(0..movie.moov.start), b"ftyp").and_then(|it| file.read(&it, 4));
    // The sample descriptions of QuickTime have another layout.
    let brands: &[u8] = match brands.as_deref() {
        None | Some(b"qt  ") => b"qt  \0\0\0\0qt  ",
        Some(_) => b"isom\0\0\0\0isommp42",
    };
    let mut write = |header_bytes: u64| {
        let mut moov = boxed(b"mvhd", &[&timed(0, &[timescale], length), &neutral_movie()]);
        for track in tracks {
            moov.extend(track.write(file, movie, |it| header_bytes + bytes_before(media, it))?);
        }
        let size = 16 + bytes_before(media, u64::MAX);
        let mdat = [&words([1])[..], b"mdat", &size.to_be_bytes()].concat();
        Some([boxed(b"ftyp", &[brands]), boxed(b"moov", &[&moov]), mdat].concat())
    };
    // The length does not depend on the offsets.
    let header_bytes = write(0)?.len() as u64;
    write(header_bytes)
}

impl ClipTrack<'_> {
    /// Writes the `trak` box. `position` maps an offset in the evidence to one in the clip.
    fn write(
        &self,
        file: &mut Reader,
        movie: &Movie,
        position: impl Fn(u64) -> u64,
    ) -> Option<Vec<u8>> {
        let Self { track, samples, edits } = self;
        let common_size = Some(track.common_size(file)?).filter(|_| !movie.is_fragmented);
        let common_size = common_size.unwrap_or(0);
        let mut copy = |parent: &Span, kind| {
            child(file, parent, kind).and_then(|body| file.read_all(&body, READ_BYTES_MAX))
        };
        let length = edits.iter().map(|it| it[0]).sum();
        let total = samples.iter().map(Sample::ticks).fold(0, i64::saturating_add);
        // Layer, volume, rotation and size are the last 52 bytes in both versions.
        let header = copy(&track.trak, b"tkhd")?;
        let header = [&timed(3, &[track.id, 0], length)[..], &[0; 8], header.last_chunk::<52>()?];

        let numbered = || (1u32..).zip(samples);
        let mut chunk_runs: Vec<_> =
            numbered().map(|(chunk, it)| [chunk, it.count, it.description]).collect();
        chunk_runs.dedup_by_key(|run| (run[1], run[2]));
        let count = samples.iter().try_fold(0u32, |sum, it| sum.checked_add(it.count))?;
        let sizes = samples.iter().filter(|_| common_size == 0).map(|it| it.bytes);
        let offsets = samples.iter().map(|it| halves(position(it.offset)));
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
        let times = timed(0, &[track.timescale], total.try_into().ok()?);
        let media = [
            &boxed(b"mdhd", &[&times, &words([UNDETERMINED_LANGUAGE])])[..],
            &boxed(b"hdlr", &[&copy(&track.mdia, b"hdlr")?]),
            &boxed(b"minf", &information),
        ];
        let edits = self.edit_list();
        Some(boxed(
            b"trak",
            &[&boxed(b"tkhd", &header), &boxed(b"edts", &[&edits]), &boxed(b"mdia", &media)],
        ))
    }

    fn edit_list(&self) -> Vec<u8> {
        let edits = self.edits.iter().map(|it| it.map(halves));
        match self.edits.iter().flatten().all(|it| *it == PAUSE || *it < 1 << 31) {
            true => table(b"elst", 0, edits.map(|[a, b]| [a[1], b[1], NORMAL_RATE]).collect()),
            false => {
                let entries = edits.map(|[a, b]| [a[0], a[1], b[0], b[1], NORMAL_RATE]);
                table(b"elst", 1, entries.collect())
            }
        }
    }
}

/// Returns the start of `mvhd`, `tkhd` or `mdhd`, in the version that `length` needs.
fn timed(flags: u32, fields: &[u32], length: u64) -> Vec<u8> {
    words(match halves(length) {
        [0, low] => [&[flags, 0, 0], fields, &[low]].concat(),
        both => [&[1 << 24 | flags, 0, 0, 0, 0], fields, &both].concat(),
    })
}

fn halves(value: u64) -> [u32; 2] {
    [(value >> 32) as u32, value as u32]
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

/// The rest of `mvhd`, with the neutral rate, volume and matrix.
fn neutral_movie() -> Vec<u8> {
    const ONE: u32 = 1 << 16;
    let matrix = [ONE, 0, 0, 0, ONE, 0, 0, 0, 1 << 30];
    words([ONE, 1 << 24, 0, 0].into_iter().chain(matrix).chain([0; 6]).chain([u32::MAX]))
}
