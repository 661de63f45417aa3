use std::{
    collections::VecDeque,
    ops::{Deref, DerefMut},
};

use parking_lot::Mutex;

use crate::{
    format::record::BLOCK_BYTES,
    limits::{BUFFERS_KEPT_BYTES_MAX, BUFFERS_KEPT_MAX},
};

/// A fixed-size buffer that starts at a multiple of 4 KiB, as `O_DIRECT` requires.
#[derive(Debug)]
pub(crate) struct AlignedBuffer {
    memory: Vec<u8>,
    start: usize,
    len: usize,
}

impl AlignedBuffer {
    /// Returns a buffer of `len` zero bytes.
    pub(crate) fn new(len: usize) -> Self {
        let memory = vec![0; len + BLOCK_BYTES];
        // The vector never grows, so its address does not change.
        let start = memory.as_ptr().align_offset(BLOCK_BYTES);
        assert!(start < BLOCK_BYTES, "a byte address can be aligned within one block");
        Self { memory, start, len }
    }
}

impl Deref for AlignedBuffer {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        &self.memory[self.start..self.start + self.len]
    }
}

impl DerefMut for AlignedBuffer {
    fn deref_mut(&mut self) -> &mut [u8] {
        &mut self.memory[self.start..self.start + self.len]
    }
}

/// The buffers of all disks of the process. Touching fresh memory costs more than reading into it.
static POOL: BufferPool = BufferPool::new();

#[derive(Debug)]
struct BufferPool {
    /// Least recently used first.
    kept: Mutex<VecDeque<AlignedBuffer>>,
}

impl BufferPool {
    const fn new() -> Self {
        Self { kept: Mutex::new(VecDeque::new()) }
    }

    fn take(&'static self, len: usize) -> PooledBuffer {
        let size = len.next_multiple_of(BLOCK_BYTES);
        let recycled = {
            let mut kept = self.kept.lock();
            // Much larger memory would waste bytes that no budget counts.
            let fits = |buffer: &AlignedBuffer| (size..=size + size / 4).contains(&buffer.len);
            // The most recently used buffer may still be in the processor's cache.
            kept.iter().rposition(fits).and_then(|at| kept.remove(at))
        };
        PooledBuffer { buffer: recycled.or_else(|| Some(AlignedBuffer::new(size))), pool: self }
    }

    fn put_back(&self, buffer: AlignedBuffer) {
        let mut kept = self.kept.lock();
        kept.push_back(buffer);
        let mut bytes: usize = kept.iter().map(|buffer| buffer.len).sum();
        while bytes > BUFFERS_KEPT_BYTES_MAX || kept.len() > BUFFERS_KEPT_MAX {
            bytes -= kept.pop_front().map_or(0, |buffer| buffer.len);
        }
    }
}

/// A buffer that a disk reads and writes without a copy. It is reused after it is dropped.
#[derive(Debug)]
pub struct PooledBuffer {
    buffer: Option<AlignedBuffer>,
    pool: &'static BufferPool,
}

impl PooledBuffer {
    /// Returns a buffer of at least `len` bytes. It can have the content of its earlier use.
    #[must_use]
    pub fn take(len: usize) -> Self {
        POOL.take(len)
    }

    /// Returns all bytes of the buffer.
    pub fn bytes_mut(&mut self) -> &mut [u8] {
        self.buffer.as_mut().expect("present until dropped")
    }
}

impl AsRef<[u8]> for PooledBuffer {
    fn as_ref(&self) -> &[u8] {
        self.buffer.as_ref().expect("present until dropped")
    }
}

impl Drop for PooledBuffer {
    fn drop(&mut self) {
        if let Some(buffer) = self.buffer.take() {
            self.pool.put_back(buffer);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn buffers_are_aligned_and_reused() {
        static POOL: BufferPool = BufferPool::new();
        let mut first = POOL.take(100_000);
        let address = first.bytes_mut().as_ptr();
        assert!(first.as_ref().len() >= 100_000);
        assert_eq!(address.align_offset(BLOCK_BYTES), 0);
        drop(first);
        assert_eq!(POOL.take(90_000).as_ref().as_ptr(), address, "the same memory is used again");
    }

    #[test]
    fn a_pool_holds_at_most_its_limit() {
        static POOL: BufferPool = BufferPool::new();
        for len in [1 << 20, 1] {
            let many: Vec<_> = (0..300).map(|_| POOL.take(len)).collect();
            drop(many);
            let kept = POOL.kept.lock();
            assert!(kept.iter().map(|buffer| buffer.len).sum::<usize>() <= BUFFERS_KEPT_BYTES_MAX);
            assert!(kept.len() <= BUFFERS_KEPT_MAX);
        }
    }
}
