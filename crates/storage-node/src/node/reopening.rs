//! Brings disks back into service without an administrator (ADR 37).

use std::sync::Arc;
use std::time::Duration;

use custos_core::{DiskId, DiskState, ErrorKind, RejectionCode};
use custos_ports::ShardStore;
use custos_shardstore::Reopen;
use tokio::sync::{Mutex, watch};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

use super::{Node, Retry, Slot, admission};
use crate::disk::{Expected, Found, OpenFailure, Problem, inspect};
use crate::limits::{DEVICE_FAILURES_MAX, DEVICE_FAILURES_VALID_FOR, REOPEN_DOUBLINGS_MAX};
use crate::node_folder::Origin;
use crate::{DiskChangeError, DiskSpec};

/// The attempts to keep a disk in service at one location.
#[derive(Debug, Default)]
pub(super) struct Attempts {
    /// Doublings of the next pause.
    doublings: u32,
    not_before: Option<Instant>,
    failures: Option<DeviceFailures>,
}

#[derive(Debug)]
struct DeviceFailures {
    disk_id: DiskId,
    count: u32,
    last_error: String,
    valid_until: Instant,
}

impl Attempts {
    fn pause(&mut self, first: Duration, now: Instant) {
        self.not_before = Some(now + first * (1 << self.doublings.min(REOPEN_DOUBLINGS_MAX)));
        self.doublings = self.doublings.saturating_add(1);
    }

    fn count_failure(&mut self, disk_id: DiskId, last_error: String, now: Instant) {
        let before =
            self.failures.take().filter(|it| it.disk_id == disk_id && it.valid_until > now);
        self.doublings = before.map_or(0, |it| it.count);
        let (count, valid_until) = (self.doublings + 1, now + DEVICE_FAILURES_VALID_FOR);
        self.failures = Some(DeviceFailures { disk_id, count, last_error, valid_until });
    }

    /// Returns the last error and the end of the suspicion, if the disk has failed too often.
    fn suspicion(&self, disk_id: DiskId) -> Option<(String, Instant)> {
        let found = self.failures.as_ref().filter(|it| it.disk_id == disk_id)?;
        (found.count >= DEVICE_FAILURES_MAX).then(|| (found.last_error.clone(), found.valid_until))
    }
}

impl Retry {
    /// Decides whether to try again after what was found at a location has not entered service.
    pub(super) fn after(error: &DiskChangeError, found: Option<&Found>) -> Self {
        let is_final = match error {
            DiskChangeError::Open { failure, .. } => failure.problem == Problem::Rejected,
            // A decommissioned disk can be needed later.
            DiskChangeError::Rejected { rejection, .. } => {
                rejection.code != RejectionCode::InvalidState
            }
            _ => false,
        };
        match found {
            Some(Found::Disk(it)) if is_final => Self::Unless(it.id, it.generation),
            _ => Self::Later,
        }
    }
}

impl Node {
    /// Checks each location in a task of its own, so that a disk that hangs delays no other.
    pub(crate) async fn run_reopening(self: Arc<Self>, mut stopped: watch::Receiver<()>) {
        let mut tasks = JoinSet::new();
        loop {
            tokio::select! {
                () = sleep(self.options.reopen_period) => {}
                _ = stopped.changed() => break,
            }
            while tasks.try_join_next().is_some() {}
            let locations: Vec<_> =
                self.slots.read().iter().map(|it| it.location().to_owned()).collect();
            for location in locations {
                let Ok(mut attempts) = self.attempts_at(&location).try_lock_owned() else {
                    continue;
                };
                let node = self.clone();
                tasks.spawn(async move {
                    node.close_if_needed(&location, &mut attempts).await;
                    node.reopen(&location, &mut attempts).await;
                });
            }
        }
        while tasks.join_next().await.is_some() {}
    }

    pub(super) fn attempts_at(&self, location: &str) -> Arc<Mutex<Attempts>> {
        self.attempts.lock().entry(location.to_owned()).or_default().clone()
    }

    /// Takes the disk at a location out of service if it must be opened again.
    pub(super) async fn close_if_needed(&self, location: &str, attempts: &mut Attempts) {
        let Some(Slot::Serving(disk)) = self.slot(location) else { return };
        let checking = async { Ok(disk.store.needs_reopening().await) };
        let Ok(Some(cause)) = self.unless_stopping(checking).await else { return };
        (attempts.doublings, attempts.not_before) = (0, None);
        let reason = match cause {
            Reopen::AccessChanged => {
                let reason = "it is opened again, because it has become read-only or writable";
                tracing::info!(disk = disk.store.name(), "{reason}");
                return self.retire(&disk, reason, Retry::Later, None);
            }
            Reopen::Failed(reason) => {
                attempts.count_failure(disk.store.disk_id(), reason.clone(), Instant::now());
                reason
            }
            Reopen::Lost(reason) => reason,
        };
        attempts.pause(self.options.reopen_period, Instant::now());
        self.retire(&disk, &reason, Retry::Later, Some(disk.store.kind()));
    }

