//! Asks ffprobe what a file holds.

use std::{str::FromStr, time::Duration};

use super::{Recording, SIDE_PIXELS_MAX};
use crate::{
    Control,
    error::{DecodeError, Reason, Result},
    sandbox::{append, check_exit},
};

const QUESTION: &str = "-of compact -read_intervals %+#60 -show_entries \
    format=format_name,start_time,duration:packet=stream_index,pts_time,flags:\
    stream=index,codec_type,codec_name,profile,width,height,pix_fmt,has_b_frames,\
    avg_frame_rate,r_frame_rate,channels,sample_rate:stream_disposition=attached_pic";
const ANSWER_BYTES_MAX: usize = 1 << 20;
const NAME_BYTES_MAX: usize = 32;
const PACKET_SECONDS_MAX: f64 = 5.0;
const FRAMES_PER_SECOND_MAX: f64 = 60.0;
/// No time in a file is believed beyond this, so that sums of times cannot overflow.
const SECONDS_MAX: f64 = 1e10;

/// What a file holds.
#[derive(Clone, Debug, Default)]
pub struct Probe {
    /// The name that ffmpeg has for the container, such as `mov` or `dhav`.
    pub format: String,
    /// Zero for a photo.
    pub duration: Duration,
    /// The first track with pictures.
    pub video: Option<Video>,
    /// The first track with sound that can be decoded.
    pub audio: Option<Audio>,
    /// The number of tracks of all kinds.
    pub tracks: usize,
    /// Whether the index was rebuilt, so that all times are estimates.
    pub is_reconstructed: bool,
    /// The file's own clock at its start.
    pub(super) start_seconds: f64,
    /// Whether that clock runs without a jump, if the whole file was read to see it.
    pub(super) has_steady_clock: Option<bool>,
}

/// A track with pictures.
#[derive(Clone, Debug)]
pub struct Video {
    /// The name that ffmpeg has for the codec.
    pub codec: String,
    /// In pixels, before any rotation.
    pub width: u32,
    /// In pixels, before any rotation.
    pub height: u32,
    pub(super) index: u32,
    pub(super) average_rate: f64,
    /// A whole number of frames per second that has room for the frames of the original.
    pub(super) output_rate: u32,
    /// Whether browsers can play its frames, and their times survive a change of container.
    pub(super) can_be_kept: bool,
}

/// A track with sound.
#[derive(Clone, Debug)]
pub struct Audio {
    /// The name that ffmpeg has for the codec.
    pub codec: String,
    pub(super) index: u32,
    pub(super) channels: u32,
    pub(super) rate: u32,
    /// If not, its samples are counted from the start.
    pub(super) has_times: bool,
}

impl Probe {
    /// Whether the format has no index, and a clock that can jump.
    pub(super) fn is_stream(&self) -> bool {
        matches!(&*self.format, "mpeg" | "mpegts" | "dhav")
    }

    /// Whether a seek finds the key frame before a time.
    pub(super) fn has_index(&self) -> bool {
        matches!(&*self.format, "mov" | "matroska" | "avi" | "asf" | "flv" | "mxf" | "wav")
    }

    /// Whether it is one still picture.
    pub fn is_photo(&self) -> bool {
        self.format.ends_with("_pipe")
    }
}

/// A line of ffprobe, such as `stream|index=0|width=640`.
#[derive(Clone, Copy)]
pub(super) struct Line<'a>(pub(super) &'a str);

impl<'a> Line<'a> {
    pub(super) fn text(self, key: &str) -> &'a str {
        self.0.split('|').find_map(|it| it.strip_prefix(key)?.strip_prefix('=')).unwrap_or_default()
    }

    pub(super) fn seconds(self, key: &str) -> Option<f64> {
        self.number(key).filter(|it: &f64| it.abs() < SECONDS_MAX)
    }

    fn number<T: FromStr>(self, key: &str) -> Option<T> {
        self.text(key).parse().ok()
    }

    fn name(self, key: &str) -> String {
        let letters = self.text(key).chars().take(NAME_BYTES_MAX);
        letters.take_while(|it| it.is_ascii_alphanumeric() || *it == '_').collect()
    }

    fn rate(self, key: &str) -> Option<f64> {
        let (frames, seconds) = self.text(key).split_once('/')?;
        Some(frames.parse::<f64>().ok()? / seconds.parse::<f64>().ok()?)
            .filter(|it| (1e-3..1e3).contains(it))
    }
}

impl Recording {
    pub(super) fn read_headers(&self, control: &Control) -> Result<Probe> {
        let (program, mut answer) = (self.program(&self.tool.ffprobe, QUESTION), Vec::new());
        let (status, finished) = self
            .tool
            .sandbox
            .execute(&program, control, &mut |it| append(&mut answer, it, ANSWER_BYTES_MAX))?;
        let probe = check_exit(status, &finished.stderr)
            .and_then(|()| parse(&String::from_utf8_lossy(&answer)));
        probe.map_err(|error| explain(error, &finished.stderr))
    }
}

