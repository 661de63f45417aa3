//! Cluster administration through the gateway.

use custos_core::{
    Actor, DiskId, DiskReport, DiskState, ErasureProfile, ErrorKind, FailureDomain, Fullness,
    LedgerMemberId, LogIndex, NodeId, ScrubChange,
};
use custos_ledger::{Command, Envelope, GetCheckpoint, ListEntries};
use custos_ports::{Cluster, Ledger, LedgerExt};
use custos_wire::v1::backup_ledger_response::Message;
use futures::StreamExt;

use crate::rig::{Rig, footage, officer};

const PROFILE: ErasureProfile = ErasureProfile::P2_1;

/// Three disks on each of four hosts. Placement group 0 is on the first three disks.
fn rig() -> Rig {
    Rig::with_hosts(PROFILE, 12, 4)
}

fn node(rig: &Rig, name: &str) -> NodeId {
    let map = rig.cluster.map();
    map.nodes.iter().find(|node| node.name == name).expect("in the map").node_id
}

async fn log_size(rig: &Rig) -> u64 {
    rig.ledger.read(GetCheckpoint).await.expect("a response").size
}

#[tokio::test]
async fn the_status_shows_the_map_the_node_reports_and_unreachable_nodes() {
    let rig = rig();
    let silent = node(&rig, "host 2");
    rig.nodes.silence(silent);
    let status = rig.gateway.cluster_status().await.expect("the ledger responds");
    assert_eq!((status.nodes.len(), status.damaged_shards), (4, 0));
    let [groups] = &status.placement_groups[..] else { panic!("{:?}", status.placement_groups) };
    assert_eq!((groups.erasure_profile, groups.count), (PROFILE, 1));
    assert_eq!(status.disks().map(|(_, disk)| disk.slots).sum::<u32>(), 3);
    for node in &status.nodes {
        let responds = node.id != silent;
        assert_eq!(node.disks.len(), 3);
        assert!(node.disks.iter().all(|disk| disk.report.is_some() == responds));
        assert_eq!(node.unreachable.as_deref(), (!responds).then_some("connection refused"));
        assert_eq!(node.unregistered_disks.len(), usize::from(responds), "the copy");
    }
    assert_eq!(status.ledger_members[0].id, LedgerMemberId(1));
    assert_eq!(status.ledger_unreachable, None);

    *rig.group.is_silent.lock() = true;
    let status = rig.gateway.cluster_status().await.expect("the ledger responds");
    let reason = status.ledger_unreachable.expect("no member responds");
    assert!(reason.contains("connection refused"), "{reason}");
    assert_eq!(status.nodes.len(), 4);
}

#[tokio::test]
async fn opening_a_sealed_upload_again_skips_no_placement_group() {
    let rig = rig();
    rig.gateway.create_placement_groups(&officer(), PROFILE, None, Some(3)).await.expect("created");
    for key in 0..4 {
        rig.put(key, &footage(10 + usize::from(key))).await.expect("uploaded");
        rig.open(key).await.expect("the receipt");
    }
    let keys = rig.stores.iter().flat_map(|store| store.keys());
    let used: std::collections::BTreeSet<_> = keys.map(|key| key.placement_group.0).collect();
    assert_eq!(used, [0, 1, 2, 3].into());
}

#[tokio::test]
async fn new_placement_groups_are_used_by_uploads() {
    let rig = rig();
    let created = rig.gateway.create_placement_groups(&officer(), PROFILE, None, Some(200)).await;
    let created = created.expect("created");
    assert_eq!((created.count, created.level), (200, FailureDomain::Host));
    assert_eq!(rig.cluster.map().placement_groups.len(), 201);
    for key in 0..12 {
        rig.put(key, &footage(10)).await.expect("uploaded");
    }
    let used = rig.stores.iter().filter(|store| !store.keys().is_empty()).count();
    assert!(used > 6, "only {used} disks were used");
}

