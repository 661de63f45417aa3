//! Detection of copied and swapped disks and nodes.

use std::fs;
use std::path::Path;

use custos_core::{DiskState, ErrorKind};
use custos_ledger::Command;
use custos_storage_node::{StartError, StorageNode, StorageOptions, UsedDisk, used_disks};
use serde_json::Value;

use crate::rig::{Elsewhere, Rig, copy_dir, offline, shard, store, until_map};

#[tokio::test(flavor = "multi_thread")]
async fn a_copy_in_the_same_node_is_rejected() {
    let rig = Rig::new();
    let node = rig.start("a", 1).await;
    node.shutdown().await;
    copy_dir(&rig.disk_dir("a", 0), &rig.disk_dir("a", 1));
    let node = rig.start("a", 2).await;
    assert_eq!(offline(&node, 0).await, None);
    let reason = offline(&node, 1).await.expect("rejected");
    let original = rig.disk_path("a", 0);
    assert!(reason.contains("one of the two is a copy") && reason.contains(&original), "{reason}");
    node.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_outdated_copy_in_another_node_is_rejected() {
    let rig = Rig::new();
    let node = rig.start("a", 1).await;
    node.shutdown().await;
    copy_dir(&rig.disk_dir("a", 0), &rig.disk_dir("b", 0));
    let original = rig.start("a", 1).await;
    let other = rig.start("b", 1).await;
    let reason = offline(&other, 0).await.expect("rejected");
    assert!(reason.contains("copy"), "{reason}");
    assert!(reason.contains(&store(&original, 0).0.to_string()), "{reason}");
    assert_eq!(offline(&original, 0).await, None);
    store(&original, 0).1.write(shard(1, 100)).await.expect("the original works");
    original.shutdown().await;
    other.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restored_old_copy_of_a_disk_is_rejected() {
    let rig = Rig::new();
    let node = rig.start("a", 1).await;
    node.shutdown().await;
    let (disk, old) = (rig.disk_dir("a", 0), rig.disk_dir("a", 9));
    copy_dir(&disk, &old);
    let node = rig.start("a", 1).await;
    store(&node, 0).1.write(shard(1, 100)).await.expect("written");
    node.shutdown().await;
    fs::remove_dir_all(&disk).expect("removed");
    fs::rename(&old, &disk).expect("restored");
    let node = rig.start("a", 1).await;
    let reason = offline(&node, 0).await.expect("rejected");
    assert!(reason.contains("as generation 2 since"), "{reason}");
    assert!(reason.contains("an old state of that disk"), "{reason}");
    node.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn disks_swapped_between_nodes_are_detected() {
    let rig = Rig::new();
    let (a, b) = (rig.start("a", 1).await, rig.start("b", 1).await);
    let ids = [store(&a, 0).0, store(&b, 0).0];
    a.shutdown().await;
    b.shutdown().await;
    let aside = rig.disk_dir("a", 9);
    fs::rename(rig.disk_dir("a", 0), &aside).expect("taken out");
    fs::rename(rig.disk_dir("b", 0), rig.disk_dir("a", 0)).expect("swapped");
    fs::rename(&aside, rig.disk_dir("b", 0)).expect("swapped");
    let (a, b) = (rig.start("a", 1).await, rig.start("b", 1).await);
    for (node, found, expected) in [(&a, ids[1], ids[0]), (&b, ids[0], ids[1])] {
        let reason = offline(node, 0).await.expect("rejected");
        let problem = format!("holds disk {found}, expected disk {expected}");
        assert!(reason.contains(&problem), "{reason}");
        assert!(reason.contains("may be swapped"), "{reason}");
    }
    a.shutdown().await;
    b.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_released_disk_can_return_to_its_node() {
    let rig = Rig::new();
    let node = rig.start("a", 1).await;
    let (id, released) = store(&node, 0);
    let mut changes = node.store_changes();
    rig.submit(Command::ReleaseDisk { disk_id: id, reason: "a try".to_owned() }).await;
    changes.changed().await.expect("runs");
    let rejected = released.write(shard(1, 1)).await.expect_err("released").to_string();
    assert!(rejected.contains("was released for use by any node"), "{rejected}");
    let added = node.local().add_disk(&rig.disk_path("a", 0), false).await;
    assert_eq!(added.expect("added"), id);
    assert_eq!(offline(&node, 0).await, None);
    assert_eq!(rig.ledger.records.map().disk(id).expect("known").state, DiskState::InService);
    node.shutdown().await;
}

/// Replaces the cluster in the identity of a disk, and returns the previous one.
fn set_cluster(disk: &Path, cluster: Option<&str>) -> Value {
    let file = disk.join("disk.json");
    let mut identity: Value =
        serde_json::from_slice(&fs::read(&file).expect("read")).expect("JSON");
    let before = std::mem::replace(&mut identity["cluster"], cluster.into());
    fs::write(file, identity.to_string()).expect("written");
    before
}

#[tokio::test(flavor = "multi_thread")]
async fn a_disk_without_a_cluster_gets_its_own_and_a_used_disk_joins_no_other() {
    let rig = Rig::new();
    rig.start("a", 1).await.shutdown().await;
    let dir = rig.disk_dir("a", 0);
    let own = set_cluster(&dir, None);
    assert!(own.is_string());
    rig.start("a", 1).await.shutdown().await;
    assert_eq!(set_cluster(&dir, None), own);

    for (cluster, says) in [(None, "does not know it"), (Some("a/1"), "belongs to cluster a/1")] {
        set_cluster(&dir, cluster);
        let used = used_disks(vec![rig.disk("a", 0).location, rig.disk("a", 1).location]).await;
        let (location, cluster) = (rig.disk_path("a", 0), cluster.map(str::to_owned));
        assert_eq!(used.expect("readable"), [UsedDisk { location: location.clone(), cluster }]);

        let modified = || {
            ["", "extents", "index"]
                .map(|it| dir.join(it).metadata().and_then(|it| it.modified()).ok())
        };
        let (other, before) = (Rig::new(), modified());
        let mut options = other.options("b", 0);
        options.disks = vec![rig.disk("a", 0)];
        let node = other.start_with(options).await;
        let added = node.local().add_disk(&location, true).await.expect_err("foreign");
        for reason in [offline(&node, 0).await.expect("foreign"), added.to_string()] {
            assert!(reason.contains(says), "{reason}");
        }
        node.shutdown().await;
        assert_eq!((other.ledger.records.map().disks.len(), modified()), (0, before));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_disk_that_moves_to_the_path_of_a_missing_one_does_not_replace_it() {
    let rig = Rig::new();
    let node = rig.start("a", 2).await;
    let ids = [store(&node, 0).0, store(&node, 1).0];
    node.shutdown().await;
    fs::remove_dir_all(rig.disk_dir("a", 0)).expect("pulled");
    fs::rename(rig.disk_dir("a", 1), rig.disk_dir("a", 0)).expect("moved up");
    let node = rig.start("a", 2).await;
    assert_eq!([store(&node, 1).0, store(&node, 0).0], ids);
    assert_eq!(offline(&node, 0).await, None);
    assert!(offline(&node, 1).await.expect("missing").contains(&ids[0].to_string()));
    node.shutdown().await;
}

/// A copy of node `a` at another address, with its own disk.
fn copied_node(rig: &Rig) -> StorageOptions {
    copy_dir(&rig.node_dir("a"), &rig.node_dir("b"));
    let mut options = rig.options("b", 1);
    options.endpoint = "https://10.0.0.2:7400".to_owned();
    options
}

fn original_node(rig: &Rig) -> StorageOptions {
    let mut options = rig.options("a", 1);
    options.endpoint = "https://10.0.0.1:7400".to_owned();
    options
}

#[tokio::test(flavor = "multi_thread")]
async fn a_second_process_with_the_identity_of_a_running_node_does_not_start() {
    let rig = Rig::new();
    let first = rig.start_with(original_node(&rig)).await;
    *rig.peers.elsewhere.lock() = Elsewhere::Process(first.run());
    let epoch = rig.ledger.records.map().epoch;
    let started = StorageNode::start(copied_node(&rig), rig.deps()).await;
    let rejected = started.err().expect("rejected");
    assert!(matches!(rejected, StartError::SameIdentity(_)), "{rejected}");
    assert_eq!(rejected.kind(), ErrorKind::FailedPrecondition);
    let text = rejected.to_string();
    assert!(text.contains("\"a\" at https://10.0.0.1:7400 runs as node"), "{text}");
    assert!(text.contains("\"b\" at https://10.0.0.2:7400 is not started"), "{text}");
    assert!(text.contains(&rig.node_dir("b").display().to_string()), "{text}");
    assert_eq!(rig.ledger.records.map().epoch, epoch, "nothing was registered");
    store(&first, 0).1.write(shard(1, 1)).await.expect("the original works");
    first.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_moved_node_starts_if_its_previous_process_is_gone_or_outdated() {
    let rig = Rig::new();
    rig.start_with(original_node(&rig)).await.shutdown().await;
    rig.start_with(original_node(&rig)).await.shutdown().await;
    assert_eq!(*rig.peers.queries.lock(), 0, "no query at its own address");
    let locations = [
        Elsewhere::Nothing,
        Elsewhere::Process(custos_core::RunId([0xee; 16])),
        Elsewhere::Silence,
    ];
    for (number, elsewhere) in locations.into_iter().enumerate() {
        *rig.peers.elsewhere.lock() = elsewhere;
        let mut moved = original_node(&rig);
        moved.endpoint = format!("https://10.0.1.{number}:7400");
        rig.start_with(moved).await.shutdown().await;
        assert_eq!(*rig.peers.queries.lock(), number + 1, "{elsewhere:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_older_of_two_processes_with_one_identity_stops_serving() {
    let rig = Rig::new();
    let first = rig.start_with(original_node(&rig)).await;
    let store_of_first = store(&first, 0).1;
    let cluster = rig.cluster();
    // The second process cannot reach the first one.
    let second = rig.start_with(copied_node(&rig)).await;
    assert_eq!(first.node_id(), second.node_id());
    until_map(&cluster, |map| {
        map.node(second.node_id()).is_some_and(|node| node.run == second.run())
    })
    .await;
    let failure = first.failed().await;
    let text = failure.to_string();
    assert!(text.contains("two nodes have one identity"), "{text}");
    assert!(text.contains("\"b\" at https://10.0.0.2:7400"), "{text}");
    let rejected = store_of_first.write(shard(1, 1)).await.expect_err("rejected").to_string();
    assert!(rejected.contains("two nodes have one identity"), "{rejected}");
    store(&second, 0).1.write(shard(1, 1)).await.expect("the newer one works");
    first.shutdown().await;
    second.shutdown().await;
}
