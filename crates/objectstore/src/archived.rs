//! Notices shards that the service has moved to an archive, and notices when they are back.

use std::collections::BTreeMap;
use std::time::Duration;

use custos_ports::{ShardError, ShardKey};
use tokio::time::Instant;

use crate::bucket::NamePage;
use crate::bucket_disk::BucketDisk;
use crate::limits::ARCHIVED_SHARDS_MAX;

const OPERATION: &str = "reading an archived shard";
/// Pause after a check has found that a shard is still archived.
const CHECK_PAUSE: Duration = Duration::from_secs(5);

/// Whether a bucket of this process cannot read a shard because it is archived. Such a shard is not
/// damaged.
#[must_use]
pub fn is_archived(error: &ShardError) -> bool {
    matches!(error, ShardError::Io { operation: OPERATION, .. })
}

/// Some of the archived shards of a bucket.
#[derive(Debug, Default)]
pub(crate) struct Archived {
    reasons: BTreeMap<ShardKey, String>,
    checked: Option<Instant>,
}

impl Archived {
    /// The text for the status of the disk.
    pub(crate) fn alarm(&self) -> Option<String> {
        self.reasons.values().next().map(|reason| format!("shards cannot be read: {reason}"))
    }
}

impl BucketDisk {
    /// Raises the alarm, and returns the error of the read.
    pub(crate) fn found_archived(&self, key: &ShardKey, reason: &str) -> ShardError {
        let reason = format!("{}: {reason}", self.names.shard(key));
        let reasons = &mut self.archived.lock().reasons;
        if reasons.is_empty() {
            tracing::error!(disk = %self.name, reason, "shards are archived");
        }
        if reasons.len() < ARCHIVED_SHARDS_MAX {
            reasons.insert(*key, reason.clone());
        }
        ShardError::Io { store: self.name.clone(), operation: OPERATION, reason }
    }

    /// Tries to read a shard that a listing shows in an archive class. Only a read tells, because a
    /// restored object keeps its class.
    pub(crate) async fn check_listed_class(&self, page: &NamePage) {
        if let Some(key) = page.archived.as_ref().and_then(|name| self.names.parse(name)) {
            // The read records its outcome.
            let _ = self.read_head(&key).await;
        }
    }

    /// Forgets the shards that have been restored or deleted, up to the first that has not.
    pub(crate) async fn check_archived(&self) {
        if self.archived.lock().checked.is_some_and(|at| at.elapsed() < CHECK_PAUSE) {
            return;
        }
        let keys: Vec<_> = self.archived.lock().reasons.keys().copied().collect();
        for key in keys {
            let read = self.read_head(&key).await;
            let mut archived = self.archived.lock();
            let (Ok(_) | Err(ShardError::NotFound { .. } | ShardError::Corrupt { .. })) = read
            else {
                archived.checked = Some(Instant::now());
                return;
            };
            archived.reasons.remove(&key);
        }
    }
}
