use std::sync::LazyLock;

use clap::{Args, Subcommand};
use custos_core::{records::RecordList, tasks::WorkList};

use super::named;

const HELP: &str = "\
Examples:
  custos tasks
  custos tasks --unit traffic
  custos tasks --list archive-overdue --json | jq -r .id

Each list is in order of urgency. Empty lists are not shown.

JSON, one line per record: list, and the record: version, changed_at, changed_by,
log_index, kind, id and the other fields of its kind. For the list `findings`, newest
first: list, kind, evidence, previous, duration_ms, first_number, last_number, text.
The list `incomplete-cases` also has missing. The lists from `undescribed` on have: list, kind,
id, evidence, case, org_unit, causes, detail, person, time, overdue.";

#[derive(Debug, Args)]
#[command(after_help = HELP)]
pub(crate) struct TasksArgs {
    /// Only this list
    #[arg(long, value_name = "NAME", value_parser = named(ALL.as_slice(), TaskList::name))]
    pub(crate) list: Option<TaskList>,
    /// Only records of this unit and the units below it
    #[arg(long = "unit", value_name = "UNIT")]
    pub(crate) org_unit: Option<String>,
    /// Maximum number of items per list [default: 20; all with --list]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) limit: Option<u64>,
}

impl TasksArgs {
    /// Returns the selected lists in the order in which they are shown.
    pub(crate) fn lists(&self) -> Vec<TaskList> {
        self.list.map_or_else(|| ALL.clone(), |list| vec![list])
    }
}

#[derive(Debug, Clone, Copy)]
pub(crate) enum TaskList {
    Records(RecordList),
    IncompleteCases,
    Findings,
    Tasks(WorkList),
}

impl TaskList {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Records(list) => list.name(),
            Self::IncompleteCases => "incomplete-cases",
            Self::Findings => "findings",
            Self::Tasks(list) => list.name(),
        }
    }
}

/// All lists, in the order in which they are shown.
static ALL: LazyLock<Vec<TaskList>> = LazyLock::new(|| {
    OF_RECORDS.iter().copied().chain(WorkList::ALL.iter().copied().map(TaskList::Tasks)).collect()
});

/// Overdue ones come first.
const OF_RECORDS: &[TaskList] = &[
    TaskList::Records(RecordList::ArchiveOverdue),
    TaskList::Records(RecordList::ArchiveDue),
    TaskList::Records(RecordList::FindingsOpen),
    TaskList::IncompleteCases,
    TaskList::Records(RecordList::GrantsPending),
    TaskList::Records(RecordList::HoldsToReview),
    TaskList::Records(RecordList::DispositionsPending),
    TaskList::Records(RecordList::Unassigned),
    TaskList::Records(RecordList::RecordersSilent),
    TaskList::Records(RecordList::RetentionExpired),
    TaskList::Findings,
];

const CHECK_HELP: &str = "\
Examples:
  custos recording check R-2026-0301-7
  custos recording check R-2026-0301-7 --json | jq -e '.findings == []'

Reports gaps, overlaps, repeated and missing numbers, clock jumps, segments out of order,
late uploads and clock offsets (rules R3, R5). The exit code is 0 even if there are
findings.

JSON, one object: recording, segments, captured_from, captured_until, findings
(kind, evidence, previous, duration_ms, first_number, last_number, text),
truncated, ends (start_known, end_known), notice_marked_later.";

/// The commands of `custos recording`.
#[derive(Debug, Subcommand)]
pub(crate) enum RecordingCommand {
    /// Check a recording for gaps and other faults
    #[command(after_help = CHECK_HELP)]
    Check {
        /// Recording ID
        recording: String,
    },
}
