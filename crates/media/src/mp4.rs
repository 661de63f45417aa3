//! MP4, QuickTime and 3GP (ISO/IEC 14496-12).
//!
//! Boxes are found by fixed paths, without recursion. Only the headers of other boxes are read, so
//! the size of `moov` does not matter.

pub(crate) mod cutting;
mod duration;
mod fragments;
pub(crate) mod heif;
mod positions;
mod samples;

use custos_core::media::TimeSource;
use mp4_atom::{Atom, Mdhd, Mvhd, Tkhd};

use crate::Properties;
use crate::fields::{array, be, duration_ms, text, time};
use crate::reader::{FIELD_BYTES_MAX, Reader, Span};
use crate::{codec, gps};

const TRACKS_MAX: usize = 64;
const SECONDS_1904_TO_1970: u64 = 2_082_844_800;
const PHOTO_BRANDS: [&[u8]; 10] =
    [b"mif1", b"mif2", b"msf1", b"miaf", b"heic", b"heix", b"avif", b"avis", b"crx ", b"jp2 "];

type Kind = [u8; 4];

pub(crate) fn matches(head: &[u8]) -> bool {
    let size = be(head, 0, 4).unwrap_or(0) as usize;
    let kind_at = |at: usize| head.get(at..)?.get(4..8);
    match kind_at(0) {
        Some(b"ftyp") => {
            (12..=FIELD_BYTES_MAX).contains(&size)
                && !head.chunks(4).take(size / 4).any(|brand| PHOTO_BRANDS.contains(&brand))
        }
        // Old QuickTime files have no `ftyp`.
        Some(b"moov") => matches!(kind_at(8), Some(b"mvhd")),
        Some(b"wide" | b"free" | b"skip") => matches!(kind_at(size), Some(b"mdat" | b"moov")),
        Some(b"mdat") => !head.iter().take(64).all(|&byte| byte >= b'\t'),
        _ => false,
    }
}

/// Whether a QuickTime file follows boxes of padding.
pub(crate) fn follows_padding(file: &mut Reader) -> bool {
    const BOXES_MAX: usize = 8;
    let mut rest = 0..file.size;
    let mut kinds =
        std::iter::from_fn(|| Some(next_box(file, &mut rest)?.0)).take(BOXES_MAX).enumerate();
    let first = kinds.find(|(_, kind)| {
        !matches!(kind, b"free" | b"skip" | b"wide" | b"junk" | b"pnot" | b"PICT")
    });
    first.is_some_and(|(padding, kind)| padding > 0 && matches!(&kind, b"ftyp" | b"moov" | b"mdat"))
}

pub(crate) fn parse(file: &mut Reader, info: &mut Properties) -> Option<()> {
    let mut rest = 0..file.size;
    let moov = seek(file, &mut rest, b"moov")?;
    let (mut tracks, mut extends, mut novatek) = (Vec::new(), None, None);
    let mut children = moov.clone();
    while let Some((kind, body)) = next_box(file, &mut children) {
        match &kind {
            b"mvhd" => file.incomplete |= movie_header(file, info, &body).is_none(),
            b"trak" if tracks.len() == TRACKS_MAX => file.incomplete = true,
            b"trak" => {
                let track = track(file, info, &body);
                tracks.extend(file.require(track));
            }
            b"udta" => _ = file.leniently(|file| user_data(file, info, body)),
            b"meta" => _ = file.leniently(|file| metadata(file, info, body)),
            b"mvex" => extends = Some(body),
            b"gps " => novatek = Some(body),
            _ => {}
        }
    }
    if info.duration_ms.is_none() {
        info.duration_ms = duration::of_tracks(file);
    }
    if let Some(extends) = extends {
        file.incomplete |= fragments::parse(file, info, &mut tracks, extends, rest).is_none();
    } else {
        // Reveals truncation. The search ends here because cameras append trailers to the file.
        let data = child(file, &(0..file.size), b"mdat");
        if let Some(data) = file.require(data)
            && file.wants_positions
            && novatek.is_none()
        {
            file.leniently(|file| positions::search(file, info, &tracks, &data));
        }
    }
    positions::sample(file, info, &tracks, novatek)?;
    (!tracks.is_empty()).then_some(())
}

