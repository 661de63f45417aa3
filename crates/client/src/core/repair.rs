//! State and status of repair: slot moves, absent disks and incomplete evidence (invariant I9,
//! ADR 19).

use serde::Serialize;

use crate::core::{
    DiskId, Epoch, NodeId, PlacementGroupId, ShardSlot, Timestamp, named::named_enum,
};

named_enum!(
    /// Why a slot moves, most urgent first.
    MoveReason {
        /// Its disk has failed or has been absent for too long.
        Repair = "repair",
        /// Its disk has no space for shards that belong there.
        Full = "full",
        Drain = "drain",
        Rebalance = "rebalance",
    }
);

/// A slot that moves. It stays assigned to its old disk until the move is done.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SlotMove {
    pub slot: ShardSlot,
    /// The receiving disk.
    pub to: DiskId,
    pub reason: MoveReason,
    /// Epoch in which the move began. It distinguishes the moves of a slot.
    pub epoch: Epoch,
    pub started_at: Timestamp,
    /// The receiving node has reported that it has all shards.
    pub copied: bool,
}

impl SlotMove {
    #[must_use]
    pub fn id(&self, placement_group: PlacementGroupId) -> MoveId {
        MoveId { placement_group, slot: self.slot, to: self.to, epoch: self.epoch }
    }
}

/// Identifies a [`SlotMove`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct MoveId {
    pub placement_group: PlacementGroupId,
    pub slot: ShardSlot,
    pub to: DiskId,
    pub epoch: Epoch,
}

/// A move that has not begun.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PlannedMove {
    pub placement_group: PlacementGroupId,
    pub slot: ShardSlot,
    pub from: DiskId,
    pub to: DiskId,
    pub reason: MoveReason,
}

/// A set of slots of one placement group. Bit i is slot i.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct SlotSet(pub u32);

impl SlotSet {
    fn bit(slot: ShardSlot) -> u32 {
        1_u32.checked_shl(slot.0.into()).unwrap_or(0)
    }

    #[must_use]
    pub fn contains(self, slot: ShardSlot) -> bool {
        self.0 & Self::bit(slot) != 0
    }

    #[must_use]
    pub fn with(self, slot: ShardSlot) -> Self {
        Self(self.0 | Self::bit(slot))
    }

    #[must_use]
    pub fn union(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    #[must_use]
    pub fn without(self, slot: ShardSlot) -> Self {
        Self(self.0 & !Self::bit(slot))
    }

    #[must_use]
    pub fn len(self) -> usize {
        self.0.count_ones() as usize
    }

    #[must_use]
    pub fn is_empty(self) -> bool {
        self.0 == 0
    }
}

impl FromIterator<ShardSlot> for SlotSet {
    fn from_iter<I: IntoIterator<Item = ShardSlot>>(slots: I) -> Self {
        slots.into_iter().fold(Self::default(), Self::with)
    }
}

/// The sealed evidence of a placement group.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GroupUsage {
    pub placement_group: PlacementGroupId,
    pub chunks: u64,
    /// Approximate bytes of each slot.
    pub slot_bytes: u64,
}

/// Chunks of sealed evidence whose shards may not all be on their assigned disks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct IncompleteChunks {
    pub placement_group: PlacementGroupId,
    /// The slots that their disks have yet to complete.
    pub slots: SlotSet,
    /// Most shards that a chunk lacks; the others are on other disks. More than m if a chunk could
    /// not be rebuilt.
    pub missing: usize,
    pub chunks: u64,
}

/// What the ledger counts for repair. The lists are sorted by placement group.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct RepairCounts {
    /// Without empty placement groups.
    pub usage: Vec<GroupUsage>,
    pub incomplete: Vec<IncompleteChunks>,
    pub damaged_shards: u64,
}

impl RepairCounts {
    #[must_use]
    pub fn usage_of(&self, placement_group: PlacementGroupId) -> GroupUsage {
        match self.usage.binary_search_by_key(&placement_group, |it| it.placement_group) {
            Ok(at) => self.usage[at],
            Err(_) => GroupUsage { placement_group, chunks: 0, slot_bytes: 0 },
        }
    }

