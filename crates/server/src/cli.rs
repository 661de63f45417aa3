//! The command line of `custosd`.

use std::{net::SocketAddr, path::PathBuf};

use clap::{Args, Parser, Subcommand, ValueEnum};
use clap_complete::Shell;
use custos_core::ErasureProfile;

use crate::{
    config::LogFormat,
    growth::{GrowArgs, JoinArgs},
    init::InitArgs,
    keys::KeyService,
};

const EXAMPLES: &str = "\
Examples:
  sudo custosd init
      Set up and start a server on this machine, and print a link for its first administrator.

  custosd dev --data ./custos-data
      Run a cluster in one directory. When it prints `ready ADDR`, upload a file:
      custos --config ./custos-data/client.toml put FILE

  custosd config check /etc/custos/custosd.toml
      Report the first problem of the file with its line, or print it with all defaults.

  custosd run --config /etc/custos/custosd.toml
      Run the roles that the file lists: ledger, storage, gateway, or all of them.

Exit codes: 0 success (also after SIGTERM), 1 internal error, 2 usage or configuration, 3 not
permitted, 5 stored data is damaged or inconsistent, 6 unavailable (address or directory in use,
disk full).

Environment: CUSTOS_LOG sets the log filter, such as `info` or `info,custos_gateway=debug`.
CUSTOS_CPU_MASK lists features of the processor that SHA-256, AES-GCM and parity must not use: sha,
avx2, vaes or avx512. CUSTOS_RUSTLS_ONLY=1 leaves all TLS records to the library rustls.
OTEL_EXPORTER_OTLP_ENDPOINT sets the OTLP collector if no flag or file does. CUSTOS_CLUSTER_FILE
names a file on the system disk that keeps a server with the role `storage` from founding
a new cluster when its volumes are missing.";

const INIT_NOTES: &str = "\
Examples:
  sudo custosd init
      Answer a few questions, in English or Chinese.
  sudo custosd init --yes --host 192.168.1.20 --disk /mnt/a --disk /mnt/b --disk /mnt/c
  custosd init --yes --dir trial --host localhost
      Practise in one directory, without root.
  sudo custosd init --restore /media/usb/custos-keep

The command can be repeated, and never replaces a key or evidence. It then continues an interrupted
setup, and starts the server if that is stopped. Until two administrators have enrolled, it prints
a new link and voids the earlier one. With other options, it changes the address, backups, alarms,
witness or time-stamp authority, and restarts the server. An empty value turns an option off.

For a bucket, set AWS_ENDPOINT_URL, AWS_REGION, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. They
are saved for the service. docs/start/single-server.md describes all steps.";

const RESTORE_NOTES: &str = "\
Examples:
  custosd restore --from /srv/backup/custos --config /etc/custos/custosd.toml
  custosd restore --from s3://backups/custos --backup 2026-03-01T080000.000Z-5000 --data ./data

Use this command only if more than half of the ledger members are lost with their data directories.

The command verifies the hash of each file and of the whole custody log. A damaged backup is
rejected with exit code 5, and the data directory stays empty.

The restored process is a new ledger member and the only one; the ledger retires all others. Start
it with `custosd run`, let the other members join with empty data directories, then restart storage
nodes and gateways. Evidence that was uploaded after the backup is missing.
docs/operating/backup-and-restore.md describes all steps.

For a bucket, set AWS_ENDPOINT_URL, AWS_REGION, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.";

