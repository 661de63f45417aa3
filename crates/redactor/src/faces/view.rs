//! Cuts a part out of a picture, and scales it for the detector.

use std::ops::Range;

use super::area::Area;
use crate::picture::{Colours, Picture, Plane};

/// A dark view is brightened until a fiftieth of it reaches this level.
const BRIGHT_LEVEL: f32 = 170.0;
const GAIN_MAX: f32 = 6.0;
/// The noise of a darker view misleads the models if it is enlarged, so it is smoothed.
const NOISY_GAIN: f32 = 2.0;

/// A part of a picture, which can reach beyond its edges.
#[derive(Clone, Copy)]
pub(super) struct View {
    /// Its upper left corner in the picture.
    pub(super) corner: [f32; 2],
    /// Pixels of the picture for one of its own.
    pub(super) step: f32,
    /// Its own width and height.
    pub(super) size: [usize; 2],
}

/// The samples of a row or column that make up one pixel of a view.
struct Taps {
    samples: Range<usize>,
    weights: Vec<f32>,
}

impl View {
    /// Returns a square of `side` pixels, in whose middle the area has the size `pixels`.
    pub(super) fn around(area: Area, pixels: f32, side: usize) -> Self {
        let step = area.size() / pixels;
        let corner = [area.x, area.y].map(|it| it - step * side as f32 / 2.0);
        Self { corner, step, size: [side; 2] }
    }

    /// Returns where an area of the view is in the picture.
    pub(super) fn locate(self, Area { x, y, width, height }: Area) -> Area {
        let [x, y, width, height] = [x, y, width, height].map(|it| it * self.step);
        Area { x, y, width, height }.moved(self.corner)
    }

    /// Returns its pixels in RGB. Those outside the picture are black.
    pub(super) fn of(self, picture: &Picture) -> Picture {
        let mut planes = self.levels(picture, 1.0);
        let (gain, mut bytes) = (gain(&planes[1]), Vec::with_capacity(3 * planes[1].len()));
        if gain > NOISY_GAIN && self.step < 1.0 {
            planes = self.levels(picture, 2.0);
        }
        for plane in planes {
            bytes.extend(plane.iter().map(|it| (it * gain) as u8));
        }
        Picture { width: self.size[0], height: self.size[1], colours: Colours::Rgb, bytes }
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
        let [start, step] = [self.corner[axis], self.step].map(|it| it / plane.step as f32);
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
