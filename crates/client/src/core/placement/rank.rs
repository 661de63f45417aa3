use std::collections::BTreeMap;

use crate::core::{ClusterMap, DiskId, ErasureProfile, PlacementGroupId};

/// Returns the placement groups of a profile in the order in which a new upload tries them: those
/// with the fewest unhealthy disks first, and equal ones in turn as `counter` grows.
#[must_use]
pub fn rank_placement_groups(
    map: &ClusterMap,
    profile: ErasureProfile,
    counter: u64,
    is_healthy: impl Fn(DiskId) -> bool,
) -> Vec<PlacementGroupId> {
    let mut by_unhealthy: BTreeMap<usize, Vec<PlacementGroupId>> = BTreeMap::new();
    for group in map.placement_groups_of(profile) {
        let unhealthy = group.slots.iter().filter(|disk| !is_healthy(**disk)).count();
        by_unhealthy.entry(unhealthy).or_default().push(group.placement_group_id);
    }
    let rotated = by_unhealthy.into_values().flat_map(|mut groups| {
        let turn = counter % groups.len() as u64;
        groups.rotate_left(usize::try_from(turn).expect("less than the number of groups"));
        groups
    });
    rotated.collect()
}
