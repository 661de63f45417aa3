use std::sync::Arc;

use custos_core::{DiskId, DiskState};
use tokio::time::timeout;

use super::admission::Admission;
use super::reopening::Attempts;
use super::start::added_spec;
use super::{Node, Retry, Slot};
use crate::disk::{Backend, Expected, inspect};
use crate::limits::{ADD_DISK_TIMEOUT, DISK_STOP_TIMEOUT, DISKS_MAX};
use crate::node_folder::Origin;
use crate::registrar::Registered;
use crate::{DiskChangeError, DiskSpec, WhenAbsent};

impl Node {
    /// Puts the disk in a directory into service, and creates a disk there if `absent` allows it.
    /// Also accepts a disk that was out of service, another disk of the cluster than before, or a
    /// directory that could be a missing mount, because the administrator has requested it.
    pub(crate) async fn add_disk(
        &self,
        folder: &str,
        absent: WhenAbsent,
    ) -> Result<DiskId, DiskChangeError> {
        let attempts = self.attempts_at(folder);
        let mut attempts = attempts.lock().await;
        self.close_if_needed(folder, &mut attempts).await;
        let added = self.open_requested(folder, absent).await;
        if added.is_ok() {
            *attempts = Attempts::default();
        } else if self.slot(folder).is_none() {
            self.attempts.lock().remove(folder);
        }
        added
    }

    async fn open_requested(
        &self,
        folder: &str,
        absent: WhenAbsent,
    ) -> Result<DiskId, DiskChangeError> {
        if *self.stopping.borrow() {
            return Err(DiskChangeError::Stopping);
        }
        let spec = DiskSpec { absent, ..self.spec(folder) };
        let location = spec.location.text();
        if let Some(disk) = self.serving().iter().find(|disk| disk.location == location) {
            return Err(DiskChangeError::InService { location, disk_id: disk.store.disk_id() });
        }
        if self.slots.read().iter().filter(|slot| slot.location() != location).count() >= DISKS_MAX
        {
            return Err(DiskChangeError::TooMany { limit: DISKS_MAX });
        }
        let found = inspect(&spec.location).await.map_err(DiskChangeError::open(&spec))?;
        self.refresh_map().await;
        let admitted = self.admission().await.admit(&spec, &found);
        let (spec, _) = admitted.map_err(DiskChangeError::open(&spec))?;
        self.bring_in(&spec, &Expected::default(), Origin::Added).await
    }

