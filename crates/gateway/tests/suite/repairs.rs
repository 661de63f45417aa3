//! Repair in a simulation with the real gateway, ledger, planner and workers (invariant I9).

use custos_core::{
    ChunkIndex, CustodyEvent, ErasureProfile, LogIndex, NodeId, PlacementGroupId, Receipt,
    ShardDamage, ShardRead, ShardSlot, ShardWrite, Timestamp, WritePurpose,
    repair::{MoveId, MoveReason, PlannedMove, RepairAlarmKind},
};
use custos_ledger::{
    Command, ListEntries,
    repair::{
        BeginMoves, DrainDisks, FinishMoves, RepairCommand, ReportSlot, SetMaintenance,
        SlotCondition, UpdateSettings,
    },
};
use custos_ledger::{holdings::copied_statement, repair::ReportCopied};
use custos_ports::{Cluster, LedgerExt, ShardStore, fakes::Fault};

use crate::rig::{
    CHUNK, Rig, footage, officer,
    simulation::{Failure, Simulation, disk_id, number_of},
};

/// A short run fails one of this many steps. A long run fails each.
const STRIDE: usize = 23;

/// One placement group on the first six disks, with one evidence item.
async fn loaded(disks: usize, len: usize) -> (Simulation, Receipt, Vec<u8>) {
    let (rig, bytes) = (Rig::with_hosts(ErasureProfile::P4_2, disks, disks), footage(len));
    let receipt = rig.put(1, &bytes).await.expect("uploaded");
    (Simulation::start(rig), receipt, bytes)
}

fn drain(disk: usize) -> RepairCommand {
    RepairCommand::DrainDisks(DrainDisks { disks: vec![disk_id(disk)], cancel: false })
}

fn settings(delay_seconds: u32, bytes_per_second: u64) -> RepairCommand {
    let (delay_seconds, bytes_per_second) = (Some(delay_seconds), Some(bytes_per_second));
    RepairCommand::UpdateSettings(UpdateSettings { paused: None, delay_seconds, bytes_per_second })
}

fn slots(sim: &Simulation) -> Vec<usize> {
    sim.ledger.map().placement_groups[0].slots.iter().copied().map(number_of).collect()
}

async fn alarms(sim: &Simulation) -> Vec<RepairAlarmKind> {
    sim.status().await.alarms.iter().map(|alarm| alarm.kind).collect()
}

#[derive(Debug, Clone, Copy)]
enum Scenario {
    Repair,
    Drain,
    Fallback,
}

/// Runs a scenario while evidence is uploaded and read. Returns the number of its steps.
async fn run(scenario: Scenario, failure: Option<(usize, Failure)>) -> usize {
    println!("{scenario:?} with {failure:?}");
    let rig = Rig::with_hosts(ErasureProfile::P4_2, 8, 8);
    rig.gateway
        .create_placement_groups(&officer(), ErasureProfile::P4_2, None, Some(1))
        .await
        .expect("created");
    let groups = rig.ledger.map().placement_groups;
    let victim =
        number_of(*groups[0].slots.iter().find(|it| groups[1].slots.contains(it)).expect("shared"));
    if let Scenario::Fallback = scenario {
        rig.fail(&[victim], Fault::Offline);
    }
    let (large, small) = (footage(CHUNK + 1), footage(100));
    let mut sealed = vec![(rig.put(1, &large).await.expect("uploaded"), &large, 18)];
    let open = rig.start_put(2, &large).await.expect("uploaded").evidence_id();
    let mut sim = Simulation::start(rig);
    sim.command(settings(4, 1 << 30)).await;
    failure.inspect(|(step, failure)| sim.fail_at(*step, *failure));
    match scenario {
        Scenario::Repair => sim.fail(&[victim], Fault::Offline),
        Scenario::Drain => sim.command(drain(victim)).await,
        Scenario::Fallback => sim.fail(&[victim], Fault::None),
    }
    for key in 3..7 {
        sim.pass(4).await;
        sealed.push((sim.put(key, &small).await.expect("uploaded"), &small, 6));
        for (receipt, bytes, _) in &sealed {
            sim.check(receipt, bytes).await;
        }
    }
    sim.settle().await;
    assert_eq!(
        sim.open_new(2).await.durable_offset(),
        CHUNK as u64,
        "acknowledged bytes of {open}"
    );
    sealed.push((sim.put(2, &large).await.expect("resumed"), &large, 18));
    sim.settle().await;
    for (receipt, bytes, shards) in &sealed {
        assert_eq!(sim.assigned_shards(receipt.evidence_id).await, *shards);
        sim.check(receipt, bytes).await;
    }
    sim.steps()
}

