//! Feeds the trackers with frames, and ends their tracks at each cut.

use std::collections::VecDeque;

use super::{
    camera::{Camera, Transition},
    track::Track,
    tracker::Tracker,
};
use crate::{Result, footage::Shot, picture::Picture};

/// Frames are left out at high frame rates, and in a crowd, where each face adds to their interval.
const FRAME_INTERVALS_MS: [u64; 2] = [25, 90];
const INTERVAL_MS_PER_FACE: u64 = 9;
/// The frames that are kept to follow a new face backwards.
const RECENT_FRAMES_MAX: usize = 100;
const RECENT_BYTES_MAX: usize = 160 << 20;

pub(super) struct Frame {
    /// The first and the last millisecond in which it is shown.
    pub(super) shown_ms: [u64; 2],
    pub(super) picture: Picture,
    /// See [`Camera::swing`].
    pub(super) swing: [f32; 2],
}

/// The last frames since a cut. The newest is first.
pub(super) type Recent = VecDeque<Frame>;
/// The last millisecond that is surely before it, and the first that is surely after it.
pub(super) type Cut = [u64; 2];

pub(super) struct Findings {
    pub(super) faces: Vec<Track>,
    pub(super) persons: Vec<Track>,
    /// Only those between steady scenes. Masks reach across the others, which can be a flash or a jolt.
    pub(super) cuts: Vec<Cut>,
}

pub(super) struct Reel {
    faces: Tracker,
    /// It is given up in a crowd that no redaction could hold.
    persons: Option<Tracker>,
    camera: Camera,
    recent: Recent,
    cuts: Vec<Cut>,
}

impl Reel {
    pub(super) fn new(faces: Tracker, persons: Option<Tracker>) -> Self {
        Self { faces, persons, camera: Camera::new(), recent: Recent::new(), cuts: Vec::new() }
    }

    pub(super) fn add(&mut self, Shot { shown_ms, picture, .. }: Shot) -> Result<()> {
        let ([now, until], [least, most]) = (shown_ms, FRAME_INTERVALS_MS);
        let interval = (INTERVAL_MS_PER_FACE * self.faces.in_sight() as u64).clamp(least, most);
        let is_early = |it: &Frame| now <= it.shown_ms[0] || until < it.shown_ms[1] + interval;
        if self.recent.front().is_some_and(is_early) {
            return Ok(());
        }
        let transition = self.camera.advance(&picture);
        if transition != Transition::Settled && self.recent.len() == 1 {
            self.cuts.pop();
        }
        if transition == Transition::Cut {
            self.each(Tracker::end_scene)?;
            self.cuts.push([self.recent[0].shown_ms[1], now]);
            self.recent.clear();
        }
        self.recent.truncate(RECENT_FRAMES_MAX.min(RECENT_BYTES_MAX / picture.bytes.len()));
        self.recent.push_front(Frame { shown_ms, picture, swing: self.camera.swing });
        self.each(Tracker::advance)
    }

    pub(super) fn finish(mut self) -> Result<Findings> {
        self.each(Tracker::end_scene)?;
        let persons = self.persons.map(Tracker::into_tracks).unwrap_or_default();
        Ok(Findings { faces: self.faces.into_tracks(), persons, cuts: self.cuts })
    }

    fn each(&mut self, step: fn(&mut Tracker, &Recent) -> Result<()>) -> Result<()> {
        step(&mut self.faces, &self.recent)?;
        if let Some(persons) = &mut self.persons {
            persons.turn_like(&self.faces);
            step(persons, &self.recent)?;
        }
        self.persons.take_if(|it| !Tracker::fit(&[&self.faces, it]));
        if Tracker::fit(&[&self.faces]) { Ok(()) } else { Err(super::too_many()) }
    }
}
