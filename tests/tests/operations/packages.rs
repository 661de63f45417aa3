//! The ways to install Custos that `docs/start/install.md` describes. `tests/deployment/packages.sh` has
//! the scenarios. They use the packages in `$CUSTOS_PACKAGE_DIR`, or else build them.

use std::{
    env,
    path::{Path, PathBuf},
    process::{Command, Stdio},
    sync::LazyLock,
};

use custos_tests::{Scratch, program, skip, tool_dir};

/// Exit code of a scenario if this machine cannot provide its environment.
const UNSUPPORTED: i32 = 77;

static PACKAGES: LazyLock<PathBuf> =
    LazyLock::new(|| env::var_os("CUSTOS_PACKAGE_DIR").map_or_else(build_packages, PathBuf::from));

fn profile() -> String {
    env::var("CUSTOS_PACKAGE_PROFILE").unwrap_or_else(|_| "release".into())
}

fn build_packages() -> PathBuf {
    let name = concat!("packages-", env!("CARGO_PKG_VERSION"));
    let output = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    let mut xtask = Command::new(program("custos-xtask"));
    xtask.args(["package", "--profile", &profile(), "--output"]).arg(&output);
    assert!(xtask.status().expect("xtask starts").success());
    output
}

fn run(scenario: &str, packages: Option<&Path>) {
    if tool_dir("CUSTOS_FOOTAGE_DIR").is_none() {
        return;
    }
    let scratch = Scratch::new("packages");
    let status = Command::new("bash")
        .arg(concat!(env!("CARGO_MANIFEST_DIR"), "/deployment/packages.sh"))
        .args(scenario.split(' '))
        .current_dir(scratch.path())
        .envs(packages.map(|it| ("CUSTOS_PACKAGE_DIR", it)))
        .env("XTASK", program("custos-xtask"))
        .stdin(Stdio::null())
        .status()
        .expect("bash starts");
    if status.code() == Some(UNSUPPORTED) {
        return skip("the tests of packages need root, namespaces and loop devices");
    }
    assert!(status.success(), "{scenario}: {status}");
}

fn run_with_packages(scenario: &str) {
    let tools = ["CUSTOS_DEBIAN_DIR", "CUSTOS_GLIBC_DIR", "CUSTOS_BROWSER_DIR"];
    if tools.into_iter().all(|it| tool_dir(it).is_some()) {
        run(scenario, Some(&PACKAGES));
    }
}

#[test]
#[ignore = "only with --long, because it builds the packages"]
fn all_three_have_the_same_files_with_manual_pages_licences_and_checksums() {
    run_with_packages("contents");
}

#[test]
#[ignore = "only with --long, because it builds the packages"]
fn two_commands_on_a_fresh_debian_lead_to_a_verified_video() {
    run_with_packages("on_debian first_video");
}

#[test]
#[ignore = "only with --long, because it builds the packages"]
fn upgrade_and_removal_keep_evidence_keys_and_configuration() {
    run_with_packages("on_debian upgrade_and_removal");
}

#[test]
#[ignore = "only with --long, because it builds the packages"]
fn the_archive_runs_as_a_service() {
    run_with_packages("on_debian service_from_archive");
}

#[test]
#[ignore = "only with --long, because it builds the packages"]
fn the_archive_uploads_and_plays_with_glibc_2_28() {
    run_with_packages("isolated old_glibc");
}

#[test]
#[cfg(target_arch = "x86_64")]
#[ignore = "only with --long, because it builds the packages"]
fn the_archive_uploads_and_plays_without_avx2() {
    run_with_packages("isolated old_processor IvyBridge");
    // The default of many hypervisors also lacks SSSE3, SSE 4 and AES-NI.
    run_with_packages("isolated old_processor qemu64");
}

/// `tests/deployment/dock.py` has the scenarios.
#[test]
#[cfg(target_arch = "x86_64")]
#[ignore = "only with --long, because it boots a virtual machine"]
fn the_shipped_units_serve_usb_cards_in_qemu() {
    if tool_dir("CUSTOS_GUEST_DIR").is_some() {
        run("in_qemu", None);
    }
}

#[test]
#[ignore = "only with --long, because it compiles the last commit"]
fn programs_from_a_git_url_upload_and_play() {
    run(&format!("from_git {}", profile()), None);
}
