use std::{path::Path, sync::Arc};

use custos_ports::{LedgerError, names_shortage};
use tokio::sync::watch;

use crate::{damage::SUSPECT_FILE, durable, error::StoreError};

const VANISHED: &str = "its directory has vanished; mount the volume again";

/// Returns whether a fault with this reason can end while the process runs. RocksDB, openraft and a
/// leader that answers a forwarded command all give a fault only as text, so `VANISHED` must stay.
pub(crate) fn can_pass(reason: &str) -> bool {
    reason == VANISHED || names_shortage(reason)
}

/// The first fatal error of the store. After a failed write or fsync, the state of the disk is
/// unknown, so nothing is retried: all later calls fail until the store is opened again.
#[derive(Debug, Clone)]
pub(crate) struct Fault {
    reason: watch::Sender<Option<Arc<str>>>,
    /// Directory of the store; `None` in simulations.
    dir: Option<Arc<Path>>,
}

impl Fault {
    pub(crate) fn new() -> Self {
        Self { reason: watch::Sender::new(None), dir: None }
    }

    pub(crate) fn of_store(dir: &Path) -> Self {
        Self { dir: Some(dir.into()), ..Self::new() }
    }

    /// Raises the fault, and makes the next start verify all data.
    pub(crate) fn raise_damage(&self, reason: String) {
        if let Some(dir) = self.dir.as_ref().filter(|_| self.check().is_ok())
            && let Err(error) = durable::replace_file(&dir.join(SUSPECT_FILE), reason.as_bytes())
        {
            tracing::error!(%error, "cannot record the damage for the next start");
        }
        self.raise(reason);
    }

    /// Raises the fault for a member that its group has removed or replaced.
    pub(crate) fn raise_removal(&self, member: u64) {
        let mut reason = format!("node {member} was removed from the ledger's group");
        if let Some(dir) = &self.dir {
            reason += &format!(
                ", or has replaced itself while its volume was not mounted, so {} is outdated; to \
                 join again, start it with an empty data directory",
                dir.display()
            );
        }
        self.raise(reason);
    }

    /// Raises the fault, unless one was raised before.
    pub(crate) fn raise(&self, reason: impl Into<Arc<str>>) {
        // The files of a volume that is not mounted only seem to be missing.
        let has_vanished = self.dir.as_ref().is_some_and(|it| matches!(it.try_exists(), Ok(false)));
        let reason = if has_vanished { VANISHED.into() } else { reason.into() };
        self.reason.send_if_modified(|kept| {
            if kept.is_some() {
                return false;
            }
            tracing::error!(%reason, "fatal error in the raftstore, writes are disabled");
            *kept = Some(reason);
            true
        });
    }

    /// Raises the fault for `error` and returns the error.
    pub(crate) fn raised_by(&self, error: StoreError) -> StoreError {
        match &error {
            StoreError::Stopped { .. } => {}
            StoreError::Rocks { source, .. } if custos_rocksdb::is_damage(source) => {
                self.raise_damage(error.to_string());
            }
            _ => self.raise(error.to_string()),
        }
        error
    }

    /// Returns an error if the fault was raised.
    pub(crate) fn check(&self) -> Result<(), LedgerError> {
        match &*self.reason.borrow() {
            None => Ok(()),
            Some(reason) => Err(LedgerError::Fault { reason: reason.to_string() }),
        }
    }

    /// Like [`check`](Self::check), for the stores below Raft.
    pub(crate) fn check_store(&self) -> Result<(), StoreError> {
        match &*self.reason.borrow() {
            None => Ok(()),
            Some(reason) => Err(StoreError::Stopped { reason: reason.to_string() }),
        }
    }

    /// Waits until the fault is raised.
    pub(crate) async fn wait(&self) -> Arc<str> {
        let mut changes = self.reason.subscribe();
        let raised = changes.wait_for(Option::is_some).await.expect("self keeps the sender");
        raised.clone().expect("waited for a reason")
    }
}
