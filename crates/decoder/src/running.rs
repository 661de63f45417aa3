//! Lets the caller read the output of a child at its own pace, and so read several children in turn.

use std::{
    sync::mpsc::{self, Receiver},
    thread::{Builder, JoinHandle},
};

use crate::{
    Control, Program, Sandbox,
    error::{DecodeError, Reason, Result},
    sandbox::Output,
};

/// Each has at most 64 KiB.
const CHUNKS_QUEUED_MAX: usize = 32;
/// A child can announce more than it writes.
const RESERVED_BYTES_MAX: usize = 16 << 20;

type Chunks = Receiver<Vec<u8>>;

/// The standard output of a child. Dropping it ends the child at its next output, and waits for that.
pub struct Running {
    child: Option<(Chunks, JoinHandle<Result<()>>)>,
    chunk: Vec<u8>,
    taken: usize,
}

impl Sandbox {
    /// As [`Self::stream`], but returns at once.
    pub fn start(&self, program: Program, control: &Control) -> Result<Running> {
        let (sandbox, control) = (self.clone(), control.clone());
        Running::start(move |output| sandbox.stream(program, &control, output).map(drop))
    }
}

impl Running {
    pub(crate) fn start(run: impl FnOnce(Output) -> Result<()> + Send + 'static) -> Result<Self> {
        let (sender, chunks) = mpsc::sync_channel(CHUNKS_QUEUED_MAX);
        let unwanted = |_| Reason::Cancelled.because("the output is no longer needed");
        let thread =
            Builder::new().spawn(move || run(&mut |it| sender.send(it.to_vec()).map_err(unwanted)));
        let child = Some((chunks, thread.map_err(DecodeError::system)?));
        Ok(Self { child, chunk: Vec::new(), taken: 0 })
    }

    /// Returns fewer than `length` bytes only if the child has ended with success.
    pub fn read(&mut self, length: usize) -> Result<Vec<u8>> {
        let mut bytes = Vec::with_capacity(length.min(RESERVED_BYTES_MAX));
        while bytes.len() < length && self.has_more()? {
            let end = self.chunk.len().min(self.taken + length - bytes.len());
            bytes.extend_from_slice(&self.chunk[self.taken..end]);
            self.taken = end;
        }
        Ok(bytes)
    }

    /// As [`Self::read`], but an early end is an error.
    pub fn read_exact(&mut self, length: usize) -> Result<Vec<u8>> {
        Some(self.read(length)?).filter(|it| it.len() == length).ok_or_else(invalid_output)
    }

    pub(crate) fn has_more(&mut self) -> Result<bool> {
        while self.taken == self.chunk.len() {
            match self.child.as_ref().and_then(|(chunks, _)| chunks.recv().ok()) {
                Some(chunk) => (self.chunk, self.taken) = (chunk, 0),
                None => return self.end().map(|()| false),
            }
        }
        Ok(true)
    }

    fn end(&mut self) -> Result<()> {
        let Some((chunks, thread)) = self.child.take() else { return Ok(()) };
        drop(chunks);
        thread.join().expect("no panic")
    }
}

/// The output of a child that has ended.
impl From<Vec<u8>> for Running {
    fn from(chunk: Vec<u8>) -> Self {
        Self { child: None, chunk, taken: 0 }
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.end();
    }
}

pub(crate) fn invalid_output() -> DecodeError {
    Reason::Damaged.because("the decoder has written incomplete or invalid output")
}
