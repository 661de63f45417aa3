use std::ops::Range;

use bytes::Bytes;
use custos_codec::{ChunkDecoder, ChunkLayout, DataKey, OpenError, Outboard, ShardHeader};
use custos_core::{Blake3Hash, ShardSlot, units};
use futures::{StreamExt, stream::FuturesUnordered};
use tokio::time::{Instant, timeout_at};
use tracing::{debug, warn};

use super::source::ChunkSource;
use crate::{
    Gateway, GatewayError,
    assigned_disks::AssignedDisks,
    error::{DirectReadError, ShardUnusable},
    stores::{Operation, StoreAccess},
};

/// Decrypted and verified frames of a chunk.
pub(crate) struct OpenedChunk {
    pub(super) layout: ChunkLayout,
    pub(crate) outboard: Outboard,
    /// The encrypted chunk, in which the frames are decrypted in place.
    pub(super) bytes: Bytes,
    pub(super) frames: Range<usize>,
}

impl OpenedChunk {
    /// Returns the plaintext of a requested frame.
    pub(crate) fn frame(&self, frame: usize) -> Bytes {
        assert!(self.frames.contains(&frame), "frame {frame} was not requested");
        let start = self.layout.frame_range(frame).start;
        let left = self.layout.plain_len() - frame * units::FRAME_BYTES;
        self.bytes.slice(start..start + left.min(units::FRAME_BYTES))
    }

    /// Returns the BLAKE3 hash of the evidence if this is its only chunk.
    pub(crate) fn hash_if_only(&self) -> Blake3Hash {
        let first = if self.layout.frames() == 1 { self.frame(0) } else { Bytes::new() };
        self.outboard.hash_if_only(&first)
    }
}

impl Gateway {
    /// Reads and verifies frames of a chunk: from the data shards if they are fast and intact,
    /// otherwise from any k shards.
    pub(crate) async fn fetch_chunk(
        &self,
        key: &DataKey,
        source: ChunkSource,
        frames: Range<usize>,
    ) -> Result<OpenedChunk, GatewayError> {
        let assigned = self.assigned_disks(source.placement_group, source.profile).await?;
        self.inner.hedging.earn();
        let reason = match self.fetch_direct(key, source, &assigned, frames.clone()).await {
            Ok(opened) => return Ok(opened),
            Err(DirectReadError::Gateway(error)) => return Err(error),
            Err(reason) => reason,
        };
        let (evidence, chunk) = (source.evidence_id, source.chunk);
        match &reason {
            DirectReadError::Slow => self.metrics().hedged_reads.inc(),
            _ => self.metrics().degraded_reads.inc(),
        };
        match &reason {
            DirectReadError::Slow | DirectReadError::Suspect { .. } => {
                debug!(%evidence, %chunk, %reason, "reading a chunk from other shards");
            }
            _ => warn!(%evidence, %chunk, %reason, "reading a chunk from other shards"),
        }
        self.fetch_rebuilt(key, source, &assigned, frames).await
    }

    /// Reads only the bytes that the frames need from the data shards.
    async fn fetch_direct(
        &self,
        key: &DataKey,
        source: ChunkSource,
        assigned: &AssignedDisks,
        frames: Range<usize>,
    ) -> Result<OpenedChunk, DirectReadError> {
        let layout = source.layout();
        let mut wanted = Vec::new();
        for piece in pieces(&layout, &frames) {
            let store = self.store(assigned.disk(piece.slot));
            if !store.is_healthy(Operation::Read) {
                return Err(DirectReadError::Suspect { store: store.name().to_owned() });
            }
            wanted.push((piece, store));
        }
        let data_bytes = layout.shard_len() * source.profile.data();
        let mut buffer = self.playback_buffers.acquire(data_bytes).await?;
        let mut reads: FuturesUnordered<_> = wanted
            .into_iter()
            .map(|(piece, store)| async move {
                let started = Instant::now();
                let read = store.read(&source.key(piece.slot), Some(piece.range())).await;
                (piece, store, started.elapsed(), read)
            })
            .collect();
        let hedging = &self.inner.hedging;
        let delay = hedging.delay();
        let hedge_at = Instant::now() + delay;
        let mut can_hedge = true;
        let mut header = None;
        loop {
            let next = match can_hedge {
                true => timeout_at(hedge_at, reads.next()).await,
                // Each read has its own deadline.
                false => Ok(reads.next().await),
            };
            let Ok(next) = next else {
                // The delay must grow if all disks become slower.
                (0..reads.len()).for_each(|_| hedging.record(delay));
                if hedging.spend() {
                    return Err(DirectReadError::Slow);
                }
                can_hedge = false;
                continue;
            };
            let Some((piece, store, took, read)) = next else { break };
            let read = read.map_err(ShardUnusable::Store)?;
            hedging.record(took);
            let found = check_header(source, piece.slot, &store, &read.header)?;
            check_len(&store, read.payload.len(), piece.len)?;
            header.get_or_insert(found);
            let start = usize::from(piece.slot.0) * layout.shard_len() + piece.start;
            buffer[start..start + piece.len].copy_from_slice(&read.payload);
        }
        drop(reads);
        let header = header.ok_or_else(|| GatewayError::internal("a chunk has no shards"))?;
        let decoder = ChunkDecoder::new(key, &header);
        let outboard = open_frames(&decoder, &layout, &frames, &mut buffer)?;
        Ok(OpenedChunk { layout, outboard, bytes: buffer.freeze(), frames })
    }
}

