//! The records rules on the command line: people with their own certificates work on cases, holds
//! and grants.

use std::{fs, time::Duration};

use custos_tests::{Agency, Cli, Content, DevCluster, Scratch, put_args, text, wait_until};

/// More than fits into the buffers between a disk and a client that does not read.
const STREAM_BYTES: u64 = 256 << 20;

#[test]
fn the_records_rules_apply_on_the_command_line() {
    let scratch = Scratch::new("records");
    let cluster = DevCluster::start(&scratch);
    let agency = Agency::register(&cluster, &scratch);
    // First, because it compares lists of all evidence.
    r19_r23_records_are_visible_within_the_agency_and_clearance(&agency, &scratch);
    r1_a_case_shows_its_evidence_and_what_is_missing(&agency, &scratch);
    r5_a_recording_with_a_gap_is_reported(&agency.developer, &scratch);
    r7_r23_invalid_registrations_are_rejected(&agency);
    r11_a_hold_retains_evidence_until_its_release(&agency, &scratch);
    r18_a_copy_needs_a_grant_that_another_person_approved(&agency, &scratch);
    r18_a_running_download_ends_when_its_grant_is_revoked(&agency, &scratch);
}

fn r19_r23_records_are_visible_within_the_agency_and_clearance(agency: &Agency, scratch: &Scratch) {
    agency.create_case("C-1");
    let id = put_into_case(agency, scratch, "C-1");
    let developer = &agency.developer;
    developer.run_json(&["unit", "add", "harbour", "--title", "Harbour bureau"]);
    let config = scratch.path().join("han.mei.toml");
    let out = config.to_str().expect("UTF-8");
    let add = ["person", "add", "han.mei", "--role", "auditor", "--unit", "harbour"];
    developer.run_json(&[&add[..], &["--clearance", "state-secret", "--out", out]].concat());
    let outsider = Cli::new(config, scratch.path());
    outsider.expect_rejected(&["show", &id], "R23", "org_unit");
    outsider.expect_rejected(&["case", "show", "C-1"], "R23", "org_unit");
    outsider.expect_rejected(&["retention", "show", &id], "R23", "org_unit");
    assert_eq!(outsider.list_ids(), [""; 0]);
    // Everybody can verify the custody log, but not read its details.
    let entries = outsider.run_json_lines(&["log", "show", &id]);
    let actions: Vec<_> = entries.iter().map(|it| text(it, "action")).collect();
    assert_eq!(actions, ["upload-opened", "sealed"]);
    let is_redacted = entries.iter().all(|it| it["actor"].is_null() && it["detail"].is_null());
    assert!(is_redacted, "{entries:?}");
    let index = entries[1]["index"].to_string();
    outsider.run(["log", "prove", "--entry", &index]).expect_exit(0);

    agency.officer.run_json(&["show", &id]);
    let classify = ["evidence", "classify", &id, "--to", "privacy", "--reason", "a child is seen"];
    agency.head.expect_rejected(&classify, "R19", "classification");
    developer.run_json(&classify);
    let shown = String::from_utf8(developer.run(["show", &id]).stdout).expect("UTF-8");
    let is_current = |line: &str| line.split_whitespace().eq(["classification", "privacy"]);
    assert!(shown.lines().any(is_current), "{shown}");
    agency.officer.expect_rejected(&["show", &id], "R19", "clearance");
    assert_eq!(agency.officer.list_ids(), [""; 0]);
    assert_eq!(developer.list_ids(), [id]);
}

fn r1_a_case_shows_its_evidence_and_what_is_missing(agency: &Agency, scratch: &Scratch) {
    agency.create_case("C-2");
    let clip = scratch.source_file("clip.mp4", Content { seed: 1, size: 70_000 });
    let claims = ["--case", "C-2", "--stage", "investigation", "--recorder", "BWC-1"];
    let officer = ["--officer", "110421", "--location", "South Gate"];
    let time = ["--captured-at", "2026-03-01T08:30:00Z"];
    let put = put_args(&clip.path, &[&claims[..], &officer, &time].concat());
    let id = agency.officer.run(put).receipt().evidence_id;

    let shown = agency.officer.run_json(&["case", "show", "C-2"]);
    assert_eq!(shown["evidence"][0]["evidence_id"], *id, "{shown}");
    assert_eq!(shown["evidence"][0]["metadata"]["stage"], "investigation", "{shown}");
    let missing = shown["report"]["missing"].as_array().expect("a list");
    assert!(missing.iter().any(|it| it.as_str().is_some_and(|it| it.starts_with("R1"))), "{shown}");
    let table = String::from_utf8(agency.officer.run(["case", "show", "C-2"]).stdout);
    let table = table.expect("UTF-8");
    assert!(table.contains("investigation: 1 item, 1 audio-visual"), "{table}");
    assert!(!table.contains("unassigned"), "{table}");
    assert!(table.contains("Missing:") && table.contains(&id), "{table}");

    let add = ["note", "add", &id, "--text", "shows the stall\nat 08:31"];
    let note = agency.officer.run_json(&add);
    assert_eq!((text(&note, "evidence"), text(&note, "author")), (id.as_str(), "zhao.min"));
    assert_eq!(agency.custodian.run_json(&["note", "ls", &id]), note);
    let update = ["evidence", "update", &id, "--location", "South Gate Market", "--reason", "typo"];
    let descriptor = &agency.custodian.run_json(&update)["descriptor"];
    assert_eq!(descriptor["location"], "South Gate Market");
    assert_eq!(descriptor["recorder"], "BWC-1", "other fields do not change");
    let entries = agency.officer.run_json_lines(&["log", "show", "--record", "case/C-2"]);
    assert!(entries.iter().any(|it| it["action"] == "case-opened"), "{entries:?}");
}

