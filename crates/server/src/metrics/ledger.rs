use std::path::Path;

use custos_core::RaftRole;
use custos_raftstore::RaftStoreStatus;
use prometheus_client::{
    metrics::{family::Family, gauge::Gauge},
    registry::Registry,
};

/// Metrics of the ledger member in this process.
#[derive(Default)]
pub(super) struct LedgerMetrics {
    leader: Gauge,
    leader_known: Gauge,
    role: Family<Vec<(&'static str, &'static str)>, Gauge>,
    term: Gauge,
    last_log_index: Gauge,
    applied_index: Gauge,
    snapshot_index: Gauge,
    voters: Gauge,
    pub(super) available: Gauge,
    free_bytes: Gauge,
    total_bytes: Gauge,
}

impl LedgerMetrics {
    pub(super) fn register(&self, registry: &mut Registry) {
        let registry = registry.sub_registry_with_prefix("custos_ledger");
        registry.register("leader", "1 if this node is the leader", self.leader.clone());
        let help = "1 if this node knows the leader, which all commands and reads need";
        registry.register("leader_known", help, self.leader_known.clone());
        let help = "1 for the current role: leader, follower, candidate, learner or stopped";
        registry.register("role", help, self.role.clone());
        registry.register("term", "Raft term", self.term.clone());
        let help = "Last entry of the Raft log";
        registry.register("last_log_index", help, self.last_log_index.clone());
        let help = "Last applied entry of the Raft log";
        registry.register("applied_index", help, self.applied_index.clone());
        let help = "Last entry of the Raft log in a snapshot";
        registry.register("snapshot_index", help, self.snapshot_index.clone());
        registry.register("voters", "Members with a vote", self.voters.clone());
        registry.register(
            "available",
            "1 if this member has a vote, a majority and the current state",
            self.available.clone(),
        );
        registry.register("free_bytes", "Free bytes of the file system", self.free_bytes.clone());
        registry.register("total_bytes", "Size of the file system", self.total_bytes.clone());
    }

    pub(super) fn set_space(&self, data_dir: &Path) {
        if let Ok(space) = rustix::fs::statvfs(data_dir) {
            let bytes = |blocks: u64| {
                i64::try_from(blocks.saturating_mul(space.f_frsize)).unwrap_or(i64::MAX)
            };
            self.free_bytes.set(bytes(space.f_bavail));
            self.total_bytes.set(bytes(space.f_blocks));
        }
    }

    /// `None` means that the ledger has stopped.
    pub(super) fn set(&self, status: Option<&RaftStoreStatus>) {
        let now = status.map_or(RaftRole::Stopped, |status| status.report.role);
        for role in RaftRole::ALL.iter().copied() {
            let labels = vec![("role", role.name())];
            self.role.get_or_create(&labels).set(i64::from(role == now));
        }
        self.leader.set(i64::from(now == RaftRole::Leader));
        let knows = status.is_some_and(|status| status.report.leader.is_some());
        self.leader_known.set(i64::from(knows));
        let Some(status) = status else { return };
        let number = |value: u64| i64::try_from(value).unwrap_or(i64::MAX);
        self.term.set(number(status.report.term));
        self.last_log_index.set(number(status.report.last_log.unwrap_or(0)));
        self.applied_index.set(number(status.report.applied.unwrap_or(0)));
        self.snapshot_index.set(number(status.report.snapshot.unwrap_or(0)));
        self.voters.set(number(status.voters.len() as u64));
    }
}
