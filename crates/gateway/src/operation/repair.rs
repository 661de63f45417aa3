//! Runs the repair controller, and administers repair.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use custos_core::{
    Actor, ClusterMap, DiskId, DiskKind, DiskState, NodeId, Rejection, RejectionCode, Rule,
    Timestamp,
    repair::{RepairAlarmKind, RepairStatus},
};
use custos_ledger::{
    Command, GetRepairCounts,
    repair::{DrainDisks, RemoveNode, RepairCommand, SetMaintenance},
};
use custos_repair::{Controller, Observations, RepairDeps};
use tokio::time::sleep;
use tracing::warn;

use super::find_node;
use crate::{Gateway, GatewayError};

/// Pause between two steps of the controller, without and with moves.
const IDLE_PAUSE: Duration = Duration::from_secs(2);
const BUSY_PAUSE: Duration = Duration::from_secs(1);

impl Gateway {
    /// Runs the repair controller. Never returns.
    pub async fn run_repair_controller(self) {
        let deps = &self.inner.deps;
        let mut controller = Controller::new(RepairDeps {
            ledger: deps.ledger.clone(),
            cluster: deps.cluster.clone(),
            entropy: deps.entropy.clone(),
            actor: Actor::system(),
        });
        let mut last = RepairStatus::default();
        let mut serving = BTreeSet::new();
        loop {
            let is_busy = last.remaining_moves > 0 && !last.settings.paused;
            sleep(if is_busy { BUSY_PAUSE } else { IDLE_PAUSE }).await;
            // The cluster map logs when the ledger is unavailable.
            let Ok((map, seen)) = self.observe().await else {
                self.metrics().repair.set_unknown();
                continue;
            };
            for returned in seen.serving.keys().filter(|disk| !serving.contains(*disk)) {
                self.inner.stores.access(&*deps.cluster, *returned).probe_now();
            }
            serving = seen.serving.keys().copied().collect();
            match controller.step(&map, &seen, deps.clock.now()).await {
                Ok(status) => {
                    for alarm in &status.alarms {
                        if last.alarms.iter().all(|known| known.kind != alarm.kind) {
                            warn!(alarm = %alarm.kind, "{}", alarm.message);
                        }
                    }
                    self.metrics().repair.set(&status, deps.clock.now());
                    last = status;
                }
                Err(error) => warn!(%error, "cannot control repair"),
            }
        }
    }

    /// Returns the redundancy of the stored evidence and the progress of repair.
    ///
    /// # Errors
    /// If the ledger does not respond.
    pub async fn repair_status(&self) -> Result<RepairStatus, GatewayError> {
        let (map, seen) = self.observe().await?;
        let counts = self.read(GetRepairCounts { with_usage: true }).await?;
        Ok(seen.status(&map, &counts, self.inner.deps.clock.now()))
    }

    async fn observe(&self) -> Result<(Arc<ClusterMap>, Observations), GatewayError> {
        let map = self.inner.deps.cluster.refresh().await?;
        let reports = self.node_reports(map.nodes.iter().map(|node| node.node_id).collect()).await;
        let seen = Observations {
            spread_over_hosts: self.inner.options.spread_over_hosts,
            ..Observations::new(&map, reports.values().flatten())
        };
        Ok((map, seen))
    }

    /// Submits a command of an administrator. Returns the changed cluster map.
    pub(crate) async fn change_repair(
        &self,
        actor: &Actor,
        command: RepairCommand,
    ) -> Result<Arc<ClusterMap>, GatewayError> {
        self.submit(actor, Command::Repair(command)).await?;
        Ok(self.inner.deps.cluster.refresh().await?)
    }

    /// Starts or cancels the drain of all disks of a node. Returns the disks.
    pub(crate) async fn drain_node(
        &self,
        actor: &Actor,
        node: &str,
        cancel: bool,
    ) -> Result<Vec<DiskId>, GatewayError> {
        let (_, disks) = self.disks_of(node).await?;
        if !disks.is_empty() {
            let drain = DrainDisks { disks: disks.clone(), cancel };
            self.change_repair(actor, RepairCommand::DrainDisks(drain)).await?;
        }
        Ok(disks)
    }

