//! One mask: what it hides, where and when.

use serde::{Deserialize, Serialize};

use super::{MASK_ID_BYTES_MAX, PIXELS_MAX, TIME_MS_MAX};
use crate::{named::named_enum, records::Setting};

named_enum!(
    #[non_exhaustive]
    MaskKind {
        /// A rectangle that follows a face.
        Face = "face",
        /// A rectangle over anything else, such as a plate, a screen or a document.
        Area = "area",
        /// The whole picture.
        Picture = "picture",
        /// All sound.
        Mute = "mute",
    }
);

impl MaskKind {
    #[must_use]
    pub fn has_key_frames(self) -> bool {
        matches!(self, Self::Face | Self::Area)
    }
}

named_enum!(
    /// Why something is withheld. It is never free text, which could repeat what the mask hides.
    #[non_exhaustive]
    MaskReason {
        Privacy = "privacy",
        Minor = "minor",
        Witness = "witness",
        TradeSecret = "trade-secret",
        StateSecret = "state-secret",
        Enforcement = "enforcement",
    }
);

impl MaskReason {
    /// Returns the switch of the policy that allows it.
    #[must_use]
    pub fn setting(self) -> Setting {
        match self {
            Self::Privacy => Setting::RedactForPrivacy,
            Self::Minor => Setting::RedactForMinor,
            Self::Witness => Setting::RedactForWitness,
            Self::TradeSecret => Setting::RedactForTradeSecret,
            Self::StateSecret => Setting::RedactForStateSecret,
            Self::Enforcement => Setting::RedactForEnforcement,
        }
    }
}

/// In pixels of the upright picture.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PictureSize {
    pub width: u32,
    pub height: u32,
}

/// Where a mask is at one moment. `x` and `y` are its upper left corner, which can be outside the
/// picture.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct KeyFrame {
    #[serde(default)]
    pub at_ms: u64,
    pub x: i32,
    pub y: i32,
    pub width: u32,
    pub height: u32,
}

/// Pixels within a picture. `right` and `bottom` are exclusive.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Rectangle {
    pub left: u32,
    pub top: u32,
    pub right: u32,
    pub bottom: u32,
}

/// Times count from the start of the original, as the editor shows them. A photo is at time 0.
///
/// The custody log has the hash of this JSON form, so the form must not change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Mask {
    /// Tells it apart in a draft. A plan has none, because it could be a name.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub id: String,
    pub kind: MaskKind,
    pub reason: MaskReason,
    /// It stays in the draft, but hides nothing.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub off: bool,
    #[serde(default)]
    pub start_ms: u64,
    /// Inclusive. `None` is the end of the original.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub end_ms: Option<u64>,
    /// The size of the picture on which the key frames were placed. `None` is that of the original.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub picture: Option<PictureSize>,
    /// In the order of time. The mask moves evenly between two, and rests before the first and after
    /// the last.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub key_frames: Vec<KeyFrame>,
    /// Moments at which the detector had lost the face, or was unsure.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub doubtful_ms: Vec<u64>,
}

impl Mask {
    /// Returns a mask for the whole time, without key frames.
    #[must_use]
    pub fn new(id: impl Into<String>, kind: MaskKind, reason: MaskReason) -> Self {
        let (off, start_ms, end_ms, picture, key_frames, doubtful_ms) = Default::default();
        Self {
            id: id.into(),
            kind,
            reason,
            off,
            start_ms,
            end_ms,
            picture,
            key_frames,
            doubtful_ms,
        }
    }

    /// Whether it lasts into a period. Both ends are inclusive.
    #[must_use]
    pub fn overlaps(&self, from_ms: u64, to_ms: u64) -> bool {
        self.start_ms <= to_ms && self.end_ms.is_none_or(|end| from_ms <= end)
    }

