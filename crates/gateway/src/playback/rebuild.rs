use std::{collections::BTreeSet, ops::Range};

use bytes::Bytes;
use custos_codec::{
    ChunkDecoder, DataKey, OpenError, Outboard, ShardHeader, encode_shard, find_inconsistent,
    rebuild_data,
};
use custos_core::ShardSlot;
use tracing::warn;

use super::{
    fetch::{OpenedChunk, open_frames},
    shard_reads::{FindingState, GoodShard, ShardReads},
    source::ChunkSource,
};
use crate::{
    Gateway, GatewayError,
    assigned_disks::AssignedDisks,
    buffers::{Reservation, with_guard},
    error::ShardUnusable,
};

/// Combinations of k shards that are tried before a chunk counts as damaged: all 10 of 14.
const SELECTIONS_MAX: usize = 1001;
/// Combinations that are generated, including those with two shards of the same slot.
const SELECTIONS_GENERATED_MAX: usize = 100_000;

/// A chunk that was rebuilt from k shards and verified.
struct Rebuilt {
    /// The encrypted chunk, in which the requested frames are decrypted in place.
    opened: Vec<u8>,
    outboard: Outboard,
    header: ShardHeader,
    /// The shards that were used, as indexes of the good shards.
    selection: Vec<usize>,
}

/// Shards that were encoded again from other shards.
pub(crate) struct Recoded {
    pub(crate) shards: Vec<EncodedShard>,
    /// Counts the memory of the shards.
    _reservation: Reservation,
}

/// A shard as it is stored.
#[derive(Debug, Clone)]
pub(crate) struct EncodedShard {
    pub(crate) slot: ShardSlot,
    pub(crate) header: Bytes,
    pub(crate) payload: Bytes,
}

impl Gateway {
    /// Rebuilds a chunk from any k shards whose frames verify. Repairs missing and corrupt shards
    /// on assigned disks in the background.
    pub(super) async fn fetch_rebuilt(
        &self,
        key: &DataKey,
        source: ChunkSource,
        assigned: &AssignedDisks,
        frames: Range<usize>,
    ) -> Result<OpenedChunk, GatewayError> {
        let layout = source.layout();
        let data_bytes = layout.shard_len() * source.profile.data();
        // k shards and the rebuilt chunk.
        let mut reservation = self.playback_buffers.reserve(2 * data_bytes).await?;
        let mut reads = ShardReads::start(self, assigned, source);
        let rebuilt = gather_and_open(&mut reads, key, source, &frames).await?;
        self.repair(key, source, std::mem::take(&mut reads.findings));
        drop(reads);
        // Releases the memory of the shards, which the read of the next chunk may need.
        reservation.shrink(data_bytes);
        let bytes = with_guard(rebuilt.opened, reservation);
        Ok(OpenedChunk { layout, outboard: rebuilt.outboard, bytes, frames })
    }

    /// Encodes shards again. Verifies the whole chunk first, so that no shard is made from corrupt
    /// ones.
    pub(crate) async fn recode(
        &self,
        key: &DataKey,
        source: ChunkSource,
        slots: &[ShardSlot],
    ) -> Result<Recoded, GatewayError> {
        let assigned = self.assigned_disks(source.placement_group, source.profile).await?;
        let layout = source.layout();
        let shard_len = layout.shard_len();
        let needed = shard_len * (2 * source.profile.data() + slots.len());
        let reservation = self.playback_buffers.reserve(needed).await?;
        let mut reads = ShardReads::start(self, &assigned, source);
        let rebuilt = gather_and_open(&mut reads, key, source, &(0..layout.frames())).await?;
        let verified = selected(&reads.good, &rebuilt.selection);
        drop(rebuilt.opened);
        let sealed = rebuild_data(source.profile, shard_len, &verified).expect("was just rebuilt");
        let shards = slots.iter().map(|&slot| EncodedShard {
            slot,
            header: ShardHeader { slot, ..rebuilt.header.clone() }.encode().into(),
            payload: encode_shard(source.profile, shard_len, &sealed, slot).into(),
        });
        Ok(Recoded { shards: shards.collect(), _reservation: reservation })
    }
}

