//! Collects the signatures of storage nodes that the ledger needs for a seal (ADR 27).

use std::collections::{BTreeMap, BTreeSet};

use custos_codec::{EvidenceManifest, ManifestEntry};
use custos_core::{
    ChunkIndex, DiskId, ErrorKind, ManifestRoot, SealedParts, ShardSlot, UploadSession,
    limits::COMMAND_BYTES_MAX, placement::may_acknowledge,
};
use custos_ledger::holdings::{Coverage, HOLDINGS_MAX, Holding, HoldingRequest, Verifier};
use futures::{StreamExt, stream::FuturesUnordered};
use tokio::time::{Instant, timeout_at};
use tracing::warn;

use super::Upload;
use crate::{
    GatewayError, assigned_disks::AssignedDisks, error::join_failures, playback::ChunkSource,
    stores::Operation,
};

/// The rest of the command is for the parts of the seal.
const HOLDINGS_BYTES_MAX: usize = COMMAND_BYTES_MAX - (8 << 10);
/// How often shards are replaced for one seal.
const REPLACEMENTS_MAX: usize = 3;

impl Upload {
    /// Returns holdings that suffice for the seal. If too many disks do not sign for the shards that
    /// they have acknowledged, these are rebuilt on other disks first. The ledger verifies the
    /// signatures, so that this is needed only if `verifies`, after it has rejected some.
    pub(super) async fn collect_holdings(
        &mut self,
        parts: &SealedParts,
        verifies: bool,
    ) -> Result<Vec<Holding>, GatewayError> {
        let UploadSession { placement_group, evidence_id, profile, chunk_size, .. } = self.session;
        let assigned = self.gateway.assigned_disks(placement_group, profile).await?;
        let (mut rounds, mut excluded) = (0..REPLACEMENTS_MAX, BTreeSet::new());
        loop {
            let signed = std::mem::take(&mut self.early_holdings);
            let (holdings, shortage) =
                self.ask(&assigned, parts.manifest(chunk_size), signed, verifies).await;
            let Some(shortage) = shortage else { return Ok(holdings) };
            let unavailable = |message| GatewayError::new(ErrorKind::Unavailable, message);
            rounds.next().ok_or_else(|| unavailable(shortage.clone()))?;
            warn!(evidence = %evidence_id, shortage, "replacing shards before the seal");
            excluded.extend(self.silent_disks(&assigned, &holdings));
            let replaced = self.replace_unsigned(&assigned, parts, &holdings, &excluded).await;
            replaced.map_err(|error| unavailable(format!("{shortage}; {error}")))?;
        }
    }

    /// Returns the disks that have acknowledged shards and signed for none, and all disks of a node
    /// that has only such disks.
    fn silent_disks(&self, assigned: &AssignedDisks, holdings: &[Holding]) -> Vec<DiskId> {
        let node_of = |disk| assigned.map().disk(disk).map(|it| it.node_id);
        let signed: BTreeSet<_> =
            holdings.iter().filter(|it| !it.runs.is_empty()).map(|it| it.disk).collect();
        let silent: BTreeSet<_> =
            self.holders.iter().map(|it| it.1).filter(|it| !signed.contains(it)).collect();
        let mut nodes: BTreeSet<_> = silent.iter().filter_map(|it| node_of(*it)).collect();
        nodes.retain(|node| !signed.iter().any(|it| node_of(*it) == Some(*node)));
        let of_nodes = assigned.map().disks.iter().filter(|it| nodes.contains(&it.node_id));
        of_nodes.map(|it| it.disk_id).chain(silent).collect()
    }

