use std::sync::Arc;

use custos_core::{Epoch, PlacementGroupId};
use custos_ports::ShardError;
use custos_remote::convert::ShardTarget;
use custos_remote::failure::{shard_error_to_status, wrong_target};
use tokio::time::{Instant, timeout};
use tonic::Status;

use super::{Node, ServingDisk};
use crate::limits::REFRESH_TIMEOUT;

impl Node {
    /// Finds the disk for a request of another process.
    ///
    /// # Errors
    /// `Stale` if the placement group is newer than the map of the caller, a wrong target if the
    /// node, the disk or its generation differ, `Offline` if the disk is out of service.
    pub(crate) async fn resolve_target(
        &self,
        target: ShardTarget,
        placement_group: Option<PlacementGroupId>,
    ) -> Result<Arc<ServingDisk>, Status> {
        if let Some(failure) = &*self.failure.borrow() {
            return Err(wrong_target(&failure.to_string()));
        }
        if target.node_id != self.own.node_id {
            return Err(wrong_target(&format!(
                "the request is for node {}, but this is node {} ({})",
                target.node_id, self.own.node_id, self.options.name
            )));
        }
        self.catch_up(target.epoch).await;
        let Some(disk) = self.serving_disk(target.disk_id) else {
            return Err(self.not_serving(target));
        };
        let generation = disk.store.generation();
        if target.generation != generation {
            return Err(wrong_target(&format!(
                "disk {} has generation {generation} here, but the request is for generation {}",
                target.disk_id, target.generation
            )));
        }
        self.check_placement_group(&disk, target.epoch, placement_group)?;
        Ok(disk)
    }

    fn not_serving(&self, target: ShardTarget) -> Status {
        match self.out_reason(target.disk_id) {
            Some((store, reason)) => shard_error_to_status(&ShardError::Offline { store, reason }),
            None => wrong_target(&format!(
                "node {} ({}) has no disk {}",
                self.own.node_id, self.options.name, target.disk_id
            )),
        }
    }

    fn check_placement_group(
        &self,
        disk: &ServingDisk,
        given: Epoch,
        placement_group: Option<PlacementGroupId>,
    ) -> Result<(), Status> {
        use custos_ports::ShardStore as _;

        let Some(placement_group) = placement_group else { return Ok(()) };
        let map = self.deps.cluster.map();
        match map.placement_group(placement_group) {
            Some(record) if given < record.epoch => {
                let store = disk.store.name().to_owned();
                Err(shard_error_to_status(&ShardError::Stale { store, given, current: map.epoch }))
            }
            // The placement group may be newer than the map of this node.
            None if given <= map.epoch => Err(wrong_target(&format!(
                "no placement group {placement_group} in the map of epoch {}",
                map.epoch
            ))),
            _ => Ok(()),
        }
    }

    /// Refreshes the cluster map if a caller has a newer one. If this fails, the older map is safe
    /// to use: generations protect the disks, and the caller knows newer placement groups.
    /// Refreshes are therefore limited in time and number.
    pub(crate) async fn catch_up(&self, known: Epoch) {
        if self.deps.cluster.map().epoch >= known {
            return;
        }
        let mut last = self.last_failed_refresh.lock().await;
        let is_recent = last.is_some_and(|last| last.elapsed() < REFRESH_TIMEOUT);
        if self.deps.cluster.map().epoch >= known || is_recent {
            return;
        }
        self.refresh_map().await;
        let epoch = self.deps.cluster.map().epoch;
        *last = (epoch < known).then(Instant::now);
        drop(last);
        if epoch < known {
            tracing::warn!(%known, %epoch, "a caller has an unknown map epoch");
        }
        self.supervise();
    }

    /// Refreshes the cluster map, with a time limit. Errors are only logged, because the map is
    /// also refreshed periodically.
    pub(super) async fn refresh_map(&self) {
        match timeout(REFRESH_TIMEOUT, self.deps.cluster.refresh()).await {
            Ok(Ok(_)) => {}
            Ok(Err(error)) => tracing::warn!(%error, "cannot refresh the cluster map"),
            Err(_) => tracing::warn!("refreshing the cluster map timed out"),
        }
    }
}
