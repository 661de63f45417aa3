//! Whether a store is open, closed by a [shortage](crate::shortage), or stopped for good.

use std::{
    os::unix::fs::MetadataExt,
    path::Path,
    sync::{Arc, Weak},
    time::Duration,
};

use custos_core::ClusterMap;
use custos_ports::{LedgerError, names_shortage};
use parking_lot::RwLock;
use tokio::{
    sync::{Mutex, watch},
    time::{sleep, timeout},
};

use crate::{
    dir_lock::LockEnd,
    error::unavailable,
    fault::{Fault, can_pass},
    handle::Running,
    options::Options,
    shortage::{self, PAUSE_MAX, PAUSE_MIN},
};

/// Longest wait until all files are closed after Raft has stopped.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(30);

enum Stage {
    Open(Arc<Running>),
    /// Open again, but the state can lack entries that readers have seen before.
    CatchingUp(Arc<Running>),
    Closed {
        reason: String,
        /// Revoked nodes must stay locked out.
        revocations: Arc<ClusterMap>,
    },
    Stopped,
}

pub(crate) struct Lifecycle {
    options: Options,
    /// Of the directory, when the store first opened.
    inode: Option<(u64, u64)>,
    stage: RwLock<Stage>,
    /// Locked while the store closes or opens.
    lock_end: Mutex<LockEnd>,
    /// A fault that does not pass.
    failure: watch::Sender<Option<Arc<str>>>,
}

impl Lifecycle {
    pub(crate) fn start(running: Running, lock_end: LockEnd, options: Options) -> Arc<Self> {
        let fault = running.fault.clone();
        let (failure, mut failed) = watch::channel(None);
        let stage = RwLock::new(Stage::Open(Arc::new(running)));
        let inode = inode_of(&options.dir);
        let this =
            Arc::new(Self { options, inode, stage, lock_end: Mutex::new(lock_end), failure });
        let supervising = supervise(Arc::downgrade(&this), fault);
        tokio::spawn(async move {
            tokio::select! {
                _ = supervising => {}
                // Also when the last handle is dropped.
                _ = failed.changed() => {}
            }
        });
        this
    }

    /// Returns the open store, even if it has a fault.
    pub(crate) fn opened(&self) -> Option<Arc<Running>> {
        match &*self.stage.read() {
            Stage::Open(running) | Stage::CatchingUp(running) => Some(running.clone()),
            Stage::Closed { .. } | Stage::Stopped => None,
        }
    }

    /// Returns the store if it can serve.
    pub(crate) fn running(&self) -> Result<Arc<Running>, LedgerError> {
        if let Some(reason) = &*self.failure.borrow() {
            return Err(LedgerError::Fault { reason: reason.to_string() });
        }
        match &*self.stage.read() {
            Stage::Open(running) | Stage::CatchingUp(running) => {
                running.fault.check().map(|()| running.clone()).map_err(retryable_if_passing)
            }
            Stage::Closed { reason, .. } => Err(unavailable(reason)),
            Stage::Stopped => Err(unavailable("the ledger has stopped")),
        }
    }

    /// Returns the store if its state is at least as new as any that was read before.
    pub(crate) fn caught_up(&self) -> Result<Arc<Running>, LedgerError> {
        let running = self.running()?;
        match &*self.stage.read() {
            Stage::Open(open) if Arc::ptr_eq(open, &running) => Ok(running),
            _ => Err(unavailable("the ledger was opened again, and is not current yet")),
        }
    }

    pub(crate) fn revocations(&self) -> Arc<ClusterMap> {
        match &*self.stage.read() {
            Stage::Open(running) | Stage::CatchingUp(running) => running.reader.revocations(),
            Stage::Closed { revocations, .. } => revocations.clone(),
            Stage::Stopped => Arc::default(),
        }
    }

    pub(crate) fn has_stopped(&self) -> bool {
        matches!(*self.stage.read(), Stage::Stopped)
    }

    pub(crate) async fn failed(&self) -> LedgerError {
        let mut changes = self.failure.subscribe();
        let reason = changes.wait_for(Option::is_some).await.expect("self keeps the sender");
        LedgerError::Fault { reason: reason.as_deref().unwrap_or_default().to_owned() }
    }

