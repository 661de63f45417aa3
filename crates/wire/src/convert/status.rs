//! Field lists of the status of the cluster, its nodes, disks and ledger members.

use custos_core::{
    ClusterStatus, ConfiguredDisk, DamagedShard, DiskKind, DiskReport, DiskState, DiskStatus,
    FailureDomain, Fullness, LedgerMemberReport, LedgerMemberState, LedgerMemberStatus, NodeReport,
    NodeStatus, PlacementGroupSummary, Quarantined, QuotaUse, RaftRole, RaftVote, ScrubChange,
    ScrubStatus, UnregisteredDisk,
    keys::{Kek, KekPublicKey, KeyStatus, ProcessReport, ProcessStatus},
    records::ClockState,
    repair::{
        AbsentDisk, DegradedChunks, DiskRepairReport, Maintenance, MoveReason, MoveStatus,
        RepairAlarm, RepairAlarmKind, RepairSettings, RepairStatus,
    },
};

use crate::{internal_v1, proto_enum, proto_message, v1};

proto_enum!(FailureDomain => v1::FailureDomain { Zone, Rack, Host, Disk });
proto_enum!(DiskState => v1::DiskState { InService, Released, Removed });
proto_enum!(DiskKind => v1::DiskKind { Local, S3, Tiered });
proto_enum!(Fullness => v1::Fullness { Normal, NearFull, BackfillFull, Full });
proto_enum!(LedgerMemberState => v1::LedgerMemberState { Admitted, Retired });
proto_enum!(RaftVote => v1::RaftVote { Voter, Learner, None });
proto_enum!(RaftRole => v1::RaftRole { Leader, Follower, Candidate, Learner, Stopped });

proto_message!(ClusterStatus => v1::GetClusterStatusResponse {
    origin, epoch, nodes, placement_groups, damaged_shards, ledger_members, ledger_unreachable,
    quotas, protocol,
} required { clock, repair, keys } header { shared_file_systems, alarms, recommended_settings });
proto_message!(QuotaUse => v1::QuotaUse { record, bytes, bytes_max });
proto_message!(KeyStatus => v1::KeyStatus {
    keks, rewrapped_keys, rotation_percent, processes, backup_days,
});
proto_message!(Kek => v1::Kek {} required { key, since });
proto_message!(KekPublicKey => v1::KekPublicKey { id, x25519, ed25519, endorsement });
proto_message!(ProcessStatus => v1::ProcessStatus { name } required { reported_at, report });
proto_message!(ProcessReport => v1::ProcessReport {
    kek, protocol, is_ledger_member, key_file_problem,
} required { time, certificate_expires_at, authority_expires_at });
proto_message!(PlacementGroupSummary => v1::PlacementGroupSummary {
    erasure_profile, failure_domain, count,
});
proto_message!(NodeStatus => v1::NodeStatus {
    id, name, endpoint, zone, rack, host, unreachable, version, disks, unregistered_disks,
});
proto_message!(UnregisteredDisk => v1::UnregisteredDisk { name, reason });
proto_message!(DiskStatus => v1::DiskStatus {
    id, name, state, weight, generation, slots, report,
});
proto_message!(DiskReport => v1::DiskReport {
    kind, offline, suspect, shards, payload_bytes, stored_bytes, total_bytes, free_bytes, fullness,
    io_errors, quarantined, scrub, repair,
});
proto_message!(ScrubStatus => v1::ScrubStatus {
    pass_started, pass_ended, shards_checked, bytes_checked, damaged, damaged_total,
    progress_permille, bytes_per_second, period_days, paused,
});
proto_message!(LedgerMemberStatus => v1::LedgerMember {
    id, name, endpoint, vote, state, unreachable, report,
});
proto_message!(LedgerMemberReport => v1::LedgerMemberReport {
    role, term, leader, last_log, applied, snapshot,
} required { clock });
impl crate::ProtoField<v1::QuarantinedItem> for Quarantined {
    fn to_proto(&self) -> v1::QuarantinedItem {
        let Self { location, len: size, reason, is_version_left: _ } = self.clone();
        v1::QuarantinedItem { location, size, reason }
    }

    fn from_proto(item: v1::QuarantinedItem) -> Result<Self, crate::FieldError> {
        let is_version_left = item.reason.starts_with(Self::VERSION_LEFT);
        Ok(Self { location: item.location, len: item.size, reason: item.reason, is_version_left })
    }
}

proto_message!(ClockState => v1::ClockStatus {
    unconfirmed_ms, proposed_time, restored, confirmed_by,
} required { time, compliance_time });
proto_message!(NodeReport => internal_v1::GetStatusResponse {
    id, run, name, version, epoch, disks,
} header { file_systems });
proto_message!(ConfiguredDisk => internal_v1::ConfiguredDisk {
    id, generation, name,
} required { report });
proto_message!(DamagedShard => v1::DamagedShard {
    disk, placement_group, evidence, chunk, slot, salt, damage, log_index,
} required { reported_at });
proto_message!(ScrubChange => internal_v1::UpdateScrubSettingsRequest {
    bytes_per_second, period_days, paused, start,
} header { disk });
proto_message!(ScrubChange => v1::UpdateScrubSettingsRequest {
    bytes_per_second, period_days, paused, start,
} header { disk });

proto_enum!(MoveReason => v1::MoveReason { Repair, Full, Drain, Rebalance });
proto_enum!(RepairAlarmKind => v1::RepairAlarmKind {
    Unreadable, LastFailure, Outage, NoProgress, NoSpace,
});
proto_message!(RepairStatus => v1::RepairStatus {
    fully_redundant, alarms, degraded, misplaced_chunks, damaged_shards, absent_disks,
    draining_disks, maintenance, moves, remaining_moves, remaining_bytes, bytes_per_second,
    estimated_end,
} required { settings });
proto_message!(RepairSettings => v1::RepairSettings { paused, bytes_per_second, delay_seconds });
proto_message!(RepairAlarm => v1::RepairAlarm { kind, message });
proto_message!(DegradedChunks => v1::DegradedChunks { missing_shards, parity_shards, chunks });
proto_message!(AbsentDisk => v1::AbsentDisk { disk, name } required { since, repair_at });
proto_message!(Maintenance => v1::NodeMaintenance { node } required { until });
proto_message!(MoveStatus => v1::MoveStatus {
    placement_group, slot, source, destination, reason, size, copied,
});
proto_message!(DiskRepairReport => v1::DiskRepairReport {
    read_bytes, written_bytes, bytes_per_second, received_bytes, error, failing_seconds,
});
