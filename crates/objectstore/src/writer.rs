//! Writes shards. A write succeeds only after the stored bytes have been verified.

use std::sync::atomic::Ordering;

use bytes::Bytes;
use custos_ports::{ShardError, ShardWrite};

use crate::bucket::{ChecksumVerification, Precondition};
use crate::bucket_disk::BucketDisk;
use crate::failure::Failure;
use crate::head::ObjectHead;
use crate::limits::SINGLE_PUT_BYTES_MAX;

/// What the bucket holds under the name of a shard.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Stored {
    Nothing,
    Same,
    Other,
    Corrupt,
}

impl BucketDisk {
    /// Writes a shard unless it already exists.
    pub(crate) async fn write_shard(&self, shard: &ShardWrite) -> Result<(), ShardError> {
        let io_error = |reason: String| ShardError::Io {
            store: self.name.clone(),
            operation: "write",
            reason,
        };
        let head = ObjectHead::of(self.id, shard).map_err(|error| io_error(error.to_string()))?;
        let _lock = self.key_lock(&shard.key).lock().await;
        let known = self.known_chunks(&shard.key).await?;
        let is_new = known.chunks.lock().insert(shard.key.chunk);
        if is_new {
            match self.put_shard(shard, &head, Precondition::Absent).await {
                // The response to an attempt was lost, or somebody else has written the object.
                Err(Failure::Exists) => {}
                put => return self.confirm(shard, &head, put, Stored::Nothing).await,
            }
        }
        let stored = self.stored(shard, &head).await?;
        match stored {
            Stored::Same => return Ok(()),
            Stored::Other => {
                let (store, key) = (self.name.clone(), Box::new(shard.key));
                return Err(ShardError::Conflict { store, key });
            }
            Stored::Nothing | Stored::Corrupt => {}
        }
        let put = self.put_shard(shard, &head, Precondition::None).await;
        self.confirm(shard, &head, put, stored).await
    }

    /// Reads the shard back unless the service has confirmed its checksum, and counts it.
    async fn confirm(
        &self,
        shard: &ShardWrite,
        head: &ObjectHead,
        put: Result<ChecksumVerification, Failure>,
        replaced: Stored,
    ) -> Result<(), ShardError> {
        let verification = put.map_err(|failure| self.failed("write", failure))?;
        let has_tag = verification == ChecksumVerification::ByTag;
        let is_confirmed = verification == ChecksumVerification::ByServer
            || has_tag && self.trusts_tags.load(Ordering::Relaxed);
        if !is_confirmed && self.compare(shard).await? != Stored::Same {
            let location = &self.bucket.location;
            let reason = format!("{location} does not return the bytes that were written");
            return Err(self.failed("write", Failure::Other(reason)));
        }
        self.trusts_tags.fetch_or(has_tag, Ordering::Relaxed);
        self.health.lock().wrote();
        if replaced == Stored::Nothing {
            self.shard_count.lock().added(&shard.key, u64::from(head.payload_len));
        }
        Ok(())
    }

    async fn stored(&self, shard: &ShardWrite, head: &ObjectHead) -> Result<Stored, ShardError> {
        // The head alone shows most conflicts, even if the payload is corrupt.
        match self.read_head(&shard.key).await {
            Ok(found) if !found.has_same_content(head) => Ok(Stored::Other),
            Ok(_) => self.compare(shard).await,
            Err(ShardError::NotFound { .. }) => Ok(Stored::Nothing),
            Err(ShardError::Corrupt { .. }) => Ok(Stored::Corrupt),
            Err(error) => Err(error),
        }
    }

    async fn compare(&self, shard: &ShardWrite) -> Result<Stored, ShardError> {
        match self.read_shard(&shard.key, None).await {
            Ok(read) if read.header == shard.header && read.payload == shard.payload => {
                Ok(Stored::Same)
            }
            Ok(_) => Ok(Stored::Other),
            Err(ShardError::NotFound { .. }) => Ok(Stored::Nothing),
            Err(ShardError::Corrupt { .. }) => Ok(Stored::Corrupt),
            Err(error) => Err(error),
        }
    }

    async fn put_shard(
        &self,
        shard: &ShardWrite,
        head: &ObjectHead,
        precondition: Precondition<'_>,
    ) -> Result<ChecksumVerification, Failure> {
        let name = self.names.shard(&shard.key);
        let body = Bytes::from([&head.encode()[..], &shard.payload[..]].concat());
        if body.len() <= SINGLE_PUT_BYTES_MAX {
            let class = self.bucket.storage_class.as_ref();
            return self.bucket.put(&name, body, class, precondition).await;
        }
        self.bucket.put_parts(&name, body).await
    }
}
