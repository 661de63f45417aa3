use std::{
    cell::RefCell,
    io,
    pin::pin,
    task::{Context, Poll},
};

use tokio::io::{AsyncRead, AsyncReadExt};

/// Bytes that one system call moves at most: a whole message of a playback stream.
pub(super) const BUFFER_BYTES: usize = 288 << 10;
/// Unused buffers that a thread keeps.
const SPARES_MAX: usize = 8;

thread_local! {
    static SPARES: RefCell<Vec<Vec<u8>>> = const { RefCell::new(Vec::new()) };
}

/// A queue of bytes that has memory only while it is in use. The connections of a thread take turns
/// with the same memory, which therefore stays in the processor's cache. The bytes of earlier
/// users lie beyond the length of the vector, where safe code cannot read them.
#[derive(Default)]
pub(super) struct Buffer {
    memory: Vec<u8>,
    start: usize,
}

impl Buffer {
    pub(super) fn bytes(&mut self) -> &mut [u8] {
        &mut self.memory[self.start..]
    }

    pub(super) fn is_empty(&self) -> bool {
        self.start == self.memory.len()
    }

    pub(super) fn room_len(&self) -> usize {
        BUFFER_BYTES - self.memory.len()
    }

    pub(super) fn append(&mut self, bytes: &[u8]) {
        self.acquire().extend_from_slice(bytes);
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
        self.memory.drain(..std::mem::take(&mut self.start));
        let read = pin!(socket.read_buf(self.acquire())).poll(context);
        self.release_if_empty();
        read
    }

    fn acquire(&mut self) -> &mut Vec<u8> {
        if self.memory.capacity() == 0 {
            let spare = SPARES.with_borrow_mut(Vec::pop);
            self.memory = spare.unwrap_or_else(|| Vec::with_capacity(BUFFER_BYTES));
        }
        &mut self.memory
    }

    fn release_if_empty(&mut self) {
        if self.is_empty() && self.memory.capacity() > 0 {
            let Self { mut memory, .. } = std::mem::take(self);
            memory.clear();
            SPARES.with_borrow_mut(|it| it.extend((it.len() < SPARES_MAX).then_some(memory)));
        }
    }
}
