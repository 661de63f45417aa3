use std::{
    cell::RefCell,
    io,
    pin::Pin,
    task::{Context, Poll},
};

use tokio::io::{AsyncRead, ReadBuf};

/// Bytes that one system call moves at most: a whole message of a playback stream.
pub(super) const BUFFER_BYTES: usize = 288 << 10;
/// Unused buffers that a thread keeps.
const SPARES_MAX: usize = 8;

thread_local! {
    static SPARES: RefCell<Vec<Box<[u8]>>> = const { RefCell::new(Vec::new()) };
}

/// A queue of bytes that has memory only while it is in use. The connections of a thread take turns
/// with the same memory, which therefore stays in the processor's cache.
#[derive(Default)]
pub(super) struct Buffer {
    memory: Box<[u8]>,
    start: usize,
    end: usize,
}

impl Buffer {
    pub(super) fn bytes(&mut self) -> &mut [u8] {
        &mut self.memory[self.start..self.end]
    }

    pub(super) fn is_empty(&self) -> bool {
        self.start == self.end
    }

    pub(super) fn room_len(&self) -> usize {
        BUFFER_BYTES - self.end
    }

    /// Returns the memory after the bytes. It can have bytes of other connections.
    pub(super) fn room(&mut self) -> &mut [u8] {
        if self.memory.is_empty() {
            let spare = SPARES.with_borrow_mut(Vec::pop);
            self.memory = spare.unwrap_or_else(|| vec![0; BUFFER_BYTES].into());
        }
        &mut self.memory[self.end..]
    }

    /// Appends the first `len` bytes of the room.
    pub(super) fn extend(&mut self, len: usize) {
        self.end += len;
        self.release_if_empty();
    }

    pub(super) fn consume(&mut self, len: usize) {
        self.start += len;
        self.release_if_empty();
    }

    /// Appends bytes of the socket, and returns their number, which is 0 at its end.
    pub(super) fn poll_fill(
        &mut self,
        socket: &mut (impl AsyncRead + Unpin),
        context: &mut Context<'_>,
    ) -> Poll<io::Result<usize>> {
        if self.start > 0 {
            self.memory.copy_within(self.start..self.end, 0);
            (self.start, self.end) = (0, self.end - self.start);
        }
        let mut room = ReadBuf::new(self.room());
        let read = Pin::new(socket).poll_read(context, &mut room);
        let len = room.filled().len();
        self.extend(len);
        read.map_ok(|()| len)
    }

    fn release_if_empty(&mut self) {
        if self.is_empty() && !self.memory.is_empty() {
            let Self { memory, .. } = std::mem::take(self);
            SPARES.with_borrow_mut(|it| it.extend((it.len() < SPARES_MAX).then_some(memory)));
        }
    }
}
