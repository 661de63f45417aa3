//! The Advanced Systems Format of WMV and WMA files. An object has a GUID, a size and a body.

use custos_core::media::TimeSource;

use crate::fields::{duration_ms, le, le32, time};
use crate::reader::{FIELD_BYTES_MAX, Reader, Span};
use crate::{Properties, codec};

const HEADER: &[u8] = b"\x30\x26\xb2\x75\x8e\x66\xcf\x11\xa6\xd9\x00\xaa\x00\x62\xce\x6c";
// The first field of a GUID suffices to tell these apart.
const FILE_PROPERTIES: u32 = 0x8cab_dca1;
const STREAM_PROPERTIES: u32 = 0xb7dc_0791;
const AUDIO: u32 = 0xf869_9e40;
const VIDEO: u32 = 0xbc19_efc0;

/// The data object has this much before its packets.
const DATA_HEADER_BYTES: u64 = 50;
/// Room for the index and the padding after the last packet.
const TRAILER_BYTES_MAX: u64 = 4 << 20;

const TICKS_PER_MS: u64 = 10_000;
const MS_1601_TO_1970: i64 = 11_644_473_600_000;

pub(crate) fn matches(head: &[u8]) -> bool {
    head.starts_with(HEADER)
}

pub(crate) fn parse(file: &mut Reader, info: &mut Properties) -> Option<()> {
    let mut rest = 0..file.size;
    let (_, mut objects) = next_object(file, &mut rest)?;
    objects.start += 6;
    let mut packet_bytes = None;
    while let Some((id, body)) = next_object(file, &mut objects) {
        match id {
            FILE_PROPERTIES => {
                let body = file.read(&body, FIELD_BYTES_MAX)?;
                packet_bytes = le(&body, 72, 4);
                times(info, &body)?;
            }
            STREAM_PROPERTIES => stream(info, &file.read(&body, FIELD_BYTES_MAX)?)?,
            _ => {}
        }
    }
    // The size of the data reveals truncation. A broadcast states neither it nor a duration.
    if info.duration_ms.is_some() {
        next_object(file, &mut rest)?;
    } else if let Some(packet_bytes) = packet_bytes {
        info.duration_ms = duration_of_packets(file, rest.start + DATA_HEADER_BYTES, packet_bytes);
    }
    (info.video_codec.is_some() || info.audio_codec.is_some()).then_some(())
}

/// All packets have the same size, and each states when it is sent.
fn duration_of_packets(file: &mut Reader, start: u64, packet_bytes: u64) -> Option<u64> {
    let count = file.size.checked_sub(start)?.checked_div(packet_bytes)?;
    let mut times =
        |number: u64| packet_ms(&file.read(&(start + number * packet_bytes..file.size), 40)?);
    let first = times(0)?;
    let last =
        (0..count).rev().take(1 + (TRAILER_BYTES_MAX / packet_bytes) as usize).find_map(times)?;
    duration_ms(last.end.checked_sub(first.start)?, 1000)
}

/// Returns the time that a packet covers, or `None` for other bytes.
fn packet_ms(bytes: &[u8]) -> Option<std::ops::Range<u64>> {
    const NO_ERROR_CORRECTION: &[u8] = b"\x82\0\0";
    const PAYLOAD_LAYOUT: u8 = 0x5d;
    let [flags @ 0..0x80, PAYLOAD_LAYOUT, rest @ ..] = bytes.strip_prefix(NO_ERROR_CORRECTION)?
    else {
        return None;
    };
    // The flags have the widths of three fields: length, sequence and padding.
    let at: usize =
        [5u8, 1, 3].map(|shift| [0usize, 1, 2, 4][usize::from(*flags >> shift & 3)]).iter().sum();
    let sent = le(rest, at, 4)?;
    Some(sent..sent + le(rest, at + 4, 2)?)
}

fn next_object(file: &mut Reader, rest: &mut Span) -> Option<(u32, Span)> {
    let header = file.read(rest, 24)?;
    let length = le(&header, 16, 8)?.checked_sub(24)?;
    Some((le32(&header, 0)?, file.take(rest, 24, length)))
}

fn times(info: &mut Properties, body: &[u8]) -> Option<()> {
    let is_broadcast = le32(body, 64)? & 1 == 1;
    if !is_broadcast {
        let created_ms = (le(body, 24, 8)? / TICKS_PER_MS).cast_signed();
        info.offer_time(time(created_ms - MS_1601_TO_1970), TimeSource::Header);
        let (played_ms, preroll_ms) = (le(body, 40, 8)? / TICKS_PER_MS, le(body, 56, 8)?);
        info.duration_ms = duration_ms(played_ms.saturating_sub(preroll_ms), 1000);
    }
    Some(())
}

fn stream(info: &mut Properties, body: &[u8]) -> Option<()> {
    let format = body.get(54..)?;
    match le32(body, 0)? {
        VIDEO if info.video_codec.is_none() => {
            info.video_codec = Some(codec::name(format.get(27..31)?));
            info.width = le32(format, 0);
            info.height = le32(format, 4);
        }
        AUDIO if info.audio_codec.is_none() => info.audio_codec = Some(codec::wave_name(format)?),
        _ => {}
    }
    Some(())
}
