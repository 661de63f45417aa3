//! Real faults reach a real mail server and a webhook.

mod chat;
mod mail;

use std::{
    fs::{self, File},
    net::Ipv4Addr,
    path::PathBuf,
    process::Command,
};

use custos_tests::{
    Authority, CliRun, Process, Scratch, SingleServer, run_custosd, text, tool_dir, wait_until,
};
use serde_json::{Value, json};

use super::{LIMIT, edit};

const RECIPIENT: &str = "it@agency.example";
const PASSWORD: &str = "test password\r\n";
const TRUST: &str = "ca_file = 'ca.pem'";

struct Receivers {
    output: PathBuf,
    _process: Process,
}

impl Receivers {
    /// Writes the authority of the mail server to `ca.pem`.
    fn start(scratch: &Scratch) -> Option<Self> {
        let mut python = Command::new(tool_dir("CUSTOS_PYTHON_DIR")?.join("python"));
        let tls =
            Authority::new(scratch.path()).issue_node("mail", &[], Ipv4Addr::LOCALHOST.into());
        let output = scratch.path().join("messages");
        python.arg("-B").arg(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/mail_server.py"));
        python.args([tls.certificate, tls.key]).arg(scratch.path());
        python.stdout(File::create(&output).expect("created"));
        let receivers = Self { output, _process: Process::spawn("mail server", &mut python) };
        wait_until("the mail server", LIMIT, || !receivers.lines().is_empty());
        Some(receivers)
    }

    fn lines(&self) -> Vec<Value> {
        fs::read_to_string(&self.output).expect("readable").lines().flat_map(str::parse).collect()
    }

    fn messages(&self, to: &str) -> Vec<Value> {
        self.lines().into_iter().filter(|it| it["to"] == to).collect()
    }

    /// The name of each server begins with its scheme.
    fn url(&self, name: &str) -> String {
        let scheme = name.split(' ').next().unwrap_or(name);
        format!("{scheme}://127.0.0.1:{}", self.lines()[0][name])
    }

    #[track_caller]
    fn expect(&self, words: &str) {
        for to in [RECIPIENT, "webhook"] {
            let has_words = |it: &Value| it["to"] == to && text(it, "text").contains(words);
            wait_until(&format!("{words} at {to}"), LIMIT, || self.lines().iter().any(has_words));
        }
    }
}

/// Runs `custosd alarms test` with a configuration that ends with these lines.
fn send_test(scratch: &Scratch, alarms: &str) -> CliRun {
    let config = format!(
        "roles = ['gateway']\ndata_dir = 'd'\nlisten = '127.0.0.1:0'\nkey_file = 'k'\n\
         ledger = ['https://127.0.0.1:0']\ntls = {{ ca = 'a', certificate = 'b', key = 'c' }}\n{alarms}"
    );
    let config = scratch.text_file("custosd.toml", &config);
    run_custosd(["alarms", "test", "--config", &config.to_string_lossy()], &[])
}

fn send_mail(scratch: &Scratch, server: &str, password: &str, more: &str) -> CliRun {
    scratch.text_file("password", password);
    let table = format!(
        "[alarms.mail]\nto = ['{RECIPIENT}']\nfrom = '{RECIPIENT}'\nserver = '{server}'\n\
         user = 'custos'\npassword_file = 'password'\n{more}"
    );
    send_test(scratch, &table)
}

#[test]
fn a_failed_disk_a_stale_backup_and_filling_disks_are_sent_and_resolved() {
    let scratch = Scratch::new("alarms");
    let Some(receivers) = Receivers::start(&scratch) else { return };
    let (mail, webhook) = (receivers.url("smtp+plain"), receivers.url("http") + "/secret");
    let options = [
        "--language",
        "zh",
        "--mail-to=gone@agency.example",
        "--mail-to",
        RECIPIENT,
        "--mail-server",
        &mail,
        "--webhook",
        &webhook,
    ];
    let mut server = SingleServer::start_with(&scratch, &options);
    receivers.expect("测试消息");
    assert!(server.report["warnings"].to_string().contains("no such mailbox"), "{}", server.report);

    for table in ["[backup]", "[alarms]"] {
        edit(&server.config(), table, &format!("{table}\ninterval_seconds = 1"));
    }
    server.daemon.restart();
    let state_file = server.dir.join("data/alarms.json");
    let state = || fs::read_to_string(&state_file).ok()?.parse::<Value>().ok();
    wait_until("the free space of today", LIMIT, || {
        state().is_some_and(|it| it["forecast"].as_object().expect("disks").len() == 3)
    });
    server.daemon.terminate();
    // A week ago, the disks had twice as much free space.
    let mut state = state().expect("readable");
    for history in state["forecast"].as_object_mut().expect("disks").values_mut() {
        let (day, free) = history.as_object().and_then(|it| it.iter().next()).expect("a day");
        let (day, free) = (day.parse::<u64>().expect("a day"), free.as_u64().expect("bytes"));
        history[(day - 7).to_string()] = json!(2 * free);
    }
    fs::write(&state_file, state.to_string()).expect("written");
    let backups = server.dir.join("backups");
    fs::remove_dir_all(server.dir.join("disks/disk-1")).expect("removed");
    fs::remove_dir_all(&backups).and_then(|()| fs::write(&backups, "")).expect("replaced");
    server.daemon.restart();

    for words in ["磁盘故障或未挂载。", "备份未完成。", "天后写满", "涉及：gone@"]
    {
        receivers.expect(words);
    }
    let status = server.operator().run_json(&["cluster", "status"]).to_string();
    assert!(status.contains("backup-stale") && status.contains("alarms-undelivered"), "{status}");
    fs::remove_file(&backups).expect("removed");
    receivers.expect("已解除：备份未完成");
    let lines = receivers.lines();
    assert!(
        lines
            .iter()
            .any(|it| it["subject"].as_str().is_some_and(|it| it.starts_with("Custos 告警：")))
    );
    assert!(lines.iter().any(|it| it["resolved"].to_string().contains("backup-stale")));
    for english in ["will be full in about", "cannot send to gone@"] {
        assert!(lines.iter().any(|it| it["alarms"].to_string().contains(english)));
        assert!(!lines.iter().any(|it| it["text"].to_string().contains(english)));
    }
}

#[test]
fn a_test_message_is_sent_only_over_the_encryption_that_is_configured() {
    let scratch = Scratch::new("alarms");
    let Some(receivers) = Receivers::start(&scratch) else { return };
    let send = |alarms: &str| send_test(&scratch, alarms);
    let mail = |server: &str, password, more| send_mail(&scratch, server, password, more);
    for server in ["smtp", "smtps"].map(|it| receivers.url(it)) {
        mail(&server, PASSWORD, TRUST).expect_exit(0);
        mail(&server, "wrong", TRUST).expect_exit(6).expect_message(&[RECIPIENT, "535"]);
        mail(&server, PASSWORD, "").expect_exit(6).expect_message(&["certificate"]);
    }
    let without_tls = receivers.url("smtp+plain").replace("+plain", "");
    mail(&without_tls, PASSWORD, TRUST).expect_exit(6).expect_message(&["STARTTLS"]);
    let rejected = send(&format!("alarms.webhook = '{}/old-secret'", receivers.url("http")));
    assert!(!rejected.expect_exit(6).expect_message(&["status 404"]).stderr.contains("old-secret"));
    send("").expect_exit(2).expect_message(&["no table [alarms]"]);
    let subjects: Vec<_> = receivers.lines()[1..].iter().map(|it| it["subject"].clone()).collect();
    assert_eq!(subjects, ["Custos test message: alarms will arrive here"; 2]);
}
