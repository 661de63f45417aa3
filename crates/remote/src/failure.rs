//! Transfer of errors between nodes. The gRPC status has the kind and the message of an error, and
//! its metadata has the error itself as JSON.

use custos_core::{ErrorKind, Rejection};
use custos_ports::{LedgerError, ShardError};
use custos_wire::WireError;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use tonic::{Code, Status, metadata::BinaryMetadataValue};

use crate::limits::REASON_BYTES_MAX;

const ERROR_KEY: &str = "custos-error-bin";

fn to_status(mut summary: WireError, error: &impl Serialize) -> Status {
    limit(&mut summary.message);
    let json = serde_json::to_vec(error).expect("errors have a JSON form");
    let mut status = Status::from(summary);
    status.metadata_mut().insert_bin(ERROR_KEY, BinaryMetadataValue::from_bytes(&json));
    status
}

fn from_status<E: DeserializeOwned>(status: &Status) -> Option<E> {
    let json = status.metadata().get_bin(ERROR_KEY)?.to_bytes().ok()?;
    serde_json::from_slice(&json).ok()
}

/// Truncates a text, because metadata must not exceed the peer's limit for headers.
fn limit(text: &mut String) {
    text.truncate(text.floor_char_boundary(REASON_BYTES_MAX));
}

fn message(status: &Status) -> String {
    let mut message = status.message().to_owned();
    limit(&mut message);
    message
}

/// Why a storage node rejected a request.
#[derive(Serialize, Deserialize)]
enum ShardFailure {
    Store(ShardError),
    WrongTarget { reason: String },
}

#[must_use]
pub fn shard_error_to_status(error: &ShardError) -> Status {
    let mut error = error.clone();
    if let ShardError::Corrupt { what: text, .. }
    | ShardError::NotAuthorized { reason: text, .. }
    | ShardError::Overloaded { reason: text, .. }
    | ShardError::Offline { reason: text, .. }
    | ShardError::Io { reason: text, .. } = &mut error
    {
        limit(text);
    }
    let summary = WireError::new(error.kind(), error.to_string());
    to_status(summary, &ShardFailure::Store(error))
}

/// Returns the error of a status, with the caller's names for the store and the operation. A status
/// without an error becomes `Overloaded`, `Offline` or `Io`, depending on its kind.
#[must_use]
pub fn shard_error_from_status(
    status: &Status,
    store: &str,
    operation: &'static str,
) -> ShardError {
    let store = store.to_owned();
    match from_status(status) {
        Some(ShardFailure::Store(error)) => error.renamed(store, operation),
        Some(ShardFailure::WrongTarget { reason }) => ShardError::Offline { store, reason },
        None => {
            let reason = message(status);
            match WireError::from(status.clone()).kind {
                ErrorKind::Exhausted => ShardError::Overloaded { store, reason },
                kind if kind.is_rejection() || kind == ErrorKind::NotFound => {
                    ShardError::Offline { store, reason }
                }
                _ => ShardError::Io { store, operation, reason },
            }
        }
    }
}

/// Rejects a request for another node, disk or generation. The caller then refreshes its cluster
/// map and retries once.
#[must_use]
pub fn wrong_target(reason: &str) -> Status {
    let reason = reason.to_owned();
    let summary = WireError::new(ErrorKind::Unavailable, reason.clone());
    to_status(summary, &ShardFailure::WrongTarget { reason })
}

/// Whether the caller's cluster map can be outdated.
pub(crate) fn is_map_outdated(status: &Status) -> bool {
    matches!(
        from_status(status),
        Some(ShardFailure::WrongTarget { .. } | ShardFailure::Store(ShardError::Stale { .. }))
    )
}

#[must_use]
pub fn ledger_error_to_status(error: &LedgerError) -> Status {
    let mut error = error.clone();
    if let LedgerError::Rejected(Rejection { reason, .. })
    | LedgerError::Unavailable { reason }
    | LedgerError::Unknown { reason }
    | LedgerError::Fault { reason } = &mut error
    {
        limit(reason);
    }
    let summary = match &error {
        LedgerError::Rejected(rejection) => rejection.clone().into(),
        other => WireError::new(other.kind(), other.to_string()),
    };
    to_status(summary, &error)
}

