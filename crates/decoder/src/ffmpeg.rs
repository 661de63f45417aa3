//! Opens recordings with ffmpeg, and runs it on them.

mod build;
pub(crate) mod copies;
pub(crate) mod encoding;
pub(crate) mod feed;
pub(crate) mod frames;
pub(crate) mod photo;
pub(crate) mod pictures;
pub(crate) mod pieces;
pub(crate) mod probe;
pub(crate) mod samples;
pub(crate) mod survey;
mod trial;

use std::{
    path::{Path, PathBuf},
    sync::{Arc, OnceLock},
    time::Duration,
};

use self::{build::Build, probe::Probe};
use crate::{
    Control, FrameFormat, FrameReader, Limits, Program, Running, Sandbox, Source,
    error::{DecodeError, Reason, Result},
    rebuild_index,
    sandbox::{Output, append, program::locate},
    timeline::{Follower, Timeline},
    unpack_heif,
};

const DURATION_MAX: Duration = Duration::from_hours(8);
pub(crate) const SIDE_PIXELS_MAX: u32 = 8192;
/// Playlists and scripts, which name other files, are left out.
const FORMATS: &str = "mov,matroska,avi,mpeg,mpegts,dhav,asf,flv,ogg,mxf,ivf,ifv,dv,rm,mjpeg,h264,hevc,\
    m4v,mpegvideo,wav,w64,amr,mp3,aac,ac3,flac,aiff,caf,au,dss,gif,apng,jpeg_pipe,png_pipe,webp_pipe,\
    bmp_pipe,tiff_pipe,j2k_pipe,jpegxl_pipe";
/// The processor time of a run is limited to a base, and a multiple of the recording's duration.
const PROCESSOR_TIME_BASE: Duration = Duration::from_mins(5);
const PROCESSOR_TIME_FACTOR: u32 = 30;
const PICTURE_BYTES_MAX: usize = 4 << 20;
const ORIGINAL: &str = "original";

/// The programs ffmpeg and ffprobe.
#[derive(Clone, Debug)]
pub struct Ffmpeg {
    sandbox: Sandbox,
    ffmpeg: PathBuf,
    ffprobe: PathBuf,
    build: Arc<Build>,
}

impl Ffmpeg {
    /// Whether both programs are in `PATH`.
    pub fn is_installed() -> bool {
        programs(None).is_ok()
    }

    /// Asks ffmpeg in the sandbox what it has. `program` is its path, and ffprobe lies beside it.
    /// [`Self::try_out`] checks that they work.
    pub fn new(sandbox: Sandbox, program: Option<&Path>) -> Result<Self> {
        let (ffmpeg, ffprobe) = programs(program)?;
        let unusable = |why| Reason::MissingProgram.because(format!("{} {why}", ffmpeg.display()));
        let about = match sandbox.run(Program::new(&ffmpeg).arg("-codecs"), &Control::interactive())
        {
            Err(error) if error.reason.is_permanent() => {
                return Err(unusable("does not run; it is broken, or only a script around ffmpeg"));
            }
            about => about?,
        };
        let build = Build::parse(&about.stderr, &String::from_utf8_lossy(&about.stdout));
        let build = Arc::new(build.ok_or_else(|| unusable("is not ffmpeg"))?);
        Ok(Self { sandbox, ffmpeg, ffprobe, build })
    }

    /// Whether both have the same version and codecs.
    pub fn is_same_build(&self, other: &Self) -> bool {
        self.build == other.build
    }

    /// Returns the name and version of the tool.
    pub fn version(&self) -> &str {
        &self.build.version
    }

    /// Finds out what a file holds, and checks that against the limits.
    pub fn open(&self, source: Arc<dyn Source>, control: &Control) -> Result<Recording> {
        let mut recording = Recording::probed(self, source, control)?;
        recording.settle_time(control)?;
        self.check_duration(recording.probe.duration)?;
        Ok(recording)
    }

    /// Opens an MP4 that has no index, with the settings of a healthy file from the same recorder.
    pub fn recover(
        &self,
        source: Arc<dyn Source>,
        healthy: Arc<dyn Source>,
        control: &Control,
    ) -> Result<Recording> {
        let opened = self.open(rebuild_index(source, &*healthy, control)?, control);
        let tried = opened.and_then(|mut recording| {
            recording.probe.is_reconstructed = true;
            let (strict, trial) =
                ("-xerror -err_detect explode", "-an -frames:v 5 -s 16x16 -f rawvideo");
            recording.picture(strict, trial, control).map(|_| recording)
        });
        tried.map_err(|error| match error.reason {
            Reason::Damaged | Reason::Unrecognized | Reason::NoIndex => {
                Reason::Unrecoverable.because("the healthy file was recorded with other settings")
            }
            _ => error,
        })
    }

    /// Also applies to output, because a file can be longer than it claims.
    fn check_duration(&self, duration: Duration) -> Result<()> {
        let [found, most] = [duration, DURATION_MAX].map(|it| it.as_secs().div_ceil(60));
        match duration.as_secs() > DURATION_MAX.as_secs() {
            true => Err(Reason::TooLong
                .because(format!("the recording lasts {found} minutes; the limit is {most}"))),
            false => Ok(()),
        }
    }
}

