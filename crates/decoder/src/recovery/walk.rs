//! Divides the content of an MP4 into frames and sound.
//!
//! Sound has no marks, and now and then looks like the start of a frame. So a frame that has sound
//! on both sides must also begin as other frames of the recorder do, must continue their count,
//! and must not enclose frames.

use std::{collections::BTreeSet, ops::Range};

use memchr::memchr;

use super::frames::{Codec, FRAME_BYTES_MAX, Frame, Recognizer, Signature};
use crate::{
    Control,
    error::{Reason, Result},
    mp4,
    source::Reader,
};

/// Nine hours at 60 frames per second.
const FRAMES_MAX: usize = 2_000_000;
/// Anything shorter is padding, and anything longer is damage.
const SOUND_BYTES: Range<u64> = 4..1 << 20;
/// Sound mostly imitates short frames, and a frame that stands alone is not short.
const INTRA_BYTES_MIN: usize = 1024;
/// Room for a frame and its successor.
const LOOKAHEAD_BYTES: usize = 2 * FRAME_BYTES_MAX;
/// How often each byte may be examined on average.
const EFFORT_MAX: u64 = 64;

pub(super) struct Sample {
    pub(super) offset: u64,
    pub(super) bytes: u32,
    /// The number of the frame with which it begins, counted from 0.
    pub(super) frame: u32,
}

#[derive(Default)]
pub(super) struct Samples {
    pub(super) frames: Vec<Sample>,
    /// The numbers of the key frames, counted from 1.
    pub(super) keys: Vec<u32>,
    /// Each can hold several packets, which the decoder tells apart.
    pub(super) sound: Vec<Sample>,
}

pub(super) struct Walk {
    recognizer: Recognizer,
    known: BTreeSet<Signature>,
    sound_unit_bytes: u64,
    examined_bytes_max: u64,
    samples: Samples,
    /// The number of frames before the last piece of sound.
    frames_before_sound: u32,
    /// The counters that follow the last frame, and the last one that was out of turn. With the
    /// second, the walk finds its way back after a mistake.
    next_counters: [u32; 2],
}

impl Walk {
    pub(super) fn new(codec: Codec, sound_unit_bytes: u64) -> Self {
        Self {
            recognizer: Recognizer::new(codec),
            known: BTreeSet::new(),
            sound_unit_bytes,
            examined_bytes_max: 0,
            samples: Samples::default(),
            frames_before_sound: 0,
            next_counters: [0; 2],
        }
    }

    /// Takes note of a frame of the healthy file.
    pub(super) fn learn(&mut self, bytes: &[u8]) {
        self.known.extend(self.recognizer.frame(bytes).map(|it| it.signature));
    }

    /// Lists the samples from `start` to the last complete frame.
    pub(super) fn run(
        mut self,
        file: &mut Reader,
        start: u64,
        control: &Control,
    ) -> Result<Samples> {
        self.examined_bytes_max =
            file.size.saturating_mul(EFFORT_MAX).saturating_add(self.recognizer.examined_bytes);
        let (mut window, mut window_start) = (Vec::new(), start);
        let (mut offset, mut gap_start) = (start, start);
        while offset < file.size {
            self.check_limits(control)?;
            let window_end = window_start + window.len() as u64;
            if window_end < file.size && window_end - offset < LOOKAHEAD_BYTES as u64 {
                window.drain(..(offset - window_start) as usize);
                window.append(&mut file.read(window_end, LOOKAHEAD_BYTES)?);
                window_start = offset;
            }
            let rest = &window[(offset - window_start) as usize..];
            let length = if let Some(length) = filler(rest) {
                self.add_sound(gap_start..offset);
                length
            } else if let Some(frame) = self.credible_frame(rest, offset - gap_start) {
                self.add_sound(gap_start..offset);
                self.add_frame(offset, &frame);
                frame.bytes
            } else {
                offset += next_candidate(rest) as u64;
                continue;
            };
            offset += length as u64;
            gap_start = offset;
        }
        Ok(self.samples)
    }

