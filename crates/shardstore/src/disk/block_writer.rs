use std::io;

use crate::{
    disk::{DiskFile, aligned::AlignedBuffer},
    format::record::BLOCK_BYTES,
};

/// Shorter payloads are copied, so that several of them share a write.
const UNCOPIED_BYTES_MIN: usize = 128 << 10;

/// Collects records in an aligned buffer and writes them in large pieces. A large payload that is
/// aligned itself is written from where it is.
pub(crate) struct BlockWriter<'a> {
    file: &'a dyn DiskFile,
    buffer: &'a mut AlignedBuffer,
    filled: usize,
    offset: u64,
}

impl<'a> BlockWriter<'a> {
    /// Starts writing at `offset`, which must be a multiple of 4 KiB.
    pub(crate) fn new(file: &'a dyn DiskFile, buffer: &'a mut AlignedBuffer, offset: u64) -> Self {
        Self { file, buffer, filled: 0, offset }
    }

    pub(crate) fn push(&mut self, mut bytes: &[u8]) -> io::Result<()> {
        let is_aligned = |at: usize| at.is_multiple_of(BLOCK_BYTES);
        if bytes.len() >= UNCOPIED_BYTES_MIN
            && is_aligned(bytes.as_ptr().addr())
            && is_aligned(self.filled)
        {
            let (blocks, rest) = bytes.split_at(bytes.len() - bytes.len() % BLOCK_BYTES);
            self.file.write_both_at([&self.buffer[..self.filled], blocks], self.offset)?;
            self.offset += (self.filled + blocks.len()) as u64;
            (self.filled, bytes) = (0, rest);
        }
        while !bytes.is_empty() {
            if self.filled == self.buffer.len() {
                self.flush()?;
            }
            let count = bytes.len().min(self.buffer.len() - self.filled);
            let (now, later) = bytes.split_at(count);
            self.buffer[self.filled..self.filled + count].copy_from_slice(now);
            self.filled += count;
            bytes = later;
        }
        Ok(())
    }

    /// Fills the current block with zeros.
    pub(crate) fn pad(&mut self) {
        let end = self.filled.next_multiple_of(BLOCK_BYTES);
        self.buffer[self.filled..end].fill(0);
        self.filled = end;
    }

    /// Writes the buffer, which must end at a block boundary.
    pub(crate) fn flush(&mut self) -> io::Result<()> {
        assert_eq!(self.filled % BLOCK_BYTES, 0, "only whole blocks are written");
        self.file.write_all_at(&self.buffer[..self.filled], self.offset)?;
        self.offset += self.filled as u64;
        self.filled = 0;
        Ok(())
    }
}
