//! The shard stores: each call has a deadline, each store has a limit of concurrent writes, and
//! slow or failing stores are avoided.

mod access;
mod health;

use std::{
    collections::{HashMap, HashSet},
    sync::Arc,
    time::Duration,
};

use custos_core::DiskId;
use custos_ports::Cluster;
use parking_lot::Mutex;
use prometheus_client::metrics::gauge::Gauge;

use self::access::StoreState;
pub(crate) use self::{
    access::StoreAccess,
    health::{Cause, HealthLimits, Operation},
};
use crate::{GatewayMetrics, metrics::WriteMetrics, recent_durations::RecentDurations};

/// Calls from which the typical duration follows.
const TYPICAL_CALLS: usize = 128;

#[derive(Debug, Clone, Copy)]
pub(crate) struct StoreDeadlines {
    /// Longest wait for a free write slot of the store.
    pub(crate) in_time: Duration,
    pub(crate) write: Duration,
    /// Also applies to listings.
    pub(crate) read: Duration,
}

/// The state of all stores that were used.
pub(crate) struct Stores {
    shared: Arc<Shared>,
    /// At most one for each disk in the cluster map.
    states: Mutex<HashMap<DiskId, Arc<StoreState>>>,
}

/// State that all stores share.
pub(crate) struct Shared {
    deadlines: StoreDeadlines,
    limits: HealthLimits,
    writes: RecentDurations<TYPICAL_CALLS>,
    reads: RecentDurations<TYPICAL_CALLS>,
    suspects: Gauge,
    write_metrics: WriteMetrics,
}

impl Stores {
    pub(crate) fn new(
        deadlines: StoreDeadlines,
        limits: HealthLimits,
        metrics: &GatewayMetrics,
    ) -> Self {
        let (suspects, write_metrics) = (metrics.suspect_stores.clone(), metrics.writes.clone());
        let (writes, reads) = Default::default();
        let shared = Shared { deadlines, limits, writes, reads, suspects, write_metrics };
        Self { shared: Arc::new(shared), states: Mutex::default() }
    }

    pub(crate) fn access(&self, cluster: &dyn Cluster, disk: DiskId) -> StoreAccess {
        let store = cluster.store(disk);
        let mut states = self.states.lock();
        if !states.contains_key(&disk) {
            // Drops the state of disks that are no longer in the map.
            let map = cluster.map();
            states.retain(|disk, state| {
                let is_known = map.disk(*disk).is_some();
                if !is_known && state.is_suspect() {
                    self.shared.suspects.dec();
                }
                is_known
            });
        }
        let new =
            || StoreState::new(disk, cluster.map().disk_name(disk), &self.shared.write_metrics);
        let state = states.entry(disk).or_insert_with(|| Arc::new(new())).clone();
        drop(states);
        StoreAccess::new(store, state, self.shared.clone())
    }

    /// Returns the disks whose stores are suspect, except those that are due for a probe.
    pub(crate) fn avoided(&self) -> HashSet<DiskId> {
        let states = self.states.lock();
        states.iter().filter(|(_, state)| state.is_avoided()).map(|(disk, _)| *disk).collect()
    }
}
