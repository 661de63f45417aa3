//! Accepted commands on nodes, disks, placement groups and ledger members.

use custos_core::{
    Actor, DiskId, DiskState, Epoch, FailureDomain, LedgerMember, LedgerMemberId,
    LedgerMemberState, PlacementGroupId, RunId, Timestamp,
};
use custos_ledger::{Command, DiskClaim, GetClusterMap, Outcome, REVOKED_NODES_MAX};

use crate::{
    cluster_world::{
        admit, admit_as, assert_changes_nothing, claim, create, disk_id, map, members,
        new_placement_group, node, node_id, register_disks, register_node, release_disk,
        remove_disk, restore, retire, revoke, with_members, with_nodes,
    },
    world::{World, ask, developer},
};

/// Applies a command that changes the map, and returns how many entries the log gained.
fn change(world: &mut World, command: Command) -> usize {
    let (log, epoch) = (world.log().len(), map(&world.kv).epoch);
    let done = world.execute(&developer(), command);
    assert_eq!(done, Ok(Outcome::MapChanged(Epoch(epoch.0 + 1))));
    world.log().len() - log
}

#[test]
fn the_map_is_returned_only_if_it_is_newer_than_the_known_one() {
    let newer_than = |world: &World, newer_than| ask(&world.kv, GetClusterMap { newer_than });
    let mut world = World::begun();
    assert_eq!(newer_than(&world, Epoch(0)), None, "no node yet");
    world.execute(&developer(), register_node(1)).expect("registered");
    let map = map(&world.kv);
    let node = map.node(node_id(1)).expect("registered");
    assert_eq!((node.name.as_str(), node.registered_at), ("node-1", world.now));
    assert_eq!(newer_than(&world, map.epoch), None);
    let older = Epoch(map.epoch.0 - 1);
    assert_eq!(newer_than(&world, older), Some(Box::new(map)));
}

#[test]
fn i4_the_log_records_changes_of_nodes_and_disks_but_not_restarts() {
    let mut world = with_nodes(2);
    let registered_at = map(&world.kv).nodes[0].registered_at;
    assert_changes_nothing(&mut world, register_node(1));
    assert_changes_nothing(&mut world, register_disks(1, vec![claim(1, 1)]));
    let mut restarted = register_node(1);
    if let Command::RegisterNode { run, .. } = &mut restarted {
        *run = RunId([0xaa; 16]);
    }
    let mut moved = restarted.clone();
    if let Command::RegisterNode { labels, .. } = &mut moved {
        labels.rack = "rack-9".to_owned();
    }
    assert_eq!(change(&mut world, restarted), 0);
    assert_eq!(change(&mut world, moved), 1);
    assert_eq!(map(&world.kv).nodes[0].registered_at, registered_at);
    assert_eq!(change(&mut world, register_disks(1, vec![claim(1, 2)])), 0);
    let larger = DiskClaim { weight: 2000, ..claim(1, 3) };
    assert_eq!(change(&mut world, register_disks(1, vec![larger])), 1);
    assert_eq!(change(&mut world, register_disks(1, vec![claim(8, 1), claim(9, 1)])), 1);
    let disk = map(&world.kv).disk(disk_id(1)).cloned().expect("registered");
    assert_eq!((disk.generation.0, disk.weight), (3, 2000));
}

#[test]
fn i4_a_released_disk_can_return_move_or_be_removed() {
    let mut world = with_nodes(2);
    let disk = |world: &World| {
        let disk = map(&world.kv).disk(disk_id(1)).cloned().expect("stays in the map");
        (disk.node_id, disk.state)
    };
    assert_eq!(change(&mut world, release_disk(1)), 1);
    assert_eq!(disk(&world), (node_id(1), DiskState::Released));
    assert_changes_nothing(&mut world, release_disk(1));
    assert_eq!(change(&mut world, register_disks(1, vec![claim(1, 2)])), 1);
    assert_eq!(change(&mut world, release_disk(1)), 1);
    assert_eq!(change(&mut world, register_disks(2, vec![claim(1, 3)])), 1);
    assert_eq!(disk(&world), (node_id(2), DiskState::InService));
    let detail = world.last_entry().detail().expect("has parameters");
    assert!(detail.contains("previous node node-1"), "{detail}");
    assert_eq!(change(&mut world, release_disk(1)), 1);
    assert_eq!(change(&mut world, remove_disk(1)), 1);
    assert_eq!(disk(&world), (node_id(2), DiskState::Removed));
    assert_changes_nothing(&mut world, remove_disk(1));
}

