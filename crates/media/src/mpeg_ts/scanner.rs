//! Finds the GPS packets of dashcams. No table names them and only one packet in thousands is one, so
//! they are picked out while the content passes by.

use super::{Packet, TICKS_PER_SECOND, TICKS_WRAP, packet, pes, stride};
use crate::gps::dashcam;
use crate::reader::{BLOCK, Reader};
use crate::{BLOCK_BYTES, HEAD_BYTES, Properties};

/// With more packets, every second one is dropped.
const KEPT_MAX: usize = 256;
const GPS_PID: u16 = 0x300;
const PRIVATE_STREAM_2: u8 = 0xbf;
/// A dashcam writes its first GPS packet within so many bytes, even without a fix.
const SEARCH_BYTES_MAX: u64 = 16 << 20;

/// Sees consecutive bytes of a file, from any offset on, and keeps at most 64 KiB of them. It stops
/// at once unless they are a transport stream.
#[derive(Default)]
pub struct Scanner {
    seen_bytes: u64,
    stride: Option<usize>,
    /// The head until the format is known, and then the start of a packet.
    partial: Vec<u8>,
    /// Of the latest video frame.
    time: Option<u64>,
    found: u64,
    halvings: u32,
    kept: Vec<Record>,
    last: Option<Record>,
}

/// The time of the preceding frame, and the payload.
type Record = (Option<u64>, Vec<u8>);

impl Scanner {
    /// Whether further bytes can change the properties.
    #[must_use]
    pub fn wants_more(&self) -> bool {
        self.found > 0
            || self.seen_bytes < self.stride.map_or(HEAD_BYTES as u64, |_| SEARCH_BYTES_MAX)
    }

    /// Takes the next bytes.
    pub fn push(&mut self, mut bytes: &[u8]) {
        if !self.wants_more() {
            return;
        }
        self.seen_bytes += bytes.len() as u64;
        if self.stride.is_none()
            && let Some(head) = self.fill(&mut bytes, HEAD_BYTES)
        {
            self.stride = stride(&head);
            self.split(&head);
        }
        self.split(bytes);
    }

    /// Moves bytes to `partial`, and returns it when it has this length.
    fn fill(&mut self, bytes: &mut &[u8], length: usize) -> Option<Vec<u8>> {
        self.partial
            .extend_from_slice(bytes.split_off(..bytes.len().min(length - self.partial.len()))?);
        (self.partial.len() == length).then(|| std::mem::take(&mut self.partial))
    }

    fn split(&mut self, mut bytes: &[u8]) -> Option<()> {
        const UNIT_START: u8 = 0x40;
        let stride = self.stride?;
        if !self.partial.is_empty() {
            let whole = self.fill(&mut bytes, stride)?;
            self.visit(&whole);
        }
        loop {
            if *bytes.first()? != Packet::SYNC_BYTE {
                bytes = &bytes[memchr::memchr(Packet::SYNC_BYTE, bytes)?..];
            }
            let Some(whole) = bytes.split_off(..stride) else {
                return self.fill(&mut bytes, stride).map(drop);
            };
            if whole[1] & UNIT_START != 0 {
                self.visit(whole);
            }
        }
    }

    fn visit(&mut self, bytes: &[u8]) -> Option<()> {
        let packet = packet(&bytes[..Packet::SIZE]).filter(Packet::payload_unit_start_indicator)?;
        let payload = packet.payload()?;
        match (payload, u16::from(packet.pid())) {
            ([0, 0, 1, 0xe0..0xf0, ..], _) => self.time = Some(pes(payload)?.0),
            ([0, 0, 1, 0xc0..0xe0, ..], _) => {}
            ([0, 0, 1, PRIVATE_STREAM_2, ..], _) | (_, GPS_PID) => {
                self.last = Some((self.time, payload.to_vec()));
                if self.found.trailing_zeros() >= self.halvings {
                    self.kept.extend(self.last.take());
                }
                if self.kept.len() > KEPT_MAX {
                    self.kept = self.kept.drain(..).step_by(2).collect();
                    self.halvings += 1;
                }
                self.found += 1;
            }
            _ => {}
        }
        Some(())
    }

    /// Decodes what was found. If nothing was seen, it scans the first block, or many for playback.
    pub(super) fn add_positions(
        &self,
        file: &mut Reader,
        info: &mut Properties,
        first_time: Option<u64>,
    ) {
        self.decode(info, first_time);
        if self.seen_bytes == 0 {
            let blocks = if file.is_for_playback { file.size.div_ceil(BLOCK) } else { 1 };
            file.sample(blocks, 1, |file, index| {
                let mut scanner = Self::default();
                scanner.push(&file.read(&(index * BLOCK..file.size), BLOCK_BYTES)?);
                scanner.decode(info, first_time);
                Some(())
            });
        }
    }

    fn decode(&self, info: &mut Properties, first_time: Option<u64>) {
        for (time, payload) in self.kept.iter().chain(&self.last) {
            let ticks =
                time.zip(first_time).map(|(time, first)| time.wrapping_sub(first) % TICKS_WRAP);
            info.route.set_offset(ticks.filter(|it| *it < TICKS_WRAP / 2), TICKS_PER_SECOND);
            info.route.has_rough_offsets = true;
            dashcam::record(info, payload);
        }
    }
}
