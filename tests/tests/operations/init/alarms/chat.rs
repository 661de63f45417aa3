//! The robots of chat services, and the heartbeat.

use std::{
    fs::{self, File},
    process::Command,
};

use custos_tests::{Scratch, SingleServer, init_again, init_args, program, text, wait_until};

use super::{LIMIT, RECIPIENT, Receivers, edit, send_test};

const DINGTALK: &str = "/robot/send?access_token=";
const WECOM: &str = "/cgi-bin/webhook/send?key=";
const FEISHU: &str = "/open-apis/bot/v2/hook/";
const CONNECTOR: &str = "/webhookb2/IncomingWebhook/";
const TRIGGER: &str = "/triggers/manual/paths/invoke";
const SIGNED: &str = "webhook_secret_file = 'secret'";
const SLACK: &str = "webhook_format = 'slack'";

#[test]
fn each_service_gets_its_own_format() {
    let scratch = Scratch::new("alarms");
    let Some(receivers) = Receivers::start(&scratch) else { return };
    let web = receivers.url("http");
    scratch.text_file("secret", "test secret\r\n");
    for (to, path, rest, more) in [
        ("dingtalk", DINGTALK, "plain", ""),
        ("dingtalk", DINGTALK, "signed&timestamp=1&sign=old", SIGNED),
        ("wecom", WECOM, "plain", ""),
        ("wecom", "/forwarded?key=", "plain", "webhook_format = 'wecom'"),
        ("feishu", FEISHU, "plain", ""),
        ("feishu", FEISHU, "signed", SIGNED),
        ("slack", "/services/", "plain", SLACK),
        ("teams", "/workflows/plain", TRIGGER, ""),
        ("teams", CONNECTOR, "plain", ""),
        ("webhook", "/secret", "", ""),
    ] {
        let before = receivers.messages(to).len();
        let config = format!("[alarms]\nlanguage = 'zh'\nwebhook = '{web}{path}{rest}'\n{more}");
        send_test(&scratch, &config).expect_exit(0);
        let messages = receivers.messages(to);
        assert_eq!(messages.len(), before + 1, "{config}");
        assert!(text(&messages[before], "text").starts_with("Custos 测试消息"), "{messages:?}");
    }
    assert_eq!(receivers.messages("teams")[0]["event"], "test", "a workflow keeps these fields");
    let general = receivers.messages("webhook").remove(0);
    let mut fields: Vec<_> = general.as_object().expect("an object").keys().collect();
    fields.sort();
    assert_eq!(fields, ["alarms", "event", "resolved", "server", "text", "time", "to"]);
    send_test(&scratch, &format!("alarms.webhook = '{web}/tickets'")).expect_exit(0);
}

#[test]
fn a_refusal_is_an_error_with_advice_whatever_its_status() {
    let scratch = Scratch::new("alarms");
    let Some(receivers) = Receivers::start(&scratch) else { return };
    let web = receivers.url("http");
    scratch.text_file("secret", "wrong");
    for (path, rest, more, words) in [
        (DINGTALK, "signed", "", ["310000: sign not match", "webhook_secret_file"]),
        (DINGTALK, "busy", "", ["410100", "too many"]),
        (WECOM, "old-secret", "language = 'zh'", ["93000", "重新复制"]),
        (FEISHU, "signed", SIGNED, ["19021", "signing secret"]),
        (FEISHU, "signed", "webhook_secret_file = 'lost'", ["lost", "does not exist"]),
        ("/services/", "old-secret", SLACK, ["no_service", "still exists"]),
        (CONNECTOR, "busy", "", ["429", "too many"]),
        ("/workflows/old-secret", TRIGGER, "", ["status 400", "suspended"]),
        ("/forwarded?key=", "plain", "", ["40008", "webhook_format"]),
        ("/forwarded?key=", "old-secret", "", ["93000", "webhook_format"]),
        ("/firewall/workflows/old-secret", TRIGGER, "", ["no confirmation", "blocked"]),
        ("/firewall/robot/send?access_token=", "old-secret", "", ["no confirmation", "blocked"]),
    ] {
        let run = send_test(&scratch, &format!("[alarms]\nwebhook = '{web}{path}{rest}'\n{more}"));
        assert!(!run.expect_exit(6).expect_message(&words).stderr.contains("old-secret"));
    }
    for (path, words) in [("old-secret", "404"), ("deleted", "not found"), ("paused", "false")] {
        let run = send_test(&scratch, &format!("alarms.heartbeat = '{web}/{path}'"));
        assert!(!run.expect_exit(6).expect_message(&["heartbeat", words]).stderr.contains(path));
    }
    assert_eq!(receivers.lines().len(), 1);
}

