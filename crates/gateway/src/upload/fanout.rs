use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use custos_core::{
    ChunkIndex, DiskId, ErasureProfile, ErrorKind, EvidenceId, FailureDomainId, ManifestRoot,
    PlacementGroupId, Salt, ShardSlot, Timestamp,
    placement::{self, PlacementGroupUnavailable},
};
use custos_ledger::holdings::Holding;
use custos_ports::{ShardError, ShardKey, ShardWrite, WritePurpose};
use tokio::{
    task::{JoinError, JoinSet},
    time::{Instant, timeout_at},
};
use tracing::{Instrument, debug, warn};

use super::reachability::Reachability;
use crate::{
    Gateway, GatewayError,
    assigned_disks::AssignedDisks,
    error::join_failures,
    playback::EncodedShard,
    stores::{Cause, Operation, StoreAccess},
};

/// Fallback disks that are tried for one shard.
const FALLBACKS_PER_SLOT_MAX: usize = 4;
/// A store that is being probed has this part of the usual time.
const PROBE_TIME_PART: u32 = 4;

/// The chunk to write.
#[derive(Debug, Clone, Copy)]
pub(super) struct ChunkTarget {
    pub(super) placement_group: PlacementGroupId,
    pub(super) evidence_id: EvidenceId,
    pub(super) chunk: ChunkIndex,
    pub(super) salt: Salt,
    pub(super) profile: ErasureProfile,
    pub(super) retain_until: Timestamp,
    /// Is known if nothing is written after this chunk.
    pub(super) manifest: Option<ManifestRoot>,
}

/// A chunk that can be acknowledged.
#[derive(Debug)]
pub(super) struct WrittenChunk {
    /// Shards that are not durable on their assigned disks.
    pub(super) missing: u32,
    /// Disk of each durable shard.
    pub(super) durable: BTreeMap<ShardSlot, DiskId>,
    /// Of the disks that have signed for [`ChunkTarget::manifest`] at once.
    pub(super) holdings: Vec<Holding>,
}

/// Writes the shards of a chunk, in addition to those that are `durable` already. Returns when the
/// chunk can be acknowledged (invariant I1): all n shards are fsynced, or, if some fail or are late
/// and no fallback disk is left, as many as `placement::may_acknowledge` requires. Late writes
/// continue in the background.
///
/// If an assigned disk fails or is suspect, its shard goes to a fallback disk immediately. A
/// suspect disk is written to only as a probe, or if the chunk needs it; an `excluded` one never.
pub(super) async fn write_chunk(
    gateway: &Gateway,
    target: ChunkTarget,
    shards: Vec<EncodedShard>,
    durable: BTreeMap<ShardSlot, DiskId>,
    excluded: BTreeSet<DiskId>,
) -> Result<WrittenChunk, GatewayError> {
    let assigned = gateway.assigned_disks(target.placement_group, target.profile).await?;
    let mut fan_out = FanOut {
        gateway,
        target,
        reachability: Reachability::new(assigned.clone()),
        assigned,
        shards,
        attempts: JoinSet::new(),
        awaited: BTreeMap::new(),
        tried: excluded,
        fallbacks: BTreeMap::new(),
        durable,
        holdings: Vec::new(),
        failures: Vec::new(),
    };
    fan_out.start();
    let written = fan_out.run().await;
    // Dropping the set would abort late writes.
    fan_out.attempts.detach_all();
    for failure in &fan_out.failures {
        let ChunkTarget { evidence_id, chunk, .. } = target;
        warn!(evidence = %evidence_id, %chunk, %failure, "shard not written");
    }
    written
}

/// One write of one shard.
struct Attempt {
    slot: ShardSlot,
    disk: DiskId,
    outcome: Result<Option<Holding>, ShardError>,
}

/// An attempt that the acknowledgement waits for.
struct Awaited {
    store: StoreAccess,
    started: Instant,
    until: Instant,
}

struct FanOut<'a> {
    gateway: &'a Gateway,
    target: ChunkTarget,
    assigned: AssignedDisks,
    reachability: Reachability,
    shards: Vec<EncodedShard>,
    attempts: JoinSet<Attempt>,
    awaited: BTreeMap<ShardSlot, Awaited>,
    /// Disks that are excluded or were written to, with any outcome.
    tried: BTreeSet<DiskId>,
    /// Number of fallback disks that were tried for each slot.
    fallbacks: BTreeMap<ShardSlot, usize>,
    /// Disk of each durable shard; the assigned disk if it is one of several.
    durable: BTreeMap<ShardSlot, DiskId>,
    holdings: Vec<Holding>,
    failures: Vec<ShardError>,
}

