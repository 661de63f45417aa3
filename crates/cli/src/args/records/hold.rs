use clap::{Args, Subcommand};
use custos_core::{EvidenceId, EvidenceKind, Stage, Timestamp, records::HoldReason};

use super::{ReasonedArgs, RecordArgs, RecordLsArgs, help, named};
use crate::args::when;

const HELP: &str = help!(
    "custos hold place --reason complaint --case C-2026-17 --reference \"12345-2026-88\"",
    "custos hold place --reason other --text \"press interest\" --officer 110421 \\",
    "    --from 2026-03-01 --until 2026-03-02",
    "custos hold show H1 --json | jq .covered_items",
    "custos find --hold H1",
    "custos hold ls",
    "custos retention show 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20",
    "custos hold review H1 --reason \"the appeal is pending\" --review-at 90d",
    "custos hold request-release H1 --reason \"the appeal is decided\"",
    "custos hold release H1 --reason \"the complaint was withdrawn\"",
);

/// The commands of `custos hold`.
#[derive(Debug, Subcommand)]
pub(crate) enum HoldCommand {
    /// Place a hold on all current and future evidence that matches every given field
    #[command(after_help = HELP)]
    Place(Box<HoldPlaceArgs>),
    /// Record that a hold is still needed, and schedule its next review
    #[command(after_help = HELP)]
    Review {
        #[command(flatten)]
        hold: ReasonedArgs,
        /// When to review it again, such as 90d or 2031-04-30 [default: from the policy]
        #[arg(long, value_name = "TIME", value_parser = when::deadline, visible_alias = "next")]
        review_at: Option<Timestamp>,
    },
    /// Ask a unit head or an auditor to release a hold
    #[command(after_help = HELP)]
    RequestRelease(ReasonedArgs),
    /// Release a hold, or request it if a second person must agree
    #[command(after_help = HELP)]
    Release(ReasonedArgs),
    /// Decide that evidence which a camera has marked as important needs no hold
    #[command(after_help = HELP)]
    Decline {
        /// Evidence ID
        evidence: EvidenceId,
        /// Reason, recorded in the custody log
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
    /// List active holds
    #[command(after_help = HELP)]
    Ls {
        /// Include released holds
        #[arg(long)]
        all: bool,
        #[command(flatten)]
        records: RecordLsArgs,
    },
    /// Show a hold, and how many items it covers
    #[command(after_help = HELP)]
    Show(RecordArgs),
}

#[derive(Debug, Args)]
pub(crate) struct HoldPlaceArgs {
    /// Reason
    #[arg(long, value_name = "CODE", value_parser = named(HoldReason::ALL, HoldReason::name))]
    pub(crate) reason: HoldReason,
    /// Explanation; required for `other`
    #[arg(long, value_name = "TEXT")]
    pub(crate) text: Option<String>,
    /// Number of the matter in another system
    #[arg(long, value_name = "TEXT")]
    pub(crate) reference: Option<String>,
    /// When to review the hold, such as 90d or 2031-04-30 [default: from the policy]
    #[arg(long, value_name = "TIME", value_parser = when::deadline)]
    pub(crate) review_at: Option<Timestamp>,
    #[command(flatten)]
    pub(crate) target: TargetArgs,
}

/// What the hold covers. Evidence must match every given field.
#[derive(Debug, Args)]
#[command(next_help_heading = "Held evidence")]
#[group(required = true, multiple = true)]
pub(crate) struct TargetArgs {
    /// This evidence
    #[arg(long, value_name = "ID")]
    pub(crate) evidence: Option<EvidenceId>,
    /// Evidence of this case
    #[arg(long, value_name = "CASE")]
    pub(crate) case: Option<String>,
    /// Segments of this recording
    #[arg(long, value_name = "ID")]
    pub(crate) recording: Option<String>,
    /// Evidence of this unit and the units below it
    #[arg(long = "unit", value_name = "UNIT")]
    pub(crate) org_unit: Option<String>,
    /// Evidence of this recorder
    #[arg(long, value_name = "SERIAL")]
    pub(crate) recorder: Option<String>,
    /// Evidence with this officer, by certificate number
    #[arg(long, value_name = "NUMBER")]
    pub(crate) officer: Option<String>,
    /// Evidence from this location; the whole text must match
    #[arg(long)]
    pub(crate) location: Option<String>,
    /// Evidence of this kind
    #[arg(long, value_parser = named(EvidenceKind::ALL, EvidenceKind::name))]
    pub(crate) kind: Option<EvidenceKind>,
    /// Evidence at this stage
    #[arg(long, value_parser = named(Stage::ALL, Stage::name))]
    pub(crate) stage: Option<Stage>,
    /// Captured (or else sealed) at this time or later, such as "2026-04-17 08:30"
    #[arg(long, value_name = "TIME", value_parser = when::since)]
    pub(crate) from: Option<Timestamp>,
    /// Captured (or else sealed) before this time; a day is included
    #[arg(long, value_name = "TIME", value_parser = when::until)]
    pub(crate) until: Option<Timestamp>,
}