    fn check_limits(&self, control: &Control) -> Result<()> {
        if self.samples.frames.len().max(self.samples.sound.len()) > FRAMES_MAX {
            return Err(
                Reason::TooLong.because(format!("the recording has more than {FRAMES_MAX} frames"))
            );
        }
        if self.is_exhausted() {
            return Err(
                Reason::Unrecoverable.because("the frames cannot be told from the other content")
            );
        }
        control.check()
    }

    fn is_exhausted(&self) -> bool {
        self.recognizer.examined_bytes > self.examined_bytes_max
    }

    fn credible_frame(&mut self, bytes: &[u8], gap_bytes: u64) -> Option<Frame> {
        let frame = self.recognizer.frame(bytes)?;
        let (own, following) = bytes.split_at(frame.bytes);
        if gap_bytes == 0 || self.recognizer.frame(following).is_some() {
            self.known.insert(frame.signature);
            return Some(frame);
        }
        let is_aligned = gap_bytes.is_multiple_of(self.sound_unit_bytes) || frame.signature.is_key;
        let is_usual = self.known.contains(&frame.signature)
            || frame.signature.is_intra && frame.bytes >= INTRA_BYTES_MIN;
        if !is_aligned || !is_usual || self.encloses_frames(own) {
            return None;
        }
        let is_in_turn = frame.signature.is_key || self.next_counters.contains(&frame.counter);
        self.next_counters[1] = frame.next_counter;
        is_in_turn.then_some(frame)
    }

    /// One enclosed frame proves nothing: it can be the same frame without its parameters.
    fn encloses_frames(&mut self, bytes: &[u8]) -> bool {
        let (mut rest, mut count) = (&bytes[1..], 0);
        while !rest.is_empty() && count < 2 && !self.is_exhausted() {
            let frame = self.recognizer.frame(rest).filter(|it| self.known.contains(&it.signature));
            count += usize::from(frame.is_some());
            rest = &rest[frame.map_or_else(|| next_candidate(rest), |it| it.bytes)..];
        }
        count == 2
    }

    /// Nothing can be decoded before the first key frame.
    fn add_frame(&mut self, offset: u64, frame: &Frame) {
        self.next_counters = [frame.next_counter; 2];
        let Samples { frames, keys, .. } = &mut self.samples;
        let number = frames.len() as u32;
        keys.extend(frame.signature.is_key.then_some(number + 1));
        if !keys.is_empty() {
            frames.push(Sample { offset, bytes: frame.bytes as u32, frame: number });
        }
    }

    /// Sound is taken to belong to the frames that were written since the sound before it.
    fn add_sound(&mut self, gap: Range<u64>) {
        let bytes = gap.end - gap.start;
        if SOUND_BYTES.contains(&bytes) {
            self.samples.sound.push(Sample {
                offset: gap.start,
                bytes: bytes as u32,
                frame: self.frames_before_sound,
            });
            self.frames_before_sound = self.samples.frames.len() as u32;
        }
    }
}

/// Returns the length of a box within the content. Dashcams keep their positions in such boxes.
fn filler(bytes: &[u8]) -> Option<usize> {
    let (kind, header_bytes, size) = mp4::header(bytes)?;
    let fits = (header_bytes..=bytes.len().min(FRAME_BYTES_MAX)).contains(&(size as usize));
    (matches!(&kind, b"free" | b"skip" | b"wide") && fits).then_some(size as usize)
}

/// Returns how many bytes can be skipped. A length begins with a zero, but not with four.
fn next_candidate(bytes: &[u8]) -> usize {
    const EMPTY: [u8; 256] = [0; 256];
    match bytes.starts_with(&EMPTY) {
        true => EMPTY.len() - 3,
        false => memchr(0, &bytes[1..]).map_or(bytes.len(), |it| it + 1),
    }
}
