//! Runs tests of this program again with other builds of ffmpeg in the sandbox. The ffmpeg of the
//! system still makes their recordings, and looks at their results.

use std::{env, path::Path, process::Command};

/// These builds cannot convert HDR.
const TESTS: &str = "timeline:: rendering:: --skip=hdr_has_its_colours --test-threads=1";
/// One for each container.
const SEEDS: &str = "30..40";

fn check(build: &str, skipped: &[&str]) {
    let Some(builds) = env::var_os("CUSTOS_FFMPEG_BUILDS_DIR") else {
        return custos_testkit::skip("the other builds of ffmpeg are not installed");
    };
    let mut tests = Command::new(env::current_exe().unwrap());
    tests.args(TESTS.split(' ')).args(skipped.iter().map(|it| format!("--skip={it}")));
    tests.env("CUSTOS_TEST_FFMPEG", Path::new(&builds).join(build).join("bin/ffmpeg"));
    let output = tests.env("CUSTOS_TEST_SEEDS", SEEDS).env_remove("CUSTOS_TEST_LONG").output();
    let report = String::from_utf8(output.unwrap().stdout).unwrap();
    assert!(report.contains("test result: ok.") && !report.contains(" 0 passed"), "{report}");
}

/// It cannot decode AV1, or follow a clock that goes back.
#[test]
#[ignore = "only with --long, which installs the build"]
fn ffmpeg_4_2() {
    check("4.2", &["avif", "random_recording", "cannot_be_mapped", "clock_that_goes_back"]);
}

#[test]
#[ignore = "only with --long, which installs the build"]
fn ffmpeg_4_4() {
    check("4.4", &[]);
}

#[test]
#[ignore = "only with --long, which installs the build"]
fn ffmpeg_7_1() {
    check("7.1", &[]);
}

#[test]
#[ignore = "only with --long, which installs the build"]
fn the_newest_ffmpeg() {
    check("newest", &[]);
}
