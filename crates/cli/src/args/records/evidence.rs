use std::path::PathBuf;

use clap::{Args, Subcommand};
use custos_core::{
    EvidenceId, Stage, Timestamp,
    media::Position,
    records::{Classification, RelationKind},
};

use super::{RecordLsArgs, help, named};
use crate::args::when;
use crate::{
    args::{details::SceneArgs, put::CorrectionArgs},
    descriptor::CLEARABLE,
};

const EVIDENCE_HELP: &str = help!(
    "custos evidence update 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20 --location Market --reason typo",
    "custos evidence update 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20 --clear note --reason \"wrong clip\"",
    "custos evidence assign 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20 --case C-2026-17 --stage investigation",
    "custos tasks --list unassigned",
    "custos evidence classify 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20 --to privacy --reason \"shows minors\"",
    "custos evidence reinspect --case C-2026-17",
    "custos evidence relate 0190f6c3-… derived-from 0190f6c2-…",
    "custos evidence relate 0190f6c3-… attachment-to 0190f6c2-…",
);

const ATTRIBUTE_HELP: &str = "\
Examples:
  custos tasks --list officer-conflicts
  custos evidence attribute 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20 --to zhao.min --reason \"borrowed it\"
  custos tasks --list attributions-to-approve
  custos evidence attribute 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20 --reject --reason \"was off duty\"

JSON, one object for each item: evidence_id, log_index, attribution (person, officer, conflicting,
pending, decisions; null if it cannot be read afterwards).";

