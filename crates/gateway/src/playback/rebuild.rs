use bytes::Bytes;
use custos_codec::{
    EvidenceManifest, OpenError, ShardHash, ShardHeader, encode_shard, rebuild_data,
};
use custos_core::{ChunkIndex, EvidenceRecord, ShardSlot};
use tracing::{debug, warn};

use super::{opened_chunk::SealedBytes, shard_reads::ShardReads, source::ChunkSource};
use crate::{Gateway, GatewayError, buffers::Reservation, error::DirectReadError};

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
    /// Rebuilds a chunk from any k verified shards. Reports missing and corrupt shards
    /// on assigned disks in the background.
    pub(super) async fn fetch_rebuilt(
        &self,
        source: ChunkSource,
        reason: DirectReadError,
    ) -> Result<(ShardHeader, SealedBytes), GatewayError> {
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
        let assigned = self.assigned_disks(source.placement_group, source.profile).await?;
        let data_bytes = source.shard_len() * source.profile.data();
        // k shards and the rebuilt chunk.
        let mut reservation = self.playback_buffers.reserve(2 * data_bytes).await?;
        let (shards, findings) = ShardReads::gather(self, &assigned, source).await;
        self.report_damage(source, findings);
        let (header, sealed) = rebuild(source, shards?)?;
        // Releases the memory of the shards, which the read of the next chunk may need.
        reservation.shrink(data_bytes);
        Ok((header, SealedBytes::rebuilt(sealed, reservation)))
    }

    /// Reads the manifest of sealed evidence from any intact copy.
    pub(super) async fn fetch_manifest(
        &self,
        record: &EvidenceRecord,
    ) -> Result<EvidenceManifest, GatewayError> {
        let sealed = EvidenceManifest::of_root(record.manifest_root());
        let Some(entry) = sealed.entry(ChunkIndex::MANIFEST) else { return Ok(sealed) };
        let source = ChunkSource::of_evidence(record, ChunkIndex::MANIFEST, entry);
        let assigned = self.assigned_disks(source.placement_group, source.profile).await?;
        let _reservation = self.playback_buffers.reserve(source.shard_len()).await?;
        self.inner.hedging.earn();
        let (copies, findings) = ShardReads::gather(self, &assigned, source).await;
        self.report_damage(source, findings);
        EvidenceManifest::decode(&copies?[0].payload, sealed.root())
            .map_err(|error| source.damaged(error))
    }

    /// Computes shards from verified other ones. This needs no key.
    pub(crate) async fn recode(
        &self,
        source: ChunkSource,
        slots: &[ShardSlot],
    ) -> Result<Recoded, GatewayError> {
        let assigned = self.assigned_disks(source.placement_group, source.profile).await?;
        let is_manifest = source.chunk == ChunkIndex::MANIFEST;
        let in_memory = if is_manifest { 1 } else { 2 * source.profile.data() + slots.len() };
        let reservation = self.playback_buffers.reserve(in_memory * source.shard_len()).await?;
        let shards = ShardReads::gather(self, &assigned, source).await.0?;
        let shards = match is_manifest {
            true => slots.iter().map(|&slot| EncodedShard { slot, ..shards[0].clone() }).collect(),
            false => encode_again(source, shards, slots)?,
        };
        Ok(Recoded { shards, _reservation: reservation })
    }
}

/// Returns the header and the encrypted chunk of k verified shards.
fn rebuild(
    source: ChunkSource,
    shards: Vec<EncodedShard>,
) -> Result<(ShardHeader, Vec<u8>), GatewayError> {
    let header = ShardHeader::decode(&shards[0].header).map_err(|error| source.damaged(error))?;
    if header.layout() != source.layout() {
        let ChunkSource { evidence_id, chunk, .. } = source;
        return Err(source.damaged(OpenError::WrongChunk { evidence_id, chunk }));
    }
    let payloads: Vec<_> = shards.iter().map(|it| (it.slot, it.payload.as_ref())).collect();
    let sealed = rebuild_data(source.profile, source.shard_len(), &payloads);
    Ok((header, sealed.map_err(|error| source.damaged(error))?))
}

fn encode_again(
    source: ChunkSource,
    shards: Vec<EncodedShard>,
    slots: &[ShardSlot],
) -> Result<Vec<EncodedShard>, GatewayError> {
    let (header, sealed) = rebuild(source, shards)?;
    let shards = slots.iter().map(|&slot| {
        let payload = encode_shard(source.profile, source.shard_len(), &sealed, slot);
        if ShardHash::of(&payload) != header.shard_hashes[usize::from(slot.0)] {
            return Err(source.damaged(format_args!("rebuilt shard {slot} has another hash")));
        }
        let header = ShardHeader { slot, ..header.clone() }.encode().into();
        Ok(EncodedShard { slot, header, payload: payload.into() })
    });
    shards.collect()
}
