//! Links what one model finds to tracks, and traces each new track back through the recent frames.

use custos_core::redaction::MASKS_MAX;

use super::{
    detection::{Detection, PROMISING, SURE, Subject, distinct},
    follow::Forecast,
    network::Network,
    reel::Recent,
    track::{EVIDENCE_MIN, Sighting, Track, patience_ms},
    view::Turn,
};
use crate::Result;

const SEARCH_INTERVAL_MS: u64 = 300;
/// Each search also looks for faces with the next of these turns.
const TURNS: [Turn; 5] = [Turn::Left, Turn::Right, Turn::Left, Turn::Right, Turn::UpsideDown];
/// Bounds the work for the noise of a dark picture.
const FAINT_TRACKS_PER_FRAME_MAX: usize = 2;
/// Tracing back ends after so many frames in a row without a sighting.
const MISSES_MAX: usize = 4;
/// Leaves room for the masks that people draw.
const TRACKS_MAX: usize = MASKS_MAX * 9 / 10;
const SIGHTINGS_MAX: usize = 4_000_000;

#[derive(Clone, Copy)]
enum Breadth {
    NextTurn,
    AllTurns,
}

pub(super) struct Tracker {
    network: Network,
    /// `None` at the start of a scene.
    searched_ms: Option<u64>,
    searches: usize,
    /// Every second search for persons has this turn.
    turn_of_faces: Turn,
    open: Vec<Track>,
    ended: Vec<Track>,
}

impl Tracker {
    pub(super) fn new(network: Network) -> Self {
        let (searched_ms, searches, open, ended) = Default::default();
        Self { network, searched_ms, searches, turn_of_faces: Turn::Upright, open, ended }
    }

    pub(super) fn in_sight(&self) -> usize {
        self.open.iter().filter(|it| it.is_confirmed()).count()
    }

    /// Persons lie as the face that has been in sight for the longest time.
    pub(super) fn turn_like(&mut self, faces: &Self) {
        let oldest = faces.open.iter().find(|it| it.is_confirmed());
        self.turn_of_faces = oldest.map_or(Turn::Upright, |it| it.last().found.turn);
    }

    /// Whether one redaction can hold all their tracks.
    pub(super) fn fit(trackers: &[&Self]) -> bool {
        let tracks = trackers.iter().flat_map(|it| it.open.iter().chain(&it.ended));
        tracks.clone().count() <= TRACKS_MAX
            && tracks.map(|it| it.sightings.len()).sum::<usize>() <= SIGHTINGS_MAX
    }

    /// Takes the newest frame in.
    pub(super) fn advance(&mut self, recent: &Recent) -> Result<()> {
        let [now, until] = recent[0].shown_ms;
        self.end(|it| it.is_lost(now));
        // A frame that is shown for long is always searched.
        let due_ms = now.max(until.saturating_sub(SEARCH_INTERVAL_MS / 3));
        let is_due = self.searched_ms.is_none_or(|it| due_ms >= it + SEARCH_INTERVAL_MS);
        let (mut forecasts, mut found) = (Vec::new(), Vec::new());
        for track in &self.open {
            let forecast = Forecast::new(&track.sightings, recent, 0);
            if is_due || !track.is_confirmed() || !forecast.is_evident() {
                found.extend(forecast.look(&mut self.network, recent)?);
            }
            forecasts.push(forecast);
        }
        if is_due {
            let breadth = if self.searches == 0 { Breadth::AllTurns } else { Breadth::NextTurn };
            found.extend(self.search(recent, breadth, &found)?);
        }
        let new = self.continue_tracks(recent, &forecasts, distinct(found))?;
        self.begin_tracks(recent, new)
    }

    /// Ends all tracks after the newest frame.
    pub(super) fn end_scene(&mut self, recent: &Recent) -> Result<()> {
        if recent.len() > 1 || self.searches > 1 {
            let known = Vec::from_iter(self.open.iter().filter_map(|it| it.at(&recent[0])));
            let mut new = distinct(self.search(recent, Breadth::AllTurns, &known)?);
            new.retain(|new| !known.iter().any(|it| new.is_same(it)));
            self.begin_tracks(recent, new)?;
        }
        // A photo has no further frames that could confirm a track.
        if recent.len() < EVIDENCE_MIN {
            self.ended.extend(self.open.extract_if(.., |it| it.last().found.score >= SURE));
        }
        self.end(|_| true);
        self.searched_ms = None;
        Ok(())
    }

    /// Returns the tracks in the order of their starts, and then from left to right.
    pub(super) fn into_tracks(mut self) -> Vec<Track> {
        self.ended.sort_by_key(|it| (it.sightings[0].at_ms(), it.sightings[0].found.area.x as i32));
        self.ended
    }

    fn end(&mut self, is_over: impl Fn(&mut Track) -> bool) {
        for mut track in self.open.extract_if(.., is_over).filter(Track::is_confirmed) {
            self.ended.extend(track.cut());
            self.ended.push(track);
        }
    }