#[tokio::test]
async fn placement_groups_leave_out_disks_that_cannot_take_shards() {
    let rig = rig();
    let map = rig.cluster.map();
    let silent = map.disks[3].node_id;
    rig.nodes.silence(silent);
    let [offline, full] = [map.disks[0].disk_id, map.disks[1].disk_id];
    let report = DiskReport { offline: Some("a copy".to_owned()), ..DiskReport::default() };
    rig.nodes.set_report(offline, report);
    let report = DiskReport { fullness: Fullness::Full, ..DiskReport::default() };
    rig.nodes.set_report(full, report);
    let created = rig.gateway.create_placement_groups(&officer(), PROFILE, None, Some(60)).await;
    let created = created.expect("three hosts are enough");
    let [node, first, second] = &created.left_out[..] else { panic!("{:?}", created.left_out) };
    assert!(node.contains("host 3") && node.contains("connection refused"), "{node}");
    assert!(first.contains(&offline.to_string()) && first.ends_with("is offline: a copy"));
    assert!(second.contains(&full.to_string()) && second.ends_with("is full"));
    let is_left_out = |id: &DiskId| {
        [offline, full].contains(id) || map.disk(*id).expect("in the map").node_id == silent
    };
    for group in &rig.cluster.map().placement_groups[1..] {
        assert!(!group.slots.iter().any(is_left_out), "{group:?}");
    }

    rig.nodes.silence(map.disks[2].node_id);
    let host = Some(FailureDomain::Host);
    let created = rig.gateway.create_placement_groups(&officer(), PROFILE, host, None).await;
    let error = created.expect_err("two hosts are too few");
    assert_eq!(error.kind(), ErrorKind::FailedPrecondition);
    let text = error.to_string();
    assert!(text.contains("needs 3 hosts") && text.contains("left out: node"), "{text}");
}

#[tokio::test]
async fn placement_groups_are_planned_again_if_the_map_changes() {
    let rig = rig();
    let actor = officer();
    let create = |count| rig.gateway.create_placement_groups(&actor, PROFILE, None, Some(count));
    let before = rig.cluster.map();
    create(1).await.expect("created");
    rig.cluster.set_map((*before).clone());
    rig.cluster.lag(1);
    assert_eq!(create(3).await.expect("planned again").count, 3);
    assert_eq!(rig.cluster.map().placement_groups.len(), 5);
}

#[tokio::test]
async fn i1_a_disk_in_a_placement_group_cannot_be_decommissioned() {
    let rig = rig();
    let map = rig.cluster.map();
    let reason = || "worn out".to_owned();
    let error = rig.gateway.decommission_disk(&officer(), map.disks[0].disk_id, reason()).await;
    assert_eq!(error.expect_err("has a slot").kind(), ErrorKind::FailedPrecondition);
    assert!(rig.nodes.changes().is_empty());

    let unused = &map.disks[11];
    rig.nodes.silence(unused.node_id);
    let removed = rig.gateway.decommission_disk(&officer(), unused.disk_id, reason()).await;
    removed.expect("works without the node");
    assert!(rig.cluster.map().disks_in_service().all(|disk| disk.disk_id != unused.disk_id));
}

#[tokio::test]
async fn a_disk_is_released_in_the_ledger_first_and_then_on_its_node() {
    let rig = rig();
    let map = rig.cluster.map();
    let actor = officer();
    let state = |disk: DiskId| rig.cluster.map().disk(disk).expect("in the map").state;
    let release = |disk, reason: &str| rig.gateway.release_disk(&actor, disk, reason.to_owned());
    let [first, second] = [&map.disks[0], &map.disks[1]];
    let error = release(first.disk_id, "").await.expect_err("no reason");
    assert_eq!(error.kind(), ErrorKind::Invalid);
    assert!(rig.nodes.changes().is_empty());
    assert_eq!(state(first.disk_id), DiskState::InService);

    release(first.disk_id, "moves").await.expect("released");
    assert_eq!(rig.nodes.changes(), [format!("{}: detach {}", first.node_id, first.disk_id)]);
    assert_eq!(state(first.disk_id), DiskState::Released);

    rig.nodes.silence(second.node_id);
    release(second.disk_id, "its node is lost").await.expect("works without the node");
    assert_eq!(state(second.disk_id), DiskState::Released);
    let error = release(DiskId([0xab; 16]), "moves").await.expect_err("unknown");
    assert_eq!(error.kind(), ErrorKind::NotFound);
}

