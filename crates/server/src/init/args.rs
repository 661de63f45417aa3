//! The options of `custosd init`. The questions check their answers with the same functions.

use std::{
    net::IpAddr,
    num::NonZeroU16,
    path::{Path, PathBuf},
};

use clap::{
    Args,
    builder::{PossibleValuesParser, TypedValueParser},
};
use custos_backup::BackupLocation;
use custos_core::{ErasureProfile, is_node_name};
use custos_texts::Language;
use rustls::pki_types::{CertificateDer, pem::PemObject};
use serde::Serialize;

use super::{ServiceKind, machine, secrets};
use crate::alarms::WebhookFormat;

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
    /// File with the password of --mail-user, or the secret of --mail-oauth-client; it is copied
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
    #[arg(long, value_parser = languages())]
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
    /// PEM file with the certificate of the mail server, or of its authority; it is copied
    #[arg(long = "mail-ca-file", value_name = "FILE", value_parser = certificates, help_heading = "Alarms")]
    mail_ca: Option<String>,
    /// Name with which this machine greets the mail server [default: its full name, or its address]
    #[arg(long, value_name = "NAME", help_heading = "Alarms")]
    mail_hello_name: Option<String>,
    /// Reach the mail server through the program openssl, which also has older ciphers
    #[arg(long, value_name = "BOOL", num_args = 0..=1, default_missing_value = "true", help_heading = "Alarms")]
    mail_legacy_tls: Option<bool>,
    /// Sign in to the mail server with OAuth 2.0 at this token endpoint, as Microsoft 365 requires
    #[arg(long, value_name = "URL", help_heading = "Alarms")]
    mail_oauth_url: Option<String>,
    /// ID of the application at that endpoint
    #[arg(long, value_name = "ID", requires = "mail_oauth_url", help_heading = "Alarms")]
    mail_oauth_client: Option<String>,
    /// Post alarms to this robot of DingTalk, WeCom, Feishu, Slack or Teams, or as JSON to any other address
    #[arg(long, value_name = "URL", help_heading = "Alarms")]
    webhook: Option<String>,
    /// What the webhook expects [default: recognized by its address]
    #[arg(long, value_enum, value_name = "FORMAT", help_heading = "Alarms")]
    webhook_format: Option<WebhookFormat>,
    /// File with the signing secret of a robot of DingTalk or Feishu; it is copied
    #[arg(long = "webhook-secret-file", value_name = "FILE", value_parser = content, help_heading = "Alarms")]
    webhook_secret: Option<String>,
    /// Call this address of an outside monitor every minute, so that it notices a dead server
    #[arg(long, value_name = "URL", help_heading = "Alarms")]
    heartbeat: Option<String>,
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

fn languages() -> impl TypedValueParser<Value = Language> {
    PossibleValuesParser::new(Language::all().map(Language::short_tag))
        .try_map(|tag| tag.parse::<Language>())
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

/// Reads a file. An empty name turns the option off.
fn content(file: &str) -> Result<String, String> {
    if file.is_empty() {
        return Ok(String::new());
    }
    let text = secrets::read(Path::new(file)).map_err(|it| it.to_string())?;
    if text.trim().is_empty() {
        Err("the file is empty".into())
    } else {
        Ok(text.trim().to_owned())
    }
}

fn certificates(file: &str) -> Result<String, String> {
    let text = content(file)?;
    let is_valid = text.is_empty() || CertificateDer::from_pem_slice(text.as_bytes()).is_ok();
    if is_valid { Ok(text) } else { Err("the file has no certificate in PEM format".into()) }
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
