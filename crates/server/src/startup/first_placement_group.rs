//! Creates the placement groups of a cluster that runs in one process, on its own disks.

use std::sync::Arc;

use custos_core::{
    ErasureProfile, ErrorKind,
    placement::{PlacementGroupPlan, plan_placement_groups},
};
use custos_ledger::{Command, NewPlacementGroup, PLACEMENT_GROUPS_PER_COMMAND_MAX};
use custos_ports::{Cluster, Entropy, Ledger};

use crate::{ServerError, adapters::entropy::system_envelope};

/// Attempts while the cluster map keeps changing.
const PLANS_MAX: usize = 5;

/// Creates the placement groups of `profile` if there are none.
pub(crate) async fn create(
    ledger: &dyn Ledger,
    cluster: &dyn Cluster,
    entropy: &Arc<dyn Entropy>,
    profile: ErasureProfile,
) -> Result<(), ServerError> {
    let mut plans = 0;
    loop {
        let map = cluster.refresh().await?;
        if map.placement_groups.iter().any(|group| group.profile == profile) {
            return Ok(());
        }
        let plan = plan_placement_groups(&map, profile, None, None).map_err(|rejection| {
            let message = format!(
                "cannot create placement groups on the disks of this process: {rejection}; if \
                 other storage nodes will join, set expect_nodes"
            );
            ServerError::new(ErrorKind::Invalid, message)
        })?;
        let PlacementGroupPlan { level, slots } = plan;
        // One command is enough to start; an administrator can create more.
        let slots = slots.into_iter().take(PLACEMENT_GROUPS_PER_COMMAND_MAX);
        let placement_groups: Vec<_> =
            slots.map(|slots| NewPlacementGroup { profile, level, slots }).collect();
        let count = placement_groups.len();
        let command = Command::CreatePlacementGroups { placement_groups, planned_at: map.epoch };
        plans += 1;
        match ledger.submit(system_envelope(command, entropy)).await {
            Ok(_) => tracing::info!(%profile, %level, count, "placement groups created"),
            Err(error) if plans == PLANS_MAX => return Err(error.into()),
            Err(error) => tracing::warn!(%error, "placement groups not created; planning again"),
        }
    }
}
