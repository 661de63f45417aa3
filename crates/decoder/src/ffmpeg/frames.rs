//! The one picture of a recording: upright frames of one size, with their times (ADR 60).
//!
//! In their full size, frames are not interpolated. What a mask is to hide therefore stays in its place.

use std::{ops::Range, time::Duration};

use super::{Ffmpeg, Recording, nothing_decoded, probe::Video};
use crate::{Control, FrameFormat, FrameReader, error::Result, timeline::Follower};

pub(super) const NEAREST: &str = "flags=neighbor+accurate_rnd+full_chroma_int+full_chroma_inp";
/// Frames that have the same time are moved this far apart.
pub(super) const FRAME_STEP_MIN: Duration = Duration::from_micros(100);

/// An upright frame.
pub struct Frame {
    /// When it appears, but not before the start of the span.
    pub time: Duration,
    /// When a player can show it.
    pub shown: Range<Duration>,
    /// As [`FrameFormat`] describes them.
    pub pixels: Vec<u8>,
}

/// The frames that are shown during a span.
pub struct Frames {
    tool: Ffmpeg,
    reader: FrameReader,
    follower: Follower,
    format: FrameFormat,
    span: Range<Duration>,
    duration: Duration,
    /// A player can move the frames of such a file to this constant rate. The margin that this gives
    /// to masks is part of the format of redacted copies.
    rounding_rate: Option<f64>,
    /// A frame ends only when the next one is known.
    ahead: Option<(Duration, Vec<u8>)>,
}

impl Frames {
    /// Returns what all frames have in common.
    pub fn format(&self) -> FrameFormat {
        self.format
    }

    /// Returns the next frame.
    pub fn read(&mut self) -> Result<Option<Frame>> {
        while let Some((time, pixels)) = self.ahead.take().filter(|it| it.0 < self.span.end) {
            self.tool.check_duration(time)?;
            self.ahead = self.decode(time + FRAME_STEP_MIN, time + self.format.interval)?;
            let last_end = self.duration.max(time + self.format.interval);
            let end = self.ahead.as_ref().map_or(last_end, |it| it.0);
            if end >= self.span.start + FRAME_STEP_MIN {
                let shown = time.min(self.rounded(time))..end.max(self.rounded(end));
                return Ok(Some(Frame { time: time.max(self.span.start), shown, pixels }));
            }
        }
        Ok(None)
    }

    /// A frame with a damaged stamp gets the `expected` time.
    fn decode(
        &mut self,
        earliest: Duration,
        expected: Duration,
    ) -> Result<Option<(Duration, Vec<u8>)>> {
        let Some((stamp, pixels)) = self.reader.read()? else { return Ok(None) };
        Ok(Some((self.follower.time(stamp)?.map_or(expected, micros).max(earliest), pixels)))
    }

    fn rounded(&self, time: Duration) -> Duration {
        self.rounding_rate.map_or(time, |rate| micros((time.as_secs_f64() * rate).round() / rate))
    }
}

fn micros(seconds: f64) -> Duration {
    Duration::from_micros((seconds * 1e6).round() as u64)
}

impl Recording {
    /// Starts to decode the frames of a span. All have the size of the first frame of the recording.
    pub fn frames(&self, span: Range<Duration>, control: &Control) -> Result<Frames> {
        let FrameFormat { width, height, pixel_aspect, .. } = self.canvas(control)?;
        let scaling = format!("scale={width}:{height}:out_range=tv:{NEAREST}");
        let mut frames = self.scaled_frames(span, "", &scaling, control)?;
        frames.format.pixel_aspect = pixel_aspect;
        Ok(frames)
    }

    /// Returns the format of the first frame. A header can state that of another one, and does not
    /// tell each way in which a picture is turned.
    pub(super) fn canvas(&self, control: &Control) -> Result<FrameFormat> {
        if let Some(known) = self.canvas.get() {
            return Ok(*known);
        }
        let output = "-frames:v 1 -vf setpts=0 -pix_fmt yuv420p -c:v rawvideo";
        let mut reader = self.decode_track(self.video()?.index, "", output, control)?;
        reader.read()?.ok_or_else(nothing_decoded)?;
        Ok(*self.canvas.get_or_init(|| reader.format()))
    }

