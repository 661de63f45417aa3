//! Fuzzes the verifier with libFuzzer, on the stable compiler.

use std::ffi::OsString;
use std::process::Command;

use anyhow::{Context, Result, bail};

use crate::build::{cargo, show_and_run};
use crate::process;
use crate::workspace::Workspace;

const DEFAULT_SECONDS: u32 = 300;
const COVERAGE_FLAGS: &str = "-Cpasses=sancov-module -Cllvm-args=-sanitizer-coverage-level=4 \
    -Cllvm-args=-sanitizer-coverage-inline-8bit-counters -Cllvm-args=-sanitizer-coverage-pc-table \
    -Cllvm-args=-sanitizer-coverage-trace-compares";

/// Builds the fuzz target and runs it. The corpus and the inputs that fail stay in `target/fuzz`.
///
/// # Errors
/// Invalid arguments, or a finding.
pub(crate) fn run(workspace: &Workspace, arguments: &[OsString]) -> Result<()> {
    let seconds = match arguments {
        [] => Some(DEFAULT_SECONDS),
        [given] => given.to_str().and_then(|it| it.parse().ok()).filter(|it| *it > 0),
        _ => None,
    };
    let Some(seconds) = seconds else { bail!("`fuzz` takes only a number of seconds") };
    // With an explicit target, build scripts are compiled without the flags.
    let host = process::stdout_of(Command::new("rustc").arg("--print=host-tuple"))?;
    let (host, dir) = (host.trim(), workspace.target().join("fuzz"));
    let mut build = cargo(workspace);
    build.args(["build", "--release", "--manifest-path=tests/fuzz/Cargo.toml", "--target", host]);
    show_and_run(build.arg("--target-dir").arg(&dir).env("RUSTFLAGS", COVERAGE_FLAGS))?;

    std::fs::create_dir_all(dir.join("corpus")).context("the directory of the corpus")?;
    let mut fuzz = Command::new(dir.join(host).join("release/verifier"));
    fuzz.args(["corpus", "-timeout=10", "-max_len=32768", "-print_final_stats=1"]);
    show_and_run(fuzz.arg(format!("-max_total_time={seconds}")).current_dir(dir))
}
