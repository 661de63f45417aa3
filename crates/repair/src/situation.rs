//! What is known about the cluster at one moment, and when its absent disks count as lost. Pure.

use std::collections::{BTreeMap, BTreeSet};

use custos_core::{
    ClusterMap, DiskId, DiskKind, DiskRecord, DiskReport, DiskState, FailureDomain, NodeReport,
    PlacementGroupRecord, Timestamp,
    repair::{Absence, IncompleteChunks, RepairCounts, SlotSet},
};

/// Disks vanish together if their absences begin within this time.
const TOGETHER_MS: u64 = 60_000;
/// Repair waits this long after more than m failure domains have vanished together.
const OUTAGE_SECONDS: u64 = 3600;

/// The disks as one gateway sees them.
#[derive(Debug, Clone, Default)]
pub struct Observations {
    /// Disks that serve their shards. All others are absent.
    pub serving: BTreeMap<DiskId, DiskReport>,
    /// Disks that have failed while in service.
    pub failed: BTreeSet<DiskId>,
    /// Disks whose node has another disk in their place.
    pub replaced: BTreeSet<DiskId>,
    /// The gateway counts the disks of a host as failing together, also in groups that are placed by
    /// disk.
    pub spread_over_hosts: bool,
}

impl Observations {
    /// Combines the reports of the nodes that respond. Each is trusted only about its own disks.
    pub fn new<'a>(map: &ClusterMap, reports: impl IntoIterator<Item = &'a NodeReport>) -> Self {
        let mut seen = Self::default();
        let mut listed = BTreeSet::new();
        let mut names = BTreeSet::new();
        for node in reports {
            for found in &node.disks {
                let is_own =
                    |it: &&DiskRecord| it.node_id == node.id && it.state == DiskState::InService;
                let Some(disk) = found.id.and_then(|id| map.disk(id)).filter(is_own) else {
                    continue;
                };
                listed.insert(disk.disk_id);
                if found.report.offline.is_none() {
                    names.insert((node.id, &disk.name));
                    seen.serving.insert(disk.disk_id, found.report.clone());
                } else if found.report.kind == Some(DiskKind::Local) {
                    // Detached and unmounted disks have no kind, and buckets recover.
                    seen.failed.insert(disk.disk_id);
                }
            }
        }
        let unlisted = map.disks_in_service().filter(|disk| !listed.contains(&disk.disk_id));
        let replaced = unlisted.filter(|disk| names.contains(&(disk.node_id, &disk.name)));
        seen.replaced = replaced.map(|disk| disk.disk_id).collect();
        seen
    }

    /// Returns the disks that are absent now, in order of ID.
    pub(crate) fn absences(&self, map: &ClusterMap, now: Timestamp) -> Vec<Absence> {
        let disks = map.disks.iter().filter(|disk| disk.state != DiskState::Removed);
        let absent = disks.map(|it| it.disk_id).filter(|disk| !self.serving.contains_key(disk));
        let absence = |disk| {
            let new = Absence { disk, since: now, failed: false, confirmed: false };
            let known = *map.repair.absence(disk).unwrap_or(&new);
            let failed = self.failed.contains(&disk) || self.replaced.contains(&disk);
            // A wrong clock of another gateway must not delay repair.
            Absence { failed: failed || known.failed, since: known.since.min(now), ..known }
        };
        absent.map(absence).collect()
    }
}

/// The input of the planner.
pub struct Situation<'a> {
    pub(crate) map: &'a ClusterMap,
    pub(crate) counts: &'a RepairCounts,
    pub(crate) seen: &'a Observations,
    pub(crate) now: Timestamp,
    /// For an absent disk with slots: the failure domains that vanished with it.
    vanished: BTreeMap<(DiskId, FailureDomain), usize>,
}