    /// Tries to put a location into service, if it is out of service and its pause has ended.
    pub(super) async fn reopen(&self, location: &str, attempts: &mut Attempts) {
        let Some(Slot::Out(out)) = self.slot(location) else { return };
        let is_early = attempts.not_before.is_some_and(|at| at > Instant::now());
        if is_early || out.retry == Retry::Never || self.failure.borrow().is_some() {
            return;
        }
        let spec = self.spec(location);
        let inspecting =
            async { inspect(&spec.location).await.map_err(DiskChangeError::open(&spec)) };
        match self.unless_stopping(inspecting).await {
            Ok(Found::Disk(it)) if out.retry == Retry::Unless(it.id, it.generation) => {}
            Ok(found) => match self.open_found(&spec, &found).await {
                Ok(disk_id) => {
                    if let Some((disk, why)) =
                        self.serving_disk(disk_id).zip(attempts.suspicion(disk_id))
                    {
                        disk.unreliable.get_or_init(|| why);
                    }
                }
                Err(error) => self.stay_out(location, &error, Retry::after(&error, Some(&found))),
            },
            Err(error) => self.stay_out(location, &error, out.retry),
        }
        attempts.pause(self.options.reopen_period, Instant::now());
    }

    async fn open_found(&self, spec: &DiskSpec, found: &Found) -> Result<DiskId, DiskChangeError> {
        let deciding =
            async { self.decide(spec, found).await.map_err(DiskChangeError::open(spec)) };
        let (spec, expected) = self.unless_stopping(deciding).await?;
        self.bring_in(&spec, &expected, Origin::Configured).await
    }

    async fn decide(
        &self,
        spec: &DiskSpec,
        found: &Found,
    ) -> Result<(DiskSpec, Expected), OpenFailure> {
        let admission = self.admission().await;
        let (spec, expected) = admission.admit(spec, found)?;
        match (found, expected.disk_id) {
            (Found::Nothing, Some(old)) if spec.location.folder().is_some() => {
                self.check_replacement(&admission, &spec, old).await?;
                tracing::warn!(disk = spec.name, "the directory is empty; creating a new disk");
                return Ok((spec, Expected::default()));
            }
            (Found::Disk(identity), _) => {
                self.check_free(identity.id).await?;
                self.readmission(&spec, identity.id).await?;
            }
            _ => {}
        }
        Ok((spec, expected))
    }

    /// Checks that a disk is neither in service at another location, nor on its way to another node.
    async fn check_free(&self, id: DiskId) -> Result<(), OpenFailure> {
        let map = self.deps.cluster.map();
        let is_released = map.disk(id).is_some_and(|it| it.state == DiskState::Released);
        let reason = if let Some(other) = self.serving_disk(id) {
            match inspect(&self.spec(&other.location).location).await {
                Ok(Found::Disk(it)) if it.id == id => {
                    return Err(admission::copy(id, &other.location));
                }
                _ => format!("disk {id} is still open at {}", other.location),
            }
        } else if is_released && !self.is_elsewhere(&map, id) {
            format!("disk {id} was released for use by any node: add it again")
        } else {
            return Ok(());
        };
        Err(OpenFailure::unusable(ErrorKind::Unavailable, reason))
    }

    /// Records why an attempt has failed. The log gets each reason once.
    fn stay_out(&self, location: &str, error: &DiskChangeError, retry: Retry) {
        let (reason, mut slots) = (error.reason(), self.slots.write());
        let Some(Slot::Out(out)) = slots.iter_mut().find(|it| it.location() == location) else {
            return;
        };
        if out.retry == Retry::Never || matches!(error, DiskChangeError::Stopping) {
            return;
        }
        out.retry = retry;
        if out.reason != reason {
            tracing::error!(disk = out.name, reason, "disk is not put into service");
            out.reason = reason;
            drop(slots);
            self.publish();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_pause_doubles_up_to_a_limit() {
        let (mut attempts, now) = (Attempts::default(), Instant::now());
        let pauses = [(); 7].map(|()| {
            attempts.pause(Duration::from_secs(1), now);
            (attempts.not_before.expect("a pause") - now).as_secs()
        });
        assert_eq!(pauses, [1, 2, 4, 8, 16, 16, 16]);
    }

    #[test]
    fn only_recent_failures_of_the_same_disk_make_it_suspect() {
        let (mut attempts, start) = (Attempts::default(), Instant::now());
        let failures = [(1, 0), (1, 1), (1, 2), (1, 30), (1, 31), (2, 32)];
        let suspect = failures.map(|(disk, hours)| {
            let disk = DiskId([disk; 16]);
            attempts.count_failure(disk, String::new(), start + Duration::from_hours(hours));
            attempts.suspicion(disk).is_some()
        });
        assert_eq!(suspect, [false, false, true, false, false, false]);
    }
}
