//! Status of the cluster, its nodes and disks, as storage nodes, gateways, clients and the CLI's
//! `--json` output use it.

use serde::Serialize;

use crate::{
    DiskGeneration, DiskId, DiskState, Epoch, ErasureProfile, EvidenceId, FailureDomain, Fullness,
    LedgerMemberId, LedgerMemberState, LogIndex, NodeId, RunId, Timestamp,
    health::Suspicion,
    keys::KeyStatus,
    named::named_enum,
    records::ClockState,
    repair::{DiskRepairReport, RepairStatus},
};

/// The cluster at one moment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct ClusterStatus {
    pub origin: String,
    /// Epoch of the cluster map.
    pub epoch: Epoch,
    pub clock: ClockState,
    /// Every node that ever registered.
    pub nodes: Vec<NodeStatus>,
    /// One summary for each erasure profile and failure domain.
    pub placement_groups: Vec<PlacementGroupSummary>,
    /// Damaged shards that are not repaired.
    pub damaged_shards: u64,
    /// Current and former members of the ledger, in order of ID.
    pub ledger_members: Vec<LedgerMemberStatus>,
    /// Error of the last attempt to query the members.
    pub ledger_unreachable: Option<String>,
    pub repair: RepairStatus,
    /// The version of the protocols that all servers use.
    pub protocol: u32,
    pub keys: KeyStatus,
    /// The quotas of which something was used today.
    pub quotas: Vec<QuotaUse>,
}

/// What a station or unit has uploaded today.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct QuotaUse {
    /// `station/ID` or `org-unit/ID`.
    pub record: String,
    pub bytes: u64,
    pub bytes_max: u64,
}

impl ClusterStatus {
    /// Returns how many digits distinguish the IDs of all nodes and disks; at least 8.
    #[must_use]
    pub fn id_digits(&self) -> usize {
        let mut ids: Vec<String> = self.disks().map(|(_, disk)| disk.id.to_string()).collect();
        ids.extend(self.nodes.iter().map(|node| node.id.to_string()));
        ids.sort_unstable();
        // Copies of a disk have the same ID on another node.
        ids.dedup();
        let common_prefix = |pair: &[String]| {
            pair[0].bytes().zip(pair[1].bytes()).take_while(|(one, other)| one == other).count()
        };
        let longest = ids.windows(2).map(common_prefix).max().unwrap_or(0);
        (longest + 1).max(8)
    }

    pub fn disks(&self) -> impl Iterator<Item = (&NodeStatus, &DiskStatus)> {
        self.nodes.iter().flat_map(|node| node.disks.iter().map(move |disk| (node, disk)))
    }
}

/// Placement groups of one erasure profile and failure domain.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct PlacementGroupSummary {
    /// Data and parity shards.
    pub erasure_profile: ErasureProfile,
    /// Level at which the slots are on different hardware.
    pub failure_domain: FailureDomain,
    pub count: u32,
}

/// A storage node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct NodeStatus {
    pub id: NodeId,
    /// Unique name for people.
    pub name: String,
    /// Address of its internal services; empty if only its own process reaches it.
    pub endpoint: String,
    pub zone: String,
    pub rack: String,
    pub host: String,
    /// Error, if the node does not respond.
    pub unreachable: Option<String>,
    /// Version of its software.
    pub version: Option<String>,
    /// Its disks in the cluster map.
    pub disks: Vec<DiskStatus>,
    /// Configured disks that are not in the cluster map.
    pub unregistered_disks: Vec<UnregisteredDisk>,
}

impl NodeStatus {
    /// Returns the label of a disk for messages: `store-1/disk 2 (0a1b2c3d)`.
    #[must_use]
    pub fn disk_label(&self, disk: &DiskStatus, id_digits: usize) -> String {
        format!("{}/{} ({:.id_digits$})", self.name, disk.name, disk.id.to_string())
    }
}

/// Status that a storage node reports.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeReport {
    pub id: NodeId,
    /// Identifies the process.
    pub run: RunId,
    /// Unique name for people.
    pub name: String,
    /// Version of its software.
    pub version: String,
    /// Epoch of the cluster map that the node knows.
    pub epoch: Epoch,
    /// In the order of the configuration.
    pub disks: Vec<ConfiguredDisk>,
}

/// A disk as its node knows it.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ConfiguredDisk {
    /// Identity; `None` if the disk could not be opened and is not known from before.
    pub id: Option<DiskId>,
    /// 0 if the disk is out of service.
    pub generation: DiskGeneration,
    /// Name and location.
    pub name: String,
    pub report: DiskReport,
}

/// A configured disk that is not in the cluster map, such as a copy of another disk.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct UnregisteredDisk {
    /// Name and location.
    pub name: String,
    /// Why the disk is out of service, and what to do.
    pub reason: String,
}

/// A disk in the cluster map.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct DiskStatus {
    pub id: DiskId,
    /// Name that its node gives it.
    pub name: String,
    pub state: DiskState,
    /// Share of new placement groups in relation to other disks.
    pub weight: u32,
    pub generation: DiskGeneration,
    /// Slots of placement groups on it.
    pub slots: u32,
    /// `None` if the node does not respond or does not have the disk.
    pub report: Option<DiskReport>,
}

