//! A running node: its identity and its disks.

mod admission;
mod disk_changes;
mod reopening;
mod repair;
mod replacement;
mod resolve_target;
mod serving_disk;
mod start;

use std::collections::HashMap;
use std::sync::Arc;

use custos_core::{
    ClusterMap, ConfiguredDisk, DiskGeneration, DiskId, DiskKind, DiskReport, NodeReport, RunId,
    ScrubChange,
};
use custos_ports::{Cluster, OfflineStore, ShardStore};
use parking_lot::{Mutex, RwLock};
use tokio::sync::{Semaphore, watch};
use tokio::time::{Instant, timeout};

pub(crate) use serving_disk::ServingDisk;
pub(crate) use start::start;

use crate::disk::{Authorizer, ByteBudget, Opener, Signer};
use crate::ledger_watch::LedgerWatch;
use crate::limits::DISK_STOP_TIMEOUT;
use crate::node_folder::{Locations, NodeFolder};
use crate::registrar::Registrar;
use crate::scrub::DamageReporter;
use crate::supervision::{self, OwnDisk, OwnNode};
use crate::{DiskChangeError, NodeFailure, StorageDeps, StorageOptions};

/// The stores of the disks of a node, for use in the same process.
pub type LocalStores = Vec<(DiskId, Arc<dyn ShardStore>)>;

/// A running storage node.
pub(crate) struct Node {
    pub(crate) options: StorageOptions,
    pub(crate) deps: StorageDeps,
    folder: NodeFolder,
    /// The origin of the cluster.
    origin: String,
    run: RunId,
    /// The registration of this process.
    own: OwnNode,
    registrar: Registrar,
    signer: Arc<Signer>,
    opener: Opener,
    authorizer: Authorizer,
    pub(crate) ledger_watch: Arc<LedgerWatch>,
    reporter: DamageReporter,
    budget: ByteBudget,
    /// Limits concurrent reads, because the size of a read is unknown at first.
    pub(crate) reads: Semaphore,
    slots: RwLock<Vec<Slot>>,
    /// Disks out of service that may still be open.
    retired: Mutex<Vec<Arc<ServingDisk>>>,
    /// The locations of the disks.
    locations: Arc<tokio::sync::Mutex<Locations>>,
    /// By location. Each is locked while its location is checked or opened.
    attempts: Mutex<HashMap<String, Arc<tokio::sync::Mutex<reopening::Attempts>>>>,
    /// Held while a disk is registered, and during shutdown.
    changing: tokio::sync::Mutex<()>,
    /// True during shutdown.
    stopping: watch::Sender<bool>,
    /// The last failed refresh of the cluster map that a caller with a newer epoch has caused.
    last_failed_refresh: tokio::sync::Mutex<Option<Instant>>,
    stores: watch::Sender<LocalStores>,
    failure: watch::Sender<Option<NodeFailure>>,
}

/// A configured or added disk.
#[derive(Clone)]
enum Slot {
    Serving(Arc<ServingDisk>),
    Out(OutDisk),
}

#[derive(Debug, Clone)]
struct OutDisk {
    /// The disk that was last at this location, if known.
    disk_id: Option<DiskId>,
    /// Name and location, for messages.
    name: String,
    location: String,
    reason: String,
    retry: Retry,
    /// Set if the disk has failed in service. Repair does not wait for such a directory.
    failed_kind: Option<DiskKind>,
}

/// Whether a disk can return to service without an administrator.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Retry {
    /// The node tries to open it periodically.
    Later,
    /// This state of a disk was rejected. The node waits for something else at the location.
    Unless(DiskId, DiskGeneration),
    /// An administrator must act first.
    Never,
}

impl Node {
    pub(crate) fn cluster(&self) -> Arc<dyn Cluster> {
        self.deps.cluster.clone()
    }

    pub(crate) fn own(&self) -> OwnNode {
        self.own
    }

    pub(crate) fn stores(&self) -> watch::Receiver<LocalStores> {
        self.stores.subscribe()
    }

    pub(crate) fn failure(&self) -> watch::Receiver<Option<NodeFailure>> {
        self.failure.subscribe()
    }

