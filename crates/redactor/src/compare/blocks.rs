//! Measures how much two pictures of the same width differ.

use std::ops::Range;

use custos_core::redaction::Rectangle;

use crate::picture::{Colours, Picture};

/// The side of a block, in samples.
const SIDE: usize = 8;

/// How far the samples of a block may be off, in levels of 255.
struct Tolerance {
    mean: i32,
    root_mean_square: i32,
}

/// Above what H.264 loses with the quantizer of a copy, also in pure noise.
const VIDEO: Tolerance = Tolerance { mean: 6, root_mean_square: 11 };
/// PNG loses nothing, but decoders of JPEG round in different ways.
const PHOTO: Tolerance = Tolerance { mean: 3, root_mean_square: 4 };

/// Returns the blocks within some rows of pixels that differ by more than an encoder explains.
pub(super) fn changed(expected: &Picture, found: &Picture, rows: Range<usize>) -> Vec<Rectangle> {
    let most = if expected.colours == Colours::Yuv { VIDEO } else { PHOTO };
    let mut blocks = Vec::new();
    for (plane, other) in expected.planes().into_iter().zip(found.planes()) {
        let end = rows.end / plane.step;
        for top in (rows.start / plane.step..end).step_by(SIDE) {
            let (bottom, mut columns) = (end.min(top + SIDE), vec![(0, 0); plane.width]);
            for y in top..bottom {
                let pairs = expected.row(plane, y).iter().zip(found.row(other, y));
                for ((sum, squares), (a, b)) in columns.iter_mut().zip(pairs) {
                    let error = i32::from(*a) - i32::from(*b);
                    (*sum, *squares) = (*sum + error, *squares + error * error);
                }
            }
            for (block, left) in columns.chunks(SIDE).zip((0..).step_by(SIDE)) {
                let (sum, squares) = block.iter().fold((0_i32, 0), |a, b| (a.0 + b.0, a.1 + b.1));
                // A part of a block at an edge can have all the error of a whole one.
                let count = (SIDE * SIDE) as i32;
                if sum.abs() > most.mean * count || squares > most.root_mean_square.pow(2) * count {
                    let [left, top, right, bottom] =
                        [left, top, left + block.len(), bottom].map(|it| (it * plane.step) as u32);
                    blocks.push(Rectangle { left, top, right, bottom });
                }
            }
        }
    }
    blocks
}

/// Returns the mean of the squared differences in brightness, over the rows of `expected`.
pub(super) fn distance(expected: &Picture, found: &Picture) -> f64 {
    let [plane, other] = [expected, found].map(|it| it.planes()[0]);
    let row = |y| {
        let pairs = expected.row(plane, y).iter().zip(found.row(other, y));
        f64::from(pairs.map(|(a, b)| u32::from(a.abs_diff(*b)).pow(2)).sum::<u32>())
    };
    (0..plane.height).map(row).sum::<f64>() / (plane.width * plane.height) as f64
}

/// Whether the part of a block that lies in a mask is not black.
pub(super) fn shows_through(found: &Picture, block: Rectangle, mask: Rectangle) -> bool {
    found.planes().into_iter().any(|plane| {
        let samples = |from: u32, to: u32| from as usize / plane.step..to as usize / plane.step;
        let columns = samples(block.left.max(mask.left), block.right.min(mask.right));
        samples(block.top.max(mask.top), block.bottom.min(mask.bottom))
            .flat_map(|y| found.row(plane, y).get(columns.clone()).unwrap_or_default())
            .any(|it| i32::from(it.abs_diff(plane.black)) > VIDEO.root_mean_square)
    })
}
