//! AVI, including the OpenDML extension for files over 1 GiB.

pub(crate) mod chunks;

use self::chunks::Chunks;
use crate::fields::{array, duration_ms, le32, text};
use crate::reader::{DEPTH_MAX, FIELD_BYTES_MAX, Reader, Span};
use crate::{Properties, Scanner};
use crate::{codec, gps};

pub(crate) fn matches(head: &[u8]) -> bool {
    head.starts_with(b"RIFF") && head.get(8..12) == Some(b"AVI ")
}

pub(crate) fn parse(file: &mut Reader, info: &mut Properties, scanner: &Scanner) -> Option<()> {
    let mut rest = 0..file.size;
    let (_, mut body) = next_chunk(file, &mut rest)?;
    if body.is_empty() {
        // Recorders write the size when they close the file.
        file.incomplete = true;
        body.end = file.size;
    }
    let mut avi = Avi::default();
    let walked = avi.walk(file, info, body.start + 4..body.end, 0);
    info.duration_ms = avi.duration_ms(file, scanner);
    walked?;
    // The sizes of the OpenDML parts reveal truncation.
    while file.has_reserve() && file.read(&rest, 4)? == b"RIFF" {
        next_chunk(file, &mut rest)?;
    }
    if avi.has_text {
        gps::sample_nmea(file, info);
    }
    (avi.has_frames && !avi.stream_header.is_empty()).then_some(())
}

pub(crate) fn next_chunk(file: &mut Reader, rest: &mut Span) -> Option<([u8; 4], Span)> {
    let header = file.read(rest, 8)?;
    let length = u64::from(le32(&header, 4)?);
    let body = file.take(rest, 8, length);
    rest.start += length % 2;
    Some((array(&header, 0).filter(|kind| kind != &[0; 4])?, body))
}

/// Returns the number of frames or samples in the header of a stream.
fn stated_length(header: &[u8]) -> Option<u64> {
    /// The length that FFmpeg writes if it cannot seek back to the header.
    const UNKNOWN: u32 = 1 << 30;
    le32(header, 32).filter(|it| ![0, UNKNOWN, u32::MAX].contains(it)).map(u64::from)
}

#[derive(Default)]
struct Avi {
    /// The latest `strh` chunk, which describes the next `strf` chunk.
    stream_header: Vec<u8>,
    stream_count: usize,
    /// Number and header of the picture, and then of the sound.
    played: Vec<(usize, Vec<u8>)>,
    has_text: bool,
    has_frames: bool,
}

impl Avi {
    fn duration_ms(&self, file: &mut Reader, scanner: &Scanner) -> Option<u64> {
        let lasts = |header: &[u8], length: u64| {
            duration_ms(length.checked_mul(le32(header, 20)?.into())?, le32(header, 24)?)
        };
        let stated = self.played.iter().find_map(|(_, it)| lasts(it, stated_length(it)?));
        if stated.is_some() || !self.has_frames {
            return stated;
        }
        let chunks = Chunks::of(file, scanner)?;
        self.played.iter().find_map(|(number, it)| lasts(it, chunks.length(*number, it)?))
    }

    fn walk(
        &mut self,
        file: &mut Reader,
        info: &mut Properties,
        mut rest: Span,
        depth: usize,
    ) -> Option<()> {
        while !self.has_frames
            && let Some((kind, body)) = next_chunk(file, &mut rest)
        {
            match &kind {
                b"LIST" if depth == DEPTH_MAX => return None,
                b"LIST" => match &file.read(&body, 4)?[..] {
                    b"hdrl" | b"strl" | b"INFO" => {
                        self.walk(file, info, body.start + 4..body.end, depth + 1)?
                    }
                    b"movi" => self.has_frames = true,
                    _ => {}
                },
                b"strh" => self.stream_header = file.read(&body, FIELD_BYTES_MAX)?,
                b"strf" => self.stream(info, &file.read(&body, FIELD_BYTES_MAX)?)?,
                b"IDIT" | b"ICRD" => info.offer_tag(text(&file.read(&body, FIELD_BYTES_MAX)?)),
                _ => {}
            }
        }
        Some(())
    }

    fn stream(&mut self, info: &mut Properties, format: &[u8]) -> Option<()> {
        let header = &self.stream_header;
        match header.get(..4)? {
            b"vids" if info.video_codec.is_none() => {
                info.video_codec = Some(codec::name(format.get(16..20)?));
                info.width = le32(format, 4);
                // A negative height means that the top row comes first.
                info.height = Some(le32(format, 8)?.cast_signed().unsigned_abs());
                self.played.insert(0, (self.stream_count, header.clone()));
            }
            b"auds" if info.audio_codec.is_none() => {
                info.audio_codec = Some(codec::wave_name(format)?);
                self.played.push((self.stream_count, header.clone()));
            }
            b"txts" | b"dats" => self.has_text = true,
            _ => {}
        }
        self.stream_count += 1;
        Some(())
    }
}