const DEV_NOTES: &str = "\
Prints `ready ADDR`, and then `console URL`. The URL signs one browser in as dev-user; `custos
login` prints another one.

The directory contains the disks (disks/0 … disks/5 with profile 4+2), ledger, node, keys, tls
(with a certificate authority) and client.toml for `custos --config`. A restart with the same
directory continues with its data. A missing disk is reported and not created again. With profile
4+2, playback continues without any two disks, and uploads without any one.

On SIGTERM or Ctrl-C, requests in progress have 10 seconds to finish.";

const RUN_NOTES: &str = "\
Prints `ready ADDR` when the process can serve. Until then it waits for a ledger in another process
and, with all roles, for the storage nodes that expect_nodes requires. The log names what it waits
for.

The first start (no custosd.json in the data directory) creates the disks, the ledger and, if the
cluster has none, the key file. Later, a missing disk is reported and skipped, and a missing ledger
or key file stops the start.

Strings in the file can have ${NAME} or ${NAME:-default} from the environment. Renewed certificates
are used without a restart. The metrics port also serves /livez and /readyz.";

const KEY_NOTES: &str = "\
Examples:
  custosd key new keys/gateway-key
  custosd key new keys/backup-key --kind backup
  custosd key add keys/gateway-key
      Add the next key. Copy the file to all gateways, then run `custos kek rotate`.
  custosd key add keys/backup-key
      Replace the backup key. Copy the file to all ledger members, then take a backup.
  custosd key copy keys/gateway-key encrypted --service https://vault:8200/v1/transit/keys/custos
      Encrypt the file with Vault or OpenBao; set VAULT_ADDR, and VAULT_TOKEN_FILE or VAULT_TOKEN.
  custosd key copy keys/gateway-key encrypted --service arn:aws:kms:REGION:ACCOUNT:key/ID
      Encrypt it with AWS KMS, with the usual credentials of AWS.

No command removes a key from a file. docs/operating/keys.md describes the rotation.";

/// The server of Custos, a distributed, write-once store for video evidence.
#[derive(Debug, Parser)]
#[command(name = "custosd", version = env!("CUSTOS_VERSION"), after_help = EXAMPLES, max_term_width = 100)]
#[command(subcommand_required = true, arg_required_else_help = true)]
pub(crate) struct Cli {
    #[command(subcommand)]
    pub(crate) command: Command,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Set up and start a single server, by questions or by options
    #[command(after_help = INIT_NOTES)]
    Init(Box<InitArgs>),
    /// Prepare a single server to become a cluster with two more machines
    Grow(GrowArgs),
    /// Set up this machine with its file from `custosd grow`, and start it
    Join(JoinArgs),
    /// Run a cluster in one directory, for evaluation, development and tests
    #[command(after_help = DEV_NOTES)]
    Dev(DevArgs),
    /// Run the roles that a configuration file lists
    #[command(after_help = RUN_NOTES)]
    Run(RunArgs),
    /// Restore a backup of the ledger into an empty data directory
    #[command(after_help = RESTORE_NOTES)]
    Restore(RestoreArgs),
    /// Work with the alarms that go out by mail or webhook
    #[command(subcommand)]
    Alarms(AlarmsCommand),
    /// Work with a configuration file
    #[command(subcommand)]
    Config(ConfigCommand),
    /// Create and encrypt key files
    #[command(subcommand, after_help = KEY_NOTES)]
    Key(KeyCommand),
    /// Print shell completions
    Completions {
        /// Shell
        shell: Shell,
    },
}

fn loopback(text: &str) -> Result<SocketAddr, &'static str> {
    let address = text.parse().ok().filter(|it: &SocketAddr| it.ip().is_loopback());
    address.ok_or("must be a loopback address such as 127.0.0.1:7480")
}

#[derive(Debug, Args)]
pub(crate) struct DevArgs {
    /// Directory of the cluster; created if it does not exist
    #[arg(long, value_name = "DIR")]
    pub(crate) data: PathBuf,
    /// Address to serve on; port 0 takes a free port
    #[arg(long, value_name = "ADDR", default_value = "127.0.0.1:7400")]
    pub(crate) listen: SocketAddr,
    /// Erasure profile k+m: k+m disks, of which any m can be lost [2+1, 4+2, 8+3, 10+4]
    #[arg(long, value_name = "K+M", default_value = "4+2")]
    pub(crate) profile: ErasureProfile,
    /// Address of the console [default: 127.0.0.1:7480; a free port if --listen has another port]
    #[arg(long, value_name = "ADDR", value_parser = loopback)]
    pub(crate) console: Option<SocketAddr>,
    /// Serve Prometheus metrics on http://ADDR/metrics
    #[arg(long, value_name = "ADDR")]
    pub(crate) metrics: Option<SocketAddr>,
    /// Serve the public part of the custody log on http://ADDR, for `custos log audit`
    #[arg(long, value_name = "ADDR")]
    pub(crate) log_listen: Option<SocketAddr>,
    /// Run the clock of the cluster this many days ahead, to test retention. The time of a cluster
    /// moves back only if two people confirm it
    #[arg(long, value_name = "DAYS", default_value_t = 0, value_parser = clap::value_parser!(u32).range(0..=36_600))]
    pub(crate) days_ahead: u32,
    /// Format of the log on stderr
    #[arg(long, value_name = "FORMAT", value_enum, default_value_t)]
    pub(crate) log_format: LogFormat,
    /// Export spans and metrics to this OTLP gRPC collector, such as http://127.0.0.1:4317
    #[arg(long, value_name = "URL")]
    pub(crate) otlp: Option<String>,
}

#[derive(Debug, Args)]
pub(crate) struct RunArgs {
    /// Configuration file (TOML)
    #[arg(long, value_name = "FILE")]
    pub(crate) config: PathBuf,
}

#[derive(Debug, Args)]
#[command(group = clap::ArgGroup::new("where").args(["data", "config"]).required(true).multiple(true))]
pub(crate) struct RestoreArgs {
    /// Location of the backups: a directory or s3://BUCKET/PREFIX
    #[arg(long, value_name = "LOCATION")]
    pub(crate) from: String,
    /// Name of the backup, as `custos cluster backup ls` prints it [default: the newest]
    #[arg(long, value_name = "NAME")]
    pub(crate) backup: Option<String>,
    /// Copy of the ledger's backup key file [default: backup_key_file of the configuration]
    #[arg(long, value_name = "FILE")]
    pub(crate) key: Option<PathBuf>,
    /// Data directory; must be empty or not exist [default: data_dir of the configuration]
    #[arg(long, value_name = "DIR")]
    pub(crate) data: Option<PathBuf>,
    /// Configuration file of the process that will run the ledger
    #[arg(long, value_name = "FILE")]
    pub(crate) config: Option<PathBuf>,
    /// A share of the recovery key; give two, so that earlier key files stay valid
    #[arg(long = "recovery-share", value_name = "FILE")]
    pub(crate) recovery_shares: Vec<PathBuf>,
    /// Reject backups of other clusters [default: cluster_name of the configuration]
    #[arg(long, value_name = "NAME")]
    pub(crate) cluster: Option<String>,
}

#[derive(Debug, Subcommand)]
pub(crate) enum AlarmsCommand {
    /// Send a test message to each recipient
    Test {
        /// Configuration file (TOML)
        #[arg(long, value_name = "FILE", default_value = "/etc/custos/custosd.toml")]
        config: PathBuf,
    },
}

#[derive(Debug, Subcommand)]
pub(crate) enum ConfigCommand {
    /// Check a configuration file and print it with all defaults
    Check {
        /// Configuration file (TOML)
        file: PathBuf,
    },
}

#[derive(Debug, Subcommand)]
pub(crate) enum KeyCommand {
    /// Create a key file
    #[command(after_help = KEY_NOTES)]
    New {
        /// File to create
        file: PathBuf,
        /// Use of the key
        #[arg(long, value_enum, default_value = "gateway")]
        kind: KeyKind,
        /// Encrypt the key file of the gateways with this key of Vault, OpenBao or AWS KMS
        #[arg(long, value_name = "URL|ARN")]
        service: Option<KeyService>,
    },
    /// Add a key to a key file, to rotate the key-encryption key or replace the backup key
    #[command(after_help = KEY_NOTES)]
    Add {
        /// Key file of the gateways, or backup key file
        file: PathBuf,
    },
    /// List the IDs and fingerprints of the keys in a key file
    Show {
        /// Key file of the gateways, or backup key file
        file: PathBuf,
    },
    /// Copy a key file, and encrypt or decrypt it
    #[command(after_help = KEY_NOTES)]
    Copy {
        /// Key file of the gateways
        from: PathBuf,
        /// File to create
        to: PathBuf,
        /// Encrypt the copy with this key of Vault, OpenBao or AWS KMS [default: plain text]
        #[arg(long, value_name = "URL|ARN")]
        service: Option<KeyService>,
    },
}

#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum KeyKind {
    /// The key-encryption key, for `key_file` of all gateways
    Gateway,
    /// The backup key, for `backup_key_file` of all ledger members
    Backup,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_command_line_is_consistent() {
        <Cli as clap::CommandFactory>::command().debug_assert();
    }

    #[test]
    fn dev_has_the_documented_defaults() {
        let cli = Cli::try_parse_from(["custosd", "dev", "--data", "d"]).expect("valid");
        let Command::Dev(dev) = cli.command else { panic!("another command") };
        assert_eq!((dev.listen.to_string().as_str(), dev.metrics), ("127.0.0.1:7400", None));
        assert_eq!((dev.profile, dev.log_format), (ErasureProfile::P4_2, LogFormat::Text));
    }
}
