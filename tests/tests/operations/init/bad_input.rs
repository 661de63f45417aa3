//! A run that cannot succeed says why, and writes nothing.

use std::net::TcpListener;

use custos_tests::{Scratch, init_args, run_custosd};

use super::files;

#[test]
fn a_wrong_plan_is_rejected_before_anything_is_written() {
    let scratch = Scratch::new("init");
    scratch.folder("used");
    scratch.text_file("used/custosd.toml", "# of another server");
    let taken = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let port = format!("--port {}", taken.local_addr().expect("bound").port());
    let (before, dir) = (files(scratch.path()), scratch.path().join("server"));
    let mail = |more| format!("--mail-to it@agency.example --mail-server {more}");
    for (options, code, message) in [
        (port.as_str(), 6, "another port with --port"),
        ("--dir ./used", 2, "belongs to an existing server"),
        ("--disk ./used", 2, "is not empty"),
        ("--data ./used", 2, "is not empty"),
        ("--keep ./used", 2, "is not empty"),
        ("--backup-to ./used", 2, "is not empty"),
        ("--disk ./used/custosd.toml", 2, "Not a directory"),
        ("--disk ./a --disk ./b --disk ./b/../a", 2, "different from the other disks"),
        ("--backup-to ./a --keep ./a/keys", 2, "overlap"),
        ("--profile 4+2", 2, "needs 6 disks"),
        ("--host localhost:7480", 2, "without https:// and port"),
        ("--name operator", 2, "another certificate"),
        ("--cluster-name a/b", 2, "cluster_name"),
        ("--service systemd", 2, "does not work with --dir"),
        ("--restore ./used", 2, "has no init.toml"),
        ("--webhook localhost", 2, "alarms.webhook"),
        ("--time-stamp-url localhost", 2, "time_stamp_url"),
        ("--mail-to it@agency.example", 2, "needs --mail-server"),
        (&mail("localhost"), 2, "smtps://HOST"),
        (&mail("smtp://localhost:99999"), 2, "smtps://HOST"),
        (&mail("smtp://localhost --mail-from nobody"), 2, "a mail address"),
        (&mail("smtp://localhost --mail-user a"), 2, "needs --mail-password-file"),
        (&mail("smtp+plain://localhost --mail-user a"), 2, "never sent without encryption"),
        (&mail("smtp+plain://localhost --mail-legacy-tls"), 2, "because legacy_tls"),
        (&mail("smtp://localhost --mail-hello-name a\nb"), 2, "hello_name"),
        (&mail("smtp://localhost --mail-ca-file ./used/custosd.toml"), 2, "no certificate"),
        (&mail("smtp://localhost --mail-oauth-url https://localhost"), 2, "--mail-oauth-client"),
        (
            &mail(
                "smtp://localhost --mail-user a --mail-oauth-client b --mail-oauth-url http://127.0.0.2",
            ),
            2,
            "starts with https://",
        ),
        ("--heartbeat localhost", 2, "alarms.heartbeat"),
        ("--webhook-format slack", 2, "need --webhook"),
        ("--webhook http://localhost:0 --webhook-secret-file ./used/custosd.toml", 2, "or Feishu"),
    ] {
        let in_scratch = |word: &str| match word.strip_prefix("./") {
            Some(name) => scratch.path().join(name).display().to_string(),
            None => word.to_owned(),
        };
        let words: Vec<_> = options.split(' ').chain(["--yes"]).map(in_scratch).collect();
        let args = init_args(&dir, &words.iter().map(String::as_str).collect::<Vec<_>>());
        run_custosd(args, &[]).expect_exit(code).expect_message(&[message]);
    }
    run_custosd(init_args(&dir, &[]), &[]).expect_exit(2).expect_message(&["add --yes"]);
    assert!(!dir.exists() && files(scratch.path()) == before);
}

#[test]
fn a_wrong_option_is_rejected_before_the_questions() {
    let scratch = Scratch::new("init");
    let (dir, disk) =
        (scratch.path().join("server"), scratch.path().join("a").display().to_string());
    for (options, message) in [
        (&["--webhook", "localhost", "--language", "zh"][..], "--webhook: 请输入"),
        (&["--mail-to", "nobody"], "--mail-to: nobody is not a mail address"),
        (&["--disk", "/usr"], "is not empty"),
        (&["--disk", &disk, "--disk", &disk], "is named twice"),
        (&["--backup-to", &disk, "--keep", &disk, "--yes"], "is named twice"),
    ] {
        run_custosd(init_args(&dir, options), &[]).expect_exit(2).expect_message(&[message]);
    }
}

#[test]
fn doubtful_answers_get_a_warning_before_the_confirmation() {
    let scratch = Scratch::new("init");
    let at = |name| scratch.path().join(name).display().to_string();
    let (dir, disk, backups) = (scratch.path().join("server"), at("disk"), at("backups"));
    let answers = "--host office --host custos.example --host 192.0.2.77 --listen 127.0.0.1 \
                   --keep /media/custos-test/keep --mail-to= --webhook= --time-stamp-url= --witness= --witness-key=";
    let options: Vec<_> =
        answers.split(' ').chain(["--disk", &disk, "--backup-to", &backups]).collect();
    let run = run_custosd(init_args(&dir, &options), &[]);
    run.expect_exit(2).expect_message(&[
        "WARNING: At the name office",
        "WARNING: 192.0.2.77 is not an address of this machine",
        "WARNING: /media/custos-test/keep is on the system drive",
        "Go ahead?",
    ]);
    assert!(!run.stderr.contains("name custos.example") && !dir.exists());
}
