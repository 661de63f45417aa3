//! The checks that every change must pass.

use std::ffi::OsString;
use std::process::Command;

use anyhow::Result;

use crate::build::{cargo, show_and_run};
use crate::footage::Footage;
use crate::steps::Steps;
use crate::workspace::Workspace;
use crate::{
    build, console, demo, dependencies, footage, layers, names, process, source_limits, tools,
};

/// Directory of the footage, for tests.
const FOOTAGE_VARIABLE: &str = "CUSTOS_FOOTAGE_DIR";
/// Directory of `custosd` and `custos`, for tests.
const BINARIES_VARIABLE: &str = "CUSTOS_BIN_DIR";
/// The test programs that have a long form.
const LONG_TESTS: &[&str] = &[
    "api_guide",
    "buckets",
    "cluster_chaos",
    "cluster_repair",
    "console",
    "deployment",
    "media",
    "proofs",
    "search",
    "statistics",
    "upgrade",
];

/// Runs all checks and tests, fast ones first. Changes no files.
///
/// # Errors
/// The first failed check.
pub(crate) fn run(workspace: &Workspace) -> Result<()> {
    let mut steps = Steps::default();
    steps.step("format", || show_and_run(cargo(workspace).args(["fmt", "--all", "--check"])))?;
    steps.step("layers and source limits", || {
        layers::check(&workspace.root)?;
        source_limits::check(&workspace.root)?;
        console::held("dependencies between crates point down, and no file is too long");
        names::check(&workspace.root)?;
        console::held("identifiers are standard terms");
        Ok(())
    })?;
    steps.step("protobuf schema", || {
        let Some(buf) = tools::buf(workspace)? else { return Ok(()) };
        let mut lint = Command::new(buf.join("buf"));
        show_and_run(lint.arg("lint").current_dir(workspace.root.join("proto")))?;
        let mut breaking = Command::new(buf.join("buf"));
        breaking.args(["breaking", "proto", "--against", "tests/release/api.binpb"]);
        show_and_run(breaking.current_dir(&workspace.root))
    })?;
    steps.step("licences and dependencies", || {
        dependencies::check(workspace)?;
        console::held("all licences are allowed, and no banned or duplicate package is linked");
        Ok(())
    })?;
    let footage = steps.step("footage for the tests", || footage::ready(workspace))?;
    steps.step("build", || build::binaries_and_tests(workspace))?;
    steps.step("lints", || {
        let mut clippy = cargo(workspace);
        clippy.args(["clippy", "--workspace", "--all-targets", "--", "-D", "warnings"]);
        show_and_run(&mut clippy)
    })?;
    steps.step("tests", || {
        let mut tests = test_command(workspace);
        show_and_run(with_environment(&mut tests, workspace, &footage)?)
    })?;
    steps.step("examples in the documentation", || {
        show_and_run(cargo(workspace).args(["test", "--workspace", "--doc", "--quiet"]))
    })?;
    steps.step("documentation", || {
        let mut doc = cargo(workspace);
        doc.args(["doc", "--workspace", "--no-deps", "--quiet"]).env("RUSTDOCFLAGS", "-D warnings");
        show_and_run(&mut doc)
    })?;
    steps.step("demo", || demo::run(workspace, &[]))?;
    steps.print();
    console::say("\nAll checks passed.");
    Ok(())
}

/// Builds the binaries and runs the tests whose names contain one of `filters`.
///
/// # Errors
/// The build or a test fails.
pub(crate) fn run_matching_tests(workspace: &Workspace, filters: &[OsString]) -> Result<()> {
    let footage = footage::ready(workspace)?;
    build::binaries_and_tests(workspace)?;
    let mut tests = test_command(workspace);
    if has_nextest(workspace) {
        tests.args(filters);
    } else {
        tests.arg("--").args(filters);
    }
    show_and_run(with_environment(&mut tests, workspace, &footage)?)
}

/// Runs the tests that have a long form, one at a time and with release binaries.
///
/// # Errors
/// The build or a test fails.
pub(crate) fn run_long_tests(workspace: &Workspace, filters: &[OsString]) -> Result<()> {
    show_and_run(cargo(workspace).args(["build", "--release", "--workspace", "--bins"]))?;
    let mut tests = cargo(workspace);
    tests.args(["test", "--workspace"]);
    tests.args(LONG_TESTS.iter().flat_map(|name| ["--test", name]));
    tools::s3_servers(workspace, true)?;
    tools::browser(workspace, true)?;
    with_environment(&mut tests, workspace, &footage::ready(workspace)?)?;
    tests.args(["--", "--nocapture", "--test-threads=1"]).args(filters);
    tests.env(BINARIES_VARIABLE, workspace.binaries.with_file_name("release"));
    show_and_run(tests.env("CUSTOS_TEST_LONG", "1"))
}

/// Formats the code and applies the automatic fixes of clippy.
///
/// # Errors
/// Cargo fails.
pub(crate) fn fix(workspace: &Workspace) -> Result<()> {
    let mut clippy = cargo(workspace);
    clippy.args(["clippy", "--fix", "--workspace", "--all-targets"]);
    show_and_run(clippy.args(["--allow-dirty", "--allow-staged"]))?;
    show_and_run(cargo(workspace).args(["fmt", "--all"]))
}

fn test_command(workspace: &Workspace) -> Command {
    let mut command = cargo(workspace);
    if has_nextest(workspace) {
        command.args(["nextest", "run", "--workspace", "--no-fail-fast"]);
    } else {
        console::say("cargo-nextest is not installed; `cargo test` is slower");
        command.args(["test", "--workspace", "--tests", "--no-fail-fast"]);
    }
    command
}

fn has_nextest(workspace: &Workspace) -> bool {
    process::stdout_of(cargo(workspace).args(["nextest", "--version"])).is_ok()
}

fn with_environment<'a>(
    command: &'a mut Command,
    workspace: &Workspace,
    footage: &Footage,
) -> Result<&'a mut Command> {
    command.env(FOOTAGE_VARIABLE, footage.folder()).env(BINARIES_VARIABLE, &workspace.binaries);
    // The test of `docs/api.md` is skipped without these tools.
    if let (Some(python), Some(buf)) = (tools::python(workspace)?, tools::buf(workspace)?) {
        command.env("CUSTOS_PYTHON_DIR", python).env("CUSTOS_BUF_DIR", buf);
    }
    if crate::setup::for_proof_tests()? {
        command.env("CUSTOS_GO_DIR", "/usr/share/gocode");
    }
    if let Some(browser) = tools::browser(workspace, false)? {
        command.env("CUSTOS_BROWSER_DIR", browser);
    }
    if let Some(servers) = tools::s3_servers(workspace, false)? {
        command.env("CUSTOS_S3_DIR", servers);
    }
    if let Some(kubernetes) = tools::kubernetes(workspace)? {
        command.env("CUSTOS_KUBERNETES_DIR", kubernetes);
    }
    Ok(command)
}
