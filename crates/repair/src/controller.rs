//! The repair controller: records absent disks, and begins, verifies and ends slot moves.
//!
//! All gateways run it concurrently. The state is in the ledger, which checks each step.

use std::collections::{BTreeMap, BTreeSet};

use custos_core::{
    ChunkIndex, ClusterMap, DiskId, NodeId, PlacementGroupRecord, Timestamp,
    limits::PAGE_ITEMS_MAX,
    repair::{MoveId, RepairCounts, RepairStatus},
};
use custos_ledger::{
    Command, GetEvidence, GetRepairCounts, GetShardPolicy, GroupItem, ListGroupItems,
    repair::{
        BeginMoves, CancelMoves, FinishMoves, REPAIR_ITEMS_MAX, RepairCommand, ReportAbsence,
    },
};
use custos_ports::{LedgerError, LedgerExt};
use futures::{StreamExt, stream};
use tokio::time::{Duration, timeout};
use tracing::{debug, error, info, warn};

use crate::{
    Observations, RepairDeps, RepairError, Situation,
    deps::is_lost,
    sources::{Sources, Wanted},
};

/// If another gateway reaches a disk that this one has reported absent, the next report waits.
const REPORT_AGAIN_SECONDS: u64 = 60;
/// A node that has falsely reported a copy or taken too long is avoided for this long.
const DISTRUST_SECONDS: u64 = 3600;
/// One of this many chunks of a copied slot is read, up to a limit.
const CHUNKS_PER_SAMPLE: u64 = 16;
const SAMPLES_MAX: u64 = 32;
const CONCURRENT_CHECKS_MAX: usize = 2;
/// Time for the checks of one step, so that a slow disk does not delay other repairs for long.
const CHECKS_TIME_MAX: Duration = Duration::from_secs(30);

/// The repair controller of one gateway.
pub struct Controller {
    deps: RepairDeps,
    sources: Sources,
    /// Disks that were absent in the last step, with the time from which they may be reported.
    absent: BTreeMap<DiskId, Timestamp>,
    /// Nodes that the planner avoids, each until the given time.
    distrusted: BTreeMap<NodeId, Timestamp>,
}

impl Controller {
    /// Creates a controller that has observed nothing yet.
    #[must_use]
    pub fn new(deps: RepairDeps) -> Self {
        let sources = Sources::new(deps.cluster.clone());
        Self { deps, sources, absent: BTreeMap::new(), distrusted: BTreeMap::new() }
    }

    /// Does what is due, given what the nodes of `map` have just reported.
    ///
    /// # Errors
    /// If the ledger does not respond.
    pub async fn step(
        &mut self,
        map: &ClusterMap,
        seen: &Observations,
        now: Timestamp,
    ) -> Result<RepairStatus, LedgerError> {
        self.distrusted.retain(|_, until| *until > now);
        self.report_absences(map, seen, now).await?;
        let counts = self.deps.ledger.read(GetRepairCounts { with_usage: true }).await?;
        self.finish_copied(&counts, seen, now).await?;
        let map = self.deps.cluster.map();
        let situation = Situation::new(&map, &counts, seen, now);
        for (reason, moves) in situation.obsolete_moves() {
            self.cancel(moves, reason).await?;
        }
        self.distrust(situation.overdue_repairs(), "the receiving disk takes too long", now)
            .await?;
        let map = self.deps.cluster.map();
        let status = seen.status(&map, &counts, now);
        if status.fully_redundant && counts.incomplete.is_empty() {
            self.remove_replaced(&map, seen).await?;
        }
        if status.remaining_moves > 0 && !status.settings.paused {
            // Evidence that was sealed during the finished moves is incomplete.
            let counts = self.deps.ledger.read(GetRepairCounts { with_usage: true }).await?;
            let situation = Situation::new(&map, &counts, seen, now);
            let distrusted: BTreeSet<_> = self.distrusted.keys().copied().collect();
            let moves = situation.next_moves(&situation.plan(&distrusted));
            if let Some(first) = moves.first() {
                info!(slots = moves.len(), reason = %first.reason, "beginning moves");
                self.submit(RepairCommand::BeginMoves(BeginMoves { moves })).await?;
            }
        }
        Ok(status)
    }

