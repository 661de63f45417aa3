use std::sync::Arc;

use backon::Retryable;
use custos_core::{Actor, ClusterMap, DiskGeneration, Epoch, NodeId, RunId};
use custos_ledger::{Command, DiskClaim, Envelope, GetCluster};
use custos_ports::{Cluster, DiskIdentity, Entropy, Ledger, LedgerError, LedgerExt};
use parking_lot::Mutex;

use crate::StorageOptions;
use crate::disk::{Backend, OpeningError};
use crate::limits::REGISTER_PAUSES;

/// Registers the node and its disks in the ledger.
pub(crate) struct Registrar {
    ledger: Arc<dyn Ledger>,
    entropy: Arc<dyn Entropy>,
    actor: Actor,
    /// The last error of the ledger, for callers that stop waiting.
    last_error: Mutex<Option<String>>,
}

/// Why a registration failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum NotRegistered {
    /// The ledger rejects the registration, or a retry would not help.
    #[error(transparent)]
    Ledger(#[from] LedgerError),
    #[error(transparent)]
    Opening(#[from] OpeningError),
}

/// A registered disk.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Registered {
    pub(crate) generation: DiskGeneration,
    /// First map epoch that contains the disk.
    pub(crate) epoch: Epoch,
}

impl Registrar {
    pub(crate) fn new(ledger: Arc<dyn Ledger>, entropy: Arc<dyn Entropy>, actor: Actor) -> Self {
        Self { ledger, entropy, actor, last_error: Mutex::new(None) }
    }

    /// Returns the newest cluster map. Waits for the ledger without a time limit.
    pub(crate) async fn newest_map(
        &self,
        cluster: &dyn Cluster,
        name: &str,
    ) -> Result<Arc<ClusterMap>, NotRegistered> {
        self.retry(&format!("node {name}"), || cluster.refresh()).await
    }

    /// Returns the origin of the cluster. Waits for the ledger without a time limit.
    pub(crate) async fn cluster_origin(&self) -> Result<String, NotRegistered> {
        let read = || async {
            let reason = "the cluster is not initialized yet".to_owned();
            self.ledger.read(GetCluster).await?.ok_or(LedgerError::Unavailable { reason })
        };
        Ok(self.retry("the disks", read).await?.origin)
    }

    /// Registers this process. Waits for the ledger without a time limit.
    pub(crate) async fn node(
        &self,
        options: &StorageOptions,
        node_id: NodeId,
        run: RunId,
        signing_key: [u8; 32],
    ) -> Result<Epoch, NotRegistered> {
        let command = Command::RegisterNode {
            node_id,
            name: options.name.clone(),
            endpoint: options.endpoint.clone(),
            labels: options.labels.clone(),
            run,
            signing_key: Some(signing_key),
        };
        self.change_map(command, &format!("node {}", options.name)).await
    }

    /// Stores a claim to the next generation on a disk.
    pub(crate) async fn claim(
        &self,
        name: &str,
        weight: u32,
        backend: &Arc<dyn Backend>,
        map: &ClusterMap,
    ) -> Result<DiskClaim, NotRegistered> {
        let opening = RunId(self.entropy.array());
        let (generation, opening) = match &backend.read_only_identity() {
            Some(identity) => last_claim(identity, map, opening),
            None => backend.clone().begin_opening(opening).await?,
        };
        let (disk_id, name) = (backend.id(), name.to_owned());
        Ok(DiskClaim { disk_id, name, weight, generation, opening })
    }

    /// Registers the claim of a disk, and makes it the generation of the disk. Waits for the ledger
    /// without a time limit.
    pub(crate) async fn disk(
        &self,
        node_id: NodeId,
        claim: DiskClaim,
        backend: &Arc<dyn Backend>,
    ) -> Result<Registered, NotRegistered> {
        let generation = claim.generation;
        let command = Command::RegisterDisks { node_id, disks: vec![claim] };
        let epoch = self.change_map(command, backend.name()).await?;
        if backend.read_only_identity().is_none() {
            backend.clone().finish_opening().await?;
        }
        Ok(Registered { generation, epoch })
    }

    /// The last error of the ledger.
    pub(crate) fn last_error(&self) -> Option<String> {
        self.last_error.lock().clone()
    }

    async fn change_map(&self, command: Command, what: &str) -> Result<Epoch, NotRegistered> {
        let envelope = Envelope {
            signature: None,
            request_id: self.entropy.array(),
            actor: self.actor.clone(),
            entry_salt: self.entropy.array(),
            command,
        };
        let submit = || async { Ok(self.ledger.submit(envelope.clone()).await?.try_into()?) };
        self.retry(what, submit).await
    }

    /// Retries while the ledger is unavailable.
    async fn retry<T, F>(&self, what: &str, call: impl FnMut() -> F) -> Result<T, NotRegistered>
    where
        F: Future<Output = Result<T, LedgerError>>,
    {
        let done = call
            .retry(REGISTER_PAUSES)
            .when(|error| error.kind().is_retryable())
            .notify(|error, _| {
                tracing::warn!(what, %error, "waiting for the ledger to register");
                *self.last_error.lock() = Some(error.to_string());
            })
            .await;
        Ok(done?)
    }
}

/// Returns the claim that a read-only disk has made last. The ledger accepts it again from the same
/// node, unless the disk was opened since. `new` serves for a restored ledger that lacks the claim.
fn last_claim(identity: &DiskIdentity, map: &ClusterMap, new: RunId) -> (DiskGeneration, RunId) {
    match identity.opening {
        Some(unfinished) => (unfinished.generation, unfinished.run),
        None => (identity.generation, map.disk(identity.id).map_or(new, |it| it.opening)),
    }
}
