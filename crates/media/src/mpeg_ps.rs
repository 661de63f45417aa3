//! MPEG program streams (H.222.0), which video recorders also export under the name `.mp4`.
//!
//! The head gives the codecs. The duration is that of the [`Timeline`], plus the frames after the last
//! stated time of each run.

use memchr::memmem;

use crate::fields::{be, duration_ms};
use crate::reader::{BLOCK, READ_BYTES_MAX, Reader, Span};
use crate::scanner::{Scanner, Stream};
use crate::timeline::{Follower, Stamp, TICKS_PER_SECOND, Timeline, elapsed};
use crate::{Properties, codec};

const START_CODE: &[u8] = &[0, 0, 1];
const PACK_CODE: [u8; 4] = [0, 0, 1, PACK];
const END: u8 = 0xb9;
const PACK: u8 = 0xba;
const SYSTEM_HEADER: u8 = 0xbb;
const STREAM_MAP: u8 = 0xbc;
const PRIVATE: u8 = 0xbd;

/// Most bytes that are searched at each end for video, and at the head for sound.
const SEARCH_BYTES_MAX: u64 = 64 * BLOCK;
const AUDIO_SEARCH_BYTES_MAX: u64 = 8 * BLOCK;
const UNIT_BYTES_MAX: usize = 1024;
/// The start of a packet that tells its length, and the longest header.
const LENGTH_BYTES: usize = 14;
const HEADER_BYTES_MAX: usize = 9 + 255;

/// Returns the offset of the first pack, if `head` is a program stream. Hikvision's recorders put a
/// header before it.
pub(crate) fn start(head: &[u8]) -> Option<u64> {
    let has_header = matches!(head.get(..4)?, b"IMKH" | b"4HKH");
    let start = if has_header { memmem::find(head, &PACK_CODE)? } else { 0 };
    let (PACK, length) = packet_header(&head[start..])? else { return None };
    packet_header(head.get(start + length as usize..)?).map(|_| start as u64)
}

/// Returns the stream ID and the whole length of a packet.
fn packet_header(bytes: &[u8]) -> Option<(u8, u64)> {
    match *bytes.strip_prefix(START_CODE)? {
        [END, ..] => Some((END, 4)),
        [PACK, 0x20..0x30, ..] => Some((PACK, 12)),
        [PACK, 0x40..0x80, ..] => Some((PACK, 14 + (be(bytes, 13, 1)? & 7))),
        [id @ SYSTEM_HEADER..=0xff, ..] => Some((id, 6 + be(bytes, 4, 2)?)),
        _ => None,
    }
}

/// Returns the next packet that starts in `rest`. Skips the padding and indexes that recorders put
/// between packs.
fn next_packet(file: &mut Reader, rest: &mut Span) -> Option<(u8, Span)> {
    const SKIP_BYTES: usize = 4096;
    while !rest.is_empty() {
        let mut all = rest.start..file.size;
        if let Some((id, length)) = packet_header(&file.read(&all, LENGTH_BYTES)?) {
            let packet = file.take(&mut all, 0, length);
            rest.start = packet.end;
            return Some((id, packet));
        }
        let bytes = file.read(&(rest.start + 1..rest.end), SKIP_BYTES + PACK_CODE.len())?;
        rest.start += 1 + memmem::find(&bytes, &PACK_CODE).unwrap_or(SKIP_BYTES) as u64;
        file.has_reserve().then_some(())?;
    }
    None
}

/// Returns the decoding time and the payload of a packet of MPEG-2 or MPEG-1.
fn contents(packet: &[u8]) -> Option<(Option<u64>, &[u8])> {
    let (flags, times, payload) = if let [0x80..0xc0, flags, length, rest @ ..] = packet.get(6..)? {
        (flags >> 6, rest, rest.get(usize::from(*length)..)?)
    } else {
        let rest = &packet[6 + packet[6..].iter().position(|&byte| byte != 0xff)?..];
        let rest = if rest[0] >> 6 == 1 { rest.get(2..)? } else { rest };
        let flags = rest.first()? >> 4 & 3;
        (flags, rest, rest.get([1, 1, 5, 10][usize::from(flags)]..)?)
    };
    let bits = flags.checked_sub(2).and_then(|second| be(times, 5 * usize::from(second), 5));
    Some((
        bits.map(|it| (it >> 33 & 7) << 30 | (it >> 17 & 0x7fff) << 15 | it >> 1 & 0x7fff),
        payload,
    ))
}