    async fn submit(&self, command: RepairCommand) -> Result<(), LedgerError> {
        match self.deps.submit_repair(command).await {
            // Another gateway has changed the cluster map. The next step plans again.
            Err(LedgerError::Rejected(rejection)) => debug!(%rejection, "plan is out of date"),
            other => other?,
        }
        self.deps.cluster.refresh().await.map(drop)
    }

    async fn cancel(&self, mut moves: Vec<MoveId>, reason: &str) -> Result<(), LedgerError> {
        moves.truncate(REPAIR_ITEMS_MAX);
        info!(slots = moves.len(), reason, "cancelling moves");
        self.submit(RepairCommand::CancelMoves(CancelMoves { moves, reason: reason.into() })).await
    }

    /// Reports disks that were absent in two steps in a row, and those that have returned.
    async fn report_absences(
        &mut self,
        map: &ClusterMap,
        seen: &Observations,
        now: Timestamp,
    ) -> Result<(), LedgerError> {
        let absences = seen.absences(map, now);
        let changed = absences.iter().filter(|it| match map.repair.absence(it.disk) {
            Some(known) => known != *it,
            None => self.absent.get(&it.disk).is_some_and(|from| *from <= now),
        });
        let absent: Vec<_> = changed.take(REPAIR_ITEMS_MAX).copied().collect();
        let recorded = map.repair.absent.iter().map(|it| it.disk);
        let returned: Vec<_> = recorded
            .filter(|disk| seen.serving.contains_key(disk))
            .take(REPAIR_ITEMS_MAX)
            .collect();
        self.absent = absences
            .iter()
            .map(|it| (it.disk, *self.absent.get(&it.disk).unwrap_or(&now)))
            .collect();
        if absent.is_empty() && returned.is_empty() {
            return Ok(());
        }
        returned.iter().for_each(|disk| info!(disk = map.disk_name(*disk), "disk has returned"));
        self.submit(RepairCommand::ReportAbsence(ReportAbsence {
            absent: absent.clone(),
            returned,
        }))
        .await?;
        for it in absent {
            warn!(disk = map.disk_name(it.disk), failed = it.failed, "disk is absent");
            self.absent.insert(it.disk, now.plus_seconds(REPORT_AGAIN_SECONDS));
        }
        Ok(())
    }

    /// Finishes the copied moves whose samples verify, and cancels the others.
    async fn finish_copied(
        &mut self,
        counts: &RepairCounts,
        seen: &Observations,
        now: Timestamp,
    ) -> Result<(), LedgerError> {
        let map = self.deps.cluster.map();
        let copied = map.moves().filter(|(_, it)| it.copied && seen.serving.contains_key(&it.to));
        let mut copied: Vec<_> =
            copied.map(|(group, it)| it.id(group.placement_group_id)).collect();
        // In another order on each gateway, so that few moves are checked twice.
        copied.sort_by_cached_key(|_| self.deps.random());
        copied.truncate(REPAIR_ITEMS_MAX);
        let (mut moves, mut false_reports) = (Vec::new(), Vec::new());
        let this = &*self;
        let check = |id: MoveId| async move {
            (id, this.has_samples(id, counts.usage_of(id.placement_group).chunks).await)
        };
        let checks = stream::iter(copied).map(check).buffer_unordered(CONCURRENT_CHECKS_MAX);
        let checks = checks.for_each(|(id, checked)| {
            match checked {
                Ok(true) => moves.push(id),
                Ok(false) => false_reports.push(id),
                Err(error) => warn!(%error, "cannot check a copied slot"),
            }
            async {}
        });
        // The next step checks the rest.
        let _ = timeout(CHECKS_TIME_MAX, checks).await;
        if !moves.is_empty() {
            self.submit(RepairCommand::FinishMoves(FinishMoves { moves })).await?;
        }
        let reason = "the receiving disk lacks shards that it reported as copied";
        self.distrust(false_reports, reason, now).await
    }

