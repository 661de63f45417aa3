//! Codec names as `ffprobe` prints them, and the resolution of elementary video streams.

use custos_core::media::CODEC_BYTES_MAX;
use h264_reader::nal::sps::SeqParameterSet;
use h264_reader::rbsp::{BitRead, BitReader, BitReaderError, ByteReader};
use memchr::memmem;

use crate::fields::{be, le32};

/// Names the codec of a four-character code or a Matroska codec ID.
pub(crate) fn name(tag: &[u8]) -> String {
    let tag: String = (tag.iter().filter(|byte| byte.is_ascii_graphic()).take(CODEC_BYTES_MAX))
        .map(|&byte| if byte.is_ascii_alphanumeric() { byte } else { b'_' })
        .map(|byte| char::from(byte.to_ascii_lowercase()))
        .collect();
    match tag.as_str() {
        "" => "unknown",
        "avc1" | "avc3" | "x264" | "mpeg4_iso_avc" => "h264",
        "hvc1" | "hev1" | "dvh1" | "dvhe" | "h265" | "mpegh_iso_hevc" => "hevc",
        "mp4v" | "fmp4" | "xvid" | "divx" | "dx50" | "mpeg4_iso_asp" | "mpeg4_iso_sp" => "mpeg4",
        "mpg1" | "mpeg1" => "mpeg1video",
        "mpg2" | "m2v1" | "mpeg2" => "mpeg2video",
        "jpeg" | "mjpg" | "mjpa" => "mjpeg",
        "apch" | "apcn" | "apcs" | "apco" | "ap4h" => "prores",
        "s263" => "h263",
        "av01" => "av1",
        "vp08" => "vp8",
        "vp09" => "vp9",
        "mp4a" => "aac",
        "_mp3" | "mpeg_l3" => "mp3",
        "mpeg_l2" => "mp2",
        "ac_3" => "ac3",
        "ec_3" => "eac3",
        "samr" => "amr_nb",
        "sawb" => "amr_wb",
        "sowt" => "pcm_s16le",
        "twos" => "pcm_s16be",
        "alaw" => "pcm_alaw",
        "ulaw" => "pcm_mulaw",
        "ima4" => "adpcm_ima_qt",
        other if other.starts_with("aac_") => "aac",
        other => other,
    }
    .to_owned()
}

/// Names little-endian integer PCM.
pub(crate) fn pcm_name(bits: u16) -> String {
    if bits == 8 { "pcm_u8".to_owned() } else { format!("pcm_s{bits}le") }
}

/// Names the codec of a `WAVEFORMATEX` structure.
pub(crate) fn wave_name(format: &[u8]) -> Option<String> {
    const EXTENSIBLE: u16 = 0xfffe;
    let tag = le32(format, 0)? as u16;
    let name = match if tag == EXTENSIBLE { le32(format, 24)? as u16 } else { tag } {
        0x01 => return Some(pcm_name((le32(format, 12)? >> 16) as u16)),
        0x02 => "adpcm_ms",
        0x06 => "pcm_alaw",
        0x07 => "pcm_mulaw",
        0x11 => "adpcm_ima_wav",
        0x50 => "mp2",
        0x55 => "mp3",
        0xff | 0x1610 | 0x706d => "aac",
        0x2000 => "ac3",
        other => return Some(format!("{other:#06x}")),
    };
    Some(name.to_owned())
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
