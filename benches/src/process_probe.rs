use std::{collections::BTreeMap, ffi::OsString, fs, time::Duration};

use anyhow::{Context, Result};

/// The unit of processor time in `/proc/PID/stat`. Linux always reports 100 ticks per second to
/// programs (`USER_HZ` in proc(5)).
const TICK: Duration = Duration::from_millis(10);

/// Reads processor time and memory of a process.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ProcessProbe {
    pid: u32,
}

impl ProcessProbe {
    /// Returns the probe of this process.
    pub(crate) fn own() -> Self {
        Self::of(std::process::id())
    }

    pub(crate) fn of(pid: u32) -> Self {
        Self { pid }
    }

    /// Returns user and system time of all threads since the start.
    pub(crate) fn cpu(self) -> Result<Duration> {
        let text = self.read("stat")?;
        cpu_of(&text).with_context(|| format!("/proc/{}/stat has an unknown format", self.pid))
    }

    /// Returns the processor time of each living thread. Unlike [`cpu`](Self::cpu), it is exact
    /// enough for an idle process.
    pub(crate) fn cpu_by_thread(self) -> Result<BTreeMap<OsString, Duration>> {
        self.read("schedstat")?;
        let threads = fs::read_dir(format!("/proc/{}/task", self.pid))?.flatten();
        let times = threads.filter_map(|thread| {
            let text = fs::read_to_string(thread.path().join("schedstat")).ok()?;
            Some((thread.file_name(), Duration::from_nanos(text.split(' ').next()?.parse().ok()?)))
        });
        Ok(times.collect())
    }

    /// Sets the peak of resident memory to the current amount.
    pub(crate) fn reset_memory_peak(self) -> Result<()> {
        let path = format!("/proc/{}/clear_refs", self.pid);
        fs::write(&path, "5").context(path)
    }

    /// Returns the peak of resident memory (`VmHWM`).
    pub(crate) fn memory_peak_bytes(self) -> Result<u64> {
        let text = self.read("status")?;
        let line = text.lines().find_map(|line| line.strip_prefix("VmHWM:"));
        let kib = line.and_then(|line| line.split_whitespace().next()?.parse::<u64>().ok());
        Ok(1024 * kib.with_context(|| format!("/proc/{}/status has no VmHWM", self.pid))?)
    }

    fn read(self, file: &str) -> Result<String> {
        let path = format!("/proc/{}/{file}", self.pid);
        fs::read_to_string(&path).with_context(|| format!("{path}: has the process ended?"))
    }
}

fn cpu_of(stat: &str) -> Option<Duration> {
    // The second field is the process name in parentheses. It can contain spaces and parentheses.
    let (_, after_name) = stat.rsplit_once(')')?;
    let mut fields = after_name.split_whitespace().skip(11);
    let user: u32 = fields.next()?.parse().ok()?;
    let system: u32 = fields.next()?.parse().ok()?;
    Some(TICK * user.checked_add(system)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn processor_time_is_found_after_any_process_name() {
        let stat = "42 (a) b (c) S 1 2 3 4 5 6 7 8 9 10 250 50 0 0 20 0 8 0 1 2 3";
        assert_eq!(cpu_of(stat), Some(Duration::from_secs(3)));
        assert_eq!(cpu_of("42 (short) S 1 2"), None);
    }

    #[test]
    fn the_own_process_can_be_read_and_a_missing_one_is_an_error() {
        ProcessProbe::own().cpu().expect("processor time");
        assert!(ProcessProbe::own().memory_peak_bytes().expect("memory") > 0);
        ProcessProbe::of(u32::MAX).cpu().expect_err("no such process");
    }
}
