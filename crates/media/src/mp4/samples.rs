//! Lists the samples of a track, from its tables and from fragments.

use std::iter::{repeat, repeat_n};
use std::ops::{ControlFlow, Range};

use mp4_atom::{Mdhd, Mvhd, Tfdt, Tfhd, Tkhd, Trex, Trun};

use super::fragments::RUN_BYTES_MAX;
use super::{TRACKS_MAX, child, decode, next_box, seek, value};
use crate::fields::{array, be};
use crate::reader::{FIELD_BYTES_MAX, Reader, Span};

/// All tables of one track: about ten hours of video.
const TABLES_BYTES_MAX: usize = 24 << 20;
/// Most samples that are listed for one track.
const SAMPLES_MAX: usize = 8 << 20;
const SAMPLES_PER_STEP: usize = 4;
const NOT_KEY: u32 = 1 << 16;

pub(super) struct Movie {
    /// The whole box.
    pub(super) moov: Span,
    pub(super) timescale: u32,
    pub(super) is_fragmented: bool,
    /// The first video track comes first.
    pub(super) tracks: Vec<Track>,
}

pub(super) struct Track {
    pub(super) id: u32,
    pub(super) handler: [u8; 4],
    pub(super) timescale: u32,
    /// Present for sound whose samples all have the same size and duration.
    pub(super) packet: Option<Packet>,
    /// Whether the table `stps`, which has the starts of open groups of pictures, gives key frames.
    pub(super) uses_open_keys: bool,
    /// Bodies of its boxes.
    pub(super) trak: Span,
    pub(super) mdia: Span,
    pub(super) stbl: Span,
    defaults: Trex,
}

/// The smallest piece of sound that can be decoded. The tables of ADPCM count its samples singly.
#[derive(Clone, Copy)]
pub(super) struct Packet {
    pub(super) samples: u32,
    pub(super) bytes: u32,
}

/// Adjacent samples of equal duration. Only a track with a [`Packet`] has more than one.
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
    /// The number of its entry in `stsd`.
    pub(super) description: u32,
}

impl Sample {
    pub(super) fn shown_at(&self) -> i64 {
        self.decoded_at.saturating_add(self.delay.into())
    }

    pub(super) fn shown_until(&self) -> i64 {
        self.shown_at().saturating_add(self.ticks().max(1))
    }

    pub(super) fn span(&self) -> Span {
        self.offset..self.offset.saturating_add(self.bytes.into())
    }