#[tokio::test]
async fn a_disk_can_be_added_by_the_name_or_id_of_its_node() {
    let rig = rig();
    let actor = officer();
    let add = |node| rig.gateway.add_disk(&actor, node, "/data/9".to_owned(), true);
    let id = node(&rig, "host 1").to_string();
    add("host 1").await.expect("added by name");
    add(&id).await.expect("added by ID");
    let change = format!("{id}: add /data/9");
    assert_eq!(rig.nodes.changes(), [change.clone(), change]);
    let error = add("host 9").await.expect_err("unknown");
    assert_eq!(error.kind(), ErrorKind::NotFound);
    assert!(error.to_string().contains("host 3"), "lists the known nodes: {error}");
}

#[tokio::test]
async fn scrub_settings_change_on_all_disks_or_on_one() {
    let rig = rig();
    let actor = officer();
    let update = |disk, change| rig.gateway.update_scrub(&actor, disk, change);
    let empty = ScrubChange::default();
    let error = update(None, empty).await.expect_err("no change");
    assert_eq!(error.kind(), ErrorKind::Invalid);
    let slower = ScrubChange { bytes_per_second: Some(1 << 20), ..empty };
    assert_eq!(update(None, slower).await.expect("changed"), 12);
    let disk = rig.cluster.map().disks[3].disk_id;
    assert_eq!(update(Some(disk), slower).await.expect("changed"), 1);
    rig.nodes.silence(node(&rig, "host 3"));
    let error = update(None, slower).await.expect_err("a node does not respond");
    assert!(error.to_string().contains("host 3"), "{error}");
}

#[tokio::test]
async fn i4_the_custody_log_names_the_actor_that_removes_a_ledger_member() {
    let rig = rig();
    for number in 1..=2 {
        let name = format!("ledger-{number}");
        let endpoint = format!("https://{name}:7402");
        let admit = Envelope {
            signature: None,
            request_id: [number; 16],
            actor: Actor::system(),
            entry_salt: [number; 16],
            command: Command::AdmitLedgerMember { token: [number; 16], name, endpoint },
        };
        rig.ledger.submit(admit).await.expect("admitted");
    }
    let actor = officer();
    let remove = |reason: &str| {
        rig.gateway.remove_ledger_member(&actor, LedgerMemberId(2), reason.to_owned())
    };
    assert_eq!(remove("").await.expect_err("no reason").kind(), ErrorKind::Invalid);
    remove("disk lost").await.expect("removed");
    let from = LogIndex(log_size(&rig).await - 1);
    let query = ListEntries { from, limit: 1, evidence_id: None, record: None };
    let last = rig.ledger.read(query).await.expect("a response").items.remove(0);
    assert!(last.actor.as_ref().is_some_and(|name| name.contains(&actor.name)), "{last:?}");
    assert!(last.detail().is_some_and(|it| it.ends_with(": disk lost")), "{last:?}");

    rig.gateway.transfer_leadership(&actor, LedgerMemberId(1)).await.expect("transferred");
    assert_eq!(*rig.group.leaders.lock(), [LedgerMemberId(1)]);
}

#[tokio::test]
async fn i4_a_backup_is_recorded_before_it_starts() {
    let rig = rig();
    let before = log_size(&rig).await;
    let mut parts = rig.gateway.begin_backup(&officer(), Vec::new()).await.expect("started");
    assert_eq!(log_size(&rig).await, before + 1);
    let first = parts.next().await.expect("a part").expect("no error");
    let Some(Message::Head(head)) = first.message else { panic!("{first:?}") };
    assert_eq!(head.recorded_at, before);
}
