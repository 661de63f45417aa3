//! Commands that read or change records.

mod approval;
mod case;
mod dispatch;
mod dispose;
mod evidence;
mod grant;
mod hold;
mod kek;
mod policy;
mod register;
mod review;
mod tasks;

use clap::{
    Args, Subcommand,
    builder::{PossibleValuesParser, TypedValueParser},
};

pub(crate) use approval::{ApproveArgs, ChangeCommand, KeyCommand};
pub(crate) use case::{CaseCommand, CaseOpenArgs, CaseUpdateArgs};
pub(crate) use dispatch::{DispatchCommand, DispatchImportArgs};
pub(crate) use dispose::DisposeCommand;
pub(crate) use evidence::{
    EvidenceCommand, EvidenceUpdateArgs, MediaCopyCommand, NoteCommand, RetentionCommand,
};
pub(crate) use grant::{GrantApplyArgs, GrantCommand, clip};
pub(crate) use hold::{HoldCommand, HoldPlaceArgs};
pub(crate) use kek::KekCommand;
pub(crate) use policy::PolicyCommand;
pub(crate) use register::{
    PersonCommand, PersonInviteArgs, PersonSetArgs, RecorderCommand, StationCommand, UnitCommand,
};
pub(crate) use review::{
    FindingCommand, ReviewCommand, SampleCommand, SampleDrawArgs, VolumeCommand,
};
pub(crate) use tasks::{RecordingCommand, TaskList, TasksArgs};

/// Builds the help of commands on records from their examples.
macro_rules! help {
    ($($line:literal),+ $(,)?) => {
        concat!(
            "Examples:\n", $("  ", $line, "\n",)+ "\n",
            "JSON, one line per record: version, changed_at, changed_by, log_index (entry of the\n",
            "custody log that records the last change), kind, id and the other fields of its kind.\n",
            "Commands that change a record print the changed record."
        )
    };
}
use help;

/// Commands on cases, evidence, holds, grants, dispositions and the directory.
#[derive(Debug, Subcommand)]
pub(crate) enum RecordsCommands {
    /// Manage organizational units: agencies and their departments
    #[command(subcommand, name = "unit")]
    OrgUnit(UnitCommand),
    /// Manage people, their roles and units
    #[command(subcommand)]
    Person(PersonCommand),
    /// Manage recorders and issue them to people
    #[command(subcommand)]
    Recorder(RecorderCommand),
    /// Manage collection stations
    #[command(subcommand)]
    Station(StationCommand),
    /// Register and revoke the keys of people and services
    #[command(subcommand)]
    Key(KeyCommand),
    /// Rotate the key-encryption key
    #[command(subcommand)]
    Kek(KekCommand),
    /// List and reject changes that wait for a second administrator
    #[command(subcommand)]
    Change(ChangeCommand),
    /// Read and sign changes, dispositions and releases of holds
    Approve(ApproveArgs),
    /// Open, change, close and archive cases
    #[command(subcommand)]
    Case(CaseCommand),
    /// Update, assign, classify and relate evidence
    #[command(subcommand)]
    Evidence(EvidenceCommand),
    /// Assign recordings to their cases by dispatch lists
    #[command(subcommand)]
    Dispatch(DispatchCommand),
    /// Keep routine records without a case in volumes
    #[command(subcommand)]
    Volume(VolumeCommand),
    /// Add and list notes on evidence
    #[command(subcommand)]
    Note(NoteCommand),
    /// Show and extend the retention of evidence
    #[command(subcommand)]
    Retention(RetentionCommand),
    /// Register and list verified copies on separate media
    #[command(subcommand)]
    MediaCopy(MediaCopyCommand),
    /// Place and release legal holds
    #[command(subcommand)]
    Hold(HoldCommand),
    /// Apply for, approve and revoke grants to view, copy or take out evidence
    #[command(subcommand)]
    Grant(GrantCommand),
    /// Destroy evidence whose retention has expired
    #[command(subcommand)]
    Dispose(DisposeCommand),
    /// Show, check and set the policy
    #[command(subcommand)]
    Policy(PolicyCommand),
    /// List pending tasks
    Tasks(TasksArgs),
    /// Check recordings for gaps and other faults
    #[command(subcommand)]
    Recording(RecordingCommand),
    /// Draw random samples of recordings for review
    #[command(subcommand)]
    Sample(SampleCommand),
    /// Record and list the verdicts of reviewers
    #[command(subcommand)]
    Review(ReviewCommand),
    /// Open, answer and close the findings of reviewers
    #[command(subcommand)]
    Finding(FindingCommand),
}

#[derive(Debug, Args)]
pub(crate) struct RecordArgs {
    /// ID
    pub(crate) id: String,
}

#[derive(Debug, Args)]
pub(crate) struct ReasonedArgs {
    /// ID
    pub(crate) id: String,
    /// Reason, recorded in the custody log
    #[arg(long, value_name = "TEXT")]
    pub(crate) reason: String,
}

#[derive(Debug, Args)]
pub(crate) struct RecordLsArgs {
    /// Only records of this unit and the units below it
    #[arg(long = "unit", value_name = "UNIT")]
    pub(crate) org_unit: Option<String>,
    /// Maximum number of items [default: all]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) limit: Option<u64>,
}

/// Parses a name of an enum. The help lists all names.
pub(super) fn named<T: Copy + Send + Sync + 'static>(
    all: &'static [T],
    name: fn(T) -> &'static str,
) -> impl TypedValueParser<Value = T> {
    PossibleValuesParser::new(all.iter().map(move |value| name(*value))).map(move |given| {
        let found = all.iter().copied().find(|value| name(*value) == given);
        found.expect("only known names are possible")
    })
}
