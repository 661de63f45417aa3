use std::{io, path::Path};

use custos_backup::BackupError;
use custos_core::ErrorKind;
use custos_ports::LedgerError;
use custos_raftstore::OpenError;
use custos_remote::PeerError;
use custos_storage_node::NodeFailure;

/// Why `custosd` ends. The kind sets the exit code.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ServerError {
    /// A failure that this crate detects.
    #[error("{message}")]
    Failed { kind: ErrorKind, message: String },
    #[error(transparent)]
    Backup(#[from] BackupError),
    #[error(transparent)]
    Ledger(#[from] LedgerError),
    #[error(transparent)]
    LedgerStore(#[from] OpenError),
    #[error(transparent)]
    Peer(#[from] PeerError),
    #[error(transparent)]
    StorageStart(#[from] custos_storage_node::StartError),
    #[error(transparent)]
    Storage(#[from] NodeFailure),
}

impl ServerError {
    pub(crate) fn new(kind: ErrorKind, message: impl Into<String>) -> Self {
        Self::Failed { kind, message: message.into() }
    }

    pub(crate) fn internal(error: impl ToString) -> Self {
        Self::new(ErrorKind::Internal, error.to_string())
    }

    /// Converts the error of a file operation, such as `read`, on `path`.
    pub(crate) fn file(operation: &str, path: &Path) -> impl FnOnce(io::Error) -> Self {
        move |error| {
            let kind = match error.kind() {
                io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => ErrorKind::Exhausted,
                io::ErrorKind::PermissionDenied | io::ErrorKind::ReadOnlyFilesystem => {
                    ErrorKind::PermissionDenied
                }
                io::ErrorKind::NotFound
                | io::ErrorKind::NotADirectory
                | io::ErrorKind::AlreadyExists => ErrorKind::Invalid,
                _ => ErrorKind::Unavailable,
            };
            Self::new(kind, format!("cannot {operation} {}: {error}", path.display()))
        }
    }

    /// Adds what the administrator can do.
    pub(crate) fn with_advice(self, advice: &str) -> Self {
        Self::new(self.kind(), format!("{self}; {advice}"))
    }

    pub(crate) fn kind(&self) -> ErrorKind {
        match self {
            Self::Failed { kind, .. } => *kind,
            Self::Backup(error) => error.kind(),
            Self::Ledger(error) => error.kind(),
            Self::LedgerStore(error) => error.kind(),
            Self::Peer(error) => error.kind(),
            Self::StorageStart(error) => error.kind(),
            Self::Storage(error) => error.kind(),
        }
    }
}
