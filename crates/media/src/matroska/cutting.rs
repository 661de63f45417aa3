//! Clips of Matroska: blocks with their original times, after a new header with cues.
//!
//! The header also opens the first cluster, so a clip can start at any block. A later cluster that
//! states its size stays whole.

mod clusters;
pub(crate) mod v1;

use self::clusters::{Cluster, Clusters};
use super::{
    CLUSTER, DURATION, INFO, SEGMENT, TICK_NS_DEFAULT, TIMESTAMP, TIMESTAMP_SCALE, TRACKS, child,
    next_element, number,
};
use crate::playback::selection::{Role, Selection, select};
use crate::playback::{
    ClipError, ClipFile, MILLISECOND, REORDER_FRAMES_MAX, SECOND, Times, bytes_before,
    covering_millis,
};
use crate::reader::{READ_BYTES_MAX, Reader, Span};

const REFERENCE_BLOCK: u32 = 0xfb;
const CUES: u32 = 0x1c53_bb6b;
const CUE_POINT: u32 = 0xbb;
const CUE_TIME: u32 = 0xb3;
const CUE_TRACK_POSITIONS: u32 = 0xb7;
const CUE_TRACK: u32 = 0xf7;
const CUE_CLUSTER_POSITION: u32 = 0xf1;
const CUES_MAX: usize = 16_384;
const UNKNOWN_SIZE: u64 = (1 << 56) - 1;
/// The sound frame at the border of two clusters is in only one of them. It does not justify
/// disclosing the seconds that the other one has.
const SOUND_SLACK: i64 = 30 * MILLISECOND;

/// What precedes the clusters.
struct Front {
    document_type: Span,
    /// Bodies of the elements.
    segment: Span,
    info: Span,
    tracks: Span,
    tick_ns: u64,
}

impl Front {
    fn read(file: &mut Reader) -> Option<Self> {
        let mut rest = 0..file.size;
        next_element(file, &mut rest)?;
        let segment = child(file, &rest, SEGMENT)?;
        let (info, tracks) = (child(file, &segment, INFO)?, child(file, &segment, TRACKS)?);
        let tick_ns = number(file, &info, TIMESTAMP_SCALE).unwrap_or(TICK_NS_DEFAULT);
        Some(Self { document_type: 0..rest.start, segment, info, tracks, tick_ns })
    }

    /// Writes what a clip has in its segment before the clusters. `keys` has the ticks of key
    /// frames of `track`, and the distances of their clusters from the first one.
    fn write(
        &self,
        file: &mut Reader,
        end_ms: u64,
        track: u64,
        keys: &[(u64, u64)],
    ) -> Option<Vec<u8>> {
        let duration =
            element(DURATION, &(end_ms as f64 * 1e6 / self.tick_ns as f64).to_be_bytes());
        let mut front = element(INFO, &[integer(TIMESTAMP_SCALE, self.tick_ns), duration].concat());
        front.extend(element(TRACKS, &file.read_all(&self.tracks, READ_BYTES_MAX)?));
        let cues = |first: u64| {
            let point = |(ticks, distance): &(u64, u64)| {
                let position = integer(CUE_CLUSTER_POSITION, first + distance);
                let position =
                    element(CUE_TRACK_POSITIONS, &[integer(CUE_TRACK, track), position].concat());
                element(CUE_POINT, &[integer(CUE_TIME, *ticks), position].concat())
            };
            element(CUES, &keys.iter().flat_map(point).collect::<Vec<_>>())
        };
        // The length does not depend on the positions.
        front.extend(cues((front.len() + cues(0).len()) as u64));
        Some(front)
    }

    fn into_index(self) -> Vec<Span> {
        vec![self.document_type, self.info, self.tracks]
    }
}

pub(crate) fn clip(file: &mut Reader, marked: &Times) -> Result<ClipFile, ClipError> {
    let front = Front::read(file).filter(|it| it.tick_ns > 0).ok_or(ClipError::Damaged)?;
    let mut clusters = Clusters::new(file, &front).ok_or(ClipError::Damaged)?;
    let selection = select(marked, SOUND_SLACK, |listing| clusters.list(file, listing));
    let is_short = match &selection {
        Ok(selection) => {
            // Before a pause, the picture reaches farther than the sound that is stored beside it.
            let mut last = selection.units.iter().rev().take(REORDER_FRAMES_MAX + 1);
            let sound = last.find(|it| it.0.role == Role::Sound);
            selection.covered.end < marked.end
                || sound.is_some_and(|it| it.0.shown.end + SECOND < marked.end)
        }
        Err(error) => matches!(error, ClipError::AfterEnd(_) | ClipError::NoFrames),
    };
    if let Some(obstacle) = clusters.obstacle.filter(|_| is_short) {
        return Err(obstacle);
    }
    write(file, front, &clusters, &selection?).ok_or(ClipError::Damaged)
}

fn write(
    file: &mut Reader,
    front: Front,
    clusters: &Clusters,
    selection: &Selection,
) -> Option<ClipFile> {
    let number_of = |offset| clusters.found.partition_point(|it| it.body.end <= offset);
    let kept = || selection.units.iter().filter(|it| it.1).map(|it| &it.0);
    let mut numbers: Vec<_> = kept().map(|it| number_of(it.offset())).collect();
    numbers.dedup();
    let (first, later) = clusters.found.get(*numbers.first()?..=*numbers.last()?)?.split_first()?;
    let framing = |it: &Cluster| it.start..if it.has_size { it.body.end } else { it.blocks_start };
    let framing = numbers[1..].iter().map(|it| (framing(&clusters.found[*it]), true));
    let media = selection.media(framing.collect());

    let time = integer(TIMESTAMP, first.ticks);
    let first_bytes = time.len() as u64 + bytes_before(&media, first.body.end);
    let opening = [element_header(CLUSTER, first_bytes), time].concat();
    let distance = |offset| opening.len() as u64 + bytes_before(&media, offset);
    let ticks = |time: i64| time.max(0).unsigned_abs() / front.tick_ns;
    let key = kept().find(|it| it.role == Role::Main)?;
    let last = kept().rfind(|it| it.role == Role::Main)?;
    let mut keys = vec![(ticks(key.shown.start), 0)];
    for cluster in later.iter().filter(|it| (key.offset()..last.offset()).contains(&it.start)) {
        keys.extend(cluster.key_time.map(|it| (ticks(it), distance(cluster.start))));
    }
    let keys: Vec<_> = keys.iter().copied().step_by(keys.len().div_ceil(CUES_MAX)).collect();

    let covered_ms = covering_millis(&selection.covered);
    let elements = front.write(file, covered_ms.end, key.track, &keys)?;
    let size = match later.iter().all(|it| it.has_size) {
        true => elements.len() as u64 + distance(u64::MAX),
        false => UNKNOWN_SIZE,
    };
    let document_type = file.read_all(&front.document_type, READ_BYTES_MAX)?;
    let header = [document_type, element_header(SEGMENT, size), elements, opening].concat();
    Some(ClipFile { header, index: front.into_index(), media, covered_ms })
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
