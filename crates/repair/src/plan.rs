//! The planner: which slots move where. Pure, and with integers only, so that all gateways that see
//! the same cluster make the same plan.

use std::{
    cmp::Ordering,
    collections::{BTreeMap, BTreeSet},
};

use custos_core::{
    DiskId, DiskState, ErasureProfile, FailureDomain, FailureDomainId, Fullness, NodeId,
    PlacementGroupRecord, ShardSlot,
    health::SuspicionKind::{FailsRepeatedly, ReadOnly},
    placement::check_destination,
    repair::{MoveId, MoveReason, PlannedMove, SlotMove},
};
use custos_ledger::repair::REPAIR_ITEMS_MAX;

use crate::{Situation, situation::margin};

/// Disks whose slots per weight differ by less are balanced.
const TOLERANCE_PERCENT: i128 = 2;
/// Limits the time of one plan for rebalancing. The next plan continues it.
const REBALANCE_CHECKS_MAX: usize = 200_000;
/// A disk receives at most this many slots at a time, and no further one above this size.
const RECEIVED_SLOTS_MAX: usize = 32;
const RECEIVED_BYTES_MAX: u64 = 4 << 30;
/// A repair waits this long for a receiving disk that is absent or suspect.
const RECEIVER_WAIT_SECONDS: u64 = 60;

/// A move is overdue after this time plus the time of its bytes at a low rate.
const OVERDUE_SECONDS: u64 = 900;
const OVERDUE_BYTES_PER_SECOND: u64 = 8 << 20;

/// The moves that make the cluster redundant and balanced, in addition to those in progress.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Plan {
    /// Least redundant first.
    pub moves: Vec<PlannedMove>,
    /// Slots that must move, but that no disk can take.
    pub unplaced_slots: usize,
}

