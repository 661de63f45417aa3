use std::{collections::HashMap, fmt, time::Duration};

use tonic::{Code, Status};
use tonic_types::{ErrorDetails, StatusExt};

use crate::{
    core::{ErrorKind, Rejection, RejectionCode, Rule},
    wire::FieldError,
};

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
/// details have the other fields (`docs/reference/api.md`, "Errors").
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WireError {
    pub kind: ErrorKind,
    /// Reason of a rejection.
    pub code: Option<RejectionCode>,
    pub rule: Option<Rule>,
    /// The invalid field.
    pub field: Option<String>,
    /// For people.
    pub message: String,
}

impl WireError {
    /// Creates an error without code, rule and field.
    pub fn new(kind: ErrorKind, message: impl Into<String>) -> Self {
        Self { kind, code: None, rule: None, field: None, message: message.into() }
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
        let mut metadata = HashMap::from([(KIND.to_owned(), self.kind.name().to_owned())]);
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
            rule: metadata(RULE).and_then(|name| Rule::from_name(name)),
            field: metadata(FIELD).cloned(),
            message,
        }
    }
}
