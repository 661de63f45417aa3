//! Plans for clusters of many shapes.

use std::collections::BTreeSet;

use custos_core::{
    ClusterMap, DiskId, DiskReport, ErasureProfile, FailureDomain, Fullness, PlacementGroupId,
    PlacementGroupRecord, Timestamp,
    placement::plan_placement_groups,
    repair::{
        Absence, GroupUsage, IncompleteChunks, MoveReason, RepairAlarmKind, RepairCounts, SlotSet,
    },
};
use custos_ports::{
    Cluster,
    fakes::{MemoryCluster, Random},
};

use crate::{Observations, Plan, Situation};

const PROFILE: ErasureProfile = ErasureProfile::P4_2;

struct World {
    map: ClusterMap,
    counts: RepairCounts,
    seen: Observations,
}

fn time(seconds: u64) -> Timestamp {
    Timestamp::from_millis(0).plus_seconds(seconds)
}

impl World {
    /// `hosts` hosts with `disks` disks each. The placement groups are on the first `used` hosts.
    fn new(hosts: usize, disks: usize, used: usize) -> Self {
        let names: Vec<_> = (0..hosts * disks).map(|disk| (disk / disks).to_string()).collect();
        let names: Vec<_> = names.iter().map(String::as_str).collect();
        let mut map = (*MemoryCluster::new(PROFILE, &names).map()).clone();
        let template = map.placement_groups.remove(0);
        let first = ClusterMap { disks: map.disks[..used * disks].to_vec(), ..map.clone() };
        let plan = plan_placement_groups(&first, PROFILE, None, None).expect("planned");
        let (mut counts, mut random) = (RepairCounts::default(), Random::new(1));
        for (id, slots) in (0..).map(PlacementGroupId).zip(plan.slots) {
            map.placement_groups.push(PlacementGroupRecord {
                placement_group_id: id,
                slots,
                level: plan.level,
                ..template.clone()
            });
            counts.usage.push(GroupUsage {
                placement_group: id,
                chunks: 1,
                slot_bytes: 500 + random.next() % 1000,
            });
        }
        let serving = map.disks.iter().map(|it| (it.disk_id, DiskReport::default())).collect();
        Self { map, counts, seen: Observations { serving, ..Observations::default() } }
    }

    fn disk(&self, number: usize) -> DiskId {
        self.map.disks[number].disk_id
    }

    /// Disks must vanish in the order of their numbers.
    fn vanish(&mut self, number: usize, seconds: u64) {
        let disk = self.disk(number);
        self.seen.serving.remove(&disk);
        self.map.repair.absent.push(Absence {
            disk,
            since: time(seconds),
            failed: false,
            confirmed: false,
        });
    }

    fn plan(&self, seconds: u64) -> Plan {
        Situation::new(&self.map, &self.counts, &self.seen, time(seconds)).plan(&BTreeSet::new())
    }

    /// Completes moves until none is planned. Returns their number.
    fn converge(&mut self) -> usize {
        let mut count = 0;
        loop {
            let next = Situation::new(&self.map, &self.counts, &self.seen, time(0))
                .next_moves(&self.plan(0));
            if next.is_empty() {
                return count;
            }
            count += next.len();
            for it in next {
                let index = it.placement_group.0 as usize;
                self.map.placement_groups[index].slots[usize::from(it.slot.0)] = it.to;
                let group = &self.map.placement_groups[index];
                let domains: BTreeSet<_> =
                    group.slots.iter().map(|it| self.map.domain_of(*it, group.level)).collect();
                assert_eq!(domains.len(), PROFILE.total());
            }
        }
    }

