//! Cached access to the file, and the limits on time and memory.
//!
//! Every loop over a file reads through [`Reader`], so the limits here end all of them.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;

use crate::BLOCK_BYTES;

/// Most blocks read from one file. All stay in the cache, which takes 16 MiB.
const BLOCKS_MAX: usize = 256;
/// Most steps for one file. A read costs one step, and one more for every [`STEP_BYTES`].
const STEPS_MAX: usize = 200_000;
const STEP_BYTES: usize = 256;
/// Deepest nesting that a recursive parser follows.
pub(crate) const DEPTH_MAX: usize = 8;
/// Longest single read.
pub(crate) const READ_BYTES_MAX: usize = 1 << 20;
/// Longest part of a header or tag that is read.
pub(crate) const FIELD_BYTES_MAX: usize = 512;

const GPS_BLOCKS_MIN: u64 = 8;
const GPS_BLOCKS_MAX: u64 = 192;
const FILE_BYTES_PER_GPS_BLOCK: u64 = 4 << 20;
const GPS_SAMPLES_MAX: usize = 256;
/// Sampling stops this far from [`BLOCKS_MAX`], so that a long track does not count as damage.
const RESERVE_BLOCKS: usize = 32;

pub(crate) const BLOCK: u64 = BLOCK_BYTES as u64;

/// Byte offsets in the file.
pub(crate) type Span = Range<u64>;

pub(crate) struct Reader<'a> {
    pub(crate) size: u64,
    /// The file is damaged or unreadable, or a limit was reached.
    pub(crate) incomplete: bool,
    read_block: &'a mut dyn FnMut(u64) -> Option<Vec<u8>>,
    blocks: BTreeMap<u64, Vec<u8>>,
    steps_left: usize,
}

impl<'a> Reader<'a> {
    pub(crate) fn new(size: u64, read_block: &'a mut dyn FnMut(u64) -> Option<Vec<u8>>) -> Self {
        // Parsers can add 32-bit values to an offset in the file without overflow.
        let size = size.min(1 << 62);
        Self { size, incomplete: false, read_block, blocks: BTreeMap::new(), steps_left: STEPS_MAX }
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
            if !self.blocks.contains_key(&index) && self.blocks.len() < BLOCKS_MAX {
                self.blocks.insert(index, (self.read_block)(index)?);
            }
            let to = BLOCK_BYTES.min(from + length - bytes.len());
            bytes.extend_from_slice(self.blocks.get(&index)?.get(from..to)?);
        }
        Some(bytes)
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
    pub(crate) fn find_last<T>(
        &mut self,
        span: &Span,
        marker: [u8; 4],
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
        let Some(last) = count.checked_sub(1) else { return };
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
        self.blocks.len() + RESERVE_BLOCKS < BLOCKS_MAX && self.steps_left > STEPS_MAX / 4
    }
}
