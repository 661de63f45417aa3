use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet, HashMap},
};

use super::{
    PlacementRejection,
    apportion::{apportion, compare_claims},
    mix::mix,
};
use crate::core::{ClusterMap, DiskId, DiskRecord, ErasureProfile, FailureDomain, FailureDomainId};

/// Approximate number of slots on each disk: enough to represent weights and to involve many disks
/// in a rebuild.
pub const SLOTS_PER_DISK: usize = 100;
/// Default maximum of placement groups for a profile.
pub const PLACEMENT_GROUPS_BY_DEFAULT_MAX: usize = 512;
pub const PLACEMENT_GROUPS_PER_PLAN_MAX: u32 = 4096;

/// Placement groups to create.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PlacementGroupPlan {
    /// Level at which the slots of a placement group are in different failure domains.
    pub level: FailureDomain,
    /// The disks of each placement group, by slot.
    pub slots: Vec<Vec<DiskId>>,
}

struct Domain<'a> {
    name: FailureDomainId,
    disks: Vec<&'a DiskRecord>,
    /// Number of slots of the plan in this domain.
    quota: u64,
    /// Slots that are not assigned yet.
    remaining: u64,
}

/// Plans placement groups for a profile on the disks in service.
///
/// `level` defaults to the largest failure domains of which there is one for each slot. `count`
/// defaults to a power of two that results in about [`SLOTS_PER_DISK`] slots on each disk.
///
/// Each disk gets slots in proportion to its weight, including the existing slots of the profile.
/// Every profile is balanced separately because uploads use its placement groups in turn. A failure
/// domain has at most one slot of each placement group, so the excess of a very large domain goes
/// to the others.
///
/// # Errors
/// If there are too few failure domains, `count` is out of range, or `count` is `None` and the
/// profile has enough placement groups.
pub fn plan_placement_groups(
    map: &ClusterMap,
    profile: ErasureProfile,
    level: Option<FailureDomain>,
    count: Option<u32>,
) -> Result<PlacementGroupPlan, PlacementRejection> {
    let level = choose_level(map, profile, level)?;
    if let (None, Some(slots)) = (count, single_placement_group(map, profile)) {
        return Ok(PlacementGroupPlan { level, slots: vec![slots] });
    }
    let count = choose_count(map, profile, count)?;
    let mut slots_on = slots_by_disk(map, profile);
    let mut domains = domains(map, profile, level, count, &slots_on);
    let placement_groups = (0..count).map(|number| {
        plan_placement_group(&mut domains, profile.total(), count, number, &mut slots_on)
    });
    Ok(PlacementGroupPlan { level, slots: placement_groups.collect() })
}

fn choose_level(
    map: &ClusterMap,
    profile: ErasureProfile,
    requested: Option<FailureDomain>,
) -> Result<FailureDomain, PlacementRejection> {
    let has_enough = |level: FailureDomain| map.domains(level).len() >= profile.total();
    let level = match requested {
        Some(level) => Some(level).filter(|level| has_enough(*level)),
        None => FailureDomain::ALL.iter().copied().find(|level| has_enough(*level)),
    };
    level.ok_or_else(|| {
        let level = requested.unwrap_or(FailureDomain::Disk);
        PlacementRejection::TooFewDomains {
            profile,
            level,
            domains: map.domains(level).len(),
            hosts: map.domains(FailureDomain::Host).len(),
            disks: map.disks_in_service().count(),
        }
    })
}

/// A single node with exactly one disk for each slot gets one placement group, with its disks in
/// the natural order of their names (`disk 2` before `disk 10`).
fn single_placement_group(map: &ClusterMap, profile: ErasureProfile) -> Option<Vec<DiskId>> {
    let mut disks: Vec<&DiskRecord> = map.disks_in_service().collect();
    let nodes: BTreeSet<_> = disks.iter().map(|disk| disk.node_id).collect();
    if map.placement_groups_of(profile).next().is_some()
        || nodes.len() != 1
        || disks.len() != profile.total()
    {
        return None;
    }
    disks.sort_by_key(|disk| (disk.name.len(), &disk.name, disk.disk_id));
    Some(disks.into_iter().map(|disk| disk.disk_id).collect())
}

