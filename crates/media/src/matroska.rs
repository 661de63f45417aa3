//! Matroska and WebM (RFC 9559). Clusters are read only if the header states no duration.

pub(crate) mod cutting;

use std::collections::BTreeMap;

use custos_core::media::TimeSource;

use crate::Properties;
use crate::fields::{array, be, duration_ms, parse_time, text, time};
use crate::reader::{DEPTH_MAX, FIELD_BYTES_MAX, Reader, Span};
use crate::{codec, gps};

const EBML: u32 = 0x1a45_dfa3;
const SEGMENT: u32 = 0x1853_8067;
const SEEK_HEAD: u32 = 0x114d_9b74;
const SEEK: u32 = 0x4dbb;
const SEEK_ID: u32 = 0x53ab;
const SEEK_POSITION: u32 = 0x53ac;
const INFO: u32 = 0x1549_a966;
const TIMESTAMP_SCALE: u32 = 0x2a_d7b1;
const DURATION: u32 = 0x4489;
const DATE_UTC: u32 = 0x4461;
const TRACKS: u32 = 0x1654_ae6b;
const TRACK_ENTRY: u32 = 0xae;
const TRACK_TYPE: u32 = 0x83;
const FLAG_DEFAULT: u32 = 0x88;
const CODEC_ID: u32 = 0x86;
const CODEC_PRIVATE: u32 = 0x63a2;
const DEFAULT_DURATION: u32 = 0x23_e383;
const TRACK_NUMBER: u32 = 0xd7;
const VIDEO: u32 = 0xe0;
const PIXEL_WIDTH: u32 = 0xb0;
const PIXEL_HEIGHT: u32 = 0xba;
const AUDIO: u32 = 0xe1;
const BIT_DEPTH: u32 = 0x6264;
const TAGS: u32 = 0x1254_c367;
const TAG: u32 = 0x7373;
const SIMPLE_TAG: u32 = 0x67c8;
const TAG_NAME: u32 = 0x45a3;
const TAG_STRING: u32 = 0x4487;
const CLUSTER: u32 = 0x1f43_b675;
const TIMESTAMP: u32 = 0xe7;
const SIMPLE_BLOCK: u32 = 0xa3;
const BLOCK_GROUP: u32 = 0xa0;
const BLOCK: u32 = 0xa1;
const CRC_32: u32 = 0xbf;

/// 2001-01-01 in Unix time.
const EPOCH_MS: i64 = 978_307_200_000;
const TICK_NS_DEFAULT: u64 = 1_000_000;
const NS_PER_SECOND: u32 = 1_000_000_000;

pub(crate) fn matches(head: &[u8]) -> bool {
    let names = |name: &[u8]| head.windows(name.len()).take(128).any(|bytes| bytes == name);
    head.starts_with(&EBML.to_be_bytes()) && (names(b"matroska") || names(b"webm"))
}

pub(crate) fn parse(file: &mut Reader, info: &mut Properties) -> Option<()> {
    let body = child(file, &(0..file.size), SEGMENT)?;
    let mut segment = Segment::default();
    let mut rest = body.clone();
    let mut clusters = rest.clone();
    while let Some((id, span)) = next_element(file, &mut rest)
        && id != CLUSTER
    {
        segment.visit(file, info, id, span, 0)?;
        clusters = rest.clone();
    }
    for wanted in [SEEK_HEAD, INFO, TRACKS, TAGS] {
        let Some(&position) = segment.positions.get(&wanted) else { continue };
        let mut rest = body.start.saturating_add(position)..body.end;
        if rest.start > clusters.start
            && let Some((id, span)) = next_element(file, &mut rest)
        {
            segment.visit(file, info, id, span, 0)?;
        }
    }
    if info.duration_ms.is_none() {
        let end_ns = file.find_last(&clusters, CLUSTER.to_be_bytes(), |file, at| {
            segment.end_ns(file, at..body.end)
        })?;
        info.duration_ms = duration_ms(end_ns, NS_PER_SECOND);
    }
    if segment.has_text {
        gps::sample_nmea(file, info);
    }
    (!segment.frame_ns.is_empty()).then_some(())
}

