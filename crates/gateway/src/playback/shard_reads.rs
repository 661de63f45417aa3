use std::collections::{BTreeSet, VecDeque};

use custos_codec::{FormatError, verify_shard};
use custos_core::{DiskId, ErrorKind, ShardSlot};
use custos_ports::{ShardError, ShardKey, ShardRead};
use tokio::{
    task::JoinSet,
    time::{Instant, timeout_at},
};
use tracing::{Instrument, warn};

use super::{rebuild::EncodedShard, source::ChunkSource};
use crate::{
    Gateway, GatewayError,
    assigned_disks::AssignedDisks,
    error::{ShardUnusable, join_failures},
    stores::{Operation, StoreAccess},
};

/// A missing or damaged shard on its assigned disk.
#[derive(Debug, Clone)]
pub(crate) struct Finding {
    pub(crate) slot: ShardSlot,
    pub(crate) disk: DiskId,
    pub(crate) what: String,
    pub(crate) state: FindingState,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum FindingState {
    Missing,
    Damaged,
}

/// Reads of whole shards: k at first, then one more whenever one fails or is slow.
///
/// Healthy assigned disks come first, then suspect ones, then all other disks. Each shard is
/// verified against the manifest.
pub(super) struct ShardReads<'a> {
    gateway: &'a Gateway,
    assigned: &'a AssignedDisks,
    source: ChunkSource,
    running: JoinSet<(ShardSlot, StoreAccess, Result<ShardRead, ShardError>)>,
    /// Locations that were not read yet.
    unread: VecDeque<(ShardSlot, StoreAccess)>,
    has_searched_other_disks: bool,
    good: Vec<EncodedShard>,
    failures: Vec<ShardUnusable>,
    findings: Vec<Finding>,
}

impl<'a> ShardReads<'a> {
    /// Reads enough verified shards to compute all others. Also returns the missing and damaged
    /// ones that it has found, even if too few are left.
    pub(super) async fn gather(
        gateway: &'a Gateway,
        assigned: &'a AssignedDisks,
        source: ChunkSource,
    ) -> (Result<Vec<EncodedShard>, GatewayError>, Vec<Finding>) {
        let mut reads = Self::start(gateway, assigned, source);
        let outcome = reads.run().await;
        (outcome.and(Ok(reads.good)), reads.findings)
    }

    fn start(gateway: &'a Gateway, assigned: &'a AssignedDisks, source: ChunkSource) -> Self {
        let (mut unread, mut suspect) = (VecDeque::new(), VecDeque::new());
        for (slot, disk) in assigned.slots() {
            let store = gateway.store(disk);
            // Only the first k shards are certain to be read. A probe must not be taken in vain.
            let is_read = unread.len() < source.shards_needed();
            if store.is_healthy(Operation::Read) || (is_read && store.take_probe()) {
                unread.push_back((slot, store));
            } else {
                suspect.push_back((slot, store));
            }
        }
        unread.append(&mut suspect);
        let mut reads = Self {
            gateway,
            assigned,
            source,
            running: JoinSet::new(),
            unread,
            has_searched_other_disks: false,
            good: Vec::new(),
            failures: Vec::new(),
            findings: Vec::new(),
        };
        (0..source.shards_needed()).for_each(|_| reads.start_next());
        reads
    }

    fn start_next(&mut self) {
        let Some((slot, store)) = self.next_location() else { return };
        let key = self.source.key(slot);
        let gateway = self.gateway.clone();
        let read = async move {
            let started = Instant::now();
            let read = store.read(&key).await;
            gateway.inner.hedging.record(started.elapsed());
            (slot, store, read)
        };
        self.running.spawn(read.in_current_span());
    }

    /// Returns the next location of a slot without a good shard.
    fn next_location(&mut self) -> Option<(ShardSlot, StoreAccess)> {
        let good = self.good_slots();
        self.unread.remove(self.unread.iter().position(|(slot, _)| !good.contains(slot))?)
    }

    fn good_slots(&self) -> BTreeSet<ShardSlot> {
        self.good.iter().map(|shard| shard.slot).collect()
    }

