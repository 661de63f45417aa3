//! Runs a repair worker for each disk in service.

use std::sync::Arc;
use std::time::Duration;

use custos_core::{DiskKind, ScrubChange, ShardDamage};
use custos_ports::{ShardError, ShardStore};
use custos_repair::{DiskWorker, RepairDeps, Workers};
use tokio::task::JoinSet;
use tokio::time::Instant;

use super::{Node, ServingDisk};
use crate::StorageDeps;
use crate::scrub::DamageReporter;

/// Intervals at which a disk looks for shards of other disks. Requests to buckets cost money.
const SEARCH_INTERVAL: Duration = Duration::from_secs(20);
const BUCKET_SEARCH_INTERVAL: Duration = Duration::from_hours(6);

/// Shortest time between two scrub passes that damage causes.
const EXTRA_SCRUB_INTERVAL: Duration = Duration::from_secs(86_400);

impl Node {
    pub(crate) async fn run_repair(self: Arc<Self>) {
        let StorageDeps { ledger, cluster, entropy, .. } = self.deps.clone();
        let actor = self.reporter.actor.clone();
        let workers = Workers::new(RepairDeps { ledger, cluster, entropy, actor });
        let (mut changes, mut tasks) = (self.stores(), JoinSet::new());
        loop {
            // The workers of other disks read the shards of a read-only disk.
            for disk in self.serving().into_iter().filter(|disk| !disk.store.is_read_only) {
                let interval = match disk.store.kind() {
                    DiskKind::Local => SEARCH_INTERVAL,
                    DiskKind::S3 | DiskKind::Tiered => BUCKET_SEARCH_INTERVAL,
                };
                let (id, store) = (disk.store.disk_id(), disk.store.clone());
                let worker = Arc::new(DiskWorker::new(workers.clone(), id, store, interval));
                let mut running = disk.repair.lock();
                if running.strong_count() == 0 {
                    *running = Arc::downgrade(&worker);
                    tasks.spawn(run(disk.clone(), worker, self.reporter.clone()));
                }
            }
            tokio::select! {
                _ = changes.changed() => {}
                Some(Err(error)) = tasks.join_next() => tracing::error!(%error, "repair failed"),
            }
        }
    }
}

async fn run(disk: Arc<ServingDisk>, worker: Arc<DiskWorker>, reporter: DamageReporter) {
    tokio::select! {
        () = disk.stopping() => {}
        () = worker.run() => {}
        () = follow_damage(&disk, &reporter) => {}
        () = audit_after_scrubs(&disk, &worker) => {}
    }
}

/// The scrub reads the shards that the disk has. The audit finds those that it lacks.
async fn audit_after_scrubs(disk: &ServingDisk, worker: &DiskWorker) {
    let mut progress = disk.scrub.progress();
    let mut known = progress.borrow_and_update().pass_ended;
    while progress.changed().await.is_ok() {
        let ended = progress.borrow_and_update().pass_ended;
        // The first value is that of an earlier process, or of the pass over a new disk.
        if std::mem::replace(&mut known, ended).is_some_and(|known| Some(known) != ended) {
            worker.request_audit();
        }
    }
}

/// Reports the corrupt shards that other nodes find, which may not report them. Also starts a scrub
/// pass, because a damaged disk usually has more.
async fn follow_damage(disk: &ServingDisk, reporter: &DamageReporter) {
    let (mut corrupt, mut next_scrub) = (disk.store.last_corrupt.subscribe(), Instant::now());
    if disk.store.was_damaged {
        corrupt.mark_changed();
    }
    while corrupt.changed().await.is_ok() {
        let is_idle = !disk.scrub.status(0).is_running();
        if disk.store.kind() == DiskKind::Local && is_idle && next_scrub <= Instant::now() {
            next_scrub = Instant::now() + EXTRA_SCRUB_INTERVAL;
            disk.scrub.change(ScrubChange { start: true, ..ScrubChange::default() });
        }
        let Some(key) = *corrupt.borrow_and_update() else { continue };
        if let Err(ShardError::Corrupt { what, .. }) = disk.store.verify(&key).await {
            reporter.report(disk.store.disk_id(), ShardDamage { key, what }).await;
        }
    }
}
