//! Proves a part of a frame without disclosing the rest of it.

use std::ops::Range;

use crate::{ChainingValue, chaining_value::CV_BYTES, tree::frame_cv};

/// The smallest subtree of BLAKE3.
const PIECE_BYTES: usize = blake3::CHUNK_LEN;

/// Parses the result of [`write_partial_frame`] for a frame of `len` bytes that overlaps `range`.
/// Returns the chaining values of all pieces, and the position of the bytes that are in the range.
pub(crate) fn read_partial_frame(
    mut bytes: &[u8],
    (offset, len): (u64, usize),
    range: &Range<u64>,
) -> Option<(Vec<ChainingValue>, Range<usize>)> {
    let within = |at: u64| at.saturating_sub(offset).min(len as u64) as usize;
    let (start, end) = (within(range.start), within(range.end));
    let cv = |at: usize| {
        let piece_end = len.min(at + PIECE_BYTES);
        Some(match at < end && start < piece_end {
            true => frame_cv(bytes.split_off(..piece_end - at)?, offset + at as u64),
            false => ChainingValue(bytes.split_off(..CV_BYTES)?.try_into().ok()?),
        })
    };
    let cvs = (0..len).step_by(PIECE_BYTES).map(cv).collect::<Option<_>>()?;
    let first = start / PIECE_BYTES * CV_BYTES + start % PIECE_BYTES;
    bytes.is_empty().then(|| (cvs, first..first + end - start))
}

/// Appends each piece of 1 KiB of a frame: its bytes if it overlaps `range`, and otherwise its
/// chaining value. `offset` is that of the frame in the evidence.
pub fn write_partial_frame(frame: &[u8], offset: u64, range: &Range<u64>, out: &mut Vec<u8>) {
    for (piece, start) in frame.chunks(PIECE_BYTES).zip((offset..).step_by(PIECE_BYTES)) {
        match start < range.end && range.start < start + piece.len() as u64 {
            true => out.extend_from_slice(piece),
            false => out.extend_from_slice(&frame_cv(piece, start).0),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{ChainingValue, tree::subtree_cv};

    #[test]
    fn the_pieces_outside_the_range_are_hidden_and_still_prove_the_frame() {
        let frame: Vec<u8> = (0..251).cycle().take(3000).collect();
        let mut out = Vec::new();
        write_partial_frame(&frame, 65_536, &(66_560..66_561), &mut out);
        let (before, rest) = out.split_first_chunk().expect("a chaining value");
        let (piece, after) = rest.split_last_chunk().expect("a chaining value");
        assert_eq!(piece, &frame[1024..2048]);
        let cvs = [ChainingValue(*before), frame_cv(piece, 66_560), ChainingValue(*after)];
        assert_eq!(subtree_cv(&cvs), frame_cv(&frame, 65_536));
    }
}