/// Reads the clock. Only the time of decoding matters for the duration.
fn stamp(packet: &[u8]) -> Option<Stamp> {
    contents(packet)?.0.map(|decoded| Stamp { shown: decoded, decoded })
}

/// Follows the clock of the video while the content passes by.
pub(crate) struct Packets {
    /// The offset of the next packet, or where the search for one continues.
    next: u64,
    is_searching: bool,
    /// The bytes from there on, which are too few for a header.
    partial: Vec<u8>,
    clock: Follower,
}

impl Packets {
    pub(crate) fn new(head: &[u8]) -> Option<Self> {
        let next = start(head)?;
        Some(Self { next, is_searching: false, partial: Vec::new(), clock: Follower::default() })
    }

    /// Takes the next bytes, which start at `offset`.
    pub(crate) fn push(&mut self, offset: u64, bytes: &[u8]) {
        if !self.partial.is_empty() {
            let joined = [&self.partial, &bytes[..bytes.len().min(HEADER_BYTES_MAX)]].concat();
            self.walk(self.next, &joined);
        }
        if self.next >= offset {
            self.walk(offset, bytes);
        }
    }

    fn walk(&mut self, offset: u64, bytes: &[u8]) {
        loop {
            let rest = bytes.get((self.next - offset) as usize..).unwrap_or_default();
            let Some(length) = self.visit(rest) else { return rest.clone_into(&mut self.partial) };
            self.next += length;
        }
    }

    /// Returns the number of bytes to skip, or `None` if it needs more.
    fn visit(&mut self, rest: &[u8]) -> Option<u64> {
        let header = packet_header(rest.get(..LENGTH_BYTES)?);
        let header = header.filter(|it| !self.is_searching || it.0 == PACK);
        self.is_searching = header.is_none();
        let Some((id, length)) = header else {
            let found = memmem::find(&rest[1..], &PACK_CODE);
            return Some(1 + found.unwrap_or(rest.len() - PACK_CODE.len()) as u64);
        };
        if matches!(id, 0xe0..0xf0)
            && let Some(stamp) = stamp(rest.get(..HEADER_BYTES_MAX.min(length as usize))?)
        {
            self.clock.push(id.into(), self.next, stamp);
        }
        Some(length)
    }

    fn timeline(&self, stream: u8) -> Option<Timeline> {
        // A header that is cut short can still state a time.
        (self.partial.len() < LENGTH_BYTES).then(|| self.clock.clone().finish(stream.into()))?
    }
}

pub(crate) fn parse(
    file: &mut Reader,
    info: &mut Properties,
    scanner: &Scanner,
    start: u64,
) -> Option<()> {
    let mut rest = start..file.size;
    let (mut first_video, mut first_audio, mut has_map, mut has_audio) = (None, None, false, true);
    while (info.width.is_none() && rest.start < SEARCH_BYTES_MAX
        || has_audio && first_audio.is_none() && rest.start < AUDIO_SEARCH_BYTES_MAX)
        && let Some((id, span)) = next_packet(file, &mut rest)
    {
        let packet = file.read(&span, UNIT_BYTES_MAX)?;
        match (id, contents(&packet)) {
            (SYSTEM_HEADER, _) if !has_map => has_audio = *packet.get(9)? >> 2 > 0,
            (STREAM_MAP, _) if !has_map => {
                has_map = stream_map(info, &packet).is_some();
                has_audio = !has_map;
            }
            (0xe0..0xf0, Some((time, payload))) if info.width.is_none() => {
                first_video = first_video.or(time.and(Some(id)));
                if info.video_codec.is_none() {
                    info.video_codec = codec::video_stream_name(payload).map(str::to_owned);
                }
                let size = info.video_codec.as_ref().and_then(|it| codec::resolution(it, payload));
                (info.width, info.height) = size.unzip();
            }
            (0xc0..0xe0 | PRIVATE, Some((time, payload))) if id != PRIVATE || !has_map => {
                if let Some(name) = audio_name(id, payload) {
                    first_audio = first_audio.or(time.and(Some(id)));
                    info.audio_codec.get_or_insert_with(|| name.to_owned());
                }
            }
            _ => {}
        }
    }
    if first_video.is_some() {
        info.video_codec.get_or_insert_with(|| "unknown".to_owned());
    }
    let stream = first_video.or(first_audio)?;
    let name = info.video_codec.as_deref().unwrap_or_default();
    info.duration_ms = duration(file, scanner, stream, name);
    Some(())
}

