//! The console in a real browser, and links in real players. The scripts are in `tests/console/`.

use std::{path::Path, process::Command};

use custos_tests::{Scratch, free_address, program, tool_dir};

fn run(script: &str) {
    let Some(drivers) = tool_dir("CUSTOS_BROWSER_DIR") else { return };
    let scratch = Scratch::new(&format!("console-{script}"));
    let status = Command::new("node")
        .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("console/{script}.mjs")))
        .args([program("custosd"), program("custos"), drivers])
        .args([(); 3].map(|()| free_address().port().to_string()))
        .current_dir(scratch.path())
        .status();
    assert!(status.expect("node starts").success());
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
