//! Finds the GPS packets of dashcams. No table names them and only one packet in thousands is one, so
//! they are picked out while the content passes by. The clock of the video is followed on the way.

use super::{Packet, TICKS_PER_SECOND, TICKS_WRAP, packet, stride};
use crate::gps::dashcam;
use crate::reader::{BLOCK, Reader};
use crate::scanner::{Scanner, Stream};
use crate::timeline::{Follower, Stamp};
use crate::{BLOCK_BYTES, Properties};

/// With more packets, every second one is dropped.
const KEPT_MAX: usize = 256;
const GPS_PID: u16 = 0x300;
const PRIVATE_STREAM_2: u8 = 0xbf;
/// A dashcam writes its first GPS packet within so many bytes, even without a fix.
const SEARCH_BYTES_MAX: u64 = 16 << 20;

#[derive(Clone, Default)]
pub(crate) struct Packets {
    stride: usize,
    /// The bytes of M2TS before the first sync byte, until they are skipped.
    prefix_bytes: usize,
    /// The start of a packet, from its sync byte on.
    partial: Vec<u8>,
    /// Absent once a packet was damaged.
    clock: Option<Follower>,
    frames: u64,
    /// Of the latest video frame.
    time: Option<u64>,
    found: u64,
    halvings: u32,
    kept: Vec<Record>,
    last: Option<Record>,
}

/// The time of the preceding frame, and the payload.
type Record = (Option<u64>, Vec<u8>);

impl Packets {
    pub(crate) fn new(head: &[u8]) -> Option<Self> {
        let stride = stride(head)?;
        let prefix_bytes = packet(&head[..stride]).map_or(0, |_| stride - Packet::SIZE);
        Some(Self { stride, prefix_bytes, clock: Some(Follower::default()), ..Self::default() })
    }

    pub(crate) fn can_have_positions(&self, seen_bytes: u64) -> bool {
        self.found > 0 || seen_bytes < SEARCH_BYTES_MAX
    }

    /// Returns the duration of a video stream, if all of its frames were seen.
    pub(super) fn duration_ms(&self, pid: u16) -> Option<u64> {
        let mut ended = self.clone();
        // No prefix follows the last packet of M2TS.
        if self.partial.len() >= Packet::SIZE {
            ended.visit(&self.partial);
        }
        ended.clock?.finish(pid)?.duration_ms()
    }

    /// Moves bytes to `partial`, and returns it when it has this length.
    fn fill(&mut self, bytes: &mut &[u8], length: usize) -> Option<Vec<u8>> {
        self.partial
            .extend_from_slice(bytes.split_off(..bytes.len().min(length - self.partial.len()))?);
        (self.partial.len() == length).then(|| std::mem::take(&mut self.partial))
    }

    pub(crate) fn push(&mut self, mut bytes: &[u8]) -> Option<()> {
        const UNIT_START: u8 = 0x40;
        const CONTENTS: u8 = 0x30;
        const ONLY_PAYLOAD: u8 = 0x10;
        let stride = self.stride;
        bytes.split_off(..std::mem::take(&mut self.prefix_bytes))?;
        if !self.partial.is_empty() {
            let whole = self.fill(&mut bytes, stride)?;
            self.visit(&whole);
        }
        loop {
            if *bytes.first()? != Packet::SYNC_BYTE {
                self.clock = None;
                bytes = &bytes[memchr::memchr(Packet::SYNC_BYTE, bytes)?..];
            }
            let Some(whole) = bytes.split_off(..stride) else {
                return self.fill(&mut bytes, stride).map(drop);
            };
            if whole[1] & UNIT_START != 0 || whole[3] & CONTENTS != ONLY_PAYLOAD {
                self.visit(whole);
            }
        }
    }

    fn visit(&mut self, bytes: &[u8]) -> Option<()> {
        let Some(packet) = packet(&bytes[..Packet::SIZE]) else {
            self.clock = None;
            return None;
        };
        let payload = packet.payload_unit_start_indicator().then(|| packet.payload())??;
        match (payload, u16::from(packet.pid())) {
            ([0, 0, 1, 0xe0..0xf0, ..], pid) => {
                let stamp = Stamp::of(&packet)?;
                (self.time, self.frames) = (Some(stamp.decoded), self.frames + 1);
                // The duration depends only on the order of the offsets.
                self.clock.as_mut()?.push(pid, self.frames, stamp);
            }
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

/// Decodes what was found. If nothing was seen, it scans the first block, or many for playback.
pub(super) fn add_positions(
    scanner: &Scanner,
    file: &mut Reader,
    info: &mut Properties,
    first_time: Option<u64>,
) {
    if let Some(Stream::Transport(packets)) = &scanner.stream {
        return packets.decode(info, first_time);
    }
    let blocks = if file.is_for_playback { file.size.div_ceil(BLOCK) } else { 1 };
    file.sample(blocks, 1, |file, index| {
        let block = file.read(&(index * BLOCK..file.size), BLOCK_BYTES)?;
        if let Some(mut packets) = Packets::new(&block) {
            packets.push(&block);
            packets.decode(info, first_time);
        }
        Some(())
    });
}
