use custos_core::{ErrorKind, NodeId};
use custos_wire::WireError;

/// Error of a call to another node.
#[derive(Debug, Clone, thiserror::Error)]
pub enum PeerError {
    #[error("node {node_id} is not in the cluster map")]
    NoSuchNode { node_id: NodeId },
    #[error("node {name} has no endpoint: it is revoked, or reachable only within its process")]
    NoEndpoint { name: String },
    /// The endpoint or the certificate of this process is invalid.
    #[error("invalid endpoint {endpoint:?}: {reason}")]
    Endpoint { endpoint: String, reason: String },
    /// The request was not sent.
    #[error("cannot connect to {endpoint}: {reason}")]
    Unreachable { endpoint: String, reason: String },
    /// The request was not sent.
    #[error("{limit} calls to {endpoint} are in progress")]
    Busy { endpoint: String, limit: usize },
    /// The request may have been executed.
    #[error("{endpoint} did not respond within {millis} ms")]
    Late { endpoint: String, millis: u128 },
    /// The request may have been executed.
    #[error("connection to {endpoint} failed: {reason}")]
    Broken { endpoint: String, reason: String },
    #[error("{endpoint}: {error}")]
    Failed { endpoint: String, error: WireError },
    #[error("unexpected response of {endpoint}: {reason}")]
    UnexpectedResponse { endpoint: String, reason: String },
}

impl PeerError {
    #[must_use]
    pub fn kind(&self) -> ErrorKind {
        match self {
            Self::NoSuchNode { .. } => ErrorKind::NotFound,
            Self::Endpoint { .. } => ErrorKind::Invalid,
            Self::NoEndpoint { .. }
            | Self::Unreachable { .. }
            | Self::UnexpectedResponse { .. } => ErrorKind::Unavailable,
            Self::Busy { .. } => ErrorKind::Exhausted,
            Self::Late { .. } | Self::Broken { .. } => ErrorKind::Unknown,
            Self::Failed { error, .. } => error.kind,
        }
    }
}
