//! Clips and playlists of transport streams. They have no index, so frames are found by scanning
//! from estimated positions. A clip is the program's tables, followed by whole PES packets.

pub(crate) mod v1;
mod video;

use std::collections::BTreeMap;

use custos_core::media::{Container, MediaInfo};
use mpeg2ts_reader::packet::Packet;

use self::video::{TICKS_PER_MS, Video};
use super::timeline::{Stamp, Timeline, find_in};
use super::{
    M2TS_BYTES, SEARCH_BLOCKS_MAX, SYNC_PACKETS, TICKS_PER_SECOND, find_unit, program, stride,
};
use crate::playback::selection::{Listing, Role, Unit, select};
use crate::playback::{
    ClipError, ClipFile, Playlist, Times, covering_millis, millis, nanos, ticks,
};
use crate::reader::{BLOCK, Reader, Span};

/// A playlist has about this many segments, because each costs a scan to the next key frame.
const SEGMENTS_MAX: u64 = 128;
/// The start of a frame that is searched for its parameters and its type.
const FRAME_HEAD_BYTES: usize = 4096;
/// A stream of data whose time is farther than this from the picture has a clock of its own.
const DATA_TICKS_MAX: i64 = 5 * TICKS_PER_SECOND as i64;

/// The first program of a transport stream.
struct Stream {
    stride: usize,
    main: u16,
    audio: Option<u16>,
    video_codec: Option<String>,
    timeline: Timeline,
}

impl Stream {
    fn read(file: &mut Reader) -> Option<Self> {
        let stride = stride(&file.read(&(0..file.size), (SYNC_PACKETS + 1) * M2TS_BYTES)?)?;
        let mut info = MediaInfo::of_container(Container::MpegTs);
        let program = |_, unit: &[u8]| program(unit, &mut info, stride);
        let program = find_unit(file, stride, SEARCH_BLOCKS_MAX, program)?;
        let main = program.video.or(program.audio)?;
        let timeline = Timeline::read(file, stride, main)?;
        Some(Self { stride, main, audio: program.audio, video_codec: info.video_codec, timeline })
    }

    /// Returns the offset of a frame shortly before `time`, or the start of the file.
    fn bisect(&self, file: &mut Reader, time: i64) -> u64 {
        let ticks = ticks(time, TICKS_PER_SECOND);
        let mut span = self.timeline.surroundings(ticks);
        while span.end - span.start > BLOCK {
            let middle = span.start.midpoint(span.end);
            let frame = find_in(file, self.stride, middle..span.end, |offset, packet| {
                let stamp = Stamp::of(&packet).filter(|_| u16::from(packet.pid()) == self.main)?;
                Some((offset, self.timeline.decoded_at(offset, stamp.decoded)))
            });
            match frame {
                Some((offset, found)) if found < ticks => span.start = offset,
                _ => span.end = middle,
            }
        }
        span.start
    }

    fn list(&self, file: &mut Reader, listing: &mut Listing) -> Result<(), ClipError> {
        // The margin gives a listing after the end of the recording its last frames.
        let start = self.bisect(file, listing.from).saturating_sub(BLOCK);
        let (open, head) = Default::default();
        let mut lister = Lister { stream: self, listing, open, head, decoded_at: None };
        lister.decoded_at = (start == 0).then_some(0);
        let outcome = find_in(file, self.stride, start..file.size, |offset, packet| {
            let result = lister.add(offset, &packet);
            (result.is_err() || lister.listing.is_complete()).then_some(result)
        });
        lister.finish_frame();
        listing.has_file_end = outcome.is_none();
        outcome.unwrap_or(Ok(()))
    }
}

/// Turns packets into the units of a listing.
struct Lister<'a> {
    stream: &'a Stream,
    listing: &'a mut Listing,
    /// The number of the latest unit of each packet ID.
    open: BTreeMap<u16, usize>,
    /// The first bytes of the latest frame, and its ticks.
    head: Vec<u8>,
    decoded_at: Option<i64>,
}

impl Lister<'_> {
    fn add(&mut self, offset: u64, packet: &Packet) -> Result<(), ClipError> {
        let (pid, span) = (u16::from(packet.pid()), offset..offset + self.stream.stride as u64);
        let open = self.open.get(&pid).copied();
        let start = match Stamp::of(packet) {
            Some(stamp) if pid == self.stream.main => Some(self.frame_start(offset, stamp)?),
            Some(stamp) => self.other_start(offset, stamp, packet),
            None => None,
        };
        // Some recorders divide a frame into several PES packets with the same time.
        let time = open.map(|it| self.listing.units[it].shown.start);
        if let Some((role, time)) = start.filter(|it| Some(it.1) != time) {
            if role == Role::Main {
                self.finish_frame();
            }
            self.open.insert(pid, self.listing.units.len());
            let is_key = packet.adaptation_field().is_some_and(|it| it.random_access_indicator());
            let (spans, track) = (vec![span], pid.into());
            self.listing.push(Unit {
                spans,
                track,
                role,
                shown: time..time,
                is_key,
                group: None,
            })?;
        } else if let Some(number) = open {
            self.listing.extend(number, span)?;
        }
        if pid == self.stream.main && self.head.len() < FRAME_HEAD_BYTES {
            self.head.extend_from_slice(packet.payload().unwrap_or_default());
        }
        Ok(())
    }

    fn frame_start(&mut self, offset: u64, stamp: Stamp) -> Result<(Role, i64), ClipError> {
        let timeline = &self.stream.timeline;
        let ticks = timeline.decoded_at(offset, stamp.decoded);
        match self.decoded_at.replace(ticks) {
            // The timeline lacks this restart.
            Some(previous) if timeline.is_jump(ticks - previous) => {
                Err(ClipError::ClockJump(millis(nanos(previous, TICKS_PER_SECOND))))
            }
            _ => Ok((Role::Main, nanos(timeline.shown_at(offset, stamp.shown), TICKS_PER_SECOND))),
        }
    }

    fn other_start(&self, offset: u64, stamp: Stamp, packet: &Packet) -> Option<(Role, i64)> {
        let near = self.decoded_at?;
        let ticks = self.stream.timeline.shown_near(offset, stamp.shown, near);
        let is_near = (ticks - near).abs() <= DATA_TICKS_MAX;
        let (role, ticks) = match packet.payload()?.get(3)? {
            _ if Some(packet.pid().into()) == self.stream.audio => (Role::Sound, ticks),
            0xc0..0xe0 if is_near => (Role::Sound, ticks),
            _ => (Role::Other, if is_near { ticks } else { near }),
        };
        Some((role, nanos(ticks, TICKS_PER_SECOND)))
    }

    fn finish_frame(&mut self) {
        if let Some(&number) = self.open.get(&self.stream.main) {
            let (unit, codec) = (&mut self.listing.units[number], &self.stream.video_codec);
            unit.is_key = starts_decoding(codec.as_deref(), &self.head).unwrap_or(unit.is_key);
        }
        self.head.clear();
    }
}

