//! What the agent concludes from the names on a card: times, the ends of recordings, and sidecars.

use std::fs;

use custos_tests::{Cli, Scratch, text};
use serde_json::{Value, json};

use super::{CAMERAS, Dock, sorted, video};

const BERLIN: &str = "zone = 'Europe/Berlin'\n";
/// At 01:00 UTC, the clocks go from 03:00 to 02:00.
const AUTUMN: &str = "20251026";
/// At 01:00 UTC, the clocks go from 02:00 to 03:00.
const SPRING: &str = "20250330";

/// Returns a video that is slowed down to this length.
fn lasting(minutes: u32, filling: &str) -> Vec<u8> {
    let mut bytes = video(filling);
    for at in 0..bytes.len() - 4 {
        let word = |at: usize| u32::from_be_bytes(*bytes[at..].first_chunk().expect("in a box"));
        let entries = |first: usize, size: usize| {
            Vec::from_iter((0..word(at + 8) as usize).map(|it| at + first + it * size))
        };
        let durations = match &bytes[at..at + 4] {
            b"mvhd" | b"mdhd" => vec![at + 20],
            b"tkhd" => vec![at + 24],
            b"elst" => entries(12, 12),
            b"stts" => entries(16, 8),
            _ => continue,
        };
        let slowed = Vec::from_iter(durations.into_iter().map(|it| (it, word(it) * minutes * 30)));
        for (at, duration) in slowed {
            bytes[at..at + 4].copy_from_slice(&duration.to_be_bytes());
        }
    }
    bytes
}

/// Expands `TIME#COUNTER` for a video, `TIME*COUNTER` for a photo, and `TIME` for a dashcam.
fn name(day: &str, file: &str) -> String {
    let extension = if file.contains('*') { "JPG" } else { "MP4" };
    match file.split_once(['#', '*']) {
        Some((time, count)) => format!("NOR_A000042_110421_{day}{time}00_{count:0>4}.{extension}"),
        None => format!("{day}_{file}00_NF.mp4"),
    }
}

/// Runs `station check` on a card whose videos last half an hour.
fn check(names: impl IntoIterator<Item = String>) -> Value {
    let scratch = Scratch::new("dock-check");
    let (card, config) = (scratch.folder("card"), scratch.text_file("station.toml", BERLIN));
    for name in names {
        let is_photo = name.ends_with("JPG");
        let bytes = if is_photo { b"\xff\xd8\xff\xd9".to_vec() } else { lasting(30, &name) };
        fs::write(card.join(name), bytes).expect("written");
    }
    let [card, config] = [&card, &config].map(|it| it.to_str().expect("UTF-8"));
    let cli = Cli::new(scratch.path().join("unused.toml"), scratch.path());
    cli.run_json(&["station", "check", card, "--station", config])
}

fn file<'a>(check: &'a Value, name: &str) -> &'a Value {
    check["files"].as_array().expect("a list").iter().find(|it| it["path"] == name).expect(name)
}

/// Each result is the time in UTC and the number of the segment. `?` marks a warning.
#[test]
fn r5_the_other_files_of_a_card_decide_the_hour_or_a_warning_says_that_they_cannot() {
    for (day, files, expected) in [
        (AUTUMN, "0140#1 0210#2 0240#3 0210#4 0240#5", "23:40/1 00:10/2 00:40/3 01:10/4 01:40/5"),
        (AUTUMN, "0140#1 0210#2 0240#3", "23:40/1 00:10/2 00:40/3"),
        (AUTUMN, "0210#4 0240#5 0310#6", "01:10/1 01:40/2 02:10/3"),
        (AUTUMN, "0140#1 0240#3 0210#4", "23:40/1 00:40/3 01:10/4"),
        (AUTUMN, "0240#9999 0210#1", "00:40/1 01:10/2"),
        (AUTUMN, "0240#1 0250*2 0205*3 0210#4 0220*5", "00:40/1 00:50/0 01:05/0 01:10/2 01:20/0"),
        (AUTUMN, "0245#1 0225#2", "00:45/1 01:25/1"),
        (AUTUMN, "0140 0210 0245 0315", "23:40/1 00:10/2 01:45/1 02:15/2"),
        (AUTUMN, "0100#1 0215#2 0400#3", "23:00/1 00:15/1? 03:00/1"),
        (AUTUMN, "0140#1 0210#2 0240#3 0310#4", "23:40/1 00:10/2 00:40/3 01:10/4?"),
        (SPRING, "0110#1 0140#2 0310#3", "00:10/1 00:40/2 01:10/3"),
        (SPRING, "0140 0310", "00:40/1 01:10/2"),
        (SPRING, "0140#1 0210#2 0240#3 0310#4", "00:40/1 01:10/2? 01:40/3? 02:10/4?"),
    ] {
        let names = files.split(' ').map(|it| name(day, it));
        let check = check(names.clone());
        let found = names.map(|name| {
            let (file, warnings) = (file(&check, &name), check["warnings"].as_array());
            let mut warnings = warnings.expect("a list").iter().filter_map(Value::as_str);
            let is_doubted = warnings.any(|it| it.contains(&name) && it.contains("summer time"));
            let (time, number) = (&text(file, "captured_at")[11..16], file["sequence"].as_u64());
            format!("{time}/{}{}", number.unwrap_or(0), if is_doubted { "?" } else { "" })
        });
        assert_eq!(Vec::from_iter(found).join(" "), expected, "{day} {files}");
    }
}

