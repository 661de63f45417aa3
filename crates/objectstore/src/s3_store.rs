use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use custos_core::{
    ChunkIndex, DiskGeneration, DiskId, DiskKind, ErrorKind, EvidenceId, Fullness,
    PlacementGroupId, Quarantined, RunId,
};
use custos_ports::{
    DeletionAuthorization, DiskIdentity, DiskOpening, DiskReport, ShardEntry, ShardError, ShardKey,
    ShardPage, ShardRead, ShardStore, ShardWrite,
};
use futures::future::BoxFuture;
use tokio::sync::Mutex;
use tokio::task::AbortHandle;

use crate::bucket::Precondition;
use crate::bucket_disk::BucketDisk;
use crate::error::OpenError;
use crate::limits::{SCRUB_BYTES_MIN, SCRUB_PASSES_DEFAULT};
use crate::opening;
use crate::options::S3Options;

/// Attempts to replace the identity while other processes may change it.
const IDENTITY_ATTEMPTS: usize = 3;
/// Names on one page of the shard count.
const COUNT_PAGE: usize = 1000;
/// Pause before a failed page of the shard count is retried.
const COUNT_PAUSE: Duration = Duration::from_secs(10);
/// Limit on the requests with which `status` probes an unhealthy bucket.
const PROBE_DEADLINE: Duration = Duration::from_secs(2);

/// The shards under one prefix of a bucket.
///
/// Deletion authorizations are not checked here: the storage node does that before it calls.
pub struct S3Store {
    disk: Arc<BucketDisk>,
    identity: Mutex<DiskIdentity>,
    generation: parking_lot::Mutex<DiskGeneration>,
    count_task: Option<AbortHandle>,
    scrub_bytes_max: Option<u64>,
}

impl S3Store {
    /// Opens a bucket as a disk, or creates a disk under an empty prefix. A background task then
    /// counts the shards. Must be called within a tokio runtime.
    ///
    /// # Errors
    /// See [`OpenError`]. Changes nothing unless the mode is to create a disk.
    pub async fn open(options: S3Options) -> Result<Self, OpenError> {
        let names = opening::check(&options)?;
        let bucket = opening::connect(&options).await;
        let identity = opening::establish(&bucket, &names, &options).await?;
        opening::check_class(&bucket, &names).await?;
        let name = match names.root() {
            "" => format!("{} (bucket {})", options.name, options.bucket),
            root => format!("{} (bucket {}, prefix {root})", options.name, options.bucket),
        };
        let first = bucket.list(names.root(), None, COUNT_PAGE).await;
        let first = first.map_err(OpenError::bucket("list the bucket"))?;
        let operations = options.operations_in_flight_max;
        let disk = Arc::new(BucketDisk::new(name, identity.id, bucket, names, operations));
        disk.shard_count.lock().count(&disk.names, &first.objects, !first.has_more);
        disk.check_listed_class(&first).await;
        let last = first.objects.last().filter(|_| first.has_more);
        let count_task = last
            .map(|(last, _)| tokio::spawn(count_from(disk.clone(), last.clone())).abort_handle());
        tracing::info!(disk = %disk.name, id = %disk.id, "bucket open");
        let generation = parking_lot::Mutex::new(identity.generation);
        let scrub_bytes_max = options.scrub_bytes_max;
        Ok(Self { disk, identity: Mutex::new(identity), generation, count_task, scrub_bytes_max })
    }

    /// Reads the identity under a prefix, if there is one. Changes nothing.
    ///
    /// # Errors
    /// If the bucket does not respond, or the identity is damaged or has a newer format.
    pub async fn read_identity(options: &S3Options) -> Result<Option<DiskIdentity>, OpenError> {
        let names = opening::check(options)?;
        let found = opening::load(&opening::connect(options).await, &names).await?;
        Ok(found.map(|found| found.identity))
    }

    /// Records `cluster` as the cluster of the disk, unless it has one. Returns its cluster.
    ///
    /// # Errors
    /// As [`begin_opening`](Self::begin_opening).
    pub async fn join_cluster(&self, cluster: &str) -> Result<String, OpenError> {
        let mut identity = self.identity.lock().await;
        if let Some(known) = &identity.cluster {
            return Ok(known.clone());
        }
        let joined = DiskIdentity { cluster: Some(cluster.to_owned()), ..identity.clone() };
        self.replace_identity(&joined, |found| *found == *identity || *found == joined).await?;
        *identity = joined;
        Ok(cluster.to_owned())
    }

