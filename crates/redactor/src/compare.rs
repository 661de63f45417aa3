//! Checks that a copy is its original with the declared masks, and nothing else.
//!
//! It masks the original as the rendering does, and allows only the error that the encoders add. It
//! encodes and draws nothing, so it needs neither the worker's ffmpeg nor its font.
//!
//! That alone would repeat a mistake of the rendering. So `declared.rs` also holds the copy against the
//! plan, and against the time stamps of the original.

mod blocks;
mod declared;
mod frames;
mod samples;

use std::{fmt, fs::File, path::Path, sync::Arc, time::Duration};

use custos_core::redaction::{Plan, Rectangle};
use custos_decoder::{Control, DecodeError, Ffmpeg, Reason, Recording, Sandbox};
use serde::Serialize;

use crate::{Result, Work};

const DIFFERENCES_PER_KIND_MAX: usize = 50;
/// Differences of one kind are joined if they are no further apart.
const GAP_MS_MAX: u64 = 500;

/// The result of a comparison.
#[derive(Debug, Default, Serialize)]
pub struct Comparison {
    /// How many frames were compared.
    pub frames: u64,
    /// In the order of time. An honest copy has none.
    pub differences: Vec<Difference>,
}

/// Something that the plan does not explain.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Difference {
    /// What differs.
    pub kind: DifferenceKind,
    /// From the start of the copy.
    pub start_ms: u64,
    /// Inclusive.
    pub end_ms: u64,
    /// The left, top, right and bottom edge of the pixels that differ.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub area: Option<[u32; 4]>,
}

/// The kind of a [`Difference`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
#[allow(missing_docs, reason = "their texts describe them")]
pub enum DifferenceKind {
    Tracks,
    Size,
    Timeline,
    MissingFrames,
    AddedFrames,
    FrameOrder,
    Picture,
    MissingMask,
    Label,
    Sound,
    SoundLength,
    UndeclaredMute,
    MissingMute,
}

impl DifferenceKind {
    fn text(self) -> &'static str {
        match self {
            Self::Tracks => "the copy lacks a track, or has a further one",
            Self::Size => "the picture has another size or shape",
            Self::Timeline => {
                "the copy has another length than its part of the original, or is not continuous"
            }
            Self::MissingFrames => "frames of the original are missing",
            Self::AddedFrames => "the copy has frames where the original has none",
            Self::FrameOrder => "frames are swapped or repeated",
            Self::Picture => "the picture differs outside the declared masks",
            Self::MissingMask => "a declared mask is missing or not black",
            Self::Label => "the strip of the label shows more than still, white text",
            Self::Sound => "the sound differs outside the muted spans",
            Self::SoundLength => "the sound has another length",
            Self::UndeclaredMute => "the sound is muted, but no mask declares that",
            Self::MissingMute => "a span that is declared as muted has sound",
        }
    }
}

impl fmt::Display for Difference {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        let [start, end] = [self.start_ms, self.end_ms].map(|it| it as f64 / 1e3);
        match self.kind {
            DifferenceKind::Tracks | DifferenceKind::Size | DifferenceKind::Timeline => {}
            _ if self.start_ms == self.end_ms => write!(formatter, "at {start:.3} s: ")?,
            _ => write!(formatter, "from {start:.3} s to {end:.3} s: ")?,
        }
        formatter.write_str(self.kind.text())?;
        let Some([left, top, right, bottom]) = self.area else { return Ok(()) };
        write!(formatter, " (x {left} to {right}, y {top} to {bottom})")
    }
}

impl Comparison {
    /// Once the list is full, the last difference of a kind takes in all later ones.
    fn note(&mut self, kind: DifferenceKind, time: Duration, area: Option<Rectangle>) {
        let at = time.as_millis() as u64;
        let area = area.map(|it| [it.left, it.top, it.right, it.bottom]);
        let same = self.differences.iter_mut().filter(|it| it.kind == kind);
        match same.zip(1..).last() {
            Some((last, count))
                if at <= last.end_ms + GAP_MS_MAX || count == DIFFERENCES_PER_KIND_MAX =>
            {
                last.end_ms = at.max(last.end_ms);
                last.area = last
                    .area
                    .zip(area)
                    .map(|(a, b)| [a[0].min(b[0]), a[1].min(b[1]), a[2].max(b[2]), a[3].max(b[3])]);
            }
            _ => self.differences.push(Difference { kind, start_ms: at, end_ms: at, area }),
        }
    }
}

/// As [`compare()`], with the ffmpeg in `PATH`.
pub fn compare_files(original: &Path, copy: &Path, plan: &Plan) -> Result<Comparison> {
    let (ffmpeg, control) = (&Ffmpeg::new(Sandbox::detect()?, None)?, &Control::interactive());
    let open = |path: &Path| {
        let file =
            File::open(path).map_err(|it| DecodeError::new(Reason::SourceFailed, it.to_string()));
        file.and_then(|it| ffmpeg.open(Arc::new(it), control))
            .map_err(|it| DecodeError::new(it.reason, format!("{}: {it}", path.display())))
    };
    let compared = open(original).and_then(|original| {
        compare(Work { ffmpeg, original: &original, plan, control, progress: &drop }, &open(copy)?)
    });
    // An ffmpeg that does not work must not discredit an honest copy.
    if !compared.as_ref().is_ok_and(|it| it.differences.is_empty()) {
        ffmpeg.try_out()?;
    }
    compared
}

/// Compares every frame and all sound of a copy with its original.
pub fn compare(work: Work, copy: &Recording) -> Result<Comparison> {
    work.check_span()?;
    let result = compare_decoded(work, copy)?;
    // An older worker, or one whose ffmpeg cannot convert HDR, has left fields and colours as they are.
    let stored = work.original.as_stored().filter(|_| !result.differences.is_empty());
    let Some(original) = &stored else { return Ok(result) };
    let other =
        compare_decoded(Work { original, ..work }, copy.as_stored().as_ref().unwrap_or(copy))?;
    Ok(if other.differences.is_empty() { other } else { result })
}

fn compare_decoded(work: Work, copy: &Recording) -> Result<Comparison> {
    let (mut result, ours, theirs) = (Comparison::default(), work.original.probe(), copy.probe());
    let [expected, found] = [work.original, copy]
        .map(|it| (it.probe().video.is_some(), it.sound_format().map(|sound| sound.channels)));
    let tracks = usize::from(ours.video.is_some()) + usize::from(!ours.sounds.is_empty());
    if expected != found || theirs.tracks != tracks {
        result.note(DifferenceKind::Tracks, Duration::ZERO, None);
    }
    let last_frame = match ours.video.is_some() && theirs.video.is_some() {
        true => frames::compare(work, copy, &mut result)?,
        false => Duration::ZERO,
    };
    if let Some(format) = copy.sound_format().and(work.original.sound_format()) {
        samples::compare(work, copy, format, last_frame, &mut result)?;
    }
    if !declared::keeps_timeline(work, copy)? {
        result.note(DifferenceKind::Timeline, Duration::ZERO, None);
    }
    result.differences.sort_by_key(|it| it.start_ms);
    Ok(result)
}
