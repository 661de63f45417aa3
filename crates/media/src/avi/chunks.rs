//! Counts the chunks of an AVI whose recorder has not written their number, as after a loss of power.

use memchr::memmem;

use crate::BLOCK_BYTES;
use crate::fields::{decimal, le32};
use crate::reader::Reader;
use crate::scanner::{Scanner, Stream};

const HEADER_BYTES: usize = 8;
/// A larger file is counted only while it passes a [`Scanner`].
const READ_BACK_BYTES_MAX: u64 = 12 << 20;

#[derive(Clone, Default)]
pub(crate) struct Chunks {
    /// The offset of the next byte of a header.
    next: u64,
    /// What has arrived of that header.
    header: Vec<u8>,
    /// Chunks and bytes by the number of their stream, which has two digits.
    streams: Vec<(u64, u64)>,
}

impl Chunks {
    pub(crate) fn if_needed(head: &[u8]) -> Option<Self> {
        super::matches(head).then_some(())?;
        let first = head.get(memmem::find(head, b"strh")? + HEADER_BYTES..)?;
        super::stated_length(first).is_none().then(Self::default)
    }

    pub(super) fn of(file: &mut Reader, scanner: &Scanner) -> Option<Self> {
        if let Some(Stream::Avi(chunks)) = scanner.of_whole(file.size) {
            return Some(chunks.clone());
        }
        let mut chunks = (file.size <= READ_BACK_BYTES_MAX).then(Self::default)?;
        while chunks.next < file.size {
            chunks.push(chunks.next, &file.read(&(chunks.next..file.size), BLOCK_BYTES)?);
        }
        Some(chunks)
    }

    /// Takes the bytes from `offset` on, which is not beyond the next header.
    pub(crate) fn push(&mut self, offset: u64, bytes: &[u8]) {
        while let Some(byte) = usize::try_from(self.next - offset).ok().and_then(|at| bytes.get(at))
        {
            self.header.push(*byte);
            self.next += 1;
            if self.header.len() == HEADER_BYTES {
                self.next = self.count().map_or(u64::MAX, |skipped| self.next + skipped);
                self.header.clear();
            }
        }
    }

    /// Returns the distance to the next header, or `None` where the recording has ended.
    fn count(&mut self) -> Option<u64> {
        let (kind, size) = (&self.header[..4], u64::from(le32(&self.header, 4)?));
        match kind {
            // Their sizes are as unreliable as the lengths.
            b"RIFF" | b"LIST" => return Some(4),
            [_, _, b'd', b'b' | b'c'] | [_, _, b'w', b'b'] => {
                let number = decimal(kind, 0, 2)? as usize;
                self.streams.resize(self.streams.len().max(number + 1), (0, 0));
                let (chunks, bytes) = &mut self.streams[number];
                (*chunks, *bytes) = (*chunks + 1, *bytes + size);
            }
            _ if kind.iter().all(|it| matches!(it, b' '..=b'~')) => {}
            _ => return None,
        }
        Some(size.next_multiple_of(2))
    }

    /// Returns the length that the header of a stream should have stated.
    pub(super) fn length(&self, number: usize, header: &[u8]) -> Option<u64> {
        let (chunks, bytes) = *self.streams.get(number)?;
        let sample_bytes = if header.starts_with(b"auds") { le32(header, 44)? } else { 0 };
        Some(bytes.checked_div(sample_bytes.into()).unwrap_or(chunks))
    }
}
