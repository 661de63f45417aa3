//! Encodes pixels and samples that the caller supplies.

use std::{
    io,
    path::Path,
    sync::Arc,
    thread::{self, Builder},
    time::Duration,
};

use super::{Ffmpeg, PROCESSOR_TIME_FACTOR, feed::Feed, nothing_decoded};
use crate::{
    Control, FrameFormat, Limits, PIECE_DURATION, Piece, Program, Sink, Splitter,
    error::{DecodeError, Reason, Result},
    running::invalid_output,
};

/// [`Ffmpeg::encode`] repeats a frame that has stood for this long.
pub const STILL_MAX: Duration = Duration::from_secs(6);

/// `frag_discont` keeps the time of the first fragment. Where key frames are rare, the limits bound
/// the memory, and keep a `moof` below the 32 KiB that ffmpeg can write to a pipe.
const CONTAINER: &str = "-map_metadata -1 -map_chapters -1 -avoid_negative_ts disabled \
    -movflags frag_keyframe+empty_moov+default_base_moof+frag_discont+negative_cts_offsets \
    -min_frag_duration 900000 -frag_duration 15000000 -frag_size 16M -f mp4";
const OUTPUT: [&str; 5] = ["-fflags", "+bitexact", "-flags", "+bitexact", "pipe:1"];
const SAMPLES_PER_SECOND: u32 = 48_000;
/// The encoder puts this many samples before the sound. Leaving out as many keeps it in step.
const AAC_DELAY_SAMPLES: u32 = 1024;
/// A constant quantizer without deblocking bounds the error of every block, on which the comparison with
/// the original relies. The result depends on the number of threads. The filter removes all SEI.
const H264: &str = "-c:v libx264 -preset superfast -qp 23 -bf 0 -sc_threshold 0 -threads 3 \
    -x264-params no-deblock=1 -bsf:v filter_units=remove_types=6";
/// Without these two tools, AAC keeps the shape of the wave.
const AAC: &str = "-c:a aac -aac_coder fast -aac_pns 0 -aac_is 0";
const AAC_KILOBITS_PER_CHANNEL: u32 = 96;
/// An encoder also waits for the decoders, which have limits of their own.
const STALL: Duration = Duration::from_mins(30);
const INPUT: &str = "input";

/// What tells a viewing copy from a redacted one.
pub(super) struct Encoding<'a> {
    pub(super) picture: &'a str,
    pub(super) sound: &'a str,
    /// The time of the first fragment.
    pub(super) start: Duration,
    pub(super) still_max: Duration,
}

pub(super) fn sound_filters() -> String {
    format!("-af asetpts=N,aresample={SAMPLES_PER_SECOND},atrim=start_sample={AAC_DELAY_SAMPLES}")
}

impl Ffmpeg {
    /// Makes an MP4 like a viewing copy, but with a bounded error. The sides of the frames must be even.
    /// This run of ffmpeg cannot read an original. Returns the settings.
    pub fn encode(&self, feed: Feed, control: &Control, sink: Sink<Piece>) -> Result<String> {
        let kilobits = feed.formats().1.map_or(0, |it| AAC_KILOBITS_PER_CHANNEL * it.channels);
        let sound = &format!("{AAC} -b:a {kilobits}k");
        let encoding =
            Encoding { picture: H264, sound, start: Duration::ZERO, still_max: STILL_MAX };
        self.encode_as(encoding, feed, control, sink)
    }

    pub(super) fn encode_as(
        &self,
        Encoding { picture, sound, start, still_max }: Encoding,
        mut feed: Feed,
        control: &Control,
        sink: Sink<Piece>,
    ) -> Result<String> {
        if feed.formats().0.is_some() {
            self.build.check_encoder()?;
        }
        let mut settings = match feed.formats().0 {
            Some(FrameFormat { pixel_aspect, .. }) => format!(
                "-vf setsar={pixel_aspect:.6}:max=1000 {} {picture} -enc_time_base:v 1/90000 \
                 -force_key_frames expr:gte(t+1e-6,n_forced*{})",
                self.build.keep_frame_times(),
                PIECE_DURATION.as_secs()
            ),
            None => format!("-frag_duration {}", PIECE_DURATION.as_micros()),
        };
        settings.extend(feed.formats().1.map(|_| format!(" {} {sound}", sound_filters())));
        feed.still_max = still_max;
        // Both tracks go on to the end, so the muxer can wait for each however rare its frames are.
        let output =
            format!("{settings} -max_interleave_delta 0 -output_ts_offset {}", start.as_secs());
        self.write_mp4(self.without_input(), feed, &output, control, sink).map(|()| settings)
    }

