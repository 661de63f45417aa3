//! Reads the framing of RocksDB's write-ahead log. RocksDB itself stops at the first invalid byte,
//! and does not say whether anything follows it.
//!
//! A file consists of blocks, and a record of fragments that do not cross a block. A record is one
//! write batch, which begins with its first sequence number and the number of its changes.

use std::ops::Range;

const BLOCK_BYTES: usize = 32 << 10;
/// Checksum (4 bytes), length (2) and type (1) of a fragment.
const HEADER_BYTES: usize = 7;
/// Sequence number (8 bytes) and count (4) of a batch.
const BATCH_HEADER_BYTES: usize = 12;
const CHECKSUM_MASK: u32 = 0xa282_ead8;

const WHOLE: u8 = 1;
const FIRST: u8 = 2;
const MIDDLE: u8 = 3;
const LAST: u8 = 4;

/// What one file contains.
#[derive(Debug, Default)]
pub(crate) struct Contents {
    /// Sequence numbers of each complete record before the first invalid byte.
    pub(crate) records: Vec<Range<u64>>,
    /// Offset of the end of these records.
    pub(crate) end: usize,
    /// First sequence number of each record that begins after the first invalid byte.
    pub(crate) stranded: Vec<u64>,
}

pub(crate) fn read(file: &[u8]) -> Contents {
    let (mut contents, mut at) = (Contents::default(), 0);
    // The beginning of the record whose last fragment is still to come.
    let mut open: Option<Vec<u8>> = None;
    loop {
        at = after_padding(at);
        let Some((kind, payload)) = fragment(file, at) else { break };
        let mut head = match (kind, open.take()) {
            (WHOLE | FIRST, None) => Vec::new(),
            (MIDDLE | LAST, Some(head)) => head,
            _ => break,
        };
        head.extend(payload.iter().take(BATCH_HEADER_BYTES - head.len()));
        at += HEADER_BYTES + payload.len();
        if matches!(kind, FIRST | MIDDLE) {
            open = Some(head);
            continue;
        }
        let Some(sequences) = sequences(&head) else { break };
        contents.records.push(sequences);
        contents.end = at;
    }
    while at < file.len() {
        let found = fragment(file, at);
        if let Some((WHOLE | FIRST, payload)) = found {
            contents.stranded.extend(sequences(payload).map(|it| it.start));
        }
        at += found.map_or(1, |(_, payload)| HEADER_BYTES + payload.len());
    }
    contents
}

/// Returns the offset of the first invalid fragment, if it has one of the types of recycled logs.
/// RocksDB reads such a fragment again and again for ever. A manifest has the same framing.
pub(crate) fn endless_fragment(file: &[u8]) -> Option<usize> {
    let mut at = 0;
    while let Some((_, payload)) = fragment(file, at) {
        at = after_padding(at + HEADER_BYTES + payload.len());
    }
    matches!(file.get(at + HEADER_BYTES - 1), Some(5..=8 | 11 | 131)).then_some(at)
}

/// Skips the end of a block if it has no room for a header.
fn after_padding(at: usize) -> usize {
    let left = BLOCK_BYTES - at % BLOCK_BYTES;
    if left < HEADER_BYTES { at + left } else { at }
}

/// Returns type and payload of the fragment at this offset, if its checksum is right.
fn fragment(file: &[u8], at: usize) -> Option<(u8, &[u8])> {
    let &[a, b, c, d, low, high, kind @ WHOLE..=LAST] = file.get(at..)?.first_chunk()? else {
        return None;
    };
    let bytes = HEADER_BYTES + usize::from(u16::from_le_bytes([low, high]));
    if at % BLOCK_BYTES + bytes > BLOCK_BYTES {
        return None;
    }
    let checked = file.get(at + HEADER_BYTES - 1..at + bytes)?;
    let checksum = crc_fast::crc32_iscsi(checked).rotate_right(15).wrapping_add(CHECKSUM_MASK);
    (checksum == u32::from_le_bytes([a, b, c, d])).then_some((kind, &checked[1..]))
}

fn sequences(batch: &[u8]) -> Option<Range<u64>> {
    let (first, rest) = batch.split_first_chunk()?;
    let (first, count) = (u64::from_le_bytes(*first), u32::from_le_bytes(*rest.first_chunk()?));
    Some(first..first.checked_add(count.into())?)
}