impl Situation<'_> {
    /// Plans all moves. `distrusted` nodes get only slots that no other node can take.
    #[must_use]
    pub fn plan(&self, distrusted: &BTreeSet<NodeId>) -> Plan {
        let mut planner = Planner::new(self, distrusted);
        let mut required = Vec::new();
        for (index, group) in self.map.placement_groups.iter().enumerate() {
            let colocated = self.colocated_slots(group);
            for (slot, disk) in group.assignments() {
                let separate = (colocated.contains(slot) && group.move_of(slot).is_none())
                    .then_some(MoveReason::Rebalance);
                if let Some(reason) = self.reason_to_leave(group, slot, disk).or(separate) {
                    required.push((margin(self.map, self.counts, group), reason, index, slot));
                }
            }
        }
        required.sort_unstable();
        for (_, reason, index, slot) in required {
            planner.place(index, slot, reason);
        }
        if self.map.placement_groups.iter().all(|group| self.map.absent_slots(group).is_empty()) {
            for profile in ErasureProfile::ALL {
                if self.seen.spread_over_hosts {
                    planner.spread_over_hosts(profile);
                }
                while let Some((index, slot, to)) = planner.next_rebalancing(profile) {
                    planner.add(index, slot, to, MoveReason::Rebalance);
                }
            }
        }
        planner.plan
    }

    fn reason_to_leave(
        &self,
        group: &PlacementGroupRecord,
        slot: ShardSlot,
        disk: DiskId,
    ) -> Option<MoveReason> {
        let state = &self.map.repair;
        let has_sources = || {
            let awaited =
                group.slots.iter().filter(|it| state.is_absent(**it) && !state.is_abandoned(**it));
            state.absent.is_empty()
                || self.map.absent_slots(group).len() <= group.profile.parity()
                || awaited.count() == 0
        };
        let mut incomplete = self.counts.incomplete_of(group.placement_group_id);
        if group.move_of(slot).is_some() || !has_sources() {
            None
        } else if self.is_lost(group, disk) || (self.is_failing(disk) && self.is_served(group)) {
            Some(MoveReason::Repair)
        } else if self.is_full(disk) && incomplete.any(|it| it.slots.contains(slot)) {
            Some(MoveReason::Full)
        } else {
            self.map.repair.is_draining(disk).then_some(MoveReason::Drain)
        }
    }

    /// Returns whether a disk still serves its shards, but cannot be relied on to store any.
    fn is_failing(&self, disk: DiskId) -> bool {
        let suspect = self.seen.serving.get(&disk).and_then(|it| it.suspect.as_ref());
        suspect.is_some_and(|why| matches!(why.kind(), ReadOnly | FailsRepeatedly))
            && !self.is_in_maintenance(disk)
    }

    /// Returns whether all disks of a group serve. Until then, the slot of a failing disk must not
    /// take the only disk on which a lost slot could be rebuilt.
    fn is_served(&self, group: &PlacementGroupRecord) -> bool {
        group.slots.iter().all(|disk| self.seen.serving.contains_key(disk))
    }

    fn is_full(&self, disk: DiskId) -> bool {
        self.seen.serving.get(&disk).is_some_and(|it| it.fullness >= Fullness::BackfillFull)
    }

    /// Selects the planned moves that begin now.
    #[must_use]
    pub fn next_moves(&self, plan: &Plan) -> Vec<PlannedMove> {
        // Margin and size of the slots that each disk receives.
        let mut received: BTreeMap<DiskId, Vec<(usize, u64)>> = BTreeMap::new();
        let entry = |group| (margin(self.map, self.counts, group), self.slot_bytes(group));
        for (group, it) in self.map.moves().filter(|(_, it)| !it.copied) {
            received.entry(it.to).or_default().push(entry(group));
        }
        let mut next: Vec<PlannedMove> = Vec::new();
        for planned in &plan.moves {
            let id = planned.placement_group;
            let Some(group) = self.map.placement_group(id) else { continue };
            let (parity, new) = (group.profile.parity(), entry(group));
            let moving =
                group.moves.len() + next.iter().filter(|it| it.placement_group == id).count();
            // The receiver could be in the failure domain of a misplaced shard.
            let must_wait = planned.reason >= MoveReason::Drain
                && (!self.map.absent_slots(group).is_empty()
                    || self.counts.incomplete_of(id).any(|it| {
                        it.missing <= parity && !it.slots.without(planned.slot).is_empty()
                    }));
            let queue = received.entry(planned.to).or_default();
            let ahead = queue.iter().filter(|(margin, _)| *margin <= new.0).map(|(_, bytes)| bytes);
            let has_room = ahead.clone().count() < RECEIVED_SLOTS_MAX
                && ahead.sum::<u64>() < RECEIVED_BYTES_MAX;
            if has_room && !must_wait && moving < parity && next.len() < REPAIR_ITEMS_MAX {
                queue.push(new);
                next.push(*planned);
            }
        }
        next
    }

    /// Returns repairs that take far too long, whatever their receivers report.
    pub(crate) fn overdue_repairs(&self) -> Vec<MoveId> {
        let settings = self.map.repair.settings;
        let rate = OVERDUE_BYTES_PER_SECOND.min(settings.bytes_per_second / 2).max(1);
        let overdue = self.map.moves().filter(|(group, it)| {
            let own = self.slot_bytes(group);
            let queued = own.saturating_add(
                RECEIVED_BYTES_MAX.min(own.saturating_mul(RECEIVED_SLOTS_MAX as u64)),
            );
            let seconds = queued / rate * (group.profile.data() as u64 + 1);
            !settings.paused
                && self.map.absent_slots(group).contains(it.slot)
                && it.started_at.plus_seconds(OVERDUE_SECONDS + seconds) <= self.now
        });
        overdue.map(|(group, it)| it.id(group.placement_group_id)).collect()
    }

    /// Returns the moves in progress that should be cancelled, by reason.
    #[must_use]
    pub fn obsolete_moves(&self) -> BTreeMap<&'static str, Vec<MoveId>> {
        let mut obsolete: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (group, it) in self.map.moves() {
            if let Some(reason) = self.reason_to_cancel(group, it) {
                obsolete.entry(reason).or_default().push(it.id(group.placement_group_id));
            }
        }
        obsolete
    }

    fn reason_to_cancel(
        &self,
        group: &PlacementGroupRecord,
        it: &SlotMove,
    ) -> Option<&'static str> {
        let (state, from) = (&self.map.repair, group.disk(it.slot)?);
        let is_repair = state.is_absent(from);
        let is_suspect = self.seen.serving.get(&it.to).is_some_and(|it| it.suspect.is_some());
        let unusable_since =
            state.absence(it.to).map(|it| it.since).or(is_suspect.then_some(it.started_at));
        let has_waited = unusable_since
            .is_some_and(|since| since.plus_seconds(RECEIVER_WAIT_SECONDS) <= self.now);
        let needs_repair = |(slot, disk)| {
            state.is_absent(disk)
                && self.reason_to_leave(group, slot, disk) == Some(MoveReason::Repair)
        };
        if self.is_lost(group, it.to) || self.is_failing(it.to) || (is_repair && has_waited) {
            Some("the receiving disk does not work")
        } else if state.is_draining(it.to) || self.map.disk(it.to)?.state != DiskState::InService {
            Some("the receiving disk is leaving")
        } else if !is_repair
            && (group.moves.len() >= group.profile.parity() || self.is_failing(from))
            && group.assignments().any(needs_repair)
        {
            Some("another slot needs repair")
        } else if it.copied {
            None
        } else if self.is_full(it.to) {
            Some("the receiving disk is full")
        } else if is_repair || state.is_draining(from) || self.is_failing(from) {
            None
        } else {
            match it.reason {
                MoveReason::Repair => Some("the disk has returned"),
                MoveReason::Drain => Some("the drain was cancelled"),
                MoveReason::Full | MoveReason::Rebalance => None,
            }
        }
    }
}