    /// Returns what it hides of a frame that is shown from `from_ms` to `to_ms`, both inclusive. That is
    /// every place that it has meanwhile, so a frame is masked at whatever moment an editor has seen it.
    #[must_use]
    pub fn covers(&self, from_ms: u64, to_ms: u64, size: PictureSize) -> Option<Rectangle> {
        if self.off || !self.overlaps(from_ms, to_ms) {
            return None;
        }
        let PictureSize { width, height } = size;
        if self.kind == MaskKind::Picture {
            return Some(Rectangle { left: 0, top: 0, right: width, bottom: height });
        }
        let (from, to) = (from_ms.max(self.start_ms), to_ms.min(self.end_ms.unwrap_or(to_ms)));
        let later = &self.key_frames[self.key_frames.partition_point(|it| it.at_ms <= from)..];
        let between = later.iter().map(|it| it.at_ms).take_while(|it| *it < to);
        let [left, top, right, bottom] = between
            .chain([from, to])
            .filter_map(|at| self.edges_at(at))
            .reduce(|a, b| [a[0].min(b[0]), a[1].min(b[1]), a[2].max(b[2]), a[3].max(b[3])])?;
        let placed = self.picture.unwrap_or(size);
        let scaled = |edge: f64, of: u32, to: u32| {
            (edge * f64::from(to) / f64::from(of)).clamp(0.0, f64::from(to))
        };
        let covered = Rectangle {
            left: scaled(left, placed.width, width).floor() as u32,
            top: scaled(top, placed.height, height).floor() as u32,
            right: scaled(right, placed.width, width).ceil() as u32,
            bottom: scaled(bottom, placed.height, height).ceil() as u32,
        };
        (covered.left < covered.right && covered.top < covered.bottom).then_some(covered)
    }

    /// Returns the left, top, right and bottom edge.
    fn edges_at(&self, at_ms: u64) -> Option<[f64; 4]> {
        let next = self.key_frames.partition_point(|it| it.at_ms <= at_ms);
        let before = self.key_frames.get(next.saturating_sub(1))?;
        let after = self.key_frames.get(next).unwrap_or(before);
        let span = after.at_ms.saturating_sub(before.at_ms).max(1);
        let share = at_ms.saturating_sub(before.at_ms) as f64 / span as f64;
        let [before, after] = [before, after].map(|it| {
            let (x, y) = (f64::from(it.x), f64::from(it.y));
            [x, y, x + f64::from(it.width), y + f64::from(it.height)]
        });
        Some(std::array::from_fn(|edge| before[edge] + (after[edge] - before[edge]) * share))
    }

    /// Returns the first field that is invalid, and why.
    #[must_use]
    pub fn fault(&self) -> Option<(&'static str, String)> {
        let Self { id, kind, start_ms, end_ms, picture, key_frames, doubtful_ms, .. } = self;
        let is_size = |it: u32| (1..=PIXELS_MAX).contains(&it);
        let is_placed = |it: &KeyFrame| {
            is_size(it.width)
                && is_size(it.height)
                && it.x.unsigned_abs().max(it.y.unsigned_abs()) <= PIXELS_MAX
        };
        let mut times = key_frames.iter().map(|it| &it.at_ms).chain(doubtful_ms);
        let too_late = || format!("must be at most {TIME_MS_MAX} ms");
        Some(if id.len() > MASK_ID_BYTES_MAX || id.contains(char::is_control) {
            ("id", format!("must be one line of at most {MASK_ID_BYTES_MAX} bytes"))
        } else if *start_ms > TIME_MS_MAX {
            ("start_ms", too_late())
        } else if let Some(end) = end_ms.filter(|it| !(*start_ms..=TIME_MS_MAX).contains(it)) {
            ("end_ms", format!("is {end}; must be {start_ms} (the start) to {TIME_MS_MAX}"))
        } else if picture.is_some_and(|it| !is_size(it.width) || !is_size(it.height)) {
            ("picture", format!("must have a width and a height of 1 to {PIXELS_MAX}"))
        } else if kind.has_key_frames() == key_frames.is_empty() {
            let rule = if key_frames.is_empty() { "required" } else { "not allowed" };
            ("key_frames", format!("are {rule} for the kind {kind}"))
        } else if !key_frames.is_sorted_by(|one, next| one.at_ms < next.at_ms) {
            ("key_frames", "must be in the order of at_ms, each at a time of its own".to_owned())
        } else if !key_frames.iter().all(is_placed) {
            ("key_frames", format!("must have sizes from 1, and no value beyond {PIXELS_MAX}"))
        } else if times.any(|it| *it > TIME_MS_MAX) {
            ("at_ms", too_late())
        } else {
            return None;
        })
    }
}