    pub fn incomplete_of(&self, id: PlacementGroupId) -> impl Iterator<Item = &IncompleteChunks> {
        let first = self.incomplete.partition_point(|it| it.placement_group < id);
        self.incomplete[first..].iter().take_while(move |it| it.placement_group == id)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct RepairSettings {
    pub paused: bool,
    /// Bytes that the repair of one receiving disk reads and writes.
    pub bytes_per_second: u64,
    /// The slots of an absent disk move after this time.
    pub delay_seconds: u32,
}

impl Default for RepairSettings {
    fn default() -> Self {
        Self { paused: false, bytes_per_second: 128 << 20, delay_seconds: 600 }
    }
}

/// A disk that does not serve its shards.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Absence {
    pub disk: DiskId,
    /// Clock of the gateway that noticed it.
    pub since: Timestamp,
    /// Its node reports that it has failed or was replaced.
    pub failed: bool,
    /// An administrator has resumed repair since, so it does not wait for other absent disks.
    pub confirmed: bool,
}

/// Planned work on a node. Until its end, the disks of the node can be absent without repair.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct Maintenance {
    pub node: NodeId,
    pub until: Timestamp,
}

/// The part of the cluster map from which moves are planned. Each list is sorted by ID.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct RepairState {
    pub settings: RepairSettings,
    pub absent: Vec<Absence>,
    /// Disks whose slots move away, and that get no new ones.
    pub draining: Vec<DiskId>,
    pub maintenance: Vec<Maintenance>,
}

impl RepairState {
    #[must_use]
    pub fn absence(&self, disk: DiskId) -> Option<&Absence> {
        self.absent.binary_search_by_key(&disk, |it| it.disk).ok().map(|at| &self.absent[at])
    }

    #[must_use]
    pub fn is_absent(&self, disk: DiskId) -> bool {
        self.absence(disk).is_some()
    }

    /// Returns whether a disk is absent and is not expected to return.
    #[must_use]
    pub fn is_abandoned(&self, disk: DiskId) -> bool {
        self.absence(disk).is_some_and(|it| it.failed || self.is_draining(disk))
    }

    #[must_use]
    pub fn is_draining(&self, disk: DiskId) -> bool {
        self.draining.binary_search(&disk).is_ok()
    }
}

/// What repair has done for one disk since the disk was opened.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize)]
pub struct DiskRepairReport {
    pub read_bytes: u64,
    pub written_bytes: u64,
    /// Recent rate of writes.
    pub bytes_per_second: u64,
    /// Bytes that it has of the slots that it receives.
    pub received_bytes: u64,
    /// Error of the task that has failed for the longest time.
    pub error: Option<String>,
    pub failing_seconds: u64,
}

/// Redundancy and repair of the cluster at one moment.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize)]
pub struct RepairStatus {
    /// Every shard of sealed evidence is on its assigned disk, and all these disks respond.
    pub fully_redundant: bool,
    pub settings: RepairSettings,
    pub alarms: Vec<RepairAlarm>,
    /// Least redundant first.
    pub degraded: Vec<DegradedChunks>,
    /// Chunks that have all shards, but not all of them on their assigned disks.
    pub misplaced_chunks: u64,
    pub damaged_shards: u64,
    pub absent_disks: Vec<AbsentDisk>,
    pub draining_disks: Vec<DiskId>,
    pub maintenance: Vec<Maintenance>,
    /// The most urgent moves in progress.
    pub moves: Vec<MoveStatus>,
    /// Moves in progress and planned ones.
    pub remaining_moves: u64,
    pub remaining_bytes: u64,
    /// Recent rate of writes.
    pub bytes_per_second: u64,
    pub estimated_end: Option<Timestamp>,
}

/// Chunks that lack the same number of shards. All chunks of an evidence item count like its worst.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct DegradedChunks {
    pub missing_shards: usize,
    /// The chunks are unreadable if more shards than this are missing.
    pub parity_shards: usize,
    pub chunks: u64,
}

/// An absent disk that has slots.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct AbsentDisk {
    pub disk: DiskId,
    /// Names of node and disk.
    pub name: String,
    pub since: Timestamp,
    /// Its slots move from this time on.
    pub repair_at: Timestamp,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct MoveStatus {
    pub placement_group: u32,
    pub slot: u32,
    /// Names of node and disk.
    pub source: String,
    pub destination: String,
    pub reason: MoveReason,
    pub size: u64,
    pub copied: bool,
}

named_enum!(
    RepairAlarmKind {
        /// Chunks lack more shards than they have parity.
        Unreadable = "unreadable",
        /// One more failure makes chunks unreadable.
        LastFailure = "last-failure",
        /// Repair waits because many failure domains vanished together.
        Outage = "outage",
        NoProgress = "no-progress",
        /// No disk can take a slot that must move.
        NoSpace = "no-space",
    }
);

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct RepairAlarm {
    pub kind: RepairAlarmKind,
    /// One line for people.
    pub message: String,
}
