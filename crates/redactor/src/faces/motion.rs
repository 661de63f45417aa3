//! Measures how pixels have moved from one frame to the next, as a video encoder does.

use super::{area::Area, view::View};
use crate::picture::Picture;

/// An area is compared as a square of so many cells, and can have moved by so many.
const PATCH_CELLS: usize = 16;
const PATCH_REACH_CELLS: usize = 9;
/// Takes in the outline of a head.
const PATCH_MARGIN: f32 = 0.1;
/// Levels whose variance is below this are blank, and like nothing.
const VARIANCE_MIN: f32 = 0.05;

/// Levels of brightness, row by row.
pub(super) struct Grid {
    pub(super) size: [usize; 2],
    pub(super) levels: Vec<f32>,
}

impl Grid {
    pub(super) fn new(picture: &Picture, area: Area, size: [usize; 2]) -> Self {
        Self { size, levels: View::stretched(area, size).brightness(picture) }
    }

    pub(super) fn row(&self, y: usize) -> &[f32] {
        &self.levels[y * self.size[0]..][..self.size[0]]
    }

    /// Returns the shift within `reach` of `guess` at which it is most like the other one, with
    /// fractions of cells, and the likeness there.
    pub(super) fn find_in(&self, other: &Self, guess: [isize; 2], reach: usize) -> ([f32; 2], f32) {
        let around = |middle: isize| middle - reach as isize..=middle + reach as isize;
        let mut best = (guess, self.likeness(other, guess));
        for shift in around(guess[1]).flat_map(|y| around(guess[0]).map(move |x| [x, y])) {
            let likeness = self.likeness(other, shift);
            if likeness > best.1 {
                best = (shift, likeness);
            }
        }
        let ([x, y], peak) = best;
        // The top of a parabola through the peak and its neighbours.
        let fraction = |sides: [[isize; 2]; 2]| {
            let [before, after] = sides.map(|it| self.likeness(other, it));
            (0.5 * (after - before) / (2.0 * peak - before - after).max(1e-6)).clamp(-0.5, 0.5)
        };
        let [across, down] = [[[x - 1, y], [x + 1, y]], [[x, y - 1], [x, y + 1]]].map(fraction);
        ([x as f32 + across, y as f32 + down], peak)
    }

    /// Returns the correlation of the cells that overlap, which a change of the light does not alter.
    fn likeness(&self, other: &Self, shift: [isize; 2]) -> f32 {
        let [columns, rows] = [0, 1].map(|axis| {
            let end = other.size[axis].saturating_add_signed(-shift[axis]).min(self.size[axis]);
            0_usize.saturating_add_signed(-shift[axis])..end
        });
        let (count, mut sums) = ((columns.len() * rows.len()) as f32, [0.0; 5]);
        for y in rows {
            let theirs = other.row(y.wrapping_add_signed(shift[1]));
            let theirs = &theirs[columns.start.wrapping_add_signed(shift[0])..];
            for (a, b) in self.row(y)[columns.clone()].iter().zip(theirs) {
                let terms = [*a, *b, a * a, b * b, a * b];
                sums = std::array::from_fn(|it| sums[it] + terms[it]);
            }
        }
        let [a, b, aa, bb, ab] = sums.map(|it| it / count);
        (ab - a * b) / ((aa - a * a).max(VARIANCE_MIN) * (bb - b * b).max(VARIANCE_MIN)).sqrt()
    }
}

/// Returns where the pixels of an area are in another picture, near `guess`, and how alike they are.
pub(super) fn carry(area: Area, from: &Picture, to: &Picture, guess: Area) -> Option<(Area, f32)> {
    let patch = area.grown(PATCH_MARGIN).within(Area::of(from))?;
    let cells = PATCH_CELLS + 2 * PATCH_REACH_CELLS;
    let cell = [patch.width, patch.height].map(|it| it / PATCH_CELLS as f32);
    let [width, height] = cell.map(|it| it * cells as f32);
    let window = Area { width, height, ..patch.moved([guess.x - area.x, guess.y - area.y]) };
    let (shift, likeness) = Grid::new(from, patch, [PATCH_CELLS; 2]).find_in(
        &Grid::new(to, window, [cells; 2]),
        [PATCH_REACH_CELLS as isize; 2],
        PATCH_REACH_CELLS,
    );
    let moved = [0, 1].map(|it| (shift[it] - PATCH_REACH_CELLS as f32) * cell[it]);
    Some((guess.moved(moved), likeness))
}
