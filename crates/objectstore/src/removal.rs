//! Deletes the objects of shards.

use std::collections::{BTreeMap, BTreeSet};

use custos_core::{EvidenceId, PlacementGroupId, RemovalReason};
use custos_ports::{ShardError, ShardKey, remains_key};
use futures::stream::{self, StreamExt, TryStreamExt};

use crate::bucket_disk::BucketDisk;
use crate::failure::Failure;
use crate::limits::HEADS_IN_FLIGHT_MAX;
use crate::versions::Versions;

impl BucketDisk {
    pub(crate) async fn delete_shards(
        &self,
        keys: &[ShardKey],
        reason: RemovalReason,
    ) -> Result<(), ShardError> {
        let _lock = self.deletions.lock().await;
        let mut by_evidence: BTreeMap<(PlacementGroupId, EvidenceId), BTreeSet<ShardKey>> =
            BTreeMap::new();
        for key in keys {
            by_evidence.entry((key.placement_group, key.evidence_id)).or_default().insert(*key);
        }
        self.listed.lock().1.clear();
        for ((placement_group, evidence_id), mut keys) in by_evidence {
            let prefix = self.names.evidence(placement_group, evidence_id);
            let remains = remains_key(placement_group, evidence_id);
            let is_last = reason == RemovalReason::Disposition && keys.remove(&remains);
            self.delete_keys(&prefix, &keys, reason).await?;
            if is_last {
                self.delete_remains(&prefix, remains).await?;
                self.delayed_destructions.lock().remove(&prefix);
            }
        }
        Ok(())
    }

    /// All `keys` belong to the evidence under `prefix`.
    async fn delete_keys(
        &self,
        prefix: &str,
        keys: &BTreeSet<ShardKey>,
        reason: RemovalReason,
    ) -> Result<(), ShardError> {
        let (Some(first), Some(last)) = (keys.first(), keys.last()) else { return Ok(()) };
        // The sizes only update the shard count.
        let sizes = self.record("list", self.sizes(keys).await)?;
        let (first, last) = (self.names.shard(first), self.names.shard(last));
        let shared = first.bytes().zip(last.bytes()).take_while(|(a, b)| a == b).count();
        let versions = &match self.bucket.versions(&first[..shared]).await {
            Err(kept @ Failure::Kept(_)) => Err(kept),
            listed => Ok(self.record("list", listed)?),
        };
        let deletions = keys.iter().copied().map(|key| async move {
            self.delete_shard(&self.names.shard(&key), versions, reason).await.map(|()| key)
        });
        let mut deletions = stream::iter(deletions).buffer_unordered(HEADS_IN_FLIGHT_MAX);
        let failed = |failure| {
            self.destruction_failed(prefix, &failure);
            self.failed("delete", failure)
        };
        while let Some(key) = deletions.try_next().await.map_err(failed)? {
            if let Some(len) = sizes.get(&key) {
                self.shard_count.lock().deleted(&key, *len);
            }
        }
        Ok(())
    }

    async fn delete_shard(
        &self,
        name: &str,
        versions: &Result<BTreeMap<String, Versions>, Failure>,
        reason: RemovalReason,
    ) -> Result<(), Failure> {
        let deleted = match versions.as_ref().map(|all| all.get(name)) {
            Ok(Some(versions)) => self.bucket.delete_versions(name, versions).await,
            Ok(None) => Ok(()),
            Err(failure) => Err(failure.clone()),
        };
        match deleted {
            // A lock must not stop a move or a repair. The destruction finds the hidden version.
            Err(Failure::Kept(_) | Failure::Locked(_)) if reason != RemovalReason::Disposition => {
                self.bucket.delete(name, None).await
            }
            outcome => outcome,
        }
    }

    /// Deletes what listings of shards omit: objects with a corrupt head, and hidden versions.
    async fn delete_remains(&self, prefix: &str, remains: ShardKey) -> Result<(), ShardError> {
        let corrupt = self.record("list", self.bucket.list_whole(prefix).await)?;
        // The storage node has checked the retention only of the shards that the caller has named.
        let mut intact = self.list_heads(prefix, None, 1).await?.items;
        if intact.first().is_some_and(|shard| shard.key == remains) {
            intact = self.list_heads(prefix, Some(&remains), 1).await?.items;
        }
        if let Some(shard) = intact.first() {
            let reason = format!("the evidence still has a shard ({})", shard.key);
            return Err(self.failed("delete", Failure::Kept(reason)));
        }
        let corrupt = corrupt.iter().filter_map(|(name, _)| self.names.parse(name)).collect();
        self.delete_keys(prefix, &corrupt, RemovalReason::Disposition).await?;
        let erased = self.bucket.erase_under(prefix, |name| self.names.parse(name).is_some());
        self.record("delete", erased.await.inspect_err(|it| self.destruction_failed(prefix, it)))
    }

    /// Sizes of the objects that exist. All `keys` belong to one evidence item.
    async fn sizes(&self, keys: &BTreeSet<ShardKey>) -> Result<BTreeMap<ShardKey, u64>, Failure> {
        let mut sizes = BTreeMap::new();
        let (Some(first), Some(last)) = (keys.first(), keys.last()) else { return Ok(sizes) };
        let prefix = self.names.evidence(first.placement_group, first.evidence_id);
        let mut after = self.names.shard(first);
        // A listing excludes the name that it starts after, so start just before the first key.
        after.pop();
        loop {
            let page = self.bucket.list(&prefix, Some(&after), 1000).await?;
            for (name, len) in &page.objects {
                if let Some(key) = self.names.parse(name).filter(|key| keys.contains(key)) {
                    sizes.insert(key, *len);
                }
            }
            match page.objects.last() {
                Some((name, _)) if page.has_more && *name < self.names.shard(last) => {
                    after.clone_from(name);
                }
                _ => return Ok(sizes),
            }
        }
    }
}
