//! Slot moves, drains, and the evidence that repair must complete.

use custos_core::{
    Actor, DiskId, FailureDomain, PlacementGroupId,
    RejectionCode::{self, *},
    ShardSlot,
    records::RecordsPolicy,
    repair::{Absence, MoveId, MoveReason, PlannedMove},
};
use custos_ledger::{
    Command, DiskClaim, Envelope, GetRepairCounts, ListGroupItems, holdings::copied_statement,
    repair::*,
};

use crate::{
    cluster_world::{
        self, claim, damage, disk_id, list_damage, map, node_id, node_key, register_disks,
        register_node, remove_disk, with_placement_group,
    },
    holdings::{holding, open, seal_with},
    world::{World, abort, ask, developer, id, parts, records_of, station},
};

const GROUP: PlacementGroupId = PlacementGroupId(0);

/// Slots 0 to 5 are on disks 1 to 6. Disks 7 to 9 are on other nodes, and disk 12 is on node 2.
fn world() -> World {
    let mut world = with_placement_group();
    for (node, disk) in [(7, 7), (8, 8), (9, 9), (2, 12)] {
        world.execute(&developer(), register_node(node)).expect("registered");
        world
            .execute(&developer(), register_disks(node, vec![claim(disk, 1)]))
            .expect("registered");
    }
    world
}

/// Returns the node of the reporting disk, or an administrator.
fn sender(world: &World, command: &RepairCommand) -> Actor {
    let map = map(&world.kv);
    let node = command.reporting_disk().and_then(|disk| map.node(map.disk(disk)?.node_id));
    node.map_or_else(developer, |node| Actor { name: node.name.clone(), ..Actor::system() })
}

#[track_caller]
fn done(world: &mut World, command: RepairCommand) -> Envelope {
    let envelope = world.envelope(&sender(world, &command), Command::Repair(command));
    world.apply(&envelope).expect("accepted");
    envelope
}

#[track_caller]
fn rejected(world: &mut World, command: RepairCommand, code: RejectionCode) {
    let before = records_of(&world.kv);
    let rejection =
        world.execute(&sender(world, &command), Command::Repair(command)).expect_err("rejected");
    assert_eq!(rejection.code, code, "{rejection}");
    assert!(records_of(&world.kv) == before, "the state has changed");
}

/// Moves slots from their first disks.
fn begin(moves: &[(u8, u8)]) -> RepairCommand {
    let planned = |&(slot, to): &(u8, u8)| PlannedMove {
        placement_group: GROUP,
        slot: ShardSlot(slot),
        from: disk_id(slot + 1),
        to: disk_id(to),
        reason: MoveReason::Drain,
    };
    RepairCommand::BeginMoves(BeginMoves { moves: moves.iter().map(planned).collect() })
}

fn first_move(world: &World) -> MoveId {
    map(&world.kv).placement_groups[0].moves[0].id(GROUP)
}

fn copied(id: MoveId) -> RepairCommand {
    copied_by(id.to.0[0], id, id)
}

fn copied_by(node: u8, signed: MoveId, id: MoveId) -> RepairCommand {
    let signature = node_key(node).sign(copied_statement(signed));
    RepairCommand::ReportCopied(ReportCopied { id, signature })
}

fn finish(id: MoveId) -> RepairCommand {
    RepairCommand::FinishMoves(FinishMoves { moves: vec![id] })
}

fn cancel(id: MoveId) -> RepairCommand {
    RepairCommand::CancelMoves(CancelMoves { moves: vec![id], reason: "test".to_owned() })
}

fn drain(disks: &[u8]) -> RepairCommand {
    RepairCommand::DrainDisks(DrainDisks {
        disks: disks.iter().copied().map(disk_id).collect(),
        cancel: false,
    })
}

fn remove(node: u8) -> RepairCommand {
    RepairCommand::RemoveNode(RemoveNode { node: node_id(node), reason: "test".to_owned() })
}

fn report(disk: u8, slot: u8, condition: SlotCondition) -> RepairCommand {
    RepairCommand::ReportSlot(ReportSlot {
        disk: disk_id(disk),
        placement_group: GROUP,
        slot: ShardSlot(slot),
        evidence: vec![id(1)],
        condition,
    })
}

/// Seals evidence 1 without the shard of slot 5.
fn seal(world: &mut World) -> Envelope {
    world.execute(&station(), open(1)).expect("opened");
    let holdings = (0..5).map(|slot| holding(&parts(100), slot + 1, slot, &[0, 1])).collect();
    let seal = world.envelope(&station(), seal_with(parts(100), holdings));
    world.apply(&seal).expect("sealed");
    seal
}

