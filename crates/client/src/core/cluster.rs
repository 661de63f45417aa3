//! The cluster map: storage nodes, disks, and the disk of each slot of a placement group.

use std::collections::BTreeSet;

use crate::core::{
    DiskGeneration, DiskId, Epoch, ErasureProfile, LedgerMemberId, NodeId, NodeIdentity,
    PlacementGroupId, RunId, ShardSlot, Timestamp,
    named::named_enum,
    repair::{MoveId, RepairState, SlotMove, SlotSet},
};

named_enum!(
    /// Hardware that fails together, largest first.
    FailureDomain {
        /// A building or site.
        Zone = "zone",
        /// A rack or power circuit.
        Rack = "rack",
        Host = "host",
        /// A disk or bucket.
        Disk = "disk",
    }
);

/// Location of a node. Labels have at most 64 bytes. All nodes without a zone share one zone, and
/// those without a rack share one rack.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Default)]
pub struct Labels {
    pub zone: String,
    /// Unique within the zone.
    pub rack: String,
    /// Never empty in the map. Nodes on the same machine have the same host.
    pub host: String,
}

/// A storage node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeRecord {
    pub node_id: NodeId,
    /// Unique in the cluster, at most 64 bytes.
    pub name: String,
    /// URL of the internal services, such as `https://10.0.0.7:7400`; empty if they are reachable
    /// only within the process.
    pub endpoint: String,
    pub labels: Labels,
    /// The process that registered last.
    pub run: RunId,
    /// The Ed25519 key with which that process signs for its shards; `None` if the node is revoked.
    pub signing_key: Option<[u8; 32]>,
    /// Cluster time of the first registration.
    pub registered_at: Timestamp,
}

named_enum!(
    DiskState {
        /// The disk stores and returns shards.
        InService = "in-service",
        /// The disk was detached from its node. Any node can take it into service.
        Released = "released",
        /// The disk was removed permanently. Its ID is never reused.
        Removed = "removed",
    }
);

/// A disk or bucket.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DiskRecord {
    pub disk_id: DiskId,
    /// The node that has the disk, or had it before it was released.
    pub node_id: NodeId,
    /// Name from the node's configuration, such as `disk 3`, at most 64 bytes.
    pub name: String,
    /// Share of new placement groups relative to other disks: capacity in GiB, at least 1.
    pub weight: u32,
    pub generation: DiskGeneration,
    /// Identifies the opening of the disk that created this generation.
    pub opening: RunId,
    pub state: DiskState,
}

/// n slots, each on a disk in a different failure domain.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PlacementGroupRecord {
    pub placement_group_id: PlacementGroupId,
    pub profile: ErasureProfile,
    /// Level at which the slots are in different failure domains.
    pub level: FailureDomain,
    /// The disk of each slot.
    pub slots: Vec<DiskId>,
    /// Epoch of the last change of `slots`. Requests with an older epoch are rejected.
    pub epoch: Epoch,
    /// At most one for each slot.
    pub moves: Vec<SlotMove>,
}

impl PlacementGroupRecord {
    #[must_use]
    pub fn disk(&self, slot: ShardSlot) -> Option<DiskId> {
        self.slots.get(usize::from(slot.0)).copied()
    }

    /// Returns each slot with its assigned disk.
    pub fn assignments(&self) -> impl Iterator<Item = (ShardSlot, DiskId)> + '_ {
        (0..).map(ShardSlot).zip(self.slots.iter().copied())
    }

    /// Returns each slot with its assigned disk, and each moving slot with its receiving disk.
    pub fn holders(&self) -> impl Iterator<Item = (ShardSlot, DiskId)> + '_ {
        self.assignments().chain(self.moves.iter().map(|it| (it.slot, it.to)))
    }

    /// Returns the slot that a disk has or receives.
    #[must_use]
    pub fn slot_on(&self, disk: DiskId) -> Option<ShardSlot> {
        self.holders().find(|(_, holder)| *holder == disk).map(|(slot, _)| slot)
    }

    #[must_use]
    pub fn move_of(&self, slot: ShardSlot) -> Option<&SlotMove> {
        self.moves.iter().find(|it| it.slot == slot)
    }

    /// Returns the move if it is in progress.
    #[must_use]
    pub fn find_move(&self, id: MoveId) -> Option<&SlotMove> {
        self.moves.iter().find(|it| it.id(self.placement_group_id) == id)
    }
}

/// A node whose certificates are worthless if they were issued before the revocation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RevokedNode {
    pub identity: NodeIdentity,
    /// In cluster time.
    pub revoked_at: Timestamp,
}

