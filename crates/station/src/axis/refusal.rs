//! The answers other than success.

use std::io::ErrorKind::{QuotaExceeded, StorageFull};

use hyper::StatusCode;

use crate::StationError;

#[derive(Debug, thiserror::Error)]
pub(super) enum Refusal {
    #[error("{0}")]
    Invalid(&'static str),
    #[error("the user, key or token is wrong; sign in with those of the connection file")]
    Unauthorized,
    #[error("evidence cannot be read, changed or deleted here")]
    Forbidden,
    #[error("no such container or object")]
    NotFound,
    #[error("the content did not arrive completely")]
    Incomplete,
    #[error("the content does not have the MD5 of the header Etag")]
    OtherContent,
    #[error("this object, or too many others, are being sealed; try again")]
    Busy,
    #[error(transparent)]
    Station(#[from] StationError),
}

impl Refusal {
    /// After 400 a controller never sends the object again, so no failure of the station has it.
    pub(super) fn status(&self) -> StatusCode {
        match self {
            Self::Invalid(_) => StatusCode::BAD_REQUEST,
            Self::Unauthorized => StatusCode::UNAUTHORIZED,
            Self::Forbidden => StatusCode::FORBIDDEN,
            Self::NotFound => StatusCode::NOT_FOUND,
            Self::Incomplete => StatusCode::REQUEST_TIMEOUT,
            Self::OtherContent => StatusCode::UNPROCESSABLE_ENTITY,
            Self::Station(StationError::File { source, .. })
                if matches!(source.kind(), StorageFull | QuotaExceeded) =>
            {
                StatusCode::INSUFFICIENT_STORAGE
            }
            Self::Busy | Self::Station(_) => StatusCode::SERVICE_UNAVAILABLE,
        }
    }
}
