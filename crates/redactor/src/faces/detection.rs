//! What a model has found in one picture.

use super::{area::Area, view::Turn};

/// A place that deserves a closer look.
pub(super) const HINT: f32 = 0.15;
/// Enough to continue a track.
pub(super) const LIKELY: f32 = 0.3;
/// Enough to begin one.
pub(super) const PROMISING: f32 = 0.4;
/// A track is proposed only if it reaches this.
pub(super) const SURE: f32 = 0.5;
/// One frame with this score is enough for that.
pub(super) const CERTAIN: f32 = 0.65;
/// A face with this score needs no second opinion.
pub(super) const OBVIOUS: f32 = 0.8;

/// Two boxes of about the same size that overlap more show the same face or person.
const SAME_OVERLAP: f32 = 0.55;
const SAME_SIZE_RATIO: f32 = 2.5;
/// The box of a person grows by each other one that has this share of its score.
const RIVAL_SHARE: f32 = 0.8;
/// How far a face may be from its expected place, in its sizes, and how much larger or smaller.
const DISTANCE_MAX: f32 = 3.0;
const FAINT_DISTANCE_MAX: f32 = 1.5;
const SIZE_RATIO_MAX: f32 = 1.8;
/// A person must overlap the expected place by this much.
const PERSON_OVERLAP_MIN: f32 = 0.3;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Subject {
    Face,
    /// All that shows of somebody, from any side.
    Person,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Detection {
    pub(super) subject: Subject,
    pub(super) area: Area,
    /// From 0 to 1.
    pub(super) score: f32,
    /// That of the view in which it was found.
    pub(super) turn: Turn,
}

impl Detection {
    pub(super) fn new(subject: Subject, area: Area, score: f32) -> Self {
        Self { subject, area, score, turn: Turn::Upright }
    }

    /// Returns the length in which its margins are measured.
    pub(super) fn unit(&self) -> f32 {
        match self.subject {
            Subject::Face => self.area.size(),
            Subject::Person => 0.3 * self.area.size(),
        }
    }

    pub(super) fn is_same(&self, other: &Self) -> bool {
        self.area.overlap(other.area) > SAME_OVERLAP
            && self.area.size_ratio(other.area) < SAME_SIZE_RATIO
    }

    /// Returns how badly it fits an expected place, if it fits at all.
    pub(super) fn misfit(&self, place: Area) -> Option<f32> {
        let (distance, ratio) = (place.distance(self.area), place.size_ratio(self.area));
        let is_near = match self.subject {
            Subject::Face if self.score >= SURE => distance <= DISTANCE_MAX,
            // A faint face far away is more likely a pattern of the background.
            Subject::Face => distance <= FAINT_DISTANCE_MAX,
            Subject::Person => place.overlap(self.area) >= PERSON_OVERLAP_MIN,
        };
        (is_near && ratio <= SIZE_RATIO_MAX).then_some(distance + ratio - 1.0)
    }

    /// Whether it could be taken for the other one.
    pub(super) fn touches(&self, other: Area) -> bool {
        let is_near = match self.subject {
            // A head hides a face before their boxes overlap.
            Subject::Face => self.area.grown(0.15).overlap(other) > 0.0,
            Subject::Person => self.area.overlap(other) >= PERSON_OVERLAP_MIN,
        };
        is_near && self.area.size_ratio(other) <= SIZE_RATIO_MAX
    }
}

/// Returns the best box of each face or person, the surest first.
pub(super) fn distinct(mut all: Vec<Detection>) -> Vec<Detection> {
    all.sort_by(|a, b| b.score.total_cmp(&a.score));
    let mut kept = Vec::<(Detection, Area)>::new();
    for found in all {
        match kept.iter_mut().find(|it| found.is_same(&it.0)) {
            None => kept.push((found, found.area)),
            // The best box can lack the head, or somebody who is half hidden behind it.
            Some((best, area)) if found.subject == Subject::Person => {
                if found.score >= RIVAL_SHARE * best.score {
                    *area = area.union(found.area);
                }
            }
            Some(_) => {}
        }
    }
    kept.into_iter().map(|(best, area)| Detection { area, ..best }).collect()
}
