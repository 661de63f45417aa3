use std::ops::Range;

use bytes::Bytes;
use custos_core::{Blake3Hash, units::FRAME_BYTES};

use crate::{
    ChainingValue, ProofError,
    chaining_value::CV_BYTES,
    partial_frame::read_partial_frame,
    subtree::{Subtree, clamp, frames_of},
    tree::{EMPTY_BLAKE3, frame_cv, frame_root, parent_cv, parent_root, root_hash, subtree_cv},
};

const PARENT_BYTES: usize = 2 * CV_BYTES;

/// Verifies a streamed byte range against the hash of the evidence. It uses about 1 KiB of memory.
///
/// The claimed `size` does not need to be trusted: the proof covers the position of each frame, and
/// a range up to the end proves the end too.
#[derive(Debug)]
pub struct RangeVerifier {
    root: Blake3Hash,
    size: u64,
    requested: Range<u64>,
    range: Range<u64>,
    frames: Range<u64>,
    next: u64,
    /// Roots of the subtrees with the remaining frames, the next one last.
    pending: Vec<Expected>,
    has_failed: bool,
}

/// A node whose hash is known from its parent.
#[derive(Debug, Clone, Copy)]
struct Expected {
    node: Subtree,
    hash: NodeHash,
}

#[derive(Debug, Clone, Copy)]
enum NodeHash {
    Root(Blake3Hash),
    Inner(ChainingValue),
}

impl RangeVerifier {
    /// `range` can exceed the evidence.
    #[must_use]
    pub fn new(root: Blake3Hash, size: u64, range: Range<u64>) -> Self {
        let requested = range;
        let range = clamp(&requested, size);
        let frames = frames_of(&range);
        let pending = if frames.is_empty() {
            Vec::new()
        } else {
            vec![Expected { node: Subtree::whole(size), hash: NodeHash::Root(root) }]
        };
        Self {
            root,
            size,
            requested,
            range,
            next: frames.start,
            frames,
            pending,
            has_failed: false,
        }
    }

    /// Frames that overlap the range, counted over the whole evidence.
    #[must_use]
    pub fn expected_frames(&self) -> Range<u64> {
        self.frames.clone()
    }

    /// Verifies the next frame, and returns the part of it that is in the range. `parents` are from
    /// [`RangeProver::parents_before`], `data` is the whole frame or a
    /// [partial one](crate::write_partial_frame).
    ///
    /// [`RangeProver::parents_before`]: crate::RangeProver::parents_before
    ///
    /// # Errors
    /// If the proof does not verify. All further calls fail too.
    pub fn push(&mut self, parents: &[u8], data: Bytes) -> Result<Bytes, ProofError> {
        if self.has_failed {
            return Err(ProofError::Failed);
        }
        let verified = self.verify(parents, &data);
        self.has_failed = verified.is_err();
        let in_range = verified?;
        self.next += 1;
        Ok(data.slice(in_range))
    }

    /// Completes the verification.
    ///
    /// # Errors
    /// If frames are missing, or if no frame was expected because of a claimed size that is not
    /// proven.
    pub fn finish(self) -> Result<(), ProofError> {
        if self.has_failed {
            return Err(ProofError::Failed);
        }
        if self.next != self.frames.end {
            return Err(ProofError::Unfinished { next: self.next, end: self.frames.end });
        }
        if self.size == 0 && self.root != EMPTY_BLAKE3 {
            return Err(ProofError::NotEmpty);
        }
        if self.size > 0 && self.range.is_empty() && !self.requested.is_empty() {
            return Err(ProofError::RangePastEnd { start: self.requested.start, size: self.size });
        }
        Ok(())
    }

    /// Returns the position of the bytes that are in the range.
    fn verify(&mut self, parents: &[u8], data: &Bytes) -> Result<Range<usize>, ProofError> {
        let frame = self.next;
        if frame >= self.frames.end {
            return Err(ProofError::PastRange { frame });
        }
        let parents_len = self.descend(parents)?;
        check_len(frame, "parents", parents_len, parents.len())?;
        let leaf = self.pending.pop().expect("descend ends at the leaf of the frame");
        assert_eq!(leaf.node, Subtree { start: frame, frames: 1 }, "frames are verified in order");

        let offset = frame * FRAME_BYTES as u64;
        let expected =
            usize::try_from((self.size - offset).min(FRAME_BYTES as u64)).expect("at most a frame");
        let is_whole = data.len() == expected
            && match leaf.hash {
                NodeHash::Root(root) => frame_root(data) == root,
                NodeHash::Inner(cv) => frame_cv(data, offset) == cv,
            };
        if is_whole {
            let within = |at: u64| at.saturating_sub(offset).min(expected as u64) as usize;
            return Ok(within(self.range.start)..within(self.range.end));
        }
        let Some((pieces, in_range)) = read_partial_frame(data, (offset, expected), &self.range)
        else {
            check_len(frame, "data", expected, data.len())?;
            return Err(ProofError::Frame { frame });
        };
        let is_genuine = match leaf.hash {
            NodeHash::Root(root) => pieces.len() > 1 && root_hash(&pieces) == root,
            NodeHash::Inner(cv) => subtree_cv(&pieces) == cv,
        };
        if is_genuine { Ok(in_range) } else { Err(ProofError::Frame { frame }) }
    }

    /// Verifies parents down to the leaf of the next frame, and returns their number of bytes.
    fn descend(&mut self, parents: &[u8]) -> Result<usize, ProofError> {
        let frame = self.next;
        let mut used = 0;
        while let Some(&Expected { node, hash }) = self.pending.last()
            && !node.is_leaf()
        {
            let rest = &parents[used..];
            let Some((left_cv, right_cv)) = split_parent(rest) else {
                let (part, expected) = ("parents", used + PARENT_BYTES);
                return Err(ProofError::Length { frame, part, expected, found: parents.len() });
            };
            used += PARENT_BYTES;
            let is_genuine = match hash {
                NodeHash::Root(root) => parent_root(&left_cv, &right_cv) == root,
                NodeHash::Inner(cv) => parent_cv(&left_cv, &right_cv) == cv,
            };
            if !is_genuine {
                return Err(ProofError::Parent { frame, height: node.height() });
            }
            self.pending.pop();
            let (left, right) = node.children();
            for (node, cv) in [(right, right_cv), (left, left_cv)] {
                if node.overlaps(&self.frames) {
                    self.pending.push(Expected { node, hash: NodeHash::Inner(cv) });
                }
            }
        }
        Ok(used)
    }
}

fn split_parent(bytes: &[u8]) -> Option<(ChainingValue, ChainingValue)> {
    let (left, rest) = bytes.split_first_chunk::<CV_BYTES>()?;
    let right = rest.first_chunk::<CV_BYTES>()?;
    Some((ChainingValue(*left), ChainingValue(*right)))
}

fn check_len(
    frame: u64,
    part: &'static str,
    expected: usize,
    found: usize,
) -> Result<(), ProofError> {
    match found == expected {
        true => Ok(()),
        false => Err(ProofError::Length { frame, part, expected, found }),
    }
}
