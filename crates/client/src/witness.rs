//! A witness (c2sp.org/tlog-witness): cosigns a checkpoint only if it continues the last one that
//! it has cosigned. With it, a log cannot show two versions unnoticed, even with all of its keys.

use std::{
    io,
    path::{Path, PathBuf},
};

use custos_gateway_client::witness as inner;
use custos_verify::{Invalid, key_set::KeySet, note::VerifierKey};

use crate::ClientError;

/// A witness of one log. All methods block the thread.
pub struct Witness(inner::Witness);

/// Why a checkpoint is not cosigned.
#[derive(Debug, thiserror::Error)]
pub enum NotCosigned {
    /// The request cannot be parsed.
    #[error("the request {0}")]
    Malformed(Invalid),
    /// The origin is another one.
    #[error("this witness does not know the log")]
    UnknownLog,
    /// No quorum has signed it.
    #[error("the checkpoint {0}")]
    NotSigned(Invalid),
    /// The proof must start at this size.
    #[error("{0}")]
    OtherSize(u64),
    /// The log has signed two versions, or the sender has a wrong proof. This file has the request.
    #[error("the signed checkpoint does not continue the last one; both are in {}", .0.display())]
    Inconsistent(PathBuf),
    /// The state cannot be stored.
    #[error("cannot store the checkpoint: {0}")]
    Io(#[from] io::Error),
}

impl NotCosigned {
    /// Returns the HTTP status.
    #[must_use]
    pub fn status(&self) -> u16 {
        match self {
            Self::Malformed(_) => 400,
            Self::NotSigned(_) => 403,
            Self::UnknownLog => 404,
            Self::OtherSize(_) => 409,
            Self::Inconsistent(_) => 422,
            Self::Io(_) => 500,
        }
    }

    fn from_inner(error: inner::NotCosigned) -> Self {
        match error {
            inner::NotCosigned::Malformed(invalid) => Self::Malformed(invalid),
            inner::NotCosigned::UnknownLog => Self::UnknownLog,
            inner::NotCosigned::NotSigned(invalid) => Self::NotSigned(invalid),
            inner::NotCosigned::OtherSize(size) => Self::OtherSize(size),
            inner::NotCosigned::Inconsistent(path) => Self::Inconsistent(path),
            inner::NotCosigned::Io(error) => Self::Io(error),
            #[allow(unreachable_patterns, reason = "the inner enum can grow")]
            other => Self::Malformed(Invalid(other.to_string())),
        }
    }
}

impl Witness {
    /// Opens the state in `dir`, or creates it with a new key. `keys` replaces the stored key set
    /// if it is a later one.
    ///
    /// # Errors
    /// The directory is in use, cannot be written, or is damaged.
    pub fn open(dir: &Path, name: &str, keys: KeySet) -> Result<Self, ClientError> {
        Ok(Self(inner::Witness::open(dir, name, keys)?))
    }

    /// Returns the key with which others verify its cosignatures.
    #[must_use]
    pub fn verifier_key(&self) -> VerifierKey {
        self.0.verifier_key()
    }

    /// Returns the last checkpoint that it has cosigned, with the cosignature.
    #[must_use]
    pub fn checkpoint(&self) -> Option<&str> {
        self.0.checkpoint()
    }

    /// Returns the sizes for which it has seen two signed checkpoints, as long as their files are in
    /// its directory.
    ///
    /// # Errors
    /// The directory cannot be read.
    pub fn splits(&self) -> io::Result<Vec<u64>> {
        self.0.splits()
    }

    /// Follows the changes of keys that the trusted keys have signed.
    ///
    /// # Errors
    /// The list is malformed, or the result cannot be stored.
    pub fn add_key_sets(&mut self, list: &str) -> Result<(), NotCosigned> {
        self.0.add_key_sets(list).map_err(NotCosigned::from_inner)
    }

    /// Handles the body of a request, and returns the line of the cosignature.
    ///
    /// # Errors
    /// The checkpoint is not proven to continue the last one.
    pub fn add_checkpoint(&mut self, request: &str, seconds: u64) -> Result<String, NotCosigned> {
        self.0.add_checkpoint(request, seconds).map_err(NotCosigned::from_inner)
    }
}
