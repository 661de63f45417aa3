//! Reads the part of the sound that a plan names, with silence in place of what it mutes.

use std::{ops::Range, time::Duration};

use custos_core::redaction::{MaskKind, Plan, TIME_MS_MAX};
use custos_decoder::{Control, Recording, Samples, SoundFormat};

use crate::Result;

/// Containers round the times of sound, so silence begins this much earlier, and ends as much later.
const MARGIN_MS: u64 = 10;
const BLOCKS_PER_SECOND: u64 = 25;

/// All positions count samples of one channel from the start of the file.
pub(crate) struct Sound {
    pub(crate) format: SoundFormat,
    samples: Samples,
    span: Range<u64>,
    position: u64,
    muted: Vec<Range<u64>>,
}

impl Sound {
    pub(crate) fn open(
        file: &Recording,
        format: SoundFormat,
        plan: &Plan,
        control: &Control,
    ) -> Result<Self> {
        let at = |ms: u64| (ms.min(TIME_MS_MAX) * u64::from(format.rate)).div_ceil(1000);
        let mutes = plan.masks.iter().filter(|it| it.kind == MaskKind::Mute && !it.off);
        let muted = Vec::from_iter(mutes.map(|it| {
            let end = it.end_ms.unwrap_or(TIME_MS_MAX).saturating_add(1 + MARGIN_MS);
            at(it.start_ms.saturating_sub(MARGIN_MS))..at(end)
        }));
        let span = at(plan.start_ms)..at(plan.end_ms.unwrap_or(TIME_MS_MAX));
        let samples = file.samples(format, control)?;
        let mut sound = Self { format, samples, position: span.start, span, muted };
        for skipped in (0..sound.position).step_by(format.rate as usize) {
            sound.samples.read(sound.bytes((sound.position - skipped).min(format.rate.into())))?;
        }
        Ok(sound)
    }

    /// Returns the time of the next block, from the start of the span.
    pub(crate) fn time(&self) -> Duration {
        Duration::from_secs(self.position - self.span.start) / self.format.rate
    }

    /// Returns the next block. The last one is shorter, and those after it are empty.
    pub(crate) fn read(&mut self) -> Result<Vec<u8>> {
        let Range { start, end } = self.next_block();
        let mut block =
            self.samples.read(self.bytes(end.min(self.span.end).saturating_sub(start)))?;
        let length = block.len();
        for mute in &self.muted {
            let offset = |at: u64| self.bytes(at.saturating_sub(start)).min(length);
            block[offset(mute.start)..offset(mute.end)].fill(0);
        }
        self.position = end;
        Ok(block)
    }

    fn next_block(&self) -> Range<u64> {
        self.position..self.position + u64::from(self.format.rate) / BLOCKS_PER_SECOND
    }

    fn bytes(&self, samples: u64) -> usize {
        samples as usize * self.format.channels as usize * size_of::<i16>()
    }
}
