use std::{fs, net::TcpListener};

use tonic_health::pb::health_check_response::ServingStatus;

use crate::node::{Node, check_rejected, dev};

#[test]
fn a_process_keeps_its_identity_when_it_is_stopped_or_killed() {
    let dir = tempfile::tempdir().expect("tempdir");
    let data = dir.path().join("data");
    let mut identities = Vec::new();
    for start in 0..3 {
        let node = Node::dev(&data);
        let address = node.ready();
        check_rejected(dev(&data), 6, &["in use by another custosd"]);
        let text = fs::read_to_string(data.join("client.toml")).expect("client.toml");
        let client: toml::Table = text.parse().expect("TOML");
        assert_eq!(client["endpoint"].as_str(), Some(format!("https://{address}").as_str()));
        for key in ["ca", "certificate", "key"] {
            assert!(data.join(client[key].as_str().expect("a path")).is_file(), "{key}");
        }
        identities.push(fs::read_to_string(data.join("custosd.json")).expect("read"));
        if start == 0 {
            node.stop();
        }
    }
    assert!(identities.iter().all(|identity| *identity == identities[0]), "{identities:?}");
}

#[test]
fn a_port_in_use_is_reported_before_any_file_is_written() {
    let dir = tempfile::tempdir().expect("tempdir");
    let taken = TcpListener::bind("127.0.0.1:0").expect("free port");
    let address = taken.local_addr().expect("address").to_string();
    let mut command = dev(dir.path());
    command.args(["--metrics", &address]);
    check_rejected(command, 6, &[&format!("cannot listen on {address}")]);
    assert!(!dir.path().join("custosd.json.draft").exists() && !dir.path().join("tls").exists());
}

#[test]
fn a_directory_with_foreign_files_is_rejected_and_not_changed() {
    let dir = tempfile::tempdir().expect("tempdir");
    fs::write(dir.path().join("holiday.jpg"), "x").expect("write");
    check_rejected(dev(dir.path()), 2, &["holiday.jpg"]);
    assert_eq!(fs::read_dir(dir.path()).expect("list").count(), 1);
}

#[test]
fn a_moved_disk_serves_and_missing_disks_are_not_created_again() {
    let dir = tempfile::tempdir().expect("tempdir");
    let data = dir.path().join("data");
    let node = Node::dev(&data);
    node.ready();
    node.stop();
    fs::remove_dir_all(data.join("disks/0")).expect("removed");
    fs::remove_dir_all(data.join("disks/1")).expect("removed");
    fs::rename(data.join("disks/2"), data.join("disks/1")).expect("renamed");
    let node = Node::dev(&data);
    node.ready();
    let log = node.stop();
    let (skipped, serving) = ("not put into service", "disk in service");
    for (disk, state) in [("disk 0", skipped), ("disk 1", serving), ("disk 2", skipped)] {
        assert!(log.lines().any(|it| it.contains(state) && it.contains(disk)), "{disk}: {log}");
    }
    assert!(!data.join("disks/0").exists() && !data.join("disks/2").exists());
}

#[test]
fn a_missing_key_or_ledger_stops_the_start() {
    let dir = tempfile::tempdir().expect("tempdir");
    let data = dir.path().join("data");
    let node = Node::dev(&data);
    node.ready();
    node.stop();
    for (name, exit_code, message) in [
        ("keys/kek", 6, "keys/kek does not exist"),
        ("backup-key", 6, "backup-key does not exist"),
        ("ledger", 5, "ledger is missing"),
    ] {
        fs::rename(data.join(name), dir.path().join("moved")).expect("renamed");
        check_rejected(dev(&data), exit_code, &[message]);
        fs::rename(dir.path().join("moved"), data.join(name)).expect("renamed");
    }
    Node::dev(&data).ready();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stop_notifies_and_then_aborts_a_request_that_never_ends() {
    let dir = tempfile::tempdir().expect("tempdir");
    let data = dir.path().join("data");
    let node = Node::dev(&data);
    let mut statuses = crate::tls::watch_health(node.ready(), &data).await;
    let stopped = tokio::task::spawn_blocking(move || node.stop());
    let status = statuses.message().await.expect("still served").expect("a status");
    assert_eq!(status.status(), ServingStatus::NotServing);
    let log = stopped.await.expect("stops");
    assert!(log.contains("aborting requests in progress"), "{log}");
}

#[test]
fn i10_a_process_uses_no_transparent_huge_pages() {
    let dir = tempfile::tempdir().expect("tempdir");
    let node = Node::dev(&dir.path().join("data"));
    node.ready();
    let status = node.proc_file("status");
    assert!(status.contains("THP_enabled:\t0"), "{status}");
}

#[test]
fn the_tunable_for_memcpy_is_set_only_on_processors_that_need_it() {
    let processors = fs::read_to_string("/proc/cpuinfo").expect("Linux");
    let is_affected = processors.contains("AuthenticAMD") && processors.contains("family\t: 25\n");
    let dir = tempfile::tempdir().expect("tempdir");
    let mut command = dev(&dir.path().join("data"));
    command.env_remove("GLIBC_TUNABLES");
    let node = Node::spawn(command, &dir.path().join("log"));
    node.ready();
    assert_eq!(node.proc_file("environ").contains("x86_rep_movsb_threshold"), is_affected);
    assert_eq!(node.proc_file("comm"), "custosd\n");
    node.stop();
}
