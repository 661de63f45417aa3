use std::{io, path::PathBuf};

use custos_core::ErrorKind;
use custos_objectstore::{BucketError, OpenError};

use crate::manifest::FILES_MAX;

/// Why a backup cannot be written, read or used.
#[derive(Debug, thiserror::Error)]
pub enum BackupError {
    /// A text is not a valid location.
    #[error("{text:?} is not a location for backups: {reason}")]
    Location {
        /// The text.
        text: String,
        /// What is wrong with it, or the valid form.
        reason: String,
    },
    /// The location has no backup.
    #[error("{0} holds no backup")]
    Nothing(String),
    /// The location has no backup with this name.
    #[error("{location} holds no backup {name:?}; the newest is {newest}")]
    Unknown {
        /// The location.
        location: String,
        /// The requested name.
        name: String,
        /// Name of the newest backup.
        newest: String,
    },
    /// A stored backup is damaged.
    #[error("backup {name} is damaged: {what}")]
    Damaged {
        /// Name of the backup.
        name: String,
        /// What is wrong with it.
        what: String,
    },
    /// A received file does not match its announced name, size or hash.
    #[error("file {file} was not received correctly: {reason}")]
    WrongBytes {
        /// Name of the file.
        file: String,
        /// What differs.
        reason: String,
    },
    /// A newer version of this software wrote the backup.
    #[error(
        "backup {name} has format {found}; this version supports up to {supported}: use a newer one"
    )]
    NewerFormat {
        /// Name of the backup.
        name: String,
        /// Its format.
        found: u64,
        /// The newest supported format.
        supported: u64,
    },
    /// The location has backups of another cluster.
    #[error(
        "{location} holds backups of cluster {found}, not of {given}; choose another location; \
         nothing was changed"
    )]
    OtherCluster {
        /// The location.
        location: String,
        /// Cluster of the existing backups.
        found: String,
        /// Cluster of the new backup.
        given: String,
    },
    /// Another process writes to the location.
    #[error("another backup is being written to {0}; wait until it is complete")]
    InUse(String),
    /// Credentials for a bucket are missing.
    #[error(
        "bucket {0} needs credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY in the \
         environment, or CUSTOS_S3_DEFAULT_CHAIN=true for the credential chain of the AWS SDK"
    )]
    Credentials(String),
    /// The backup has too many files.
    #[error("a backup can have at most {FILES_MAX} files")]
    TooManyFiles,
    /// A file operation failed.
    #[error("cannot {operation} {path}: {source}")]
    File {
        /// The operation.
        operation: &'static str,
        /// The file or directory.
        path: PathBuf,
        /// Error of the operating system.
        #[source]
        source: io::Error,
    },
    /// A bucket cannot be opened.
    #[error(transparent)]
    Open(#[from] OpenError),
    /// A request to a bucket failed.
    #[error(transparent)]
    Bucket(#[from] BucketError),
    /// The backup did not complete.
    #[error("the backup was interrupted: {0}")]
    Interrupted(String),
}

impl BackupError {
    /// Returns the class of the failure.
    #[must_use]
    pub fn kind(&self) -> ErrorKind {
        match self {
            Self::Location { .. } | Self::NewerFormat { .. } | Self::Credentials(_) => {
                ErrorKind::Invalid
            }
            Self::Nothing(_) | Self::Unknown { .. } => ErrorKind::NotFound,
            Self::Damaged { .. } | Self::WrongBytes { .. } | Self::OtherCluster { .. } => {
                ErrorKind::Integrity
            }
            Self::InUse(_) | Self::Interrupted(_) => ErrorKind::Unavailable,
            Self::TooManyFiles => ErrorKind::Exhausted,
            Self::File { source, .. } => kind_of(source.kind()),
            Self::Open(error) => error.kind(),
            Self::Bucket(error) => error.kind,
        }
    }

    pub(crate) fn file(
        operation: &'static str,
        path: impl Into<PathBuf>,
    ) -> impl FnOnce(io::Error) -> Self {
        let path = path.into();
        move |source| Self::File { operation, path, source }
    }

    pub(crate) fn damaged(name: impl ToString, what: impl Into<String>) -> Self {
        Self::Damaged { name: name.to_string(), what: what.into() }
    }
}

fn kind_of(kind: io::ErrorKind) -> ErrorKind {
    match kind {
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => ErrorKind::Exhausted,
        io::ErrorKind::PermissionDenied | io::ErrorKind::ReadOnlyFilesystem => {
            ErrorKind::PermissionDenied
        }
        io::ErrorKind::NotFound
        | io::ErrorKind::NotADirectory
        | io::ErrorKind::IsADirectory
        | io::ErrorKind::AlreadyExists => ErrorKind::Invalid,
        _ => ErrorKind::Unavailable,
    }
}