    /// Runs a program with the feed as its last input, unless that is empty.
    pub(super) fn write_mp4(
        &self,
        mut program: Program,
        feed: Feed,
        output: &str,
        control: &Control,
        sink: Sink<Piece>,
    ) -> Result<()> {
        let (reader, mut writer) = io::pipe().map_err(DecodeError::system)?;
        let feed = Some(feed).filter(|it| !matches!(it.formats(), (None, None)));
        if feed.is_some() {
            let input = format!("-copyts -probesize 32 -f matroska -i {}", Program::path(INPUT));
            program = program.args(input.split_whitespace()).pipe(INPUT, reader);
        }
        let program = program.args(format!("{CONTAINER} {output}").split_whitespace()).args(OUTPUT);
        let (mut splitter, mut has_fragment) = (Splitter::default(), false);
        let mut deliver = |bytes: &[u8]| {
            splitter.push(bytes)?.into_iter().try_for_each(|piece| {
                if let Piece::Fragment { start, .. } = piece {
                    self.check_duration(start)?;
                    has_fragment = true;
                }
                sink(piece).map_err(DecodeError::output)
            })
        };
        thread::scope(|scope| {
            let supplier = Builder::new()
                .spawn_scoped(scope, move || feed.map_or(Ok(()), |it| it.write(&mut writer)));
            let supplier = supplier.map_err(DecodeError::system)?;
            let encoded = self.sandbox.stream(program, control, &mut deliver).map(drop);
            // The side that has failed first knows the cause.
            match supplier.join().expect("no panic") {
                Err(error) if error.reason == Reason::OutputFailed => encoded.and(Err(error)),
                supplied => supplied.and(encoded),
            }
        })?;
        if has_fragment { Ok(()) } else { Err(nothing_decoded()) }
    }

    /// Makes a PNG file from the planes of red, green and blue.
    pub fn png(&self, size: [usize; 2], planes: Vec<u8>, control: &Control) -> Result<Vec<u8>> {
        self.stills(size, planes, "-pix_fmt rgb24 -c:v png -pred up", control)
    }

    /// Makes a JPEG file of each picture, from its planes of red, green and blue.
    pub fn jpegs(
        &self,
        size: [usize; 2],
        pictures: &[&[u8]],
        control: &Control,
    ) -> Result<Vec<Vec<u8>>> {
        const END_OF_IMAGE: &[u8] = b"\xff\xd9";
        if pictures.is_empty() {
            return Ok(Vec::new());
        }
        let all =
            self.stills(size, pictures.concat(), "-pix_fmt yuvj420p -c:v mjpeg -q:v 5", control)?;
        let (mut files, mut start) = (Vec::new(), 0);
        for end in memchr::memmem::find_iter(&all, END_OF_IMAGE).map(|it| it + END_OF_IMAGE.len()) {
            files.push(all[start..end].to_vec());
            start = end;
        }
        if files.len() == pictures.len() { Ok(files) } else { Err(invalid_output()) }
    }

    pub(super) fn stills(
        &self,
        [width, height]: [usize; 2],
        planes: Vec<u8>,
        codec: &str,
        control: &Control,
    ) -> Result<Vec<u8>> {
        let program = self.encoder(&format!(
            "-f rawvideo -pix_fmt gbrp -s {width}x{height} -i {} -vf shuffleplanes=1:2:0,setsar=1 \
             {codec} -threads 1 -f image2pipe",
            Program::path(INPUT)
        ));
        Ok(self.sandbox.run(program.source(INPUT, Arc::new(planes)), control)?.stdout)
    }

    /// Returns the brightness of each pixel of a black area, with white text in its middle.
    pub fn lettering(
        &self,
        [width, height]: [usize; 2],
        text: &str,
        (font, font_pixels): (&Path, usize),
        control: &Control,
    ) -> Result<Vec<u8>> {
        let missing = |why: String| Reason::MissingFont.because(why);
        let font = std::fs::read(font)
            .map_err(|it| missing(format!("cannot read the font {}: {it}", font.display())))?;
        // The text is in a file, where none of its characters means anything to ffmpeg.
        let program = self.encoder(&format!(
            "-filter_complex_threads 1 -filter_complex color=black:{width}x{height},format=rgb24,\
             drawtext=fontfile={}:textfile={}:expansion=none:fontsize={font_pixels}:fontcolor=white:\
             x=(w-tw)/2:y=(h-th)/2,extractplanes=g -frames:v 1 -threads 1 -f rawvideo",
            Program::path("font"),
            Program::path(INPUT),
        ));
        match self.sandbox.run(program.input("font", font).input(INPUT, text.into()), control) {
            Ok(drawn) if drawn.stdout.len() == width * height => Ok(drawn.stdout),
            Err(error) if error.reason != Reason::ToolFault => Err(error),
            _ => Err(missing("the font is damaged, or ffmpeg lacks the filter drawtext".into())),
        }
    }

    fn encoder(&self, options: &str) -> Program {
        self.without_input().args(options.split_whitespace()).args(OUTPUT)
    }

    fn without_input(&self) -> Program {
        let processor_time = super::DURATION_MAX.saturating_mul(PROCESSOR_TIME_FACTOR);
        Program::new(&self.ffmpeg)
            .with_valid_input()
            .limits(Limits { processor_time, stall: STALL, ..Limits::default() })
            .args(["-nostdin", "-v", "error", "-filter_threads", "1"])
    }
}
