//! The instructions beside the kept keys bring back a server that has lost its system drive.

use std::fs;

use custos_tests::{Content, Scratch, SingleServer, init_again, wait_until};

use super::{LIMIT, edit, people};

#[test]
fn the_kept_keys_restore_all_evidence_also_that_after_the_last_backup() {
    let scratch = Scratch::new("init");
    let [disk, backups, keep, away] =
        ["disk", "nas", "usb", "away"].map(|it| scratch.path().join(it).display().to_string());
    let mut server = SingleServer::start_with(
        &scratch,
        &["--disk", &disk, "--backup-to", &backups, "--keep", &keep],
    );
    let roles = [
        ("li.na", "custodian"),
        ("zheng.yi", "auditor"),
        ("a", "administrator"),
        ("b", "administrator"),
    ];
    let [custodian, auditor, administrator, _] = people(&server, roles);
    let files = [1, 2]
        .map(|seed| scratch.source_file(&format!("{seed}.mp4"), Content { seed, size: 200_000 }));
    let early = custodian.put(&files[0]);

    let table = format!("[backup]\nto = {backups:?}");
    edit(&server.config(), &table, &format!("{table}\ninterval_seconds = 1"));
    server.daemon.restart();
    wait_until("a backup with the first item", LIMIT, || {
        let all =
            server.operator().run_json_lines(&["cluster", "backup", "ls", "--from", &backups]);
        all.iter().any(|it| it["custody_size"].as_u64() > Some(early.log_index))
    });
    edit(&server.config(), &format!("{table}\ninterval_seconds = 1"), "");
    server.daemon.restart();
    let late = custodian.put(&files[1]);

    let dir = server.dir.clone();
    // The new machine has another address.
    let restore = || init_again(&dir, &["--json", "--restore", &keep, "--host=127.0.0.1"]);
    init_again(&dir, &["--restore", &keep])
        .expect_exit(2)
        .expect_message(&["never replaces records"]);
    server.daemon.kill9();
    fs::remove_dir_all(&dir).expect("removed");
    for (missing, advice) in [
        (&disk, "--disk"),
        (&backups, "--backup-to"),
        (&format!("{keep}/gateway-key"), "gateway-key"),
    ] {
        fs::rename(missing, &away).expect("moved");
        restore().expect_exit_in(&[2, 4]).expect_message(&[advice]);
        fs::rename(&away, missing).expect("moved back");
    }
    fs::remove_file(format!("{keep}/recovery-1.share")).expect("removed");
    let report = restore().expect_exit(0).expect_message(&["items recovered: 1"]).json();
    assert_eq!(report["fingerprint"], server.report["fingerprint"]);
    assert!(report["link"].is_null() && report["warnings"][0].is_null(), "{report}");

    let _server = SingleServer::run(dir, report);
    for person in [administrator, auditor] {
        person.run(["cluster", "clock", "confirm", "--reason", "compared"]).expect_exit(0);
    }
    custodian.expect_content(files[0].content, &early.evidence_id);
    custodian.expect_content(files[1].content, &late.evidence_id);
}
