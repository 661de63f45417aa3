//! Finds frames by their first packet alone, for playlists and [`v1`](super::v1).

use custos_core::media::{FileProperties, Format};

use crate::mpeg_ts::timeline::find_in;
use crate::mpeg_ts::{
    M2TS_BYTES, SEARCH_BLOCKS_MAX, SYNC_PACKETS, TICKS_WRAP, find_unit, pes, program, stride,
};
use crate::reader::{BLOCK, Reader};

/// Longest distance between two key frames.
pub(super) const KEY_DISTANCE_MAX: u64 = 64 << 20;
pub(super) const TICKS_PER_MS: u64 = 90;

/// The video of a transport stream.
pub(super) struct Video {
    pub(super) stride: usize,
    pub(super) pid: u16,
    codec: String,
    first_ticks: u64,
}

#[derive(Clone, Copy)]
pub(super) struct Frame {
    /// Includes the tables that directly precede the frame.
    pub(super) offset: u64,
    pub(super) has_tables: bool,
    /// The offset of its first packet, and the decoding time that this states.
    pub(super) packet: u64,
    pub(super) clock: u64,
    /// From the first frame, if the clock does not restart.
    pub(super) ms: u64,
    pub(super) is_key: bool,
}

impl Video {
    pub(super) fn find(file: &mut Reader) -> Option<Self> {
        let stride = stride(&file.read(&(0..file.size), (SYNC_PACKETS + 1) * M2TS_BYTES)?)?;
        let mut info = FileProperties::of_format(Format::MpegTs);
        let program = |_, unit: &[u8]| program(unit, &mut info, stride);
        let pid = find_unit(file, stride, SEARCH_BLOCKS_MAX, program)?.video?;
        let ticks = |found, unit: &[u8]| (found == pid).then(|| Some(pes(unit)?.0))?;
        let first_ticks = find_unit(file, stride, SEARCH_BLOCKS_MAX, ticks)?;
        Some(Self { stride, pid, codec: info.video_codec?, first_ticks })
    }

    pub(super) fn find_frame(
        &self,
        file: &mut Reader,
        from: u64,
        mut accept: impl FnMut(Frame) -> bool,
    ) -> Option<Frame> {
        let mut tables = None;
        find_in(file, self.stride, from..from + KEY_DISTANCE_MAX, |offset, packet| {
            let pid = u16::from(packet.pid());
            if pid != self.pid {
                tables = tables.or((pid == 0).then_some(offset));
                return None;
            }
            let tables = tables.take();
            let payload = packet.payload().filter(|_| packet.payload_unit_start_indicator());
            let (ticks, data) = pes(payload?)?;
            let is_marked =
                packet.adaptation_field().is_some_and(|it| it.random_access_indicator());
            let frame = Frame {
                offset: tables.unwrap_or(offset),
                has_tables: tables.is_some(),
                packet: offset,
                clock: ticks,
                ms: ticks.wrapping_sub(self.first_ticks) % TICKS_WRAP / TICKS_PER_MS,
                is_key: is_marked || self.starts_key_frame(data),
            };
            accept(frame).then_some(frame)
        })
    }

    /// Looks for an IDR picture, or for the parameters that precede one.
    fn starts_key_frame(&self, data: &[u8]) -> bool {
        let mut codes =
            memchr::memmem::find_iter(data, &[0, 0, 1]).filter_map(|at| data.get(at + 3));
        codes.any(|code| match self.codec.as_str() {
            "h264" => matches!(code & 0x1f, 5 | 7),
            "hevc" => matches!(code >> 1, 19..=21 | 32 | 33),
            _ => matches!(code, 0xb0 | 0xb3),
        })
    }

    /// Returns an offset shortly before the first frame that is later than `ms`.
    pub(super) fn bisect(&self, file: &mut Reader, ms: u64) -> u64 {
        let mut span = 0..file.size;
        while span.end - span.start > BLOCK {
            let middle = span.start.midpoint(span.end);
            match self.find_frame(file, middle, |_| true) {
                Some(frame) if frame.ms <= ms => span.start = middle,
                _ => span.end = middle,
            }
        }
        span.start
    }
}
