//! Looks for faces or persons in a whole picture, or around one place.

use custos_models::PersonModel;

use super::{
    area::Area,
    detection::{CERTAIN, Detection, HINT, LIKELY, OBVIOUS, PROMISING, SURE, Subject, distinct},
    network::{GRID_PIXELS, Network},
    view::{Turn, View},
};
use crate::{
    Result,
    picture::{Colours, Picture},
};

/// A large frame is reduced by this factor. A face of 20 pixels still gives a hint then.
const FRAME_STEP: f32 = 1.5;
const UNREDUCED_PIXELS_MAX: f32 = 512.0 * 288.0;
/// For a turn that no known face has, the picture is reduced by this factor too.
const TURNED_STEP: f32 = 1.67;
/// Such turns are rare, and give the background more chances to look like a face.
const TURNED_SCORE: f32 = 0.55;
/// For close faces the picture is searched again, each time this much smaller, while it is larger
/// than the faces that the models find well.
const LEVEL_FACTOR: f32 = 4.0;
const FACE_PIXELS_MAX: f32 = 160.0;
/// Tiles bound the memory. A face that their overlap cannot hold is found on the next level.
const TILE_PIXELS: usize = 1280;
const TILE_OVERLAP_PIXELS: usize = 128;
/// A smaller face shows nobody, and cannot be followed.
const FACE_PIXELS_MIN: f32 = 8.0;
/// From this size on, a well-lit face has enough detail to reach this score without its colours.
pub(super) const DETAILED_PIXELS: f32 = 40.0;
const DETAILED_SCORE: f32 = 0.45;
const NOISY_FACE_PIXELS_MAX: f32 = 32.0;

/// How far from a place a closer look finds a face.
#[derive(Clone, Copy)]
pub(super) enum Reach {
    /// With the detail that a profile needs.
    Fine,
    Close,
    Near,
    Far,
}

impl Reach {
    fn view(self, face: &Detection) -> View {
        let (face_pixels, side) = match self {
            Self::Fine => (68.0, 128),
            Self::Close => (42.0, 96),
            Self::Near => (32.0, 96),
            Self::Far => (32.0, 224),
        };
        View::around(face, face_pixels, side)
    }
}

impl Network {
    /// Returns the likely persons or faces that have one of these turns, besides the `known` faces.
    pub(super) fn search(
        &mut self,
        picture: &Picture,
        turns: &[Turn],
        known: &[Detection],
    ) -> Result<Vec<Detection>> {
        if self.subject() == Subject::Person {
            let whole = View::stretched(Area::of(picture), [PersonModel::SIDE_PIXELS; 2]);
            let found = turns.iter().map(|&turn| self.in_view(picture, View { turn, ..whole }));
            return Ok(found.collect::<Result<Vec<_>>>()?.concat());
        }
        let (mut faces, mut strong_hints) = (Vec::new(), Vec::new());
        for &turn in turns {
            // Where one face is turned, the camera may be, and so all others.
            let is_usual =
                turn == Turn::Upright || known.iter().any(|it| it.turn == turn && it.score >= SURE);
            let (reduction, least) =
                if is_usual { (1.0, LIKELY) } else { (TURNED_STEP, TURNED_SCORE) };
            let mut hints = Vec::new();
            for view in views(picture, reduction, turn) {
                hints.extend(self.in_view(picture, view)?);
            }
            for hint in distinct(hints).into_iter().filter(|it| it.score >= least * HINT / LIKELY) {
                let is_settled =
                    |it: &Detection| hint.is_same(it) && (it.turn == turn || it.score >= CERTAIN);
                if !known.iter().chain(&faces).any(is_settled) {
                    let seen = self.look(picture, &hint, Reach::Close)?;
                    faces.extend(
                        seen.into_iter().filter(|it| hint.is_same(it) && it.score >= least),
                    );
                    let is_strong = hint.score >= least || is_usual && is_drowned(picture, &hint);
                    strong_hints.extend(is_strong.then_some(hint));
                }
            }
        }
        // A large face gives a hint in every turn. Only the closer look tells them apart.
        for hint in strong_hints {
            let is_better =
                |it: &Detection| hint.is_same(it) && it.turn != hint.turn && it.score >= SURE;
            if !known.iter().chain(&faces).any(is_better) {
                faces.push(hint);
            }
        }
        Ok(faces)
    }

