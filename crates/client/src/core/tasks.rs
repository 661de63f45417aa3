//! Work lists whose items have one form, so that the API, the command line and the console show a
//! new list without code of their own. [`RecordList`](crate::core::records::RecordList) has the lists
//! that consist of whole records.

use serde::Serialize;

use crate::core::{EvidenceId, Timestamp, named::named_enum};

macro_rules! work_lists {
    ($($name:ident = $text:literal, $title:expr, $time_title:expr;)+) => {
        named_enum!(
            /// A list of tasks.
            #[non_exhaustive]
            WorkList { $($name = $text),+ }
        );

        impl WorkList {
            /// Returns its title in English and Chinese.
            #[must_use]
            pub fn title(self) -> [&'static str; 2] {
                match self { $(Self::$name => $title),+ }
            }

            /// Returns what [`Task::time`] means, in English and Chinese.
            #[must_use]
            pub fn time_title(self) -> [&'static str; 2] {
                match self { $(Self::$name => $time_title),+ }
            }
        }
    };
}

const SEALED: [&str; 2] = ["Sealed", "封存时间"];
const REQUESTED: [&str; 2] = ["Requested", "申请时间"];

work_lists! {
    Undescribed = "undescribed",
        ["Evidence in a case without time, place or officers", "缺少时间、地点或执法人员的案件证据"], SEALED;
    DoubtfulMatches = "doubtful-matches",
        ["Doubtful matches with dispatch lists", "派警记录匹配待确认"], SEALED;
    Important = "important",
        ["Marked as important: decide on a hold", "重点标记：待决定是否保全"], SEALED;
    HeldWithoutCopy = "held-without-copy",
        ["Held evidence without a good copy", "尚无完好副本的保全证据"], SEALED;
    MediaToCheck = "media-to-check",
        ["Media to check or replace", "待检测或更换的介质"], ["Due", "处理期限"];
    EvidenceToDeclassify = "evidence-to-declassify",
        ["Evidence whose lower classification waits for approval", "待批准降低密级的证据"], REQUESTED;
    CasesToDeclassify = "cases-to-declassify",
        ["Cases whose lower classification waits for approval", "待批准降低密级的案件"], REQUESTED;
    Redactions = "redactions",
        ["Redacted copies to make, release or deliver", "待制作、复核或交付的脱敏副本"], ["Answer due", "答复期限"];
}

/// Something that a person must do. It ends with its cause.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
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
