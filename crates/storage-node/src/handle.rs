use std::sync::Arc;
use std::time::Duration;

use custos_core::{DiskId, NodeId, RunId};
use custos_remote::access::Authorized;
use custos_wire::internal_v1::shard_service_server::ShardServiceServer;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::{MissedTickBehavior, sleep, timeout};

use crate::limits::DISK_STOP_TIMEOUT;
use crate::node::{self, LocalStores, Node};
use crate::{
    LocalNode, NodeFailure, ScrubProgress, ShardHandler, StartError, StorageDeps, StorageOptions,
};

/// Interval at which the node compares and remembers the checkpoint of the ledger.
const CHECKPOINT_INTERVAL: Duration = Duration::from_secs(2);
/// A node that stops waits this long for a last one.
const LAST_CHECKPOINT_TIMEOUT: Duration = Duration::from_millis(500);

/// The storage role.
pub struct StorageNode;

impl StorageNode {
    /// Opens the directory and the disks of the node, registers them in the ledger and serves them.
    /// Waits for the ledger without a time limit; drop the future to stop.
    ///
    /// If a disk is missing, invalid, damaged or rejected by the ledger, the node starts without
    /// it.
    ///
    /// # Errors
    /// If the directory of the node is unusable, a disk is in use by another process or has a newer
    /// format, or the ledger rejects the node.
    pub async fn start(
        options: StorageOptions,
        deps: StorageDeps,
    ) -> Result<StorageNodeHandle, StartError> {
        let node = node::start(options, deps).await?;
        let (stop, stopped) = watch::channel(());
        // A hanging disk must not delay the supervision.
        let tasks = [
            tokio::spawn(supervise(node.clone(), stopped.clone())),
            tokio::spawn(follow_ledger(node.clone(), stopped.clone())),
            tokio::spawn(node.clone().run_reopening(stopped)),
        ];
        Ok(StorageNodeHandle { node, supervision: Some(Supervision { stop, tasks }) })
    }
}

async fn supervise(node: Arc<Node>, mut stopped: watch::Receiver<()>) {
    let mut ticks = tokio::time::interval(node.options.supervision_period);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        tokio::select! {
            _ = ticks.tick() => node.supervise(),
            _ = stopped.changed() => return,
        }
    }
}

async fn follow_ledger(node: Arc<Node>, mut stopped: watch::Receiver<()>) {
    let follow = async || {
        if let Err(error) = node.ledger_watch.follow().await {
            tracing::debug!(%error, "the checkpoint of the ledger is not recorded");
        }
    };
    loop {
        tokio::select! {
            () = async { sleep(CHECKPOINT_INTERVAL).await; follow().await } => {}
            _ = stopped.changed() => break,
        }
    }
    // The ledger may have stopped first.
    let _ = timeout(LAST_CHECKPOINT_TIMEOUT, follow()).await;
}

/// The background tasks of a node. They end when `stop` is dropped.
struct Supervision {
    stop: watch::Sender<()>,
    tasks: [JoinHandle<()>; 3],
}

/// A running storage node.
pub struct StorageNodeHandle {
    node: Arc<Node>,
    // `None` during shutdown.
    supervision: Option<Supervision>,
}

impl StorageNodeHandle {
    /// The node ID.
    #[must_use]
    pub fn node_id(&self) -> NodeId {
        self.node.own().node_id
    }

    /// The run ID of this process.
    #[must_use]
    pub fn run(&self) -> RunId {
        self.node.own().run
    }

    /// The stores of its disks, for the gateway in the same process. They need no map epoch. The
    /// store of a disk that is out of service returns the reason.
    #[must_use]
    pub fn stores(&self) -> LocalStores {
        self.node.stores().borrow().clone()
    }

    /// Notifies of changes to [`stores`](Self::stores).
    #[must_use]
    pub fn store_changes(&self) -> watch::Receiver<LocalStores> {
        self.node.stores()
    }

    /// The gRPC service for other nodes. It requires mutual TLS.
    #[must_use]
    pub fn service(&self) -> Authorized<ShardServiceServer<ShardHandler>> {
        ShardHandler::new(self.node.clone()).into_server()
    }

    /// Like [`service`](Self::service), but stores shards of any content, for tests of the transport.
    #[cfg(feature = "fakes")]
    #[must_use]
    pub fn unchecked_service(&self) -> Authorized<ShardServiceServer<ShardHandler>> {
        ShardHandler::unchecked(self.node.clone()).into_server()
    }

    /// Administration of the node from its own process.
    #[must_use]
    pub fn local(&self) -> LocalNode {
        LocalNode::new(self.node.clone())
    }

    /// Returns the task that repairs the disks of the node. It never ends, and can be aborted.
    pub fn repair(&self) -> impl Future<Output = ()> + Send + use<> {
        self.node.clone().run_repair()
    }

    /// The scrub progress of a disk, or `None` if it is not in service.
    #[must_use]
    pub fn scrub_progress(&self, disk_id: DiskId) -> Option<watch::Receiver<ScrubProgress>> {
        self.node.serving_disk(disk_id).map(|disk| disk.scrub.progress())
    }

    /// Waits until the node has stopped serving because of a failure.
    pub async fn failed(&self) -> NodeFailure {
        let mut failure = self.node.failure();
        let failed = failure.wait_for(Option::is_some).await;
        let failed = failed.expect("the node, which this handle holds, holds the sender");
        failed.clone().expect("waited for")
    }

    /// Stops the background tasks and closes the disks. Waits at most [`DISK_STOP_TIMEOUT`] for a
    /// disk that hangs. Its blocking threads then continue, so the runtime must not wait for them.
    pub async fn shutdown(mut self) {
        self.node.begin_stop();
        if let Some(Supervision { stop, tasks }) = self.supervision.take() {
            drop(stop);
            for mut task in tasks {
                match timeout(DISK_STOP_TIMEOUT, &mut task).await {
                    Ok(Ok(())) => {}
                    Ok(Err(_)) => tracing::error!("a supervision task panicked"),
                    Err(_) => task.abort(),
                }
            }
        }
        self.node.stop().await;
    }
}
