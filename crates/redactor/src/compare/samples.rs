//! Compares the waves of a copy and its muted original, block by block and in each channel.

use std::{f64::consts::TAU, time::Duration};

use custos_core::redaction::Plan;
use custos_decoder::{Recording, SoundFormat};

use super::{Comparison, DifferenceKind, declared};
use crate::{Result, Work, sound::Sound};

/// AAC keeps high tones less exactly, so they count less from this frequency on.
const CORNER_HERTZ: f64 = 3000.0;
/// The power of an error may be this share of the power of the block,
const ERROR_SHARE: f64 = 0.2;
/// and this share of the loudest block around it with its high tones, because AAC smears in time,
const SMEAR_SHARE: f64 = 0.02;
/// and this much, which is 72 dB below the loudest sound.
const POWER_FLOOR: f64 = 64.0;
/// A block with less than this share of its power is muted.
const MUTED_SHARE: f64 = 0.05;
/// Encoders fill their last packet up, and only some versions of ffmpeg remove that again.
const LENGTH_TOLERANCE: Duration = Duration::from_millis(170);

/// Means of squared samples in one channel of a block.
#[derive(Clone, Copy, Default)]
struct Powers {
    unfiltered: f64,
    expected: f64,
    found: f64,
    error: f64,
}

#[derive(Clone, Copy, Default)]
struct Block {
    time: Duration,
    is_muted: bool,
    channels: [Powers; 2],
}

/// Two simple low-pass filters in a row.
#[derive(Clone, Copy, Default)]
struct Filter([f64; 2]);

impl Filter {
    fn pass(&mut self, sample: f64, weight: f64) -> f64 {
        self.0[0] += weight * (sample - self.0[0]);
        self.0[1] += weight * (self.0[0] - self.0[1]);
        self.0[1]
    }
}

/// Silence may continue the sound of the copy up to its `last_frame`.
pub(super) fn compare(
    work: Work,
    copy: &Recording,
    format: SoundFormat,
    last_frame: Duration,
    result: &mut Comparison,
) -> Result<()> {
    let mut original = Sound::open(work.original, format, work.plan, work.control)?;
    let mut copy = Sound::open(copy, format, &Plan::default(), work.control)?;
    let (mut recent, mut filters) = ([Block::default(); 3], [[Filter::default(); 2]; 2]);
    let [mut expected_end, mut found_end] = [Duration::ZERO; 2];
    loop {
        let time = original.time();
        let (expected, found) = (original.read()?, copy.read()?);
        let is_muted = declared::is_muted(work.plan, time..original.time());
        // Silence is due there, whatever the muting of the original has given.
        let expected = if is_muted { vec![0; expected.len()] } else { expected };
        expected_end = if expected.is_empty() { expected_end } else { time };
        found_end = if found.is_empty() { found_end } else { time };
        let blocks = match time <= expected_end.min(found_end) + LENGTH_TOLERANCE {
            true => [&expected, &found].map(|it| &it[..expected.len().min(found.len())]),
            false => [&expected[..], &found[..]],
        };
        let channels = [0, 1].map(|it| powers(blocks, format, it, &mut filters[it]));
        recent = [recent[1], recent[2], Block { time, is_muted, channels }];
        if let Some(kind) = [0, 1].into_iter().find_map(|channel| judge(&recent, channel)) {
            result.note(kind, recent[1].time, None);
        }
        if expected.is_empty() && found.is_empty() {
            break;
        }
    }
    let lacking = expected_end.saturating_sub(found_end);
    if lacking.max(found_end.saturating_sub(expected_end.max(last_frame))) > LENGTH_TOLERANCE {
        result.note(DifferenceKind::SoundLength, expected_end.min(found_end), None);
    }
    Ok(())
}

fn powers(
    blocks: [&[u8]; 2],
    format: SoundFormat,
    channel: usize,
    filters: &mut [Filter; 2],
) -> Powers {
    let (mut sum, channels) = (Powers::default(), format.channels as usize);
    if channel >= channels {
        return sum;
    }
    let weight = 1.0 - (-TAU * CORNER_HERTZ / f64::from(format.rate)).exp();
    let blocks = blocks.map(|it| it.as_chunks().0);
    let positions = (channel..blocks[0].len().max(blocks[1].len())).step_by(channels);
    let share = (positions.len() as f64).recip();
    for at in positions {
        let samples = blocks.map(|it| it.get(at).map_or(0.0, |it| i16::from_le_bytes(*it).into()));
        let [expected, found] = [0, 1].map(|it| filters[it].pass(samples[it], weight));
        sum.unfiltered += share * samples[0].powi(2);
        sum.expected += share * expected.powi(2);
        sum.found += share * found.powi(2);
        sum.error += share * (expected - found).powi(2);
    }
    sum
}

/// Judges the middle one of three blocks.
fn judge(blocks: &[Block; 3], channel: usize) -> Option<DifferenceKind> {
    let Block { time, is_muted, channels } = blocks[1];
    let Powers { expected, found, error, .. } = channels[channel];
    let loudest = blocks.iter().map(|it| it.channels[channel].unfiltered).fold(0.0, f64::max);
    // The delay of the encoder takes the place of the first 21 ms.
    let share = if time.is_zero() { 1.0 + ERROR_SHARE } else { ERROR_SHARE };
    if error <= share * expected + SMEAR_SHARE * loudest + POWER_FLOOR {
        None
    } else if is_muted {
        Some(DifferenceKind::MissingMute)
    } else if found < MUTED_SHARE * expected {
        Some(DifferenceKind::UndeclaredMute)
    } else {
        Some(DifferenceKind::Sound)
    }
}
