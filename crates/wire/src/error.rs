use std::{fmt, time::Duration};

use custos_core::{ErrorKind, Rejection, RejectionCode, RejectionDetail, Rule};
use tonic::{Code, Status};
use tonic_types::{ErrorDetails, StatusExt};

use crate::FieldError;

/// Domain of `google.rpc.ErrorInfo`.
const DOMAIN: &str = "custos";
const KIND: &str = "kind";
const RULE: &str = "rule";
const FIELD: &str = "field";
/// Longest message. It is sent twice, and clients reject trailers of more than 8 KiB.
const MESSAGE_BYTES_MAX: usize = 1024;
/// Delay that clients should wait before a retry.
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// An error that is sent over gRPC. The kind determines the status code, and the `google.rpc` error
/// details have the other fields (`docs/reference/api.md`).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WireError {
    pub kind: ErrorKind,
    /// Reason of a rejection.
    pub code: Option<RejectionCode>,
    pub detail: Option<Box<RejectionDetail>>,
    pub rule: Option<Rule>,
    /// The invalid field.
    pub field: Option<String>,
    /// For people.
    pub message: String,
    /// The peer lacks the method, as an older server does. It is not passed on.
    pub is_unimplemented: bool,
}

impl WireError {
    /// Creates an error without code, rule and field.
    pub fn new(kind: ErrorKind, message: impl Into<String>) -> Self {
        Self {
            kind,
            code: None,
            detail: None,
            rule: None,
            field: None,
            message: message.into(),
            is_unimplemented: false,
        }
    }

    /// Creates an error for an invalid field.
    pub fn invalid(field: &str, message: impl fmt::Display) -> Self {
        Self {
            code: Some(RejectionCode::InvalidValue),
            field: Some(field.to_owned()),
            ..Self::new(ErrorKind::Invalid, format!("{field}: {message}"))
        }
    }

    fn grpc_code(&self) -> Code {
        match self.kind {
            _ if self.code == Some(RejectionCode::AlreadyExists) => Code::AlreadyExists,
            ErrorKind::Invalid => Code::InvalidArgument,
            ErrorKind::PermissionDenied => Code::PermissionDenied,
            ErrorKind::FailedPrecondition => Code::FailedPrecondition,
            ErrorKind::Aborted => Code::Aborted,
            ErrorKind::NotFound => Code::NotFound,
            ErrorKind::Integrity => Code::DataLoss,
            ErrorKind::Unavailable => Code::Unavailable,
            ErrorKind::Exhausted => Code::ResourceExhausted,
            ErrorKind::Unknown => Code::DeadlineExceeded,
            ErrorKind::Internal => Code::Internal,
        }
    }

    /// For a status without details, such as that of a proxy.
    fn kind_of_status(status: &Status) -> ErrorKind {
        // tonic has the status of a response that is not gRPC only in this text.
        let http = status.message().rsplit_once("HTTP status code ").map(|(_, code)| code.parse());
        let is_permanent = matches!(http, Some(Ok(400..=407 | 409..=424 | 431_u16)));
        match status.code() {
            Code::Unknown if is_permanent => ErrorKind::Invalid,
            Code::InvalidArgument | Code::OutOfRange => ErrorKind::Invalid,
            Code::PermissionDenied | Code::Unauthenticated => ErrorKind::PermissionDenied,
            Code::FailedPrecondition | Code::AlreadyExists => ErrorKind::FailedPrecondition,
            Code::Aborted => ErrorKind::Aborted,
            Code::NotFound => ErrorKind::NotFound,
            Code::DataLoss => ErrorKind::Integrity,
            Code::ResourceExhausted => ErrorKind::Exhausted,
            Code::DeadlineExceeded => ErrorKind::Unknown,
            // A broken connection results in any of these.
            Code::Unavailable | Code::Cancelled | Code::Unknown => ErrorKind::Unavailable,
            _ => ErrorKind::Internal,
        }
    }

    fn details(&self) -> ErrorDetails {
        let reason = self.code.map_or_else(|| reason_of(self.kind), |code| code.name().to_owned());
        let mut metadata = RejectionDetail::to_metadata(self.detail.as_deref());
        metadata.insert(KIND.to_owned(), self.kind.name().to_owned());
        metadata.extend(self.rule.map(|rule| (RULE.to_owned(), rule.name().to_owned())));
        metadata.extend(self.field.clone().map(|field| (FIELD.to_owned(), field)));
        let mut details = ErrorDetails::with_error_info(reason.clone(), DOMAIN, metadata);
        let field = self.field.as_deref().unwrap_or_default();
        match self.kind {
            ErrorKind::Invalid => {
                details.add_bad_request_violation(field, &self.message);
            }
            ErrorKind::FailedPrecondition => {
                details.add_precondition_failure_violation(reason, field, &self.message);
            }
            ErrorKind::Exhausted => {
                details.add_quota_failure_violation(field, &self.message);
            }
            ErrorKind::Unavailable => {
                details.set_retry_info(Some(RETRY_DELAY));
            }
            _ => {}
        }
        details
    }
}

