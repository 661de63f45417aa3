//! The files that a package installs below `/usr`, and the archive below `/usr/local`.

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::Result;

use super::{PROGRAMS, licences, manual, write_file};
use crate::process;
use crate::workspace::Workspace;

pub(super) const UNIT_DIR: &str = "lib/systemd/system";

/// Directories of the package, and the paths of the checkout that are copied into each.
const COPIES: [(&str, &[&str]); 3] = [
    (
        UNIT_DIR,
        &[
            "deploy/custosd.service",
            "deploy/custos-backup.service",
            "deploy/custos-backup.timer",
            "deploy/station/custos-station.service",
        ],
    ),
    // Not in `share/doc`, which minimal systems do not install.
    ("share/custos", &["docs", "deploy", "proto", "README.md", "CHANGELOG.md", "LICENSE"]),
    ("share/custos", &["docs/verifiers/."]),
];

pub(super) fn write(workspace: &Workspace, binaries: &Path, prefix: &Path) -> Result<()> {
    let share = prefix.join("share");
    fs::create_dir_all(prefix.join("bin"))?;
    for name in PROGRAMS {
        let program = prefix.join("bin").join(name);
        process::stdout_of(Command::new("strip").arg(binaries.join(name)).arg("-o").arg(&program))?;
        manual::write(&program, &[name], &share.join("man/man1"))?;
        for (shell, file) in [
            ("bash", format!("bash-completion/completions/{name}")),
            ("fish", format!("fish/vendor_completions.d/{name}.fish")),
            // Debian reads the first, and other systems the second.
            ("zsh", format!("zsh/vendor-completions/_{name}")),
            ("zsh", format!("zsh/site-functions/_{name}")),
        ] {
            let script = process::stdout_of(Command::new(&program).args(["completions", shell]))?;
            write_file(&share.join(file), script)?;
        }
    }
    process::run(Command::new("gzip").args(["--no-name", "--recursive"]).arg(share.join("man")))?;
    for (directory, sources) in COPIES {
        let directory = prefix.join(directory);
        fs::create_dir_all(&directory)?;
        let mut copy = Command::new("cp");
        process::run(copy.arg("-R").args(sources).arg(directory).current_dir(&workspace.root))?;
    }
    write_file(&share.join("doc/custos/copyright"), fs::read(workspace.root.join("LICENSE"))?)?;
    licences::write(
        workspace,
        "-p custos-server -p custos-cli",
        "host-tuple",
        &share.join("custos"),
    )
}
