//! The recent throughput of this gateway, for plots.

use std::{collections::VecDeque, time::Duration};

use custos_gateway::GatewayMetrics;
use parking_lot::Mutex;
use tokio::time::{Instant, sleep};

const INTERVAL: Duration = Duration::from_secs(5);
/// Ten minutes.
pub(crate) const SAMPLES: usize = 120;

/// Bytes a second of uploads, playback and repair, oldest first.
#[derive(Default)]
pub(crate) struct Throughput(Mutex<VecDeque<[u64; 3]>>);

impl Throughput {
    pub(crate) async fn record(&self, metrics: &GatewayMetrics) {
        let totals = || [metrics.upload_bytes.get(), metrics.playback_bytes.get()];
        loop {
            let (before, started) = (totals(), Instant::now());
            sleep(INTERVAL).await;
            let (after, seconds) = (totals(), started.elapsed().as_secs_f64());
            let rate = |at: usize| ((after[at] - before[at]) as f64 / seconds) as u64;
            let mut samples = self.0.lock();
            if samples.len() == SAMPLES {
                samples.pop_front();
            }
            samples.push_back([rate(0), rate(1), metrics.repair_bytes_per_second()]);
        }
    }

    /// Returns the samples of uploads, playback and repair.
    pub(crate) fn series(&self) -> [Vec<u64>; 3] {
        let samples = self.0.lock();
        [0, 1, 2].map(|at| samples.iter().map(|it| it[at]).collect())
    }
}
