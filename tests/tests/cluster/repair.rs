//! The cluster repairs itself, grows and shrinks (invariant I9). With `cargo xtask test --long`,
//! the scenarios have their full size and the default settings, and print their speed.

use std::{
    fs, thread,
    time::{Duration, Instant},
};

use custos_tests::{
    ClusterStatus, Content, DiskStatus, Member, NodeCluster, Scratch, SeededRandom, Workload,
    flip_payload_bits, metrics_page, put_args, short_or_long, text, wait_until, wipe,
};
use serde_json::{Value, json};

const MIB: u64 = 1 << 20;

fn limit() -> Duration {
    Duration::from_secs(short_or_long(180, 1800))
}

fn is_complete(status: &Value) -> bool {
    status["fully_redundant"] == true && status["remaining_moves"] == 0
}

#[test]
fn i9_a_lost_node_is_repaired_without_help_so_that_two_more_can_be_lost() {
    let mut random = SeededRandom::draw();
    let scratch = Scratch::new("node-repaired");
    let mut cluster = NodeCluster::start_nodes(&scratch, 8, None);
    let cli = cluster.cli(0);
    if short_or_long(true, false) {
        cli.run_json(&["repair", "set", "--delay", "3s"]);
    }
    let sealed =
        upload(&cluster, &scratch, &mut random, short_or_long((8, 9 * MIB), (128, 17 * MIB)));
    let lost: Vec<_> = random.distinct(3, 8).into_iter().map(Member::Storage).collect();

    cluster.daemon(lost[0]).kill9();
    let killed = Instant::now();
    let degraded =
        cluster.wait_for_repair("the loss", limit(), |it| it["fully_redundant"] == false);
    assert_eq!(degraded["degraded"][0]["missing_shards"], 1, "{degraded}");
    cluster.wait_for_repair("the end of the delay", limit(), |it| it["remaining_moves"] != 0);
    let started = Instant::now();
    cluster.wait_for_repair("full redundancy", limit(), |it| it["fully_redundant"] == true);
    let took = started.elapsed();
    let status = cluster.status(1).expect("a status");
    println!(
        "repair after {:.0?}: {} read and written",
        started - killed,
        speed(status.repaired_bytes(), took)
    );
    assert!(status.fully_redundant);
    cli.run_json(&["node", "remove", &lost[0].to_string(), "--reason", "lost"]);

    cli.run_json(&["repair", "pause"]);
    lost[1..].iter().for_each(|node| cluster.daemon(*node).kill9());
    sealed.iter().for_each(|(content, id)| cli.expect_content(*content, id));
    let metrics = cluster.config(Member::Gateway(0)).metrics;
    cluster.wait_for_repair("the alarm in the metrics", limit(), |_| {
        metrics_page(metrics)
            .expect("a page")
            .contains(r#"custos_repair_alarm{kind="no-progress"} 1"#)
    });
}

#[test]
fn i9_four_nodes_are_added_to_six_and_four_are_removed_under_load() {
    let mut random = SeededRandom::draw();
    let scratch = Scratch::new("grow-and-shrink");
    let mut cluster = NodeCluster::start_nodes(&scratch, 6, None);
    let cli = cluster.cli(0).within(limit());
    cli.run(["node", "drain", "s0"]).expect_exit(3).expect_message(&["needs 6 hosts", "5 would"]);
    let mut sealed =
        upload(&cluster, &scratch, &mut random, short_or_long((4, 9 * MIB), (256, 17 * MIB)));
    let mut under_load = |what: &str,
                          cluster: &mut NodeCluster,
                          change: &dyn Fn(&mut NodeCluster)| {
        let (sizes, pause) = short_or_long::<(&[u64], _)>((&[200_000], 1000), (&[4 * MIB], 150));
        let pause = Duration::from_millis(pause);
        let load = Workload::start(cluster, &scratch, &mut random, sizes, pause, "--retry-for=0s");
        let started = Instant::now();
        change(cluster);
        let report = load.stop();
        println!("{what} for {:.0?}: {}", started.elapsed(), report.summary());
        assert_eq!(report.failures, [""; 0], "{what}");
        sealed.extend(report.sealed);
    };
    let settle = |cluster: &NodeCluster| {
        cluster.wait_for_repair("the end of all moves", limit(), |status| {
            assert_eq!(status["degraded"], json!([]), "moves do not reduce redundancy");
            is_complete(status)
        });
    };
    let rest = |cluster: &mut NodeCluster| {
        let end = Instant::now() + Duration::from_secs(short_or_long(0, 60));
        cluster.wait_for_repair("the baseline", limit(), |_| Instant::now() >= end);
    };

    under_load("6 nodes", &mut cluster, &rest);
    under_load("growing", &mut cluster, &|cluster| {
        cluster.add_nodes(6..10);
        settle(cluster);
    });
    under_load("10 nodes", &mut cluster, &rest);
    expect_balanced(&cluster.wait_until_whole(), 10);

    let leaving = [1, 3, 6, 8].map(Member::Storage);
    cli.run(["node", "remove", "s1", "--reason=early"]).expect_exit(3).expect_message(&["drain"]);
    under_load("shrinking", &mut cluster, &|cluster| {
        for node in leaving {
            cli.run_json(&["node", "drain", &node.to_string()]);
        }
        settle(cluster);
        for node in leaving {
            cli.run_json(&["node", "drain", &node.to_string(), "--wait"]);
            cli.run_json(&["node", "remove", &node.to_string(), "--reason", "retired"]);
            cluster.daemon(node).terminate();
        }
    });
    let shards: u64 = sealed.iter().map(|(content, _)| 6 * stored_chunks(content)).sum();
    let status = cluster.wait_for_status(0, "one copy of each shard", |it| it.shards() == shards);
    expect_balanced(&status, 6);
    assert!(status.healthy, "{:?}", status.health_issues);

    [0, 7].into_iter().for_each(|node| cluster.daemon(Member::Storage(node)).kill9());
    sealed.iter().for_each(|(content, id)| cli.expect_content(*content, id));
}

#[test]
fn i9_nodes_that_return_with_an_empty_disk_or_a_new_volume_are_filled_again_at_once() {
    let mut random = SeededRandom::draw();
    let scratch = Scratch::new("nodes-wiped");
    let mut cluster = NodeCluster::start_nodes(&scratch, 6, None);
    let sealed = upload(&cluster, &scratch, &mut random, (4, 9 * MIB));
    let [empty_disk, new_volume, third, fourth, ..] = cluster.storage_nodes();
    for node in [empty_disk, new_volume] {
        cluster.daemon(node).kill9();
        wipe(&cluster.config(node).disks()[0]);
    }
    wipe(&cluster.config(new_volume).data_dir());
    cluster.daemon(empty_disk).restart();
    cluster.daemon(new_volume).restart();

    cluster.wait_for_repair("full redundancy", limit(), is_complete);
    let status = cluster.wait_for_status(0, "the old disks to be decommissioned", |it| it.healthy);
    assert_eq!(status.nodes.len(), 6);

    // The index still lists the shards of lost extents. Only their repair reads the flipped bits.
    flip_payload_bits(&cluster.config(third).disks()[0], 64 << 10, &mut random);
    cluster.daemon(empty_disk).terminate();
    wipe(&cluster.config(empty_disk).disks()[0].join("extents"));
    cluster.daemon(empty_disk).restart();
    cluster.wait_for_status(0, "the repair of all shards of the disk", |status| {
        let disks = status.node("s0").disks.iter();
        status.fully_redundant
            && disks
                .filter_map(|it| it.report.as_ref()?.repair.as_ref())
                .any(|it| it.written_bytes >= 9 * MIB)
    });
    cluster.wait_for_status(0, "the repair of the flipped bits", |status| {
        let report = status.node("s2").disks[0].report.as_ref().and_then(|it| it.repair.as_ref());
        status.fully_redundant && report.is_some_and(|it| it.written_bytes >= 9 * MIB)
    });

    let metrics = cluster.config(Member::Gateway(0)).metrics;
    let is_full =
        || metrics_page(metrics).expect("a page").contains("\ncustos_repair_fully_redundant 1");
    wait_until("full redundancy in the metrics", limit(), is_full);
    cluster.daemon(Member::Ledger).kill9();
    wait_until("unknown redundancy without the ledger", limit(), || !is_full());
    cluster.daemon(Member::Ledger).restart();
    cluster.wait_until_whole();

    [third, fourth].into_iter().for_each(|node| cluster.daemon(node).kill9());
    sealed.iter().for_each(|(content, id)| cluster.cli(1).expect_content(*content, id));
}

/// Uploads `count` files with two clients of each gateway, as fast as the cluster takes them.
fn upload(
    cluster: &NodeCluster,
    scratch: &Scratch,
    random: &mut SeededRandom,
    (count, size): (usize, u64),
) -> Vec<(Content, String)> {
    let dir = scratch.folder("files");
    let path = |content: &Content| dir.join(content.seed.to_string());
    let contents: Vec<_> = (0..count).map(|_| Content { seed: random.next_u64(), size }).collect();
    contents.iter().for_each(|content| content.write_to(&path(content)));
    rustix::fs::syncfs(fs::File::open(&dir).expect("a directory")).expect("synced");
    let started = Instant::now();
    let ids: Vec<String> = thread::scope(|scope| {
        let clients = contents.chunks(count / 4).enumerate().map(|(number, contents)| {
            let cli = cluster.cli(number % 2);
            let put = move |it| {
                text(&cli.run(put_args(&path(it), &[])).expect_exit(0).json(), "evidence_id")
                    .to_owned()
            };
            scope.spawn(move || contents.iter().map(put).collect::<Vec<_>>())
        });
        clients
            .collect::<Vec<_>>()
            .into_iter()
            .flat_map(|it| it.join().expect("uploaded"))
            .collect()
    });
    println!("uploads: {}", speed(count as u64 * size, started.elapsed()));
    fs::remove_dir_all(&dir).expect("removed");
    contents.into_iter().zip(ids).collect()
}

fn speed(bytes: u64, time: Duration) -> String {
    let mib = bytes / MIB;
    format!("{mib} MiB in {time:.1?} ({:.0} MiB/s)", mib as f64 / time.as_secs_f64())
}

/// Evidence of several chunks also has a manifest.
fn stored_chunks(content: &Content) -> u64 {
    let chunks = content.size.div_ceil(8 * MIB);
    chunks + u64::from(chunks > 1)
}

/// Checks that each disk is within 5 % of its share. A short run has too little data to check bytes.
fn expect_balanced(status: &ClusterStatus, disks: usize) {
    assert_eq!(status.disks().count(), disks);
    let deviation = |value: fn(&DiskStatus) -> u64| {
        let share = status.disks().map(value).sum::<u64>() as f64 / disks as f64;
        status
            .disks()
            .map(|disk| 100.0 * (value(disk) as f64 / share - 1.0).abs())
            .fold(0.0, f64::max)
    };
    let slots = deviation(|disk| disk.slots);
    let bytes = deviation(|disk| disk.report.as_ref().map_or(0, |it| it.payload_bytes));
    println!(
        "{disks} disks are within {slots:.1} % of their share of slots, {bytes:.1} % of bytes"
    );
    assert!(slots <= 5.0 && short_or_long(true, bytes <= 5.0));
}
