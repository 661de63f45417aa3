//! The places of one face or person over time.
//!
//! Where two faces touch, a track can pass from one person to the other. It is therefore cut there,
//! and both parts keep the time of the contact. So a custodian who switches one person off decides
//! again after each contact, and uncovers nobody else during it.

use std::ops::Range;

use super::{
    area::Area,
    detection::{CERTAIN, Detection, SURE, Subject},
    portraits::Portraits,
    reel::Frame,
};
use crate::picture::Picture;

/// The speed of a face is measured over this time, and is trusted for as long.
const SPEED_MS: u64 = 200;
/// A contact is over when the face has been alone for this long.
const PARTED_MS: u64 = 500;
/// A track is proposed if it was sure in so many frames.
pub(super) const EVIDENCE_MIN: usize = 3;
/// A track ends when it has had no sighting for this long. If it was carried meanwhile, it is cut
/// when the model sees it again, because the pixels can have led to somebody else.
const LOST_MS: u64 = 1200;
/// How long the pixels alone carry a face, and a track that is not confirmed.
const CARRIED_MS_MAX: u64 = 3000;
const UNCONFIRMED_MS_MAX: u64 = 450;
/// A carried sighting is unsure after this time.
const TRUSTED_MS: u64 = 300;

#[derive(Clone, Copy)]
pub(super) struct Sighting {
    /// The first and the last millisecond of its frame.
    pub(super) shown_ms: [u64; 2],
    /// The same for the frame in which the model has seen it. That is another one if it was carried.
    pub(super) seen_ms: [u64; 2],
    pub(super) swing: [f32; 2],
    pub(super) found: Detection,
    /// Another track touches it.
    pub(super) is_contested: bool,
}

impl Sighting {
    pub(super) fn new(&Frame { shown_ms, swing, .. }: &Frame, found: Detection) -> Self {
        Self { shown_ms, seen_ms: shown_ms, swing, found, is_contested: false }
    }

    pub(super) fn at_ms(&self) -> u64 {
        self.shown_ms[0]
    }

    pub(super) fn is_seen(&self) -> bool {
        self.seen_ms == self.shown_ms
    }

    pub(super) fn is_faint(&self) -> bool {
        self.found.score < SURE || self.at_ms().abs_diff(self.seen_ms[0]) > TRUSTED_MS
    }

    /// Returns how much it adds to the confirmation of its track.
    pub(super) fn evidence(&self) -> usize {
        match self.found.score {
            _ if !self.is_seen() => 0,
            CERTAIN.. => EVIDENCE_MIN,
            score => usize::from(score >= SURE),
        }
    }
}

/// Returns for how long a track goes on although the model does not see it.
pub(super) fn patience_ms(sighting: &Sighting, evidence: usize) -> u64 {
    match sighting.found.subject {
        _ if evidence < EVIDENCE_MIN => UNCONFIRMED_MS_MAX * (1 + evidence as u64),
        Subject::Face => CARRIED_MS_MAX,
        Subject::Person => LOST_MS,
    }
}

/// Returns where the first sighting is expected at a time. The others lie further and further from
/// that time.
pub(super) fn expect<'a>(sightings: impl Iterator<Item = &'a Sighting>, at_ms: u64) -> Area {
    extrapolate(sightings.map(|it| (it.at_ms(), it.found.area)), at_ms)
}

/// The same for a frame, in which the swing of the camera is known.
pub(super) fn expect_in<'a>(sightings: impl Iterator<Item = &'a Sighting>, frame: &Frame) -> Area {
    let swung =
        |it: &Sighting| it.found.area.moved([0, 1].map(|at| frame.swing[at] - it.swing[at]));
    extrapolate(sightings.map(|it| (it.at_ms(), swung(it))), frame.shown_ms[0])
}

fn extrapolate(mut places: impl Iterator<Item = (u64, Area)>, at_ms: u64) -> Area {
    let first @ (near_ms, near) = places.next().expect("a track has a sighting");
    let (far_ms, far) =
        places.take_while(|it| it.0.abs_diff(near_ms) <= SPEED_MS).last().unwrap_or(first);
    let share =
        at_ms.abs_diff(near_ms).min(SPEED_MS) as f32 / far_ms.abs_diff(near_ms).max(1) as f32;
    near.moved([near.x - far.x, near.y - far.y].map(|it| it * share))
}

struct Contact {
    sightings: Range<usize>,
    /// Of the person who leaves it.
    portraits: Portraits,
}

#[derive(Default)]
pub(super) struct Track {
    /// In the order of time.
    pub(super) sightings: Vec<Sighting>,
    pub(super) portraits: Portraits,
    pub(super) evidence: usize,
    contact: Option<Contact>,
    was_alone: bool,
}

impl Track {
    pub(super) fn last(&self) -> &Sighting {
        self.sightings.last().expect("a track has a sighting")
    }

    pub(super) fn at(&self, frame: &Frame) -> Option<Detection> {
        let number = self.sightings.binary_search_by_key(&frame.shown_ms[0], Sighting::at_ms);
        number.ok().map(|it| self.sightings[it].found)
    }

    /// Whether it is more than a pattern that has misled the model for a moment.
    pub(super) fn is_confirmed(&self) -> bool {
        self.evidence >= EVIDENCE_MIN
    }

    pub(super) fn is_lost(&self, now: u64) -> bool {
        let last = self.last();
        now > (last.shown_ms[1] + LOST_MS).min(last.seen_ms[1] + patience_ms(last, self.evidence))
    }

    /// Returns the earlier part of the track, if a contact is now over.
    pub(super) fn add(&mut self, sighting: Sighting, picture: &Picture) -> Option<Self> {
        self.evidence += sighting.evidence();
        self.append(sighting, picture)
    }

    /// The same for a sighting whose evidence is already counted.
    pub(super) fn append(&mut self, mut sighting: Sighting, picture: &Picture) -> Option<Self> {
        let number = self.sightings.len();
        let was_unseen = |it: &Sighting| it.seen_ms[1] + LOST_MS < sighting.seen_ms[0];
        sighting.is_contested |= self.sightings.last().is_some_and(was_unseen);
        self.sightings.push(sighting);
        self.was_alone |= !sighting.is_contested && sighting.is_seen();
        if sighting.is_contested && self.was_alone {
            let start = self.contact.take().map_or(number, |it| it.sightings.start);
            self.contact =
                Some(Contact { sightings: start..number + 1, portraits: Portraits::default() });
        }
        let Some(contact) = self.contact.as_mut().filter(|_| !sighting.is_contested) else {
            self.portraits.offer(&sighting, picture);
            return None;
        };
        contact.portraits.offer(&sighting, picture);
        let alone_ms = sighting.at_ms() - self.sightings[contact.sightings.end - 1].at_ms();
        if alone_ms >= PARTED_MS && self.is_confirmed() { self.cut() } else { None }
    }

    /// Removes and returns the part up to the end of the contact, if the face was seen after it.
    pub(super) fn cut(&mut self) -> Option<Self> {
        let is_over =
            |it: &mut Contact| self.sightings[it.sightings.end..].iter().any(Sighting::is_seen);
        let contact = self.contact.take_if(is_over)?;
        let sightings = self.sightings[..contact.sightings.end].to_vec();
        self.sightings.drain(..contact.sightings.start);
        let portraits = std::mem::replace(&mut self.portraits, contact.portraits);
        Some(Self { sightings, portraits, contact: None, ..*self })
    }
}
