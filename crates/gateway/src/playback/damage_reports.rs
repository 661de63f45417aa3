//! Reports the missing and corrupt shards that reads find. Their storage nodes repair them.

use std::collections::HashSet;

use custos_core::{Actor, DiskId, ShardDamage, ShardKey};
use custos_ledger::{Command, GetShardPolicy};
use custos_ports::ShardError;
use parking_lot::Mutex;
use tracing::warn;

use super::{
    shard_reads::{Finding, FindingState},
    source::ChunkSource,
};
use crate::{Gateway, GatewayError};

/// Reports in progress. Later reads and the scrub find dropped ones again.
const REPORTS_MAX: usize = 256;
/// Longest report, well below the limit of the ledger.
const REPORT_CHARS_MAX: usize = 120;

/// The shards that are being reported. Several reads can find the same damage.
pub(crate) type DamageReports = Mutex<HashSet<(DiskId, ShardKey)>>;

impl Gateway {
    /// Reports shards in the background.
    pub(super) fn report_damage(&self, source: ChunkSource, findings: Vec<Finding>) {
        for found in findings {
            let (disk, key) = (found.disk, source.key(found.slot));
            let mut reports = self.inner.damage_reports.lock();
            if reports.len() < REPORTS_MAX && reports.insert((disk, key)) {
                let gateway = self.clone();
                tokio::spawn(async move {
                    if let Err(error) = gateway.report_finding(key, found).await {
                        warn!(%error, %key, %disk, "cannot report damage");
                    }
                    gateway.inner.damage_reports.lock().remove(&(disk, key));
                });
            }
        }
    }

    async fn report_finding(&self, key: ShardKey, found: Finding) -> Result<(), GatewayError> {
        if found.state == FindingState::Missing && !self.is_lost(key, found.disk).await? {
            return Ok(());
        }
        // The ledger accepts a single line.
        let text = found.what.chars().map(|c| if c.is_control() { ' ' } else { c });
        let damage = ShardDamage { key, what: text.take(REPORT_CHARS_MAX).collect() };
        let command = Command::ReportDamage { disk_id: found.disk, damage };
        self.submit(&Actor::system(), command).await.map(drop)
    }

    /// Returns false for a shard that is missing because it has moved or has not arrived yet.
    async fn is_lost(&self, key: ShardKey, disk: DiskId) -> Result<bool, GatewayError> {
        let policy = self.read(GetShardPolicy(key.evidence_id)).await?;
        if policy.manifest.is_none() || policy.incomplete.contains(key.slot) {
            return Ok(false);
        }
        let is_missing =
            matches!(self.store(disk).verify(&key).await, Err(ShardError::NotFound { .. }));
        let map = self.inner.deps.cluster.refresh().await?;
        let assigned = map.placement_group(key.placement_group).and_then(|it| it.disk(key.slot));
        Ok(is_missing && assigned == Some(disk))
    }
}
