//! Lists the samples of a track, from its tables and from fragments.

use std::iter::{repeat, repeat_n};
use std::ops::ControlFlow;

use mp4_atom::{Mdhd, Mvhd, Tfdt, Tfhd, Tkhd, Trex, Trun};

use super::fragments::RUN_BYTES_MAX;
use super::{TRACKS_MAX, child, decode, next_box, seek, value};
use crate::fields::{array, be};
use crate::reader::{FIELD_BYTES_MAX, Reader, Span};

/// All tables of one track: about ten hours of video.
const TABLES_BYTES_MAX: usize = 24 << 20;
/// Most samples that are listed for one track.
const SAMPLES_MAX: usize = 8 << 20;
const NOT_KEY: u32 = 1 << 16;

pub(super) struct Movie {
    /// The whole box.
    pub(super) moov: Span,
    pub(super) is_fragmented: bool,
    /// The first video track comes first.
    pub(super) tracks: Vec<Track>,
}

pub(super) struct Track {
    pub(super) id: u32,
    pub(super) handler: [u8; 4],
    pub(super) timescale: u32,
    /// The time of the track that is shown at the start of the movie.
    pub(super) origin: i64,
    /// Bodies of its boxes.
    pub(super) trak: Span,
    pub(super) mdia: Span,
    pub(super) stbl: Span,
    defaults: Trex,
}

/// Adjacent samples of equal size and duration. Only uncompressed audio has more than one.
#[derive(Clone, Copy)]
pub(super) struct Sample {
    pub(super) offset: u64,
    /// Of all of them.
    pub(super) bytes: u32,
    pub(super) count: u32,
    pub(super) decoded_at: i64,
    /// Of each of them.
    pub(super) duration: u32,
    /// Time from decoding to presentation.
    pub(super) delay: i32,
    pub(super) is_key: bool,
}

impl Sample {
    pub(super) fn shown_at(&self) -> i64 {
        self.decoded_at.saturating_add(self.delay.into())
    }

    pub(super) fn ticks(&self) -> i64 {
        i64::from(self.count).saturating_mul(self.duration.into())
    }
}

/// A `moof` box and its samples, each with the position of its track in [`Movie::tracks`].
pub(super) struct Fragment {
    pub(super) start: u64,
    pub(super) samples: Vec<(usize, Sample)>,
    /// It states its times, and its offsets are relative, so it plays without the rest of the file.
    pub(super) is_independent: bool,
}

impl Movie {
    pub(super) fn read(file: &mut Reader) -> Option<Self> {
        let mut rest = 0..file.size;
        let (start, body) = loop {
            let start = rest.start;
            if let (kind, body) = next_box(file, &mut rest)?
                && &kind == b"moov"
            {
                break (start, body);
            }
        };
        let timescale = decode::<Mvhd>(&value(file, &body, b"mvhd")?)?.timescale;
        let (mut tracks, mut children) = (Vec::new(), body.clone());
        while let Some(trak) = seek(file, &mut children, b"trak")
            && tracks.len() < TRACKS_MAX
        {
            tracks.extend(Track::read(file, trak, timescale));
        }
        tracks.sort_by_key(|it| (&it.handler != b"vide", &it.handler != b"soun"));
        let extends = child(file, &body, b"mvex");
        let mut defaults = extends.clone().unwrap_or_default();
        while let Some(body) = seek(file, &mut defaults, b"trex") {
            let trex: Trex = decode(&file.read(&body, FIELD_BYTES_MAX)?)?;
            if let Some(track) = tracks.iter_mut().find(|it| it.id == trex.track_id) {
                track.defaults = trex;
            }
        }
        Some(Self { moov: start..body.end, is_fragmented: extends.is_some(), tracks })
    }

