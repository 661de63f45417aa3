//! Rectangles with fractions of pixels.

use crate::picture::Picture;

/// A shaking camera moves a small face as far as a large one.
const DISTANCE_UNIT_PIXELS_MIN: f32 = 32.0;

/// `x` and `y` are its middle.
#[derive(Clone, Copy, Debug)]
pub(super) struct Area {
    pub(super) x: f32,
    pub(super) y: f32,
    pub(super) width: f32,
    pub(super) height: f32,
}

impl Area {
    pub(super) fn of(picture: &Picture) -> Self {
        Self::between([0.0, 0.0, picture.width as f32, picture.height as f32])
    }

    fn between([left, top, right, bottom]: [f32; 4]) -> Self {
        let (width, height) = (right - left, bottom - top);
        Self { x: left + width / 2.0, y: top + height / 2.0, width, height }
    }

    /// Returns its longer side, in which distances and margins are measured.
    pub(super) fn size(self) -> f32 {
        self.width.max(self.height)
    }

    /// Returns the left, top, right and bottom edge.
    pub(super) fn edges(self) -> [f32; 4] {
        let (across, down) = (self.width / 2.0, self.height / 2.0);
        [self.x - across, self.y - down, self.x + across, self.y + down]
    }

    pub(super) fn moved(self, [across, down]: [f32; 2]) -> Self {
        Self { x: self.x + across, y: self.y + down, ..self }
    }

    /// Adds a share of its size on each side.
    pub(super) fn grown(self, share: f32) -> Self {
        self.padded(share * self.size())
    }

    pub(super) fn padded(self, pixels: f32) -> Self {
        Self { width: self.width + 2.0 * pixels, height: self.height + 2.0 * pixels, ..self }
    }

    pub(super) fn union(self, other: Self) -> Self {
        let (a, b) = (self.edges(), other.edges());
        Self::between([a[0].min(b[0]), a[1].min(b[1]), a[2].max(b[2]), a[3].max(b[3])])
    }

    /// Returns what both cover.
    pub(super) fn within(self, other: Self) -> Option<Self> {
        let (a, b) = (self.edges(), other.edges());
        let both = Self::between([a[0].max(b[0]), a[1].max(b[1]), a[2].min(b[2]), a[3].min(b[3])]);
        (both.width > 0.0 && both.height > 0.0).then_some(both)
    }

    /// Returns the share of the smaller one that both cover.
    pub(super) fn overlap(self, other: Self) -> f32 {
        let pixels = |it: Self| it.width * it.height;
        self.within(other).map_or(0.0, pixels) / pixels(self).min(pixels(other))
    }

    /// Returns how many times larger the larger one is.
    pub(super) fn size_ratio(self, other: Self) -> f32 {
        self.size().max(other.size()) / self.size().min(other.size())
    }

    /// Returns how many of its sizes the middle of the other one is away.
    pub(super) fn distance(self, other: Self) -> f32 {
        (self.x - other.x).hypot(self.y - other.y) / self.size().max(DISTANCE_UNIT_PIXELS_MIN)
    }
}
