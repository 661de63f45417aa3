//! Cached access to the file, and the limits on time and memory.
//!
//! Every loop over a file reads through [`Reader`], so the limits here end all of them.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;

use crate::{BLOCK_BYTES, ReadBlock};

/// Most blocks read from one file. All stay in the cache, which takes 16 MiB.
const BLOCKS_MAX: usize = 256;
/// Most steps for one file. A read costs one step, and one more for every [`STEP_BYTES`].
const STEPS_MAX: usize = 200_000;
const STEP_BYTES: usize = 256;
/// The same limits for clips and playlists. Their cache is emptied when it is full.
const PLAYBACK_BLOCKS_MAX: usize = 32_768;
const PLAYBACK_STEPS_MAX: usize = 16_000_000;
const PLAYBACK_CACHE_BLOCKS: usize = 64;
/// Deepest nesting that a recursive parser follows.
pub(crate) const DEPTH_MAX: usize = 8;
/// Longest single read.
pub(crate) const READ_BYTES_MAX: usize = 1 << 20;
/// Longest part of a header or tag that is read.
pub(crate) const FIELD_BYTES_MAX: usize = 512;

/// A block that is read back costs a gateway more than one that is uploaded, so the budget for
/// positions is a small share of the file.
const GPS_BLOCKS_MIN: u64 = 3;
const GPS_BLOCKS_MAX: u64 = 192;
const FILE_BYTES_PER_GPS_BLOCK: u64 = 8 << 20;
const GPS_SAMPLES_MAX: usize = 256;
const TRACK_SAMPLES_MAX: u64 = 512;
/// Sampling stops this far from [`BLOCKS_MAX`], so that a long track does not count as damage.
const RESERVE_BLOCKS: usize = 32;

pub(crate) const BLOCK: u64 = BLOCK_BYTES as u64;

/// Byte offsets in the file.
pub(crate) type Span = Range<u64>;

pub(crate) struct Reader<'a> {
    pub(crate) size: u64,
    /// The file is damaged or unreadable, or a limit was reached.
    pub(crate) incomplete: bool,
    /// Larger limits apply, and GPS positions are read in order.
    pub(crate) is_for_playback: bool,
    pub(crate) wants_positions: bool,
    read_block: ReadBlock<'a>,
    blocks_left: usize,
    blocks: BTreeMap<u64, Vec<u8>>,
    steps_left: usize,
}

impl<'a> Reader<'a> {
    pub(crate) fn new(size: u64, read_block: ReadBlock<'a>) -> Self {
        // Parsers can add 32-bit values to an offset in the file without overflow.
        let size = size.min(1 << 62);
        Self {
            size,
            incomplete: false,
            is_for_playback: false,
            wants_positions: true,
            read_block,
            blocks_left: BLOCKS_MAX,
            blocks: BTreeMap::new(),
            steps_left: STEPS_MAX,
        }
    }

    pub(crate) fn for_playback(size: u64, read_block: ReadBlock<'a>) -> Self {
        let (blocks_left, steps_left) = (PLAYBACK_BLOCKS_MAX, PLAYBACK_STEPS_MAX);
        Self { is_for_playback: true, blocks_left, steps_left, ..Self::new(size, read_block) }
    }

    /// Whether no read has failed.
    pub(crate) fn is_readable(&self) -> bool {
        self.steps_left > 0
    }

    /// Counts work that needs no reads.
    pub(crate) fn spend(&mut self, steps: usize) -> Option<()> {
        self.steps_left = self.steps_left.saturating_sub(steps);
        self.is_readable().then_some(())
    }

    /// Reads all of `span`, unless it is longer than `bytes_max`.
    pub(crate) fn read_all(&mut self, span: &Span, bytes_max: usize) -> Option<Vec<u8>> {
        let length = usize::try_from(span.end.saturating_sub(span.start)).ok()?;
        let mut bytes = Vec::with_capacity(Some(length).filter(|it| *it <= bytes_max)?);
        for start in span.clone().step_by(READ_BYTES_MAX) {
            bytes.extend(self.read(&(start..span.end), READ_BYTES_MAX)?);
        }
        Some(bytes)
    }

    /// Reads up to `bytes_max` from the start of `span`. After one failure, all reads fail.
    pub(crate) fn read(&mut self, span: &Span, bytes_max: usize) -> Option<Vec<u8>> {
        let available = span.end.min(self.size).saturating_sub(span.start);
        let length = available.min(bytes_max.min(READ_BYTES_MAX) as u64);
        let bytes = self.copy(span.start, length as usize);
        if bytes.is_none() {
            self.steps_left = 0;
            self.incomplete = true;
        }
        bytes
    }

