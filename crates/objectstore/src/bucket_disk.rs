//! State that all operations on one bucket share.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use custos_core::DiskId;
use custos_ports::{ShardError, ShardKey};
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::Instant;

use crate::archived::Archived;
use crate::bucket::Bucket;
use crate::failure::Failure;
use crate::health::Health;
use crate::known_chunks::KnownItems;
use crate::object_name::ObjectNames;
use crate::shard_count::ShardCount;

/// Number of write locks. Each key maps to one of them.
const KEY_LOCKS: usize = 256;

/// A prefix of a bucket, used as a disk.
pub(crate) struct BucketDisk {
    /// Name for logs and errors.
    pub(crate) name: String,
    pub(crate) id: DiskId,
    pub(crate) bucket: Bucket,
    pub(crate) names: ObjectNames,
    pub(crate) shard_count: Mutex<ShardCount>,
    pub(crate) health: Mutex<Health>,
    pub(crate) archived: Mutex<Archived>,
    /// The lock that delays a destruction, by the prefix of the evidence.
    pub(crate) delayed_destructions: Mutex<BTreeMap<String, String>>,
    pub(crate) known_items: Mutex<KnownItems>,
    /// The time of the last listing of `is_listed`, and its shards that nobody has asked for yet.
    pub(crate) listed: Mutex<(Instant, BTreeSet<ShardKey>)>,
    /// Whether a shard whose ETag was its MD5 has been read back intact.
    pub(crate) trusts_tags: AtomicBool,
    /// Serializes deletions, so that a shard is subtracted from the count only once.
    pub(crate) deletions: tokio::sync::Mutex<()>,
    pub(crate) operations: Arc<Semaphore>,
    pub(crate) operations_max: usize,
    key_locks: Vec<tokio::sync::Mutex<()>>,
}

impl BucketDisk {
    pub(crate) fn new(
        name: String,
        id: DiskId,
        bucket: Bucket,
        names: ObjectNames,
        operations_max: usize,
    ) -> Self {
        Self {
            name,
            id,
            bucket,
            names,
            shard_count: Mutex::default(),
            health: Mutex::default(),
            archived: Mutex::default(),
            delayed_destructions: Mutex::default(),
            known_items: Mutex::default(),
            listed: Mutex::new((Instant::now(), BTreeSet::new())),
            trusts_tags: AtomicBool::new(false),
            deletions: tokio::sync::Mutex::default(),
            operations: Arc::new(Semaphore::new(operations_max)),
            operations_max,
            key_locks: (0..KEY_LOCKS).map(|_| tokio::sync::Mutex::default()).collect(),
        }
    }

    /// Waits until another operation may start.
    pub(crate) async fn permit(&self) -> Result<OwnedSemaphorePermit, ShardError> {
        let (store, deadline) = (self.name.clone(), self.bucket.deadline);
        let permit = self.operations.clone().acquire_owned();
        match tokio::time::timeout(deadline, permit).await {
            Ok(Ok(permit)) => Ok(permit),
            Ok(Err(_)) => Err(ShardError::Offline { store, reason: "closed".to_owned() }),
            Err(_) => {
                let reason = format!("queued for {} s", deadline.as_secs());
                Err(ShardError::Overloaded { store, reason })
            }
        }
    }

    /// The lock that serializes writes of `key`.
    pub(crate) fn key_lock(&self, key: &ShardKey) -> &tokio::sync::Mutex<()> {
        let mut hasher = DefaultHasher::new();
        key.hash(&mut hasher);
        let index = hasher.finish() % KEY_LOCKS as u64;
        &self.key_locks[usize::try_from(index).expect("less than 256")]
    }

    /// Records the outcome of a request in the bucket's health.
    pub(crate) fn record<T>(
        &self,
        operation: &'static str,
        outcome: Result<T, Failure>,
    ) -> Result<T, ShardError> {
        match outcome {
            Ok(value) => {
                self.health.lock().succeeded();
                Ok(value)
            }
            Err(failure) => Err(self.failed(operation, failure)),
        }
    }

    pub(crate) fn failed(&self, operation: &'static str, failure: Failure) -> ShardError {
        self.health.lock().failed(&failure);
        tracing::warn!(disk = %self.name, operation, %failure, "request to bucket failed");
        let store = self.name.clone();
        match failure {
            Failure::Setup(reason) => ShardError::Offline { store, reason },
            Failure::Busy(reason) => ShardError::Overloaded { store, reason },
            Failure::Full(_) => ShardError::Full { store, free_bytes: 0 },
            other => ShardError::Io { store, operation, reason: other.to_string() },
        }
    }
}
