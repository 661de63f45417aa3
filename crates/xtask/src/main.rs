//! `cargo xtask`, the build tool for developers and CI.
//!
//! Owns the installation of system packages, the checks, the demo and the test footage. Must not
//! depend on other crates of Custos, because it must compile quickly and before system packages are
//! installed. Start at [`run`]; [`verify`] has the list of checks.

mod advisories;
mod build;
mod build_progress;
mod console;
mod demo;
mod dependencies;
mod footage;
mod fuzz;
mod guest;
mod image;
mod layers;
mod package;
mod process;
mod script_lints;
mod setup;
mod sim;
mod skipped;
mod source_limits;
mod spdx;
mod speech;
mod steps;
mod suite;
mod tools;
mod verify;
mod windows;
mod workspace;

use std::ffi::OsString;
use std::process::ExitCode;

use anyhow::{Result, bail};

use crate::suite::Tier;
use crate::workspace::Workspace;

const HELP: &str = "\
cargo xtask COMMAND

  demo [--open] [FILE…]
                    Build Custos and demonstrate it with real camera footage, or with FILE…;
                    --open keeps the console running at the end
  test [FILTER…]    Run setup and verify, as CI does; with FILTER, only the tests whose names
                    contain it
  test --long [FILTER…]
                    Run all tests in full size, with all seeds and scenarios (several hours)
  verify            Run all checks, and one short case of each test
  lint              Check the Python, JavaScript and shell files, and what pages need of a browser
  advisories [DATABASE]
                    Compare the locked packages with the advisories of RustSec; DATABASE is the
                    address or path of another clone of its repository
  verifier          Write the pinned library for Ed25519 into docs/verifiers/verify.html
  fix               Format the code and apply the automatic fixes of clippy
  setup             Install the system packages that the build needs
  sim [--long] [--seed N]
                    Simulate 10,000 crashes of the shard store, 1,000 faulty runs of the ledger,
                    and 10,000 command sequences against its model, starting with seed N; --long
                    runs 10 to 100 times as many, which takes hours. Also fails repair at each step
  fuzz [SECONDS] [TARGET...]
                    Fuzz each parser, for 60 seconds by default, and update its corpus
  image [--name NAME:TAG] [--output FILE] [--binaries DIR]
                    Build the container image, without a container engine, and write it to
                    target/custos-image.tar; --binaries takes the programs from DIR instead
  image --kind media [--models DIR] [OPTION…]
                    The same for media workers, with ffmpeg, the speech engine and the models in
                    DIR, to target/custos-media-image.tar
  package [--profile NAME] [--output DIR] [--revision N] [--binaries DIR]
                    Write a .deb, an .rpm and a .tar.gz for glibc 2.28 to target/packages. The
                    profile is `release`; `unoptimized` builds much faster. A higher revision
                    upgrades the same version; --binaries takes the programs from DIR instead
  package --kind engines [--output DIR] [--revision N]
                    Write the optional package with the speech engine to target/packages/engines
  package --kind local --binaries DIR [--output DIR] [--revision N]
                    Write only a .deb, of programs that were built for this system, to
                    target/packages/local; it needs this system's version of glibc
  windows [--profile NAME]
                    Build the station agent for Windows, and write it to target/packages/windows
  footage           Fetch the test footage and print its path

The first build takes at least 15 to 23 minutes on two cores; later ones take seconds.
";

fn main() -> ExitCode {
    match run(std::env::args_os().skip(1).collect()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            console::failure(&format!("{error:#}"));
            ExitCode::FAILURE
        }
    }
}

fn run(mut arguments: Vec<OsString>) -> Result<()> {
    if arguments.is_empty() || arguments.iter().any(|word| word == "-h" || word == "--help") {
        console::say(HELP.trim_end());
        return Ok(());
    }
    let command = arguments.remove(0);
    let workspace = Workspace::find()?;
    match command.to_str().unwrap_or_default() {
        "demo" => {
            setup::run()?;
            demo::run(&workspace, &arguments)
        }
        "test" => {
            setup::run()?;
            if arguments.is_empty() {
                verify::run(&workspace)
            } else if arguments.iter().any(|word| word == "--long") {
                arguments.retain(|word| word != "--long");
                suite::run(&workspace, Tier::Long, &arguments)
            } else {
                suite::run(&workspace, Tier::Short, &arguments)
            }
        }
        "image" => {
            setup::run()?;
            image::run(&workspace, &arguments)
        }
        "package" => package::run(&workspace, &arguments),
        "windows" => windows::run(&workspace, &arguments),
        "advisories" => advisories::run(&workspace, &arguments),
        "fuzz" => fuzz::run(&workspace, &arguments),
        "sim" => sim::run(&workspace, &arguments),
        name if !arguments.is_empty() => bail!("`{name}` takes no arguments\n\n{HELP}"),
        "verify" => verify::run(&workspace),
        "lint" => script_lints::check(&workspace),
        "verifier" => script_lints::update_verifier(&workspace),
        "fix" => verify::fix(&workspace),
        "setup" => setup::run(),
        "footage" => footage::print(&workspace),
        _ => bail!("unknown command `{}`\n\n{HELP}", command.display()),
    }
}
