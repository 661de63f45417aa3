//! Classifies failed requests, and words what an operator can do about them.

use std::error::Error;
use std::fmt;

use aws_sdk_s3::config::http::HttpResponse;
use aws_sdk_s3::error::{ProvideErrorMetadata, SdkError};
use custos_core::ErrorKind;

/// A bucket as messages name it.
#[derive(Debug, Clone)]
pub(crate) struct Location {
    pub(crate) bucket: String,
    /// `None` for the endpoint of AWS in the region.
    pub(crate) endpoint: Option<String>,
    pub(crate) region: String,
}

impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.endpoint {
            Some(endpoint) => write!(f, "bucket {} at {endpoint}", self.bucket),
            None => write!(f, "bucket {} of AWS region {}", self.bucket, self.region),
        }
    }
}

/// Why a request failed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Failure {
    /// There is no such object.
    Missing,
    /// The requested range begins after the end of the object.
    PastEnd,
    /// The object exists, or has changed: the condition of the write is false.
    Exists,
    /// The server does not support the request.
    Unsupported(String),
    /// Every request fails until an operator fixes the configuration.
    Setup(String),
    /// The server is overloaded or temporarily out of service.
    Busy(String),
    /// The server has no space or quota left.
    Full(String),
    /// The object is in an archive, from which an operator must restore it.
    Archived(String),
    /// A version of the object cannot be deleted.
    Kept(String),
    /// Object Lock keeps a version of the object.
    Locked(String),
    /// The response was cut off.
    Broken(String),
    Other(String),
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Missing => f.write_str("no such object"),
            Self::PastEnd => f.write_str("the object is too short"),
            Self::Exists => f.write_str("the object exists or has changed"),
            Self::Unsupported(reason)
            | Self::Setup(reason)
            | Self::Busy(reason)
            | Self::Full(reason)
            | Self::Archived(reason)
            | Self::Kept(reason)
            | Self::Locked(reason)
            | Self::Broken(reason)
            | Self::Other(reason) => f.write_str(reason),
        }
    }
}

impl Failure {
    pub(crate) fn kind(&self) -> ErrorKind {
        match self {
            Self::Missing => ErrorKind::NotFound,
            Self::Busy(_) | Self::Full(_) => ErrorKind::Exhausted,
            Self::Archived(_) | Self::Kept(_) | Self::Locked(_) => ErrorKind::FailedPrecondition,
            Self::PastEnd | Self::Exists => ErrorKind::Integrity,
            Self::Unsupported(_) | Self::Setup(_) | Self::Broken(_) | Self::Other(_) => {
                ErrorKind::Unavailable
            }
        }
    }

    pub(crate) fn timeout(location: &Location) -> Self {
        Self::Other(format!("{location} did not answer in time"))
    }

    /// Classifies an error of the SDK.
    pub(crate) fn of<E>(error: &SdkError<E, HttpResponse>, location: &Location) -> Self
    where
        E: ProvideErrorMetadata + Error + 'static,
    {
        let status = error.raw_response().map(|response| response.status().as_u16());
        match error {
            SdkError::ServiceError(service) => {
                classify(service.err().code(), status, service.err().message(), location)
            }
            SdkError::ResponseError(_) => classify(None, status, Some(&chain(error)), location),
            SdkError::TimeoutError(_) => Self::timeout(location),
            SdkError::DispatchFailure(dispatch) if dispatch.is_timeout() => Self::timeout(location),
            SdkError::DispatchFailure(dispatch) if dispatch.is_io() => Self::Other(format!(
                "cannot connect to {location} ({}): check the endpoint, and whether it is up",
                chain(error)
            )),
            _ => {
                // The SDK tells a lack of credentials from other failures only in its message.
                let text = chain(error);
                if text.contains("credential") || text.contains("identity") {
                    let cause = credentials_cause(error);
                    return Self::Setup(format!(
                        "no credentials for {location} ({cause}): configure an access key and its \
                         secret, or credentials in the environment"
                    ));
                }
                Self::Other(format!("request to {location} failed: {text}"))
            }
        }
    }
}

