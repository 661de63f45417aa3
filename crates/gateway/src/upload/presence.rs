//! Asks the disks whether they still have evidence whose file is uploaded again. The uploader gives up
//! its file on the receipt, and the ledger learns of a loss only later. This needs no key and no view.

use custos_core::{ChunkIndex, DiskId, ErrorKind, EvidenceRecord, Receipt, ShardSlot};
use custos_wire::WireError;
use futures::{StreamExt, stream};

use super::listing::Listing;
use crate::{Gateway, GatewayError, misplaced_shards::CONCURRENT_DISKS_MAX};

impl Gateway {
    /// Returns the receipt of earlier evidence, if the disks list enough shards of each chunk, and can
    /// read those of the first, the middle and the last one.
    pub(super) async fn repeat_receipt(
        &self,
        record: &EvidenceRecord,
    ) -> Result<Receipt, GatewayError> {
        let assigned = self.assigned_disks(record.placement_group, record.profile).await?;
        let own: Vec<DiskId> = assigned.slots().map(|(_, disk)| disk).collect();
        let mut others: Vec<_> = assigned.map().disks_in_service().map(|it| it.disk_id).collect();
        others.retain(|it| !own.contains(it));
        // A bit for each slot that a disk has.
        let mut chunks = vec![0_u32; record.manifest_root().chunks as usize];
        for disks in [own, others] {
            let listings = stream::iter(disks).map(|disk| self.shards_on(disk, record));
            let mut listings = listings.buffer_unordered(CONCURRENT_DISKS_MAX);
            while let Some(shards) = listings.next().await {
                for (chunk, slot) in shards {
                    chunks[chunk.0 as usize] |= 1 << slot.0;
                }
                if chunks.iter().all(|it| it.count_ones() as usize >= record.profile.data()) {
                    return Ok(record.receipt(true));
                }
            }
        }
        Err(unreadable(format!(
            "this file was sealed as {}, which lacks too many shards to be read; keep the file, and \
             if the disks do not return, upload it with a new key (`custos put --again`)",
            record.evidence_id
        )))
    }

    async fn shards_on(
        &self,
        disk: DiskId,
        record: &EvidenceRecord,
    ) -> Vec<(ChunkIndex, ShardSlot)> {
        let mut listing =
            Listing::new(self.store(disk), (record.placement_group, record.evidence_id));
        let mut shards = Vec::new();
        let chunks = record.manifest_root().chunks;
        for number in 0..chunks {
            // A listing comes from an index, which outlives the files of a disk.
            let is_sample = [0, chunks / 2, chunks - 1].contains(&number);
            for listed in listing.take_chunk(ChunkIndex(number)).await {
                let key = listed.entry.key;
                if !is_sample || self.store(disk).read(&key).await.is_ok() {
                    shards.push((key.chunk, key.slot));
                }
            }
        }
        shards.retain(|(_, slot)| usize::from(slot.0) < record.profile.total());
        shards
    }
}

/// The disks can return, so the client may retry. The field tells it that another key would help.
pub(super) fn unreadable(reason: String) -> GatewayError {
    let error = WireError::new(ErrorKind::Unavailable, reason);
    WireError { field: Some("upload_key".to_owned()), ..error }.into()
}
