//! Keeps this member's summary of the custody log current, and answers queries with it.

use std::{sync::Arc, time::Duration};

use custos_core::Actor;
use custos_ledger::{Query, QueryResponse, audit::LogSummary};
use custos_ports::{LedgerError, LedgerState};
use custos_raftstore::RaftStoreHandle;
use parking_lot::RwLock;
use tokio::{task, time::sleep};

const BATCH_ENTRIES: usize = 4096;
/// Pause after the end of the log, or an error. A query reads what is newer.
const UPDATE_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Clone)]
pub(crate) struct LogSearch {
    store: RaftStoreHandle,
    summary: Arc<RwLock<LogSummary>>,
}

impl LogSearch {
    pub(crate) fn new(store: RaftStoreHandle) -> Self {
        Self { store, summary: Arc::default() }
    }

    pub(crate) async fn follow(self) {
        loop {
            let search = self.clone();
            let added = task::spawn_blocking(move || search.advance()).await;
            if !matches!(added, Ok(Ok(BATCH_ENTRIES))) {
                sleep(UPDATE_INTERVAL).await;
            }
        }
    }

    fn advance(&self) -> Result<usize, LedgerError> {
        let next =
            self.store.with_snapshot(|kv| self.summary.read().read_next(&kv, BATCH_ENTRIES))?;
        Ok(self.summary.write().append(next))
    }

    /// Answers [`Query::FindEntries`] or [`Query::Releases`]. It blocks the thread.
    pub(crate) fn answer(
        &self,
        reader: &Actor,
        query: &Query,
    ) -> Result<QueryResponse, LedgerError> {
        let summary = self.summary.read();
        Ok(self.store.with_snapshot(|kv| match query {
            Query::FindEntries(it) => summary.find(&kv, reader, it).map(QueryResponse::Entries),
            _ => summary.releases(&kv, reader).map(QueryResponse::Releases),
        })??)
    }
}
