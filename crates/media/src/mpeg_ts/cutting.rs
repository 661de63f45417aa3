//! Clips and playlists of transport streams. They have no index, so frames are found by scanning
//! from estimated positions. A clip is the program's tables, followed by whole PES packets.

mod parameters;
pub(crate) mod v1;
mod video;

use std::collections::{BTreeMap, BTreeSet};

use custos_core::media::{FileProperties, Format};
use mpeg2ts_reader::packet::Packet;
use mpeg2ts_reader::psi::pmt::PmtSection;

use self::video::{TICKS_PER_MS, Video};
use super::timeline::{Stamp, Timeline, find_in};
use super::{
    M2TS_BYTES, SEARCH_BLOCKS_MAX, SYNC_PACKETS, TICKS_PER_SECOND, TICKS_WRAP, audio_name,
    find_unit, program, stride, video_name,
};
use crate::fields::be;
use crate::playback::frames::{Coding, Frame};
use crate::playback::selection::{Key, Listing, Role, Unit, select};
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
/// Longest distance between two packets of continuous sound.
const SOUND_TICKS_MAX: u64 = 2 * TICKS_PER_SECOND as u64;

/// The first program of a transport stream.
struct Stream {
    stride: usize,
    main: u16,
    sounds: BTreeSet<u16>,
    /// The codec of each picture.
    pictures: BTreeMap<u16, &'static str>,
    timeline: Timeline,
    /// Whether a clip can start with a key frame that lacks its [`parameters`].
    inserts_parameters: bool,
}

