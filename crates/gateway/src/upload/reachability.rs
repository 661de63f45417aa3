use std::collections::{BTreeMap, BTreeSet};

use custos_core::{
    DiskId, FailureDomainId, NodeId,
    placement::{self, PlacementGroupUnavailable},
};

use crate::assigned_disks::AssignedDisks;

/// After this many failures on a node or in a failure domain, a chunk tries no more fallback disks
/// there.
const FAILURES_MAX: usize = 2;

/// Which parts of the cluster are reachable, as the writes of one chunk show. Pure: callers tell
/// which disks are suspect.
#[derive(Debug)]
pub(super) struct Reachability {
    assigned: AssignedDisks,
    /// Failure domains in which a disk has responded.
    reached: BTreeSet<FailureDomainId>,
    domain_failures: BTreeMap<FailureDomainId, usize>,
    node_failures: BTreeMap<NodeId, usize>,
}

impl Reachability {
    pub(super) fn new(assigned: AssignedDisks) -> Self {
        Self {
            assigned,
            reached: BTreeSet::new(),
            domain_failures: BTreeMap::new(),
            node_failures: BTreeMap::new(),
        }
    }

    /// Records that a disk has responded, even with an error.
    pub(super) fn note_response(&mut self, disk: DiskId) {
        self.reached.insert(self.assigned.domain(disk));
    }

    /// Records that a disk is offline or has not responded.
    pub(super) fn note_failure(&mut self, disk: DiskId) {
        *self.domain_failures.entry(self.assigned.domain(disk)).or_default() += 1;
        if let Some(disk) = self.assigned.map().disk(disk) {
            *self.node_failures.entry(disk.node_id).or_default() += 1;
        }
    }

    /// Returns whether a disk can be a fallback: few writes near it have failed.
    pub(super) fn can_try(&self, disk: DiskId) -> bool {
        let is_low = |count: Option<&usize>| count.is_none_or(|count| *count < FAILURES_MAX);
        let node = self.assigned.map().disk(disk).map(|disk| disk.node_id);
        is_low(self.domain_failures.get(&self.assigned.domain(disk)))
            && is_low(node.and_then(|node| self.node_failures.get(&node)))
    }

    /// Checks that enough failure domains of the placement group are reachable to read what is
    /// written.
    pub(super) fn check(
        &self,
        is_suspect: impl Fn(DiskId) -> bool,
    ) -> Result<(), PlacementGroupUnavailable> {
        let is_reachable = |disk| self.is_reachable(disk, &is_suspect);
        placement::check_reachability(
            self.assigned.map(),
            self.assigned.placement_group(),
            is_reachable,
        )
    }

    /// Returns the unreachable failure domains of the placement group.
    pub(super) fn unreachable(
        &self,
        is_suspect: impl Fn(DiskId) -> bool,
    ) -> BTreeSet<FailureDomainId> {
        let disks = self.assigned.slots().map(|(_, disk)| disk);
        disks
            .filter(|disk| !self.is_reachable(*disk, &is_suspect))
            .map(|disk| self.assigned.domain(disk))
            .collect()
    }

    fn is_reachable(&self, disk: DiskId, is_suspect: &impl Fn(DiskId) -> bool) -> bool {
        let domain = self.assigned.domain(disk);
        self.reached.contains(&domain)
            || !self.domain_failures.contains_key(&domain) && !is_suspect(disk)
    }
}

#[cfg(test)]
mod tests {
    use custos_core::{ErasureProfile, PlacementGroupId};
    use custos_ports::{Cluster, fakes::MemoryCluster};

    use super::*;

    /// Two disks on each of three hosts. Returns the assigned disks and the others, in the order of
    /// hosts.
    fn cluster() -> (Reachability, Vec<DiskId>, Vec<DiskId>) {
        let cluster = MemoryCluster::new(ErasureProfile::P2_1, &["a", "b", "c", "a", "b", "c"]);
        let assigned = AssignedDisks::of(cluster.map(), PlacementGroupId(0)).expect("exists");
        let disks = assigned.slots().map(|(_, disk)| disk).collect();
        let others = cluster.map().disks[3..].iter().map(|disk| disk.disk_id).collect();
        (Reachability::new(assigned), disks, others)
    }

    #[test]
    fn a_failure_domain_is_reachable_if_any_of_its_disks_responds() {
        let (mut reachability, disks, others) = cluster();
        reachability.note_failure(disks[0]);
        assert!(reachability.check(|_| false).is_ok(), "2+1 needs two of three");
        reachability.note_failure(disks[1]);
        let error = reachability.check(|_| false).expect_err("only one is left");
        assert_eq!((error.in_reach, error.total, error.needed), (1, 3, 2));
        assert_eq!(reachability.unreachable(|_| false).len(), 2);
        reachability.note_response(others[0]);
        assert!(reachability.check(|_| false).is_ok());
    }

    #[test]
    fn a_suspect_disk_is_unreachable_until_it_responds() {
        let (mut reachability, disks, _) = cluster();
        assert!(reachability.check(|_| true).is_err());
        disks.into_iter().for_each(|disk| reachability.note_response(disk));
        assert!(reachability.check(|_| true).is_ok());
    }

    #[test]
    fn after_two_failures_no_fallback_is_tried_nearby() {
        let (mut reachability, disks, others) = cluster();
        reachability.note_failure(disks[0]);
        assert!(reachability.can_try(others[0]), "only the disk may have failed");
        reachability.note_failure(others[0]);
        assert!(!reachability.can_try(others[0]) && reachability.can_try(others[1]));
    }
}