fn check_header(
    source: ChunkSource,
    slot: ShardSlot,
    store: &StoreAccess,
    bytes: &[u8],
) -> Result<ShardHeader, ShardUnusable> {
    let checked = ShardHeader::decode(bytes).and_then(|header| {
        header
            .expect_identity(source.evidence_id, source.chunk, slot, source.entry.salt)
            .map(|()| header)
    });
    let header = checked
        .map_err(|reason| ShardUnusable::Format { store: store.name().to_owned(), reason })?;
    if header.entry() != source.entry || header.layout() != source.layout() {
        return Err(ShardUnusable::Inconsistent { store: store.name().to_owned() });
    }
    Ok(header)
}

fn check_len(store: &StoreAccess, found: usize, expected: usize) -> Result<(), ShardUnusable> {
    if found == expected {
        return Ok(());
    }
    Err(ShardUnusable::Length { store: store.name().to_owned(), found, expected })
}

/// Decrypts and verifies frames in place.
pub(super) fn open_frames(
    decoder: &ChunkDecoder,
    layout: &ChunkLayout,
    frames: &Range<usize>,
    sealed: &mut [u8],
) -> Result<Outboard, OpenError> {
    let outboard = decoder.outboard(&mut sealed[layout.outboard_range()])?;
    for frame in frames.clone() {
        decoder.frame(&outboard, frame, &mut sealed[layout.frame_range(frame)])?;
    }
    Ok(outboard)
}

/// A contiguous part of one data shard.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Piece {
    slot: ShardSlot,
    start: usize,
    len: usize,
}

impl Piece {
    fn range(self) -> Range<u64> {
        self.start as u64..(self.start + self.len) as u64
    }
}

/// Returns the parts of the data shards that contain the frames and the outboard.
fn pieces(layout: &ChunkLayout, frames: &Range<usize>) -> Vec<Piece> {
    let shard_len = layout.shard_len();
    let outboard = layout.outboard_range();
    let mut wanted = vec![outboard.clone()];
    if !frames.is_empty() {
        let first = layout.frame_range(frames.start).start;
        let end = layout.frame_range(frames.end - 1).end;
        // The outboard follows the last frame, so that one read can return both.
        if end == outboard.start {
            wanted[0].start = first;
        } else {
            wanted.insert(0, first..end);
        }
    }
    let mut pieces = Vec::new();
    for range in wanted {
        let mut start = range.start;
        while start < range.end {
            let index = start / shard_len;
            let end = range.end.min((index + 1) * shard_len);
            let slot = ShardSlot(u8::try_from(index).expect("at most 10 data shards"));
            pieces.push(Piece { slot, start: start - index * shard_len, len: end - start });
            start = end;
        }
    }
    pieces
}

#[cfg(test)]
mod tests {
    use custos_core::ErasureProfile;

    use super::*;

    #[test]
    fn pieces_contain_exactly_the_frames_and_the_outboard() {
        let layout = ChunkLayout::new(ErasureProfile::P4_2, 8 << 20);
        let all = pieces(&layout, &(0..128));
        assert_eq!(all.iter().map(|piece| piece.len).sum::<usize>(), layout.sealed_len());
        assert_eq!(all.len(), 4);
        let one = pieces(&layout, &(0..1));
        let first = Piece { slot: ShardSlot(0), start: 0, len: units::FRAME_BYTES + 16 };
        assert_eq!(one[0], first);
        assert_eq!(one[1..].iter().map(|piece| piece.len).sum::<usize>(), 128 * 32 + 16);
    }
}
