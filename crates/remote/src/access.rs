//! What the nodes of a cluster may do, by role. Anything that is not listed is rejected
//! (invariant I8).

use custos_core::{
    ClusterMap, DiskId, NodeId,
    NodeRole::{self, Gateway, Ledger, Storage},
    PlacementGroupId, Rule,
};
use custos_ledger::{
    Command, Query,
    maintenance::MaintenanceCommand,
    proofs::{GetSignedCheckpoint, ProofQuery},
};
use custos_wire::WireError;
use tonic::Extensions;

pub use crate::authorized::{Authorized, RejectionLog, record_rejection};
pub use crate::key_check::{KeyChecked, KeyChecks};
use crate::{identity::rejected, node_of};

/// The internal calls, and the roles that may make them.
pub const CALLS: [(&str, &[NodeRole]); 25] = [
    ("/custos.internal.v1.LedgerService/Submit", &[Storage, Gateway]),
    ("/custos.internal.v1.LedgerService/Query", &[Storage, Gateway]),
    ("/custos.internal.v1.LedgerService/ListMembers", &[Gateway]),
    ("/custos.internal.v1.LedgerService/RemoveMember", &[Gateway]),
    ("/custos.internal.v1.LedgerService/TransferLeadership", &[Gateway]),
    ("/custos.internal.v1.LedgerService/Backup", &[Gateway]),
    ("/custos.internal.v1.RaftService/Call", &[Ledger]),
    ("/custos.internal.v1.RaftService/Exchange", &[Ledger]),
    ("/custos.internal.v1.RaftService/Join", &[Ledger]),
    ("/custos.internal.v1.RaftService/Sign", &[Ledger]),
    ("/custos.internal.v1.RaftService/CompareSigned", &[Ledger]),
    ("/custos.internal.v1.RaftService/GetBackupKeyId", &[Ledger]),
    ("/custos.internal.v1.ShardService/Write", &[Gateway]),
    // `check_shard_reader` limits storage nodes to their placement groups.
    ("/custos.internal.v1.ShardService/Read", &[Gateway, Storage]),
    ("/custos.internal.v1.ShardService/List", &[Gateway, Storage]),
    ("/custos.internal.v1.ShardService/ListAll", &[Gateway, Storage]),
    ("/custos.internal.v1.ShardService/Verify", &[Gateway]),
    ("/custos.internal.v1.ShardService/Prove", &[Gateway, Storage]),
    ("/custos.internal.v1.ShardService/SignHolding", &[Gateway]),
    ("/custos.internal.v1.ShardService/Remove", &[Gateway]),
    ("/custos.internal.v1.ShardService/ListQuarantinedItems", &[Gateway]),
    // Storage nodes look for another process with their own identity.
    ("/custos.internal.v1.ShardService/GetStatus", &[Storage, Gateway]),
    ("/custos.internal.v1.ShardService/UpdateScrubSettings", &[Gateway]),
    ("/custos.internal.v1.ShardService/AddDisk", &[Gateway]),
    ("/custos.internal.v1.ShardService/DetachDisk", &[Gateway]),
];

/// Returns the roles that may make an internal call, given as the path of its URI.
#[must_use]
pub fn callers(path: &str) -> &'static [NodeRole] {
    CALLS.iter().find(|(call, _)| *call == path).map_or(&[], |(_, roles)| roles)
}

/// Returns the roles that may submit a command over the network. A node with several roles acts in
/// the first of them.
#[must_use]
pub fn submitters(command: &Command) -> &'static [NodeRole] {
    match command {
        // Only a member of the ledger itself submits these, at its start.
        Command::InitCluster { .. } | Command::RestoreLedger { .. } => &[],
        // Only `RemoveMember` submits it, after the member has left the Raft group.
        Command::RetireLedgerMember { .. } => &[],
        // The member that has collected the signatures submits it.
        Command::Publish(_) => &[],
        Command::Maintenance(command) => match &**command {
            // Members of the ledger submit these themselves.
            MaintenanceCommand::ReportEndorsers(_) | MaintenanceCommand::PublishProvider(_) => &[],
            MaintenanceCommand::ReportProcess(it) if it.is_ledger_member => &[],
            MaintenanceCommand::ReportProcess(it) if it.kek.is_none() => &[Storage],
            _ => &[Gateway],
        },
        Command::AdmitLedgerMember { .. } => &[Ledger],
        Command::RegisterNode { .. } | Command::RegisterDisks { .. } => &[Storage],
        Command::ReportDamage { .. }
        | Command::ReportRepair { .. }
        | Command::RecordRejection { .. } => &[Gateway, Storage],
        Command::Repair(command) if command.reporting_disk().is_some() => &[Storage],
        Command::Repair(_)
        | Command::OpenUpload { .. }
        | Command::Seal { .. }
        | Command::ConfirmReadBack(_)
        | Command::AbortUpload { .. }
        | Command::RecordView { .. }
        | Command::RecordWatch { .. }
        | Command::Token(_)
        | Command::Derived(_)
        | Command::RemoveDisk { .. }
        | Command::ReleaseDisk { .. }
        | Command::RevokeNode { .. }
        | Command::CreatePlacementGroups { .. }
        | Command::AdoptKey { .. }
        | Command::Records { .. }
        | Command::AdvanceClock
        | Command::RecoverEvidence(_)
        | Command::RecordBackup => &[Gateway],
    }
}

