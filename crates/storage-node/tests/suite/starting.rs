//! The start of a node, and changes of its disks.

use std::fs;

use custos_core::{DiskGeneration, ErrorKind};
use custos_ports::fakes::conformance::assert_whole;
use custos_storage_node::{StartError, StorageNode};

use crate::rig::{Rig, offline, shard, store};

#[tokio::test(flavor = "multi_thread")]
async fn a_node_creates_and_registers_its_disks_and_keeps_them_after_a_restart() {
    let rig = Rig::new();
    let node = rig.start("a", 2).await;
    let ids: Vec<_> = node.stores().iter().map(|(id, _)| *id).collect();
    let write = shard(1, 10_000);
    store(&node, 1).1.write(write.clone()).await.expect("written");
    let (node_id, run) = (node.node_id(), node.run());
    let map = rig.ledger.records.map();
    assert_eq!(map.node(node_id).expect("in the map").run, run);
    for id in &ids {
        assert_eq!(map.disk(*id).expect("in the map").generation, DiskGeneration(1));
    }
    node.shutdown().await;

    let node = rig.start("a", 2).await;
    assert_eq!((node.node_id(), node.run() == run), (node_id, false));
    assert_eq!(node.stores().iter().map(|(id, _)| *id).collect::<Vec<_>>(), ids);
    assert_whole(&*store(&node, 1).1, &write).await;
    let map = rig.ledger.records.map();
    assert_eq!(map.disk(ids[0]).expect("in the map").generation, DiskGeneration(2));
    let status = node.local().status().await;
    assert_eq!(status.disks[1].generation, DiskGeneration(2));
    assert_eq!(status.disks[1].report.shards, 1);
    let closed = store(&node, 1).1;
    node.shutdown().await;
    let rejected = closed.write(shard(2, 1)).await.expect_err("closed").to_string();
    assert!(rejected.contains("the node is stopping"), "{rejected}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_disks_of_a_starting_node_enter_the_cluster_map_together() {
    const DISKS: usize = 6;
    let rig = Rig::new();
    // Reads the map whenever the start waits, as the planner of the first placement groups can.
    let observe = async {
        loop {
            match rig.ledger.records.map().disks.len() {
                0 => tokio::task::yield_now().await,
                disks => return disks,
            }
        }
    };
    let observe = tokio::time::timeout(std::time::Duration::from_secs(120), observe);
    let (node, first_seen) = tokio::join!(rig.start("a", DISKS), observe);
    node.shutdown().await;
    assert_eq!(first_seen, Ok(DISKS));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_missing_or_unmounted_disk_is_reported_and_not_replaced() {
    let rig = Rig::new();
    let node = rig.start("a", 3).await;
    let ids: Vec<_> = node.stores().iter().map(|(id, _)| *id).collect();
    node.shutdown().await;
    fs::rename(rig.disk_dir("a", 0), rig.disk_dir("a", 9)).expect("unmounted");
    fs::remove_dir_all(rig.disk_dir("a", 1)).expect("wiped");
    fs::create_dir(rig.disk_dir("a", 1)).expect("wiped");
    // The disks had file systems of their own, so the empty directory is a bare mount point.
    let file = rig.options("a", 3).folder.join("disks.json");
    let mut recorded: serde_json::Value =
        serde_json::from_slice(&fs::read(&file).expect("read")).expect("JSON");
    for disk in recorded["disks"].as_array_mut().expect("a list") {
        disk["mount_point"] = disk["location"].clone();
    }
    fs::write(&file, recorded.to_string()).expect("written");

    let mut options = rig.options("a", 3);
    // The node must not try to open the disks again.
    options.reopen_period = std::time::Duration::from_secs(3600);
    let node = rig.start_with(options).await;
    for number in [0, 1] {
        let reason = offline(&node, number).await.expect("out of service");
        let named = format!("disk {} was here and is not mounted or was wiped", ids[number]);
        assert!(reason.contains(&named), "{reason}");
        let (id, offline) = store(&node, number);
        assert_eq!(id, ids[number]);
        let rejected = offline.write(shard(1, 1)).await.expect_err("rejected").to_string();
        assert!(rejected.contains(&named), "{rejected}");
    }
    assert_eq!(offline(&node, 2).await, None);
    store(&node, 2).1.write(shard(1, 100)).await.expect("the others work");
    assert_eq!(fs::read_dir(rig.disk_dir("a", 1)).expect("listed").count(), 0);
    node.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_disk_that_is_mounted_later_is_put_into_service() {
    let rig = Rig::new();
    let node = rig.start("a", 2).await;
    let write = shard(1, 10_000);
    store(&node, 0).1.write(write.clone()).await.expect("written");
    node.shutdown().await;
    let aside = rig.disk_dir("a", 9);
    fs::rename(rig.disk_dir("a", 0), &aside).expect("unmounted");
    let node = rig.start("a", 2).await;
    assert!(offline(&node, 0).await.is_some());
    let mut changes = node.store_changes();
    changes.borrow_and_update();
    fs::rename(&aside, rig.disk_dir("a", 0)).expect("mounted");
    changes.changed().await.expect("the node runs");
    assert_eq!(offline(&node, 0).await, None);
    assert_whole(&*store(&node, 0).1, &write).await;
    node.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_does_not_start_with_a_directory_in_use_or_a_newer_disk() {
    let rig = Rig::new();
    let node = rig.start("a", 1).await;
    let rejected = StorageNode::start(rig.options("a", 1), rig.deps()).await.err();
    assert!(matches!(rejected, Some(StartError::InUse { .. })), "{rejected:?}");

    let mut options = rig.options("b", 0);
    options.disks = vec![rig.disk("a", 0)];
    let rejected = StorageNode::start(options, rig.deps()).await.err().expect("rejected");
    assert!(rejected.to_string().contains("in use by another process"), "{rejected}");
    assert_eq!(rejected.kind(), ErrorKind::Unavailable);
    node.shutdown().await;

    let identity = rig.disk_dir("a", 0).join("disk.json");
    fs::write(identity, r#"{"format":"custos-disk","version":99}"#).expect("written");
    let rejected =
        StorageNode::start(rig.options("a", 1), rig.deps()).await.err().expect("rejected");
    assert!(rejected.to_string().contains("use a newer custosd"), "{rejected}");
    assert_eq!(rejected.kind(), ErrorKind::Invalid);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_waits_for_an_unavailable_ledger() {
    let rig = Rig::new();
    *rig.ledger.failures.lock() = 3;
    let node = rig.start("a", 1).await;
    assert_eq!(*rig.ledger.failures.lock(), 0);
    assert_eq!(offline(&node, 0).await, None);
    node.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_duplicate_node_name_is_rejected() {
    let rig = Rig::new();
    let node = rig.start("a", 1).await;
    let mut options = rig.options("b", 1);
    options.name = "a".to_owned();
    let rejected = StorageNode::start(options, rig.deps()).await.err().expect("rejected");
    assert!(matches!(rejected, StartError::Rejected { .. }), "{rejected}");
    assert!(rejected.to_string().contains("name"), "{rejected}");
    node.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn disks_can_be_added_and_detached_at_runtime() {
    let rig = Rig::new();
    let node = rig.start("a", 1).await;
    let path = rig.disk_path("a", 7);
    let rejected = node.local().add_disk(&path, false).await.expect_err("no disk");
    assert_eq!(rejected.kind, ErrorKind::NotFound, "{rejected}");
    let added = node.local().add_disk(&path, true).await.expect("added");
    assert_eq!(store(&node, 1).0, added);
    assert_eq!(rig.ledger.records.map().disk(added).expect("in the map").name, "disk7");
    let write = shard(1, 10_000);
    store(&node, 1).1.write(write.clone()).await.expect("written");
    let twice = node.local().add_disk(&path, true).await.expect_err("in service");
    assert!(twice.to_string().contains("already in service"), "{twice}");
    node.shutdown().await;

    // The added disk is not configured, but recorded.
    let node = rig.start("a", 1).await;
    assert_whole(&*store(&node, 1).1, &write).await;
    let kept = store(&node, 1).1;
    node.local().detach_disk(added).await.expect("detached");
    let rejected = kept.read(&write.key, None).await.expect_err("detached").to_string();
    assert!(rejected.contains("an administrator detached it"), "{rejected}");
    assert!(offline(&node, 1).await.expect("out").contains("detached"));
    let rejected = node.local().detach_disk(added).await.expect_err("not in service");
    assert_eq!(rejected.kind, ErrorKind::NotFound);
    assert_eq!(node.local().add_disk(&path, false).await.expect("added again"), added);
    assert_whole(&*store(&node, 1).1, &write).await;
    node.local().detach_disk(added).await.expect("detached");
    node.shutdown().await;
    let node = rig.start("a", 1).await;
    assert_eq!(node.stores().len(), 1, "the detached disk is forgotten");
    node.shutdown().await;
}