async fn fail_at_every_step(scenario: Scenario) {
    let stride = custos_testkit::short_or_long(STRIDE, 1);
    let steps = run(scenario, None).await;
    assert!(steps > 30, "{steps} steps");
    let failures = [Failure::Crash, Failure::Partition, Failure::Loss, Failure::PeerLoss];
    let cases = (1..=steps).flat_map(|step| failures.map(|failure| (step, failure)));
    for case in cases.step_by(stride) {
        run(scenario, Some(case)).await;
    }
}

#[tokio::test(start_paused = true)]
async fn i9_a_repair_survives_a_failure_at_every_step() {
    fail_at_every_step(Scenario::Repair).await;
}

#[tokio::test(start_paused = true)]
async fn i9_a_drain_survives_a_failure_at_every_step() {
    fail_at_every_step(Scenario::Drain).await;
}

#[tokio::test(start_paused = true)]
async fn i9_the_return_from_fallback_disks_survives_a_failure_at_every_step() {
    fail_at_every_step(Scenario::Fallback).await;
}

#[tokio::test(start_paused = true)]
async fn i9_a_disk_is_repaired_after_ten_minutes_and_not_if_it_returns_before() {
    let (mut sim, receipt, bytes) = loaded(7, 1000).await;
    for fault in [Fault::Offline, Fault::None, Fault::Offline] {
        sim.fail(&[2], fault);
        sim.pass(590).await;
    }
    assert_eq!(sim.written_bytes(), 0);
    sim.pass(30).await;
    assert_eq!(slots(&sim), [0, 1, 6, 3, 4, 5]);
    sim.fail(&[0, 1], Fault::Offline);
    sim.check(&receipt, &bytes).await;
    sim.pass(620).await;
    assert_eq!(alarms(&sim).await, [RepairAlarmKind::LastFailure, RepairAlarmKind::NoSpace]);
}

#[tokio::test(start_paused = true)]
async fn i9_a_disk_that_returns_during_its_repair_keeps_its_slot() {
    let (mut sim, ..) = loaded(7, 12 * CHUNK).await;
    sim.command(settings(0, 64 << 10)).await;
    sim.fail(&[2], Fault::Offline);
    sim.pass(30).await;
    assert!((1..6).contains(&sim.stores[6].keys().len()), "the rate limits the repair");
    sim.fail(&[2], Fault::None);
    sim.settle().await;
    assert_eq!(slots(&sim), [0, 1, 2, 3, 4, 5]);
}

#[tokio::test(start_paused = true)]
async fn i9_the_rate_rises_as_redundancy_falls() {
    let mut received = Vec::new();
    for lost in [&[][..], &[0], &[0, 1]] {
        let (mut sim, ..) = loaded(7, 40 * CHUNK).await;
        sim.command(settings(0, 64 << 10)).await;
        sim.command(drain(0)).await;
        sim.fail(lost, Fault::Offline);
        sim.pass(150).await;
        let report = sim.workers[&6].report();
        received.push((report.read_bytes + report.written_bytes) / 150 / 1024);
    }
    assert!(matches!(received[..], [12..24, 48..96, 192..300]), "{received:?} KiB/s");
}

#[tokio::test(start_paused = true)]
async fn i9_maintenance_delays_repair_until_its_end() {
    let (mut sim, ..) = loaded(7, 1000).await;
    let node = NodeId(disk_id(2).0);
    sim.command(RepairCommand::SetMaintenance(SetMaintenance { node, duration_seconds: 1200 }))
        .await;
    sim.fail(&[2], Fault::Offline);
    sim.pass(1190).await;
    assert_eq!(sim.written_bytes(), 0);
    sim.pass(30).await;
    assert!(sim.status().await.fully_redundant);
}

