//! Storage classes, archives, addressing and credentials.

use custos_objectstore::{S3Options, S3Store};
use custos_tests::{ClusterStatus, Content};
use serde_json::json;

use crate::{
    cluster::{DISKS, Setup},
    installation::{DOMAIN, KEY, Make, SECRET},
    relay::{Behaviour, Relay},
    server::{Protection, Server, environment, name, options},
};

const CONTENT: Content = Content { seed: 1, size: 100_000 };
const BACKUP: [&str; 4] = ["cluster", "backup", "--to", "s3://footage/ledger"];

#[test]
fn shards_and_files_get_the_storage_class_and_a_wrong_one_is_rejected() {
    const CLASS: &str = "REDUCED_REDUNDANCY";
    let Some(server) = Server::start(Make::Minio, Protection::None) else { return };
    let cluster = Setup::new(server.address).with("storage_class", CLASS).start(&server.scratch);
    let id = cluster.cli.put(&server.scratch.source_file("clip.bin", CONTENT)).evidence_id;
    let mut variables = environment(server.address);
    variables.push(("CUSTOS_S3_STORAGE_CLASS", CLASS.to_owned()));
    cluster.cli.with_environment(variables).run_json(&BACKUP);
    assert_eq!(server.versions(&id).len(), DISKS);
    for object in server.versions("") {
        let is_content = name(&object).contains(&id) || name(&object).contains("/files/");
        assert_eq!(object.storage_class == Some(CLASS.into()), is_content, "{object:?}");
    }
    for (class, cause) in [
        ("DEEP_ARCHIVE", "is an archive"),
        ("", "must be a name"),
        ("CHEAP", "does not have this storage class"),
    ] {
        let options =
            S3Options { storage_class: Some(class.to_owned()), ..options(server.address, "x") };
        let error = server.runtime.block_on(S3Store::open(options)).expect_err(class).to_string();
        assert!(error.contains("storage_class") && error.contains(cause), "{error}");
    }
}

#[test]
fn archived_shards_are_named_and_raise_an_alarm_until_they_are_restored() {
    let Some(server) = Server::start(Make::Minio, Protection::None) else { return };
    let relay = Relay::before(&server);
    let mut cluster = Setup::new(relay.address).start(&server.scratch);
    let id = cluster.cli.put(&server.scratch.source_file("clip.bin", CONTENT)).evidence_id;
    *relay.behaviour.lock() = Behaviour::Archive;
    let get = cluster.cli.run(["get", &id]);
    get.expect_exit(6).expect_message(&["has archived the object", "likewise"]);
    assert_eq!(get.stderr.matches("restore the archived objects").count(), 1, "{}", get.stderr);
    let has_alarm = |status: &ClusterStatus| {
        !status.healthy && status.has_health_issue("storage", &["restore the archived objects"])
    };
    cluster.wait_for("the alarm", has_alarm);
    assert_eq!(cluster.scrub(), 0, "archived shards are not damaged");
    cluster.node.terminate();
    cluster.node.restart();
    cluster.wait_for("the alarm without a read", has_alarm);

    *relay.behaviour.lock() = Behaviour::Unchanged;
    cluster.wait_for("the end of the alarm", |status| status.healthy);
    cluster.cli.expect_content(CONTENT, &id);
}

#[test]
fn disks_and_backups_can_name_the_bucket_in_the_host() {
    let Some(server) = Server::start(Make::Minio, Protection::None) else { return };
    let relay = Relay::before(&server);
    *relay.behaviour.lock() = Behaviour::HostStyleOnly;
    // With the relay as proxy, nobody has to resolve the host names.
    let endpoint = format!("http://{DOMAIN}");
    let mut setup =
        Setup::new(relay.address).with("endpoint", &*endpoint).with("path_style", false);
    let proxy = format!("http://{}", relay.address);
    setup.environment.extend([("HTTP_PROXY", proxy), ("AWS_ENDPOINT_URL", endpoint)]);
    let variables = setup.environment.clone();
    let cluster = setup.start(&server.scratch);
    let id = cluster.cli.put(&server.scratch.source_file("clip.bin", CONTENT)).evidence_id;
    cluster.cli.expect_content(CONTENT, &id);
    let back_up = |style: &str| {
        let style = vec![("CUSTOS_S3_ADDRESSING", style.to_owned())];
        cluster.cli.with_environment([variables.clone(), style].concat()).run(BACKUP)
    };
    back_up("host").expect_exit(0);
    back_up("").expect_exit(6).expect_message(&["CUSTOS_S3_ADDRESSING=host"]);
    back_up("dns").expect_exit(2).expect_message(&["must be host or path"]);
}

#[test]
fn disks_and_backups_take_credentials_from_a_process() {
    let Some(server) = Server::start(Make::Minio, Protection::None) else { return };
    let keys = json!({ "Version": 1, "AccessKeyId": KEY, "SecretAccessKey": SECRET });
    let keys = server.scratch.text_file("keys.json", &keys.to_string());
    let profiles = format!(
        "[default]\ncredential_process = cat '{}'\n\
         [profile broken]\ncredential_process = echo the card is missing >&2 && false\n",
        keys.display()
    );
    let profiles = server.scratch.text_file("profiles", &profiles).display().to_string();
    let mut setup = Setup::new(server.address).with("default_chain", true);
    setup.environment.extend([
        ("AWS_ACCESS_KEY_ID", String::new()),
        ("AWS_SECRET_ACCESS_KEY", String::new()),
        ("AWS_SHARED_CREDENTIALS_FILE", "/dev/null".to_owned()),
        ("AWS_CONFIG_FILE", profiles),
        ("AWS_PROFILE", "default".to_owned()),
        ("CUSTOS_S3_DEFAULT_CHAIN", "true".to_owned()),
    ]);
    let mut variables = setup.environment.clone();
    let cluster = setup.start(&server.scratch);
    cluster.cli.with_environment(variables.clone()).run_json(&BACKUP);
    variables.push(("AWS_PROFILE", "broken".to_owned()));
    let run = cluster.cli.with_environment(variables).run(BACKUP);
    run.expect_exit(6).expect_message(&["no credentials", "the card is missing"]);
}

#[test]
fn buckets_name_their_cluster_and_stay_with_their_directories_when_paths_are_swapped() {
    let Some(server) = Server::start(Make::Minio, Protection::None) else { return };
    let mut cluster =
        Setup { is_tiered: true, ..Setup::new(server.address) }.start(&server.scratch);
    let id = cluster.cli.put(&server.scratch.source_file("clip.bin", CONTENT)).evidence_id;
    cluster.node.terminate();
    for (from, to) in [("d0", "aside"), ("d1", "d0"), ("d2", "d1"), ("aside", "d2")] {
        std::fs::rename(cluster.dir.join(from), cluster.dir.join(to)).expect("moved");
    }
    cluster.node.restart();
    cluster.cli.expect_content(CONTENT, &id);
    cluster.wait_for("all disks", |it| it.is_whole() && it.disks().count() == DISKS);

    let found = server.runtime.block_on(S3Store::read_identity(&options(server.address, "d0")));
    let named = found.expect("read").expect("an identity").cluster;
    assert_eq!(json!(named), cluster.cli.run_json(&["cluster", "status"])["origin"]);
}