    pub(crate) async fn stop(&self) {
        self.close(Stage::Stopped).await;
    }

    async fn close(&self, next: Stage) {
        let mut lock_end = self.lock_end.lock().await;
        let running = self.opened();
        if !self.has_stopped() {
            *self.stage.write() = next;
        }
        if let Some(running) = running
            && let Err(error) = running.services.router.raft.shutdown().await
        {
            tracing::error!(%error, "raft did not stop cleanly");
        }
        if timeout(CLOSE_TIMEOUT, lock_end.wait()).await.is_err() {
            tracing::error!("files of the raftstore are still open after the shutdown");
        }
    }

    async fn close_for(&self, cause: &str) {
        let reason = format!(
            "the ledger in {} is closed, and opens again by itself when this ends: {cause}",
            self.options.dir.display()
        );
        tracing::error!("{reason}");
        self.close(Stage::Closed { reason, revocations: self.revocations() }).await;
    }

    /// Makes one attempt. Returns the fault that the new store will raise.
    async fn open_again(&self, logged: &mut String) -> Option<Fault> {
        let mut lock_end = self.lock_end.lock().await;
        if self.has_stopped() {
            return None;
        }
        // Only the start of a process checks that a ledger is that of its cluster.
        if inode_of(&self.options.dir).is_some_and(|it| Some(it) != self.inode) {
            let reason = format!(
                "{} was replaced while it was in use; check its volume, and start again",
                self.options.dir.display()
            );
            self.failure.send_replace(Some(reason.into()));
            return None;
        }
        match shortage::open_again(self.options.clone()).await {
            Ok((running, end)) => {
                let fault = running.fault.clone();
                *lock_end = end;
                *self.stage.write() = Stage::CatchingUp(Arc::new(running));
                tracing::warn!(dir = %self.options.dir.display(), "the ledger is open again");
                return Some(fault);
            }
            Err(error) if error.is_damage() && !names_shortage(&error.to_string()) => {
                Fault::of_store(&self.options.dir).raise_damage(error.to_string());
                self.failure.send_replace(Some(error.to_string().into()));
            }
            Err(error) if error.to_string() != *logged => {
                tracing::warn!(%error, "cannot open the ledger yet");
                *logged = error.to_string();
            }
            Err(_) => {}
        }
        None
    }
}

/// Lets callers retry after a fault that passes. The call that has failed must have had no effect.
pub(crate) fn retryable_if_passing(error: LedgerError) -> LedgerError {
    match error {
        LedgerError::Fault { reason } if can_pass(&reason) => unavailable(reason),
        error => error,
    }
}

/// Reacts to each fault, until one does not pass or the store stops.
async fn supervise(store: Weak<Lifecycle>, mut fault: Fault) -> Option<()> {
    loop {
        let cause = tokio::select! {
            cause = fault.wait() => cause,
            _ = catch_up(&store) => fault.wait().await,
        };
        if !can_pass(&cause) {
            store.upgrade()?.failure.send_replace(Some(cause));
            return None;
        }
        live(&store)?.close_for(&cause).await;
        let (mut pause, mut logged) = (PAUSE_MIN, String::new());
        fault = loop {
            sleep(pause).await;
            if let Some(next) = live(&store)?.open_again(&mut logged).await {
                break next;
            }
            pause = PAUSE_MAX.min(pause * 2);
        };
    }
}

/// Ends the stage `CatchingUp` when the state is current.
async fn catch_up(store: &Weak<Lifecycle>) -> Option<()> {
    loop {
        let router = match &*live(store)?.stage.read() {
            Stage::CatchingUp(running) => running.services.router.clone(),
            _ => return None,
        };
        if router.wait_until_current().await.is_ok() {
            break;
        }
        sleep(PAUSE_MIN).await;
    }
    let store = live(store)?;
    let mut stage = store.stage.write();
    if let Stage::CatchingUp(running) = &*stage {
        *stage = Stage::Open(running.clone());
    }
    Some(())
}

fn inode_of(dir: &Path) -> Option<(u64, u64)> {
    dir.metadata().ok().map(|it| (it.dev(), it.ino()))
}

fn live(store: &Weak<Lifecycle>) -> Option<Arc<Lifecycle>> {
    store.upgrade().filter(|it| !it.has_stopped())
}