fn r5_a_recording_with_a_gap_is_reported(developer: &Cli, scratch: &Scratch) {
    for (number, from, until) in [("1", "08:30:00", "08:35:00"), ("3", "08:40:00", "08:45:00")] {
        let seed = number.parse().expect("a number");
        let clip = scratch.source_file(&format!("{number}.mp4"), Content { seed, size: 1000 });
        let (from, until) = (format!("2026-03-01T{from}Z"), format!("2026-03-01T{until}Z"));
        let recording = ["--recording", "R-1", "--sequence", number];
        let times = ["--captured-at", &from, "--captured-until", &until];
        developer.run(put_args(&clip.path, &[recording, times].concat())).expect_exit(0);
    }
    let report = developer.run_json(&["recording", "check", "R-1"]);
    assert_eq!((&report["segments"], &report["truncated"]), (&2.into(), &false.into()));
    let mut findings = report["findings"].as_array().expect("a list").iter();
    let missing = findings.find(|it| it["kind"] == "missing-number").expect("segment 2 is missing");
    assert_eq!((&missing["first_number"], &missing["last_number"]), (&2.into(), &2.into()));
    developer.run(["recording", "check", "R-9", "--json"]).expect_exit(4);
    assert_eq!(developer.run_json_lines(&["ls", "--recording", "R-1"]).len(), 2);
}

fn r7_r23_invalid_registrations_are_rejected(agency: &Agency) {
    let auditor = ["person", "add", "wu.di", "--role", "auditor", "--unit", "city"];
    agency.officer.expect_rejected(&auditor, "R23", "role");
    let officer = ["person", "add", "he.yi", "--role", "officer", "--unit", "traffic"];
    agency.developer.expect_rejected(&officer, "R7", "certificate_no");
    agency.officer.run(["case", "show", "C-404", "--json"]).expect_exit(4);
    let existing = ["unit", "add", "city", "--title", "again", "--json"];
    agency.developer.run(existing).expect_exit(2);
}

fn r11_a_hold_retains_evidence_until_its_release(agency: &Agency, scratch: &Scratch) {
    agency.create_case("C-3");
    let id = put_into_case(agency, scratch, "C-3");
    let place = ["hold", "place", "--reason", "complaint", "--case", "C-3"];
    let placed = agency.officer.run_json(&[&place[..], &["--reference", "2026-88"]].concat());
    let hold = text(&placed, "id");
    let retention = agency.custodian.run_json(&["retention", "show", &id]);
    assert_eq!(retention["holds"][0]["id"], hold, "{retention}");
    assert_eq!(retention["retention_expired"], false);
    let release = ["hold", "release", hold, "--reason", "it was withdrawn"];
    agency.officer.expect_rejected(&release, "R23", "role");
    assert_eq!(agency.head.run_json(&release)["released"]["actor"], "wu.gang");
    let retention = agency.custodian.run_json(&["retention", "show", &id]);
    assert_eq!(retention["holds"], serde_json::json!([]));
    assert_eq!(agency.officer.run_json(&["hold", "ls", "--all"])["id"], hold);
}

