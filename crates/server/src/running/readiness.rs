//! What `/readyz` responds. A rolling update stops the next process when this one is ready, so a
//! process is ready only if the cluster can rely on it again (ADR 20).

use std::{sync::Arc, time::Duration};

use custos_core::{ClusterMap, NodeReport, RaftRole, repair::RepairCounts};
use custos_ledger::GetRepairCounts;
use custos_ports::{Cluster, Ledger, LedgerExt};
use custos_raftstore::RaftStoreHandle;
use custos_remote::ClusterPeers;
use custos_storage_node::LocalNode;
use parking_lot::Mutex;
use tokio::time::{sleep, timeout};

const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Longer than an election.
const LEADER_TIMEOUT: Duration = Duration::from_secs(5);
/// Consecutive checks in which a started storage node must lack nothing. Gateways take up to four
/// seconds to notice that it has returned, and write to other disks until then.
const STORAGE_CHECKS: u32 = 5;

#[derive(Clone, Copy)]
pub(crate) enum Part {
    Process,
    Ledger,
    Storage,
}

/// For each [`Part`], whether it is ready or why not.
#[derive(Clone)]
pub(crate) struct Readiness(Arc<Mutex<[Result<(), String>; 3]>>);

impl Readiness {
    pub(crate) fn starting() -> Self {
        let starting = Err("starting; the log says what the process waits for".to_owned());
        Self(Arc::new(Mutex::new([starting, Ok(()), Ok(())])))
    }

    pub(crate) fn set(&self, part: Part, state: Result<(), String>) {
        self.0.lock()[part as usize] = state;
    }

    pub(crate) fn is_ready(&self, part: Part) -> bool {
        self.0.lock()[part as usize].is_ok()
    }

    pub(crate) fn check(&self) -> Result<(), String> {
        self.0.lock().iter().try_for_each(Clone::clone)
    }

    /// A ledger member is ready while it has a vote and the current state. The task never ends.
    pub(crate) fn follow_ledger(self, ledger: RaftStoreHandle) -> impl Future<Output = ()> {
        self.set(Part::Ledger, Err("the ledger member is starting".to_owned()));
        async move {
            loop {
                let current = timeout(LEADER_TIMEOUT, ledger.wait_until_current()).await;
                let state = match (current, ledger.status().map(|status| status.report.role)) {
                    (Ok(Ok(())), Some(RaftRole::Learner)) => {
                        Err("the ledger member has no vote yet".to_owned())
                    }
                    (Ok(Ok(())), _) => Ok(()),
                    (Ok(Err(closed)), None) => Err(closed.to_string()),
                    _ => Err("the ledger member is behind, or reaches no majority".to_owned()),
                };
                self.set(Part::Ledger, state);
                sleep(CHECK_INTERVAL).await;
            }
        }
    }

    /// A storage node is ready once it has the shards that it missed before this start.
    pub(crate) fn wait_for_storage(
        self,
        node: LocalNode,
        ledger: Arc<dyn Ledger>,
        cluster: ClusterPeers,
    ) -> impl Future<Output = ()> {
        self.set(Part::Storage, Err("the storage node checks for missing shards".to_owned()));
        async move {
            let (mut passed, mut logged) = (0, String::new());
            while passed < STORAGE_CHECKS {
                sleep(CHECK_INTERVAL).await;
                let counts = ledger.read(GetRepairCounts { with_usage: false });
                let state = match tokio::try_join!(cluster.refresh(), counts) {
                    Ok((map, counts)) => {
                        check_storage(&node.status().await, &map, &counts).map_err(str::to_owned)
                    }
                    Err(error) => Err(error.to_string()),
                };
                passed += 1;
                if let Err(reason) = &state {
                    if *reason != logged {
                        tracing::info!(reason, "not ready yet");
                        logged.clone_from(reason);
                    }
                    passed = 0;
                    self.set(Part::Storage, state);
                }
            }
            self.set(Part::Storage, Ok(()));
        }
    }
}

fn check_storage(
    node: &NodeReport,
    map: &ClusterMap,
    counts: &RepairCounts,
) -> Result<(), &'static str> {
    let online = node.disks.iter().filter(|disk| disk.report.offline.is_none());
    let online: Vec<_> = online.filter_map(|disk| disk.id).collect();
    if online.is_empty() {
        return Err("the storage node has no disk in service; see `custos disk ls`");
    }
    let own = map.disks.iter().filter(|disk| disk.node_id == node.id);
    let own: Vec<_> = own.map(|disk| disk.disk_id).collect();
    for group in &map.placement_groups {
        for (slot, disk) in group.assignments().filter(|(_, disk)| own.contains(disk)) {
            if !online.contains(&disk) || map.repair.is_absent(disk) {
                return Err(
                    "a disk of the storage node is absent and has slots; see `custos repair status`",
                );
            }
            // The node can complete neither a slot that moves, nor evidence that is unreadable.
            let mut incomplete = counts.incomplete_of(group.placement_group_id);
            if group.move_of(slot).is_none()
                && incomplete
                    .any(|it| it.slots.contains(slot) && it.missing <= group.profile.parity())
            {
                return Err("the storage node lacks shards; see `custos repair status`");
            }
        }
    }
    Ok(())
}
