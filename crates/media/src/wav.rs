//! WAV, with the time of Broadcast Wave (EBU Tech 3285) and the long sizes of RF64.

use custos_core::media::TimeSource;

use crate::avi::next_chunk;
use crate::fields::{civil, decimal, duration_ms, le, le32, text};
use crate::reader::{FIELD_BYTES_MAX, Reader, Span};
use crate::{Properties, codec};

pub(crate) fn matches(head: &[u8]) -> bool {
    matches!(head.get(..4), Some(b"RIFF" | b"RF64" | b"BW64")) && head.get(8..12) == Some(b"WAVE")
}

pub(crate) fn parse(file: &mut Reader, info: &mut Properties) -> Option<()> {
    let mut rest = 12..file.size;
    let (mut format, mut samples, mut long_size) = (Vec::new(), None, None);
    while file.read(&rest, 4)? != b"data" {
        let (kind, body) = next_chunk(file, &mut rest)?;
        match &kind {
            b"fmt " => format = file.read(&body, FIELD_BYTES_MAX)?,
            b"fact" => samples = le32(&file.read(&body, 4)?, 0).filter(|it| *it != u32::MAX),
            b"ds64" => long_size = le(&file.read(&body, 16)?, 8, 8),
            _ => _ = file.leniently(|file| date(file, info, &kind, body)),
        }
    }
    let available = (rest.end - rest.start).checked_sub(8)?;
    let size = match le32(&file.read(&rest, 8)?, 4)? {
        u32::MAX => long_size.unwrap_or(available),
        // Recorders write the size when they close the file.
        0 if available > 0 => u64::MAX,
        size => size.into(),
    };
    let data = file.take(&mut rest, 8, size);
    let name = codec::wave_name(&format)?;
    // The byte rate of a compressed format is only nominal.
    let counted = samples.filter(|_| !file.incomplete && !name.starts_with("pcm_"));
    info.duration_ms = counted
        .and_then(|it| duration_ms(it.into(), le32(&format, 4)?))
        .or_else(|| duration_ms(data.end - data.start, le32(&format, 8)?));
    info.audio_codec = Some(name);
    rest.start += size % 2;
    file.leniently(|file| {
        while file.has_reserve()
            && let Some((kind, body)) = next_chunk(file, &mut rest)
        {
            date(file, info, &kind, body);
        }
    });
    Some(())
}

fn date(file: &mut Reader, info: &mut Properties, kind: &[u8; 4], mut body: Span) -> Option<()> {
    if kind == b"bext" {
        let bytes = file.read(&(body.start + 320..body.end), 18)?;
        let parts = [(0, 4), (5, 2), (8, 2), (10, 2), (13, 2), (16, 2)];
        info.offer_time(
            civil(parts.map(|(at, length)| decimal(&bytes, at, length))),
            TimeSource::Local,
        );
    } else if kind == b"LIST" {
        body.start += 4;
        while let Some((kind, tag)) = next_chunk(file, &mut body) {
            if matches!(&kind, b"ICRD" | b"IDIT") {
                info.offer_tag(text(&file.read(&tag, FIELD_BYTES_MAX)?));
            }
        }
    }
    Some(())
}