    /// Payload bytes that one scrub pass may download.
    #[must_use]
    pub fn scrub_budget(&self) -> u64 {
        let share = self.disk.shard_count.lock().payload_bytes.div_ceil(SCRUB_PASSES_DEFAULT);
        self.scrub_bytes_max.unwrap_or(share.max(SCRUB_BYTES_MIN))
    }

    /// Returns false if the bucket certainly lacks the shard. Calls and writes for the same evidence
    /// share one request.
    ///
    /// # Errors
    /// `Offline`, `Io`, `Overloaded`.
    pub async fn may_have(&self, key: &ShardKey) -> Result<bool, ShardError> {
        let _permit = self.disk.permit().await?;
        Ok(self.disk.known_chunks(key).await?.chunks.lock().contains(&key.chunk))
    }

    /// Returns whether the bucket has an object for the shard, without reading it. Calls for
    /// consecutive shards share one request.
    ///
    /// # Errors
    /// `Offline`, `Io`, `Overloaded`.
    pub async fn is_listed(&self, key: &ShardKey) -> Result<bool, ShardError> {
        let _permit = self.disk.permit().await?;
        let is_listed = self.disk.is_listed(key).await;
        self.disk.checked_answer(is_listed, |is_listed| !*is_listed).await
    }

    /// Checks with one request that the bucket still has the identity of this disk.
    ///
    /// # Errors
    /// `Offline`, `Io`, `Overloaded`.
    pub async fn check_in_place(&self) -> Result<(), ShardError> {
        let _permit = self.disk.permit().await?;
        self.disk.check_in_place().await
    }

    /// Writes a shard of a batch. It counts as stored only if
    /// [`check_in_place`](Self::check_in_place) succeeds before and after the batch.
    ///
    /// # Errors
    /// As [`ShardStore::write`].
    pub async fn write_in_batch(&self, shard: ShardWrite) -> Result<(), ShardError> {
        let disk = self.disk.clone();
        self.run_write(Box::pin(async move { disk.write_shard(&shard).await })).await
    }

    /// Uses a separate task, so that a cancelled call does not leave an incomplete upload behind.
    async fn run_write(
        &self,
        write: BoxFuture<'static, Result<(), ShardError>>,
    ) -> Result<(), ShardError> {
        let permit = self.disk.permit().await?;
        let written = tokio::spawn(async move {
            let _permit = permit;
            write.await
        });
        written.await.unwrap_or_else(|error| {
            let (store, reason) = (self.disk.name.clone(), error.to_string());
            Err(ShardError::Io { store, operation: "write", reason })
        })
    }

    /// Disk ID.
    #[must_use]
    pub fn id(&self) -> DiskId {
        self.disk.id
    }

    /// Generation of the disk: the number of times that a node has taken it into service.
    #[must_use]
    pub fn generation(&self) -> DiskGeneration {
        *self.generation.lock()
    }

    /// Begins to take the disk into service: stores a claim to the next generation for the run
    /// `opening`. Returns the claim that the caller must register in the ledger. This is an earlier
    /// claim if one was stored and not finished.
    ///
    /// # Errors
    /// [`OpenError::Taken`] if another process has changed the identity; other errors if it cannot
    /// be written.
    pub async fn begin_opening(
        &self,
        opening: RunId,
    ) -> Result<(DiskGeneration, RunId), OpenError> {
        let mut identity = self.identity.lock().await;
        let (claimed, DiskOpening { generation, run }) = identity.begin_opening(opening);
        if claimed != *identity {
            // The bucket holds the new identity if the response to an earlier write was lost.
            let fits = |found: &DiskIdentity| *found == *identity || *found == claimed;
            self.replace_identity(&claimed, fits).await?;
            *identity = claimed;
        }
        Ok((generation, run))
    }

    /// Makes the claimed generation current, after the ledger has accepted the claim. Does nothing
    /// without a claim.
    ///
    /// Overwrites a claim of another process to the same generation: the ledger accepts only one
    /// claim, so the other is invalid and would block the disk if it remained.
    ///
    /// # Errors
    /// As [`begin_opening`](Self::begin_opening). The call can be repeated.
    pub async fn finish_opening(&self) -> Result<DiskGeneration, OpenError> {
        let mut identity = self.identity.lock().await;
        if let Some(DiskOpening { generation, .. }) = identity.opening {
            let opened = identity.finish_opening();
            let unclaimed = DiskIdentity { opening: None, ..identity.clone() };
            let fits = |found: &DiskIdentity| {
                let is_same_claim =
                    found.opening.is_none_or(|claim| claim.generation == generation);
                let is_unchanged = DiskIdentity { opening: None, ..found.clone() } == unclaimed;
                *found == opened || is_same_claim && is_unchanged
            };
            self.replace_identity(&opened, fits).await?;
            *identity = opened;
            *self.generation.lock() = generation;
        }
        Ok(identity.generation)
    }

