//! The network namespace of a comparison.
//!
//! It has only a loopback device, so MinIO cannot call any other machine. The device has a second
//! address, because in a container several processes of MinIO reject 127.0.0.1.

use std::{env, os::unix::process::CommandExt, process::Command};

use anyhow::{Context, Result, ensure};

use crate::args::MinioArgs;

/// Reserved for documentation by RFC 5737.
pub(super) const ADDRESS: &str = "192.0.2.1";
/// Set for the program in the namespace.
const ENTERED: &str = "CUSTOS_BENCH_IN_NAMESPACE";
const CPU_MASK: &str = "CUSTOS_CPU_MASK";
const NEEDS: &str = "cannot create a network namespace; that needs the programs `unshare` and \
    `ip`, and either root or user namespaces";

/// Executes this program again in a new namespace, and with the mask of processor features that
/// both systems inherit. Returns `Ok` only there.
pub(super) fn enter(args: &MinioArgs) -> Result<()> {
    if env::var_os(ENTERED).is_some() {
        return Ok(());
    }
    let trial = unshare().arg("true").output().context(NEEDS)?;
    ensure!(trial.status.success(), "{NEEDS}: {}", String::from_utf8_lossy(&trial.stderr).trim());
    let mut command = unshare();
    command.arg(env::current_exe()?).args(env::args_os().skip(1)).env(ENTERED, "1");
    if args.mask_sha {
        let others = env::var(CPU_MASK).ok().filter(|it| !it.is_empty());
        command.env(CPU_MASK, others.map_or_else(|| "sha".to_owned(), |it| format!("sha,{it}")));
        command.env("GODEBUG", "cpu.sha=off");
    }
    Err(command.exec()).context(NEEDS)
}

/// Returns a command that runs its further arguments in a new namespace.
fn unshare() -> Command {
    let script = format!(
        "PATH=$PATH:/usr/sbin:/sbin; ip link set lo up && ip address add {ADDRESS}/32 dev lo && \
         exec \"$@\""
    );
    let mut command = Command::new("unshare");
    if !rustix::process::geteuid().is_root() {
        command.arg("--map-root-user");
    }
    command.args(["--net", "sh", "-c", &script, "sh"]);
    command
}