impl FanOut<'_> {
    /// Starts the first attempt of each slot.
    fn start(&mut self) {
        for disk in self.durable.values() {
            self.tried.insert(*disk);
            self.reachability.note_response(*disk);
        }
        let in_time = self.gateway.inner.options.write_in_time;
        let mut avoided = Vec::new();
        for slot in self.open_slots() {
            let store = self.gateway.store(self.assigned.disk(slot));
            let is_excluded = self.tried.contains(&store.disk());
            if !is_excluded && store.is_healthy(Operation::Write) {
                self.start_write(slot, &store, in_time);
                continue;
            }
            if !is_excluded && store.take_probe() {
                self.start_write(slot, &store, in_time / PROBE_TIME_PART);
            }
            avoided.push(slot);
        }
        // After all assigned disks, so that no fallback takes the disk of another slot.
        for slot in avoided {
            self.start_fallback(slot);
        }
    }

    async fn run(&mut self) -> Result<WrittenChunk, GatewayError> {
        loop {
            let is_complete = self.durable.len() == self.target.profile.total();
            if (is_complete || self.awaited.is_empty()) && self.can_acknowledge() {
                break;
            }
            if self.awaited.is_empty() {
                if self.start_last_resorts() {
                    continue;
                }
                match self.attempts.join_next().await {
                    Some(done) => self.finish_attempt(done)?,
                    None => return Err(self.rejection()),
                }
                continue;
            }
            let until = self.awaited.values().map(|awaited| awaited.until).min();
            let until = until.expect("some attempt is awaited");
            match timeout_at(until, self.attempts.join_next()).await {
                Ok(Some(done)) => self.finish_attempt(done)?,
                Ok(None) => self.awaited.clear(),
                Err(_) => self.replace_late_attempts(),
            }
        }
        let is_misplaced =
            |(slot, disk): &(&ShardSlot, &DiskId)| self.assigned.disk(**slot) != **disk;
        let misplaced = self.durable.iter().filter(is_misplaced).count();
        self.gateway.metrics().fallback_shards.inc_by(misplaced as u64);
        let missing = self.target.profile.total() - self.durable.len() + misplaced;
        let missing = u32::try_from(missing).expect("at most 14 shards");
        Ok(WrittenChunk {
            missing,
            durable: self.durable.clone(),
            holdings: std::mem::take(&mut self.holdings),
        })
    }

    fn finish_attempt(&mut self, done: Result<Attempt, JoinError>) -> Result<(), GatewayError> {
        let Attempt { slot, disk, outcome } = done.map_err(GatewayError::internal)?;
        let was_awaited = self.awaited.get(&slot).is_some_and(|it| it.store.disk() == disk);
        match outcome {
            Ok(holding) => {
                self.holdings.extend(holding);
                self.reachability.note_response(disk);
                self.awaited.remove(&slot);
                let durable = self.durable.entry(slot).or_insert(disk);
                if self.assigned.disk(slot) == disk {
                    *durable = disk;
                }
            }
            Err(failure) => {
                match failure {
                    ShardError::Offline { .. } | ShardError::Io { .. } => {
                        self.reachability.note_failure(disk);
                    }
                    _ => self.reachability.note_response(disk),
                }
                self.failures.push(failure);
                if was_awaited {
                    self.awaited.remove(&slot);
                    self.start_fallback(slot);
                }
            }
        }
        Ok(())
    }

    /// Stops waiting for late attempts, and writes their shards to fallback disks.
    fn replace_late_attempts(&mut self) {
        let now = Instant::now();
        // One by one, because a fallback must not share the failure domain of another late write.
        loop {
            let late = self.awaited.iter().find(|(_, awaited)| awaited.until <= now);
            let Some(slot) = late.map(|(slot, _)| *slot) else { return };
            let awaited = self.awaited.remove(&slot).expect("was just found");
            awaited.store.mark_late(awaited.started);
            self.reachability.note_failure(awaited.store.disk());
            self.start_fallback(slot);
        }
    }

    /// Writes the shard of a slot to a store. The acknowledgement waits for it at most `wait`.
    fn start_write(&mut self, slot: ShardSlot, store: &StoreAccess, wait: Duration) {
        let Some(shard) = self.shards.iter().find(|shard| shard.slot == slot) else { return };
        let target = self.target;
        let write = ShardWrite {
            key: ShardKey {
                placement_group: target.placement_group,
                evidence_id: target.evidence_id,
                chunk: target.chunk,
                slot,
                salt: target.salt,
            },
            retain_until: target.retain_until,
            purpose: WritePurpose::Ingest,
            header: shard.header.clone(),
            payload: shard.payload.clone(),
        };
        let started = Instant::now();
        self.tried.insert(store.disk());
        let awaited = Awaited { store: store.clone(), started, until: started + wait };
        self.awaited.insert(slot, awaited);
        let store = store.clone();
        let attempt = async move {
            Attempt { slot, disk: store.disk(), outcome: store.write(write, target.manifest).await }
        };
        self.attempts.spawn(attempt.in_current_span());
    }

    /// Writes the shard of a slot to a fallback disk, if there is a healthy one.
    fn start_fallback(&mut self, slot: ShardSlot) {
        let tried = self.fallbacks.get(&slot).copied().unwrap_or_default();
        if tried >= FALLBACKS_PER_SLOT_MAX || self.durable.contains_key(&slot) {
            return;
        }
        let Some(store) = self.choose_fallback(slot) else { return };
        self.fallbacks.insert(slot, tried + 1);
        debug!(
            evidence = %self.target.evidence_id, chunk = %self.target.chunk, %slot,
            store = store.name(), "writing a shard to a fallback disk"
        );
        self.start_write(slot, &store, self.gateway.inner.options.write_in_time);
    }

    fn choose_fallback(&self, slot: ShardSlot) -> Option<StoreAccess> {
        let mut used: Vec<DiskId> = self.durable.values().copied().collect();
        let others = self.awaited.iter().filter(|(other, _)| **other != slot);
        used.extend(others.map(|(_, awaited)| awaited.store.disk()));
        // The disk changes whenever the number of chunks has doubled. That spreads an upload, and
        // keeps the signatures for its seal few and short.
        let stage = (u64::from(self.target.chunk.0) + 1).ilog2();
        let [.., a, b, c, d] = *self.target.evidence_id.as_bytes();
        let seed = u64::from_le_bytes([a, b, c, d, slot.0, stage as u8, 0, 0]);
        // If too few failure domains seem reachable, a write helps only if it reaches another one.
        let needed_domains = match self.check_reachability() {
            Ok(()) => None,
            Err(_) => Some(self.reachability.unreachable(|disk| self.is_unreachable(disk))),
        };
        let helps = |disk: DiskId| {
            let domain = self.assigned.domain(disk);
            needed_domains.as_ref().is_none_or(|needed| needed.contains(&domain))
        };
        let mut suspect = BTreeSet::new();
        loop {
            let is_usable = |disk: DiskId| {
                !suspect.contains(&disk)
                    && !self.tried.contains(&disk)
                    && helps(disk)
                    && self.reachability.can_try(disk)
            };
            let (map, group) = (self.assigned.map(), self.assigned.placement_group());
            let disk = placement::choose_fallback(map, group, &used, is_usable, seed)?;
            let store = self.gateway.store(disk);
            if store.is_healthy(Operation::Write) || store.take_probe() {
                return Some(store);
            }
            suspect.insert(disk);
        }
    }

    /// Tries more fallback disks and all suspect assigned disks, because the chunk cannot be
    /// acknowledged otherwise. Returns false if nothing is left to try.
    fn start_last_resorts(&mut self) -> bool {
        for slot in self.open_slots() {
            self.start_fallback(slot);
        }
        let in_time = self.gateway.inner.options.write_in_time;
        let slots: Vec<_> = self.assigned.slots().collect();
        for (slot, disk) in slots {
            if !self.tried.contains(&disk) && !self.awaited.contains_key(&slot) {
                self.start_write(slot, &self.gateway.store(disk), in_time);
            }
        }
        !self.awaited.is_empty()
    }

    /// Returns the slots that are not durable yet.
    fn open_slots(&self) -> Vec<ShardSlot> {
        let slots = self.shards.iter().map(|shard| shard.slot);
        slots.filter(|slot| !self.durable.contains_key(slot)).collect()
    }

    fn can_acknowledge(&self) -> bool {
        let domains: Vec<_> =
            self.durable.values().map(|disk| self.assigned.domain(*disk)).collect();
        placement::may_acknowledge(self.target.profile, &domains)
            && self.check_reachability().is_ok()
    }

    fn check_reachability(&self) -> Result<(), PlacementGroupUnavailable> {
        self.reachability.check(|disk| self.is_unreachable(disk))
    }

    /// Returns whether earlier calls could not reach a disk.
    fn is_unreachable(&self, disk: DiskId) -> bool {
        self.gateway.store(disk).suspicion() == Some(Cause::Unreachable)
    }

    fn rejection(&self) -> GatewayError {
        let failures = join_failures(&self.failures);
        let unavailable = |message| GatewayError::new(ErrorKind::Unavailable, message);
        let (written, needed) = (self.durable.len(), self.target.profile.ack_quorum());
        if let Err(error) = self.check_reachability() {
            return unavailable(format!("{error}, and {needed} writable disks ({failures})"));
        }
        if written >= needed {
            let domains: BTreeSet<FailureDomainId> =
                self.durable.values().map(|disk| self.assigned.domain(*disk)).collect();
            let (group, level) =
                (self.target.placement_group, self.assigned.placement_group().level);
            return unavailable(format!(
                "{written} shards are durable in only {} failure domains ({level}) of placement \
                 group {group}, so the loss of one domain could lose the chunk ({failures})",
                domains.len()
            ));
        }
        let message = format!("{written} of {needed} needed shards were written ({failures})");
        let is_full = |failure: &ShardError| matches!(failure, ShardError::Full { .. });
        if !self.failures.is_empty() && self.failures.iter().all(is_full) {
            return GatewayError::new(ErrorKind::Exhausted, message);
        }
        unavailable(message)
    }
}