named_enum!(
    /// Where a disk keeps its shards.
    DiskKind {
        /// A local directory.
        Local = "local",
        /// A bucket.
        S3 = "s3",
        /// A local directory in front of a bucket.
        Tiered = "tiered",
    }
);

/// Status that a disk reports.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize)]
pub struct DiskReport {
    /// Where it keeps its shards; `None` if it could not be opened.
    pub kind: Option<DiskKind>,
    /// Reason, if the disk is out of service.
    pub offline: Option<String>,
    /// Reason, if the disk is in service but gets no new shards.
    pub suspect: Option<Suspicion>,
    pub shards: u64,
    /// Bytes of their payloads.
    pub payload_bytes: u64,
    /// Bytes that its extents occupy; 0 for a bucket.
    pub stored_bytes: u64,
    /// Size of its file system; 0 for a bucket.
    pub total_bytes: u64,
    /// Free bytes of its file system.
    pub free_bytes: u64,
    pub fullness: Fullness,
    /// Failed reads, writes and syncs since it was opened.
    pub io_errors: u64,
    /// Records and files that it does not recognize and therefore keeps.
    pub quarantined: u64,
    /// Progress of the scrub; `None` if it has none.
    pub scrub: Option<ScrubStatus>,
    pub repair: Option<DiskRepairReport>,
}

/// Progress and settings of a disk's scrub.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct ScrubStatus {
    pub pass_started: Option<Timestamp>,
    /// End of the last complete pass.
    pub pass_ended: Option<Timestamp>,
    /// Shards checked by the last pass.
    pub shards_checked: u64,
    /// Bytes checked by the last pass.
    pub bytes_checked: u64,
    /// Damaged shards found by the last pass.
    pub damaged: u64,
    /// Damaged shards found by all passes.
    pub damaged_total: u64,
    /// Checked share of the disk's shards, in 1/1000.
    pub progress_permille: u32,
    pub bytes_per_second: u64,
    /// Every shard is checked within this period.
    pub period_days: u32,
    /// Whether an administrator paused it.
    pub paused: bool,
}

impl ScrubStatus {
    /// Returns whether a pass has started that has not ended.
    #[must_use]
    pub fn is_running(&self) -> bool {
        self.pass_started.is_some() && self.pass_ended < self.pass_started
    }
}

/// A change of a disk's scrub. Absent settings do not change.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct ScrubChange {
    /// Bytes of payload to check per second, at least 1.
    pub bytes_per_second: Option<u64>,
    /// Every shard is checked within this period, at least 1.
    pub period_days: Option<u32>,
    /// Whether the scrub pauses.
    pub paused: Option<bool>,
    /// Whether a new pass starts now.
    pub start: bool,
}

named_enum!(
    /// Voting role of a member of the Raft group.
    RaftVote {
        Voter = "voter",
        /// The member receives the log but does not vote.
        Learner = "learner",
        /// The member is not in the group.
        None = "none",
    }
);

named_enum!(
    /// Current role of a member of the Raft group.
    RaftRole {
        Leader = "leader",
        Follower = "follower",
        Candidate = "candidate",
        Learner = "learner",
        Stopped = "stopped",
    }
);

/// A current or former member of the ledger's Raft group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct LedgerMemberStatus {
    pub id: LedgerMemberId,
    /// Name for people; `None` if it is not recorded, or the ledger has no leader.
    pub name: Option<String>,
    /// Address for the other members; empty for a single member.
    pub endpoint: String,
    pub vote: RaftVote,
    pub state: Option<LedgerMemberState>,
    /// Error, if the member does not respond.
    pub unreachable: Option<String>,
    /// `None` if the member does not respond.
    pub report: Option<LedgerMemberReport>,
}

/// Status that a ledger member reports. Positions refer to the Raft log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct LedgerMemberReport {
    pub role: RaftRole,
    pub term: u64,
    /// The leader that the member knows.
    pub leader: Option<LedgerMemberId>,
    /// Last entry of its log.
    pub last_log: Option<u64>,
    /// Last applied entry.
    pub applied: Option<u64>,
    /// Last entry of its snapshot.
    pub snapshot: Option<u64>,
    /// Wall clock of the member.
    pub clock: Timestamp,
}

/// A shard that was found damaged and is not repaired yet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct DamagedShard {
    pub disk: DiskId,
    pub placement_group: u32,
    /// The evidence that it belongs to.
    pub evidence: EvidenceId,
    /// A number, or `manifest`.
    pub chunk: String,
    /// Its slot in the placement group.
    pub slot: u32,
    /// 32 hexadecimal digits that distinguish it from other attempts to write the same slot.
    pub salt: String,
    pub damage: String,
    /// Cluster time of the report.
    pub reported_at: Timestamp,
    /// Entry of the custody log that records it.
    pub log_index: LogIndex,
}
