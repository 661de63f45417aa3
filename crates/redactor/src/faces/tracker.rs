//! Follows faces from frame to frame, and back from the frame in which a search has found them.

use std::collections::VecDeque;

use custos_core::redaction::MASKS_MAX;

use super::{
    area::Area,
    network::{Face, Network, PROMISING, SURE, distinct},
    search::Reach,
    too_many,
    track::{SURE_SIGHTINGS_MIN, Sighting, Track, expect},
};
use crate::{Result, footage::Shot};

const SEARCH_INTERVAL_MS: u64 = 300;
/// Frames are left out at high frame rates, and in a crowd, where each face adds to their interval.
const FRAME_INTERVALS_MS: [u64; 2] = [25, 90];
const INTERVAL_MS_PER_FACE: u64 = 9;
/// A face with this score needs no second opinion.
const OBVIOUS: f32 = 0.8;
/// A track ends when its face has been missing for this long.
const LOST_MS: u64 = 1200;
/// A face that is not where it was expected is looked for further away, but only for this long.
const FAR_LOOK_MS: u64 = 220;
/// The frames that are kept to follow a new face backwards.
const RECENT_FRAMES_MAX: usize = 40;
const RECENT_BYTES_MAX: usize = 160 << 20;
/// Following backwards ends after so many frames in a row without the face.
const MISSES_MAX: usize = 3;
/// How far a face may be from its expected place, in its sizes, and how much larger or smaller.
const DISTANCE_MAX: f32 = 3.0;
const SIZE_RATIO_MAX: f32 = 1.8;
/// The distance for a face that has been missing for longer. Further away, it is rather somebody else.
const RETURN_DISTANCE_MAX: f32 = 1.5;
/// Leaves room for the masks that people draw.
const TRACKS_MAX: usize = MASKS_MAX * 9 / 10;
const SIGHTINGS_MAX: usize = 4_000_000;

pub(super) struct Tracker {
    network: Network,
    /// The newest is first.
    recent: VecDeque<Shot>,
    searched_ms: Option<u64>,
    open: Vec<Track>,
    ended: Vec<Track>,
}

impl Tracker {
    pub(super) fn new(network: Network) -> Self {
        let (recent, searched_ms, open, ended) = Default::default();
        Self { network, recent, searched_ms, open, ended }
    }

    pub(super) fn add(&mut self, shot: Shot) -> Result<()> {
        let [now, until] = shot.shown_ms;
        let [least, most] = FRAME_INTERVALS_MS;
        let interval = (INTERVAL_MS_PER_FACE * self.open.len() as u64).clamp(least, most);
        let is_early = |it: &Shot| now <= it.shown_ms[0] || until < it.shown_ms[1] + interval;
        if self.recent.front().is_some_and(is_early) {
            return Ok(());
        }
        self.recent.truncate(RECENT_FRAMES_MAX.min(RECENT_BYTES_MAX / shot.picture.bytes.len()));
        self.recent.push_front(shot);
        let patience = |it: &Track| if it.is_face() { LOST_MS } else { SEARCH_INTERVAL_MS };
        self.end(|it| it.last().shown_ms[1] + patience(it) < now);
        let mut faces = self.follow()?;
        // A frame that is shown for long is always searched.
        let due_ms = now.max(until.saturating_sub(SEARCH_INTERVAL_MS / 3));
        if self.searched_ms.is_none_or(|it| due_ms >= it + SEARCH_INTERVAL_MS) {
            faces.extend(self.network.search(&self.recent[0].picture, &faces)?);
            self.searched_ms = Some(now);
        }
        let new = self.continue_tracks(distinct(faces));
        self.begin_tracks(new)
    }

    /// Returns the tracks in the order of their starts, and then from left to right.
    pub(super) fn finish(mut self) -> Result<Vec<Track>> {
        if self.searched_ms != Some(self.now()) {
            let known = Vec::from_iter(self.open.iter().filter_map(|it| it.face_at(self.now())));
            let new = self.network.search(&self.recent[0].picture, &known)?;
            self.begin_tracks(distinct(new))?;
        }
        // A photo has no further frames that could confirm a face.
        if self.recent.len() < SURE_SIGHTINGS_MIN {
            self.ended.extend(self.open.extract_if(.., |it| it.last().face.score >= SURE));
        }
        self.end(|_| true);
        self.check_limits()?;
        self.ended.sort_by_key(|it| (it.sightings[0].at_ms(), it.sightings[0].face.area.x as i32));
        Ok(self.ended)
    }

    fn now(&self) -> u64 {
        self.recent[0].shown_ms[0]
    }

    fn end(&mut self, is_over: impl Fn(&mut Track) -> bool) {
        for mut track in self.open.extract_if(.., is_over).filter(Track::is_face) {
            self.ended.extend(track.cut());
            self.ended.push(track);
        }
    }

    /// Returns the faces around the places at which the open tracks expect theirs.
    fn follow(&mut self) -> Result<Vec<Face>> {
        let (now, mut faces) = (self.now(), Vec::new());
        for track in &self.open {
            // A calm face that has faded is not elsewhere, and a far look costs five near ones.
            let before = self.recent.get(1).and_then(|it| track.face_at(it.shown_ms[0]));
            let may_have_jumped = before.is_some_and(|it| it.score >= SURE)
                || is_fresh(track, now) && track.is_restless();
            let reach = if may_have_jumped { Reach::Far } else { Reach::Near };
            faces.extend(look(&mut self.network, &self.recent[0], track.expected(now), reach)?);
        }
        Ok(faces)
    }

