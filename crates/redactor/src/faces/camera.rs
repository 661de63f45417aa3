//! Finds out how the camera has swung between two frames, and whether a cut lies between them.

use super::{area::Area, motion::Grid};
use crate::picture::Picture;

/// A swing is found in a coarse grid of the picture, and measured in one that is so much finer.
const COARSE_CELLS: [usize; 2] = [40, 24];
const FINE_FACTOR: usize = 3;
const SWING_CELLS_MAX: usize = 5;
/// Contrast is measured against the cells up to this distance.
const SURROUNDING_CELLS: usize = 2;
/// Frames that are less alike have nothing in common.
const LIKENESS_MIN: f32 = 0.35;
/// At a cut the likeness falls below this share of that of each of the last frames. In a
/// scuffle it is low all the time.
const CUT_SHARE: f32 = 0.55;
const COMPARED_FRAMES: usize = 3;

/// How a frame follows the one before it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Transition {
    Plain,
    /// It is far more alike than the frame before it was, as after a cut between steady scenes.
    Settled,
    Cut,
}

pub(super) struct Camera {
    /// By how many pixels the background has moved since the first frame.
    pub(super) swing: [f32; 2],
    /// The coarse and the fine grid of the last frame.
    grids: Option<[Grid; 2]>,
    /// The newest is first.
    likenesses: [f32; COMPARED_FRAMES],
}

impl Camera {
    pub(super) fn new() -> Self {
        Self {
            swing: [0.0; 2],
            grids: None,
            likenesses: [LIKENESS_MIN / CUT_SHARE; COMPARED_FRAMES],
        }
    }

    pub(super) fn advance(&mut self, picture: &Picture) -> Transition {
        let whole = Area::of(picture);
        let fine = Grid::new(picture, whole, COARSE_CELLS.map(|it| it * FINE_FACTOR));
        let before = self.grids.take();
        let [coarse, fine] = self.grids.insert([contrast(&coarser(&fine)), contrast(&fine)]);
        let Some(before) = before else { return Transition::Plain };
        let (rough, likeness) = before[0].find_in(coarse, [0, 0], SWING_CELLS_MAX);
        let usual = self.likenesses.into_iter().fold(1.0, f32::min);
        self.likenesses.rotate_right(1);
        self.likenesses[0] = likeness;
        if usual >= LIKENESS_MIN && likeness < CUT_SHARE * usual {
            return Transition::Cut;
        }
        if likeness < LIKENESS_MIN {
            return Transition::Plain;
        }
        let guess = rough.map(|it| (it * FINE_FACTOR as f32).round() as isize);
        let ([across, down], _) = before[1].find_in(fine, guess, 1);
        self.swing[0] += across * whole.width / fine.size[0] as f32;
        self.swing[1] += down * whole.height / fine.size[1] as f32;
        if self.likenesses[1] < CUT_SHARE * likeness {
            Transition::Settled
        } else {
            Transition::Plain
        }
    }
}

fn coarser(fine: &Grid) -> Grid {
    derived(COARSE_CELLS, |cell| {
        mean(fine, cell.map(|it| it * FINE_FACTOR + FINE_FACTOR / 2), FINE_FACTOR / 2)
    })
}

/// Returns from -1 to 1 whether each cell is darker or brighter than its surroundings. So all parts
/// of the picture count alike, and no lamp or burnt-in text outweighs the rest.
fn contrast(grid: &Grid) -> Grid {
    derived(grid.size, |[x, y]| {
        let difference = grid.row(y)[x] - mean(grid, [x, y], SURROUNDING_CELLS);
        difference / (difference.abs() + 1.0)
    })
}

fn derived(size: [usize; 2], level: impl Fn([usize; 2]) -> f32) -> Grid {
    let cells = (0..size[1]).flat_map(|y| (0..size[0]).map(move |x| [x, y]));
    Grid { size, levels: cells.map(level).collect() }
}

fn mean(grid: &Grid, cell: [usize; 2], reach: usize) -> f32 {
    let [columns, rows] =
        [0, 1].map(|it| cell[it].saturating_sub(reach)..grid.size[it].min(cell[it] + reach + 1));
    let count = (columns.len() * rows.len()) as f32;
    rows.map(|y| grid.row(y)[columns.clone()].iter().sum::<f32>()).sum::<f32>() / count
}