impl<'a> Situation<'a> {
    /// `counts` must include the usage.
    #[must_use]
    pub fn new(
        map: &'a ClusterMap,
        counts: &'a RepairCounts,
        seen: &'a Observations,
        now: Timestamp,
    ) -> Self {
        let mut situation = Self { map, counts, seen, now, vanished: BTreeMap::new() };
        let mut unplanned = BTreeMap::new();
        for group in &map.placement_groups {
            for absence in group.slots.iter().filter_map(|disk| map.repair.absence(*disk)) {
                if !situation.is_in_maintenance(absence.disk) {
                    let domain = map.domain_of(absence.disk, group.level);
                    unplanned
                        .insert((absence.disk, group.level), (absence.since.as_millis(), domain));
                }
            }
        }
        for (&(disk, level), (since, _)) in &unplanned {
            let together = unplanned.iter().filter(|((_, other), (at, _))| {
                *other == level && at.abs_diff(*since) <= TOGETHER_MS
            });
            let domains: BTreeSet<_> = together.map(|(_, (_, domain))| domain).collect();
            situation.vanished.insert((disk, level), domains.len());
        }
        situation
    }

    /// Returns the time from which the slot of an absent disk moves.
    pub(crate) fn repair_at(&self, group: &PlacementGroupRecord, absence: &Absence) -> Timestamp {
        if absence.failed || self.map.repair.is_draining(absence.disk) {
            return absence.since;
        }
        let wait = if self.is_outage(group, absence) { OUTAGE_SECONDS } else { 0 };
        let at =
            absence.since.plus_seconds(wait.max(self.map.repair.settings.delay_seconds.into()));
        self.maintenance_end(absence.disk).map_or(at, |until| at.max(until))
    }

    /// Returns whether the disk has vanished with more failure domains than the group tolerates.
    pub(crate) fn is_outage(&self, group: &PlacementGroupRecord, absence: &Absence) -> bool {
        let vanished = self.vanished.get(&(absence.disk, group.level));
        !absence.confirmed && vanished.is_some_and(|domains| *domains > group.profile.parity())
    }

    pub(crate) fn is_lost(&self, group: &PlacementGroupRecord, disk: DiskId) -> bool {
        self.map.repair.absence(disk).is_some_and(|it| self.repair_at(group, it) <= self.now)
    }

    pub(crate) fn is_in_maintenance(&self, disk: DiskId) -> bool {
        self.maintenance_end(disk).is_some_and(|until| until > self.now)
    }

    fn maintenance_end(&self, disk: DiskId) -> Option<Timestamp> {
        let node = self.map.disk(disk)?.node_id;
        self.map.repair.maintenance.iter().find(|it| it.node == node).map(|it| it.until)
    }

    /// Returns the slots in the failure domain of an earlier one, as after a change of labels.
    pub(crate) fn colocated_slots(&self, group: &PlacementGroupRecord) -> SlotSet {
        let mut domains = BTreeSet::new();
        let present = group.assignments().filter(|(_, disk)| !self.map.repair.is_absent(*disk));
        let colocated =
            present.filter(|(_, disk)| !domains.insert(self.map.domain_of(*disk, group.level)));
        colocated.map(|(slot, _)| slot).collect()
    }

    pub(crate) fn slot_bytes(&self, group: &PlacementGroupRecord) -> u64 {
        self.counts.usage_of(group.placement_group_id).slot_bytes
    }
}

/// Returns how many shards incomplete chunks lack while the disks of some slots are absent.
pub(crate) fn missing_shards(chunks: &IncompleteChunks, absent: SlotSet) -> usize {
    // It is unknown which of the incomplete slots are the missing ones.
    let affected = SlotSet(absent.0 | chunks.slots.0).len();
    (chunks.missing + absent.len()).min(affected).max(chunks.missing)
}

/// Returns how many more failures the worst chunk of a placement group survives, or [`usize::MAX`]
/// if no shard is missing. Chunks that could not be rebuilt do not count.
pub(crate) fn margin(
    map: &ClusterMap,
    counts: &RepairCounts,
    group: &PlacementGroupRecord,
) -> usize {
    let (absent, parity) = (map.absent_slots(group), group.profile.parity());
    let readable = counts.incomplete_of(group.placement_group_id).filter(|it| it.missing <= parity);
    match readable.map(|it| missing_shards(it, absent)).fold(absent.len(), usize::max) {
        0 => usize::MAX,
        missing => parity.saturating_sub(missing),
    }
}
