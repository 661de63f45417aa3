//! Commands that read or change records.

use std::{fs, os::unix::fs::PermissionsExt};

use custos_core::{
    Rejection, RejectionCode, Role, Rule, Timestamp,
    records::{
        Attribution, Classification, ClockState, EvidenceFilter, Hold, HoldReason, Person, Record,
        Recorder, RecordsCommand, Revision, UpdatePerson,
    },
};
use serde_json::{Value, json};
use tokio::{
    io::{AsyncBufReadExt, BufReader},
    process::Command,
};

use crate::fake::{Fake, change, confirmed_clock, revision};

fn attribution() -> Attribution {
    let (by, reason) = ("zhao.min".to_owned(), "it was withdrawn".to_owned());
    Attribution { actor: by, role: Role::Officer, at: Timestamp::from_millis(2_000), reason }
}

fn hold(id: &str, released: Option<Attribution>) -> Revision {
    revision(Record::Hold(Hold {
        id: id.to_owned(),
        reason: HoldReason::Complaint,
        text: None,
        reference: None,
        target: EvidenceFilter { case: Some("C-1".to_owned()), ..EvidenceFilter::default() },
        org_unit: None,
        placed: attribution(),
        review_at: Timestamp::from_millis(9_000),
        release_requested: None,
        released,
    }))
}

fn person() -> Person {
    Person {
        id: "li.na".to_owned(),
        title: Some("Li Na".to_owned()),
        role: Role::Custodian,
        org_unit: "traffic".to_owned(),
        certificate_no: None,
        clearance: Classification::Ordinary,
        active: true,
    }
}

fn recorder() -> Recorder {
    Recorder {
        id: "BWC-1".to_owned(),
        model: None,
        org_unit: "traffic".to_owned(),
        signing_key: None,
        issued_to: None,
        active: true,
    }
}

async fn start() -> Fake {
    let fake = Fake::start().await;
    fake.state().records.extend([
        hold("H1", None),
        hold("H2", Some(attribution())),
        hold("H3", None),
        revision(Record::Person(person())),
        revision(Record::Recorder(recorder())),
    ]);
    fake
}

/// Lets the fake reject changes of one record.
fn reject(fake: &Fake, id: &str, rule: Rule, field: &str) {
    let rejection = Rejection::new(RejectionCode::PermissionDenied, rule, field, "not allowed");
    fake.state().rejections.insert(id.to_owned(), rejection);
}

async fn ids(fake: &Fake, arguments: &[&str]) -> Vec<Value> {
    fake.json(arguments).await.iter().map(|it| it["id"].clone()).collect()
}

#[tokio::test]
async fn r11_active_holds_are_listed_over_all_pages() {
    let fake = start().await;
    let run = fake.custos(&["hold", "ls"]).await;
    let expected = "\
HOLD  REASON     PLACED BY  STATE                                      COVERS
H1    complaint  zhao.min   active, review at 1970-01-01T00:00:09.000Z  case C-1
H3    complaint  zhao.min   active, review at 1970-01-01T00:00:09.000Z  case C-1";
    let cells = |text: &str| {
        let words = |line: &str| line.split_whitespace().collect::<Vec<_>>().join(" ");
        text.lines().map(words).collect::<Vec<_>>()
    };
    assert_eq!(cells(&run.stdout), cells(expected), "{}", run.stderr);
    assert_eq!(ids(&fake, &["hold", "ls"]).await, ["H1", "H3"]);
    assert_eq!(ids(&fake, &["hold", "ls", "--all"]).await, ["H1", "H2", "H3"]);
    assert_eq!(ids(&fake, &["hold", "ls", "--limit", "1"]).await, ["H1"]);
}

#[tokio::test]
async fn a_record_is_shown_with_all_fields() {
    let fake = start().await;
    let run = fake.custos(&["person", "show", "li.na"]).await;
    let expected = "\
person       li.na
title        Li Na
role         custodian
unit         traffic
certificate  -
clearance    ordinary
state        custodian of traffic, active
version      1, 1970-01-01T00:00:01.000Z, by li.na (custodian), custody entry 0
";
    assert_eq!(run.stdout, expected, "{}", run.stderr);
    let shown = fake.json(&["person", "show", "li.na"]).await;
    let expected = json!({
        "version": 1, "changed_at": "1970-01-01T00:00:01.000Z", "changed_by": "li.na (custodian)",
        "log_index": 0, "kind": "person", "id": "li.na", "title": "Li Na", "role": "custodian",
        "org_unit": "traffic", "certificate_no": null, "clearance": "ordinary", "active": true,
    });
    assert_eq!(shown, [expected]);
    let run = fake.custos(&["person", "show", "nobody"]).await;
    assert_eq!(run.code, 4, "{}", run.stderr);
}

