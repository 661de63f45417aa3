use std::sync::Arc;

use custos_core::{
    ClusterMap, DiskId, ErasureProfile, ErrorKind, FailureDomainId, PlacementGroupId,
    PlacementGroupRecord, ShardSlot,
};

use crate::{Gateway, GatewayError};

/// The disks to which one version of the cluster map assigns the shards of a placement group.
#[derive(Debug, Clone)]
pub(crate) struct AssignedDisks {
    map: Arc<ClusterMap>,
    placement_group: Arc<PlacementGroupRecord>,
}

impl AssignedDisks {
    /// Returns `None` if the map does not contain the placement group.
    pub(crate) fn of(map: Arc<ClusterMap>, placement_group: PlacementGroupId) -> Option<Self> {
        let placement_group = Arc::new(map.placement_group(placement_group)?.clone());
        Some(Self { map, placement_group })
    }

    pub(crate) fn map(&self) -> &ClusterMap {
        &self.map
    }

    pub(crate) fn placement_group(&self) -> &PlacementGroupRecord {
        &self.placement_group
    }

    pub(crate) fn disk(&self, slot: ShardSlot) -> DiskId {
        // `Gateway::assigned_disks` has checked the number of slots.
        self.placement_group.disk(slot).expect("each slot of the profile has a disk")
    }

    pub(crate) fn slots(&self) -> impl Iterator<Item = (ShardSlot, DiskId)> + '_ {
        self.placement_group.assignments()
    }

    /// Returns the failure domain of a disk at the level of the placement group.
    pub(crate) fn domain(&self, disk: DiskId) -> FailureDomainId {
        self.map.domain_of(disk, self.placement_group.level)
    }
}

impl Gateway {
    /// Returns the assigned disks of a placement group, and refreshes the cluster map if it does
    /// not contain the group.
    pub(crate) async fn assigned_disks(
        &self,
        id: PlacementGroupId,
        profile: ErasureProfile,
    ) -> Result<AssignedDisks, GatewayError> {
        let cluster = &self.inner.deps.cluster;
        let disks = match AssignedDisks::of(cluster.map(), id) {
            Some(disks) => disks,
            None => AssignedDisks::of(cluster.refresh().await?, id).ok_or_else(|| {
                let message = format!("placement group {id} is not in the cluster map");
                GatewayError::new(ErrorKind::Internal, message)
            })?,
        };
        let PlacementGroupRecord { profile: found, slots, .. } = disks.placement_group();
        if *found != profile || slots.len() != profile.total() {
            let slots = slots.len();
            return Err(GatewayError::internal(format!(
                "placement group {id} has profile {found} and {slots} slots, expected {profile}"
            )));
        }
        Ok(disks)
    }
}
