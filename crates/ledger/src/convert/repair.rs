//! State, commands and queries of repair.

use custos_core::repair::{
    Absence, GroupUsage, IncompleteChunks, MoveId, PlannedMove, RepairCounts, RepairState, SlotMove,
};
use custos_wire::{proto_enum, proto_message, proto_oneof, v1};

use crate::{
    GroupItem, GroupPage, ListGroupItems,
    holdings::{Holding, HoldingRequest, NodeSignature, Written},
    proto::{self, internal},
    repair::{
        BeginMoves, CancelMoves, DrainDisks, FinishMoves, RemoveNode, RepairCommand, ReportAbsence,
        ReportCopied, ReportSlot, SetMaintenance, SlotCondition, UpdateSettings,
    },
};

proto_message!(SlotMove => proto::SlotMove {
    slot, to, reason, epoch, copied,
} renamed { started_at as started_at_ms });
proto_message!(RepairState => proto::RepairState {
    absent, draining, maintenance,
} required { settings });
proto_message!(Absence => proto::Absence { disk, failed, confirmed } renamed { since as since_ms });
proto_message!(GroupUsage => proto::GroupUsage { placement_group, chunks, slot_bytes });
proto_message!(IncompleteChunks => proto::IncompleteChunks {
    placement_group, slots, missing, chunks,
});
proto_message!(Written => proto::Written { gateway, holdings, properties, merge, details });
proto_message!(Holding => proto::Holding { disk, slot, runs } required { signature });
proto_message!(NodeSignature => proto::NodeSignature { root, signature, index, size, path });
proto_message!(HoldingRequest => internal::HoldingRequest {
    placement_group, evidence_id, slot,
} required { manifest });
proto_message!(ReportCopied => proto::ReportCopied {} required { id, signature });

proto_oneof!(RepairCommand => proto::repair_command::Command {
    BeginMoves, ReportCopied, FinishMoves, CancelMoves, ReportSlot, ReportAbsence, DrainDisks,
    RemoveNode, SetMaintenance, UpdateSettings,
});
proto_message!(PlannedMove => proto::PlannedMove { placement_group, slot, from, to, reason });
proto_message!(MoveId => proto::MoveId { placement_group, slot, to, epoch });
proto_message!(BeginMoves => proto::BeginMoves { moves });
proto_message!(FinishMoves => proto::FinishMoves { moves });
proto_message!(CancelMoves => proto::CancelMoves { moves, reason });
proto_enum!(SlotCondition => proto::SlotCondition { Complete, Incomplete, Unreadable });
proto_message!(ReportSlot => proto::ReportSlot {
    disk, placement_group, slot, evidence, condition,
});
proto_message!(ReportAbsence => proto::ReportAbsence { absent, returned });
proto_message!(DrainDisks => proto::DrainDisks { disks, cancel });
proto_message!(RemoveNode => proto::RemoveNode { node, reason });
proto_message!(SetMaintenance => proto::SetMaintenance { node, duration_seconds });
proto_message!(UpdateSettings => v1::UpdateRepairSettingsRequest {
    paused, bytes_per_second, delay_seconds,
});

proto_message!(ListGroupItems => internal::GroupListing {
    placement_group, after, limit, incomplete_only,
});
proto_message!(GroupPage => internal::GroupPage { items } required { group });
proto_message!(GroupItem => internal::GroupItem { evidence_id } required { policy });
proto_message!(RepairCounts => internal::RepairCounts { usage, incomplete, damaged_shards });
