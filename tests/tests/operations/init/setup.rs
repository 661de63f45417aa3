//! First, repeated and interrupted runs.

use std::{
    fs::{self, File},
    net::TcpListener,
    os::unix::fs::MetadataExt,
    path::PathBuf,
    process::{Command, Stdio},
    time::Instant,
};

use custos_tests::{
    Cli, Content, Process, Scratch, SingleServer, SmallDisk, TestWitness, free_address, init_again,
    init_args, program, run_custosd, short_or_long, text, wait_until,
};
use rustix::process::{Pid, Signal, kill_process};

use super::{LIMIT, edit, files, people};

/// Ends the server that `init` has left running in this directory.
struct Background(PathBuf);

impl Drop for Background {
    fn drop(&mut self) {
        let pid = fs::read_to_string(self.0.join("custosd.pid")).ok();
        if let Some(pid) = pid.and_then(|it| Pid::from_raw(it.trim().parse().ok()?)) {
            let _ = kill_process(pid, Signal::KILL);
        }
    }
}

#[test]
fn a_new_server_is_strict_and_a_second_run_only_renews_its_link() {
    let scratch = Scratch::new("init");
    let server = SingleServer::start_with(&scratch, &["--host", "127.0.0.1"]);
    assert!(server.link.starts_with("https://127.0.0.1:"), "{}", server.link);
    assert_eq!(server.report["tolerated_drive_failures"], 0);
    let policy = server.setup().run_json(&["policy", "show"]).to_string();
    for setting in ["require_signatures", "require_complete_case_files", "console_approvals"] {
        assert!(policy.contains(&format!("\"{setting}\":true")), "{policy}");
    }
    let backups = server.dir.join("backups");
    server
        .operator()
        .run(["cluster", "backup", "verify", "--from", &backups.to_string_lossy()])
        .expect_exit(0);

    let all = files(&server.dir);
    for (name, copies) in
        [("ca.key.pem", 1), ("recovery-2.share", 1), ("gateway-key", 2), ("backup-key", 2)]
    {
        let same = all.iter().filter(|it| *it.1 == all[&server.keep().join(name)]);
        let modes: Vec<_> =
            same.map(|it| it.0.metadata().expect("exists").mode() & 0o777).collect();
        assert_eq!(modes, vec![0o600; copies], "{name}");
    }
    let secrets = || ["keys", "tls", "admin", "keep"].map(|it| files(&server.dir.join(it)));
    let before = secrets();
    let again = init_again(&server.dir, &["--json"]).expect_exit(0).json();
    assert_ne!(text(&again, "link"), server.link);
    init_again(&server.dir, &["--name=other"])
        .expect_exit(2)
        .expect_message(&["--name cannot change"]);
    edit(&server.config(), "[backup]", "[backup]\nkeep = 9");
    init_again(&server.dir, &["--host=localhost"]).expect_exit(2).expect_message(&["was edited"]);
    assert!(secrets() == before, "a key or certificate has changed");

    let [custodian, ..] =
        people(&server, [("li.na", "custodian"), ("a", "administrator"), ("b", "administrator")]);
    let file = scratch.source_file("clip.mp4", Content { seed: 1, size: 100_000 });
    let id = custodian.put(&file).evidence_id;
    custodian.expect_content(file.content, &id);
    server.operator().run(["get", &id]).expect_exit(3);
    fs::remove_dir_all(server.keep()).expect("removed");
    assert!(init_again(&server.dir, &["--json"]).expect_exit(0).json()["link"].is_null());
}

#[test]
fn chinese_questions_lead_to_a_running_server_that_options_change_later() {
    let scratch = Scratch::new("init");
    let dir = Background(scratch.path().join("证据 100%"));
    let taken = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let (taken_port, port) = (taken.local_addr().expect("bound").port(), free_address().port());
    let mut args = init_args(&dir.0, &["--console-port", &taken_port.to_string()]);
    args.retain(|it| {
        !["--language", "--host", "--service"].iter().any(|option| it.starts_with(option))
    });
    let used = scratch.folder("used").display().to_string();
    scratch.text_file("used/letter.txt", "text");
    let answers = format!("２\nhttps://x\nlocalhost\n{port}\n{used}\n\n\n\nnobody\n\n\n\n\n是\n");
    let answers = File::open(scratch.text_file("answers", &answers)).expect("readable");
    let output =
        Command::new(program("custosd")).args(args).stdin(answers).output().expect("starts");
    let [report, asked] = [&output.stdout, &output.stderr].map(|it| String::from_utf8_lossy(it));
    assert!(output.status.success(), "{asked}");
    for text in [
        "不带 https://",
        "不可用",
        "不是空目录",
        "不是邮箱地址",
        "可能丢失全部证据",
        "备份也在这块硬盘上",
    ] {
        assert!(asked.contains(text), "{text}: {asked}");
    }
    let link = report.lines().last().expect("a link");
    assert!(
        report.contains("须异地保管") && link.starts_with(&format!("http://localhost:{port}/")),
        "{report}"
    );

    let operator = Cli::new(dir.0.join("admin/operator.toml"), scratch.path());
    let witness = TestWitness::start(&scratch, "witness", &operator);
    let usb = scratch.path().join("usb");
    fs::rename(dir.0.join("keep"), &usb).expect("moved");
    init_again(&dir.0, &["--host=127.0.0.2"]).expect_exit(2).expect_message(&["--keep"]);
    let [url, key] = witness.init_options();
    let options = ["--json", "--host=127.0.0.2", "--keep", &usb.to_string_lossy(), &url, &key];
    let changed = init_again(&dir.0, &options).expect_exit(0).json();
    assert!(text(&changed, "link").starts_with(&format!("https://127.0.0.2:{port}/")), "{changed}");
    wait_until("a healthy server", LIMIT, || {
        operator.run_json(&["cluster", "status"])["healthy"] == true
    });
    let config = fs::read_to_string(dir.0.join("custosd.toml")).expect("readable");
    assert!(config.contains(key.trim_start_matches("--witness-key=")), "{config}");
}

