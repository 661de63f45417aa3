//! Makes fragmented MP4 with H.264 and AAC, which every browser plays.

use std::{io, ops::Range, time::Duration};

use super::{
    Recording, nothing_decoded,
    pieces::{Piece, Splitter},
    probe::Video,
    settings,
};
use crate::{
    Control,
    error::{DecodeError, Reason, Result},
};

/// The length of a transcoded fragment.
pub const PIECE_DURATION: Duration = Duration::from_secs(2);

/// `frag_discont` keeps the time of the first fragment. Where key frames are rare, the limits bound
/// the memory, and keep a `moof` below the 32 KiB that ffmpeg can write to a pipe.
pub(super) const CONTAINER: &str = "-map_metadata -1 -map_chapters -1 -avoid_negative_ts disabled \
    -movflags frag_keyframe+empty_moov+default_base_moof+frag_discont+negative_cts_offsets \
    -min_frag_duration 900000 -frag_duration 15000000 -frag_size 16M -f mp4";
/// Square pixels, and at most 1280 by 720 of them, lying or upright.
const SCALING: &str = "scale=w='2*ceil(iw*sar*min(1,960/sqrt(iw*sar*ih))/2-0.01)':h='2*ceil(ow/dar/2-0.01)':flags=bilinear,setsar=1";
/// The best preset at which one core transcodes 1080p H.265 about as fast as it plays.
const ENCODER: &str =
    "-c:v libx264 -preset superfast -crf 25 -pix_fmt yuv420p -bf 0 -sc_threshold 0 -a53cc 0";
pub(super) const SAMPLES_PER_SECOND: u32 = 48_000;
/// The encoder puts this many samples before the sound. Leaving out as many keeps it in step.
pub(super) const AAC_DELAY_SAMPLES: u32 = 1024;

/// Takes output. While it blocks, the decoder waits. An error ends the run.
pub type Sink<'a, T> = &'a mut dyn FnMut(T) -> io::Result<()>;

/// How a viewing copy is made. The sound always becomes AAC.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Method {
    /// Keeps the frames as they are.
    Repackage,
    /// Encodes the frames again, at a constant rate and at most in 720p.
    Transcode,
}

impl Recording {
    /// Returns the cheapest method whose copy plays.
    pub fn method(&self) -> Method {
        let probe = &self.probe;
        let has_sure_times = !probe.is_reconstructed && probe.has_steady_clock != Some(false);
        match has_sure_times && probe.video.as_ref().is_some_and(|it| it.can_be_kept) {
            true => Method::Repackage,
            false => Method::Transcode,
        }
    }

    /// Makes a copy of the whole recording, and returns the settings. Transcoding can take an hour,
    /// so it always has a low priority.
    pub fn copy(&self, method: Method, control: &Control, sink: Sink<Piece>) -> Result<String> {
        match (method, &self.probe.video) {
            (Method::Repackage, Some(video)) => {
                // For AVI, ffmpeg would show each frame at the time of the next one. Only frames
                // that are not reordered are kept from it.
                let times = if self.probe.format == "avi" { " -bsf:v setts=pts=DTS" } else { "" };
                let output = format!(
                    "-map 0:{} -c:v copy -tag:v avc1{times} {}",
                    video.index,
                    self.sound_options(0.0)
                );
                self.deliver("-fflags +genpts", &output, control, sink)
            }
            _ => self.encode(Duration::ZERO, "", &control.yielding(), sink),
        }
    }

    /// Transcodes from the fragment that has the time `from` to the end, and returns the settings.
    /// Fragments have the times of the original, and those of different runs fit together.
    pub fn transcode(
        &self,
        from: Duration,
        control: &Control,
        sink: Sink<Piece>,
    ) -> Result<String> {
        self.check_span(&(from..Duration::MAX))?;
        let seconds = from.as_secs() - from.as_secs() % PIECE_DURATION.as_secs();
        self.encode(
            Duration::from_secs(seconds),
            &format!("-output_ts_offset {seconds}"),
            control,
            sink,
        )
    }

