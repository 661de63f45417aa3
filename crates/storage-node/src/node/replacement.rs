//! Decides whether an empty directory replaces a disk, and whether a replaced disk returns (ADR 37).

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};

use custos_core::{ClusterMap, DiskId, DiskState, ErrorKind};
use custos_ledger::repair::Readmission;
use custos_ledger::{GetCluster, GetRepairCounts};
use custos_ports::{LedgerExt, ShardStore};
use futures::{StreamExt, future, stream};
use tokio::time::sleep;

use super::Node;
use super::admission::Admission;
use crate::disk::{Found, Mount, OpenFailure, Problem, inspect};
use crate::limits::{SURVEY_CALLS_MAX, SURVEY_TIMEOUT};
use crate::{DiskLocation, DiskSpec, WhenAbsent};

impl Node {
    /// Checks that a new disk may be created in the empty directory where `old` was.
    pub(super) async fn check_replacement(
        &self,
        admission: &Admission<'_>,
        spec: &DiskSpec,
        old: DiskId,
    ) -> Result<(), OpenFailure> {
        let (node, location) = (&self.options.name, spec.location.text());
        let reason = if has_used_bucket(spec).await? {
            "its bucket still belongs to it. Mount the disk, or configure a new disk with another \
             prefix"
                .to_owned()
        } else if let Some(doubt) = self.doubt(admission, spec, old).await {
            format!(
                "nothing is written to {location}, because {doubt}. Mount the disk, or confirm a \
                 new one with `custos disk add --node {node} {location} --create`"
            )
        } else {
            return Ok(());
        };
        Err(OpenFailure::new(reason, ErrorKind::Unavailable, Problem::Missing, Some(old)))
    }

    /// Returns why an empty directory could be a missing mount.
    async fn doubt(
        &self,
        admission: &Admission<'_>,
        spec: &DiskSpec,
        old: DiskId,
    ) -> Option<String> {
        let recorded = admission.locations.at(&spec.location.text());
        // Without a record, the other disks show how this machine mounts its disks.
        let usual = admission.locations.folders().map(|it| it.mount.is_exclusive).min().flatten();
        let before = recorded
            .map_or(Mount { is_exclusive: usual, ..Mount::default() }, |it| it.mount.clone());
        let of_mount = match self.mount_of(spec.location.folder()?).await {
            Ok(now) => now.doubt(&before),
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                (recorded.is_some() || usual == Some(true)).then_some("it does not exist")
            }
            Err(error) => return Some(format!("its mount is unknown: {error}")),
        };
        let replaced: Vec<_> = admission.namesakes(spec).chain([old]).collect();
        let doubt = match of_mount {
            Some(doubt) => doubt,
            None if spec.absent == WhenAbsent::Reject => "it is not in the configuration",
            None if self.can_rebuild(&admission.map, &replaced).await => return None,
            None => "more failure domains are empty or absent than the erasure profile survives",
        };
        Some(doubt.to_owned())
    }

    /// Returns whether enough disks serve in each placement group of these disks. They are asked,
    /// because the cluster map does not show yet that many machines have just booted without mounts.
    async fn can_rebuild(&self, map: &ClusterMap, disks: &[DiskId]) -> bool {
        let groups: Vec<_> = map
            .placement_groups
            .iter()
            .filter(|it| disks.iter().any(|id| it.slots.contains(id)))
            .collect();
        let asked: BTreeSet<DiskId> = groups.iter().flat_map(|it| it.slots.clone()).collect();
        let ask = |disk| async move {
            let status = match self.is_elsewhere(map, disk) {
                true => self.deps.cluster.store(disk).status().await,
                false => self.serving_disk(disk)?.store.status().await,
            };
            status.offline.is_none().then_some(disk)
        };
        let answers = stream::iter(asked).map(ask).buffer_unordered(SURVEY_CALLS_MAX);
        let serving: BTreeSet<_> =
            answers.take_until(sleep(SURVEY_TIMEOUT)).filter_map(future::ready).collect().await;
        groups.iter().all(|it| {
            it.slots.iter().filter(|id| serving.contains(id)).count() >= it.profile.data()
        })
    }

    pub(super) async fn mount_of(&self, folder: &Path) -> io::Result<Mount> {
        let mut others = vec![PathBuf::from("/"), self.options.folder.clone()];
        others.extend(
            self.options.disks.iter().filter_map(|it| it.location.folder()).map(Into::into),
        );
        others.extend(self.locations.lock().await.added().map(|it| PathBuf::from(&it.location)));
        others.retain(|other| other != folder);
        let folder = folder.to_owned();
        tokio::task::spawn_blocking(move || Mount::of(&folder, &others)).await?
    }

    /// Returns how a decommissioned disk returns, or `None` for any other disk. Fails while the
    /// ledger would reject it, so that waiting adds nothing to the log of the ledger.
    pub(super) async fn readmission(
        &self,
        spec: &DiskSpec,
        disk: DiskId,
    ) -> Result<Option<Readmission>, OpenFailure> {
        let (map, ledger) = (self.deps.cluster.map(), &self.deps.ledger);
        if map.disk(disk).is_none_or(|it| it.state != DiskState::Removed) {
            return Ok(None);
        }
        let read = tokio::try_join!(
            ledger.read(GetCluster),
            ledger.read(GetRepairCounts { with_usage: false })
        );
        let (cluster, counts) =
            read.map_err(|error| OpenFailure::unusable(error.kind(), error.to_string()))?;
        let protocol = cluster.map_or(1, |it| it.protocol);
        let found =
            Readmission::of(&map, &counts.incomplete, protocol, self.own.node_id, &spec.name);
        found.map(Some).ok_or_else(|| decommissioned(disk, Problem::Unusable))
    }
}

pub(super) fn decommissioned(disk: DiskId, problem: Problem) -> OpenFailure {
    let reason = format!(
        "disk {disk} was decommissioned, and returns by itself if the cluster needs it. To use it as \
         a new disk, empty it while `custos repair status` shows full redundancy"
    );
    OpenFailure { reason, kind: ErrorKind::FailedPrecondition, problem }
}

async fn has_used_bucket(spec: &DiskSpec) -> Result<bool, OpenFailure> {
    let DiskLocation::Tiered { bucket, .. } = &spec.location else { return Ok(false) };
    Ok(inspect(&DiskLocation::Bucket(bucket.clone())).await? != Found::Nothing)
}