    pub(crate) async fn remove_node(
        &self,
        actor: &Actor,
        node: &str,
        reason: String,
    ) -> Result<(), GatewayError> {
        let (node, disks) = self.disks_of(node).await?;
        self.check_empty("node", &disks).await?;
        self.change_repair(actor, RepairCommand::RemoveNode(RemoveNode { node, reason })).await?;
        Ok(())
    }

    /// Starts or ends the maintenance of a node. Returns its end.
    pub(crate) async fn set_maintenance(
        &self,
        actor: &Actor,
        node: &str,
        duration_seconds: u32,
    ) -> Result<Option<Timestamp>, GatewayError> {
        let (node, _) = self.disks_of(node).await?;
        let command = RepairCommand::SetMaintenance(SetMaintenance { node, duration_seconds });
        let map = self.change_repair(actor, command).await?;
        Ok(map.repair.maintenance.iter().find(|it| it.node == node).map(|it| it.until))
    }

    async fn disks_of(&self, node: &str) -> Result<(NodeId, Vec<DiskId>), GatewayError> {
        let map = self.inner.deps.cluster.refresh().await?;
        let id = find_node(&map, node)?.node_id;
        let disks =
            map.disks.iter().filter(|it| it.node_id == id && it.state != DiskState::Removed);
        Ok((id, disks.map(|disk| disk.disk_id).collect()))
    }

    /// Rejects the removal of disks that may still be needed. The ledger rejects those with slots.
    pub(super) async fn check_empty(
        &self,
        field: &str,
        disks: &[DiskId],
    ) -> Result<(), GatewayError> {
        let (map, seen) = self.observe().await?;
        let has_slot =
            |disk: &DiskId| map.placement_groups.iter().any(|it| it.slot_on(*disk).is_some());
        let reports = disks.iter().filter_map(|disk| seen.serving.get(disk));
        let shards = reports.map(|it| it.shards).fold(0, u64::saturating_add);
        let counts = self.read(GetRepairCounts { with_usage: true }).await?;
        let alarms = seen.status(&map, &counts, self.inner.deps.clock.now()).alarms;
        let is_unreadable = alarms.iter().any(|alarm| alarm.kind == RepairAlarmKind::Unreadable);
        let is_unknown =
            |disk: &DiskId| !seen.serving.contains_key(disk) && !map.repair.is_draining(*disk);
        let reason = if disks.iter().any(has_slot) {
            return Ok(());
        } else if shards > 0 {
            format!(
                "still has {shards} shards that other disks have not confirmed; run `custos {field} \
                 drain --wait`, or `custos disk detach` to abandon them"
            )
        } else if is_unreadable && disks.iter().any(is_unknown) {
            format!(
                "can have the last shards of unreadable evidence; bring it back, or run `custos \
                 {field} drain` to abandon it"
            )
        } else if let Some(reason) = self.version_left(disks, &seen).await? {
            format!(
                "{reason}; later destructions would miss it, so keep the {field} until all versions \
                 of its shards are deleted, for example by a lifecycle rule after the locks have ended"
            )
        } else {
            return Ok(());
        };
        Err(Rejection::new(RejectionCode::ResourceInUse, Rule::I1, field, reason).into())
    }

    /// Describes a version of a shard that the bucket of one of these drained disks still has.
    async fn version_left(
        &self,
        disks: &[DiskId],
        seen: &Observations,
    ) -> Result<Option<String>, GatewayError> {
        for disk in disks {
            let kind = seen.serving.get(disk).and_then(|report| report.kind);
            if matches!(kind, Some(DiskKind::S3 | DiskKind::Tiered))
                && let Some(first) = self.store(*disk).quarantine(1).await?.pop()
                && first.is_version_left
            {
                return Ok(Some(first.reason));
            }
        }
        Ok(None)
    }
}