pub(crate) fn every_command() -> (World, Vec<Envelope>) {
    let mut world = world();
    let mut sent = vec![done(&mut world, begin(&[(0, 7), (2, 8)])), seal(&mut world)];
    let first = first_move(&world);
    let absent =
        vec![Absence { disk: disk_id(3), since: world.now, failed: true, confirmed: false }];
    let commands = [
        copied(first),
        finish(first),
        cancel(first),
        report(7, 0, SlotCondition::Complete),
        remove(1),
        drain(&[4]),
        RepairCommand::ReportAbsence(ReportAbsence { absent, returned: vec![disk_id(2)] }),
        RepairCommand::SetMaintenance(SetMaintenance { node: node_id(5), duration_seconds: 60 }),
        RepairCommand::UpdateSettings(UpdateSettings {
            paused: Some(false),
            bytes_per_second: Some(1 << 20),
            delay_seconds: Some(5),
        }),
    ];
    sent.extend(commands.map(|command| done(&mut world, command)));
    (world, sent)
}

#[test]
fn i1_moves_keep_the_slots_in_different_failure_domains() {
    let mut world = world();
    for moves in
        [&[(0, 2)][..], &[(0, 1)], &[(0, 12)], &[(0, 99)], &[(0, 7), (1, 7)], &[(1, 7), (0, 12)]]
    {
        rejected(&mut world, begin(moves), InvalidReference);
    }
    rejected(&mut world, begin(&[(6, 8)]), RevisionMismatch);
    rejected(&mut world, begin(&[(0, 7), (0, 8)]), RevisionMismatch);
    rejected(&mut world, begin(&[(0, 7), (1, 8), (2, 9)]), LimitExceeded);
    done(&mut world, begin(&[(1, 12)]));
}

#[test]
fn i8_a_move_is_done_only_after_its_receiver_has_reported_this_copy() {
    let mut world = world();
    done(&mut world, begin(&[(0, 7)]));
    let earlier = first_move(&world);
    done(&mut world, cancel(earlier));
    done(&mut world, begin(&[(0, 7)]));
    let id = first_move(&world);
    rejected(&mut world, copied(earlier), InvalidState);
    rejected(&mut world, copied(MoveId { to: disk_id(8), ..id }), InvalidState);
    let by_other = world.execute(&developer(), Command::Repair(copied(id)));
    assert_eq!(by_other.expect_err("rejected").code, PermissionDenied);
    // A member that forwards the report can give it any actor.
    rejected(&mut world, copied_by(8, id, id), PermissionDenied);
    rejected(&mut world, copied_by(7, earlier, id), PermissionDenied);
    rejected(&mut world, finish(id), InvalidState);
    done(&mut world, copied(id));
    [1, 7].into_iter().for_each(|node| rejected(&mut world, remove(node), ResourceInUse));

    done(&mut world, finish(id));
    let group = map(&world.kv).placement_groups.remove(0);
    assert_eq!(
        (group.slots[0], group.epoch, group.moves),
        (disk_id(7), map(&world.kv).epoch, vec![])
    );
    done(&mut world, remove(1));
}

#[test]
fn i9_slots_that_are_missing_or_moving_at_the_seal_are_incomplete_until_their_disks_report() {
    let mut world = world();
    let incomplete = |world: &World| {
        let counts = ask(&world.kv, GetRepairCounts { with_usage: false });
        counts.incomplete.iter().map(|it| (it.slots.0, it.missing)).collect::<Vec<_>>()
    };
    done(&mut world, begin(&[(0, 7)]));
    seal(&mut world);
    assert_eq!(incomplete(&world), [(0b10_0001, 1)]);
    for (disk, slot) in [(1, 0), (7, 0), (5, 5)] {
        rejected(&mut world, report(disk, slot, SlotCondition::Complete), InvalidState);
    }
    rejected(&mut world, report(8, 0, SlotCondition::Unreadable), InvalidState);
    let moving = first_move(&world);
    for command in [
        cancel(moving),
        report(1, 0, SlotCondition::Complete),
        report(6, 5, SlotCondition::Complete),
    ] {
        assert_ne!(incomplete(&world), []);
        done(&mut world, command);
    }
    assert_eq!(incomplete(&world), []);

    for command in [open(2), open(3), abort(3)] {
        world.execute(&station(), command).expect("accepted");
    }
    for (incomplete_only, expected) in [(false, vec![id(1), id(2)]), (true, vec![id(2)])] {
        let page = ask(
            &world.kv,
            ListGroupItems { placement_group: GROUP, after: None, limit: 9, incomplete_only },
        );
        assert_eq!(page.items.iter().map(|it| it.evidence_id).collect::<Vec<_>>(), expected);
    }
}

