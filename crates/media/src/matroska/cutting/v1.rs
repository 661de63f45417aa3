//! The clips of Custos 0.1.0. Its grants have their hashes, so the output must not change.

use std::ops::Range;

use super::{CUES_MAX, Front, REFERENCE_BLOCK, clusters, element_header};
use crate::matroska::{
    BLOCK, BLOCK_GROUP, CLUSTER, SEGMENT, SIMPLE_BLOCK, TIMESTAMP, child, next_element, number,
    value, varint,
};
use crate::playback::ClipFile;
use crate::reader::{READ_BYTES_MAX, Reader, Span};

/// `duration_ms` is the end of a clip that has the last cluster.
pub(crate) fn clip(file: &mut Reader, ms: &Range<u64>, duration_ms: u64) -> Option<ClipFile> {
    let front = Front::read(file)?;
    let (mut rest, tick_ns) = (front.segment.clone(), front.tick_ns);
    let track = clusters::tracks(file, front.tracks.clone())?.first()?.1;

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

    keys.iter_mut().for_each(|it| it.1 -= start);
    let elements = front.write(file, end_ms, track, &keys)?;
    let segment = element_header(SEGMENT, elements.len() as u64 + end - start);
    let header = [file.read_all(&front.document_type, READ_BYTES_MAX)?, segment, elements].concat();
    let (index, media) = (front.into_index(), Vec::from_iter(Some(start..end)));
    Some(ClipFile { header, index, media, covered_ms: start_ms..end_ms })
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