    /// Checks slots and bytes of the disks that stay.
    fn expect_balanced(&self) {
        let disks = || self.map.disks.iter().filter(|it| !self.map.repair.is_draining(it.disk_id));
        let weights: u64 = disks().map(|it| u64::from(it.weight)).sum();
        for size in [|it: &GroupUsage| it.chunks, |it: &GroupUsage| it.slot_bytes] {
            let total = 6 * self.counts.usage.iter().map(size).sum::<u64>();
            for disk in disks() {
                let groups = self.map.placement_groups.iter().zip(&self.counts.usage);
                let own: u64 = groups
                    .filter(|(it, _)| it.slots.contains(&disk.disk_id))
                    .map(|(_, it)| size(it))
                    .sum();
                let percent = 100 * own * weights / (total * u64::from(disk.weight));
                assert!(
                    (95..105).contains(&percent),
                    "{} has {percent} % of its share of {total}",
                    disk.name
                );
            }
        }
    }
}

#[test]
fn a_new_cluster_moves_nothing() {
    for (hosts, disks) in [(1, 6), (1, 7), (3, 4), (6, 1), (6, 2), (7, 3), (8, 1), (24, 4)] {
        assert_eq!(World::new(hosts, disks, hosts).plan(0), Plan::default(), "{hosts} x {disks}");
    }
}

#[test]
fn new_disks_get_their_share_and_nothing_else_moves() {
    for (hosts, disks, used) in [(7, 1, 6), (10, 1, 6), (12, 3, 8)] {
        let mut world = World::new(hosts, disks, used);
        let needed = 6 * world.map.placement_groups.len() * (hosts - used) / hosts;
        assert!(world.converge() <= needed + hosts);
        world.expect_balanced();
    }
}

#[test]
fn shares_follow_weights_and_draining_disks_become_empty() {
    let mut world = World::new(14, 1, 8);
    world
        .map
        .disks
        .iter_mut()
        .zip([4, 6, 5].into_iter().cycle())
        .for_each(|(it, weight)| it.weight = weight);
    world.map.repair.draining = vec![world.disk(0), world.disk(3)];
    world.converge();
    world.expect_balanced();
    assert!(world.map.placement_groups.iter().all(|it| it.slot_on(world.disk(3)).is_none()));
}

#[test]
fn i9_the_least_redundant_slots_move_first_and_all_disks_help() {
    let mut world = World::new(12, 1, 12);
    [0, 1].into_iter().for_each(|disk| world.vanish(disk, 0));
    assert_eq!(world.plan(599), Plan::default());
    let moves = world.plan(600).moves;
    let absent = moves.iter().map(|it| {
        world.map.absent_slots(&world.map.placement_groups[it.placement_group.0 as usize]).len()
    });
    let mut absent: Vec<_> = absent.collect();
    absent.dedup();
    assert_eq!(absent, [2, 1]);
    assert_eq!(moves.iter().map(|it| it.to).collect::<BTreeSet<_>>().len(), 10);
    world.map.repair.absent[0].failed = true;
    assert_eq!(world.plan(0).moves.len(), moves.len() / 2, "a failed disk does not wait");
}

#[test]
fn i9_repair_waits_for_an_hour_or_an_administrator_if_more_than_m_domains_vanish_together() {
    let mut world = World::new(12, 2, 12);
    (0..4).for_each(|disk| world.vanish(disk, 0));
    assert!(!world.plan(600).moves.is_empty(), "four disks of two hosts");
    world.vanish(4, 30);
    assert!(world.plan(3599).moves.is_empty() && !world.plan(3600).moves.is_empty());
    let alarms = world.seen.status(&world.map, &world.counts, time(700)).alarms;
    assert!(alarms.iter().any(|alarm| alarm.kind == RepairAlarmKind::Outage));
    world.map.repair.absent[4].since = time(240);
    assert!(!world.plan(600).moves.is_empty(), "separate failures");
    world.map.repair.absent[4].since = time(30);
    world.map.repair.absent.iter_mut().for_each(|it| it.confirmed = true);
    assert!(!world.plan(600).moves.is_empty());
}

