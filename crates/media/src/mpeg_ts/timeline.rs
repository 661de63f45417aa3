//! Reads the clock of a transport stream for its [`Timeline`].

use mpeg2ts_reader::packet::Packet;
use mpeg2ts_reader::pes::{PesContents, PesHeader, PtsDts};

use super::{SYNC_PACKETS, packet, starts_in_sync};
use crate::BLOCK_BYTES;
use crate::reader::{BLOCK, Reader, Span};
pub(super) use crate::timeline::{Stamp, Timeline};

impl Stamp {
    pub(super) fn of(packet: &Packet) -> Option<Self> {
        let unit = packet.payload_unit_start_indicator().then(|| packet.payload())??;
        let [0, 0, 1, _, _, _, 0x80..0xc0, ..] = unit else { return None };
        let PesContents::Parsed(Some(contents)) = PesHeader::from_bytes(unit)?.contents() else {
            return None;
        };
        let (shown, decoded) = match contents.pts_dts().ok()? {
            PtsDts::PtsOnly(Ok(time)) => (time.value(), time.value()),
            PtsDts::Both { pts: Ok(pts), dts: Ok(dts) } => (pts.value(), dts.value()),
            _ => return None,
        };
        Some(Self { shown, decoded })
    }
}

/// Passes the packets in `span` with their offsets to `accept` until it returns a value.
pub(super) fn find_in<T>(
    file: &mut Reader,
    stride: usize,
    span: Span,
    mut accept: impl FnMut(u64, Packet) -> Option<T>,
) -> Option<T> {
    let (mut start, mut bytes, mut is_in_sync) = (span.start, Vec::new(), false);
    loop {
        let from = start + bytes.len() as u64;
        let more = file.read(&(from..span.end), BLOCK_BYTES - (from % BLOCK) as usize);
        bytes.extend(more.filter(|it| !it.is_empty())?);
        let mut at = 0;
        while bytes.len() - at >= stride * if is_in_sync { 1 } else { SYNC_PACKETS } {
            is_in_sync = is_in_sync || starts_in_sync(&bytes[at..], stride);
            if let Some(packet) = packet(&bytes[at..at + stride]).filter(|_| is_in_sync) {
                if let Some(found) = accept(start + at as u64, packet) {
                    return Some(found);
                }
                at += stride;
            } else {
                file.incomplete |= std::mem::take(&mut is_in_sync);
                let rest = &bytes[at + 1 + stride - Packet::SIZE..];
                at += 1 + memchr::memchr(Packet::SYNC_BYTE, rest).unwrap_or(rest.len());
            }
        }
        bytes.drain(..at);
        start += at as u64;
    }
}

impl Timeline {
    /// Returns `None` if the stream has no frames, or too many restarts for the limits of `file`.
    pub(super) fn read(file: &mut Reader, stride: usize, pid: u16) -> Option<Self> {
        Self::search(file, (SYNC_PACKETS * stride) as u64, &|file, span, accept| {
            find_in(file, stride, span, |offset, packet| {
                accept(offset, (u16::from(packet.pid()) == pid).then(|| Stamp::of(&packet))??)
            })
        })
    }
}
