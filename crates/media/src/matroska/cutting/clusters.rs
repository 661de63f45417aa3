//! Walks the clusters of a segment as far as a clip needs them, and lists their blocks.

use std::collections::BTreeMap;

use super::{Front, REFERENCE_BLOCK};
use crate::fields::array;
use crate::matroska::{
    BLOCK, BLOCK_GROUP, CLUSTER, EBML, SIMPLE_BLOCK, TIMESTAMP, TRACK_ENTRY, TRACK_NUMBER,
    TRACK_TYPE, child, header, next_element, number, varint,
};
use crate::playback::selection::{Listing, Role, Unit};
use crate::playback::{ClipError, SECOND, TIME_MAX, millis};
use crate::reader::{READ_BYTES_MAX, Reader, Span};

const CLUSTERS_MAX: usize = 1 << 18;
/// Only the children of a segment, and the start of a document, have IDs of four bytes.
const TOP_LEVEL_ID_MIN: u32 = 1 << 24;
const TYPE_AUDIO: u8 = 2;

pub(super) struct Cluster {
    pub(super) start: u64,
    pub(super) body: Span,
    pub(super) blocks_start: u64,
    /// Recorders that write to a stream leave the size unknown.
    pub(super) has_size: bool,
    pub(super) ticks: u64,
    /// The time of its first frame, if that is a key frame.
    pub(super) key_time: Option<i64>,
}

pub(super) struct Clusters {
    pub(super) found: Vec<Cluster>,
    /// Why the walk has ended before the end of the file.
    pub(super) obstacle: Option<ClipError>,
    rest: Span,
    roles: BTreeMap<u64, Role>,
    tick_ns: u64,
}

impl Clusters {
    pub(super) fn new(file: &mut Reader, front: &Front) -> Option<Self> {
        let tracks = tracks(file, front.tracks.clone())?;
        let sounds = tracks.iter().filter(|it| it.0 == TYPE_AUDIO);
        let mut roles: BTreeMap<_, _> = sounds.map(|it| (it.1, Role::Sound)).collect();
        roles.insert(tracks.first()?.1, Role::Main);
        let (rest, tick_ns) = (front.segment.clone(), front.tick_ns);
        Some(Self { found: Vec::new(), obstacle: None, rest, roles, tick_ns })
    }

    pub(super) fn list(
        &mut self,
        file: &mut Reader,
        listing: &mut Listing,
    ) -> Result<(), ClipError> {
        let from = listing.from.max(0).unsigned_abs() / self.tick_ns;
        while self.found.last().is_none_or(|it| it.ticks < from) && self.advance(file) {}
        let mut number = self.found.partition_point(|it| it.ticks < from).saturating_sub(1);
        while number > 0 && self.first_frame(file, &self.found[number]).is_none() {
            number -= 1;
        }
        // A clip can need all of a cluster, and the next one shows where its frames end.
        let mut was_complete = false;
        while !was_complete && (number < self.found.len() || self.advance(file)) {
            was_complete = listing.is_complete();
            let cluster = &self.found[number];
            let mut rest = cluster.body.clone();
            while let Some(unit) = self.next_block(file, cluster, &mut rest) {
                listing.push(unit)?;
            }
            number += 1;
        }
        listing.has_file_end = !was_complete;
        Ok(())
    }

    /// Finds the next cluster, and returns whether there is one.
    fn advance(&mut self, file: &mut Reader) -> bool {
        let count = self.found.len();
        while self.found.len() == count && self.obstacle.is_none() && !self.rest.is_empty() {
            self.obstacle = self.read_element(file).err();
        }
        self.found.len() > count
    }

