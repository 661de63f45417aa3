//! A ledger is restored from a backup that does not know what people did since.

use std::{fs, path::Path};

use custos_tests::{
    Agency, Cli, Content, DevCluster, DevOptions, Scratch, put_args, run_custosd, text,
};

/// Days after which the retention of all evidence has expired, and the grace period of seven days.
const RETENTION_OVER: u32 = 4000;
const GRACE_OVER: u32 = RETENTION_OVER + 8;

/// Replaces the ledger of a stopped cluster with the newest backup.
fn restore(data_dir: &Path, location: &str) {
    let lost = data_dir.with_extension("lost");
    fs::rename(data_dir, &lost).expect("renamed");
    let target = data_dir.to_str().expect("UTF-8");
    let key = lost.join("backup-key");
    let key = key.to_str().expect("UTF-8");
    run_custosd(["restore", "--from", location, "--key", key, "--data", target], &[])
        .expect_exit(0);
    for entry in fs::read_dir(&lost).expect("listed") {
        let entry = entry.expect("an entry");
        let target = data_dir.join(entry.file_name());
        if !target.exists() {
            fs::rename(entry.path(), target).expect("moved");
        }
    }
}

fn issues(cli: &Cli) -> Vec<String> {
    let status = cli.run_json(&["cluster", "status"]);
    let issues = status["health_issues"].as_array().expect("a list").iter();
    // All disks of the test are on one file system.
    let issues = issues.filter(|issue| issue["kind"] != "shared-file-system");
    issues.map(|issue| text(issue, "kind").to_owned()).collect()
}

#[test]
fn i3_i8_a_restore_destroys_and_reveals_nothing_because_of_the_old_state() {
    let scratch = Scratch::new("restore-confirmed");
    let options = DevOptions { profile: "2+1", ..DevOptions::new(&scratch) };
    let mut cluster = DevCluster::start_with(options);
    let agency = Agency::register(&cluster, &scratch);
    agency.create_case("C-1");
    let content = Content { seed: 7, size: 300_000 };
    let file = scratch.source_file("source.bin", content);
    let options = ["--kind", "photo", "--case", "C-1", "--stage", "investigation"];
    let id = agency.officer.run(put_args(&file.path, &options)).receipt().evidence_id;
    cluster.restart_ahead(RETENTION_OVER);
    assert_eq!(issues(&agency.developer), ["clock-ahead"]);
    agency.confirm_clock();
    assert_eq!(issues(&agency.developer), [""; 0]);
    let disposition = agency.approved_disposition(&[&id]);

    let location = scratch.path().join("backups");
    let location = location.to_str().expect("UTF-8");
    agency.developer.run_json(&["cluster", "backup", "--to", location]);
    agency.head.run_json(&["dispose", "cancel", &disposition, "--reason", "a complaint"]);
    agency.developer.run_json(&["person", "set", "zhao.min", "--active", "false"]);

    cluster.daemon.terminate();
    restore(&cluster.options.data_dir, location);
    cluster.options.days_ahead = GRACE_OVER;
    let _restored = DevCluster::start_with(cluster.options.clone());
    assert_eq!(issues(&agency.developer), ["restore-unconfirmed", "clock-unconfirmed"]);
    let copy = scratch.path().join("copy.bin");
    let get = ["get", &id, "-o", copy.to_str().expect("UTF-8")];
    // The deactivation of this officer is lost.
    agency.officer.expect_rejected(&get, "I8", "ledger");

    agency.confirm_clock();
    assert_eq!(issues(&agency.developer), [""; 0]);
    let shown = agency.custodian.run_json(&["dispose", "show", &disposition]);
    assert_eq!(shown["state"], "cancelled", "{shown}");
    agency.developer.expect_content(content, &id);
}
