//! Writes the shards that a disk should have.

use std::ops::Range;

use custos_codec::EvidenceManifest;
use custos_core::{
    ChunkIndex, EvidenceId, PlacementGroupId, PlacementGroupRecord, ShardKey, ShardSlot,
    ShardWrite, WritePurpose, limits::EVIDENCE_CHUNKS_MAX,
};
use custos_ledger::{
    Command, GetShardPolicy, GroupItem, GroupPage, ListDamage, ListGroupItems,
    holdings::copied_statement,
    repair::ReportCopied,
    repair::{RepairCommand, ReportSlot, SlotCondition},
};
use custos_ports::{LedgerError, LedgerExt, ShardError};
use futures::{StreamExt, TryStreamExt, stream};
use tracing::{error, info};

use super::{Cursor, DiskWorker, MEMORY_MIB_MAX, Progress, Task};
use crate::{RepairError, sources::Wanted};

/// Most items, and most chunks of sealed evidence, of one step.
const STEP_ITEMS_MAX: usize = 64;
const STEP_CHUNKS_MAX: u32 = 64;
/// Items, and chunks of each, that are restored concurrently while shards are missing.
const CONCURRENCY_MAX: usize = 3;

/// The slot of this disk in a placement group.
#[derive(Clone, Copy)]
struct OwnSlot<'a> {
    worker: &'a DiskWorker,
    group: &'a PlacementGroupRecord,
    slot: ShardSlot,
    /// Existing shards count only if they match the manifest. Otherwise the scrub reads them.
    verifies: bool,
}

#[derive(Default)]
struct Restored {
    bytes: u64,
    has_written: bool,
    is_unreadable: bool,
}

impl Restored {
    fn add(&mut self, shard: Result<Self, RepairError>) -> Result<(), RepairError> {
        match shard {
            Ok(shard) => {
                self.bytes += shard.bytes;
                self.has_written |= shard.has_written;
            }
            Err(error @ RepairError::Unreadable { .. }) => {
                error!(%error, "cannot restore a shard");
                self.is_unreadable = true;
            }
            Err(error) => return Err(error),
        }
        Ok(())
    }
}

impl DiskWorker {
    /// Restores the shards of the next items of a placement group, and reports the result.
    pub(super) async fn restore_slot(
        &self,
        task: Task,
        placement_group: PlacementGroupId,
        mut cursor: Cursor,
    ) -> Result<Progress, RepairError> {
        let incomplete_only = matches!(task, Task::Complete(_) | Task::Uploads(_));
        let query = ListGroupItems {
            placement_group,
            after: cursor.item,
            limit: STEP_ITEMS_MAX,
            incomplete_only,
        };
        let GroupPage { group, items } = self.deps().ledger.read(query).await?;
        let is_due = |slot: &ShardSlot| match task {
            Task::Receive(id) => group.find_move(id).is_some_and(|it| !it.copied),
            _ => group.move_of(*slot).is_none(),
        };
        let Some(slot) = group.slot_on(self.disk).filter(is_due) else { return Ok(Progress::Done) };
        let verifies = matches!(task, Task::Receive(_) | Task::Complete(_));
        let own = OwnSlot { worker: self, group: &group, slot, verifies };
        let is_wanted = |item: &GroupItem| match task {
            Task::Complete(_) => item.policy.incomplete.contains(slot),
            Task::Uploads(_) => item.policy.manifest.is_none(),
            _ => true,
        };
        let earlier = cursor.partial.filter(|_| cursor.is_partial_unreadable).map(|(id, _)| id);
        let parts = next_parts(&items, is_wanted, &mut cursor);
        let restore = |(item, chunks): (GroupItem, _)| async move {
            own.restore_item(item, chunks).await.map(|it| (item.evidence_id, it))
        };
        let results: Vec<_> =
            stream::iter(parts).map(restore).buffered(self.concurrency()).try_collect().await?;
        let (mut complete, mut unreadable) = (Vec::new(), Vec::new());
        for (id, restored) in results {
            cursor.bytes += restored.bytes;
            cursor.is_partial_unreadable = restored.is_unreadable || earlier == Some(id);
            if cursor.is_partial_unreadable {
                unreadable.push(id);
            } else if cursor.partial.is_none_or(|(partial, _)| partial != id) {
                complete.push(id);
            }
        }
        if let Task::Complete(_) = task {
            cursor.has_skipped |= !unreadable.is_empty();
            self.report_slot(&group, slot, complete, SlotCondition::Complete).await?;
        }
        self.report_slot(&group, slot, unreadable, SlotCondition::Unreadable).await?;
        let has_more = cursor.partial.is_some() || items.len() == STEP_ITEMS_MAX;
        if let (Task::Receive(id), false) = (task, has_more) {
            let report =
                ReportCopied { id, signature: self.store.sign(copied_statement(id)).await };
            self.deps().submit_repair(RepairCommand::ReportCopied(report)).await?;
            info!(disk = self.store.name(), %placement_group, %slot, bytes = cursor.bytes, "slot copied");
        }
        Ok(cursor.progress(has_more))
    }

