//! The role `media` in production mode: inside a single server, and in a process of its own.

use std::{fs, path::Path};

use custos_tests::{
    Cli, DaemonOptions, Scratch, SingleServer, free_address, init_again, put_args, text, tool_dir,
    unplayable_video, wait_until,
};

use super::{LIMIT, edit, people};

const PEOPLE: [(&str, &str); 4] = [
    ("li.na", "custodian"),
    ("zheng.yi", "auditor"),
    ("a", "administrator"),
    ("b", "administrator"),
];

fn put(cli: &Cli, file: &Path) -> String {
    cli.run(put_args(file, &[])).receipt().evidence_id
}

/// A worker with the certificate `name`. It does only requested jobs.
fn worker(server: &SingleServer, scratch: &Scratch, name: &str, settings: &str) -> DaemonOptions {
    let (keep, listen, gateway) = (text(&server.report, "keep"), free_address(), server.endpoint());
    let config = format!(
        "roles = ['media']\ndata_dir = 'worker'\nlisten = '{listen}'\n\
         [tls]\nca = '{keep}/ca.pem'\ncertificate = '{keep}/{name}.pem'\nkey = '{keep}/{name}.key.pem'\n\
         [media]\ngateways = ['{gateway}']\njobs = 0\n{settings}"
    );
    let args =
        vec!["run".into(), "--config".into(), scratch.text_file("worker.toml", &config).into()];
    let (name, log) = (name.to_owned(), scratch.path().join("worker.log"));
    DaemonOptions { name, args, environment: Vec::new(), namespace: None, listen, log }.with_media()
}

#[test]
fn i8_r19_a_separate_worker_needs_two_administrators_and_its_jobs_survive_it() {
    let Some(_) = tool_dir("CUSTOS_FOOTAGE_DIR") else { return };
    let scratch = Scratch::new("worker");
    let server = SingleServer::start(&scratch);
    let [custodian, _, first, second] = people(&server, PEOPLE);
    let keep = text(&server.report, "keep");
    let start = |settings| worker(&server, &scratch, "pool", settings).spawn().expect_ready();
    let with_approval = |args: &[&str]| {
        let change = first.run_json(args);
        second.run(["approve", text(&change, "id"), "--yes"]).expect_exit(0);
    };
    let as_person = worker(&server, &scratch, "li.na", "").spawn().wait_until_ready();
    as_person.expect_err("a wrong certificate").expect(2, &["custos://media/NAME"]);
    first.run_json(&["ca", "issue", "pool", "--dir", keep, "--role", "media"]);

    let mut process = start("ffmpeg = 'absent/ffmpeg'");
    wait_until("the advice", LIMIT, || process.log().contains("custos key add"));
    with_approval(&["key", "add", &format!("{keep}/pool.pem")]);
    wait_until("the status to name what is missing", LIMIT, || {
        first.run_json(&["cluster", "status"])["health_issues"]
            .to_string()
            .contains("absent/ffmpeg")
    });
    assert!(process.terminate().success());
    first.run_json(&["ca", "renew", "pool", "--dir", keep]);
    let config = fs::read_to_string(server.keep().join("li.na.toml")).expect("readable");
    fs::write(server.keep().join("pool.toml"), config.replace("li.na", "pool")).expect("written");
    Cli::new(server.keep().join("pool.toml"), scratch.path()).expect_rejected(
        &["ls"],
        "I8",
        "client_certificate",
    );

    // A fast machine can finish a short recording before the kill.
    let interrupted = [60, 240, 960].into_iter().find_map(|seconds| {
        let (id, mut process) =
            (put(&custodian, &unplayable_video(&scratch, seconds)), start("lease_seconds = 4"));
        custodian.run_json(&["derived", "make", &id, "viewing-copy"]);
        custodian.wait_for_job(&id, "viewing-copy", &["running", "done"]);
        process.kill9();
        (custodian.wait_for_job(&id, "viewing-copy", &["queued", "done"])["code"] == "worker-lost")
            .then_some(id)
    });
    let (id, process) = (interrupted.expect("a job was interrupted"), start(""));
    let [copy] = &custodian.derive(&id, "viewing-copy")[..] else { panic!("it is made once") };
    assert_eq!(&custodian.content(copy)[4..8], b"ftyp");

    with_approval(&["policy", "enable", "view_copies_only"]);
    custodian.content(copy);
    custodian.run(["get", &id, "-o", "-"]).expect_message(&["view_copies_only"]);
    custodian
        .run(["get", &id, "-o", "-", "--purpose", "read the properties again"])
        .expect_message(&["reserved"]);

    let long = put(&custodian, &unplayable_video(&scratch, 1800));
    custodian.run_json(&["derived", "make", &long, "viewing-copy"]);
    custodian.wait_for_job(&long, "viewing-copy", &["running"]);
    with_approval(&["person", "set", "li.na", "--clearance", "privacy"]);
    custodian.run_json(&["evidence", "classify", &long, "--to", "privacy", "--reason", "a child"]);
    assert_eq!(
        custodian.wait_for_job(&long, "viewing-copy", &["excluded", "done"])["code"],
        "classification"
    );
    wait_until("the end of the job", LIMIT, || {
        process.log().lines().any(|it| it.contains("job ended") && it.contains(&long))
    });
    assert!(custodian.run_json(&["derived", "ls", &long])["files"][0].is_null());
    with_approval(&["policy", "enable", "media_reads_privacy"]);
    custodian.wait_for_job(&long, "viewing-copy", &["running"]);
}

#[test]
fn a_restore_recovers_the_derived_files_that_are_newer_than_the_backup() {
    let Some(_) = tool_dir("CUSTOS_FOOTAGE_DIR") else { return };
    let scratch = Scratch::new("init");
    let [disk, backups, keep] =
        ["disk", "nas", "usb"].map(|it| scratch.path().join(it).display().to_string());
    let mut server = SingleServer::start_with(
        &scratch,
        &["--disk", &disk, "--backup-to", &backups, "--keep", &keep],
    );
    let [custodian, auditor, administrator, _] = people(&server, PEOPLE);
    edit(&server.config(), &format!("[backup]\nto = {backups:?}"), "");
    server.daemon.restart_with_media();
    administrator.run(["cluster", "backup", "--to", &backups]).expect_exit(0);
    let id = put(&custodian, &unplayable_video(&scratch, 2));
    let files = custodian.derive(&id, "pictures");
    let contents = || Vec::from_iter(files.iter().map(|it| custodian.content(it)));
    let before = contents();

    server.daemon.kill9();
    fs::remove_dir_all(&server.dir).expect("removed");
    let restored = init_again(&server.dir, &["--json", "--restore", &keep, "--host=127.0.0.1"]);
    let report = restored.expect_exit(0).expect_message(&["items recovered: 3"]).json();
    let mut server = SingleServer::run(server.dir.clone(), report);
    server.daemon.restart_with_media();
    for person in [administrator, auditor] {
        person.run(["cluster", "clock", "confirm", "--reason", "compared"]).expect_exit(0);
    }
    assert_eq!(custodian.derive(&id, "pictures"), files);
    assert_eq!((contents(), custodian.list_ids()), (before, vec![id]));
}