/// The cluster at one epoch. Each list is sorted by ID.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ClusterMap {
    pub epoch: Epoch,
    pub nodes: Vec<NodeRecord>,
    /// Includes released and removed disks.
    pub disks: Vec<DiskRecord>,
    pub placement_groups: Vec<PlacementGroupRecord>,
    pub revoked_nodes: Vec<RevokedNode>,
    pub repair: RepairState,
}

/// Identifies a failure domain. Disks in the same domain fail together.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct FailureDomainId(pub String);

impl ClusterMap {
    #[must_use]
    pub fn node(&self, id: NodeId) -> Option<&NodeRecord> {
        find(&self.nodes, |node| node.node_id.cmp(&id))
    }

    #[must_use]
    pub fn disk(&self, id: DiskId) -> Option<&DiskRecord> {
        find(&self.disks, |disk| disk.disk_id.cmp(&id))
    }

    #[must_use]
    pub fn placement_group(&self, id: PlacementGroupId) -> Option<&PlacementGroupRecord> {
        find(&self.placement_groups, |placement_group| placement_group.placement_group_id.cmp(&id))
    }

    /// Returns whether a certificate that names `node` and was issued at `issued_at` is revoked.
    #[must_use]
    pub fn is_revoked(&self, node: &NodeIdentity, issued_at: Timestamp) -> bool {
        let revoked = self.revoked_nodes.iter().find(|revoked| revoked.identity == *node);
        revoked.is_some_and(|revoked| issued_at <= revoked.revoked_at)
    }

    pub fn placement_groups_of(
        &self,
        profile: ErasureProfile,
    ) -> impl Iterator<Item = &PlacementGroupRecord> {
        self.placement_groups.iter().filter(move |group| group.profile == profile)
    }

    pub fn disks_in_service(&self) -> impl Iterator<Item = &DiskRecord> {
        self.disks.iter().filter(|disk| disk.state == DiskState::InService)
    }

    /// Returns all moves in progress.
    pub fn moves(&self) -> impl Iterator<Item = (&PlacementGroupRecord, &SlotMove)> {
        self.placement_groups.iter().flat_map(|group| group.moves.iter().map(move |it| (group, it)))
    }

    /// Returns the slots of a placement group whose disks are absent.
    #[must_use]
    pub fn absent_slots(&self, group: &PlacementGroupRecord) -> SlotSet {
        let absent = group.assignments().filter(|(_, disk)| self.repair.is_absent(*disk));
        absent.map(|(slot, _)| slot).collect()
    }

    /// Returns the name of a disk with that of its node: `store-1/disk 2`.
    #[must_use]
    pub fn disk_name(&self, id: DiskId) -> String {
        let named = self.disk(id).and_then(|disk| Some((self.node(disk.node_id)?, disk)));
        named.map_or_else(|| id.to_string(), |(node, disk)| format!("{}/{}", node.name, disk.name))
    }

    /// Returns the failure domain of a disk. An unknown disk is a failure domain by itself.
    #[must_use]
    pub fn domain_of(&self, disk: DiskId, level: FailureDomain) -> FailureDomainId {
        let labels =
            self.disk(disk).and_then(|disk| self.node(disk.node_id)).map(|node| &node.labels);
        match (level, labels) {
            (FailureDomain::Disk, _) | (_, None) => FailureDomainId(disk.to_string()),
            (FailureDomain::Zone, Some(labels)) => FailureDomainId(labels.zone.clone()),
            (FailureDomain::Rack, Some(labels)) => {
                FailureDomainId(format!("{}/{}", labels.zone, labels.rack))
            }
            (FailureDomain::Host, Some(labels)) => FailureDomainId(labels.host.clone()),
        }
    }

    /// Returns the failure domains with a disk in service.
    #[must_use]
    pub fn domains(&self, level: FailureDomain) -> BTreeSet<FailureDomainId> {
        self.disks_in_service().map(|disk| self.domain_of(disk.disk_id, level)).collect()
    }
}

fn find<T>(items: &[T], order: impl Fn(&T) -> std::cmp::Ordering) -> Option<&T> {
    items.binary_search_by(order).ok().map(|at| &items[at])
}

/// A ledger node that is, or was, a member of the ledger's Raft group.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LedgerMember {
    pub id: LedgerMemberId,
    /// Unique among admitted members, at most 64 bytes.
    pub name: String,
    /// URL of the internal services, such as `https://10.0.0.7:7400`. It can be empty only for a
    /// single member.
    pub endpoint: String,
    /// Random bytes that identify the member's directory.
    pub token: [u8; 16],
    pub state: LedgerMemberState,
    /// In cluster time.
    pub admitted_at: Timestamp,
}

named_enum!(
    LedgerMemberState {
        /// The member votes or is about to.
        Admitted = "admitted",
        /// The member was removed permanently. Its ID is never reused.
        Retired = "retired",
    }
);