/// Reads shards until some k of them verify.
async fn gather_and_open(
    reads: &mut ShardReads<'_>,
    key: &DataKey,
    source: ChunkSource,
    frames: &Range<usize>,
) -> Result<Rebuilt, GatewayError> {
    let mut last_error = None;
    loop {
        if !reads.gather_one_more().await {
            return Err(match last_error {
                Some(error) => GatewayError::damaged(source.evidence_id, source.chunk, error),
                None => reads.too_few(),
            });
        }
        match try_selections(key, source, frames, &reads.good) {
            Ok(rebuilt) => {
                if reads.good.len() > source.profile.data() {
                    report_inconsistent(reads, source, &rebuilt.selection);
                }
                return Ok(rebuilt);
            }
            Err(error) => last_error = error.or(last_error),
        }
    }
}

/// Tries all combinations of k shards of distinct slots that include the newest shard. The error is
/// `None` if there is no such combination.
fn try_selections(
    key: &DataKey,
    source: ChunkSource,
    frames: &Range<usize>,
    good: &[GoodShard],
) -> Result<Rebuilt, Option<OpenError>> {
    let layout = source.layout();
    let newest = good.len() - 1;
    let header = &good[newest].header;
    let decoder = ChunkDecoder::new(key, header);
    let mut last_error = None;
    let all = selections(newest, source.profile.data() - 1).take(SELECTIONS_GENERATED_MAX);
    let of_distinct_slots = all.filter_map(|mut selection| {
        selection.push(newest);
        let slots: BTreeSet<_> = selection.iter().map(|&index| good[index].slot).collect();
        (slots.len() == selection.len()).then_some(selection)
    });
    for selection in of_distinct_slots.take(SELECTIONS_MAX) {
        let shards = selected(good, &selection);
        let opened =
            rebuild_data(source.profile, layout.shard_len(), &shards).and_then(|mut sealed| {
                let outboard = open_frames(&decoder, &layout, frames, &mut sealed)?;
                Ok((sealed, outboard))
            });
        match opened {
            Ok((opened, outboard)) => {
                return Ok(Rebuilt { opened, outboard, header: header.clone(), selection });
            }
            Err(error) => last_error = Some(error),
        }
    }
    Err(last_error)
}

/// Reports the shards that contradict the verified ones.
fn report_inconsistent(reads: &mut ShardReads<'_>, source: ChunkSource, selection: &[usize]) {
    let shard_len = source.layout().shard_len();
    let verified = selected(&reads.good, selection);
    let data = rebuild_data(source.profile, shard_len, &verified).expect("was just rebuilt");
    let is_inconsistent = |shard: &&GoodShard| {
        let shard = [(shard.slot, shard.payload.as_ref())];
        !find_inconsistent(source.profile, shard_len, &data, &shard).is_empty()
    };
    let inconsistent: Vec<_> = reads
        .good
        .iter()
        .filter(is_inconsistent)
        .map(|shard| (shard.slot, shard.store.clone()))
        .collect();
    for (slot, store) in inconsistent {
        let failure = ShardUnusable::Inconsistent { store: store.name().to_owned() };
        warn!(evidence = %source.evidence_id, chunk = %source.chunk, %failure, "corrupt shard");
        reads.note_finding(slot, &store, FindingState::Damaged, failure.to_string());
    }
}

fn selected<'a>(good: &'a [GoodShard], selection: &[usize]) -> Vec<(ShardSlot, &'a [u8])> {
    selection.iter().map(|&index| (good[index].slot, good[index].payload.as_ref())).collect()
}

/// Returns all combinations of `take` of the first `of` numbers, in lexicographic order.
fn selections(of: usize, take: usize) -> impl Iterator<Item = Vec<usize>> {
    let mut next = (take <= of).then(|| (0..take).collect::<Vec<_>>());
    std::iter::from_fn(move || {
        let current = next.take()?;
        let movable = (0..take).rev().find(|&at| current[at] < of - take + at);
        next = movable.map(|at| {
            let mut following = current.clone();
            following[at] += 1;
            for after in at + 1..take {
                following[after] = following[after - 1] + 1;
            }
            following
        });
        Some(current)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn selections_are_complete_and_distinct() {
        assert_eq!(selections(3, 2).collect::<Vec<_>>(), [vec![0, 1], vec![0, 2], vec![1, 2]]);
        for (of, take, count) in [(3, 3, 1), (5, 3, 10), (2, 3, 0), (4, 0, 1)] {
            assert_eq!(selections(of, take).count(), count);
        }
    }
}
