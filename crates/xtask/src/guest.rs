//! The virtual machine in which a long test docks cameras (`tests/deployment/guest.py`).

use std::path::PathBuf;
use std::process::Command;

use anyhow::Result;

use crate::setup::{self, Installer};
use crate::workspace::Workspace;
use crate::{console, process, tools};

const SCRIPT: &str = include_str!("guest.sh");
/// They install the machine, and format, fill and check its cards.
const HOST_PACKAGES: [&str; 6] =
    ["debootstrap", "dosfstools", "e2fsprogs", "exfat-fuse", "exfatprogs", "mtools"];

/// Returns the directory of the machine, or `None` if it cannot be installed.
///
/// # Errors
/// In CI, if the installation fails.
pub(crate) fn debian(workspace: &Workspace) -> Result<Option<PathBuf>> {
    if Installer::detect() != Installer::Root || !cfg!(target_arch = "x86_64") {
        return Ok(None);
    }
    HOST_PACKAGES.into_iter().try_for_each(setup::require)?;
    tools::install_once(workspace, "guest", &[SCRIPT], |directory| {
        console::say("installing Debian for qemu, which takes a few minutes");
        // An interrupted run leaves files, but in its own namespace no mounts.
        let _ = std::fs::remove_dir_all(directory);
        let mut unshare = Command::new("unshare");
        unshare.args(["--mount", "sh", "-c", SCRIPT, "guest.sh"]).arg(directory);
        process::stdout_of(&mut unshare).map(drop)
    })
}