/// The slots of one profile on one disk after all moves.
#[derive(Debug, Clone, Copy)]
struct Load {
    disk: DiskId,
    weight: i128,
    slots: i128,
    bytes: i128,
}

impl Load {
    /// Orders by slots per weight, with `halves` half slots added (Webster's method).
    fn compare(&self, other: &Self, halves: i128) -> Ordering {
        ((2 * self.slots + halves) * other.weight).cmp(&((2 * other.slots + halves) * self.weight))
    }

    /// Returns whether moving one slot improves the balance. Such moves never form a cycle.
    fn exceeds(&self, to: &Self) -> bool {
        (2 * self.slots - 1) * to.weight > (2 * to.slots + 1) * self.weight
            && 100 * self.slots * to.weight > (100 + TOLERANCE_PERCENT) * to.slots * self.weight
    }

    /// Returns the size of slots with which the bytes are balanced when the slots are.
    fn ideal_bytes(&self, to: &Self) -> i128 {
        (self.bytes * to.weight - to.bytes * self.weight)
            / (self.slots * to.weight - to.slots * self.weight)
    }
}

struct Planner<'a> {
    situation: &'a Situation<'a>,
    distrusted: &'a BTreeSet<NodeId>,
    /// The placement groups with the planned moves.
    groups: Vec<PlacementGroupRecord>,
    /// Index of the placement group of each slot that a disk has now.
    slots: BTreeMap<(ErasureProfile, DiskId), Vec<(usize, ShardSlot)>>,
    /// Only of disks that work and stay.
    loads: BTreeMap<ErasureProfile, BTreeMap<DiskId, Load>>,
    /// Bytes that each disk can still take.
    room: BTreeMap<DiskId, u64>,
    /// Number of slots that each node and each disk receives.
    node_moves: BTreeMap<NodeId, usize>,
    disk_moves: BTreeMap<DiskId, usize>,
    /// The profiles whose further moves must not crowd a host.
    spread: BTreeSet<ErasureProfile>,
    checks: usize,
    plan: Plan,
}

