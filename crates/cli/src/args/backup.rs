use std::num::NonZeroUsize;

use clap::{Args, Subcommand};

const BACKUP_HELP: &str = "\
Examples:
  custos cluster backup --to /srv/backup/custos
  custos cluster backup --to /srv/backup/custos --keep 30
  AWS_ENDPOINT_URL=https://s3.example AWS_ACCESS_KEY_ID=... AWS_SECRET_ACCESS_KEY=... \\
    custos cluster backup --to s3://backups/custos
  custos cluster backup ls --from /srv/backup/custos
  custos cluster backup verify --from /srv/backup/custos

Makes a consistent backup while the cluster serves requests. It contains everything that
was acknowledged before, and the custody log records it. Only files that LOCATION does
not have are transferred. An interrupted backup is incomplete; the same command resumes
it. Shards and key files are not included.

Certificates of destruction assume that no backup outlives `backup_days` of the policy.
Choose --keep accordingly. A lock on the bucket must be shorter than `backup_days`.

The ledger encrypts backups with its backup key. Keep a copy of that key file at another
site, apart from the backups. Only a restore needs it.

`custosd restore` restores a ledger from a backup (docs/operating/backup-and-restore.md).

LOCATION is a directory or s3://BUCKET/PREFIX, configured by AWS_ENDPOINT_URL, AWS_REGION,
AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. CUSTOS_S3_ADDRESSING (host or path),
CUSTOS_S3_STORAGE_CLASS and CUSTOS_S3_DEFAULT_CHAIN are optional (docs/operating/buckets.md). Each
location has the backups of one cluster.

JSON, one object: name, cluster, taken, log_index, custody_size, custody_root,
recorded_at (entry of the custody log), files, bytes, sent_files, sent_bytes, pruned
(names of backups that were removed), removed_files, removed_bytes.";

const LS_HELP: &str = "\
JSON, one line per backup, oldest first: name, cluster, taken, log_index,
custody_size, custody_root, files, bytes, damage (why it cannot be read, or null).";

const VERIFY_HELP: &str = "\
Reads every file and compares its hash. The exit code is 5 if a file is damaged. To
repair it, remove it from LOCATION/files and make a new backup.

JSON, one line per backup, oldest first: name, files, bytes, intact, damage (a list of
messages).";

#[derive(Debug, Args)]
#[command(after_help = BACKUP_HELP, args_conflicts_with_subcommands = true,
    subcommand_negates_reqs = true)]
pub(crate) struct BackupArgs {
    #[command(subcommand)]
    pub(crate) command: Option<BackupCommand>,
    /// Location of the backups: a directory, created if it is missing, or s3://BUCKET/PREFIX
    #[arg(long, value_name = "LOCATION", required = true)]
    pub(crate) to: Option<String>,
    /// Remove all but the newest N backups afterwards
    #[arg(long, value_name = "N")]
    pub(crate) keep: Option<NonZeroUsize>,
}

/// The subcommands of `custos cluster backup`. They need no cluster.
#[derive(Debug, Subcommand)]
pub(crate) enum BackupCommand {
    /// List the backups of a location
    #[command(after_help = LS_HELP)]
    Ls {
        /// Location of the backups: a directory or s3://BUCKET/PREFIX
        #[arg(long, value_name = "LOCATION")]
        from: String,
    },
    /// Verify backups
    #[command(after_help = VERIFY_HELP)]
    Verify {
        /// Location of the backups: a directory or s3://BUCKET/PREFIX
        #[arg(long, value_name = "LOCATION")]
        from: String,
        /// Only this backup [default: all]
        #[arg(long, value_name = "NAME")]
        backup: Option<String>,
    },
}
