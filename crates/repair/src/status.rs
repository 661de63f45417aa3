//! Redundancy, progress and alarms. Pure.

use std::collections::{BTreeMap, BTreeSet};

use custos_core::{
    ClusterMap, DiskId, Timestamp,
    repair::{
        AbsentDisk, DegradedChunks, DiskRepairReport, IncompleteChunks, MoveStatus, RepairAlarm,
        RepairAlarmKind, RepairCounts, RepairStatus, SlotSet,
    },
};

use crate::{
    Observations, Plan, Situation,
    situation::{margin, missing_shards},
};

/// Most moves in a status.
const MOVES_MAX: usize = 100;
/// Most disks that an alarm names.
const NAMES_MAX: usize = 8;
/// Repair makes no progress if a task fails or waits for this long.
const STALLED_SECONDS: u64 = 300;

impl Observations {
    /// Returns the status as this gateway sees it, also before the ledger has recorded an absence.
    #[must_use]
    pub fn status(&self, map: &ClusterMap, counts: &RepairCounts, now: Timestamp) -> RepairStatus {
        let mut map = map.clone();
        map.repair.absent = self.absences(&map, now);
        Situation::new(&map, counts, self, now).status()
    }
}

impl Situation<'_> {
    fn status(&self) -> RepairStatus {
        let (state, plan) = (&self.map.repair, self.plan(&BTreeSet::new()));
        let reported = |value: fn(&DiskRepairReport) -> u64| {
            self.reports().map(|(_, it)| value(it)).fold(0, u64::saturating_add)
        };
        let copying = self
            .map
            .moves()
            .filter(|(_, it)| !it.copied)
            .map(|(group, _)| group.placement_group_id);
        let remaining = copying.chain(plan.moves.iter().map(|it| it.placement_group));
        let total_bytes: u64 = remaining.map(|id| self.counts.usage_of(id).slot_bytes).sum();
        let remaining_bytes = total_bytes.saturating_sub(reported(|it| it.received_bytes));
        let bytes_per_second = reported(|it| it.bytes_per_second);
        let seconds = remaining_bytes.checked_div(bytes_per_second).filter(|_| remaining_bytes > 0);
        let (degraded, misplaced_chunks) = self.degraded();
        let absent_disks = self.absent_disks();
        RepairStatus {
            fully_redundant: absent_disks.is_empty()
                && degraded.is_empty()
                && self.counts.incomplete.iter().all(|it| self.only_waits_for_moves(it))
                && self.counts.damaged_shards == 0,
            settings: state.settings,
            alarms: self.alarms(&degraded, &plan),
            degraded,
            misplaced_chunks,
            damaged_shards: self.counts.damaged_shards,
            absent_disks,
            draining_disks: state.draining.clone(),
            maintenance: state
                .maintenance
                .iter()
                .filter(|it| it.until > self.now)
                .copied()
                .collect(),
            moves: self.moves(),
            remaining_moves: (self.map.moves().count() + plan.moves.len()) as u64,
            remaining_bytes,
            bytes_per_second,
            estimated_end: seconds.map(|seconds| self.now.plus_seconds(seconds)),
        }
    }

    /// Evidence that is sealed while a slot moves has all shards on the disks that are assigned now.
    fn only_waits_for_moves(&self, chunks: &IncompleteChunks) -> bool {
        let moves =
            self.map.placement_group(chunks.placement_group).into_iter().flat_map(|it| &it.moves);
        chunks.missing == 0
            && moves.fold(chunks.slots, |slots, it| slots.without(it.slot)).is_empty()
    }

    /// A replacement has the name of the disk that it replaces, so the label has a part of the ID.
    fn label(&self, disk: DiskId) -> String {
        format!("{} ({:.8})", self.map.disk_name(disk), disk.to_string())
    }

    fn reports(&self) -> impl Iterator<Item = (DiskId, &DiskRepairReport)> {
        self.seen.serving.iter().filter_map(|(disk, it)| Some((*disk, it.repair.as_ref()?)))
    }

    /// Returns the chunks that lack shards, and the number of those that are only misplaced.
    fn degraded(&self) -> (Vec<DegradedChunks>, u64) {
        let mut sums: BTreeMap<(usize, usize), u64> = BTreeMap::new();
        let mut misplaced = 0;
        for group in &self.map.placement_groups {
            let parity = group.profile.parity();
            // A shard in the failure domain of another adds no redundancy, but it can be read.
            let colocated = self.colocated_slots(group);
            let absent = group
                .assignments()
                .map(|(slot, _)| slot)
                .filter(|slot| colocated.contains(*slot))
                .fold(self.map.absent_slots(group), |set: SlotSet, slot| {
                    if set.len() < parity { set.with(slot) } else { set }
                });
            let mut complete = self.counts.usage_of(group.placement_group_id).chunks;
            for it in self.counts.incomplete_of(group.placement_group_id) {
                complete = complete.saturating_sub(it.chunks);
                match missing_shards(it, absent) {
                    0 if self.only_waits_for_moves(it) => {}
                    0 => misplaced += it.chunks,
                    missing => *sums.entry((missing, parity)).or_default() += it.chunks,
                }
            }
            if complete > 0 && !absent.is_empty() {
                *sums.entry((absent.len(), parity)).or_default() += complete;
            }
        }
        let class = |((missing_shards, parity_shards), chunks)| DegradedChunks {
            missing_shards,
            parity_shards,
            chunks,
        };
        let mut degraded: Vec<_> = sums.into_iter().map(class).collect();
        degraded.sort_by_key(|it| (it.parity_shards + 1).saturating_sub(it.missing_shards));
        (degraded, misplaced)
    }

    fn absent_disks(&self) -> Vec<AbsentDisk> {
        let mut disks = BTreeMap::new();
        for group in &self.map.placement_groups {
            for it in group.slots.iter().filter_map(|disk| self.map.repair.absence(*disk)) {
                let (disk, since, repair_at) = (it.disk, it.since, self.repair_at(group, it));
                let new = || AbsentDisk { disk, name: self.label(disk), since, repair_at };
                let found = disks.entry(disk).or_insert_with(new);
                found.repair_at = found.repair_at.min(repair_at);
            }
        }
        disks.into_values().collect()
    }

    fn moves(&self) -> Vec<MoveStatus> {
        let mut moves: Vec<_> = self.map.moves().collect();
        moves.sort_by_cached_key(|(group, it)| (margin(self.map, self.counts, group), it.reason));
        let shown = moves.into_iter().take(MOVES_MAX).map(|(group, it)| MoveStatus {
            placement_group: group.placement_group_id.0,
            slot: it.slot.0.into(),
            source: group.disk(it.slot).map(|disk| self.label(disk)).unwrap_or_default(),
            destination: self.label(it.to),
            reason: it.reason,
            size: self.slot_bytes(group),
            copied: it.copied,
        });
        shown.collect()
    }

    fn alarms(&self, degraded: &[DegradedChunks], plan: &Plan) -> Vec<RepairAlarm> {
        let chunks = |compare: fn(&usize, &usize) -> bool| {
            let found = degraded.iter().filter(|it| compare(&it.missing_shards, &it.parity_shards));
            Some(found.map(|it| it.chunks).sum::<u64>()).filter(|chunks| *chunks > 0)
        };
        let unreadable = chunks(usize::gt).map(|chunks| {
            let absent =
                self.map.repair.absent.iter().take(NAMES_MAX).map(|it| self.label(it.disk));
            let advice = match absent.collect::<Vec<_>>().join(", ").as_str() {
                "" => "bring back decommissioned disks, if there are any".to_owned(),
                names => format!("bring back {names}"),
            };
            format!("chunks that may be unreadable: {chunks}; {advice}")
        });
        let last_failure = chunks(usize::eq)
            .map(|chunks| format!("chunks that one more failure can make unreadable: {chunks}"));
        let is_waiting = self.map.placement_groups.iter().any(|group| {
            let mut absent = group.slots.iter().filter_map(|disk| self.map.repair.absence(*disk));
            absent.any(|it| self.is_outage(group, it) && !self.is_lost(group, it.disk))
        });
        let outage = is_waiting.then(|| {
            "repair waits for an hour because many failure domains vanished together; if they will \
             not return, run `custos repair resume`"
                .to_owned()
        });
        let no_space = Some(plan.unplaced_slots).filter(|slots| *slots > 0).map(|slots| {
            format!(
                "slots that cannot move: {slots}; each needs a healthy disk with space in a failure \
                 domain without a slot of its group, so add a disk or node"
            )
        });
        let alarms = [
            (RepairAlarmKind::Unreadable, unreadable),
            (RepairAlarmKind::LastFailure, last_failure),
            (RepairAlarmKind::Outage, outage),
            (RepairAlarmKind::NoProgress, self.stall(degraded)),
            (RepairAlarmKind::NoSpace, no_space),
        ];
        alarms
            .into_iter()
            .filter_map(|(kind, it)| Some(RepairAlarm { kind, message: it? }))
            .collect()
    }

    /// Describes why repair makes no progress.
    fn stall(&self, degraded: &[DegradedChunks]) -> Option<String> {
        if self.map.repair.settings.paused {
            let message = "shards are missing while repair is paused: `custos repair resume`";
            return (!degraded.is_empty() || self.counts.damaged_shards > 0)
                .then(|| message.into());
        }
        if let Some((disk, it)) =
            self.reports().find(|(_, it)| it.failing_seconds >= STALLED_SECONDS)
        {
            let (name, error) = (self.label(disk), it.error.as_deref().unwrap_or_default());
            return Some(format!(
                "repair on {name} has failed for {} s: {error}",
                it.failing_seconds
            ));
        }
        let writing: BTreeSet<_> = self
            .reports()
            .filter(|(_, it)| it.bytes_per_second > 0)
            .map(|(disk, _)| disk)
            .collect();
        let mut old = self
            .map
            .moves()
            .filter(|(_, it)| it.started_at.plus_seconds(STALLED_SECONDS) <= self.now);
        let (group, it) = old.find(|(_, it)| !writing.contains(&it.to))?;
        let (name, id) = (self.label(it.to), group.placement_group_id);
        Some(format!("{name} receives a slot of placement group {id}, but writes nothing"))
    }
}
