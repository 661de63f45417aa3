//! Decodes to raw pixels and samples, in the size and at the rate of the original (ADR 59).
//!
//! Nothing here interpolates. What a mask is to hide therefore stays in its place.

use std::{ops::Range, time::Duration};

use super::{Ffmpeg, Recording, copies::seek, nothing_decoded, probe::Video};
use crate::{
    Control, FrameFormat, FrameReader, Method, Running, SOURCE_BLOCK_BYTES, SoundFormat,
    error::{Reason, Result},
    matroska::side,
    orientation,
    running::invalid_output,
    source::Reader,
};

const NEAREST: &str = "flags=neighbor+accurate_rnd+full_chroma_int+full_chroma_inp";
/// The frames just before a key frame can be stored after it, and are lost in a seek to it.
const SEEK_MARGIN: Duration = Duration::from_secs(1);
/// Frames that have the same time are moved this far apart.
const FRAME_STEP_MIN: Duration = Duration::from_micros(100);
const SAMPLE_RATES: [u32; 2] = [1000, 384_000];
const PAM_HEADER_BYTES_MAX: usize = 256;

/// An upright frame.
pub struct Frame {
    /// When it appears, but not before the start of the span.
    pub time: Duration,
    /// When a player can show it, be it from the original or from the viewing copy.
    pub shown: Range<Duration>,
    /// As [`FrameFormat`] describes them.
    pub pixels: Vec<u8>,
}

/// The frames that are shown during a span.
pub struct Frames {
    tool: Ffmpeg,
    reader: FrameReader,
    span: Range<Duration>,
    duration: Duration,
    interval: Duration,
    /// The constant rate of a transcoded viewing copy.
    viewing_rate: Option<f64>,
    /// A frame ends only when the next one is known.
    ahead: Option<(Duration, Vec<u8>)>,
}

impl Frames {
    /// Returns what all frames have in common.
    pub fn format(&self) -> FrameFormat {
        let mut format = self.reader.format();
        format.interval = self.interval;
        format
    }

    /// Returns the next frame.
    pub fn read(&mut self) -> Result<Option<Frame>> {
        while let Some((time, pixels)) = self.ahead.take().filter(|it| it.0 < self.span.end) {
            self.tool.check_duration(time)?;
            let later = |micros| Duration::from_micros(micros).max(time + FRAME_STEP_MIN);
            self.ahead = self.reader.read()?.map(|(micros, pixels)| (later(micros), pixels));
            let last_end = self.duration.max(time + self.interval);
            let end = self.ahead.as_ref().map_or(last_end, |it| it.0);
            if end >= self.span.start + FRAME_STEP_MIN {
                let shown = time.min(self.viewed_at(time))..end.max(self.viewed_at(end));
                return Ok(Some(Frame { time: time.max(self.span.start), shown, pixels }));
            }
        }
        Ok(None)
    }

    fn viewed_at(&self, time: Duration) -> Duration {
        let nearest = |rate: f64| ((time.as_secs_f64() * rate).round() / rate * 1e6).round();
        self.viewing_rate.map_or(time, |rate| Duration::from_micros(nearest(rate) as u64))
    }
}

/// An upright photo.
pub struct Photo {
    /// In pixels.
    pub width: usize,
    /// In pixels.
    pub height: usize,
    /// Red, green, blue and opacity of each pixel.
    pub rgba: Vec<u8>,
}

impl Recording {
    /// Starts to decode the frames of a span.
    pub fn frames(&self, span: Range<Duration>, control: &Control) -> Result<Frames> {
        let (video, mut recording) = (self.video()?, self.clone());
        let early = Duration::from_secs(span.start.saturating_sub(SEEK_MARGIN).as_secs());
        // After a jump of the clock, a seek would disclose another part.
        if self.probe.is_stream() && self.probe.has_steady_clock.is_none() && !early.is_zero() {
            recording.follow_clock(control)?;
        }
        let begin = |entry| -> Result<_> {
            let (input, output) = self.frame_options(video, entry);
            let mut reader = FrameReader::new(self.start(input, output, control)?);
            let (micros, pixels) = reader.read()?.ok_or_else(nothing_decoded)?;
            Ok((Duration::from_micros(micros), pixels, reader))
        };
        // With a wrong index, a seek finds nothing, or lands too late.
        let entry = Some(recording.entry_before(early, control)?).filter(|it| !it.is_zero());
        let sought = entry.and_then(|it| begin(it).ok()).filter(|it| it.0 <= span.start);
        let (first, pixels, reader) = sought.map_or_else(|| begin(Duration::ZERO), Ok)?;
        Ok(Frames {
            tool: self.tool.clone(),
            duration: recording.probe.duration,
            interval: Duration::from_secs_f64(video.average_rate.recip()),
            viewing_rate: (self.method() == Method::Transcode).then_some(video.output_rate.into()),
            // Players show the first frame from the start on.
            ahead: (first < span.end).then(|| (first.min(span.start), pixels)),
            reader,
            span,
        })
    }

