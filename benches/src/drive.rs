use std::{
    ops::ControlFlow,
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::Duration,
};

use anyhow::{Error, Result};
use tokio::{
    task::JoinSet,
    time::{Instant, timeout},
};

use crate::latencies::Latencies;

/// A client that repeats an operation.
pub(crate) trait Worker: Send + 'static {
    /// Executes one operation. `number` counts the operations of all clients from 0.
    fn operate(&mut self, number: u64) -> impl Future<Output = Result<Operation>> + Send;
}

/// A successful operation.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Operation {
    pub(crate) bytes: u64,
    pub(crate) latency: Duration,
    pub(crate) to_first_byte: Option<Duration>,
}

/// The limits of a run.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Bounds {
    /// Most operations of all clients.
    pub(crate) operations: u64,
    /// Time after which no operation starts.
    pub(crate) start_within: Duration,
    /// Time after `start_within` at which running operations are aborted.
    pub(crate) grace: Duration,
}

/// The result of a run. Operations that were aborted are started, but neither done nor failed.
#[derive(Debug)]
pub(crate) struct Tally {
    pub(crate) started: u64,
    pub(crate) done: u64,
    pub(crate) bytes: u64,
    pub(crate) latencies: Latencies,
    pub(crate) to_first_byte: Latencies,
    /// The successful operations, with the times of their ends.
    pub(crate) operations: Vec<(Instant, Operation)>,
    /// The errors of failed operations. Each ended its client.
    pub(crate) errors: Vec<Error>,
    pub(crate) elapsed: Duration,
}

impl Tally {
    fn new() -> Self {
        Self {
            started: 0,
            done: 0,
            bytes: 0,
            latencies: Latencies::new(),
            to_first_byte: Latencies::new(),
            operations: Vec::new(),
            errors: Vec::new(),
            elapsed: Duration::ZERO,
        }
    }

    fn add(&mut self, outcome: Result<Operation>) -> ControlFlow<()> {
        match outcome {
            Ok(operation) => {
                self.done += 1;
                self.operations.push((Instant::now(), operation));
                self.bytes += operation.bytes;
                self.latencies.record(operation.latency);
                if let Some(latency) = operation.to_first_byte {
                    self.to_first_byte.record(latency);
                }
                ControlFlow::Continue(())
            }
            Err(error) => {
                self.errors.push(error);
                ControlFlow::Break(())
            }
        }
    }
}

/// Runs all workers concurrently until a bound is reached. A worker stops after its first error.
pub(crate) async fn drive(workers: Vec<impl Worker>, bounds: Bounds) -> Tally {
    drive_until(workers, bounds, Arc::default()).await
}

/// Like [`drive`], but no operation starts after `stop` is set.
pub(crate) async fn drive_until(
    workers: Vec<impl Worker>,
    bounds: Bounds,
    stop: Arc<AtomicBool>,
) -> Tally {
    let shared = Arc::new(Shared {
        bounds,
        stop,
        start: Instant::now(),
        next: AtomicU64::new(0),
        tally: Mutex::new(Tally::new()),
    });
    let mut running = JoinSet::new();
    for worker in workers {
        running.spawn(work(worker, shared.clone()));
    }
    let all_ended = async {
        while let Some(ended) = running.join_next().await {
            ended.expect("a worker does not panic");
        }
    };
    let _in_time = timeout(bounds.start_within + bounds.grace, all_ended).await;
    running.shutdown().await;
    let mut tally = shared.with_tally(|tally| std::mem::replace(tally, Tally::new()));
    tally.elapsed = shared.start.elapsed();
    tally
}

struct Shared {
    bounds: Bounds,
    stop: Arc<AtomicBool>,
    start: Instant,
    /// Number of the next operation.
    next: AtomicU64,
    tally: Mutex<Tally>,
}

impl Shared {
    fn with_tally<T>(&self, action: impl FnOnce(&mut Tally) -> T) -> T {
        action(&mut self.tally.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

async fn work(mut worker: impl Worker, shared: Arc<Shared>) {
    let Bounds { operations, start_within, .. } = shared.bounds;
    while shared.start.elapsed() < start_within && !shared.stop.load(Ordering::Relaxed) {
        let number = shared.next.fetch_add(1, Ordering::Relaxed);
        if number >= operations {
            return;
        }
        shared.with_tally(|tally| tally.started += 1);
        let outcome = worker.operate(number).await;
        if shared.with_tally(|tally| tally.add(outcome)).is_break() {
            return;
        }
    }
}

#[cfg(test)]
mod tests {
    use anyhow::bail;

    use super::*;

    enum Behaviour {
        Succeeds,
        Fails,
        Hangs,
    }

    impl Worker for Behaviour {
        async fn operate(&mut self, number: u64) -> Result<Operation> {
            match self {
                Self::Succeeds => tokio::task::yield_now().await,
                Self::Fails => bail!("operation {number} failed"),
                Self::Hangs => std::future::pending().await,
            }
            Ok(Operation { bytes: 10, latency: Duration::from_millis(3), to_first_byte: None })
        }
    }

    #[tokio::test(start_paused = true)]
    async fn operations_are_limited_in_number_and_time_and_an_error_ends_its_worker() {
        use Behaviour::{Fails, Hangs, Succeeds};
        let (long, short) = (Duration::from_secs(60), Duration::from_millis(1));
        for (workers, operations, start_within, expected) in [
            (vec![Succeeds, Succeeds], 101, long, (101, 101, 0)),
            (vec![Fails, Succeeds], 50, long, (50, 49, 1)),
            (vec![Hangs], 2, short, (1, 0, 0)),
        ] {
            let bounds = Bounds { operations, start_within, grace: Duration::ZERO };
            let tally = drive(workers, bounds).await;
            assert_eq!((tally.started, tally.done, tally.errors.len()), expected);
            assert_eq!(tally.bytes, 10 * tally.done);
        }
        let bounds = Bounds { operations: 10, start_within: long, grace: Duration::ZERO };
        let stopped = drive_until(vec![Succeeds], bounds, Arc::new(AtomicBool::new(true))).await;
        assert_eq!(stopped.started, 0);
    }
}
