//! Codec names as `ffprobe` prints them, and the resolution of elementary video streams.

use custos_core::media::CODEC_BYTES_MAX;
use h264_reader::nal::sps::SeqParameterSet;
use h264_reader::rbsp::{BitRead, BitReader, BitReaderError, ByteReader};
use memchr::memmem;

use crate::fields::{be, le, le32};

/// Names the codec of a four-character code or a Matroska codec ID.
pub(crate) fn name(tag: &[u8]) -> String {
    if tag == [0; 4] {
        return "rawvideo".to_owned();
    }
    let tag: String = (tag.iter().filter(|byte| byte.is_ascii_graphic()).take(CODEC_BYTES_MAX))
        .map(|&byte| if byte.is_ascii_alphanumeric() { byte } else { b'_' })
        .map(|byte| char::from(byte.to_ascii_lowercase()))
        .collect();
    match tag.as_str() {
        "" => "unknown",
        "avc1" | "avc3" | "x264" | "davc" | "vssh" | "mpeg4_iso_avc" => "h264",
        "hvc1" | "hev1" | "dvh1" | "dvhe" | "h265" | "x265" | "mpegh_iso_hevc" => "hevc",
        "mp4v" | "fmp4" | "xvid" | "divx" | "dx50" | "mp4s" | "m4s2" | "3iv2" | "sedg"
        | "mpeg4_iso_asp" | "mpeg4_iso_sp" => "mpeg4",
        "mpg1" | "mpeg1" => "mpeg1video",
        "mpg2" | "m2v1" | "mpeg2" => "mpeg2video",
        "jpeg" | "mjpg" | "mjpa" | "avrn" | "dmb1" | "ijpg" => "mjpeg",
        "apch" | "apcn" | "apcs" | "apco" | "ap4h" => "prores",
        "s263" | "u263" => "h263",
        "mpg4" | "mp41" => "msmpeg4v1",
        "mp42" | "div2" => "msmpeg4v2",
        "mp43" | "div3" | "mpeg4_ms_v3" => "msmpeg4v3",
        "wvc1" | "wmva" => "vc1",
        "cvid" => "cinepak",
        "cram" | "msvc" => "msvideo1",
        "dvsd" | "dv25" | "dv50" | "dvc" | "dvcp" | "dvpp" => "dvvideo",
        "mjp2" | "mj2c" => "jpeg2000",
        "hfyu" => "huffyuv",
        "mpng" => "png",
        "rle" => "qtrle",
        "avdn" | "avdh" => "dnxhd",
        "vvc1" | "vvi1" => "vvc",
        "raw" | "i420" | "iyuv" | "yv12" | "nv12" | "yuy2" | "uyvy" | "2vuy" | "yuv2" | "y800"
        | "uncompressed" => "rawvideo",
        "av01" => "av1",
        "vp08" | "vp80" => "vp8",
        "vp09" | "vp90" => "vp9",
        "mp4a" => "aac",
        "_mp3" | "mpeg_l3" => "mp3",
        "_mp2" | "mpeg_l2" => "mp2",
        "ac_3" => "ac3",
        "ec_3" => "eac3",
        "samr" => "amr_nb",
        "sawb" => "amr_wb",
        "sqcp" | "qclp" => "qcelp",
        "agsm" => "gsm",
        "alaw" => "pcm_alaw",
        "ulaw" => "pcm_mulaw",
        "ima4" => "adpcm_ima_qt",
        other if other.starts_with("aac_") => "aac",
        other => other,
    }
    .to_owned()
}

/// Names PCM of signed (`s`) or floating-point (`f`) numbers. Single bytes are unsigned.
pub(crate) fn pcm_name(kind: char, bits: u16, order: &str) -> String {
    if bits == 8 { "pcm_u8".to_owned() } else { format!("pcm_{kind}{bits}{order}") }
}