#[tokio::test(start_paused = true)]
async fn i9_a_move_continues_after_a_crash_without_copying_again() {
    let (mut sim, receipt, _) = loaded(7, 70 * CHUNK).await;
    for key in 2..72 {
        sim.put(key, &footage(1)).await.expect("uploaded");
    }
    sim.command(drain(0)).await;
    sim.pass(14).await;
    let (total, copied) = (sim.stores[0].status().await, sim.stores[6].status().await);
    assert!((1..70).contains(&copied.shards));
    sim.restart(6);
    sim.settle().await;
    assert_eq!(sim.written_bytes(), total.payload_bytes - copied.payload_bytes);
    assert_eq!(sim.assigned_shards(receipt.evidence_id).await, 6 * 71);
}

#[tokio::test(start_paused = true)]
async fn i1_the_chunks_of_an_open_upload_are_repaired() {
    let (mut sim, ..) = loaded(8, 1).await;
    let bytes = footage(2 * CHUNK + 1);
    let id = sim.start_put(2, &bytes).await.expect("uploaded").evidence_id();
    sim.command(settings(0, 1 << 30)).await;
    sim.fail(&[0, 1], Fault::Offline);
    sim.settle().await;
    assert_eq!(sim.assigned_shards(id).await, 12);
}

#[tokio::test(start_paused = true)]
async fn i1_evidence_that_a_gateway_with_an_old_map_writes_follows_the_moved_slot() {
    let (mut sim, ..) = loaded(7, 1).await;
    sim.cluster.lag(usize::MAX);
    sim.command(drain(0)).await;
    sim.settle().await;
    let late = sim.put(2, &footage(10)).await.expect("uploaded");
    assert_eq!((sim.stores[0].keys().len(), sim.status().await.misplaced_chunks), (1, 1));
    sim.fail(&[0], Fault::Offline);
    sim.settle().await;
    assert_eq!(sim.assigned_shards(late.evidence_id).await, 6);
}

#[tokio::test(start_paused = true)]
async fn i9_unreadable_evidence_raises_an_alarm_and_does_not_block_the_repair_of_the_rest() {
    let (mut sim, lost, bytes) = loaded(7, 1000).await;
    sim.lose_shards(1).await;
    sim.lose_shards(2).await;
    let other = sim.put(2, &bytes).await.expect("uploaded");
    sim.fail(&[0], Fault::Offline);
    sim.pass(640).await;
    assert_eq!(sim.assigned_shards(other.evidence_id).await, 6);
    assert_eq!(alarms(&sim).await, [RepairAlarmKind::Unreadable]);

    // The old disk has the shard that makes it readable again.
    sim.fail(&[0], Fault::None);
    sim.workers.values().for_each(|worker| worker.request_audit());
    sim.settle().await;
    assert_eq!(sim.assigned_shards(lost.evidence_id).await, 6);
}

#[tokio::test(start_paused = true)]
async fn i9_more_than_m_absent_slots_move_once_their_disks_are_drained_and_no_shard_is_deleted() {
    let (mut sim, receipt, _) = loaded(9, 1000).await;
    sim.fail(&[0, 1, 2], Fault::Offline);
    sim.command(drain(0)).await;
    sim.command(drain(1)).await;
    sim.pass(60).await;
    assert_eq!(slots(&sim)[..3], [0, 1, 2], "disk 2 can return");
    sim.command(drain(2)).await;
    sim.pass(120).await;
    assert!(slots(&sim).iter().all(|disk| *disk > 2), "{:?}", slots(&sim));
    assert_eq!(alarms(&sim).await, [RepairAlarmKind::Unreadable]);

    sim.fail(&[0, 1, 2], Fault::None);
    sim.workers.values().for_each(|worker| worker.request_audit());
    sim.settle().await;
    assert_eq!(sim.assigned_shards(receipt.evidence_id).await, 6);
}

#[tokio::test(start_paused = true)]
async fn i9_redundancy_stays_full_when_evidence_is_sealed_during_a_drain() {
    let (mut sim, _, bytes) = loaded(7, 1000).await;
    sim.stop_worker(6);
    sim.command(drain(0)).await;
    sim.pass(10).await;
    sim.put(2, &bytes).await.expect("uploaded");
    let status = sim.status().await;
    assert_eq!((status.moves.len(), status.fully_redundant), (1, true));
}

