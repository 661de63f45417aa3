use crate::{NodeCluster, SourceFile, number};

/// Data shards of profile 4+2. Higher slots contain parity.
const DATA_SLOTS: u64 = 4;

/// Scrubs a disk with damaged shards, waits until they are repaired although nobody reads them, and
/// scrubs again. Returns the number of damaged shards that the first scrub found.
pub fn expect_damage_found_and_repaired(
    cluster: &NodeCluster,
    disk_id: &str,
    sealed: &[(SourceFile, String)],
) -> u64 {
    let cli = cluster.cli(0);
    let scrub = |what| {
        let before = cluster.status(1).expect("a status");
        let ended = before.disk(disk_id).scrub_ended();
        cli.run(["scrub", "start", "--disk", disk_id]).expect_exit(0);
        cluster.wait_for_status(1, what, |status| {
            let disk = status.disk(disk_id);
            let damaged = disk.scrub().map(|scrub| scrub.damaged);
            disk.scrub_ended() > ended && damaged == Some(status.damaged_shards)
        })
    };

    cli.run_json(&["repair", "pause"]);
    let damaged = scrub("a scrub pass that reports the damage");
    let found = cli.run_json_lines(&["damage", "ls"]);
    assert_eq!(found.len() as u64, damaged.damaged_shards, "the status counts the listed shards");
    assert!(!found.is_empty() && found.iter().all(|item| item["disk"] == disk_id), "{found:?}");
    assert!(found.iter().any(|it| number(it, "slot") < DATA_SLOTS), "no data shard: {found:?}");
    assert!(!damaged.fully_redundant);

    cli.run_json(&["repair", "resume"]);
    // The number of shards differs between runs, so the time limit applies to each of them.
    let mut left = damaged.damaged_shards;
    while left > 0 {
        let status = cluster.wait_for_status(1, "the next repair", |it| it.damaged_shards < left);
        left = status.damaged_shards;
    }
    cluster.wait_for_status(1, "full redundancy", |status| status.fully_redundant);
    assert_eq!(scrub("a scrub pass that finds no damage").damaged_shards, 0);
    for (file, id) in sealed {
        cluster.cli(1).expect_same(&file.path, id);
    }
    damaged.damaged_shards
}
