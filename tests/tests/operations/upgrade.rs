//! What releases promise. `upgrade.py` has the tests.

use std::{path::Path, process::Command};

use custos_tests::{Scratch, free_address, program, tool_dir};

fn play(test: &str) {
    let Some(python) = tool_dir("CUSTOS_PYTHON_DIR") else { return };
    let Some(buf) = tool_dir("CUSTOS_BUF_DIR") else { return };
    let scratch = Scratch::new(test);
    let status = Command::new(python.join("python"))
        .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/upgrade.py"))
        .arg(test)
        .args([program("custosd"), program("custos"), buf])
        .args([(); 6].map(|()| free_address().port().to_string()))
        .env("GRPC_ENABLE_FORK_SUPPORT", "0")
        .current_dir(scratch.path())
        .status();
    assert!(status.expect("python starts").success());
}

#[test]
fn the_kept_data_of_each_release_opens() {
    play("kept_data");
}

#[test]
#[ignore = "only with --long, because it builds each release"]
fn a_rolling_upgrade_under_load_fails_no_command() {
    play("rolling_upgrade");
}
