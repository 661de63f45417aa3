use std::{
    io,
    net::SocketAddr,
    path::{Path, PathBuf},
};

use custos_core::{ErrorKind, EvidenceId, station::ProblemKind};
use custos_gateway_client::ClientError;

/// Why the agent cannot start, or cannot finish a file.
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs, reason = "the messages describe the variants")]
pub enum StationError {
    #[error("{path}: {reason}")]
    Config { path: PathBuf, reason: String },
    #[error("{path}: {source}")]
    File { path: PathBuf, source: io::Error },
    #[error("cannot listen on {address}: {source}")]
    Listen { address: SocketAddr, source: io::Error },
    #[error(transparent)]
    Client(#[from] ClientError),
    #[error("the gateway's answer does not prove that the file is stored, so it is kept: {0}")]
    WrongReceipt(String),
    #[error(
        "sealed as {0}, but this station may not read it back, so the file is kept; if another \
         station has uploaded it, dock the camera there"
    )]
    NotReadBack(EvidenceId),
    #[error("sealed as {0}, but the cluster cannot return it, so the file is kept: {1}")]
    Lost(EvidenceId, String),
    #[error("no certificate from {url}: {reason}")]
    NoCertificate { url: String, kind: ErrorKind, reason: String },
    #[error("the code was accepted, but no gateway answers; mend this and repeat the command: {0}")]
    NotConnected(ClientError),
    #[error("the bandwidth schedule permits no uploads now")]
    Paused,
    #[error("the cluster cannot be reached")]
    Offline,
    #[error("not all files are finished: {0}")]
    Unfinished(String),
}

impl StationError {
    /// Returns the class of the failure.
    #[must_use]
    pub fn kind(&self) -> ErrorKind {
        match self {
            Self::Config { .. } | Self::Listen { .. } => ErrorKind::Invalid,
            Self::File { source, .. } if source.kind() == io::ErrorKind::StorageFull => {
                ErrorKind::Exhausted
            }
            Self::Client(error) | Self::NotConnected(error) => error.kind(),
            Self::NoCertificate { kind, .. } => *kind,
            Self::WrongReceipt(_) => ErrorKind::Integrity,
            Self::NotReadBack(_) => ErrorKind::PermissionDenied,
            Self::File { .. }
            | Self::Lost(..)
            | Self::Paused
            | Self::Offline
            | Self::Unfinished(_) => ErrorKind::Unavailable,
        }
    }

    pub(crate) fn file(path: &Path) -> impl Fn(io::Error) -> Self + use<> {
        let path = path.to_owned();
        move |source| Self::File { path: path.clone(), source }
    }

    pub(crate) fn config(path: &Path, reason: impl ToString) -> Self {
        Self::Config { path: path.to_owned(), reason: reason.to_string() }
    }

    /// Whether the failure concerns the connection, and so all files alike.
    pub(crate) fn is_of_link(&self) -> bool {
        matches!(
            self,
            Self::Paused
                | Self::Offline
                | Self::Client(ClientError::Connect { .. } | ClientError::Untrusted { .. })
        )
    }

    /// Returns the kind under which a health report lists the failure.
    pub(crate) fn problem(&self) -> ProblemKind {
        match self {
            _ if self.is_of_link() => ProblemKind::GatewayUnreachable,
            Self::Lost(..) => ProblemKind::EvidenceLost,
            Self::WrongReceipt(_) => ProblemKind::WrongReceipt,
            Self::File { .. } | Self::Client(ClientError::File { .. }) => ProblemKind::Unreadable,
            _ => ProblemKind::Rejected,
        }
    }
}