#[test]
fn i8_a_revocation_affects_the_certificates_that_were_issued_before() {
    let mut world = with_nodes(1);
    let [gateway, storage] = ["gateway/a", "storage/a"].map(node);
    let revoked_at = |world: &World| map(&world.kv).revoked_nodes[0].revoked_at;
    assert_eq!(change(&mut world, revoke("gateway/a")), 1);
    let first = revoked_at(&world);
    assert!(map(&world.kv).is_revoked(&gateway, first));
    assert!(!map(&world.kv).is_revoked(&storage, first));
    let later = Timestamp::from_millis(first.as_millis() + 60_000);
    assert!(!map(&world.kv).is_revoked(&gateway, later), "it was issued afterwards");
    world.now = later;
    assert_eq!(change(&mut world, revoke("gateway/a")), 1);
    assert!(map(&world.kv).is_revoked(&gateway, later));
    assert_eq!(map(&world.kv).revoked_nodes.len(), 1);
}

#[test]
fn i6_placement_groups_get_the_next_ids_and_are_created_once() {
    let mut world = with_nodes(7);
    let host = |disks| new_placement_group(FailureDomain::Host, disks);
    let two = create(&world, vec![host(&[1, 2, 3, 4, 5, 6]), host(&[2, 3, 4, 5, 6, 7])]);
    assert_eq!(change(&mut world, two.clone()), 1);
    assert_changes_nothing(&mut world, two);
    let one = create(&world, vec![host(&[7, 6, 5, 4, 3, 2])]);
    assert_eq!(change(&mut world, one), 1);
    let groups = map(&world.kv).placement_groups;
    let found: Vec<_> = groups.iter().map(|it| (it.placement_group_id, it.epoch.0)).collect();
    let id = PlacementGroupId;
    assert_eq!(found, [(id(0), 15), (id(1), 15), (id(2), 16)]);
    assert_eq!(groups[2].slots[0], disk_id(7));
}

#[test]
fn the_first_adopted_key_is_the_key_of_the_cluster() {
    let mut world = with_nodes(1);
    for key_id in [[1; 8], [2; 8], [1; 8]] {
        let done = world.execute(&developer(), Command::AdoptKey { key_id });
        assert_eq!(done, Ok(Outcome::KeyAdopted([1; 8])));
    }
    assert_eq!(world.log().len(), 4);
}

