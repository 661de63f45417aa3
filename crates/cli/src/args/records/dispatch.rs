use std::path::PathBuf;

use clap::{Args, Subcommand};
use custos_core::{EvidenceId, ParseError, Stage, Timestamp, media::UtcOffset};
use custos_exchange::Times;
use jiff::tz::{Offset, TimeZone};

use super::named;
use crate::args::when;

const HELP: &str = "\
Examples:
  custos dispatch import april.xlsx --dry-run
  custos dispatch import cad.csv --zone America/Chicago --time-format '%m/%d/%Y %H:%M'
  custos dispatch add --officer 110421 --from 08:30 --until 09:15 --case C-2026-17
  custos tasks --list doubtful-matches

Columns, in any order, with these or Chinese names:
  officer, from, until, case, [date, stage, reference]
If a line cannot be read, nothing is imported (exit code 2). Lines that have a rule are
skipped, so a file can be imported again. Lines that the store rejects are reported and do
not stop the others (exit code 3).

JSON, one line per officer of a line: line, outcome (added, same, rejected, bad), officer,
from, until, case, stage, reference, problem, rule, and the numbers of items that are
matching, filed and doubtful. The last line of an import is the summary.";

const LS_HELP: &str = "\
Examples:
  custos dispatch ls --officer 110421 --limit 20
  custos dispatch ls --case C-2026-17

JSON, one line per rule: id, officer, from, until, case, stage, reference, added, key,
log_index, withdrawn.";

const CHANGE_HELP: &str = "\
Examples:
  custos dispatch withdraw DR7 --reason \"another officer was sent\"
  custos dispatch dismiss 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20 --reason \"it is in the right case\"
  custos dispatch allow cad
  custos dispatch disallow cad

JSON: log_index, or the proposed change.";

/// The commands of `custos dispatch`.
#[derive(Debug, Subcommand)]
pub(crate) enum DispatchCommand {
    /// Sign a dispatch list, which assigns present and future recordings to their cases
    #[command(after_help = HELP)]
    Import(DispatchImportArgs),
    /// Sign a single line of a dispatch list
    #[command(after_help = HELP)]
    Add {
        /// Certificate number, or ID of the person
        #[arg(long, value_name = "NUMBER")]
        officer: String,
        /// Start of the dispatch, such as "2026-04-17 08:30", in the zone of this machine
        #[arg(long, value_name = "TIME", value_parser = when::since)]
        from: Timestamp,
        /// End of the dispatch, at most 24 hours later; a time of day means the next such time
        #[arg(long, value_name = "TIME", value_parser = End::parse)]
        until: End,
        /// Case ID
        #[arg(long)]
        case: String,
        /// Stage of the evidence [default: investigation]
        #[arg(long, value_parser = named(Stage::ALL, Stage::name))]
        stage: Option<Stage>,
        /// Number of the event in the dispatch system
        #[arg(long, value_name = "TEXT")]
        reference: Option<String>,
    },
    /// List rules, newest first
    #[command(after_help = LS_HELP)]
    Ls {
        /// Only rules of this officer
        #[arg(long, value_name = "NUMBER")]
        officer: Option<String>,
        /// Only rules of this case
        #[arg(long)]
        case: Option<String>,
        /// Maximum number of items [default: all]
        #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
        limit: Option<u64>,
    },
    /// End rules; the evidence that they have assigned becomes a task
    #[command(after_help = CHANGE_HELP)]
    Withdraw {
        /// Rule IDs
        #[arg(value_name = "RULE", required = true)]
        rules: Vec<String>,
        /// Reason, recorded in the custody log
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
    /// End the task for a doubtful match, and leave the evidence where it is
    #[command(after_help = CHANGE_HELP)]
    Dismiss {
        /// Evidence ID
        evidence: EvidenceId,
        /// Reason, recorded in the custody log
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
    /// Allow an integration to send dispatch lists; a second administrator must approve
    #[command(after_help = CHANGE_HELP)]
    Allow {
        /// ID of a person with the role `integration`
        integration: String,
    },
    /// Stop an integration and its rules at once
    #[command(after_help = CHANGE_HELP)]
    Disallow {
        /// ID of the integration
        integration: String,
    },
}

#[derive(Debug, Args)]
pub(crate) struct DispatchImportArgs {
    /// CSV file in UTF-8, GB18030 or UTF-16, or an .xlsx workbook
    #[arg(value_name = "FILE")]
    pub(crate) file: PathBuf,
    /// Sheet of the workbook, if several have the columns
    #[arg(long, value_name = "NAME")]
    pub(crate) sheet: Option<String>,
    /// Zone of times without an offset, such as +08:00 or Asia/Shanghai [default: from the policy]
    #[arg(long, value_parser = zone, allow_hyphen_values = true)]
    pub(crate) zone: Option<TimeZone>,
    /// Pattern of times that do not begin with the year, such as '%d.%m.%Y %H:%M'
    #[arg(long, value_name = "PATTERN")]
    pub(crate) time_format: Option<String>,
    /// Let the cluster check every line, and change nothing
    #[arg(long)]
    pub(crate) dry_run: bool,
}

/// The end of a dispatch, as it was typed.
#[derive(Debug, Clone)]
pub(crate) struct End {
    by_itself: Timestamp,
    time_of_day: Option<String>,
}

impl End {
    fn parse(text: &str) -> Result<Self, ParseError> {
        let time_of_day = Times::is_time_of_day(text).then(|| text.to_owned());
        Ok(Self { by_itself: when::until(text)?, time_of_day })
    }

    /// Returns the end, and a warning if it is probably not the one that was meant.
    pub(crate) fn after(self, start: Timestamp) -> (Timestamp, Option<String>) {
        let times = Times { zone: TimeZone::system(), format: None };
        let Some(text) = self.time_of_day else { return (self.by_itself, None) };
        (times.first_from(start, &text).unwrap_or(self.by_itself), times.doubt_of_end(start, &text))
    }
}

fn zone(text: &str) -> Result<TimeZone, &'static str> {
    let fixed = text.parse::<UtcOffset>().ok().and_then(|it| Offset::from_seconds(it.0 * 60).ok());
    let zone = fixed.map(TimeZone::fixed).or_else(|| TimeZone::get(text).ok());
    zone.ok_or("write an offset such as +08:00, or a name such as Asia/Shanghai")
}