/// Names the sound of a QuickTime sample entry, if its code alone does not.
pub(crate) fn quicktime_sound_name(entry: &[u8]) -> Option<String> {
    let after = |kind: &[u8], at| be(entry, memmem::find(entry, kind)? + at, 1);
    let is_swapped = after(b"enda", 5) == Some(1);
    let (kind, bits, is_little) = match entry.get(4..8)? {
        [b'm', b's', ..] => {
            return Some(wave_tag_name(be(entry, 6, 2)? as u16, be(entry, 26, 2)? as u16));
        }
        b"twos" | b"sowt" if be(entry, 26, 2)? == 8 => return Some("pcm_s8".to_owned()),
        code @ (b"twos" | b"sowt") => ('s', be(entry, 26, 2)?.max(16), code == b"sowt"),
        b"raw " => ('s', 8, false),
        b"in24" => ('s', 24, is_swapped),
        b"in32" => ('s', 32, is_swapped),
        b"fl32" => ('f', 32, is_swapped),
        b"fl64" => ('f', 64, is_swapped),
        b"ipcm" => ('s', after(b"pcmC", 9)?, after(b"pcmC", 8)? & 1 == 1),
        b"fpcm" => ('f', after(b"pcmC", 9)?, after(b"pcmC", 8)? & 1 == 1),
        b"lpcm" => {
            let flags = be(entry, 60, 4)?;
            (if flags & 1 == 1 { 'f' } else { 's' }, be(entry, 56, 4)?, flags & 2 == 0)
        }
        _ => return None,
    };
    Some(pcm_name(kind, bits as u16, if is_little { "le" } else { "be" }))
}

/// Names the codec of a `WAVEFORMATEX` structure.
pub(crate) fn wave_name(format: &[u8]) -> Option<String> {
    const EXTENSIBLE: u16 = 0xfffe;
    let tag = le32(format, 0)? as u16;
    let tag = if tag == EXTENSIBLE { le32(format, 24)? as u16 } else { tag };
    Some(wave_tag_name(tag, le(format, 14, 2).unwrap_or(8) as u16))
}

fn wave_tag_name(tag: u16, bits: u16) -> String {
    match tag {
        0x01 => return pcm_name('s', bits, "le"),
        0x02 => "adpcm_ms",
        0x03 => return pcm_name('f', bits, "le"),
        0x06 => "pcm_alaw",
        0x07 => "pcm_mulaw",
        0x0a => "wmavoice",
        0x10 | 0x17 => "adpcm_ima_oki",
        0x11 => "adpcm_ima_wav",
        0x14 | 0x40 | 0x45 | 0x64 => "adpcm_g726",
        0x20 => "adpcm_yamaha",
        0x22 => "truespeech",
        0x31 | 0x32 => "gsm_ms",
        0x38 | 0x57 => "amr_nb",
        0x42 => "g723_1",
        0x50 => "mp2",
        0x55 => "mp3",
        0x58 => "amr_wb",
        0xff | 0x1600 | 0x1610 | 0x4143 | 0x706d | 0xa106 => "aac",
        0x160 => "wmav1",
        0x161 => "wmav2",
        0x162 => "wmapro",
        0x163 => "wmalossless",
        0x28f => "adpcm_g722",
        0x1602 => "aac_latm",
        0x2000 => "ac3",
        0x2001 => "dts",
        0x566f => "vorbis",
        0xa109 => "speex",
        0xf1ac => "flac",
        other => return format!("{other:#06x}"),
    }
    .to_owned()
}

/// Names MPEG audio by the start of a frame.
pub(crate) fn audio_stream_name(frame: &[u8]) -> Option<&'static str> {
    match be(frame, 0, 2)? & 0xffe6 {
        0xffe0 => Some("aac"),
        0xffe2 => Some("mp3"),
        0xffe4 => Some("mp2"),
        _ => None,
    }
}

/// Returns what follows each start code.
fn units(stream: &[u8]) -> impl Iterator<Item = &[u8]> {
    memmem::find_iter(stream, &[0, 0, 1]).map(|at| &stream[at + 3..])
}

/// Names video by the headers before a key frame.
pub(crate) fn video_stream_name(stream: &[u8]) -> Option<&'static str> {
    units(stream).find_map(|unit| match unit {
        [0xb0, ..] => Some("mpeg4"),
        [0xb3, ..] if units(unit).next()?.starts_with(&[0xb5]) => Some("mpeg2video"),
        [0xb3, ..] => Some("mpeg1video"),
        [0x40, 1, _, _, 0xff, 0xff, ..] => Some("hevc"),
        [0x27 | 0x47 | 0x67, 66 | 77 | 88 | 100 | 110 | 122 | 244, ..] => Some("h264"),
        _ => None,
    })
}

/// Counts the pictures that start in a part of a stream.
pub(crate) fn count_pictures(codec: &str, stream: &[u8]) -> u64 {
    let is_first_slice = |unit: &&[u8]| match (codec, *unit) {
        ("h264", [kind, 0x80..=0xff, ..]) => matches!(kind & 0x1f, 1 | 5),
        ("hevc", [0..0x40, _, 0x80..=0xff, ..])
        | ("mpeg1video" | "mpeg2video", [0, ..])
        | ("mpeg4", [0xb6, ..]) => true,
        _ => false,
    };
    units(stream).filter(is_first_slice).count() as u64
}

