//! Why a disk that is in service gets no new shards.

use std::fmt;

use serde::Serialize;

use crate::named::named_enum;

named_enum!(
    /// The names begin the reason that all releases exchange, so they cannot change.
    SuspicionKind {
        /// The node has seen more of the custody log than the ledger has. All its disks report that.
        LedgerBehind = "the ledger is behind",
        ReadOnly = "it is read-only",
        /// The disk fails again after each return.
        FailsRepeatedly = "it fails repeatedly",
        /// The directory of a tiered disk still takes new shards.
        Bucket = "its bucket",
        Other = "",
    }
);

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(transparent)]
pub struct Suspicion {
    #[serde(skip)]
    kind: SuspicionKind,
    reason: String,
}

impl Suspicion {
    /// `rest` continues the name of the kind.
    pub fn new(kind: SuspicionKind, rest: impl fmt::Display) -> Self {
        Self { kind, reason: format!("{kind}{rest}") }
    }

    #[must_use]
    pub fn kind(&self) -> SuspicionKind {
        self.kind
    }
}

impl From<String> for Suspicion {
    fn from(reason: String) -> Self {
        Self { kind: SuspicionKind::Other, reason }
    }
}

impl fmt::Display for Suspicion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.reason)
    }
}
