//! Builds `custos-station.exe` with MinGW, and installs the Wine in which the long tests run it.

use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail};

use crate::package::licences;
use crate::setup::{self, Installer};
use crate::workspace::Workspace;
use crate::{build, console, process, tools};

const TARGET: &str = "x86_64-pc-windows-gnu";
const PACKAGE: &str = "--package=custos-station-program";
const PROGRAM: &str = "custos-station.exe";
/// Each program with its Debian package. Aws-lc needs the assembler.
const COMPILERS: [(&str, &str); 2] =
    [("x86_64-w64-mingw32-gcc", "gcc-mingw-w64-x86-64-win32"), ("nasm", "nasm")];
/// The program includes parts of MinGW's runtime.
const MINGW_LICENCES: &str = "/usr/share/doc/mingw-w64-common/copyright";

/// Writes the program and its licences to `target/packages/windows`.
///
/// # Errors
/// An argument is wrong, a tool cannot be installed, or the build fails.
pub(crate) fn run(workspace: &Workspace, arguments: &[OsString]) -> Result<()> {
    let profile = match arguments {
        [] => "release".into(),
        [option, name] if option == "--profile" => name.to_string_lossy(),
        _ => bail!("`windows` takes only --profile NAME"),
    };
    let built = compile(workspace, &profile)?.join(PROGRAM);
    let output = workspace.target().join("packages/windows");
    fs::create_dir_all(&output)?;
    let program = output.join(PROGRAM);
    tools::run(Command::new("x86_64-w64-mingw32-strip").arg(built).arg("-o").arg(&program))?;
    licences::write(workspace, PACKAGE, TARGET, &output)?;
    fs::copy(workspace.root.join("LICENSE"), output.join("LICENSE.txt"))?;
    if let Err(error) = fs::copy(MINGW_LICENCES, output.join("mingw-licences.txt")) {
        console::say(&format!("{MINGW_LICENCES}: {error}; add the licences of MinGW yourself"));
    }
    console::say(&format!("wrote {}", program.display()));
    Ok(())
}

/// Returns the directory of an unoptimized program, or `None` if Wine cannot be installed.
///
/// # Errors
/// An installation or the build fails.
pub(crate) fn for_tests(workspace: &Workspace) -> Result<Option<PathBuf>> {
    if Installer::detect() != Installer::Root || !cfg!(target_arch = "x86_64") {
        return Ok(None);
    }
    ["wine64", "wine"].into_iter().try_for_each(setup::require)?;
    compile(workspace, "wine").map(Some)
}

/// Returns the directory of the program.
fn compile(workspace: &Workspace, profile: &str) -> Result<PathBuf> {
    for (program, package) in COMPILERS {
        if process::on_path(program).is_none() {
            setup::require(package)?;
        }
    }
    let mut cargo = build::cargo(workspace);
    cargo.args(["build", "--locked", PACKAGE, "--target", TARGET, "--profile", profile]);
    let library = rustc(workspace, &["--print=target-libdir", "--target", TARGET])?;
    if !Path::new(library.trim()).is_dir() {
        let advice = format!("`rustup target add {TARGET}` installs the standard library");
        console::say(&format!("{advice}; without it, that is compiled too"));
        // Cargo has no other way to take the source from outside the toolchain.
        cargo.env("__CARGO_TESTS_ONLY_SRC_ROOT", library_source(workspace).context(advice)?);
        cargo.env("RUSTC_BOOTSTRAP", "1").arg("-Zbuild-std=std,panic_unwind");
    }
    build::show_and_run(&mut cargo)?;
    Ok(workspace.target().join(TARGET).join(if profile == "dev" { "debug" } else { profile }))
}

fn library_source(workspace: &Workspace) -> Result<PathBuf> {
    let version = rustc(workspace, &["--version"])?;
    let package = format!("rust-src={}", version.split(' ').nth(1).unwrap_or_default());
    let programs = tools::from_conda(workspace, "rust-src", &["--no-deps", &package])?;
    let programs = programs.with_context(|| format!("{package} cannot be installed"))?;
    Ok(programs.with_file_name("lib/rustlib/src/rust/library").canonicalize()?)
}

fn rustc(workspace: &Workspace, arguments: &[&str]) -> Result<String> {
    process::stdout_of(Command::new("rustc").args(arguments).current_dir(&workspace.root))
}