    /// Returns the disks in service.
    pub(crate) fn serving(&self) -> Vec<Arc<ServingDisk>> {
        let slots = self.slots.read();
        let serving = slots.iter().filter_map(|slot| match slot {
            Slot::Serving(disk) => Some(disk.clone()),
            Slot::Out(_) => None,
        });
        serving.collect()
    }

    pub(crate) fn serving_disk(&self, disk_id: DiskId) -> Option<Arc<ServingDisk>> {
        self.serving().into_iter().find(|disk| disk.store.disk_id() == disk_id)
    }

    pub(crate) fn file_systems(&self) -> Vec<(DiskId, String)> {
        let known =
            |disk: &Arc<ServingDisk>| Some((disk.store.disk_id(), disk.file_system.get()?.clone()));
        self.serving().iter().filter_map(known).collect()
    }

    fn slot(&self, location: &str) -> Option<Slot> {
        self.slots.read().iter().find(|slot| slot.location() == location).cloned()
    }

    /// Returns the name of a disk that is out of service, and the reason.
    fn out_reason(&self, disk_id: DiskId) -> Option<(String, String)> {
        let slots = self.slots.read();
        slots.iter().find_map(|slot| match slot {
            Slot::Out(out) if out.disk_id == Some(disk_id) => {
                Some((out.name.clone(), out.reason.clone()))
            }
            _ => None,
        })
    }

    /// Publishes the stores for use in this process. A disk that is out of service has a store that
    /// returns the reason, unless another node serves the disk.
    fn publish(&self) {
        let map = self.deps.cluster.map();
        let slots = self.slots.read();
        let stores = slots.iter().filter_map(|slot| match slot {
            Slot::Serving(disk) => {
                let store: Arc<dyn ShardStore> = disk.store.clone();
                Some((disk.store.disk_id(), store))
            }
            Slot::Out(out) => {
                let id = out.disk_id.filter(|id| !self.is_elsewhere(&map, *id))?;
                let store: Arc<dyn ShardStore> =
                    Arc::new(OfflineStore::new(out.name.clone(), out.reason.clone()));
                Some((id, store))
            }
        });
        self.stores.send_replace(stores.collect());
    }

    fn is_elsewhere(&self, map: &ClusterMap, disk: DiskId) -> bool {
        map.disk(disk).is_some_and(|disk| disk.node_id != self.own.node_id)
    }

    /// Compares the registrations of the node and its disks with the cluster map, and stops serving
    /// what another node has taken over.
    pub(crate) fn supervise(&self) {
        let map = self.deps.cluster.map();
        if self.failure.borrow().is_none()
            && let Some(failure) = supervision::replacement(&map, self.own)
        {
            tracing::error!(%failure, "node stops serving");
            self.serving().iter().for_each(|disk| disk.store.take_offline(&failure.to_string()));
            self.failure.send_replace(Some(failure));
        }
        for disk in self.serving() {
            let own = OwnDisk {
                disk_id: disk.store.disk_id(),
                generation: disk.store.generation(),
                registered: disk.registered,
            };
            if let Some(reason) = supervision::lost(&map, self.own, own) {
                disk.store.take_offline(&reason);
                self.retire(&disk, &reason, Retry::Never, None);
            }
        }
        // The store of a disk that is out of service must not hide the disk on another node.
        let hides =
            |disk: DiskId| self.is_elsewhere(&map, disk) && self.serving_disk(disk).is_none();
        if self.stores.borrow().iter().any(|(disk, _)| hides(*disk)) {
            self.publish();
        }
    }

    /// Takes a disk out of service and starts to close it.
    fn retire(
        &self,
        disk: &Arc<ServingDisk>,
        reason: &str,
        retry: Retry,
        failed_kind: Option<DiskKind>,
    ) {
        let out = OutDisk {
            disk_id: Some(disk.store.disk_id()),
            name: disk.store.name().to_owned(),
            location: disk.location.clone(),
            reason: reason.to_owned(),
            retry,
            failed_kind,
        };
        {
            // Must be visible before the location becomes free.
            let mut retired = self.retired.lock();
            retired.retain(|disk| !disk.is_closed());
            retired.push(disk.clone());
        }
        if let Some(slot) = self.slots.write().iter_mut().find(|slot| slot.is(disk)) {
            *slot = Slot::Out(out);
        }
        self.publish();
        disk.begin_stop(reason);
    }

