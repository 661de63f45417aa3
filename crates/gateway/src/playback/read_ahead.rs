//! Reads the frames of a stream in order, one read ahead of the client.

use std::ops::Range;

use tokio::task::JoinHandle;
use tracing::Instrument;

use super::{
    content::{ChunkPart, Content, frames_of},
    opened_chunk::OpenedChunk,
    pace::Pace,
};
use crate::GatewayError;

/// A range with more frames starts with a read of its first frame alone.
const FIRST_READ_FRAMES_MAX: u64 = 32;

/// Frames of one chunk, and the buffer that has them.
pub(super) type ReadFrames = (ChunkPart, OpenedChunk);

/// The reads of one stream. Dropping it cancels the running one.
pub(super) struct ReadAhead {
    content: Content,
    /// Frames that were not returned yet, counted from the start of the evidence.
    frames: Range<u64>,
    /// The read of the first of them.
    ahead: Option<(ChunkPart, JoinHandle<Result<OpenedChunk, GatewayError>>)>,
    /// Limits the length of that read.
    pub(super) pace: Pace,
}

impl ReadAhead {
    /// `range` is in bytes. Nothing is read yet.
    pub(super) fn new(content: Content, range: &Range<u64>) -> Self {
        Self { content, frames: frames_of(range), ahead: None, pace: Pace::default() }
    }

    /// Returns the next frames of one chunk, and reads the frames after them ahead.
    pub(super) async fn next_part(&mut self) -> Result<Option<ReadFrames>, GatewayError> {
        let Some(rest_of_chunk) = self.content.first_part(self.frames.clone()) else {
            return Ok(None);
        };
        let (mut part, chunk) = match self.ahead.take() {
            Some((part, fetch)) => {
                // Within a chunk it must wait, because this read can return the whole chunk.
                if part.end() == rest_of_chunk.end() {
                    self.read_ahead(&part);
                }
                (part, fetch.await.map_err(GatewayError::internal)??)
            }
            None => {
                let mut part = rest_of_chunk;
                if self.frames.end - self.frames.start > FIRST_READ_FRAMES_MAX {
                    part.frames.end = part.frames.start + 1;
                }
                (part.clone(), self.content.fetch(part).await?)
            }
        };
        self.frames.start = part.end();
        self.read_on(&mut part, &chunk);
        Ok(Some((part, chunk)))
    }

    /// Starts the read after `part`, unless it runs. If the chunk was rebuilt, it first extends
    /// `part` to the end of the chunk, so that it is not rebuilt again.
    pub(super) fn read_on(&mut self, part: &mut ChunkPart, chunk: &OpenedChunk) {
        let next = self.content.first_part(self.frames.clone());
        if let Some(rest) = next.filter(|next| chunk.is_whole() && next.first == part.first) {
            (part.frames.end, self.frames.start) = (rest.frames.end, rest.end());
            self.cancel_read();
        }
        if self.ahead.is_none() {
            self.read_ahead(part);
        }
    }

    /// Frees the buffers of the running read and of `unsent`. Their frames are read again later.
    pub(super) fn release(&mut self, unsent: Option<ReadFrames>) {
        self.cancel_read();
        if let Some((part, _)) = unsent {
            self.frames.start = part.first + part.frames.start as u64;
        }
    }

    fn read_ahead(&mut self, after: &ChunkPart) {
        let content = self.content.clone();
        self.ahead =
            content.first_part(self.pace.limit(after.end()..self.frames.end)).map(|part| {
                let fetch = part.clone();
                (part, tokio::spawn(async move { content.fetch(fetch).await }.in_current_span()))
            });
    }

    fn cancel_read(&mut self) {
        if let Some((_, fetch)) = self.ahead.take() {
            fetch.abort();
        }
    }
}

impl Drop for ReadAhead {
    fn drop(&mut self) {
        self.cancel_read();
    }
}
