//! Avoids a slow case of glibc's `memcpy` (ADR 24).
//!
//! On AMD Zen 3 and Zen 4, `rep movsb` is about 20 times slower if the target starts a few bytes
//! after the source, modulo 4 KiB. Rustls copies each record behind a header of five bytes. Glibc
//! has a tunable against this, but reads it only from the environment, before `main`. So does
//! aws-lc with its mask of processor features, which the same restart sets.

use std::{
    env,
    ffi::{OsStr, OsString},
    fs,
    os::unix::{ffi::OsStrExt, process::CommandExt},
    process::Command,
    sync::Arc,
};

const TUNABLES: &str = "GLIBC_TUNABLES";
/// The tunables before the restart. It also prevents a loop, because glibc removes [`TUNABLES`] for
/// programs with file capabilities.
const ORIGINAL_TUNABLES: &str = "CUSTOS_ORIGINAL_TUNABLES";
const THRESHOLD: &str = "glibc.cpu.x86_rep_movsb_threshold=";
/// More than any buffer.
const THRESHOLD_BYTES: usize = 1 << 30;

/// Executes the program again if the processor needs the tunable and the user has not set it, or if
/// features of the processor are masked. Returns otherwise, or if that fails. Must be the first call
/// of `main`.
pub fn restart_with_tunable() {
    let mut variables: Vec<(&str, OsString)> = Vec::new();
    variables.extend(custos_kernels::aws_lc_mask().map(|(name, mask)| (name, mask.into())));
    let original = env::var_os(TUNABLES).unwrap_or_default();
    if is_affected()
        && env::var_os(ORIGINAL_TUNABLES).is_none()
        && let Some(tunables) = with_threshold(&original)
    {
        variables.extend([(TUNABLES, tunables), (ORIGINAL_TUNABLES, original)]);
    }
    if !variables.is_empty()
        && let Some(mut command) = own_command()
    {
        // If a security policy forbids this, only the speed differs.
        let _error = command.envs(variables).exec();
        // After the attempt, SIGPIPE is no longer ignored.
        let _ = signal_hook::flag::register(signal_hook::consts::SIGPIPE, Arc::default());
    }
}

/// Keeps a child process from inheriting the effect of [`restart_with_tunable`].
pub fn restore_tunables(child: &mut Command) {
    if let Some(original) = env::var_os(ORIGINAL_TUNABLES) {
        child.env(TUNABLES, original).env_remove(ORIGINAL_TUNABLES);
    }
}

fn with_threshold(tunables: &OsStr) -> Option<OsString> {
    let tunables = tunables.to_str().filter(|it| !it.contains(THRESHOLD))?;
    let separator = if tunables.is_empty() { "" } else { ":" };
    Some(format!("{tunables}{separator}{THRESHOLD}{THRESHOLD_BYTES}").into())
}

fn own_command() -> Option<Command> {
    // Unlike `env::args`, this matches `current_exe` if the program was started through `ld.so`.
    let line = fs::read("/proc/self/cmdline").ok()?;
    let mut arguments = line.strip_suffix(&[0])?.split(|it| *it == 0).map(OsStr::from_bytes);
    let mut command = Command::new(env::current_exe().ok()?);
    command.arg0(arguments.next()?).args(arguments);
    Some(command)
}

#[cfg(all(target_arch = "x86_64", target_env = "gnu"))]
fn is_affected() -> bool {
    use std::arch::x86_64::__cpuid;
    const ZEN_3_AND_4: u32 = 25;
    let (vendor, version) = (__cpuid(0), __cpuid(1).eax);
    let vendor = [vendor.ebx, vendor.edx, vendor.ecx].map(u32::to_le_bytes);
    let family = ((version >> 8) & 0xf) + ((version >> 20) & 0xff);
    vendor.as_flattened() == b"AuthenticAMD" && family == ZEN_3_AND_4
}

#[cfg(not(all(target_arch = "x86_64", target_env = "gnu")))]
fn is_affected() -> bool {
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_tunables_of_the_user_are_kept() {
        let ours = "glibc.cpu.x86_rep_movsb_threshold=1073741824";
        for (original, expected) in [
            ("", Some(ours.to_owned())),
            ("glibc.malloc.check=3", Some(format!("glibc.malloc.check=3:{ours}"))),
            ("glibc.cpu.x86_rep_movsb_threshold=4096", None),
        ] {
            assert_eq!(with_threshold(original.as_ref()), expected.map(OsString::from));
        }
    }
}
