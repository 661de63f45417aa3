//! Clusters for tests.

use custos_core::{
    ClusterStatus, DiskGeneration, DiskId, DiskKind, DiskReport, DiskState, DiskStatus, Epoch,
    ErasureProfile, FailureDomain, LedgerMemberId, LedgerMemberReport, LedgerMemberState,
    LedgerMemberStatus, NodeId, NodeStatus, PlacementGroupSummary, RaftRole, RaftVote, ScrubStatus,
    Timestamp,
    health::{Alarm, AlarmKind},
    records::ClockState,
    repair::RepairStatus,
};

/// A cluster of these nodes with some placement groups.
pub(crate) fn cluster(nodes: Vec<NodeStatus>) -> ClusterStatus {
    ClusterStatus {
        keys: Default::default(),
        quotas: Vec::new(),
        protocol: 1,
        origin: "custos.test/1".to_owned(),
        epoch: Epoch(7),
        clock: ClockState {
            time: Timestamp::from_millis(1_000),
            compliance_time: Timestamp::from_millis(1_000),
            unconfirmed_ms: 0,
            proposed_time: None,
            restored: None,
            confirmed_by: None,
        },
        nodes,
        placement_groups: vec![PlacementGroupSummary {
            erasure_profile: ErasureProfile::P4_2,
            failure_domain: FailureDomain::Host,
            count: 3,
        }],
        damaged_shards: 0,
        ledger_members: Vec::new(),
        ledger_unreachable: None,
        repair: RepairStatus { fully_redundant: true, ..RepairStatus::default() },
    }
}

/// A reachable node; its ID is derived from its name.
pub(crate) fn node(name: &str, disks: Vec<DiskStatus>) -> NodeStatus {
    let mut id = [0xee; 16];
    let from_name = name.bytes().rev().take(16);
    for (byte, letter) in id.iter_mut().zip(from_name) {
        *byte = letter;
    }
    NodeStatus {
        id: NodeId::from_bytes(id),
        name: name.to_owned(),
        endpoint: format!("https://{name}:7400"),
        zone: "z1".to_owned(),
        rack: String::new(),
        host: name.to_owned(),
        unreachable: None,
        version: Some("0.1.0".to_owned()),
        disks,
        unregistered_disks: Vec::new(),
    }
}

/// A healthy disk; its ID is `first` and sevens.
pub(crate) fn disk(name: &str, first: u8) -> DiskStatus {
    let mut id = [0x77; 16];
    id[0] = first;
    DiskStatus {
        id: DiskId::from_bytes(id),
        name: name.to_owned(),
        state: DiskState::InService,
        weight: 100,
        generation: DiskGeneration(1),
        slots: 3,
        report: Some(report()),
    }
}

/// The report of a healthy disk.
pub(crate) fn report() -> DiskReport {
    DiskReport {
        kind: Some(DiskKind::Local),
        shards: 1200,
        payload_bytes: 3 << 30,
        stored_bytes: 4 << 30,
        total_bytes: 100 << 30,
        free_bytes: 96 << 30,
        scrub: Some(ScrubStatus {
            pass_started: Some(Timestamp::from_millis(1_000)),
            pass_ended: None,
            shards_checked: 300,
            bytes_checked: 1 << 30,
            damaged: 0,
            damaged_total: 2,
            progress_permille: 255,
            bytes_per_second: 50 << 20,
            period_days: 30,
            paused: false,
        }),
        ..DiskReport::default()
    }
}

pub(crate) fn member(number: u64) -> LedgerMemberStatus {
    LedgerMemberStatus {
        id: LedgerMemberId(number),
        name: Some(format!("ledger-{number}")),
        endpoint: format!("https://ledger-{number}:7402"),
        vote: RaftVote::Voter,
        state: Some(LedgerMemberState::Admitted),
        unreachable: None,
        report: Some(LedgerMemberReport {
            role: if number == 1 { RaftRole::Leader } else { RaftRole::Follower },
            term: 3,
            leader: Some(LedgerMemberId(1)),
            last_log: Some(1_000),
            applied: Some(1_000),
            snapshot: None,
            clock: Timestamp::from_millis(1_000_000),
        }),
    }
}

pub(crate) fn group(voters: u64) -> Vec<LedgerMemberStatus> {
    (1..=voters).map(member).collect()
}

pub(crate) fn fail(member: &mut LedgerMemberStatus) {
    member.report = None;
    member.unreachable = Some("connection refused".to_owned());
}

pub(crate) fn name(alarm: &Alarm) -> &'static str {
    AlarmKind::ALL.iter().find(|kind| **kind == alarm.kind).expect("a known kind").name()
}