    /// Cancels moves, and avoids the nodes of their receivers.
    async fn distrust(
        &mut self,
        moves: Vec<MoveId>,
        reason: &str,
        now: Timestamp,
    ) -> Result<(), LedgerError> {
        let map = self.deps.cluster.map();
        for disk in moves.iter().filter_map(|id| map.disk(id.to)) {
            error!(disk = map.disk_name(disk.disk_id), reason, "avoiding a node");
            self.distrusted.insert(disk.node_id, now.plus_seconds(DISTRUST_SECONDS));
        }
        if moves.is_empty() { Ok(()) } else { self.cancel(moves, reason).await }
    }

    /// Reads random shards from the receiver, and checks them against their manifests.
    async fn has_samples(&self, id: MoveId, chunks: u64) -> Result<bool, RepairError> {
        let placement_group = id.placement_group;
        let count = chunks.div_ceil(CHUNKS_PER_SAMPLE).clamp(1, SAMPLES_MAX);
        let mut samples: Vec<Option<(GroupItem, ChunkIndex)>> = (0..count).map(|_| None).collect();
        let mut query = ListGroupItems {
            placement_group,
            after: None,
            limit: PAGE_ITEMS_MAX,
            incomplete_only: false,
        };
        let mut listed = 0;
        let group = loop {
            let page = self.deps.ledger.read(query).await?;
            for item in &page.items {
                let Some(root) = item.policy.manifest.filter(|it| it.chunks > 0) else { continue };
                listed += u64::from(root.chunks);
                // Reservoir sampling: each chunk is equally likely.
                for sample in &mut samples {
                    let chunk = u32::try_from(self.deps.random() % listed).ok();
                    *sample = chunk
                        .filter(|it| *it < root.chunks)
                        .map(|it| (*item, ChunkIndex(it)))
                        .or(*sample);
                }
            }
            query.after = page.items.last().map(|item| item.evidence_id);
            if page.items.len() < query.limit {
                break page.group;
            }
        };
        for (item, chunk) in samples.into_iter().flatten() {
            match self.is_omitted(&group, id, &item, chunk).await {
                Ok(false) | Err(RepairError::Unreadable { .. }) => {}
                other => return other.map(|_| false),
            }
        }
        Ok(true)
    }

    /// Returns whether the receiver lacks a shard that it should have copied.
    async fn is_omitted(
        &self,
        group: &PlacementGroupRecord,
        id: MoveId,
        item: &GroupItem,
        chunk: ChunkIndex,
    ) -> Result<bool, RepairError> {
        // The ledger ignores a move that another gateway has ended.
        let Some(moving) = group.find_move(id) else { return Ok(false) };
        let manifest = self.sources.manifest(group, item, id.to).await?;
        let Some(entry) = manifest.entry(chunk) else { return Ok(false) };
        let wanted = Wanted::new(group, item, chunk, id.slot, entry);
        match wanted.read(&*self.deps.cluster.store(id.to)).await {
            Err(error) if is_lost(&error) => {}
            other => return Ok(other.map(|_| false)?),
        }
        // The evidence can have been destroyed since the listing.
        let policy = self.deps.ledger.read(GetShardPolicy(item.evidence_id)).await?;
        if !item.policy.incomplete.contains(id.slot) || policy.manifest.is_none() {
            return Ok(policy.manifest.is_some());
        }
        // The receiver can mark evidence as incomplete itself, so the cause is checked.
        let record = self.deps.ledger.read(GetEvidence(item.evidence_id)).await?;
        if record.is_none_or(|it| it.sealed_at >= moving.started_at) {
            return Ok(false);
        }
        self.sources.fetch(group, wanted, id.to).await.map(|_| true)
    }

    /// Decommissions replaced disks, after all evidence is complete without them.
    async fn remove_replaced(
        &self,
        map: &ClusterMap,
        seen: &Observations,
    ) -> Result<(), LedgerError> {
        for &disk_id in seen.replaced.iter().filter(|disk| map.repair.is_absent(**disk)) {
            if map.moves().all(|(_, it)| it.to != disk_id) {
                let reason = "its node has replaced it".to_owned();
                self.deps.submit(Command::RemoveDisk { disk_id, reason }).await?;
            }
        }
        Ok(())
    }
}
