use std::path::PathBuf;

use clap::{Args, Subcommand};

use super::{ReasonedArgs, RecordArgs, help};

const KEY_HELP: &str = help!(
    "custos key add keys/li.na.pem",
    "custos key ls --holder li.na",
    "custos key revoke --holder li.na --reason \"laptop stolen\"",
    "custos key recover --share recovery-1.share --share recovery-3.share --reason \"keys lost\"",
);

/// The commands of `custos key`.
#[derive(Debug, Subcommand)]
pub(crate) enum KeyCommand {
    /// Register the keys of client certificates, for the name and role that each has
    #[command(after_help = KEY_HELP)]
    Add {
        /// Certificate in PEM
        #[arg(value_name = "FILE", required = true)]
        certificates: Vec<PathBuf>,
    },
    /// Revoke a key for ever, and end the streams, sessions and links of its holder
    #[command(after_help = KEY_HELP)]
    Revoke {
        /// ID of a registered key, or the file of any certificate
        #[arg(required_unless_present = "holder")]
        key: Option<String>,
        /// All keys of this person or service
        #[arg(long, value_name = "NAME", conflicts_with = "key")]
        holder: Option<String>,
        /// Reason, recorded in the custody log
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
    /// Register your own new key as an administrator; it is valid after 72 hours
    #[command(after_help = KEY_HELP)]
    Recover {
        /// A share of the recovery key; give two
        #[arg(long = "share", value_name = "FILE", required = true)]
        shares: Vec<PathBuf>,
        /// Reason, recorded in the custody log
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
    /// List keys
    #[command(after_help = KEY_HELP)]
    Ls {
        /// Only the keys of this person or service
        #[arg(long, value_name = "NAME")]
        holder: Option<String>,
    },
    /// Show a key
    #[command(after_help = KEY_HELP)]
    Show {
        /// ID of the key, or the file of a certificate that has it
        key: String,
    },
}

const CHANGE_HELP: &str = help!(
    "custos change ls",
    "custos change show P7",
    "custos approve P7",
    "custos change reject P7 --reason \"wrong unit\"",
);

/// The commands of `custos change`.
#[derive(Debug, Subcommand)]
pub(crate) enum ChangeCommand {
    /// List the pending changes
    #[command(after_help = CHANGE_HELP)]
    Ls {
        /// Also those that were approved or rejected
        #[arg(long)]
        all: bool,
    },
    /// Show a change
    #[command(after_help = CHANGE_HELP)]
    Show(RecordArgs),
    /// Reject a change, or withdraw your own
    #[command(after_help = CHANGE_HELP)]
    Reject(ReasonedArgs),
}

const APPROVE_HELP: &str = help!(
    "custos approve P7 P8",
    "custos approve --all",
    "custos approve H3 --reason \"the appeal was withdrawn\"",
    "custos approve D2 --reason \"checked the list\" --yes",
);

#[derive(Debug, Args)]
#[command(after_help = APPROVE_HELP, arg_required_else_help = true)]
pub(crate) struct ApproveArgs {
    /// A change (P7), a hold to release (H3) or a disposition (D2)
    #[arg(value_name = "ID", required_unless_present = "all")]
    pub(crate) ids: Vec<String>,
    /// All pending changes that others have proposed, oldest first
    #[arg(long, conflicts_with = "ids")]
    pub(crate) all: bool,
    /// Reason, recorded in the custody log; required for holds and dispositions
    #[arg(long, value_name = "TEXT")]
    pub(crate) reason: Option<String>,
    /// Do not ask for confirmation
    #[arg(long)]
    pub(crate) yes: bool,
}
