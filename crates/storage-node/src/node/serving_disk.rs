use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use custos_core::health::{Suspicion, SuspicionKind};
use custos_core::{ConfiguredDisk, DiskReport, Epoch};
use custos_ports::ShardStore;
use custos_repair::DiskWorker;
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::{Instant, timeout};

use crate::disk::NodeStore;
use crate::limits::TASKS_STOP_TIMEOUT;
use crate::scrub::ScrubHandle;
use crate::tiered::MoverHandle;

/// A disk in service and its background tasks.
pub(crate) struct ServingDisk {
    pub(crate) store: Arc<NodeStore>,
    pub(crate) scrub: ScrubHandle,
    pub(crate) mover: Option<MoverHandle>,
    /// The repair worker, while it runs.
    pub(crate) repair: Mutex<Weak<DiskWorker>>,
    /// Location, as in the records of the node.
    pub(crate) location: String,
    /// First map epoch that contains the disk.
    pub(crate) registered: Epoch,
    /// Identifies the file system of its directory.
    pub(crate) file_system: OnceLock<String>,
    /// If its device has failed too often: the last error, and the end of the suspicion.
    pub(crate) unreliable: OnceLock<(String, Instant)>,
    stage: watch::Sender<Stage>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Stage {
    Open,
    Stopping,
    Closed,
}

impl ServingDisk {
    pub(crate) fn new(
        store: Arc<NodeStore>,
        scrub: ScrubHandle,
        mover: Option<MoverHandle>,
        location: String,
        registered: Epoch,
    ) -> Arc<Self> {
        let stage = watch::Sender::new(Stage::Open);
        Arc::new(Self {
            store,
            scrub,
            mover,
            repair: Mutex::default(),
            location,
            registered,
            file_system: OnceLock::new(),
            unreliable: OnceLock::new(),
            stage,
        })
    }

    /// Stops the background tasks and closes the disk, in a separate task because a disk can hang.
    /// Later calls have no effect.
    pub(crate) fn begin_stop(self: &Arc<Self>, reason: &str) {
        let begins = self.stage.send_if_modified(|stage| {
            let is_open = *stage == Stage::Open;
            if is_open {
                *stage = Stage::Stopping;
            }
            is_open
        });
        if begins {
            let (disk, reason) = (self.clone(), reason.to_owned());
            tokio::spawn(async move { disk.end(&reason).await });
        }
    }

    async fn end(&self, reason: &str) {
        let tasks = async {
            let mover = async {
                if let Some(mover) = &self.mover {
                    mover.stop().await;
                }
            };
            tokio::join!(self.scrub.stop(), mover);
        };
        if timeout(TASKS_STOP_TIMEOUT, tasks).await.is_err() {
            tracing::warn!(
                disk = self.store.name(),
                "closing a disk before its tasks have stopped"
            );
        }
        self.store.close(reason).await;
        self.stage.send_replace(Stage::Closed);
    }

    /// Waits until the disk begins to stop.
    pub(crate) async fn stopping(&self) {
        let _ = self.stage.subscribe().wait_for(|stage| *stage != Stage::Open).await;
    }

    pub(crate) fn is_closed(&self) -> bool {
        *self.stage.borrow() == Stage::Closed
    }

    /// Waits until the disk is closed, at most for `limit`.
    pub(crate) async fn closed_within(&self, limit: Duration) {
        let mut stage = self.stage.subscribe();
        let closed = async {
            let _ = stage.wait_for(|stage| *stage == Stage::Closed).await;
        };
        if timeout(limit, closed).await.is_err() {
            let (disk, seconds) = (self.store.name(), limit.as_secs());
            tracing::error!(disk, seconds, "closing a disk timed out");
        }
    }

    pub(crate) async fn report(&self) -> ConfiguredDisk {
        let mut report = self.store.status().await;
        if let Some((error, _)) = self.unreliable.get().filter(|it| it.1 > Instant::now()) {
            let rest = format!(" ({error}); replace it");
            report.suspect = Some(Suspicion::new(SuspicionKind::FailsRepeatedly, rest));
        }
        let scrub = Some(self.scrub.status(report.shards));
        let repair = self.repair.lock().upgrade().map(|worker| worker.report());
        ConfiguredDisk {
            id: Some(self.store.disk_id()),
            generation: self.store.generation(),
            name: self.store.name().to_owned(),
            report: DiskReport { scrub, repair, ..report },
        }
    }
}

#[cfg(test)]
mod tests {
    use custos_core::DiskKind;

    use super::*;
    use crate::disk::{HealthLimits, MemoryDisk};
    use crate::scrub::tests::start_scrub;

    #[tokio::test]
    async fn closing_a_disk_that_hangs_does_not_block() {
        let dir = tempfile::tempdir().expect("tempdir");
        let disk = MemoryDisk::new(DiskKind::Local);
        let store = disk.in_service(HealthLimits::default());
        let scrub = start_scrub(&dir, store.clone(), DiskKind::Local);
        let serving = ServingDisk::new(store.clone(), scrub, None, String::new(), Epoch(1));
        disk.hang();
        serving.begin_stop("detached");
        serving.begin_stop("a second time");
        serving.closed_within(Duration::from_millis(1)).await;
        assert!(!serving.is_closed());
        disk.resume();
        serving.closed_within(Duration::from_secs(60)).await;
        assert!(serving.is_closed());
        assert_eq!(store.status().await.offline.as_deref(), Some("detached"));
    }
}
