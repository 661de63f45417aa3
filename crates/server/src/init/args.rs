//! The options of `custosd init`. The questions check their answers with the same functions.

use std::{
    net::IpAddr,
    num::NonZeroU16,
    path::{Path, PathBuf},
};

use clap::Args;
use custos_backup::BackupLocation;
use custos_core::{ErasureProfile, is_node_name};
use serde::Serialize;

use super::{ServiceKind, machine, secrets};
use crate::language::Language;

#[derive(Debug, Args)]
pub(crate) struct InitArgs {
    /// Ask nothing, and take the default for each option that is not given
    #[arg(long, short)]
    pub(super) yes: bool,
    /// Print the result as JSON
    #[arg(long)]
    pub(super) json: bool,
    /// Keep all files in this directory, and create neither a user nor a service
    #[arg(long, value_name = "DIR")]
    pub(super) dir: Option<PathBuf>,
    #[command(flatten)]
    pub(super) answers: Answers,
    /// File with the password of --mail-user; it is copied
    #[arg(long, value_name = "FILE", help_heading = "Alarms")]
    pub(super) mail_password_file: Option<PathBuf>,
    /// Rebuild a server from this directory, which --keep has written, its backups and its disks
    #[arg(long, value_name = "DIR", value_parser = path, conflicts_with = "keep", help_heading = "Restore")]
    pub(super) restore: Option<PathBuf>,
    /// Name of the backup to restore [default: the newest]
    #[arg(long, value_name = "NAME", requires = "restore", help_heading = "Restore")]
    pub(super) backup_name: Option<String>,
}

// Each of these replaces the field of the plan that has its name.
#[derive(Debug, Args, Serialize)]
pub(super) struct Answers {
    /// Language of the questions, the result and the alarms [default: that of the locale]
    #[arg(long, value_enum)]
    pub(super) language: Option<Language>,
    /// How the server runs [default: systemd if it runs, otherwise background]
    #[arg(long, value_enum)]
    service: Option<ServiceKind>,
    /// Name or IP address at which people reach the server; repeat it for further ones. Links have
    /// the first [default: the IP address and the name of this machine]
    #[arg(long, value_name = "HOST", value_parser = host, help_heading = "Network")]
    host: Option<Vec<String>>,
    /// IP address to serve on [default: all; only loopback if the host is localhost or 127.0.0.1]
    #[arg(long, value_name = "IP", help_heading = "Network")]
    listen: Option<IpAddr>,
    /// Port for stations and programs [default: 7400]
    #[arg(long, value_name = "PORT", help_heading = "Network")]
    port: Option<NonZeroU16>,
    /// Port for browsers [default: 7480]
    #[arg(long, value_name = "PORT", help_heading = "Network")]
    console_port: Option<NonZeroU16>,
    /// Loopback port of the metrics and probes [default: 7401]
    #[arg(long, value_name = "PORT", help_heading = "Network")]
    metrics_port: Option<NonZeroU16>,
    /// Name of this server in its cluster [default: custos-1]
    #[arg(long, value_parser = node_name, help_heading = "Network")]
    name: Option<String>,
    /// Name on receipts, such as a domain of the agency; it cannot change [default: custos.local]
    #[arg(long, value_name = "NAME", help_heading = "Network")]
    cluster_name: Option<String>,
    /// Empty directory for evidence; repeat it for each drive [default: the file systems that are
    /// mounted in /srv/custos, otherwise that directory]
    #[arg(long, value_name = "DIR", value_parser = path, help_heading = "Storage")]
    disk: Option<Vec<PathBuf>>,
    /// Erasure profile [default: 4+2 from six drives, otherwise 2+1]
    #[arg(long, value_name = "K+M", help_heading = "Storage")]
    profile: Option<ErasureProfile>,
    /// Empty directory for the records [default: /var/lib/custos]
    #[arg(long, value_name = "DIR", value_parser = path, help_heading = "Storage")]
    data: Option<PathBuf>,
    /// Directory or s3://BUCKET/PREFIX for backups of the records [default: /var/backups/custos]
    #[arg(long, value_name = "LOCATION", value_parser = location, help_heading = "Storage")]
    backup_to: Option<String>,
    /// Empty directory for the keys that must be kept elsewhere, best on a removable drive
    /// [default: /root/custos-keep]
    #[arg(long, value_name = "DIR", value_parser = path, help_heading = "Storage")]
    keep: Option<PathBuf>,
    /// Send alarms to this address; repeat it for further ones
    #[arg(long, value_name = "ADDRESS", help_heading = "Alarms")]
    mail_to: Option<Vec<String>>,
    /// Mail server: smtps://HOST (TLS), smtp://HOST (STARTTLS) or smtp+plain://HOST, with an optional :PORT
    #[arg(long, value_name = "URL", help_heading = "Alarms")]
    mail_server: Option<String>,
    /// Sender [default: --mail-user if that is an address, otherwise the first recipient]
    #[arg(long, value_name = "ADDRESS", help_heading = "Alarms")]
    mail_from: Option<String>,
    /// Account at the mail server
    #[arg(long, value_name = "NAME", help_heading = "Alarms")]
    mail_user: Option<String>,
    /// Post alarms as JSON to this address
    #[arg(long, value_name = "URL", help_heading = "Alarms")]
    webhook: Option<String>,
    /// Address of a witness that cosigns the custody log
    #[arg(
        long,
        value_name = "URL",
        requires = "witness_key",
        help_heading = "Outside confirmation"
    )]
    witness: Option<String>,
    /// The key that the witness prints at its start
    #[arg(long, value_name = "KEY", requires = "witness", help_heading = "Outside confirmation")]
    witness_key: Option<String>,
    /// Address of a time-stamp authority (RFC 3161)
    #[arg(long, value_name = "URL", help_heading = "Outside confirmation")]
    time_stamp_url: Option<String>,
}

pub(super) fn host(text: &str) -> Result<String, String> {
    let is_name = rustls::pki_types::DnsName::try_from(text).is_ok() && !text.contains('_');
    match text.trim_matches(['[', ']']).parse::<IpAddr>() {
        Ok(address) if !address.is_unspecified() => Ok(address.to_string()),
        _ if is_name => Ok(text.trim_end_matches('.').to_ascii_lowercase()),
        _ => {
            Err("must be a name or an IP address of this server, without https:// and port".into())
        }
    }
}

fn node_name(text: &str) -> Result<String, String> {
    let is_taken = ["ca", "crl", secrets::SETUP, secrets::OPERATOR].contains(&text);
    match is_node_name(text) {
        true if is_taken || text.ends_with(".key") => {
            Err("is the name of another certificate".into())
        }
        true => Ok(text.to_owned()),
        false => Err("must be 1 to 64 letters, digits, dots, underscores or hyphens".into()),
    }
}

pub(super) fn path(text: &str) -> Result<PathBuf, String> {
    if text.starts_with('~') || text.contains(|c: char| c.is_control() || "\"\\$".contains(c)) {
        return Err(
            "must be a path without ~, $, quotes, backslashes and control characters".into()
        );
    }
    std::path::absolute(Path::new(text))
        .map(|it| machine::resolve(&it))
        .map_err(|it| it.to_string())
}

pub(super) fn location(text: &str) -> Result<String, String> {
    match text.parse::<BackupLocation>().map_err(|it| it.to_string())? {
        BackupLocation::Folder(_) => Ok(path(text)?.display().to_string()),
        bucket => Ok(bucket.to_string()),
    }
}