fn r18_a_copy_needs_a_grant_that_another_person_approved(agency: &Agency, scratch: &Scratch) {
    agency.create_case("C-4");
    let id = put_into_case(agency, scratch, "C-4");
    let copy = scratch.path().join("copy.mp4");
    let output = copy.to_str().expect("UTF-8");

    // An officer can view evidence of the unit, but not copy it.
    agency.officer.run(["get", &id, "-o", "-"]).expect_exit(0);
    agency.officer.expect_rejected(&["get", &id, "-o", output], "R18", "grant");
    assert!(!copy.exists());

    let apply = ["grant", "apply", "--scope", "copy", "--evidence", &id, "--purpose", "appeal"];
    let applied = agency.officer.run_json(&apply);
    let grant = text(&applied, "id");
    let pending = agency.head.run_json(&["tasks", "--list", "grants-pending"]);
    assert_eq!((text(&pending, "list"), text(&pending, "id")), ("grants-pending", grant));
    let approve = ["grant", "approve", grant, "--reason", "party to the case", "--uses", "2"];
    agency.officer.expect_rejected(&approve, "R23", "role");
    let approved = agency.head.run_json(&approve);
    assert_eq!((&approved["state"], &approved["max_uses"]), (&"approved".into(), &2.into()));

    let get = ["get", &id, "--grant", grant, "-o", output];
    agency.other_officer.expect_rejected(&get, "R18", "grant");
    assert_eq!(agency.officer.run_json(&get)["verified"], true);
    let source = fs::read(scratch.path().join("C-4.mp4")).expect("read");
    assert!(fs::read(&copy).expect("read") == source, "the copy differs");
    let entries = agency.officer.run_json_lines(&["log", "show", &id]);
    let last = entries.last().expect("entries");
    let record = format!("grant/{grant}");
    assert_eq!((text(last, "action"), text(last, "record")), ("copied", record.as_str()));

    let revoke = ["grant", "revoke", grant, "--reason", "it was withdrawn"];
    assert_eq!(agency.head.run_json(&revoke)["state"], "revoked");
    agency.officer.expect_rejected(&[&get[..], &["--force"]].concat(), "R18", "grant");
}

fn r18_a_running_download_ends_when_its_grant_is_revoked(agency: &Agency, scratch: &Scratch) {
    let clip = scratch.source_file("long.mp4", Content { seed: 5, size: STREAM_BYTES });
    let id = agency.officer.put(&clip).evidence_id;
    let apply = ["grant", "apply", "--scope", "view", "--evidence", &id, "--purpose", "appeal"];
    let applied = agency.auditor.run_json(&apply);
    let grant = text(&applied, "id");
    agency.head.run_json(&["grant", "approve", grant, "--reason", "of the inspection"]);

    let get = ["get", &id, "--grant", grant, "-o", "-", "--json"];
    let download = agency.auditor.spawn_unread(get);
    wait_until("the entry of the view", Duration::from_secs(60), || {
        let entries = agency.head.run_json_lines(&["log", "show", &id]);
        let record = format!("grant/{grant}");
        entries.iter().any(|it| it["action"] == "viewed" && it["record"] == record)
    });
    agency.head.run_json(&["grant", "revoke", grant, "--reason", "it was withdrawn"]);
    let run = download.wait();
    run.expect_rejected("R18", "grant");
    let received = run.stdout.len() as u64;
    println!("{received} of {STREAM_BYTES} bytes were received");
    assert!(received < STREAM_BYTES, "everything was received");
    assert!(run.stdout == clip.content.bytes(0..received), "wrong bytes were received");
}

fn put_into_case(agency: &Agency, scratch: &Scratch, case: &str) -> String {
    let content = Content { seed: 3, size: 300_000 };
    agency.put_into_case(&scratch.source_file(&format!("{case}.mp4"), content).path, case)
}

#[test]
fn r19_holds_and_dispositions_show_classified_evidence_only_to_cleared_readers() {
    let scratch = Scratch::new("classified-holds");
    let mut cluster = DevCluster::start(&scratch);
    let agency = Agency::register(&cluster, &scratch);
    let Agency { developer: cleared, head: uncleared, .. } = &agency;
    agency.create_case("C-1");
    let [secret, plain] = [1, 2].map(|seed| {
        let file = scratch.source_file(&format!("{seed}.bin"), Content { seed, size: 100 });
        agency.put_into_case(&file.path, "C-1")
    });
    cluster.restart_ahead(800);
    agency.confirm_clock();
    cleared.run_json(&["dispose", "propose", &secret, &plain, "--reason", "the informant"]);
    cleared.run_json(&["evidence", "classify", &secret, "--to", "privacy", "--reason", "a face"]);
    let place = ["hold", "place", "--evidence", &secret, "--reason", "other"];
    agency.officer.run_json(&[&place[..], &["--text", "the informant"]].concat());

    let output = |reader: &Cli, line: &str| {
        String::from_utf8_lossy(&reader.run(line.split(' ')).expect_exit(0).stdout).into_owned()
    };
    let expect_withheld = |line: &str| {
        let shown = output(uncleared, line);
        assert!(!shown.contains(&secret) && !shown.contains("informant"), "{line}: {shown}");
        assert!(shown.contains("(classified)"), "{line}: {shown}");
        assert_eq!(shown.contains(&plain), line.starts_with("dispose"), "{line}: {shown}");
    };
    for line in
        ["hold show H1", "hold ls", "hold ls --json", "dispose show D1", "dispose ls --json"]
    {
        assert!(output(cleared, line).contains(&secret), "{line}");
        expect_withheld(line);
    }
    assert!(output(cleared, "log show --json").contains("informant"));
    assert!(!output(uncleared, "log show --json").contains("informant"));
    expect_withheld("dispose cancel D1 --reason doubts --json");
    expect_withheld("hold release H1 --reason settled --json");
    assert_eq!(cleared.run_json(&["dispose", "show", "D1"])["state"], "cancelled");
}
