use std::{io, path::PathBuf};

use custos_codec::ProofError;
use custos_core::{ErrorKind, EvidenceId, Rejection, RejectionCode, Rule};
use custos_wire::{FieldError, WireError};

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

    /// The rejection that a server would return for a request of `len` bytes.
    #[must_use]
    pub fn too_large(field: &str, len: usize, bytes_max: usize) -> Self {
        let reason = format!(
            "is too long; the request has {len} bytes, and at most {bytes_max} can be sent"
        );
        Self::Server(Rejection::new(RejectionCode::FieldTooLong, Rule::I10, field, reason).into())
    }

    pub(crate) fn protocol(reason: &str) -> Self {
        Self::Protocol(reason.to_owned())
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
