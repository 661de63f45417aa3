//! Decides which disk a node may open at a location, before anything is written there. Pure.

use std::sync::Arc;

use custos_core::{ClusterMap, DiskId, ErrorKind, NodeId};
use custos_ports::DiskIdentity;

use crate::disk::{Expected, Found, OpenFailure, Problem};
use crate::node_folder::Locations;
use crate::{DiskLocation, DiskSpec};

/// What the cluster and the records of the node say about its disks.
pub(super) struct Admission<'a> {
    /// The origin of the cluster.
    pub(super) origin: &'a str,
    pub(super) node_id: NodeId,
    pub(super) configured: &'a [DiskSpec],
    pub(super) map: Arc<ClusterMap>,
    pub(super) locations: Locations,
}

impl Admission<'_> {
    /// Returns how to open what was found at a location.
    pub(super) fn admit(
        &self,
        spec: &DiskSpec,
        found: &Found,
    ) -> Result<(DiskSpec, Expected), OpenFailure> {
        let location = spec.location.text();
        let mut spec = spec.clone();
        let disk_id = match found {
            Found::Disk(identity) => {
                self.check_cluster(identity)?;
                let is_own =
                    self.map.disk(identity.id).is_some_and(|it| it.node_id == self.node_id);
                if is_own && spec.location.folder().is_some() {
                    spec.location =
                        self.with_own_bucket(&spec, identity.id).unwrap_or(spec.location.clone());
                    Some(identity.id)
                } else {
                    // A disk that was never used is left over from an interrupted replacement.
                    let recorded = self.recorded(&spec).filter(|_| identity.generation.0 > 0);
                    recorded.or(Some(identity.id))
                }
            }
            Found::Nothing | Found::OtherFiles => self.predecessor(&spec),
        };
        let cold = disk_id.and_then(|id| self.locations.cold_location(id, &location));
        Ok((spec, Expected { disk_id, cold_location: cold.map(str::to_owned) }))
    }

    /// Returns the last disk at a location.
    pub(super) fn recorded(&self, spec: &DiskSpec) -> Option<DiskId> {
        self.locations.at(&spec.location.text()).map(|it| it.disk_id)
    }

    /// Returns the disk that a new one at this location would replace. The cluster map knows it even
    /// if the node has lost its records.
    pub(super) fn predecessor(&self, spec: &DiskSpec) -> Option<DiskId> {
        self.recorded(spec).or_else(|| spec.location.folder().and(self.namesakes(spec).next()))
    }

    /// Returns the disks in service that have this place in the configuration of the node.
    pub(super) fn namesakes(&self, spec: &DiskSpec) -> impl Iterator<Item = DiskId> {
        let own = self.map.disks_in_service().filter(|it| it.node_id == self.node_id);
        own.filter(|it| it.name == spec.name).map(|it| it.disk_id)
    }

    fn check_cluster(&self, identity: &DiskIdentity) -> Result<(), OpenFailure> {
        let (id, origin) = (identity.id, self.origin);
        let is_known = self.map.disk(id).is_some() || self.locations.contains(id);
        match &identity.cluster {
            Some(cluster) if cluster != origin => Err(foreign(id, cluster, origin)),
            None if identity.is_used() && !is_known => {
                let reason = format!(
                    "disk {id} was used, but cluster {origin} does not know it: mount the right \
                     disk. If it joined this cluster after the backup from which the ledger was \
                     restored, add \"cluster\": \"{origin}\" to its identity file"
                );
                Err(OpenFailure::unusable(ErrorKind::FailedPrecondition, reason))
            }
            _ => Ok(()),
        }
    }

    /// A bucket is configured with a path, but belongs to a disk. Returns the directory of `spec`
    /// with the bucket of `disk`, or without one if the bucket's own disk is at another path.
    fn with_own_bucket(&self, spec: &DiskSpec, disk: DiskId) -> Option<DiskLocation> {
        let (folder, here) = (spec.location.folder()?.to_owned(), spec.location.text());
        let Some(own) = self.locations.cold_location(disk, &here) else {
            let owner = self.locations.at(&spec.location.cold_text()?)?.disk_id;
            let is_elsewhere =
                self.locations.folders().any(|it| it.disk_id == owner && it.location != here);
            return is_elsewhere.then_some(DiskLocation::Folder(folder));
        };
        let mut configured = self.configured.iter().map(|it| &it.location);
        match configured.find(|it| it.cold_text().as_deref() == Some(own))?.clone() {
            DiskLocation::Tiered { bucket, cold_after_days, .. } => {
                Some(DiskLocation::Tiered { folder, bucket, cold_after_days })
            }
            DiskLocation::Folder(_) | DiskLocation::Bucket(_) => None,
        }
    }
}

pub(super) fn foreign(disk: DiskId, cluster: &str, origin: &str) -> OpenFailure {
    let reason = format!(
        "disk {disk} belongs to cluster {cluster}, not to {origin}: mount the right disk, or start \
         this node with the data directory of that cluster"
    );
    OpenFailure::unusable(ErrorKind::FailedPrecondition, reason)
}

pub(super) fn copy(disk: DiskId, other_location: &str) -> OpenFailure {
    let reason = format!(
        "it contains disk {disk}, which is also at {other_location}: one of the two is a copy; \
         remove the copy"
    );
    OpenFailure { reason, kind: ErrorKind::Integrity, problem: Problem::Rejected }
}
