//! Asks ffprobe what a file holds.

use std::{collections::BTreeMap, str::FromStr, time::Duration};

use super::{Recording, SIDE_PIXELS_MAX, build::Build};
use crate::{
    Control, Heif,
    error::{DecodeError, Reason, Result},
    sandbox::{append, check_exit},
};

const QUESTION: &str = "-of compact -read_intervals %+#60 -show_entries \
    format=format_name,start_time,duration:packet=stream_index,pts_time,flags:\
    stream=index,codec_type,codec_name,profile,width,height,pix_fmt,has_b_frames,\
    avg_frame_rate,r_frame_rate,field_order,color_transfer,channels,sample_rate,sample_fmt:\
    stream_disposition=default,attached_pic";
/// Reads until the formats of all tracks are known, and keeps no packet.
const WHOLE_STREAM: &str = "-probesize 1T -analyzeduration 1T -fflags nobuffer";
/// How far ffmpeg looks for tracks before it starts. It keeps all that in memory.
const REACHES: [&str; 3] = [
    "-probesize 32M -analyzeduration 1T",
    "-probesize 256M -analyzeduration 1T",
    "-probesize 1G -analyzeduration 1T",
];
const SOUND_TRACKS_MAX: usize = 8;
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
    /// The track with pictures that the file marks as its default, or else the first one.
    pub video: Option<Video>,
    /// All tracks with sound that can be decoded.
    pub sounds: Vec<Audio>,
    /// The number of tracks of all kinds.
    pub tracks: usize,
    /// Whether the index was rebuilt, so that all times are estimates.
    pub is_reconstructed: bool,
    /// The file's own clock at its start.
    pub(super) start_seconds: f64,
    pub(super) stated_duration: Option<Duration>,
    pub(super) picture_tracks: Vec<u32>,
    pub(super) has_picture_gap: bool,
    /// The options with which ffmpeg finds all tracks.
    pub(super) reach: &'static str,
    pub(super) heif: Option<Heif>,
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
    pub(super) whole_rate: u32,
    /// Whether browsers can play its frames, and their times survive a change of container.
    pub(super) can_be_kept: bool,
    pub(super) is_interlaced: bool,
    /// The name that ffmpeg has for its transfer function, if it is HDR.
    pub(super) hdr_transfer: Option<&'static str>,
}

impl Video {
    /// Returns how long a frame lasts on average.
    pub fn interval(&self) -> Duration {
        Duration::from_secs_f64(self.average_rate.recip())
    }

    pub(super) fn needs_conversion(&self) -> bool {
        self.is_interlaced || self.hdr_transfer.is_some()
    }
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
        self.is_mpeg_stream() || self.format == "dhav"
    }

    pub(super) fn is_mpeg_stream(&self) -> bool {
        matches!(&*self.format, "mpeg" | "mpegts")
    }

    /// Whether it is sound whose stamps and duration ffmpeg derives from its first packets.
    pub(super) fn is_bare_sound(&self) -> bool {
        matches!(&*self.format, "mp3" | "aac" | "ac3" | "amr" | "ogg")
            && self.picture_tracks.is_empty()
    }

    /// Whether a seek finds the key frame before a time.
    pub(super) fn has_index(&self) -> bool {
        matches!(&*self.format, "mov" | "matroska" | "avi" | "asf" | "flv" | "mxf" | "wav")
    }

    /// Whether it is one still picture.
    pub fn is_photo(&self) -> bool {
        self.format.ends_with("_pipe") || self.heif.is_some()
    }
}

/// A line of ffprobe, such as `stream|index=0|width=640`.
#[derive(Clone, Copy)]
pub(super) struct Line<'a>(pub(super) &'a str);

