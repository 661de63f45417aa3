use serde::Serialize;

use super::Attribution;

/// A copy that no longer counts, because its medium has failed a check (rule R12).
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct CopyFailure {
    /// ID of the [`MediaCopy`](super::MediaCopy).
    pub copy: String,
    /// Who recorded the failure. Its reason says what the check found.
    pub failed: Attribution,
}
