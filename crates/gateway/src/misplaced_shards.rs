use custos_core::{ChunkIndex, DiskId, EvidenceId, PlacementGroupId};
use custos_ports::ShardEntry;
use futures::{StreamExt, stream};
use tracing::debug;

use crate::{Gateway, assigned_disks::AssignedDisks};

/// Disks that are listed or cleaned up concurrently.
pub(crate) const CONCURRENT_DISKS_MAX: usize = 16;

/// A shard in the listing of a disk.
#[derive(Debug, Clone)]
pub(crate) struct ListedShard {
    pub(crate) disk: DiskId,
    pub(crate) entry: ShardEntry,
}

impl Gateway {
    /// Searches for shards of a chunk that are not on their assigned disks, until `is_enough`
    /// returns true. Ignores disks that do not respond. An assigned disk can have such a shard from
    /// the time before it got its slot.
    pub(crate) async fn find_misplaced_shards(
        &self,
        assigned: &AssignedDisks,
        (placement_group, evidence_id, chunk): (PlacementGroupId, EvidenceId, ChunkIndex),
        mut is_enough: impl FnMut(&[ListedShard]) -> bool,
    ) -> Vec<ListedShard> {
        // Slots can have moved to disks that are not in the map of `assigned`.
        let map = self.inner.deps.cluster.map();
        let mut stores: Vec<_> = map.disks_in_service().map(|it| self.store(it.disk_id)).collect();
        // Suspect stores are slow, and may not be needed.
        stores.sort_by_key(|store| store.suspicion().is_some());
        let listings = stores.into_iter().map(|store| async move {
            (store.disk(), store.list_chunk(placement_group, evidence_id, chunk).await)
        });
        let mut listings = stream::iter(listings).buffer_unordered(CONCURRENT_DISKS_MAX);
        let mut found = Vec::new();
        while let Some((disk, listing)) = listings.next().await {
            match listing {
                Ok(entries) if entries.is_empty() => {}
                Ok(entries) => {
                    let group = assigned.placement_group();
                    let misplaced =
                        entries.into_iter().filter(|it| group.disk(it.key.slot) != Some(disk));
                    found.extend(misplaced.map(|entry| ListedShard { disk, entry }));
                    if is_enough(&found) {
                        break;
                    }
                }
                Err(error) => {
                    debug!(evidence = %evidence_id, %chunk, %error, "cannot list misplaced shards");
                }
            }
        }
        found
    }
}