/// Begins to move slot 0 to disk 6, whose node reports a copy that it has not made.
async fn falsely_copied(sim: &mut Simulation) -> MoveId {
    sim.stop_worker(6);
    let placement_group = PlacementGroupId(0);
    let planned = PlannedMove {
        placement_group,
        slot: ShardSlot(0),
        from: disk_id(0),
        to: disk_id(6),
        reason: MoveReason::Rebalance,
    };
    sim.command(RepairCommand::BeginMoves(BeginMoves { moves: vec![planned] })).await;
    let id = sim.ledger.map().placement_groups[0].moves[0].id(placement_group);
    let node = sim.ledger.map().disk(id.to).expect("a disk").node_id;
    let signature = custos_ports::fakes::node_key(node).sign(copied_statement(id));
    sim.command(RepairCommand::ReportCopied(ReportCopied { id, signature })).await;
    id
}

#[tokio::test(start_paused = true)]
async fn i8_a_node_that_reports_a_copy_that_it_lacks_does_not_get_the_slot() {
    let (mut sim, receipt, _) = loaded(8, 1000).await;
    falsely_copied(&mut sim).await;
    sim.command(drain(0)).await;
    sim.settle().await;
    assert_eq!((slots(&sim)[0], sim.assigned_shards(receipt.evidence_id).await), (7, 6));
}

#[tokio::test(start_paused = true)]
async fn i8_a_node_cannot_avoid_the_samples_by_reporting_evidence_as_unreadable() {
    let (mut sim, receipt, _) = loaded(7, 1000).await;
    sim.pass(2).await;
    let MoveId { placement_group, slot, to: disk, .. } = falsely_copied(&mut sim).await;
    let (evidence, condition) = (vec![receipt.evidence_id], SlotCondition::Unreadable);
    sim.command(RepairCommand::ReportSlot(ReportSlot {
        disk,
        placement_group,
        slot,
        evidence,
        condition,
    }))
    .await;
    sim.settle().await;
    assert_eq!(slots(&sim)[0], 0);
}

#[tokio::test(start_paused = true)]
async fn i8_a_receiver_that_never_copies_loses_the_repair_to_another() {
    let (mut sim, ..) = loaded(8, 1000).await;
    sim.stop_worker(6);
    sim.command(settings(0, 1 << 30)).await;
    sim.fail(&[0], Fault::Offline);
    sim.pass(880).await;
    assert_eq!(slots(&sim)[0], 0);
    sim.pass(1000).await;
    assert_eq!(slots(&sim)[0], 7);
}

#[tokio::test(start_paused = true)]
async fn i9_lasting_damage_on_another_disk_does_not_stop_a_slow_drain() {
    let (mut sim, ..) = loaded(7, 4 * CHUNK).await;
    sim.stop_worker(5);
    let damage = ShardDamage { key: sim.stores[5].keys()[0], what: "checksum".to_owned() };
    sim.submit(Command::ReportDamage { disk_id: disk_id(5), damage }).await;
    sim.command(settings(600, 64 << 10)).await;
    sim.command(drain(0)).await;
    sim.pass(400).await;
    assert_eq!(sim.stores[0].keys(), []);
}

#[tokio::test(start_paused = true)]
async fn i8_headers_on_k_disks_of_one_node_do_not_make_a_chunk_of_an_open_upload() {
    // Disk i is on host i % 6.
    for (disks, expected) in [([0, 6, 12, 18], 1), ([0, 7, 8, 9], 6)] {
        let mut sim = Simulation::start(Rig::with_hosts(ErasureProfile::P4_2, 24, 6));
        let id = sim.start_put(1, &footage(CHUNK)).await.expect("uploaded").evidence_id();
        for (slot, disk) in disks.into_iter().enumerate() {
            let key = sim.stores[slot].keys()[0];
            let ShardRead { header, payload } =
                sim.stores[slot].read(&key, None).await.expect("read");
            let (retain_until, purpose) = (Timestamp::from_millis(0), WritePurpose::Ingest);
            sim.stores[disk]
                .write(ShardWrite { key, retain_until, purpose, header, payload })
                .await
                .expect("written");
        }
        for disk in 1..6 {
            sim.lose_shards(disk).await;
        }
        sim.pass(90).await;
        assert_eq!(sim.assigned_shards(id).await, expected, "{disks:?}");
    }
}

