//! Lets a background child run only on idle processors, as long as it gets a minimum share that way.
//!
//! Niceness alone does not protect uploads: the kernel takes the child's processor for busy, and
//! wakes the server's threads on the others. With `SCHED_IDLE` it does not, but on a server that is
//! always busy, no job would end. So a child that falls behind returns to its niceness until it has
//! caught up.

use std::{
    fs::File,
    process::Child,
    sync::LazyLock,
    thread::Builder,
    time::{Duration, Instant},
};

use rustix::{
    fs::Dir,
    process::{getpriority_process, setpriority_process},
};

use super::program::BACKGROUND_NICENESS;

/// Of one processor.
const SHARE_MIN: f64 = 0.04;
/// How much processor time a child can be ahead of its share, or behind it.
const LEAD_SECONDS_MAX: f64 = 0.02;
const NICENESS_MAX: i32 = 19;

/// Leaving `SCHED_IDLE` needs the same right as returning to a niceness, which a spare thread tries.
static IS_REVERSIBLE: LazyLock<bool> = LazyLock::new(|| {
    let trial = Builder::new().spawn(|| {
        let niceness = getpriority_process(None)? + BACKGROUND_NICENESS;
        setpriority_process(None, NICENESS_MAX)?;
        setpriority_process(None, niceness.min(NICENESS_MAX - 1))
    });
    trial.is_ok_and(|it| matches!(it.join(), Ok(Ok(()))))
});

pub(super) struct Share {
    threads: Dir,
    lead_seconds: f64,
    checked_at: Instant,
    used: Duration,
}

impl Share {
    /// Returns `None` if the child must keep its niceness. Call it while the child still loads its
    /// libraries, because `/proc` can hide it once it is confined.
    pub(super) fn of(child: &Child) -> Option<Self> {
        let threads = Dir::new(File::open(format!("/proc/{}/task", child.id())).ok()?).ok()?;
        let (checked_at, used) = (Instant::now(), Duration::ZERO);
        IS_REVERSIBLE.then_some(Self { threads, lead_seconds: LEAD_SECONDS_MAX, checked_at, used })
    }

    /// Takes the processor time that the child has had so far.
    pub(super) fn adjust(&mut self, used: Duration) {
        let due = SHARE_MIN * self.checked_at.elapsed().as_secs_f64();
        let lead = self.lead_seconds + used.saturating_sub(self.used).as_secs_f64() - due;
        self.lead_seconds = lead.clamp(-LEAD_SECONDS_MAX, LEAD_SECONDS_MAX);
        (self.checked_at, self.used) = (Instant::now(), used);
        self.set_policy(if lead > 0.0 { libc::SCHED_IDLE } else { libc::SCHED_OTHER });
    }

    /// A child needs a processor even to end.
    pub(super) fn release(&mut self) {
        self.set_policy(libc::SCHED_OTHER);
    }

    /// Each thread has its own policy. One that starts meanwhile gets it at the next call.
    #[allow(unsafe_code)]
    fn set_policy(&mut self, policy: libc::c_int) {
        self.threads.rewind();
        while let Some(Ok(entry)) = self.threads.read() {
            if let Ok(thread) = entry.file_name().to_string_lossy().parse() {
                // SAFETY: the call only reads its parameter. It fails if the thread has ended.
                unsafe {
                    libc::sched_setscheduler(
                        thread,
                        policy,
                        &libc::sched_param { sched_priority: 0 },
                    )
                };
            }
        }
    }
}
