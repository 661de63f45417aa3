//! The cluster: nodes, disks, placement groups, damage, ledger members and backups.

use custos_core::{
    DiskId, FailureDomain, LedgerMemberId, NodeId, NodeRecord, RunId, ShardDamage, Timestamp,
    records::RecordsPolicy,
};
use custos_ledger::{
    Command, DAMAGE_ITEMS_MAX, DAMAGE_TEXT_BYTES_MAX, DISKS_MAX, DISKS_PER_COMMAND_MAX, DiskClaim,
    LEDGER_MEMBERS_EVER_MAX, LEDGER_MEMBERS_MAX, NODES_MAX, PLACEMENT_GROUPS_MAX,
    PLACEMENT_GROUPS_PER_COMMAND_MAX,
};

use super::{long, scenarios, system};
use crate::{
    agency::playback,
    cluster_world::{
        admit, admit_as, claim, create, damage, disk_id, init, new_placement_group, node_id,
        policy_of_days, register_disks, register_node, release_disk, remove_disk, repair, report,
        restore, retire, revoke, shard, with_members, with_nodes, with_placement_group,
    },
    world::{ORIGIN, World, developer, policy, station},
};

const SIX: [u8; 6] = [1, 2, 3, 4, 5, 6];

/// Registers node 1 with some changed fields.
fn node(change: impl FnOnce(&mut NodeRecord)) -> Command {
    let Command::RegisterNode { node_id, name, endpoint, labels, run, signing_key } =
        register_node(1)
    else {
        unreachable!("register_node returns RegisterNode");
    };
    let registered_at = Timestamp::from_millis(0);
    let mut node = NodeRecord { node_id, name, endpoint, labels, run, signing_key, registered_at };
    change(&mut node);
    let NodeRecord { node_id, name, endpoint, labels, run, signing_key, .. } = node;
    Command::RegisterNode { node_id, name, endpoint, labels, run, signing_key }
}

/// ID of one of more than 256 nodes, disks or ledger members.
fn numbered(number: usize) -> [u8; 16] {
    (number as u128 + 1).to_be_bytes()
}

fn numbered_disks(numbers: std::ops::Range<usize>) -> Command {
    let disk = |number| DiskClaim { disk_id: DiskId(numbered(number)), ..claim(1, 1) };
    register_disks(1, numbers.map(disk).collect())
}

/// Disk 1 of another opening.
fn copied(generation: u64) -> DiskClaim {
    DiskClaim { opening: RunId([0xcc; 16]), ..claim(1, generation) }
}

fn disk(claim: DiskClaim) -> Command {
    register_disks(1, vec![claim])
}

fn disk_on_node_2(claim: DiskClaim) -> Command {
    register_disks(2, vec![claim])
}

/// Two nodes; disk 1 is open as generation 7.
fn with_generation_7() -> World {
    let mut world = with_nodes(2);
    world.execute(&developer(), disk(claim(1, 7))).expect("registered");
    world
}

fn damaged(what: &str) -> Command {
    report(1, ShardDamage { what: what.to_owned(), ..damage(1, 0) })
}

fn named(name: &str) -> Command {
    admit_as(2, name, "https://10.0.1.2:7400")
}

fn reached_at(endpoint: &str) -> Command {
    admit_as(2, "ledger-2", endpoint)
}

/// Commands that need a reason.
fn because(reason: &str) -> [Command; 3] {
    let reason = || reason.to_owned();
    [
        Command::RemoveDisk { disk_id: disk_id(1), reason: reason() },
        Command::ReleaseDisk { disk_id: disk_id(1), reason: reason() },
        Command::RetireLedgerMember { id: LedgerMemberId(2), reason: reason() },
    ]
}

