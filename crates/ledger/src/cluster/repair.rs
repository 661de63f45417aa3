//! Commands of repair (ADR 19). Each returns [`Outcome::MapChanged`](crate::Outcome::MapChanged).

#![allow(missing_docs, reason = "fields and variants whose names are sufficient have no comment")]

use custos_core::{
    DiskId, EvidenceId, NodeId, PlacementGroupId, ShardSlot,
    repair::{Absence, MoveId, PlannedMove},
};

pub use super::readmission::Readmission;

/// Most moves, disks or evidence items in one command.
pub const REPAIR_ITEMS_MAX: usize = 256;
/// Longest delay of repair, and longest maintenance: 7 days.
pub const DELAY_SECONDS_MAX: u32 = 7 * 86_400;
/// Lowest rate of repair: 64 KiB per second.
pub const BYTES_PER_SECOND_MIN: u64 = 64 << 10;

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RepairCommand {
    BeginMoves(BeginMoves),
    ReportCopied(ReportCopied),
    FinishMoves(FinishMoves),
    CancelMoves(CancelMoves),
    ReportSlot(ReportSlot),
    ReportAbsence(ReportAbsence),
    DrainDisks(DrainDisks),
    RemoveNode(RemoveNode),
    SetMaintenance(SetMaintenance),
    UpdateSettings(UpdateSettings),
}

impl RepairCommand {
    /// Returns the disk whose node alone may send the command. `None` for commands of gateways.
    #[must_use]
    pub fn reporting_disk(&self) -> Option<DiskId> {
        match self {
            Self::ReportCopied(report) => Some(report.id.to),
            Self::ReportSlot(report) => Some(report.disk),
            _ => None,
        }
    }
}

/// The receiving node reports that it has all shards of the slot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReportCopied {
    pub id: MoveId,
    /// For [`copied_statement`](crate::holdings::copied_statement).
    pub signature: crate::holdings::NodeSignature,
}

/// Begins all of the moves, or none.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BeginMoves {
    pub moves: Vec<PlannedMove>,
}

/// Assigns copied slots to their receiving disks. Ignores moves that have ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FinishMoves {
    pub moves: Vec<MoveId>,
}

/// Leaves slots on their old disks. Ignores moves that have ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CancelMoves {
    pub moves: Vec<MoveId>,
    pub reason: String,
}

/// Reports the condition of one slot of sealed evidence. Ignores evidence in other states.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReportSlot {
    /// The reporting disk.
    pub disk: DiskId,
    pub placement_group: PlacementGroupId,
    pub slot: ShardSlot,
    pub evidence: Vec<EvidenceId>,
    pub condition: SlotCondition,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SlotCondition {
    /// The assigned disk reports that it has verified all its shards.
    Complete,
    /// Any disk reports that it has a shard that the assigned disk lacks.
    Incomplete,
    /// The assigned or the receiving disk reports that it cannot rebuild a shard.
    Unreadable,
}

/// Records disks that have stopped or started to respond.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ReportAbsence {
    pub absent: Vec<Absence>,
    pub returned: Vec<DiskId>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DrainDisks {
    pub disks: Vec<DiskId>,
    pub cancel: bool,
}

/// Removes a node and its disks permanently. Rejected while they have slots.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RemoveNode {
    pub node: NodeId,
    pub reason: String,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SetMaintenance {
    pub node: NodeId,
    /// 0 ends the maintenance.
    pub duration_seconds: u32,
}

/// Absent settings do not change.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct UpdateSettings {
    /// `false` also confirms all absences.
    pub paused: Option<bool>,
    pub bytes_per_second: Option<u64>,
    pub delay_seconds: Option<u32>,
}