/// The commands of `custos evidence`.
#[derive(Debug, Subcommand)]
pub(crate) enum EvidenceCommand {
    /// Update the description of evidence; earlier descriptions stay visible
    #[command(after_help = EVIDENCE_HELP)]
    Update(Box<EvidenceUpdateArgs>),
    /// Assign evidence to a stage of a case
    #[command(after_help = EVIDENCE_HELP)]
    Assign {
        /// Evidence ID
        evidence: EvidenceId,
        /// Case ID
        #[arg(long)]
        case: String,
        /// Stage of the case
        #[arg(long, value_parser = named(Stage::ALL, Stage::name))]
        stage: Stage,
        /// Reason; required if the evidence is already assigned
        #[arg(long, value_name = "TEXT")]
        reason: Option<String>,
    },
    /// Correct or confirm whose evidence it is; another custodian or unit head repeats the command
    #[command(after_help = ATTRIBUTE_HELP)]
    #[command(group = clap::ArgGroup::new("decision").required(true))]
    Attribute {
        /// Evidence IDs
        #[arg(required = true)]
        evidence: Vec<EvidenceId>,
        /// ID or certificate number of the person who recorded it
        #[arg(long, value_name = "PERSON", group = "decision")]
        to: Option<String>,
        /// Reject or withdraw the request that waits for a second person
        #[arg(long, group = "decision")]
        reject: bool,
        /// Reason, recorded in the custody log
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
    /// Classify evidence; a lower classification needs a unit head to repeat the command
    #[command(after_help = EVIDENCE_HELP)]
    Classify {
        /// Evidence ID
        evidence: EvidenceId,
        /// New classification
        #[arg(long = "to", value_parser = named(Classification::ALL, Classification::name))]
        classification: Classification,
        /// Reason, recorded in the custody log
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
    /// Read duration, time, codecs and positions from the content again; earlier ones stay visible
    #[command(after_help = EVIDENCE_HELP)]
    #[command(group = clap::ArgGroup::new("selection").required(true))]
    Reinspect {
        /// Evidence IDs
        #[arg(group = "selection")]
        evidence: Vec<EvidenceId>,
        /// All evidence of this case
        #[arg(long, group = "selection")]
        case: Option<String>,
        /// All evidence that you may view
        #[arg(long, group = "selection")]
        all: bool,
        /// Reason, recorded in the custody log with each change
        #[arg(long, value_name = "TEXT")]
        reason: Option<String>,
    },
    /// Relate evidence to other evidence
    #[command(after_help = EVIDENCE_HELP)]
    Relate {
        /// Evidence ID
        evidence: EvidenceId,
        /// Kind of relation
        #[arg(value_name = "RELATION", value_parser = named(RelationKind::ALL, RelationKind::name))]
        kind: RelationKind,
        /// ID of the related evidence
        #[arg(value_name = "OTHER")]
        related_evidence: EvidenceId,
    },
}

/// Fields that are not given do not change. Kind, case, stage, recording, sequence, routine and
/// classification cannot change here.
#[derive(Debug, Args)]
pub(crate) struct EvidenceUpdateArgs {
    /// Evidence ID
    pub(crate) evidence: EvidenceId,
    /// Read the descriptor from a JSON file
    #[arg(long, value_name = "FILE.json", help_heading = "Description")]
    pub(crate) descriptor: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) fields: CorrectionArgs,
    #[command(flatten)]
    pub(crate) scene: SceneArgs,
    /// Field to remove; can be repeated
    #[arg(long, value_name = "FIELD", value_parser = [&CLEARABLE[..], &["others_present", "position"]].concat())]
    pub(crate) clear: Vec<String>,
    /// Reason, recorded in the custody log
    #[arg(long, value_name = "TEXT")]
    pub(crate) reason: String,
}

const NOTE_HELP: &str = help!(
    "custos note add 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20 --text \"shows the stall at 08:31\"",
    "custos note add 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20 --text \"at 08:32\" --supersedes 1",
    "custos note ls 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20",
);

/// The commands of `custos note`.
#[derive(Debug, Subcommand)]
pub(crate) enum NoteCommand {
    /// Add a note
    #[command(after_help = NOTE_HELP)]
    Add {
        /// Evidence ID
        evidence: EvidenceId,
        /// Text; can have several lines. Everybody who may read the record of the evidence reads it
        #[arg(long)]
        text: String,
        /// Number of the note that this one supersedes
        #[arg(long, value_name = "N")]
        supersedes: Option<u32>,
        /// Moment of the recording that the note is about, such as 1:05
        #[arg(long, value_name = "POSITION")]
        at: Option<Position>,
    },
    /// List the notes on evidence, including superseded ones
    #[command(after_help = NOTE_HELP)]
    Ls {
        /// Evidence ID
        evidence: EvidenceId,
    },
}

const EXTEND_HELP: &str = help!(
    "custos retention extend 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20 \\",
    "    --until 2031-01-01T00:00:00Z --reason \"the appeal may come late\"",
);

const RETENTION_HELP: &str = "\
Examples:
  custos retention show 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20
  custos retention show 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20 --json | jq -r '.holds[].id'

JSON, one object: evidence, retain_until, retained_for, retention_expired, holds (the
active holds that cover it), disposition (that destroys it, or null).";

/// The commands of `custos retention`.
#[derive(Debug, Subcommand)]
pub(crate) enum RetentionCommand {
    /// Extend the retention of evidence; it cannot become shorter (rule R10)
    #[command(after_help = EXTEND_HELP)]
    Extend {
        /// Evidence ID
        evidence: EvidenceId,
        /// New end of the retention, such as 2031-12-31 or 10y from now; a day is included
        #[arg(long, value_name = "TIME", value_parser = when::deadline)]
        until: Timestamp,
        /// Reason, recorded in the custody log
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
    /// Show the retention of an evidence item and every hold that covers it
    #[command(after_help = RETENTION_HELP)]
    Show {
        /// Evidence ID
        evidence: EvidenceId,
    },
}

const COPY_HELP: &str = help!(
    "custos media-copy add 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20 --file /mnt/disc/clip.mp4 \\",
    "    --medium \"disc 2026-014\" --location \"archive room, shelf 3\" --reason \"important\"",
    "custos media-copy fail --medium \"disc 2026-014\" --reason \"the drive cannot read it\"",
    "custos media-copy ls 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20",
);

/// The commands of `custos media-copy`.
#[derive(Debug, Subcommand)]
pub(crate) enum MediaCopyCommand {
    /// Verify and register a copy on a separate medium (rules R12, R20)
    #[command(after_help = COPY_HELP)]
    Add {
        /// Evidence ID
        evidence: EvidenceId,
        /// File on the medium; its hash must equal that of the evidence
        #[arg(long)]
        file: PathBuf,
        /// Medium, such as "disc 2026-014"
        #[arg(long, value_name = "TEXT")]
        medium: String,
        /// Where the medium is kept
        #[arg(long, value_name = "TEXT")]
        location: String,
        /// Reason, recorded in the custody log
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
    /// Record that a medium is unreadable or lost, so that its copies and packages no longer count
    #[command(after_help = COPY_HELP)]
    Fail {
        /// Medium, as `custos media-copy ls` shows it
        #[arg(long, value_name = "TEXT")]
        medium: String,
        /// What the check found, recorded in the custody log
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
    /// List registered copies with medium and location
    #[command(after_help = COPY_HELP)]
    Ls {
        /// Only copies of this evidence
        evidence: Option<EvidenceId>,
        #[command(flatten)]
        records: RecordLsArgs,
    },
}