    pub(super) async fn admission(&self) -> Admission<'_> {
        Admission {
            origin: &self.origin,
            node_id: self.own.node_id,
            configured: &self.options.disks,
            locations: self.locations.lock().await.clone(),
            map: self.deps.cluster.map(),
        }
    }

    /// The configured disk at a location, or the options of an added one.
    pub(super) fn spec(&self, location: &str) -> DiskSpec {
        let mut disks = self.options.disks.iter();
        let configured = disks.find(|spec| spec.location.text() == location);
        configured.cloned().unwrap_or_else(|| added_spec(location))
    }

    /// Aborts `work` when the node stops.
    pub(super) async fn unless_stopping<T>(
        &self,
        work: impl Future<Output = Result<T, DiskChangeError>>,
    ) -> Result<T, DiskChangeError> {
        tokio::select! {
            biased;
            () = self.stopping() => Err(DiskChangeError::Stopping),
            done = work => done,
        }
    }

    pub(super) async fn bring_in(
        &self,
        spec: &DiskSpec,
        expected: &Expected,
        origin: Origin,
    ) -> Result<DiskId, DiskChangeError> {
        let location = spec.location.text();
        let opening = async {
            self.until_free(&location).await;
            self.opener.open(spec, expected).await.map_err(DiskChangeError::open(spec))
        };
        let disk = self.unless_stopping(opening).await?;
        let _alone = self.changing.lock().await;
        if let Some(other) = self.serving_disk(disk.backend.id()) {
            close_in_time(disk.backend).await;
            let (location, disk_id) = (other.location.clone(), other.store.disk_id());
            return Err(DiskChangeError::InService { location, disk_id });
        }
        let registering = self.register_in_time(spec, &disk.backend);
        let registered = match self.unless_stopping(registering).await {
            Ok(registered) => registered,
            Err(error) => {
                close_in_time(disk.backend).await;
                return Err(error);
            }
        };
        let serving = self.serve(disk, location, registered);
        let disk_id = serving.store.disk_id();
        self.remember(spec, &serving, origin).await;
        self.put(Slot::Serving(serving));
        self.follow_moved_disks().await;
        self.publish();
        self.refresh_map().await;
        Ok(disk_id)
    }

    async fn register_in_time(
        &self,
        spec: &DiskSpec,
        backend: &Arc<dyn Backend>,
    ) -> Result<Registered, DiskChangeError> {
        timeout(ADD_DISK_TIMEOUT, self.register_disk(spec, backend)).await.unwrap_or_else(|_| {
            let reason =
                self.registrar.last_error().unwrap_or_else(|| "no response in time".to_owned());
            Err(DiskChangeError::Ledger { location: spec.location.text(), reason })
        })
    }

    /// Replaces the slot of the same location.
    fn put(&self, slot: Slot) {
        let mut slots = self.slots.write();
        match slots.iter_mut().find(|other| other.location() == slot.location()) {
            Some(other) => *other = slot,
            None => slots.push(slot),
        }
    }

    /// A location whose disk serves elsewhere now stands for the disk that this one has displaced.
    pub(super) async fn follow_moved_disks(&self) {
        let locations = self.locations.lock().await;
        let serving: Vec<_> = self.serving().iter().map(|it| it.store.disk_id()).collect();
        for slot in self.slots.write().iter_mut() {
            if let Slot::Out(out) = slot
                && out.disk_id.is_some_and(|id| serving.contains(&id))
            {
                let recorded = locations.at(&out.location).map(|it| it.disk_id);
                out.disk_id = recorded.filter(|id| !serving.contains(id));
            }
        }
    }

    /// Takes a disk out of service and closes it. It stays in the cluster map. A disk that was
    /// added at runtime is forgotten; a configured one is opened again at the next start.
    pub(crate) async fn detach_disk(&self, disk_id: DiskId) -> Result<(), DiskChangeError> {
        if *self.stopping.borrow() {
            return Err(DiskChangeError::Stopping);
        }
        let reason = "an administrator detached it: add it again to use it";
        let Some(disk) = self.serving_disk(disk_id) else {
            return self.detach_absent(disk_id, reason).await;
        };
        disk.store.take_offline(reason);
        // Forget the location before another disk can use it.
        self.forget(&disk.location).await;
        self.retire(&disk, reason, Retry::Never, None);
        disk.closed_within(DISK_STOP_TIMEOUT).await;
        Ok(())
    }

    /// Ends the attempts to open a disk, unless it was decommissioned and may be needed again.
    async fn detach_absent(&self, disk_id: DiskId, reason: &str) -> Result<(), DiskChangeError> {
        self.refresh_map().await;
        let map = self.deps.cluster.map();
        let is_removed = map.disk(disk_id).is_some_and(|it| it.state == DiskState::Removed);
        let location = self.slots.write().iter_mut().find_map(|slot| match slot {
            Slot::Out(out) if out.disk_id == Some(disk_id) && out.retry == Retry::Later => {
                if !is_removed {
                    (out.retry, out.reason) = (Retry::Never, reason.to_owned());
                }
                Some(out.location.clone())
            }
            _ => None,
        });
        self.forget(&location.ok_or(DiskChangeError::NotInService { disk_id })?).await;
        self.publish();
        Ok(())
    }

    /// Forgets the location of a disk that was added at runtime.
    async fn forget(&self, location: &str) {
        let mut locations = self.locations.clone().lock_owned().await;
        if locations.at(location).is_none_or(|location| location.origin != Origin::Added) {
            return;
        }
        let forgotten = location.to_owned();
        let saved = tokio::task::spawn_blocking(move || locations.forget(&forgotten)).await;
        if let Err(error) = saved.expect("forgetting a location does not panic") {
            tracing::warn!(location, %error, "cannot forget the location");
        }
    }
}

/// Closes a disk that is not put into service. Stops waiting for a disk that hangs.
async fn close_in_time(backend: Arc<dyn Backend>) {
    let closing = tokio::spawn(async move { backend.close().await });
    if timeout(DISK_STOP_TIMEOUT, closing).await.is_err() {
        tracing::error!("closing a disk timed out");
    }
}
