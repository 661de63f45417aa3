//! Runs cargo in the same way for demo, tests and checks.

use std::ffi::OsString;
use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result};

use crate::workspace::Workspace;
use crate::{build_progress, console, process};

/// Names of compilers that build scripts call.
const COMPILERS: [&str; 4] = ["c++", "cc", "g++", "gcc"];

/// Prefixes of variables that `cargo run` sets for this tool and that other programs must not
/// inherit.
const OWN_VARIABLES: [&str; 3] = ["CARGO_PKG_", "CARGO_MANIFEST_", "CARGO_BIN_"];

/// Returns a cargo command for the workspace. It uses ccache if it is installed.
///
/// Build scripts that compile C++ do not depend on `PATH`, so direct calls of cargo reuse the
/// results.
pub(crate) fn cargo(workspace: &Workspace) -> Command {
    // Not `$CARGO`, because rustup must select the toolchain that the checkout pins.
    in_workspace(Command::new("cargo"), workspace)
}

/// Like [`cargo`], but it gets only the processor time that other programs leave.
pub(crate) fn cargo_in_background(workspace: &Workspace) -> Command {
    // Niceness 19 would still be above the background decoders that tests wait for.
    let mut idle = Command::new("chrt");
    idle.args(["--idle", "0", "cargo"]);
    in_workspace(idle, workspace)
}

fn in_workspace(mut command: Command, workspace: &Workspace) -> Command {
    command.current_dir(&workspace.root);
    for (name, _) in std::env::vars_os() {
        if OWN_VARIABLES.iter().any(|prefix| name.to_string_lossy().starts_with(prefix)) {
            command.env_remove(name);
        }
    }
    if let Some(path) = path_with_ccache(workspace) {
        command.env("PATH", path);
    }
    command
}

// ccache acts as the compiler by whose name it is called. Debian's directory of such links does not
// exist on other systems and can lack `c++`.
fn path_with_ccache(workspace: &Workspace) -> Option<OsString> {
    let ccache = process::on_path("ccache")?;
    let links = workspace.ccache_links();
    std::fs::create_dir_all(&links).ok()?;
    for name in COMPILERS {
        let link = links.join(name);
        if process::on_path(name).is_some() && !link.exists() {
            link_to(&ccache, &link).ok()?;
        }
    }
    let path = std::env::var_os("PATH").unwrap_or_default();
    let folders = std::env::split_paths(&path).filter(|folder| *folder != links);
    std::env::join_paths(std::iter::once(links.clone()).chain(folders)).ok()
}

fn link_to(program: &Path, link: &Path) -> std::io::Result<()> {
    if link.is_symlink() {
        // It points to a removed ccache.
        std::fs::remove_file(link)?;
    }
    std::os::unix::fs::symlink(program, link)
}

/// A small test that is built with the binaries. With it, cargo selects the same features of
/// dependencies as for all tests, so the tests do not compile the dependencies again.
const SAME_FEATURES_AS_TESTS: &str = "records_round_trip";

/// Builds `custosd` and `custos` in the dev profile, and shows the estimated remaining time.
///
/// # Errors
/// Cargo fails.
pub(crate) fn binaries(workspace: &Workspace) -> Result<()> {
    let mut tree = cargo(workspace);
    tree.args(["tree", "--package", "custos-server", "--package", "custos-cli"]);
    let packages = process::stdout_of(tree.args(["--edges", "normal,build", "--prefix", "none"]))?;
    let mut command = cargo(workspace);
    command.args(["build", "--workspace", "--bin", "custosd", "--bin", "custos"]);
    build_progress::run(command.args(["--test", SAME_FEATURES_AS_TESTS]), &packages)
}

/// Builds the binaries and every test.
///
/// # Errors
/// Cargo fails.
pub(crate) fn binaries_and_tests(workspace: &Workspace) -> Result<()> {
    show_and_run(cargo(workspace).args(["build", "--workspace", "--bins", "--tests"]))
}

/// Returns the command that builds `custosd` and `custos` without the paths and compiler flags of
/// this machine. RocksDB is kept in `cache`.
///
/// # Errors
/// The sources of the dependencies cannot be fetched.
pub(crate) fn for_distribution(
    workspace: &Workspace,
    profile: &str,
    cache: &Path,
) -> Result<Command> {
    let cargo_home = std::env::var_os("CARGO_HOME").context("CARGO_HOME is not set")?;
    // Sources must be present, because the name of their directory depends on the registry.
    process::run(cargo(workspace).args(["fetch", "--locked", "--target", "host-tuple"]))?;
    let registries = std::fs::read_dir(Path::new(&cargo_home).join("registry/src")).into_iter();
    let registries = registries.flatten().flatten().map(|entry| (entry.path(), "crates"));
    let own = [(workspace.root.clone(), "custos"), (workspace.target().to_owned(), "target")];
    let paths: Vec<_> = own.into_iter().chain(registries).collect();
    let flags = |flag: &str| -> Vec<String> {
        paths.iter().map(|(path, name)| format!("{flag}={}=/{name}", path.display())).collect()
    };
    let mut cargo = cargo(workspace);
    cargo.args(["build", "--locked", "--profile", profile]);
    cargo.args(["--package", "custos-server", "--package", "custos-cli"]);
    cargo.env("CARGO_ENCODED_RUSTFLAGS", flags("--remap-path-prefix").join("\x1f"));
    cargo.env("CFLAGS", format!("'{}'", flags("-ffile-prefix-map").join("' '")));
    cargo.env("CC_SHELL_ESCAPED_FLAGS", "1").env("SOURCE_DATE_EPOCH", "0");
    // The RocksDB in the cache of the user can have other flags.
    cargo.env_remove("CXXFLAGS").env("XDG_CACHE_HOME", cache);
    cargo.env("CARGO_INCREMENTAL", "0");
    Ok(cargo)
}

/// Shows a command and runs it.
///
/// # Errors
/// The command cannot start or fails.
pub(crate) fn show_and_run(command: &mut Command) -> Result<()> {
    console::command(&process::shown(command));
    process::run(command)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_test_that_is_built_with_the_binaries_exists() {
        let root = Path::new("../..");
        let test = root.join("crates/wire/tests").join(SAME_FEATURES_AS_TESTS).with_extension("rs");
        assert!(test.is_file(), "{}", test.display());
    }
}