impl<'a> Planner<'a> {
    fn new(situation: &'a Situation<'a>, distrusted: &'a BTreeSet<NodeId>) -> Self {
        let map = situation.map;
        let (mut room, mut empty) = (BTreeMap::new(), BTreeMap::new());
        for record in map.disks_in_service() {
            let disk = record.disk_id;
            let Some(report) = situation.seen.serving.get(&disk) else { continue };
            if map.repair.is_absent(disk)
                || map.repair.is_draining(disk)
                || situation.is_in_maintenance(disk)
            {
                continue;
            }
            empty.insert(
                disk,
                Load { disk, weight: record.weight.max(1).into(), slots: 0, bytes: 0 },
            );
            if report.suspect.is_none() && !situation.is_full(disk) {
                // A disk rejects moves in the last tenth of its capacity. A bucket has no capacity.
                let reserve = report.free_bytes.saturating_add(report.stored_bytes) / 10;
                let free = report.free_bytes.saturating_sub(reserve);
                room.insert(disk, if report.total_bytes == 0 { u64::MAX } else { free });
            }
        }
        let (slots, loads, node_moves, disk_moves, checks, plan) = Default::default();
        let groups = map.placement_groups.clone();
        let mut planner = Self {
            situation,
            distrusted,
            groups,
            slots,
            loads,
            room,
            node_moves,
            disk_moves,
            spread: BTreeSet::new(),
            checks,
            plan,
        };
        for (index, group) in map.placement_groups.iter().enumerate() {
            planner.loads.entry(group.profile).or_insert_with(|| empty.clone());
            for (slot, disk) in group.assignments() {
                planner.slots.entry((group.profile, disk)).or_default().push((index, slot));
                planner.count(index, disk, 1);
                if let Some(it) = group.move_of(slot) {
                    planner.transfer(index, disk, it.to);
                }
            }
        }
        planner
    }

    fn count(&mut self, index: usize, disk: DiskId, slots: i128) {
        let group = &self.groups[index];
        if let Some(load) = self.loads.get_mut(&group.profile).and_then(|it| it.get_mut(&disk)) {
            load.slots += slots;
            load.bytes += slots * i128::from(self.situation.slot_bytes(group));
        }
    }

    fn transfer(&mut self, index: usize, from: DiskId, to: DiskId) {
        self.count(index, from, -1);
        self.count(index, to, 1);
        *self.disk_moves.entry(to).or_default() += 1;
        if let Some(disk) = self.situation.map.disk(to) {
            *self.node_moves.entry(disk.node_id).or_default() += 1;
        }
        let bytes = self.situation.slot_bytes(&self.groups[index]);
        self.room.entry(to).and_modify(|room| *room = room.saturating_sub(bytes));
    }

    fn add(&mut self, index: usize, slot: ShardSlot, to: DiskId, reason: MoveReason) {
        let group = &mut self.groups[index];
        let (placement_group, from) = (group.placement_group_id, group.slots[usize::from(slot.0)]);
        let (epoch, started_at) = (self.situation.map.epoch, self.situation.now);
        group.moves.push(SlotMove { slot, to, reason, epoch, started_at, copied: false });
        self.plan.moves.push(PlannedMove { placement_group, slot, from, to, reason });
        self.transfer(index, from, to);
    }

    fn can_take(&self, index: usize, slot: ShardSlot, to: DiskId) -> bool {
        let group = &self.groups[index];
        group.move_of(slot).is_none()
            && self.room.get(&to).is_some_and(|room| *room >= self.situation.slot_bytes(group))
            && check_destination(self.situation.map, group, slot, to).is_ok()
            && !(self.spread.contains(&group.profile) && self.crowds(group, slot, to))
    }

    fn host(&self, disk: DiskId) -> FailureDomainId {
        self.situation.map.domain_of(disk, FailureDomain::Host)
    }

    /// Returns whether, with the slot on this disk and all moves done, the loss of the disk's host
    /// would lose evidence.
    fn crowds(&self, group: &PlacementGroupRecord, slot: ShardSlot, disk: DiskId) -> bool {
        let others = group.assignments().filter(|(other, _)| *other != slot);
        let disks = others.map(|(other, at)| group.move_of(other).map_or(at, |it| it.to));
        group.level == FailureDomain::Disk
            && disks.filter(|it| self.host(*it) == self.host(disk)).count()
                >= group.profile.parity()
    }

