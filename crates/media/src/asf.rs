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

const TICKS_PER_MS: u64 = 10_000;
const MS_1601_TO_1970: i64 = 11_644_473_600_000;

pub(crate) fn matches(head: &[u8]) -> bool {
    head.starts_with(HEADER)
}

pub(crate) fn parse(file: &mut Reader, info: &mut Properties) -> Option<()> {
    let mut rest = 0..file.size;
    let (_, mut objects) = next_object(file, &mut rest)?;
    objects.start += 6;
    while let Some((id, body)) = next_object(file, &mut objects) {
        match id {
            FILE_PROPERTIES => times(info, &file.read(&body, FIELD_BYTES_MAX)?)?,
            STREAM_PROPERTIES => stream(info, &file.read(&body, FIELD_BYTES_MAX)?)?,
            _ => {}
        }
    }
    // The size of the data reveals truncation. A broadcast states neither it nor a duration.
    if info.duration_ms.is_some() {
        next_object(file, &mut rest)?;
    }
    (info.video_codec.is_some() || info.audio_codec.is_some()).then_some(())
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