fn next_box(file: &mut Reader, rest: &mut Span) -> Option<(Kind, Span)> {
    let header = file.read(rest, 16)?;
    let kind = array(&header, 4)?;
    let (header_bytes, size) = match be(&header, 0, 4)? {
        0 => (8, rest.end - rest.start),
        1 => (16, file.require(be(&header, 8, 8))?),
        size => (8, size),
    };
    let body_bytes = file.require(size.checked_sub(header_bytes))?;
    Some((kind, file.take(rest, header_bytes, body_bytes)))
}

/// Advances `rest` past the next box of a kind and returns its body.
fn seek(file: &mut Reader, rest: &mut Span, kind: &Kind) -> Option<Span> {
    std::iter::from_fn(|| next_box(file, rest))
        .find_map(|(found, body)| (&found == kind).then_some(body))
}

fn child(file: &mut Reader, parent: &Span, kind: &Kind) -> Option<Span> {
    seek(file, &mut parent.clone(), kind)
}

fn value(file: &mut Reader, parent: &Span, kind: &Kind) -> Option<Vec<u8>> {
    child(file, parent, kind).and_then(|body| file.read(&body, FIELD_BYTES_MAX))
}

/// Decodes the body of a box. `A` must allocate no more than a small multiple of `bytes`.
fn decode<A: Atom>(mut bytes: &[u8]) -> Option<A> {
    A::decode_body(&mut bytes).ok()
}

fn movie_header(file: &mut Reader, info: &mut Properties, body: &Span) -> Option<()> {
    let header: Mvhd = decode(&file.read(body, FIELD_BYTES_MAX)?)?;
    if header.duration != u64::from(u32::MAX) {
        info.duration_ms = duration_ms(header.duration, header.timescale);
    }
    // Some recorders count from 1970 instead of 1904.
    let seconds =
        header.creation_time.checked_sub(SECONDS_1904_TO_1970).unwrap_or(header.creation_time);
    info.offer_time(time(seconds.cast_signed().saturating_mul(1000)), TimeSource::Header);
    Some(())
}

struct Track {
    id: u32,
    timescale: u32,
    format: Kind,
    sample_table: Span,
    gps: Option<gps::Decoder>,
    timeline: fragments::Timeline,
}

fn track(file: &mut Reader, info: &mut Properties, body: &Span) -> Option<Track> {
    let media = child(file, body, b"mdia")?;
    let handler: Kind = array(&value(file, &media, b"hdlr")?, 8)?;
    let sample_table = child(file, &media, b"minf").and_then(|minf| child(file, &minf, b"stbl"))?;
    let descriptions = value(file, &sample_table, b"stsd")?;
    let entry = descriptions.get(8..)?;
    let format: Kind = array(entry, 4).unwrap_or_default();
    let name = || object_type_name(entry).map_or_else(|| codec::name(&format), str::to_owned);
    let mut gps: Option<gps::Decoder> = None;
    let is_enabled = is_enabled(file, body);
    match (&handler, &format) {
        (b"vide", _) if info.picture.takes(is_enabled) => {
            info.video_codec = Some(name());
            info.width = Some(be(entry, 32, 2)? as u32);
            info.height = Some(be(entry, 34, 2)? as u32);
        }
        (b"soun", _) if info.sound.takes(is_enabled) => {
            info.audio_codec = Some(codec::quicktime_sound_name(entry).unwrap_or_else(name));
        }
        (_, b"camm") => gps = Some(gps::camm),
        (_, b"gpmd") => gps = Some(gps::gpmf),
        (b"text" | b"sbtl" | b"subt", _) | (_, b"text" | b"tx3g") => gps = Some(gps::subtitle),
        (_, b"gps ") => gps = Some(gps::dashcam::free_box),
        _ => {}
    }
    let id = decode::<Tkhd>(&value(file, body, b"tkhd")?)?.track_id;
    let Mdhd { timescale, duration, .. } = decode(&value(file, &media, b"mdhd")?)?;
    let has_samples =
        value(file, &sample_table, b"stts").and_then(|table| be(&table, 4, 4)) > Some(0);
    let timeline = fragments::Timeline::new(has_samples.then_some(0..duration));
    Some(Track { id, timescale, format, sample_table, gps, timeline })
}

