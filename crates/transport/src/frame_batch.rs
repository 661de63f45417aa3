use std::ops::Range;

use bytes::{BufMut, Bytes, BytesMut};
use custos_wire::v1::Frame;

use crate::{
    Encoded, PREFIX_BYTES,
    payload::{encode_field_start, field_len},
    writer::prefix,
};

/// Numbers of `StreamEvidenceResponse.frames`, `FrameBatch.frames`, `Frame.parents` and
/// `Frame.data`.
const BATCH: u32 = 2;
const FRAMES: u32 = 1;
const PARENTS: u32 = 1;
const DATA: u32 = 2;

/// An encoded `StreamEvidenceResponse` with frames, which are decrypted directly into it.
#[derive(Debug)]
pub struct FrameBatchBuffer {
    bytes: BytesMut,
    /// The parents and the data of each frame.
    frames: Vec<[Range<usize>; 2]>,
}

impl FrameBatchBuffer {
    /// Encodes frames with these parents and lengths. Their data is zero.
    #[must_use]
    pub fn new(frames: &[(Vec<u8>, usize)]) -> Self {
        let frame_len = |(parents, len): &(Vec<u8>, _)| field_len(parents.len()) + field_len(*len);
        let batch_len = frames.iter().map(|frame| field_len(frame_len(frame))).sum();
        let mut bytes = BytesMut::with_capacity(PREFIX_BYTES + field_len(batch_len));
        bytes.put_slice(&prefix(field_len(batch_len)));
        encode_field_start(BATCH, batch_len, &mut bytes);
        let frames = frames.iter().map(|frame @ (parents, len)| {
            encode_field_start(FRAMES, frame_len(frame), &mut bytes);
            encode_field_start(PARENTS, parents.len(), &mut bytes);
            let parents_at = bytes.len()..bytes.len() + parents.len();
            bytes.put_slice(parents);
            encode_field_start(DATA, *len, &mut bytes);
            bytes.put_bytes(0, *len);
            [parents_at, bytes.len() - len..bytes.len()]
        });
        Self { frames: frames.collect(), bytes }
    }

    /// # Panics
    /// If the batch has no such frame.
    pub fn data_mut(&mut self, frame: usize) -> &mut [u8] {
        &mut self.bytes[self.frames[frame][1].clone()]
    }

    #[must_use]
    pub fn freeze(self) -> EncodedFrames {
        let message = self.bytes.freeze();
        let frame = |[parents, data]: [Range<usize>; 2]| Frame {
            parents: message.slice(parents),
            data: message.slice(data),
        };
        EncodedFrames { frames: self.frames.into_iter().map(frame).collect(), message }
    }
}

/// Frames, and the message of which they are parts.
#[derive(Debug)]
pub struct EncodedFrames {
    frames: Vec<Frame>,
    message: Bytes,
}

impl EncodedFrames {
    pub fn iter(&self) -> impl Iterator<Item = &Frame> {
        self.frames.iter()
    }
}

impl IntoIterator for EncodedFrames {
    type Item = Frame;
    type IntoIter = std::vec::IntoIter<Frame>;

    fn into_iter(self) -> Self::IntoIter {
        self.frames.into_iter()
    }
}

impl From<EncodedFrames> for Encoded {
    fn from(frames: EncodedFrames) -> Self {
        Self { start: Bytes::new(), payload: frames.message }
    }
}
