//! Walks the clusters of a segment as far as a clip needs them, and lists their blocks.

use std::collections::BTreeMap;

use super::{Front, REFERENCE_BLOCK};
use crate::codec;
use crate::fields::array;
use crate::matroska::{
    BLOCK, BLOCK_GROUP, CLUSTER, CODEC_ID, CODEC_PRIVATE, EBML, SIMPLE_BLOCK, TIMESTAMP,
    TRACK_ENTRY, TRACK_NUMBER, TRACK_TYPE, child, header, next_element, number, value, varint,
};
use crate::playback::frames::{Coding, Framing};
use crate::playback::selection::{Key, Listing, Role, Unit};
use crate::playback::{ClipError, REORDER_FRAMES_MAX, SECOND, TIME_MAX, millis};
use crate::reader::{READ_BYTES_MAX, Reader, Span};

const CLUSTERS_MAX: usize = 1 << 18;
/// Only the children of a segment, and the start of a document, have IDs of four bytes.
const TOP_LEVEL_ID_MIN: u32 = 1 << 24;
const TYPE_VIDEO: u8 = 1;
const TYPE_AUDIO: u8 = 2;
const FLAG_DEFAULT: u32 = 0x88;
const CONTENT_ENCODINGS: u32 = 0x6d80;
/// Flags of a block.
const KEY_FRAME: u8 = 0x80;
const LACING: u8 = 0x06;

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
    framings: BTreeMap<u64, Framing>,
    tick_ns: u64,
}

impl Clusters {
    pub(super) fn new(file: &mut Reader, front: &Front) -> Option<Self> {
        let tracks = tracks(file, front.tracks.clone())?;
        let (mut roles, mut framings) = (BTreeMap::new(), BTreeMap::new());
        for (kind, track, entry) in &tracks {
            if *kind == TYPE_VIDEO {
                roles.insert(*track, Role::Picture);
                framings.extend(framing(file, entry).map(|it| (*track, it)));
            } else if *kind == TYPE_AUDIO {
                roles.insert(*track, Role::Sound);
            }
        }
        let main = tracks
            .iter()
            .min_by_key(|it| (it.0, number(file, &it.2, FLAG_DEFAULT) == Some(0u8)))?;
        roles.insert(main.1, Role::Main);
        let (rest, tick_ns) = (front.segment.clone(), front.tick_ns);
        Some(Self { found: Vec::new(), obstacle: None, rest, roles, framings, tick_ns })
    }

    pub(super) fn list(
        &mut self,
        file: &mut Reader,
        listing: &mut Listing,
    ) -> Result<(), ClipError> {
        let from = listing.from.max(0).unsigned_abs() / self.tick_ns;
        while self.found.last().is_none_or(|it| it.ticks < from) && self.advance(file) {}
        let mut number = self.found.partition_point(|it| it.ticks < from).saturating_sub(1);
        let is_late = |frame: Unit| frame.shown.start > listing.from;
        while number > 0 && self.first_frame(file, &self.found[number]).is_none_or(is_late) {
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
        let has_size = size.is_some();
        let cluster = Cluster { start, body, blocks_start, has_size, ticks, key_time: None };
        if let Some(last) = self.found.last()
            && self.time(last.ticks, 0) - self.time(ticks, 0) > SECOND
            && !self.resumes_sound(file, &cluster)
        {
            let mut rest = last.body.clone();
            let units = std::iter::from_fn(|| self.next_block(file, last, &mut rest));
            return Err(ClipError::ClockJump(units.last().map_or(0, |it| millis(it.shown.start))));
        }
        let key = self.first_frame(file, &cluster).filter(|it| it.key == Key::Yes);
        self.found.push(Cluster { key_time: key.map(|it| it.shown.start), ..cluster });
        Ok(())
    }

    /// Whether `next` continues the sound after a cluster with a few reordered frames, which are
    /// shown only after a pause of the picture.
    fn resumes_sound(&self, file: &mut Reader, next: &Cluster) -> bool {
        let [.., before, last] = &self.found[..] else { return false };
        let [last_roles, next_roles] = [last, next].map(|cluster| {
            let mut rest = cluster.body.clone();
            let units = std::iter::from_fn(|| self.next_block(file, cluster, &mut rest));
            units.take(REORDER_FRAMES_MAX + 1).map(|it| it.role).collect::<Vec<_>>()
        });
        before.ticks < next.ticks
            && last_roles.len() <= REORDER_FRAMES_MAX
            && !last_roles.contains(&Role::Sound)
            && next_roles.first() == Some(&Role::Sound)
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
            let data = match id {
                SIMPLE_BLOCK => body.clone(),
                BLOCK_GROUP => child(file, &body, BLOCK)?,
                _ => continue,
            };
            let block = file.read(&data, 12)?;
            let (track, at) = varint(&block)?;
            let time = self.time(cluster.ticks, i16::from_be_bytes(array(&block, at)?));
            let flags = block.get(at + 2)?;
            let is_key = match id {
                SIMPLE_BLOCK => flags & KEY_FRAME != 0,
                _ => child(file, &body, REFERENCE_BLOCK).is_none(),
            };
            let framing = self.framings.get(&track).filter(|_| is_key && flags & LACING == 0);
            let key =
                match framing.and_then(|it| it.frame(file, data.start + at as u64 + 3..data.end)) {
                    Some(frame) if !frame.is_complete() => Key::Refresh,
                    _ => is_key.into(),
                };
            return Some(Unit {
                spans: Vec::from_iter(Some(start..body.end)),
                track,
                role: self.roles.get(&track).copied().unwrap_or(Role::Other),
                shown: time..time,
                key,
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

/// Returns `None` for a track whose frames cannot be examined.
fn framing(file: &mut Reader, entry: &Span) -> Option<Framing> {
    let coding = Coding::of(&codec::name(value(file, entry, CODEC_ID)?.get(2..)?))?;
    let framing = Framing::new(coding, &value(file, entry, CODEC_PRIVATE)?);
    framing.filter(|_| child(file, entry, CONTENT_ENCODINGS).is_none())
}

/// Returns type, number and entry of each track: first video, then audio.
pub(super) fn tracks(file: &mut Reader, mut rest: Span) -> Option<Vec<(u8, u64, Span)>> {
    (rest.end - rest.start <= READ_BYTES_MAX as u64).then_some(())?;
    let mut tracks = Vec::new();
    while let Some((id, entry)) = next_element(file, &mut rest) {
        if id == TRACK_ENTRY {
            tracks.push((
                number(file, &entry, TRACK_TYPE)?,
                number(file, &entry, TRACK_NUMBER)?,
                entry,
            ));
        }
    }
    tracks.sort_by_key(|it| (it.0, it.1));
    Some(tracks)
}
