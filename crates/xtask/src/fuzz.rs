//! Fuzzes the targets of `tests/fuzz` with libFuzzer, on the stable compiler.

use std::ffi::OsString;
use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result, bail};
use data_encoding::BASE64;

use crate::build::{cargo, show_and_run};
use crate::process;
use crate::workspace::Workspace;

const DEFAULT_SECONDS: u32 = 60;
/// Size of the corpus of one target in the repository.
const KEPT_BYTES_MAX: usize = 256 << 10;
const COVERAGE_FLAGS: &str = "-Cpasses=sancov-module -Cllvm-args=-sanitizer-coverage-level=4 \
    -Cllvm-args=-sanitizer-coverage-inline-8bit-counters -Cllvm-args=-sanitizer-coverage-pc-table \
    -Cllvm-args=-sanitizer-coverage-trace-compares";

/// Runs the targets, and updates their corpora in the repository. The complete corpora and the
/// inputs that fail stay in `target/fuzz`.
///
/// # Errors
/// Invalid arguments, or a finding.
pub(crate) fn run(workspace: &Workspace, arguments: &[OsString]) -> Result<()> {
    let mut names: Vec<_> = arguments.iter().map(|it| it.to_string_lossy().into_owned()).collect();
    let given = names.first().and_then(|it| it.parse::<u32>().ok()).filter(|it| *it > 0);
    let seconds = given.inspect(|_| _ = names.remove(0)).unwrap_or(DEFAULT_SECONDS);

    // With an explicit target, build scripts are compiled without the flags.
    let host = process::stdout_of(Command::new("rustc").arg("--print=host-tuple"))?;
    let (host, dir) = (host.trim(), workspace.target().join("fuzz"));
    let mut build = cargo(workspace);
    build.args(["build", "--profile=fuzz", "-pcustos-fuzz", "-Flibfuzzer", "--target", host]);
    show_and_run(build.arg("--target-dir").arg(&dir).env("RUSTFLAGS", COVERAGE_FLAGS))?;
    let program = dir.join(host).join("fuzz/custos-fuzz");

    let all = process::stdout_of(&mut Command::new(&program))?;
    let all: Vec<_> = all.lines().map(str::to_owned).collect();
    if let Some(unknown) = names.iter().find(|it| !all.contains(it)) {
        bail!("there is no fuzz target `{unknown}`; the targets are {}", all.join(", "));
    }
    for name in if names.is_empty() { all } else { names } {
        let [corpus, smallest] = ["corpus", "smallest"].map(|it| dir.join(it).join(&name));
        let _ = fs::remove_dir_all(&smallest);
        fs::create_dir_all(&corpus).and(fs::create_dir_all(&smallest)).context("the corpus")?;
        let fuzzer = || {
            let mut command = Command::new(&program);
            command.env("CUSTOS_FUZZ_TARGET", &name).current_dir(&dir);
            command
        };
        let mut fuzz = fuzzer();
        fuzz.arg(&corpus).args(["-timeout=10", "-max_len=32768", "-print_final_stats=1"]);
        fuzz.args([format!("-max_total_time={seconds}"), format!("-artifact_prefix={name}-")]);
        show_and_run(&mut fuzz).with_context(|| {
            format!("add the input, in base64, as a line to tests/fuzz/corpus/{name}.findings")
        })?;
        let mut merge = fuzzer();
        merge.args(["-set_cover_merge=1", "-use_counters=0"]).args([&smallest, &corpus]);
        show_and_run(&mut merge)?;
        keep(&smallest, &workspace.root.join(format!("tests/fuzz/corpus/{name}.inputs")))?;
    }
    Ok(())
}

/// Writes the shortest inputs of a directory to a file, one on each line.
fn keep(dir: &Path, file: &Path) -> Result<()> {
    let read = |entry: std::io::Result<fs::DirEntry>| fs::read(entry?.path());
    let mut inputs = fs::read_dir(dir)?.map(read).collect::<Result<Vec<_>, _>>()?;
    inputs.sort_by(|a, b| (a.len(), a).cmp(&(b.len(), b)));
    let mut text = String::new();
    for input in inputs {
        if text.len() < KEPT_BYTES_MAX {
            text += &(BASE64.encode(&input) + "\n");
        }
    }
    fs::write(file, text).with_context(|| file.display().to_string())
}
