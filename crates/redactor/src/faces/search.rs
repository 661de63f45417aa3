//! Looks for faces in a whole picture, or around one place.

use super::{
    area::Area,
    network::{Face, GRID_PIXELS, LIKELY, Network, distinct},
    view::View,
};
use crate::{
    Result,
    picture::{Colours, Picture},
};

/// A large frame is reduced by this factor. A face of 20 pixels still gives a hint then.
const FRAME_STEP: f32 = 1.5;
const UNREDUCED_PIXELS_MAX: f32 = 512.0 * 288.0;
/// For close faces the picture is searched again, each time this much smaller, while it is larger
/// than the faces that the models find well.
const LEVEL_FACTOR: f32 = 4.0;
const FACE_PIXELS_MAX: f32 = 160.0;
/// Tiles bound the memory. A face that their overlap cannot hold is found on the next level.
const TILE_PIXELS: usize = 1280;
const TILE_OVERLAP_PIXELS: usize = 128;
/// The size of a face in a closer look.
const LOOK_FACE_PIXELS: f32 = 32.0;
/// A smaller face shows nobody, and cannot be followed.
const FACE_PIXELS_MIN: f32 = 8.0;
/// From this size on, a well-lit face has enough detail to reach this score without its colours.
const DETAILED_PIXELS: f32 = 40.0;
const DETAILED_SCORE: f32 = 0.45;

/// The side of a closer look, in pixels.
#[derive(Clone, Copy)]
pub(super) enum Reach {
    Near = 96,
    Far = 224,
}

impl Network {
    /// Returns the likely faces besides the `known` ones.
    pub(super) fn search(&mut self, picture: &Picture, known: &[Face]) -> Result<Vec<Face>> {
        let (mut hints, mut faces) = (Vec::new(), Vec::new());
        for view in views(picture) {
            hints.extend(self.in_view(picture, view)?);
        }
        for hint in distinct(hints).iter().filter(|hint| !known.iter().any(|it| hint.is_same(it))) {
            let seen = self.look(picture, hint.area, Reach::Near)?;
            faces.extend(seen.into_iter().filter(|it| hint.is_same(it)));
            faces.extend((hint.score >= LIKELY).then_some(hint));
        }
        Ok(faces)
    }

    /// Returns the likely faces around a place that have about its size.
    pub(super) fn look(&mut self, picture: &Picture, at: Area, reach: Reach) -> Result<Vec<Face>> {
        let view = View::around(at, LOOK_FACE_PIXELS, reach as usize);
        let half = view.step * view.size[0] as f32 / 2.0;
        // The edge of the view would give a face a wrong size.
        let is_whole =
            |it: Area| (it.x - at.x).abs().max((it.y - at.y).abs()) + 0.6 * it.size() < half;
        let mut faces = self.in_view(picture, view)?;
        faces.retain(|it| it.score >= LIKELY && is_whole(it.area));
        Ok(faces)
    }

    /// Whether a face is also seen without its colours, unlike a round thing with those of skin.
    pub(super) fn has_features(&mut self, picture: &Picture, face: Face) -> Result<bool> {
        let view = View::around(face.area, LOOK_FACE_PIXELS, Reach::Near as usize);
        let (rgb, pixels) = (view.of(picture).bytes, view.size[0] * view.size[1]);
        let brightness = Vec::from_iter((0..pixels).map(|at| {
            let [red, green, blue] = [0, 1, 2].map(|plane| f32::from(rgb[plane * pixels + at]));
            (0.3 * red + 0.59 * green + 0.11 * blue) as u8
        }));
        let seen = self.detect(&Picture::grey(view.size, Colours::Rgb, &brightness))?;
        let is_it = |it: &Face| face.is_same(&Face { area: view.locate(it.area), ..*it });
        let is_detailed = face.area.size() >= DETAILED_PIXELS && !view.is_dark(picture);
        let least = if is_detailed { DETAILED_SCORE } else { LIKELY };
        Ok(seen.iter().any(|it| it.score >= least && is_it(it)))
    }

    fn in_view(&mut self, picture: &Picture, view: View) -> Result<Vec<Face>> {
        let (width, height) = (picture.width as f32, picture.height as f32);
        let whole = Area { x: width / 2.0, y: height / 2.0, width, height };
        let sizes = FACE_PIXELS_MIN..2.0 * whole.size();
        let mut faces = self.detect(&view.of(picture))?;
        faces.iter_mut().for_each(|it| it.area = view.locate(it.area));
        faces.retain(|it| sizes.contains(&it.area.size()) && it.area.overlap(whole) > 0.1);
        Ok(faces)
    }
}

fn views(picture: &Picture) -> Vec<View> {
    let (width, height) = (picture.width as f32, picture.height as f32);
    let mut step = match picture.colours {
        Colours::Yuv => (width * height / UNREDUCED_PIXELS_MAX).sqrt().clamp(1.0, FRAME_STEP),
        Colours::Rgb => 1.0,
    };
    let mut views = Vec::new();
    loop {
        for (top, rows) in tiles(height / step) {
            views.extend(tiles(width / step).map(|(left, columns)| View {
                corner: [left * step, top * step],
                step,
                size: [columns, rows],
            }));
        }
        if width.min(height) / step <= FACE_PIXELS_MAX {
            return views;
        }
        step *= LEVEL_FACTOR;
    }
}

/// Returns the start and the length of each tile along one side.
fn tiles(side: f32) -> impl Iterator<Item = (f32, usize)> {
    let side = (side.ceil() as usize).next_multiple_of(GRID_PIXELS);
    (0..side.saturating_sub(TILE_OVERLAP_PIXELS).max(1))
        .step_by(TILE_PIXELS - TILE_OVERLAP_PIXELS)
        .map(move |start| (start as f32, TILE_PIXELS.min(side - start)))
}
