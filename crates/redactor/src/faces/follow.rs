//! Follows one track into a neighbouring frame, forwards or backwards.
//!
//! The swing of the camera and the speed of the track give a guess, the pixels of the last sighting a
//! better one, and the model looks there. Where it sees no face, as in a blur or a profile, the pixels
//! alone *carry* the track on.

use super::{
    area::Area,
    detection::{Detection, SURE, Subject, distinct},
    motion::carry,
    network::Network,
    reel::Recent,
    search::{DETAILED_PIXELS, Reach},
    track::{Sighting, expect_in},
};
use crate::Result;

/// Pixels that are so alike carry a track.
const LIKENESS_MIN: f32 = 0.65;
/// Pixels that are so alike spare the model every second frame.
const UNCHANGED_LIKENESS: f32 = 0.9;
/// A missing face can have jumped, or be carried, only for this long.
const FRESH_MS: u64 = 220;
/// How badly a face may fit the place to which it was carried, and that of one which has been missing
/// for longer. Further away, it is rather somebody else.
const CARRIED_MISFIT_MAX: f32 = 1.0;
const RETURN_MISFIT_MAX: f32 = 1.5;

/// What a track expects of a frame.
pub(super) struct Forecast {
    last: Sighting,
    /// Of the frame in [`Recent`].
    age: usize,
    pub(super) place: Area,
    likeness: f32,
    is_fresh: bool,
}

impl Forecast {
    /// The sightings lie further and further from the frame of this age.
    pub(super) fn new(sightings: &[Sighting], recent: &Recent, age: usize) -> Self {
        let (frame, last) = (&recent[age], *sightings.last().expect("a track has a sighting"));
        let guess = expect_in(sightings.iter().rev(), frame);
        let ([from, to], [last_from, last_to]) = (frame.shown_ms, last.shown_ms);
        let is_fresh = from <= last_to + FRESH_MS && last_from <= to + FRESH_MS;
        let source = recent.iter().find(|it| is_fresh && it.shown_ms == last.shown_ms);
        let carried =
            source.and_then(|it| carry(last.found.area, &it.picture, &frame.picture, guess));
        let may_be_hidden = last.is_contested && last.found.subject == Subject::Face;
        let least = if may_be_hidden { UNCHANGED_LIKENESS } else { LIKENESS_MIN };
        let (place, likeness) = carried.filter(|it| it.1 >= least).unwrap_or((guess, 0.0));
        Self { last, age, place, likeness, is_fresh }
    }

    fn is_carried(&self) -> bool {
        self.likeness > 0.0
    }

    /// Whether the model has just seen nearly the same pixels.
    pub(super) fn is_evident(&self) -> bool {
        self.last.is_seen() && self.last.found.score >= SURE && self.likeness >= UNCHANGED_LIKENESS
    }

    /// Returns how badly something fits the track, if it fits at all.
    pub(super) fn misfit(&self, found: &Detection) -> Option<f32> {
        let misfit = found.misfit(self.place)?;
        match (self.is_carried(), self.is_fresh) {
            (true, _) => (misfit <= CARRIED_MISFIT_MAX).then_some(misfit),
            (false, true) => Some(misfit),
            // A track that has lost its face must not take that of another one.
            (false, false) => (misfit <= RETURN_MISFIT_MAX).then_some(misfit + 1.0),
        }
    }

    /// Returns the faces around its place. Persons are found only by the searches.
    pub(super) fn look(&self, network: &mut Network, recent: &Recent) -> Result<Vec<Detection>> {
        let (frame, last) = (&recent[self.age], self.last.found);
        if last.subject == Subject::Person {
            return Ok(Vec::new());
        }
        let expected = Detection { area: self.place, ..last };
        let best = |faces: &[Detection]| {
            faces.iter().filter(|it| self.misfit(it).is_some()).map(|it| it.score).reduce(f32::max)
        };
        let reach = if self.is_carried() { Reach::Close } else { Reach::Near };
        let mut faces = network.look(&frame.picture, &expected, reach)?;
        if best(&faces).is_some_and(|it| it < SURE) && self.place.size() >= 2.0 * DETAILED_PIXELS {
            faces.extend(network.look(&frame.picture, &expected, Reach::Fine)?);
        }
        // A far look costs five near ones.
        if best(&faces).is_none() && !self.is_carried() && self.is_fresh && last.score >= SURE {
            faces = network.look(&frame.picture, &expected, Reach::Far)?;
        }
        Ok(distinct(faces))
    }

    /// Returns the sighting that the pixels alone give, unless they are those of somebody else.
    pub(super) fn carried(&self, recent: &Recent, others: &[Detection]) -> Option<Sighting> {
        let found = Detection { area: self.place, ..self.last.found };
        let is_free = !others.iter().any(|it| found.is_same(it));
        let sighting =
            Sighting { seen_ms: self.last.seen_ms, ..Sighting::new(&recent[self.age], found) };
        (self.is_carried() && is_free).then_some(sighting)
    }
}
