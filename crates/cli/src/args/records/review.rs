use clap::{Args, Subcommand};
use custos_core::{
    EvidenceId, Rule, Timestamp,
    media::Position,
    records::{CaseType, ReviewTag, SampleGroup},
};

use super::{ReasonedArgs, RecordArgs, RecordLsArgs, help, named};
use crate::args::when;

const SAMPLE_HELP: &str = "\
Examples:
  custos sample draw --unit traffic
  custos sample draw --unit city --period 2026-Q1 --per officer --count 2
  custos sample draw --unit traffic --period today --until-now --percent 20
  custos sample show S1

A sample is drawn from the video and audio that was sealed in the period. Nobody can choose
or foresee the result, and anybody can recompute it: see docs/reference/supervision.md. Reviewers find
it in the console under Reviews.

JSON of `draw` and `ls`, one line per sample. Of `show`, one object: sample, items
(evidence, state: waiting, for-others, passed, faulty or destroyed).";

/// The commands of `custos sample`.
#[derive(Debug, Subcommand)]
pub(crate) enum SampleCommand {
    /// Draw a random sample for review (rule R16)
    #[command(after_help = SAMPLE_HELP)]
    Draw(SampleDrawArgs),
    /// List samples, newest first
    #[command(after_help = SAMPLE_HELP)]
    Ls(RecordLsArgs),
    /// Show a sample with the state of its evidence
    #[command(after_help = SAMPLE_HELP)]
    Show(RecordArgs),
}

#[derive(Debug, Args)]
pub(crate) struct SampleDrawArgs {
    /// This unit and the units below it
    #[arg(long = "unit", value_name = "UNIT")]
    pub(crate) org_unit: String,
    /// A period that has ended: 2026-03, 2026-Q1, 2026-03-01..2026-03-15, yesterday …
    #[arg(long, default_value = "last-month")]
    pub(crate) period: String,
    /// End a period that is still running now
    #[arg(long)]
    pub(crate) until_now: bool,
    /// Take the share or number from each of these groups
    #[arg(long, default_value = "all", value_parser = named(SampleGroup::ALL, SampleGroup::name))]
    pub(crate) per: SampleGroup,
    /// Share of each group, rounded up [default: from the policy]
    #[arg(long, value_name = "N", conflicts_with = "count")]
    pub(crate) percent: Option<u32>,
    /// Number of items of each group
    #[arg(long, value_name = "N")]
    pub(crate) count: Option<u32>,
}

const REVIEW_HELP: &str = help!(
    "custos review add 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20      # without faults",
    "custos review add 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20 --tag interrupted --at 4:10 \\",
    "    --text \"the camera is switched off during the dispute\"",
    "custos review ls 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20",
);

/// The commands of `custos review`.
#[derive(Debug, Subcommand)]
pub(crate) enum ReviewCommand {
    /// Record your verdict on evidence that you have watched; tags open a finding
    #[command(after_help = REVIEW_HELP)]
    Add {
        /// Evidence ID
        evidence: EvidenceId,
        /// A fault; can be repeated. The finding names the rule of the first
        #[arg(long = "tag", value_name = "TAG", requires = "text",
            value_parser = named(ReviewTag::ALL, ReviewTag::name))]
        tags: Vec<ReviewTag>,
        /// What you have seen; required with --tag
        #[arg(long)]
        text: Option<String>,
        #[command(flatten)]
        correction: CorrectionArgs,
    },
    /// List the reviews of evidence
    #[command(after_help = REVIEW_HELP)]
    Ls {
        /// Evidence ID
        evidence: EvidenceId,
    },
}

#[derive(Debug, Args)]
pub(crate) struct CorrectionArgs {
    /// Moment of the fault, such as 4:10
    #[arg(long, value_name = "POSITION")]
    pub(crate) at: Option<Position>,
    /// Who answers for the correction [default: the first officer, else the custodian]
    #[arg(long, value_name = "NAME")]
    pub(crate) responsible: Option<String>,
    /// Deadline of the correction, such as 15d, friday or 2031-04-30 [default: from the policy]
    #[arg(long, value_name = "TIME", value_parser = when::deadline)]
    pub(crate) due: Option<Timestamp>,
}

const FINDING_HELP: &str = help!(
    "custos finding open --case C-2026-17 --rule R29 --text \"the decision is not in the file\"",
    "custos finding ls",
    "custos finding reply F1 --text \"the battery was replaced; a spare one is now carried\"",
    "custos finding close F1 --reason \"corrected and checked\"",
);

/// The commands of `custos finding`.
#[derive(Debug, Subcommand)]
pub(crate) enum FindingCommand {
    /// Open a finding on evidence or a case
    #[command(after_help = FINDING_HELP)]
    Open {
        /// The evidence that shows the fault
        #[arg(long, value_name = "ID", required_unless_present = "case", conflicts_with = "case")]
        evidence: Option<EvidenceId>,
        /// The case whose file has the fault
        #[arg(long)]
        case: Option<String>,
        /// The violated rule, such as R5; docs/reference/supervision.md lists them
        #[arg(long)]
        rule: Rule,
        /// What is wrong
        #[arg(long)]
        text: String,
        #[command(flatten)]
        correction: CorrectionArgs,
    },
    /// Reply to a finding
    #[command(after_help = FINDING_HELP)]
    Reply {
        /// Finding ID
        finding: String,
        /// Your explanation, or what was corrected
        #[arg(long)]
        text: String,
    },
    /// Close a finding that does not concern you
    #[command(after_help = FINDING_HELP)]
    Close(ReasonedArgs),
    /// List open findings, earliest deadline first; officers see their own
    #[command(after_help = FINDING_HELP)]
    Ls {
        /// Include closed findings, and list the newest first
        #[arg(long)]
        all: bool,
        #[command(flatten)]
        records: RecordLsArgs,
    },
    /// Show a finding with its replies
    #[command(after_help = FINDING_HELP)]
    Show(RecordArgs),
}

const VOLUME_HELP: &str = "\
Examples:
  custos put patrol.mp4 --routine inspection      # goes into its volume when it is sealed
  custos volume add 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20 --routine inspection
  custos volume ls --unit traffic
  custos volume show traffic/inspection/2026-03

JSON of `ls` as for `custos stats`, and of `show` as for `custos stats ls`.";

/// The commands of `custos volume`.
#[derive(Debug, Subcommand)]
pub(crate) enum VolumeCommand {
    /// Put unassigned evidence into the volume of its unit, a kind and its period (rule R30)
    #[command(after_help = VOLUME_HELP)]
    Add {
        /// Evidence ID
        evidence: EvidenceId,
        /// Kind of routine supervision
        #[arg(long, value_name = "KIND", value_parser = named(CaseType::ALL, CaseType::name))]
        routine: CaseType,
    },
    /// List volumes
    #[command(after_help = VOLUME_HELP)]
    Ls {
        /// Only volumes of this unit and the units below it
        #[arg(long = "unit", value_name = "UNIT")]
        org_unit: Option<String>,
    },
    /// List the evidence of a volume
    #[command(after_help = VOLUME_HELP)]
    Show(RecordArgs),
}
