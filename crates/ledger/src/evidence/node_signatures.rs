//! Verifies what storage nodes have signed (ADR 27).

use std::collections::{BTreeMap, BTreeSet};

use custos_core::{
    ClusterMap, DiskId, Rejection, RejectionCode, Rule, SealedParts, ShardSlot, UploadSession,
};

use crate::{
    KvRead,
    apply::checks::reject,
    holdings::{Coverage, HOLDINGS_MAX, Holding, HoldingRequest, Verifier, copied_statement},
    repair::ReportCopied,
    stored::cluster::cluster_map,
};

/// Checks that each chunk has enough signed shards. Holdings without a valid signature are ignored,
/// so that one node cannot prevent a seal. Before the cluster has placement groups, nothing is
/// signed, and the custody log shows this.
pub(crate) fn check_holdings(
    kv: &impl KvRead,
    session: &UploadSession,
    parts: &SealedParts,
    holdings: &[Holding],
) -> Result<Coverage, Rejection> {
    if holdings.len() > HOLDINGS_MAX {
        let reason = format!("has {} items; must have at most {HOLDINGS_MAX}", holdings.len());
        return reject(RejectionCode::TooManyItems, Rule::I10, "holdings", reason);
    }
    let UploadSession { placement_group, evidence_id, chunk_size, .. } = *session;
    let Some(group) = cluster_map::placement_group(kv, placement_group) else {
        return Ok(Coverage::default());
    };
    let map = map_of(kv, holdings.iter().map(|it| it.disk));
    let (manifest, mut verifier) = (parts.manifest(chunk_size), Verifier::default());
    let request = HoldingRequest { placement_group, evidence_id, slot: ShardSlot(0), manifest };
    let signed = holdings.iter().filter(|it| it.is_signed(&map, request, &mut verifier));
    let signed: Vec<_> = signed.cloned().collect();
    Coverage::of(&map, &group, manifest, &signed).or_else(|why| {
        reject(RejectionCode::InsufficientDisks, Rule::I1, "holdings", why.to_string())
    })
}

pub(crate) fn check_copied(kv: &impl KvRead, report: &ReportCopied) -> Result<(), Rejection> {
    let ReportCopied { id, signature } = report;
    if Verifier::default().accepts(&map_of(kv, [id.to]), id.to, &copied_statement(*id), signature) {
        return Ok(());
    }
    let reason = format!("is not that of the node of disk {}", id.to);
    reject(RejectionCode::PermissionDenied, Rule::I8, "signature", reason)
}

/// Returns a map with only these disks and their nodes.
fn map_of(kv: &impl KvRead, disks: impl IntoIterator<Item = DiskId>) -> ClusterMap {
    let found = BTreeSet::from_iter(disks).into_iter().filter_map(|id| cluster_map::disk(kv, id));
    let disks: Vec<_> = found.collect();
    let mut nodes = BTreeMap::new();
    for disk in &disks {
        nodes.entry(disk.node_id).or_insert_with(|| cluster_map::node(kv, disk.node_id));
    }
    ClusterMap { nodes: nodes.into_values().flatten().collect(), disks, ..ClusterMap::default() }
}