    /// Restores the next shards that the ledger records as damaged on this disk.
    pub(super) async fn restore_damaged(
        &self,
        mut cursor: Cursor,
    ) -> Result<Progress, RepairError> {
        let after = Some((self.disk, cursor.key.unwrap_or(ShardKey::first())));
        let query = ListDamage { after, limit: STEP_ITEMS_MAX };
        let mut records = self.deps().ledger.read(query).await?.items;
        records.retain(|it| it.disk_id == self.disk);
        for record in &records {
            let key = record.damage.key;
            if self.restore_key(key).await? {
                self.deps().submit(Command::ReportRepair { disk_id: self.disk, key }).await?;
                info!(disk = self.store.name(), %key, "shard repaired");
            } else {
                cursor.has_skipped = true;
            }
            cursor.key = Some(key);
        }
        Ok(cursor.progress(records.len() == STEP_ITEMS_MAX))
    }

    /// Returns whether the shard is intact now, or gone because this disk does not need it.
    async fn restore_key(&self, key: ShardKey) -> Result<bool, RepairError> {
        let ShardKey { placement_group, evidence_id, chunk, slot, salt } = key;
        let policy = self.deps().ledger.read(GetShardPolicy(evidence_id)).await?;
        let (item, map) = (GroupItem { evidence_id, policy }, self.deps().cluster.refresh().await?);
        let group = map.placement_group(placement_group);
        if let Some(group) = group.filter(|it| it.slot_on(self.disk) == Some(slot))
            && policy.placement_group == Some(placement_group)
        {
            let own = OwnSlot { worker: self, group, slot, verifies: true };
            let restore = async {
                let entries = match policy.manifest {
                    Some(_) => self
                        .sources
                        .manifest(group, &item, self.disk)
                        .await?
                        .entry(chunk)
                        .into_iter()
                        .collect(),
                    None => self.sources.agreed_attempts(group, evidence_id, chunk).await?,
                };
                let Some(entry) = entries.into_iter().find(|it| it.salt == salt) else {
                    return Ok(false);
                };
                own.restore_shard(&item, Wanted { key, entry }).await?;
                own.clean_if_deleted(evidence_id).await.map(|()| true)
            };
            match restore.await {
                Ok(false) => {}
                Err(RepairError::Unreadable { .. }) => {
                    self.report_slot(group, slot, vec![evidence_id], SlotCondition::Unreadable)
                        .await?;
                    return Ok(false);
                }
                other => return other,
            }
        }
        let is_resolved =
            matches!(self.store.verify(&key).await, Ok(()) | Err(ShardError::NotFound { .. }));
        if !is_resolved && group.is_some() {
            self.schedule.lock().request(Task::Clean { group: placement_group, own_slot: true });
        }
        Ok(is_resolved)
    }

    pub(super) async fn report_slot(
        &self,
        group: &PlacementGroupRecord,
        slot: ShardSlot,
        evidence: Vec<EvidenceId>,
        condition: SlotCondition,
    ) -> Result<(), LedgerError> {
        if evidence.is_empty() {
            return Ok(());
        }
        let (disk, placement_group) = (self.disk, group.placement_group_id);
        let report = ReportSlot { disk, placement_group, slot, evidence, condition };
        self.deps().submit_repair(RepairCommand::ReportSlot(report)).await
    }

    /// Without bursts while no shard is missing, because they delay clients.
    fn concurrency(&self) -> usize {
        if self.meter.lock().margin == usize::MAX { 1 } else { CONCURRENCY_MAX }
    }
}

/// Selects the chunks of one step, and advances the cursor past them.
fn next_parts(
    items: &[GroupItem],
    is_wanted: impl Fn(&GroupItem) -> bool,
    cursor: &mut Cursor,
) -> Vec<(GroupItem, Range<u32>)> {
    let (partial, mut left, mut parts) = (cursor.partial.take(), STEP_CHUNKS_MAX, Vec::new());
    for item in items {
        if item.policy.placement_group.is_some() && is_wanted(item) {
            let chunks = item.policy.manifest.map_or(0, |root| root.chunks);
            let start = partial.filter(|(id, _)| *id == item.evidence_id).map_or(0, |(_, at)| at);
            let end = chunks.min(start + left);
            left -= end.saturating_sub(start);
            parts.push((*item, start..end));
            if end < chunks {
                cursor.partial = Some((item.evidence_id, end));
                break;
            }
        }
        cursor.item = Some(item.evidence_id);
    }
    parts
}

