//! Reports what a bucket keeps although Custos has tried to delete it.

use custos_core::Quarantined;
use custos_ports::ShardError;

use crate::bucket_disk::BucketDisk;
use crate::failure::Failure;
use crate::limits::UNKNOWN_NAMES_MAX;

impl BucketDisk {
    /// Remembers a failed destruction of the evidence under `prefix`, if a lock is the cause.
    pub(crate) fn destruction_failed(&self, prefix: &str, failure: &Failure) {
        let mut delayed = self.delayed_destructions.lock();
        if let Failure::Locked(reason) = failure
            && delayed.len() < UNKNOWN_NAMES_MAX
        {
            delayed.insert(prefix.to_owned(), format!("a destruction waits: {reason}"));
        }
    }

    /// Lists one version that is left on a disk without shards, then the delayed destructions.
    pub(crate) async fn kept(&self) -> Result<Vec<Quarantined>, ShardError> {
        let is_drained = self.shard_count.lock().shards == 0;
        let left = match is_drained {
            true => self.while_in_place(Box::pin(self.version_left())).await?,
            false => None,
        };
        let delayed = self.delayed_destructions.lock().clone().into_iter();
        let delayed = delayed.map(|(location, reason)| Quarantined::new(location, 0, reason));
        Ok(left.into_iter().chain(delayed).collect())
    }

    async fn version_left(&self) -> Result<Option<Quarantined>, ShardError> {
        let _permit = self.permit().await?;
        let root = self.names.root();
        let found = self.bucket.first_version(root, |name| self.names.parse(name).is_some());
        let found = match found.await {
            Err(Failure::Kept(reason)) => Some(Quarantined::new(root.to_owned(), 0, reason)),
            found => self.record("list", found)?,
        };
        Ok(found.map(|it| Quarantined {
            reason: format!("{}: {}", Quarantined::VERSION_LEFT, it.reason),
            is_version_left: true,
            ..it
        }))
    }
}