#[tokio::test]
async fn an_update_keeps_the_fields_that_are_not_given() {
    let fake = start().await;
    let line = ["person", "set", "li.na", "--clearance", "privacy", "--title", ""];
    let run = fake.custos(&line).await;
    let state = "person li.na: custodian of traffic, active; custody entry 1\n";
    assert_eq!(run.stdout, state, "{}", run.stderr);
    let person = Person { clearance: Classification::Privacy, title: None, ..person() };
    let command = RecordsCommand::from(UpdatePerson { person });
    assert_eq!(fake.state().changes, [change(&command)]);
    let run = fake.custos(&["recorder", "issue", "BWC-1", "--to", "zhao.min"]).await;
    assert_eq!(run.stdout, "recorder BWC-1: issued to zhao.min; custody entry 2\n");
}

#[tokio::test]
async fn i6_an_update_names_the_revision_that_it_is_based_on() {
    let fake = start().await;
    let run = fake.custos(&["person", "set", "li.na", "--clearance", "privacy"]).await;
    assert_eq!(run.code, 0, "{}", run.stderr);
    assert_eq!(fake.state().expected_revisions, [Some(1)]);
    let run = fake.custos(&["person", "set", "li.na", "--clearance", "ordinary"]).await;
    assert_eq!(run.code, 0, "{}", run.stderr);
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/examples/policy.toml");
    let run = fake.custos(&["policy", "set", file]).await;
    assert_eq!(run.code, 0, "{}", run.stderr);
    assert_eq!(fake.state().expected_revisions, [Some(1), Some(2), Some(1)]);
}

#[tokio::test]
async fn r11_a_rejection_ends_with_exit_code_3_and_names_rule_and_field() {
    let fake = start().await;
    reject(&fake, "H1", Rule::R11, "actor");
    let line = ["hold", "release", "H1", "--reason", "why", "--json"];
    let run = fake.custos(&line).await;
    assert_eq!((run.code, run.stdout.as_str()), (3, ""), "{}", run.stderr);
    let error = run.error();
    assert_eq!((&error["rule"], &error["field"]), (&"R11".into(), &"actor".into()), "{error}");
}

#[tokio::test]
async fn an_existing_person_is_not_added_again() {
    let fake = start().await;
    let line = ["person", "add", "li.na", "--role", "auditor", "--unit", "traffic"];
    let run = fake.custos(&line).await;
    assert_eq!(run.code, 2, "{}", run.stderr);
    assert!(run.stderr.contains("person li.na already exists"), "{}", run.stderr);
    assert_eq!(fake.state().changes, [""; 0]);
}

#[tokio::test]
async fn a_person_without_a_configuration_is_added_with_an_empty_field() {
    let fake = start().await;
    let line = ["person", "add", "zhao.min", "--role", "custodian", "--unit", "traffic"];
    let added = &fake.json(&line).await[0];
    assert_eq!(added.get("config"), Some(&Value::Null), "{added}");
}

#[tokio::test]
async fn r26_without_an_authority_key_and_request_are_written_for_an_external_one() {
    let fake = start().await;
    reject(&fake, "certificate", Rule::R26, "certificate");
    let folder = fake.folder();
    let out = folder.join("zhao.toml");
    let out_text = out.to_str().expect("UTF-8");
    let line = ["person", "add", "zhao.min", "--role", "custodian", "--unit", "traffic"];
    let run = fake.custos(&[&line[..], &["--out", out_text]].concat()).await;
    assert_eq!(run.code, 3, "{}", run.stderr);
    assert!(run.stderr.contains("zhao.min.csr.pem"), "{}", run.stderr);
    assert!(!out.exists(), "a configuration needs a certificate");
    let key = fs::metadata(folder.join("zhao.min.key.pem")).expect("written");
    assert_eq!(key.permissions().mode() & 0o777, 0o600);
    let request = fs::read_to_string(folder.join("zhao.min.csr.pem")).expect("written");
    assert!(request.contains("CERTIFICATE REQUEST"));
}

