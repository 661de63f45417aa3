use std::collections::HashSet;

use custos_core::DiskId;
use custos_remote::ClusterPeers;
use custos_storage_node::LocalStores;
use tokio::sync::watch;

/// Routes calls to the disks of this process directly instead of over the network.
pub(crate) struct LocalDisks {
    peers: ClusterPeers,
    known: HashSet<DiskId>,
}

impl LocalDisks {
    pub(crate) fn new(peers: ClusterPeers) -> Self {
        Self { peers, known: HashSet::new() }
    }

    pub(crate) fn set(&mut self, stores: LocalStores) {
        let now: HashSet<_> = stores.iter().map(|(disk, _)| *disk).collect();
        for gone in self.known.difference(&now) {
            self.peers.remove_local(*gone);
        }
        for (disk, store) in stores {
            self.peers.set_local(disk, store);
        }
        self.known = now;
    }

    /// Applies changes to the disks of this process until the storage node stops.
    pub(crate) async fn follow(mut self, mut changes: watch::Receiver<LocalStores>) {
        while changes.changed().await.is_ok() {
            let stores = changes.borrow_and_update().clone();
            self.set(stores);
        }
    }
}
