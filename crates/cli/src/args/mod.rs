//! Arguments and help.

mod amounts;
mod backup;
mod byte_range;
mod ca;
mod cluster;
mod compare;
mod damage;
mod derived;
mod details;
mod disk;
mod disk_name;
mod find;
mod get;
mod import;
mod ledger;
mod link;
mod log;
mod ls;
mod model;
mod node;
mod overview;
mod proof;
mod put;
mod records;
mod redaction;
mod repair;
mod scrub;
mod stats;
mod transcript;
pub(crate) mod when;

use std::path::PathBuf;

use clap::{ArgAction, Args, Parser, Subcommand};
use clap_complete::Shell;
use custos_core::EvidenceId;

pub(crate) use backup::{BackupArgs, BackupCommand};
pub(crate) use byte_range::ByteRange;
pub(crate) use ca::CaCommand;
pub(crate) use cluster::{ClockCommand, ClusterCommand, PlacementGroupsCommand};
pub(crate) use compare::CompareArgs;
pub(crate) use damage::DamageCommand;
pub(crate) use derived::DerivedCommand;
pub(crate) use disk::DiskCommand;
pub(crate) use disk_name::{DiskName, ID_DIGITS_MIN};
pub(crate) use find::{FindArgs, WatchArgs};
pub(crate) use get::GetArgs;
pub(crate) use import::ImportArgs;
pub(crate) use ledger::LedgerCommand;
pub(crate) use link::{LOGIN_HELP, LinkCommand, LinkCreateArgs};
pub(crate) use log::{LogCommand, LogProveArgs, LogShowArgs};
pub(crate) use ls::LsArgs;
pub(crate) use model::{ModelArgs, ModelCommand};
pub(crate) use node::NodeCommand;
pub(crate) use overview::definition;
pub(crate) use proof::{
    AuditArgs, ExportArgs, KeysArgs, OutsiderArgs, PackageCommand, ReceiptCommand, RecoveryCommand,
    RegisterArgs, VerifyArgs, WitnessArgs, WitnessCommand,
};
pub(crate) use put::PutArgs;
#[cfg(test)]
pub(crate) use put::{CorrectionArgs, DescriptorArgs};
pub(crate) use records::*;
pub(crate) use records::{
    FindingCommand, ReviewCommand, SampleCommand, SampleDrawArgs, VolumeCommand,
};
pub(crate) use redaction::{MaskedPeople, OnlineRedactionCommand, RedactionCommand, RedactionPart};
pub(crate) use repair::{DrainArgs, RepairCommand};
pub(crate) use scrub::{ScrubCommand, ScrubPace, ScrubTarget};
pub(crate) use stats::{AssessmentArgs, FilterArgs, StatsArgs, StatsCommand};
pub(crate) use transcript::TranscriptCommand;

/// Heading of the options that every command has.
const GLOBAL: &str = "Options of every command";

const HELP: &str = "\
Examples:
  custos put clip.mp4 --case C-2026-17 --stage investigation
  custos case open C-2026-17 --case-type penalty --unit traffic --custodian li.na
  custos case show C-2026-17
  custos find \"South Gate\" --officer 110421 --since yesterday
  custos tasks
  custos login
  custos get 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20 -o copy.mp4
  custos log show 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20
  custos cluster status

Configuration: --config FILE, else $CUSTOS_CONFIG, else custos/client.toml in
$XDG_CONFIG_HOME or ~/.config. `custosd dev --data DIR` writes DIR/client.toml.
$CUSTOS_LOG is a log filter such as `debug`.

Exit codes: 0 success, 1 internal error, 2 invalid arguments or input, 3 rejected by a
rule or permission, 4 not found, 5 integrity error, 6 unavailable or unknown outcome,
130 Ctrl-C.";

const SHOW_HELP: &str = "\
Examples:
  custos show 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20
  custos show 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20 --json

`descriptor` in the JSON object is the sealed one; `custos put --descriptor` accepts it.
`metadata` has the current assignment, classification and descriptor. `media` is what the
file says about itself. `findings` is null if the search index is not available.
`details` has first_sequence, last_sequence, others_present, position and important.";

const COMPLETIONS_HELP: &str = "\
Examples:
  custos completions bash > ~/.local/share/bash-completion/completions/custos
  custos completions zsh > ~/.zfunc/_custos
  custos completions fish > ~/.config/fish/completions/custos.fish";

/// Store, verify and manage evidence in Custos, read its custody log, and operate the cluster.
#[derive(Debug, Parser)]
#[command(name = "custos", version = env!("CUSTOS_VERSION"), after_help = HELP, max_term_width = 100)]
pub(crate) struct Cli {
    #[command(flatten)]
    pub(crate) global: GlobalArgs,
    #[command(subcommand)]
    pub(crate) command: Command,
}