#[tokio::test]
async fn tasks_are_shown_by_list() {
    let fake = start().await;
    let line = ["tasks", "--list", "holds-to-review", "--limit", "1"];
    let run = fake.custos(&line).await;
    assert!(run.stdout.starts_with("Holds to be reviewed (holds-to-review):\n"), "{}", run.stdout);
    assert!(
        run.stdout.ends_with("`custos tasks --list holds-to-review` shows all\n"),
        "{}",
        run.stdout
    );
    let object = &fake.json(&line).await[0];
    assert_eq!((&object["list"], &object["id"]), (&"holds-to-review".into(), &"H1".into()));
}

#[tokio::test]
async fn a_complete_recording_has_no_findings() {
    let fake = start().await;
    let run = fake.custos(&["recording", "check", "R-1"]).await;
    assert!(run.stdout.ends_with("findings        none in these segments\n"), "{}", run.stdout);
    let report = fake.json(&["recording", "check", "R-1"]).await;
    let expected = json!({
        "recording": "R-1", "segments": 2, "captured_from": "1970-01-01T00:00:01.000Z",
        "captured_until": null, "findings": [], "truncated": false,
        "ends": {"start_known": false, "end_known": false}, "notice_marked_later": false,
    });
    assert_eq!(report, [expected]);
}

#[tokio::test]
async fn a_command_without_a_record_shows_its_entry() {
    let fake = start().await;
    let unconfirmed_ms = 400 * 86_400_000 + 3_600_000;
    fake.state().clock = Some(ClockState {
        time: Timestamp::from_millis(1_000 + unconfirmed_ms),
        unconfirmed_ms,
        confirmed_by: Some(attribution()),
        ..confirmed_clock()
    });
    let line = ["cluster", "clock", "confirm", "--reason", "radio clock"];
    let run = fake.custos(&line).await;
    let confirmed = "confirmed; needs a second person of another role; custody entry 1\n";
    assert_eq!(run.stdout, confirmed, "{}", run.stderr);
    assert_eq!(fake.json(&line).await, [json!({"log_index": 2})]);
    let shown = fake.custos(&["cluster", "clock", "show"]).await.stdout;
    assert!(shown.contains("400 d 01 h 00 min"), "{shown}");
    assert!(shown.contains("zhao.min (officer)"), "{shown}");
}

#[tokio::test]
async fn an_attempt_to_set_an_invalid_policy_is_recorded() {
    let fake = start().await;
    let file = fake.folder().join("policy.toml");
    fs::write(&file, "min_retention_days = \"long\"\n").expect("written");
    let file = file.to_str().expect("UTF-8");
    let run = fake.custos(&["policy", "check", file, "--json"]).await;
    assert_eq!(run.code, 3, "{}", run.stderr);
    assert!(run.stderr.contains("policy.toml"), "{}", run.stderr);
    assert_eq!(run.error()["rule"], "R10");
    assert_eq!(run.error()["field"], "min_retention_days");
    assert!(fake.state().changes.is_empty(), "a check does not call the cluster");
    let run = fake.custos(&["policy", "set", file]).await;
    assert_eq!(run.code, 3, "{}", run.stderr);
    assert!(run.stderr.contains("min_retention_days (rule R10): "), "{}", run.stderr);
    let report = fake.state().changes[0].clone();
    assert!(report.starts_with("ReportInvalidPolicy"), "{report}");
    assert!(report.contains("min_retention_days"), "{report}");
}

#[tokio::test]
async fn an_interrupted_change_has_an_unknown_outcome() {
    let fake = start().await;
    fake.stop();
    let line = ["hold", "release", "H1", "--reason", "why"];
    let mut custos = fake.command(&line).spawn().expect("custos runs");
    let mut stderr = BufReader::new(custos.stderr.take().expect("piped")).lines();
    let first = stderr.next_line().await.expect("readable").expect("retries");
    assert!(first.contains("retrying the command"), "{first}");
    let id = custos.id().expect("runs").to_string();
    assert!(Command::new("kill").arg(id).status().await.expect("kill runs").success());
    let mut last = first;
    while let Some(line) = stderr.next_line().await.expect("readable") {
        last = line;
    }
    assert!(last.contains("SIGTERM: the outcome is unknown"), "{last}");
    assert_eq!(custos.wait().await.expect("ended").code(), Some(143));
}