/// Returns the error of a status. A status without an error is a rejection if the request was not
/// executed; otherwise the outcome is unknown.
#[must_use]
pub fn ledger_error_from_status(status: &Status) -> LedgerError {
    if let Some(error) = from_status(status) {
        return match error {
            LedgerError::Rejected(it) => LedgerError::Rejected(it.with_recovered_detail()),
            other => other,
        };
    }
    let reason = message(status);
    match status.code() {
        Code::PermissionDenied
        | Code::FailedPrecondition
        | Code::Aborted
        | Code::AlreadyExists
        | Code::InvalidArgument
        | Code::NotFound => match WireError::from(status.clone()) {
            WireError {
                code: Some(code), rule: Some(rule), field: Some(field), detail, ..
            } => LedgerError::Rejected(Rejection { code, rule, field, reason, detail }),
            _ => LedgerError::Fault { reason },
        },
        // The service did not get the request, for example because it is too long.
        Code::OutOfRange | Code::Unimplemented | Code::Unauthenticated => {
            LedgerError::Fault { reason }
        }
        _ => LedgerError::Unknown { reason },
    }
}

#[cfg(test)]
mod tests {
    use custos_core::{
        ChunkIndex, Epoch, EvidenceId, PlacementGroupId, RejectionCode, Rule, Salt, ShardKey,
        ShardSlot,
    };

    use super::*;

    #[test]
    fn errors_of_a_store_are_transferred_completely() {
        let store = || "disk 3 of node a".to_owned();
        let key = Box::new(ShardKey {
            placement_group: PlacementGroupId(7),
            evidence_id: EvidenceId::from_bytes([9; 16]),
            chunk: ChunkIndex::MANIFEST,
            slot: ShardSlot(5),
            salt: Salt([1; 16]),
        });
        let reason = || "Platte 3 fällt aus\nzweite Zeile".to_owned();
        for error in [
            ShardError::NotFound { store: store(), key: key.clone() },
            ShardError::Corrupt { store: store(), key: key.clone(), what: reason() },
            ShardError::Conflict { store: store(), key },
            ShardError::Range { store: store(), start: 1, end: u64::MAX, len: 3 },
            ShardError::Full { store: store(), free_bytes: 17 },
            ShardError::Stale { store: store(), given: Epoch(4), current: Epoch(5) },
            ShardError::NotAuthorized { store: store(), reason: reason() },
            ShardError::Overloaded { store: store(), reason: reason() },
            ShardError::Offline { store: store(), reason: reason() },
            ShardError::Io { store: store(), operation: "write", reason: reason() },
        ] {
            let status = shard_error_to_status(&error.clone().renamed("disk 3".to_owned(), "sync"));
            assert_eq!(WireError::from(status.clone()).kind, error.kind());
            let received = shard_error_from_status(&status, "disk 3 of node a", "write");
            assert_eq!(format!("{received:?}"), format!("{error:?}"));
        }
    }

    #[test]
    fn a_status_without_a_shard_error_is_classified_by_its_kind() {
        for (status, expected) in [
            (Status::resource_exhausted("too many"), "disk: overloaded: too many"),
            (Status::permission_denied("not a node"), "disk: out of service: not a node"),
            (Status::unimplemented("no such method"), "disk: read failed: no such method"),
            // It does not mean that the shard is missing.
            (Status::not_found("no service"), "disk: out of service: no service"),
            (wrong_target("this is node b"), "disk: out of service: this is node b"),
        ] {
            let error = shard_error_from_status(&status, "disk", "read");
            assert_eq!(error.to_string(), expected);
        }
    }

    #[test]
    fn long_reasons_are_truncated() {
        let long = ShardError::Offline { store: "disk".to_owned(), reason: "ü".repeat(100_000) };
        let received = shard_error_from_status(&shard_error_to_status(&long), "disk", "read");
        assert!(received.to_string().len() < 1100);
    }

    #[test]
    fn errors_of_the_ledger_are_transferred_completely() {
        let reason = || "der Anführer fehlt".to_owned();
        for error in [
            LedgerError::Rejected(Rejection::new(
                RejectionCode::LegalHoldActive,
                Rule::R4,
                "location",
                reason(),
            )),
            LedgerError::QueueFull { limit: 4096 },
            LedgerError::Unavailable { reason: reason() },
            LedgerError::Unknown { reason: reason() },
            LedgerError::Fault { reason: reason() },
        ] {
            let received = ledger_error_from_status(&ledger_error_to_status(&error));
            assert_eq!(format!("{received:?}"), format!("{error:?}"));
        }
    }

    #[test]
    fn an_interrupted_command_has_an_unknown_outcome() {
        for code in [Code::Cancelled, Code::DeadlineExceeded, Code::Unavailable, Code::Internal] {
            let error = ledger_error_from_status(&Status::new(code, "gone"));
            assert!(matches!(error, LedgerError::Unknown { .. }), "{code}");
        }
    }
}
