//! Sets `CUSTOS_VERSION`, which `--version` prints. The other programs share this script.
//!
//! The commit comes from git, or from `CUSTOS_COMMIT` where the source is not a checkout.

use std::{env, path::Path, process::Command};

fn main() {
    println!("cargo::rerun-if-env-changed=CUSTOS_COMMIT");
    let given = env::var("CUSTOS_COMMIT").ok().filter(|commit| !commit.is_empty());
    let commit = given.or_else(checked_out).unwrap_or_else(|| "unknown".to_owned());
    println!("cargo::rustc-env=CUSTOS_VERSION={} (commit {commit})", env!("CARGO_PKG_VERSION"));
}

fn checked_out() -> Option<String> {
    // The reflog grows with each commit.
    for name in ["HEAD", "logs/HEAD"] {
        let path = git(&["--git-path", name])?;
        if Path::new(&path).exists() {
            println!("cargo::rerun-if-changed={path}");
        }
    }
    git(&["--short=8", "HEAD"])
}

/// Names the repository, so that an unpacked copy does not get the commit of one around it.
fn git(arguments: &[&str]) -> Option<String> {
    let output = Command::new("git")
        .args(["--git-dir=../../.git", "rev-parse"])
        .args(arguments)
        .output()
        .ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}