fn admitted(world: &mut World, command: Command) -> LedgerMember {
    match world.execute(&developer(), command) {
        Ok(Outcome::LedgerMemberAdmitted(member)) => member,
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_ledger_member_keeps_its_id_which_is_never_reused() {
    let mut world = World::begun();
    let first = admitted(&mut world, admit(7));
    let expected = LedgerMember {
        id: LedgerMemberId(1),
        name: "ledger-7".to_owned(),
        endpoint: "https://10.0.1.7:7400".to_owned(),
        token: [7; 16],
        state: LedgerMemberState::Admitted,
        admitted_at: world.now,
    };
    assert_eq!(first, expected);
    assert_eq!(admitted(&mut world, admit(3)).id, LedgerMemberId(2));
    let log = world.log();
    assert_eq!(admitted(&mut world, admit(7)), first);
    assert_eq!(world.log(), log);
    admitted(&mut world, admit_as(7, "ledger-7", "https://10.0.1.22:7400"));
    let moved = admitted(&mut world, admit_as(7, "ledger-one", "https://10.0.1.22:7400"));
    assert_eq!(world.log().len(), log.len() + 2, "each change has an entry");
    assert_eq!((moved.id, moved.admitted_at), (first.id, first.admitted_at));

    let retired = world.execute(&developer(), retire(2));
    let log = world.log();
    assert_eq!(world.execute(&developer(), retire(2)), retired);
    assert_eq!(world.log(), log);
    assert_eq!(members(&world.kv)[1].state, LedgerMemberState::Retired);
    assert_eq!(admitted(&mut world, admit(4)).id, LedgerMemberId(3));
}

#[test]
fn a_restored_ledger_has_a_single_new_member() {
    let mut world = with_members(3);
    let member = admitted(&mut world, restore(9));
    let states: Vec<_> = members(&world.kv).iter().map(|it| (it.id.0, it.state)).collect();
    let (gone, here) = (LedgerMemberState::Retired, LedgerMemberState::Admitted);
    assert_eq!(states, [(1, gone), (2, gone), (3, gone), (4, here)]);
    assert_eq!(admitted(&mut world, restore(9)), member, "a repeated command changes nothing");
    // Its node can take the name and endpoint of a former member.
    let known = admitted(&mut world, admit_as(9, "ledger-1", "https://10.0.1.1:7400"));
    assert_eq!((known.id, known.name.as_str()), (LedgerMemberId(4), "ledger-1"));

    // A single node registers no member, but its ID 1 counts as used.
    let mut world = World::begun();
    assert_eq!(admitted(&mut world, restore(9)).id, LedgerMemberId(2));
    assert_eq!(admitted(&mut world, restore(8)).id, LedgerMemberId(3));
}

#[test]
fn i8_a_removal_revokes_the_certificates_of_a_member_and_a_restore_does_not() {
    let mut world = with_members(3);
    // Cluster time does not follow this step, but the certificate authority does.
    world.now = world.now.plus_days(100);
    let issued_at = world.now;
    let is_revoked = |world: &World, name| map(&world.kv).is_revoked(&node(name), issued_at);
    world.execute(&developer(), retire(3)).expect("retired");
    assert!(is_revoked(&world, "ledger/ledger-3"));
    world.execute(&developer(), revoke("ledger/ledger-2")).expect_err("it is a member");
    world.execute(&developer(), restore(9)).expect("restored");
    assert!(!is_revoked(&world, "ledger/ledger-2"));
    world.execute(&developer(), revoke("ledger/ledger-2")).expect("it is not a member");
    assert!(is_revoked(&world, "ledger/ledger-2"));
}

#[test]
fn i8_invented_revocations_do_not_prevent_those_of_real_nodes() {
    let mut world = with_nodes(1);
    let gateway = Actor { name: "g1".to_owned(), ..Actor::system() };
    world.execute(&gateway, Command::AdoptKey { key_id: [1; 8] }).expect("started");
    for number in 0..=REVOKED_NODES_MAX {
        let done = world.execute(&gateway, revoke(&format!("gateway/x{number}")));
        assert_eq!(done.is_ok(), number < REVOKED_NODES_MAX);
    }
    let storage = format!("storage/{}", map(&world.kv).nodes[0].name);
    for name in ["gateway/g1", &storage] {
        world.execute(&developer(), revoke(name)).expect("revoked");
    }
    assert_eq!(map(&world.kv).nodes[0].endpoint, "", "nobody calls a revoked node");
}

#[test]
fn i10_one_node_cannot_fill_the_map_with_disks() {
    let mut world = with_nodes(1);
    let node = Actor { name: map(&world.kv).nodes[0].name.clone(), ..Actor::system() };
    let disk = |number: u128| DiskClaim { disk_id: DiskId(number.to_be_bytes()), ..claim(1, 1) };
    let mut register = |first| {
        world.execute(&node, register_disks(1, (first..first + 100).map(disk).collect())).is_ok()
    };
    assert_eq!([0, 100, 200].map(&mut register), [true, true, false]);
}