    /// Searches the disks that are not assigned, once, and starts the reads that are still needed.
    async fn search_other_disks(&mut self) {
        if std::mem::replace(&mut self.has_searched_other_disks, true) {
            return;
        }
        let ChunkSource { placement_group, evidence_id, chunk, entry, profile, .. } = self.source;
        let good = self.good_slots();
        let fits =
            |key: &ShardKey| key.salt == entry.salt && usize::from(key.slot.0) < profile.total();
        let chunk = (placement_group, evidence_id, chunk);
        let found = self.gateway.find_misplaced_shards(self.assigned, chunk, |found| {
            let keys = found.iter().map(|shard| shard.entry.key).filter(fits);
            let slots: BTreeSet<_> = keys.map(|key| key.slot).chain(good.iter().copied()).collect();
            slots.len() >= profile.total()
        });
        let found = found.await.into_iter().filter(|shard| fits(&shard.entry.key));
        self.unread = found.map(|it| (it.entry.key.slot, self.gateway.store(it.disk))).collect();
        (good.len()..self.source.shards_needed()).for_each(|_| self.start_next());
    }

    async fn run(&mut self) -> Result<(), GatewayError> {
        let mut can_hedge = true;
        while self.good_slots().len() < self.source.shards_needed() {
            if self.running.is_empty() {
                self.start_next();
            }
            if self.running.is_empty() {
                self.search_other_disks().await;
            }
            let hedging = &self.gateway.inner.hedging;
            let next = if can_hedge && !self.unread.is_empty() {
                timeout_at(Instant::now() + hedging.delay(), self.running.join_next()).await
            } else {
                // Each read has its own deadline.
                Ok(self.running.join_next().await)
            };
            match next {
                Ok(Some(done)) => {
                    let (slot, store, read) = done.expect("a shard read does not panic");
                    self.add(slot, store, read);
                }
                Ok(None) => return Err(self.too_few()),
                Err(_) if hedging.spend() => {
                    self.gateway.metrics().hedged_reads.inc();
                    self.start_next();
                }
                Err(_) => can_hedge = false,
            }
        }
        Ok(())
    }

    fn add(&mut self, slot: ShardSlot, store: StoreAccess, read: Result<ShardRead, ShardError>) {
        let failure = match self.check(slot, &store, read) {
            Ok(good) => return self.good.push(good),
            Err(failure) => failure,
        };
        warn!(
            evidence = %self.source.evidence_id, chunk = %self.source.chunk, %failure,
            "cannot use a shard"
        );
        let state = match &failure {
            ShardUnusable::Store(error) => match error.kind() {
                ErrorKind::NotFound => Some(FindingState::Missing),
                ErrorKind::Integrity => Some(FindingState::Damaged),
                _ => None,
            },
            _ => Some(FindingState::Damaged),
        };
        if let Some(state) = state {
            self.note_finding(slot, &store, state, failure.to_string());
        }
        self.failures.push(failure);
        self.start_next();
    }

    /// Remembers a missing or damaged shard for a report if it is on its assigned disk.
    fn note_finding(
        &mut self,
        slot: ShardSlot,
        store: &StoreAccess,
        state: FindingState,
        what: String,
    ) {
        if state == FindingState::Damaged {
            self.gateway.metrics().corrupt_shards.inc();
        }
        let disk = store.disk();
        if self.assigned.disk(slot) == disk {
            self.findings.push(Finding { slot, disk, what, state });
        }
    }

    fn check(
        &self,
        slot: ShardSlot,
        store: &StoreAccess,
        read: Result<ShardRead, ShardError>,
    ) -> Result<EncodedShard, ShardUnusable> {
        let ShardRead { header, payload, .. } = read?;
        let store = store.name().to_owned();
        match verify_shard(&self.source.key(slot), &header, &payload) {
            Ok(entry) if entry == self.source.entry => Ok(EncodedShard { slot, header, payload }),
            Ok(_) | Err(FormatError::Hash { .. }) => Err(ShardUnusable::Inconsistent { store }),
            Err(reason) => Err(ShardUnusable::Format { store, reason }),
        }
    }

    fn too_few(&self) -> GatewayError {
        let ChunkSource { evidence_id, chunk, .. } = self.source;
        let (found, needed) = (self.good_slots().len(), self.source.shards_needed());
        let failures = join_failures(&self.failures);
        let altered =
            self.failures.iter().filter(|it| matches!(it, ShardUnusable::Inconsistent { .. }));
        if found + altered.count() >= needed {
            return GatewayError::damaged(evidence_id, chunk, failures);
        }
        let message = format!(
            "chunk {chunk} of {evidence_id}: {found} of {needed} needed shards can be read \
             ({failures})"
        );
        GatewayError::new(ErrorKind::Unavailable, message)
    }
}
