use std::{io, path::PathBuf};

use custos_core::{DiskId, ErrorKind, NodeId, Rejection, RunId};

use crate::DiskSpec;
use crate::disk::{OpenFailure, Problem};

/// Why a storage node could not start.
#[allow(missing_docs, reason = "the messages describe the variants and their fields")]
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    #[error("node directory {} is in use by another process: stop it first", dir.display())]
    InUse { dir: PathBuf },
    #[error("cannot use {}: {reason}", file.display())]
    BadFile { file: PathBuf, reason: String, kind: ErrorKind },
    #[error("cannot {operation} {}", path.display())]
    Io { operation: &'static str, path: PathBuf, source: io::Error },
    #[error("{disk}: {reason}")]
    Disk { disk: String, reason: String, kind: ErrorKind },
    #[error("{given} disks are configured; a node can have at most {limit}")]
    TooManyDisks { given: usize, limit: usize },
    #[error("the cluster rejects node {name:?}: {rejection}")]
    Rejected { name: String, rejection: Rejection },
    #[error(transparent)]
    SameIdentity(Box<SameIdentity>),
    #[error("cannot register the node: {reason}")]
    Ledger { reason: String },
}

/// Another running process has the identity of this node, so this one does not start.
#[allow(missing_docs, reason = "the messages describe the variants and their fields")]
#[derive(Debug, thiserror::Error)]
#[error(
    "two nodes have one identity: {other_name:?} at {other_endpoint} runs as node {node_id} (run \
     {other_run}), so {name:?} at {endpoint} is not started. One of the two node directories is a \
     copy; this one is {}. Give this node its own directory and disks. If the node was moved, stop \
     the other process first",
    folder.display()
)]
pub struct SameIdentity {
    pub node_id: NodeId,
    pub name: String,
    pub endpoint: String,
    pub folder: PathBuf,
    pub other_name: String,
    pub other_endpoint: String,
    pub other_run: RunId,
}

impl StartError {
    /// The error kind, which determines retry and status.
    #[must_use]
    pub fn kind(&self) -> ErrorKind {
        match self {
            Self::TooManyDisks { .. } => ErrorKind::Invalid,
            Self::BadFile { kind, .. } => *kind,
            Self::InUse { .. } | Self::Io { .. } => ErrorKind::Unavailable,
            Self::Disk { kind, .. } => *kind,
            Self::Rejected { rejection, .. } => rejection.kind(),
            Self::SameIdentity(_) => ErrorKind::FailedPrecondition,
            Self::Ledger { .. } => ErrorKind::Internal,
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

/// Why a running node has stopped serving.
#[allow(missing_docs, reason = "the messages describe the variants and their fields")]
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NodeFailure {
    #[error(
        "two nodes have one identity: node {node_id} is now {other_name:?} at {other_endpoint} \
         (run {other_run}), so this process (run {own_run}) has stopped serving. One of the two \
         node directories is a copy: stop that node and give it its own directory"
    )]
    SameIdentity {
        node_id: NodeId,
        own_run: RunId,
        other_run: RunId,
        other_name: String,
        other_endpoint: String,
    },
}

impl NodeFailure {
    /// The error kind, which determines retry and status.
    #[must_use]
    pub fn kind(&self) -> ErrorKind {
        match self {
            Self::SameIdentity { .. } => ErrorKind::FailedPrecondition,
        }
    }
}

/// Why a disk could not be added or detached at runtime.
#[derive(Debug, thiserror::Error)]
pub(crate) enum DiskChangeError {
    #[error("disk {disk_id} is not in service on this node")]
    NotInService { disk_id: DiskId },
    #[error("{location} is already in service as disk {disk_id}")]
    InService { location: String, disk_id: DiskId },
    #[error("this node has {limit} disks, which is the limit")]
    TooMany { limit: usize },
    #[error("{location}: {}", failure.reason)]
    Open { location: String, failure: OpenFailure },
    #[error("{location}: {rejection}")]
    Rejected { location: String, rejection: Rejection },
    #[error("{location}: the ledger did not respond: {reason}")]
    Ledger { location: String, reason: String },
    #[error("the node is stopping")]
    Stopping,
}

impl DiskChangeError {
    pub(crate) fn open(spec: &DiskSpec) -> impl FnOnce(OpenFailure) -> Self {
        |failure| Self::Open { location: spec.location.text(), failure }
    }

    /// The message for a report that names the location itself.
    pub(crate) fn reason(&self) -> String {
        match self {
            Self::Open { failure, .. } => failure.reason.clone(),
            Self::Rejected { rejection, .. } => rejection.to_string(),
            other => other.to_string(),
        }
    }

    pub(crate) fn kind(&self) -> ErrorKind {
        match self {
            Self::NotInService { .. } => ErrorKind::NotFound,
            Self::InService { .. } => ErrorKind::Invalid,
            Self::TooMany { .. } => ErrorKind::Exhausted,
            // At the start a missing disk may still appear. A request names a path without a disk.
            Self::Open { failure, .. } if failure.problem == Problem::Missing => {
                ErrorKind::NotFound
            }
            Self::Open { failure, .. } => failure.kind,
            Self::Rejected { rejection, .. } => rejection.kind(),
            Self::Ledger { .. } | Self::Stopping => ErrorKind::Unavailable,
        }
    }
}

/// An endpoint in error messages.
pub(crate) fn address_of(endpoint: &str) -> String {
    if endpoint.is_empty() { "no address".to_owned() } else { endpoint.to_owned() }
}
