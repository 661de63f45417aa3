use std::collections::{BTreeMap, BTreeSet};

use custos_core::{
    DiskState, ErasureProfile, ErrorKind, FailureDomain, Rejection, Rule,
    placement::{PLACEMENT_GROUPS_PER_PLAN_MAX, PlacementRejection, plan_placement_groups},
};
use proptest::prelude::*;

use crate::world::{Node, cluster, clusters, create, disk_id, domains_of, host, levels, profiles};

const P4_2: ErasureProfile = ErasureProfile::P4_2;

proptest! {
    #![proptest_config(ProptestConfig::with_cases(128))]

    #[test]
    fn i1_the_slots_of_a_placement_group_are_in_different_failure_domains(
        mut map in clusters(),
        profile in profiles(),
        level in prop::option::of(levels()),
        counts in (1u32..70, 1u32..70),
    ) {
        for count in [counts.0, counts.1] {
            let Ok(plan) = plan_placement_groups(&map, profile, level, Some(count)) else {
                let level = level.unwrap_or(FailureDomain::Disk);
                prop_assert!(map.domains(level).len() < profile.total());
                return Ok(());
            };
            prop_assert_eq!(plan.slots.len(), count as usize);
            for slots in &plan.slots {
                prop_assert_eq!(slots.len(), profile.total());
                prop_assert_eq!(domains_of(&map, plan.level, slots).len(), profile.total());
            }
            // The second plan takes the first one into account.
            create(&mut map, profile, plan);
        }
    }

    #[test]
    fn the_default_level_is_the_largest_with_a_failure_domain_for_each_slot(
        map in clusters(),
        profile in profiles(),
    ) {
        if let Ok(plan) = plan_placement_groups(&map, profile, None, Some(1)) {
            for wider in FailureDomain::ALL.iter().filter(|level| **level < plan.level) {
                prop_assert!(map.domains(*wider).len() < profile.total());
            }
        }
    }

    #[test]
    fn the_same_map_gives_the_same_plan(map in clusters(), profile in profiles()) {
        prop_assert_eq!(
            plan_placement_groups(&map, profile, None, None),
            plan_placement_groups(&map, profile, None, None)
        );
    }
}

#[test]
fn rejections_state_the_number_of_failure_domains() {
    let map = cluster(&[host(&[1, 1]), host(&[1]), host(&[1]), host(&[1])]);
    let rejection =
        plan_placement_groups(&map, P4_2, Some(FailureDomain::Host), None).expect_err("4 hosts");
    assert_eq!(rejection.to_string(), "4+2 needs 6 hosts; the cluster has 4 (and 5 disks)");
    let rejection = plan_placement_groups(&map, P4_2, None, None).expect_err("5 disks");
    assert_eq!(rejection.to_string(), "4+2 needs 6 disks; the cluster has 5 (on 4 hosts)");
    let rejection = Rejection::from(rejection);
    assert_eq!((rejection.kind(), rejection.rule), (ErrorKind::FailedPrecondition, Rule::I1));
    assert_eq!(rejection.field, "failure_domain");
}

#[test]
fn a_count_out_of_range_is_rejected() {
    let map = cluster(&[host(&[1; 6])]);
    for count in [0, PLACEMENT_GROUPS_PER_PLAN_MAX + 1] {
        let rejection =
            plan_placement_groups(&map, P4_2, None, Some(count)).expect_err("out of range");
        assert_eq!(
            rejection,
            PlacementRejection::Count { count, max: PLACEMENT_GROUPS_PER_PLAN_MAX }
        );
        assert_eq!(rejection.kind(), ErrorKind::Invalid);
        assert_eq!(Rejection::from(rejection).rule, Rule::I10);
    }
}

