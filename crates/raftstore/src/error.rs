use std::{io, path::PathBuf};

use custos_core::ErrorKind;
use custos_ports::Fault;
use custos_ports::{LedgerError, RaftPeer};
use custos_rocksdb::InspectError;

use crate::raft_types::StorageIoError;

/// Why a raftstore did not open.
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs, reason = "the messages describe the variants and their fields")]
pub enum OpenError {
    #[error("the raftstore in {dir} is in use by another process")]
    InUse { dir: PathBuf },
    #[error(
        "{path} has format {found}, but this release reads up to format {supported}: use a newer \
         release"
    )]
    NewerFormat { path: PathBuf, found: u32, supported: u32 },
    #[error("the raftstore in {dir} belongs to node {found}, not to node {expected}")]
    WrongNode { dir: PathBuf, found: u64, expected: u64 },
    #[error(
        "{dir} contains {found}, but no raftstore.json: it is not a raftstore, or its identity is \
         lost"
    )]
    NotARaftStore { dir: PathBuf, found: String },
    #[error("the identity of the raftstore in {path} is damaged: {reason}")]
    DamagedIdentity { path: PathBuf, reason: String },
    #[error("{file} is damaged: {reason}")]
    Damaged { file: PathBuf, reason: String },
    /// The member took part in a group and must not vote again without its log.
    #[error("the Raft log in {dir} is lost: replace this node, do not restart it")]
    LogLost { dir: PathBuf },
    #[error(
        "{dir} belongs to member {} at {}, but the configuration is that of {} at {}: mount the \
         right volume, or keep name and endpoint; to move a member, remove it and let it join \
         again with an empty directory",
        recorded.name, recorded.endpoint, configured.name, configured.endpoint
    )]
    Moved { dir: PathBuf, recorded: Box<RaftPeer>, configured: Box<RaftPeer> },
    #[error("the Raft log in {dir} ends at {log_end}, before the last applied entry ({applied})")]
    LogShort { dir: PathBuf, log_end: String, applied: String },
    #[error("the state in {dir} ends at {applied}, but the Raft log is purged up to {purged}")]
    StateShort { dir: PathBuf, applied: String, purged: String },
    /// The file system or RocksDB failed, or a record is damaged.
    #[error("{reason}")]
    Storage { reason: String },
    #[error("the raftstore has no leader after {waited_ms} ms")]
    NoLeader { waited_ms: u64 },
    #[error("raft did not start: {reason}")]
    Raft { reason: String },
}

impl OpenError {
    /// Whether stored data is wrong or missing, so that another attempt cannot succeed.
    #[must_use]
    pub fn is_damage(&self) -> bool {
        self.kind() == ErrorKind::Integrity
    }

    /// Class of the error, which decides about retries and status codes.
    #[must_use]
    pub fn kind(&self) -> ErrorKind {
        match self {
            Self::InUse { .. } | Self::NoLeader { .. } => ErrorKind::Unavailable,
            Self::NewerFormat { .. }
            | Self::WrongNode { .. }
            | Self::NotARaftStore { .. }
            | Self::Moved { .. } => ErrorKind::Invalid,
            Self::DamagedIdentity { .. }
            | Self::Damaged { .. }
            | Self::LogLost { .. }
            | Self::LogShort { .. }
            | Self::StateShort { .. } => ErrorKind::Integrity,
            // RocksDB reports a full disk only in its message.
            Self::Storage { reason } if Fault::of_message(reason) == Fault::Space => {
                ErrorKind::Exhausted
            }
            Self::Storage { .. } | Self::Raft { .. } => ErrorKind::Internal,
        }
    }
}

impl From<StoreError> for OpenError {
    fn from(error: StoreError) -> Self {
        Self::Storage { reason: error.to_string() }
    }
}

impl From<InspectError> for OpenError {
    fn from(error: InspectError) -> Self {
        match error {
            InspectError::Damaged { file, reason } => Self::Damaged { file, reason },
            InspectError::Failed(reason) => Self::Storage { reason },
        }
    }
}

/// A failure below Raft. All are fatal for the store: see [`Fault`](crate::fault).
#[derive(Debug, thiserror::Error)]
pub(crate) enum StoreError {
    #[error("cannot {doing}: {source}")]
    Rocks {
        doing: &'static str,
        #[source]
        source: custos_rocksdb::Error,
    },
    #[error("cannot {doing} {path}: {source}")]
    Io {
        doing: &'static str,
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    #[error("damaged {what}: {reason}")]
    Damaged { what: &'static str, reason: String },
    /// The store failed before, or is closing.
    #[error("the store has stopped: {reason}")]
    Stopped { reason: String },
}

impl StoreError {
    pub(crate) fn damaged(what: &'static str, reason: impl Into<String>) -> Self {
        Self::Damaged { what, reason: reason.into() }
    }

    pub(crate) fn io(
        doing: &'static str,
        path: impl Into<PathBuf>,
    ) -> impl FnOnce(io::Error) -> Self {
        let path = path.into();
        move |source| Self::Io { doing, path, source }
    }

    pub(crate) fn rocks(doing: &'static str) -> impl FnOnce(custos_rocksdb::Error) -> Self {
        move |source| Self::Rocks { doing, source }
    }
}

/// Converts an error for openraft, which stops on any of them.
pub(crate) fn storage_error(
    build: fn(openraft::AnyError) -> StorageIoError,
    error: &StoreError,
) -> openraft::StorageError<u64> {
    build(openraft::AnyError::new(error)).into()
}

/// The request had no effect.
pub(crate) fn unavailable(reason: impl Into<String>) -> LedgerError {
    LedgerError::Unavailable { reason: reason.into() }
}

/// The request may have had an effect.
pub(crate) fn unknown(reason: impl Into<String>) -> LedgerError {
    LedgerError::Unknown { reason: reason.into() }
}