impl OwnSlot<'_> {
    /// Restores some chunks of sealed evidence, or all chunks of an open upload.
    async fn restore_item(
        self,
        item: GroupItem,
        chunks: Range<u32>,
    ) -> Result<Restored, RepairError> {
        let mut restored = Restored::default();
        if item.policy.manifest.is_none() {
            self.restore_upload(&item, &mut restored).await?;
        } else {
            match self.worker.sources.manifest(self.group, &item, self.worker.disk).await {
                Ok(manifest) => {
                    self.restore_sealed(&item, &manifest, chunks, &mut restored).await?
                }
                Err(error) => restored.add(Err(error))?,
            }
        }
        if restored.has_written {
            self.clean_if_deleted(item.evidence_id).await?;
        }
        Ok(restored)
    }

    async fn restore_sealed(
        self,
        item: &GroupItem,
        manifest: &EvidenceManifest,
        chunks: Range<u32>,
        restored: &mut Restored,
    ) -> Result<(), RepairError> {
        let first = (chunks.start == 0).then_some(ChunkIndex::MANIFEST);
        let wanted =
            |chunk| Some(Wanted::new(self.group, item, chunk, self.slot, manifest.entry(chunk)?));
        let wanted: Vec<_> =
            first.into_iter().chain(chunks.map(ChunkIndex)).filter_map(wanted).collect();
        let shards = stream::iter(wanted).map(|wanted| self.restore_shard(item, wanted));
        let mut shards = shards.buffer_unordered(self.worker.concurrency());
        while let Some(shard) = shards.next().await {
            restored.add(shard)?;
        }
        Ok(())
    }

    /// Chunks are acknowledged in order, so the first one without an attempt is the end.
    async fn restore_upload(
        self,
        item: &GroupItem,
        restored: &mut Restored,
    ) -> Result<(), RepairError> {
        for chunk in (0..EVIDENCE_CHUNKS_MAX).map(ChunkIndex) {
            let attempts =
                self.worker.sources.agreed_attempts(self.group, item.evidence_id, chunk).await?;
            if attempts.is_empty() {
                break;
            }
            for entry in attempts {
                let wanted = Wanted::new(self.group, item, chunk, self.slot, entry);
                restored.add(self.restore_shard(item, wanted).await)?;
            }
        }
        // The attempt can have been superseded meanwhile.
        restored.is_unreadable = false;
        Ok(())
    }

    async fn restore_shard(
        self,
        item: &GroupItem,
        wanted: Wanted,
    ) -> Result<Restored, RepairError> {
        let (worker, key) = (self.worker, wanted.key);
        if !self.verifies && worker.store.has(&key).await.unwrap_or(false) {
            return Ok(Restored::default());
        }
        worker.throttle(0).await;
        // The shards that are read, the chunk, and the new shard.
        let mib = u32::try_from((3 * item.policy.chunk_bytes) >> 20).unwrap_or(u32::MAX);
        let _memory = worker.shared.memory.acquire_many(mib.min(MEMORY_MIB_MAX)).await;
        if let Ok(shard) = wanted.read(&*worker.store).await {
            let bytes = shard.payload.len() as u64;
            worker.meter.lock().pace.charge(bytes);
            return Ok(Restored { bytes, ..Restored::default() });
        }
        let (shard, reads) = worker.sources.fetch(self.group, wanted, worker.disk).await?;
        let bytes = shard.payload.len() as u64;
        worker.meter.lock().pace.charge((reads as u64 + 1) * bytes);
        let (retain_until, purpose) = (item.policy.retain_until, WritePurpose::Backfill);
        let (header, payload) = (shard.header, shard.payload);
        worker.store.write(ShardWrite { key, retain_until, purpose, header, payload }).await?;
        worker.count_written(bytes);
        Ok(Restored { bytes, has_written: true, is_unreadable: false })
    }

    /// An abort or a destruction can have passed this disk before the shards were written.
    async fn clean_if_deleted(self, id: EvidenceId) -> Result<(), RepairError> {
        if self.worker.deps().ledger.read(GetShardPolicy(id)).await?.placement_group.is_none() {
            let group = self.group.placement_group_id;
            self.worker.schedule.lock().request(Task::Clean { group, own_slot: true });
        }
        Ok(())
    }
}
