//! The places of one face over time.
//!
//! Where two faces touch, a track can pass from one person to the other. It is therefore cut there,
//! and both parts keep the time of the contact. So a custodian who switches one person off decides
//! again after each contact, and uncovers nobody else during it.

use std::ops::Range;

use super::{
    area::Area,
    network::{Face, SURE},
    view::View,
};
use crate::picture::Picture;

pub(super) const PORTRAIT_PIXELS: usize = 96;
const PORTRAIT_FACE_PIXELS: f32 = 64.0;
/// The speed of a face is measured over this time, and is trusted for as long.
const SPEED_MS: u64 = 200;
/// A contact is over when the face has been alone for this long.
const PARTED_MS: u64 = 500;
/// A track is proposed if it was sure in so many frames, or had this score once.
pub(super) const SURE_SIGHTINGS_MIN: usize = 3;
const CERTAIN: f32 = 0.65;

#[derive(Clone, Copy)]
pub(super) struct Sighting {
    /// The first and the last millisecond of its frame.
    pub(super) shown_ms: [u64; 2],
    pub(super) face: Face,
    /// Another face touches it.
    pub(super) is_contested: bool,
}

impl Sighting {
    pub(super) fn at_ms(&self) -> u64 {
        self.shown_ms[0]
    }
}

/// Returns where the face of the first sighting is expected at a time. The others lie further and
/// further from that time.
pub(super) fn expect<'a>(mut sightings: impl Iterator<Item = &'a Sighting>, at_ms: u64) -> Area {
    let near = sightings.next().expect("a track has a sighting");
    let apart = |it: &Sighting| it.at_ms().abs_diff(near.at_ms());
    let far = sightings.take_while(|it| apart(it) <= SPEED_MS).last().unwrap_or(near);
    let share = at_ms.abs_diff(near.at_ms()).min(SPEED_MS) as f32 / apart(far).max(1) as f32;
    let (near, far) = (near.face.area, far.face.area);
    near.moved([near.x - far.x, near.y - far.y].map(|it| it * share))
}

/// The best picture of a face so far.
#[derive(Default)]
struct Portrait {
    quality: f32,
    planes: Vec<u8>,
}

impl Portrait {
    fn offer(&mut self, Sighting { face, is_contested, .. }: Sighting, picture: &Picture) {
        let weight = if is_contested { 0.01 } else { 1.0 };
        let quality = weight * face.score * face.area.size().min(PORTRAIT_FACE_PIXELS);
        if quality > self.quality {
            let view = View::around(face.area, PORTRAIT_FACE_PIXELS, PORTRAIT_PIXELS);
            *self = Self { quality, planes: view.of(picture).bytes };
        }
    }
}

struct Contact {
    sightings: Range<usize>,
    /// Of the person who leaves it.
    portrait: Portrait,
}

#[derive(Default)]
pub(super) struct Track {
    /// In the order of time.
    pub(super) sightings: Vec<Sighting>,
    portrait: Portrait,
    contact: Option<Contact>,
    was_alone: bool,
    sure_sightings: usize,
}

impl Track {
    pub(super) fn last(&self) -> &Sighting {
        self.sightings.last().expect("a track has a sighting")
    }

    pub(super) fn expected(&self, at_ms: u64) -> Area {
        expect(self.sightings.iter().rev(), at_ms)
    }

    /// Whether the face has lately moved by more than half its size.
    pub(super) fn is_restless(&self) -> bool {
        let (last, earlier) = (self.last(), self.sightings.iter().rev());
        let mut lately = earlier.take_while(|it| it.at_ms() + 2 * SPEED_MS >= last.at_ms());
        lately.any(|it| last.face.area.distance(it.face.area) > 0.5)
    }

    pub(super) fn face_at(&self, at_ms: u64) -> Option<Face> {
        let found = self.sightings.binary_search_by_key(&at_ms, Sighting::at_ms);
        found.ok().map(|it| self.sightings[it].face)
    }

    pub(super) fn portrait(&self) -> &[u8] {
        &self.portrait.planes
    }

    /// Whether it is more than a pattern that has looked like a face for a moment.
    pub(super) fn is_face(&self) -> bool {
        self.sure_sightings >= SURE_SIGHTINGS_MIN
    }

    /// Returns the earlier part of the track, if a contact is now over.
    pub(super) fn add(&mut self, sighting: Sighting, picture: &Picture) -> Option<Self> {
        let number = self.sightings.len();
        self.sightings.push(sighting);
        self.sure_sightings += match sighting.face.score {
            CERTAIN.. => SURE_SIGHTINGS_MIN,
            score => usize::from(score >= SURE),
        };
        self.was_alone |= !sighting.is_contested;
        if sighting.is_contested && self.was_alone {
            let start = self.contact.take().map_or(number, |it| it.sightings.start);
            self.contact =
                Some(Contact { sightings: start..number + 1, portrait: Portrait::default() });
        }
        let Some(contact) = &mut self.contact else {
            self.portrait.offer(sighting, picture);
            return None;
        };
        contact.portrait.offer(sighting, picture);
        let alone_ms = sighting.at_ms() - self.sightings[contact.sightings.end - 1].at_ms();
        if alone_ms >= PARTED_MS { self.cut() } else { None }
    }

    /// Removes and returns the part up to the end of the contact, if the face was seen after it.
    pub(super) fn cut(&mut self) -> Option<Self> {
        let contact = self.contact.take_if(|it| it.sightings.end < self.sightings.len())?;
        let sightings = self.sightings[..contact.sightings.end].to_vec();
        self.sightings.drain(..contact.sightings.start);
        let portrait = std::mem::replace(&mut self.portrait, contact.portrait);
        Some(Self { sightings, portrait, contact: None, ..*self })
    }
}
