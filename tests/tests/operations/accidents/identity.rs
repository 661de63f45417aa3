//! An empty data directory or another key never makes a second cluster of an existing one.

use std::{fs, path::Path};

use custos_tests::{Scratch, wait_until};
use data_encoding::HEXLOWER;
use serde_json::Value;
use sha2::{Digest, Sha256};

use super::{
    site::{Host, LIMIT, SINGLE, SOLE_LEDGER, Site},
    volume::{
        State::{Empty, Missing},
        files,
    },
};

fn shown(path: &Path) -> String {
    path.display().to_string()
}

#[track_caller]
fn expect_rejected(host: &mut Host, texts: &[&str]) {
    let before = files(&host.dir);
    host.start().expect_err("it must not start").expect(5, texts);
    assert_eq!(files(&host.dir), before, "a rejected start has written files");
}

#[test]
fn i1_a_server_without_its_data_volume_founds_no_second_cluster() {
    let scratch = Scratch::new("no-data-volume");
    let mut site = Site::found(&scratch, SINGLE);
    let host = &mut site.hosts[0];
    host.stop();
    let (origin, data, disk) = (host.origin(), shown(&host.data), shown(&host.disks[0]));
    let (keys, key) = (host.dir.join("keys"), fs::read(&host.key).expect("read"));
    for state in [Empty, Missing] {
        let _hidden = [state.apply(&host.data), state.apply(&keys)];
        expect_rejected(host, &[&origin, &data, &disk, "mount the volume", "custosd restore"]);
        assert_eq!(host.data.exists(), state == Empty);
    }

    // Release 0.1.0 has left the name of the cluster only in the data directory.
    fs::remove_file(keys.join("key.cluster")).expect("removed");
    for file in host.disks.iter().map(|it| it.join("disk.json")) {
        let mut json: Value =
            serde_json::from_slice(&fs::read(&file).expect("read")).expect("JSON");
        json.as_object_mut().and_then(|it| it.remove("cluster")).expect("it names the cluster");
        fs::write(&file, json.to_string()).expect("written");
    }
    let hidden = Empty.apply(&host.data);
    expect_rejected(host, &[&disk, "an existing cluster"]);
    drop(hidden);
    let guard = shown(&host.dir.join("origin"));
    host.options.environment.push(("CUSTOS_CLUSTER_FILE", guard.clone()));
    host.start().expect("it starts with its data");
    site.expect_all_evidence();
    let host = &mut site.hosts[0];
    host.stop();
    assert_eq!(fs::read(&host.key).expect("read"), key);

    let _data = Empty.apply(&host.data);
    expect_rejected(host, &[&format!("{disk} belongs to cluster {origin}")]);
    let _disks: Vec<_> = host.disks.iter().map(|it| Empty.apply(it)).collect();
    expect_rejected(host, &[&format!("key.cluster belongs to cluster {origin}")]);
    let _keys = Empty.apply(&keys);
    expect_rejected(host, &[&origin, &format!("delete {guard}")]);
    fs::remove_file(&guard).expect("removed");
    host.start().expect("the administrator wants a new cluster");
    assert_ne!(host.origin(), origin);
    host.stop();
}

#[test]
fn i1_a_node_without_its_data_volume_does_not_take_its_disks_to_another_cluster() {
    let scratch = Scratch::new("other-cluster");
    let mut site = Site::found(&scratch, SOLE_LEDGER);
    let [ledger, node] = &mut site.hosts[..] else { panic!("two processes") };
    let (origin, disk) = (node.origin(), shown(&node.disks[0]));
    node.stop();
    ledger.stop();
    let hidden = Empty.apply(&ledger.data);
    let _node_data = Empty.apply(&node.data);
    ledger.start().expect("a member without disks founds a cluster");
    expect_rejected(node, &[&disk, &origin, &ledger.origin(), "mount the data directories"]);
    ledger.stop();
    drop(hidden);
    ledger.start().expect("it starts with its data");
    node.start().expect("it continues as the known node");
    site.expect_all_evidence();
    site.hosts[1].stop();
}

#[test]
fn i1_the_ledger_rejects_another_key_with_the_right_id() {
    let scratch = Scratch::new("other-key");
    let mut site = Site::found(&scratch, SINGLE);
    let real = fs::read_to_string(&site.hosts[0].key).expect("read");
    let lines: Vec<_> = real.lines().collect();
    wait_until("the report of the key", LIMIT, || {
        String::from_utf8_lossy(&site.cli.run(["kek", "status"]).stdout).contains(&lines[1][3..])
    });
    let host = &mut site.hosts[0];
    host.stop();
    let body = format!("{}\n{}\nkey {}\n", lines[0], lines[1], "07".repeat(32));
    let check = HEXLOWER.encode(&Sha256::digest(&body)[..8]);
    fs::write(&host.key, format!("{body}check {check}\n")).expect("written");
    let failed = host.start().expect_err("it must not encrypt with this key");
    failed.expect(5, &[&shown(&host.key), "another key than this cluster", "restore it"]);
    fs::write(&host.key, &real).expect("written");
    host.start().expect("it starts with its key");
    site.expect_all_evidence();
}
