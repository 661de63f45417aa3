//! Encodes pixels and samples that the caller supplies. These runs of ffmpeg cannot read an original.

use std::{
    io::{self, PipeWriter, Write},
    path::Path,
    sync::Arc,
    thread::{self, Builder},
    time::Duration,
};

use super::{
    Ffmpeg, PROCESSOR_TIME_FACTOR,
    copies::{AAC_DELAY_SAMPLES, CONTAINER, SAMPLES_PER_SECOND},
    nothing_decoded,
};
use crate::{
    Control, FrameFormat, Limits, PIECE_DURATION, Piece, Program, Sink, SoundFormat, Splitter,
    error::{DecodeError, Reason, Result},
    matroska::{self, Track},
    running::invalid_output,
};

/// A constant quantizer without deblocking bounds the error of every block, on which the comparison with
/// the original relies. The result depends on the number of threads. The filter removes all SEI.
const H264: &str = "-c:v libx264 -preset superfast -qp 23 -bf 0 -sc_threshold 0 -threads 3 \
    -x264-params no-deblock=1 -enc_time_base:v 1/90000 -bsf:v filter_units=remove_types=6";
/// Without these two tools, AAC keeps the shape of the wave.
const AAC: &str = "-c:a aac -aac_coder fast -aac_pns 0 -aac_is 0";
const AAC_KILOBITS_PER_CHANNEL: u32 = 96;
/// An encoder also waits for the decoders, which have limits of their own.
const STALL: Duration = Duration::from_mins(30);
const INPUT: &str = "input";

/// Takes the frames and the sound for an encoder, in the order of their times.
pub struct Feed(PipeWriter);

impl Feed {
    /// Adds a frame.
    pub fn frame(&mut self, time: Duration, pixels: &[u8]) -> Result<()> {
        self.write(&matroska::block_header(Track::Picture, time, pixels.len()))?;
        self.write(pixels)
    }

    /// Adds samples, which follow the earlier ones without a gap.
    pub fn sound(&mut self, time: Duration, samples: &[u8]) -> Result<()> {
        self.write(&matroska::block_header(Track::Sound, time, samples.len()))?;
        self.write(samples)
    }

    fn write(&mut self, bytes: &[u8]) -> Result<()> {
        self.0.write_all(bytes).map_err(DecodeError::output)
    }
}

impl Ffmpeg {
    /// Makes an MP4 like a viewing copy, but keeps the size and the times of the frames. Their sides
    /// must be even. Returns the settings.
    pub fn encode(
        &self,
        (frames, sound): (Option<FrameFormat>, Option<SoundFormat>),
        control: &Control,
        supply: impl FnOnce(&mut Feed) -> Result<()> + Send,
        sink: Sink<Piece>,
    ) -> Result<String> {
        let (reader, writer) = io::pipe().map_err(DecodeError::system)?;
        let settings = self.encoder_options(frames, sound);
        let input = format!("-copyts -probesize 32 -f matroska -i {}", Program::path(INPUT));
        let program = self.encoder(&format!("{input} {CONTAINER} {settings}")).pipe(INPUT, reader);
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
            let supplier = Builder::new().spawn_scoped(scope, move || {
                let mut feed = Feed(writer);
                feed.write(&matroska::header(frames, sound)).and_then(|()| supply(&mut feed))
            });
            let supplier = supplier.map_err(DecodeError::system)?;
            let encoded = self.sandbox.stream(program, control, &mut deliver).map(drop);
            // The side that has failed first knows the cause.
            match supplier.join().expect("no panic") {
                Err(error) if error.reason == Reason::OutputFailed => encoded.and(Err(error)),
                supplied => supplied.and(encoded),
            }
        })?;
        if has_fragment { Ok(settings) } else { Err(nothing_decoded()) }
    }

    fn encoder_options(&self, frames: Option<FrameFormat>, sound: Option<SoundFormat>) -> String {
        let picture = match frames {
            Some(FrameFormat { pixel_aspect, .. }) => format!(
                "-vf setsar={pixel_aspect:.6}:max=1000 {} {H264} \
                 -force_key_frames expr:gte(t,n_forced*{})",
                self.keep_frame_times(),
                PIECE_DURATION.as_secs()
            ),
            None => format!("-frag_duration {}", PIECE_DURATION.as_micros()),
        };
        let Some(SoundFormat { channels, .. }) = sound else { return picture };
        format!(
            "{picture} -af asetpts=N,aresample={SAMPLES_PER_SECOND},\
             atrim=start_sample={AAC_DELAY_SAMPLES} {AAC} -b:a {}k",
            AAC_KILOBITS_PER_CHANNEL * channels
        )
    }

    /// Returns the option with which no frame is repeated or dropped. Version 5.1 has renamed it.
    pub(super) fn keep_frame_times(&self) -> &'static str {
        let number = self.version.trim_start_matches("ffmpeg ").trim_start_matches('n');
        match ["3.", "4.", "5.0"].iter().any(|it| number.starts_with(it)) {
            true => "-vsync passthrough",
            false => "-fps_mode passthrough",
        }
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

    fn stills(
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
            Err(error) if error.reason != Reason::Damaged => Err(error),
            _ => Err(missing("the font is damaged, or ffmpeg lacks the filter drawtext".into())),
        }
    }

    fn encoder(&self, options: &str) -> Program {
        let processor_time = self.duration_max.saturating_mul(PROCESSOR_TIME_FACTOR);
        Program::new(&self.ffmpeg)
            .limits(Limits { processor_time, stall: STALL, ..Limits::default() })
            .args(["-nostdin", "-v", "error", "-filter_threads", "1"])
            .args(options.split_whitespace())
            .args(["-fflags", "+bitexact", "-flags", "+bitexact", "pipe:1"])
    }
}
