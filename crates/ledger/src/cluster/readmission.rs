//! When a decommissioned disk may return (ADR 37). Storage nodes ask this before they register it.

use custos_core::{ClusterMap, NodeId, PlacementGroupRecord, repair::IncompleteChunks};

use crate::maintenance::PROTOCOL_2;

/// How a decommissioned disk returns to service.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Readmission {
    /// It gets no slots, and keeps its shards until their assigned disks have them.
    Draining,
    /// It is back in the place of the disk that had replaced it, and takes slots again.
    InPlace,
}

impl Readmission {
    /// Decides about a decommissioned disk that `node` has under `name`. Returns `None` while the
    /// cluster does not need it.
    #[must_use]
    pub fn of(
        map: &ClusterMap,
        incomplete: &[IncompleteChunks],
        protocol: u32,
        node: NodeId,
        name: &str,
    ) -> Option<Self> {
        let of_group = |group: &PlacementGroupRecord| {
            let id = group.placement_group_id;
            incomplete.iter().filter(move |it| it.placement_group == id)
        };
        let groups = || map.placement_groups.iter();
        let is_unreadable =
            groups().any(|group| of_group(group).any(|it| it.missing > group.profile.parity()));
        if protocol < PROTOCOL_2 {
            return is_unreadable.then_some(Self::Draining);
        }
        let is_needed = is_unreadable
            || groups().any(|group| {
                let (absent, parity) = (map.absent_slots(group), group.profile.parity());
                absent.len() > parity
                    || of_group(group).any(|it| it.slots.union(absent).len() > parity)
            });
        let successors =
            || map.disks_in_service().filter(|it| it.node_id == node && it.name == name);
        if successors().next().is_none() {
            return is_needed.then_some(Self::Draining);
        }
        (is_needed || successors().all(|it| map.repair.is_absent(it.disk_id)))
            .then_some(Self::InPlace)
    }
}