#[test]
fn impossible_drains_and_settings_are_rejected() {
    let mut world = world();
    done(&mut world, drain(&[1, 2, 7, 8]));
    rejected(&mut world, drain(&[12]), InsufficientDisks);
    rejected(&mut world, drain(&[99]), NotFound);
    rejected(&mut world, begin(&[(0, 7)]), InvalidReference);
    for (bytes_per_second, delay_seconds) in [(Some(0), None), (None, Some(u32::MAX))] {
        let settings = UpdateSettings { paused: Some(true), bytes_per_second, delay_seconds };
        rejected(&mut world, RepairCommand::UpdateSettings(settings), OutOfRange);
    }
    let by_station = world.execute(&station(), Command::Repair(drain(&[3])));
    assert_eq!(by_station.expect_err("rejected").code, PermissionDenied);
}

#[test]
fn i8_a_decommissioned_disk_can_return_to_drain_while_evidence_is_unreadable() {
    let mut world = world();
    seal(&mut world);
    world.execute(&developer(), remove_disk(7)).expect("removed");
    let again = register_disks(7, vec![claim(7, 2)]);
    world.execute(&developer(), again.clone()).expect_err("nothing is unreadable");
    done(&mut world, report(6, 5, SlotCondition::Unreadable));
    world.execute(&developer(), again).expect("registered");
    assert!(map(&world.kv).repair.is_draining(disk_id(7)));
}

#[test]
fn i1_a_decommissioned_disk_returns_in_an_outage_or_for_its_absent_successor() {
    // Disk 7 is decommissioned. Disk 8 is on its node, and has its name if it is its successor.
    for (protocol, name, absent, expected) in [
        (2, "disk 8", &[1, 2][..], None),
        (2, "disk 8", &[1, 2, 3], Some(Readmission::Draining)),
        (2, "disk 7", &[1], None),
        (2, "disk 7", &[8], Some(Readmission::InPlace)),
        (1, "disk 7", &[1, 2, 3, 8], None),
    ] {
        let mut world = World::begun_with(RecordsPolicy::standard(), protocol);
        let nodes =
            (1..=7).flat_map(|it| [register_node(it), register_disks(it, vec![claim(it, 1)])]);
        let other = DiskClaim { name: name.to_owned(), ..claim(8, 1) };
        for command in nodes.chain([register_disks(7, vec![other]), remove_disk(7)]) {
            world.execute(&developer(), command).expect("done");
        }
        let group = cluster_world::new_placement_group(FailureDomain::Host, &[1, 2, 3, 4, 5, 6]);
        let create = cluster_world::create(&world, vec![group]);
        world.execute(&developer(), create).expect("created");
        let absence = |it: &u8| Absence {
            disk: disk_id(*it),
            since: world.now,
            failed: false,
            confirmed: false,
        };
        let report =
            ReportAbsence { absent: absent.iter().map(absence).collect(), returned: vec![] };
        done(&mut world, RepairCommand::ReportAbsence(report));

        let returned = world.execute(&developer(), register_disks(7, vec![claim(7, 2)]));
        let found = returned.ok().map(|_| match map(&world.kv).repair.is_draining(disk_id(7)) {
            true => Readmission::Draining,
            false => Readmission::InPlace,
        });
        assert_eq!(found, expected, "{protocol} {name} {absent:?}");
    }
}

#[test]
fn i9_damage_that_no_repair_would_end_is_not_kept() {
    let mut world = world();
    world.execute(&developer(), remove_disk(8)).expect("removed");
    for disk in [1, 7, 8] {
        world.execute(&developer(), cluster_world::report(disk, damage(1, 0))).expect("noted");
    }
    let absent = [1, 7].map(|it| Absence {
        disk: disk_id(it),
        since: world.now,
        failed: false,
        confirmed: false,
    });
    done(
        &mut world,
        RepairCommand::ReportAbsence(ReportAbsence { absent: absent.into(), returned: vec![] }),
    );
    assert_eq!(list_damage(&world.kv).len(), 1, "that of the assigned disk");
    done(&mut world, begin(&[(0, 9)]));
    let id = first_move(&world);
    done(&mut world, copied(id));
    done(&mut world, finish(id));
    assert_eq!(list_damage(&world.kv), []);
}

#[test]
fn i10_a_node_cannot_fill_the_cluster_map_with_disks_that_it_replaces() {
    let mut world = world();
    let node = sender(&world, &report(7, 0, SlotCondition::Incomplete));
    let mut apply = |actor: &Actor, command| {
        let envelope = world.envelope(actor, command);
        custos_ledger::apply(&mut world.kv, &envelope, world.now)
    };
    for round in 0..8_u128 {
        let disks = (0..128).map(|number| DiskId((1 + 128 * round + number).to_be_bytes()));
        let claims = disks.clone().map(|disk_id| DiskClaim { disk_id, ..claim(7, 1) }).collect();
        let rejection = apply(&node, register_disks(7, claims)).err().map(|it| it.code);
        assert_eq!(rejection, (round == 7).then_some(LimitExceeded));
        for disk_id in disks.filter(|_| rejection.is_none()) {
            apply(&developer(), Command::RemoveDisk { disk_id, reason: "replaced".to_owned() })
                .expect("removed");
        }
    }
}
