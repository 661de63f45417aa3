use std::fmt::Display;

use custos_codec::{FormatError, OpenError};
use custos_core::{ChunkIndex, ErrorKind, EvidenceId, Rejection, RejectionCode, Rule};
use custos_ledger::UnexpectedOutcome;
use custos_ports::{LedgerError, ShardError};
use custos_wire::{FieldError, WireError};
use tonic::Status;

use crate::KeyRingError;

/// Why the gateway did not complete a request.
#[derive(Debug, thiserror::Error)]
pub enum GatewayError {
    /// The ledger rejected a command or did not respond.
    #[error(transparent)]
    Ledger(#[from] LedgerError),
    /// A call to a single store failed.
    #[error(transparent)]
    Store(#[from] ShardError),
    /// The gateway itself detected the failure.
    #[error(transparent)]
    Failed(#[from] WireError),
}

impl GatewayError {
    pub(crate) fn new(kind: ErrorKind, message: impl Into<String>) -> Self {
        Self::Failed(WireError::new(kind, message))
    }

    /// A fault of the gateway.
    pub(crate) fn internal(reason: impl Display) -> Self {
        Self::new(ErrorKind::Internal, format!("internal error: {reason}"))
    }

    /// The ledger returned a result of the wrong type.
    pub(crate) fn unexpected(request: &str) -> Self {
        Self::internal(format!("unexpected response of the ledger to {request}"))
    }

    /// No k shards of a chunk verify.
    pub(crate) fn damaged(id: EvidenceId, chunk: ChunkIndex, reason: impl Display) -> Self {
        let message = format!("chunk {chunk} of {id} does not verify: {reason}");
        Self::new(ErrorKind::Integrity, message)
    }

    /// A newer connection has taken over the upload. This must not be retryable: two clients with
    /// the same file would take over the upload from each other forever.
    pub(crate) fn fenced(id: EvidenceId) -> Self {
        let reason = format!("is in use by a newer connection, which continues upload {id}");
        Rejection::new(RejectionCode::UploadTakenOver, Rule::R26, "upload_key", reason).into()
    }

    /// The client neither sent nor read anything for too long. It can resume later.
    pub(crate) fn idle(seconds: u64) -> Self {
        Self::new(
            ErrorKind::Unavailable,
            format!("connection closed after {seconds} s without data"),
        )
    }

    /// The class of the failure.
    #[must_use]
    pub fn kind(&self) -> ErrorKind {
        match self {
            Self::Ledger(error) => error.kind(),
            Self::Store(error) => error.kind(),
            Self::Failed(error) => error.kind,
        }
    }
}

impl From<UnexpectedOutcome> for GatewayError {
    fn from(error: UnexpectedOutcome) -> Self {
        Self::Ledger(error.into())
    }
}

impl From<Rejection> for GatewayError {
    fn from(rejection: Rejection) -> Self {
        Self::Ledger(rejection.into())
    }
}

impl From<FieldError> for GatewayError {
    fn from(error: FieldError) -> Self {
        Self::Failed(error.into())
    }
}

impl From<KeyRingError> for GatewayError {
    fn from(error: KeyRingError) -> Self {
        Self::new(ErrorKind::Integrity, error.to_string())
    }
}

impl From<GatewayError> for WireError {
    fn from(error: GatewayError) -> Self {
        match error {
            GatewayError::Ledger(LedgerError::Rejected(rejection)) => rejection.into(),
            GatewayError::Failed(error) => error,
            other => Self::new(other.kind(), other.to_string()),
        }
    }
}

impl From<GatewayError> for Status {
    fn from(error: GatewayError) -> Self {
        WireError::from(error).into()
    }
}

/// Why a read cannot use a shard.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ShardUnusable {
    #[error(transparent)]
    Store(#[from] ShardError),
    #[error("{store}: {reason}")]
    Format { store: String, reason: FormatError },
    #[error("{store}: shard has {found} bytes, expected {expected}")]
    Length { store: String, found: usize, expected: usize },
    #[error("{store}: shard does not match the manifest")]
    Inconsistent { store: String },
}

/// Why a chunk cannot be read from its data shards alone.
#[derive(Debug, thiserror::Error)]
pub(crate) enum DirectReadError {
    #[error(transparent)]
    Shard(#[from] ShardUnusable),
    #[error("a data shard did not arrive in time")]
    Slow,
    #[error("{store} is suspect")]
    Suspect { store: String },
    #[error(transparent)]
    DoesNotOpen(#[from] OpenError),
    #[error(transparent)]
    Gateway(#[from] GatewayError),
}

/// Joins failures of the form `store: ...: cause`. Messages have a limited length, so a store with the
/// same long cause as an earlier one is only named, and so is one whose long cause no longer fits.
pub(crate) fn join_failures<E: Display>(failures: &[E]) -> String {
    const REPEATED_BYTES_MAX: usize = 100;
    const CAUSES_BYTES_MAX: usize = 800;
    let mut joined: Vec<(String, String)> = Vec::new();
    for text in failures.iter().map(ToString::to_string) {
        let store = text.split(": ").next().unwrap_or_default();
        let cause = text.rsplit(": ").next().unwrap_or_default();
        let used: usize = joined.iter().map(|(_, it)| it.len()).sum();
        let fits = used == 0 || used + text.len() <= CAUSES_BYTES_MAX;
        match joined.iter_mut().find(|it| it.0 == cause && cause.len() > REPEATED_BYTES_MAX) {
            Some((_, first)) => first.extend(["; likewise ", store]),
            None if !fits && text.len() > REPEATED_BYTES_MAX => {
                joined.push((String::new(), format!("{store} failed too")));
            }
            None => joined.push((cause.to_owned(), text)),
        }
    }
    joined.into_iter().map(|(_, text)| text).collect::<Vec<_>>().join("; ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_different_causes_leave_room_to_name_every_store() {
        let failure = |disk| format!("disk {disk}: {} d{disk}", "not mounted ".repeat(25));
        let joined = join_failures(&(0..6).map(failure).collect::<Vec<_>>());
        assert!(joined.starts_with(&failure(0)), "{joined}");
        assert!(joined.ends_with("disk 5 failed too") && joined.len() < 900, "{joined}");
    }

    #[test]
    fn a_client_does_not_retry_an_upload_that_a_newer_connection_serves() {
        let error = GatewayError::fenced(EvidenceId::from_bytes([7; 16]));
        assert_eq!(error.kind(), ErrorKind::FailedPrecondition);
    }
}
