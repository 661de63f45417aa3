use std::future::pending;

use custos_gateway::Gateway;
use custos_ledger_node::IndexedLedger;
use custos_raftstore::RaftStoreHandle;
use custos_storage_node::StorageNodeHandle;
use tokio::task::JoinSet;

use crate::ServerError;

/// The running parts of a process that must be closed when it stops.
#[derive(Default)]
pub(crate) struct Roles {
    pub(crate) ledger: Option<RaftStoreHandle>,
    pub(crate) search: Option<IndexedLedger>,
    pub(crate) gateway: Option<Gateway>,
    pub(crate) storage: Option<StorageNodeHandle>,
    /// Tasks that can be aborted at any time.
    pub(crate) tasks: JoinSet<()>,
}

impl Roles {
    /// Waits until the ledger or the storage node fails.
    pub(crate) async fn failed(&self) -> ServerError {
        let ledger = async {
            match &self.ledger {
                Some(ledger) => ledger.failed().await,
                None => pending().await,
            }
        };
        let storage = async {
            match &self.storage {
                Some(storage) => storage.failed().await,
                None => pending().await,
            }
        };
        tokio::select! {
            error = ledger => error.into(),
            failure = storage => failure.into(),
        }
    }

    /// Transfers the leadership of the ledger's group if this process has it, so that requests in
    /// progress can still reach a leader.
    pub(crate) async fn leave_lead(&self) {
        if let Some(ledger) = &self.ledger {
            ledger.leave_lead().await;
        }
    }

    /// Finishes writes in progress and closes all files. The disks close first, because they may
    /// still report to the ledger.
    pub(crate) async fn close(mut self) {
        self.tasks.shutdown().await;
        if let Some(storage) = self.storage {
            storage.shutdown().await;
        }
        if let Some(ledger) = self.ledger {
            ledger.shutdown().await;
        }
    }
}
