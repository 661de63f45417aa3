use std::{collections::BTreeMap, sync::Arc};

use custos_codec::EvidenceManifest;
use custos_core::{ChunkIndex, EvidenceRecord, limits::PAGE_ITEMS_MAX};
use custos_ledger::{DamageRecord, ListDamage};
use tracing::{Instrument, info_span, warn};

use super::{
    shard_reads::{Finding, FindingState},
    source::ChunkSource,
};
use crate::{Gateway, GatewayError};

impl Gateway {
    /// Starts to repair the recorded damage of evidence in the background. Reads repair what they
    /// find themselves, but a successful read never sees damaged parity shards.
    pub(super) fn repair_recorded(&self, record: EvidenceRecord, manifest: Arc<EvidenceManifest>) {
        let span = info_span!("repair_recorded", evidence = %record.evidence_id);
        let gateway = self.clone();
        let repair = async move {
            if let Err(error) = gateway.repair_damage(&record, &manifest).await {
                warn!(%error, "cannot repair recorded damage");
            }
        };
        tokio::spawn(repair.instrument(span));
    }

    /// Repairs the first page of the recorded damage. Later reads repair the rest.
    async fn repair_damage(
        &self,

        record: &EvidenceRecord,
        manifest: &EvidenceManifest,
    ) -> Result<(), GatewayError> {
        let evidence_id = Some(record.evidence_id);
        let query = ListDamage { after: None, limit: PAGE_ITEMS_MAX, evidence_id };
        let damage = self.read(query).await?;
        if damage.items.is_empty() {
            return Ok(());
        }
        let assigned = self.assigned_disks(record.placement_group, record.profile).await?;
        let mut chunks: BTreeMap<ChunkIndex, (ChunkSource, Vec<Finding>)> = BTreeMap::new();
        for DamageRecord { disk_id: disk, damage, .. } in damage.items {
            let (chunk, slot, what) = (damage.key.chunk, damage.key.slot, damage.what);
            let Some(entry) = manifest.entry(chunk) else { continue };
            let source = ChunkSource::of_evidence(record, chunk, entry);
            // Ignores attempts that are not part of the evidence, and misplaced shards.
            if source.key(slot) == damage.key && assigned.slots().any(|it| it == (slot, disk)) {
                let finding = Finding { slot, disk, what, state: FindingState::Damaged };
                chunks.entry(chunk).or_insert((source, Vec::new())).1.push(finding);
            }
        }
        for (source, findings) in chunks.into_values() {
            self.repair(source, findings);
        }
        Ok(())
    }
}