    /// Transcodes exactly a span, with times from 0, and returns the settings.
    pub fn clip(
        &self,
        span: Range<Duration>,
        control: &Control,
        sink: Sink<Piece>,
    ) -> Result<String> {
        let mut recording = self.clone();
        // After a jump of the clock, a seek would disclose another part.
        if self.probe.is_stream() && self.probe.has_steady_clock.is_none() {
            recording.follow_clock(control)?;
        }
        recording.check_span(&span)?;
        let length = (span.end - span.start).min(self.tool.duration_max).as_secs_f64();
        recording.encode(span.start, &format!("-t {length:.3}"), control, sink)
    }

    fn check_span(&self, span: &Range<Duration>) -> Result<()> {
        let seconds = self.probe.duration.as_secs_f64();
        match span.start < span.end.min(self.probe.duration) {
            true => Ok(()),
            false => Err(Reason::OutOfRange.because(format!(
                "the span has no part of the recording, which lasts {seconds:.1} s"
            ))),
        }
    }

    fn encode(
        &self,
        from: Duration,
        options: &str,
        control: &Control,
        sink: Sink<Piece>,
    ) -> Result<String> {
        let entry = self.entry_before(from, control)?;
        let lead = from.saturating_sub(entry).as_secs_f64();
        let picture = match &self.probe.video {
            Some(video) => self.picture_options(video, lead),
            None => format!("-frag_duration {}", PIECE_DURATION.as_micros()),
        };
        let output = format!("{picture} {} {options}", self.sound_options(lead));
        self.deliver(&seek(entry), &output, control, sink)
    }

    /// The output begins `lead` seconds after the time of the seek.
    fn picture_options(&self, video: &Video, lead: f64) -> String {
        let Video { index, output_rate, .. } = video;
        let time = self.frame_time(video);
        let key_distance = u64::from(*output_rate) * PIECE_DURATION.as_secs();
        format!(
            "-map 0:{index} -vf settb=AVTB,setpts={time}-{lead:.3}/TB,\
             fps={output_rate}:start_time=0:eof_action=pass,{SCALING} {ENCODER} -g {key_distance}"
        )
    }

    /// Returns the expression for the time of a frame.
    pub(super) fn frame_time(&self, video: &Video) -> String {
        // A rebuilt index has the frames in the order of decoding. The decoder sorts them.
        match self.probe.is_reconstructed {
            true => format!("STARTPTS+N/{:.6}/TB", video.average_rate),
            false => "PTS".into(),
        }
    }

    fn sound_options(&self, lead: f64) -> String {
        let Some(audio) = &self.probe.audio else { return String::new() };
        let (index, channels) = (audio.index, audio.channels.min(2));
        let resampling = self.resampling(audio, lead, SAMPLES_PER_SECOND);
        format!(
            "-map 0:{index} -af {resampling},\
             atrim=start_sample={AAC_DELAY_SAMPLES} -ac {channels} -c:a aac -aac_coder fast"
        )
    }

    fn deliver(
        &self,
        input: &str,
        output: &str,
        control: &Control,
        sink: Sink<Piece>,
    ) -> Result<String> {
        let (mut splitter, mut has_fragment) = (Splitter::default(), false);
        self.run(input, &format!("{CONTAINER} {output}"), control, &mut |bytes| {
            for piece in splitter.push(bytes)? {
                if let Piece::Fragment { start, .. } = piece {
                    self.tool.check_duration(start)?;
                    has_fragment = true;
                }
                sink(piece).map_err(DecodeError::output)?;
            }
            Ok(())
        })?;
        if has_fragment { Ok(settings(input, output)) } else { Err(nothing_decoded()) }
    }
}

/// Returns the options that start at the key frame before a time. Earlier frames have negative times.
pub(super) fn seek(time: Duration) -> String {
    match time.is_zero() {
        true => String::new(),
        false => format!("-noaccurate_seek -ss {:.3}", time.as_secs_f64()),
    }
}