/// Returns the innermost cause of missing credentials. The outer ones only name the providers.
fn credentials_cause(error: &(dyn Error + 'static)) -> String {
    let causes = std::iter::successors(Some(error), |error| (*error).source());
    match causes.last().map(ToString::to_string).unwrap_or_default() {
        cause if cause.contains("cargo feature") => {
            "a profile that signs in with a browser needs a credential_process".to_owned()
        }
        cause => one_line(&cause),
    }
}

/// Classifies a response by its S3 error code, or by its HTTP status if it has no code.
fn classify(
    code: Option<&str>,
    status: Option<u16>,
    message: Option<&str>,
    location: &Location,
) -> Failure {
    let shown = match (code, status) {
        (Some(code), _) => code.to_owned(),
        (None, Some(status)) => format!("HTTP status {status}"),
        (None, None) => "no error code".to_owned(),
    };
    let detail = match message.map(one_line) {
        Some(message) if !message.is_empty() => format!("{shown}: {message}"),
        _ => shown,
    };
    match (code.unwrap_or(""), status.unwrap_or(0)) {
        ("NoSuchKey" | "NoSuchVersion", _) => Failure::Missing,
        ("InvalidObjectState", _) => Failure::Archived(format!(
            "{location} has archived the object ({detail}): restore the archived objects to a \
             storage class with immediate access, and remove the lifecycle rule that archives them"
        )),
        ("InvalidStorageClass", _) => {
            Failure::Setup(format!("{location} does not have this storage class ({detail})"))
        }
        (
            "SecondLevelDomainForbidden" | "PathStyleDomainForbidden" | "VirtualHostDomainRequired",
            _,
        ) => Failure::Setup(format!(
            "{location} needs the bucket in the host name ({detail}): set path_style = false for a \
             disk, and CUSTOS_S3_ADDRESSING=host for backups"
        )),
        ("NoSuchBucket", _) => Failure::Setup(format!(
            "{location} does not exist ({detail}): create it, or correct its name"
        )),
        ("InvalidRange", _) | ("", 416) => Failure::PastEnd,
        ("PreconditionFailed" | "ConditionalRequestConflict", _) | ("", 412) => Failure::Exists,
        ("RequestTimeTooSkewed" | "RequestExpired", _) => Failure::Setup(format!(
            "{location} rejects the time of this machine ({detail}): synchronize the clocks of \
             this machine and of the server"
        )),
        (
            "PermanentRedirect"
            | "TemporaryRedirect"
            | "AuthorizationHeaderMalformed"
            | "IllegalLocationConstraintException"
            | "InvalidRegion",
            _,
        )
        | ("", 301 | 307) => Failure::Setup(format!(
            "{location} is not in region {} ({detail}): correct the region and the endpoint",
            location.region
        )),
        (
            "SlowDown"
            | "ServiceUnavailable"
            | "Throttling"
            | "ThrottlingException"
            | "RequestLimitExceeded"
            | "TooManyRequests"
            | "SlowDownRead"
            | "SlowDownWrite",
            _,
        )
        | (_, 503 | 429) => Failure::Busy(format!(
            "{location} is overloaded or out of service ({detail}): retry later"
        )),
        (
            "QuotaExceeded"
            | "XMinioAdminBucketQuotaExceeded"
            | "XMinioStorageFull"
            | "InsufficientStorage",
            _,
        )
        | (_, 507) => Failure::Full(format!("{location} has no space left ({detail})")),
        (
            "InvalidAccessKeyId"
            | "SignatureDoesNotMatch"
            | "AccessDenied"
            | "ExpiredToken"
            | "InvalidToken"
            | "AllAccessDisabled"
            | "AccountProblem",
            _,
        )
        | (_, 401 | 403) => Failure::Setup(format!(
            "{location} rejects the credentials ({detail}): check the access key and its secret, \
             and that they can list the bucket and get, put and delete objects"
        )),
        (
            "BadDigest"
            | "InvalidDigest"
            | "XAmzContentSHA256Mismatch"
            | "XAmzContentChecksumMismatch"
            | "IncompleteBody",
            _,
        ) => Failure::Other(format!("{location} received corrupt bytes ({detail})")),
        ("NotImplemented", _) | (_, 501) => {
            Failure::Unsupported(format!("{location} does not support the request ({detail})"))
        }
        // S3 reports a missing object with an error code; only responses to HEAD have none, and no
        // HEAD is sent. So this response comes from a proxy, and the shards may still exist.
        ("", 404) => Failure::Setup(format!(
            "the response is not from {location} ({detail}, without an S3 error code): check the \
             endpoint, and the proxy if there is one"
        )),
        _ => Failure::Other(format!("{location} answered {detail}")),
    }
}

/// Makes a server's text fit for a log: one line of limited length.
fn one_line(text: &str) -> String {
    text.chars().map(|c| if c.is_control() { ' ' } else { c }).take(200).collect()
}

/// Formats an error with its causes. The SDK's outermost message alone says too little.
pub(crate) fn chain(error: &dyn Error) -> String {
    let mut text = error.to_string();
    let mut cause = error.source();
    while let Some(error) = cause {
        let message = error.to_string();
        if !text.ends_with(&message) {
            text.push_str(": ");
            text.push_str(&message);
        }
        cause = error.source();
    }
    one_line(&text)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn location() -> Location {
        Location {
            bucket: "footage".to_owned(),
            endpoint: Some("http://s3.example".to_owned()),
            region: "eu-1".to_owned(),
        }
    }

    #[track_caller]
    fn check(code: &str, status: u16, expected: fn(String) -> Failure, part: &str) {
        let code = (!code.is_empty()).then_some(code);
        let failure = classify(code, Some(status), Some("message\nof the server"), &location());
        let text = failure.to_string();
        assert_eq!(failure, expected(text.clone()));
        assert!(text.contains(part), "{text}");
        assert!(!text.contains('\n'), "{text}");
    }

    #[test]
    fn messages_say_what_to_do() {
        check("InvalidAccessKeyId", 403, Failure::Setup, "check the access key and its secret");
        check("", 403, Failure::Setup, "check the access key and its secret");
        check("NoSuchBucket", 404, Failure::Setup, "bucket footage at http://s3.example does not");
        check("", 404, Failure::Setup, "check the endpoint, and the proxy");
        check("RequestTimeTooSkewed", 403, Failure::Setup, "synchronize the clocks");
        check("PermanentRedirect", 301, Failure::Setup, "is not in region eu-1");
        check("", 301, Failure::Setup, "is not in region eu-1");
        check("AuthorizationHeaderMalformed", 400, Failure::Setup, "is not in region eu-1");
        check("InvalidObjectState", 403, Failure::Archived, "restore the archived objects");
        check("SecondLevelDomainForbidden", 403, Failure::Setup, "bucket in the host name");
        check("SlowDown", 503, Failure::Busy, "retry later");
        check("", 503, Failure::Busy, "HTTP status 503");
        check("Weird", 429, Failure::Busy, "Weird");
        check("XMinioStorageFull", 507, Failure::Full, "no space left");
        check("BadDigest", 400, Failure::Other, "received corrupt bytes");
        check("InternalError", 500, Failure::Other, "answered InternalError: message of");
    }

    #[test]
    fn responses_about_one_object_have_their_own_variants() {
        let failure = |code, status| classify(Some(code), Some(status), None, &location());
        assert_eq!(failure("NoSuchKey", 404), Failure::Missing);
        assert_eq!(failure("InvalidRange", 416), Failure::PastEnd);
        assert_eq!(failure("PreconditionFailed", 412), Failure::Exists);
    }
}
