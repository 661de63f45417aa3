//! Writes frames and sound for an encoder, in the order of their times. Players stall where one track
//! has nothing, so silence continues a sound that ends early, and a frame that stands is repeated.

use std::{io::Write, time::Duration};

use super::{frames::FRAME_STEP_MIN, nothing_decoded};
use crate::{
    FrameFormat, PIECE_DURATION, SoundFormat,
    error::{DecodeError, Result},
    matroska::{self, Track},
};

/// The encoder writes no sound that is shorter.
const SOUND_MIN: Duration = Duration::from_millis(80);
/// If the sound outlasts the picture by more, the last frame is repeated at its end.
const TAIL_MAX: Duration = Duration::from_millis(250);

type Supply<'a, T> = Box<dyn FnMut() -> Result<T> + Send + 'a>;
type TimedPixels = (Duration, Vec<u8>);

/// The input of an encoder. Its times start at 0.
#[derive(Default)]
pub struct Feed<'a> {
    frames: Option<(FrameFormat, Supply<'a, Option<TimedPixels>>)>,
    sound: Option<(SoundFormat, Supply<'a, Vec<u8>>)>,
    /// Silence continues the sound up to this time.
    pub(super) sound_min: Duration,
    /// A frame that has stood for this long is repeated at the start of each fragment.
    pub(super) still_max: Duration,
    sound_bytes: u64,
    standing: Option<TimedPixels>,
    /// The first start of a fragment after the last frame that was written.
    boundary: Duration,
}

/// Returns the size of 40 ms of sound.
pub(super) fn block_bytes(format: SoundFormat) -> usize {
    (format.rate / 25 * format.channels) as usize * size_of::<i16>()
}

impl<'a> Feed<'a> {
    /// Adds a picture. `next` returns the time and the pixels of each frame.
    #[must_use]
    pub fn with_frames(
        self,
        format: FrameFormat,
        next: impl FnMut() -> Result<Option<TimedPixels>> + Send + 'a,
    ) -> Self {
        Self { frames: Some((format, Box::new(next))), ..self }
    }

    /// Adds sound. `next` returns its blocks of about 40 ms, and after them empty ones.
    #[must_use]
    pub fn with_sound(
        self,
        format: SoundFormat,
        next: impl FnMut() -> Result<Vec<u8>> + Send + 'a,
    ) -> Self {
        Self { sound: Some((format, Box::new(next))), ..self }
    }

    pub(super) fn formats(&self) -> (Option<FrameFormat>, Option<SoundFormat>) {
        (self.frames.as_ref().map(|it| it.0), self.sound.as_ref().map(|it| it.0))
    }

    pub(super) fn write(mut self, pipe: &mut dyn Write) -> Result<()> {
        let (frames, sound) = self.formats();
        put(pipe, &matroska::header(frames, sound))?;
        while let Some((_, next)) = &mut self.frames
            && let Some((time, pixels)) = next()?
        {
            self.repeat_before(time, pipe)?;
            let is_at_boundary = time.abs_diff(self.boundary) < FRAME_STEP_MIN / 2;
            let time = if is_at_boundary { self.boundary } else { time };
            self.standing = Some((time, pixels));
            self.show(time, pipe)?;
        }
        self.sound_until(self.sound_min, pipe)?;
        while self.sound_block(0, pipe)? {
            self.repeat_before(self.sound_time().saturating_sub(TAIL_MAX), pipe)?;
        }
        if self.standing.is_none() && self.sound_bytes == 0 {
            return Err(nothing_decoded());
        }
        // A player takes the length of a viewing copy from its picture.
        let Some((format, &(since, _))) = frames.zip(self.standing.as_ref()) else { return Ok(()) };
        let last = self.sound_time().saturating_sub(format.interval);
        if self.still_max.is_zero() && last > since.max(self.boundary - PIECE_DURATION) + TAIL_MAX {
            self.show(last.min(self.boundary), pipe)?;
        }
        Ok(())
    }

    fn repeat_before(&mut self, time: Duration, pipe: &mut dyn Write) -> Result<()> {
        while let Some((since, _)) = self.standing
            && self.boundary + FRAME_STEP_MIN / 2 <= time
        {
            match self.boundary >= since + self.still_max {
                true => self.show(self.boundary, pipe)?,
                false => self.boundary += PIECE_DURATION,
            }
        }
        Ok(())
    }

    fn show(&mut self, time: Duration, pipe: &mut dyn Write) -> Result<()> {
        self.sound_until(time.max(SOUND_MIN), pipe)?;
        self.boundary = PIECE_DURATION * (time.as_secs() / PIECE_DURATION.as_secs() + 1) as u32;
        self.standing.iter().try_for_each(|(_, it)| put_block(pipe, Track::Picture, time, it))
    }

    fn sound_until(&mut self, time: Duration, pipe: &mut dyn Write) -> Result<()> {
        while let Some((format, _)) = self.sound
            && self.sound_time() < time
        {
            self.sound_block(block_bytes(format), pipe)?;
        }
        Ok(())
    }

    /// Writes the next block, with silence up to `bytes_min`. Returns whether there was one.
    fn sound_block(&mut self, bytes_min: usize, pipe: &mut dyn Write) -> Result<bool> {
        let mut block = self.sound.as_mut().map_or(Ok(Vec::new()), |(_, next)| next())?;
        block.resize(block.len().max(bytes_min), 0);
        if !block.is_empty() {
            put_block(pipe, Track::Sound, self.sound_time(), &block)?;
        }
        self.sound_bytes += block.len() as u64;
        Ok(!block.is_empty())
    }

    fn sound_time(&self) -> Duration {
        let per_second = self.formats().1.map_or(1, |it| it.rate * it.channels * 2);
        Duration::from_secs(self.sound_bytes) / per_second
    }
}

fn put_block(pipe: &mut dyn Write, track: Track, time: Duration, bytes: &[u8]) -> Result<()> {
    put(pipe, &matroska::block_header(track, time, bytes.len()))?;
    put(pipe, bytes)
}

fn put(pipe: &mut dyn Write, bytes: &[u8]) -> Result<()> {
    pipe.write_all(bytes).map_err(DecodeError::output)
}
