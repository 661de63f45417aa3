use std::collections::BTreeSet;

use crate::core::{
    ClusterMap, DiskId, ErrorKind, FailureDomain, PlacementGroupId, PlacementGroupRecord,
};

/// Too few failure domains of a placement group are reachable, so it accepts no writes.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "only {in_reach} of {total} failure domains ({level}) of placement group {placement_group} are reachable; need at least {needed}"
)]
pub struct PlacementGroupUnavailable {
    pub placement_group: PlacementGroupId,
    pub level: FailureDomain,
    /// Number of reachable failure domains.
    pub in_reach: usize,
    /// Number of failure domains of the placement group.
    pub total: usize,
    /// k, the number of data shards.
    pub needed: usize,
}

impl PlacementGroupUnavailable {
    #[must_use]
    pub fn kind(&self) -> ErrorKind {
        ErrorKind::Unavailable
    }
}

/// Checks that at least k failure domains of a placement group have a reachable disk.
///
/// # Errors
/// If fewer are reachable.
pub fn check_reachability(
    map: &ClusterMap,
    placement_group: &PlacementGroupRecord,
    is_in_reach: impl Fn(DiskId) -> bool,
) -> Result<(), PlacementGroupUnavailable> {
    let domains_of = |keep: &dyn Fn(DiskId) -> bool| {
        let disks = placement_group.slots.iter().filter(|disk| keep(**disk));
        disks.map(|disk| map.domain_of(*disk, placement_group.level)).collect::<BTreeSet<_>>().len()
    };
    let in_reach = domains_of(&is_in_reach);
    let needed = placement_group.profile.data();
    if in_reach >= needed {
        return Ok(());
    }
    let total = domains_of(&|_| true);
    Err(PlacementGroupUnavailable {
        placement_group: placement_group.placement_group_id,
        level: placement_group.level,
        in_reach,
        total,
        needed,
    })
}
