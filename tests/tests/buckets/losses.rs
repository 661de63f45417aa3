//! An object store loses its volume or its objects while the node runs.

use custos_tests::{Content, put_args, wait_until};

use crate::{
    LIMIT,
    cluster::{DISKS, Setup},
    installation::Make,
    relay::{Behaviour, Relay},
    server::{Protection, Server, name},
};

const CONTENT: Content = Content { seed: 1, size: 3000 };

#[test]
fn i1_tiered_disks_keep_the_shards_that_they_have_copied_to_a_store_without_its_volume() {
    let Some(server) = Server::start(Make::Minio, Protection::None) else { return };
    let empty = Server::start(Make::Minio, Protection::None).expect("installed");
    let relay = Relay::before(&server);
    let cluster = Setup { is_tiered: true, ..Setup::new(relay.address) }.start(&server.scratch);
    *relay.behaviour.lock() = Behaviour::ReplacedAtWrite(empty.address);
    let id = cluster.cli.put(&server.scratch.source_file("clip.bin", CONTENT)).evidence_id;
    cluster.wait_for("the alarm of each disk with a shard", |status| {
        status.has_health_issue("storage", &["custos-disk.json", "is missing"])
            && status.disks().all(|disk| !disk.works() || disk.shards() == 0)
    });
    let during = Content { seed: 2, ..CONTENT };
    let second = cluster.cli.put(&server.scratch.source_file("during.bin", during)).evidence_id;

    *relay.behaviour.lock() = Behaviour::Unchanged;
    cluster.wait_for("the end of the alarm", |status| status.is_whole());
    cluster.cli.expect_content(CONTENT, &id);
    cluster.cli.expect_content(during, &second);
}

#[test]
#[ignore = "only with --long, because the tests of the object store cover each operation"]
fn i1_bucket_disks_give_no_receipt_while_their_store_lacks_its_volume() {
    let Some(server) = Server::start(Make::Minio, Protection::None) else { return };
    let empty = Server::start(Make::Minio, Protection::None).expect("installed");
    let relay = Relay::before(&server);
    let cluster = Setup::new(relay.address).start(&server.scratch);
    *relay.behaviour.lock() = Behaviour::Replaced(empty.address);
    let file = server.scratch.source_file("clip.bin", CONTENT);
    cluster.cli.run(put_args(&file.path, &["--retry-for=1s"])).expect_exit(6);
    cluster.wait_for("the alarm", |it| it.has_health_issue("storage", &["custos-disk.json"]));
    assert_eq!(empty.versions("/").len(), 0);

    *relay.behaviour.lock() = Behaviour::Unchanged;
    cluster.wait_for("the end of the alarm", |status| status.healthy && status.is_whole());
    cluster.cli.expect_content(CONTENT, &cluster.cli.put(&file).evidence_id);
}

#[test]
fn a_read_that_finds_too_few_shards_reports_the_missing_ones() {
    let Some(server) = Server::start(Make::Minio, Protection::None) else { return };
    let cluster = Setup::new(server.address).start(&server.scratch);
    let id = cluster.cli.put(&server.scratch.source_file("clip.bin", CONTENT)).evidence_id;
    wait_until("all objects", LIMIT, || server.versions(&id).len() == DISKS);
    cluster.cli.run_json(&["repair", "pause"]);
    wait_until("a failed read", LIMIT, || {
        server.versions(&id).iter().for_each(|object| server.hide(name(object)));
        cluster.cli.run(["get", &id]).exit_code == Some(6)
    });
    cluster.wait_for("the alarm", |it| it.damaged_shards > 0 && !it.healthy && !it.fully_redundant);
}