    /// Gives each track the nearest face, and returns those that are left.
    fn continue_tracks(&mut self, faces: Vec<Face>) -> Vec<Face> {
        let (now, Shot { shown_ms, picture, .. }) = (self.now(), &self.recent[0]);
        let mut places = Vec::from_iter(self.open.iter().map(|it| it.expected(now)));
        let mut pairs = Vec::new();
        for (track, place) in places.iter().enumerate() {
            // A track that has lost its face must not take that of another one.
            let (most, handicap) = match is_fresh(&self.open[track], now) {
                true => (DISTANCE_MAX, 0.0),
                false => (RETURN_DISTANCE_MAX, 1.0),
            };
            for (number, face) in faces.iter().enumerate() {
                let cost = cost(*place, face).filter(|it| *it <= most);
                pairs.extend(cost.map(|it| (it + handicap, track, number)));
            }
        }
        pairs.sort_by(|a, b| a.0.total_cmp(&b.0));
        let (mut left, mut given) =
            (Vec::from_iter(faces.into_iter().map(Some)), vec![None; places.len()]);
        for (_, track, face) in pairs {
            given[track] = given[track].or_else(|| left[face].take());
        }
        let expected = places.clone();
        for (place, face) in places.iter_mut().zip(&given) {
            *place = face.map_or(*place, |it: Face| it.area);
        }
        for (track, face) in given.iter().enumerate().filter_map(|(at, it)| Some((at, (*it)?))) {
            let mut others =
                (0..places.len()).filter(|it| *it != track && self.open[*it].is_face());
            let is_contested =
                others.any(|it| touch(face.area, places[it]) || touch(face.area, expected[it]));
            let sighting = Sighting { shown_ms: *shown_ms, face, is_contested };
            self.ended.extend(self.open[track].add(sighting, picture));
        }
        left.into_iter().flatten().collect()
    }

    fn begin_tracks(&mut self, faces: Vec<Face>) -> Result<()> {
        for face in faces.into_iter().filter(|it| it.score >= PROMISING) {
            if face.score < OBVIOUS && !self.network.has_features(&self.recent[0].picture, face)? {
                continue;
            }
            let mut track = Track::default();
            for (age, sighting) in self.follow_back(face)?.into_iter().rev() {
                self.ended.extend(track.add(sighting, &self.recent[age].picture));
            }
            self.open.push(track);
        }
        self.check_limits()
    }

    /// Returns the sightings of a new face with the ages of their frames, the newest first.
    fn follow_back(&mut self, new: Face) -> Result<Vec<(usize, Sighting)>> {
        let mut found: Vec<(usize, Sighting)> = Vec::new();
        for (age, shot) in self.recent.iter().enumerate() {
            let shown_ms @ [at, _] = shot.shown_ms;
            let tracks = self.open.iter().chain(&self.ended);
            let taken = Vec::from_iter(tracks.filter_map(|it| it.face_at(at)));
            let face = match found.last() {
                None => Some(new),
                Some((last, _)) if age - last > MISSES_MAX => break,
                Some(_) => {
                    let place = expect(found.iter().rev().map(|it| &it.1), at);
                    let reach = if new.score >= SURE { Reach::Far } else { Reach::Near };
                    let faces = look(&mut self.network, shot, place, reach)?.into_iter();
                    let free = faces.filter(|face| !taken.iter().any(|it| face.is_same(it)));
                    let near = free.filter_map(|it| Some((cost(place, &it)?, it)));
                    near.min_by(|a, b| a.0.total_cmp(&b.0)).map(|it| it.1)
                }
            };
            found.extend(face.map(|face| {
                let is_contested = taken.iter().any(|it| touch(face.area, it.area));
                (age, Sighting { shown_ms, face, is_contested })
            }));
        }
        Ok(found)
    }

    fn check_limits(&self) -> Result<()> {
        let sightings: usize =
            self.open.iter().chain(&self.ended).map(|it| it.sightings.len()).sum();
        let fits = self.open.len() + self.ended.len() <= TRACKS_MAX && sightings <= SIGHTINGS_MAX;
        if fits { Ok(()) } else { Err(too_many()) }
    }
}

fn is_fresh(track: &Track, now: u64) -> bool {
    now <= track.last().shown_ms[1] + FAR_LOOK_MS
}

/// Looks as far as `reach` only if no fitting face is near.
fn look(network: &mut Network, shot: &Shot, place: Area, reach: Reach) -> Result<Vec<Face>> {
    let near = network.look(&shot.picture, place, Reach::Near)?;
    match matches!(reach, Reach::Near) || near.iter().any(|it| cost(place, it).is_some()) {
        true => Ok(near),
        false => network.look(&shot.picture, place, reach),
    }
}

/// Returns how badly a face fits an expected place, if it fits at all.
fn cost(place: Area, face: &Face) -> Option<f32> {
    let (distance, ratio) = (place.distance(face.area), place.size_ratio(face.area));
    // A faint face far away is more likely a pattern of the background.
    let most = if face.score >= SURE { DISTANCE_MAX } else { RETURN_DISTANCE_MAX };
    (distance <= most && ratio <= SIZE_RATIO_MAX).then_some(distance + ratio - 1.0)
}

/// Whether one could be taken for the other. A head hides a face before their boxes overlap.
fn touch(one: Area, other: Area) -> bool {
    one.grown(0.15).overlap(other) > 0.0 && one.size_ratio(other) <= SIZE_RATIO_MAX
}
