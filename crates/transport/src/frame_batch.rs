use std::ops::Range;

use bytes::{BufMut, Bytes};
use custos_wire::v1::Frame;
use parking_lot::Mutex;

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

/// The lengths of messages whose memory is reused: those with four frames.
const REUSED_BYTES: Range<usize> = 256 << 10..264 << 10;
const SPARES_MAX: usize = 32;

/// The latest is last. It needs no zeroing, and may still be in the processor's cache.
static SPARES: Mutex<Vec<Vec<u8>>> = Mutex::new(Vec::new());

#[derive(Debug)]
struct Memory(Vec<u8>);

impl Memory {
    fn new(len: usize) -> Self {
        if !REUSED_BYTES.contains(&len) {
            return Self(vec![0; len]);
        }
        let spare = SPARES.lock().pop();
        let mut bytes = spare.unwrap_or_else(|| Vec::with_capacity(REUSED_BYTES.end));
        bytes.resize(len, 0);
        Self(bytes)
    }
}

impl AsRef<[u8]> for Memory {
    fn as_ref(&self) -> &[u8] {
        &self.0
    }
}

impl Drop for Memory {
    fn drop(&mut self) {
        let mut spares = SPARES.lock();
        if REUSED_BYTES.contains(&self.0.len()) && spares.len() < SPARES_MAX {
            spares.push(std::mem::take(&mut self.0));
        }
    }
}

/// An encoded `StreamEvidenceResponse` with frames, which are decrypted directly into it.
#[derive(Debug)]
pub struct FrameBatchBuffer {
    memory: Memory,
    /// The parents and the data of each frame.
    frames: Vec<[Range<usize>; 2]>,
}

impl FrameBatchBuffer {
    /// Encodes frames with these parents and lengths. The caller must write all of their data, which
    /// can be that of an earlier message.
    #[must_use]
    pub fn new(frames: &[(Vec<u8>, usize)]) -> Self {
        let frame_len = |(parents, len): &(Vec<u8>, _)| field_len(parents.len()) + field_len(*len);
        let batch_len = frames.iter().map(|frame| field_len(frame_len(frame))).sum();
        let total = PREFIX_BYTES + field_len(batch_len);
        let mut memory = Memory::new(total);
        let mut bytes = &mut memory.0[..];
        bytes.put_slice(&prefix(field_len(batch_len)));
        encode_field_start(BATCH, batch_len, &mut bytes);
        let frames = frames.iter().map(|frame @ (parents, len)| {
            encode_field_start(FRAMES, frame_len(frame), &mut bytes);
            encode_field_start(PARENTS, parents.len(), &mut bytes);
            let parents_at = total - bytes.len();
            bytes.put_slice(parents);
            encode_field_start(DATA, *len, &mut bytes);
            let data_at = total - bytes.len();
            bytes = &mut std::mem::take(&mut bytes)[*len..];
            [parents_at..parents_at + parents.len(), data_at..data_at + len]
        });
        Self { frames: frames.collect(), memory }
    }

    /// # Panics
    /// If the batch has no such frame.
    pub fn data_mut(&mut self, frame: usize) -> &mut [u8] {
        &mut self.memory.0[self.frames[frame][1].clone()]
    }

    #[must_use]
    pub fn freeze(self) -> EncodedFrames {
        let message = Bytes::from_owner(self.memory);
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
