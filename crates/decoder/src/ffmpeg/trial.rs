//! Converts a tiny recording of known content in the sandbox, with the options that jobs use. That
//! tells a fault of ffmpeg from a fault of a file.

use std::{io::Write, sync::Arc, time::Duration};

use super::{Ffmpeg, Recording};
use crate::{
    Control, Feed, FrameFormat, SoundFormat,
    error::{Reason, Result},
};

const SIDE_PIXELS: u32 = 16;
const INTERVAL: Duration = Duration::from_millis(100);
const SOUND: SoundFormat = SoundFormat { rate: 8000, channels: 1 };
const INTERVAL_SAMPLES: usize = SOUND.rate as usize / 10;
/// The brightness of each frame, and the loudness while it is shown.
const SCENE: [(u8, i16); 3] = [(40, 0), (200, 12_000), (120, 0)];
const BRIGHTNESS_ERROR_MAX: u8 = 8;
const LOUDNESS_ERROR_MAX: u16 = 4000;
/// Those of nearly all cameras.
const COMMON_CODECS: [&str; 2] = ["h264", "hevc"];

impl Ffmpeg {
    /// Encodes and decodes picture and sound. Returns what this build cannot do, or an error if no job
    /// could run.
    pub fn try_out(&self) -> Result<Vec<String>> {
        let control = &Control::interactive();
        let missing = COMMON_CODECS.iter().filter_map(|it| self.build.check_decoder(it).err());
        let mut shortcomings = Vec::from_iter(missing.map(|it| it.detail));
        let (mut encoded, mut raw) = (Vec::new(), Vec::new());
        let made = self.encode(scene(), control, &mut |it| encoded.write_all(it.bytes()));
        let Err(fault) = made.and_then(|_| self.watch(encoded, control)) else {
            return Ok(shortcomings);
        };
        if fault.reason == Reason::System {
            return Err(fault);
        }
        scene().write(&mut raw)?;
        self.watch(raw, control).map_err(|error| {
            Reason::MissingProgram.because(format!(
                "{} ({}) fails on a test recording: {error}; install another build",
                self.ffmpeg.display(),
                self.version()
            ))
        })?;
        shortcomings.push(format!("video cannot be transcoded or redacted: {fault}"));
        Ok(shortcomings)
    }

    /// Checks that a file has the [`SCENE`] at its times.
    fn watch(&self, file: Vec<u8>, control: &Control) -> Result<()> {
        let recording = Recording::probed(self, Arc::new(file), control)?;
        let mut samples = recording.samples(SOUND, control)?;
        let mut frames =
            recording.scaled_frames(Duration::ZERO..Duration::MAX, "", "scale=8:8", control)?;
        for (number, (brightness, loudness)) in (0..).zip(SCENE) {
            let is_seen = frames.read()?.is_some_and(|it| {
                it.time == INTERVAL * number
                    && it.pixels[0].abs_diff(brightness) <= BRIGHTNESS_ERROR_MAX
            });
            let sound = samples.read(INTERVAL_SAMPLES * size_of::<i16>())?;
            let middle =
                sound.as_chunks().0.iter().skip(INTERVAL_SAMPLES / 4).take(INTERVAL_SAMPLES / 2);
            let peak = middle.map(|it| i16::from_le_bytes(*it)).max();
            let is_heard = peak.is_some_and(|it| it.abs_diff(loudness) <= LOUDNESS_ERROR_MAX);
            if !(is_seen && is_heard) {
                return Err(Reason::ToolFault.because("ffmpeg gives a wrong picture or sound"));
            }
        }
        Ok(())
    }
}

fn scene() -> Feed<'static> {
    let mut format = FrameFormat::default();
    (format.width, format.height) = (SIDE_PIXELS, SIDE_PIXELS);
    (format.pixel_aspect, format.interval) = (1.0, INTERVAL);
    let pixels = SIDE_PIXELS.pow(2) as usize;
    let mut frames = (0..).zip(SCENE).map(move |(number, (brightness, _))| {
        (INTERVAL * number, [vec![brightness; pixels], vec![128; pixels / 2]].concat())
    });
    let mut blocks = SCENE.into_iter().map(|(_, loudness)| {
        [0, loudness, 0, -loudness].map(i16::to_le_bytes).concat().repeat(INTERVAL_SAMPLES / 4)
    });
    Feed::default()
        .with_frames(format, move || Ok(frames.next()))
        .with_sound(SOUND, move || Ok(blocks.next().unwrap_or_default()))
}
