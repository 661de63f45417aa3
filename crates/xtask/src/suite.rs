//! Runs the tests with the tools that they need, in one of the two tiers of `docs/internals/testing.md`.

use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Result;

use crate::build::{cargo, show_and_run};
use crate::steps::Steps;
use crate::workspace::Workspace;
use crate::{build, console, footage, process, setup, skipped, tools};

/// The size of a run.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Tier {
    /// One short case of each scenario.
    Short,
    /// All tests in full size, one at a time and with release binaries.
    Long,
}

/// Tests that are built and ready to run.
pub(crate) struct Suite {
    command: Command,
    /// The file in which tests report that they cannot run; see `custos_testkit::skip`.
    skips: PathBuf,
}

/// Builds and runs the tests whose names contain one of `filters`, or all without a filter.
///
/// # Errors
/// The build or a test fails.
pub(crate) fn run(workspace: &Workspace, tier: Tier, filters: &[OsString]) -> Result<()> {
    Steps::summarized(|steps| Suite::prepare(steps, workspace, tier, filters)?.run(steps))
}

impl Suite {
    /// Installs the tools, and builds the binaries and the tests.
    ///
    /// # Errors
    /// The build fails, or in CI an installation.
    pub(crate) fn prepare(
        steps: &mut Steps,
        workspace: &Workspace,
        tier: Tier,
        filters: &[OsString],
    ) -> Result<Self> {
        let tools = steps.step("tools and footage for the tests", || tools(workspace, tier))?;
        let mut command = steps.step("build", || {
            build::binaries_and_tests(workspace)?;
            match tier {
                Tier::Short => short_command(workspace),
                Tier::Long => long_command(workspace),
            }
        })?;
        if tier == Tier::Short {
            report_long_tests(&workspace.root.join("tests/tests"), filters)?;
        }
        let skips = workspace.target().join(format!("skipped-{}.txt", std::process::id()));
        command.args(filters).envs(tools).env("CUSTOS_TEST_SKIPS", &skips);
        // `custos put` would wait for each file that a test has just written.
        command.env("CUSTOS_SETTLE", "0s");
        // A media worker adds entries and shards. A test that needs one turns it on.
        command.env("CUSTOS_MEDIA", "off");
        Ok(Self { command, skips })
    }

    /// Runs the tests.
    ///
    /// # Errors
    /// A test fails.
    pub(crate) fn run(mut self, steps: &mut Steps) -> Result<()> {
        fs::write(&self.skips, "")?;
        let outcome = steps.step("tests", || show_and_run(&mut self.command));
        fs::read_to_string(&self.skips)?.lines().map(str::to_owned).for_each(skipped::add);
        fs::remove_file(&self.skips)?;
        outcome
    }
}

fn short_command(workspace: &Workspace) -> Result<Command> {
    let mut command = cargo(workspace);
    command.env("CUSTOS_BIN_DIR", &workspace.binaries);
    if process::stdout_of(cargo(workspace).args(["nextest", "--version"])).is_err() {
        console::say("cargo-nextest is not installed; `cargo test` is slower");
        command.args(["test", "--workspace", "--tests", "--no-fail-fast", "--"]);
        return Ok(command);
    }
    // With this list nextest builds nothing, so it does not wait for the lock that clippy holds.
    let (mut list, programs) = (cargo(workspace), workspace.target().join("test-programs.json"));
    list.args(["nextest", "list", "--workspace", "--list-type=binaries-only"]);
    fs::write(&programs, process::stdout_of(list.arg("--message-format=json"))?)?;
    command.args(["nextest", "run", "--binaries-metadata"]).arg(programs);
    if std::env::var_os("NEXTEST_TEST_THREADS").is_none() {
        // Most tests of processes wait more than they compute. `.config/nextest.toml` keeps the
        // others apart.
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        command.arg(format!("--test-threads={}", cores + 1));
    }
    Ok(command)
}

