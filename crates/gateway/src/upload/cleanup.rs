use std::{collections::HashSet, time::Duration};

use custos_core::{EvidenceId, EvidenceRecord, LogIndex, PlacementGroupId, Salt};
use custos_ports::{DeletionAuthorization, RemovalReason, ShardError, ShardKey};
use futures::{StreamExt, stream};
use tokio::time::Instant;
use tracing::{debug, warn};

use crate::{Gateway, misplaced_shards::CONCURRENT_DISKS_MAX, stores::StoreAccess};

/// Shards that one call deletes.
const BATCH_ITEMS: usize = 256;
/// Longest cleanup of one store, which could list shards forever.
const CLEANUP_TIME_MAX: Duration = Duration::from_secs(600);

/// Deletes, in the background, shards of sealed evidence that belong to repeated chunk writes.
/// `kept` has the salts of the chunks in the manifest.
pub(super) fn spawn_sealed(gateway: Gateway, record: &EvidenceRecord, mut kept: HashSet<Salt>) {
    kept.extend(record.parts.head_salt);
    let (reason, ledger_index) = (RemovalReason::SupersededAttempt, record.seal_index);
    let upload = (record.placement_group, record.evidence_id);
    spawn(gateway, upload, DeletionAuthorization { reason, ledger_index }, kept);
}

/// Deletes, in the background, all shards of an aborted upload.
pub(super) fn spawn_aborted(
    gateway: Gateway,
    upload: (PlacementGroupId, EvidenceId),
    ledger_index: LogIndex,
) {
    let reason = RemovalReason::AbortedUpload;
    spawn(gateway, upload, DeletionAuthorization { reason, ledger_index }, HashSet::new());
}

/// Cleans up all disks in service, because any of them can have misplaced shards.
fn spawn(
    gateway: Gateway,
    upload: (PlacementGroupId, EvidenceId),
    authorization: DeletionAuthorization,
    kept: HashSet<Salt>,
) {
    let map = gateway.inner.deps.cluster.map();
    let disks: Vec<_> = map.disks_in_service().map(|disk| disk.disk_id).collect();
    tokio::spawn(async move {
        let (gateway, kept) = (&gateway, &kept);
        let removals =
            stream::iter(disks).for_each_concurrent(CONCURRENT_DISKS_MAX, |disk| async move {
                let store = gateway.store(disk);
                if let Err(error) = remove_from(&store, upload, authorization, kept).await {
                    warn!(evidence = %upload.1, %error, "cannot delete stale shards");
                }
            });
        removals.await;
    });
}

/// Deletes the shards of an upload from one store, except those with a salt in `kept`.
pub(crate) async fn remove_from(
    store: &StoreAccess,
    (placement_group, evidence_id): (PlacementGroupId, EvidenceId),
    authorization: DeletionAuthorization,
    kept: &HashSet<Salt>,
) -> Result<(), ShardError> {
    let mut after: Option<ShardKey> = None;
    let started = Instant::now();
    while started.elapsed() < CLEANUP_TIME_MAX {
        let page = store.list(placement_group, evidence_id, after, BATCH_ITEMS).await?;
        after = page.items.last().map(|entry| entry.key);
        let keys = page.items.into_iter().map(|entry| entry.key);
        let stale: Vec<_> = keys.filter(|key| !kept.contains(&key.salt)).collect();
        if !stale.is_empty() {
            debug!(evidence = %evidence_id, shards = stale.len(), "deleting stale shards");
            store.remove(&stale, authorization).await?;
        }
        if !page.more {
            return Ok(());
        }
    }
    Err(store.io_error("remove", "it takes too long"))
}
