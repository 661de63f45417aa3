//! The files of Dahua's recorders. Each frame has a header with its length and the local time.

use custos_core::Timestamp;
use custos_core::media::TimeSource;

use crate::fields::{civil, duration_ms, le, le32};
use crate::reader::{BLOCK, Reader};
use crate::{Properties, codec};

const MARKER: [u8; 4] = *b"DHAV";
const HEADER_BYTES: usize = 24;
const AUDIO: u8 = 0xf0;
const KEY_FRAME: u8 = 0xfd;
const OTHER_FRAME: u8 = 0xfc;
/// Most bytes that are searched at each end for a video frame.
const SEARCH_BYTES_MAX: u64 = 64 * BLOCK;
/// A file with sound has some among so many frames.
const FIRST_FRAMES: usize = 12;

/// Returns the offset of the first frame, if `head` is such a file.
pub(crate) fn start(head: &[u8]) -> Option<u64> {
    let start = if head.starts_with(b"DAHUA") { 1024 } else { 0 };
    matches!(head.get(start..)?.strip_prefix(&MARKER)?, [0xf0..=0xff, ..]).then_some(start as u64)
}

#[derive(Clone, Copy)]
struct Frame {
    kind: u8,
    /// Offsets in the file.
    payload: u64,
    end: u64,
    time: Option<Timestamp>,
    /// Milliseconds, which overflow about once a minute.
    counter: u16,
}

impl Frame {
    fn read(file: &mut Reader, at: u64) -> Option<Self> {
        let header =
            file.read(&(at..file.size), HEADER_BYTES).filter(|it| it.starts_with(&MARKER))?;
        let payload = at + HEADER_BYTES as u64 + le(&header, 22, 1)?;
        let (end, date) = (at + le(&header, 12, 4)?, le32(&header, 16)?);
        let parts = [(26, 63), (22, 15), (17, 31), (12, 31), (6, 63), (0, 63)];
        let time = civil(parts.map(|(shift, mask)| Some(date >> shift & mask)));
        let (kind, counter) = (header[4], le(&header, 20, 2)? as u16);
        (kind >= AUDIO && payload <= end).then_some(Self { kind, payload, end, time, counter })
    }

    fn is_video(&self) -> bool {
        matches!(self.kind, KEY_FRAME | OTHER_FRAME)
    }

    /// The counter is more exact than the time, if it agrees with it.
    fn ms_since(&self, first: &Self) -> Option<u64> {
        let whole = self.time?.as_millis() - first.time?.as_millis();
        let rest = i64::from(
            self.counter.wrapping_sub(first.counter).wrapping_sub(whole as u16).cast_signed(),
        );
        (whole + if rest.abs() < 1000 { rest } else { 0 }).try_into().ok()
    }
}

pub(crate) fn parse(file: &mut Reader, info: &mut Properties, mut at: u64) -> Option<()> {
    let (mut first, mut rate, mut count) = (None, 0, 0);
    while at < file.size.min(SEARCH_BYTES_MAX)
        && (info.video_codec.is_none() || info.audio_codec.is_none() && count < FIRST_FRAMES)
        && let Some(frame) = Frame::read(file, at)
    {
        extensions(info, &mut rate, &file.read(&(at + HEADER_BYTES as u64..frame.payload), 255)?);
        // The header rounds the size to multiples of 8.
        if frame.kind == KEY_FRAME
            && let Some(name) = &info.video_codec
            && let Some(size) =
                codec::resolution(name, &file.read(&(frame.payload..frame.end), 1024)?)
        {
            (info.width, info.height) = Some(size).unzip();
        }
        first = first.or(Some(frame).filter(Frame::is_video));
        (at, count) = (frame.end, count + 1);
    }
    let first = first?;
    info.offer_time(first.time, TimeSource::Local);
    let tail = file.size.saturating_sub(SEARCH_BYTES_MAX)..file.size;
    let last = file.find_last(&tail, MARKER, |file, at| {
        let frame = Frame::read(file, at)?;
        file.require(Some(frame).filter(|it| it.end <= file.size)).filter(Frame::is_video)
    })?;
    let frame_ms = duration_ms(1, rate.into()).unwrap_or(0);
    info.duration_ms = last.ms_since(&first).and_then(|ms| duration_ms(ms + frame_ms, 1000));
    info.video_codec.as_ref().map(drop)
}

/// Reads the fields after a header. The first byte of each implies its length.
fn extensions(info: &mut Properties, frame_rate: &mut u8, mut bytes: &[u8]) -> Option<()> {
    loop {
        let length = match bytes.first()? {
            0x80 | 0x81 | 0x83..=0x85 | 0x8b | 0x94 | 0x96 | 0xa0 | 0xb2 | 0xb4 => 4,
            0x82 | 0x88 | 0x8c | 0x91..=0x93 | 0x95 | 0x9a | 0x9b | 0xb3 => 8,
            _ => return None,
        };
        let field = bytes.split_off(..length)?;
        match *field {
            [0x80, _, width, height] => {
                [info.width, info.height] = [width, height].map(|it| Some(8 * u32::from(it)))
            }
            [0x82, ..] => {
                [info.width, info.height] = [4, 6].map(|at| Some(le(field, at, 2)? as u32))
            }
            [0x81, _, code, rate] => {
                (info.video_codec, *frame_rate) = (Some(video_name(code).to_owned()), rate)
            }
            [0x83, _, code, _] | [0x8c, _, _, code, ..] => {
                info.audio_codec = Some(audio_name(code).to_owned())
            }
            _ => {}
        }
    }
}

fn video_name(code: u8) -> &'static str {
    match code {
        1 => "mpeg4",
        2 | 4 | 8 => "h264",
        3 => "mjpeg",
        12 => "hevc",
        _ => "unknown",
    }
}

fn audio_name(code: u8) -> &'static str {
    match code {
        7 => "pcm_s8",
        10 | 22 => "pcm_mulaw",
        12 | 16 => "pcm_s16le",
        13 => "adpcm_ms",
        14 => "pcm_alaw",
        26 => "aac",
        31 => "mp2",
        33 => "mp3",
        _ => "unknown",
    }
}
