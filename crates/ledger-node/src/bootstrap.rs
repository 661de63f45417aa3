use std::{collections::BTreeSet, sync::Arc, time::Duration};

use custos_core::{
    Actor, ClusterMap, Epoch, ErasureProfile, FailureDomain,
    placement::{PlacementGroupPlan, plan_placement_groups},
};
use custos_ledger::{
    Command, Envelope, GetClusterMap, NewPlacementGroup, PLACEMENT_GROUPS_PER_COMMAND_MAX,
};
use custos_ports::{Entropy, Ledger, LedgerError, LedgerExt};
use tokio::time::sleep;
use tracing::{info, warn};

/// Interval at which the cluster map is read.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Creates the first placement groups of a new cluster when its nodes have registered, and
/// further ones for a single server that has grown.
///
/// All ledger nodes can run it at the same time: they create the same plan from the same cluster
/// map, and the ledger executes a plan once.
#[derive(Debug, Clone)]
pub struct Bootstrap {
    /// Number of nodes with a disk in service to wait for. Disks that are added later are only used
    /// by placement groups that an administrator creates.
    pub expect_nodes: usize,
    /// Erasure profile of the placement groups.
    pub profile: ErasureProfile,
    /// Interval at which the cluster map is read.
    pub poll_interval: Duration,
}

/// What to do, given a cluster map.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Decision {
    Done,
    /// Wait, for this reason.
    Wait(String),
    Create(PlacementGroupPlan),
}

impl Bootstrap {
    /// Reads the cluster map once a second.
    #[must_use]
    pub fn new(expect_nodes: usize, profile: ErasureProfile) -> Self {
        Self { expect_nodes, profile, poll_interval: POLL_INTERVAL }
    }

    /// Returns when the cluster has placement groups with the profile. Waits without a limit for
    /// the nodes and the ledger, and logs the reason. A plan can need several commands. If the
    /// process ends between them, an administrator must create the remaining placement groups.
    pub async fn run(self, ledger: Arc<dyn Ledger>, entropy: Arc<dyn Entropy>) {
        let mut target = None;
        let mut last_reason = String::new();
        let mut log_wait = |reason: String| {
            if reason != last_reason {
                info!(profile = %self.profile, "waiting to create placement groups: {reason}");
                last_reason = reason;
            }
        };
        loop {
            match read_map(&*ledger).await {
                Err(error) => log_wait(format!("the ledger is unavailable: {error}")),
                Ok(map) => match self.decide(&map, target) {
                    Decision::Done => return,
                    Decision::Wait(reason) => log_wait(reason),
                    Decision::Create(plan) => {
                        target.get_or_insert(self.placement_groups_in(&map) + plan.slots.len());
                        self.create(&*ledger, &*entropy, map.epoch, plan).await;
                        // The cluster map shows whether the plan was completed.
                        continue;
                    }
                },
            }
            sleep(self.poll_interval).await;
        }
    }

    /// `target` is the planned number of placement groups, if a part of them may exist.
    fn decide(&self, map: &ClusterMap, target: Option<usize>) -> Decision {
        let placement_groups = self.placement_groups_in(map);
        // The only group of a single server would leave most disks of a cluster empty.
        let has_grown = self.expect_nodes > 1
            && matches!(&map.placement_groups[..], [only] if only.level == FailureDomain::Disk);
        if placement_groups >= target.unwrap_or(1) && !has_grown {
            return Decision::Done;
        }
        let nodes: BTreeSet<_> = map.disks_in_service().map(|disk| disk.node_id).collect();
        let expected = self.expect_nodes.max(1);
        if nodes.len() < expected {
            let names = nodes.iter().filter_map(|id| map.node(*id)).map(|node| node.name.as_str());
            let names: Vec<_> = names.collect();
            let (count, names) = (nodes.len(), names.join(", "));
            return Decision::Wait(format!(
                "{count} of {expected} nodes have disks in service: [{names}]"
            ));
        }
        let rest =
            target.map(|target| u32::try_from(target - placement_groups).expect("a plan's length"));
        match plan_placement_groups(map, self.profile, None, rest) {
            Ok(plan) => Decision::Create(plan),
            Err(rejection) => Decision::Wait(rejection.to_string()),
        }
    }

    fn placement_groups_in(&self, map: &ClusterMap) -> usize {
        map.placement_groups.iter().filter(|group| group.profile == self.profile).count()
    }

    async fn create(
        &self,
        ledger: &dyn Ledger,
        entropy: &(dyn Entropy + 'static),
        planned_at: Epoch,
        plan: PlacementGroupPlan,
    ) {
        let PlacementGroupPlan { level, slots } = plan;
        // Each command expects the epoch that the previous one starts, so that ledger nodes that
        // run this at the same time send the same commands.
        for (epoch, slots) in
            (planned_at.0..).map(Epoch).zip(slots.chunks(PLACEMENT_GROUPS_PER_COMMAND_MAX))
        {
            let group = |slots: &Vec<_>| NewPlacementGroup {
                profile: self.profile,
                level,
                slots: slots.clone(),
            };
            let placement_groups: Vec<_> = slots.iter().map(group).collect();
            let count = placement_groups.len();
            let envelope = Envelope {
                signature: None,
                request_id: entropy.array(),
                actor: Actor::system(),
                entry_salt: entropy.array(),
                command: Command::CreatePlacementGroups { placement_groups, planned_at: epoch },
            };
            match ledger.submit(envelope).await {
                Ok(_) => {
                    info!(profile = %self.profile, %level, count, "placement groups created")
                }
                Err(error) => {
                    warn!(%error, "cannot create placement groups; planning again");
                    // The cluster map has changed, or the ledger is unavailable.
                    sleep(self.poll_interval).await;
                    return;
                }
            }
        }
    }
}

async fn read_map(ledger: &dyn Ledger) -> Result<ClusterMap, LedgerError> {
    let map = ledger.read(GetClusterMap { newer_than: Epoch(0) }).await?;
    Ok(map.map_or_else(ClusterMap::default, |map| *map))
}