fn choose_count(
    map: &ClusterMap,
    profile: ErasureProfile,
    requested: Option<u32>,
) -> Result<u64, PlacementRejection> {
    if let Some(count) = requested {
        return if (1..=PLACEMENT_GROUPS_PER_PLAN_MAX).contains(&count) {
            Ok(u64::from(count))
        } else {
            Err(PlacementRejection::Count { count, max: PLACEMENT_GROUPS_PER_PLAN_MAX })
        };
    }
    let disks = map.disks_in_service().count();
    let placement_groups = map.placement_groups_of(profile).count();
    let needed = (disks * SLOTS_PER_DISK).div_ceil(profile.total());
    let wanted = needed.next_power_of_two().min(PLACEMENT_GROUPS_BY_DEFAULT_MAX);
    match wanted.checked_sub(placement_groups) {
        Some(more @ 1..) => Ok(more as u64),
        Some(0) | None => {
            Err(PlacementRejection::EnoughPlacementGroups { profile, placement_groups, disks })
        }
    }
}

/// Counts the slots of a profile on each disk.
fn slots_by_disk(map: &ClusterMap, profile: ErasureProfile) -> HashMap<DiskId, u64> {
    let mut slots_on = HashMap::new();
    for disk in map.placement_groups_of(profile).flat_map(|group| &group.slots) {
        *slots_on.entry(*disk).or_default() += 1;
    }
    slots_on
}

/// Apportions the slots of `count` placement groups to the failure domains.
fn domains<'a>(
    map: &'a ClusterMap,
    profile: ErasureProfile,
    level: FailureDomain,
    count: u64,
    slots_on: &HashMap<DiskId, u64>,
) -> Vec<Domain<'a>> {
    let mut disks_of: BTreeMap<FailureDomainId, Vec<&DiskRecord>> = BTreeMap::new();
    for disk in map.disks_in_service() {
        disks_of.entry(map.domain_of(disk.disk_id, level)).or_default().push(disk);
    }
    let claimants: Vec<(u64, u64)> = disks_of
        .values()
        .map(|disks| {
            let weight = disks.iter().map(|disk| u64::from(disk.weight)).sum::<u64>();
            let slots = disks.iter().filter_map(|disk| slots_on.get(&disk.disk_id)).sum();
            (weight.max(1), slots)
        })
        .collect();
    let quotas = apportion(&claimants, count, count * profile.total() as u64);
    disks_of
        .into_iter()
        .zip(quotas)
        .map(|((name, disks), quota)| Domain { name, disks, quota, remaining: quota })
        .collect()
}

/// Assigns disks to placement group `number` of `count`.
///
/// A domain with as many remaining slots as there are remaining placement groups must be in each of
/// them, so these come first. The others follow by how far they are behind their share. A hash
/// breaks ties, so that each disk shares placement groups with many others, which can all help to
/// rebuild it.
fn plan_placement_group(
    domains: &mut [Domain<'_>],
    slots: usize,
    count: u64,
    number: u64,
    slots_on: &mut HashMap<DiskId, u64>,
) -> Vec<DiskId> {
    let left = count - number;
    let hash = |name: &[u8], use_as: u8| mix(&[&number.to_be_bytes(), &[use_as], name]);
    let mut ranked: Vec<_> = domains
        .iter()
        .enumerate()
        .filter(|(_, domain)| domain.remaining > 0)
        .map(|(index, domain)| {
            let is_needed = domain.remaining == left;
            // remaining / quota - left / count, without the divisions
            let behind = i128::from(domain.remaining) * i128::from(count)
                - i128::from(domain.quota) * i128::from(left);
            (Reverse((is_needed, behind)), hash(domain.name.0.as_bytes(), 0), index)
        })
        .collect();
    if ranked.len() > slots {
        ranked.select_nth_unstable(slots);
        ranked.truncate(slots);
    }
    let mut disks: Vec<DiskId> = ranked
        .into_iter()
        .map(|(_, _, index)| {
            domains[index].remaining -= 1;
            let disk = emptiest(&domains[index].disks, slots_on);
            *slots_on.entry(disk).or_default() += 1;
            disk
        })
        .collect();
    assert_eq!(disks.len(), slots, "quotas allow a domain for each slot");
    // Reads use data slots more than parity slots, so each disk should have both.
    disks.sort_by_cached_key(|disk| hash(disk.as_bytes(), 1));
    disks
}

/// Returns the disk with the fewest slots relative to its weight.
fn emptiest(disks: &[&DiskRecord], slots_on: &HashMap<DiskId, u64>) -> DiskId {
    let claim = |disk: &DiskRecord| {
        let slots = slots_on.get(&disk.disk_id).copied().unwrap_or_default();
        (u64::from(disk.weight.max(1)), slots)
    };
    let emptiest = disks.iter().max_by(|one, other| compare_claims(claim(one), claim(other)));
    emptiest.expect("a domain has a disk").disk_id
}
