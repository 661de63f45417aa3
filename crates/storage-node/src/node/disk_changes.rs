use std::sync::Arc;

use custos_core::{DiskId, ErrorKind};
use custos_ports::{LedgerError, ShardStore};
use tokio::time::timeout;

use super::start::{added_spec, expected};
use super::{Node, Retry, Slot};
use crate::disk::{Backend, Expected, Problem};
use crate::limits::{ADD_DISK_TIMEOUT, DISK_STOP_TIMEOUT, DISKS_MAX};
use crate::node_folder::Origin;
use crate::registrar::{NotRegistered, Registered};
use crate::{DiskChangeError, DiskSpec, WhenAbsent};

impl Node {
    /// Puts the disk in a directory into service, and creates a disk there if `absent` allows it.
    /// Also accepts a disk that was out of service, or another disk than before, because the
    /// administrator has requested it.
    pub(crate) async fn add_disk(
        &self,
        folder: &str,
        absent: WhenAbsent,
    ) -> Result<DiskId, DiskChangeError> {
        let _alone = self.changing.lock().await;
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
        self.bring_in(&spec, &Expected::default(), Origin::Added).await
    }

    /// Tries to open disks that were missing, and replaces those that were wiped.
    pub(crate) async fn reopen(&self) {
        let _alone = self.changing.lock().await;
        if self.failure.borrow().is_some() {
            return;
        }
        for disk in self.serving() {
            if disk.store.status().await.offline.is_some() {
                let spec = self.spec(&disk.location);
                let expected = expected(&spec, &*self.locations.lock().await);
                if expected.is_wiped(&spec).await {
                    self.retire(&disk, "it was wiped", Retry::Later);
                }
            }
        }
        let waiting = |slot: &Slot| match slot {
            Slot::Out(out) if out.retry == Retry::Later => Some(out.location.clone()),
            _ => None,
        };
        let waiting: Vec<String> = self.slots.read().iter().filter_map(waiting).collect();
        for location in waiting {
            let spec = self.spec(&location);
            let expected = expected(&spec, &*self.locations.lock().await);
            if let Err(error) = self.bring_in(&spec, &expected, Origin::Configured).await {
                tracing::debug!(%error, "disk is still out of service");
            }
        }
    }

    /// The configured disk at a location, or the options of an added one.
    fn spec(&self, location: &str) -> DiskSpec {
        let mut disks = self.options.disks.iter();
        let configured = disks.find(|spec| spec.location.text() == location);
        configured.cloned().unwrap_or_else(|| added_spec(location))
    }

    /// Aborts `work` when the node stops.
    async fn unless_stopping<T>(
        &self,
        work: impl Future<Output = Result<T, DiskChangeError>>,
    ) -> Result<T, DiskChangeError> {
        tokio::select! {
            biased;
            () = self.stopping() => Err(DiskChangeError::Stopping),
            done = work => done,
        }
    }

    async fn bring_in(
        &self,
        spec: &DiskSpec,
        expected: &Expected,
        origin: Origin,
    ) -> Result<DiskId, DiskChangeError> {
        let location = spec.location.text();
        let opening = async {
            self.until_free(&location).await;
            self.opener.open(spec, expected).await.map_err(|failure| DiskChangeError::Open {
                location: location.clone(),
                reason: failure.reason,
                // At the start a missing disk may still appear. This request names a path without
                // a disk.
                kind: match failure.problem {
                    Problem::Missing => ErrorKind::NotFound,
                    _ => failure.kind,
                },
            })
        };
        let disk = self.unless_stopping(opening).await?;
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
        self.refresh_map().await;
        Ok(disk_id)
    }

    async fn register_in_time(
        &self,
        spec: &DiskSpec,
        backend: &Arc<dyn Backend>,
    ) -> Result<Registered, DiskChangeError> {
        let location = spec.location.text();
        let reason = match timeout(ADD_DISK_TIMEOUT, self.register_disk(spec, backend)).await {
            Ok(Ok(registered)) => return Ok(registered),
            Ok(Err(NotRegistered::Ledger(LedgerError::Rejected(rejection)))) => {
                return Err(DiskChangeError::Rejected { location, rejection });
            }
            Ok(Err(error)) => error.to_string(),
            Err(_) => {
                let last_error = self.registrar.last_error();
                last_error.unwrap_or_else(|| "no response in time".to_owned())
            }
        };
        Err(DiskChangeError::Ledger { location, reason })
    }

    /// Replaces the slot of the same location.
    fn put(&self, slot: Slot) {
        {
            let mut slots = self.slots.write();
            match slots.iter_mut().find(|other| other.location() == slot.location()) {
                Some(other) => *other = slot,
                None => slots.push(slot),
            }
        }
        self.publish();
    }

    /// Takes a disk out of service and closes it. It stays in the cluster map. A disk that was
    /// added at runtime is forgotten; a configured one is opened again at the next start.
    pub(crate) async fn detach_disk(&self, disk_id: DiskId) -> Result<(), DiskChangeError> {
        if *self.stopping.borrow() {
            return Err(DiskChangeError::Stopping);
        }
        let disk = self.serving_disk(disk_id).ok_or(DiskChangeError::NotInService { disk_id })?;
        let reason = "an administrator detached it: add it again to use it";
        disk.store.take_offline(reason);
        // Forget the location before another disk can use it.
        self.forget(&disk.location).await;
        self.retire(&disk, reason, Retry::Never);
        disk.closed_within(DISK_STOP_TIMEOUT).await;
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
