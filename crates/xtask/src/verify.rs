//! The checks that every change must pass.

use std::process::Command;

use anyhow::Result;

use crate::build::{cargo, cargo_in_background, show_and_run};
use crate::steps::Steps;
use crate::suite::{Suite, Tier};
use crate::workspace::Workspace;
use crate::{console, demo, dependencies, layers, script_lints, source_limits, tools};

/// Runs all checks and tests, fast ones first. Changes no files.
///
/// # Errors
/// The first failed check.
pub(crate) fn run(workspace: &Workspace) -> Result<()> {
    Steps::summarized(|steps| {
        check_sources(steps, workspace)?;
        let suite = Suite::prepare(steps, workspace, Tier::Short, &[])?;
        // Tests of processes often wait, and the compiler uses that time.
        steps.together(|steps| suite.run(steps), |steps| check_with_compiler(steps, workspace))?;
        steps.step("demo", || demo::run(workspace, &[]))
    })?;
    console::say("\nAll checks that ran have passed.");
    Ok(())
}

fn check_sources(steps: &mut Steps, workspace: &Workspace) -> Result<()> {
    steps.step("format", || show_and_run(cargo(workspace).args(["fmt", "--all", "--check"])))?;
    steps.step("layers and source limits", || {
        layers::check(&workspace.root)?;
        source_limits::check(&workspace.root)?;
        console::held("dependencies between crates point down, and no file is too long");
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
    steps.step("lints of scripts", || script_lints::check(workspace))
}

fn check_with_compiler(steps: &mut Steps, workspace: &Workspace) -> Result<()> {
    let cargo = |subcommand| {
        let mut command = cargo_in_background(workspace);
        command.args([subcommand, "--workspace", "--quiet"]);
        command
    };
    steps.step("lints", || {
        show_and_run(cargo("clippy").args(["--all-targets", "--", "-D", "warnings"]))
    })?;
    // The lints have checked the programs of later releases. With `--workspace` and the same options,
    // only this program and `custos-client` are checked again.
    steps.step("program of release 0.1.0", || {
        let target = ["--bench", "consumers", "--features", "custos-consumers/shapes-0-1"];
        show_and_run(cargo("clippy").args(target).args(["--", "-D", "warnings"]))
    })?;
    steps.step("documentation", || {
        show_and_run(cargo("doc").arg("--no-deps").env("RUSTDOCFLAGS", "-D warnings"))
    })?;
    steps.step("examples in the documentation", || show_and_run(cargo("test").arg("--doc")))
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
