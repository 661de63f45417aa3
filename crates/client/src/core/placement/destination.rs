use crate::core::{ClusterMap, DiskId, DiskState, PlacementGroupRecord, ShardSlot};

/// Checks that a slot may move to a disk. The slots stay in different failure domains, whichever
/// moves in progress are done or cancelled (invariant I1).
///
/// # Errors
/// Why the disk cannot take the slot.
pub fn check_destination(
    map: &ClusterMap,
    group: &PlacementGroupRecord,
    slot: ShardSlot,
    to: DiskId,
) -> Result<(), &'static str> {
    if map.disk(to).is_none_or(|disk| disk.state != DiskState::InService) {
        return Err("is not in service");
    }
    if map.repair.is_draining(to) {
        return Err("is draining");
    }
    if group.slot_on(to).is_some() {
        return Err("has a slot of the placement group");
    }
    let others = || group.holders().filter(|(other, _)| *other != slot).map(|(_, disk)| disk);
    let domain = map.domain_of(to, group.level);
    if others().any(|disk| map.domain_of(disk, group.level) == domain) {
        return Err("is in the failure domain of another slot");
    }
    // If the failure domains are disks, one machine could otherwise collect all slots (invariant I8).
    let node = |disk| map.disk(disk).map(|disk| disk.node_id);
    let on_node = others().filter(|disk| node(*disk) == node(to)).count();
    if group.disk(slot).and_then(node) != node(to) && on_node >= group.profile.parity() {
        return Err("is on a node whose loss would then lose evidence");
    }
    Ok(())
}
