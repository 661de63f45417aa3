use std::{io, path::PathBuf};

use custos_gateway_client as inner;
use tonic::Status;

use crate::{
    core::{ErrorKind, EvidenceId, Rule},
    shared::ProofError,
    wire::{FieldError, WireError},
};

/// Why a client call failed.
#[derive(Debug, thiserror::Error)]
pub enum ClientError {
    /// The configuration file, or a file that it names, is missing or invalid.
    #[error("configuration {path}: {reason}")]
    Config {
        /// The configuration file.
        path: PathBuf,
        /// What is wrong, and what to do.
        reason: String,
    },
    /// No connection to the server.
    #[error("cannot reach {endpoint}: {reason}")]
    Connect {
        /// Address of the server.
        endpoint: String,
        /// Why the connection failed.
        reason: String,
    },
    /// Client or server rejected the other's certificate.
    #[error(
        "no trusted connection to {endpoint}: {reason}; check `endpoint`, `ca`, `certificate` and \
         `key` in the configuration"
    )]
    Untrusted {
        /// Address of the server.
        endpoint: String,
        /// What does not verify.
        reason: String,
    },
    /// The server returned an error.
    #[error("{0}")]
    Server(WireError),
    /// The server sent an invalid response.
    #[error("invalid response: {0}")]
    Protocol(String),
    /// A local file cannot be read or written.
    #[error("{path}: {source}")]
    File {
        /// The file.
        path: PathBuf,
        /// Error of the operating system.
        #[source]
        source: io::Error,
    },
    /// Not a regular file.
    #[error("{0}: not a regular file")]
    NotAFile(PathBuf),
    /// The file changed while it was read. It was not sealed.
    #[error(
        "{path}: changed while it was read ({what}) and was not sealed; put it again when it is \
         complete"
    )]
    FileChanged {
        /// The file.
        path: PathBuf,
        /// What changed.
        what: String,
    },
    /// Other content was sealed with the same upload key.
    #[error(
        "{path}: not stored; {evidence_id} has other content ({sealed}) from a file with the same \
         name, size and time"
    )]
    OtherContent {
        /// The file.
        path: PathBuf,
        /// The evidence with this upload key.
        evidence_id: EvidenceId,
        /// BLAKE3 of its content.
        sealed: String,
    },
    /// Content does not match the hash of the evidence. It was not returned.
    #[error("content of {evidence_id} does not verify: {proof}")]
    Unproven {
        /// Evidence ID.
        evidence_id: EvidenceId,
        /// What does not verify.
        proof: ProofError,
    },
    /// A receipt, a package or the custody log does not verify.
    #[error(transparent)]
    Invalid(#[from] custos_verify::Invalid),
    /// The evidence has another hash than expected.
    #[error("{evidence_id} has hash {found}; expected {expected}")]
    OtherHash {
        /// Evidence ID.
        evidence_id: EvidenceId,
        /// Hash that the caller expects.
        expected: String,
        /// Hash that the server reports.
        found: String,
    },
}

impl ClientError {
    /// Returns the class of the failure.
    #[must_use]
    pub fn kind(&self) -> ErrorKind {
        match self {
            Self::Config { .. } | Self::NotAFile(_) => ErrorKind::Invalid,
            Self::File { source, .. } => match source.kind() {
                io::ErrorKind::NotFound
                | io::ErrorKind::PermissionDenied
                | io::ErrorKind::IsADirectory
                | io::ErrorKind::NotADirectory
                | io::ErrorKind::InvalidInput => ErrorKind::Invalid,
                // Such as a failing memory card.
                _ => ErrorKind::Unavailable,
            },
            Self::Connect { .. } => ErrorKind::Unavailable,
            Self::Untrusted { .. } => ErrorKind::PermissionDenied,
            Self::Server(error) => error.kind,
            Self::Protocol(_) => ErrorKind::Internal,
            Self::FileChanged { .. }
            | Self::OtherContent { .. }
            | Self::Unproven { .. }
            | Self::Invalid(_)
            | Self::OtherHash { .. } => ErrorKind::Integrity,
        }
    }

    /// Returns the rule that rejects the request.
    #[must_use]
    pub fn rule(&self) -> Option<Rule> {
        match self {
            Self::Server(error) => error.rule,
            _ => None,
        }
    }

    /// Returns the field that is wrong.
    #[must_use]
    pub fn field(&self) -> Option<&str> {
        match self {
            Self::Server(error) => error.field.as_deref(),
            _ => None,
        }
    }

    /// Returns whether the request needs a newer server, or the end of an upgrade.
    #[must_use]
    pub fn needs_upgrade(&self) -> bool {
        let Self::Server(error) = self else { return false };
        error.message == tonic::Code::Unimplemented.description()
            || (error.rule, self.field()) == (Some(Rule::I6), Some("cluster"))
    }

    pub(crate) fn missing(field: &str) -> Self {
        Self::Protocol(format!("{field} is missing"))
    }
}

/// Converts an error of a response. The fields of a request are checked by the server.
impl From<FieldError> for ClientError {
    fn from(error: FieldError) -> Self {
        Self::Protocol(error.to_string())
    }
}

#[doc(hidden)]
impl From<inner::ClientError> for ClientError {
    fn from(error: inner::ClientError) -> Self {
        use inner::ClientError as Inner;
        match error {
            Inner::Config { path, reason, .. } => Self::Config { path, reason },
            Inner::Connect { endpoint, reason, .. } => Self::Connect { endpoint, reason },
            Inner::Untrusted { endpoint, reason, .. } => Self::Untrusted { endpoint, reason },
            Inner::File { path, source, .. } => Self::File { path, source },
            Inner::FileChanged { path, what, .. } => Self::FileChanged { path, what },
            Inner::OtherContent { path, evidence_id, sealed, .. } => {
                Self::OtherContent { path, evidence_id, sealed }
            }
            Inner::Unproven { evidence_id, proof, .. } => Self::Unproven { evidence_id, proof },
            Inner::OtherHash { evidence_id, expected, found, .. } => {
                Self::OtherHash { evidence_id, expected, found }
            }
            Inner::Protocol(reason) => Self::Protocol(reason),
            Inner::NotAFile(path) => Self::NotAFile(path),
            Inner::Invalid(invalid) => Self::Invalid(invalid),
            Inner::Server(error) => {
                // A status has the released codes. But it cuts the message, and always has a reason.
                let (message, has_code) = (error.to_string(), error.code.is_some());
                let sent = WireError::from(Status::from(error));
                Self::Server(WireError { message, code: sent.code.filter(|_| has_code), ..sent })
            }
            #[allow(unreachable_patterns, reason = "the inner enum can grow")]
            other => Self::Server(WireError::new(other.kind(), other.to_string())),
        }
    }
}
