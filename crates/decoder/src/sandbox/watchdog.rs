//! Ends a child that stalls, computes too long, or is no longer wanted.

use std::{
    process::{Child, ExitStatus},
    sync::{
        OnceLock,
        atomic::{AtomicU64, Ordering::SeqCst},
        mpsc::{Receiver, RecvTimeoutError},
    },
    thread,
    time::{Duration, Instant},
};

use super::{
    program::{Control, Limits},
    share::Share,
    system,
};
use crate::error::{DecodeError, Reason, Result};

const CHECK_INTERVAL: Duration = Duration::from_millis(50);
const EXIT_CHECK_INTERVAL: Duration = Duration::from_millis(2);
/// A child of low priority can wait long for a processor, so idleness has a longer limit.
const IDLE_STALL_FACTOR: u32 = 5;
/// A child that gets a hundredth of a processor is slow, not idle. It has the limit of one that computes.
const SLOWDOWN_MAX: u32 = 100;

/// What the threads that serve a child tell the watchdog.
#[derive(Default)]
pub(super) struct Activity {
    begun: AtomicU64,
    ended: AtomicU64,
    pub(super) failure: OnceLock<DecodeError>,
}

impl Activity {
    /// Does work for the child. That counts as progress for as long as it takes.
    pub(super) fn serve<T>(&self, work: impl FnOnce() -> T) -> T {
        self.begun.fetch_add(1, SeqCst);
        let result = work();
        self.ended.fetch_add(1, SeqCst);
        result
    }

    /// As [`Self::serve`]. A failure ends the child.
    pub(super) fn attempt<T>(&self, work: impl FnOnce() -> Result<T>) -> Option<T> {
        self.serve(work).map_err(|error| self.failure.set(error)).ok()
    }
}

/// A child that ends when this is dropped.
pub(super) struct Watchdog(pub(super) Child, Option<Share>);

impl Watchdog {
    pub(super) fn new(child: Child) -> Self {
        let share = Share::of(&child);
        Self(child, share)
    }

    /// Waits for the end of the child. `output` disconnects when the child has closed its output.
    pub(super) fn watch(
        mut self,
        limits: Limits,
        control: &Control,
        activity: &Activity,
        output: Receiver<()>,
    ) -> Result<ExitStatus> {
        let (mut served, mut progress_at, mut used_at_progress) =
            (0, Instant::now(), Duration::ZERO);
        self.1.take_if(|_| control.is_interactive);
        loop {
            control.check()?;
            activity.failure.get().cloned().map_or(Ok(()), Err)?;
            if let Some(status) = self.0.try_wait().map_err(DecodeError::system)? {
                return Ok(status);
            }
            let used = system::processor_time(&self.0).unwrap_or(used_at_progress);
            self.1.iter_mut().for_each(|it| it.adjust(used));
            if activity.begun.load(SeqCst) != served {
                (served, progress_at, used_at_progress) =
                    (activity.ended.load(SeqCst), Instant::now(), used);
            }
            if used > limits.processor_time {
                let seconds = limits.processor_time.as_secs();
                return Err(Reason::Stalled.because(format!(
                    "the decoder has not finished within {seconds} s of processor time"
                )));
            }
            let computed = used.saturating_sub(used_at_progress);
            let idle = progress_at.elapsed().saturating_sub(computed * SLOWDOWN_MAX);
            if computed > limits.stall || idle / IDLE_STALL_FACTOR > limits.stall {
                return Err(Reason::Stalled.because("the decoder has stopped making progress"));
            }
            if output.recv_timeout(CHECK_INTERVAL) == Err(RecvTimeoutError::Disconnected) {
                thread::sleep(EXIT_CHECK_INTERVAL);
            }
        }
    }
}

impl Drop for Watchdog {
    fn drop(&mut self) {
        self.1.iter_mut().for_each(Share::release);
        // Neither call has an effect on a child that has been waited for.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
