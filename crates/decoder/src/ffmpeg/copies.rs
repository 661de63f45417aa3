//! Makes viewing copies: fragmented MP4 with H.264 and AAC, which every browser plays.

use std::{io, time::Duration};

use super::{
    Recording,
    encoding::{self, Encoding},
    feed::{self, Feed},
    pieces::Piece,
    probe::Video,
    settings,
};
use crate::{
    Control, FrameFormat,
    error::{Reason, Result},
};

/// The length of a transcoded fragment.
pub const PIECE_DURATION: Duration = Duration::from_secs(2);

/// Those of 1280 by 720, lying or upright.
const PIXELS_MAX: f64 = 921_600.0;
/// The best preset at which one core transcodes 1080p H.265 about as fast as it plays.
const H264: &str = "-c:v libx264 -preset superfast -crf 25 -bf 0 -sc_threshold 0 -g 9999";
const AAC: &str = "-c:a aac -aac_coder fast";
const GUESS_STAMPS: &str = "-fflags +genpts";

/// Takes output. While it blocks, the decoder waits. An error ends the run.
pub type Sink<'a, T> = &'a mut dyn FnMut(T) -> io::Result<()>;

/// How a viewing copy is made. Its sound is always that of [`Recording::samples`], as AAC.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Method {
    /// Keeps the frames as they are, so that the browser decides how they look.
    Repackage,
    /// Encodes [`Recording::frames`] with their times, at most in 720p.
    Transcode,
}

impl Recording {
    /// Returns the cheapest method whose copy plays.
    pub fn method(&self) -> Method {
        let is_plain = self.probe.video.as_ref().is_some_and(|it| !it.needs_conversion());
        match self.has_exact_frame_times() && is_plain && !self.probe.has_picture_gap {
            true => Method::Repackage,
            false => Method::Transcode,
        }
    }

    /// Whether ffmpeg has the encoder that [`Self::transcode`] needs.
    pub fn can_transcode(&self) -> bool {
        self.probe.video.is_none() || self.tool.build.check_encoder().is_ok()
    }

    /// Makes a copy of the whole recording, and returns the settings. Transcoding can take an hour,
    /// so it always has a low priority.
    pub fn copy(&self, method: Method, control: &Control, sink: Sink<Piece>) -> Result<String> {
        match (method, &self.probe.video) {
            (Method::Repackage, Some(video)) => self.repackage(video, control, sink),
            _ => self.encode(Duration::ZERO, &control.yielding(), sink),
        }
    }

    /// Transcodes from the fragment that has the time `from` to the end, and returns the settings.
    /// Fragments have the times of the recording, and those of different runs fit together.
    pub fn transcode(
        &self,
        from: Duration,
        control: &Control,
        sink: Sink<Piece>,
    ) -> Result<String> {
        if from >= self.probe.duration {
            let seconds = self.probe.duration.as_secs_f64();
            return Err(Reason::OutOfRange
                .because(format!("the time is not in the recording, which lasts {seconds:.1} s")));
        }
        let seconds = from.as_secs() - from.as_secs() % PIECE_DURATION.as_secs();
        self.encode(Duration::from_secs(seconds), control, sink)
    }

    fn encode(&self, from: Duration, control: &Control, sink: Sink<Piece>) -> Result<String> {
        let (mut feed, mut filters) = (Feed::default(), String::new());
        if let Some(format) = self.sound_format() {
            let mut samples = self.samples_from(from, format, control)?;
            feed = feed.with_sound(format, move || samples.read(feed::block_bytes(format)));
        }
        if let Some(video) = &self.probe.video {
            let scaling = reduction(self.canvas(control)?);
            let mut frames = self.scaled_frames(from..Duration::MAX, "", &scaling, control)?;
            filters = format!("-map 0:{} -vf {}", video.index, self.for_screens(video, &scaling));
            feed = feed.with_frames(frames.format(), move || {
                Ok(frames.read()?.map(|it| (it.time - from, it.pixels)))
            });
        }
        let encoding = Encoding {
            picture: &format!("{H264} -threads {}", control.threads()),
            sound: AAC,
            start: from,
            // Each fragment begins with a frame, so that previews fit together.
            still_max: Duration::ZERO,
        };
        let options = self.tool.encode_as(encoding, feed, control, sink)?;
        Ok(settings("", &format!("{filters} | {options}")))
    }

    fn repackage(&self, video: &Video, control: &Control, sink: Sink<Piece>) -> Result<String> {
        // For AVI, ffmpeg would show each frame at the time of the next one. Only frames that are not
        // reordered are kept from it.
        let (guess, times) = match (&*self.probe.format, self.tool.build.can_set_stamps()) {
            ("avi", true) => (GUESS_STAMPS, " -bsf:v setts=pts=DTS"),
            ("avi", false) => ("", ""),
            _ => (GUESS_STAMPS, ""),
        };
        let mut output = format!("-map 0:{} -c:v copy -tag:v avc1{times}", video.index);
        let (input, mut feed) = (format!("{guess} {}", self.own_clock()), Feed::default());
        if let Some(format) = self.sound_format() {
            let mut samples = self.samples(format, control)?;
            feed = feed.with_sound(format, move || samples.read(feed::block_bytes(format)));
            feed.sound_min = self.probe.duration;
            output += &format!(" -map 1:a {} {AAC}", encoding::sound_filters());
        }
        let program =
            self.program(&self.tool.ffmpeg, &format!("-nostdin -filter_threads 1 {input}"));
        self.tool.write_mp4(program, feed, &output, control, sink)?;
        Ok(settings(&input, &output))
    }
}

/// Returns the filters that give a picture square pixels, even sides and at most [`PIXELS_MAX`].
fn reduction(canvas: FrameFormat) -> String {
    let sides = [f64::from(canvas.width) * canvas.pixel_aspect, canvas.height.into()];
    let factor = (PIXELS_MAX / sides[0] / sides[1]).sqrt().min(1.0);
    let [width, height] = sides.map(|it| 2.0 * (it * factor / 2.0 - 0.01).ceil().max(1.0));
    format!("scale={width}:{height}:out_range=tv:flags=bilinear,setsar=1")
}