fn programs(ffmpeg: Option<&Path>) -> Result<(PathBuf, PathBuf)> {
    let ffmpeg = locate(ffmpeg.unwrap_or("ffmpeg".as_ref()))?;
    let ffprobe = locate(&ffmpeg.with_file_name("ffprobe"))?;
    Ok((ffmpeg, ffprobe))
}

/// A video, sound recording or photo that is within the limits.
#[derive(Clone)]
pub struct Recording {
    tool: Ffmpeg,
    source: Arc<dyn Source>,
    probe: Probe,
    timeline: Arc<Timeline>,
    canvas: Arc<OnceLock<FrameFormat>>,
}

impl Recording {
    /// Finds the tracks, but not yet the timeline.
    fn probed(tool: &Ffmpeg, source: Arc<dyn Source>, control: &Control) -> Result<Self> {
        let (tiles, heif) = unpack_heif(&*source)?.unzip();
        let source = tiles.map_or(source, |it| Arc::new(it));
        let (probe, timeline, canvas) = Default::default();
        let mut recording = Self { tool: tool.clone(), source, probe, timeline, canvas };
        recording.probe = Probe { heif, ..recording.find_tracks(control)? };
        Ok(recording)
    }

    /// Returns what the file holds.
    pub fn probe(&self) -> &Probe {
        &self.probe
    }

    /// Returns the options with which ffmpeg keeps the stamps of the file, counted from time 0. Its own
    /// repairs depend on the container, on the chosen tracks and on where it starts.
    fn own_clock(&self) -> String {
        // If the offset is exactly the start of a stream, ffmpeg replaces it by that of the chosen track.
        // A microsecond prevents that, and is less than a tick.
        let nudge = if self.probe.has_index() { 0.0 } else { 1e-6 };
        format!("-copyts -itsoffset {:.6}", nudge - self.timeline.origin)
    }

    /// Starts to decode one track. ffmpeg writes Matroska in milliseconds, so the filters in `output`
    /// multiply the stamps by 1000 to make them microseconds.
    fn decode_track(
        &self,
        index: u32,
        input: &str,
        output: &str,
        control: &Control,
    ) -> Result<FrameReader> {
        let output = format!(
            "-map 0:{index} -map_metadata -1 -map_chapters -1 {output} -write_crc32 0 {} -f matroska",
            self.tool.build.pass_stamps()
        );
        self.start(format!("{} {input}", self.own_clock()), output, control).map(FrameReader::new)
    }

    /// Returns what gives times to the output of [`Self::decode_track`].
    fn follow(&self, index: u32) -> Follower {
        let follower = self.timeline.follow(index);
        if self.tool.build.can_set_stamps() { follower } else { follower.without_setbacks() }
    }

    /// As [`Self::run`], but returns at once.
    fn start(&self, input: String, output: String, control: &Control) -> Result<Running> {
        let (recording, control) = (self.clone(), control.clone());
        Running::start(move |stdout| recording.run(&input, &output, &control, stdout))
    }

    /// Returns ffmpeg or ffprobe with the original as its input.
    fn program(&self, path: &Path, options: &str) -> Program {
        let processor_time =
            PROCESSOR_TIME_BASE + self.probe.duration.min(DURATION_MAX) * PROCESSOR_TIME_FACTOR;
        Program::new(path)
            .limits(Limits { processor_time, ..Limits::default() })
            .source(ORIGINAL, self.source.clone())
            .args(["-v", "error", "-protocol_whitelist", "file", "-format_whitelist", FORMATS])
            .args(["-max_pixels", &SIDE_PIXELS_MAX.pow(2).to_string()])
            .args(self.probe.reach.split_whitespace())
            .args(options.split_whitespace())
            .args(["-i", &Program::path(ORIGINAL)])
    }

    /// Runs ffmpeg with options for its input and its output. None has text from the file.
    fn run(&self, input: &str, output: &str, control: &Control, stdout: Output) -> Result<()> {
        let threads = control.threads().to_string();
        let input = format!("-nostdin -filter_threads 1 -threads {threads} {input}");
        let program = self.program(&self.tool.ffmpeg, &input).args(output.split_whitespace());
        let program = program.args(["-threads", &threads, "pipe:1"]);
        self.tool.build.check_end(&self.tool.sandbox.stream(program, control, stdout)?.stderr)
    }

    /// As [`Self::run`], for a small output.
    fn picture(&self, input: &str, output: &str, control: &Control) -> Result<Vec<u8>> {
        let mut picture = Vec::new();
        self.run(input, output, control, &mut |it| append(&mut picture, it, PICTURE_BYTES_MAX))?;
        if picture.is_empty() { Err(nothing_decoded()) } else { Ok(picture) }
    }
}

fn nothing_decoded() -> DecodeError {
    Reason::Damaged.because("nothing could be decoded")
}

/// Describes a run for the custody log.
fn settings(input: &str, output: &str) -> String {
    format!("{input} -i {ORIGINAL} {output}").split_whitespace().collect::<Vec<_>>().join(" ")
}
