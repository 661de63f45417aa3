use std::{path::Path, sync::Arc, time::Instant};

use anyhow::{Context, Result, bail};
use custos_core::{
    Actor, ChunkSize, DiskId, Epoch, EvidenceId, NodeRecord, PlacementGroupId, RunId, ShardSlot,
    Timestamp,
};
use custos_ledger::{
    Command, Envelope, GetClusterMap, Outcome,
    holdings::{Holding, HoldingRequest, NodeKey},
};
use custos_ports::{Clock, Ledger, LedgerExt};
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
#[derive(Clone)]
pub(crate) struct LocalLedger {
    pub(crate) handle: RaftStoreHandle,
    /// The disks of placement group 0, if a server has used the directory.
    disks: Arc<[DiskId]>,
    key: Arc<NodeKey>,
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
        let (key, mut disks) = (Arc::new(NodeKey::new(&Content::random()?.array())), Vec::new());
        // The generated evidence has no shards, so this takes the place of the only storage node. That
        // node registers a new key at its next start.
        if let Ok(Some(map)) = handle.read(GetClusterMap { newer_than: Epoch(0) }).await
            && let ([node], [group, ..]) = (&map.nodes[..], &map.placement_groups[..])
        {
            let NodeRecord { node_id, name, endpoint, labels, .. } = node.clone();
            let (run, signing_key) = (RunId([0; 16]), Some(key.public()));
            let command =
                Command::RegisterNode { node_id, name, endpoint, labels, run, signing_key };
            let envelope = Commands::new(0, Content::random()?).envelope(command);
            handle.submit(Envelope { actor: Actor::system(), ..envelope }).await?;
            disks.clone_from(&group.slots);
        }
        Ok(Self { handle, disks: disks.into(), key })
    }

    /// Seals an upload that `commands` has opened.
    pub(crate) async fn seal(
        &self,
        commands: &mut Commands,
        evidence_id: EvidenceId,
    ) -> Result<Outcome> {
        let mut envelope = commands.seal(evidence_id);
        if let (Command::Seal { parts, written, .. }, [_, ..]) =
            (&mut envelope.command, &*self.disks)
        {
            let (placement_group, manifest) =
                (PlacementGroupId(0), parts.manifest(ChunkSize::DEFAULT));
            let (slots, runs) =
                ((0..).map(ShardSlot).zip(self.disks.iter()), [0, manifest.chunks + 1]);
            let statement = |(slot, disk): (_, &DiskId)| {
                HoldingRequest { placement_group, evidence_id, slot, manifest }
                    .statement(*disk, &runs)
            };
            let signatures = self.key.sign_batch(&Vec::from_iter(slots.clone().map(statement)));
            let holding = |((slot, disk), signature): ((_, &DiskId), _)| Holding {
                disk: *disk,
                slot,
                runs: runs.into(),
                signature,
            };
            written.holdings = slots.zip(signatures).map(holding).collect();
        }
        Ok(self.handle.submit(envelope).await?)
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
    ledger: LocalLedger,
    commands: Commands,
}

impl LocalWorker {
    pub(super) fn new(ledger: &LocalLedger, number: usize) -> Result<Self> {
        let commands = Commands::new(number, Content::random()?);
        Ok(Self { ledger: ledger.clone(), commands })
    }

    async fn commit_pair(&mut self) -> Result<()> {
        let Outcome::UploadOpen { session, .. } =
            self.ledger.handle.submit(self.commands.open()).await?
        else {
            bail!("the upload was not opened")
        };
        match self.ledger.seal(&mut self.commands, session.evidence_id).await? {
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
