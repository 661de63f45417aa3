use std::path::PathBuf;

use clap::{Args, Subcommand};
use custos_authority::LEAF_VALID_DAYS;

const HELP: &str = "\
Examples:
  custos ca init --dir keys
  custos ca issue store-1 --dir keys --role storage --host store-1.evidence.example
  custos ca issue dock-7 --dir keys --role station --endpoint https://custos-1:7400
  custos ca renew dock-7 --dir keys
  custos ca revoke dock-7 --dir keys

These commands need no server. A certificate is NAME.pem, and its key NAME.key.pem. With the key of
the authority, ca.key.pem, anybody can pose as a node: keep the directory away from the servers.

JSON: files (those that were written).";

/// The commands of `custos ca`.
#[derive(Debug, Subcommand)]
pub(crate) enum CaCommand {
    /// Create an authority that is valid for ten years
    #[command(after_help = HELP)]
    Init {
        /// Directory for its files; created if it does not exist
        #[arg(long)]
        dir: PathBuf,
    },
    /// Issue the certificate of a node, or that of a person or service with its NAME.toml
    #[command(after_help = HELP)]
    Issue {
        #[command(flatten)]
        args: CertificateArgs,
        /// Roles of a node (ledger, storage, gateway), separated by commas; media for a worker on its
        /// own; or the role of a person or service, such as officer, station or administrator
        #[arg(long = "role", value_name = "ROLE", required = true, value_delimiter = ',')]
        roles: Vec<String>,
        /// For a person or service: address of the gateways, such as `https://evidence.example:7400`
        #[arg(long, value_name = "URL", value_parser = endpoint, conflicts_with = "hosts")]
        endpoint: Option<String>,
    },
    /// Create an issuer with which gateways can certify stations, and nothing else
    #[command(after_help = HELP)]
    StationIssuer {
        /// Directory for its files
        #[arg(long)]
        dir: PathBuf,
    },
    /// Replace a certificate; a person or service keeps its key
    #[command(after_help = HELP)]
    Renew {
        #[command(flatten)]
        args: CertificateArgs,
        /// Also replace that key; `custos key add` must then register it
        #[arg(long)]
        new_key: bool,
    },
    /// Add all certificates of a name to the revocation list crl.pem, for `tls.crl` of all servers
    #[command(after_help = HELP)]
    Revoke {
        /// Name of the node, person or service
        name: String,
        /// Directory of the authority
        #[arg(long)]
        dir: PathBuf,
    },
}

#[derive(Debug, Args)]
pub(crate) struct CertificateArgs {
    /// Name of the node, person or service
    pub(crate) name: String,
    /// Directory of the authority, and for the new files
    #[arg(long)]
    pub(crate) dir: PathBuf,
    /// Days of validity
    #[arg(long, default_value_t = LEAF_VALID_DAYS, value_parser = clap::value_parser!(u32).range(1..=3650))]
    pub(crate) days: u32,
    /// For a node: its DNS names and IP addresses, separated by commas [default: those of the renewed
    /// certificate, or NAME]
    #[arg(long = "host", value_name = "HOST", value_delimiter = ',', value_parser = host)]
    pub(crate) hosts: Vec<String>,
    /// For a node: also write NAME.renewals.pem, with which it renews its certificate by itself
    /// [default: if that file exists]
    #[arg(long)]
    pub(crate) renewals: bool,
}

fn host(text: &str) -> Result<String, &'static str> {
    let is_name = |it: char| it.is_ascii_alphanumeric() || "-_.".contains(it);
    let is_valid =
        text.parse::<std::net::IpAddr>().is_ok() || !text.is_empty() && text.chars().all(is_name);
    is_valid.then(|| text.to_owned()).ok_or("must be a DNS name or an IP address, without a port")
}

fn endpoint(text: &str) -> Result<String, &'static str> {
    let address = text.strip_prefix("https://").and_then(|it| it.rsplit_once(':'));
    let is_valid =
        address.is_some_and(|(host, port)| !host.is_empty() && port.parse::<u16>().is_ok());
    is_valid.then(|| text.to_owned()).ok_or("must be https://HOST:PORT")
}
