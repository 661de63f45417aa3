//! Tells the kind of media files whose properties are not read. The content overrules the name of a
//! file, so no signature may be so short that text or other data could have it.

use custos_core::EvidenceKind::{self, Audio, Photo, Video};

use crate::fields::{be, le32};
use crate::reader::Reader;
use crate::{HEAD_BYTES, codec, jpeg};

/// Starts of files. A question mark stands for any byte.
const SIGNATURES: [(&[u8], EvidenceKind); 18] = [
    (b"\x89PNG\r\n\x1a\n", Photo),
    (b"GIF87a", Photo),
    (b"GIF89a", Photo),
    (b"RIFF????WEBPVP8", Photo),
    (b"\0\0\0\x0cjP  \r\n\x87\n????ftypjp", Photo),
    (b"\0\0\0\x0cJXL \r\n\x87\n", Photo),
    (b"????ftypcrx ", Photo),
    (b"fLaC?\0\0\x22", Audio),
    (b"FORM????AIFF", Audio),
    (b"FORM????AIFC", Audio),
    (b"caff\0\x01\0\0", Audio),
    (b".snd\0\0", Audio),
    (b"#!SILK_V3", Audio),
    (b"\x02#!SILK_V3", Audio),
    // The fifth byte says which tracks there are.
    (b"FLV\x01\x04\0\0\0", Audio),
    (b"FLV\x01?\0\0\0", Video),
    (b"DKIF\0\0\x20\0", Video),
    // MXF.
    (b"\x06\x0e\x2b\x34\x02\x05\x01\x01\x0d\x01\x02", Video),
];

pub(crate) fn kind(file: &mut Reader) -> Option<EvidenceKind> {
    let mut rest = 0..file.size;
    // Tags of ID3 state their length in digits of seven bits.
    while let [b'I', b'D', b'3', 2..=4, _, flags, ref digits @ ..] = file.read(&rest, 10)?[..] {
        let length = digits.iter().fold(0, |sum, it| sum << 7 | u64::from(*it));
        rest.start += length + if flags & 0x10 == 0 { 10 } else { 20 };
    }
    let head = file.read(&rest, HEAD_BYTES)?;
    let fits = |start: &[u8]| {
        start.len() <= head.len() && start.iter().zip(&head).all(|(a, b)| a == b || *a == b'?')
    };
    match head[..] {
        [b'O', b'g', b'g', b'S', ..] => ogg_kind(&head),
        [b'B', b'M', ..] => {
            matches!(le32(&head, 14)?, 12 | 40 | 52 | 56 | 108 | 124).then_some(Photo)
        }
        [0, 0, 1, ..] | [0, 0, 0, 1, ..] => {
            codec::resolution(codec::video_stream_name(&head)?, &head).map(|_| Video)
        }
        _ if jpeg::matches(&head) => jpeg::is_video(file).then_some(Video),
        _ => SIGNATURES.iter().find(|it| fits(it.0)).map(|it| it.1).or_else(|| {
            const FRAMES_MIN: usize = 4;
            rest.start += head.iter().position(|it| *it != 0)? as u64;
            for _ in 0..FRAMES_MIN {
                rest.start += audio_frame_bytes(&file.read(&rest, 6)?)?;
            }
            Some(Audio)
        }),
    }
}

/// Reads the first page of each stream. They precede all other pages.
fn ogg_kind(mut pages: &[u8]) -> Option<EvidenceKind> {
    let mut kind = None;
    while pages.starts_with(b"OggS\0\x02") {
        let (lengths, body) = pages.get(27..)?.split_at_checked(pages[26].into())?;
        match body.get(..5)? {
            b"\x80theo" | b"OVP80" | b"\x01vide" | b"BBCD\0" => return Some(Video),
            b"\x01vorb" | b"OpusH" | b"Speex" | b"\x7fFLAC" => kind = Some(Audio),
            _ => {}
        }
        pages = body.get(lengths.iter().map(|it| usize::from(*it)).sum::<usize>()..)?;
    }
    kind
}

/// Returns the length of a frame of MP2, MP3 or AAC.
fn audio_frame_bytes(header: &[u8]) -> Option<u64> {
    let bits = be(header, 0, 3)?;
    let halvings = [Some(2), None, Some(1), Some(0)][(bits >> 11 & 3) as usize]?;
    let low_rates = [8, 16, 24, 32, 40, 48, 56, 64, 80, 96, 112, 128, 144, 160];
    let (samples, kilobits) = match (codec::audio_stream_name(header)?, halvings) {
        ("aac", _) => return Some(be(header, 3, 3)? >> 5 & 0x1fff).filter(|it| *it > 7),
        ("mp2", 0) => (1152, [32, 48, 56, 64, 80, 96, 112, 128, 160, 192, 224, 256, 320, 384]),
        ("mp2", _) => (1152, low_rates),
        (_, 0) => (1152, [32, 40, 48, 56, 64, 80, 96, 112, 128, 160, 192, 224, 256, 320]),
        _ => (576, low_rates),
    };
    let kilobits: u64 = *kilobits.get(((bits >> 4 & 15) as usize).checked_sub(1)?)?;
    let hertz = *[44_100u64, 48_000, 32_000].get((bits >> 2 & 3) as usize)? >> halvings;
    Some(samples * kilobits * 125 / hertz + (bits >> 1 & 1))
}