    /// As [`Self::frames`], with options for the decoder, and a filter that gives frames their size.
    pub(super) fn scaled_frames(
        &self,
        span: Range<Duration>,
        options: &str,
        scaling: &str,
        control: &Control,
    ) -> Result<Frames> {
        let video = self.video()?;
        let output = format!(
            "-vf {} {} -c:v rawvideo",
            self.picture_filters(video, scaling),
            self.tool.build.keep_frame_times(),
        );
        let begin = |seek: &str| -> Result<Frames> {
            let input = format!("{options} {seek}");
            let mut frames = Frames {
                tool: self.tool.clone(),
                reader: self.decode_track(video.index, &input, &output, control)?,
                follower: self.follow(video.index),
                format: FrameFormat::default(),
                span: span.clone(),
                duration: self.probe.duration,
                rounding_rate: (!self.has_exact_frame_times()).then_some(video.whole_rate.into()),
                ahead: None,
            };
            let first = frames.decode(Duration::ZERO, Duration::ZERO)?;
            frames.ahead = Some(first.ok_or_else(nothing_decoded)?);
            frames.format = frames.reader.format();
            frames.format.interval = video.interval();
            Ok(frames)
        };
        // With a wrong index, a seek finds nothing, or lands too late.
        let is_in_time = |it: &Frames| it.ahead.as_ref().is_some_and(|it| it.0 <= span.start);
        let sought = self.seek_before(span.start).and_then(|it| begin(&it).ok());
        let mut frames = sought.filter(is_in_time).map_or_else(|| begin(""), Ok)?;
        // The first frame is shown from the start on.
        frames.ahead.iter_mut().for_each(|it| it.0 = it.0.min(span.start));
        Ok(frames)
    }

    pub(super) fn has_exact_frame_times(&self) -> bool {
        let can_be_kept = self.probe.video.as_ref().is_some_and(|it| it.can_be_kept);
        can_be_kept && !self.probe.is_reconstructed && !self.timeline.has_jumps
    }

    /// ffmpeg builds its filters anew when the picture changes its size, so they must not count frames.
    fn picture_filters(&self, video: &Video, scaling: &str) -> String {
        // A rebuilt index has one size, and the frames in the order of decoding. The decoder sorts them.
        let stamp = match self.probe.is_reconstructed {
            true => format!("(STARTPTS+N/{:.6}/TB)", video.average_rate),
            false => "PTS".into(),
        };
        format!(
            "{},format=yuv420p,settb=AVTB,setpts=1000*{stamp}",
            self.for_screens(video, scaling)
        )
    }

    /// Adds to a scaling the filters that make interlaced and HDR video look right on any screen.
    pub(super) fn for_screens(&self, video: &Video, scaling: &str) -> String {
        let fields = if video.is_interlaced { "yadif=deint=interlaced," } else { "" };
        // White has 203 cd/m² (ITU-R BT.2408). A fixed peak gives the same colours after a seek.
        let tones = video.hdr_transfer.filter(|_| self.tool.build.can_map_tones).map(|transfer| {
            format!(
                ",format=yuv444p16,zscale=tin={transfer}:pin=2020:min=2020_ncl:t=linear:p=709:npl=203,\
                 format=gbrpf32,tonemap=mobius:param=0.6:desat=0:peak=10,\
                 zscale=t=709:m=709:r=tv,format=yuv444p,scale={NEAREST}"
            )
        });
        format!("{fields}{scaling}{}", tones.unwrap_or_default())
    }

    /// Returns the recording with its fields and HDR colours as they are stored, if it has either.
    pub fn as_stored(&self) -> Option<Self> {
        let mut stored = self.clone();
        let video = stored.probe.video.as_mut().filter(|it| it.needs_conversion())?;
        (video.is_interlaced, video.hdr_transfer) = (false, None);
        Some(stored)
    }
}
