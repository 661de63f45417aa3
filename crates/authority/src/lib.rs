//! The certificate authority of `custos ca` and `custosd dev`.
//!
//! Owns the content of certificates and revocation lists, and the names of their files. Must not
//! know networks, clocks or the ledger. Start reading at [`Directory`].

mod directory;
mod issuer;

use std::{io, path::PathBuf};

use custos_core::ErrorKind;

pub use directory::{CRL_FILE, Directory, Subject};
pub use issuer::{Authority, CA, Issued, LEAF_VALID_DAYS, certificate_path, key_path};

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
