use std::{collections::HashSet, sync::Arc};

use custos_core::{Actor, DiskId, ShardDamage};
use custos_ledger::Command;
use custos_ports::{ShardKey, ShardWrite, WritePurpose};
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tracing::{Instrument, info, info_span, warn};

use super::{
    rebuild::EncodedShard,
    shard_reads::{Finding, FindingState},
    source::{ChunkSource, RepairContext},
};
use crate::{Gateway, GatewayError};

/// Chunks that wait for repair or are in repair. Later reads find dropped ones again.
const QUEUED_MAX: usize = 256;
/// Concurrent repairs. The limit is low, because playback has priority.
const RUNNING_MAX: usize = 2;
/// Longest damage report, well below the limit of the ledger.
const REPORT_CHARS_MAX: usize = 120;

/// The repair queue of a gateway.
pub(crate) struct Repairs {
    queue: Arc<Semaphore>,
    running: Arc<Semaphore>,
    /// Shards in the queue. Several reads can find the same damage.
    pending: Mutex<HashSet<(DiskId, ShardKey)>>,
}

impl Default for Repairs {
    fn default() -> Self {
        Self {
            queue: Arc::new(Semaphore::new(QUEUED_MAX)),
            running: Arc::new(Semaphore::new(RUNNING_MAX)),
            pending: Mutex::default(),
        }
    }
}

/// The repair of one chunk.
struct Repair {
    gateway: Gateway,
    source: ChunkSource,
    context: RepairContext,
    findings: Vec<Finding>,
    _queued: OwnedSemaphorePermit,
}

impl Gateway {
    /// Starts to repair shards in the background: reports the damage, encodes the shards again and
    /// writes them.
    pub(super) fn repair(&self, source: ChunkSource, mut findings: Vec<Finding>) {
        let Some(context) = source.repair_context else { return };
        if findings.is_empty() {
            return;
        }
        let repairs = &self.inner.repairs;
        let Ok(queued) = repairs.queue.clone().try_acquire_owned() else {
            self.metrics().repairs_dropped.inc();
            return;
        };
        let mut pending = repairs.pending.lock();
        findings.retain(|found| pending.insert((found.disk, source.key(found.slot))));
        drop(pending);
        if findings.is_empty() {
            return;
        }
        let repair = Repair { gateway: self.clone(), source, context, findings, _queued: queued };
        let span = info_span!("repair", evidence = %source.evidence_id, chunk = %source.chunk);
        tokio::spawn(repair.run().instrument(span));
    }
}

impl Repair {
    async fn run(self) {
        let running = self.gateway.inner.repairs.running.clone();
        let _running = running.acquire_owned().await.expect("the semaphore is never closed");
        self.report_damage().await;
        let metrics = self.gateway.metrics();
        let slots: Vec<_> = self.findings.iter().map(|found| found.slot).collect();
        let recoded = match self.gateway.recode(self.source, &slots).await {
            Ok(recoded) => recoded,
            Err(error) => {
                metrics.repairs_failed.inc();
                warn!(%error, "cannot repair a chunk");
                return;
            }
        };
        for (found, shard) in self.findings.iter().zip(recoded.shards) {
            let (slot, disk) = (found.slot, found.disk);
            match self.write_and_verify(found, shard).await {
                Ok(()) => {
                    metrics.repaired_shards.inc();
                    info!(%slot, %disk, "shard repaired");
                }
                Err(error) => {
                    metrics.repairs_failed.inc();
                    warn!(%slot, %disk, %error, "cannot repair a shard");
                }
            }
        }
    }

    async fn report_damage(&self) {
        for found in &self.findings {
            // The seal already records how many shards are missing.
            if found.state == FindingState::Missing && self.context.missing_at_seal > 0 {
                continue;
            }
            let key = self.source.key(found.slot);
            // The ledger accepts a single line.
            let text = found.what.chars().map(|c| if c.is_control() { ' ' } else { c });
            let damage = ShardDamage { key, what: text.take(REPORT_CHARS_MAX).collect() };
            let command = Command::ReportDamage { disk_id: found.disk, damage };
            if let Err(error) = self.gateway.submit(&Actor::system(), command).await {
                // The repair continues. If it fails, a later read or scrub reports the damage.
                warn!(%error, %key, disk = %found.disk, "cannot report damage");
            }
        }
    }

    async fn write_and_verify(
        &self,
        found: &Finding,
        shard: EncodedShard,
    ) -> Result<(), GatewayError> {
        let key = self.source.key(found.slot);
        let store = self.gateway.store(found.disk);
        let write = ShardWrite {
            key,
            retain_until: self.context.retain_until,
            purpose: WritePurpose::Backfill,
            header: shard.header,
            payload: shard.payload,
        };
        store.write(write).await?;
        store.verify(&key).await?;
        // Sent even if this repair reported no damage: a scrub or another read may have.
        let command = Command::ReportRepair { disk_id: found.disk, key };
        self.gateway.submit(&Actor::system(), command).await?;
        Ok(())
    }
}

impl Drop for Repair {
    fn drop(&mut self) {
        let mut pending = self.gateway.inner.repairs.pending.lock();
        for found in &self.findings {
            pending.remove(&(found.disk, self.source.key(found.slot)));
        }
    }
}
