use std::collections::VecDeque;

use bytes::{Buf, BufMut, Bytes, BytesMut};

/// Smaller pieces are copied, because each can keep a much larger buffer of HTTP/2 alive.
const SHARED_BYTES_MIN: usize = 64 << 10;
/// After this many copied bytes, the sender probably uses small frames throughout.
const RESERVE_AFTER_BYTES: usize = 8 << 10;

/// Bytes in the buffers in which they were received. No piece is empty.
#[derive(Debug, Clone, Default)]
pub struct Pieces {
    pieces: VecDeque<Bytes>,
    len: usize,
}

impl Pieces {
    pub fn iter(&self) -> impl Iterator<Item = &[u8]> + Clone {
        self.pieces.iter().map(AsRef::as_ref)
    }

    fn push(&mut self, piece: Bytes) {
        if !piece.is_empty() {
            self.len += piece.len();
            self.pieces.push_back(piece);
        }
    }
}

impl From<Bytes> for Pieces {
    fn from(bytes: Bytes) -> Self {
        let mut pieces = Self::default();
        pieces.push(bytes);
        pieces
    }
}

impl From<Pieces> for Vec<Bytes> {
    fn from(pieces: Pieces) -> Self {
        pieces.pieces.into()
    }
}

impl Buf for Pieces {
    fn remaining(&self) -> usize {
        self.len
    }

    fn chunk(&self) -> &[u8] {
        self.pieces.front().map_or(&[], AsRef::as_ref)
    }

    fn advance(&mut self, mut count: usize) {
        self.len = self.len.checked_sub(count).expect("at most the remaining bytes");
        while let Some(piece) = self.pieces.pop_front_if(|piece| piece.len() <= count) {
            count -= piece.len();
        }
        if let Some(piece) = self.pieces.front_mut() {
            piece.advance(count);
        }
    }

    /// Copies only if the bytes are in several pieces.
    fn copy_to_bytes(&mut self, len: usize) -> Bytes {
        if let Some(piece) = self.pieces.front().filter(|piece| piece.len() >= len) {
            let bytes = piece.slice(..len);
            self.advance(len);
            return bytes;
        }
        assert!(len <= self.len, "at most the remaining bytes");
        let mut bytes = BytesMut::with_capacity(len);
        bytes.put(self.take(len));
        bytes.freeze()
    }
}

/// Collects an announced number of bytes. However the sender splits them, it keeps a limited
/// number of the received buffers, and copies the other bytes.
#[derive(Debug)]
pub struct PiecesBuilder {
    pieces: Pieces,
    /// The bytes after `pieces`.
    copied: BytesMut,
    missing: usize,
    shared_left: usize,
}

impl PiecesBuilder {
    /// The caller must check `len` against its limit.
    #[must_use]
    pub fn new(len: usize) -> Self {
        // Flow control can split each frame once, and the first frame can be partial.
        let shared_left = 2 * len.div_ceil(crate::FRAME_BYTES_MAX as usize) + 1;
        Self { pieces: Pieces::default(), copied: BytesMut::new(), missing: len, shared_left }
    }

    #[must_use]
    pub fn missing(&self) -> usize {
        self.missing
    }

    /// # Panics
    /// If the piece has more than the missing bytes.
    pub fn push(&mut self, piece: Bytes) {
        assert!(piece.len() <= self.missing, "at most the announced bytes");
        let is_copying = self.copied.len() >= RESERVE_AFTER_BYTES;
        if is_copying && piece.len() < SHARED_BYTES_MIN || self.shared_left == 0 {
            self.copied.reserve(self.missing);
        }
        self.missing -= piece.len();
        if piece.len() < SHARED_BYTES_MIN || self.shared_left == 0 || self.is_reserved() {
            self.copied.extend_from_slice(&piece);
        } else {
            self.shared_left -= 1;
            self.pieces.push(std::mem::take(&mut self.copied).freeze());
            self.pieces.push(piece);
        }
    }

    /// Returns whether the buffer for copies is large. It must then be filled.
    fn is_reserved(&self) -> bool {
        self.copied.capacity() > 2 * SHARED_BYTES_MIN
    }

    #[must_use]
    pub fn finish(mut self) -> Pieces {
        self.pieces.push(self.copied.freeze());
        self.pieces
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn collect(bytes: &Bytes, step: usize) -> Vec<Bytes> {
        let mut builder = PiecesBuilder::new(bytes.len());
        bytes.chunks(step).for_each(|piece| builder.push(bytes.slice_ref(piece)));
        let pieces = Vec::from(builder.finish());
        assert!(pieces.concat() == *bytes, "{step}");
        pieces
    }

    #[test]
    fn i10_few_received_buffers_are_kept_however_the_bytes_are_split() {
        let bytes: Bytes = (0..251).cycle().take(1 << 20).collect();
        for (step, expected) in [(1, 0), (16 << 10, 0), (64 << 10, 3), (600 << 10, 2), (1 << 20, 1)]
        {
            let pieces = collect(&bytes, step);
            let shared = pieces.iter().filter(|it| bytes.as_ptr_range().contains(&it.as_ptr()));
            assert_eq!(shared.count(), expected, "{step}");
            assert!(pieces.len() <= expected + 1, "{step}");
        }
    }
}
