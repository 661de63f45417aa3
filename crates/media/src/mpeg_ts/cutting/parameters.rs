//! Gives the first frame of a clip the parameter sets of H.264 or H.265, which some streams state
//! only once. Players need them in the frame's own PES packet, so the header of the clip has the
//! first transport packet of the frame, with the parameter sets inserted.

use std::ops::RangeInclusive;

use memchr::memmem;
use mpeg2ts_reader::packet::Packet;

use super::{FRAME_HEAD_BYTES, data};
use crate::mpeg_ts::timeline::find_in;
use crate::mpeg_ts::{packet, pes};
use crate::playback::frames::Coding;
use crate::reader::{BLOCK, Reader, Span};

const START_CODE: [u8; 3] = [0, 0, 1];
const PAYLOAD_BYTES: usize = Packet::SIZE - 4;
const SETS_MAX: usize = 256;

/// Returns what lies between the start codes.
pub(super) fn units(bytes: &[u8]) -> impl Iterator<Item = &[u8]> {
    memmem::find_iter(bytes, &START_CODE).map(|at| {
        let rest = &bytes[at + START_CODE.len()..];
        &rest[..memmem::find(rest, &START_CODE).unwrap_or(rest.len())]
    })
}

/// Returns the types of the parameter sets. The next type is the delimiter of frames.
fn kinds(coding: Coding) -> RangeInclusive<u8> {
    if coding == Coding::H264 { 7..=8 } else { 32..=34 }
}

/// Whether the start of a frame has a sequence parameter set.
pub(super) fn are_in(coding: Coding, head: &[u8]) -> bool {
    units(head).any(|it| coding.kind(it) == Some(kinds(coding).end() - 1))
}

/// Returns the packets that replace `first`, the first packet of a frame.
pub(super) fn insert(file: &mut Reader, coding: Coding, first: &Span) -> Option<Vec<u8>> {
    let original = file.read(first, usize::MAX)?;
    let (parsed, stride) = (packet(&original)?, original.len());
    let mut payload = parsed.payload()?.to_vec();
    let (length, data) = (payload.len(), pes(&payload)?.1);
    let code = memmem::find(data, &START_CODE)? + START_CODE.len();
    let delimiter = match coding.kind(&data[code..])? == kinds(coding).end() + 1 {
        true => code + if coding == Coding::H264 { 2 } else { 3 },
        false => 0,
    };
    let at = length - data.len().checked_sub(delimiter)?;
    let mut reach = BLOCK;
    let sets = loop {
        let span = first.start.saturating_sub(reach)..first.start;
        match latest(file, stride, coding, parsed.pid().into(), span) {
            None if reach < first.start => reach *= 4,
            sets => break sets?,
        }
    };
    payload.splice(at..at, sets);
    // A PES packet of video need not state its length.
    payload[4..6].fill(0);

    let mut packets = [&original[..stride - length], &payload[..length]].concat();
    let sync = stride - Packet::SIZE;
    for chunk in payload[length..].chunks(PAYLOAD_BYTES) {
        let stuffing = PAYLOAD_BYTES - chunk.len();
        let control = if stuffing == 0 { 0x10 } else { 0x30 };
        packets.extend(&original[..=sync]);
        packets.extend([original[sync + 1] & 0x1f, original[sync + 2], control]);
        let field = [stuffing.saturating_sub(1) as u8, 0].into_iter();
        packets.extend(field.chain(std::iter::repeat(0xff)).take(stuffing));
        packets.extend(chunk);
    }
    // The continuity counters lead up to that of the original.
    for (back, packet) in packets.chunks_mut(stride).rev().enumerate() {
        let counter = original[sync + 3].wrapping_sub(back as u8) & 0x0f;
        packet[sync + 3] = packet[sync + 3] & 0xf0 | counter;
    }
    Some(packets)
}

/// Returns the last full series of parameter sets in `span`, and the changes after it.
fn latest(
    file: &mut Reader,
    stride: usize,
    coding: Coding,
    pid: u16,
    span: Span,
) -> Option<Vec<u8>> {
    let (kinds, mut sets, mut head) = (kinds(coding), Vec::<(u8, Vec<u8>)>::new(), Vec::new());
    let mut take = |head: &mut Vec<u8>| {
        for unit in units(head) {
            let Some(kind) = coding.kind(unit).filter(|it| kinds.contains(it)) else { continue };
            if kind == *kinds.start() && sets.last().is_some_and(|it| it.0 != kind) {
                sets.clear();
            }
            sets.retain(|it| it.1 != unit);
            sets.extend((sets.len() < SETS_MAX).then(|| (kind, unit.to_vec())));
        }
        head.clear();
    };
    find_in(file, stride, span, |_, packet| {
        (u16::from(packet.pid()) == pid).then_some(())?;
        if packet.payload_unit_start_indicator() {
            take(&mut head);
        }
        if head.len() < FRAME_HEAD_BYTES {
            head.extend(data(&packet));
        }
        None::<()>
    });
    take(&mut head);
    let has_all = kinds.into_iter().all(|kind| sets.iter().any(|it| it.0 == kind));
    let bytes = sets.iter().flat_map(|it| [&[0][..], &START_CODE, &it.1].concat());
    (has_all && sets.len() < SETS_MAX).then(|| bytes.collect())
}
