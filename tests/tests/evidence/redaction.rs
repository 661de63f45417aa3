//! A real face through the real detector and ffmpeg, from the application to the recipient's link.

use std::{fs, path::Path, process::Command};

use custos_tests::{Agency, Cli, DevCluster, DevOptions, JOB_LIMIT, Scratch, text, tool_dir};
use serde_json::{Value, json};

fn redaction(cli: &Cli, args: &[&str]) -> Value {
    cli.within(JOB_LIMIT).run_json(&[&["redaction"], args].concat())
}

/// Returns the brightest pixel of a rectangle in all frames.
fn brightest(video: &Path, crop: &str) -> u8 {
    let mut ffmpeg = Command::new("ffmpeg");
    ffmpeg.args(["-nostdin", "-v", "error", "-i"]).arg(video);
    ffmpeg.args(["-vf", &format!("crop={crop},format=gray"), "-f", "rawvideo", "-"]);
    ffmpeg.output().expect("ffmpeg starts").stdout.into_iter().max().expect("frames")
}

fn check_masks_of_a_script(custodian: &Cli, scratch: &Scratch) {
    let area = |start_ms: Value, end_ms: Value, place: Value| {
        json!({"id": "左侧穿红衣服的路人", "kind": "area", "reason": "privacy",
            "start_ms": start_ms, "end_ms": end_ms, "key_frames": [place]})
    };
    let written = json!({"at_ms": 1033.4, "x": 40.5, "y": -0.25, "width": 10, "height": 20.5});
    let rounded = json!({"at_ms": 1033, "x": 40, "y": -1, "width": 11, "height": 22});
    let mute = json!({"kind": "mute", "reason": "witness", "start_ms": 2, "end_ms": 4.0});
    let masks = json!([area(json!(1000.9), json!(2999.1), written), mute]);
    let file = scratch.text_file("script.json", &masks.to_string());
    let set = custodian.run(["redaction", "set", "RD1", &file.to_string_lossy()]);
    set.expect_exit(0).expect_message(&[": mask-1 (2 ms);", "milliseconds"]);
    let saved = custodian.run_json_lines(&["redaction", "masks", "RD1"]);
    assert_eq!(saved[0], area(json!(1000), json!(3000), rounded));
}

#[test]
fn r27_an_application_is_answered_with_a_copy_that_hides_a_face() {
    let (Some(footage), Some(_)) = (tool_dir("CUSTOS_FOOTAGE_DIR"), tool_dir("CUSTOS_ENGINES_DIR"))
    else {
        return;
    };
    let scratch = Scratch::new("redaction");
    let mut cluster =
        DevCluster::start_with(DevOptions { profile: "2+1", ..DevOptions::new(&scratch) });
    let agency = Agency::register(&cluster, &scratch);
    let Agency { custodian, head, officer, .. } = &agency;
    let original = footage.join("carphone_pristine.mp4");
    let id = custodian.run(custos_tests::put_args(&original, &[])).receipt().evidence_id;
    let apply = ["grant", "apply", "--scope=copy", "--purpose=hearing", "--for=魏明"];
    custodian.run_json(&[&apply[..], &["--relationship=party", "--evidence", &id]].concat());
    officer.expect_rejected(&["redaction", "start", &id], "R23", "role");
    let beyond = custodian.run(["redaction", "start", &id, "--clip=9:00-9:10"]);
    beyond.expect_exit(2).expect_message(&["ends at 4004 ms"]);
    let started = redaction(custodian, &["start", &id, "--grant=G1", "--clip=0:01-0:03"]);
    assert_eq!(started["detection"]["code"], "no-worker");
    head.expect_rejected(&["grant", "approve", "G1", "--reason=party"], "R19", "grant");
    custodian.run(["redaction", "render", "RD1"]).expect_message(&["hides nothing"]);
    check_masks_of_a_script(custodian, &scratch);

    cluster.daemon.restart_with_media();
    let proposed = custodian.within(JOB_LIMIT).run_json_lines(&["redaction", "propose", &id]);
    assert!(proposed[0]["key_frames"][0]["width"].is_u64(), "{proposed:?}");
    let states = |options: &[&str]| {
        let masks = custodian.run_json_lines(&[&["redaction", "propose", "RD1"], options].concat());
        Vec::from_iter(masks.iter().map(|it| format!("{} {}", text(it, "id"), it["off"] != true)))
    };
    assert_eq!(states(&[]), ["face-1 true"]);
    assert_eq!(states(&["--everybody"]), ["face-1 true", "person-1 true"]);
    assert_eq!(states(&["--everybody", "--except=person-1"]), ["face-1 true", "person-1 false"]);
    let unknown = custodian.run(["redaction", "propose", "RD1", "--except=face-1,face-9"]);
    unknown.expect_exit(2).expect_message(&["--except", "face-9"]);
    let mute = scratch.text_file("mute.json", r#"{"kind":"mute","reason":"witness"}"#);
    redaction(custodian, &["set", "RD1", &mute.to_string_lossy()]);
    let failed = custodian.within(JOB_LIMIT).run(["redaction", "render", "RD1", "--wait"]);
    failed.expect_message(&["stay visible", "face-1", "needs sound"]);
    assert_eq!(redaction(head, &["show", "RD1"])["doubts"][0]["cause"], "shown");

    // As PowerShell saves the output of a command.
    let lines: String = proposed.iter().map(|it| format!("{it}\r\n")).collect();
    let bytes =
        Vec::from_iter(format!("\u{feff}{lines}").encode_utf16().flat_map(u16::to_le_bytes));
    let [masks, file] = ["masks.jsonl", "copy.mp4"].map(|it| scratch.path().join(it));
    fs::write(&masks, bytes).expect("written");
    redaction(custodian, &["set", "RD1", &masks.to_string_lossy(), "--label=魏明"]);
    assert_eq!(custodian.run_json_lines(&["redaction", "masks", "RD1"]), proposed);
    let rendered = redaction(custodian, &["render", "RD1", "--wait"]);
    let copy = text(&rendered["copy"], "id");
    redaction(custodian, &["submit", "RD1"]);
    let tasks = || head.run_json_lines(&["tasks", "--list=redactions"]);
    assert!(tasks()[0].to_string().contains("to-release"));

    head.expect_rejected(&["redaction", "release", "RD1", "--reason=fine"], "R19", "copy");
    fs::write(&file, head.content(copy)).expect("written");
    let (face, window) = ("24:30:76:48", "16:30:158:30");
    assert!(brightest(&original, face) > 128 && brightest(&file, face) < 16);
    assert!(brightest(&file, window) > 128);
    assert_eq!(redaction(head, &["release", "RD1", "--reason=fine"])["state"], "released");
    custodian.expect_rejected(&["link", "create", &id, "--grant=G1"], "R18", "grant");
    assert!(custodian.run_json(&["link", "create", copy, "--grant=G1"])["code"].is_string());
    assert_eq!(redaction(custodian, &["ls"])["state"], "answered");
    assert!(tasks().is_empty());
    agency.developer.expect_same(&original, &id);
}