impl Stream {
    fn read(file: &mut Reader) -> Option<Self> {
        let stride = stride(&file.read(&(0..file.size), (SYNC_PACKETS + 1) * M2TS_BYTES)?)?;
        let mut info = FileProperties::of_format(Format::MpegTs);
        let (mut sounds, mut pictures) = (BTreeSet::new(), BTreeMap::new());
        let program = |_, unit: &[u8]| {
            let program = program(unit, &mut info, stride)?;
            let section = unit.get(1 + usize::from(*unit.first()?)..)?;
            let end = ((be(section, 1, 2)? & 0xfff) as usize).checked_sub(1)?;
            for stream in PmtSection::from_bytes(section.get(8..end)?).ok()?.streams() {
                let pid = u16::from(stream.elementary_pid());
                pictures.extend(video_name(&stream).map(|it| (pid, it)));
                sounds.extend(audio_name(&stream, stride).map(|_| pid));
            }
            Some(program)
        };
        let program = find_unit(file, stride, SEARCH_BLOCKS_MAX, program)?;
        let main = program.video.or(program.audio)?;
        let timeline = Timeline::read(file, stride, main)?;
        Some(Self { stride, main, sounds, pictures, timeline, inserts_parameters: true })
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

    fn clip(&self, file: &mut Reader, marked: &Times) -> Result<ClipFile, ClipError> {
        let mut bare = BTreeMap::new();
        let selection = select(marked, 0, |listing| self.list(file, listing, &mut bare))?;
        let (mut header, mut index) = header(file, self.stride).ok_or(ClipError::Damaged)?;
        let mut media = selection.media(Vec::new());
        for key in selection.key_frames() {
            let Some(&coding) = bare.get(&key.offset()) else { continue };
            let first = key.offset()..key.offset() + self.stride as u64;
            header.extend(parameters::insert(file, coding, &first).ok_or(ClipError::NoKeyFrame)?);
            let around =
                |it: Span| [it.start..it.end.min(first.start), it.start.max(first.end)..it.end];
            media = media.into_iter().flat_map(around).filter(|it| !it.is_empty()).collect();
            index.push(first);
        }
        media.first().ok_or(ClipError::NoKeyFrame)?;
        Ok(ClipFile { header, index, media, covered_ms: covering_millis(&selection.covered) })
    }

    fn list(
        &self,
        file: &mut Reader,
        listing: &mut Listing,
        bare: &mut BTreeMap<u64, Coding>,
    ) -> Result<(), ClipError> {
        // The margin gives a listing after the end of the recording its last frames.
        let start = self.bisect(file, listing.from).saturating_sub(BLOCK);
        let (open, heads, clocks) = Default::default();
        let decoded_at = (start == 0).then_some(0);
        let mut lister = Lister { stream: self, listing, bare, open, heads, decoded_at, clocks };
        let outcome = find_in(file, self.stride, start..file.size, |offset, packet| {
            let result = lister.add(offset, &packet);
            (result.is_err() || lister.listing.is_complete()).then_some(result)
        });
        self.pictures.keys().for_each(|pid| lister.finish_frame(*pid));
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
    /// The offsets of the key frames that lack their parameters.
    bare: &'a mut BTreeMap<u64, Coding>,
    /// The first bytes of the latest frame of each picture.
    heads: BTreeMap<u16, Vec<u8>>,
    /// The ticks of the latest frame of the main track.
    decoded_at: Option<i64>,
    /// The clock of that frame, and how far the sound has continued from it without a break.
    clocks: Option<(u64, u64)>,
}

impl Lister<'_> {
    fn add(&mut self, offset: u64, packet: &Packet) -> Result<(), ClipError> {
        let (pid, span) = (u16::from(packet.pid()), offset..offset + self.stream.stride as u64);
        let open = self.open.get(&pid).copied();
        let is_picture = self.stream.pictures.contains_key(&pid);
        let start = match Stamp::of(packet) {
            Some(stamp) if pid == self.stream.main => Some(self.frame_start(offset, stamp)?),
            Some(stamp) => self.other_start(offset, stamp, packet),
            None => None,
        };
        // Some recorders divide a frame into several PES packets with the same time.
        let time = open.map(|it| self.listing.units[it].shown.start);
        if let Some((role, time)) = start.filter(|it| Some(it.1) != time) {
            self.finish_frame(pid);
            self.open.insert(pid, self.listing.units.len());
            let is_key = !is_picture
                || packet.adaptation_field().is_some_and(|it| it.random_access_indicator());
            let (spans, track) = (vec![span], pid.into());
            self.listing.push(Unit {
                spans,
                track,
                role,
                shown: time..time,
                key: is_key.into(),
                group: None,
            })?;
        } else if let Some(number) = open {
            self.listing.extend(number, span)?;
        }
        if is_picture
            && let head = self.heads.entry(pid).or_default()
            && head.len() < FRAME_HEAD_BYTES
        {
            head.extend(data(packet));
        }
        Ok(())
    }

    fn frame_start(&mut self, offset: u64, stamp: Stamp) -> Result<(Role, i64), ClipError> {
        let timeline = &self.stream.timeline;
        let ticks = timeline.decoded_at(offset, stamp.decoded);
        // The timeline takes such a pause for a restart, and so has no time for its sound.
        if let Some((frame, sound)) = self.clocks.replace((stamp.decoded, 0))
            && let step = stamp.decoded.wrapping_sub(frame) % TICKS_WRAP
            && timeline.is_jump(step.cast_signed())
            && sound > step / 2
        {
            let pause = "a pause of more than ten seconds in its picture near that time";
            return Err(ClipError::Unsupported(pause));
        }
        match self.decoded_at.replace(ticks) {
            // The timeline lacks this restart.
            Some(previous) if timeline.is_jump(ticks - previous) => {
                Err(ClipError::ClockJump(millis(nanos(previous, TICKS_PER_SECOND))))
            }
            _ => Ok((Role::Main, nanos(timeline.shown_at(offset, stamp.shown), TICKS_PER_SECOND))),
        }
    }

    fn other_start(&mut self, offset: u64, stamp: Stamp, packet: &Packet) -> Option<(Role, i64)> {
        let near = self.decoded_at?;
        let ticks = self.stream.timeline.shown_near(offset, stamp.shown, near);
        let is_near = (ticks - near).abs() <= DATA_TICKS_MAX;
        let pid = packet.pid().into();
        let is_sound = self.stream.sounds.contains(&pid);
        if let Some((frame, sound)) = self.clocks.as_mut().filter(|_| is_sound) {
            let step = stamp.shown.wrapping_sub(*frame + *sound) % TICKS_WRAP;
            *sound += if step <= SOUND_TICKS_MAX { step } else { 0 };
        }
        let (role, ticks) = match packet.payload()?.get(3)? {
            _ if is_sound => (Role::Sound, ticks),
            _ if self.stream.pictures.contains_key(&pid) => (Role::Picture, ticks),
            0xc0..0xe0 if is_near => (Role::Sound, ticks),
            _ => (Role::Other, if is_near { ticks } else { near }),
        };
        Some((role, nanos(ticks, TICKS_PER_SECOND)))
    }

    /// Decides from its content whether the latest frame of a picture is a key frame.
    fn finish_frame(&mut self, pid: u16) {
        let Some((head, &number)) = self.heads.remove(&pid).zip(self.open.get(&pid)) else {
            return;
        };
        let (unit, codec) = (&mut self.listing.units[number], self.stream.pictures[&pid]);
        let has_code = |code: u8| parameters::units(&head).any(|it| it.first() == Some(&code));
        unit.key = match (Coding::of(codec), codec) {
            (Some(coding), _) => match coding.frame(parameters::units(&head)) {
                Some(Frame::Refresh) => Key::Refresh,
                Some(Frame::Dependent) => Key::No,
                _ if parameters::are_in(coding, &head) => Key::Yes,
                Some(Frame::Reset | Frame::Open) if self.stream.inserts_parameters => {
                    self.bare.insert(unit.offset(), coding);
                    Key::Yes
                }
                _ => Key::No,
            },
            (_, "mpeg1video" | "mpeg2video") => has_code(0xb3).into(),
            (_, "mpeg4") if has_code(0xb0) || has_code(0xb3) => Key::Yes,
            // Only the mark in its first packet can tell.
            _ => unit.key,
        };
    }
}

/// Returns the payload without the header of a PES packet, whose times can look like a start code.
fn data<'a>(packet: &'a Packet) -> &'a [u8] {
    let payload = packet.payload().unwrap_or_default();
    let fields = payload.get(8).filter(|_| packet.payload_unit_start_indicator());
    payload.get(fields.map_or(0, |it| 9 + usize::from(*it))..).unwrap_or_default()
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
    match stream.clip(file, marked) {
        Err(ClipError::NoKeyFrame) => {
            Stream { inserts_parameters: false, ..stream }.clip(file, marked)
        }
        result => result,
    }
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
