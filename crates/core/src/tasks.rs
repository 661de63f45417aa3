//! Work lists whose items have one form, so that the API, the command line and the console show a
//! new list without code of their own. [`RecordList`](crate::records::RecordList) has the lists
//! that consist of whole records.

use serde::Serialize;

use crate::{EvidenceId, Timestamp, named::named_enum};

named_enum!(
    /// A list of tasks. The catalogues have its title as `work-list-NAME`, and the meaning of
    /// [`Task::time`] as `work-list-NAME-time`.
    WorkList {
        Undescribed = "undescribed",
        DoubtfulMatches = "doubtful-matches",
        Important = "important",
        HeldWithoutCopy = "held-without-copy",
        MediaToCheck = "media-to-check",
        EvidenceToDeclassify = "evidence-to-declassify",
        CasesToDeclassify = "cases-to-declassify",
        Redactions = "redactions",
        RedactionsToCheck = "redactions-to-check",
        OfficerConflicts = "officer-conflicts",
        AttributionsToApprove = "attributions-to-approve",
    }
);

/// Something that a person must do. It ends with its cause.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct Task {
    /// What it is about, such as `evidence` or `medium`.
    pub kind: String,
    pub id: String,
    /// Only those who may read this evidence see the task.
    pub evidence: Option<EvidenceId>,
    pub case: Option<String>,
    pub org_unit: Option<String>,
    /// Stable lower-case names, such as `no-copy`.
    pub causes: Vec<String>,
    /// Helps to find the subject, such as its file name or location.
    pub detail: String,
    /// Who is concerned first.
    pub person: Option<String>,
    pub time: Option<Timestamp>,
    pub overdue: bool,
}

impl Task {
    #[must_use]
    pub fn new(kind: &str, id: impl Into<String>) -> Self {
        Self { kind: kind.to_owned(), id: id.into(), ..Self::default() }
    }

    /// Returns what is equal for tasks that are shown as one, such as those of all items on a medium.
    #[must_use]
    pub fn identity(&self) -> (String, Option<String>, Vec<String>) {
        (self.id.clone(), self.org_unit.clone(), self.causes.clone())
    }
}
