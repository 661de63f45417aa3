use clap::{Args, Subcommand};
use custos_core::{
    EvidenceId, ParseError, Timestamp,
    media::Position,
    records::{Clip, GrantScope},
};

use super::{ReasonedArgs, RecordArgs, RecordLsArgs, help, named};
use crate::args::{ByteRange, when};

/// Checks the end of a grant. It stays text, because a duration can count from cluster time.
fn deadline(text: &str) -> Result<String, ParseError> {
    when::deadline(text).map(|_| text.to_owned())
}

/// Rejects a mistake before the application is entered.
fn arrival(text: &str) -> Result<Timestamp, String> {
    match when::since(text).map_err(|it| it.to_string())? {
        time if time.as_millis() > jiff::Timestamp::now().as_millisecond() => {
            Err(format!("{time} is in the future"))
        }
        time => Ok(time),
    }
}

const HELP: &str = help!(
    "custos grant apply --scope copy --purpose \"appeal 2026-88\" \\",
    "    --evidence 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20",
    "custos grant apply --scope view --case C-2026-17 --purpose \"to be shown the record\" \\",
    "    --for \"Wei Ming\" --relationship respondent --contact \"by post\"",
    "custos grant apply --scope view --evidence 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20 \\",
    "    --clip 1:05-1:35 --purpose \"hearing\" --for \"Wei Ming\" --relationship respondent",
    "custos grant arrived G1 --at 2026-04-17",
    "custos tasks --list grants-pending",
    "custos grant approve G1 --reason \"party to the case\" --uses 1",
    "custos get 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20 --grant G1 -o copy.mp4",
    "custos grant revoke G1 --reason \"the appeal was withdrawn\"",
);

const NOTES_HELP: &str = "\
Examples:
  custos grant notes G1
  custos grant notes G1 --include 26,31

A package has only the notes that the approver of its grant has included. The approver chooses
after the approval, and can choose again. At most 500 notes are listed or included.

JSON, one line for each note: log_index, evidence_id, author, text, included.";

/// The commands of `custos grant`.
#[derive(Debug, Subcommand)]
pub(crate) enum GrantCommand {
    /// Apply for a grant, for yourself or an external party (rule R27)
    #[command(after_help = HELP)]
    Apply(Box<GrantApplyArgs>),
    /// Record when an application has arrived; its deadline runs from then (rule R27)
    #[command(after_help = HELP)]
    Arrived {
        #[command(flatten)]
        grant: RecordArgs,
        /// Time of the arrival, such as 2026-04-17 or monday
        #[arg(long, value_name = "TIME", value_parser = when::since)]
        at: Timestamp,
    },
    /// Approve an application of another person
    #[command(after_help = HELP)]
    Approve {
        #[command(flatten)]
        grant: ReasonedArgs,
        /// End of its validity, such as 7d or 2031-04-30 [default: as requested, at most the policy's maximum]
        #[arg(long, value_name = "TIME", value_parser = deadline)]
        until: Option<String>,
        /// Maximum number of uses [default: 1000]
        #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
        uses: Option<u32>,
    },
    /// Show the notes on the evidence of a grant, or choose those that its packages have
    #[command(after_help = NOTES_HELP)]
    Notes {
        #[command(flatten)]
        grant: RecordArgs,
        /// Include exactly the notes with these entry numbers
        #[arg(long, value_name = "ENTRY", value_delimiter = ',')]
        include: Vec<u64>,
        /// Include no notes
        #[arg(long, conflicts_with = "include")]
        none: bool,
    },
    /// Deny an application of another person
    #[command(after_help = HELP)]
    Deny(ReasonedArgs),
    /// Revoke a grant; its streams end
    #[command(after_help = HELP)]
    Revoke(ReasonedArgs),
    /// List applications and grants
    #[command(after_help = HELP)]
    Ls(RecordLsArgs),
    /// Show a grant
    #[command(after_help = HELP)]
    Show(RecordArgs),
}

#[derive(Debug, Args)]
pub(crate) struct GrantApplyArgs {
    /// What the grant allows
    #[arg(long, value_parser = named(GrantScope::ALL, GrantScope::name))]
    pub(crate) scope: GrantScope,
    #[command(flatten)]
    pub(crate) what: GrantedArgs,
    /// Only this byte range of a single evidence item, as in HTTP: A-B (inclusive), A- or -N
    #[arg(long, value_name = "A-B", allow_hyphen_values = true, conflicts_with = "case")]
    pub(crate) bytes: Option<ByteRange>,
    /// Only this time range of a single evidence item, such as 1:05-1:35
    #[arg(long, value_name = "FROM-TO", value_parser = clip, conflicts_with_all = ["case", "bytes"])]
    pub(crate) clip: Option<Clip>,
    /// End of the validity that you ask for, such as 7d or 2031-04-30
    #[arg(long, value_name = "TIME", value_parser = deadline)]
    pub(crate) until: Option<String>,
    /// When the application has arrived, such as 2026-04-17; its deadline runs from then [default: now]
    #[arg(long, value_name = "TIME", value_parser = arrival)]
    pub(crate) arrived: Option<Timestamp>,
    /// Purpose
    #[arg(long, value_name = "TEXT")]
    pub(crate) purpose: String,
    /// Name of the external party [default: the grant is for you]
    #[arg(long = "for", value_name = "NAME", requires = "relationship")]
    pub(crate) external_party: Option<String>,
    /// Contact of the external party
    #[arg(long, value_name = "TEXT", requires = "external_party")]
    pub(crate) contact: Option<String>,
    /// Relationship of the external party, such as "party of the case"
    #[arg(long, value_name = "TEXT", requires = "external_party")]
    pub(crate) relationship: Option<String>,
}

/// What the grant covers.
#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
pub(crate) struct GrantedArgs {
    /// Evidence ID
    #[arg(long, value_name = "ID", num_args = 1..)]
    pub(crate) evidence: Vec<EvidenceId>,
    /// All evidence of this case
    #[arg(long, value_name = "CASE")]
    pub(crate) case: Option<String>,
}

pub(crate) fn clip(text: &str) -> Result<Clip, &'static str> {
    let positions = text
        .split_once(['-', '－', '~', '～'])
        .and_then(|(from, to)| from.parse().ok().zip(to.parse().ok()));
    match positions {
        Some((Position(start_ms), Position(end_ms))) if start_ms < end_ms => {
            Ok(Clip { start_ms, end_ms, ..Clip::default() })
        }
        _ => Err("write a start and a later end, such as 1:05-1:35"),
    }
}