/// Returns the value and the length of a variable-length integer.
fn varint(bytes: &[u8]) -> Option<(u64, usize)> {
    let length = bytes.first().filter(|&&byte| byte != 0)?.leading_zeros() as usize + 1;
    Some((be(bytes, 0, length)? ^ 1 << (7 * length), length))
}

/// Returns the ID, the length of the header and, if it is known, the length of the body.
fn header(bytes: &[u8]) -> Option<(u32, usize, Option<u64>)> {
    let (_, id_bytes) = varint(bytes)?;
    let (size, size_bytes) = varint(&bytes[id_bytes..])?;
    let is_known = size != (1 << (7 * size_bytes)) - 1;
    Some((
        be(bytes, 0, id_bytes)?.try_into().ok()?,
        id_bytes + size_bytes,
        is_known.then_some(size),
    ))
}

fn next_element(file: &mut Reader, rest: &mut Span) -> Option<(u32, Span)> {
    let bytes = file.read(rest, 12).filter(|bytes| !bytes.is_empty())?;
    let (id, header_bytes, size) = file.require(header(&bytes))?;
    let size = size.unwrap_or(rest.end - rest.start - header_bytes as u64);
    Some((id, file.take(rest, header_bytes as u64, size)))
}

fn child(file: &mut Reader, parent: &Span, id: u32) -> Option<Span> {
    let mut rest = parent.clone();
    std::iter::from_fn(|| next_element(file, &mut rest))
        .find_map(|(found, span)| (found == id).then_some(span))
}

fn value(file: &mut Reader, parent: &Span, id: u32) -> Option<Vec<u8>> {
    child(file, parent, id).and_then(|span| file.read(&span, FIELD_BYTES_MAX))
}

fn number<T: TryFrom<u64>>(file: &mut Reader, parent: &Span, id: u32) -> Option<T> {
    let bytes = value(file, parent, id)?;
    be(&bytes, 0, bytes.len())?.try_into().ok()
}

#[derive(Default)]
struct Segment {
    /// Offsets in the segment by element ID.
    positions: BTreeMap<u32, u64>,
    /// Duration of a frame by track number, or 0 if it is unknown.
    frame_ns: BTreeMap<u64, u64>,
    tick_ns: u64,
    has_text: bool,
}

impl Segment {
    fn visit(
        &mut self,
        file: &mut Reader,
        info: &mut Properties,
        id: u32,
        mut body: Span,
        depth: usize,
    ) -> Option<()> {
        match id {
            _ if depth == DEPTH_MAX => return None,
            SEEK_HEAD | TRACKS | TAGS | TAG => {
                while let Some((id, span)) = next_element(file, &mut body) {
                    self.visit(file, info, id, span, depth + 1)?;
                }
            }
            SEEK => self.positions.extend(number::<u32>(file, &body, SEEK_ID).zip(number::<u64>(
                file,
                &body,
                SEEK_POSITION,
            ))),
            INFO => _ = self.times(file, info, &body),
            TRACK_ENTRY => file.incomplete |= self.track(file, info, &body).is_none(),
            SIMPLE_TAG => _ = tag(file, info, &body),
            _ => {}
        }
        Some(())
    }

    fn times(&mut self, file: &mut Reader, info: &mut Properties, body: &Span) -> Option<()> {
        self.tick_ns = number(file, body, TIMESTAMP_SCALE).unwrap_or(TICK_NS_DEFAULT);
        if let Some(ns @ 1..) = number::<u64>(file, body, DATE_UTC) {
            info.offer_time(time(EPOCH_MS + ns.cast_signed() / 1_000_000), TimeSource::Header);
        }
        let bytes = value(file, body, DURATION)?;
        let single = f32::from_be_bytes(array(&bytes, 0)?);
        let ticks = array(&bytes, 0).map_or(single.into(), f64::from_be_bytes);
        info.duration_ms = duration_ms((ticks * self.tick_ns as f64) as u64, NS_PER_SECOND);
        Some(())
    }