    /// Replaces the stored identity with `new` if `fits` accepts it.
    async fn replace_identity(
        &self,
        new: &DiskIdentity,
        fits: impl Fn(&DiskIdentity) -> bool,
    ) -> Result<(), OpenError> {
        let (bucket, names) = (&self.disk.bucket, &self.disk.names);
        let mut rejected = None;
        let mut seen = Vec::new();
        for attempt in 0..=IDENTITY_ATTEMPTS {
            let found = match opening::load(bucket, names).await? {
                // The first attempt succeeded but its response was lost, so the retry was rejected.
                Some(found) if rejected.is_some() && found.identity == *new => return Ok(()),
                Some(found) if fits(&found.identity) => found,
                found => return Err(self.taken(found.map(|found| found.identity))),
            };
            seen.push(found.identity.clone());
            // With versioning, Ceph rejects every `If-Match`, although nobody has written.
            let is_unchanged = seen.iter().all(|it| *it == found.identity);
            let precondition = match attempt == IDENTITY_ATTEMPTS && is_unchanged {
                true => Precondition::None,
                false => found.precondition(),
            };
            match opening::store(bucket, names, new, precondition).await {
                // Another process, or a duplicate of this request, was faster.
                Err(error) if error.kind() == ErrorKind::Integrity => rejected = Some(error),
                outcome => return outcome,
            }
        }
        Err(rejected.expect("at least one attempt"))
    }

    fn taken(&self, found: Option<DiskIdentity>) -> OpenError {
        let found = match found {
            None => "no disk".to_owned(),
            Some(DiskIdentity { id, opening: Some(claim), .. }) => {
                format!("disk {id}, claimed as generation {}", claim.generation)
            }
            Some(found) => format!("disk {} of generation {}", found.id, found.generation),
        };
        OpenError::Taken { location: self.disk.name.clone(), found }
    }

    /// Closes the disk after the current operations have ended. Later calls fail as `Offline`.
    pub async fn close(&self) {
        if let Some(count_task) = &self.count_task {
            count_task.abort();
        }
        let all = u32::try_from(self.disk.operations_max).unwrap_or(u32::MAX);
        // Every operation has a deadline, so this ends.
        let _all = self.disk.operations.acquire_many(all).await;
        self.disk.operations.close();
    }
}

/// Counts the shards after `last`, page by page.
async fn count_from(disk: Arc<BucketDisk>, mut last: String) {
    loop {
        match disk.bucket.list(disk.names.root(), Some(&last), COUNT_PAGE).await {
            Ok(page) => {
                disk.shard_count.lock().count(&disk.names, &page.objects, !page.has_more);
                disk.check_listed_class(&page).await;
                match page.objects.into_iter().next_back() {
                    Some((name, _)) if page.has_more => last = name,
                    _ => return,
                }
            }
            Err(failure) => {
                tracing::warn!(disk = %disk.name, %failure, "cannot count the shards, will retry");
                tokio::time::sleep(COUNT_PAUSE).await;
            }
        }
    }
}

#[async_trait]
impl ShardStore for S3Store {
    fn name(&self) -> &str {
        &self.disk.name
    }

    async fn write(&self, shard: ShardWrite) -> Result<(), ShardError> {
        let disk = self.disk.clone();
        let write = async move { disk.while_in_place(Box::pin(disk.write_shard(&shard))).await };
        self.run_write(Box::pin(write)).await
    }

    async fn read(
        &self,
        key: &ShardKey,
        range: Option<Range<u64>>,
    ) -> Result<ShardRead, ShardError> {
        let _permit = self.disk.permit().await?;
        let read = self.disk.read_shard(key, range).await;
        self.disk.checked_answer(read, |_| false).await
    }