    /// Asks each disk that has acknowledged a shard, unless it has `signed` with its last write. As
    /// for a write, it waits for a suspect or late one only if the evidence needs it. Also returns
    /// why the holdings do not suffice, if so.
    async fn ask(
        &self,
        assigned: &AssignedDisks,
        manifest: ManifestRoot,
        mut signed: Vec<Holding>,
        verifies: bool,
    ) -> (Vec<Holding>, Option<String>) {
        let UploadSession { placement_group, evidence_id, .. } = self.session;
        let mut holders = Vec::from_iter(self.holders.iter().copied());
        holders.sort_by_key(|(slot, disk)| assigned.disk(*slot) != *disk);
        let late = Instant::now() + self.gateway.inner.options.write_in_time;
        let (mut requests, mut healthy) = (FuturesUnordered::new(), 0);
        let (mut holdings, mut failures) = (Vec::new(), Vec::new());
        for (slot, disk) in holders.into_iter().take(HOLDINGS_MAX) {
            if let Some(at) = signed.iter().position(|it| (it.slot, it.disk) == (slot, disk)) {
                holdings.push(signed.swap_remove(at));
                continue;
            }
            let store = self.gateway.store(disk);
            let is_healthy = store.is_healthy(Operation::Write);
            healthy += usize::from(is_healthy);
            let request = HoldingRequest { placement_group, evidence_id, slot, manifest };
            requests.push(async move {
                let holding = store.sign_holding(&request).await.and_then(|it| {
                    let is_valid = !verifies
                        || it.is_signed(assigned.map(), request, &mut Verifier::default());
                    is_valid
                        .then_some(it)
                        .ok_or_else(|| store.io_error("sign", "the signature is invalid"))
                });
                (is_healthy, holding)
            });
        }

        loop {
            let mut shortage = None;
            if healthy == 0 || Instant::now() >= late {
                fit(&mut holdings);
                let found =
                    Coverage::of(assigned.map(), assigned.placement_group(), manifest, &holdings);
                let Err(why) = found else { return (holdings, None) };
                shortage = Some(format!("{why} ({})", join_failures(&failures)));
            }
            let next = match (healthy, &shortage) {
                (1.., Some(_)) => requests.next().await,
                _ => timeout_at(late, requests.next()).await.ok().flatten(),
            };
            match next {
                Some((is_healthy, result)) => {
                    healthy -= usize::from(is_healthy);
                    result.map_or_else(|it| failures.push(it), |it| holdings.push(it));
                }
                None if shortage.is_some() => return (holdings, shortage),
                None => {}
            }
        }
    }

    /// Completes each chunk that has too few signed shards.
    async fn replace_unsigned(
        &mut self,
        assigned: &AssignedDisks,
        parts: &SealedParts,
        holdings: &[Holding],
        excluded: &BTreeSet<DiskId>,
    ) -> Result<(), GatewayError> {
        let (root, profile) = (parts.manifest(self.session.chunk_size), self.session.profile);
        let chunks = self.manifest.iter().zip(0..).map(|((entry, _), index)| {
            (ChunkIndex(index), *entry, self.session.chunk_size.chunk_len(index, parts.size))
        });
        let manifest = EvidenceManifest::of_root(root).entry(ChunkIndex::MANIFEST);
        let manifest =
            manifest.map(|it| (ChunkIndex::MANIFEST, it, EvidenceManifest::stored_len(root)));
        let all: Vec<(ChunkIndex, ManifestEntry, usize)> = chunks.chain(manifest).collect();
        for ((chunk, entry, plain_len), position) in all.into_iter().zip(0..) {
            let signed = holdings.iter().filter(|it| it.has(position));
            let durable: BTreeMap<ShardSlot, _> = signed.map(|it| (it.slot, it.disk)).collect();
            let domains: Vec<_> = durable.values().map(|disk| assigned.domain(*disk)).collect();
            if !may_acknowledge(profile, &domains) {
                let source = ChunkSource {
                    plain_len,
                    ..ChunkSource::of_upload(&self.session, chunk, entry)
                };
                let completed = self.complete_chunk(source, durable, excluded.clone()).await?;
                self.holders.extend(completed);
            }
        }
        Ok(())
    }
}

/// Drops the longest holdings until the rest fits into a command. They are those of fallback disks
/// with scattered chunks, or of a node that wants to prevent the seal.
fn fit(holdings: &mut Vec<Holding>) {
    holdings.sort_by_cached_key(|it| it.encode().len());
    let mut bytes = 0;
    holdings.retain(|it| {
        // With the tag and the length of its field.
        bytes += it.encode().len() + 4;
        bytes <= HOLDINGS_BYTES_MAX
    });
}