    /// Returns the likely faces around an expected one that have about its size and turn.
    pub(super) fn look(
        &mut self,
        picture: &Picture,
        face: &Detection,
        reach: Reach,
    ) -> Result<Vec<Detection>> {
        let (view, at) = (reach.view(face), face.area);
        let half = view.step[0] * view.size[0] as f32 / 2.0;
        // The edge of the view would give a face a wrong size.
        let is_whole =
            |it: Area| (it.x - at.x).abs().max((it.y - at.y).abs()) + 0.6 * it.size() < half;
        let mut faces = self.in_view(picture, view)?;
        faces.retain(|it| it.score >= LIKELY && is_whole(it.area));
        Ok(faces)
    }

    /// Whether a track should begin with it.
    pub(super) fn is_promising(&mut self, picture: &Picture, found: &Detection) -> Result<bool> {
        if found.subject == Subject::Person {
            return Ok(found.score >= PROMISING);
        }
        // An edge of the picture can have cut its features off.
        let is_cut = found.area.grown(0.1).overlap(Area::of(picture)) < 0.95;
        if found.score >= if is_cut { CERTAIN } else { OBVIOUS } || is_drowned(picture, found) {
            return Ok(true);
        }
        Ok(found.score >= PROMISING
            && (self.has_features(picture, found, Reach::Close)?
                || found.area.size() >= DETAILED_PIXELS
                    && self.has_features(picture, found, Reach::Fine)?))
    }

    /// Whether a face is also seen without its colours, unlike a round thing with those of skin.
    fn has_features(&mut self, picture: &Picture, face: &Detection, reach: Reach) -> Result<bool> {
        let view = reach.view(face);
        let (rgb, pixels) = (view.of(picture).bytes, view.size[0] * view.size[1]);
        let brightness = Vec::from_iter((0..pixels).map(|at| {
            let [red, green, blue] = [0, 1, 2].map(|plane| f32::from(rgb[plane * pixels + at]));
            (0.3 * red + 0.59 * green + 0.11 * blue) as u8
        }));
        let seen = self.detect(&Picture::grey(view.size, Colours::Rgb, &brightness))?;
        let is_it = |it: &Detection| face.is_same(&view.locate(*it));
        let is_detailed = face.area.size() >= DETAILED_PIXELS && !view.is_dark(picture);
        let least = if is_detailed { DETAILED_SCORE } else { LIKELY };
        Ok(seen.iter().any(|it| it.score >= least && is_it(it)))
    }

    fn in_view(&mut self, picture: &Picture, view: View) -> Result<Vec<Detection>> {
        let whole = Area::of(picture);
        let sizes = FACE_PIXELS_MIN..2.0 * whole.size();
        let found = self.detect(&view.of(picture))?.into_iter().map(|it| view.locate(it));
        Ok(found
            .filter(|it| sizes.contains(&it.area.size()) && it.area.overlap(whole) > 0.1)
            .collect())
    }
}

/// Whether noise would leave a face of this size no features. Only many frames tell what it is.
fn is_drowned(picture: &Picture, face: &Detection) -> bool {
    face.area.size() < NOISY_FACE_PIXELS_MAX && Reach::Near.view(face).is_dark(picture)
}

fn views(picture: &Picture, reduction: f32, turn: Turn) -> Vec<View> {
    let (width, height) = (picture.width as f32, picture.height as f32);
    let usual_step = match picture.colours {
        Colours::Yuv => (width * height / UNREDUCED_PIXELS_MAX).sqrt().clamp(1.0, FRAME_STEP),
        Colours::Rgb => 1.0,
    };
    let (mut step, mut views) = (reduction * usual_step, Vec::new());
    loop {
        for (top, rows) in tiles(height / step) {
            views.extend(tiles(width / step).map(|(left, columns)| View {
                corner: [left * step, top * step],
                step: [step; 2],
                turn,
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
