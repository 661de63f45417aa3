//! Compiles the programs for an old glibc, and checks what they need of a system.

use std::env::consts::ARCH;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};

use super::{write_file, write_script};
use crate::workspace::Workspace;
use crate::{build, process, setup, tools};

/// Beginnings of the names of the libraries that every system with glibc has.
const LIBRARIES: [&str; 8] =
    ["ld-linux", "libc.", "libdl.", "libgcc_s.", "libm.", "libpthread.", "librt.", "libutil."];

/// Returns the directory of the programs.
pub(super) fn compile(workspace: &Workspace, profile: &str) -> Result<PathBuf> {
    setup::run()?;
    let toolchain = tools::old_glibc(workspace)?
        .context("the compiler for the packages cannot be installed; it needs `micromamba`")?;
    let tool = |name: &str| toolchain.join(format!("bin/{ARCH}-conda-linux-gnu-{name}"));
    // Its own directory, because the other builds would replace everything that is compiled here.
    let target = workspace.target().join("portable");
    let mut cargo = build::for_distribution(workspace, profile, &target.join("cache"))?;
    cargo.arg("--target-dir").arg(&target);
    cargo.env("CC", tool("gcc")).env("CXX", tool("g++")).env("AR", tool("ar"));
    let linker = format!("CARGO_TARGET_{}_UNKNOWN_LINUX_GNU_LINKER", ARCH.to_uppercase());
    cargo.env(linker, write_linker(&tool("gcc"), &target.join("linker"))?);
    build::show_and_run(&mut cargo)?;
    Ok(target.join(if profile == "dev" { "debug" } else { profile }))
}

/// Returns a script that links with `gcc`. The C++ library becomes a part of the program, because
/// that of an old system is too old for RocksDB.
fn write_linker(gcc: &Path, directory: &Path) -> Result<PathBuf> {
    let ask = |question: &str| process::stdout_of(Command::new(gcc).arg(question));
    // The specs of conda-forge would make the program search the compiler's directory for libraries.
    write_file(&directory.join("specs"), ask("-dumpspecs")?)?;
    fs::copy(ask("-print-file-name=libstdc++.a")?.trim(), directory.join("libstdc++.a"))?;
    let mut link = Command::new("exec");
    link.arg(gcc).arg("-specs").arg(directory.join("specs")).arg("-L").arg(directory);
    let script = directory.join("gcc");
    write_script(&script, &format!("{} \"$@\"", process::shown(&link)))?;
    Ok(script)
}

/// Fails if a program needs more than the packages declare.
pub(super) fn check(program: &Path) -> Result<()> {
    let mut objdump = Command::new("objdump");
    let headers = process::stdout_of(objdump.arg("--private-headers").arg(program))?;
    let needs = excess_needs(&headers).join(", ");
    let (program, glibc) = (program.display(), tools::GLIBC);
    ensure!(needs.is_empty(), "{program} must run with glibc {glibc} alone, but needs {needs}");
    Ok(())
}

fn excess_needs(headers: &str) -> Vec<&str> {
    let numbers = |version: &str| -> Vec<u32> {
        version.split('.').map(|it| it.parse().unwrap_or(u32::MAX)).collect()
    };
    let needs = headers.lines().filter_map(|line| {
        let mut words = line.split_whitespace();
        let (kind, name) = (words.next()?, words.next_back()?);
        let is_excess = match kind {
            "NEEDED" => !LIBRARIES.iter().any(|it| name.starts_with(it)),
            "RPATH" | "RUNPATH" => true,
            _ => numbers(name.strip_prefix("GLIBC_")?) > numbers(tools::GLIBC),
        };
        is_excess.then_some(name)
    });
    needs.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn newer_symbols_further_libraries_and_search_paths_are_found() {
        let headers = "Dynamic Section:
              NEEDED  libstdc++.so.6
              NEEDED  libc.so.6
              RUNPATH /opt/lib
            required from libc.so.6:
              0x09691974 0x00 05 GLIBC_2.3.4
              0x06969188 0x00 04 GLIBC_2.28
              0x069691b4 0x00 03 GLIBC_2.34
              0x00fd0e42 0x00 02 GLIBC_ABI_DT_RELR";
        let expected = ["libstdc++.so.6", "/opt/lib", "GLIBC_2.34", "GLIBC_ABI_DT_RELR"];
        assert_eq!(excess_needs(headers), expected);
    }
}
