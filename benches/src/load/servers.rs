use std::{collections::BTreeMap, str::FromStr, time::Duration};

use anyhow::{Context, Result, ensure};

use crate::process_probe::ProcessProbe;

/// The role of a process that has all roles, or whose role is not given.
pub(super) const ANY_ROLE: &str = "server";

/// A server process on this machine. Its text form is `PID` or `ROLE=PID`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Server {
    pub(super) role: String,
    pub(super) pid: u32,
}

impl FromStr for Server {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (role, pid) = text.split_once('=').unwrap_or((ANY_ROLE, text));
        match pid.parse() {
            Ok(pid) if !role.is_empty() => Ok(Self { role: role.to_owned(), pid }),
            _ => Err("expected a process ID, or a role and an ID such as gateway=4711"),
        }
    }
}

/// What the processes of one role have used.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Usage {
    pub(super) processes: usize,
    pub(super) cpu: Duration,
    /// The sum of the peaks of all processes since their starts.
    pub(super) memory_peak_bytes: u64,
}

/// The usage of each role.
pub(super) type UsageByRole = BTreeMap<String, Usage>;

/// Returns the usage since the processes started.
///
/// # Errors
/// A process has ended, or is listed twice.
pub(super) fn usage(servers: &[Server]) -> Result<UsageByRole> {
    let mut roles = UsageByRole::new();
    for (index, Server { role, pid }) in servers.iter().enumerate() {
        ensure!(servers[..index].iter().all(|it| it.pid != *pid), "process {pid} is listed twice");
        let probe = ProcessProbe::of(*pid);
        let usage = roles.entry(role.clone()).or_default();
        usage.processes += 1;
        usage.cpu += probe.cpu().with_context(|| role.clone())?;
        usage.memory_peak_bytes += probe.memory_peak_bytes().with_context(|| role.clone())?;
    }
    Ok(roles)
}

/// Returns the usage with only the processor time since `before`.
pub(super) fn usage_since(servers: &[Server], before: &UsageByRole) -> Result<UsageByRole> {
    let mut roles = usage(servers)?;
    for (now, then) in roles.values_mut().zip(before.values()) {
        now.cpu = now.cpu.saturating_sub(then.cpu);
    }
    Ok(roles)
}

#[cfg(test)]
mod tests {
    use std::os::unix::process::parent_id;

    use super::*;

    fn server(role: &str, pid: u32) -> Server {
        Server { role: role.to_owned(), pid }
    }

    #[test]
    fn the_role_of_a_process_is_optional() {
        assert_eq!("7".parse(), Ok(server(ANY_ROLE, 7)));
        assert_eq!("storage=7".parse(), Ok(server("storage", 7)));
        for text in ["", "=7", "storage", "storage=", "storage=-1", "a=b=7"] {
            text.parse::<Server>().expect_err(text);
        }
    }

    #[test]
    fn earlier_processor_time_is_not_counted() {
        let servers = [server("storage", std::process::id()), server("storage", parent_id())];
        let mut before = usage(&servers).expect("both run");
        before.get_mut("storage").expect("the role").cpu = Duration::MAX;
        let since = usage_since(&servers, &before).expect("both run")["storage"];
        assert_eq!((since.processes, since.cpu), (2, Duration::ZERO));
    }

    #[test]
    fn a_repeated_or_missing_process_gives_no_figures() {
        let own = server("gateway", std::process::id());
        for (other, message) in [(own.clone(), "twice"), (server("ledger", u32::MAX), "ledger")] {
            let error = usage(&[own.clone(), other]).expect_err(message).to_string();
            assert!(error.contains(message), "{error}");
        }
    }
}
