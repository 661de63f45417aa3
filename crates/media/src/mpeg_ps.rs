//! MPEG program streams (H.222.0), which video recorders also export under the name `.mp4`.
//!
//! The head gives the codecs. The duration is the difference between the decoding times at the head
//! and at the tail, plus the frames after the last stated time.

use memchr::memmem;

use crate::fields::{be, duration_ms};
use crate::reader::{BLOCK, READ_BYTES_MAX, Reader, Span};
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
const TICKS_PER_SECOND: u32 = 90_000;
const TICKS_WRAP: u64 = 1 << 33;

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

/// Returns the next packet. Skips the padding and indexes that recorders put between packs.
fn next_packet(file: &mut Reader, rest: &mut Span) -> Option<(u8, Span)> {
    const SKIP_BYTES: usize = 4096;
    while !rest.is_empty() {
        if let Some((id, length)) = packet_header(&file.read(rest, 14)?) {
            return Some((id, file.take(rest, 0, length)));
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

pub(crate) fn parse(file: &mut Reader, info: &mut Properties, start: u64) -> Option<()> {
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
                first_video = first_video.or(time.map(|it| (id, it)));
                if info.video_codec.is_none() {
                    info.video_codec = codec::video_stream_name(payload).map(str::to_owned);
                }
                let size = info.video_codec.as_ref().and_then(|it| codec::resolution(it, payload));
                (info.width, info.height) = size.unzip();
            }
            (0xc0..0xe0 | PRIVATE, Some((time, payload))) if id != PRIVATE || !has_map => {
                if let Some(name) = audio_name(id, payload) {
                    first_audio = first_audio.or(time.map(|it| (id, it)));
                    info.audio_codec.get_or_insert_with(|| name.to_owned());
                }
            }
            _ => {}
        }
    }
    if first_video.is_some() {
        info.video_codec.get_or_insert_with(|| "unknown".to_owned());
    }
    let (id, first) = first_video.or(first_audio)?;
    let name = info.video_codec.as_deref().unwrap_or_default();
    let last_block = (file.size - 1) / BLOCK;
    let mut tails =
        [0, 1, 3, 7, 15, 63].into_iter().map(|it| last_block.saturating_sub(it) * BLOCK);
    let end = tails.find_map(|from| end_time(file, from, id, name));
    // A restart of the clock is more likely than a recording of more than 13 hours that overflows it.
    let ticks = end
        .map(|it| it.wrapping_sub(first) % TICKS_WRAP)
        .filter(|it| end > Some(first) || *it < TICKS_WRAP / 2);
    info.duration_ms = ticks.and_then(|it| duration_ms(it, TICKS_PER_SECOND));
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

/// Returns when a stream ends, if it states two times after the offset `from`.
fn end_time(file: &mut Reader, from: u64, stream: u8, codec: &str) -> Option<u64> {
    let (mut rest, mut pictures, mut times) = (from..file.size, 0, Vec::new());
    while let Some((id, span)) = next_packet(file, &mut rest) {
        if id == stream
            && let Some((time, payload)) = contents(&file.read(&span, READ_BYTES_MAX)?)
        {
            times.extend(time.map(|it| (it, pictures)));
            pictures += codec::count_pictures(codec, payload);
        }
    }
    times.dedup_by_key(|it| it.0);
    let [.., (previous, earlier), (last, before)] = times[..] else { return None };
    let frame =
        (last.saturating_sub(previous) / (before - earlier).max(1)).min(TICKS_PER_SECOND.into());
    Some(last + frame * (pictures - before).max(1))
}
