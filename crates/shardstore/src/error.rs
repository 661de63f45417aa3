use std::{io, path::PathBuf};

use custos_core::ErrorKind;

use crate::DiskId;

/// Why a disk could not be opened.
#[allow(missing_docs, reason = "the messages describe the variants and their fields")]
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    #[error("directory {} does not exist: mount the disk, or create a new one", dir.display())]
    Missing { dir: PathBuf },
    #[error(
        "{} has no disk.json, so it is not a Custos disk: mount the right disk, or create a \
         new disk in an empty directory",
        dir.display()
    )]
    NoIdentity { dir: PathBuf },
    #[error("{} already contains disk {found}: choose another directory", dir.display())]
    Exists { dir: PathBuf, found: DiskId },
    #[error(
        "{} has extents but no disk.json: restore disk.json, or choose an empty directory; \
         nothing was changed",
        dir.display()
    )]
    Orphaned { dir: PathBuf },
    #[error(
        "{} holds disk {found}, expected disk {expected}: the disks may be swapped; mount the \
         right one there, or accept this one with `custos disk add`",
        dir.display()
    )]
    WrongIdentity { dir: PathBuf, expected: DiskId, found: DiskId },
    #[error(
        "{} is damaged ({reason}): restore it from a copy; the shards are not affected",
        file.display()
    )]
    BadIdentity { file: PathBuf, reason: String },
    #[error(
        "{} has disk format {found}; this version reads up to {supported}: use a newer custosd",
        dir.display()
    )]
    NewerFormat { dir: PathBuf, found: u64, supported: u64 },
    #[error("{} is in use by another process: stop it first", dir.display())]
    Locked { dir: PathBuf },
    #[error("cannot create the index of {}: {reason}", dir.display())]
    Index { dir: PathBuf, reason: String },
    #[error("cannot {operation} {}", path.display())]
    Io { operation: &'static str, path: PathBuf, source: io::Error },
}

impl OpenError {
    /// The error kind, which determines retry and status.
    #[must_use]
    pub fn kind(&self) -> ErrorKind {
        match self {
            Self::Exists { .. } | Self::NewerFormat { .. } => ErrorKind::Invalid,
            Self::BadIdentity { .. } | Self::WrongIdentity { .. } | Self::Orphaned { .. } => {
                ErrorKind::Integrity
            }
            Self::Missing { .. }
            | Self::NoIdentity { .. }
            | Self::Locked { .. }
            | Self::Index { .. }
            | Self::Io { .. } => ErrorKind::Unavailable,
        }
    }

    pub(crate) fn io(
        operation: &'static str,
        path: impl Into<PathBuf>,
    ) -> impl FnOnce(io::Error) -> Self {
        let path = path.into();
        move |source| Self::Io { operation, path, source }
    }
}
