use std::sync::atomic::Ordering;

use custos_core::{
    ClusterMap, ErasureProfile, PlacementGroupId, Rejection, RejectionCode, Rule, placement,
};

use crate::{Gateway, GatewayError};

impl Gateway {
    /// Selects the placement group of a new upload: round robin over the groups of the profile that
    /// have the fewest suspect or absent disks. A disk that is due for a probe does not count,
    /// because only an upload can show that it takes writes again.
    pub(crate) async fn choose_placement_group(
        &self,
        profile: ErasureProfile,
    ) -> Result<PlacementGroupId, GatewayError> {
        let cluster = &self.inner.deps.cluster;
        if let Some(id) = self.next_placement_group(&cluster.map(), profile) {
            return Ok(id);
        }
        let map = cluster.refresh().await?;
        self.next_placement_group(&map, profile).ok_or_else(|| {
            let reason = format!(
                "there is no placement group with profile {profile}; run `custos cluster \
                 placement-groups create --profile {profile}`"
            );
            Rejection::new(RejectionCode::InsufficientDisks, Rule::I1, "erasure_profile", reason)
                .into()
        })
    }

    /// Gives back the turn of a choice that no upload has used. Otherwise a client that opens each
    /// upload twice would reach only every second group, and so perhaps only half of the disks.
    pub(crate) fn return_placement_group_turn(&self) {
        self.inner.placement_group_turn.fetch_sub(1, Ordering::Relaxed);
    }

    fn next_placement_group(
        &self,
        map: &ClusterMap,
        profile: ErasureProfile,
    ) -> Option<PlacementGroupId> {
        let turn = self.inner.placement_group_turn.fetch_add(1, Ordering::Relaxed);
        let avoided = self.inner.stores.avoided();
        let is_healthy = |disk| !avoided.contains(&disk) && !map.repair.is_absent(disk);
        placement::rank_placement_groups(map, profile, turn, is_healthy).first().copied()
    }
}
