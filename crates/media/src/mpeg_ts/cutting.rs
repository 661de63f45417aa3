//! Clips and playlists of transport streams. They have no index, so key frames are found by
//! scanning from estimated positions.

use std::ops::Range;

use custos_core::media::{Container, MediaInfo};
use mpeg2ts_reader::packet::Packet;

use super::{
    M2TS_BYTES, SEARCH_BLOCKS_MAX, SYNC_PACKETS, TICKS_WRAP, duration, find_unit, packet, pes,
    program, starts_in_sync, stride,
};
use crate::BLOCK_BYTES;
use crate::playback::{ClipFile, Playlist};
use crate::reader::{BLOCK, Reader, Span};

/// Longest distance between two key frames.
const KEY_DISTANCE_MAX: u64 = 64 << 20;
/// A playlist has about this many segments, because each costs a scan to the next key frame.
const SEGMENTS_MAX: u64 = 128;
const TICKS_PER_MS: u64 = 90;

/// The video of a transport stream.
struct Video {
    stride: usize,
    pid: u16,
    codec: String,
    first_ticks: u64,
}

#[derive(Clone, Copy)]
struct Frame {
    /// Includes the tables that directly precede the frame.
    offset: u64,
    has_tables: bool,
    ms: u64,
    is_key: bool,
}

impl Video {
    fn find(file: &mut Reader) -> Option<Self> {
        let stride = stride(&file.read(&(0..file.size), (SYNC_PACKETS + 1) * M2TS_BYTES)?)?;
        let mut info = MediaInfo::of_container(Container::MpegTs);
        let program = |_, unit: &[u8]| program(unit, &mut info, stride);
        let pid = find_unit(file, stride, SEARCH_BLOCKS_MAX, program)?.video?;
        let ticks = |found, unit: &[u8]| (found == pid).then(|| Some(pes(unit)?.0))?;
        let first_ticks = find_unit(file, stride, SEARCH_BLOCKS_MAX, ticks)?;
        Some(Self { stride, pid, codec: info.video_codec?, first_ticks })
    }

    /// Passes the packets in `span` with their offsets to `accept` until it returns a value.
    fn find_packet<T>(
        &self,
        file: &mut Reader,
        mut span: Span,
        mut accept: impl FnMut(u64, Packet) -> Option<T>,
    ) -> Option<T> {
        let lookahead = SYNC_PACKETS * self.stride;
        let mut is_in_sync = false;
        while span.start < span.end.min(file.size) {
            let bytes = file.read(&(span.start..file.size), BLOCK_BYTES + lookahead)?;
            let mut at = 0;
            while at < BLOCK_BYTES {
                is_in_sync = is_in_sync || starts_in_sync(bytes.get(at..)?, self.stride);
                match packet(bytes.get(at..at + self.stride)?).filter(|_| is_in_sync) {
                    Some(packet) => match accept(span.start + at as u64, packet) {
                        Some(found) => return Some(found),
                        None => at += self.stride,
                    },
                    None => (at, is_in_sync) = (at + 1, false),
                }
            }
            span.start += at as u64;
        }
        None
    }

    fn find_frame(
        &self,
        file: &mut Reader,
        from: u64,
        mut accept: impl FnMut(Frame) -> bool,
    ) -> Option<Frame> {
        let mut tables = None;
        self.find_packet(file, from..from + KEY_DISTANCE_MAX, |offset, packet| {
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
    fn bisect(&self, file: &mut Reader, ms: u64) -> u64 {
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

    /// Returns the packets of the first program association table and program map table.
    fn tables(&self, file: &mut Reader) -> Option<[Span; 2]> {
        let [association, map] = [0, 2].map(|table_id| {
            self.find_packet(file, 0..SEARCH_BLOCKS_MAX * BLOCK, |offset, packet| {
                let payload = packet.payload().filter(|_| packet.payload_unit_start_indicator())?;
                let is_match = (u16::from(packet.pid()) == 0) == (table_id == 0)
                    && payload.get(1 + usize::from(*payload.first()?)) == Some(&table_id);
                is_match.then(|| offset..offset + self.stride as u64)
            })
        });
        Some([association?, map?])
    }
}

pub(crate) fn clip(file: &mut Reader, ms: &Range<u64>) -> Option<ClipFile> {
    let video = Video::find(file)?;
    let (mut from, mut distance, mut key) = (video.bisect(file, ms.start), BLOCK, None);
    let start = loop {
        video.find_frame(file, from, |frame| {
            if frame.is_key && (frame.ms <= ms.start || (from == 0 && key.is_none())) {
                key = Some(frame);
            }
            frame.ms > ms.start && (from > 0 || key.is_some())
        });
        if key.is_some() || from == 0 || distance > KEY_DISTANCE_MAX {
            break key?;
        }
        (from, distance) = (from.saturating_sub(distance), distance * 2);
    };
    let from = video.bisect(file, ms.end - 1).max(start.offset);
    let (end, end_ms) = match video.find_frame(file, from, |it| it.ms >= ms.end) {
        Some(frame) => (frame.offset, frame.ms),
        None if file.size - from > KEY_DISTANCE_MAX => return None,
        None => (file.size, duration(file, video.stride, video.pid)?),
    };
    (start.offset < end && ms.start < end_ms).then_some(())?;
    let index = video.tables(file)?.to_vec();
    let mut header = Vec::new();
    for table in &index {
        header.extend(file.read(table, M2TS_BYTES)?);
    }
    let media = Vec::from_iter(Some(start.offset..end));
    Some(ClipFile { header, index, media, covered_ms: start.ms..end_ms })
}

pub(crate) fn playlist(file: &mut Reader) -> Option<Playlist> {
    let video = Video::find(file).filter(|it| it.stride == Packet::SIZE)?;
    let [association, map] = video.tables(file)?;
    let mut playlist = Playlist::new(None);
    let step = (file.size / SEGMENTS_MAX).max(BLOCK);
    let mut from = 0;
    while let Some(key) = video.find_frame(file, from, |it| it.is_key) {
        if !key.has_tables && association.start < map.start {
            playlist.header = Some(association.start..map.end);
        }
        playlist.add_key_frame(key.offset, key.ms);
        from = key.offset + step;
    }
    let end = file.size - (file.size - association.start) % Packet::SIZE as u64;
    playlist.finish(end, duration(file, video.stride, video.pid)?)
}