/// Finds width and height in the start of an access unit.
pub(crate) fn resolution(codec: &str, stream: &[u8]) -> Option<(u32, u32)> {
    const START_CODE: &[u8] = &[0, 0, 1];
    memmem::find_iter(stream, START_CODE).find_map(|at| {
        let (&kind, rest) = stream[at + START_CODE.len()..].split_first()?;
        let unit = &rest[..memmem::find(rest, START_CODE).unwrap_or(rest.len())];
        let unit = &unit[..=unit.iter().rposition(|&byte| byte != 0)?];
        let bits = BitReader::new(ByteReader::without_skip(unit));
        match codec {
            "h264" if kind & 0x1f == 7 => {
                SeqParameterSet::from_bits(bits).ok()?.pixel_dimensions().ok()
            }
            "hevc" if kind >> 1 == 33 => hevc_resolution(bits).ok(),
            "mpeg1video" | "mpeg2video" if kind == 0xb3 => {
                be(unit, 0, 3).map(|size| (size as u32 >> 12, size as u32 & 0xfff))
            }
            "mpeg4" if kind >> 4 == 2 => mpeg4_resolution(BitReader::new(unit)).ok()?,
            _ => None,
        }
    })
}

/// Reads a video object layer (ISO/IEC 14496-2, section 6.2.3). Only a rectangular one has a size.
fn mpeg4_resolution(mut bits: impl BitRead) -> Result<Option<(u32, u32)>, BitReaderError> {
    const EXTENDED_ASPECT_RATIO: u8 = 15;
    bits.skip(1 + 8, "random access, object type")?;
    if bits.read_bit("layer identifier")? {
        bits.skip(4 + 3, "version, priority")?;
    }
    if bits.read_var::<u8>(4, "aspect ratio")? == EXTENDED_ASPECT_RATIO {
        bits.skip(8 + 8, "width and height of a pixel")?;
    }
    if bits.read_bit("control parameters")? {
        bits.skip(2 + 1, "chroma format, low delay")?;
        if bits.read_bit("buffer parameters")? {
            bits.skip(79, "bit rate, buffer size and occupancy")?;
        }
    }
    if bits.read_var::<u8>(2, "shape")? != 0 {
        return Ok(None);
    }
    let mut after_marker =
        |length: u32| bits.read_var::<u32>(1 + length, "field after a marker bit");
    let ticks_per_second = after_marker(16)? & 0xffff;
    if after_marker(1)? & 1 == 1 {
        bits.skip(ticks_per_second.saturating_sub(1).max(1).ilog2() + 1, "fixed frame duration")?;
    }
    let size: u32 = bits.read_var(2 * (1 + 13), "width and height, each after a marker bit")?;
    Ok(Some((size >> 14 & 0x1fff, size & 0x1fff)))
}

/// Reads the start of a sequence parameter set (H.265, section 7.3.2.2).
fn hevc_resolution(mut bits: impl BitRead) -> Result<(u32, u32), BitReaderError> {
    bits.skip(8 + 4, "rest of the unit header, video parameter set ID")?;
    let sub_layers: u8 = bits.read_var(3, "sub-layers")?;
    bits.skip(1 + 96, "nesting flag, profile and level")?;
    if sub_layers > 0 {
        let present: u16 = bits.read_var(16, "sub-layer flags")?;
        let (profiles, levels) = ((present & 0xaaaa).count_ones(), (present & 0x5555).count_ones());
        bits.skip(88 * profiles + 8 * levels, "sub-layer profiles and levels")?;
    }
    bits.read_ue("parameter set ID")?;
    let crop_units = match bits.read_ue("chroma format")? {
        1 => [2, 2],
        2 => [2, 1],
        3 => bits.skip(1, "separate planes").map(|()| [1, 1])?,
        _ => [1, 1],
    };
    let mut size = [bits.read_ue("width")?, bits.read_ue("height")?];
    if bits.read_bit("conformance window")? {
        for axis in [0, 0, 1, 1] {
            let crop = bits.read_ue("window offset")?.saturating_mul(crop_units[axis]);
            size[axis] = size[axis].saturating_sub(crop);
        }
    }
    Ok(size.into())
}
