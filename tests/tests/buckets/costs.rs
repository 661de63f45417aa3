//! The requests and downloads of cold storage.

use std::time::Instant;

use custos_tests::{Content, short_or_long, wait_until};

use crate::{
    LIMIT,
    cluster::{DISKS, Setup},
    installation::Make,
    relay::Relay,
    server::{Protection, Server, name},
};

#[test]
fn moving_a_gib_takes_at_most_1000_requests_and_downloads_no_shard() {
    for server in Server::each(Protection::None) {
        let relay = Relay::before(&server);
        let cluster = Setup { is_tiered: true, ..Setup::new(relay.address) }.start(&server.scratch);
        let mut shards = 0;
        let mut put = |size: u64, objects: usize| {
            let file = server.scratch.source_file("clip.bin", Content { seed: size, size });
            let id = cluster.cli.put(&file).evidence_id;
            wait_until("all objects", LIMIT, || server.versions(&id).len() == objects);
            shards += objects as u64;
            cluster.wait_for("empty directories", |status| status.shards() == shards);
            relay.take_traffic()
        };
        // A server that confirms only an MD5 has the first shard of each disk read back.
        put(1000, DISKS);
        let mib: usize = short_or_long(64, 256);
        let began = Instant::now();
        let moved = put((mib as u64) << 20, (mib / 8 + 1) * DISKS);
        println!("moving {mib} MiB: {moved:?}");
        assert!((moved.writes + moved.listings + moved.reads) * 1024 / mib <= 1000, "{moved:?}");
        assert_eq!(moved.reads, 0);
        // Checks grow with the batches, of which a whole GiB has three on each disk. A batch also
        // ends after 30 seconds.
        let batches = 3 + usize::try_from(began.elapsed().as_secs() / 30).expect("small");
        assert!(moved.identity_checks <= 2 * batches * DISKS, "{moved:?}");
        let all = moved.writes + moved.listings + moved.identity_checks;
        assert!(mib < 256 || all * 1024 / mib <= 1000, "{moved:?}");
    }
}

#[test]
fn the_scrub_keeps_its_budget_and_reaches_every_shard_in_turn() {
    let Some(server) = Server::start(Make::Minio, Protection::None) else { return };
    let relay = Relay::before(&server);
    let setup = Setup { is_tiered: true, ..Setup::new(relay.address) };
    let mut cluster = setup.with("scrub_budget_mib", 2).start(&server.scratch);
    // Each disk gets three shards of 2 MiB, and the manifest.
    let file = server.scratch.source_file("clip.bin", Content { seed: 1, size: 24 << 20 });
    let id = cluster.cli.put(&file).evidence_id;
    wait_until("all objects", LIMIT, || server.versions(&id).len() == 4 * DISKS);
    cluster.wait_for("empty directories", |status| status.shards() == 4 * DISKS as u64);
    let third_shards = server.versions(&format!("{id}/00000002-"));
    assert!(server.overwrite(name(&third_shards[0])));
    for _ in 0..2 {
        relay.take_traffic();
        assert_eq!(cluster.scrub(), 0);
        let pass = relay.take_traffic();
        assert_eq!(pass.read_bytes >> 20, 2 * DISKS, "{pass:?}");
        cluster.node.terminate();
        cluster.node.restart();
    }
    assert_eq!(cluster.scrub(), 1);

    // A missing object is found even if the pass does not download it.
    server.hide(name(&server.versions(&format!("{id}/00000001-"))[1]));
    cluster.scrub();
    wait_until("the repair", LIMIT, || server.versions(&id).len() == 4 * DISKS);
}