#[test]
fn a_killed_run_continues_with_the_keys_that_people_keep() {
    let steps = [
        "keep/ca.key.pem",
        "data/lock",
        "init.toml.draft",
        "keys/gateway-key",
        "keep/recovery-2.share",
        "admin/setup.pem",
        "recovery.pub",
        "tls/node.key.pem",
        "custosd.toml",
        "data/custosd.json",
        "backups/files",
    ];
    for step in &steps[..short_or_long(2, steps.len())] {
        let scratch = Scratch::new("init");
        let dir = Background(scratch.path().join("server"));
        let mut command = Command::new(program("custosd"));
        command.args(init_args(&dir.0, &["--yes"])).stdout(Stdio::null());
        let (mut init, start) = (Process::spawn("init", &mut command), Instant::now());
        while !dir.0.join(step).exists() && !init.has_ended() {
            assert!(start.elapsed() < LIMIT, "{step} does not appear");
            std::thread::yield_now();
        }
        init.kill9();
        assert!(dir.0.join("init.toml.draft").exists() || dir.0.join("init.toml").exists());
        let report = init_again(&dir.0, &["--json"]).expect_exit(0).json();
        assert!(report["link"].is_string(), "{step}: {report}");
        for used in ["keys/gateway-key", "keys/backup-key", "tls/ca.pem", "recovery.pub"]
            .map(|it| dir.0.join(it))
        {
            let kept = dir.0.join("keep").join(used.file_name().expect("a name"));
            assert!(
                fs::read(&used).expect("used") == fs::read(kept).expect("kept"),
                "{step}: {used:?}"
            );
        }
    }
}

#[test]
fn the_profile_follows_the_drives_and_not_the_directories() {
    let scratch = Scratch::new("init");
    let mounts =
        (0..6).map(|it| SmallDisk::mount(&scratch.folder(&format!("server/disks/{it}")), 64));
    let Some(_mounts) = mounts.collect::<Option<Vec<_>>>() else { return };
    let dir = scratch.path().join("server");
    let args = |disks: &[&str]| {
        let disks = disks.iter().map(|it| format!("--disk={}/disks/{it}", dir.display()));
        init_args(&dir, &[]).into_iter().chain(disks).collect::<Vec<_>>()
    };
    for (disks, expected) in [
        (&[][..], ["profile 4+2", "any 2 of the 6 drives", "IN MEMORY ONLY"]),
        (&["0", "1", "2"], ["profile 2+1", "any 1 of the 3 drives", "fewer than 3"]),
        (&["0", "1"], ["profile 2+1", "CAN DESTROY ALL", "sees 2"]),
        (&["0/a", "0/b", "0/c", "0/d", "0/e", "0/f"], ["profile 2+1", "CAN DESTROY ALL", "sees 1"]),
    ] {
        let answers = "\n".repeat(6 + usize::from(disks.is_empty())) + "n\n";
        let answers = File::open(scratch.text_file("answers", &answers)).expect("readable");
        let output = Command::new(program("custosd")).args(args(disks)).stdin(answers).output();
        let shown = String::from_utf8(output.expect("starts").stderr).expect("text");
        assert!(expected.iter().chain(&["cancelled"]).all(|it| shown.contains(it)), "{shown}");
    }
    let shared = [args(&["0/a", "0/b", "1", "2"]), vec!["--yes".into()]].concat();
    run_custosd(shared, &[]).expect_exit(2).expect_message(&["0/a", "0/b", "same drive"]);
    assert!(files(&dir).is_empty());
}

#[test]
#[ignore = "only with --long, because it boots a machine with systemd"]
fn root_installs_changes_and_restores_a_service() {
    let (scratch, scripts) =
        (Scratch::new("init"), concat!(env!("CARGO_MANIFEST_DIR"), "/deployment"));
    let mut machines = Command::new("python3");
    machines.arg(format!("{scripts}/machines.py")).arg(scratch.path());
    machines.args(["office", "--", "bash", &format!("{scripts}/single_server.sh")]);
    match machines
        .env("BINARIES", program("custos").with_file_name(""))
        .status()
        .expect("starts")
        .code()
    {
        Some(77) => {
            custos_tests::skip("a machine needs root, namespaces, loop devices and systemd")
        }
        code => assert_eq!(code, Some(0)),
    }
}