#[tokio::test]
async fn i1_an_absent_disk_is_not_decommissioned_while_evidence_is_unreadable() {
    let rig = Rig::with_hosts(ErasureProfile::P4_2, 8, 8);
    rig.put(1, &footage(10)).await.expect("uploaded");
    let silence = |disk: usize| rig.nodes.silence(NodeId(disk_id(disk).0));
    let actor = officer();
    let remove = |disk| rig.gateway.decommission_disk(&actor, disk_id(disk), "lost".to_owned());
    [0, 1, 6, 7].into_iter().for_each(silence);
    remove(6).await.expect("everything is readable");
    silence(2);
    let error = remove(7).await.expect_err("rejected");
    assert!(error.to_string().contains("unreadable evidence"), "{error}");
}

#[tokio::test(start_paused = true)]
async fn i8_the_old_copy_stays_until_the_new_disk_proves_its_own_even_if_the_move_is_done() {
    let (mut sim, ..) = loaded(7, 1000).await;
    let (id, old) = (falsely_copied(&mut sim).await, sim.stores[0].keys());
    sim.command(RepairCommand::FinishMoves(FinishMoves { moves: vec![id] })).await;
    sim.pass(120).await;
    assert_eq!((sim.stores[0].keys(), sim.status().await.fully_redundant), (old.clone(), false));

    sim.fail(&[6], Fault::Lies);
    sim.restart(6);
    sim.pass(120).await;
    assert_eq!((sim.stores[0].keys(), sim.stores[6].keys()), (old.clone(), old), "a wrong proof");
    sim.fail(&[6], Fault::None);
    sim.settle().await;
}

#[tokio::test(start_paused = true)]
async fn i9_a_receiver_that_never_copies_raises_an_alarm() {
    let (mut sim, ..) = loaded(7, 1000).await;
    sim.stop_worker(6);
    sim.command(drain(0)).await;
    sim.pass(320).await;
    assert_eq!(alarms(&sim).await, [RepairAlarmKind::NoProgress]);
}

#[tokio::test(start_paused = true)]
async fn a_node_with_an_old_map_does_not_repair_damage_that_was_reported_after_a_pause() {
    // The workers have read the map, and have not run yet.
    let (mut sim, ..) = loaded(6, 1000).await;
    sim.command(RepairCommand::UpdateSettings(UpdateSettings {
        paused: Some(true),
        ..UpdateSettings::default()
    }))
    .await;
    let damage = ShardDamage { key: sim.stores[5].keys()[0], what: "checksum".to_owned() };
    sim.submit(Command::ReportDamage { disk_id: disk_id(5), damage }).await;
    sim.pass(10).await;
    assert_eq!((sim.steps(), sim.status().await.damaged_shards), (0, 1));
}

#[tokio::test(start_paused = true)]
async fn i9_recorded_damage_is_repaired_without_a_read() {
    let (mut sim, receipt, _) = loaded(6, 2 * CHUNK + 5).await;
    for key in sim.stores[5].keys() {
        sim.stores[5].damage(key);
        let damage = ShardDamage { key, what: "checksum of block 0".to_owned() };
        sim.submit(Command::ReportDamage { disk_id: disk_id(5), damage }).await;
    }
    sim.pass(10).await;
    assert!(sim.status().await.fully_redundant);
    assert_eq!(sim.assigned_shards(receipt.evidence_id).await, 6 * 4);
}

