//! Lists shards. Object names sort in the order of the shard keys.

use std::collections::BTreeSet;
use std::time::Duration;

use custos_core::Timestamp;
use custos_core::limits::PAGE_ITEMS_MAX;
use custos_ports::{ShardEntry, ShardError, ShardKey, ShardPage};
use futures::stream::{self, StreamExt, TryStreamExt};
use tokio::time::Instant;

use crate::bucket_disk::BucketDisk;
use crate::limits::HEADS_IN_FLIGHT_MAX;
use crate::shard_count::payload_len;

/// How long a listing answers for the shards that follow the one that it was made for.
const LISTING_AGE_MAX: Duration = Duration::from_secs(10);

impl BucketDisk {
    pub(crate) async fn is_listed(&self, key: &ShardKey) -> Result<bool, ShardError> {
        {
            let (at, keys) = &mut *self.listed.lock();
            if keys.remove(key) && at.elapsed() < LISTING_AGE_MAX {
                return Ok(true);
            }
        }
        let _no_deletion = self.deletions.lock().await;
        let prefix = self.names.evidence(key.placement_group, key.evidence_id);
        let after = self.names.chunk(key.placement_group, key.evidence_id, key.chunk);
        let page = self.bucket.list(&prefix, Some(&after), PAGE_ITEMS_MAX).await;
        let objects = self.record("list", page)?.objects;
        let mut keys: BTreeSet<_> =
            objects.iter().filter_map(|(name, _)| self.names.parse(name)).collect();
        let is_listed = keys.remove(key);
        *self.listed.lock() = (Instant::now(), keys);
        Ok(is_listed)
    }

    /// Lists up to `limit` shards under `prefix` that follow `after`, and whether there are more.
    /// The entries are derived from names and sizes alone: they have no header and the latest
    /// possible retention time.
    pub(crate) async fn list_names(
        &self,
        prefix: &str,
        after: Option<&ShardKey>,
        limit: usize,
    ) -> Result<ShardPage, ShardError> {
        let limit = limit.min(PAGE_ITEMS_MAX);
        let mut after = after.map(|key| self.names.shard(key));
        let mut items = Vec::new();
        // Unknown objects can take up part of a page, so one request may not suffice.
        while items.len() < limit {
            let page = self.bucket.list(prefix, after.as_deref(), limit - items.len()).await;
            let page = self.record("list", page)?;
            self.check_listed_class(&page).await;
            items.extend(page.objects.iter().filter_map(|(name, len)| {
                Some(ShardEntry {
                    key: self.names.parse(name)?,
                    retain_until: Timestamp::from_millis(i64::MAX),
                    header: bytes::Bytes::new(),
                    payload_len: payload_len(*len),
                })
            }));
            if !page.has_more {
                return Ok(ShardPage { items, more: false });
            }
            after = page.objects.last().map(|(name, _)| name.clone());
        }
        Ok(ShardPage { items, more: limit > 0 })
    }

    /// Lists shards with the contents of their heads. Shards with a corrupt head are omitted;
    /// `list_all` and `verify` report them. Continues until it has found a shard, because callers
    /// take an empty page for the end.
    pub(crate) async fn list_heads(
        &self,
        prefix: &str,
        after: Option<&ShardKey>,
        limit: usize,
    ) -> Result<ShardPage, ShardError> {
        let mut after = after.copied();
        loop {
            let page = self.list_names(prefix, after.as_ref(), limit).await?;
            after = page.items.last().map(|entry| entry.key);
            let entries = page.items.into_iter().map(|entry| self.entry(entry.key));
            let entries: Vec<Option<ShardEntry>> =
                stream::iter(entries).buffered(HEADS_IN_FLIGHT_MAX).try_collect().await?;
            let items: Vec<ShardEntry> = entries.into_iter().flatten().collect();
            if !items.is_empty() || !page.more {
                return Ok(ShardPage { items, more: page.more });
            }
        }
    }

    async fn entry(&self, key: ShardKey) -> Result<Option<ShardEntry>, ShardError> {
        match self.read_head(&key).await {
            Ok(head) => Ok(Some(ShardEntry {
                key,
                retain_until: head.retain_until,
                header: head.header,
                payload_len: u64::from(head.payload_len),
            })),
            // The shard is corrupt, or was deleted after it was listed.
            Err(ShardError::Corrupt { .. } | ShardError::NotFound { .. }) => Ok(None),
            Err(error) => Err(error),
        }
    }
}
