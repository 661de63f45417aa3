//! The certificate authority of `custos ca` and `custosd`, and the issuer for stations.
//!
//! Owns the content of certificates and revocation lists, and the names of their files. Must not
//! know networks, clocks or the ledger. Start reading at [`Directory`].

mod directory;
mod issuer;
mod join_code;
mod renewals;
mod station_issuer;

use std::{io, path::PathBuf};

use custos_core::ErrorKind;

pub use directory::{CRL_FILE, Directory, Subject};
pub use issuer::{Authority, CA, Issued, LEAF_VALID_DAYS, certificate_path, key_path};
pub use join_code::JoinCode;
pub use renewals::{current_certificate, renewals_path};
pub use station_issuer::{
    CodeProof, STATION_ISSUER, StationAddresses, StationAnswer, StationIssuer, StationRequest,
    check_station_issuer, create_station_issuer,
};

/// Why a file was not written.
#[derive(Debug, thiserror::Error)]
pub enum AuthorityError {
    /// An argument or a file is not usable.
    #[error("{0}")]
    Invalid(String),
    /// A key or certificate cannot be read or made.
    #[error("cannot use a key or certificate: {0}")]
    Certificate(#[from] rcgen::Error),
    /// A file cannot be read or written.
    #[error("cannot access {}: {}", .0.display(), .1)]
    File(PathBuf, io::Error),
}

impl AuthorityError {
    /// Returns its class.
    #[must_use]
    pub fn kind(&self) -> ErrorKind {
        match self {
            Self::Invalid(_) | Self::Certificate(_) => ErrorKind::Invalid,
            Self::File(..) => ErrorKind::Unavailable,
        }
    }
}
