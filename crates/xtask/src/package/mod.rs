//! Writes the `.deb`, the `.rpm` and the archive, which all have the same files (ADR 49).

mod contents;
pub(crate) mod engines;
mod formats;
pub(crate) mod licences;
mod manual;
mod programs;

use std::ffi::OsString;
use std::fs;
use std::path::{self, Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail, ensure};

use self::formats::Release;
use crate::workspace::Workspace;
use crate::{console, process, setup};

const PROGRAMS: [&str; 2] = ["custosd", "custos"];
const VERSION: &str = env!("CARGO_PKG_VERSION");

#[derive(Clone, Copy)]
enum Kind {
    /// The programs, for all supported systems.
    Portable,
    /// A `.deb` of programs that need the libraries of this system, to try a build quickly.
    Local,
    Engines,
}

/// Builds the programs and writes the packages.
///
/// # Errors
/// An argument is invalid, a tool is missing or fails, or a program needs too new a system.
pub(crate) fn run(workspace: &Workspace, arguments: &[OsString]) -> Result<()> {
    let (mut output, mut binaries, mut kind) = (None, None, Kind::Portable);
    let (mut profile, mut revision) = ("release".into(), 1);
    for pair in arguments.chunks(2) {
        match (pair[0].to_str(), pair.get(1)) {
            (Some("--profile"), Some(value)) => profile = value.to_string_lossy(),
            (Some("--output"), Some(value)) => output = Some(path::absolute(value)?),
            (Some("--kind"), Some(value)) if value == "engines" => kind = Kind::Engines,
            (Some("--kind"), Some(value)) if value == "local" => kind = Kind::Local,
            (Some("--binaries"), Some(value)) => binaries = Some(PathBuf::from(value)),
            (Some("--revision"), Some(value)) => {
                let number = value.to_str().and_then(|it| it.parse().ok());
                revision =
                    number.with_context(|| format!("--revision is {value:?}; must be a number"))?;
            }
            _ => bail!(
                "`package` takes --kind engines|local, --profile NAME, --output DIR, --revision N and --binaries DIR"
            ),
        }
    }
    let folder = match kind {
        Kind::Portable => "packages",
        Kind::Local => "packages/local",
        Kind::Engines => "packages/engines",
    };
    let output = output.unwrap_or_else(|| workspace.target().join(folder));
    fs::create_dir_all(&output).with_context(|| format!("cannot create {}", output.display()))?;
    setup::for_packaging()?;
    let staging = output.join(format!("{}.tmp", std::process::id()));
    let release = Release { staging: &staging, revision };
    let names = match kind {
        Kind::Portable => {
            let binaries = binaries.map_or_else(|| programs::compile(workspace, &profile), Ok)?;
            pack(workspace, &binaries, &release).map(Vec::from)
        }
        Kind::Local => {
            let binaries = binaries.context("--kind local needs --binaries DIR")?;
            contents::write(workspace, &binaries, &release.prefix())
                .and_then(|()| release.write_local())
                .map(|name| vec![name])
        }
        Kind::Engines => engines::pack(workspace, &release).map(Vec::from),
    };
    let written = names.and_then(|names| publish(&release, names, &output));
    // It does not exist if it could not be created.
    let _ = fs::remove_dir_all(&staging);
    written
}

fn pack(workspace: &Workspace, binaries: &Path, release: &Release) -> Result<[String; 3]> {
    for program in PROGRAMS.map(|name| binaries.join(name)) {
        ensure!(program.is_file(), "{} does not exist", program.display());
        programs::check(&program)?;
    }
    contents::write(workspace, binaries, &release.prefix())?;
    release.write()
}

/// Moves the packages out of the staging directory, and lists their checksums.
fn publish(release: &Release, names: Vec<String>, output: &Path) -> Result<()> {
    let sums =
        process::stdout_of(Command::new("sha256sum").args(&names).current_dir(release.staging))?;
    for name in names {
        let file = output.join(&name);
        fs::rename(release.staging.join(name), &file)?;
        console::say(&format!("{}: {} MiB", file.display(), fs::metadata(&file)?.len() >> 20));
    }
    write_file(&output.join("SHA256SUMS"), sums)
}

/// Writes a file, and creates its directory.
fn write_file(path: &Path, content: impl AsRef<[u8]>) -> Result<()> {
    path.parent().map(fs::create_dir_all).transpose()?;
    fs::write(path, content).with_context(|| format!("cannot write {}", path.display()))
}

fn write_script(path: &Path, commands: &str) -> Result<()> {
    write_file(path, format!("#!/bin/sh\n{commands}\n"))?;
    Ok(fs::set_permissions(path, std::os::unix::fs::PermissionsExt::from_mode(0o755))?)
}

/// Returns the SHA-256 or MD5 sums of the files below `path`, relative to `directory`.
fn checksums(program: &str, directory: &Path, path: &str) -> Result<String> {
    let mut find = Command::new("find");
    find.args([path, "-type", "f", "-exec", program, "{}", "+"]).current_dir(directory);
    process::stdout_of(&mut find)
}