scenarios! {
    fn r26_i10_the_origin_must_be_a_valid_log_name(world = World::new()) {
        system: init("", policy()), init("two words", policy()), init("a+b", policy()),
            init("no\u{a0}break", policy()), init("line\n", policy()) => InvalidValue R26 origin;
        system: init(&long(257), policy()) => FieldTooLong I10 origin;
    }

    fn i3_a_cluster_cannot_be_initialised_differently(world = World::begun()) {
        system: init("custos.test/ffff", policy()) => AlreadyExists I3 origin;
        system: init(ORIGIN, policy_of_days(400, 365)) => AlreadyExists I3 policy;
        system: init(ORIGIN, policy()) => done;
        do assert_eq!(world.log().len(), 1);
    }

    fn r10_the_first_policy_keeps_evidence_for_at_least_a_year(world = World::new()) {
        system: init(ORIGIN, policy_of_days(364, 365)), init(ORIGIN, policy_of_days(365, 0))
            => PolicyNotAllowed R10 kinds;
        let low = RecordsPolicy { min_retention_days: 364, ..policy_of_days(364, 364) };
        system: init(ORIGIN, low) => PolicyNotAllowed R10 min_retention_days;
        do assert!(world.kv.is_empty());
        system: init(ORIGIN, policy_of_days(365, 365)) => done;
    }

    fn r23_stations_and_playback_services_cannot_operate_the_cluster(world = with_nodes(1)) {
        let groups = vec![new_placement_group(FailureDomain::Host, &[1])];
        station | playback: register_node(2), disk(claim(2, 1)), remove_disk(1), release_disk(1),
            create(&world, groups), damaged("lost"), repair(1, shard(1, 0)), admit(3), retire(2),
            Command::RecordBackup, restore(9), Command::AdoptKey { key_id: [1; 8] }
            => PermissionDenied R23 actor;
        system: admit(1), admit(2), retire(2) => done;
    }

    fn r14_a_node_needs_a_name_and_a_host(world = with_nodes(1)) {
        developer: node(|it| it.name = String::new()) => FieldRequired R14 name;
        developer: node(|it| it.labels.host = String::new()) => FieldRequired R14 host;
    }

    fn i10_node_texts_have_limits(world = with_nodes(1)) {
        developer: node(|it| it.name = long(65)) => FieldTooLong I10 name;
        developer: node(|it| it.endpoint = long(257)) => FieldTooLong I10 endpoint;
        developer: node(|it| it.labels.zone = long(65)) => FieldTooLong I10 zone;
        developer: node(|it| it.labels.rack = long(65)) => FieldTooLong I10 rack;
        developer: node(|it| it.labels.host = long(65)) => FieldTooLong I10 host;
        developer: node(|it| it.name = "a\nb".to_owned()) => InvalidValue R26 name;
        developer: node(|it| it.endpoint = "a\nb".to_owned()) => InvalidValue R26 endpoint;
        developer: node(|it| it.labels.zone = "a\nb".to_owned()) => InvalidValue R26 zone;
        developer: node(|it| it.labels.rack = "a\nb".to_owned()) => InvalidValue R26 rack;
        developer: node(|it| it.labels.host = "a\nb".to_owned()) => InvalidValue R26 host;
        developer: node(|it| {
            (it.name, it.endpoint) = (long(64), long(256));
            (it.labels.zone, it.labels.rack, it.labels.host) = (long(64), long(64), long(64));
        }) => done;
    }

    fn r14_node_names_and_endpoints_are_unique(world = with_nodes(2)) {
        developer: node(|it| it.name = "node-2".to_owned()) => AlreadyExists R14 name;
        developer: node(|it| it.endpoint = "https://10.0.0.2:7400".to_owned())
            => AlreadyExists R14 endpoint;
        // Nodes inside one process have no endpoint.
        developer: node(|it| it.endpoint.clear()), node(|it| {
            (it.node_id, it.name, it.endpoint) = (node_id(2), "node-2".to_owned(), String::new());
        }) => done;
    }

    fn i10_the_number_of_nodes_is_limited(world = World::begun()) {
        let numbered = |number| node(|it| {
            it.node_id = NodeId(numbered(number));
            (it.name, it.endpoint) = (format!("node-{number}"), String::new());
        });
        do for number in 0..NODES_MAX {
            world.execute(&developer(), numbered(number)).expect("registered");
        };
        developer: numbered(NODES_MAX) => LimitExceeded I10 node_id;
        developer: numbered(0) => done;
    }

    fn r14_an_old_disk_generation_is_rejected(world = with_generation_7()) {
        for generation in [1, 2, 3, 4, 5, 6] {
            developer: disk(claim(1, generation)) => DiskConflict R14 generation;
        }
        // One invalid claim rejects the whole command.
        developer: register_disks(1, vec![claim(9, 1), claim(1, 3)]) => DiskConflict R14 generation;
        developer: release_disk(1) => done;
        developer: disk(copied(7)), disk_on_node_2(copied(7)) => DiskConflict R14 generation;
    }

    fn r14_a_copy_of_a_disk_cannot_register_on_another_node(world = with_generation_7()) {
        developer: disk_on_node_2(copied(7)), disk_on_node_2(claim(1, 7))
            => DiskConflict R14 generation;
        developer: disk_on_node_2(claim(1, 8)), disk_on_node_2(claim(1, 9))
            => DiskConflict R14 node_id;
        developer: disk(claim(1, 8)) => done;
    }

    fn r14_a_released_disk_belongs_to_the_first_node_that_registers_it(
        world = with_generation_7()
    ) {
        developer: release_disk(1), disk(claim(1, 8)) => done;
        developer: disk_on_node_2(copied(8)) => DiskConflict R14 generation;
        developer: disk_on_node_2(claim(1, 9)) => DiskConflict R14 node_id;
        developer: release_disk(1), disk_on_node_2(claim(1, 9)) => done;
        developer: disk(copied(9)) => DiskConflict R14 generation;
    }

    fn r14_a_removed_disk_cannot_register_again(world = with_generation_7()) {
        developer: remove_disk(1) => done;
        developer: disk(claim(1, 9)), release_disk(1) => InvalidState R14 disk;
    }

    fn r14_i10_disk_fields_are_checked(world = with_nodes(1)) {
        developer: register_disks(7, vec![claim(7, 1)]) => NotFound R14 node_id;
        developer: disk(DiskClaim { name: String::new(), ..claim(2, 1) }) => FieldRequired R14 name;
        developer: disk(DiskClaim { name: long(65), ..claim(2, 1) }) => FieldTooLong I10 name;
        developer: disk(DiskClaim { weight: 0, ..claim(2, 1) }) => OutOfRange R14 weight;
        developer: disk(claim(2, 0)) => OutOfRange R14 generation;
        developer: register_disks(1, vec![claim(2, 1), claim(2, 1)]) => InvalidValue R14 disks;
    }

    fn i10_disks_are_limited_per_command_and_cluster(world = with_nodes(1)) {
        let most = DISKS_PER_COMMAND_MAX;
        developer: numbered_disks(0..0), numbered_disks(0..most + 1) => OutOfRange I10 disks;
        do for first in (0..DISKS_MAX - 1).step_by(most) {
            let command = numbered_disks(first..(first + most).min(DISKS_MAX - 1));
            world.execute(&developer(), command).expect("registered");
        };
        developer: numbered_disks(DISKS_MAX..DISKS_MAX + 1) => LimitExceeded I10 disks;
        // A known disk can still be opened again.
        developer: disk(claim(1, 2)) => done;
    }

    fn r14_unknown_disks_and_members_are_rejected(world = with_nodes(1)) {
        developer: remove_disk(9), release_disk(9), report(9, damage(1, 0)) => NotFound R14 disk;
        developer: retire(1) => NotFound R14 member;
        developer: revoke("ledger/ledger-1") => InvalidValue I8 node;
    }

    fn r26_i10_removing_releasing_and_retiring_need_a_reason(world = with_members(2)) {
        developer: register_node(1), disk(claim(1, 1)) => done;
        let reasons = because("");
        for command in reasons {
            developer: command.clone() => FieldRequired R26 reason;
        }
        let reasons = because("two\nlines");
        for command in reasons {
            developer: command.clone() => InvalidValue R26 reason;
        }
        let reasons = because(&long(513));
        for command in reasons {
            developer: command.clone() => FieldTooLong I10 reason;
        }
        developer: Command::RestoreLedger { token: [9; 16], source: String::new() }
            => FieldRequired R26 reason;
    }

    fn i1_the_slots_of_a_placement_group_are_in_different_failure_domains(world = with_nodes(6)) {
        developer: disk(claim(7, 1)) => done;
        let both_on_host_1 = [1, 2, 3, 4, 5, 7];
        let group = |level, disks: &[u8]| vec![new_placement_group(level, disks)];
        // The hosts are in three racks of one zone.
        developer: create(&world, group(FailureDomain::Host, &both_on_host_1)),
            create(&world, group(FailureDomain::Rack, &SIX)),
            create(&world, group(FailureDomain::Zone, &SIX)) => InvalidReference I1 slots;
        developer: create(&world, group(FailureDomain::Disk, &both_on_host_1)) => done;
    }

    fn i1_a_placement_group_needs_distinct_disks_in_service(world = with_nodes(8)) {
        developer: remove_disk(7), release_disk(8) => done;
        let group = |disks: &[u8]| vec![new_placement_group(FailureDomain::Disk, disks)];
        developer: create(&world, group(&[1, 1, 2, 3, 4, 5])),
            create(&world, group(&[1, 2, 3, 4, 5, 7])), create(&world, group(&[1, 2, 3, 4, 5, 8])),
            create(&world, group(&[1, 2, 3, 4, 5, 99])) => InvalidReference I1 slots;
        developer: create(&world, group(&[1, 2, 3, 4, 5])) => InvalidValue I1 slots;
    }

    fn i1_placement_groups_must_be_planned_on_the_current_map(world = with_nodes(6)) {
        let planned = create(&world, vec![new_placement_group(FailureDomain::Host, &SIX)]);
        developer: register_node(7) => done;
        developer: planned => RevisionMismatch I1 planned_at;
    }

    fn i1_a_disk_of_a_placement_group_cannot_be_removed(world = with_placement_group()) {
        developer: remove_disk(3) => ResourceInUse I1 disk;
        developer: release_disk(3) => done;
        developer: remove_disk(3) => ResourceInUse I1 disk;
    }

    fn i10_placement_groups_are_limited_per_command_and_cluster(world = with_nodes(6)) {
        let many = |count| vec![new_placement_group(FailureDomain::Host, &SIX); count];
        let most = PLACEMENT_GROUPS_PER_COMMAND_MAX;
        developer: create(&world, many(0)) => OutOfRange I10 placement_groups;
        developer: create(&world, many(most + 1)) => OutOfRange I10 placement_groups;
        do for _ in 0..PLACEMENT_GROUPS_MAX / most {
            let command = create(&world, many(most));
            world.execute(&developer(), command).expect("created");
        };
        developer: create(&world, many(1)) => LimitExceeded I10 placement_groups;
    }

    fn r26_i10_a_damage_description_is_one_short_line(world = with_nodes(1)) {
        developer: damaged(&long(DAMAGE_TEXT_BYTES_MAX + 1)) => FieldTooLong I10 what;
        developer: damaged("two\nlines") => InvalidValue R26 what;
    }

    fn i10_the_number_of_damaged_shards_is_limited(world = with_nodes(1)) {
        developer: report(1, damage(1, 0)) => done;
        // Key 0x05 holds the count.
        do world.kv.insert(vec![0x05], DAMAGE_ITEMS_MAX.to_be_bytes().to_vec());
        developer: report(1, damage(2, 0)) => LimitExceeded I10 damage;
        developer: report(1, damage(1, 0)), repair(1, shard(1, 0)), report(1, damage(2, 0)) => done;
    }

    fn r14_r26_i10_ledger_member_fields_are_checked(world = with_members(1)) {
        developer: named("") => FieldRequired R14 name;
        developer: named("two\nlines") => InvalidValue R26 name;
        developer: reached_at("https://a\u{7f}") => InvalidValue R26 endpoint;
        developer: named(&long(65)) => FieldTooLong I10 name;
        developer: reached_at(&long(257)) => FieldTooLong I10 endpoint;
        developer: admit_as(2, &long(64), &long(256)) => done;
    }

    fn r14_ledger_member_names_and_endpoints_are_unique(world = with_members(2)) {
        for number in [1, 3] {
            developer: admit_as(number, "ledger-2", "https://10.0.1.99:7400")
                => AlreadyExists R14 name;
            developer: admit_as(number, "another", "https://10.0.1.2:7400")
                => AlreadyExists R14 endpoint;
        }
        // A retired member frees its name and endpoint.
        developer: retire(2), admit_as(3, "ledger-2", "https://10.0.1.2:7400") => done;
    }

    fn r14_a_retired_ledger_member_cannot_return(world = with_members(3)) {
        developer: retire(2) => done;
        developer: admit(2), admit_as(2, "ledger-two", "https://10.0.1.22:7400")
            => InvalidState R14 token;
    }

    fn r14_the_last_ledger_member_cannot_be_retired(world = with_members(2)) {
        developer: retire(1) => done;
        developer: retire(2) => QuorumRequired R14 member;
        developer: retire(0), retire(3), retire(u64::MAX) => NotFound R14 member;
    }

    fn r14_only_a_single_ledger_member_can_lack_an_endpoint(world = World::begun()) {
        developer: admit_as(1, "ledger-1", "") => done;
        developer: admit(2) => InvalidState R14 endpoint;
        developer: admit(1) => done;
        developer: reached_at("") => FieldRequired R14 endpoint;
        developer: admit(2) => done;
        developer: admit_as(1, "ledger-1", "") => FieldRequired R14 endpoint;
        developer: retire(2), admit_as(1, "ledger-1", "") => done;
    }

    fn i10_a_ledger_group_has_at_most_9_members(world = with_members(9)) {
        do assert_eq!(LEDGER_MEMBERS_MAX, 9);
        developer: admit(10) => LimitExceeded I10 members;
        developer: admit(1), retire(1), admit(10) => done;
    }

    fn i10_the_number_of_ledger_members_ever_is_limited(world = World::begun()) {
        let numbered = |number: usize| Command::AdmitLedgerMember {
            token: numbered(number),
            name: format!("ledger-{number}"),
            endpoint: format!("https://ledger-{number}:7400"),
        };
        do for number in 0..LEDGER_MEMBERS_EVER_MAX {
            world.execute(&developer(), numbered(number)).expect("admitted");
            if number > 0 {
                world.execute(&developer(), retire(number as u64)).expect("retired");
            }
        };
        developer: numbered(LEDGER_MEMBERS_EVER_MAX) => LimitExceeded I10 members;
    }
}
