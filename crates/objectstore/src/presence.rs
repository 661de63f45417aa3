//! Checks that the bucket is still the disk that was opened (ADR 37).
//!
//! A service that restarts without its volume can have an empty bucket of the same name, and no
//! request needs to fail in between. Only the identity tells the two apart.

use std::sync::Arc;

use custos_ports::{DiskIdentity, ShardError};

use crate::bucket_disk::BucketDisk;
use crate::failure::Failure;
use crate::limits::IDENTITY_BYTES_MAX;

impl BucketDisk {
    /// Reads the identity. A success does not end a series of failures, or a bucket that rejects
    /// only writes would never become suspect.
    pub(crate) async fn check_in_place(&self) -> Result<(), ShardError> {
        let name = self.names.identity();
        let found = match self.bucket.get(&name, 0..IDENTITY_BYTES_MAX as u64).await {
            Ok(object) => match DiskIdentity::decode(&object.bytes) {
                Ok(identity) if identity.id == self.id => {
                    self.health.lock().displaced = None;
                    return Ok(());
                }
                Ok(identity) => format!("belongs to disk {}", identity.id),
                Err(_) => "is not valid".to_owned(),
            },
            Err(Failure::Missing) => "is missing".to_owned(),
            Err(Failure::PastEnd) => "is empty".to_owned(),
            Err(failure) => return Err(self.failed("read", failure)),
        };
        let reason = format!(
            "{name} in {} {found}: check that the object store runs with its own volumes",
            self.bucket.location
        );
        if self.health.lock().displaced.replace(reason.clone()).is_none() {
            tracing::error!(disk = %self.name, reason, "the bucket is no longer this disk");
        }
        // These listings may describe the other bucket. Running writes still need theirs.
        self.known_items.lock().retain(|(_, known)| Arc::strong_count(known) > 1);
        self.listed.lock().1.clear();
        Err(ShardError::Offline { store: self.name.clone(), reason })
    }

    /// Runs an operation between two checks. The first alone would miss a bucket that leaves during
    /// the operation, and the second alone one that returns.
    pub(crate) async fn while_in_place<T>(
        &self,
        operation: impl Future<Output = Result<T, ShardError>>,
    ) -> Result<T, ShardError> {
        self.check_in_place().await?;
        let value = operation.await?;
        self.check_in_place().await?;
        Ok(value)
    }

    /// Passes on the answer to a read or a listing. It needs a check only if it says that something
    /// is absent, or if the last check has found another bucket.
    pub(crate) async fn checked_answer<T>(
        &self,
        answer: Result<T, ShardError>,
        is_nothing: fn(&T) -> bool,
    ) -> Result<T, ShardError> {
        let is_displaced = self.health.lock().displaced.is_some();
        let needs_check = match &answer {
            Ok(value) => is_displaced || is_nothing(value),
            Err(error) => matches!(error, ShardError::NotFound { .. }),
        };
        if needs_check {
            self.check_in_place().await?;
        }
        answer
    }
}