#[test]
fn a_single_node_with_one_disk_for_each_slot_gets_one_placement_group() {
    let mut map = cluster(&[host(&[1; 14])]);
    // The slots are in the order of the names, not the IDs.
    for (disk, name) in map.disks.iter_mut().zip((0..14).rev()) {
        disk.name = format!("disk {name}");
    }
    let plan =
        plan_placement_groups(&map, ErasureProfile::P10_4, None, None).expect("enough disks");
    assert_eq!(plan.level, FailureDomain::Disk);
    assert_eq!(plan.slots, [(0..14).rev().map(disk_id).collect::<Vec<_>>()]);
}

#[test]
fn the_default_count_results_in_about_100_slots_per_disk() {
    let mut map = cluster(&vec![host(&[1, 1]); 6]);
    let plan = plan_placement_groups(&map, P4_2, None, None).expect("6 hosts");
    assert_eq!((plan.level, plan.slots.len()), (FailureDomain::Host, 256));
    create(&mut map, P4_2, plan);
    let rejection = plan_placement_groups(&map, P4_2, None, None).expect_err("enough");
    assert_eq!(
        rejection,
        PlacementRejection::EnoughPlacementGroups {
            profile: P4_2,
            placement_groups: 256,
            disks: 12
        }
    );
    // Each profile is planned separately.
    assert!(plan_placement_groups(&map, ErasureProfile::P8_3, None, None).is_ok());

    let large = cluster(&vec![host(&[1; 12]); 20]);
    assert_eq!(plan_placement_groups(&large, P4_2, None, None).expect("20 hosts").slots.len(), 512);
}

#[test]
fn new_placement_groups_use_new_disks_until_the_slots_are_balanced() {
    let mut map = cluster(&vec![host(&[1]); 6]);
    let plan = plan_placement_groups(&map, P4_2, None, Some(128)).expect("6 hosts");
    create(&mut map, P4_2, plan);
    let wider = cluster(&vec![host(&[1]); 12]);
    (map.nodes, map.disks) = (wider.nodes, wider.disks);
    let plan = plan_placement_groups(&map, P4_2, None, None).expect("12 hosts");
    assert_eq!(plan.slots.len(), 128);
    assert!(plan.slots.iter().flatten().all(|disk| *disk >= disk_id(6)));
}

#[test]
fn removed_disks_get_no_slots() {
    let mut map = cluster(&vec![host(&[1, 1]); 6]);
    map.disks[3].state = DiskState::Removed;
    let plan = plan_placement_groups(&map, P4_2, None, None).expect("6 hosts");
    assert!(plan.slots.iter().flatten().all(|disk| *disk != disk_id(3)));
}

#[test]
fn racks_with_the_same_name_in_different_zones_are_different() {
    let node = |zone, rack| Node { zone, rack, weights: vec![1] };
    let map = cluster(&[node("a", "1"), node("a", "2"), node("b", "1")]);
    let plan = plan_placement_groups(&map, ErasureProfile::P2_1, None, None).expect("3 racks");
    assert_eq!(plan.level, FailureDomain::Rack);
}

#[test]
fn each_disk_shares_a_placement_group_with_every_other_disk() {
    let map = cluster(&vec![host(&[4]); 12]);
    let plan = plan_placement_groups(&map, P4_2, None, None).expect("12 hosts");
    let pairs: BTreeSet<_> = plan
        .slots
        .iter()
        .flat_map(|slots| slots.iter().flat_map(|one| slots.iter().map(move |two| (one, two))))
        .collect();
    assert_eq!(pairs.len(), 12 * 12);
}

#[test]
fn each_disk_has_data_and_parity_slots() {
    let map = cluster(&vec![host(&[4]); 12]);
    let plan = plan_placement_groups(&map, P4_2, None, None).expect("12 hosts");
    let mut parity: BTreeMap<_, usize> = BTreeMap::new();
    for slots in &plan.slots {
        for disk in &slots[P4_2.data()..] {
            *parity.entry(disk).or_default() += 1;
        }
    }
    // Each disk has 128 slots, and a third of all slots are parity.
    for (disk, count) in parity {
        assert!((25..=62).contains(&count), "{count} parity slots on {disk}");
    }
}