#[test]
#[ignore = "only with --long, because it starts a server three times"]
fn init_asks_for_the_secrets_and_keeps_them_until_the_robot_changes() {
    let scratch = Scratch::new("alarms");
    let Some(receivers) = Receivers::start(&scratch) else { return };
    let (dir, web) = (scratch.path().join("server"), receivers.url("http"));
    let mut args = init_args(&dir, &["--mail-to", RECIPIENT, "--mail-user=custos"]);
    args.extend([
        format!("--mail-server={}", receivers.url("smtp old").replace("127.0.0.1", "localhost")),
        format!("--mail-ca-file={}", scratch.path().join("old.pem").display()),
        format!("--mail-oauth-url={web}/token"),
    ]);
    let answers = format!("\n\n\n{web}{DINGTALK}signed\ntest secret\n{web}/ping\n\n\na&b =c\ny\n");
    let output = Command::new(program("custosd"))
        .args(args)
        .args(["--mail-oauth-client=application", "--mail-legacy-tls", "--mail-hello-name=office"])
        .stdin(File::open(scratch.text_file("answers", &answers)).expect("readable"))
        .output()
        .expect("starts");
    assert!(output.status.success(), "{output:?}");
    let counts = || ["dingtalk", "wecom", RECIPIENT].map(|it| receivers.messages(it).len());
    assert_eq!(counts(), [1, 0, 1], "{output:?}");
    assert_eq!(receivers.messages(RECIPIENT)[0]["hello"], "office");
    assert!(!receivers.messages("monitor").is_empty());

    fs::remove_file(dir.join("keys/webhook-secret")).expect("removed");
    init_again(&dir, &["--heartbeat="]).expect_exit(0);
    assert_eq!(counts(), [2, 0, 2]);
    let other = format!("--webhook={web}/forwarded?key=plain");
    init_again(&dir, &[&other, "--webhook-format=wecom"]).expect_exit(0);
    assert_eq!(counts(), [2, 1, 3]);
}

#[test]
#[ignore = "only with --long, because it waits for many checks of a server"]
fn the_heartbeat_pauses_while_alarms_reach_nobody() {
    let scratch = Scratch::new("alarms");
    let Some(receivers) = Receivers::start(&scratch) else { return };
    let web = receivers.url("http");
    let options = [
        format!("--webhook={web}{FEISHU}signed"),
        format!("--webhook-secret-file={}", scratch.text_file("secret", "wrong").display()),
        format!("--heartbeat={web}/ping"),
    ];
    let mut server = SingleServer::start_with(&scratch, &options.each_ref().map(String::as_str));
    assert!(server.report["warnings"].to_string().contains("19021"), "{}", server.report);
    edit(&server.config(), "[alarms]", "[alarms]\ninterval_seconds = 1\nheartbeat_seconds = 1");
    fs::remove_dir_all(server.dir.join("disks/disk-1")).expect("removed");
    server.daemon.restart();

    let log = server.dir.join("custosd.log");
    let refusals = || fs::read_to_string(&log).expect("readable").matches("code 19021").count();
    let beats = || receivers.messages("monitor").len();
    wait_until("a repeated refusal", LIMIT, || refusals() >= 2);
    let (paused_at, refused) = (beats(), refusals());
    wait_until("another refusal", LIMIT, || refusals() > refused);
    assert_eq!(beats(), paused_at);
    let status = server.operator().run_json(&["cluster", "status"]).to_string();
    assert!(status.contains("alarms-undelivered") && status.contains("19021"), "{status}");

    let has_got =
        |words| receivers.messages("feishu").iter().any(|it| text(it, "text").contains(words));
    fs::write(server.dir.join("keys/webhook-secret"), "test secret").expect("written");
    wait_until("the alarm and heartbeats", LIMIT, || has_got("disk-1") && beats() > paused_at + 1);
    wait_until("the end of the refusals", LIMIT, || has_got("Resolved: Alarms do not reach"));

    edit(&server.config(), "/ping", "/deleted");
    server.daemon.restart();
    wait_until("the alarm for the monitor", LIMIT, || has_got("cannot send to heartbeat"));
}
