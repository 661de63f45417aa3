//! Clips of Matroska: whole clusters with their original times, after a new header with cues.

use std::ops::Range;

use super::{
    BLOCK, BLOCK_GROUP, CLUSTER, DURATION, INFO, SEGMENT, SIMPLE_BLOCK, TICK_NS_DEFAULT, TIMESTAMP,
    TIMESTAMP_SCALE, TRACK_ENTRY, TRACK_NUMBER, TRACK_TYPE, TRACKS, child, next_element, number,
    value, varint,
};
use crate::playback::ClipFile;
use crate::reader::{READ_BYTES_MAX, Reader, Span};

const REFERENCE_BLOCK: u32 = 0xfb;
const CUES: u32 = 0x1c53_bb6b;
const CUE_POINT: u32 = 0xbb;
const CUE_TIME: u32 = 0xb3;
const CUE_TRACK_POSITIONS: u32 = 0xb7;
const CUE_TRACK: u32 = 0xf7;
const CUE_CLUSTER_POSITION: u32 = 0xf1;
const CUES_MAX: usize = 16_384;

/// `duration_ms` is that of the file.
pub(crate) fn clip(file: &mut Reader, ms: &Range<u64>, duration_ms: u64) -> Option<ClipFile> {
    let mut rest = 0..file.size;
    next_element(file, &mut rest)?;
    let document_type = 0..rest.start;
    let mut rest = child(file, &rest, SEGMENT)?;
    let (info, tracks) = (child(file, &rest, INFO)?, child(file, &rest, TRACKS)?);
    let tick_ns: u64 = number(file, &info, TIMESTAMP_SCALE).unwrap_or(TICK_NS_DEFAULT);
    let track = main_track(file, tracks.clone())?;

    // Time and offset of the clusters that start with a key frame.
    let mut keys: Vec<(u64, u64)> = Vec::new();
    let (mut end, mut end_ms, mut start_ms) = (0, duration_ms, 0);
    loop {
        let start = rest.start;
        let Some((id, body)) = next_element(file, &mut rest) else { break };
        if id != CLUSTER {
            continue;
        }
        let ticks: u64 = number(file, &body, TIMESTAMP)?;
        let time_ms = ticks.checked_mul(tick_ns)? / 1_000_000;
        if time_ms >= ms.end {
            end_ms = time_ms;
            break;
        }
        if starts_with_key(file, body.clone(), track)? {
            if time_ms <= ms.start || keys.is_empty() {
                (keys, start_ms) = (Vec::new(), time_ms);
            }
            keys.push((ticks, start));
        }
        end = body.end;
    }
    let start = keys.first()?.1;
    (ms.start < end_ms && keys.len() <= CUES_MAX && file.is_readable()).then_some(())?;

    let duration = element(DURATION, &(end_ms as f64 * 1e6 / tick_ns as f64).to_be_bytes());
    let info_element = element(INFO, &[integer(TIMESTAMP_SCALE, tick_ns), duration].concat());
    let mut front =
        [info_element, element(TRACKS, &file.read_all(&tracks, READ_BYTES_MAX)?)].concat();
    let cues = |first: u64| {
        let point = |(ticks, offset): &(u64, u64)| {
            let position = integer(CUE_CLUSTER_POSITION, first + offset - start);
            let position =
                element(CUE_TRACK_POSITIONS, &[integer(CUE_TRACK, track), position].concat());
            element(CUE_POINT, &[integer(CUE_TIME, *ticks), position].concat())
        };
        element(CUES, &keys.iter().flat_map(point).collect::<Vec<_>>())
    };
    // The length does not depend on the positions.
    front.extend(cues((front.len() + cues(0).len()) as u64));
    let segment = element_header(SEGMENT, front.len() as u64 + end - start);
    let header = [file.read_all(&document_type, READ_BYTES_MAX)?, segment, front].concat();
    let (index, media) = (vec![document_type, info, tracks], Vec::from_iter(Some(start..end)));
    Some(ClipFile { header, index, media, covered_ms: start_ms..end_ms })
}

/// Returns the number of the first video track, or else of the first audio track.
fn main_track(file: &mut Reader, mut tracks: Span) -> Option<u64> {
    let mut best: Option<(u8, u64)> = None;
    while let Some((id, entry)) = next_element(file, &mut tracks) {
        if id == TRACK_ENTRY {
            let track = (number(file, &entry, TRACK_TYPE)?, number(file, &entry, TRACK_NUMBER)?);
            best = Some(best.map_or(track, |best| best.min(track)));
        }
    }
    Some(best?.1)
}

/// Returns `None` for a cluster without a size, which would include the rest of the file.
fn starts_with_key(file: &mut Reader, mut cluster: Span, track: u64) -> Option<bool> {
    if cluster.end == file.size && child(file, &cluster, CLUSTER).is_some() {
        return None;
    }
    while let Some((id, span)) = next_element(file, &mut cluster) {
        let block = match id {
            SIMPLE_BLOCK => file.read(&span, 12)?,
            BLOCK_GROUP => value(file, &span, BLOCK)?,
            _ => continue,
        };
        let (found, length) = varint(&block)?;
        if found == track {
            return Some(match id {
                SIMPLE_BLOCK => block.get(length + 2)? & 0x80 != 0,
                _ => child(file, &span, REFERENCE_BLOCK).is_none(),
            });
        }
    }
    Some(false)
}

fn element_header(id: u32, length: u64) -> Vec<u8> {
    let id = id.to_be_bytes().into_iter().skip_while(|byte| *byte == 0);
    id.chain((1 << 56 | length).to_be_bytes()).collect()
}

fn element(id: u32, body: &[u8]) -> Vec<u8> {
    [&element_header(id, body.len() as u64), body].concat()
}

fn integer(id: u32, value: u64) -> Vec<u8> {
    element(id, &value.to_be_bytes())
}
