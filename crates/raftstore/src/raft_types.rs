use std::{fmt, sync::Arc};

use bytes::Bytes;
use custos_core::{LedgerMemberId, Rejection};
use custos_ledger::{CommandBatch, DecodeError, Outcome};
use custos_ports::RaftPeer;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

#[cfg(test)]
pub(crate) use crate::simulation::LedgerRuntime;
use crate::state::SnapshotDir;
#[cfg(not(test))]
pub(crate) use openraft::TokioRuntime as LedgerRuntime;

openraft::declare_raft_types!(
    /// Configures openraft: `u64` node IDs, encoded command batches, and snapshots as directories.
    pub(crate) TypeConfig:
        D = EncodedBatch,
        R = Replies,
        NodeId = u64,
        Node = GroupNode,
        Entry = openraft::Entry<TypeConfig>,
        SnapshotData = SnapshotDir,
        AsyncRuntime = LedgerRuntime,
);

pub(crate) type Raft = openraft::Raft<TypeConfig>;
pub(crate) type Entry = openraft::Entry<TypeConfig>;
pub(crate) type LogId = openraft::LogId<u64>;
pub(crate) type Vote = openraft::Vote<u64>;
pub(crate) type Membership = openraft::Membership<u64, GroupNode>;
pub(crate) type StoredMembership = openraft::StoredMembership<u64, GroupNode>;
pub(crate) type SnapshotMeta = openraft::SnapshotMeta<u64, GroupNode>;
pub(crate) type Snapshot = openraft::Snapshot<TypeConfig>;
pub(crate) type StorageError = openraft::StorageError<u64>;
pub(crate) type StorageIoError = openraft::StorageIOError<u64>;

/// A node in the membership of the group.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub(crate) struct GroupNode {
    /// Name in the node's certificate.
    pub(crate) name: String,
    pub(crate) endpoint: String,
}

impl GroupNode {
    pub(crate) fn peer(&self, id: u64) -> RaftPeer {
        let Self { name, endpoint } = self.clone();
        RaftPeer { id: LedgerMemberId(id), name, endpoint }
    }
}

/// An encoded `CommandBatch`. The leader encodes it once, and each member decodes it once.
#[derive(Clone)]
pub(crate) struct EncodedBatch {
    pub(crate) bytes: Bytes,
    /// The commands from [`check`](Self::check), until [`decode`](Self::decode) takes them.
    checked: Arc<Mutex<Option<CommandBatch>>>,
}

impl EncodedBatch {
    pub(crate) fn new(bytes: Bytes) -> Self {
        Self { bytes, checked: Arc::default() }
    }

    /// Checks that this member can decode the commands.
    pub(crate) fn check(&self) -> Result<(), DecodeError> {
        *self.checked.lock() = Some(CommandBatch::decode(&self.bytes)?);
        Ok(())
    }

    pub(crate) fn decode(&self) -> Result<CommandBatch, DecodeError> {
        let checked = self.checked.lock().take();
        checked.map_or_else(|| CommandBatch::decode(&self.bytes), Ok)
    }
}

impl PartialEq for EncodedBatch {
    fn eq(&self, other: &Self) -> bool {
        self.bytes == other.bytes
    }
}

impl fmt::Debug for EncodedBatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "EncodedBatch({} bytes)", self.bytes.len())
    }
}

/// Outcome of each command of an entry, in order. Empty for entries without commands.
#[derive(Debug)]
pub(crate) struct Replies(pub(crate) Vec<Result<Outcome, Rejection>>);