    /// Returns the packets that overlap `ticks`.
    pub(super) fn during(&self, ticks: &Range<i64>, packet: Packet) -> Self {
        let packet_ticks = (u64::from(packet.samples) * u64::from(self.duration)).max(1);
        let [start, end] = [ticks.start, ticks.end]
            .map(|it| it.saturating_sub(self.shown_at()).max(0).unsigned_abs());
        let packets = [start / packet_ticks, end.div_ceil(packet_ticks)];
        let scaled = |each: u32, all: u32| {
            packets.map(|it| it.saturating_mul(each.into()).min(all.into()) as u32)
        };
        let (samples, bytes) =
            (scaled(packet.samples, self.count), scaled(packet.bytes, self.bytes));
        Self {
            offset: self.offset + u64::from(bytes[0]),
            bytes: bytes[1] - bytes[0],
            count: samples[1] - samples[0],
            decoded_at: self.decoded_at + Self { count: samples[0], ..*self }.ticks(),
            ..*self
        }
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
            tracks.extend(Track::read(file, trak));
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
        for track in tracks.iter_mut().filter(|it| it.is_sound() && extends.is_none()) {
            track.packet = track.read_packet(file);
        }
        Some(Self { moov: start..body.end, timescale, is_fragmented: extends.is_some(), tracks })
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
        while flow.is_continue()
            && let Some(fragment) = self.next_fragment(file, &mut rest, &mut times)
        {
            let mut samples = fragment.samples.into_iter().filter(|it| it.0 == track);
            flow = samples.try_for_each(|it| visit(it.1));
        }
        // A track that is too long exhausts the limit.
        file.spend(if count > SAMPLES_MAX { usize::MAX } else { count / SAMPLES_PER_STEP })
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
            let description = header.sample_description_index;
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
                        description: description
                            .unwrap_or(defaults.default_sample_description_index)
                            .max(1),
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
    fn read(file: &mut Reader, trak: Span) -> Option<Self> {
        let mdia = child(file, &trak, b"mdia")?;
        let timescale = decode::<Mdhd>(&value(file, &mdia, b"mdhd")?)?.timescale;
        Some(Self {
            id: decode::<Tkhd>(&value(file, &trak, b"tkhd")?)?.track_id,
            handler: array(&value(file, &mdia, b"hdlr")?, 8)?,
            timescale: Some(timescale).filter(|it| *it > 0)?,
            packet: None,
            uses_open_keys: true,
            stbl: child(file, &mdia, b"minf").and_then(|minf| child(file, &minf, b"stbl"))?,
            defaults: Trex::default(),
            trak,
            mdia,
        })
    }

    pub(super) fn is_video(&self) -> bool {
        &self.handler == b"vide"
    }

    pub(super) fn is_sound(&self) -> bool {
        &self.handler == b"soun"
    }

    pub(super) fn has_oversized_tables(&self) -> bool {
        self.stbl.end - self.stbl.start > TABLES_BYTES_MAX as u64
    }

    fn read_packet(&self, file: &mut Reader) -> Option<Packet> {
        let common = self.common_size(file).filter(|it| *it > 0)?;
        let durations = child(file, &self.stbl, b"stts")?;
        let durations = file.read_all(&(durations.start + 8..durations.end), TABLES_BYTES_MAX)?;
        let duration = be(&durations, 4, 4)?;
        durations.chunks_exact(8).all(|it| be(it, 4, 4) == Some(duration)).then_some(())?;
        // QuickTime states a size of 1 in the table, and the true one in the description.
        let entry = value(file, &self.stbl, b"stsd")?;
        let field = |at, length| be(&entry, at, length).unwrap_or(0) as u32;
        let (channels, bits) = (field(32, 2), field(34, 2));
        // Version 1 of the table itself has entries without the fields of QuickTime.
        let version = if field(0, 1) == 0 { field(24, 2) } else { 0 };
        let (samples, bytes) = match (version, entry.get(12..16)?) {
            (1, _) if field(44, 4) > 0 && field(52, 4) > 0 => (field(44, 4), field(52, 4)),
            (2, _) => (field(76, 4), field(72, 4)),
            (_, b"ima4") => (64, 34 * channels),
            (_, b"agsm") => (160, 33),
            (_, b"MAC3") => (6, 2 * channels),
            (_, b"MAC6") => (6, channels),
            (_, b"ulaw" | b"alaw") => (1, channels),
            (_, b"in24") => (1, 3 * channels),
            (_, b"in32" | b"fl32") => (1, 4 * channels),
            (_, b"fl64") => (1, 8 * channels),
            _ => (1, channels * bits / 8),
        };
        let is_described =
            samples > 0 && bytes > 0 && (common == 1 || (duration == 1 && samples > 1));
        Some(if is_described {
            Packet { samples, bytes }
        } else {
            Packet { samples: 1, bytes: common }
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
        let open_keys = if self.uses_open_keys { table(b"stps")? } else { Vec::new() };
        let (durations, delays, keys, runs) = (durations?, delays?, keys?, runs?);
        let (sizes, short, long) = (sizes?, short?, long?);
        let (common, is_uniform) = (self.common_size(file)?, self.packet.is_some());

        let word = |bytes: &[u8], at| be(bytes, at, 4).unwrap_or(0) as u32;
        let expand = |entry: &[u8]| repeat_n(word(entry, 4), word(entry, 0) as usize);
        let first_duration = word(&durations, 4);
        let mut durations = durations.chunks_exact(8).flat_map(expand);
        let mut delays = delays.chunks_exact(8).flat_map(expand).chain(repeat(0));
        let mut sizes = sizes.chunks_exact(4).skip(1).map(|it| word(it, 0));
        let are_all_keys = keys.is_empty();
        let mut keys =
            [&keys, &open_keys].map(|it| it.chunks_exact(4).map(|it| word(it, 0)).peekable());
        let mut runs = runs.chunks_exact(12).peekable();
        let offsets = short.chunks_exact(4).chain(long.chunks_exact(8));
        let (mut number, mut per_chunk, mut description) = (0u32, 0, 1);
        for (chunk, offset) in (1..).zip(offsets) {
            while let Some(run) = runs.next_if(|run| word(run, 0) <= chunk) {
                (per_chunk, description) = (word(run, 4), word(run, 8));
            }
            let mut offset = be(offset, 0, offset.len())?;
            let (groups, count) = if is_uniform { (1, per_chunk) } else { (per_chunk, 1) };
            for _ in 0..groups {
                number = number.checked_add(1)?;
                let duration = if is_uniform { first_duration } else { durations.next()? };
                let sample = Sample {
                    offset,
                    bytes: match self.packet {
                        Some(it) => it.bytes.checked_mul(count.div_ceil(it.samples))?,
                        None if common > 0 => common,
                        None => sizes.next()?,
                    },
                    count,
                    decoded_at: *time,
                    duration,
                    delay: delays.next()?.cast_signed(),
                    is_key: are_all_keys
                        || keys.iter_mut().filter_map(|it| it.next_if_eq(&number)).count() > 0,
                    description,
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
