use std::path::PathBuf;

use clap::{ArgAction, Args, Subcommand};
use custos_core::{Role, media::UtcOffset, records::Classification};
use custos_station::commands::{CheckArgs, JoinArgs, RunArgs};

use super::{RecordArgs, RecordLsArgs, help, named};

const UNIT_HELP: &str = help!(
    "custos unit add city --title \"City enforcement bureau\"",
    "custos unit add traffic --title \"Traffic squad\" --parent city",
    "custos unit set traffic --active false",
    "custos unit ls --json | jq -r .id",
);

/// The commands of `custos unit`.
#[derive(Debug, Subcommand)]
pub(crate) enum UnitCommand {
    /// Add an agency, or a department of one
    #[command(after_help = UNIT_HELP)]
    Add {
        /// ID, such as traffic
        #[arg(value_name = "UNIT")]
        id: String,
        /// Display name
        #[arg(long, value_name = "TEXT")]
        title: String,
        /// Unit that has this department [default: none, for an agency]
        #[arg(long, value_name = "UNIT")]
        parent: Option<String>,
    },
    /// Change a unit; its parent cannot change
    #[command(after_help = UNIT_HELP)]
    Set {
        /// Unit ID
        #[arg(value_name = "UNIT")]
        id: String,
        /// Display name
        #[arg(long, value_name = "TEXT")]
        title: Option<String>,
        /// Whether it is active: true or false
        #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
        active: Option<bool>,
    },
    /// List units
    #[command(after_help = UNIT_HELP)]
    Ls(RecordLsArgs),
    /// Show a unit
    #[command(after_help = UNIT_HELP)]
    Show(RecordArgs),
}

const PERSON_HELP: &str = help!(
    "custos person add li.na --role custodian --unit traffic --title \"Li Na\"",
    "custos person add zhao.min --role officer --unit traffic --certificate-no 110421 \\",
    "    --out ~/keys/zhao.min.toml",
    "custos person set zhao.min --clearance privacy",
    "custos person history zhao.min",
);

/// The commands of `custos person`.
#[derive(Debug, Subcommand)]
pub(crate) enum PersonCommand {
    /// Add a person; with --out, also create a key and a certificate
    #[command(after_help = PERSON_HELP)]
    Add(PersonAddArgs),
    /// Change the given fields of a person
    #[command(after_help = PERSON_HELP)]
    Set(PersonSetArgs),
    /// Print a link with which a person sets up a passkey or a password for the console
    #[command(after_help = INVITE_HELP)]
    Invite(PersonInviteArgs),
    /// Cancel the invitation of a person
    #[command(after_help = INVITE_HELP)]
    Uninvite(RecordArgs),
    /// List who can sign in to the console, and who is invited
    #[command(after_help = INVITE_HELP)]
    Accounts,
    /// List people
    #[command(after_help = PERSON_HELP)]
    Ls(RecordLsArgs),
    /// Show a person
    #[command(after_help = PERSON_HELP)]
    Show(RecordArgs),
    /// List every revision of a person
    #[command(after_help = PERSON_HELP)]
    History(RecordArgs),
}

const INVITE_HELP: &str = help!(
    "custos person invite zhao.min --role officer --unit traffic --certificate-no 110421",
    "custos person invite li.na --valid-for 1d",
    "custos person uninvite li.na",
    "custos person accounts",
);

#[derive(Debug, Args)]
pub(crate) struct PersonInviteArgs {
    /// User name of a new person, or of one who has no credentials or has lost them
    #[arg(value_name = "NAME")]
    pub(crate) id: String,
    /// Role; required for a new person
    #[arg(long, value_parser = named(PERSON_ROLES, Role::name))]
    pub(crate) role: Option<Role>,
    /// Organizational unit; required for a new person
    #[arg(long = "unit", value_name = "UNIT")]
    pub(crate) org_unit: Option<String>,
    /// Number of the law-enforcement certificate; required for officers (rule R7)
    #[arg(long, value_name = "NUMBER")]
    pub(crate) certificate_no: Option<String>,
    /// Highest classification that the person may read [default: ordinary]
    #[arg(long, value_parser = named(Classification::ALL, Classification::name))]
    pub(crate) clearance: Option<Classification>,
    /// Display name
    #[arg(long, value_name = "TEXT")]
    pub(crate) title: Option<String>,
    /// Validity of the link, at most 30d [default: 7d]
    #[arg(long, value_name = "TIME", value_parser = crate::args::link::seconds)]
    pub(crate) valid_for: Option<u32>,
}