    fn track(&mut self, file: &mut Reader, info: &mut Properties, body: &Span) -> Option<()> {
        const TYPE_VIDEO: u8 = 1;
        const TYPE_AUDIO: u8 = 2;
        let frame_ns = number(file, body, DEFAULT_DURATION).unwrap_or(0);
        self.frame_ns.insert(number(file, body, TRACK_NUMBER)?, frame_ns);
        let id = value(file, body, CODEC_ID)?;
        let name = match text(&id) {
            "V_MS/VFW/FOURCC" => codec::name(value(file, body, CODEC_PRIVATE)?.get(16..20)?),
            "A_MS/ACM" => codec::wave_name(&value(file, body, CODEC_PRIVATE)?)?,
            id @ ("A_PCM/INT/LIT" | "A_PCM/INT/BIG" | "A_PCM/FLOAT/IEEE") => {
                let audio = child(file, body, AUDIO)?;
                let kind = if id.ends_with("IEEE") { 'f' } else { 's' };
                let order = if id.ends_with("BIG") { "be" } else { "le" };
                codec::pcm_name(kind, number(file, &audio, BIT_DEPTH).unwrap_or(16), order)
            }
            _ => codec::name(id.get(2..)?),
        };
        let is_default = number(file, body, FLAG_DEFAULT) != Some(0u8);
        match number(file, body, TRACK_TYPE)? {
            TYPE_VIDEO if info.picture.takes(is_default) => {
                info.video_codec = Some(name);
                let video = child(file, body, VIDEO)?;
                info.width = number(file, &video, PIXEL_WIDTH);
                info.height = number(file, &video, PIXEL_HEIGHT);
            }
            TYPE_AUDIO if info.sound.takes(is_default) => info.audio_codec = Some(name),
            TYPE_VIDEO | TYPE_AUDIO => {}
            _ => self.has_text = true,
        }
        Some(())
    }

    /// Returns the end of the latest frame, if `rest` starts with a cluster.
    fn end_ns(&self, file: &mut Reader, mut rest: Span) -> Option<u64> {
        // The cluster ID can occur in a frame by chance.
        let bytes = file.read(&rest, 24)?;
        let (TIMESTAMP | CRC_32, _, Some(..=8)) = header(&bytes[header(&bytes)?.1..])? else {
            return None;
        };
        let (_, mut body) = next_element(file, &mut rest)?;
        let start: u64 = number(file, &body, TIMESTAMP)?;
        let frame_end = |block: Vec<u8>| {
            let (track, at) = varint(&block)?;
            let ticks = start.checked_add_signed(i16::from_be_bytes(array(&block, at)?).into())?;
            ticks.checked_mul(self.tick_ns)?.checked_add(*self.frame_ns.get(&track)?)
        };
        let mut end = None;
        while let Some((id, span)) = next_element(file, &mut body) {
            let block = match id {
                SIMPLE_BLOCK => file.read(&span, 10),
                BLOCK_GROUP => value(file, &span, BLOCK),
                _ => None,
            };
            end = end.max(block.and_then(frame_end));
        }
        // Records damage if the file ends within the next element.
        next_element(file, &mut rest);
        end
    }
}

fn tag(file: &mut Reader, info: &mut Properties, body: &Span) -> Option<()> {
    let content = value(file, body, TAG_STRING)?;
    match text(&value(file, body, TAG_NAME)?.to_ascii_uppercase()) {
        "LOCATION" | "COM.APPLE.QUICKTIME.LOCATION.ISO6709" => gps::iso_6709(info, &content)?,
        // Converters copy the header of an MP4 file into this tag, and call it UTC.
        "CREATION_TIME" => {
            let (time, source) = parse_time(text(&content))?;
            info.offer_time(
                Some(time),
                if text(&content).ends_with('Z') { TimeSource::Header } else { source },
            );
        }
        "DATE_RECORDED" | "DATE" | "COM.APPLE.QUICKTIME.CREATIONDATE" => {
            info.offer_tag(text(&content))
        }
        "COM.ANDROID.VERSION" => info.is_android = true,
        _ => {}
    }
    Some(())
}
