//! Pictures from the whole time of a track, on which a custodian sees whether it stays with one person.

use data_encoding::BASE64;

use super::{detection::Subject, track::Sighting, view::View};
use crate::{Result, Work, picture::Picture};

const SIDE_PIXELS: usize = 96;
const FACE_PIXELS: f32 = 64.0;
const PER_TRACK_MAX: usize = 4;
const PERIOD_MS_MIN: u64 = 200;
/// The proposals travel in one message, so the tracks of a crowd get fewer pictures.
const TOTAL_MAX: usize = 1800;

/// The best picture of the period that lasts until the next one.
struct Portrait {
    from_ms: u64,
    quality: f32,
    planes: Vec<u8>,
}

/// In the order of time.
#[derive(Default)]
pub(super) struct Portraits(Vec<Portrait>);

impl Portraits {
    pub(super) fn offer(&mut self, sighting: &Sighting, picture: &Picture) {
        let (found, now) = (sighting.found, sighting.at_ms());
        let weight = if sighting.is_contested || !sighting.is_seen() { 0.01 } else { 1.0 };
        let quality = weight * found.score * found.area.size().min(FACE_PIXELS);
        let pixels = if found.subject == Subject::Face { FACE_PIXELS } else { SIDE_PIXELS as f32 };
        let view = View::around(&found, pixels, SIDE_PIXELS);
        let portrait = |from_ms| Portrait { from_ms, quality, planes: view.of(picture).bytes };
        let period_ms = self.0.first().map_or(0, |it| now - it.from_ms) / PER_TRACK_MAX as u64;
        match self.0.last_mut() {
            Some(last)
                if !sighting.is_seen() || now < last.from_ms + period_ms.max(PERIOD_MS_MIN) =>
            {
                if quality > last.quality {
                    *last = portrait(last.from_ms);
                }
            }
            _ => self.0.push(portrait(now)),
        }
        if self.0.len() > PER_TRACK_MAX {
            self.join_shortest_periods();
        }
    }

    fn join_shortest_periods(&mut self) {
        let length = |at: &usize| self.0[at + 2].from_ms - self.0[*at].from_ms;
        let first = (0..self.0.len() - 2).min_by_key(length).expect("there are several");
        let second = self.0.remove(first + 1);
        if second.quality > self.0[first].quality {
            self.0[first] = Portrait { from_ms: self.0[first].from_ms, ..second };
        }
    }

    /// Returns the planes of so many of them side by side, from the first to the last.
    fn strip(&self, count: usize) -> Vec<u8> {
        let chosen = (0..count).map(|it| &self.0[it * (self.0.len() - 1) / (count - 1).max(1)]);
        let rows = (0..3 * SIDE_PIXELS).flat_map(|row| {
            chosen.clone().flat_map(move |it| &it.planes[row * SIDE_PIXELS..][..SIDE_PIXELS])
        });
        rows.copied().collect()
    }
}

/// Returns one JPEG in Base64 for each track, which has its pictures side by side.
pub(super) fn jpegs(tracks: &[&Portraits], work: Work) -> Result<Vec<String>> {
    let most = (TOTAL_MAX / tracks.len().max(1)).clamp(1, PER_TRACK_MAX);
    let mut encoded = vec![String::new(); tracks.len()];
    for count in 1..=most {
        let fitting = tracks.iter().zip(&mut encoded).filter(|it| it.0.0.len().min(most) == count);
        let (strips, texts): (Vec<_>, Vec<_>) = fitting.map(|it| (it.0.strip(count), it.1)).unzip();
        let strips = Vec::from_iter(strips.iter().map(Vec::as_slice));
        let jpegs = work.ffmpeg.jpegs([count * SIDE_PIXELS, SIDE_PIXELS], &strips, work.control)?;
        texts.into_iter().zip(jpegs).for_each(|(text, jpeg)| *text = BASE64.encode(&jpeg));
    }
    Ok(encoded)
}