/// Reads the codecs, including those that GB/T 28181 adds.
fn stream_map(info: &mut Properties, packet: &[u8]) -> Option<()> {
    let at = 10 + be(packet, 8, 2)? as usize;
    let mut entries = packet.get(at + 2..)?.get(..be(packet, at, 2)? as usize)?;
    while let [kind, id, ..] = *entries {
        let name = match kind {
            0x01 => "mpeg1video",
            0x02 => "mpeg2video",
            0x03 | 0x04 => "mp2",
            0x0f => "aac",
            0x10 => "mpeg4",
            0x1b => "h264",
            0x24 => "hevc",
            0x80 | 0x9b => "svac",
            0x81 => "ac3",
            0x90 => "pcm_alaw",
            0x91 => "pcm_mulaw",
            0x93 => "g723_1",
            0x99 => "g729",
            _ => "unknown",
        };
        match (id, name) {
            (0xe0..0xf0, _) => _ = info.video_codec.get_or_insert_with(|| name.to_owned()),
            (0xc0..0xe0, _) | (PRIVATE, "ac3") => {
                _ = info.audio_codec.get_or_insert_with(|| name.to_owned())
            }
            _ => {}
        }
        entries = entries.get(4 + be(entries, 2, 2)? as usize..)?;
    }
    Some(())
}

fn audio_name(id: u8, payload: &[u8]) -> Option<&'static str> {
    match (id, payload.first()?) {
        (PRIVATE, 0x80..0x88) => Some("ac3"),
        (PRIVATE, 0x88..0x90) => Some("dts"),
        (PRIVATE, 0xa0..0xb0) => Some("pcm_dvd"),
        (PRIVATE, _) => None,
        _ => Some(codec::audio_stream_name(payload).unwrap_or("unknown")),
    }
}

fn duration(file: &mut Reader, scanner: &Scanner, stream: u8, codec: &str) -> Option<u64> {
    let followed = match scanner.of_whole(file.size) {
        Some(Stream::Program(packets)) => packets.timeline(stream),
        _ => None,
    };
    let timeline = followed.or_else(|| search(file, stream))?;
    let bounds = Vec::from_iter([0].into_iter().chain(timeline.restarts()).chain([file.size]));
    // The end of the file is read first, because it reveals truncation.
    let tails = bounds.windows(2).rev().map(|run| tail(file, run[0]..run[1], stream, codec));
    let tails: Vec<_> = tails.collect();
    let Some(usual) = tails.iter().find_map(|it| it.1) else { return timeline.duration_ms() };
    let ticks: u64 = tails.iter().map(|(frames, ticks)| frames * ticks.unwrap_or(usual)).sum();
    duration_ms(timeline.stated_ticks() + ticks, TICKS_PER_SECOND)
}

fn search(file: &mut Reader, stream: u8) -> Option<Timeline> {
    Timeline::search(file, 0, &|file, mut rest, accept| {
        rest.end = rest.end.min(file.size);
        loop {
            let (id, span) = next_packet(file, &mut rest)?;
            if id == stream
                && let Some(stamp) = stamp(&file.read(&span, HEADER_BYTES_MAX)?)
                && accept(span.start, stamp).is_some()
            {
                return Some(());
            }
        }
    })
}

/// Returns the number of frames from the last stated time of a run on, and the ticks of each if the
/// run states two times.
fn tail(file: &mut Reader, run: Span, stream: u8, codec: &str) -> (u64, Option<u64>) {
    for blocks in [1, 2, 4, 8, 16, 64] {
        let from = run.start.max(run.end.div_ceil(BLOCK).saturating_sub(blocks) * BLOCK);
        let (mut rest, mut pictures, mut times) = (from..run.end, 0, Vec::new());
        while file.has_reserve()
            && let Some((id, span)) = next_packet(file, &mut rest)
        {
            if id == stream
                && let Some(packet) = file.read(&span, READ_BYTES_MAX)
                && let Some((time, payload)) = contents(&packet)
            {
                times.extend(time.map(|it| (it, pictures)));
                pictures += codec::count_pictures(codec, payload);
            }
        }
        times.dedup_by_key(|it| it.0);
        let frames = times.last().map_or(1, |it| (pictures - it.1).max(1));
        if let [.., (previous, earlier), (last, before)] = times[..] {
            let ticks = elapsed(previous, last).max(0).unsigned_abs() / (before - earlier).max(1);
            return (frames, Some(ticks.min(TICKS_PER_SECOND.into())));
        } else if from == run.start {
            return (frames, None);
        }
    }
    (1, None)
}
