use std::collections::HashMap;

use super::mix::mix;
use crate::core::{ClusterMap, DiskId, DiskRecord, FailureDomainId, PlacementGroupRecord};

/// Chooses a disk for a shard whose assigned disk failed. Candidates are usable disks outside the
/// placement group and not in `used`, which are the disks with a shard of the same chunk. It
/// prefers the failure domain with the fewest shards of the chunk, then chooses at random by
/// weight.
#[must_use]
pub fn choose_fallback(
    map: &ClusterMap,
    placement_group: &PlacementGroupRecord,
    used: &[DiskId],
    is_usable: impl Fn(DiskId) -> bool,
    seed: u64,
) -> Option<DiskId> {
    let domain_of = |disk: DiskId| map.domain_of(disk, placement_group.level);
    let mut shards_in: HashMap<FailureDomainId, usize> = HashMap::new();
    for disk in used {
        *shards_in.entry(domain_of(*disk)).or_default() += 1;
    }
    let shards_near =
        |disk: &DiskRecord| shards_in.get(&domain_of(disk.disk_id)).copied().unwrap_or_default();
    let is_free =
        |id: DiskId| !used.contains(&id) && !placement_group.slots.contains(&id) && is_usable(id);
    let free: Vec<(usize, &DiskRecord)> = map
        .disks_in_service()
        .filter(|disk| is_free(disk.disk_id) && !map.repair.is_draining(disk.disk_id))
        .map(|disk| (shards_near(disk), disk))
        .collect();
    let fewest = free.iter().map(|(shards, _)| *shards).min()?;
    let best: Vec<&DiskRecord> =
        free.into_iter().filter(|(shards, _)| *shards == fewest).map(|(_, disk)| disk).collect();
    by_weight(&best, seed)
}

fn by_weight(disks: &[&DiskRecord], seed: u64) -> Option<DiskId> {
    // The ledger rejects a weight of 0; `max` prevents a division by zero for other maps.
    let weight_of = |disk: &DiskRecord| u64::from(disk.weight.max(1));
    let total: u64 = disks.iter().map(|disk| weight_of(disk)).sum();
    let mut point = mix(&[&seed.to_be_bytes()]).checked_rem(total)?;
    for disk in disks {
        match point.checked_sub(weight_of(disk)) {
            Some(rest) => point = rest,
            None => return Some(disk.disk_id),
        }
    }
    None
}