    /// Moves slots until each group survives the loss of a host, if there are enough hosts for that.
    /// The groups of a single server that has grown need this, whatever the sizes of the disks.
    fn spread_over_hosts(&mut self, profile: ErasureProfile) {
        let mut disks: BTreeMap<FailureDomainId, usize> = BTreeMap::new();
        for disk in self.loads.get(&profile).into_iter().flat_map(BTreeMap::keys) {
            *disks.entry(self.host(*disk)).or_default() += 1;
        }
        if disks.values().map(|it| profile.parity().min(*it)).sum::<usize>() < profile.total() {
            return;
        }
        self.spread.insert(profile);
        let groups = self.situation.map.placement_groups.iter().enumerate();
        for (index, group) in groups.filter(|(_, it)| it.profile == profile) {
            for (slot, disk) in group.assignments() {
                let planned = &self.groups[index];
                if planned.move_of(slot).is_none() && self.crowds(planned, slot, disk) {
                    self.place(index, slot, MoveReason::Rebalance);
                }
            }
        }
    }

    fn is_preferred(&self, disk: DiskId) -> bool {
        self.situation.map.disk(disk).is_some_and(|it| !self.distrusted.contains(&it.node_id))
            && self
                .situation
                .seen
                .serving
                .get(&disk)
                .is_some_and(|it| it.fullness == Fullness::Normal)
    }

    /// Returns the disks with the fewest slots per weight first.
    fn ranked(&self, profile: ErasureProfile, halves: i128) -> Vec<Load> {
        let mut loads: Vec<_> =
            self.loads.get(&profile).into_iter().flat_map(BTreeMap::values).copied().collect();
        loads.sort_by(|one, other| one.compare(other, halves).then(one.bytes.cmp(&other.bytes)));
        loads
    }

    /// Finds a disk for a slot that must move.
    fn place(&mut self, index: usize, slot: ShardSlot, reason: MoveReason) {
        let mut ranked = self.ranked(self.groups[index].profile, 1);
        if reason == MoveReason::Repair {
            // All nodes help equally, so that no empty, slow or lying one delays the repair.
            ranked.sort_by_cached_key(|it| {
                let node = self
                    .situation
                    .map
                    .disk(it.disk)
                    .and_then(|it| self.node_moves.get(&it.node_id));
                (node.copied(), self.disk_moves.get(&it.disk).copied())
            });
        }
        let mut able = ranked.iter().map(|it| it.disk).filter(|to| self.can_take(index, slot, *to));
        match able.clone().find(|to| self.is_preferred(*to)).or_else(|| able.next()) {
            Some(to) => self.add(index, slot, to, reason),
            None => self.plan.unplaced_slots += 1,
        }
    }

    /// Returns a move from the fullest disk that has one to the emptiest that can take it.
    fn next_rebalancing(&mut self, profile: ErasureProfile) -> Option<(usize, ShardSlot, DiskId)> {
        let mut receivers = self.ranked(profile, 1);
        self.checks += receivers.len();
        receivers.retain(|it| self.is_preferred(it.disk) && self.room.contains_key(&it.disk));
        for from in self.ranked(profile, -1).iter().rev() {
            let Some(slots) = self.slots.get(&(profile, from.disk)) else { continue };
            for to in receivers.iter().take_while(|to| from.exceeds(to)) {
                self.checks += slots.len();
                if self.checks > REBALANCE_CHECKS_MAX && !self.plan.moves.is_empty() {
                    return None;
                }
                let ideal = from.ideal_bytes(to);
                let rank = |(index, _): &&(usize, ShardSlot)| {
                    let group = &self.groups[*index];
                    (ideal.abs_diff(self.situation.slot_bytes(group).into()), group.moves.len())
                };
                let able =
                    slots.iter().filter(|(index, slot)| self.can_take(*index, *slot, to.disk));
                if let Some(&(index, slot)) = able.min_by_key(rank) {
                    return Some((index, slot, to.disk));
                }
            }
        }
        None
    }
}
