//! Splits the payload of a shard into messages, and assembles and verifies it.

use std::ops::Range;

use bytes::{Buf, Bytes};
pub use crc_fast::crc32_iscsi as crc32c;
use crc_fast::{CrcAlgorithm, Digest};
use custos_transport::{Pieces, PiecesBuilder};

use crate::limits::PIECE_BYTES_MAX;

/// Splits a payload into pieces of at most 1 MiB without copying it.
pub fn pieces(payload: Bytes) -> impl Iterator<Item = Bytes> + Send {
    let starts = (0..payload.len()).step_by(PIECE_BYTES_MAX);
    starts.map(move |start| payload.slice(start..payload.len().min(start + PIECE_BYTES_MAX)))
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PayloadError {
    #[error("piece is {len} bytes; must be 1 to {PIECE_BYTES_MAX}")]
    Piece { len: usize },
    #[error("payload is longer than the announced {expected} bytes")]
    TooLong { expected: usize },
    #[error("payload is {found} bytes; announced were {expected} bytes")]
    TooShort { expected: usize, found: usize },
    /// The payload was altered in transit.
    #[error("payload has CRC-32C {found:08x}; announced was {expected:08x}")]
    Checksum { expected: u32, found: u32 },
}

/// Checks the length and the checksum of a payload while it arrives.
pub struct PayloadCheck {
    expected: usize,
    /// The announced checksum, if there is one.
    checksum: Option<(u32, Digest)>,
    received: usize,
}

impl PayloadCheck {
    #[must_use]
    pub fn new(expected: usize, crc32c: impl Into<Option<u32>>) -> Self {
        let checksum = crc32c.into().map(|it| (it, Digest::new(CrcAlgorithm::Crc32Iscsi)));
        Self { expected, checksum, received: 0 }
    }

    /// Adds the data of a message, and returns its place in the payload.
    ///
    /// # Errors
    /// If the data is empty or too long, or the payload exceeds the announced length.
    pub fn push(&mut self, data: &Pieces) -> Result<Range<usize>, PayloadError> {
        let len = data.remaining();
        if !(1..=PIECE_BYTES_MAX).contains(&len) {
            return Err(PayloadError::Piece { len });
        }
        if len > self.expected - self.received {
            return Err(PayloadError::TooLong { expected: self.expected });
        }
        if let Some((_, digest)) = &mut self.checksum {
            data.iter().for_each(|bytes| digest.update(bytes));
        }
        self.received += len;
        Ok(self.received - len..self.received)
    }

    /// # Errors
    /// If the payload is incomplete or has another checksum.
    pub fn finish(self) -> Result<(), PayloadError> {
        let (expected, found) = (self.expected, self.received);
        if found != expected {
            return Err(PayloadError::TooShort { expected, found });
        }
        let Some((expected, digest)) = self.checksum else { return Ok(()) };
        let found = u32::try_from(digest.finalize()).expect("a CRC-32C has 32 bits");
        if found != expected {
            return Err(PayloadError::Checksum { expected, found });
        }
        Ok(())
    }
}

/// Collects and checks a received payload.
pub struct PayloadAssembly {
    check: PayloadCheck,
    pieces: PiecesBuilder,
}

impl PayloadAssembly {
    /// The caller must check `expected` against its limit.
    #[must_use]
    pub fn new(expected: usize, crc32c: impl Into<Option<u32>>) -> Self {
        Self { check: PayloadCheck::new(expected, crc32c), pieces: PiecesBuilder::new(expected) }
    }

    /// # Errors
    /// Those of [`PayloadCheck::push`].
    pub fn push(&mut self, data: impl Into<Pieces>) -> Result<(), PayloadError> {
        let data = data.into();
        self.check.push(&data)?;
        Vec::from(data).into_iter().for_each(|bytes| self.pieces.push(bytes));
        Ok(())
    }

    /// Returns the payload in the buffers in which it has arrived.
    ///
    /// # Errors
    /// Those of [`PayloadCheck::finish`].
    pub fn into_pieces(self) -> Result<Pieces, PayloadError> {
        self.check.finish().map(|()| self.pieces.finish())
    }

    /// Returns the payload in one buffer.
    ///
    /// # Errors
    /// Those of [`PayloadCheck::finish`].
    pub fn finish(self) -> Result<Bytes, PayloadError> {
        self.into_pieces().map(|mut pieces| pieces.copy_to_bytes(pieces.remaining()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn payload(len: usize) -> Bytes {
        (0..len).map(|at| u8::try_from(at % 251).expect("small")).collect()
    }

    fn assemble(
        pieces: impl Iterator<Item = Bytes>,
        len: usize,
        crc: u32,
    ) -> Result<Bytes, PayloadError> {
        let mut assembly = PayloadAssembly::new(len, crc);
        for piece in pieces {
            assembly.push(piece)?;
        }
        assembly.finish()
    }

    #[test]
    fn a_payload_is_split_without_copies_and_assembled() {
        for len in [1, PIECE_BYTES_MAX, PIECE_BYTES_MAX + 1, 3 * PIECE_BYTES_MAX + 7] {
            let whole = payload(len);
            let first = pieces(whole.clone()).next().expect("not empty");
            assert_eq!(first.as_ptr(), whole.as_ptr(), "{len}");
            let again = assemble(pieces(whole.clone()), len, crc32c(&whole)).expect("complete");
            assert_eq!(again, whole, "{len}");
        }
    }

    #[test]
    fn invalid_payloads_are_rejected() {
        let whole = payload(10);
        let crc = crc32c(&whole);
        let error =
            |pieces: Vec<Bytes>| assemble(pieces.into_iter(), 10, crc).expect_err("rejected");
        assert_eq!(
            error(vec![whole.slice(..9)]),
            PayloadError::TooShort { expected: 10, found: 9 }
        );
        assert_eq!(
            error(vec![whole.clone(), whole.slice(..1)]),
            PayloadError::TooLong { expected: 10 }
        );
        assert_eq!(error(vec![Bytes::new()]), PayloadError::Piece { len: 0 });
        let huge = payload(PIECE_BYTES_MAX + 1);
        assert_eq!(error(vec![huge]), PayloadError::Piece { len: PIECE_BYTES_MAX + 1 });
        let altered = Bytes::from_static(b"0123456789");
        assert!(matches!(error(vec![altered]), PayloadError::Checksum { .. }));
    }
}
