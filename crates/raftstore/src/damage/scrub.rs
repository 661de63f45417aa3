//! Verifies the files of a running member, so that damage is found while other copies are good.

use std::{
    ops::ControlFlow,
    path::PathBuf,
    sync::{
        Arc,
        mpsc::{self, RecvTimeoutError},
    },
    thread::{self, JoinHandle},
    time::{Duration, Instant},
};

use custos_rocksdb::{DB, InspectError, Inspection, Synced};

use super::checks;
use crate::{
    error::{OpenError, StoreError},
    fault::Fault,
    identity::Identity,
    log::LogDb,
    rocks::RocksSetup,
    state::StateReader,
};

/// The scrub pauses after each step, so it reads at most 32 MiB a second.
const STEP_BYTES: usize = 1 << 20;
const STEP_PAUSE: Duration = Duration::from_millis(32);
/// The pause after a pass is so many times as long as the pass, up to [`PASS_PAUSE_MAX`].
const PASS_PAUSE_FACTOR: u32 = 100;
const PASS_PAUSE_MAX: Duration = Duration::from_secs(86_400);
/// After a power failure, the sync mark is about this much behind the log.
const MARK_INTERVAL: Duration = Duration::from_secs(1);

/// The thread of the scrub. Dropping this ends it and waits for it, because a process that exits
/// while a thread uses RocksDB aborts.
pub(crate) struct Scrub(Option<(mpsc::Sender<()>, JoinHandle<()>)>);

impl Scrub {
    /// `pause_min` is the shortest pause before a pass. Damage raises `fault`.
    pub(crate) fn start(
        dir: PathBuf,
        log: Arc<LogDb>,
        state: StateReader,
        pause_min: Duration,
        fault: Fault,
    ) -> Result<Self, StoreError> {
        let (stop, stopped) = mpsc::channel();
        let scrubber = Scrubber { dir, log, state, stopped, durable: (Instant::now(), None) };
        let thread = thread::Builder::new().name("raft-scrub".to_owned());
        let thread = thread.spawn(move || scrubber.run(pause_min, &fault));
        Ok(Self(Some((stop, thread.map_err(StoreError::io("start thread", "raft-scrub"))?))))
    }
}

impl Drop for Scrub {
    fn drop(&mut self) {
        if let Some((stop, thread)) = self.0.take() {
            drop(stop);
            // A panic has printed its message.
            let _ = thread.join();
        }
    }
}

struct Scrubber {
    dir: PathBuf,
    log: Arc<LogDb>,
    state: StateReader,
    stopped: mpsc::Receiver<()>,
    /// When the sync mark was last made durable, and its value then.
    durable: (Instant, Option<Synced>),
}

impl Scrubber {
    fn run(mut self, pause_min: Duration, fault: &Fault) {
        let mut pause = pause_min;
        while self.wait(pause).is_continue() {
            let began = Instant::now();
            match self.pass().or_else(|error| self.retry(error)) {
                Ok(()) => tracing::debug!(took = ?began.elapsed(), "the ledger's files are intact"),
                Err(error) if error.is_damage() => return fault.raise_damage(error.to_string()),
                Err(error) => tracing::warn!(%error, "cannot verify the files of the ledger"),
            }
            pause = (began.elapsed() * PASS_PAUSE_FACTOR).min(PASS_PAUSE_MAX).max(pause_min);
        }
    }

    /// The memory has all that the write-ahead log has, so a flush repairs that file. A second pass
    /// also rules out that the first one saw the state while a snapshot replaced it.
    fn retry(&mut self, error: OpenError) -> Result<(), OpenError> {
        if !error.is_damage() || self.log.db.flush().is_err() {
            return Err(error);
        }
        self.pass()?;
        tracing::warn!(%error, "a damaged file of the ledger was replaced; check the disk");
        Ok(())
    }

    fn pass(&mut self) -> Result<(), OpenError> {
        let (setup, synced) = (RocksSetup::new(), Some(self.log.mark.get()));
        self.durable.1 = None;
        Identity::check(&self.dir, synced)?;
        let (log, _) = with_files_kept(&self.log.db, || checks::log(&self.dir, &setup, synced))?;
        let purged = checks::purged(&log)?;
        self.read(log)?;
        let open_state = || checks::state(&self.dir, &setup, purged);
        let state = with_files_kept(self.state.current().db(), open_state)?;
        self.read(state)?;
        match self.state.current_snapshot() {
            Some(held) => Ok(self.read(checks::snapshot(held.path(), &setup)?)?),
            None => Ok(()),
        }
    }

    fn read(&mut self, database: Inspection) -> Result<(), InspectError> {
        database.forget_cached();
        let mut read = 0;
        database.read_tables(&mut |bytes| {
            read += bytes;
            if read < STEP_BYTES {
                return ControlFlow::Continue(());
            }
            read = 0;
            self.wait(STEP_PAUSE)
        })
    }

    /// Waits, and keeps the sync mark durable meanwhile. Breaks if the member stops.
    fn wait(&mut self, pause: Duration) -> ControlFlow<()> {
        let end = Instant::now() + pause;
        while let Some(left) = end.checked_duration_since(Instant::now()) {
            if self.stopped.recv_timeout(left.min(MARK_INTERVAL)) != Err(RecvTimeoutError::Timeout)
            {
                return ControlFlow::Break(());
            }
            let synced = Some(self.log.mark.get());
            if self.durable.0.elapsed() >= MARK_INTERVAL && self.durable.1 != synced {
                self.durable = (Instant::now(), synced);
                if let Err(error) = self.log.mark.sync() {
                    tracing::warn!(%error, file = %self.log.mark.path().display(), "cannot sync");
                }
            }
        }
        ControlFlow::Continue(())
    }
}

/// Keeps `db` from deleting files while `open` opens them.
fn with_files_kept<T>(
    db: &DB,
    open: impl FnOnce() -> Result<T, InspectError>,
) -> Result<T, InspectError> {
    let failed = |error: custos_rocksdb::Error| InspectError::Failed(error.into_string());
    db.disable_file_deletions().map_err(failed)?;
    let opened = open();
    db.enable_file_deletions().map_err(failed)?;
    opened
}