/// Whether a frame has the parameters of its stream and needs no other frame. Returns `None` if
/// only the mark in its first packet can tell.
fn starts_decoding(video_codec: Option<&str>, head: &[u8]) -> Option<bool> {
    let Some(codec) = video_codec else { return Some(true) };
    let mut has_parameters = false;
    for at in memchr::memmem::find_iter(head, &[0, 0, 1]) {
        let Some(&[code, next]) = head.get(at + 3..at + 5) else { break };
        match codec {
            // The header of a PES packet.
            _ if code >= 0xe0 => {}
            "h264" => match code & 0x1f {
                7 => has_parameters = true,
                // These bits start the first slice of an intra-coded picture.
                1 => return Some(has_parameters && matches!(next, 0x88 | 0xb0..0xc0)),
                5 => break,
                _ => {}
            },
            "hevc" => match code >> 1 {
                33 => has_parameters = true,
                ..16 => return Some(false),
                16..=31 => break,
                _ => {}
            },
            "mpeg1video" | "mpeg2video" => has_parameters |= code == 0xb3,
            "mpeg4" if matches!(code, 0xb0 | 0xb3) => return Some(true),
            _ => {}
        }
    }
    matches!(codec, "h264" | "hevc" | "mpeg1video" | "mpeg2video").then_some(has_parameters)
}

/// Returns the packets of the first program association table and program map table.
fn tables(file: &mut Reader, stride: usize) -> Option<[Span; 2]> {
    let [association, map] = [0, 2].map(|table_id| {
        find_in(file, stride, 0..SEARCH_BLOCKS_MAX * BLOCK, |offset, packet| {
            let payload = packet.payload().filter(|_| packet.payload_unit_start_indicator())?;
            let is_match = (u16::from(packet.pid()) == 0) == (table_id == 0)
                && payload.get(1 + usize::from(*payload.first()?)) == Some(&table_id);
            is_match.then(|| offset..offset + stride as u64)
        })
    });
    Some([association?, map?])
}

/// Returns the header of a clip, and the bytes that it is a copy of.
fn header(file: &mut Reader, stride: usize) -> Option<(Vec<u8>, Vec<Span>)> {
    let [association, map] = tables(file, stride)?;
    let header = [file.read(&association, stride)?, file.read(&map, stride)?].concat();
    Some((header, vec![association, map]))
}

pub(crate) fn clip(file: &mut Reader, marked: &Times) -> Result<ClipFile, ClipError> {
    let unreadable = "no stream of picture or sound whose clock can be followed to its end";
    let stream = Stream::read(file).ok_or(ClipError::Unsupported(unreadable))?;
    let selection = select(marked, 0, |listing| stream.list(file, listing))?;
    let (header, index) = header(file, stream.stride).ok_or(ClipError::Damaged)?;
    let (media, covered_ms) = (selection.media(Vec::new()), covering_millis(&selection.covered));
    Ok(ClipFile { header, index, media, covered_ms })
}

pub(crate) fn playlist(file: &mut Reader) -> Option<Playlist> {
    let video = Video::find(file).filter(|it| it.stride == Packet::SIZE)?;
    let timeline = Timeline::read(file, video.stride, video.pid)?;
    let [association, map] = tables(file, video.stride)?;
    let mut playlist = Playlist::new(None);
    let step = (file.size / SEGMENTS_MAX).max(BLOCK);
    let (mut from, mut restarts) = (0, timeline.restarts().peekable());
    while let Some(frame) =
        video.find_frame(file, from, |it| it.is_key || restarts.peek() == Some(&it.packet))
    {
        if !frame.has_tables && association.start < map.start {
            playlist.header = Some(association.start..map.end);
        }
        let ms =
            timeline.decoded_at(frame.packet, frame.clock).max(0).unsigned_abs() / TICKS_PER_MS;
        match restarts.next_if(|it| *it <= frame.packet) {
            Some(at) => playlist.add_restart(frame.offset, ms, timeline.shift_ms(at)),
            None => playlist.add_key_frame(frame.offset, ms),
        }
        // The tables of a new run precede its first frame.
        let margin = (SYNC_PACKETS * Packet::SIZE) as u64;
        let restart = restarts.peek().map_or(u64::MAX, |it| it.saturating_sub(margin));
        from = (frame.offset + step).min(restart).max(frame.packet + Packet::SIZE as u64);
    }
    let end = file.size - (file.size - association.start) % Packet::SIZE as u64;
    playlist.finish(end, timeline.duration_ms()?)
}
