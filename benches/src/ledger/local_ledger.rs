use std::{path::Path, sync::Arc, time::Instant};

use anyhow::{Context, Result, bail};
use custos_core::Timestamp;
use custos_ledger::Outcome;
use custos_ports::{Clock, Ledger};
use custos_raftstore::{Options, RaftStore, RaftStoreHandle};
use tokio::task::JoinSet;

use super::seal_worker::{BEGIN_MS, Commands};
use crate::{
    content::Content,
    drive::{Operation, Worker},
};

/// Concurrent commands while the ledger is filled. They make a full batch.
pub(crate) const FILLERS: usize = 512;

/// The ledger of a single member, opened in this process.
pub(crate) struct LocalLedger {
    pub(crate) handle: RaftStoreHandle,
}

/// A clock that starts at the time of the first commands.
struct LoadClock(Instant);

impl Clock for LoadClock {
    fn now(&self) -> Timestamp {
        let elapsed_ms = i64::try_from(self.0.elapsed().as_millis()).unwrap_or(i64::MAX);
        Timestamp::from_millis(BEGIN_MS.saturating_add(elapsed_ms))
    }
}

impl LocalLedger {
    /// Opens the ledger in `dir`, with a snapshot after every `snapshot_entries` Raft entries.
    pub(crate) async fn open(dir: &Path, snapshot_entries: u64) -> Result<Self> {
        Self::open_with(dir, snapshot_entries, Arc::new(LoadClock(Instant::now()))).await
    }

    pub(crate) async fn open_with(
        dir: &Path,
        snapshot_entries: u64,
        clock: Arc<dyn Clock>,
    ) -> Result<Self> {
        let options = Options {
            snapshot_entries,
            snapshot_tail_entries: snapshot_entries / 5,
            ..Options::new(dir, clock)
        };
        let handle = RaftStore::open(options).await.context("cannot open the ledger")?;
        Ok(Self { handle })
    }

    /// Opens and seals this number of uploads.
    pub(super) async fn fill(&self, records: u64) -> Result<()> {
        let start = Instant::now();
        let mut fillers = JoinSet::new();
        for number in 0..FILLERS {
            let records = (number as u64..records).step_by(FILLERS);
            let mut worker = LocalWorker::new(self, number)?;
            fillers.spawn(async move {
                for _ in records {
                    worker.commit_pair().await?;
                }
                anyhow::Ok(())
            });
        }
        while let Some(ended) = fillers.join_next().await {
            ended.context("a task failed")??;
        }
        let seconds = start.elapsed().as_secs_f64();
        eprintln!("filled with {records} records, {:.0} per second", records as f64 / seconds);
        Ok(())
    }

    /// Returns the index of the last entry in the newest snapshot.
    pub(super) fn snapshot_index(&self) -> Option<u64> {
        self.handle.status()?.report.snapshot
    }

    pub(crate) async fn close(self) {
        self.handle.shutdown().await;
    }
}

/// Sends commands to the ledger without a network.
pub(super) struct LocalWorker {
    handle: RaftStoreHandle,
    commands: Commands,
}

impl LocalWorker {
    pub(super) fn new(ledger: &LocalLedger, number: usize) -> Result<Self> {
        let commands = Commands::new(number, Content::random()?);
        Ok(Self { handle: ledger.handle.clone(), commands })
    }

    async fn commit_pair(&mut self) -> Result<()> {
        let Outcome::UploadOpen { session, .. } = self.handle.submit(self.commands.open()).await?
        else {
            bail!("the upload was not opened")
        };
        match self.handle.submit(self.commands.seal(session.evidence_id)).await? {
            Outcome::Sealed(_) => Ok(()),
            other => bail!("the upload was not sealed: {other:?}"),
        }
    }
}

impl Worker for LocalWorker {
    async fn operate(&mut self, _number: u64) -> Result<Operation> {
        let start = Instant::now();
        self.commit_pair().await?;
        Ok(Operation { bytes: 1, latency: start.elapsed() / 2, to_first_byte: None })
    }
}
