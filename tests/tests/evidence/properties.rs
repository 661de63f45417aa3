//! What `custos show` says about the files of cameras, and how zones and `reinspect` change it.

use custos_tests::{Agency, Cli, DevCluster, Scratch, text};
use serde_json::{Value, json};

const START: &str = "2026-03-10T00:30:00.000Z";

/// Uploads files in one command, and returns their IDs.
fn put<const N: usize>(cli: &Cli, names: [&str; N], options: &[&str]) -> [String; N] {
    let paths = names
        .map(|it| format!("{}/../crates/media/tests/cameras/{it}", env!("CARGO_MANIFEST_DIR")));
    let receipts =
        cli.run_json_lines(&[&["put"], options, &paths.each_ref().map(String::as_str)].concat());
    paths.map(|path| {
        let receipt = receipts.iter().find(|it| it.to_string().contains(&path)).expect("a receipt");
        text(receipt, "evidence_id").to_owned()
    })
}

/// Returns the kinds of findings, except for those that every old file without a notice has.
fn findings(report: &Value) -> Vec<&str> {
    let kinds = report["findings"].as_array().expect("findings").iter().map(|it| text(it, "kind"));
    kinds.filter(|it| !["late-upload", "no-notice", "out-of-order"].contains(it)).collect()
}

#[test]
fn r3_r6_r32_ordinary_camera_files_have_their_properties_and_no_findings() {
    let scratch = Scratch::new("properties");
    let cluster = DevCluster::start(&scratch);
    let cli = cluster.cli();
    let area = |south: i32, west: i32, north: i32, east: i32| json!({"area/south_e7": south, "area/west_e7": west, "area/north_e7": north, "area/east_e7": east, "captured_at": START});
    let route = || area(312_040_000, 1_214_710_000, 312_043_000, 1_214_713_000);
    let from = |source: &str| json!({"captured_at": START, "time_source": source});
    let video = |container: &str, codec: &str| json!({"container": container, "video_codec": codec, "width": 160, "height": 96, "duration_ms": 4000});
    let rows = [
        ("novatek.mp4", "video", vec![route()]),
        ("novatek_degrees.mp4", "video", vec![route()]),
        ("novatek_integers.mp4", "video", vec![route()]),
        ("novatek_no_index.mp4", "video", vec![route()]),
        ("novatek.ts", "video", vec![route()]),
        ("nmea_in_free_box.mp4", "video", vec![route()]),
        (
            "gopro_outlier.mp4",
            "video",
            vec![area(312_041_000, 1_214_711_000, 312_043_000, 1_214_713_000)],
        ),
        ("local_time_with_gps_time.mp4", "video", vec![from("gps")]),
        ("local_time.avi", "video", vec![from("local"), json!({"zone/source": "agency"})]),
        ("date_wrong_weekday.avi", "video", vec![from("local")]),
        ("day_tag_with_zone.mov", "video", vec![from("zoned-tag")]),
        ("nvr_export.dav", "video", vec![video("dav", "h264"), from("local")]),
        ("nvr_program_stream.mp4", "video", vec![video("mpeg-ps", "h264")]),
        ("padding_first.mov", "video", vec![video("mp4", "h264"), from("header")]),
        ("recorder.asf", "video", vec![video("asf", "wmv2"), from("header")]),
        ("adpcm_ima_wav.mov", "video", vec![json!({"audio_codec": "adpcm_ima_wav"})]),
        ("g726.avi", "video", vec![json!({"audio_codec": "adpcm_g726"})]),
        ("voice_memo.3gp", "audio", vec![]),
        (
            "interview.wav",
            "audio",
            vec![from("local"), json!({"duration_ms": 3000, "audio_codec": "pcm_s16le"})],
        ),
        (
            "photo.jpg",
            "photo",
            vec![
                area(312_040_000, 1_214_710_000, 312_040_000, 1_214_710_000),
                json!({"width": 160, "height": 96}),
            ],
        ),
    ];
    let mut wrong = Vec::new();
    let mut check = |id: &str, (name, kind, expected): (&str, &str, Vec<Value>)| {
        let shown = cli.run_json(&["show", id]);
        let is_right = |(path, value): (&String, &Value)| {
            let found = shown.pointer(&format!("/media/{path}"));
            match found.and_then(Value::as_i64).zip(value.as_i64()) {
                Some((found, value)) if path.starts_with("area") => found.abs_diff(value) <= 200,
                _ => found == Some(value),
            }
        };
        let (found_kind, findings) = (&shown["descriptor"]["kind"], findings(&shown));
        if found_kind != kind
            || !findings.is_empty()
            || !expected.iter().filter_map(Value::as_object).flatten().all(is_right)
        {
            wrong.push(format!("{name}: {found_kind} {findings:?} {}", shown["media"]));
        }
    };
    let ids = put(&cli, rows.each_ref().map(|it| it.0), &["--officer=110421"]);
    ids.iter().zip(rows).for_each(|(id, row)| check(id, row));
    for (number, start) in [("1", START), ("2", "2026-03-10T00:30:12.000Z")] {
        let name = format!("android_end_time_{number}.mp4");
        let [id] = put(&cli, [&name], &["--recording=phone", "--sequence", number]);
        check(&id, (&name, "video", vec![json!({"captured_at": start})]));
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));

    // A client of version 0.1.0 rejects a list with any other container.
    for listed in cli.run_json_lines(&["ls"]) {
        let container = listed["media"]["container"].as_str();
        assert!(matches!(container, None | Some("mp4" | "mpeg-ts" | "avi")), "{listed}");
    }
    let photos = cli.run_json_lines(&[
        "find",
        "--kind=photo",
        "--since",
        START,
        "--until=2026-03-10T00:31:00Z",
    ]);
    assert_eq!(photos.len(), 1);
}

