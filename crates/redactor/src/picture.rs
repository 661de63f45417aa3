//! A frame or photo in memory, and how a mask is painted on it.

use custos_core::redaction::{PictureSize, Rectangle};
use custos_decoder::Photo;

/// Up to four pixels in a row share their colour. A mask grows by this much, and then to even edges,
/// so that no pixel beside it has the colour of a hidden one.
const MARGIN_PIXELS: u32 = 2;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Colours {
    /// Brightness from 16 to 235, and two planes of half the width and height.
    Yuv,
    Rgb,
}

#[derive(Clone)]
pub(crate) struct Picture {
    pub(crate) width: usize,
    pub(crate) height: usize,
    pub(crate) colours: Colours,
    /// Three planes, one after the other.
    pub(crate) bytes: Vec<u8>,
}

/// Where one plane of a picture is.
#[derive(Clone, Copy)]
pub(crate) struct Plane {
    start: usize,
    pub(crate) width: usize,
    pub(crate) height: usize,
    /// The side of a sample in pixels.
    pub(crate) step: usize,
    pub(crate) black: u8,
    white: u8,
}

impl Picture {
    pub(crate) fn size(&self) -> PictureSize {
        PictureSize { width: self.width as u32, height: self.height as u32 }
    }

    pub(crate) fn planes(&self) -> [Plane; 3] {
        let levels = match self.colours {
            Colours::Yuv => [(1, 16, 235), (2, 128, 128), (2, 128, 128)],
            Colours::Rgb => [(1, 0, 255); 3],
        };
        let mut end = 0;
        levels.map(|(step, black, white)| {
            let (start, width, height) =
                (end, self.width.div_ceil(step), self.height.div_ceil(step));
            end += width * height;
            Plane { start, width, height, step, black, white }
        })
    }

    pub(crate) fn row(&self, plane: Plane, y: usize) -> &[u8] {
        &self.bytes[plane.start + y * plane.width..][..plane.width]
    }

    /// Paints an area and its margin black.
    pub(crate) fn hide(&mut self, area: Rectangle) {
        for plane in self.planes() {
            let samples = |from: u32, to: u32, most: usize| {
                let from = from.saturating_sub(MARGIN_PIXELS) / 2 * 2;
                let to = (to + MARGIN_PIXELS).next_multiple_of(2);
                from as usize / plane.step..most.min(to as usize / plane.step)
            };
            let columns = samples(area.left, area.right, plane.width);
            for y in samples(area.top, area.bottom, plane.height) {
                self.bytes[plane.start + y * plane.width..][columns.clone()].fill(plane.black);
            }
        }
    }

    /// Returns the width and height that it has in a copy. H.264 needs even ones.
    pub(crate) fn padded_size(&self) -> [usize; 2] {
        [self.width, self.height].map(|it| it.next_multiple_of(self.planes()[1].step))
    }

    /// Pads it with black, and adds the rows of `strip` below.
    pub(crate) fn extended(self, strip: Option<&Self>) -> Self {
        let [width, height] = self.padded_size();
        if strip.is_none() && [width, height] == [self.width, self.height] {
            return self;
        }
        let mut bytes = Vec::with_capacity(self.bytes.len() + strip.map_or(0, |it| it.bytes.len()));
        for (number, plane) in self.planes().into_iter().enumerate() {
            for y in 0..height / plane.step {
                let end = bytes.len() + width / plane.step;
                bytes.extend_from_slice(if y < plane.height { self.row(plane, y) } else { &[] });
                bytes.resize(end, plane.black);
            }
            if let Some(strip) = strip {
                let Plane { start, width, height, .. } = strip.planes()[number];
                bytes.extend_from_slice(&strip.bytes[start..][..width * height]);
            }
        }
        Self { width, height: height + strip.map_or(0, |it| it.height), bytes, ..self }
    }

    /// Makes a grey picture from the brightness of its pixels, from 0 to 255.
    pub(crate) fn grey([width, height]: [usize; 2], colours: Colours, brightness: &[u8]) -> Self {
        let mut picture = Self { width, height, colours, bytes: Vec::new() };
        for Plane { width, height, black, white, .. } in picture.planes() {
            let level = |it: &u8| black + (u16::from(*it) * u16::from(white - black) / 255) as u8;
            picture.bytes.extend(brightness[..width * height].iter().map(level));
        }
        picture
    }
}

impl From<Photo> for Picture {
    fn from(Photo { width, height, planes }: Photo) -> Self {
        Self { width, height, colours: Colours::Rgb, bytes: planes }
    }
}
