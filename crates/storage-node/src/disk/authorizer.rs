//! Checks writes and deletions against the ledger and the sealed manifest, independent of the
//! caller (invariants I3 and I8, ADR 15).

use std::collections::BTreeSet;
use std::sync::{Arc, Weak};

use custos_codec::{EvidenceManifest, FormatError, ManifestEntry, verify_shard};
use custos_core::{
    Checkpoint, ChunkIndex, DiskId, LogIndex, ManifestRoot, ShardEntry, ShardSlot, ShardWrite,
    Timestamp,
};
use custos_ledger::{GetCheckpoint, GetShardPolicy, ShardPolicy};
use custos_ports::{
    Clock, Cluster, DeletionAuthorization, Ledger, LedgerError, LedgerExt, RemovalReason,
    ShardError, ShardKey, ShardStore, read_manifest,
};
use parking_lot::Mutex;
use tokio::time::timeout;

use crate::ledger_watch::{LedgerWatch, NotCurrent};
use crate::limits::WRITE_POLICY_TIMEOUT;

#[derive(Clone)]
pub(crate) struct Authorizer {
    ledger: Arc<dyn Ledger>,
    /// Weak, because the cluster has the stores of this node.
    cluster: Weak<dyn Cluster>,
    clock: Arc<dyn Clock>,
    /// `None` only in tests of a single disk.
    watch: Option<Arc<LedgerWatch>>,
    /// A repair or cleanup needs the same manifest for many requests.
    last_manifest: Arc<Mutex<Option<Arc<EvidenceManifest>>>>,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum Failure {
    #[error("{0}")]
    NotAuthorized(String),
    #[error("no intact copy of the manifest is reachable")]
    NoManifest,
    #[error("the ledger did not respond within {} s", WRITE_POLICY_TIMEOUT.as_secs())]
    Late,
    #[error("the cluster map of this node does not have the placement group")]
    NoPlacementGroup,
    #[error(transparent)]
    Ledger(#[from] LedgerError),
    #[error(transparent)]
    Store(#[from] ShardError),
}

impl Failure {
    pub(crate) fn of_store(self, store: &dyn ShardStore) -> ShardError {
        let (store, reason) = (store.name().to_owned(), self.to_string());
        match self {
            Self::NotAuthorized(_) => ShardError::NotAuthorized { store, reason },
            Self::Store(error) => error,
            _ => ShardError::Io { store, operation: "authorizing the request", reason },
        }
    }
}

fn reject<T>(reason: impl ToString) -> Result<T, Failure> {
    Err(Failure::NotAuthorized(reason.to_string()))
}

impl Authorizer {
    pub(crate) fn new(
        ledger: Arc<dyn Ledger>,
        cluster: Weak<dyn Cluster>,
        clock: Arc<dyn Clock>,
    ) -> Self {
        Self { ledger, cluster, clock, watch: None, last_manifest: Arc::default() }
    }

    /// Rejects all deletions while `watch` finds the ledger behind.
    pub(crate) fn watched_by(self, watch: Arc<LedgerWatch>) -> Self {
        Self { watch: Some(watch), ..self }
    }

    /// Returns the checkpoint of a ledger that is not behind. Every deletion needs one.
    async fn checkpoint(&self) -> Result<Checkpoint, Failure> {
        let Some(watch) = &self.watch else { return Ok(self.ledger.read(GetCheckpoint).await?) };
        watch.check().await.or_else(|error| match error {
            NotCurrent::Behind(reason) => reject(reason),
            NotCurrent::Ledger(error) => Err(error.into()),
        })
    }

    /// Returns the index of the newest custody log entry, for the deletion of a moved shard.
    pub(crate) async fn newest_entry(
        &self,
        store: &dyn ShardStore,
    ) -> Result<LogIndex, ShardError> {
        let checkpoint = self.checkpoint().await.map_err(|failure| failure.of_store(store))?;
        Ok(LogIndex(checkpoint.size.saturating_sub(1)))
    }

    /// Checks that a shard belongs to an open upload, or is a genuine shard of sealed evidence for
    /// this disk. Returns the retention to store with it.
    pub(crate) async fn check_write(
        &self,
        store: &dyn ShardStore,
        disk: DiskId,
        shard: &ShardWrite,
    ) -> Result<Timestamp, Failure> {
        // Before the wait for the ledger, while the payload is in the processor's cache.
        let entry = verify_shard(&shard.key, &shard.header, &shard.payload);
        let policy = self.ledger.read(GetShardPolicy(shard.key.evidence_id));
        let policy = timeout(WRITE_POLICY_TIMEOUT, policy).await.map_err(|_| Failure::Late)??;
        self.check_shard(store, &shard.key, entry, &policy).await?;
        if policy.manifest.is_some()
            && self.slots(&shard.key)?.get(usize::from(shard.key.slot.0)) != Some(&disk)
        {
            return reject("the evidence is sealed, and the slot is assigned to another disk");
        }
        // Neither the caller nor one member of the ledger can change the retention alone.
        if shard.retain_until > policy.retain_until {
            return reject(format!(
                "the retention of the evidence ends at {}",
                policy.retain_until
            ));
        }
        Ok(policy.retain_until)
    }

    /// Checks that `shard` is the sealed one, and returns the authorization to delete other content
    /// that was stored under its key while the upload was open.
    pub(crate) async fn check_replacement(
        &self,
        store: &dyn ShardStore,
        shard: &ShardWrite,
    ) -> Result<DeletionAuthorization, Failure> {
        let (policy, deletion) = self.confirmed_deletion(&shard.key).await?;
        if policy.manifest.is_none() {
            return reject("the evidence is not sealed");
        }
        let entry = verify_shard(&shard.key, &shard.header, &shard.payload);
        self.check_shard(store, &shard.key, entry, &policy).await?;
        Ok(deletion)
    }

    /// Checks that all `keys` may be deleted from `store`.
    pub(crate) async fn check_deletion(
        &self,
        store: &dyn ShardStore,
        keys: &[ShardKey],
        given: DeletionAuthorization,
    ) -> Result<(), Failure> {
        let Some(first) = keys.first() else { return Ok(()) };
        if keys.iter().any(|key| key.evidence_id != first.evidence_id) {
            return reject("an authorization covers only one evidence item");
        }
        let (policy, deletion) = self.confirmed_deletion(first).await?;
        let DeletionAuthorization { reason, ledger_index } = deletion;
        if given != deletion {
            return reject(format!("the ledger authorizes only {reason}, by entry {ledger_index}"));
        }
        match (reason, policy.manifest) {
            (RemovalReason::AbortedUpload, _) => Ok(()),
            (RemovalReason::Disposition, _) => self.check_retention(store, keys).await,
            (RemovalReason::SupersededAttempt, Some(root)) => {
                let manifest = self.manifest(store, first, root).await?;
                let counts = |key: &&ShardKey| {
                    manifest.entry(key.chunk).is_some_and(|it| it.salt == key.salt)
                };
                match keys.iter().find(counts) {
                    Some(key) => reject(format!("the sealed manifest names this attempt ({key})")),
                    None => Ok(()),
                }
            }
            _ => reject(format!("there is no proof for {reason}")),
        }
    }

    /// Asks a majority of the ledger's members which deletion they authorize.
    async fn confirmed_deletion(
        &self,
        key: &ShardKey,
    ) -> Result<(ShardPolicy, DeletionAuthorization), Failure> {
        let policy = self.ledger.read_majority(GetShardPolicy(key.evidence_id)).await?;
        if policy.is_restore_unconfirmed {
            return reject(
                "the ledger was restored from a backup, and two persons must confirm it",
            );
        }
        self.checkpoint().await?;
        match policy.deletion {
            Some(deletion) => Ok((policy, deletion)),
            None => reject(format!("{} is an open upload or unknown", key.evidence_id)),
        }
    }

    async fn check_shard(
        &self,
        store: &dyn ShardStore,
        key: &ShardKey,
        entry: Result<ManifestEntry, FormatError>,
        policy: &ShardPolicy,
    ) -> Result<(), Failure> {
        if policy.placement_group != Some(key.placement_group) {
            return reject(format!(
                "the shard belongs to no open upload or sealed evidence ({key})"
            ));
        }
        // Also for open uploads, because a resumed upload counts shards by their headers.
        let entry = entry.or_else(reject)?;
        let sealed = match policy.manifest {
            None => return Ok(()),
            Some(root) if key.chunk == ChunkIndex::MANIFEST => {
                EvidenceManifest::of_root(root).entry(key.chunk)
            }
            Some(root) => self.manifest(store, key, root).await?.entry(key.chunk),
        };
        if sealed != Some(entry) {
            return reject(format!("the shard does not match the sealed manifest ({key})"));
        }
        Ok(())
    }

    /// Reads the manifest of the evidence of `shard`: from this store, else from the disks of the
    /// placement group.
    pub(super) async fn manifest(
        &self,
        store: &dyn ShardStore,
        shard: &ShardKey,
        root: ManifestRoot,
    ) -> Result<Arc<EvidenceManifest>, Failure> {
        let (Some(salt), true) = (root.salt, root.is_stored()) else {
            return Ok(Arc::new(EvidenceManifest::of_root(root)));
        };
        if let Some(last) = self.last_manifest.lock().clone().filter(|it| it.root() == root) {
            return Ok(last);
        }
        let key = ShardKey { chunk: ChunkIndex::MANIFEST, salt, ..*shard };
        let mut found = read_manifest(store, key, root).await;
        if found.is_none()
            && let Some(cluster) = self.cluster.upgrade()
        {
            for (slot, disk) in (0..).zip(self.slots(shard)?) {
                let key = ShardKey { slot: ShardSlot(slot), ..key };
                found = read_manifest(&*cluster.store(disk), key, root).await;
                if found.is_some() {
                    break;
                }
            }
        }
        let manifest = Arc::new(found.ok_or(Failure::NoManifest)?);
        *self.last_manifest.lock() = Some(manifest.clone());
        Ok(manifest)
    }

    /// Returns the assigned disks of the placement group of a shard.
    fn slots(&self, shard: &ShardKey) -> Result<Vec<DiskId>, Failure> {
        let map = self.cluster.upgrade().ok_or(Failure::NoPlacementGroup)?.map();
        let group = map.placement_group(shard.placement_group).ok_or(Failure::NoPlacementGroup)?;
        Ok(group.slots.clone())
    }

    /// Rejects the deletion while the retention that is stored on this disk lasts, according to the
    /// clock of this machine. This protects shards even from a faulty ledger.
    async fn check_retention(
        &self,
        store: &dyn ShardStore,
        keys: &[ShardKey],
    ) -> Result<(), Failure> {
        let now = self.clock.now();
        let chunks: BTreeSet<_> =
            keys.iter().map(|key| (key.placement_group, key.evidence_id, key.chunk)).collect();
        for (placement_group, evidence_id, chunk) in chunks {
            let held = store.list_chunk(placement_group, evidence_id, chunk).await?;
            let retained = held.iter().find(|it| keys.contains(&it.key) && it.retain_until > now);
            if let Some(ShardEntry { key, retain_until, .. }) = retained {
                return reject(format!(
                    "this disk retains it until {retain_until}, and the time is {now} ({key})"
                ));
            }
        }
        Ok(())
    }
}