#[test]
fn r5_a_recording_through_the_repeated_hour_is_sealed_as_one() {
    let dock = Dock::new("dock-summer-time");
    let times = "0150 0200 0210 0220 0230 0240 0250 0200 0210 0220 0230 0240 0250 0300";
    for (time, counter) in times.split(' ').zip(1..) {
        let name = name(AUTUMN, &format!("{time}#{counter}"));
        dock.write(&format!("dock/bay/{name}"), &lasting(10, &name));
    }
    let settings = format!("{BERLIN}{CAMERAS}");
    assert!(!dock.once(&settings).expect_exit(0).stderr.contains("clock-wrong"));
    let evidence = dock.evidence();
    let recording = text(&evidence[0]["descriptor"], "recording");
    let report = dock.developer.run_json(&["recording", "check", recording]);
    let sealed = evidence.iter().map(|it| &it["descriptor"]);
    let sealed = sorted(sealed.map(|it| (text(it, "captured_at"), it["sequence"].as_u64())));
    assert!(sealed.iter().map(|it| it.1).eq((1..=14).map(Some)), "{sealed:?}");
    assert_eq!(sealed[7].0, "2025-10-26T01:00:00.000Z");
    for kind in ["\"gap\"", "overlap", "clock-jump", "missing-number"] {
        assert!(!report.to_string().contains(kind), "{report}");
    }
    assert_eq!(report["ends"], json!({"start_known": false, "end_known": false}));

    dock.write(&format!("dock/car/{}", name(AUTUMN, "0215")), &video("alone"));
    let log = dock.once(&settings).stderr;
    assert!(log.contains("clock-wrong") && log.contains("occurs twice"), "{log}");
}

#[test]
fn r5_only_an_end_that_the_camera_states_is_claimed() {
    let names = [&*name(SPRING, "0900#7"), "GX020042.MP4", "GOPR0043.MP4"].map(str::to_owned);
    let check = check(names.clone());
    let ends =
        names.map(|it| ["first_sequence", "last_sequence"].map(|end| &file(&check, &it)[end]));
    assert_eq!(json!(ends), json!([[null, null], [1, null], [0, null]]));
    assert_eq!(check["warnings"], json!(["GX020042.MP4 follows a segment that is missing"]));
}

#[test]
fn a_small_copy_stays_with_its_video_and_an_impact_is_important() {
    let pairs = [
        ["GL014839.LRV", "GX014839.MP4"],
        ["GL024839.LRV", "GX024839.MP4"],
        ["GL014840.LRV", "GH014840.MP4"],
        ["GOPR0042.LRV", "GOPR0042.MP4"],
    ];
    let others = ["GL019999.LRV", "20251228_080000_IF.mp4", "20251228_120000_NI.mp4"];
    let check = check(pairs.into_iter().flatten().chain(others).map(str::to_owned));
    let found = others.map(|it| ["sidecar_of", "important"].map(|key| &file(&check, it)[key]));
    let owners = pairs.map(|[copy, _]| &file(&check, copy)["sidecar_of"]);
    assert_eq!(
        json!([owners, found]),
        json!([pairs.map(|it| it[1]), [[null, false], [null, true], [null, false]]])
    );
}

#[test]
fn doubtful_times_of_an_archive_and_of_dispatches_give_warnings() {
    let dock = Dock::new("dock-doubtful-times");
    dock.write("archive/a.mp4", &video("old"));
    dock.write("table.csv", b"file,captured_at\na.mp4,1899-12-30 00:00:00\n");
    dock.write("list.csv", b"officer,case,from,until\n110421,C-1,2026-04-17 12:30,1:15\n");
    let [archive, table, list, report] = ["archive", "table.csv", "list.csv", "report.csv"]
        .map(|it| dock.path(it).display().to_string());
    let add = "dispatch add --officer 110421 --case C-1 --from 2026-04-17T08:30:20 --until 08:30";
    let runs = [
        (
            vec!["put", &archive, "--table", &table, "--report", &report, "--dry-run"],
            "unknown time",
        ),
        (vec!["dispatch", "import", "--dry-run", &list], "on the next day"),
        (add.split(' ').collect(), "on the next day"),
    ];
    let runs = runs.map(|(args, words)| (dock.developer.run(args).stderr, words));
    assert!(runs.iter().all(|(log, words)| log.contains(words)), "{runs:#?}");
}
