//! The change feed: what has changed for one reader since a position of the custody log (rule R24).

use serde::Serialize;

use crate::core::{EvidenceSummary, LogIndex, named::named_enum, records::Revision};

named_enum!(
    /// The records that a feed is about.
    Feed {
        Evidence = "evidence",
        Cases = "cases",
    }
);

named_enum!(
    ChangeKind {
        /// The record is new, or the reader may read it from now on.
        Appeared = "appeared",
        Changed = "changed",
        /// The reader may no longer read the record.
        Withdrawn = "withdrawn",
        /// The evidence was destroyed. Every reader gets this, because destructions are public.
        Destroyed = "destroyed",
    }
);

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Change {
    pub kind: ChangeKind,
    /// Custody log entry that caused the change. In a list, the last entry that it includes.
    pub log_index: LogIndex,
    /// ID of the evidence or case.
    pub id: String,
    /// Current state of evidence that has appeared or changed, if the reader may still read it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub evidence: Option<EvidenceSummary>,
    /// The same for a case.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub case: Option<Revision>,
}

/// Changes that a consumer applies in one transaction.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct ChangeBatch {
    /// The consumer must first discard all records. A new list starts with this batch.
    pub reset: bool,
    pub changes: Vec<Change>,
    /// Where the feed continues.
    pub position: String,
    /// There are no further changes yet.
    pub current: bool,
}