/// Options of every command.
#[derive(Debug, Args)]
pub(crate) struct GlobalArgs {
    /// Client configuration [default: $CUSTOS_CONFIG, else that of the user]
    #[arg(long, global = true, help_heading = GLOBAL, value_name = "FILE")]
    pub(crate) config: Option<PathBuf>,
    /// Retry for this long while no connection can be opened
    #[arg(long, global = true, help_heading = GLOBAL, value_name = "TIME", default_value = "10s")]
    #[arg(env = "CUSTOS_CONNECT_FOR", value_parser = amounts::time_span)]
    pub(crate) connect_for: std::time::Duration,
    /// Print one JSON object per line; errors go to standard error
    #[arg(long, global = true, help_heading = GLOBAL)]
    pub(crate) json: bool,
    /// Show no progress, only results, warnings and errors
    #[arg(short, long, global = true, help_heading = GLOBAL, conflicts_with = "verbose")]
    pub(crate) quiet: bool,
    /// Show what the client does; twice, what its libraries do
    #[arg(short, long, global = true, help_heading = GLOBAL, action = ArgAction::Count)]
    pub(crate) verbose: u8,
}

/// The commands of `custos`.
#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Upload and seal files as evidence
    Put(Box<PutArgs>),
    /// Download and verify evidence, or a range of it
    Get(GetArgs),
    /// Write a package that proves evidence and its history without a server
    Export(ExportArgs),
    /// Verify a package, without a server
    Verify(VerifyArgs),
    /// Keep the register of packages: where each one is, and when it was last checked
    #[command(subcommand)]
    Package(PackageCommand),
    /// Fetch and verify signed receipts
    #[command(subcommand)]
    Receipt(ReceiptCommand),
    /// List evidence in order of upload
    Ls(LsArgs),
    /// Search evidence by words, time, officer, place and more
    Find(Box<FindArgs>),
    /// Show and correct what was said in a recording
    #[command(subcommand)]
    Transcript(TranscriptCommand),
    /// Print changes of evidence or cases as they happen
    Watch(WatchArgs),
    /// Show one evidence item
    #[command(after_help = SHOW_HELP)]
    Show {
        /// Evidence ID
        #[arg(value_name = "ID")]
        evidence_id: EvidenceId,
    },
    /// List and request viewing copies, pictures and transcripts
    #[command(subcommand)]
    Derived(DerivedCommand),
    /// Make, release and check copies in which faces, areas and sound are masked
    #[command(subcommand, after_help = redaction::HELP)]
    Redaction(RedactionCommand),
    /// Print a link that signs one browser in to the console
    #[command(after_help = LOGIN_HELP)]
    Login,
    /// End your sessions of the console in all browsers
    #[command(after_help = LOGIN_HELP)]
    Logout,
    /// Create, list and revoke links with which players stream evidence
    #[command(subcommand)]
    Link(LinkCommand),
    /// Read and prove the custody log
    #[command(subcommand)]
    Log(LogCommand),
    /// Cosign the custody log as an outsider
    #[command(subcommand)]
    Witness(WitnessCommand),
    #[command(flatten)]
    Records(RecordsCommands),
    /// Show figures by unit, officer, recorder and period; list and export what they count
    Stats(Box<StatsArgs>),
    /// Assess a unit or an officer with the weights of the policy
    Assessment(Box<AssessmentArgs>),
    /// Import directory entries and cases from CSV and Excel files
    Import(ImportArgs),
    /// Show the cluster, create placement groups, back up the ledger
    #[command(subcommand)]
    Cluster(ClusterCommand),
    /// Create a certificate authority, and issue, renew and revoke certificates with it
    #[command(subcommand)]
    Ca(CaCommand),
    /// Install the models with which the media worker makes transcripts and finds faces
    Model(ModelArgs),
    /// Create the offline recovery key, and recover evidence after a restore
    #[command(subcommand)]
    Recovery(RecoveryCommand),
    /// Show and manage the ledger nodes
    #[command(subcommand)]
    Ledger(LedgerCommand),
    /// Show, drain and remove storage nodes
    #[command(subcommand)]
    Node(NodeCommand),
    /// Show disks, take them into and out of service
    #[command(subcommand)]
    Disk(DiskCommand),
    /// Show and configure repair, which restores redundancy
    #[command(subcommand)]
    Repair(RepairCommand),
    /// Show and configure the scrub, which verifies every shard
    #[command(subcommand)]
    Scrub(ScrubCommand),
    /// Show damaged shards
    #[command(subcommand)]
    Damage(DamageCommand),
    /// Print a shell completion script
    #[command(after_help = COMPLETIONS_HELP)]
    Completions {
        /// Shell
        shell: Shell,
    },
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    #[test]
    fn the_definition_of_the_arguments_is_consistent() {
        Cli::command().debug_assert();
    }

    fn parse(line: &str) -> Command {
        Cli::try_parse_from(line.split(' ')).expect(line).command
    }

    #[test]
    fn negative_values_are_not_options() {
        let line = "custos get 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20 --bytes -100 -o x";
        let Command::Get(get) = parse(line) else { panic!("{line}") };
        assert_eq!(get.bytes, Some("-100".parse().expect("a range")));
        let line = "custos put f --device-ahead-ms -250 --recording R --sequence 0";
        let Command::Put(put) = parse(line) else { panic!("{line}") };
        assert_eq!(put.described.correctable.device_ahead_ms, Some(-250));
    }

    #[test]
    fn r1_officers_and_parties_of_a_case_are_repeated_options() {
        let line = "custos case open C-1 --case-type penalty --unit u --custodian li.na \
                    --officer 1 --officer 2 --party Wei=Ming=respondent";
        let Command::Records(RecordsCommands::Case(CaseCommand::Open(args))) = parse(line) else {
            panic!("{line}")
        };
        assert_eq!(args.officers, ["1", "2"]);
        let party = &args.parties[0][0];
        assert_eq!((party.name.as_str(), party.role.as_str()), ("Wei=Ming", "respondent"));
    }

    #[test]
    fn r18_a_grant_covers_evidence_or_a_case() {
        let id = "0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20";
        let evidence = format!("custos grant apply --scope copy --purpose p --evidence {id} {id}");
        let case =
            "custos grant apply --scope view --purpose p --case C-1 --for W --relationship party";
        for (line, items, case) in [(evidence.as_str(), 2, None), (case, 0, Some("C-1"))] {
            let Command::Records(RecordsCommands::Grant(GrantCommand::Apply(args))) = parse(line)
            else {
                panic!("{line}")
            };
            assert_eq!((args.what.evidence.len(), args.what.case.as_deref()), (items, case));
        }
    }

    #[test]
    fn invalid_arguments_are_usage_errors() {
        for line in [
            "custos",
            "custos fetch",
            "custos put",
            "custos put --colour red f",
            "custos put --stage afterwards f",
            "custos put --captured-at soon f",
            "custos put --profile 3+3 f",
            "custos put --jobs 0 f",
            "custos get",
            "custos get not-an-id",
            "custos ls --limit 0",
            "custos log",
            "custos log prove",
            "custos log prove 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20 --entry 3",
            "custos ls -q -v",
            "custos import",
            "custos import units",
            "custos import people people.csv",
            "custos cluster",
            "custos cluster placement-groups create",
            "custos cluster backup",
            "custos cluster backup --to b --keep 0",
            "custos cluster backup ls",
            "custos cluster backup verify",
            "custos cluster placement-groups create --profile 3+3",
            "custos cluster placement-groups create --profile 4+2 --level planet",
            "custos cluster placement-groups create --profile 4+2 --count 0",
            "custos ledger",
            "custos ledger ls ledger-1",
            "custos ledger remove ledger-1",
            "custos ledger remove --reason broken",
            "custos ledger transfer-leadership",
            "custos disk ls 0a1b",
            "custos disk add /srv/disk",
            "custos disk add --node store-1",
            "custos disk add --node store-1 disk",
            "custos disk detach",
            "custos disk detach 0a1",
            "custos disk decommission 0a1b",
            "custos disk detach 0a1b --reason broken",
            "custos disk quarantine 0a1b --limit 1001",
            "custos scrub set",
            "custos scrub set --disk 0a1b",
            "custos scrub set --rate 50",
            "custos scrub set --rate 0MiB",
            "custos scrub set --period-days 0",
            "custos scrub start --disk store-1",
            "custos damage ls --limit 0",
            "custos put f --sequence 4",
            "custos put f --classification secret",
            "custos ls --case C-1 --recording R-1",
            "custos log show 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20 --record case/C-1",
            "custos log show --record foo",
            "custos log show --record foo/bar",
            "custos log show --record case/",
            "custos get 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20 --scope steal",
            "custos unit add traffic",
            "custos person add li.na --role station --unit u",
            "custos person set li.na --active perhaps",
            "custos recorder issue BWC-1",
            "custos case open C-1 --unit u --custodian c",
            "custos case open C-1 --case-type penalty --unit u --custodian c --party Wei",
            "custos case close C-1",
            "custos case reopen C-1 --reason r",
            "custos case ls --state lost",
            "custos evidence assign 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20 --case C-1",
            "custos note add 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20",
            "custos evidence update 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20 --clear kind --reason r",
            "custos evidence update 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20 --case C --reason r",
            "custos evidence relate 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20 near to",
            "custos retention extend 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20 --until soon --reason r",
            "custos hold place --reason complaint",
            "custos hold place --reason boredom --case C-1",
            "custos hold release H1",
            "custos grant apply --scope copy --purpose p",
            "custos grant apply --scope view --purpose p --case C-1 --for W",
            "custos grant apply --scope view --purpose p --case C-1 --bytes 0-9",
            "custos grant approve G1 --reason r --uses 0",
            "custos dispose propose --reason r",
            "custos tasks --list all",
            "custos recording check",
            "custos cluster clock confirm",
        ] {
            let error = Cli::try_parse_from(line.split(' ')).expect_err(line);
            assert_eq!(error.exit_code(), 2, "{line}");
        }
    }
}