impl<'a> Line<'a> {
    pub(super) fn text(self, key: &str) -> &'a str {
        let value = self.0.split('|').find_map(|it| it.strip_prefix(key)?.strip_prefix('='));
        // Version 4 puts no bar between the last value and a nested section.
        value.unwrap_or_default().trim_end_matches("side_data")
    }

    pub(super) fn seconds(self, key: &str) -> Option<f64> {
        self.number(key).filter(|it: &f64| it.abs() < SECONDS_MAX)
    }

    pub(super) fn number<T: FromStr>(self, key: &str) -> Option<T> {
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

/// What ffprobe has said.
struct Answer {
    text: String,
    messages: String,
}

impl Answer {
    fn probe(&self, build: &Build) -> Result<Probe> {
        parse(&self.text).or_else(|error| {
            // Without the decoder, ffprobe may not find the size of a picture or the format of a sound.
            self.codecs().iter().try_for_each(|[_, codec]| build.check_decoder(codec))?;
            Err(explain(error, &self.messages))
        })
    }

    /// Returns the numbers and codecs of the tracks with picture or sound.
    fn codecs(&self) -> Vec<[&str; 2]> {
        let all = tracks(&self.text, "video").chain(tracks(&self.text, "audio"));
        all.map(|it| [it.text("index"), it.text("codec_name")]).collect()
    }

    /// A stream tells the format of a track only where that begins. Only MPEG-TS lists its tracks.
    fn can_lack_track(&self) -> bool {
        let format = section(&self.text, "format").next().map(|it| it.text("format_name"));
        [("video", "width"), ("audio", "channels")].into_iter().any(|(kind, field)| {
            let least = tracks(&self.text, kind).map(|it| it.number(field).unwrap_or(0_u32)).min();
            match format {
                Some("mpegts") => least == Some(0),
                Some("mpeg" | "dhav" | "flv") => least <= Some(0),
                _ => false,
            }
        })
    }
}

impl Recording {
    pub(super) fn find_tracks(&self, control: &Control) -> Result<Probe> {
        let (build, mut start) = (&self.tool.build, self.ask("", control)?);
        if !start.can_lack_track() {
            return start.probe(build);
        }
        let whole = self.ask(WHOLE_STREAM, control)?;
        let (mut reach, mut further) = ("", REACHES.into_iter());
        while start.codecs() != whole.codecs() {
            reach = further.next().ok_or_else(|| {
                Reason::Unmappable
                    .because("a track begins only after the first gigabyte of the file")
            })?;
            start = self.ask(reach, control)?;
        }
        // Only the answer about the start has the first packets.
        let (whole, video) = (whole.probe(build)?, start.probe(build).ok().and_then(|it| it.video));
        let late = whole.video.clone().map(|it| Video { can_be_kept: false, ..it });
        Ok(Probe { reach, video: video.or(late), ..whole })
    }

    fn ask(&self, options: &str, control: &Control) -> Result<Answer> {
        let program = self.program(&self.tool.ffprobe, &format!("{options} {QUESTION}"));
        let mut text = Vec::new();
        let mut keep = |it: &[u8]| append(&mut text, it, ANSWER_BYTES_MAX);
        let (status, finished) = self.tool.sandbox.execute(&program, control, &mut keep)?;
        check_exit(status, &finished.stderr).map_err(|error| explain(error, &finished.stderr))?;
        Ok(Answer { text: String::from_utf8_lossy(&text).into(), messages: finished.stderr })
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

pub(crate) fn too_large() -> DecodeError {
    Reason::TooLarge
        .because(format!("the picture is wider or higher than {SIDE_PIXELS_MAX} pixels"))
}

fn unrecognized() -> DecodeError {
    Reason::Unrecognized.because("the file has no picture or sound in a known format")
}

fn section<'a>(answer: &'a str, name: &'a str) -> impl Iterator<Item = Line<'a>> {
    answer.lines().filter(move |it| it.split('|').any(|field| field == name)).map(Line)
}

/// ffprobe lists the tracks of MPEG-TS twice: first with their program, and without a disposition.
fn tracks<'a>(answer: &'a str, kind: &'a str) -> impl Iterator<Item = Line<'a>> {
    let all = section(answer, "stream").filter(move |it| it.text("codec_type") == kind);
    let numbered = BTreeMap::from_iter(all.map(|it| (it.number::<u32>("index"), it)));
    numbered.into_values().filter(|it| it.text("disposition:attached_pic") != "1")
}

fn packets(answer: &str, track: u32) -> impl Iterator<Item = Line<'_>> {
    section(answer, "packet").filter(move |it| it.number("stream_index") == Some(track))
}

fn parse(answer: &str) -> Result<Probe> {
    let format = section(answer, "format").next().ok_or_else(unrecognized)?;
    let stated_duration = format.seconds("duration").map(|it| Duration::from_secs_f64(it.max(0.0)));
    let mut probe = Probe {
        format: format.name("format_name"),
        duration: stated_duration.unwrap_or_default(),
        stated_duration,
        picture_tracks: tracks(answer, "video").filter_map(|it| it.number("index")).collect(),
        start_seconds: format.seconds("start_time").unwrap_or(0.0),
        tracks: section(answer, "stream").count(),
        ..Probe::default()
    };
    probe.sounds = tracks(answer, "audio").filter_map(|it| audio(it, answer, &probe)).collect();
    if probe.sounds.len() > SOUND_TRACKS_MAX {
        let count = probe.sounds.len();
        return Err(Reason::Unmappable.because(format!(
            "the file has {count} sound tracks; the limit is {SOUND_TRACKS_MAX}"
        )));
    }
    let track = tracks(answer, "video").min_by_key(|it| it.text("disposition:default") != "1");
    probe.video = track.map(|it| video(it, answer, &probe)).transpose()?;
    if probe.video.is_none() && probe.sounds.is_empty() { Err(unrecognized()) } else { Ok(probe) }
}

fn codec(track: Line) -> Option<String> {
    Some(track.name("codec_name")).filter(|it| !matches!(&**it, "" | "unknown"))
}

fn audio(track: Line, answer: &str, file: &Probe) -> Option<Audio> {
    let channels =
        track.number("channels").filter(|it| *it > 0 && track.text("sample_fmt") != "unknown")?;
    let index = track.number("index")?;
    // AVI has no times. ffmpeg computes them from a header that is often wrong for ADPCM.
    let second = packets(answer, index).nth(1).and_then(|it| it.seconds("pts_time"));
    let has_times = !file.is_bare_sound()
        && (file.format != "avi" || second.is_none_or(|it| it < PACKET_SECONDS_MAX));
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
        return Err(match &*codec {
            "webp" => Reason::Unrecognized
                .because("the WebP file has no still picture; animations are not supported"),
            _ => super::nothing_decoded(),
        });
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
        is_interlaced: matches!(track.text("field_order"), "tt" | "bb" | "tb" | "bt")
            || codec == "dvvideo",
        hdr_transfer: ["smpte2084", "arib-std-b67"]
            .into_iter()
            .find(|it| *it == track.text("color_transfer")),
        codec,
        width,
        height,
        index,
        average_rate,
        whole_rate: (highest_rate - 0.01).ceil().clamp(1.0, FRAMES_PER_SECOND_MAX) as u32,
        can_be_kept: is_playable
            && has_times
            && starts_with_key
            && (file.has_index() || file.is_stream()),
    })
}
