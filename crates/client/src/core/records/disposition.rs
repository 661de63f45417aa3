use std::fmt;

use serde::Serialize;

use super::Attribution;
use crate::core::{EvidenceId, LogIndex, Timestamp, named::named_enum};

named_enum!(
    DispositionState {
        /// Two approvals are required.
        Proposed = "proposed",
        /// The grace period is running or over. The disposition can still be cancelled.
        Approved = "approved",
        /// The evidence is being destroyed.
        Executing = "executing",
        /// Every item was destroyed or excluded.
        Done = "done",
        Cancelled = "cancelled",
    }
);

/// Evidence that was excluded from a disposition because it is held or retained.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct ExcludedEvidence {
    pub evidence: EvidenceId,
    pub holds: Vec<String>,
    /// `None` if the retention period was over.
    pub retain_until: Option<Timestamp>,
}

impl fmt::Display for ExcludedEvidence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.evidence)?;
        if !self.holds.is_empty() {
            write!(f, " is held by {}", self.holds.join(", "))?;
        }
        match self.retain_until {
            Some(until) if self.holds.is_empty() => write!(f, " is retained until {until}"),
            Some(until) => write!(f, " and retained until {until}"),
            None => Ok(()),
        }
    }
}

/// A proposal to destroy evidence that is neither retained nor held, and its execution.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Disposition {
    /// `D1`, `D2` …
    pub id: String,
    /// The unit of all of the evidence.
    pub org_unit: Option<String>,
    /// 1 to 256 items.
    pub evidence: Vec<EvidenceId>,
    pub proposed: Attribution,
    /// Two persons with different roles must approve. The proposer cannot.
    pub approvals: Vec<Attribution>,
    pub state: DispositionState,
    /// The disposition cannot be executed before this time.
    pub grace_until: Option<Timestamp>,
    pub cancelled: Option<Attribution>,
    /// Custody log entry that authorizes the destruction.
    pub authorized_at: Option<LogIndex>,
    pub destroyed: Vec<EvidenceId>,
    pub excluded: Vec<ExcludedEvidence>,
}
