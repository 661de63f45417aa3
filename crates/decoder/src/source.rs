//! The original, which is read in blocks so that memory does not grow with it.

use std::{collections::VecDeque, fs::File, io, os::unix::fs::FileExt};

use crate::error::{Reason, Result};

/// Unit in which a [`Source`] is read.
pub const SOURCE_BLOCK_BYTES: usize = 1 << 20;
/// Enough for a file whose index, picture and sound lie far apart.
const CACHED_BLOCKS_MAX: usize = 6;

/// Content that can be read at any place.
pub trait Source: Send + Sync {
    /// Returns the number of bytes.
    fn size(&self) -> u64;

    /// Returns exactly `length` bytes. Each call asks for one block.
    fn read_at(&self, offset: u64, length: usize) -> io::Result<Vec<u8>>;
}

impl Source for Vec<u8> {
    fn size(&self) -> u64 {
        self.len() as u64
    }

    fn read_at(&self, offset: u64, length: usize) -> io::Result<Vec<u8>> {
        let bytes = self.get(offset as usize..).and_then(|rest| rest.get(..length));
        Ok(bytes.ok_or(io::ErrorKind::UnexpectedEof)?.to_vec())
    }
}

impl Source for File {
    fn size(&self) -> u64 {
        self.metadata().map_or(0, |it| it.len())
    }

    fn read_at(&self, offset: u64, length: usize) -> io::Result<Vec<u8>> {
        let mut bytes = vec![0; length];
        self.read_exact_at(&mut bytes, offset)?;
        Ok(bytes)
    }
}

/// Reads any range of a source, and keeps the blocks that were used last.
pub(crate) struct Reader<'a> {
    source: &'a dyn Source,
    pub(crate) size: u64,
    blocks: VecDeque<(u64, Vec<u8>)>,
}

impl<'a> Reader<'a> {
    pub(crate) fn new(source: &'a dyn Source) -> Self {
        Self { source, size: source.size(), blocks: VecDeque::new() }
    }

    /// Returns fewer than `length` bytes only at the end of the source.
    pub(crate) fn read(&mut self, mut offset: u64, length: usize) -> Result<Vec<u8>> {
        let end = offset.saturating_add(length as u64).min(self.size);
        let mut bytes = Vec::with_capacity(end.saturating_sub(offset) as usize);
        while offset < end {
            let skipped = offset % SOURCE_BLOCK_BYTES as u64;
            let rest = &self.block(offset - skipped)?[skipped as usize..];
            let taken = rest.len().min((end - offset) as usize);
            bytes.extend_from_slice(&rest[..taken]);
            offset += taken as u64;
        }
        Ok(bytes)
    }

    fn block(&mut self, start: u64) -> Result<&[u8]> {
        let cached = self.blocks.iter().position(|(offset, _)| *offset == start);
        let block = match cached.and_then(|index| self.blocks.remove(index)) {
            Some(block) => block,
            None => (start, self.fetch(start)?),
        };
        self.blocks.truncate(CACHED_BLOCKS_MAX - 1);
        self.blocks.push_front(block);
        Ok(&self.blocks[0].1)
    }

    fn fetch(&self, start: u64) -> Result<Vec<u8>> {
        let length = (self.size - start).min(SOURCE_BLOCK_BYTES as u64) as usize;
        let error = match self.source.read_at(start, length) {
            Ok(bytes) if bytes.len() == length => return Ok(bytes),
            Ok(_) => io::ErrorKind::UnexpectedEof.into(),
            Err(error) => error,
        };
        Err(Reason::SourceFailed.because(format!("cannot read the original: {error}")))
    }
}