    fn frame_options(&self, video: &Video, entry: Duration) -> (String, String) {
        // A seek shifts all times, rounded to the file's ticks, which can be whole frames. The offset
        // prevents that. Streams have fine ticks, and would take it for a jump of their clock.
        let (offset, shift) =
            if self.probe.is_stream() { (0, entry.as_secs()) } else { (entry.as_secs(), 0) };
        // As in a viewing copy, the time of a stream counts from the earlier of picture and sound.
        let audio = self.probe.audio.as_ref().filter(|_| self.probe.is_stream());
        let keeper = audio.map(|it| format!("-map 0:{} -c copy -f null -", it.index));
        // ffmpeg writes Matroska in milliseconds. Slowed down a thousand times, they are microseconds.
        let output = format!(
            "{} -map 0:{} -map_metadata -1 -map_chapters -1 \
             -vf settb=AVTB,setpts='1000*max(0,{}+{shift}/TB)',scale=out_range=tv:{NEAREST},format=yuv420p \
             {} -enc_time_base 1/1000 -c:v rawvideo -write_crc32 0 -f matroska",
            keeper.unwrap_or_default(),
            video.index,
            self.frame_time(video),
            self.tool.keep_frame_times(),
        );
        (format!("{} -itsoffset {offset}", seek(entry)), output)
    }

    /// Returns the format in which the sound needs no resampling.
    pub fn sound_format(&self) -> Option<SoundFormat> {
        let (audio, [lowest, highest]) = (self.probe.audio.as_ref()?, SAMPLE_RATES);
        Some(SoundFormat {
            rate: audio.rate.clamp(lowest, highest),
            channels: audio.channels.min(2),
        })
    }

    /// Starts to decode the sound. As in [`Self::sound`], the number of a sample tells its time. That
    /// would not be exact after a seek.
    pub fn samples(&self, format: SoundFormat, control: &Control) -> Result<Running> {
        let audio = self.probe.audio.as_ref();
        let audio = audio.ok_or_else(|| Reason::NoSound.because("the file has no sound"))?;
        let output = format!(
            "{} -map 0:{} -af {} -ac {} -t {} -flush_packets 0 -f s16le",
            self.clock_keeper(),
            audio.index,
            self.resampling(audio, 0.0, format.rate),
            format.channels,
            // Just so much that an encoder reports the excess.
            self.tool.duration_max.as_secs().saturating_add(10),
        );
        self.start(String::new(), output, control)
    }

    /// Decodes a photo, and turns it as a browser does.
    pub fn photo(&self, control: &Control) -> Result<Photo> {
        let turn = match orientation(&Reader::new(&*self.source).read(0, SOURCE_BLOCK_BYTES)?) {
            Some(2) => "hflip",
            Some(3) => "hflip,vflip",
            Some(4) => "vflip",
            Some(5) => "transpose=cclock_flip",
            Some(6) => "transpose=clock",
            Some(7) => "transpose=clock_flip",
            Some(8) => "transpose=cclock",
            _ => "null",
        };
        let output = format!(
            "-map 0:{} -vf scale={NEAREST},format=rgba,{turn} -frames:v 1 -c:v pam -f image2pipe",
            self.video()?.index
        );
        let mut file = self.start("-noautorotate".into(), output, control)?;
        let mut header = String::new();
        while !header.ends_with("ENDHDR\n") && header.len() < PAM_HEADER_BYTES_MAX {
            header.push(file.read_exact(1)?[0].into());
        }
        let field = |name| {
            let value = header.lines().find_map(|it| it.strip_prefix(name)?.parse().ok());
            side(value.ok_or_else(invalid_output)?)
        };
        let (width, height) = (field("WIDTH ")?, field("HEIGHT ")?);
        Ok(Photo { width, height, rgba: file.read_exact(4 * width * height)? })
    }

    fn start(&self, input: String, output: String, control: &Control) -> Result<Running> {
        let (recording, control) = (self.clone(), control.clone());
        Running::start(move |stdout| recording.run(&input, &output, &control, stdout))
    }
}
