use std::ops::Range;

use bytes::Bytes;
use custos_codec::{ChunkLayout, DataKey, ShardHeader};
use custos_core::ShardSlot;
use futures::{StreamExt, stream::FuturesUnordered};
use tokio::time::{Instant, timeout_at};

use super::{
    opened_chunk::{OpenedChunk, SealedBytes},
    source::ChunkSource,
};
use crate::{
    Gateway, GatewayError,
    error::{DirectReadError, ShardUnusable},
    stores::{Operation, StoreAccess},
};

impl Gateway {
    /// Reads frames of a chunk: from the data shards if they are fast and intact, otherwise from
    /// any k shards.
    pub(crate) async fn fetch_chunk(
        &self,
        key: &DataKey,
        source: ChunkSource,
        frames: Range<usize>,
    ) -> Result<OpenedChunk, GatewayError> {
        self.inner.hedging.earn();
        let (recent, name) =
            (&self.inner.shared_reads.outboards, (source.evidence_id, source.entry.digest));
        // The outboard needs a read of its own unless it follows the frames.
        let is_apart = !frames.is_empty() && frames.end < source.layout().frames();
        let outboard = is_apart.then(|| recent.get(name)).flatten();
        let keeps_outboard = is_apart && outboard.is_none();
        let direct = self.fetch_direct(source, frames, outboard).await;
        let reason = match direct.and_then(|it| Ok(OpenedChunk::new(self, key, source, it)?)) {
            Ok(opened) => {
                if keeps_outboard {
                    let outboard = opened.sealed_outboard();
                    recent.add(name, outboard.len(), outboard);
                }
                return Ok(opened);
            }
            Err(DirectReadError::Gateway(error)) => return Err(error),
            Err(reason) => reason,
        };
        let rebuilt = self.fetch_rebuilt(source, reason).await?;
        OpenedChunk::new(self, key, source, rebuilt).map_err(|error| source.damaged(error))
    }

    /// Reads only the bytes that the frames need from the data shards.
    async fn fetch_direct(
        &self,
        source: ChunkSource,
        frames: Range<usize>,
        outboard: Option<Bytes>,
    ) -> Result<(ShardHeader, SealedBytes), DirectReadError> {
        let assigned = self.assigned_disks(source.placement_group, source.profile).await?;
        let layout = source.layout();
        let mut wanted = Vec::new();
        let outboard_at = layout.outboard_range().start;
        let is_unknown = |it: &Piece| outboard.is_none() || it.offset(&layout) < outboard_at;
        for piece in pieces(&layout, &frames).into_iter().filter(is_unknown) {
            let store = self.store(assigned.disk(piece.slot));
            if !store.is_healthy(Operation::Read) {
                return Err(DirectReadError::Suspect { store: store.name().to_owned() });
            }
            wanted.push((piece, store));
        }
        let bytes = wanted.iter().map(|(piece, _)| piece.len).sum();
        let reservation = self.playback_buffers.reserve(bytes).await?;
        let hedging = &self.inner.hedging;
        let mut reads: FuturesUnordered<_> = wanted
            .into_iter()
            .map(|(piece, store)| async move {
                let (key, started) = (source.key(piece.slot), Instant::now());
                let read = async {
                    let read = store.read_range(&key, piece.range()).await;
                    read.inspect(|_| hedging.record(started.elapsed()))
                };
                let read = self.inner.shared_reads.read(key, piece.range(), read).await;
                (piece, store, read)
            })
            .collect();
        let mut parts = Vec::from_iter(outboard.map(|it| (outboard_at, it)));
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
            let Some((piece, store, read)) = next else { break };
            let read = read.map_err(ShardUnusable::Store)?;
            let found = check_header(source, piece.slot, &store, &read.header)?;
            check_len(&store, read.pieces.iter().map(Bytes::len).sum(), piece.len)?;
            header.get_or_insert(found);
            let mut start = piece.offset(&layout);
            for bytes in read.pieces {
                start += bytes.len();
                parts.push((start - bytes.len(), bytes));
            }
        }
        let header = header.ok_or_else(|| GatewayError::internal("a chunk has no shards"))?;
        Ok((header, SealedBytes::direct(parts, reservation)))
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

/// A contiguous part of one data shard.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Piece {
    slot: ShardSlot,
    start: usize,
    len: usize,
}

impl Piece {
    /// Returns its start in the concatenated data shards.
    fn offset(self, layout: &ChunkLayout) -> usize {
        usize::from(self.slot.0) * layout.shard_len() + self.start
    }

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
    use custos_core::{ErasureProfile, units};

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