#[tokio::test(start_paused = true)]
async fn i9_corrupt_and_missing_shards_that_a_read_finds_are_repaired_and_logged() {
    let (mut sim, receipt, bytes) = loaded(6, 2 * CHUNK).await;
    let lost = sim.lose_shards(0).await;
    // A read needs only one copy of the manifest.
    let mut damaged = sim.stores[1].keys();
    damaged.retain(|key| key.chunk != ChunkIndex::MANIFEST);
    damaged.iter().for_each(|key| sim.stores[1].damage(*key));
    sim.check(&receipt, &bytes).await;
    sim.settle().await;
    assert_eq!(sim.assigned_shards(receipt.evidence_id).await, 6 * 3);
    let evidence_id = Some(receipt.evidence_id);
    let query = ListEntries { from: LogIndex(0), limit: 0, evidence_id, record: None };
    let entries = sim.ledger.read(query).await.expect("a response").items;
    for action in [CustodyEvent::DamageFound, CustodyEvent::DamageRepaired] {
        let count = entries.iter().filter(|entry| entry.action == action).count();
        assert_eq!(count, lost.len() + damaged.len(), "{action:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn i3_a_repair_does_not_use_wrong_shards_or_wait_for_a_stuck_disk() {
    for fault in [Fault::Lies, Fault::Misdirects, Fault::CutsShort, Fault::Stuck] {
        let (mut sim, receipt, bytes) = loaded(6, 4 * CHUNK).await;
        sim.lose_shards(0).await;
        sim.fail(&[3], fault);
        sim.workers[&0].request_audit();
        sim.pass(20).await;
        // The repaired shards are needed now.
        sim.fail(&[3, 4], Fault::Offline);
        sim.check(&receipt, &bytes).await;
    }
}

#[tokio::test(start_paused = true)]
async fn i5_a_disk_that_was_absent_deletes_the_shards_of_an_aborted_upload() {
    let (mut sim, ..) = loaded(6, 0).await;
    let id = sim.start_put(2, &footage(CHUNK)).await.expect("uploaded").evidence_id();
    sim.fail(&[0], Fault::Offline);
    sim.gateway.abort_upload(&officer(), id, "").await.expect("aborted");
    sim.pass(2).await;
    sim.fail(&[0], Fault::None);
    assert_eq!(sim.assigned_shards(id).await, 1);
    sim.workers[&0].request_audit();
    sim.pass(10).await;
    assert_eq!(sim.assigned_shards(id).await, 0);
}

#[tokio::test]
async fn i10_an_abandoned_upload_expires_and_frees_its_space() {
    use custos_ledger::{Command, Envelope};
    use custos_ports::Ledger;

    let (mut sim, ..) = loaded(6, 0).await;
    let id = sim.start_put(2, &footage(CHUNK)).await.expect("uploaded").evidence_id();
    let opened_at =
        sim.ledger.read(custos_ledger::GetUpload(id)).await.expect("read").expect("open").opened_at;
    for hour in 1..=30 * 24u64 {
        if hour == 30 * 24 {
            sim.gateway.expire_uploads().await.expect("searched");
            assert_eq!(sim.assigned_shards(id).await, 6);
        }
        sim.ledger.set_time(opened_at.plus_seconds(hour * 3600));
        let (request_id, actor) = (u128::from(hour).to_be_bytes(), custos_core::Actor::system());
        let command = Command::AdvanceClock;
        let envelope =
            Envelope { request_id, actor, entry_salt: request_id, signature: None, command };
        sim.ledger.submit(envelope).await.expect("advanced");
    }
    sim.gateway.expire_uploads().await.expect("searched");
    sim.pass(2).await;
    assert_eq!(sim.assigned_shards(id).await, 0);
}

#[tokio::test]
async fn i10_hedged_reads_stay_within_their_budget() {
    let rig = Rig::new(ErasureProfile::P4_2);
    let bytes = footage(10);
    let receipt = rig.put(1, &bytes).await.expect("uploaded");
    rig.fail(&[0], Fault::Stuck);
    let reads = 40;
    for _ in 0..reads {
        rig.check(&receipt, &bytes).await;
    }
    let hedged = rig.metrics.hedged_reads.get();
    assert!(hedged <= 16 + reads / 10, "{hedged} of {reads} reads were hedged");
}

#[tokio::test]
async fn an_unknown_placement_group_refreshes_the_cluster_map() {
    let rig = Rig::new(ErasureProfile::P2_1);
    let receipt = rig.put(1, &footage(10)).await.expect("uploaded");
    let mut map = (*rig.cluster.map()).clone();
    map.placement_groups.clear();
    rig.cluster.set_map(map.clone());
    rig.get_all(&receipt).await.expect("the map was refreshed");
    rig.cluster.set_map(map);
    rig.cluster.lag(usize::MAX);
    let error = rig.get_all(&receipt).await.expect_err("unknown");
    assert!(error.to_string().contains("placement group 0"), "{error}");
}
