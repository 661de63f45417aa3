use std::{path::PathBuf, sync::Arc, time::Duration};

use custos_ledger::{Envelope, Outcome, Query, QueryResponse, proofs::ProofQuery};
use custos_ports::{Ledger, LedgerError, LedgerState};
use custos_raftstore::RaftStoreHandle;
use custos_search::{Commit, IndexStatus, SearchIndex};
use tokio::{
    sync::Semaphore,
    task::{self, JoinSet},
    time::{Instant, sleep, timeout},
};

use crate::{Checkpoints, log_search::LogSearch};

/// Pause between two updates of an index that is current. A search adds what is newer.
const UPDATE_INTERVAL: Duration = Duration::from_secs(1);
/// A restart repeats the changes of this time.
const COMMIT_INTERVAL: Duration = Duration::from_secs(60);
const VERIFY_INTERVAL: Duration = Duration::from_secs(3600);
/// Longest pause after a failed update, and so between the end of a shortage and the next search.
const RETRY_PAUSE_MAX: Duration = Duration::from_secs(15);
/// The start of a member waits this long for its index.
const OPEN_WAIT: Duration = Duration::from_secs(5);
/// Concurrent searches, so that they cannot take all processors from commands.
const SEARCHES_MAX: usize = 4;
/// Longest wait of a search for its turn.
const SEARCH_WAIT: Duration = Duration::from_secs(3);

/// The ledger of this member with its search index and its signatures.
#[derive(Clone)]
pub struct IndexedLedger {
    store: RaftStoreHandle,
    checkpoints: Checkpoints,
    index: Arc<SearchIndex<RaftStoreHandle>>,
    log: LogSearch,
    searches: Arc<Semaphore>,
}

impl IndexedLedger {
    /// Opens the index in `dir`, and keeps it current in one of `tasks`. The state of the member must
    /// be current, because an index that is ahead of it is rebuilt.
    pub async fn start(checkpoints: Checkpoints, dir: PathBuf, tasks: &mut JoinSet<()>) -> Self {
        let store = checkpoints.store().clone();
        let index = Arc::new(SearchIndex::new(dir, store.clone()));
        let log = LogSearch::new(store.clone());
        tasks.spawn(log.clone().follow());
        let ledger = Self {
            store,
            checkpoints,
            index,
            log,
            searches: Arc::new(Semaphore::new(SEARCHES_MAX)),
        };
        // The task continues after a timeout or an error.
        let _ = timeout(OPEN_WAIT, ledger.run(|index| index.update(Commit::WhenFull))).await;
        tasks.spawn(ledger.clone().follow());
        ledger
    }

    /// Returns the figures of the index.
    pub async fn index_status(&self) -> IndexStatus {
        self.run_in_turn(|index| Ok(index.status())).await.unwrap_or_default()
    }

    async fn follow(self) {
        let (mut committed, mut verified) = (Instant::now(), Instant::now());
        let mut retry_pause = UPDATE_INTERVAL;
        loop {
            let commit = if is_due(&mut verified, VERIFY_INTERVAL) {
                retry_pause = UPDATE_INTERVAL;
                Commit::AndVerify
            } else if is_due(&mut committed, COMMIT_INTERVAL) {
                Commit::Now
            } else {
                Commit::WhenFull
            };
            match self.run(move |index| index.update(commit)).await {
                Ok(true) => sleep(UPDATE_INTERVAL).await,
                Ok(false) => {}
                Err(_) => {
                    sleep(retry_pause).await;
                    retry_pause = RETRY_PAUSE_MAX.min(retry_pause * 2);
                }
            }
        }
    }

    async fn run_in_turn<T: Send + 'static>(
        &self,
        work: impl FnOnce(&SearchIndex<RaftStoreHandle>) -> Result<T, LedgerError> + Send + 'static,
    ) -> Result<T, LedgerError> {
        let permit = timeout(SEARCH_WAIT, self.searches.clone().acquire_owned()).await;
        let permit = permit.map_err(|_| LedgerError::Unavailable {
            reason: "too many searches are running".to_owned(),
        })?;
        self.run(move |index| {
            let _permit = permit;
            work(index)
        })
        .await
    }

    async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce(&SearchIndex<RaftStoreHandle>) -> Result<T, LedgerError> + Send + 'static,
    ) -> Result<T, LedgerError> {
        let index = self.index.clone();
        let result = task::spawn_blocking(move || work(&index)).await;
        result.map_err(|error| LedgerError::Unavailable { reason: error.to_string() })?
    }
}

fn is_due(last: &mut Instant, interval: Duration) -> bool {
    let is_due = last.elapsed() >= interval;
    if is_due {
        *last = Instant::now();
    }
    is_due
}

#[tonic::async_trait]
impl Ledger for IndexedLedger {
    async fn submit(&self, envelope: Envelope) -> Result<Outcome, LedgerError> {
        self.store.submit(envelope).await
    }

    async fn query(&self, query: Query) -> Result<QueryResponse, LedgerError> {
        if let Query::Proof(ProofQuery::GetSignedCheckpoint(it)) = &query {
            self.checkpoints.publish(it.min_size).await?;
            // This member is current enough now, and the values are nearly always in memory.
            return Ok(self.store.with_snapshot(|kv| custos_ledger::query(&kv, &query))??);
        }
        let (reader, query) = match query {
            Query::By { reader, query }
                if matches!(
                    *query,
                    Query::FindEntries(_)
                        | Query::Releases
                        | Query::Search(_)
                        | Query::Statistics(_)
                        | Query::Counted(_)
                ) || matches!(&*query, Query::Find(it) if it.needs_index()) =>
            {
                (reader, *query)
            }
            _ => return self.store.query(query).await,
        };
        self.store.wait_until_current().await?;
        let log = self.log.clone();
        self.run_in_turn(move |index| match query {
            Query::FindEntries(_) | Query::Releases => log.answer(&reader, &query),
            Query::Search(it) => index.search(&reader, &it).map(QueryResponse::Search),
            Query::Statistics(it) => {
                index.statistics(&reader, &it).map(|it| QueryResponse::Statistics(Box::new(it)))
            }
            Query::Find(it) => index.cases(&reader, &it).map(QueryResponse::Found),
            Query::Counted(it) => index.counted(&reader, &it).map(QueryResponse::Counted),
            _ => unreachable!("the state machine answers the others"),
        })
        .await
    }
}