#[test]
fn i9_slots_move_only_to_disks_with_space() {
    let mut world = World::new(7, 1, 6);
    world.vanish(0, 0);
    let report = DiskReport { total_bytes: 50_000, free_bytes: 50_000, ..DiskReport::default() };
    world.seen.serving.insert(world.disk(6), report);
    let plan = world.plan(600);
    let bytes: u64 =
        plan.moves.iter().map(|it| world.counts.usage_of(it.placement_group).slot_bytes).sum();
    assert!((44_000..=45_000).contains(&bytes), "{bytes}");
    assert_eq!(plan.moves.len() + plan.unplaced_slots, world.map.placement_groups.len());
}

#[test]
fn i9_a_disk_that_is_read_only_or_fails_repeatedly_gives_up_its_slots() {
    use custos_core::health::{
        Suspicion,
        SuspicionKind::{FailsRepeatedly, Other, ReadOnly},
    };
    for (why, leaves) in [(ReadOnly, true), (FailsRepeatedly, true), (Other, false)] {
        let mut world = World::new(8, 1, 8);
        let disk = world.map.placement_groups[0].slots[0];
        let suspect =
            DiskReport { suspect: Some(Suspicion::new(why, "")), ..DiskReport::default() };
        world.seen.serving.insert(disk, suspect);
        let slots = world.map.placement_groups.iter().filter(|it| it.slots.contains(&disk)).count();
        let moves = world.plan(0).moves.iter().filter(|it| it.from == disk).count();
        assert_eq!(moves, if leaves { slots } else { 0 }, "{why:?}");

        let first = &world.map.placement_groups[0];
        let (id, other) = (first.placement_group_id, first.slots[1]);
        world.seen.serving.remove(&other);
        let moves = world.plan(0).moves;
        assert!(moves.iter().all(|it| it.placement_group != id), "lost slots come first");
    }
}

#[test]
fn i9_a_full_disk_gives_up_the_slots_that_it_cannot_complete() {
    let mut world = World::new(8, 1, 8);
    let full = DiskReport { fullness: Fullness::Full, ..DiskReport::default() };
    world.seen.serving.insert(world.map.placement_groups[0].slots[0], full);
    world.counts.incomplete = vec![IncompleteChunks {
        placement_group: PlacementGroupId(0),
        slots: SlotSet(1),
        missing: 1,
        chunks: 1,
    }];
    assert_eq!(
        world.plan(0).moves.iter().map(|it| it.reason).collect::<Vec<_>>(),
        [MoveReason::Full]
    );
}

#[test]
fn i8_a_node_that_claims_huge_disks_gets_at_most_m_slots_of_a_group() {
    let mut world = World::new(4, 6, 3);
    world.map.disks[18..].iter_mut().for_each(|disk| disk.weight = u32::MAX);
    world.converge();
    for group in &world.map.placement_groups {
        assert_eq!(group.level, FailureDomain::Disk);
        assert_eq!(group.slots.iter().filter(|disk| **disk >= world.disk(18)).count(), 2);
    }
}

#[test]
fn i1_slots_that_a_change_of_labels_puts_into_one_failure_domain_are_separated() {
    let mut world = World::new(8, 1, 8);
    world.map.nodes[1].labels = world.map.nodes[0].labels.clone();
    let is_full = |it: &World| it.seen.status(&it.map, &it.counts, time(0)).fully_redundant;
    assert!(!is_full(&world));
    world.converge();
    assert!(is_full(&world));
}

#[test]
fn i1_the_groups_of_a_single_server_spread_over_three_hosts_even_if_those_have_small_disks() {
    for disks in [6, 7] {
        let mut world = World::new(3, disks, 1);
        world.map.disks[..disks].iter_mut().for_each(|disk| disk.weight *= 1000);
        world.seen.spread_over_hosts = true;
        world.converge();
        for group in &world.map.placement_groups {
            let hosts =
                group.slots.iter().map(|it| world.map.domain_of(*it, FailureDomain::Host).0);
            let mut hosts = Vec::from_iter(hosts);
            hosts.sort();
            assert_eq!(hosts, ["0", "0", "1", "1", "2", "2"]);
        }
        assert_eq!(world.plan(0), Plan::default());
    }
}