    async fn list(
        &self,
        placement_group: PlacementGroupId,
        evidence_id: EvidenceId,
        after: Option<ShardKey>,
        limit: usize,
    ) -> Result<ShardPage, ShardError> {
        let _permit = self.disk.permit().await?;
        let prefix = self.disk.names.evidence(placement_group, evidence_id);
        let page = self.disk.list_heads(&prefix, after.as_ref(), limit).await?;
        // The node signs for the shards of this listing.
        self.disk.check_in_place().await?;
        Ok(page)
    }

    /// Returns at most [`PAGE_ITEMS_MAX`](custos_core::limits::PAGE_ITEMS_MAX) shards.
    async fn list_chunk(
        &self,
        placement_group: PlacementGroupId,
        evidence_id: EvidenceId,
        chunk: ChunkIndex,
    ) -> Result<Vec<ShardEntry>, ShardError> {
        let _permit = self.disk.permit().await?;
        let prefix = self.disk.names.chunk(placement_group, evidence_id, chunk);
        let page = self.disk.list_heads(&prefix, None, usize::MAX).await;
        Ok(self.disk.checked_answer(page, |page| page.items.is_empty()).await?.items)
    }

    /// Does not read the heads: entries have no header and the latest possible retention time.
    async fn list_all(
        &self,
        placement_group: Option<PlacementGroupId>,
        after: Option<ShardKey>,
        limit: usize,
    ) -> Result<ShardPage, ShardError> {
        let _permit = self.disk.permit().await?;
        let names = &self.disk.names;
        let prefix = match placement_group {
            Some(placement_group) => names.placement_group(placement_group),
            None => names.root().to_owned(),
        };
        let page = self.disk.list_names(&prefix, after.as_ref(), limit).await;
        self.disk.checked_answer(page, |page| page.items.is_empty()).await
    }

    async fn verify(&self, key: &ShardKey) -> Result<(), ShardError> {
        self.read(key, None).await.map(drop)
    }

    /// Lists what could not be deleted, then the objects under the prefix that are not shards.
    async fn quarantine(&self, limit: usize) -> Result<Vec<Quarantined>, ShardError> {
        let mut items = self.disk.kept().await?;
        items.extend_from_slice(&self.disk.shard_count.lock().unknown);
        items.truncate(limit);
        Ok(items)
    }

    async fn remove(
        &self,
        keys: &[ShardKey],
        authorization: DeletionAuthorization,
    ) -> Result<(), ShardError> {
        let _permit = self.disk.permit().await?;
        let deletion = Box::pin(self.disk.delete_shards(keys, authorization.reason));
        self.disk.while_in_place(deletion).await
    }

    /// Probes the bucket first if it was unhealthy, for up to 2 s.
    async fn status(&self) -> DiskReport {
        let disk = &self.disk;
        let needs_probe = disk.health.lock().needs_probe();
        let is_closed = disk.operations.is_closed();
        if needs_probe && !is_closed {
            let probe = async {
                disk.bucket.list(disk.names.root(), None, 1).await.is_ok()
                    && disk.check_in_place().await.is_ok()
            };
            if tokio::time::timeout(PROBE_DEADLINE, probe).await == Ok(true) {
                disk.health.lock().succeeded();
            }
        } else if !is_closed {
            // The next status continues a check that takes too long.
            let _ = tokio::time::timeout(PROBE_DEADLINE, disk.check_archived()).await;
        }
        let archived = disk.archived.lock().alarm();
        let delayed = disk.delayed_destructions.lock().len() as u64;
        let health = disk.health.lock();
        let shard_count = disk.shard_count.lock();
        let offline = health.displaced.clone().or_else(|| health.offline.clone());
        DiskReport {
            kind: Some(DiskKind::S3),
            offline: if is_closed { Some("closed".to_owned()) } else { offline },
            suspect: health.suspect().or(archived).map(Into::into),
            shards: shard_count.shards,
            payload_bytes: shard_count.payload_bytes,
            stored_bytes: 0,
            total_bytes: 0,
            free_bytes: if health.is_full { 0 } else { u64::MAX },
            fullness: if health.is_full { Fullness::Full } else { Fullness::Normal },
            io_errors: health.failures,
            quarantined: shard_count.unknown_count + delayed,
            scrub: None,
            repair: None,
        }
    }
}

impl Drop for S3Store {
    fn drop(&mut self) {
        if let Some(count_task) = &self.count_task {
            count_task.abort();
        }
    }
}

impl std::fmt::Debug for S3Store {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("S3Store").field("name", &self.disk.name).finish_non_exhaustive()
    }
}