#[derive(Debug, Args)]
pub(crate) struct PersonAddArgs {
    /// Common name (CN) of the person's certificate, such as li.na
    #[arg(value_name = "NAME")]
    pub(crate) id: String,
    /// Role
    #[arg(long, value_parser = named(PERSON_ROLES, Role::name))]
    pub(crate) role: Role,
    /// Organizational unit
    #[arg(long = "unit", value_name = "UNIT")]
    pub(crate) org_unit: String,
    /// Number of the law-enforcement certificate; required for officers (rule R7)
    #[arg(long, value_name = "NUMBER")]
    pub(crate) certificate_no: Option<String>,
    /// Highest classification that the person may read
    #[arg(long, default_value = "ordinary",
        value_parser = named(Classification::ALL, Classification::name))]
    pub(crate) clearance: Classification,
    /// Display name
    #[arg(long, value_name = "TEXT")]
    pub(crate) title: Option<String>,
    #[command(flatten)]
    pub(crate) config: ConfigArgs,
}

#[derive(Debug, Args)]
pub(crate) struct ConfigArgs {
    /// With `custosd dev`: create a key and a certificate, and write a configuration file for `custos --config`
    /// with its PEM files beside it; in a directory, the file is client.toml
    #[arg(long, value_name = "FILE")]
    pub(crate) out: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub(crate) struct PersonSetArgs {
    /// Person ID
    #[arg(value_name = "NAME")]
    pub(crate) id: String,
    /// Role
    #[arg(long, value_parser = named(PERSON_ROLES, Role::name))]
    pub(crate) role: Option<Role>,
    /// Organizational unit
    #[arg(long = "unit", value_name = "UNIT")]
    pub(crate) org_unit: Option<String>,
    /// Number of the law-enforcement certificate; empty to remove it
    #[arg(long, value_name = "NUMBER")]
    pub(crate) certificate_no: Option<String>,
    /// Highest classification that the person may read
    #[arg(long, value_parser = named(Classification::ALL, Classification::name))]
    pub(crate) clearance: Option<Classification>,
    /// Display name; empty to remove it
    #[arg(long, value_name = "TEXT")]
    pub(crate) title: Option<String>,
    /// Whether it is active: true or false
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub(crate) active: Option<bool>,
}

/// Roles that a person can have.
const PERSON_ROLES: &[Role] = &[
    Role::Officer,
    Role::Auxiliary,
    Role::Custodian,
    Role::UnitHead,
    Role::Reviewer,
    Role::Auditor,
    Role::Administrator,
    Role::Integration,
];

const RECORDER_HELP: &str = help!(
    "custos recorder add BWC-00042 --unit traffic --model \"DSJ-X1\"",
    "custos recorder issue BWC-00042 --to zhao.min",
    "custos recorder return BWC-00042",
    "custos recorder history BWC-00042    # its holders over time",
);

/// The commands of `custos recorder`.
#[derive(Debug, Subcommand)]
pub(crate) enum RecorderCommand {
    /// Add a recorder
    #[command(after_help = RECORDER_HELP)]
    Add {
        /// Serial number
        #[arg(value_name = "SERIAL")]
        id: String,
        /// Organizational unit
        #[arg(long = "unit", value_name = "UNIT")]
        org_unit: String,
        /// Model
        #[arg(long, value_name = "TEXT")]
        model: Option<String>,
        /// Ed25519 public key, 64 hexadecimal digits
        #[arg(long, value_name = "HEX")]
        signing_key: Option<String>,
    },
    /// Change the given fields of a recorder
    #[command(after_help = RECORDER_HELP)]
    Set {
        /// Serial number
        #[arg(value_name = "SERIAL")]
        id: String,
        /// Organizational unit
        #[arg(long = "unit", value_name = "UNIT")]
        org_unit: Option<String>,
        /// Model
        #[arg(long, value_name = "TEXT")]
        model: Option<String>,
        /// Ed25519 public key, 64 hexadecimal digits
        #[arg(long, value_name = "HEX")]
        signing_key: Option<String>,
        /// Whether it is active: true or false
        #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
        active: Option<bool>,
    },
    /// Issue a recorder to a person
    #[command(after_help = RECORDER_HELP)]
    Issue {
        /// Serial number
        #[arg(value_name = "SERIAL")]
        id: String,
        /// Person who receives it
        #[arg(long, value_name = "NAME")]
        to: String,
    },
    /// Return a recorder
    #[command(after_help = RECORDER_HELP)]
    Return(RecordArgs),
    /// Show or set the zone of the clock of a recorder
    #[command(after_help = RECORDER_HELP)]
    Zone {
        /// Serial number
        #[arg(value_name = "SERIAL")]
        id: String,
        /// Offset from UTC, such as +08:00 or UTC-5
        offset: Option<UtcOffset>,
        /// Remove its own zone
        #[arg(long, conflicts_with = "offset")]
        clear: bool,
    },
    /// List recorders
    #[command(after_help = RECORDER_HELP)]
    Ls(RecordLsArgs),
    /// Show a recorder
    #[command(after_help = RECORDER_HELP)]
    Show(RecordArgs),
    /// List every revision of a recorder, with its holders
    #[command(after_help = RECORDER_HELP)]
    History(RecordArgs),
}

const STATION_HELP: &str = help!(
    "custos station add dock-1 --unit traffic --out /etc/custos/dock-1.toml",
    "custos station set dock-1 --active false",
    "custos station zone dock-1 +06:00",
    "custos station ls --unit traffic",
);
const AGENT_HELP: &str = help!(
    "custos station check /media/camera",
    "custos --config dock-1.toml station run station.toml",
);

const JOIN_HELP: &str = help!(
    "custos station invite dock-1 --unit traffic",
    "custos station join https://evidence.example:7480 CODE --folder /srv/footage",
);

/// The commands of `custos station`.
#[derive(Debug, Subcommand)]
pub(crate) enum StationCommand {
    #[command(after_help = AGENT_HELP)]
    Run(RunArgs),
    #[command(after_help = AGENT_HELP)]
    Check(CheckArgs),
    /// Add a station, and print the command with which it joins
    #[command(after_help = JOIN_HELP)]
    Invite {
        /// Name of the station
        #[arg(value_name = "NAME")]
        id: String,
        /// Organizational unit [default: the one that the station has]
        #[arg(long = "unit", value_name = "UNIT")]
        org_unit: Option<String>,
    },
    #[command(after_help = JOIN_HELP)]
    Join(JoinArgs),
    /// Add a station; with --out, also create a key and a certificate
    #[command(after_help = STATION_HELP)]
    Add {
        /// Common name (CN) of its certificate
        #[arg(value_name = "NAME")]
        id: String,
        /// Organizational unit
        #[arg(long = "unit", value_name = "UNIT")]
        org_unit: String,
        #[command(flatten)]
        config: ConfigArgs,
    },
    /// Change the given fields of a station
    #[command(after_help = STATION_HELP)]
    Set {
        /// Station ID
        #[arg(value_name = "NAME")]
        id: String,
        /// Organizational unit
        #[arg(long = "unit", value_name = "UNIT")]
        org_unit: Option<String>,
        /// Whether it is active: true or false
        #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
        active: Option<bool>,
    },
    /// Show or set the zone of the cameras at a station
    #[command(after_help = STATION_HELP)]
    Zone {
        /// Station ID
        #[arg(value_name = "NAME")]
        id: String,
        /// Offset from UTC, such as +08:00 or UTC-5
        offset: Option<UtcOffset>,
        /// Remove its own zone
        #[arg(long, conflicts_with = "offset")]
        clear: bool,
    },
    /// List stations with their health
    #[command(after_help = STATION_HELP)]
    Ls(RecordLsArgs),
    /// Show a station with its health and its problems
    #[command(after_help = STATION_HELP)]
    Show(RecordArgs),
}
