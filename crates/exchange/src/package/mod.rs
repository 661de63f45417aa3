//! Packages of evidence (`docs/formats/proof.md`), their archives and their register.
//!
//! [`write()`] copies from a [`Source`] to a [`Sink`], verifies the result, and adds the cover sheet.
//! [`write_zip`] does that for a download.

pub mod archive;
mod case_sheet;
mod cover;
mod delivery;
mod draft;
mod file_types;
mod redacted_cover;
pub mod register;
mod source;
mod writer;
mod zip_format;
mod zip_sink;

use std::io;

use custos_core::EvidenceId;
use custos_verify::{Invalid, package::ITEMS_MAX};
use tokio::task::JoinError;

pub use self::{
    case_sheet::CaseStatus,
    cover::details,
    delivery::{Delivery, write_zip},
    draft::{Origin, Sink},
    source::{ClipDownload, Download, Source},
    writer::{Selection, redacted_copy, select, write},
};

/// What a package shall have.
#[derive(Debug, Clone, Default)]
pub struct Request {
    /// Single items, or one released redacted copy.
    pub evidence: Vec<EvidenceId>,
    /// Adds all evidence of this case that the person may copy, with the inventory of the case.
    pub case: Option<String>,
    /// The grant that allows the copies. If it is for a clip, the package has only that of its item.
    pub grant: Option<String>,
    /// Recorded with each copy.
    pub purpose: Option<String>,
}

/// How far a package is. Steps follow each other: a copy for each item, then the check.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Progress {
    /// A copy starts.
    Copying {
        /// What is copied.
        evidence: EvidenceId,
        /// Bytes of the step.
        size: u64,
    },
    /// The check starts.
    Verifying {
        /// Bytes of the step.
        size: u64,
    },
    /// So many bytes of the step are done.
    At(u64),
    /// The step is complete.
    Done,
}

/// Why a package is incomplete. The custody log has the copies so far.
#[derive(Debug, thiserror::Error)]
pub enum PackageError<E> {
    /// A call to the cluster failed.
    #[error(transparent)]
    Source(E),
    /// The case of the request adds nothing.
    #[error("case {0} has no evidence that you may read")]
    EmptyCase(String),
    /// The request selects too much.
    #[error("{0} items are selected; a package has at most {ITEMS_MAX}")]
    TooManyItems(usize),
    /// One item failed.
    #[error("{0}: {1}")]
    Item(EvidenceId, Box<Self>),
    /// The cluster sent an invalid checkpoint or entry.
    #[error(transparent)]
    Invalid(#[from] Invalid),
    /// A file cannot be written.
    #[error("{path}: {source}")]
    Sink {
        /// Its path in the package.
        path: String,
        /// Error of the sink.
        source: io::Error,
    },
    /// What was written does not verify.
    #[error("the package does NOT verify: {0}")]
    NotVerified(Invalid),
    /// The verifier did not finish.
    #[error(transparent)]
    Internal(#[from] JoinError),
}
