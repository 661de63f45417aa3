//! Finds durations and key frames where a file does not state them. It reads packets, and decodes
//! nothing.

use std::time::Duration;

use super::{Recording, probe::Line};
use crate::{Control, error::Result, sandbox::append};

/// A stream up to this size is read in full when it is opened.
const SCANNED_BYTES_MAX: u64 = 32 << 20;
/// A stream that claims to be denser than this has a wrong duration.
const BYTES_PER_SECOND_MAX: u64 = 8 << 20;
/// Steps of a stream's clock, in seconds, that ffmpeg believes. It closes any other gap.
const STEADY_STEPS: std::ops::Range<f64> = -0.1..10.0;
/// How far before a time a key frame is looked for, in seconds.
const KEY_FRAME_DISTANCES: [f64; 2] = [5.0, 60.0];
/// A seek in a stream can land a little late.
const SEEK_MARGIN_SECONDS: f64 = 1.0;
const PENDING_BYTES_MAX: usize = 1 << 20;

impl Recording {
    /// Measures the duration if the headers give none, or one that is doubtful.
    pub(super) fn settle_duration(&mut self, control: &Control) -> Result<()> {
        let (claimed, size) = (self.probe.duration, self.source.size());
        let is_doubtful = size <= SCANNED_BYTES_MAX
            || claimed > self.tool.duration_max
            || size / BYTES_PER_SECOND_MAX > claimed.as_secs();
        if self.probe.is_photo() {
            self.probe.duration = Duration::ZERO;
        } else if claimed.is_zero() || self.probe.is_stream() && is_doubtful {
            self.follow_clock(control)?;
        }
        Ok(())
    }

    /// Reads the whole file to find out how long it is, and whether its clock jumps.
    pub(super) fn follow_clock(&mut self, control: &Control) -> Result<()> {
        let (mut seconds, mut is_steady, mut expected) = (0.0, true, None::<f64>);
        self.packets("", control, |packet| {
            let length = self.seconds_of(packet);
            let time = packet.seconds("dts_time").or(expected);
            let step = time.zip(expected).map_or(0.0, |(time, expected)| time - expected);
            match self.probe.is_stream() && !STEADY_STEPS.contains(&step) {
                true => is_steady = false,
                false => seconds += step,
            }
            seconds += length;
            expected = time.map(|it| it + length);
        })?;
        self.probe.has_steady_clock = Some(is_steady);
        let measured = Duration::try_from_secs_f64(seconds).unwrap_or_default();
        // The sound can last longer than the picture.
        self.probe.duration = if is_steady { measured.max(self.probe.duration) } else { measured };
        Ok(())
    }

    /// Returns the time to which ffmpeg must seek so that it can decode the frame at `time`.
    pub(super) fn entry_before(&self, time: Duration, control: &Control) -> Result<Duration> {
        if self.probe.audio.as_ref().is_some_and(|it| !it.has_times) {
            return Ok(Duration::ZERO);
        }
        if self.probe.has_index() || time.is_zero() {
            return Ok(time);
        }
        if !self.probe.is_stream() || self.probe.has_steady_clock == Some(false) {
            return Ok(Duration::ZERO);
        }
        let (start, seconds) = (self.probe.start_seconds, time.as_secs_f64());
        for distance in KEY_FRAME_DISTANCES.into_iter().filter(|it| *it < seconds) {
            let span = start + seconds - distance..start + seconds;
            let (mut key, mut expected) = (None, None);
            let options = format!("-read_intervals {:.3}%{:.3}", span.start, span.end);
            self.packets(&options, control, |packet| {
                // In MPEG-PS, not every frame has a time.
                let time = packet.seconds("pts_time").or(packet.seconds("dts_time")).or(expected);
                expected = time.map(|it| it + self.seconds_of(packet));
                key = time
                    .filter(|it| span.contains(it) && packet.text("flags").starts_with('K'))
                    .or(key);
            })?;
            if let Some(key) = key {
                return Ok(Duration::from_secs((key - start - SEEK_MARGIN_SECONDS) as u64));
            }
        }
        Ok(Duration::ZERO)
    }

    /// Returns how long a packet lasts. Some formats give each frame only one tick.
    fn seconds_of(&self, packet: Line) -> f64 {
        let shortest =
            self.probe.video.as_ref().map_or(0.0, |it| f64::from(it.output_rate).recip());
        packet.seconds("duration_time").unwrap_or(0.0).max(shortest)
    }

    /// Visits the packets of the picture, or else of the sound.
    fn packets(&self, options: &str, control: &Control, mut visit: impl FnMut(Line)) -> Result<()> {
        let (video, audio) = (self.probe.video.as_ref(), self.probe.audio.as_ref());
        let track = video.map(|it| it.index).or(audio.map(|it| it.index)).unwrap_or(0);
        let options = format!(
            "{options} -select_streams {track} -of compact -show_entries packet=pts_time,dts_time,duration_time,flags"
        );
        let (program, mut pending) = (self.program(&self.tool.ffprobe, &options), Vec::new());
        self.tool.sandbox.stream(program, control, &mut |bytes| {
            append(&mut pending, bytes, PENDING_BYTES_MAX)?;
            let end = memchr::memrchr(b'\n', &pending).unwrap_or(0);
            let text = String::from_utf8_lossy(&pending[..end]);
            text.lines().filter(|it| it.starts_with("packet|")).for_each(|it| visit(Line(it)));
            pending.drain(..end);
            Ok(())
        })?;
        Ok(())
    }
}
