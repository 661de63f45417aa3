//! The console in a real browser, and links in real players. The scripts are in `tests/console/`.

use std::{path::Path, process::Command};

use custos_tests::{Scratch, SingleServer, free_address, program, tool_dir};

fn run(script: &str) {
    let Some(drivers) = tool_dir("CUSTOS_BROWSER_DIR") else { return };
    let scratch = Scratch::new(&format!("console-{}", script.replace('/', "-")));
    let status = Command::new("node")
        .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("console/{script}.mjs")))
        .args([program("custosd"), program("custos"), drivers])
        .args([(); 3].map(|()| free_address().port().to_string()))
        .current_dir(scratch.path())
        .status();
    assert!(status.expect("node starts").success());
}

#[test]
fn a_new_office_gets_from_the_link_of_init_to_a_verified_video_in_the_console() {
    let Some(drivers) = tool_dir("CUSTOS_BROWSER_DIR") else { return };
    let scratch = Scratch::new("console-first-steps");
    let server = SingleServer::start_with(&scratch, &["--host", "127.0.0.1"]);
    let tests = Path::new(env!("CARGO_MANIFEST_DIR"));
    let status = Command::new("node")
        .arg(tests.join("console/first_steps.mjs"))
        .env("CUSTOS_LINK", &server.link)
        .env("CUSTOS_VIDEO", tests.join("../crates/media/tests/files/clip.mp4"))
        .env("CUSTOS_BROWSER_DIR", drivers)
        .env("CUSTOS_FINGERPRINT", server.report["fingerprint"].as_str().expect("printed"))
        .env("CUSTOS_PROGRAM", program("custos"))
        .current_dir(scratch.path())
        .status();
    assert!(status.expect("node starts").success());
}

#[test]
fn an_office_does_its_daily_jobs_in_the_console() {
    run("jobs/run");
}

#[test]
fn i2_uploads_continue_and_are_compared_with_their_receipts_in_the_console() {
    run("upload");
}

#[test]
fn people_find_watch_note_hold_and_share_footage_in_the_console() {
    run("walk");
}

#[test]
fn r15_r16_r17_people_review_a_sample_correct_a_fault_and_read_figures_in_the_console() {
    run("review");
}

#[test]
fn people_decide_on_docked_footage_and_look_after_stations_in_the_console() {
    run("filing");
}

#[test]
fn the_console_reads_names_words_codes_and_notes_as_people_type_them() {
    run("typing");
}

#[test]
fn i2_i8_the_console_withstands_faults_and_attacks() {
    run("attacks");
}

#[test]
fn the_console_and_other_players_play_the_documented_formats() {
    run("formats");
}

#[test]
fn r18_every_format_plays_through_viewing_copies_in_the_console() {
    run("viewing");
}

#[test]
fn r3_the_console_marks_doubtful_and_corrected_times() {
    run("clock");
}

#[test]
fn r12_the_console_lists_failed_media_and_recommended_settings() {
    run("tasks");
}

#[test]
fn r5_r11_r27_a_custodian_sees_gaps_and_keeps_deadlines_in_the_console() {
    run("case_files");
}

#[test]
fn r8_spoken_words_are_found_followed_and_corrected_in_the_console() {
    if tool_dir("CUSTOS_ENGINES_DIR").and(tool_dir("CUSTOS_WHISPER_DIR")).is_some() {
        run("transcript");
    }
}

#[test]
#[ignore = "only with --long, because it installs an old browser"]
fn i7_the_verifier_works_in_chromium_83() {
    if tool_dir("CUSTOS_CHROMIUM_83_DIR").is_some() {
        run("old_chromium/verifier");
    }
}

#[test]
#[ignore = "only with --long, because it installs an old browser and Java"]
fn evidence_gets_from_its_upload_to_a_court_in_chromium_87() {
    if tool_dir("CUSTOS_CHROMIUM_87_DIR").is_some() {
        run("old_chromium/console");
    }
}
