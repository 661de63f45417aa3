//! What readers need to judge the times of the custody log after a wrong clock (rule R3).

use serde::Serialize;

use crate::core::{CustodyEntry, LogIndex, ParameterKey, Timestamp};

/// Entries of the custody log that were made while the clock of the ledger was wrong or
/// unconfirmed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct DoubtfulEntries {
    pub start_index: LogIndex,
    /// Exclusive. `None` while new entries are doubtful, too.
    pub end_index: Option<LogIndex>,
}

/// All entries whose times are doubtful. So are the times of what these entries record.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize)]
pub struct DoubtfulTimes(pub Vec<DoubtfulEntries>);

impl DoubtfulTimes {
    #[must_use]
    pub fn contains(&self, index: LogIndex) -> bool {
        self.0.iter().any(|it| it.start_index <= index && it.end_index.is_none_or(|to| index < to))
    }

    /// Returns whether the current cluster time is doubtful.
    #[must_use]
    pub fn is_ongoing(&self) -> bool {
        self.0.iter().any(|it| it.end_index.is_none())
    }
}

impl CustodyEntry {
    /// Precedes the corrected time in a parameter `time`.
    pub const CORRECTED: &str = "corrected ";

    /// Returns the cluster time of an entry whose [`time`](Self::time) is ahead of it, because the
    /// log cannot go back after a correction.
    #[must_use]
    pub fn corrected_time(&self) -> Option<Timestamp> {
        let mut times = self.parameters.0.iter().filter(|it| it.0 == ParameterKey::Time);
        times.find_map(|it| it.1.strip_prefix(Self::CORRECTED)?.parse().ok())
    }

    /// Returns the time to show to people.
    #[must_use]
    pub fn shown_time(&self) -> Timestamp {
        self.corrected_time().unwrap_or(self.time)
    }
}
