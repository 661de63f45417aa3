use std::sync::Arc;

use custos_core::{Actor, ChunkIndex, EvidenceId};
use custos_ledger::{Command, Envelope, repair::RepairCommand};
use custos_ports::{Cluster, Entropy, Ledger, LedgerError, ShardError};

/// What repair needs of its process.
#[derive(Clone)]
pub struct RepairDeps {
    /// The ledger.
    pub ledger: Arc<dyn Ledger>,
    /// The cluster map and the stores of its disks.
    pub cluster: Arc<dyn Cluster>,
    /// Source of request IDs, samples and challenges.
    pub entropy: Arc<dyn Entropy>,
    /// Actor of the commands. That of a storage node has the name of the node.
    pub actor: Actor,
}

impl RepairDeps {
    pub(crate) async fn submit(&self, command: Command) -> Result<(), LedgerError> {
        let (request_id, entry_salt) = (self.entropy.array(), self.entropy.array());
        let envelope = Envelope {
            signature: None,
            request_id,
            actor: self.actor.clone(),
            entry_salt,
            command,
        };
        self.ledger.submit(envelope).await.map(drop)
    }

    pub(crate) async fn submit_repair(&self, command: RepairCommand) -> Result<(), LedgerError> {
        self.submit(Command::Repair(command)).await
    }

    pub(crate) fn random(&self) -> u64 {
        u64::from_be_bytes(self.entropy.array())
    }
}

/// Why a step of repair failed. It is tried again later.
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs, reason = "the messages describe the variants")]
pub enum RepairError {
    #[error(transparent)]
    Ledger(#[from] LedgerError),
    #[error(transparent)]
    Store(#[from] ShardError),
    #[error("chunk {chunk} of {evidence_id} has too few intact shards")]
    Unreadable { evidence_id: EvidenceId, chunk: ChunkIndex },
}

/// Returns whether a disk has responded that it has no intact shard.
pub(crate) fn is_lost(error: &ShardError) -> bool {
    matches!(error, ShardError::NotFound { .. } | ShardError::Corrupt { .. })
}
