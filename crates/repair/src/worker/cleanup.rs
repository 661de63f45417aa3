//! Deletes shards that belong elsewhere: old copies of moved slots, and those of fallback writes.
//!
//! The disk decides this alone (invariant I8). A majority of the ledger must assign the slot to
//! another disk, and that disk must prove that it has the same shard.

use custos_codec::ManifestEntry;
use custos_core::{PlacementGroupId, PlacementGroupRecord, ShardEntry, ShardKey};
use custos_ledger::{
    GetRepairCounts, GetShardPolicy, GroupItem, ListGroupItems, repair::SlotCondition,
};
use custos_ports::{LedgerExt, possession_proof};

use super::{Cursor, DiskWorker, Progress, Task};
use crate::{RepairError, deps::is_lost, sources::Wanted};

/// Most shards of one step.
const STEP_SHARDS_MAX: usize = 64;

impl DiskWorker {
    pub(super) async fn search(&self) -> Result<Progress, RepairError> {
        let map = self.deps().cluster.map();
        for group in self.stored_groups().await? {
            if map.placement_group(group).is_some_and(|it| it.slot_on(self.disk).is_none()) {
                self.schedule.lock().request(Task::Clean { group, own_slot: false });
            }
        }
        Ok(Progress::Done)
    }

    pub(super) async fn audit(&self) -> Result<Progress, RepairError> {
        let usage = self.deps().ledger.read(GetRepairCounts { with_usage: true }).await?.usage;
        let stored = self.stored_groups().await?;
        let (map, mut schedule) = (self.deps().cluster.map(), self.schedule.lock());
        let is_own = |id: &PlacementGroupId| {
            map.placement_group(*id).is_some_and(|it| it.slots.contains(&self.disk))
        };
        for group in usage.iter().map(|it| it.placement_group).filter(is_own) {
            schedule.request(Task::Check(group));
        }
        for group in stored.into_iter().filter(is_own) {
            schedule.request(Task::Clean { group, own_slot: true });
        }
        Ok(Progress::Done)
    }

    /// Returns the placement groups of which the disk has shards. Lists one shard of each.
    async fn stored_groups(&self) -> Result<Vec<PlacementGroupId>, RepairError> {
        let mut groups = Vec::new();
        loop {
            let after = groups.last().copied().map(ShardKey::last_of);
            match self.store.list_all(None, after, 1).await?.items.first() {
                Some(first) => groups.push(first.key.placement_group),
                None => return Ok(groups),
            }
        }
    }

    /// Examines the next shards of a placement group.
    pub(super) async fn clean(
        &self,
        placement_group: PlacementGroupId,
        own_slot: bool,
        mut cursor: Cursor,
    ) -> Result<Progress, RepairError> {
        let mut page =
            self.store.list_all(Some(placement_group), cursor.key, STEP_SHARDS_MAX).await?;
        cursor.key = page.items.last().map(|it| it.key);
        let map = self.deps().cluster.map();
        let held = map.placement_group(placement_group).and_then(|it| it.slot_on(self.disk));
        page.items.retain(|it| own_slot || Some(it.key.slot) != held);
        if !page.items.is_empty() {
            let query =
                ListGroupItems { placement_group, after: None, limit: 0, incomplete_only: false };
            let group = self.deps().ledger.read_majority(query).await?.group;
            let items: Vec<_> = page
                .items
                .chunk_by(|one, next| one.key.evidence_id == next.key.evidence_id)
                .collect();
            for shards in items {
                cursor.has_skipped |= match self.clean_item(&group, shards).await {
                    Ok(is_clean) => !is_clean,
                    Err(RepairError::Unreadable { .. }) => true,
                    Err(error) => return Err(error),
                };
            }
        }
        Ok(cursor.progress(page.more))
    }

    /// Deletes what it can of these shards of one item. Returns false if some must wait.
    async fn clean_item(
        &self,
        group: &PlacementGroupRecord,
        shards: &[ShardEntry],
    ) -> Result<bool, RepairError> {
        let evidence_id = shards[0].key.evidence_id;
        let policy = self.deps().ledger.read(GetShardPolicy(evidence_id)).await?;
        if policy.is_restore_unconfirmed {
            return Ok(false);
        }
        let manifest = match policy.manifest {
            Some(_) => Some(
                self.sources.manifest(group, &GroupItem { evidence_id, policy }, self.disk).await?,
            ),
            None => None,
        };
        let (mut unused, mut moved, mut waiting) = (Vec::new(), Vec::new(), Vec::new());
        for shard in shards {
            let key = shard.key;
            let entry = manifest
                .as_ref()
                .and_then(|it| it.entry(key.chunk))
                .filter(|it| it.salt == key.salt);
            if policy.deletion.is_some() && entry.is_none() {
                unused.push(key);
            } else if policy.placement_group.is_none() || group.slot_on(self.disk) == Some(key.slot)
            {
                // A restored ledger does not know later evidence. Its shards stay.
            } else if waiting.contains(&key.slot)
                || policy.incomplete.contains(key.slot)
                || group
                    .disk(key.slot)
                    .is_none_or(|it| self.deps().cluster.map().repair.is_absent(it))
            {
                waiting.push(key.slot);
            } else if self.is_on_assigned_disk(group, shard, entry).await? {
                moved.push(key);
            } else {
                waiting.push(key.slot);
                let evidence = entry.map(|_| evidence_id).into_iter().collect();
                self.report_slot(group, key.slot, evidence, SlotCondition::Incomplete).await?;
            }
        }
        if !moved.is_empty() {
            self.store.remove_moved(&moved).await?;
        }
        // The store checks this authorization itself.
        if let Some(authorization) = policy.deletion.filter(|_| !unused.is_empty()) {
            self.store.remove(&unused, authorization).await?;
        }
        Ok(waiting.is_empty())
    }

    /// Challenges the assigned disk of a shard. `entry` is `None` for an open upload.
    async fn is_on_assigned_disk(
        &self,
        group: &PlacementGroupRecord,
        shard: &ShardEntry,
        entry: Option<ManifestEntry>,
    ) -> Result<bool, RepairError> {
        let key = shard.key;
        let Some(assigned) = group.disk(key.slot) else { return Ok(false) };
        self.throttle(2 * shard.payload_len).await;
        let challenge = self.deps().entropy.array();
        let proof = match self.deps().cluster.store(assigned).prove(&key, challenge).await {
            Ok(proof) => proof,
            Err(error) if is_lost(&error) => return Ok(false),
            Err(error) => return Err(error.into()),
        };
        match self.store.read(&key, None).await {
            Ok(own) if possession_proof(&own, challenge) == proof => Ok(true),
            // A forged or corrupt copy is useless.
            Ok(own) => match entry.filter(|entry| !Wanted { key, entry: *entry }.matches(&own)) {
                Some(entry) => self.is_sealed(group, Wanted { key, entry }).await,
                None => Ok(false),
            },
            Err(error) if is_lost(&error) => Ok(true),
            Err(error) => Err(error.into()),
        }
    }

    /// Returns whether a majority of the ledger confirms the manifest entry of a shard.
    async fn is_sealed(
        &self,
        group: &PlacementGroupRecord,
        wanted: Wanted,
    ) -> Result<bool, RepairError> {
        let evidence_id = wanted.key.evidence_id;
        let policy = self.deps().ledger.read_majority(GetShardPolicy(evidence_id)).await?;
        let manifest =
            self.sources.manifest(group, &GroupItem { evidence_id, policy }, self.disk).await?;
        Ok(manifest.entry(wanted.key.chunk) == Some(wanted.entry))
    }
}
