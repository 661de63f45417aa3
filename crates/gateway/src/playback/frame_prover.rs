//! Turns the frames of a stream into messages that prove them.

use std::ops::Range;

use custos_codec::{RangeProver, write_partial_frame};
use custos_transport::{EncodedFrames, FrameBatchBuffer};

use super::{
    content::{ChunkPart, Content, FRAME},
    opened_chunk::OpenedChunk,
};
use crate::GatewayError;

/// Proves the frames of a byte range. It must get each of them once, in order.
pub(super) struct FrameProver {
    content: Content,
    range: Range<u64>,
    edges: Edges,
    /// Created with the first chunk.
    prover: Option<RangeProver>,
}

/// What the client gets of the first and the last frame.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Edges {
    Whole,
    /// Only the bytes within the range, because it may see no others.
    Cut,
}

impl FrameProver {
    pub(super) fn new(content: Content, range: Range<u64>, edges: Edges) -> Self {
        Self { content, range, edges, prover: None }
    }

    /// Decrypts the frames of `part` into one message, each after its proof.
    pub(super) async fn prove(
        &mut self,
        part: ChunkPart,
        chunk: &mut OpenedChunk,
    ) -> Result<EncodedFrames, GatewayError> {
        let Self { content, range, edges, prover } = self;
        let prover = prover.get_or_insert_with(|| content.prover(range.clone(), chunk));
        // All lengths come first, so that whole frames are decrypted in place.
        let (mut proofs, mut partials) = (Vec::new(), Vec::new());
        for frame in part.frames.clone() {
            let number = part.first + frame as u64;
            let partial = match edges {
                Edges::Whole => None,
                Edges::Cut => cut(chunk, frame, number * FRAME, range).await?,
            };
            let len = partial.as_ref().map_or(chunk.frame_len(frame), Vec::len);
            proofs.push((prover.parents_before(number, chunk.outboard.leaves()), len));
            partials.push(partial);
        }
        let mut batch = FrameBatchBuffer::new(&proofs);
        for (index, (frame, partial)) in part.frames.zip(partials).enumerate() {
            match partial {
                None => chunk.frame_into(frame, batch.data_mut(index)).await?,
                Some(partial) => batch.data_mut(index).copy_from_slice(&partial),
            }
        }
        Ok(batch.freeze())
    }
}

/// Cuts the frame at `offset` to the range. Returns `None` if all of it is within the range.
async fn cut(
    chunk: &mut OpenedChunk,
    frame: usize,
    offset: u64,
    range: &Range<u64>,
) -> Result<Option<Vec<u8>>, GatewayError> {
    let len = chunk.frame_len(frame);
    if range.start <= offset && offset + len as u64 <= range.end {
        return Ok(None);
    }
    let (mut whole, mut partial) = (vec![0; len], Vec::new());
    chunk.frame_into(frame, &mut whole).await?;
    write_partial_frame(&whole, offset, range, &mut partial);
    Ok(Some(partial))
}
