use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use serde::Serialize;

use crate::process_probe::ProcessProbe;

pub(crate) const MIB: f64 = (1 << 20) as f64;
const GIB: f64 = (1 << 30) as f64;

#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
pub(crate) struct Rate {
    pub(crate) mib_per_s: f64,
    pub(crate) cpu_s_per_gib: f64,
}

impl Rate {
    /// Returns `None` if there are no bytes.
    pub(crate) fn new(bytes: u64, elapsed: Duration, cpu: Duration) -> Option<Self> {
        let mib_per_s = bytes as f64 / MIB / elapsed.as_secs_f64();
        (bytes > 0).then(|| Self { mib_per_s, cpu_s_per_gib: cpu_s_per_gib(cpu, bytes) })
    }
}

/// Measures elapsed time, and processor time of this process.
pub(crate) struct Stopwatch {
    pub(crate) start: Instant,
    cpu: Duration,
}

impl Stopwatch {
    pub(crate) fn start() -> Result<Self> {
        Ok(Self { cpu: ProcessProbe::own().cpu()?, start: Instant::now() })
    }

    /// Returns the rate at which `bytes` were processed since the start.
    pub(crate) fn rate(&self, bytes: u64) -> Result<Rate> {
        let elapsed = self.start.elapsed();
        let cpu = ProcessProbe::own().cpu()?.saturating_sub(self.cpu);
        Rate::new(bytes, elapsed, cpu).context("no operation was complete in time")
    }
}

/// Returns processor seconds for each GiB. `bytes` must not be 0.
pub(crate) fn cpu_s_per_gib(cpu: Duration, bytes: u64) -> f64 {
    cpu.as_secs_f64() / (bytes as f64 / GIB)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rates_are_in_mib_per_second_and_processor_seconds_per_gib() {
        let (elapsed, cpu) = (Duration::from_secs(2), Duration::from_millis(250));
        let expected = Rate { mib_per_s: 256.0, cpu_s_per_gib: 0.5 };
        assert_eq!(Rate::new(512 << 20, elapsed, cpu), Some(expected));
        assert_eq!(Rate::new(0, elapsed, cpu), None);
    }
}