/// `ErrorInfo.reason` of an error that is not a rejection: the kind in upper case.
fn reason_of(kind: ErrorKind) -> String {
    kind.name().replace('-', "_").to_uppercase()
}

impl fmt::Display for WireError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for WireError {}

impl From<Rejection> for WireError {
    fn from(rejection: Rejection) -> Self {
        Self {
            kind: rejection.kind(),
            code: Some(rejection.code),
            rule: Some(rejection.rule),
            message: rejection.to_string(),
            field: Some(rejection.field),
            detail: rejection.detail,
            is_unimplemented: false,
        }
    }
}

impl From<FieldError> for WireError {
    fn from(error: FieldError) -> Self {
        Self { code: Some(error.code), ..Self::invalid(&error.field, error.reason) }
    }
}

impl From<WireError> for Status {
    fn from(mut error: WireError) -> Self {
        error.message.truncate(error.message.floor_char_boundary(MESSAGE_BYTES_MAX));
        let details = error.details();
        Self::with_error_details(error.grpc_code(), error.message, details)
    }
}

impl From<Status> for WireError {
    fn from(status: Status) -> Self {
        let info = status.get_details_error_info().filter(|info| info.domain == DOMAIN);
        let metadata = |key| info.as_ref().and_then(|info| info.metadata.get(key));
        let message = match status.message() {
            "" => status.code().description().to_owned(),
            message => message.to_owned(),
        };
        Self {
            kind: metadata(KIND)
                .and_then(|name| ErrorKind::from_name(name))
                .unwrap_or_else(|| Self::kind_of_status(&status)),
            code: info.as_ref().and_then(|info| RejectionCode::from_name(&info.reason)),
            detail: info.as_ref().and_then(|info| RejectionDetail::from_metadata(&info.metadata)),
            rule: metadata(RULE).and_then(|name| Rule::from_name(name)),
            field: metadata(FIELD).cloned(),
            is_unimplemented: status.code() == Code::Unimplemented,
            message,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rejection_is_transferred_completely() {
        let rejection =
            Rejection::new(RejectionCode::LegalHoldActive, Rule::R11, "evidence", "hold H1");
        let sent = WireError::from(rejection);
        let status = Status::from(sent.clone());
        assert_eq!(status.code(), Code::FailedPrecondition);
        let info = status.get_details_error_info().expect("all errors have it");
        assert_eq!((info.reason.as_str(), info.domain.as_str()), ("LEGAL_HOLD_ACTIVE", "custos"));
        assert_eq!(WireError::from(status), sent);
    }

    #[test]
    fn a_detail_travels_beside_the_released_code() {
        let detail = RejectionDetail::PolicyRange { min: -720, max: 840 };
        let sent =
            WireError::from(Rejection::detailed(detail, Rule::R15, "offset", "is 900".into()));
        let status = Status::from(sent.clone());
        let mut info = status.get_details_error_info().expect("all errors have it");
        assert_eq!(info.reason, "POLICY_NOT_ALLOWED");
        assert_eq!(["detail", "min"].map(|key| &info.metadata[key]), ["POLICY_RANGE", "-720"]);
        assert_eq!(WireError::from(status), sent);
        info.metadata.insert("detail".into(), "NEWER".into());
        assert_eq!(RejectionDetail::from_metadata(&info.metadata), None);
    }

    #[test]
    fn i10_a_long_message_does_not_exceed_the_size_of_trailers() {
        let status = Status::from(WireError::invalid("case", "沪".repeat(5_000)));
        assert_eq!(WireError::from(status.clone()).field.as_deref(), Some("case"));
        // Non-ASCII text is percent-encoded.
        assert!(3 * status.message().len() + 2 * status.details().len() < 8 << 10);
    }

    #[test]
    fn a_status_without_details_is_classified_by_its_code() {
        let error = WireError::from(Status::unavailable("connection reset"));
        assert_eq!(error.kind, ErrorKind::Unavailable);
        assert!(error.kind.is_retryable());
        for (http, is_retryable) in [(413, false), (431, false), (408, true), (500, true)] {
            let text = format!("grpc-status header missing, mapped from HTTP status code {http}");
            assert_eq!(WireError::from(Status::unknown(text)).kind.is_retryable(), is_retryable);
        }
    }
}