    fn search(
        &mut self,
        recent: &Recent,
        breadth: Breadth,
        known: &[Detection],
    ) -> Result<Vec<Detection>> {
        let turns: &[Turn] = match (self.network.subject(), breadth) {
            (Subject::Face, Breadth::AllTurns) => &Turn::ALL,
            (Subject::Face, Breadth::NextTurn) => {
                &[Turn::Upright, TURNS[self.searches % TURNS.len()]]
            }
            (Subject::Person, _) => &[[self.turn_of_faces, Turn::Upright][self.searches % 2]],
        };
        (self.searched_ms, self.searches) = (Some(recent[0].shown_ms[0]), self.searches + 1);
        self.network.search(&recent[0].picture, turns, known)
    }

    /// Gives each track the nearest of what was found, and returns the rest.
    fn continue_tracks(
        &mut self,
        recent: &Recent,
        forecasts: &[Forecast],
        found: Vec<Detection>,
    ) -> Result<Vec<Detection>> {
        let confirmed = Vec::from_iter(self.open.iter().map(Track::is_confirmed));
        let mut pairs = Vec::new();
        for (track, forecast) in forecasts.iter().enumerate() {
            let misfits = found.iter().map(|it| forecast.misfit(it)).enumerate();
            pairs.extend(misfits.filter_map(|(number, it)| Some((it?, track, number))));
        }
        pairs.sort_by(|a, b| a.0.total_cmp(&b.0));
        let (mut left, mut given) =
            (Vec::from_iter(found.into_iter().map(Some)), vec![None; forecasts.len()]);
        for (_, track, number) in pairs {
            given[track] = given[track].or_else(|| left[number].take());
        }
        let taken = Vec::from_iter(given.iter().flatten().copied());
        for (track, forecast) in forecasts.iter().enumerate() {
            let seen = given[track].map(|it| Sighting::new(&recent[0], it));
            let Some(mut sighting) = seen.or_else(|| forecast.carried(recent, &taken)) else {
                continue;
            };
            let others = (0..forecasts.len()).filter(|it| *it != track && confirmed[*it]);
            let places =
                others.flat_map(|it| [Some(forecasts[it].place), given[it].map(|it| it.area)]);
            sighting.is_contested = places.flatten().any(|it| sighting.found.touches(it));
            self.ended.extend(self.open[track].add(sighting, &recent[0].picture));
            // A confirmed track is traced back with more patience.
            let is_recent =
                self.open[track].sightings[0].shown_ms > recent[recent.len() - 1].shown_ms;
            if !confirmed[track] && self.open[track].is_confirmed() && is_recent {
                let Track { sightings, evidence, .. } = std::mem::take(&mut self.open[track]);
                self.open[track] = self.trace_back(recent, sightings, evidence)?;
            }
        }
        Ok(left.into_iter().flatten().collect())
    }

    /// The surest of them is first.
    fn begin_tracks(&mut self, recent: &Recent, new: Vec<Detection>) -> Result<()> {
        let promising = new.iter().filter(|it| it.score >= PROMISING).count();
        for found in new.into_iter().take(promising + FAINT_TRACKS_PER_FRAME_MAX) {
            if self.network.is_promising(&recent[0].picture, &found)? {
                let sighting = Sighting::new(&recent[0], found);
                let track = self.trace_back(recent, vec![sighting], sighting.evidence())?;
                self.open.push(track);
            }
        }
        Ok(())
    }

    /// Returns a track that has these recent sightings, and those that lead up to them.
    fn trace_back(
        &mut self,
        recent: &Recent,
        mut sightings: Vec<Sighting>,
        mut evidence: usize,
    ) -> Result<Track> {
        let age_of = |it: &Sighting| recent.partition_point(|frame| frame.shown_ms > it.shown_ms);
        let mut first = sightings[0];
        sightings.reverse();
        for age in age_of(&first) + 1..recent.len() {
            let unseen_ms = first.seen_ms[0].saturating_sub(recent[age].shown_ms[1]);
            if age - age_of(&first) > MISSES_MAX || unseen_ms > patience_ms(&first, evidence) {
                break;
            }
            let (forecast, taken) =
                (Forecast::new(&sightings, recent, age), self.taken(recent, age));
            let faces = forecast.look(&mut self.network, recent)?.into_iter();
            let free = faces.filter(|face| !taken.iter().any(|it| face.is_same(it)));
            let near = free.filter_map(|it| Some((forecast.misfit(&it)?, it)));
            let seen =
                near.min_by(|a, b| a.0.total_cmp(&b.0)).map(|it| Sighting::new(&recent[age], it.1));
            if let Some(sighting) = seen.or_else(|| forecast.carried(recent, &taken)) {
                let is_contested = taken.iter().any(|it| sighting.found.touches(it.area));
                first = Sighting { is_contested, ..sighting };
                sightings.push(first);
                evidence += first.evidence();
            }
        }
        let mut track = Track::default();
        track.evidence = evidence;
        for sighting in sightings.into_iter().rev() {
            self.ended.extend(track.append(sighting, &recent[age_of(&sighting)].picture));
        }
        Ok(track)
    }

    /// Returns what the confirmed tracks have in a recent frame.
    fn taken(&self, recent: &Recent, age: usize) -> Vec<Detection> {
        let tracks = self.open.iter().chain(&self.ended).filter(|it| it.is_confirmed());
        tracks.filter_map(|it| it.at(&recent[age])).collect()
    }
}