/// Whether players may choose a track. FFmpeg calls such a track "default".
fn is_enabled(file: &mut Reader, track: &Span) -> bool {
    value(file, track, b"tkhd").and_then(|it| be(&it, 3, 1)).is_some_and(|flags| flags & 1 == 1)
}

/// Names the less common codecs that share the formats `mp4a` and `mp4v`.
fn object_type_name(entry: &[u8]) -> Option<&'static str> {
    fn descriptor(bytes: &[u8], tag: u8) -> Option<&[u8]> {
        let length = bytes.strip_prefix(&[tag])?;
        length.get(length.iter().position(|&byte| byte < 0x80)? + 1..)
    }
    let stream = descriptor(entry.get(memchr::memmem::find(entry, b"esds")? + 8..)?, 3)?;
    match descriptor(stream.get(3..)?, 4)?.first()? {
        0x60..=0x65 => Some("mpeg2video"),
        0x69 | 0x6b => Some("mp3"),
        0x6a => Some("mpeg1video"),
        0x6c => Some("mjpeg"),
        0x6d => Some("png"),
        0xdd => Some("vorbis"),
        0xe1 => Some("qcelp"),
        _ => None,
    }
}

fn user_data(file: &mut Reader, info: &mut Properties, mut rest: Span) -> Option<()> {
    while let Some((kind, body)) = next_box(file, &mut rest) {
        match &kind {
            b"\xa9xyz" => gps::iso_6709(info, file.read(&body, FIELD_BYTES_MAX)?.get(4..)?),
            b"\xa9day" => {
                file.read(&body, FIELD_BYTES_MAX)?.get(4..).map(|it| info.offer_tag(text(it)))
            }
            b"date" => file.read(&body, FIELD_BYTES_MAX).map(|it| info.offer_tag(text(&it))),
            b"loci" => gps::loci(info, &file.read(&body, FIELD_BYTES_MAX)?),
            b"meta" => metadata(file, info, body),
            _ => None,
        };
    }
    Some(())
}

/// Reads Apple metadata. The kind of an item in `ilst` is its number in `keys`.
fn metadata(file: &mut Reader, info: &mut Properties, mut body: Span) -> Option<()> {
    // The box has a version field in MP4, but not in QuickTime.
    if file.read(&body, 4)? == [0; 4] {
        body.start += 4;
    }
    let items = child(file, &body, b"ilst")?;
    let item = |file: &mut Reader, kind: &Kind| {
        let item = child(file, &items, kind)?;
        Some(value(file, &item, b"data")?.get(8..)?.to_vec())
    };
    if let Some(location) = item(file, b"\xa9xyz") {
        gps::iso_6709(info, &location);
    }
    if let Some(date) = item(file, b"\xa9day") {
        info.offer_tag(text(&date));
    }
    let mut keys = child(file, &body, b"keys")?;
    keys.start += 8;
    for kind in (1..).map(u32::to_be_bytes) {
        let (_, key) = next_box(file, &mut keys)?;
        match text(&file.read(&key, FIELD_BYTES_MAX)?) {
            "com.apple.quicktime.location.ISO6709" | "location" => {
                _ = gps::iso_6709(info, &item(file, &kind)?)
            }
            // An export keeps this time but resets the one in the movie header.
            "com.apple.quicktime.creationdate" | "date" => {
                info.offer_tag(text(&item(file, &kind)?))
            }
            "com.android.version" => info.is_android = true,
            _ => {}
        }
    }
    Some(())
}