    /// Visits the samples of a track in the order of decoding.
    pub(super) fn samples(
        &self,
        file: &mut Reader,
        track: usize,
        mut visit: impl FnMut(Sample) -> ControlFlow<()>,
    ) -> Option<()> {
        let mut times = vec![0; self.tracks.len()];
        let mut count = 0;
        let mut visit = |sample| {
            count += 1;
            if count > SAMPLES_MAX { ControlFlow::Break(()) } else { visit(sample) }
        };
        let mut flow = self.tracks[track].table_samples(file, &mut times[track], &mut visit)?;
        let mut rest = if self.is_fragmented { self.moov.end..file.size } else { 0..0 };
        // Fragments count from the first one, whatever time it states.
        let mut first = (times[track] > 0).then_some(0);
        while flow.is_continue()
            && let Some(fragment) = self.next_fragment(file, &mut rest, &mut times)
        {
            if first.is_none() {
                first = fragment.samples.iter().find(|it| it.0 == track).map(|it| it.1.decoded_at);
            }
            flow =
                fragment.samples.into_iter().filter(|it| it.0 == track).try_for_each(|(_, it)| {
                    visit(Sample { decoded_at: it.decoded_at - first.unwrap_or(0), ..it })
                });
        }
        (count <= SAMPLES_MAX && file.is_readable()).then_some(())
    }

    /// Advances `rest` past the next `moof`. `times` has the end of each track so far.
    pub(super) fn next_fragment(
        &self,
        file: &mut Reader,
        rest: &mut Span,
        times: &mut [i64],
    ) -> Option<Fragment> {
        let mut children = seek(file, rest, b"moof")?;
        let start = children.start - 8;
        let mut fragment = Fragment { start, samples: Vec::new(), is_independent: true };
        let mut offset = start;
        while let Some(mut body) = seek(file, &mut children, b"traf") {
            let header: Tfhd = decode(&value(file, &body, b"tfhd")?)?;
            let number = self.tracks.iter().position(|it| it.id == header.track_id)?;
            let defaults = &self.tracks[number].defaults;
            let stated = value(file, &body, b"tfdt").and_then(|bytes| decode::<Tfdt>(&bytes));
            fragment.is_independent &= stated.is_some() && header.base_data_offset.is_none();
            if let Some(stated) = stated {
                times[number] = stated.base_media_decode_time.try_into().ok()?;
            }
            let relative = if header.default_base_is_moof { start } else { offset };
            let base = header.base_data_offset.unwrap_or(relative);
            offset = base;
            while let Some(run) = seek(file, &mut body, b"trun") {
                let run: Trun = decode(&file.read(&run, RUN_BYTES_MAX)?)?;
                if let Some(distance) = run.data_offset {
                    offset = base.checked_add_signed(distance.into())?;
                }
                file.spend(run.samples.len())?;
                (fragment.samples.len() + run.samples.len() <= RUN_BYTES_MAX / 4).then_some(())?;
                for entry in run.samples.iter() {
                    let (bytes, flags) = (header.default_sample_size, header.default_sample_flags);
                    let duration = entry.duration.or(header.default_sample_duration);
                    let flags = entry.flags.or(flags).unwrap_or(defaults.default_sample_flags);
                    let sample = Sample {
                        offset,
                        bytes: entry.size.or(bytes).unwrap_or(defaults.default_sample_size),
                        count: 1,
                        decoded_at: times[number],
                        duration: duration.unwrap_or(defaults.default_sample_duration),
                        delay: entry.cts.unwrap_or(0).try_into().ok()?,
                        is_key: flags & NOT_KEY == 0,
                    };
                    offset = offset.checked_add(sample.bytes.into())?;
                    times[number] = times[number].checked_add(sample.ticks())?;
                    fragment.samples.push((number, sample));
                }
            }
        }
        Some(fragment)
    }
}

impl Track {
    fn read(file: &mut Reader, trak: Span, movie_timescale: u32) -> Option<Self> {
        let mdia = child(file, &trak, b"mdia")?;
        let timescale = decode::<Mdhd>(&value(file, &mdia, b"mdhd")?)?.timescale;
        let edits = child(file, &trak, b"edts").and_then(|edts| value(file, &edts, b"elst"));
        let origin = edits.and_then(|edits| origin(&edits, timescale, movie_timescale));
        Some(Self {
            id: decode::<Tkhd>(&value(file, &trak, b"tkhd")?)?.track_id,
            handler: array(&value(file, &mdia, b"hdlr")?, 8)?,
            timescale: Some(timescale).filter(|it| *it > 0)?,
            origin: origin.unwrap_or(0),
            stbl: child(file, &mdia, b"minf").and_then(|minf| child(file, &minf, b"stbl"))?,
            defaults: Trex::default(),
            trak,
            mdia,
        })
    }

