//! Disks of a running cluster are added, detached, decommissioned and scrubbed.

use std::{fs, path::PathBuf};

use custos_tests::{
    Content, DiskStatus, Member, NodeCluster, Scratch, SeededRandom,
    expect_damage_found_and_repaired, flip_payload_bits, text,
};
use serde_json::Value;

#[test]
fn i2_disks_are_added_and_removed_and_their_damage_is_found_and_repaired() {
    let mut random = SeededRandom::draw();
    let scratch = Scratch::new("cluster-disks");
    let mut cluster = NodeCluster::start(&scratch);
    let cli = cluster.cli(0);
    let (node, name) = (Member::Storage(3), "s3");
    let sealed: Vec<_> = (0..16)
        .map(|number| {
            let content = Content { seed: random.next_u64(), size: 1 << 20 };
            let file = scratch.source_file(&format!("{number}.bin"), content);
            let id = cli.put(&file).evidence_id;
            (file, id)
        })
        .collect();
    let (file, id) = &sealed[0];

    // Otherwise slots would move to the new disk.
    cli.run_json(&["repair", "pause"]);
    let dir = scratch.path().join("new-disk");
    let dir = dir.to_str().expect("UTF-8");
    let add = ["disk", "add", "--node", name, dir];
    cli.run(add).expect_exit(4).expect_message(&[dir]);
    let added = cli.run_json(&[&add[..], &["--create"]].concat());
    let added = text(&added, "id");
    let status = cluster.wait_for_status(1, "the new disk", |status| {
        status.disks().any(|disk| disk.disk_id == added && disk.works())
    });
    assert_eq!(status.node(name).disks.len(), 3, "disks of {name}");
    assert_eq!(status.disk(added).slots, 0, "no placement group uses the new disk");

    // A disk with slots can be detached, but not decommissioned.
    let used = status.node(name).disks.iter().find(|disk| disk.slots > 0);
    let used = &used.expect("a disk with slots").disk_id;
    let rejected = cli.run(["disk", "decommission", used, "--reason=a try"]);
    rejected.expect_exit(3).expect_message(&["placement group"]);
    assert!(cluster.status(0).expect("a status").disk(used).works(), "it is out of service");
    cli.run(["disk", "detach", used]).expect_exit(0);
    cluster.wait_for_status(0, "the disk to be detached", |status| !status.disk(used).works());
    cluster.cli(1).expect_same(&file.path, id);
    cluster.daemon(node).restart();
    cluster.wait_for_status(0, "the disk to work again", |status| status.disk(used).works());

    cli.run(["disk", "decommission", added, "--reason=a try"]).expect_exit(0);
    let status = cluster.wait_for_status(1, "the new disk to be decommissioned", |status| {
        status.disks().all(|disk| disk.disk_id != added || !disk.is_in_service())
    });
    assert!(status.disk(used).works());
    cluster.cli(1).expect_same(&file.path, id);

    let status = cluster.wait_until_whole();
    let fullest = status.disks().max_by_key(|disk| disk.shards()).expect("a disk");
    flip_payload_bits(&dir_of(&cluster, fullest), 64 << 10, &mut random);
    let disk_id = &fullest.disk_id;
    cli.run(["scrub", "set", "--disk", disk_id, "--rate", "50MiB"]).expect_exit(0);
    cluster.wait_for_status(1, "the new scrub rate", |status| {
        let scrub = status.disk(disk_id).scrub();
        scrub.is_some_and(|scrub| scrub.bytes_per_second == 50 << 20)
    });
    expect_damage_found_and_repaired(&cluster, disk_id, &sealed);
}

/// Finds the directory of a disk by its `disk.json` (`docs/formats/shardstore.md`).
fn dir_of(cluster: &NodeCluster, disk: &DiskStatus) -> PathBuf {
    let has_id = |dir: &&PathBuf| {
        let bytes = fs::read(dir.join("disk.json")).expect("the identity of the disk");
        let json: Value = serde_json::from_slice(&bytes).expect("JSON");
        text(&json, "disk_id") == disk.disk_id
    };
    let nodes = cluster.storage_nodes();
    let mut dirs = nodes.iter().flat_map(|&node| cluster.config(node).disks());
    dirs.find(has_id).expect("a directory").clone()
}