#[test]
fn r3_r5_reinspection_applies_a_corrected_zone_and_keeps_the_old_time() {
    let scratch = Scratch::new("reinspect");
    let cluster = DevCluster::start(&scratch);
    let Agency { custodian, officer, .. } = &Agency::register(&cluster, &scratch);
    custodian.run_json(&["recorder", "add", "NVR-1", "--unit=traffic"]);
    officer.expect_rejected(&["recorder", "zone", "NVR-1", "+9"], "R23", "role");
    let zone = custodian.run_json(&["recorder", "zone", "NVR-1", "+09:00"]);
    assert_eq!(zone, json!({"utc_offset_minutes": 540, "source": "recorder"}));
    let [first] =
        put(custodian, ["nvr_export.dav"], &["--recorder=nvr-1", "--recording=R", "--sequence=1"]);
    let [second] = put(
        custodian,
        ["g726.avi"],
        &["--captured-at=2026-03-10T00:30:04Z", "--recording=R", "--sequence=2"],
    );
    let expect_findings = |expected: &[&str]| {
        for args in [&["show", &second][..], &["recording", "check", "R"]] {
            assert_eq!(findings(&custodian.run_json(args)), expected, "{args:?}");
        }
    };
    expect_findings(&["gap"]);

    assert_eq!(custodian.run_json(&["recorder", "zone", "NVR-1", "--clear"])["source"], "agency");
    officer.run(["evidence", "reinspect", &first]).expect_exit(3);
    let results =
        custodian.run_json_lines(&["evidence", "reinspect", "--all", "--reason=wrong zone"]);
    let changed: Vec<_> = results
        .iter()
        .filter(|it| it["changed"] == true)
        .map(|it| text(it, "evidence_id"))
        .collect();
    assert_eq!((results.len(), changed), (2, vec![&*first]));
    expect_findings(&[]);
    let shown = custodian.run_json(&["show", &first]);
    assert_eq!(shown["media"]["captured_at"], START);
    assert_eq!(shown["inspections"][0]["properties"]["captured_at"], "2026-03-09T23:30:00.000Z");
    let lines = String::from_utf8(custodian.run(["show", &first]).stdout).expect("text");
    for part in [
        "local time at UTC+08:00, the zone of the agency",
        "read earlier as",
        "UTC+09:00, the zone of the recorder",
    ] {
        assert!(lines.contains(part), "{lines}");
    }
}