    fn read_element(&mut self, file: &mut Reader) -> Result<(), ClipError> {
        let start = self.rest.start;
        let (_, _, size) = peek(file, &self.rest).ok_or(ClipError::Damaged)?;
        let mut body = match next_element(file, &mut self.rest).ok_or(ClipError::Damaged)? {
            (CLUSTER, _) if self.found.len() == CLUSTERS_MAX => return Err(ClipError::Limit),
            (CLUSTER, body) => body,
            (EBML, _) => return Err(ClipError::Unsupported("a second recording appended to it")),
            _ => return Ok(()),
        };
        if size.is_none() {
            self.rest.start = body.start;
            while peek(file, &self.rest).is_some_and(|it| it.0 < TOP_LEVEL_ID_MIN) {
                next_element(file, &mut self.rest);
            }
            body.end = self.rest.start;
        }
        let blocks_start = child(file, &body, TIMESTAMP).ok_or(ClipError::Damaged)?.end;
        let ticks: u64 = number(file, &body, TIMESTAMP).ok_or(ClipError::Damaged)?;
        if let Some(last) = self.found.last()
            && self.time(last.ticks, 0) - self.time(ticks, 0) > SECOND
        {
            let mut rest = last.body.clone();
            let units = std::iter::from_fn(|| self.next_block(file, last, &mut rest));
            return Err(ClipError::ClockJump(units.last().map_or(0, |it| millis(it.shown.start))));
        }
        let has_size = size.is_some();
        let cluster = Cluster { start, body, blocks_start, has_size, ticks, key_time: None };
        let key = self.first_frame(file, &cluster).filter(|it| it.is_key);
        self.found.push(Cluster { key_time: key.map(|it| it.shown.start), ..cluster });
        Ok(())
    }

    fn first_frame(&self, file: &mut Reader, cluster: &Cluster) -> Option<Unit> {
        let mut rest = cluster.body.clone();
        std::iter::from_fn(|| self.next_block(file, cluster, &mut rest))
            .find(|it| it.role == Role::Main)
    }

    /// Advances `rest` past the next block. One that is cut off does not count.
    fn next_block(&self, file: &mut Reader, cluster: &Cluster, rest: &mut Span) -> Option<Unit> {
        loop {
            let (start, size) = (rest.start, peek(file, rest)?.2?);
            let (id, body) = next_element(file, rest).filter(|it| it.1.end - it.1.start == size)?;
            let block = match id {
                SIMPLE_BLOCK => body.clone(),
                BLOCK_GROUP => child(file, &body, BLOCK)?,
                _ => continue,
            };
            let block = file.read(&block, 12)?;
            let (track, at) = varint(&block)?;
            let time = self.time(cluster.ticks, i16::from_be_bytes(array(&block, at)?));
            return Some(Unit {
                spans: Vec::from_iter(Some(start..body.end)),
                track,
                role: self.roles.get(&track).copied().unwrap_or(Role::Other),
                shown: time..time,
                is_key: match id {
                    SIMPLE_BLOCK => block.get(at + 2)? & 0x80 != 0,
                    _ => child(file, &body, REFERENCE_BLOCK).is_none(),
                },
                group: cluster.has_size.then_some(cluster.start),
            });
        }
    }

    fn time(&self, ticks: u64, distance: i16) -> i64 {
        let time = (i128::from(ticks) + i128::from(distance)).saturating_mul(self.tick_ns.into());
        time.clamp((-TIME_MAX).into(), TIME_MAX.into()) as i64
    }
}

fn peek(file: &mut Reader, rest: &Span) -> Option<(u32, usize, Option<u64>)> {
    header(&file.read(rest, 12)?)
}

/// Returns type and number of each track: first video, then audio.
pub(super) fn tracks(file: &mut Reader, mut rest: Span) -> Option<Vec<(u8, u64)>> {
    (rest.end - rest.start <= READ_BYTES_MAX as u64).then_some(())?;
    let mut tracks = Vec::new();
    while let Some((id, entry)) = next_element(file, &mut rest) {
        if id == TRACK_ENTRY {
            tracks.push((number(file, &entry, TRACK_TYPE)?, number(file, &entry, TRACK_NUMBER)?));
        }
    }
    tracks.sort_unstable();
    Some(tracks)
}
