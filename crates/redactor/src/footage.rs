//! Reads the part of a video that a plan names. A photo is a video with one frame at time 0.

use std::{ops::Range, time::Duration};

use custos_core::redaction::{Mask, Rectangle};
use custos_decoder::{Control, DecodeError, Frame, FrameFormat, Frames, Reason, Recording};

use crate::{
    Result, Work,
    picture::{Colours, Picture},
};

/// Players and parsers differ by up to this much about the end of a recording.
pub(crate) const END_TOLERANCE: Duration = Duration::from_secs(1);

impl Work<'_> {
    pub(crate) fn span(&self) -> Range<Duration> {
        let end = self.plan.end_ms.map_or(Duration::MAX, Duration::from_millis);
        Duration::from_millis(self.plan.start_ms)..end
    }

    pub(crate) fn check_span(&self) -> Result<()> {
        let (span, duration) = (self.span(), self.original.probe().duration);
        let starts_late = !span.start.is_zero() && span.start >= duration;
        let ends_late = self.plan.end_ms.is_some() && span.end > duration + END_TOLERANCE;
        if !(span.is_empty() || starts_late || ends_late) {
            return Ok(());
        }
        let seconds = duration.as_secs_f64();
        let detail =
            format!("the time range is not within the original, which lasts {seconds:.1} s");
        Err(DecodeError::new(Reason::OutOfRange, detail))
    }

    /// Reports that so much of the span is done.
    pub(crate) fn advance(&self, done: Duration) {
        let Range { start, end } = self.span();
        let whole = end.min(self.original.probe().duration).saturating_sub(start);
        (self.progress)((100 * done.as_millis() / whole.as_millis().max(1)).min(99) as u32);
    }
}

/// A picture with its times.
pub(crate) struct Shot {
    /// From the start of the span.
    pub(crate) time: Duration,
    /// The first and the last millisecond of the original in which it is shown.
    pub(crate) shown_ms: [u64; 2],
    pub(crate) picture: Picture,
}

impl Shot {
    /// Paints the masks, and returns where they are.
    pub(crate) fn hide(&mut self, masks: &[Mask]) -> Vec<Rectangle> {
        let ([from, to], size) = (self.shown_ms, self.picture.size());
        let areas = Vec::from_iter(masks.iter().filter_map(|it| it.covers(from, to, size)));
        areas.iter().for_each(|it| self.picture.hide(*it));
        areas
    }
}

/// The shots of a span, of which there is at least one.
pub(crate) struct Footage {
    start: Duration,
    first: Option<Shot>,
    frames: Option<Frames>,
    /// The size and the colours of all pictures, without pixels.
    pub(crate) shape: Picture,
}

impl Footage {
    pub(crate) fn open(file: &Recording, span: Range<Duration>, control: &Control) -> Result<Self> {
        let start = span.start;
        let (first, frames) = if file.probe().is_photo() {
            let picture = file.photo(control)?.into();
            (Shot { time: Duration::ZERO, shown_ms: [0, 0], picture }, None)
        } else {
            let mut frames = file.frames(span, control)?;
            let empty = || DecodeError::new(Reason::OutOfRange, "the time range has no frame");
            (shot(frames.read()?.ok_or_else(empty)?, frames.format(), start), Some(frames))
        };
        let shape = Picture { bytes: Vec::new(), ..first.picture };
        Ok(Self { start, first: Some(first), frames, shape })
    }

    /// Returns `None` for a photo.
    pub(crate) fn format(&self) -> Option<FrameFormat> {
        self.frames.as_ref().map(Frames::format)
    }

    pub(crate) fn read(&mut self) -> Result<Option<Shot>> {
        match (self.first.take(), &mut self.frames) {
            (None, Some(frames)) => {
                Ok(frames.read()?.map(|it| shot(it, frames.format(), self.start)))
            }
            (first, _) => Ok(first),
        }
    }
}

fn shot(Frame { time, shown, pixels }: Frame, format: FrameFormat, start: Duration) -> Shot {
    let (width, height) = (format.width as usize, format.height as usize);
    let last = shown.end - Duration::from_micros(1);
    Shot {
        time: time - start,
        shown_ms: [shown.start, last].map(|it| it.as_millis() as u64),
        picture: Picture { width, height, colours: Colours::Yuv, bytes: pixels },
    }
}