    /// Returns the size of all samples as the table states it, or 0.
    pub(super) fn common_size(&self, file: &mut Reader) -> Option<u32> {
        be(&value(file, &self.stbl, b"stsz")?, 4, 4).map(|it| it as u32)
    }

    fn table_samples(
        &self,
        file: &mut Reader,
        time: &mut i64,
        visit: &mut impl FnMut(Sample) -> ControlFlow<()>,
    ) -> Option<ControlFlow<()>> {
        let mut budget = TABLES_BYTES_MAX;
        // An absent table is empty. The entries start after version, flags and count.
        let mut table = |kind| {
            let Some(body) = child(file, &self.stbl, kind) else { return Some(Vec::new()) };
            let bytes = file.read_all(&(body.start + 8..body.end), budget)?;
            budget -= bytes.len();
            Some(bytes)
        };
        let [durations, delays, keys, runs, sizes, short, long] =
            [b"stts", b"ctts", b"stss", b"stsc", b"stsz", b"stco", b"co64"].map(&mut table);
        let (durations, delays, keys, runs) = (durations?, delays?, keys?, runs?);
        let (sizes, short, long) = (sizes?, short?, long?);
        let mut common = self.common_size(file)?;
        let is_uncompressed = common > 0 && &self.handler == b"soun" && durations.len() == 8;
        if is_uncompressed && common == 1 {
            // Old QuickTime files state channels and bits instead.
            let entry = value(file, &self.stbl, b"stsd")?;
            common = (be(&entry, 32, 2)? * be(&entry, 34, 2)? / 8).max(1) as u32;
        }

        let word = |bytes: &[u8], at| be(bytes, at, 4).unwrap_or(0) as u32;
        let expand = |entry: &[u8]| repeat_n(word(entry, 4), word(entry, 0) as usize);
        let first_duration = word(&durations, 4);
        let mut durations = durations.chunks_exact(8).flat_map(expand);
        let mut delays = delays.chunks_exact(8).flat_map(expand).chain(repeat(0));
        let mut sizes = sizes.chunks_exact(4).skip(1).map(|it| word(it, 0));
        let are_all_keys = keys.is_empty();
        let mut keys = keys.chunks_exact(4).map(|it| word(it, 0)).peekable();
        let mut runs = runs.chunks_exact(12).peekable();
        let offsets = short.chunks_exact(4).chain(long.chunks_exact(8));
        let (mut number, mut per_chunk) = (0u32, 0);
        for (chunk, offset) in (1..).zip(offsets) {
            while let Some(run) = runs.next_if(|run| word(run, 0) <= chunk) {
                // A clip has only the first sample description.
                per_chunk = Some(word(run, 4)).filter(|_| word(run, 8) == 1)?;
            }
            let mut offset = be(offset, 0, offset.len())?;
            let (groups, count) = if is_uncompressed { (1, per_chunk) } else { (per_chunk, 1) };
            for _ in 0..groups {
                number = number.checked_add(1)?;
                let duration = if is_uncompressed { first_duration } else { durations.next()? };
                let sample = Sample {
                    offset,
                    bytes: if common > 0 { common.checked_mul(count)? } else { sizes.next()? },
                    count,
                    decoded_at: *time,
                    duration,
                    delay: delays.next()?.cast_signed(),
                    is_key: are_all_keys || keys.next_if_eq(&number).is_some(),
                };
                offset = offset.checked_add(sample.bytes.into())?;
                *time = time.checked_add(sample.ticks())?;
                if visit(sample).is_break() {
                    return Some(ControlFlow::Break(()));
                }
            }
        }
        Some(ControlFlow::Continue(()))
    }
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