/// Returns whether a command of the storage node `name` is about itself and its own disks.
#[must_use]
pub fn is_about_own_node(map: &ClusterMap, name: &str, command: &Command) -> bool {
    let is_own = |id: NodeId| map.node(id).is_some_and(|node| node.name == name);
    match command {
        Command::RegisterNode { node_id, name: given, .. } => {
            given == name && (map.node(*node_id).is_none() || is_own(*node_id))
        }
        Command::RegisterDisks { node_id, .. } => is_own(*node_id),
        Command::RecordRejection { .. } | Command::Maintenance(_) => true,
        Command::ReportDamage { disk_id, .. } | Command::ReportRepair { disk_id, .. } => {
            map.disk(*disk_id).is_some_and(|disk| is_own(disk.node_id))
        }
        Command::Repair(command) => {
            let disk = command.reporting_disk().and_then(|disk| map.disk(disk));
            disk.is_some_and(|disk| is_own(disk.node_id))
        }
        _ => false,
    }
}

/// Returns the roles that may send a query. Storage nodes read the cluster map, and what they need
/// to check writes and deletions and to repair, but no records.
#[must_use]
pub fn readers(query: &Query) -> &'static [NodeRole] {
    match query {
        Query::Cluster
        | Query::ClusterMap { .. }
        | Query::ListDamage(_)
        | Query::Checkpoint
        | Query::ProveConsistency(_)
        | Query::Proof(ProofQuery::GetSignedCheckpoint(GetSignedCheckpoint { min_size: 1 }))
        | Query::GroupItems(_)
        | Query::RepairCounts { .. }
        | Query::ShardPolicy(_) => &[Storage, Gateway],
        Query::Entries(_)
        | Query::Evidence(_)
        | Query::EvidenceSummary(_)
        | Query::Upload(_)
        | Query::ListEvidence(_)
        | Query::ProveInclusion(_)
        | Query::Proof(_)
        | Query::LedgerMembers
        | Query::Records(_)
        | Query::Changes(_)
        | Query::Token(_)
        | Query::Links
        | Query::Inspections(_)
        | Query::Details(_)
        | Query::Derived(_)
        | Query::CaseRecordings(_)
        | Query::Find(_)
        | Query::Zone(_)
        | Query::Filing(_)
        | Query::Preview(_)
        | Query::Maintenance
        | Query::Settings
        | Query::ApprovalKeys
        | Query::Tasks(_)
        | Query::Alarms(_)
        | Query::CopyFailures(_)
        | Query::Accounts(_)
        | Query::FindEntries(_)
        | Query::Standings(_)
        | Query::Consequences(_)
        | Query::Releases
        | Query::Staffing
        | Query::Invitation(_)
        | Query::SignOn
        | Query::Permissions(_)
        | Query::References(_)
        | Query::Search(_)
        | Query::Statistics(_)
        | Query::Counted(_)
        | Query::By { .. } => &[Gateway],
    }
}

/// Checks that the caller may list and read the shards of a placement group, or of all if `None`. A
/// storage node must have or receive a slot of the group.
///
/// # Errors
/// If it may not.
pub fn check_shard_reader(
    caller: &Extensions,
    map: &ClusterMap,
    placement_group: Option<PlacementGroupId>,
) -> Result<(), WireError> {
    let node = node_of(caller, &[Gateway, Storage])?;
    let is_own = |disk: &DiskId| {
        let owner = map.disk(*disk).and_then(|disk| map.node(disk.node_id));
        owner.is_some_and(|owner| owner.name == node.name)
    };
    let group = placement_group.and_then(|id| map.placement_group(id));
    if node.role == Gateway || group.is_some_and(|group| group.holders().any(|(_, it)| is_own(&it)))
    {
        return Ok(());
    }
    Err(rejected(
        Rule::I8,
        format!("is that of node {node}, which has no slot in the placement group"),
    ))
}

/// Returns whether the caller is a storage node of the cluster. Each can have shards of any evidence
/// from fallback writes, and needs the manifest to decide which of them count.
#[must_use]
pub fn is_manifest_reader(caller: &Extensions, map: &ClusterMap) -> bool {
    node_of(caller, &[Storage]).is_ok_and(|node| map.nodes.iter().any(|it| it.name == node.name))
}