    fn copy(&mut self, start: u64, length: usize) -> Option<Vec<u8>> {
        self.steps_left = self.steps_left.checked_sub(1 + length / STEP_BYTES)?;
        let mut bytes = Vec::with_capacity(length);
        while bytes.len() < length {
            let at = start + bytes.len() as u64;
            let (index, from) = (at / BLOCK, (at % BLOCK) as usize);
            if !self.blocks.contains_key(&index) {
                self.blocks_left = self.blocks_left.checked_sub(1)?;
                if self.is_for_playback && self.blocks.len() == PLAYBACK_CACHE_BLOCKS {
                    self.blocks.clear();
                }
                self.blocks.insert(index, (self.read_block)(index)?);
            }
            let to = BLOCK_BYTES.min(from + length - bytes.len());
            bytes.extend_from_slice(self.blocks.get(&index)?.get(from..to)?);
        }
        Some(bytes)
    }

    /// Reads a part in which vendors store arbitrary bytes, so that a wrong size is no damage.
    pub(crate) fn leniently<T>(&mut self, read: impl FnOnce(&mut Self) -> T) -> T {
        let incomplete = self.incomplete;
        let result = read(self);
        self.incomplete = incomplete || !self.is_readable();
        result
    }

    /// Records damage if `value` is absent.
    pub(crate) fn require<T>(&mut self, value: Option<T>) -> Option<T> {
        self.incomplete |= value.is_none();
        value
    }

    /// Removes an element from the front of `rest` and returns its body, cut to fit if necessary.
    pub(crate) fn take(&mut self, rest: &mut Span, header_bytes: u64, body_bytes: u64) -> Span {
        let start = rest.start + header_bytes;
        let end = start.saturating_add(body_bytes);
        self.incomplete |= end > rest.end;
        rest.start = end.min(rest.end);
        start.min(rest.end)..rest.start
    }

    /// Searches `span` backwards for a `marker` whose offset `accept` turns into a value.
    pub(crate) fn find_last<T, const N: usize>(
        &mut self,
        span: &Span,
        marker: [u8; N],
        mut accept: impl FnMut(&mut Self, u64) -> Option<T>,
    ) -> Option<T> {
        for index in (span.start / BLOCK..span.end.div_ceil(BLOCK)).rev() {
            let start = span.start.max(index * BLOCK);
            let bytes = self.read(&(start..span.end), BLOCK_BYTES + marker.len() - 1)?;
            let found = memchr::memmem::rfind_iter(&bytes, &marker)
                .find_map(|at| accept(self, start + at as u64));
            if found.is_some() {
                return found;
            }
        }
        None
    }

    /// Visits evenly spread indexes below `count` until the GPS budget, which `tracks` tracks
    /// share, is spent. The order is first, last, and then the middle of the largest gap.
    pub(crate) fn sample(
        &mut self,
        count: u64,
        tracks: usize,
        mut visit: impl FnMut(&mut Self, u64) -> Option<()>,
    ) {
        let Some(last) = count.checked_sub(1).filter(|_| self.wants_positions) else { return };
        if self.is_for_playback {
            let samples = count.min(TRACK_SAMPLES_MAX);
            for number in 0..samples {
                let index = u128::from(last) * u128::from(number) / u128::from(samples - 1).max(1);
                visit(self, index as u64);
            }
            return;
        }
        let budget = (GPS_BLOCKS_MIN + self.size / FILE_BYTES_PER_GPS_BLOCK).min(GPS_BLOCKS_MAX);
        let blocks_end = self.blocks.len() + budget as usize / tracks;
        let mut gaps = VecDeque::from([0..1, last.max(1)..count, 1..last]);
        let mut visited = 0;
        while let Some(gap) = gaps.pop_front()
            && visited < GPS_SAMPLES_MAX
            && (visited < 2 || self.blocks.len() < blocks_end)
            && self.has_reserve()
        {
            if !gap.is_empty() {
                let middle = gap.start.midpoint(gap.end);
                self.incomplete |= visit(self, middle).is_none();
                gaps.extend([gap.start..middle, middle + 1..gap.end]);
                visited += 1;
            }
        }
    }

    /// Whether the limits leave room for optional reads.
    pub(crate) fn has_reserve(&self) -> bool {
        self.blocks_left > RESERVE_BLOCKS && self.steps_left > STEPS_MAX / 4
    }
}
