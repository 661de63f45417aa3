//! Cuts a part out of a picture, and scales and turns it for the detector.

use std::ops::{Range, Sub};

use super::{area::Area, detection::Detection};
use crate::picture::{Colours, Picture, Plane};

/// A dark view is brightened until a fiftieth of it reaches this level.
const BRIGHT_LEVEL: f32 = 170.0;
const GAIN_MAX: f32 = 6.0;
/// The noise of a darker view misleads the models unless it is reduced, so it is smoothed.
const NOISY_GAIN: f32 = 2.0;
const NOISY_STEP_MAX: f32 = 1.49;
const NOISE_PIXELS: f32 = 3.5;

/// Where the top of a head points in the picture. The models find only faces that are about upright.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Turn {
    Upright,
    Left,
    Right,
    UpsideDown,
}

impl Turn {
    pub(super) const ALL: [Self; 4] = [Self::Upright, Self::Left, Self::Right, Self::UpsideDown];

    fn sides<T>(self, [width, height]: [T; 2]) -> [T; 2] {
        if matches!(self, Self::Left | Self::Right) { [height, width] } else { [width, height] }
    }

    /// Returns where a point was before a view with this far corner was set upright.
    fn undo<T: Sub<Output = T>>(self, [x, y]: [T; 2], [right, bottom]: [T; 2]) -> [T; 2] {
        match self {
            Self::Upright => [x, y],
            Self::Left => [y, bottom - x],
            Self::Right => [right - y, x],
            Self::UpsideDown => [right - x, bottom - y],
        }
    }
}

/// A part of a picture, which can reach beyond its edges.
#[derive(Clone, Copy)]
pub(super) struct View {
    /// Its upper left corner in the picture.
    pub(super) corner: [f32; 2],
    /// Pixels of the picture for one of its own, across and down.
    pub(super) step: [f32; 2],
    /// Its own width and height, before it is set upright.
    pub(super) size: [usize; 2],
    pub(super) turn: Turn,
}

/// The samples of a row or column that make up one pixel of a view.
struct Taps {
    samples: Range<usize>,
    weights: Vec<f32>,
}

impl View {
    /// Returns a square of `side` pixels, in whose middle something is upright and has the size `pixels`.
    pub(super) fn around(found: &Detection, pixels: f32, side: usize) -> Self {
        let width = found.area.size() / pixels * side as f32;
        let square = Area { width, height: width, ..found.area };
        Self { turn: found.turn, ..Self::stretched(square, [side; 2]) }
    }

    pub(super) fn stretched(area: Area, size: [usize; 2]) -> Self {
        let [left, top, ..] = area.edges();
        let step = [area.width / size[0] as f32, area.height / size[1] as f32];
        Self { corner: [left, top], step, size, turn: Turn::Upright }
    }

    /// Returns where something that was found in the view is in the picture.
    pub(super) fn locate(self, found: Detection) -> Detection {
        let (Area { x, y, width, height }, turn) = (found.area, self.turn);
        let unturned =
            [turn.undo([x, y], self.size.map(|it| it as f32)), turn.sides([width, height])];
        let [[x, y], [width, height]] = unturned.map(|[x, y]| [x * self.step[0], y * self.step[1]]);
        Detection { area: Area { x, y, width, height }.moved(self.corner), turn, ..found }
    }

    /// Returns its upright pixels in RGB. Those outside the picture are black.
    pub(super) fn of(self, picture: &Picture) -> Picture {
        let mut planes = self.levels(picture, 1.0);
        let (gain, mut bytes) = (gain(&planes[1]), Vec::with_capacity(3 * planes[1].len()));
        if gain > NOISY_GAIN && self.step[0] < NOISY_STEP_MAX {
            planes = self.levels(picture, NOISE_PIXELS);
        }
        let ([width, height], last) = (self.turn.sides(self.size), self.size.map(|it| it - 1));
        for plane in planes {
            for row in 0..height {
                let sources = (0..width).map(|column| self.turn.undo([column, row], last));
                bytes.extend(sources.map(|[x, y]| (plane[y * self.size[0] + x] * gain) as u8));
            }
        }
        Picture { width, height, colours: Colours::Rgb, bytes }
    }

    /// Returns the levels of the first plane, which in a video is the brightness.
    pub(super) fn brightness(self, picture: &Picture) -> Vec<f32> {
        self.scaled(picture, picture.planes()[0], 1.0)
    }

    pub(super) fn is_dark(self, picture: &Picture) -> bool {
        gain(&self.levels(picture, 1.0)[1]) > NOISY_GAIN
    }

    /// Returns red, green and blue. Each level is the mean of at least `blur` pixels in each direction.
    fn levels(self, picture: &Picture, blur: f32) -> [Vec<f32>; 3] {
        let mut planes = picture.planes().map(|it| self.scaled(picture, it, blur));
        if let (Colours::Yuv, [red, green, blue]) = (picture.colours, &mut planes) {
            for ((red, green), blue) in red.iter_mut().zip(green).zip(blue) {
                let (y, u, v) = (1.164 * *red, *green, *blue);
                (*red, *green, *blue) = (y + 1.596 * v, y - 0.392 * u - 0.813 * v, y + 2.017 * u);
            }
        }
        planes
    }

    /// Returns the levels of a plane, counted from black.
    fn scaled(self, picture: &Picture, plane: Plane, blur: f32) -> Vec<f32> {
        let (columns, rows) = (self.taps(0, plane, blur), self.taps(1, plane, blur));
        let used = columns[0].samples.start..columns[columns.len() - 1].samples.end;
        let (mut line, black) = (vec![0.0; plane.width], f32::from(plane.black));
        let mut levels = Vec::with_capacity(columns.len() * rows.len());
        for row in rows {
            let sums = &mut line[used.clone()];
            sums.fill(0.0);
            for (y, weight) in row.samples.zip(row.weights) {
                for (sum, sample) in sums.iter_mut().zip(&picture.row(plane, y)[used.clone()]) {
                    *sum += weight * (f32::from(*sample) - black);
                }
            }
            levels.extend(columns.iter().map(|Taps { samples, weights }| {
                line[samples.clone()].iter().zip(weights).map(|(a, b)| a * b).sum::<f32>()
            }));
        }
        levels
    }

    /// Each pixel is the mean of what it covers, which is at least the width of one sample.
    fn taps(self, axis: usize, plane: Plane, blur: f32) -> Vec<Taps> {
        let count = [plane.width, plane.height][axis];
        let [start, step] = [self.corner[axis], self.step[axis]].map(|it| it / plane.step as f32);
        let width = step.max(blur / plane.step as f32).max(1.0);
        let taps = (0..self.size[axis]).map(|pixel| {
            let from = start + (pixel as f32 + 0.5) * step - width / 2.0;
            let to = from + width;
            let samples = count.min(from as usize)..count.min(to.ceil() as usize);
            let share = |it: usize| (to.min(it as f32 + 1.0) - from.max(it as f32)) / width;
            Taps { weights: samples.clone().map(share).collect(), samples }
        });
        taps.collect()
    }
}

fn gain(levels: &[f32]) -> f32 {
    let mut sample = Vec::from_iter(levels.iter().step_by(17).map(|it| *it as u8));
    let rank = sample.len() * 49 / 50;
    (BRIGHT_LEVEL / f32::from(*sample.select_nth_unstable(rank).1)).clamp(1.0, GAIN_MAX)
}