    /// Waits until disks that were detached from this location are closed, with a time limit.
    async fn until_free(&self, location: &str) {
        let leaving: Vec<_> =
            self.retired.lock().iter().filter(|disk| disk.location == location).cloned().collect();
        for disk in leaving {
            disk.closed_within(DISK_STOP_TIMEOUT).await;
        }
    }

    /// Changes the scrub settings of one disk, or of all disks in service.
    pub(crate) fn change_scrub(
        &self,
        disk_id: Option<DiskId>,
        change: ScrubChange,
    ) -> Result<(), DiskChangeError> {
        match disk_id {
            Some(disk_id) => {
                let disk = self.serving_disk(disk_id);
                disk.ok_or(DiskChangeError::NotInService { disk_id })?.scrub.change(change);
            }
            None => self.serving().iter().for_each(|disk| disk.scrub.change(change)),
        }
        Ok(())
    }

    pub(crate) async fn status(&self) -> NodeReport {
        let slots = self.slots.read().clone();
        let reports = slots.into_iter().map(|slot| async {
            match slot {
                Slot::Serving(disk) => {
                    let mut disk = disk.report().await;
                    disk.report.suspect = self.ledger_watch.alarm().or(disk.report.suspect);
                    disk
                }
                Slot::Out(out) => ConfiguredDisk {
                    id: out.disk_id,
                    name: out.name,
                    report: DiskReport {
                        kind: out.failed_kind,
                        offline: Some(out.reason),
                        ..DiskReport::default()
                    },
                    ..ConfiguredDisk::default()
                },
            }
        });
        let mut disks = futures::future::join_all(reports).await;
        self.add_unconfigured_buckets(&mut disks).await;
        NodeReport {
            id: self.own.node_id,
            run: self.run,
            name: self.options.name.clone(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            epoch: self.deps.cluster.map().epoch,
            disks,
        }
    }

    /// A disk that its node does not report can count as replaced, and is then decommissioned. That
    /// must not happen to a disk with a bucket, which still has its shards.
    async fn add_unconfigured_buckets(&self, disks: &mut Vec<ConfiguredDisk>) {
        let map = self.deps.cluster.map();
        for bucket in self.locations.lock().await.buckets() {
            if let Some(disk) = map.disks_in_service().find(|it| it.disk_id == bucket.disk_id)
                && disk.node_id == self.own.node_id
                && disks.iter().all(|it| it.id != Some(disk.disk_id))
            {
                let reason = format!(
                    "its bucket {} is no longer configured: configure it again, or delete all \
                     versions there after a drain and run `custos disk decommission`",
                    bucket.location
                );
                disks.push(ConfiguredDisk {
                    id: Some(disk.disk_id),
                    name: disk.name.clone(),
                    report: DiskReport { offline: Some(reason), ..DiskReport::default() },
                    ..ConfiguredDisk::default()
                });
            }
        }
    }

    /// Rejects new disks from now on, and aborts the opening of disks.
    pub(crate) fn begin_stop(&self) {
        self.stopping.send_replace(true);
    }

    /// Waits for the start of the shutdown.
    async fn stopping(&self) {
        let mut stopping = self.stopping.subscribe();
        let _ = stopping.wait_for(|stopping| *stopping).await;
    }

    /// Closes all disks. Waits at most [`DISK_STOP_TIMEOUT`] for disks that hang.
    pub(crate) async fn stop(&self) {
        self.begin_stop();
        let changing = timeout(DISK_STOP_TIMEOUT, self.changing.lock()).await;
        if changing.is_err() {
            tracing::error!("opening a disk did not stop in time");
        }
        let mut ending = self.serving();
        ending.iter().for_each(|disk| disk.begin_stop("the node is stopping"));
        ending.append(&mut self.retired.lock());
        let closed = ending.iter().map(|disk| disk.closed_within(DISK_STOP_TIMEOUT));
        futures::future::join_all(closed).await;
    }
}

impl Slot {
    fn is(&self, disk: &Arc<ServingDisk>) -> bool {
        matches!(self, Self::Serving(own) if Arc::ptr_eq(own, disk))
    }

    fn location(&self) -> &str {
        match self {
            Self::Serving(disk) => &disk.location,
            Self::Out(out) => &out.location,
        }
    }
}