/// Finds a more exact reason in the messages of ffprobe.
fn explain(error: DecodeError, messages: &str) -> DecodeError {
    let says = |text| messages.contains(text);
    let mut refused_sides =
        messages.split("Picture size ").skip(1).flat_map(|it| it.split(['x', ' ']).take(2));
    if error.reason != Reason::Damaged {
        error
    } else if refused_sides.any(|it| it.parse().is_ok_and(|side: u32| side > SIDE_PIXELS_MAX)) {
        too_large()
    } else if says("moov atom not found") || says("[mov,") && says("error reading header") {
        Reason::NoIndex.because("the MP4 has no index; the recording was probably cut off")
    } else if says("not on whitelist") || says("Invalid data found") && !says(" @ ") {
        unrecognized()
    } else {
        error
    }
}

fn too_large() -> DecodeError {
    Reason::TooLarge
        .because(format!("the picture is wider or higher than {SIDE_PIXELS_MAX} pixels"))
}

fn unrecognized() -> DecodeError {
    Reason::Unrecognized.because("the file has no picture or sound in a known format")
}

fn section<'a>(answer: &'a str, name: &'a str) -> impl Iterator<Item = Line<'a>> {
    answer.lines().filter(move |it| it.split('|').any(|field| field == name)).map(Line)
}

fn packets(answer: &str, track: u32) -> impl Iterator<Item = Line<'_>> {
    section(answer, "packet").filter(move |it| it.number("stream_index") == Some(track))
}

fn parse(answer: &str) -> Result<Probe> {
    let format = section(answer, "format").next().ok_or_else(unrecognized)?;
    let tracks = |kind| section(answer, "stream").filter(move |it| it.text("codec_type") == kind);
    let mut probe = Probe {
        format: format.name("format_name"),
        duration: Duration::from_secs_f64(format.seconds("duration").unwrap_or(0.0).max(0.0)),
        start_seconds: format.seconds("start_time").unwrap_or(0.0),
        tracks: section(answer, "stream").count(),
        ..Probe::default()
    };
    probe.audio = tracks("audio").find_map(|it| audio(it, answer, &probe));
    let track = tracks("video").find(|it| it.text("disposition:attached_pic") != "1");
    probe.video = track.map(|it| video(it, answer, &probe)).transpose()?;
    if probe.video.is_none() && probe.audio.is_none() { Err(unrecognized()) } else { Ok(probe) }
}

fn codec(track: Line) -> Option<String> {
    Some(track.name("codec_name")).filter(|it| !matches!(&**it, "" | "unknown"))
}

fn audio(track: Line, answer: &str, file: &Probe) -> Option<Audio> {
    let channels = track.number("channels").filter(|it| *it > 0)?;
    let index = track.number("index")?;
    // AVI has no times. ffmpeg computes them from a header that is often wrong for ADPCM.
    let second = packets(answer, index).nth(1).and_then(|it| it.seconds("pts_time"));
    let has_times = file.format != "avi" || second.is_none_or(|it| it < PACKET_SECONDS_MAX);
    let rate = track.number("sample_rate").unwrap_or(0);
    Some(Audio { codec: codec(track)?, index, channels, rate, has_times })
}

fn video(track: Line, answer: &str, file: &Probe) -> Result<Video> {
    let [index, width, height] =
        ["index", "width", "height"].map(|it| track.number(it).unwrap_or(0_u32));
    let codec = codec(track)
        .ok_or_else(|| Reason::Unrecognized.because("the picture has an unknown codec"))?;
    if width.max(height) > SIDE_PIXELS_MAX {
        return Err(too_large());
    }
    if width.min(height) == 0 {
        return Err(super::nothing_decoded());
    }
    let base_rate = track.rate("r_frame_rate").filter(|it| *it <= FRAMES_PER_SECOND_MAX);
    let average_rate = track.rate("avg_frame_rate").or(base_rate).unwrap_or(25.0);
    let highest_rate = average_rate.max(base_rate.unwrap_or(0.0));

    let is_playable = codec == "h264"
        && matches!(track.text("pix_fmt"), "yuv420p" | "yuvj420p")
        && matches!(track.text("profile"), "Constrained Baseline" | "Baseline" | "Main" | "High");
    // Other containers do not say when each reordered frame is shown.
    let has_times = track.text("has_b_frames") == "0"
        || matches!(&*file.format, "mov" | "matroska" | "mpegts" | "flv");
    let first = packets(answer, index).next();
    let starts_with_key = first.is_some_and(|it| {
        let delay = it.seconds("pts_time").map_or(0.0, |time| time - file.start_seconds);
        it.text("flags").starts_with("K_") && (0.0..0.25).contains(&delay)
    });
    Ok(Video {
        codec,
        width,
        height,
        index,
        average_rate,
        output_rate: (highest_rate - 0.01).ceil().clamp(1.0, FRAMES_PER_SECOND_MAX) as u32,
        can_be_kept: is_playable
            && has_times
            && starts_with_key
            && (file.has_index() || file.is_stream()),
    })
}