fn long_command(workspace: &Workspace) -> Result<Command> {
    show_and_run(cargo(workspace).args(["build", "--release", "--workspace", "--bins"]))?;
    let mut command = cargo(workspace);
    command.args(["test", "--workspace", "--tests", "--no-fail-fast"]);
    command.args(["--", "--include-ignored", "--nocapture", "--test-threads=1"]);
    command.env("CUSTOS_BIN_DIR", workspace.binaries.with_file_name("release"));
    command.env("CUSTOS_TEST_LONG", "1");
    Ok(command)
}

/// Returns the variables that name the directories of the available tools.
fn tools(workspace: &Workspace, tier: Tier) -> Result<Vec<(&'static str, PathBuf)>> {
    let mut tools = vec![
        ("CUSTOS_FOOTAGE_DIR", Some(footage::ready(workspace)?.folder().to_owned())),
        ("CUSTOS_PYTHON_DIR", tools::python(workspace)?),
        ("CUSTOS_ENGINES_DIR", crate::speech::engines(workspace)?),
        ("CUSTOS_WHISPER_DIR", crate::speech::test_model(workspace)?),
        ("CUSTOS_BUF_DIR", tools::buf(workspace)?),
        ("CUSTOS_GO_DIR", setup::for_proof_tests()?.then(|| "/usr/share/gocode".into())),
        ("CUSTOS_RCLONE_DIR", setup::for_axis_tests()?.then(|| "/usr/bin".into())),
        ("CUSTOS_BROWSER_DIR", tools::browser(workspace, tier == Tier::Long)?),
        ("CUSTOS_S3_DIR", tools::s3_servers(workspace, tier == Tier::Long)?),
        ("CUSTOS_KUBERNETES_DIR", tools::kubernetes(workspace)?),
    ];
    if tier == Tier::Long {
        tools.push(("CUSTOS_DEBIAN_DIR", tools::debian(workspace)?));
        tools.push(("CUSTOS_GLIBC_DIR", tools::old_glibc(workspace)?));
        tools.push(("CUSTOS_FFMPEG_BUILDS_DIR", tools::ffmpeg_builds(workspace)?));
        tools.push(("CUSTOS_CHROMIUM_83_DIR", tools::old_chromium(workspace, "5.15.2")?));
        tools.push(("CUSTOS_CHROMIUM_87_DIR", tools::old_chromium(workspace, "5.15.19")?));
        tools.push(("CUSTOS_GUEST_DIR", crate::guest::debian(workspace)?));
        tools.push(("CUSTOS_WINDOWS_DIR", crate::windows::for_tests(workspace)?));
    }
    Ok(tools.into_iter().filter_map(|(variable, dir)| Some((variable, dir?))).collect())
}

/// Adds the tests below `path` that only the long tier runs to the summary. Their reasons come from
/// the source, because nextest does not show them.
fn report_long_tests(path: &Path, filters: &[OsString]) -> Result<()> {
    if path.is_dir() {
        for entry in fs::read_dir(path)? {
            report_long_tests(&entry?.path(), filters)?;
        }
    } else if path.extension().is_some_and(|extension| extension == "rs") {
        for (name, reason) in ignored_tests(&fs::read_to_string(path)?) {
            let name = format!("{}::{name}", path.file_stem().unwrap_or_default().display());
            if filters.is_empty() || filters.iter().any(|it| name.contains(&*it.to_string_lossy()))
            {
                skipped::add(format!("{name}: {reason}"));
            }
        }
    }
    Ok(())
}

/// Returns the name and the reason of each ignored test.
fn ignored_tests(source: &str) -> impl Iterator<Item = (&str, &str)> {
    source.split("#[ignore").skip(1).filter_map(|rest| {
        let (attribute, rest) = rest.split_once('\n')?;
        let name = rest.split_once("fn ")?.1.split_once('(')?.0;
        Some((name, attribute.split('"').nth(1).unwrap_or("only with --long")))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ignored_tests_are_found_with_their_reasons() {
        let source =
            "#[ignore = \"slow\"]\n#[test]\nfn a() {}\nfn b() {}\n#[ignore]\nasync fn c() {}";
        let found: Vec<_> = ignored_tests(source).collect();
        assert_eq!(found, [("a", "slow"), ("c", "only with --long")]);
    }
}
